/* Tests the verdicts on retention at the limits of Kafka's rule. */
#include "admin/settings/retention.h"
#include "tests/support/run.h"

enum { NOW_MS = 5000, NO = KRC_OVERDUE_NO, YES = KRC_OVERDUE_YES, UNKNOWN = KRC_OVERDUE_UNKNOWN };

/* NULL leaves a setting out. */
static struct krc_topic_retention retention(const char *policy, const char *ms, const char *bytes)
{
    const char *const all[][2] = {{"cleanup.policy", policy},
                                  {"retention.ms", ms},
                                  {"retention.bytes", bytes},
                                  {"max.message.bytes", "10"}};
    struct krc_topic_setting list[4];
    struct krc_topic_settings settings = {list, 0};
    for (size_t i = 0; i < 4; i++)
        if (all[i][1] != NULL)
            list[settings.count++] = (struct krc_topic_setting){all[i][0], all[i][1], true};
    return krc_retention_of(&settings);
}

START_TEST(verdicts)
{
    static const struct {
        const char *policy, *ms, *bytes;
        int64_t timestamp_ms;
        struct krc_later_bytes later;
        int verdict;
    } cases[] = {
        {"delete", "1000", "-1", 4000, {0, INT64_MAX}, NO},
        {"delete", "1000", "-1", 3999, {0, 0}, YES},
        {"delete", "1000", "-1", INT64_MAX, {0, 0}, NO},
        {"delete", "1000", "-1", -1, {0, 0}, UNKNOWN},
        {"delete", "-1", "100", -1, {99, 99}, NO},
        {"delete", "-1", "100", 0, {99, 100}, UNKNOWN},
        {"delete", "-1", "100", 0, {100, 100}, YES},
        {"delete", "-1", "0", 0, {0, 0}, YES},
        {"delete", "0", "-1", -1, {0, 0}, UNKNOWN},
        {"delete", "9000", "-1", 0, {0, 0}, NO},
        {"compact,delete", "0", "-1", 0, {0, 0}, YES},
        {"compact", "0", "0", 0, {1, 1}, NO},
        {"", NULL, NULL, 0, {1, 1}, NO},
        {NULL, "1000", NULL, 3999, {0, 0}, YES},
        {NULL, "1000", NULL, 4000, {0, 0}, UNKNOWN},
        {NULL, NULL, "100", 0, {0, 0}, UNKNOWN},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct krc_topic_retention r = retention(cases[i].policy, cases[i].ms, cases[i].bytes);
        int verdict = krc_retention_judge(&r, cases[i].timestamp_ms, cases[i].later, NOW_MS);
        ck_assert_msg(verdict == cases[i].verdict, "case %zu has the verdict %d", i, verdict);
    }
}
END_TEST

START_TEST(offsets_bound_the_size_of_a_log_that_is_not_compacted)
{
    struct krc_topic_retention plain = retention("delete", "1", "1"),
                               both = retention("compact,delete", "1", "1");
    ck_assert_int_eq(krc_bytes_of_offsets(&plain, 7).most, 70);
    ck_assert_int_eq(krc_bytes_of_offsets(&plain, INT64_MAX / 2).most, INT64_MAX);
    ck_assert_int_eq(krc_bytes_of_offsets(&both, 7).most, INT64_MAX);
    ck_assert_int_eq(krc_bytes_of_offsets(&both, 0).most, 0);
    ck_assert_int_eq(krc_bytes_of_offsets(&plain, 1).most, 10);
    ck_assert_int_eq(krc_bytes_of_offsets(&plain, INT64_MAX / 10).most, INT64_MAX / 10 * 10);
    for (int offsets = 0; offsets < 2; offsets++) {
        ck_assert_int_eq(krc_bytes_of_offsets(&plain, offsets).least, 0);
        ck_assert_int_eq(krc_bytes_of_offsets(&both, offsets).least, 0);
    }
    for (plain.batch_max = -1; plain.batch_max <= 1; plain.batch_max++)
        ck_assert_int_eq(krc_bytes_of_offsets(&plain, 7).most, plain.batch_max > 0 ? 7 : INT64_MAX);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {verdicts, offsets_bound_the_size_of_a_log_that_is_not_compacted};
    return run_tests("retention", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
