/*
 * krc_replay of a cluster, to the present end and with `follow`.
 */
#include <sqlite3.h>
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "tests/support/online.h"

static bool stop_now;

static bool may_stop(void *arg)
{
    (void)arg;
    return stop_now;
}

static void on_progress(void *arg, const struct krc_replay_progress *progress)
{
    int64_t *wanted = arg;
    if (progress->records >= *wanted)
        stop_now = true;
}

static void replay(const char *to, bool follow, int jobs, int64_t wanted)
{
    const struct krc_replay_partition parts[] = {
        {.topic = "t", .partition = 0, .start = KRC_EARLIEST, .until = KRC_NO_END},
        {.topic = "t", .partition = 1, .start = KRC_EARLIEST, .until = KRC_NO_END}};
    krc_replay_options options = {.to = to,
                                  .format = KRC_REPLAY_RAW,
                                  .jobs = jobs,
                                  .follow = follow,
                                  .partitions = parts,
                                  .partition_count = 2,
                                  .stop = may_stop,
                                  .arg = &wanted,
                                  .progress = on_progress};
    stop_now = false;
    ck_assert_msg(krc_replay(config, &options, &error) == 0, "%s", error.message);
}

static size_t lines_in(const char *path)
{
    struct krc_buffer file = tempdir_read(path);
    size_t lines = 0;
    for (size_t i = 0; i < file.len; i++)
        lines += file.data[i] == '\n';
    krc_buffer_free(&file);
    return lines;
}

START_TEST(replayed_and_followed)
{
    for (int i = 0; i < 5; i++) {
        put_plain(p0, 3);
        put_plain(p1, 2);
    }
    const char *to = tempdir_path("out");
    replay(to, false, 2, INT64_MAX);
    ck_assert_uint_eq(lines_in("out/t-0.raw"), 15);
    ck_assert_uint_eq(lines_in("out/t-1.raw"), 10);
    put_plain(p0, 4);
    replay(tempdir_path("out"), true, 1, 4);
    ck_assert_uint_eq(lines_in("out/t-0.raw"), 19);
    ck_assert_uint_eq(lines_in("out/t-1.raw"), 10);
}
END_TEST

/* Sleeps until two more Metadata requests have arrived. */
static void write_slowly(void *arg, const struct krc_replay_progress *progress)
{
    int *enough = arg;
    if (progress->records == 1)
        *enough = serve_requests(KRC_API_METADATA) + 2;
    if (serve_requests(KRC_API_METADATA) < *enough)
        usleep(50000);
}

/* Requests that are due, such as heartbeats, do not wait for the end of a response. */
START_TEST(requests_are_sent_while_a_response_is_written_slowly)
{
    int enough = 0;
    const struct krc_replay_partition part = {
        .topic = "t", .start = KRC_EARLIEST, .until = KRC_NO_END};
    krc_replay_options options = {.to = tempdir_path("out"),
                                  .format = KRC_REPLAY_RAW,
                                  .partitions = &part,
                                  .partition_count = 1,
                                  .arg = &enough,
                                  .progress = write_slowly};
    for (int i = 0; i < 100; i++)
        put_plain(p0, 1);
    set("metadata.max.age.ms", "100");
    ck_assert_msg(krc_replay(config, &options, &error) == 0, "%s", error.message);
    ck_assert_int_ge(serve_requests(KRC_API_METADATA), enough);
}
END_TEST

/* Whether the query has a row in the output's store. */
static bool is_stored(void *sql)
{
    sqlite3 *db;
    sqlite3_stmt *rows = NULL;
    sqlite3_open_v2(tempdir_path("out/krc.db"), &db, SQLITE_OPEN_READONLY, NULL);
    sqlite3_prepare_v2(db, sql, -1, &rows, NULL);
    bool has_row = sqlite3_step(rows) == SQLITE_ROW;
    sqlite3_finalize(rows);
    sqlite3_close(db);
    return has_row;
}

