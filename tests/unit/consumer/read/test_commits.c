/*
 * What krc_read finishes, flushes and commits, and when.
 */
#include "tests/unit/consumer/read/reading.h"

enum { CLASSIC = 1, WITH_FLUSH = 2, MERGES = 4, ALL_VARIANTS = 8 };

static struct {
    int calls;
    bool fails;
    int64_t committed; /* what the group had at the last call */
} flushes;

static bool flush(void *arg)
{
    ck_assert_ptr_eq(arg, &flushes);
    flushes.calls++;
    flushes.committed = committed(1);
    return !flushes.fails;
}

static void use_flush(void)
{
    flushes.calls = flushes.fails = 0;
    krc_set_flush(handle, flush, &flushes);
}

/* t-1 has the offsets 0 to 29, in three batches. */
static void fill(void)
{
    for (int i = 0; i < 3; i++)
        LOCKED(put_plain(&p[1], 10));
}

static void join_as(int variant)
{
    fill();
    use_classic_protocol(variant & CLASSIC);
    set("batch.merge.records", variant & MERGES ? "500" : "0");
    become_member();
    if (variant & WITH_FLUSH)
        use_flush();
}

/* ---- Ends ---- */

START_TEST(a_stop_commits_exactly_the_finished_records_and_leaves)
{
    join_as(_i);
    expect_all(1, 0, 13);
    ck_assert_int_eq(committed(1), -1);
    stop_cleanly();
    ck_assert(committed(1) == 13 && !is_there(1));
    OK(read_within(-1));
    ck_assert_int_eq(flushes.calls, (_i & WITH_FLUSH) != 0);
    close_consumer();
    ck_assert_str_eq(stderr_text(), "");
}
END_TEST

START_TEST(leaving_keeps_the_last_record_unfinished_and_valid)
{
    join_as(_i);
    expect_all(1, 0, 20);
    OK(krc_leave(handle, &error));
    ck_assert(committed(1) == 19 && krc_ended(handle));
    ck_assert_mem_eq(m.record.value.data, "v19", 3);
    OK(read_within(-1));
    ck_assert_int_eq(committed(1), 19);
}
END_TEST

START_TEST(a_commit_includes_the_last_record)
{
    join_as(_i);
    expect_all(1, 0, 13);
    OK(krc_commit(handle, &error));
    ck_assert_int_eq(committed(1), 13);
    expect(1, 13);
    OK(krc_commit_async(handle, NULL, NULL, &error));
    UNTIL(committed(1) == 14, (usleep(10000), (void)!krc_keep_alive(handle, NULL)));
    expect(1, 14);
    OK(krc_leave_async(handle, NULL, NULL, &error));
    ck_assert_int_eq(flushes.calls, _i & WITH_FLUSH ? 3 : 0);
}
END_TEST

START_TEST(closing_commits_the_finished_records)
{
    join_as(0);
    expect_all(1, 0, 3);
    close_consumer();
    ck_assert_int_eq(committed(1), 2);
    ck_assert_str_eq(stderr_text(), "");
}
END_TEST

START_TEST(the_end_of_all_partitions_commits_with_their_markers)
{
    LOCKED((put_txn(&p[1], 7, 3), put_commit(&p[1], 7), put_txn(&p[1], 7, 2), put_abort(&p[1], 7)));
    subscribe(KRC_STORED, KRC_PRESENT_END);
    expect_all(1, 0, 3);
    OK(read_within(-1));
    ck_assert(committed(1) == 7 && krc_ended(handle));
    LOCKED(put_plain(&world.topics[1].partitions[0], 1));
    OK(krc_subscribe(handle, "u", KRC_EARLIEST, KRC_NO_END, &error));
    ck_assert(read_within(SOON_MS) == 1 && !krc_ended(handle));
}
END_TEST

START_TEST(the_error_of_the_last_commit_is_returned)
{
    fill();
    assign(1, KRC_STORED);
    expect(1, 0);
    LOCKED(world_fail(KRC_API_OFFSET_COMMIT, 1, KRC_KAFKA_GROUP_AUTHORIZATION_FAILED, 1));
    krc_stop(handle);
    ck_assert(read_within(-1) == KRC_E_REFUSED && krc_ended(handle));
}
END_TEST

/* ---- Timed commits ---- */

