/*
 * Offsets that a broker does not return: with few permissions, under a quota, and on Redpanda.
 */
#include <string.h>

#include "tests/support/reader.h"
#include "tests/support/run.h"

static struct world_topic *topic;
static struct world_partition *p;

static void begin(void)
{
    open_readers();
    topic = world_topic("t", WORLD_PARTITIONS);
    p = &topic->partitions[0];
}

static void check_says(const char *text, const char *words)
{
    ck_assert_msg(strstr(text, words) != NULL, "\"%s\" lacks \"%s\"", text, words);
}

/* Reads to the present end, with time for any probe. */
static struct reader *read_all(void)
{
    struct reader *r = read_to("t", 0, 0, KRC_PRESENT_END);
    sim_run(8000);
    return r;
}

/* ---- A gap between batches ------------------------------------------------------------------- */

static struct reader *read_gap(const char *cleanup, const char *setting)
{
    topic->cleanup = cleanup;
    reader_set("log.gaps", setting);
    put_plain(p, 5);
    put_hole(p, 5);
    put_plain(p, 5);
    return read_all();
}

START_TEST(the_user_says_that_it_is_compacted)
{
    ck_assert_str_eq(reader_account(read_gap(NULL, "compacted")), "0-15: delivered 10, absent 5");
    ck_assert_int_eq(said("lost") + said("note") + said("DescribeConfigs"), 0);
}
END_TEST

START_TEST(the_user_says_that_it_is_lost)
{
    ck_assert_str_eq(reader_account(read_gap(NULL, "lost")), "0-15: delivered 10, lost 5");
    ck_assert_ptr_null(strstr(readers.message, "DescribeConfigs"));
}
END_TEST

START_TEST(evidence_comes_before_the_setting)
{
    ck_assert_str_eq(reader_account(read_gap("compact", "lost")), "0-15: delivered 10, absent 5");
}
END_TEST

START_TEST(a_policy_that_may_have_changed_is_named)
{
    ck_assert_str_eq(reader_account(read_gap("delete", "auto")), "0-15: delivered 10, lost 5");
    check_says(readers.message, "compacted earlier, set log.gaps=compacted");
}
END_TEST

START_TEST(traces_after_the_gap_explain_it)
{
    topic->cleanup = NULL;
    put_hole(p, 5);
    put_plain(p, 1);
    put(p, (struct build_batch){.last_delta = 4}, 3);
    ck_assert_str_eq(reader_account(read_all()), "0-11: delivered 4, absent 7");
    ck_assert_int_eq(said("DescribeConfigs"), 0);
}
END_TEST

START_TEST(traces_before_the_gap_stand_in_for_a_refused_policy)
{
    put(p, (struct build_batch){.last_delta = 4}, 3);
    ck_assert_str_eq(reader_account(read_gap(NULL, "auto")), "0-20: delivered 13, absent 7");
}
END_TEST

/* The topic is no longer compacted, and may have lost a segment since. */
START_TEST(but_do_not_outweigh_a_known_one)
{
    put(p, (struct build_batch){.last_delta = 4}, 3);
    ck_assert_str_eq(reader_account(read_gap("delete", "auto")),
                     "0-20: delivered 13, absent 2, lost 5");
}
END_TEST

START_TEST(a_damaged_batch_is_no_trace)
{
    topic->cleanup = NULL;
    put_hole(p, 5);
    put_plain(p, 1);
    put(p, (struct build_batch){.last_delta = 4}, 3);
    p->log.data[p->log.len - 2] ^= 1;
    reader_set("log.gaps", "lost");
    ck_assert_str_eq(reader_account(read_all()), "0-6: delivered 1, lost 5");
}
END_TEST

START_TEST(the_policy_is_asked_once_for_each_response)
{
    for (int i = 0; i < 10; i++) {
        put_hole(p, 1);
        put_plain(p, 1);
    }
    struct reader *r = read_from("t", 0, 0);
    sim_run(1000);
    ck_assert_int_eq(said("DescribeConfigs"), 1);
    topic->cleanup = "compact";
    put_hole(p, 4);
    put_plain(p, 1);
    sim_run(1000);
    ck_assert_str_eq(reader_account(r), "0-25: delivered 11, absent 4, lost 10");
}
END_TEST

/* ---- An empty tail --------------------------------------------------------------------------- */

static void put_tail(const char *cleanup)
{
    topic->cleanup = cleanup;
    put_plain(p, 5);
    put_hole(p, 5);
}

