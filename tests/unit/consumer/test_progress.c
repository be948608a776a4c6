/*
 * Commits keep up with the work: after skips and retries, past markers, with slow records, and when the
 * application stops.
 */
#include <krc-bindings.h>
#include <unistd.h>
#include <uv.h>

#include "tests/support/member.h"

static int64_t commit(void)
{
    OK(krc_commit(handle, &error));
    return consume_position(handle, "t", 1).committed;
}

static void finish_from(int64_t from, int64_t to)
{
    for (; from < to; from += 10 - from % 10)
        krc_done(next_batch(1, from));
}

static void read_t1(int batches, int64_t until)
{
    for (int i = 0; i < batches; i++)
        put_plain(&p[1], 10);
    open_consumer();
    consume_assign(handle, "t", 1, KRC_STORED, until);
}

static void add_records(int count)
{
    serve_lock();
    put_plain(&p[1], count);
    serve_unlock();
}

static void nap(void)
{
    usleep(10000);
}

/* ---- The start under auto.offset.reset=latest ------------------------------------------------ */

static void join_at_the_end(void)
{
    set("auto.offset.reset", "latest");
    join_with_batches(2);
    wait_for(KRC_EVENT_CAUGHT_UP, 1);
}

BOTH(leaving_keeps_a_start_at_the_end)
{
    join_at_the_end();
    OK(krc_leave(handle, &error));
    ck_assert_int_eq(committed(1), 20);
    ck_assert(krc_ended(handle));
    (void)is_classic;
}

BOTH(a_rebalance_keeps_a_start_at_the_end)
{
    set("partition.assignment.strategy", "range");
    join_at_the_end();
    int number = another("t-1");
    give(1, "t-0");
    UNTIL(has(number) != 0, poll_once());
    ck_assert_int_eq(committed(1), 20);
    (void)is_classic;
}

BOTH(a_start_does_not_replace_the_offset_of_a_producer)
{
    set("auto.offset.reset", "latest");
    serve_hold(KRC_API_LIST_OFFSETS);
    join_with_batches(2);
    UNTIL(serve_requests(KRC_API_LIST_OFFSETS) > 0, poll_once());
    serve_lock();
    p[0].is_pending = true;
    p[1].committed = 100;
    serve_unlock();
    serve_hold(KRC_API_COUNT);
    UNTIL(consume_position(handle, "t", 0).position == 0 &&
              consume_position(handle, "t", 1).position == 20,
          poll_once());
    OK(krc_leave(handle, &error));
    ck_assert_int_eq(committed(0), -1);
    ck_assert_int_eq(committed(1), 100);
    (void)is_classic;
}

/* ---- Skips and retries ---------------------------------------------------------------------- */

BOTH(a_poison_record_is_skipped)
{
    join_with_batches(10);
    finish_from(0, 20);
    krc_batch *poisoned = next_batch(1, 20);
    OK(krc_seek(handle, "t", 1, 26, &error));
    krc_release(poisoned);
    finish_from(26, 100);
    ck_assert_int_eq(commit(), 100);
    (void)is_classic;
}

BOTH(a_seek_comes_after_an_earlier_retry)
{
    join_with_batches(10);
    krc_retry(next_batch(1, 0));
    OK(krc_seek(handle, "t", 1, 50, &error));
    krc_release(next_batch(1, 50));
    (void)is_classic;
}

BOTH(an_old_copy_does_not_matter)
{
    join_with_batches(10);
    finish_from(0, 50);
    krc_batch *failed = next_batch(1, 50), *dropped = next_batch(1, 60), *late = next_batch(1, 70);
    krc_retry(failed);
    finish_from(50, 80);
    krc_retry(next_batch(1, 80));
    ck_assert_int_eq(commit(), 80);
    krc_release(dropped);
    krc_retry(late);
    finish_from(80, 100);
    ck_assert_int_eq(commit(), 100);
    (void)is_classic;
}

static const char *stored_account(void)
{
    struct krc_stored row;
    ck_assert_int_eq(krc_store_load(handle->store, "g", "t", 1, &row, &error), 1);
    return account_text(&row.account);
}

