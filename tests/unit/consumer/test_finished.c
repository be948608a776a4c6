/*
 * Only finished work is committed: with seeks, rebalances, and workers in any order.
 */
#include <krc-bindings.h>
#include <pthread.h>

#include "tests/support/member.h"

static int64_t commit(void)
{
    OK(krc_commit(handle, &error));
    return committed(1);
}

static void seek(int64_t offset)
{
    OK(krc_seek(handle, "t", 1, offset, &error));
}

/* Another member takes t-1; returns the offset that it finds. */
static int64_t rebalance(void)
{
    OK(krc_pause(handle, "t", 1));
    int number = another("t-1");
    give(1, "t-0");
    UNTIL(has(number) != 0, poll_once());
    return committed(1);
}

BOTH(a_seek_does_not_pass_a_batch_that_is_out)
{
    join_with_batches(2);
    krc_batch *first = next_batch(1, 0);
    krc_release(next_batch(1, 10));
    seek(10);
    ck_assert_int_eq(commit(), -1);
    ck_assert(was_noted(KRC_KIND_COMMIT_HELD));
    krc_release(next_batch(1, 10));
    OK(krc_ack(handle, "t", 1, 20, &error));
    ck_assert_int_eq(commit(), 0);
    OK(krc_ack(handle, "t", 1, 4, &error));
    ck_assert_int_eq(commit(), 4);
    OK(krc_ack(handle, "t", 1, 10, &error));
    ck_assert_int_eq(commit(), 20);
    krc_release(first);
    (void)is_classic;
}

BOTH(an_explicit_commit_stores_the_target_of_a_seek)
{
    join_with_batches(5);
    krc_batch *batch = next_batch(1, 0);
    seek(30);
    krc_release(batch);
    ck_assert_int_eq(commit(), 30);
    seek(5);
    ck_assert_int_eq(commit(), 5);
    (void)is_classic;
}

BOTH(a_rebalance_keeps_the_offset_of_a_producer)
{
    join_with_batches(1);
    krc_release(next_batch(1, 0));
    serve_lock();
    p[0].committed = p[1].committed = 100;
    serve_unlock();
    ck_assert_int_eq(rebalance(), 100);
    OK(krc_leave(handle, &error));
    ck_assert_int_eq(committed(0), 100);
    (void)is_classic;
}

BOTH(a_rebalance_commits_the_work_before_seeks_but_not_their_target)
{
    join_with_batches(5);
    krc_done(next_batch(1, 0));
    krc_release(next_batch(1, 10));
    seek(30);
    seek(40);
    ck_assert_int_eq(rebalance(), 10);
    (void)is_classic;
}

BOTH(a_rebalance_does_not_rewind_to_a_seek)
{
    p[1].committed = 20;
    join_with_batches(5);
    krc_done(next_batch(1, 20));
    seek(0);
    ck_assert_int_eq(rebalance(), 20);
    (void)is_classic;
}

BOTH(leaving_reports_acknowledgements_that_it_drops)
{
    join_with_batches(1);
    krc_done(next_batch(1, 0));
    serve_lock();
    group_remove(1);
    serve_unlock();
    UNTIL(krc_keep_alive(handle, NULL) == KRC_E_FENCED,
          krc_loop_wait(handle->client->loop, krc_loop_now_ms() + 10));
    ck_assert_int_eq(krc_leave(handle, &error), KRC_E_FENCED);
    ck_assert_int_eq(committed(1), -1);
    (void)is_classic;
}

BOTH(an_assignment_ends_the_poll)
{
    krc_batch *batch;
    group.first_target = group_set("t-0 t-1");
    for (int i = 0; i < 10; i++)
        put_plain(&p[1], 10);
    open_consumer();
    OK(krc_join(handle, &t, 1, &error));
    ck_assert_int_eq(krc_poll(handle, -1, &batch), 0);
    seek(50);
    krc_release(next_batch(1, 50));
    (void)is_classic;
}

BOTH(the_finished_prefix_is_committed)
{
    krc_batch *batches[4];
    join_with_batches(4);
    for (int64_t i = 0; i < 4; i++)
        batches[i] = next_batch(1, 10 * i);
    krc_done(batches[3]);
    krc_done(batches[1]);
    ck_assert_int_eq(commit(), 0);
    krc_done(batches[0]);
    ck_assert_int_eq(commit(), 20);
    krc_drop_records(batches[2]);
    ck_assert_int_eq(krc_next(batches[2], &(struct krc_record){0}), 0);
    ck_assert_int_eq(commit(), 20);
    krc_done(batches[2]);
    ck_assert_int_eq(commit(), 40);
    (void)is_classic;
}