START_TEST(a_slow_handler_keeps_its_session_and_commits_inside_a_batch)
{
    set("auto.commit.interval.ms", "1");
    LOCKED(put_plain(&p[1], 1000));
    join_as(_i);
    int heartbeats = -1;
    enum krc_api_name api = _i & CLASSIC ? KRC_API_HEARTBEAT : KRC_API_CONSUMER_GROUP_HEARTBEAT;
    for (int offset = 0; committed(1) <= 0 || serve_requests(api) == heartbeats; offset++) {
        expect(1, offset);
        heartbeats = offset == 0 ? serve_requests(api) : heartbeats;
        usleep(25000);
        ck_assert(committed(1) <= offset && offset < 999);
    }
}
END_TEST

START_TEST(a_waiting_call_commits)
{
    set("auto.commit.interval.ms", "10");
    join_as(_i);
    expect_all(1, 0, 30);
    UNTIL(committed(1) == 30, idle());
    int calls = flushes.calls;
    ck_assert_int_eq(read_within(50), 0);
    ck_assert_int_eq(flushes.calls, calls); /* there is nothing new to flush */
}
END_TEST

START_TEST(commits_do_not_grow_with_the_batches)
{
    set("auto.commit.interval.ms", "3600000");
    for (int i = 0; i < 300; i++)
        LOCKED(put_plain(&p[1], 1));
    become_member();
    expect_all(1, 0, 300);
    stop_cleanly();
    ck_assert(committed(1) == 300 && serve_requests(KRC_API_OFFSET_COMMIT) <= 2); /* t-0 is idle */
    ck_assert_str_eq(stderr_text(), ""); /* the interval is not reported as unused */
}
END_TEST

START_TEST(a_look_never_moves_the_group)
{
    set("auto.commit.interval.ms", "1");
    set("enable.auto.commit", "true");
    fill();
    LOCKED((world_delete(&p[1], 10), put_plain(&p[0], 1)));
    assign(1, 0);
    expect_loss(1, 0);
    expect_all(1, 10, 30);
    consume_assign(handle, "t", 0, KRC_STORED, KRC_NO_END);
    expect(0, 0);
    UNTIL(committed(0) == 1, idle());
    stop_cleanly();
    ck_assert_int_eq(committed(1), -1);
    OK(krc_commit(handle, &error));
    ck_assert_int_eq(committed(1), 30);
}
END_TEST

START_TEST(manual_commits_are_left_to_the_program)
{
    set("auto.commit.interval.ms", "1");
    set(_i & WITH_FLUSH ? "commit.manual" : "enable.auto.commit",
        _i & WITH_FLUSH ? "true" : "false");
    join_as(_i);
    expect_all(1, 0, 30);
    int other = another("t-1");
    give(1, "t-0");
    UNTIL(has(other) != 0, idle());
    stop_cleanly();
    ck_assert(is_there(1) && serve_requests(KRC_API_OFFSET_COMMIT) == 0 && flushes.calls == 0);
    close_consumer();
    ck_assert_str_eq(stderr_text(), "");
}
END_TEST

/* ---- Flushes ---- */

START_TEST(nothing_is_committed_before_or_after_a_failed_flush)
{
    set("auto.commit.interval.ms", _i & MERGES ? "3600000" : "200");
    join_as(_i | WITH_FLUSH);
    flushes.fails = true;
    expect(1, 0);
    if (_i & MERGES)
        ck_assert_int_eq(krc_commit(handle, &error), KRC_E_IO);
    else
        usleep(250000);
    ck_assert(read_within(-1) == KRC_E_IO && krc_ended(handle));
    flushes.fails = false;
    ck_assert_int_eq(read_within(-1), KRC_E_IO);
    ck_assert_int_eq(krc_commit(handle, &error), KRC_E_IO);
    ck_assert_int_eq(krc_commit_async(handle, NULL, NULL, &error), KRC_E_IO);
    ck_assert_int_eq(krc_leave_async(handle, NULL, NULL, &error), KRC_E_IO);
    struct krc_exact_offset exact = {"t", 1, 5, NULL, false};
    ck_assert_int_eq(krc_commit_exactly(handle, &exact, 1, &error), KRC_E_IO);
    ck_assert_int_eq(krc_leave(handle, &error), KRC_E_IO);
    ck_assert(committed(1) == -1 && flushes.calls == 1 && !is_there(1));
    close_consumer();
    ck_assert_str_eq(stderr_text(), "");
}
END_TEST

