/*
 * A consumer that is a group member, with brokers on local sockets.
 */
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include "tests/support/member.h"

/* ---- A member ------------------------------------------------------------------------------- */

BOTH(reads_and_commits)
{
    put_plain(&p[0], 5);
    put_plain(&p[0], 5);
    p[0].committed = 5;
    p[0].committed_epoch = 0;
    join();
    krc_batch *batch = next_batch(0, 5);
    ck_assert_int_eq(krc_ack(handle, "t", 0, 8, &error), 0);
    krc_release(batch);
    ck_assert_msg(krc_commit(handle, &error) == 0, "%s", error.message);
    ck_assert_int_eq(committed(0), 8);
    int requests = serve_requests(KRC_API_OFFSET_COMMIT);
    ck_assert_int_eq(krc_commit(handle, &error), 0);
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_COMMIT), requests); /* nothing to commit */
    ck_assert_int_eq(krc_ack(handle, "t", 0, 10, &error), 0);
    ck_assert_msg(krc_leave(handle, &error) == 0, "%s", error.message);
    ck_assert_int_eq(committed(0), 10);
    ck_assert(!is_there(1));
    ck_assert_int_eq(krc_leave(handle, &error), 0);
    (void)is_classic;
}

/* The next poll also commits what is acknowledged after the event. */
BOTH(revoked)
{
    put_plain(&p[1], 5);
    join();
    krc_release(next_batch(1, 0));
    int number = another("t-1");
    give(1, "t-0");
    wait_for(KRC_EVENT_REVOKED, 1);
    ck_assert_int_eq(krc_ack(handle, "t", 1, 5, &error), 0);
    ck_assert_int_eq(committed(1), -1);
    serve_lock();
    put_plain(&p[1], 5);
    serve_unlock();
    krc_batch *batch;
    for (int i = 0; i < SOON_MS / 10 && has(number) == 0; i++) {
        ck_assert_int_eq(krc_poll(handle, 10, &batch), 0); /* no more of its records */
        ck_assert_ptr_null(batch);
    }
    ck_assert_int_eq(has(number), group_set("t-1"));
    ck_assert_int_eq(committed(1), 5);
    ck_assert_int_eq(krc_ack(handle, "t", 1, 5, &error), KRC_E_NOT_FOUND);
    ck_assert_int_eq(krc_ack(handle, "t", 0, 0, &error), KRC_OK);
    (void)is_classic;
}

BOTH(a_batch_that_is_out_holds_it)
{
    put_plain(&p[1], 5);
    join();
    krc_batch *out = next_batch(1, 0), *batch;
    int number = another("t-1");
    give(1, "t-0");
    wait_for(KRC_EVENT_REVOKED, 1);
    for (int i = 0; i < 20; i++)
        ck_assert_int_eq(krc_poll(handle, 10, &batch), 0);
    ck_assert_int_eq(has(number), 0);
    ck_assert_int_eq(krc_ack(handle, "t", 1, 5, &error), 0);
    krc_release(out);
    for (int i = 0; i < SOON_MS / 10 && has(number) == 0; i++)
        ck_assert_int_eq(krc_poll(handle, 10, &batch), 0);
    ck_assert_int_eq(has(number), group_set("t-1"));
    ck_assert_int_eq(committed(1), 5);
    (void)is_classic;
}

BOTH(resuming_does_not_undo_a_revocation)
{
    put_plain(&p[1], 5);
    join();
    krc_batch *out = next_batch(1, 0), *batch;
    another("t-1");
    give(1, "t-0");
    wait_for(KRC_EVENT_REVOKED, 1);
    serve_lock();
    put_plain(&p[1], 5);
    serve_unlock();
    ck_assert_int_eq(krc_resume(handle, "t", 1), KRC_OK);
    for (int i = 0; i < 80; i++) /* longer than a fetch of t-0 waits */
        ck_assert_int_eq(krc_poll(handle, 10, &batch), 0);
    krc_release(out);
    (void)is_classic;
}