static void check_gives_up(const struct reader *r, const char *advice)
{
    ck_assert_int_eq(r->error.code, KRC_E_INCOMPLETE);
    ck_assert_int_eq(r->error.offset, 5);
    ck_assert_int_eq(reader_position(r), 5);
    check_says(r->error.message, "offsets 5 to 9 were not read");
    check_says(r->error.message, advice);
}

START_TEST(a_tail_of_unknown_cause_ends_the_reading)
{
    put_tail(NULL);
    check_gives_up(read_all(), "DescribeConfigs");
}
END_TEST

START_TEST(so_does_one_in_a_topic_that_is_not_compacted)
{
    put_tail("delete");
    check_gives_up(read_all(), "log.gaps");
}
END_TEST

START_TEST(a_tail_is_compacted_by_the_setting)
{
    put_tail(NULL);
    reader_set("log.gaps", "compacted");
    ck_assert_str_eq(reader_account(read_all()), "0-10: delivered 5, absent 5");
}
END_TEST

START_TEST(a_tail_is_lost_by_the_setting)
{
    put_tail(NULL);
    reader_set("log.gaps", "lost");
    ck_assert_str_eq(reader_account(read_all()), "0-10: delivered 5, lost 5");
    ck_assert_int_eq(said("lost 5 10"), 1);
}
END_TEST

START_TEST(no_setting_passes_remote_storage)
{
    put_plain(p, 5);
    p->local_start = 5;
    reader_set("log.gaps", "compacted");
    struct reader *r = read_all();
    ck_assert_int_eq(r->error.code, KRC_OK);
    p->local_start = 0;
    sim_run(1000);
    ck_assert_str_eq(reader_account(r), "0-5: delivered 5");
}
END_TEST

START_TEST(a_reader_without_an_end_waits_for_the_right)
{
    put_tail(NULL);
    sim.is_quiet = true;
    struct reader *r = read_from("t", 0, 0);
    sim_run(8000);
    check_says(sim.noted, "DescribeConfigs");
    sim_run(60000);
    ck_assert_int_eq(reader_position(r), 5);
    ck_assert_int_eq(sim.requests[KRC_API_DESCRIBE_CONFIGS], 1);
    topic->cleanup = "compact";
    sim_run(KRC_REFUSAL_KEPT_MS);
    ck_assert_str_eq(reader_account(r), "0-10: delivered 5, absent 5");
}
END_TEST

static void check_passed_after_full_waits(void)
{
    put_tail("compact");
    struct reader *r = read_from("t", 0, 0);
    sim_run(2 * KRC_FULL_WAIT_MS);
    ck_assert_int_eq(reader_position(r), 5);
    sim_run(3000);
    ck_assert_int_eq(reader_position(r), 10);
    ck_assert_int_eq(said("note 5 10"), 1);
}

START_TEST(a_short_max_wait_does_not_shorten_the_probe)
{
    sim.settings.fetch_max_wait_ms = 1;
    check_passed_after_full_waits();
}
END_TEST

START_TEST(nor_does_a_broker_that_never_waits)
{
    world.is_hasty = true;
    check_passed_after_full_waits();
}
END_TEST

START_TEST(tails_share_their_waits)
{
    topic->cleanup = "compact";
    for (int i = 0; i < WORLD_PARTITIONS; i++) {
        put_hole(&topic->partitions[i], 5);
        read_to("t", i, 0, KRC_PRESENT_END);
    }
    sim_run(2500);
    for (int i = 0; i < WORLD_PARTITIONS; i++)
        ck_assert_int_eq(reader_position(&readers.list[i]), 5);
}
END_TEST

/* ---- Throttling ------------------------------------------------------------------------------ */

static struct reader *read_ten_of_a_hundred(void)
{
    topic->cleanup = "compact";
    world.lists_when_throttled = true;
    sim.settings.partition_max_bytes = 1;
    for (int i = 0; i < 10; i++)
        put_plain(p, 10);
    struct reader *r = read_to("t", 0, 0, KRC_PRESENT_END);
    sim_run_until("records 0-9");
    sim.is_quiet = true;
    return r;
}

static void check_throttled_for_a_minute(void)
{
    struct reader *r = read_ten_of_a_hundred();
    world.throttle_ms = 100;
    sim_run(60000);
    check_says(sim.noted, "throttled");
    world.throttle_ms = 0;
    sim_run(2000);
    ck_assert_str_eq(reader_account(r), "0-100: delivered 100");
}

START_TEST(a_throttled_response_is_no_evidence)
{
    check_throttled_for_a_minute();
}
END_TEST