START_TEST(the_heartbeat_thread_does_not_commit_ahead_of_a_flush)
{
    krc_use_work_between_polls();
    set("work.between.polls", "true");
    set("auto.commit.interval.ms", "1");
    join_as(WITH_FLUSH);
    for (int offset = 0, flushed = -1; offset < 30; offset++) {
        int calls = flushes.calls;
        expect(1, offset);
        flushed = flushes.calls > calls ? offset : flushed;
        calls = flushes.calls;
        usleep(offset % 10 == 1 ? 60000 : 0);
        ck_assert(flushes.calls == calls && committed(1) <= flushed);
    }
    stop_cleanly();
    ck_assert_int_eq(committed(1), 30);
}
END_TEST

START_TEST(the_record_in_hand_needs_a_later_flush)
{
    set("auto.commit.interval.ms", "1");
    join_as(WITH_FLUSH);
    expect_all(1, 0, 2);
    UNTIL(committed(1) == 1, (usleep(10000), (void)!krc_keep_alive(handle, NULL)));
    int calls = flushes.calls;
    stop_cleanly();
    ck_assert(flushes.calls == calls + 1 && flushes.committed == 1 && committed(1) == 2);
}
END_TEST

/* ---- Revocations, seeks and pauses ---- */

static void read_slowly(int64_t *next)
{
    usleep(30000);
    if (read_within(10) == 1)
        ck_assert_int_eq(m.record.offset, (*next)++);
}

START_TEST(a_revocation_commits_the_finished_records_and_drops_the_others)
{
    LOCKED(put_plain(&p[1], 1000));
    join_as(_i);
    int64_t next = 3;
    expect_all(1, 0, next);
    if (_i & CLASSIC) {
        OK(krc_set_topics(handle, (const char *[]){"u"}, 1, &error));
    } else {
        another("t-1");
        give(1, "t-0");
    }
    UNTIL(krc_position(handle, "t", 1, &(struct krc_position){0}) < 0, read_slowly(&next));
    ck_assert(committed(1) == next && next < 1000);
    ck_assert_int_eq(flushes.calls, (_i & WITH_FLUSH) != 0);
}
END_TEST

START_TEST(a_fenced_member_drops_its_records_and_starts_again)
{
    LOCKED(put_plain(&p[1], 1000));
    join_as(_i);
    expect(1, 0);
    LOCKED(group_remove(1));
    do
        usleep(30000);
    while (read_within(SOON_MS) == 1 && m.record.offset > 0);
    ck_assert(m.record.offset == 0 && committed(1) == -1);
    check_says(stderr_text(), "this member has lost the partition");
}
END_TEST

START_TEST(nothing_finishes_the_last_record_after_a_seek)
{
    join_as(_i);
    expect_all(1, 0, 14);
    OK(krc_seek(handle, "t", 1, 25, &error));
    ck_assert_mem_eq(m.record.value.data, "v13", 3);
    stop_cleanly();
    ck_assert_int_eq(committed(1), 13);
}
END_TEST

START_TEST(a_seek_drops_the_held_records)
{
    join_as(_i);
    expect_all(1, 0, 14);
    OK(krc_seek(handle, "t", 1, 13, &error));
    int calls = flushes.calls;
    OK(krc_seek(handle, "t", 1, 13, &error));
    ck_assert_int_eq(flushes.calls, calls);
    expect_all(1, 13, 15);
    OK(krc_seek(handle, "t", 1, 25, &error));
    OK(krc_commit(handle, &error));
    ck_assert_int_eq(committed(1), 25);
    expect(1, 25);
    ck_assert_str_eq(stderr_text(), "");
}
END_TEST

START_TEST(a_pause_keeps_the_held_records)
{
    if (_i & CLASSIC) /* then they are fetched again, so that t-0 is not blocked */
        set("buffered.max.bytes", "1");
    join_as(_i);
    expect_all(1, 0, 4);
    OK(krc_pause(handle, "t", 1));
    LOCKED(put_plain(&p[0], 2));
    expect_all(0, 0, 2);
    OK(krc_commit(handle, &error));
    ck_assert(committed(0) == 2 && committed(1) == 4);
    if (!(_i & CLASSIC))
        LOCKED(world_delete(&p[1], 10));
    OK(krc_resume(handle, "t", 1));
    expect_all(1, 4, 30);
    stop_cleanly();
    ck_assert_int_eq(committed(1), 30);
}
END_TEST