/* The commit before the release is rejected: the records are delivered again elsewhere. */
BOTH(revoked_and_refused)
{
    put_plain(&p[1], 5);
    join();
    krc_release(next_batch(1, 0));
    ck_assert_int_eq(krc_ack(handle, "t", 1, 5, &error), 0);
    serve_lock();
    world_fail(KRC_API_OFFSET_COMMIT, 1, KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED, 100);
    serve_unlock();
    int number = another("t-1");
    give(1, "t-0");
    check_says(wait_for(KRC_EVENT_NOTE, -1).message, "TOPIC_AUTHORIZATION_FAILED");
    for (int i = 0; i < SOON_MS / 10 && has(number) == 0; i++)
        ck_assert_int_eq(krc_poll(handle, 10, &(krc_batch *){NULL}), 0);
    ck_assert_int_eq(has(number), group_set("t-1"));
    ck_assert_int_eq(committed(1), -1);
    (void)is_classic;
}

BOTH(fenced)
{
    put_plain(&p[0], 5);
    join();
    krc_release(next_batch(0, 0));
    ck_assert_int_eq(krc_ack(handle, "t", 0, 5, &error), 0);
    serve_lock();
    group_remove(1);
    p[0].committed = 3; /* by the new owner */
    serve_unlock();
    ck_assert_int_eq(krc_commit(handle, &error), KRC_E_FENCED);
    wait_for(KRC_EVENT_FENCED, 0);
    ck_assert_int_eq(committed(0), 3);
    poll_until(we_are_there);
    give(1, "t-0");
    krc_release(next_batch(0, 3)); /* from the other member's offset on */
    (void)is_classic;
}

static int commits; /* calls of the callback */
static krc_error commit_error;

static void note_commit(void *arg, const krc_error *why)
{
    (void)arg;
    commits++;
    commit_error = *why;
}

static bool is_committed(void)
{
    return committed(0) == 5;
}

static bool is_told(void)
{
    return commits == 1;
}

BOTH(commits_in_the_background)
{
    commits = 0;
    put_plain(&p[0], 5);
    join();
    krc_release(next_batch(0, 0));
    ck_assert_int_eq(krc_ack(handle, "t", 0, 5, &error), 0);
    ck_assert_int_eq(krc_commit_async(handle, note_commit, NULL, &error), 0);
    poll_until(is_told);
    ck_assert_int_eq(commit_error.code, KRC_OK);
    ck_assert_int_eq(committed(0), 5);
    struct krc_position position;
    ck_assert_int_eq(krc_position(handle, "t", 0, &position), 0);
    ck_assert_int_eq(position.committed, 5);
    int requests = serve_requests(KRC_API_OFFSET_COMMIT);
    commits = 0;
    ck_assert_int_eq(krc_commit_async(handle, note_commit, NULL, &error), 0);
    poll_until(is_told);
    ck_assert_int_eq(commit_error.code, KRC_OK);
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_COMMIT), requests); /* nothing to commit */
    (void)is_classic;
}

static bool all_is_told(void)
{
    return committed(0) == 10;
}

/* krc commits to the store, and then to the group without waiting: one request at a time. */
BOTH(a_store_with_commits_to_the_group)
{
    commits = 0;
    put_plain(&p[0], 5);
    put_plain(&p[0], 5);
    set("offset.store.file", tempdir_path("offsets.db"));
    set("commit.to.group", "true");
    open_consumer();
    ck_assert_int_eq(krc_assign(handle, "t", 0, KRC_STORED, KRC_NO_END, &error), 0);
    krc_release(next_batch(0, 0));
    serve_hold(KRC_API_OFFSET_COMMIT);
    ck_assert_int_eq(krc_ack(handle, "t", 0, 5, &error), 0);
    ck_assert_int_eq(krc_commit_async(handle, note_commit, NULL, &error), 0);
    poll_until(is_told);
    ck_assert_int_eq(commit_error.code, KRC_OK);
    poll_until(is_committed);
    krc_release(next_batch(0, 5));
    ck_assert_int_eq(krc_ack(handle, "t", 0, 10, &error), 0);
    ck_assert_int_eq(krc_commit_async(handle, note_commit, NULL, &error), 0);
    for (int i = 0; i < 20; i++)
        poll_once();
    ck_assert_int_eq(commits, 2);
    ck_assert_int_eq(committed(0), 5);
    serve_hold(KRC_API_COUNT);
    poll_until(all_is_told);
    (void)is_classic;
}

