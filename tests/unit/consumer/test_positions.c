/* krc stores the positions that it chooses, also for a program that polls and never commits. */
#include "tests/unit/consumer/read/reading.h"

enum kind { MEMBER, CLASSIC_MEMBER, AUTOMATIC, WITH_STORE, KINDS };

/* Opens a consumer that gets t-0. */
static void start(enum kind kind)
{
    came = NULL;
    if (kind == AUTOMATIC)
        set("enable.auto.commit", "true");
    if (kind == WITH_STORE)
        set("offset.store.file", tempdir_path("store.db"));
    set("auto.commit.interval.ms", kind == AUTOMATIC ? "3600000" : "5000");
    LOCKED((world.topics[0].count = 1, group.first_target = group_set("t-0")));
    use_classic_protocol(kind == CLASSIC_MEMBER);
    open_consumer();
    OK(kind < AUTOMATIC ? krc_join(handle, &t, 1, &error)
                        : krc_subscribe(handle, t, KRC_STORED, KRC_NO_END, &error));
}

static int64_t stored(void)
{
    struct krc_committed_query query = {.topic = "t"};
    if (krc_config_get(config, "offset.store.file") == NULL)
        return committed(0);
    OK(krc_list_committed(handle, &query, 1, &error));
    return query.offset;
}

static void settle(void)
{
    for (int i = 0; i < 10 || krc_is_committing(handle); i++)
        poll_once();
}

START_TEST(the_start_of_latest_is_stored_before_the_first_record)
{
    set("auto.offset.reset", "latest");
    LOCKED(put_plain(&p[0], 10));
    start(_i);
    UNTIL(krc_position(handle, "t", 0, &(struct krc_position){0}) == 0 &&
              consume_position(handle, "t", 0).position == 10,
          poll_once());
    LOCKED(put_plain(&p[0], 5));
    krc_release(next_batch(0, 10));
    ck_assert_int_eq(stored(), 10);
    close_consumer();
    start(_i);
    krc_release(next_batch(0, 10));
}
END_TEST

START_TEST(the_first_record_waits_for_the_response)
{
    set("auto.offset.reset", "latest");
    serve_hold(KRC_API_OFFSET_COMMIT);
    start(_i);
    UNTIL(serve_requests(KRC_API_OFFSET_COMMIT) == 1, poll_once());
    LOCKED(put_plain(&p[0], 5));
    for (int i = 0; i < 10; i++)
        poll_once();
    ck_assert_ptr_null(came);
    serve_hold(KRC_API_COUNT);
    krc_release(next_batch(0, 0));
}
END_TEST

START_TEST(a_refused_start_is_reported_once_and_holds_no_records_back)
{
    set("auto.offset.reset", "latest");
    LOCKED(world_fail(KRC_API_OFFSET_COMMIT, 0, KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED, 1));
    start(MEMBER);
    UNTIL(was_noted(KRC_KIND_COMMIT_FAILED), poll_once());
    LOCKED(put_plain(&p[0], 5));
    krc_release(next_batch(0, 0));
    ck_assert(!was_noted(KRC_KIND_COMMIT_FAILED));
}
END_TEST

START_TEST(a_start_survives_a_rebalance_or_a_fence_during_its_commit)
{
    static const int16_t codes[] = {KRC_KAFKA_REBALANCE_IN_PROGRESS, KRC_KAFKA_ILLEGAL_GENERATION};
    set("auto.offset.reset", "latest");
    LOCKED((put_plain(&p[0], 10), world_fail(KRC_API_OFFSET_COMMIT, 0, codes[_i], 1)));
    start(CLASSIC_MEMBER);
    UNTIL(committed(0) == 10, poll_once());
    LOCKED(put_plain(&p[0], 5));
    krc_release(next_batch(0, 10));
    ck_assert(!was_noted(KRC_KIND_COMMIT_FAILED));
}
END_TEST

START_TEST(the_trimmed_start_of_an_idle_partition_is_lost_once)
{
    start(_i);
    wait_for(KRC_EVENT_CAUGHT_UP, 0);
    close_consumer();
    LOCKED((put_plain(&p[0], 20), world_delete(&p[0], 20)));
    start(_i);
    struct krc_event loss = wait_for(KRC_EVENT_RESET, 0);
    ck_assert(loss.from == 0 && loss.to == 20);
    close_consumer();
    start(_i);
    UNTIL(stored() >= 0, poll_once());
    ck_assert_int_eq(stored(), 20);
}
END_TEST