START_TEST(nor_is_it_without_a_session)
{
    world.has_sessions = false;
    check_throttled_for_a_minute();
}
END_TEST

static void admit_every_third_throttling(enum krc_api_name api, void *response)
{
    if (api == KRC_API_FETCH && sim.requests[KRC_API_FETCH] % 3 != 0)
        ((struct krc_fetch_response *)response)->throttle_time_ms = 0;
}

START_TEST(a_throttled_response_undoes_earlier_evidence)
{
    world.edit = admit_every_third_throttling;
    struct reader *r = read_ten_of_a_hundred();
    world.throttle_ms = 100;
    sim_run(60000);
    world.throttle_ms = 0;
    sim_run(2000);
    ck_assert_str_eq(reader_account(r), "0-100: delivered 100");
}
END_TEST

/* ---- Redpanda -------------------------------------------------------------------------------- */

static void put_fenced_txn(int64_t producer)
{
    put_hole(p, 1);
    put_txn(p, producer, 3);
    put_commit(p, producer);
}

START_TEST(hidden_batches_count_as_control)
{
    world_be_redpanda();
    put_fenced_txn(7);
    put_fenced_txn(7);
    ck_assert_str_eq(reader_account(read_all()), "0-10: delivered 6, control 4");
    ck_assert_int_eq(said("DescribeConfigs"), 0);
}
END_TEST

START_TEST(transactions_begin_together)
{
    world_be_redpanda();
    put_hole(p, 2);
    put_plain(p, 1);
    put_txn(p, 7, 1);
    put_txn(p, 8, 1);
    put_abort(p, 7);
    put_commit(p, 8);
    ck_assert_str_eq(reader_account(read_all()), "0-7: delivered 2, aborted 1, control 4");
}
END_TEST

START_TEST(transactions_do_not_explain_a_larger_gap)
{
    world_be_redpanda();
    put_fenced_txn(7);
    put_hole(p, 4);
    put_fenced_txn(7);
    ck_assert_str_eq(reader_account(read_all()), "0-14: delivered 6, control 3, lost 5");
}
END_TEST

START_TEST(kafka_hides_no_batches)
{
    put_fenced_txn(7);
    ck_assert_str_eq(reader_account(read_all()), "0-5: delivered 3, control 1, lost 1");
}
END_TEST

/* Offsets 5 to 9 are of epoch 1, which the metadata does not say. */
START_TEST(a_tail_without_known_epochs_is_no_truncation)
{
    world_be_redpanda();
    topic->cleanup = "compact";
    put_plain(p, 5);
    world_lead(p, 2);
    put_hole(p, 5);
    struct reader *r = read_from("t", 0, 0);
    sim_run(3000);
    ck_assert_int_eq(reader_position(r), 5); /* remote storage may be slow */
    sim_run(5000);
    ck_assert_int_eq(reader_position(r), 10);
    world_lead(p, 1);
    put_plain(p, 1);
    sim_run(3000);
    ck_assert_int_eq(said("truncated"), 0);
    ck_assert_str_eq(reader_account(r), "0-11: delivered 6, absent 5");
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        the_user_says_that_it_is_compacted,
        the_user_says_that_it_is_lost,
        evidence_comes_before_the_setting,
        a_policy_that_may_have_changed_is_named,
        traces_after_the_gap_explain_it,
        traces_before_the_gap_stand_in_for_a_refused_policy,
        but_do_not_outweigh_a_known_one,
        a_damaged_batch_is_no_trace,
        the_policy_is_asked_once_for_each_response,
        a_tail_of_unknown_cause_ends_the_reading,
        so_does_one_in_a_topic_that_is_not_compacted,
        a_tail_is_compacted_by_the_setting,
        a_tail_is_lost_by_the_setting,
        no_setting_passes_remote_storage,
        a_reader_without_an_end_waits_for_the_right,
        a_short_max_wait_does_not_shorten_the_probe,
        nor_does_a_broker_that_never_waits,
        tails_share_their_waits,
        a_throttled_response_is_no_evidence,
        nor_is_it_without_a_session,
        a_throttled_response_undoes_earlier_evidence,
        hidden_batches_count_as_control,
        transactions_begin_together,
        transactions_do_not_explain_a_larger_gap,
        kafka_hides_no_batches,
        a_tail_without_known_epochs_is_no_truncation,
    };
    return run_tests("gaps", tests, sizeof tests / sizeof *tests, begin, close_readers);
}