/* FindCoordinator fails, so no partition has an error code. */
START_TEST(a_commit_without_a_coordinator_does_not_count)
{
    begin(true);
    put_plain(&p[0], 5);
    world_fail_for_ever(KRC_API_FIND_COORDINATOR, -1, KRC_KAFKA_GROUP_AUTHORIZATION_FAILED, 1);
    open_consumer();
    ck_assert_int_eq(krc_assign(handle, "t", 0, 0, KRC_NO_END, &error), 0);
    krc_release(next_batch(0, 0));
    ck_assert_int_eq(krc_ack(handle, "t", 0, 5, &error), 0);
    ck_assert_int_eq(krc_commit(handle, &error), KRC_E_REFUSED);
    ck_assert_int_eq(krc_commit(handle, &error), KRC_E_REFUSED);
    ck_assert_int_eq(committed(0), -1);
    end();
}
END_TEST

/* The answer to a commit arrives after the partition was lost, and assigned again. */
BOTH(committed_before_it_was_fenced)
{
    put_plain(&p[0], 5);
    join();
    krc_release(next_batch(0, 0));
    ck_assert_int_eq(krc_ack(handle, "t", 0, 5, &error), 0);
    commits = 0;
    serve_hold(KRC_API_OFFSET_COMMIT);
    ck_assert_int_eq(krc_commit_async(handle, note_commit, NULL, &error), 0);
    poll_until(is_committed);
    serve_lock();
    group_remove(1);
    p[0].committed = 3; /* by another member, in between */
    serve_unlock();
    wait_for(KRC_EVENT_FENCED, 0);
    poll_until(we_are_there);
    give(1, "t-0");
    wait_for(KRC_EVENT_ASSIGNED, 0);
    ck_assert_int_eq(commits, 0);
    serve_hold(KRC_API_COUNT);
    krc_release(next_batch(0, 3)); /* from the other member's offset on */
    ck_assert_int_eq(commits, 1);
    struct krc_position position;
    ck_assert_int_eq(krc_position(handle, "t", 0, &position), 0);
    ck_assert_int_eq(position.committed, 3);
    ck_assert_int_eq(krc_ack(handle, "t", 0, 5, &error), 0);
    ck_assert_msg(krc_commit(handle, &error) == 0, "%s", error.message);
    ck_assert_int_eq(committed(0), 5);
    (void)is_classic;
}

/* The queued commit finds no offsets any more, but it must not report that as a success. */
BOTH(fenced_while_a_commit_is_queued)
{
    put_plain(&p[0], 8);
    join();
    krc_release(next_batch(0, 0));
    commits = 0;
    serve_hold(KRC_API_OFFSET_COMMIT);
    ck_assert_int_eq(krc_ack(handle, "t", 0, 5, &error), 0);
    ck_assert_int_eq(krc_commit_async(handle, NULL, NULL, &error), 0);
    poll_until(is_committed);
    ck_assert_int_eq(krc_ack(handle, "t", 0, 8, &error), 0);
    ck_assert_int_eq(krc_commit_async(handle, note_commit, NULL, &error), 0);
    serve_lock();
    group_remove(1);
    serve_unlock();
    wait_for(KRC_EVENT_FENCED, 0);
    poll_until(we_are_there);
    give(1, "t-1");
    wait_for(KRC_EVENT_ASSIGNED, 1);
    serve_hold(KRC_API_COUNT);
    poll_until(is_told);
    ck_assert_int_eq(commit_error.code, KRC_E_FENCED);
    ck_assert_int_eq(committed(0), 5);
    (void)is_classic;
}

