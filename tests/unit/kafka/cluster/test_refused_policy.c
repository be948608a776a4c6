/*
 * Gaps in a topic whose cleanup.policy the broker does not report.
 */
#include <string.h>

#include "tests/support/reader.h"
#include "tests/support/run.h"

static struct world_topic *topic;
static struct world_partition *p;

/* Each segment has ten offsets. */
static void begin(void)
{
    open_readers();
    topic = world_topic("t", WORLD_PARTITIONS);
    topic->cleanup = NULL;
    world.segment_offsets = 10;
    p = &topic->partitions[0];
}

/* Each character is an offset: a record with a key (k), one without (n), or nothing (.). */
static void put_log(struct world_partition *to, const char *offsets)
{
    const struct build_record keyless = {.value = build_text("v")};
    for (; *offsets != '\0'; offsets++)
        if (*offsets == 'k')
            put_plain(to, 1);
        else if (*offsets == 'n')
            build_batch(&to->log, &(struct build_batch){
                                      .base_offset = to->end++, .records = &keyless, .count = 1});
        else if (*offsets == '.')
            put_hole(to, 1);
}

static struct reader *read_log(const char *offsets, int64_t from)
{
    put_log(p, offsets);
    struct reader *r = read_to("t", 0, from, KRC_PRESENT_END);
    sim_run(8000);
    return r;
}

/* Of all partitions. */
static int count_notes(void)
{
    int count = 0;
    for (const char *at = sim.trace; (at = strstr(at, "note ")) != NULL; at++)
        count++;
    return count;
}

static void expect(struct reader *r, const char *account, int warnings)
{
    ck_assert_str_eq(reader_account(r), account);
    ck_assert_int_eq(count_notes(), warnings);
    ck_assert_int_eq(sim.requests[KRC_API_DESCRIBE_CONFIGS], 1);
}

START_TEST(a_gap_within_a_segment_explains_later_gaps)
{
    expect(read_log("k.k....... .......... kk", 0), "0-22: delivered 4, absent 18", 0);
}
END_TEST

START_TEST(and_the_earlier_gap_of_its_response)
{
    expect(read_log("kkkkkkkkk. ..kk.k", 0), "0-16: delivered 12, absent 4", 0);
}
END_TEST

START_TEST(but_not_that_of_an_earlier_response)
{
    expect(read_log("kkkkkkkkk. kkkkkkkkkk k.k", 0), "0-23: delivered 21, absent 2", 1);
}
END_TEST

START_TEST(a_gap_at_the_log_start_is_compaction)
{
    expect(read_log(".......... .........k .......... k", 0), "0-31: delivered 2, absent 29", 0);
}
END_TEST

/* A broker that has recovered a damaged log may keep an empty first segment. */
START_TEST(but_not_before_a_record_without_a_key)
{
    expect(read_log(".......... nnnnnnnnnn", 0), "0-20: delivered 10, lost 10", 0);
}
END_TEST

START_TEST(and_such_a_gap_excuses_no_later_one)
{
    expect(read_log(".......... nnnnnnnnnk .......... k", 20), "20-31: delivered 1, absent 10", 1);
}
END_TEST

START_TEST(a_reader_that_starts_later_looks_at_the_log_start)
{
    expect(read_log(".kkkkkkkkk kkkkkkkkk. kk", 19), "19-22: delivered 2, absent 1", 0);
}
END_TEST

START_TEST(and_at_the_batch_before_the_gap)
{
    expect(read_log("kkkkkkkkkk kk..kk", 12), "12-16: delivered 2, absent 2", 0);
}
END_TEST

START_TEST(small_fetches_cause_one_denied_request_and_no_warning)
{
    sim.settings.partition_max_bytes = 1;
    expect(read_log("kk.k.k.k.k .k.k.k.k.k", 0), "0-20: delivered 11, absent 9", 0);
}
END_TEST

