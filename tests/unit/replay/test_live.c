/*
 * A replay that follows: it commits while records trickle in, and knows when it has caught up.
 */
#include <krc-bindings.h>
#include <sqlite3.h>
#include <stdio.h>

#include "base/metrics/stats.h"
#include "tests/support/joined.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"

static const struct krc_replay_partition partitions[] = {{"t", 0, KRC_EARLIEST, KRC_NO_END},
                                                         {"t", 1, KRC_EARLIEST, KRC_NO_END}};
static char store[600];
static int looks, busy_records;

static void begin(void)
{
    joined_begin(true);
    world.has_sessions = false; /* a broker has room for only one */
    joined_set("fetch.max.wait.ms", "10");
    joined.options.follow = true;
    snprintf(store, sizeof store, "%s/krc.db", joined.out);
}

static void follow_without_group(void)
{
    joined.options.join = false;
    joined.options.topic_count = 0;
    joined.options.partitions = partitions;
    joined.options.partition_count = 2;
}

static bool has_committed_new_records(void)
{
    sqlite3 *db;
    sqlite3_stmt *row = NULL;
    sqlite3_open_v2(store, &db, SQLITE_OPEN_READONLY, NULL);
    sqlite3_prepare_v2(db, "SELECT offset FROM offsets WHERE topic = 't' AND partition = 0", -1,
                       &row, NULL);
    bool has = sqlite3_step(row) == SQLITE_ROW && sqlite3_column_int(row, 0) > JOINED_RECORDS;
    sqlite3_finalize(row);
    sqlite3_close(db);
    return has;
}

/* t-0 is never quiet, and never has enough output for a commit. */
static bool trickle_until_committed(void *arg)
{
    (void)arg;
    ck_assert_msg(++looks < JOINED_LOOKS, "the records of t-0 were not committed");
    serve_lock();
    put_plain(&joined.p[0], 1);
    for (int i = 0; i < busy_records; i += 10)
        put_plain(&joined.p[1], 10);
    serve_unlock();
    return has_committed_new_records();
}

static void trickle(void)
{
    ck_assert_str_eq(krc_config_get(joined.config, "commit.max.delay.ms"), "5000");
    joined_set("commit.max.delay.ms", "100");
    joined.options.stop = trickle_until_committed;
    joined_ok(joined_replay());
    ck_assert(has_committed_new_records());
}

START_TEST(a_trickle_is_committed)
{
    follow_without_group();
    trickle();
}
END_TEST

START_TEST(beside_a_busy_partition)
{
    follow_without_group();
    busy_records = 200;
    joined_set("commit.interval.bytes", "1000000000");
    trickle();
}
END_TEST

START_TEST(compressed_and_with_jobs)
{
    follow_without_group();
    joined.options.compression = KRC_REPLAY_ZSTD;
    joined.options.jobs = 2;
    trickle();
}
END_TEST

static void write_to_table(void)
{
    static char to[700];
    snprintf(store, sizeof store, "%s", tempdir_path("records.db"));
    snprintf(to, sizeof to, "sqlite:%s", store);
    joined.options.to = to;
    joined.options.format = KRC_REPLAY_JSONL;
    snprintf(joined.database, sizeof joined.database, "%.500s", store);
}

START_TEST(into_a_table)
{
    follow_without_group();
    write_to_table();
    trickle();
}
END_TEST

/* Each fetch returns one batch of each partition, so the partitions take a hundred turns. */
START_TEST(turns_in_a_table_need_no_commits)
{
    enum { BATCHES = 50 };
    krc_stats *stats = krc_stats_new();
    serve_lock();
    for (int i = 0; i < 2 * BATCHES; i++)
        put_plain(&joined.p[i % 2], 1);
    serve_unlock();
    follow_without_group();
    write_to_table();
    joined.options.follow = false;
    joined_set("max.partition.fetch.bytes", "1");
    krc_config_set_stats(joined.config, stats);
    joined_ok(joined_replay());
    ck_assert_int_eq(joined_query("SELECT count(*) FROM records"), 2 * (JOINED_RECORDS + BATCHES));
    ck_assert_int_eq(joined_query("SELECT min(offset) FROM offsets"), JOINED_RECORDS + BATCHES);
    ck_assert_int_le(stats->values[KRC_STAT_STORE_COMMITS], 2);
    krc_config_set_stats(joined.config, NULL);
    krc_stats_free(stats);
}
END_TEST

START_TEST(as_a_member)
{
    trickle();
    ck_assert_int_gt(joined.p[0].committed, JOINED_RECORDS);
}
END_TEST

/* ---- Caught up ------------------------------------------------------------------------------ */

static int64_t records;
static bool has_caught_up;

static void count_records(void *arg, const struct krc_replay_progress *progress)
{
    (void)arg;
    records = progress->records;
}

static void on_caught_up(void *arg, bool is_caught_up)
{
    (void)arg;
    has_caught_up |= is_caught_up;
    if (is_caught_up)
        ck_assert_int_eq(records, (joined.options.join ? 3 : 2) * JOINED_RECORDS);
}

static bool stop_when_caught_up(void *arg)
{
    return has_caught_up || joined_look(arg);
}

static void catch_up(void)
{
    put_txn(&joined.p[0], 7, 3); /* it stays open */
    krc_config_set_caught_up(joined.config, on_caught_up);
    joined.options.progress = count_records;
    joined.options.stop = stop_when_caught_up;
    joined_ok(joined_replay());
    ck_assert(has_caught_up);
}

START_TEST(caught_up_when_all_jobs_are)
{
    follow_without_group();
    joined.options.jobs = 2;
    catch_up();
}
END_TEST

START_TEST(a_member_is_not_caught_up_before_it_has_partitions)
{
    catch_up();
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        a_trickle_is_committed,           beside_a_busy_partition,
        compressed_and_with_jobs,         into_a_table,
        turns_in_a_table_need_no_commits, as_a_member,
        caught_up_when_all_jobs_are,      a_member_is_not_caught_up_before_it_has_partitions,
    };
    return run_tests("replay/live", tests, sizeof tests / sizeof *tests, begin, joined_end);
}