/* A closed consumer leaves the group, so that others get its partitions at once. */
BOTH(closed)
{
    join();
    krc_close(handle);
    handle = NULL;
    ck_assert(!is_there(1));
    (void)is_classic;
}

/* Without an answer, krc_close does not wait long. */
BOTH(closed_without_an_answer)
{
    join();
    serve_lock();
    for (int i = 1; i < WORLD_NODES; i++)
        world.nodes[i].is_mute = true;
    serve_unlock();
    krc_close(handle);
    handle = NULL;
    (void)is_classic;
}

BOTH(connections_that_end)
{
    put_plain(&p[0], 5);
    join();
    krc_release(next_batch(0, 0));
    for (int i = 0; i < 3; i++) {
        serve_drop();
        serve_lock();
        put_plain(&p[0], 1);
        serve_unlock();
        krc_release(next_batch(0, 5 + i));
        ck_assert_int_eq(krc_ack(handle, "t", 0, 6 + i, &error), 0);
        ck_assert_msg(krc_commit(handle, &error) == 0, "%s", error.message);
    }
    ck_assert_int_eq(committed(0), 8);
    ck_assert(is_there(1));
    (void)is_classic;
}

BOTH(a_static_member_comes_again)
{
    set("group.instance.id", "i");
    join();
    ck_assert_msg(krc_leave(handle, &error) == 0, "%s", error.message);
    ck_assert(is_there(1));
    ck_assert_int_eq(serve_requests(KRC_API_LEAVE_GROUP), 0);
    krc_close(handle);
    open_consumer();
    ck_assert_int_eq(krc_join(handle, &t, 1, &error), 0);
    wait_for(KRC_EVENT_ASSIGNED, 1);
    ck_assert(!is_there(2));
    (void)is_classic;
}

static bool has_joined_again(void)
{
    serve_lock();
    bool has_joined = group.next_id > 1;
    serve_unlock();
    return has_joined;
}

/* The application polls too late: the member has left, and joins again. */
BOTH(late)
{
    set("max.poll.interval.ms", "200");
    set("session.timeout.ms", "150");
    join();
    usleep(250000); /* the application is busy */
    wait_for(KRC_EVENT_FENCED, 0);
    poll_until(has_joined_again);
    (void)is_classic;
}

START_TEST(by_a_regular_expression)
{
    const char *regex = "^[tu]$";
    begin(true);
    open_consumer();
    ck_assert_int_eq(krc_join(handle, &regex, 1, &error), 0);
    wait_for(KRC_EVENT_ASSIGNED, 1);
    struct krc_position position;
    ck_assert_int_eq(krc_position(handle, "t", 0, &position), 0);
    ck_assert_int_eq(krc_position(handle, "u", 0, &position), 0);
    end();
}
END_TEST

/* ---- Embedded ------------------------------------------------------------------------------- */

struct application {
    int assigned, revoked, records;
    int other; /* the number of the other member */
    bool is_over;
};

static void on_batch(void *arg, krc *consumer, krc_batch *batch)
{
    struct application *app = arg;
    struct krc_record record;
    struct krc_batch_info info;
    krc_batch_info(batch, &info);
    while (krc_next(batch, &record) == 1)
        app->records++;
    ck_assert_int_eq(krc_ack(consumer, "t", info.partition, info.next_offset, &error), 0);
    krc_release(batch);
    if (app->records < 5 || app->other != 0)
        return;
    ck_assert_int_eq(krc_commit(consumer, &error), KRC_E_STATE);
    ck_assert_int_eq(krc_leave(consumer, &error), KRC_E_STATE);
    app->other = another("t-1");
    give(1, "t-0");
}

