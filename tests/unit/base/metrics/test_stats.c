/*
 * krc_stats of a consumer, with brokers on local sockets.
 */
#include <string.h>

#include "base/metrics/stats.h"
#include "tests/support/online.h"

static krc_stats *stats;

static void setup(void)
{
    begin();
    stats = krc_stats_new();
    krc_config_set_stats(config, stats);
}

static void teardown(void)
{
    end();
    krc_stats_free(stats);
}

/* The whole part of a total, or of a sample of partition 0; -1: there is none. */
static int64_t value(const char *name)
{
    struct krc_sample samples[100];
    size_t count = krc_stats_read(stats, samples, 100);
    for (size_t i = 0; i < count; i++)
        if (strcmp(samples[i].name + strlen("krc_"), name) == 0 && samples[i].partition <= 0)
            return (int64_t)samples[i].value;
    return -1;
}

static void poll_until(const char *name, int64_t wanted)
{
    krc_batch *batch;
    for (int i = 0; i < SOON_MS / 10 && value(name) != wanted; i++) {
        ck_assert_int_ge(krc_poll(handle, 10, &batch), 0);
        krc_release(batch);
    }
    ck_assert_int_eq(value(name), wanted);
}

START_TEST(lag_ends_at_an_open_transaction)
{
    put_plain(p0, 5);
    put_plain(p0, 3);
    put_txn(p0, 7, 2);
    open_consumer();
    consume_assign(handle, "t", 0, 0, KRC_NO_END);
    take_batch(0, 0, 4);
    ck_assert_int_eq(value("partition_lag_offsets"), 3);
    ck_assert_int_eq(value("partition_undecided_offsets"), 2);
    ck_assert_int_ge(value("partition_undecided_age_seconds"), 0);
    take_batch(0, 5, 7);
    wait_for(KRC_EVENT_CAUGHT_UP);
    serve_lock();
    put_plain(p0, 4);
    serve_unlock();
    poll_until("partition_undecided_offsets", 6);
    serve_lock();
    put_abort(p0, 7);
    serve_unlock();
    poll_until("partition_position", 15);
    ck_assert_int_eq(value("partition_undecided_age_seconds"), -1);
    ck_assert_int_eq(value("partition_aborted_offsets_total"), 2);
}
END_TEST

START_TEST(the_age_begins_again_with_another_transaction)
{
    krc_stats *row;
    ck_assert_int_eq(krc_stats_partition(stats, "t", 0, &row, &error), 0);
    krc_stats_set_log(row, &(struct krc_log_offsets){0, 5, 8, -1}, true);
    krc_stats_set(row, KRC_STAT_UNDECIDED_AGE, 1); /* long ago */
    krc_stats_set_log(row, &(struct krc_log_offsets){0, 5, 9, -1}, true);
    ck_assert_int_eq(row->values[KRC_STAT_UNDECIDED_AGE], 1);
    krc_stats_set_log(row, &(struct krc_log_offsets){0, 6, 9, -1}, false);
    ck_assert_int_gt(row->values[KRC_STAT_UNDECIDED_AGE], 1);
    krc_stats_set_position(row, 2);
    ck_assert_int_eq(value("partition_lag_offsets"), 7); /* read_uncommitted */
}
END_TEST

START_TEST(counters_outlast_seeks_and_assignments)
{
    put_plain(p0, 5);
    open_consumer();
    for (int i = 1; i <= 2; i++) {
        consume_assign(handle, "t", 0, 0, KRC_NO_END);
        take_batch(0, 0, 4);
        ck_assert_int_eq(krc_seek(handle, "t", 0, 3, &error), 0);
        take_batch(0, 3, 4);
        ck_assert_int_eq(krc_unassign(handle, "t", 0), 0);
        ck_assert_int_eq(value("partition_delivered_offsets_total"), 7 * i);
        ck_assert_int_eq(value("partition_lag_offsets"), -1);
        ck_assert_int_eq(value("partition_fetch_age_seconds"), -1);
    }
    ck_assert_int_gt(value("connections"), 0);
    krc_close(handle);
    handle = NULL;
    ck_assert_int_eq(value("connections"), 0);
    ck_assert_int_gt(value("responses_total"), 0);
}
END_TEST

START_TEST(commits_are_counted)
{
    put_plain(p0, 5);
    world_fail(KRC_API_OFFSET_COMMIT, 0, KRC_KAFKA_GROUP_AUTHORIZATION_FAILED, 1);
    change_store(tempdir_path("store.db"));
    set("group.id", "g");
    set("commit.to.group", "true");
    open_consumer();
    consume_assign(handle, "t", 0, 0, KRC_NO_END);
    take_batch(0, 0, 4);
    ck_assert_int_eq(krc_commit(handle, &error), 0);
    ck_assert_int_eq(krc_ack(handle, "t", 0, 5, &error), 0);
    ck_assert_int_eq(krc_commit_async(handle, NULL, NULL, &error), 0);
    poll_until("group_commits_total", 1);
    ck_assert_int_eq(value("group_commit_failures_total"), 1);
    ck_assert_int_eq(value("store_commits_total"), 2);
    ck_assert_int_eq(value("partition_committed_offset"), 5);
}
END_TEST

START_TEST(results_are_cut_to_the_room)
{
    char text[16384];
    struct krc_sample samples[2] = {0};
    ck_assert_uint_eq(krc_stats_read(stats, samples, 1), krc_stats_read(stats, NULL, 0));
    ck_assert_ptr_null(samples[1].name);
    ck_assert_uint_gt(krc_stats_text(stats, KRC_STATS_PROMETHEUS, NULL, text, 7), 1000);
    ck_assert_str_eq(text, "# HELP");
    krc_stats_add(stats, KRC_STAT_SINK_FLUSH, 2005);
    size_t len = krc_stats_text(stats, KRC_STATS_OPENMETRICS, "a\"\n", text, sizeof text);
    ck_assert_uint_eq(len, strlen(text));
    check_says(text, "\nkrc_sink_commit_seconds_total{reader=\"a\\\"\\\\x0a\"} 2.005\n");
    ck_assert_int_eq(value("sink_commit_seconds_total"), 2);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        lag_ends_at_an_open_transaction, the_age_begins_again_with_another_transaction,
        counters_outlast_seeks_and_assignments, commits_are_counted, results_are_cut_to_the_room};
    return run_tests("stats", tests, sizeof tests / sizeof *tests, setup, teardown);
}
