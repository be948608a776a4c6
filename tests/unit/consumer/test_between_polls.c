/*
 * What the heartbeat thread does, and must not do, under work.between.polls.
 */
#include <krc-bindings.h>
#include <poll.h>
#include <pthread.h>
#include <sqlite3.h>
#include <unistd.h>

#include "tests/support/member.h"

static pthread_t application;

static void nap(void)
{
    usleep(10000);
}

static void check_thread(void)
{
    ck_assert(pthread_equal(pthread_self(), application));
}

static void on_line(void *arg, const char *line)
{
    (void)arg, (void)line;
    check_thread();
}

static void on_log(void *arg, enum krc_level level, const char *line)
{
    (void)level;
    on_line(arg, line);
}

static void on_commit(void *has_ended, const krc_error *result)
{
    *(bool *)has_ended = result->code == 0;
    check_thread();
}

static int on_statement(unsigned type, void *arg, void *statement, void *text)
{
    (void)type, (void)arg, (void)statement, (void)text;
    check_thread();
    return 0;
}

/* Each test also checks that the log and the trace are written only in the application's thread. */
static void set_up(void)
{
    begin(false);
    application = pthread_self();
    set("work.between.polls", "true");
    set("fetch.max.wait.ms", "10");
    set("trace", "all");
    krc_config_set_log(config, on_log, NULL);
    krc_config_set_trace(config, on_line, NULL);
}

static void produce(int batches, int32_t records)
{
    serve_lock();
    for (int i = 0; i < batches; i++)
        put_plain(&p[1], records);
    serve_unlock();
}

static void open_and_assign(void)
{
    open_consumer();
    OK(krc_assign(handle, "t", 1, KRC_STORED, KRC_NO_END, &error));
}

static struct krc_fetched fetched(void)
{
    struct krc_fetched found = {.next_offset = -1};
    krc_describe_fetched(handle, "t", 1, &found);
    return found;
}

/* Each batch arrives in a response of its own. */
static void fetch_ahead(int64_t from, int64_t to)
{
    for (int64_t at = from; at < to; at += 10) {
        produce(1, 10);
        UNTIL(fetched().next_offset == at + 10, nap());
    }
}

static void turn_timer_on(void)
{
    set("enable.auto.commit", "true");
    set("auto.commit.interval.ms", "5");
}

/* ---- Fetching ------------------------------------------------------------------------------- */

START_TEST(it_fetches_before_the_first_poll)
{
    open_and_assign();
    fetch_ahead(0, 200);
    serve_hold(KRC_API_FETCH);
    for (int64_t at = 0; at < 200; at += 10)
        krc_release(next_batch(1, at));
}
END_TEST

static void check_limit(int64_t limit)
{
    static uint8_t value[250000];
    struct build_record record = {.value = {value, sizeof value}};
    int64_t batches = limit / (int64_t)sizeof value + 10;
    serve_lock();
    for (int64_t i = 0; i < batches; i++) {
        struct krc_buffer bytes = {0};
        build_batch(&bytes, &(struct build_batch){.base_offset = i,
                                                  .leader_epoch = p[1].epoch,
                                                  .records = &record,
                                                  .count = 1});
        put_bytes(&p[1], &bytes, i + 1);
        krc_buffer_free(&bytes);
    }
    serve_unlock();
    open_and_assign();
    UNTIL(fetched().bytes > limit / 2, nap());
    for (int64_t before = 0; before < fetched().bytes; usleep(300000))
        before = fetched().bytes;
    ck_assert_int_le(fetched().bytes, limit);
    for (int64_t i = 0; i < batches; i++)
        krc_release(next_batch(1, i));
}

START_TEST(it_fetches_at_most_16_mb_ahead)
{
    check_limit(16000000);
}
END_TEST

START_TEST(a_given_limit_keeps_its_meaning)
{
    set("queued.max.messages.kbytes", "6000");
    check_limit(6144000);
}
END_TEST