static void follow_until_stored(const char *sql, void (*event)(void *, const struct krc_event *))
{
    const struct krc_replay_partition part = {"t", 0, KRC_LATEST, KRC_NO_END};
    char *to = strdup(tempdir_path("out")), *query = strdup(sql);
    krc_replay_options options = {.to = to,
                                  .follow = true,
                                  .new_history = true,
                                  .partitions = &part,
                                  .partition_count = 1,
                                  .stop = is_stored,
                                  .event = event,
                                  .arg = query};
    ck_assert_msg(krc_replay(config, &options, &error) == 0, "%s", error.message);
    free(to);
    free(query);
}

/* Otherwise a run after a crash would start at a later end. */
START_TEST(a_start_and_a_reset_are_committed_without_a_record)
{
    put_plain(p0, 3);
    follow_until_stored("SELECT 1 FROM offsets WHERE offset = 3", NULL);
    serve_lock();
    world_delete(p0, 7);
    serve_unlock();
    follow_until_stored("SELECT 1 FROM histories WHERE lost = 4", NULL);
}
END_TEST

static char first_topic_query[80];

static void check_first_topic(void *arg, const struct krc_event *event)
{
    (void)arg, (void)event;
    ck_assert(is_stored(first_topic_query));
}

/* With the new topic's id, a run after a crash would continue at the old topic's offset. */
START_TEST(a_history_never_gets_the_id_of_the_next_topic)
{
    put_plain(p0, 3);
    follow_until_stored("SELECT 1 FROM offsets", NULL);
    snprintf(first_topic_query, sizeof first_topic_query,
             "SELECT 1 FROM histories WHERE hex(topic_id) LIKE 'AB%02X%%'", topic->id.bytes[1]);
    serve_lock();
    world_recreate(topic);
    serve_unlock();
    follow_until_stored("SELECT 1 FROM offsets WHERE history = 2", check_first_topic);
}
END_TEST

static bool wants_t1(void *arg, const struct krc_partition *partition)
{
    (void)arg;
    return strcmp(partition->topic, "t") == 0 && partition->partition == 1;
}

static krc_replay_options following_t0_and_wanting_t1(void)
{
    static int64_t wanted;
    static const struct krc_replay_partition part = {"t", 0, KRC_EARLIEST, KRC_NO_END};
    wanted = 5;
    return (krc_replay_options){.to = tempdir_path("out"),
                                .format = KRC_REPLAY_RAW,
                                .follow = true,
                                .partitions = &part,
                                .partition_count = 1,
                                .stop = may_stop,
                                .wants = wants_t1,
                                .arg = &wanted,
                                .progress = on_progress};
}

static void add_partitions(void *arg, const struct krc_replay_progress *progress)
{
    serve_lock();
    world.topics[0].count = 3;
    serve_unlock();
    on_progress(arg, progress);
}

START_TEST(new_partitions_are_followed_if_they_are_wanted)
{
    krc_replay_options options = following_t0_and_wanting_t1();
    options.progress = add_partitions;
    put_plain(p0, 3);
    put_plain(p1, 2);
    topic->partitions[2] = *p1;
    topic->count = 1;
    set("metadata.max.age.ms", "20");
    ck_assert_msg(krc_replay(config, &options, &error) == 0, "%s", error.message);
    serve_lock();
    topic->partitions[2].log = (struct krc_buffer){0}; /* it belongs to t-1 */
    serve_unlock();
    ck_assert_uint_eq(lines_in("out/t-0.raw"), 3);
    ck_assert_uint_eq(lines_in("out/t-1.raw"), 2);
    ck_assert_int_ne(access(tempdir_path("out/t-2.raw"), F_OK), 0);
}
END_TEST

static bool wants_t1_once_t2_exists(void *arg, const struct krc_partition *partition)
{
    serve_lock();
    bool exists = world.topics[0].count == 3;
    serve_unlock();
    return exists && wants_t1(arg, partition);
}