static void on_event(void *arg, krc *consumer, const struct krc_event *event)
{
    struct application *app = arg;
    (void)consumer;
    app->assigned += event->type == KRC_EVENT_ASSIGNED;
    app->revoked += event->type == KRC_EVENT_REVOKED;
}

static void on_failed(void *arg, krc *consumer, const krc_error *why)
{
    (void)arg, (void)consumer;
    ck_abort_msg("%s", why->message);
}

/* Closes once the other member has its partitions. */
static void look(uv_timer_t *timer)
{
    struct application *app = timer->data;
    if (!is_there(1))
        return;
    serve_lock();
    bool unspread = !group.is_classic && group_m(1)->target == 0;
    serve_unlock();
    if (unspread && app->other == 0)
        give(1, "t-0 t-1");
    if (app->other == 0 || has(app->other) != group_set("t-1"))
        return;
    app->is_over = true;
    uv_close((uv_handle_t *)timer, NULL);
    krc_close(handle);
    handle = NULL;
}

BOTH(embedded)
{
    struct application app = {0};
    const struct krc_callbacks callbacks = {
        .arg = &app, .batch = on_batch, .event = on_event, .failed = on_failed};
    uv_loop_t loop;
    uv_timer_t timer = {.data = &app};
    put_plain(&p[1], 5);
    uv_loop_init(&loop);
    uv_timer_init(&loop, &timer);
    uv_timer_start(&timer, look, 10, 10);
    ck_assert_int_eq(krc_open_embedded(&handle, config, &loop, &callbacks, &error), 0);
    ck_assert_int_eq(krc_join(handle, &t, 1, &error), 0);
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(uv_loop_close(&loop), 0);
    ck_assert(app.is_over);
    ck_assert_int_eq(app.assigned, 2);
    ck_assert_int_eq(app.revoked, 1);
    ck_assert_int_eq(committed(1), 5); /* committed before the release */
    (void)is_classic;
}

/* ---- Errors --------------------------------------------------------------------------------- */

BOTH(calls_that_are_no_use)
{
    const char *bad = "^(";
    open_consumer();
    ck_assert_int_eq(krc_leave(handle, &error), KRC_E_STATE);
    ck_assert_int_eq(krc_join(handle, &bad, 1, &error), KRC_E_INVALID);
    krc_close(handle);
    join();
    ck_assert_int_eq(krc_join(handle, &t, 1, &error), KRC_E_STATE);
    ck_assert_int_eq(krc_assign(handle, "t", 0, 0, KRC_NO_END, &error), KRC_E_STATE);
    ck_assert_int_eq(krc_subscribe(handle, "t", 0, KRC_NO_END, &error), KRC_E_STATE);
    ck_assert_int_eq(krc_unassign(handle, "t", 0), KRC_E_STATE);
    ck_assert_int_eq(krc_leave(handle, &error), KRC_OK);
    ck_assert_int_eq(krc_join(handle, &t, 1, &error), KRC_E_STATE);
    check_says(error.message, "can join only once");
    krc_close(handle);
    open_consumer();
    ck_assert_int_eq(krc_assign(handle, "t", 0, 0, KRC_NO_END, &error), KRC_OK);
    ck_assert_int_eq(krc_join(handle, &t, 1, &error), KRC_E_STATE);
    krc_close(handle);
    set("offset.store.file", tempdir_path("store.db"));
    open_consumer();
    ck_assert_int_eq(krc_join(handle, &t, 1, &error), KRC_E_STATE);
    krc_close(handle);
    set("offset.store.file", "");
    set("group.id", "");
    open_consumer();
    ck_assert_int_eq(krc_join(handle, &t, 1, &error), KRC_E_STATE);
    check_says(error.message, "group.id");
    (void)is_classic;
}