START_TEST(a_step_waits_for_the_event_and_includes_no_later_batch)
{
    LOCKED((put_plain(&p[0], 20), put_plain(&p[0], 10), world_delete(&p[0], 20)));
    LOCKED(p[0].committed = 5);
    start(_i);
    wait_for(KRC_EVENT_RESET, 0);
    ck_assert_int_eq(committed(0), 5);
    krc_done(next_batch(0, 20));
    UNTIL(committed(0) != 5, poll_once());
    settle();
    ck_assert_int_eq(committed(0), 20);
}
END_TEST

START_TEST(the_step_is_stored_when_an_ignored_loss_fails_a_poll)
{
    krc_batch *batch;
    int rc;
    start(_i);
    wait_for(KRC_EVENT_CAUGHT_UP, 0);
    close_consumer();
    LOCKED((put_plain(&p[0], 20), world_delete(&p[0], 20)));
    start(_i);
    UNTIL((rc = krc_poll(handle, 10, &batch)) != 0, nothing());
    ck_assert_int_eq(rc, KRC_E_LOST);
    ck_assert_int_eq(stored(), 20);
}
END_TEST

/* The group is at 5, and the log starts at 20. */
static void lose_with(int records_left)
{
    LOCKED((put_plain(&p[0], 20), world_delete(&p[0], 20), p[0].committed = 5));
    if (records_left > 0)
        LOCKED(put_plain(&p[0], records_left));
}

START_TEST(a_transactional_producer_gets_past_the_loss_of_a_whole_partition)
{
    struct krc_group_metadata metadata;
    lose_with(0);
    serve_hold(KRC_API_FETCH);
    start(_i);
    wait_for(KRC_EVENT_ASSIGNED, 0);
    OK(krc_group_metadata(handle, &metadata, &error));
    serve_hold(KRC_API_COUNT);
    wait_for(KRC_EVENT_RESET, 0);
    close_consumer();
    ck_assert_int_eq(committed(0), 20);
}
END_TEST

START_TEST(a_step_never_races_with_a_transactional_producer)
{
    struct krc_group_metadata metadata;
    lose_with(3);
    serve_hold(KRC_API_FETCH);
    start(MEMBER);
    UNTIL(serve_requests(KRC_API_FETCH) > 0, poll_once());
    OK(krc_group_metadata(handle, &metadata, &error));
    LOCKED(world_fail_for_ever(KRC_API_OFFSET_FETCH, 0, KRC_KAFKA_UNSTABLE_OFFSET_COMMIT, 1));
    serve_hold(KRC_API_COUNT);
    wait_for(KRC_EVENT_RESET, 0);
    krc_done(next_batch(0, 20));
    LOCKED(memset(world.faults, 0, sizeof world.faults));
    settle();
    close_consumer();
    ck_assert_int_eq(committed(0), 5);
}
END_TEST

START_TEST(manual_commits_get_past_a_loss_but_a_look_does_not)
{
    lose_with(3);
    assign(0, KRC_STORED);
    wait_for(KRC_EVENT_RESET, 0);
    (_i ? krc_done : krc_release)(next_batch(0, 20));
    settle();
    close_consumer();
    ck_assert_int_eq(committed(0), _i ? 20 : 5);
}
END_TEST

START_TEST(closing_does_not_pass_a_loss_that_nobody_has_taken)
{
    lose_with(0);
    start(_i);
    UNTIL(handle->untaken.count > 0, poll_once());
    close_consumer();
    ck_assert_int_eq(committed(0), 5);
}
END_TEST

START_TEST(unfinished_work_holds_the_step_back)
{
    set("log.gaps", "lost");
    LOCKED((put_plain(&p[0], 3), put_hole(&p[0], 4), put_plain(&p[0], 1), p[0].committed = 0));
    start(MEMBER);
    krc_batch *batch = next_batch(0, 0);
    (_i == 0 ? krc_release : krc_done)(batch);
    wait_for(KRC_EVENT_LOST, 0);
    krc_release(next_batch(0, 7));
    settle();
    ck_assert_int_eq(committed(0), _i == 0 ? 0 : 7);
}
END_TEST

START_TEST(a_step_includes_no_work_that_only_the_program_may_commit)
{
    set("log.gaps", "lost");
    set("offset.store.file", tempdir_path("offsets.db"));
    LOCKED((put_plain(&p[0], 3), put_hole(&p[0], 4), put_plain(&p[0], 1)));
    assign(0, KRC_STORED);
    krc_done(next_batch(0, 0));
    wait_for(KRC_EVENT_LOST, 0);
    krc_release(next_batch(0, 7));
    settle();
    close_consumer();
    assign(0, KRC_STORED);
    krc_release(next_batch(0, 0));
}
END_TEST