START_TEST(no_stale_record_is_delivered)
{
    join();
    poll_once();
    fetch_ahead(0, 50);
    OK(krc_seek(handle, "t", 1, 25, &error));
    fetch_ahead(50, 100);
    krc_release(next_batch(1, 25));
    OK(krc_pause(handle, "t", 1));
    poll_once();
    ck_assert_ptr_null(came);
    OK(krc_resume(handle, "t", 1));
    krc_release(next_batch(1, 30));
    give(1, "t-0");
    int heartbeats = serve_requests(KRC_API_CONSUMER_GROUP_HEARTBEAT);
    UNTIL(serve_requests(KRC_API_CONSUMER_GROUP_HEARTBEAT) > heartbeats + 2, nap());
    UNTIL(krc_list_assignment(handle, NULL, 0) == 1, poll_once());
    ck_assert_ptr_null(came);
}
END_TEST

START_TEST(a_poll_gets_the_error_that_the_thread_has_met)
{
    krc_batch *batch;
    world_fail(KRC_API_LIST_OFFSETS, 1, KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED, 1000);
    open_and_assign();
    UNTIL(serve_requests(KRC_API_LIST_OFFSETS) > 0, nap());
    UNTIL(krc_poll(handle, 0, &batch) == KRC_E_REFUSED, nap());
}
END_TEST

/* The thread has read the response, so the socket no longer makes the descriptor readable. */
START_TEST(an_event_loop_learns_of_the_threads_work)
{
    int timeout_ms;
    join();
    poll_once();
    fetch_ahead(0, 10);
    serve_hold(KRC_API_FETCH);
    struct pollfd waiting = {krc_descriptor(handle, &timeout_ms), POLLIN, 0};
    ck_assert_int_eq(poll(&waiting, 1, SOON_MS), 1);
    ck_assert_int_eq(timeout_ms, 0);
}
END_TEST

/* ---- Commits -------------------------------------------------------------------------------- */

static int64_t committed_by_consumer(void)
{
    return consume_position(handle, "t", 1).committed;
}

static void check_timed_commits(void)
{
    bool has_ended = false;
    turn_timer_on();
    produce(4, 10);
    open_and_assign();
    krc_batch *first = next_batch(1, 0);
    krc_batch *second = next_batch(1, 10);
    OK(krc_ack_batch(first, 4, &error));
    krc_done(second);
    UNTIL(committed_by_consumer() == 4, nap());
    krc_done(first);
    UNTIL(committed_by_consumer() == 20, nap());
    krc_done(next_batch(1, 20));
    OK(krc_commit_async(handle, on_commit, &has_ended, &error));
    usleep(300000);
    ck_assert(!has_ended);
    UNTIL(krc_poll_events(handle) == 0 && has_ended, nap());
    ck_assert_int_eq(committed_by_consumer(), 30);
}

START_TEST(it_commits_finished_work_to_the_group)
{
    check_timed_commits();
    ck_assert_int_eq(committed(1), 30);
}
END_TEST

START_TEST(it_commits_finished_work_to_the_store)
{
    set("offset.store.file", tempdir_path("offsets.db"));
    check_timed_commits();
}
END_TEST

START_TEST(it_never_uses_an_attached_database)
{
    sqlite3 *db;
    ck_assert_int_eq(sqlite3_open(tempdir_path("own.db"), &db), SQLITE_OK);
    sqlite3_trace_v2(db, SQLITE_TRACE_STMT, on_statement, NULL);
    set("commit.to.group", "true");
    produce(1, 10);
    open_consumer();
    OK(krc_store_sqlite_attach(handle, db, &error));
    OK(krc_assign(handle, "t", 1, KRC_STORED, KRC_NO_END, &error));
    usleep(200000);
    krc_done(next_batch(1, 0));
    OK(sqlite3_exec(db, "BEGIN", NULL, NULL, NULL));
    OK(krc_commit(handle, &error));
    OK(sqlite3_exec(db, "COMMIT", NULL, NULL, NULL));
    fetch_ahead(10, 60);
    ck_assert_int_eq(committed(1), -1);
    krc_close(handle);
    handle = NULL;
    OK(sqlite3_close(db));
}
END_TEST