BOTH(a_batch_that_is_only_released_holds_commits_back)
{
    join_with_batches(100);
    krc_done(next_batch(1, 0));
    krc_release(next_batch(1, 10));
    for (int64_t i = 2; i < 100; i++)
        krc_done(next_batch(1, 10 * i));
    ck_assert_int_eq(commit(), 10);
    ck_assert(was_noted(KRC_KIND_COMMIT_HELD));
    OK(krc_ack(handle, "t", 1, 20, &error));
    ck_assert_int_eq(commit(), 1000);
    (void)is_classic;
}

BOTH(a_second_retry_does_not_skip_the_first)
{
    join_with_batches(3);
    krc_batch *a = next_batch(1, 0), *b = next_batch(1, 10), *c = next_batch(1, 20);
    krc_retry(b);
    ck_assert_int_eq(commit(), -1);
    krc_retry(c);
    krc_done(next_batch(1, 10));
    ck_assert_int_eq(commit(), 0);
    krc_retry(a);
    krc_done(next_batch(1, 0));
    ck_assert_int_eq(commit(), 10);
    (void)is_classic;
}

BOTH(a_truncation_below_a_retry_is_noticed)
{
    join_with_batches(3);
    krc_done(next_batch(1, 0));
    krc_done(next_batch(1, 10));
    krc_retry(next_batch(1, 20));
    serve_lock();
    world_truncate(&p[1], 10);
    world_lead(&p[1], 2);
    put_plain(&p[1], 30);
    serve_unlock();
    krc_release(next_batch(1, 10));
    (void)is_classic;
}

static void *work(void *batch)
{
    for (struct krc_record record; krc_next(batch, &record) == 1;)
        continue;
    krc_done(batch);
    return NULL;
}

BOTH(threads_finish_batches_and_a_timer_commits)
{
    pthread_t workers[40];
    set("enable.auto.commit", "true");
    set("auto.commit.interval.ms", "20");
    set("heartbeat.thread", "true");
    join_with_batches(41);
    for (int64_t i = 0; i < 40; i++)
        ck_assert_int_eq(pthread_create(&workers[i], NULL, work, next_batch(1, 10 * i)), 0);
    krc_release(next_batch(1, 400));
    UNTIL(committed(1) == 400, poll_once());
    for (int i = 0; i < 40; i++)
        pthread_join(workers[i], NULL);
    UNTIL(committed(0) == 0, poll_once());
    (void)is_classic;
}

BOTH(a_seek_to_the_committed_offset)
{
    join_with_batches(3);
    krc_done(next_batch(1, 0));
    ck_assert_int_eq(commit(), 10);
    krc_release(next_batch(1, 10));
    seek(KRC_STORED);
    krc_done(next_batch(1, 10));
    ck_assert_int_eq(commit(), 20);
    (void)is_classic;
}

BOTH(the_same_rules_hold_for_a_store)
{
    for (int i = 0; i < 4; i++)
        put_plain(&p[1], 10);
    set("offset.store.file", tempdir_path("offsets.db"));
    set("enable.auto.commit", "true");
    set("auto.commit.interval.ms", "20");
    open_consumer();
    consume_assign(handle, "t", 1, KRC_STORED, KRC_NO_END);
    krc_batch *first = next_batch(1, 0);
    krc_retry(next_batch(1, 10));
    OK(krc_commit(handle, &error));
    ck_assert_int_eq(consume_position(handle, "t", 1).committed, -1);
    krc_done(next_batch(1, 10));
    krc_done(first);
    krc_release(next_batch(1, 20));
    krc_release(next_batch(1, 30));
    UNTIL(consume_position(handle, "t", 1).committed == 20, poll_once());
    seek(KRC_STORED);
    krc_done(next_batch(1, 20));
    OK(krc_commit(handle, &error));
    ck_assert_int_eq(consume_position(handle, "t", 1).committed, 30);
    (void)is_classic;
}

int main(void)
{
    const TTest *const cases[] = {a_seek_does_not_pass_a_batch_that_is_out,
                                  an_explicit_commit_stores_the_target_of_a_seek,
                                  a_rebalance_keeps_the_offset_of_a_producer,
                                  a_rebalance_commits_the_work_before_seeks_but_not_their_target,
                                  a_rebalance_does_not_rewind_to_a_seek,
                                  leaving_reports_acknowledgements_that_it_drops,
                                  an_assignment_ends_the_poll,
                                  the_finished_prefix_is_committed,
                                  a_batch_that_is_only_released_holds_commits_back,
                                  a_second_retry_does_not_skip_the_first,
                                  a_truncation_below_a_retry_is_noticed,
                                  threads_finish_batches_and_a_timer_commits,
                                  a_seek_to_the_committed_offset,
                                  the_same_rules_hold_for_a_store};
    return run_tests("consumer/finished", cases, sizeof cases / sizeof *cases, nothing, nothing);
}