BOTH(a_store_keeps_its_account_across_a_retry)
{
    set("offset.store.file", tempdir_path("offsets.db"));
    read_t1(10, KRC_NO_END);
    finish_from(0, 50);
    krc_batch *slow = next_batch(1, 50);
    krc_retry(next_batch(1, 60));
    ck_assert_int_eq(commit(), 50);
    ck_assert_str_eq(stored_account(), "0-50: delivered 50");
    krc_done(slow);
    finish_from(60, 100);
    ck_assert_int_eq(commit(), 100);
    ck_assert_str_eq(stored_account(), "0-100: delivered 100");
    (void)is_classic;
}

BOTH(a_retry_keeps_the_present_end)
{
    read_t1(2, KRC_PRESENT_END);
    krc_batch *batch = next_batch(1, 0);
    add_records(10);
    krc_retry(batch);
    finish_from(0, 10);
    batch = next_batch(1, 10);
    UNTIL(krc_ended(handle), poll_once());
    krc_retry(batch);
    ck_assert_str_eq(consume_all(handle), "10-19");
    (void)is_classic;
}

BOTH(a_worker_that_never_returns_is_noted)
{
    set("max.poll.interval.ms", "100");
    read_t1(2, KRC_NO_END);
    next_batch(1, 0);
    finish_from(10, 20);
    UNTIL(was_noted(KRC_KIND_COMMIT_HELD), poll_once());
    (void)is_classic;
}

BOTH(a_release_after_done_is_ignored)
{
    read_t1(1, KRC_NO_END);
    krc_batch *batch = next_batch(1, 0);
    krc_done(batch);
    krc_release(batch);
    ck_assert_int_eq(commit(), 10);
    (void)is_classic;
}

/* ---- Offsets without records, and replaced ones ---------------------------------------------- */

BOTH(a_timer_commits_aborted_records)
{
    put_txn(&p[1], 7, 10);
    put_abort(&p[1], 7);
    set("enable.auto.commit", "true");
    set("auto.commit.interval.ms", "10");
    if (is_classic)
        join();
    else
        read_t1(0, KRC_NO_END);
    UNTIL(committed(1) == 11, poll_once());
}

BOTH(a_timer_leaves_a_chosen_start_alone)
{
    put_plain(&p[0], 10);
    put_plain(&p[1], 10);
    put_txn(&p[1], 7, 10);
    put_abort(&p[1], 7);
    set("enable.auto.commit", "true");
    set("auto.commit.interval.ms", "10");
    open_consumer();
    consume_assign(handle, "t", 1, 10, KRC_NO_END);
    UNTIL(consume_position(handle, "t", 1).position == 21, poll_once());
    consume_assign(handle, "t", 0, KRC_STORED, KRC_NO_END);
    krc_done(next_batch(0, 0));
    UNTIL(committed(0) == 10, poll_once());
    ck_assert_int_eq(committed(1), -1);
    (void)is_classic;
}

BOTH(a_commit_includes_the_markers_after_its_batch)
{
    put_txn(&p[1], 7, 10);
    put_commit(&p[1], 7);
    put_txn(&p[1], 7, 10);
    put_abort(&p[1], 7);
    put_txn(&p[1], 7, 10);
    put_commit(&p[1], 7);
    if (is_classic)
        set("offset.store.file", tempdir_path("offsets.db"));
    read_t1(0, KRC_NO_END);
    krc_done(next_batch(1, 0));
    ck_assert_int_eq(commit(), 22);
    krc_done(next_batch(1, 22));
    ck_assert_int_eq(commit(), 33);
}

BOTH(replaced_records_acknowledge_nothing)
{
    read_t1(2, KRC_NO_END);
    krc_release(next_batch(1, 0));
    krc_batch *batch = next_batch(1, 10);
    struct krc_uuid id = *krc_batch_topic_id(batch);
    krc_release(batch);
    serve_lock();
    if (is_classic) {
        world_recreate(&world.topics[0]);
        put_plain(&p[1], 10);
    } else {
        world_truncate(&p[1], 10);
        world_lead(&p[1], 2);
    }
    put_plain(&p[1], 30);
    serve_unlock();
    if (is_classic)
        krc_release(next_batch(1, 0));
    krc_release(next_batch(1, 10));
    ck_assert_int_eq(krc_ack_checked(handle, "t", 1, 20, &id, 0, &error), 1);
    ck_assert_int_le(commit(), 10);
}