START_TEST(a_refused_partition_is_offered_again_when_the_cluster_gains_one)
{
    krc_replay_options options = following_t0_and_wanting_t1();
    options.progress = add_partitions;
    options.wants = wants_t1_once_t2_exists;
    put_plain(p0, 3);
    put_plain(p1, 2);
    topic->partitions[2] = *p1;
    topic->partitions[2].log = (struct krc_buffer){0};
    set("metadata.max.age.ms", "20");
    ck_assert_msg(krc_replay(config, &options, &error) == 0, "%s", error.message);
    ck_assert_uint_eq(lines_in("out/t-1.raw"), 2);
}
END_TEST

/* It was created after the caller had listed the partitions. */
START_TEST(a_wanted_partition_that_exists_at_the_start_is_followed)
{
    krc_replay_options options = following_t0_and_wanting_t1();
    put_plain(p0, 3);
    put_plain(p1, 2);
    ck_assert_msg(krc_replay(config, &options, &error) == 0, "%s", error.message);
    ck_assert_uint_eq(lines_in("out/t-1.raw"), 2);
}
END_TEST

static bool wants_u(void *arg, const struct krc_partition *partition)
{
    (void)arg;
    return strcmp(partition->topic, "u") == 0;
}

/* It must not wait for metadata.max.age.ms. */
START_TEST(a_wanted_topic_that_exists_at_the_start_is_followed)
{
    krc_replay_options options = following_t0_and_wanting_t1();
    options.wants = wants_u;
    put_plain(p0, 3);
    put_plain(world_topic("u", 1)->partitions, 2);
    ck_assert_msg(krc_replay(config, &options, &error) == 0, "%s", error.message);
    ck_assert_uint_eq(lines_in("out/u-0.raw"), 2);
}
END_TEST

START_TEST(a_partition_that_was_created_just_before_the_end)
{
    int64_t wanted = INT64_MAX, until = KRC_UNTIL_TIME(5000);
    const struct krc_replay_partition part = {"t", 0, KRC_EARLIEST, until};
    krc_replay_options options = {.to = tempdir_path("out"),
                                  .format = KRC_REPLAY_RAW,
                                  .follow = true,
                                  .follow_until = until,
                                  .partitions = &part,
                                  .partition_count = 1,
                                  .wants = wants_t1,
                                  .arg = &wanted,
                                  .progress = add_partitions};
    put_plain(p0, 3);
    put_plain(p1, 2);
    topic->count = 1;
    ck_assert_msg(krc_replay(config, &options, &error) == 0, "%s", error.message);
    ck_assert_uint_eq(lines_in("out/t-1.raw"), 2);
}
END_TEST

static void add_partitions_after_failure(void *arg, const krc_error *failure)
{
    (void)arg, (void)failure;
    serve_lock();
    world.topics[0].count = 3;
    serve_unlock();
}

static bool wants_t2(void *arg, const struct krc_partition *partition)
{
    (void)arg;
    return strcmp(partition->topic, "t") == 0 && partition->partition == 2;
}

/* t-0 and t-2 belong to the same job. */
START_TEST(a_job_whose_partitions_have_failed_takes_new_ones)
{
    int64_t wanted = 5;
    const struct krc_replay_partition parts[] = {{"t", 0, 99, KRC_NO_END}, {"t", 1, 0, KRC_NO_END}};
    krc_replay_options options = {.to = tempdir_path("out"),
                                  .format = KRC_REPLAY_RAW,
                                  .follow = true,
                                  .jobs = 2,
                                  .partitions = parts,
                                  .partition_count = 2,
                                  .stop = may_stop,
                                  .wants = wants_t2,
                                  .arg = &wanted,
                                  .progress = on_progress,
                                  .failure = add_partitions_after_failure};
    put_plain(p1, 2);
    put_plain(&topic->partitions[2], 3);
    world.has_sessions = false; /* a broker has room for only one */
    set("metadata.max.age.ms", "20");
    set("auto.offset.reset", "none");
    ck_assert_int_eq(krc_replay(config, &options, &error), KRC_E_OUT_OF_RANGE);
    ck_assert_uint_eq(lines_in("out/t-2.raw"), 3);
}
END_TEST

static void (*edit_of_server)(enum krc_api_name api, void *response);

