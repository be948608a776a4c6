/*
 * A member whose application is slow, or whose group changes under it.
 */
#include <unistd.h>
#include <uv.h>

#include "tests/support/member.h"

static enum krc_api_name heartbeat(void)
{
    return group.is_classic ? KRC_API_HEARTBEAT : KRC_API_CONSUMER_GROUP_HEARTBEAT;
}

static void nap(void)
{
    usleep(10000);
}

BOTH(each_poll_of_a_slow_handler_sends_a_heartbeat)
{
    join_with_batches(4);
    for (int64_t i = 0; i < 4; i++) {
        int before = serve_requests(heartbeat());
        krc_release(next_batch(1, 10 * i));
        UNTIL(i == 0 || serve_requests(heartbeat()) > before, nap());
        usleep(300000);
    }
    (void)is_classic;
}

BOTH(a_call_keeps_it_alive)
{
    join();
    int before = serve_requests(heartbeat());
    UNTIL(krc_keep_alive(handle, &error) == 0 && serve_requests(heartbeat()) > before + 3, nap());
    (void)is_classic;
}

BOTH(a_thread_keeps_it_alive_and_reconnects)
{
    struct krc_broker broker;
    set("heartbeat.thread", "true");
    join_with_batches(1);
    krc_batch *batch = next_batch(1, 0);
    ck_assert(krc_source_broker(handle, 0, &broker));
    serve_drop();
    int before = serve_requests(heartbeat());
    UNTIL(serve_requests(heartbeat()) > before + 3, nap());
    ck_assert_str_eq(broker.host, "127.0.0.1");
    krc_done(batch);
    OK(krc_leave(handle, &error));
    ck_assert_int_eq(committed(1), 10);
    (void)is_classic;
}

BOTH(the_thread_leaves_for_a_handler_that_hangs)
{
    set("heartbeat.thread", "true");
    set("max.poll.interval.ms", "1000");
    join();
    UNTIL(!is_there(1), nap());
    ck_assert_int_eq(krc_group_metadata(handle, &(struct krc_group_metadata){0}, &error),
                     KRC_E_FENCED);
    ck_assert(was_noted(KRC_KIND_POLL_LATE));
    (void)is_classic;
}

BOTH(nothing_is_delivered_after_the_session)
{
    set("session.timeout.ms", "1000");
    join_with_batches(5);
    krc_release(next_batch(1, 0));
    serve_hold(heartbeat());
    usleep(1100000);
    UNTIL(was_noted(KRC_KIND_SESSION_EXPIRED), poll_once());
    ck_assert_ptr_null(came);
    ck_assert_uint_eq(krc_list_assignment(handle, NULL, 0), 0);
    serve_hold(KRC_API_COUNT);
    (void)is_classic;
}

static bool reads_only_u(void)
{
    struct krc_assignment_entry entries[2];
    return krc_list_assignment(handle, entries, 2) == 2 && *entries[0].topic == 'u' &&
           *entries[1].topic == 'u';
}

/* The group may rebalance once more after the assignment. */
static bool has_the_groups_metadata(void)
{
    struct krc_group_metadata metadata;
    if (krc_group_metadata(handle, &metadata, &error) != KRC_OK)
        return false;
    serve_lock();
    bool is_same =
        strcmp(metadata.member_id, group_m(1)->id) == 0 && metadata.generation_id == group.epoch;
    serve_unlock();
    return is_same;
}

BOTH(the_topics_change)
{
    join_with_batches(1);
    krc_done(next_batch(1, 0));
    ck_assert_int_eq(krc_set_topics(handle, (const char *[]){"u", "^("}, 2, &error), KRC_E_INVALID);
    ck_assert_str_eq(handle->client->cluster.member->topics[0], "t");
    OK(krc_set_topics(handle, (const char *[]){"^u"}, 1, &error));
    give(1, "u-0 u-1");
    poll_until(reads_only_u);
    ck_assert_int_eq(committed(1), 10);
    poll_until(has_the_groups_metadata);
    (void)is_classic;
}

static struct {
    krc_batch *batches[60];
    int added, finished;
} queue;

static void enqueue(void *arg, krc *consumer, krc_batch *batch)
{
    (void)arg, (void)consumer;
    ck_assert_int_lt(queue.added, 60);
    queue.batches[queue.added++] = batch;
}

static void work_off(uv_timer_t *timer)
{
    if (queue.finished < queue.added)
        krc_done(queue.batches[queue.finished++]);
    ck_assert(!was_noted(KRC_KIND_POLL_LATE));
    if (committed(1) < 600)
        return;
    krc_close(handle);
    handle = NULL;
    uv_close((uv_handle_t *)timer, NULL);
}

BOTH(an_embedded_member_whose_queue_is_never_empty_stays)
{
    uv_loop_t loop;
    uv_timer_t timer;
    queue.added = queue.finished = 0;
    group.first_target = group_set("t-0 t-1");
    for (int i = 0; i < 60; i++)
        put_plain(&p[1], 10);
    set("max.poll.interval.ms", "1000");
    set("enable.auto.commit", "true");
    set("auto.commit.interval.ms", "50");
    uv_loop_init(&loop);
    uv_timer_init(&loop, &timer);
    uv_timer_start(&timer, work_off, 25, 25);
    OK(krc_open_embedded(&handle, config, &loop, &(struct krc_callbacks){.batch = enqueue},
                         &error));
    OK(krc_join(handle, &t, 1, &error));
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(uv_loop_close(&loop), 0);
    (void)is_classic;
}

int main(void)
{
    const TTest *const cases[] = {each_poll_of_a_slow_handler_sends_a_heartbeat,
                                  a_call_keeps_it_alive,
                                  a_thread_keeps_it_alive_and_reconnects,
                                  the_thread_leaves_for_a_handler_that_hangs,
                                  nothing_is_delivered_after_the_session,
                                  the_topics_change,
                                  an_embedded_member_whose_queue_is_never_empty_stays};
    return run_tests("consumer/slow", cases, sizeof cases / sizeof *cases, nothing, nothing);
}