BOTH(the_group_will_not_have_us)
{
    krc_batch *batch;
    int rc = 0;
    world_fail(is_classic ? KRC_API_JOIN_GROUP : KRC_API_CONSUMER_GROUP_HEARTBEAT, -1,
               KRC_KAFKA_GROUP_MAX_SIZE_REACHED, 1);
    open_consumer();
    ck_assert_int_eq(krc_join(handle, &t, 1, &error), 0);
    for (int i = 0; i < SOON_MS / 10 && rc == 0; i++)
        rc = krc_poll(handle, 10, &batch);
    ck_assert_int_eq(rc, KRC_E_REFUSED);
    check_says(krc_last_error(handle)->message, "GROUP_MAX_SIZE_REACHED");
    ck_assert_int_eq(krc_poll(handle, 10, &batch), KRC_E_REFUSED);
}

START_TEST(a_broker_without_the_protocol)
{
    krc_batch *batch;
    begin(false);
    world_versions(KRC_API_CONSUMER_GROUP_HEARTBEAT, -1, -1);
    open_consumer();
    ck_assert_int_eq(krc_join(handle, &t, 1, &error), 0);
    ck_assert_int_eq(krc_poll(handle, SOON_MS, &batch), KRC_E_UNSUPPORTED);
    check_says(krc_last_error(handle)->message, "group.protocol=classic");
    end();
}
END_TEST

/* A visit would find the mark, and commit the partition. */
START_TEST(polls_do_not_visit_partitions_while_nothing_changes)
{
    begin(true);
    open_consumer();
    ck_assert_int_eq(krc_join(handle, &t, 1, &error), KRC_OK);
    wait_for(KRC_EVENT_ASSIGNED, 0);
    poll_once();
    handle->assigned->revocation = KRC_REVOKE_WILL_COMMIT;
    for (int i = 0; i < 5; i++)
        poll_once();
    ck_assert_int_eq(handle->assigned->revocation, KRC_REVOKE_WILL_COMMIT);
    end();
}
END_TEST

START_TEST(a_folder_has_no_groups)
{
    handle = consume_open("tests/data/fixtures/kafka-4.3.1", NULL);
    ck_assert_int_eq(krc_join(handle, &t, 1, &error), KRC_E_INVALID);
    krc_close(handle);
}
END_TEST

START_TEST(an_offset_of_a_deleted_topic_is_not_committed_for_its_successor)
{
    krc_batch *batch;
    begin(false);
    put_plain(p, 5);
    set("auto.offset.reset", "none");
    ck_assert_int_eq(krc_open(&handle, config, &error), 0);
    consume_assign(handle, "t", 0, 0, KRC_NO_END);
    ck_assert_int_eq(krc_poll(handle, SOON_MS, &batch), 1);
    ck_assert_int_eq(krc_ack(handle, "t", 0, 5, &error), 0);
    serve_lock();
    world_recreate(&world.topics[0]);
    serve_unlock();
    ck_assert_int_eq(krc_poll(handle, SOON_MS, &batch), KRC_E_RECREATED);
    ck_assert_int_eq(krc_commit(handle, &error), 0);
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_COMMIT), 0);
    end();
}
END_TEST

int main(void)
{
    const TTest *const cases[] = {an_offset_of_a_deleted_topic_is_not_committed_for_its_successor,
                                  reads_and_commits,
                                  revoked,
                                  a_batch_that_is_out_holds_it,
                                  resuming_does_not_undo_a_revocation,
                                  revoked_and_refused,
                                  fenced,
                                  commits_in_the_background,
                                  a_store_with_commits_to_the_group,
                                  committed_before_it_was_fenced,
                                  fenced_while_a_commit_is_queued,
                                  a_commit_without_a_coordinator_does_not_count,
                                  closed,
                                  closed_without_an_answer,
                                  connections_that_end,
                                  a_static_member_comes_again,
                                  late,
                                  by_a_regular_expression,
                                  embedded,
                                  calls_that_are_no_use,
                                  the_group_will_not_have_us,
                                  a_broker_without_the_protocol,
                                  polls_do_not_visit_partitions_while_nothing_changes,
                                  a_folder_has_no_groups};
    return run_tests("consumer/group", cases, sizeof cases / sizeof *cases, nothing, nothing);
}