START_TEST(a_gap_before_a_record_without_a_key_is_lost)
{
    expect(read_log("kkkkkkkkkk .......... n", 0), "0-21: delivered 11, lost 10", 0);
    ck_assert_ptr_nonnull(strstr(readers.message, "has no key"));
}
END_TEST

START_TEST(so_is_a_gap_after_one_even_after_a_restart)
{
    expect(read_log("kkkkkkkkkn .......... k", 10), "10-21: delivered 1, lost 10", 0);
}
END_TEST

START_TEST(other_gaps_get_one_warning_and_one_request_per_topic)
{
    for (int i = 1; i < WORLD_PARTITIONS; i++) {
        topic->partitions[i].leader = 1 + i % 2;
        put_log(&topic->partitions[i], "kkkkkkkkkk .......... k");
        read_to("t", i, 0, KRC_PRESENT_END);
    }
    expect(read_log("kkkkkkkkkk .......... k......... k", 0), "0-31: delivered 12, absent 19", 1);
    ck_assert_ptr_nonnull(strstr(readers.message, "offsets 10 to 19"));
    ck_assert_ptr_nonnull(strstr(readers.message, "DescribeConfigs"));
}
END_TEST

START_TEST(an_unproven_gap_is_no_evidence)
{
    expect(read_log("kkkkkkkkkk .......... k......... n", 0),
           "0-31: delivered 12, absent 10, lost 9", 1);
}
END_TEST

START_TEST(not_for_a_tail_either)
{
    struct reader *r = read_log("kkkkkkkkkk .......... k..", 0);
    ck_assert_int_eq(r->error.code, KRC_E_INCOMPLETE);
    ck_assert_int_eq(reader_position(r), 21);
}
END_TEST

START_TEST(but_a_gap_within_a_segment_is)
{
    ck_assert_str_eq(reader_account(read_log("k.kkkkkkkk k..", 11)), "11-13: absent 2");
}
END_TEST

START_TEST(the_setting_outranks_the_evidence)
{
    reader_set("log.gaps", "lost");
    expect(read_log(".k.k", 0), "0-4: delivered 2, lost 2", 0);
}
END_TEST

START_TEST(redpanda_gives_no_such_evidence)
{
    world_be_redpanda();
    expect(read_log(".k.kn.k", 0), "0-7: delivered 4, absent 2, lost 1", 1);
}
END_TEST

START_TEST(nor_does_tiered_storage)
{
    p->local_start = 20;
    p->is_remote_fast = true;
    expect(read_log(".......... k.kkkkkkkk k", 0), "0-21: delivered 10, absent 11", 1);
}
END_TEST

START_TEST(a_granted_permission_is_noticed_after_a_few_minutes)
{
    put_log(p, "k.k");
    struct reader *r = read_from("t", 0, 0);
    sim_run(KRC_REFUSAL_KEPT_MS + 1000);
    topic->cleanup = "delete";
    put_log(p, "....... k");
    sim_run(2000);
    ck_assert_str_eq(reader_account(r), "0-11: delivered 3, absent 1, lost 7");
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        a_gap_within_a_segment_explains_later_gaps,
        and_the_earlier_gap_of_its_response,
        but_not_that_of_an_earlier_response,
        a_gap_at_the_log_start_is_compaction,
        but_not_before_a_record_without_a_key,
        and_such_a_gap_excuses_no_later_one,
        a_reader_that_starts_later_looks_at_the_log_start,
        and_at_the_batch_before_the_gap,
        small_fetches_cause_one_denied_request_and_no_warning,
        a_gap_before_a_record_without_a_key_is_lost,
        so_is_a_gap_after_one_even_after_a_restart,
        other_gaps_get_one_warning_and_one_request_per_topic,
        an_unproven_gap_is_no_evidence,
        not_for_a_tail_either,
        but_a_gap_within_a_segment_is,
        the_setting_outranks_the_evidence,
        redpanda_gives_no_such_evidence,
        nor_does_tiered_storage,
        a_granted_permission_is_noticed_after_a_few_minutes,
    };
    return run_tests("refused policy", tests, sizeof tests / sizeof *tests, begin, close_readers);
}