/* ---- Slow records --------------------------------------------------------------------------- */

static int32_t count_of(krc_batch *batch)
{
    struct krc_batch_info info;
    krc_batch_info(batch, &info);
    return info.records;
}

BOTH(slices_outlive_each_other)
{
    struct krc_record record;
    put(&p[1], (struct build_batch){.codec = is_classic ? KRC_ZSTD : KRC_NONE}, 10);
    set("max.poll.records", "4");
    read_t1(1, KRC_NO_END);
    krc_batch *first = next_batch(1, 0), *second = next_batch(1, 4), *third = next_batch(1, 8);
    ck_assert_int_eq(consume_position(handle, "t", 1).position, 10);
    ck_assert_int_eq(count_of(third), 2);
    krc_done(first);
    krc_done(third);
    krc_release(next_batch(1, 10));
    ck_assert_int_eq(commit(), 4);
    for (int64_t offset = 5; offset < 8; offset++)
        ck_assert(krc_next(second, &record) == 1 && record.offset == offset);
    ck_assert_int_eq(krc_next(second, &record), 0);
    krc_done(second);
    ck_assert_int_eq(commit(), 10);
}

BOTH(a_new_leader_loses_no_slice)
{
    set("max.poll.records", "4");
    read_t1(2, KRC_PRESENT_END);
    krc_release(next_batch(1, 0));
    serve_lock();
    world_lead(&p[1], 2);
    serve_unlock();
    OK(krc_load_topics(handle, &t, 1, &error));
    ck_assert_str_eq(consume_all(handle), "4-19");
    (void)is_classic;
}

BOTH(an_acknowledgement_is_a_sign_of_life)
{
    put_plain(&p[1], 40);
    set("max.poll.interval.ms", "1000");
    set("heartbeat.thread", is_classic ? "true" : "false");
    join();
    krc_batch *batch = next_batch(1, 0);
    int before = serve_requests(KRC_API_CONSUMER_GROUP_HEARTBEAT);
    for (int64_t offset = 1; offset <= 40; offset++) {
        usleep(30000);
        OK(krc_ack(handle, "t", 1, offset, &error));
    }
    ck_assert(is_classic || serve_requests(KRC_API_CONSUMER_GROUP_HEARTBEAT) > before);
    krc_release(batch);
    poll_once();
    ck_assert_int_eq(commit(), 40);
}

START_TEST(a_slow_member_gets_smaller_batches_and_then_an_error)
{
    krc_batch *batch;
    int rc = 0, sizes = 0;
    begin(true);
    set("max.poll.interval.ms", "500");
    set("heartbeat.thread", "true");
    join();
    add_records(2);
    for (int i = 0; i < SOON_MS / 10 && rc >= 0; i++) {
        if ((rc = krc_poll(handle, 10, &batch)) != 1)
            continue;
        sizes = 10 * sizes + count_of(batch);
        UNTIL(krc_keep_alive(handle, NULL) == KRC_E_FENCED, nap());
        krc_done(batch);
    }
    ck_assert_int_eq(sizes, 2111);
    ck_assert_int_eq(rc, KRC_E_TIMEOUT);
    check_says(krc_last_error(handle)->message, "raise max.poll.interval.ms");
    end();
}
END_TEST

/* ---- Commits in the background -------------------------------------------------------------- */

static int callbacks;

static void count_success(void *arg, const krc_error *result)
{
    (void)arg;
    ck_assert_msg(result->code == KRC_OK, "%s", result->message);
    callbacks++;
}

BOTH(a_commit_leaves_without_a_poll)
{
    join_with_batches(1);
    finish_from(0, 10);
    OK(krc_commit_async(handle, NULL, NULL, &error));
    UNTIL(committed(1) == 10, nap());
    (void)is_classic;
}