START_TEST(positions_and_checkpoints_stop_at_the_next_record)
{
    struct krc_checkpoint checkpoint;
    int64_t located;
    join_as(_i);
    expect_all(1, 0, 14);
    OK(krc_checkpoint(handle, "t", 1, &checkpoint, &error));
    OK(krc_locate(handle, "t", 1, &located, &error));
    struct krc_position position = consume_position(handle, "t", 1);
    ck_assert(checkpoint.next_offset == 14 && located == 14);
    ck_assert(position.position == 14 && position.lag == 16);
    expect_all(1, 14, 22);
    OK(krc_seek_checkpoint(handle, "t", 1, &checkpoint, &error));
    expect(1, 14);
}
END_TEST

START_TEST(an_unassigned_partition_delivers_nothing_more)
{
    fill();
    assign(1, KRC_STORED);
    expect(1, 0);
    OK(krc_unassign(handle, "t", 1));
    idle();
}
END_TEST

START_TEST(batches_in_parts_are_finished_record_by_record)
{
    set("max.poll.records", "3");
    join_as(_i);
    expect_all(1, 0, 17);
    stop_cleanly();
    ck_assert_int_eq(committed(1), 17);
}
END_TEST

/* ---- The two interfaces ---- */

START_TEST(a_handle_either_reads_or_polls)
{
    krc_batch *batch;
    assign(1, KRC_EARLIEST);
    idle();
    ck_assert_int_eq(krc_poll(handle, 0, &batch), KRC_E_STATE);
    ck_assert_int_eq(krc_poll_events(handle), KRC_E_STATE);
    check_says(krc_last_error(handle)->message, "krc_read");
    close_consumer();
    assign(1, KRC_EARLIEST);
    poll_once();
    ck_assert_int_eq(read_within(0), KRC_E_STATE);
    check_says(error.message, "krc_poll");
}
END_TEST

static void close_in_callback(void *arg, const krc_error *result)
{
    (void)arg, (void)result;
    krc_close(handle);
}

START_TEST(a_callback_cannot_close_the_handle)
{
    assign(1, KRC_STORED);
    idle();
    OK(krc_commit_async(handle, close_in_callback, NULL, &error));
    ck_assert_int_eq(read_within(-1), KRC_E_STATE);
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("consumer/read/commits", set_up, tear_down);
    const TTest *const in_all_variants[] = {a_stop_commits_exactly_the_finished_records_and_leaves,
                                            leaving_keeps_the_last_record_unfinished_and_valid,
                                            a_commit_includes_the_last_record,
                                            a_waiting_call_commits,
                                            nothing_finishes_the_last_record_after_a_seek,
                                            a_seek_drops_the_held_records,
                                            a_pause_keeps_the_held_records,
                                            positions_and_checkpoints_stop_at_the_next_record,
                                            batches_in_parts_are_finished_record_by_record,
                                            nothing_is_committed_before_or_after_a_failed_flush};
    const TTest *const without_merging[] = {
        a_slow_handler_keeps_its_session_and_commits_inside_a_batch,
        manual_commits_are_left_to_the_program,
        a_revocation_commits_the_finished_records_and_drops_the_others,
        a_fenced_member_drops_its_records_and_starts_again};
    for (size_t i = 0; i < sizeof in_all_variants / sizeof *in_all_variants; i++)
        tcase_add_loop_test(tc, in_all_variants[i], 0, ALL_VARIANTS);
    for (size_t i = 0; i < sizeof without_merging / sizeof *without_merging; i++)
        tcase_add_loop_test(tc, without_merging[i], 0, MERGES);
    tcase_add_test(tc, closing_commits_the_finished_records);
    tcase_add_test(tc, the_end_of_all_partitions_commits_with_their_markers);
    tcase_add_test(tc, the_error_of_the_last_commit_is_returned);
    tcase_add_test(tc, commits_do_not_grow_with_the_batches);
    tcase_add_test(tc, a_look_never_moves_the_group);
    tcase_add_test(tc, the_heartbeat_thread_does_not_commit_ahead_of_a_flush);
    tcase_add_test(tc, the_record_in_hand_needs_a_later_flush);
    tcase_add_test(tc, an_unassigned_partition_delivers_nothing_more);
    tcase_add_test(tc, a_handle_either_reads_or_polls);
    tcase_add_test(tc, a_callback_cannot_close_the_handle);
    return end_tests("consumer/read/commits", tc);
}
