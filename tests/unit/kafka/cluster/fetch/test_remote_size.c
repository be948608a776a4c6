/* Tests how one response changes the size of remote reads.  A base of 100 ms aims at 340 ms. */
#include "kafka/cluster/fetch/remote_size.h"
#include "tests/support/run.h"

enum { KB = 1 << 10, MB = 1 << 20, UNKNOWN = INT32_MAX };

/* A size has partitions, bytes, batch_bytes, base_ms and cautious. */
static const struct {
    const char *name;
    struct krc_remote_size before;
    struct krc_remote_response response;
    struct krc_remote_size after;
} steps[] = {
    {"only errors", {4, MB, 800, 100, 2}, {.filled = 0}, {4, MB, 700, 100, 2}},
    {"too many partitions",
     {2, MB, 0, 100, 0},
     {.filled = 1, .empty = 1, .delay_ms = 479},
     {1, MB, 0, 100, 0}},
    {"half are dropped",
     {6, MB, 0, 100, 0},
     {.filled = 3, .empty = 3, .delay_ms = 480},
     {3, MB / 2, 0, UNKNOWN, 8}},
    {"one of seven is read", {7, MB, 0, 100, 0}, {.filled = 1, .empty = 6}, {1, MB, 0, 100, 0}},
    {"large reads are dropped", {10, MB + 1, 0, 100, 0}, {.empty = 10}, {5, MB / 4, 0, UNKNOWN, 8}},
    {"the smallest read is dropped",
     {1, 32 * KB, 0, 100, 0},
     {.empty = 1},
     {1, 32 * KB, 0, UNKNOWN, 8}},
    {"few are empty",
     {4, MB, 0, 100, 0},
     {.filled = 3, .empty = 1, .delay_ms = 90},
     {4, MB, 0, 90, 0}},
    {"late with many partitions",
     {11, MB, 0, 100, 0},
     {.filled = 11, .delay_ms = 341},
     {1, MB, 0, 100, 0}},
    {"late by less than 1 ms",
     {15, MB, 0, 99, 0},
     {.filled = 20, .delay_ms = 340},
     {5, MB, 0, 99, 0}},
    {"late with small reads",
     {10, MB, 0, 100, 0},
     {.filled = 10, .delay_ms = 420},
     {10, MB, 0, 120, 0}},
    {"a slow link",
     {1, MB + 1, 0, 100, 0},
     {.filled = 1, .delay_ms = 100, .is_link_slow = true},
     {1, 768 * KB, 0, 100, 0}},
    {"just in time",
     {4, MB, 0, 100, 0},
     {.filled = 4, .delay_ms = 340, .wants_more = true},
     {5, MB + MB / 8, 0, 100, 0}},
    {"half of the time",
     {4, MB, 0, 100, 0},
     {.filled = 4, .delay_ms = 169, .wants_more = true},
     {8, 2 * MB, 0, 100, 0}},
    {"at once", {10, MB, 0, 100, 0}, {.filled = 10, .wants_more = true}, {10, 4 * MB, 0, 0, 0}},
    {"soon after a drop",
     {4, MB, 0, 100, 1},
     {.filled = 1, .wants_more = true},
     {4, MB + MB / 8, 0, 0, 0}},
    {"a longer deadline",
     {2, MB, 0, 1200, 0},
     {.filled = 2, .delay_ms = 1300},
     {3, MB, 0, 1200, 0}},
    {"quiet partitions just in time",
     {10, MB, 0, 100, 0},
     {.filled = 10, .delay_ms = 340},
     {10, MB, 0, 100, 0}},
    {"quiet partitions early",
     {10, MB, 0, 100, 0},
     {.filled = 10, .delay_ms = 169},
     {20, MB, 0, 100, 0}},
    {"quiet partitions at once", {11, MB, 0, 100, 0}, {.filled = 1}, {50, MB, 0, 0, 0}},
    {"unused partitions",
     {10, MB, 0, 100, 0},
     {.filled = 9, .batch_bytes = KB},
     {10, MB, KB, 0, 0}},
};

START_TEST(each_response_has_its_effect)
{
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        struct krc_remote_size s = steps[i].before, after = steps[i].after;
        struct krc_remote_response response = steps[i].response;
        response.limit = s.bytes;
        krc_remote_size_answered(&s, &response);
        ck_assert_msg(s.partitions == after.partitions && s.bytes == after.bytes &&
                          s.batch_bytes == after.batch_bytes && s.base_ms == after.base_ms &&
                          s.cautious == after.cautious,
                      "wrong size after: %s", steps[i].name);
    }
}
END_TEST

START_TEST(it_begins_with_a_partition_for_each_thread_of_the_broker)
{
    struct krc_remote_size s = krc_remote_size_initial(MB);
    ck_assert(s.partitions == 10 && s.bytes == MB && s.base_ms == UNKNOWN);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {each_response_has_its_effect,
                                  it_begins_with_a_partition_for_each_thread_of_the_broker};
    return run_tests("fetch/remote_size", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