START_TEST(its_work_does_not_count_as_a_poll)
{
    turn_timer_on();
    set("max.poll.interval.ms", "2000");
    join_with_batches(1);
    krc_done(next_batch(1, 0));
    UNTIL(!is_there(1), (produce(1, 1), nap()));
    ck_assert_int_eq(committed(1), 10);
}
END_TEST

static int stage(int64_t offset)
{
    return krc_stage_offset(handle, &(struct krc_exact_offset){"t", 1, offset, "why", false},
                            &error);
}

static void expect_result(int code, int64_t offset)
{
    struct krc_staged_commit result;
    UNTIL(krc_next_staged_commit(handle, &result), nap());
    ck_assert_int_eq(result.error->code, code);
    ck_assert_uint_eq(result.count, 1);
    ck_assert_int_eq(result.offsets[0].offset, offset);
    ck_assert_str_eq(result.offsets[0].metadata, "why");
}

START_TEST(it_commits_staged_offsets_only_forward)
{
    world_fail(KRC_API_OFFSET_COMMIT, 1, KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED, 1);
    put_txn(&p[1], 7, 10);
    put_commit(&p[1], 7);
    open_and_assign();
    ck_assert_int_eq(stage(1), KRC_E_STATE);
    OK(krc_begin_staging(handle, 5, KRC_STAGE_PAST_MARKERS, &error));
    krc_done(next_batch(1, 0));
    UNTIL(consume_position(handle, "t", 1).acknowledged == 11, poll_once());
    OK(stage(6));
    expect_result(KRC_E_REFUSED, 6);
    expect_result(KRC_OK, 6);
    OK(stage(3));
    usleep(100000);
    OK(stage(10));
    expect_result(KRC_OK, 11);
    ck_assert_int_eq(committed(1), 11);
}
END_TEST

START_TEST(a_leading_marker_does_not_hide_a_staged_offset)
{
    put_commit(&p[1], 7);
    produce(1, 10);
    open_and_assign();
    next_batch(1, 1);
    OK(krc_begin_staging(handle, 5, KRC_STAGE_PAST_MARKERS, &error));
    OK(stage(6));
    expect_result(KRC_OK, 6);
}
END_TEST

START_TEST(an_offset_of_a_recreated_topic_is_not_committed)
{
    produce(1, 10);
    open_and_assign();
    OK(krc_begin_staging(handle, 5, KRC_STAGE_EXACTLY, &error));
    krc_done(next_batch(1, 0));
    OK(stage(10));
    expect_result(KRC_OK, 10);
    serve_lock();
    world_recreate(&world.topics[0]);
    serve_unlock();
    wait_for(KRC_EVENT_RECREATED, 1);
    usleep(100000);
    OK(stage(2));
    expect_result(KRC_OK, 2);
}
END_TEST

START_TEST(contradictions_are_refused)
{
    set("heartbeat.thread", "false");
    ck_assert_int_eq(krc_open(&handle, config, &error), KRC_E_INVALID);
    set("heartbeat.thread", "auto");
    turn_timer_on();
    open_consumer();
    ck_assert_int_eq(krc_begin_staging(handle, 0, KRC_STAGE_EXACTLY, &error), KRC_E_INVALID);
    ck_assert_int_eq(krc_begin_staging(handle, 5, KRC_STAGE_EXACTLY, &error), KRC_E_STATE);
}
END_TEST

int main(void)
{
    const TTest *const cases[] = {it_fetches_before_the_first_poll,
                                  it_fetches_at_most_16_mb_ahead,
                                  a_given_limit_keeps_its_meaning,
                                  no_stale_record_is_delivered,
                                  a_poll_gets_the_error_that_the_thread_has_met,
                                  an_event_loop_learns_of_the_threads_work,
                                  it_commits_finished_work_to_the_group,
                                  it_commits_finished_work_to_the_store,
                                  it_never_uses_an_attached_database,
                                  its_work_does_not_count_as_a_poll,
                                  it_commits_staged_offsets_only_forward,
                                  an_offset_of_a_recreated_topic_is_not_committed,
                                  a_leading_marker_does_not_hide_a_staged_offset,
                                  contradictions_are_refused};
    krc_use_work_between_polls();
    return run_tests("consumer/between_polls", cases, sizeof cases / sizeof *cases, set_up, end);
}