START_TEST(closing_passes_the_aborted_records_after_the_last_commit)
{
    LOCKED(put_plain(&p[0], 3));
    start(_i);
    krc_done(next_batch(0, 0));
    OK(krc_commit(handle, &error));
    LOCKED((put_txn(&p[0], 7, 4), put_abort(&p[0], 7)));
    UNTIL(consume_position(handle, "t", 0).position == 8, poll_once());
    close_consumer();
    LOCKED(world_delete(&p[0], 8));
    start(_i);
    wait_for(KRC_EVENT_CAUGHT_UP, 0);
    ck_assert_str_eq(consume_account(handle, "t", 0), "8-8");
}
END_TEST

START_TEST(a_retry_does_not_make_finished_work_look_committed)
{
    for (int i = 0; i < 3; i++)
        LOCKED(put_plain(&p[0], 10));
    start(MEMBER);
    krc_done(next_batch(0, 0));
    OK(krc_commit(handle, &error));
    krc_done(next_batch(0, 10));
    krc_retry(next_batch(0, 20));
    OK(krc_pause(handle, "t", 0));
    poll_once();
    close_consumer();
    ck_assert_int_eq(committed(0), 10);
}
END_TEST

START_TEST(a_step_back_after_a_truncation_is_stored_too)
{
    LOCKED((put_plain(&p[0], 10), p[0].committed = 50));
    set("auto.offset.reset", "latest");
    start(_i);
    wait_for(KRC_EVENT_TRUNCATED, 0);
    close_consumer();
    ck_assert_int_eq(committed(0), 10);
}
END_TEST

START_TEST(a_step_does_not_replace_another_clients_commit)
{
    LOCKED((put_plain(&p[0], 20), world_delete(&p[0], 20), p[0].committed = 5));
    start(AUTOMATIC);
    wait_for(KRC_EVENT_RESET, 0);
    LOCKED(p[0].committed = 7);
    settle();
    close_consumer();
    ck_assert_int_eq(committed(0), 7);
}
END_TEST

START_TEST(other_consumers_store_nothing)
{
    enum { MANUAL, LOOKING, OWN_START, SOUGHT };
    set("auto.offset.reset", "latest");
    set("commit.manual", _i == MANUAL ? "true" : "false");
    set("enable.auto.commit", _i == OWN_START ? "true" : "false");
    if (_i == LOOKING || _i == OWN_START) {
        assign(0, _i == LOOKING ? KRC_STORED : KRC_LATEST);
    } else {
        start(MEMBER);
        wait_for(KRC_EVENT_ASSIGNED, 0);
    }
    if (_i == SOUGHT)
        OK(krc_seek(handle, "t", 0, KRC_LATEST, &error));
    wait_for(KRC_EVENT_CAUGHT_UP, 0);
    settle();
    if (krc_is_member(handle))
        OK(krc_leave(handle, &error));
    close_consumer();
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_COMMIT), 0);
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("consumer/positions", set_up, tear_down);
    tcase_add_loop_test(tc, the_start_of_latest_is_stored_before_the_first_record, 0, KINDS);
    tcase_add_loop_test(tc, the_first_record_waits_for_the_response, 0, WITH_STORE);
    tcase_add_test(tc, a_refused_start_is_reported_once_and_holds_no_records_back);
    tcase_add_loop_test(tc, a_start_survives_a_rebalance_or_a_fence_during_its_commit, 0, 2);
    tcase_add_loop_test(tc, the_trimmed_start_of_an_idle_partition_is_lost_once, 0, KINDS);
    tcase_add_loop_test(tc, a_step_waits_for_the_event_and_includes_no_later_batch, 0, WITH_STORE);
    tcase_add_loop_test(tc, the_step_is_stored_when_an_ignored_loss_fails_a_poll, 0, KINDS);
    tcase_add_loop_test(tc, a_transactional_producer_gets_past_the_loss_of_a_whole_partition, 0,
                        AUTOMATIC);
    tcase_add_test(tc, a_step_never_races_with_a_transactional_producer);
    tcase_add_loop_test(tc, manual_commits_get_past_a_loss_but_a_look_does_not, 0, 2);
    tcase_add_loop_test(tc, closing_passes_the_aborted_records_after_the_last_commit, 0, KINDS);
    tcase_add_loop_test(tc, closing_does_not_pass_a_loss_that_nobody_has_taken, 0, WITH_STORE);
    tcase_add_loop_test(tc, unfinished_work_holds_the_step_back, 0, 2);
    tcase_add_test(tc, a_step_includes_no_work_that_only_the_program_may_commit);
    tcase_add_loop_test(tc, a_step_back_after_a_truncation_is_stored_too, 0, WITH_STORE);
    tcase_add_test(tc, a_step_does_not_replace_another_clients_commit);
    tcase_add_loop_test(tc, other_consumers_store_nothing, 0, 4);
    tcase_add_test(tc, a_retry_does_not_make_finished_work_look_committed);
    return end_tests("consumer/positions", tc);
}