BOTH(commits_wait_for_each_other)
{
    callbacks = 0;
    set("enable.auto.commit", "true");
    set("auto.commit.interval.ms", "10");
    join_with_batches(2);
    krc_batch *first = next_batch(1, 0), *second = next_batch(1, 10);
    UNTIL(committed(0) == 0 && !krc_is_committing(handle), poll_once());
    serve_hold(KRC_API_OFFSET_COMMIT);
    krc_done(first);
    UNTIL(committed(1) == 10, poll_once());
    krc_done(second);
    OK(krc_commit_async(handle, count_success, NULL, &error));
    OK(krc_commit_async(handle, count_success, NULL, &error));
    serve_hold(KRC_API_COUNT);
    UNTIL(callbacks == 2, poll_once());
    ck_assert_int_eq(committed(1), 20);
    (void)is_classic;
}

/* ---- Stopping ------------------------------------------------------------------------------- */

BOTH(a_stopped_member_commits_and_leaves)
{
    krc_batch *none;
    callbacks = 0;
    join_with_batches(2);
    krc_batch *batch = next_batch(1, 0);
    krc_stop(handle);
    ck_assert_int_eq(krc_poll(handle, -1, &none), 0);
    ck_assert(krc_ended(handle));
    krc_done(batch);
    OK(krc_leave_async(handle, count_success, NULL, &error));
    ck_assert_int_eq(krc_leave_async(handle, count_success, NULL, &error), KRC_E_BUSY);
    UNTIL(callbacks == 1, poll_once());
    ck_assert_int_eq(committed(1), 10);
    ck_assert(!is_there(1));
    (void)is_classic;
}

static void close_consumer(void *arg, const krc_error *result)
{
    count_success(arg, result);
    krc_close(handle);
}

static void finish_and_stop(void *arg, krc *consumer, krc_batch *batch)
{
    (void)arg;
    krc_done(batch);
    krc_stop(consumer);
}

static void leave_group(void *arg, krc *consumer)
{
    OK(krc_leave_async(consumer, close_consumer, arg, &error));
}

static void only_close(void *arg, krc *consumer)
{
    (void)arg;
    krc_close(consumer);
}

static void run_embedded(void (*ended)(void *arg, krc *consumer))
{
    uv_loop_t loop;
    group.first_target = group_set("t-0 t-1");
    put_plain(&p[1], 10);
    put_plain(&p[1], 10);
    uv_loop_init(&loop);
    OK(krc_open_embedded(&handle, config, &loop,
                         &(struct krc_callbacks){.batch = finish_and_stop, .ended = ended},
                         &error));
    OK(krc_join(handle, &t, 1, &error));
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(uv_loop_close(&loop), 0);
    handle = NULL;
    ck_assert(!is_there(1));
}

BOTH(an_embedded_member_commits_and_leaves)
{
    run_embedded(leave_group);
    ck_assert_int_eq(committed(1), 10);
    (void)is_classic;
}

BOTH(an_embedded_member_leaves_when_it_closes)
{
    run_embedded(only_close);
    ck_assert_int_eq(committed(1), -1);
    (void)is_classic;
}

int main(void)
{
    const TTest *const cases[] = {leaving_keeps_a_start_at_the_end,
                                  a_rebalance_keeps_a_start_at_the_end,
                                  a_start_does_not_replace_the_offset_of_a_producer,
                                  a_poison_record_is_skipped,
                                  a_seek_comes_after_an_earlier_retry,
                                  an_old_copy_does_not_matter,
                                  a_store_keeps_its_account_across_a_retry,
                                  a_retry_keeps_the_present_end,
                                  a_worker_that_never_returns_is_noted,
                                  a_release_after_done_is_ignored,
                                  a_timer_commits_aborted_records,
                                  a_timer_leaves_a_chosen_start_alone,
                                  a_commit_includes_the_markers_after_its_batch,
                                  replaced_records_acknowledge_nothing,
                                  slices_outlive_each_other,
                                  a_new_leader_loses_no_slice,
                                  an_acknowledgement_is_a_sign_of_life,
                                  a_slow_member_gets_smaller_batches_and_then_an_error,
                                  a_commit_leaves_without_a_poll,
                                  commits_wait_for_each_other,
                                  a_stopped_member_commits_and_leaves,
                                  an_embedded_member_commits_and_leaves,
                                  an_embedded_member_leaves_when_it_closes};
    return run_tests("consumer/progress", cases, sizeof cases / sizeof *cases, nothing, nothing);
}