static void lag_behind_after_the_first_answer(enum krc_api_name api, void *response)
{
    edit_of_server(api, response);
    if (api == KRC_API_METADATA)
        topic->count = 1;
}

START_TEST(a_job_does_not_leave_out_a_partition_that_its_broker_lacks)
{
    const struct krc_replay_partition parts[] = {{"t", 0, 0, KRC_NO_END}, {"t", 1, 0, KRC_NO_END}};
    krc_replay_options options = {
        .to = tempdir_path("out"), .jobs = 2, .partitions = parts, .partition_count = 2};
    serve_lock();
    edit_of_server = world.edit;
    world.edit = lag_behind_after_the_first_answer;
    serve_unlock();
    ck_assert_int_eq(krc_replay(config, &options, &error), KRC_E_NOT_FOUND);
    check_says(error.message, "no partition t-1");
}
END_TEST

/* Replays t-0 to segments, and returns the offsets that a consumer of the segments gets. */
static const char *replay_to_segments(int64_t until, int64_t max_records)
{
    const struct krc_replay_partition part = {"t", 0, KRC_EARLIEST, until};
    krc_replay_options options = {.to = tempdir_path("out"),
                                  .format = KRC_REPLAY_SEGMENT,
                                  .max_records = max_records,
                                  .partitions = &part,
                                  .partition_count = 1};
    ck_assert_msg(krc_replay(config, &options, &error) == 0, "%s", error.message);
    krc_close(handle);
    handle = consume_open(tempdir_path("out"), NULL);
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    return consume_all(handle);
}

/* Without the later markers, the transactions would seem to be open. */
START_TEST(segments_that_end_inside_transactions_get_their_markers)
{
    int64_t now_ms = krc_now_ms();
    put_txn(p0, 1, 2);
    put_txn(p0, 2, 2);
    put_txn(p0, 3, 2);
    put_abort(p0, 3);
    put_commit(p0, 2);
    put(p0,
        (struct build_batch){.transactional = true,
                             .producer_id = 4,
                             .base_timestamp = now_ms,
                             .max_timestamp = now_ms},
        2); /* the last stable offset is 8 */
    put_commit(p0, 1);
    ck_assert_str_eq(replay_to_segments(3, 0), "0-1"); /* whole batches only */
    ck_assert_str_eq(replay_to_segments(4, 0), "0-3");
    ck_assert_str_eq(replay_to_segments(4, 0), "0-3");          /* with nothing to fetch */
    ck_assert_str_eq(replay_to_segments(KRC_NO_END, 0), "0-3"); /* with a gap */
    ck_assert_str_eq(replay_to_segments(KRC_NO_END, 0), "0-3");
    serve_lock();
    put_commit(p0, 4);
    serve_unlock();
    ck_assert_str_eq(replay_to_segments(KRC_NO_END, 0), "0-3 8-9");
}
END_TEST

START_TEST(segments_end_before_a_batch_with_too_many_records)
{
    put_plain(p0, 3);
    put_plain(p0, 3);
    ck_assert_str_eq(replay_to_segments(KRC_NO_END, 5), "0-2");
    ck_assert_str_eq(replay_to_segments(KRC_NO_END, 6), "0-5");
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        replayed_and_followed,
        requests_are_sent_while_a_response_is_written_slowly,
        a_start_and_a_reset_are_committed_without_a_record,
        a_history_never_gets_the_id_of_the_next_topic,
        new_partitions_are_followed_if_they_are_wanted,
        a_refused_partition_is_offered_again_when_the_cluster_gains_one,
        a_wanted_partition_that_exists_at_the_start_is_followed,
        a_wanted_topic_that_exists_at_the_start_is_followed,
        a_partition_that_was_created_just_before_the_end,
        a_job_whose_partitions_have_failed_takes_new_ones,
        a_job_does_not_leave_out_a_partition_that_its_broker_lacks,
        segments_that_end_inside_transactions_get_their_markers,
        segments_end_before_a_batch_with_too_many_records,
    };
    return run_tests("replay/follow", tests, sizeof tests / sizeof *tests, begin, end);
}
