/*
 * How a run ends: krc_leave without a group, a stop without a broker, and the renewal of idle offsets.
 */
#include "tests/unit/consumer/read/reading.h"

START_TEST(a_reader_that_has_not_joined_leaves_without_its_last_record)
{
    LOCKED(put_plain(&p[1], 10));
    if (_i == 1)
        set("offset.store.file", tempdir_path("offsets.db"));
    subscribe(KRC_STORED, KRC_NO_END);
    expect_all(1, 0, 4);
    OK(krc_leave(handle, &error));
    ck_assert(krc_ended(handle) && m.record.offset == 3);
    ck_assert_mem_eq(m.record.value.data, "v3", 2);
    OK(read_within(-1));
    OK(krc_leave(handle, &error));
    close_consumer();
    subscribe(KRC_STORED, KRC_NO_END);
    expect(1, 3);
    ck_assert_str_eq(stderr_text(), "");
}
END_TEST

START_TEST(other_readers_cannot_leave)
{
    LOCKED(put_plain(&p[1], 10));
    if (_i < 2)
        set(_i == 0 ? "enable.auto.commit" : "group.id", _i == 0 ? "false" : "");
    assign(1, _i == 1 ? KRC_EARLIEST : KRC_STORED);
    if (_i < 2)
        expect_all(1, 0, 4);
    ck_assert_int_eq(krc_leave(handle, &error), KRC_E_STATE);
    ck_assert(!krc_ended(handle) && committed(1) == -1);
}
END_TEST

START_TEST(the_next_run_reports_a_loss_in_a_partition_that_was_always_idle)
{
    enum { SUBSCRIBER, MEMBER, STORE, WITH_AN_END };
    LOCKED(put_plain(&p[1], 3));
    if (_i == STORE)
        set("offset.store.file", tempdir_path("offsets.db"));
    if (_i == MEMBER)
        become_member();
    else
        subscribe(KRC_STORED, _i == WITH_AN_END ? KRC_PRESENT_END : KRC_NO_END);
    expect_all(1, 0, 3);
    OK(read_within(_i == WITH_AN_END ? -1 : KRC_CATCH_UP));
    OK(krc_leave(handle, &error));
    close_consumer();
    ck_assert_str_eq(stderr_text(), "");
    LOCKED((put_plain(&p[0], 3), put_plain(&p[0], 1), world_delete(&p[0], 3)));
    subscribe(KRC_STORED, KRC_NO_END);
    expect_loss(0, 0);
    expect(0, 3);
}
END_TEST

static void mute_brokers(void)
{
    LOCKED(world.nodes[1].is_mute = world.nodes[2].is_mute = true);
}

START_TEST(a_stop_needs_the_coordinator_only_for_a_commit)
{
    enum { CLASSIC = 1, NO_MEMBER, UNCOMMITTED };
    LOCKED((put_plain(&p[1], 3), p[0].committed = 0));
    set("default.api.timeout.ms", _i == UNCOMMITTED ? "200" : "600000");
    use_classic_protocol(_i == CLASSIC);
    if (_i == NO_MEMBER)
        subscribe(KRC_STORED, KRC_NO_END);
    else
        become_member();
    expect_all(1, 0, 3);
    if (_i != UNCOMMITTED)
        OK(krc_commit(handle, &error));
    mute_brokers();
    krc_stop(handle);
    ck_assert_int_eq(read_within(-1), _i == UNCOMMITTED ? KRC_E_TIMEOUT : 0);
}
END_TEST

/* ---- Idle offsets ---- */

static void (*usual_edit)(enum krc_api_name api, void *response);
static int renewed; /* how many partitions the last commit had */

static void count_partitions(enum krc_api_name api, void *response)
{
    usual_edit(api, response);
    if (api == KRC_API_OFFSET_COMMIT)
        renewed = ((struct krc_offset_commit_response *)response)->topics->partition_count;
}

static void have_an_idle_partition(void)
{
    serve_lock();
    put_plain(&p[0], 5);
    put_plain(&p[1], 3);
    p[0].committed = 5;
    p[0].committed_epoch = 0;
    usual_edit = world.edit;
    world.edit = count_partitions;
    serve_unlock();
}

START_TEST(the_end_of_a_run_sends_idle_offsets_back_as_they_are_then)
{
    enum { AT_THE_END, AT_A_STOP, AT_LEAVING, MANUALLY, AFTER_POLLS };
    have_an_idle_partition();
    if (_i == MANUALLY)
        set("enable.auto.commit", "false");
    subscribe(KRC_STORED, _i == AT_A_STOP ? KRC_NO_END : KRC_PRESENT_END);
    if (_i == AFTER_POLLS)
        krc_done(next_batch(1, 0));
    else
        expect_all(1, 0, 3);
    OK(krc_locate(handle, "t", 0, &(int64_t){0}, &error));
    LOCKED((p[0].committed = 4, strcpy(p[0].committed_text, "another client's")));
    if (_i == AT_A_STOP)
        krc_stop(handle);
    if (_i >= MANUALLY) {
        OK(krc_commit(handle, &error));
        close_consumer();
    } else {
        OK(_i == AT_LEAVING ? krc_leave(handle, &error) : read_within(-1));
    }
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_COMMIT), 2);
    close_consumer();
    ck_assert(serve_requests(KRC_API_OFFSET_COMMIT) == 2 && renewed == 1);
    ck_assert(committed(0) == 4 && p[0].committed_epoch == 0);
    ck_assert_str_eq(p[0].committed_text, "another client's");
    ck_assert_str_eq(stderr_text(), "");
}
END_TEST

START_TEST(a_failed_renewal_is_ignored)
{
    have_an_idle_partition();
    LOCKED(p[1].committed = 3);
    subscribe(KRC_STORED, KRC_PRESENT_END);
    LOCKED(world_fail(KRC_API_OFFSET_COMMIT, 0, KRC_KAFKA_UNKNOWN_MEMBER_ID, 9));
    OK(read_within(-1));
    close_consumer();
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_COMMIT), 1);
    ck_assert_str_eq(stderr_text(), "");
}
END_TEST

START_TEST(other_runs_renew_nothing)
{
    enum { LOOKS, NEVER_COMMITS, JOINS };
    have_an_idle_partition();
    use_classic_protocol(_i == JOINS);
    if (_i == NEVER_COMMITS)
        set("enable.auto.commit", "false");
    if (_i == JOINS)
        become_member();
    else
        subscribe(_i == LOOKS ? KRC_EARLIEST : KRC_STORED, KRC_NO_END);
    while (read_within(KRC_CATCH_UP) == 1)
        continue;
    stop_cleanly();
    close_consumer();
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_COMMIT), _i == JOINS);
}
END_TEST

/* A renewal could overwrite what the group's own job commits at the same moment. */
START_TEST(a_look_at_the_next_record_commits_nothing)
{
    have_an_idle_partition();
    subscribe(KRC_STORED, _i ? KRC_NO_END : KRC_PRESENT_END);
    expect(1, 0);
    close_consumer();
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_COMMIT), 0);
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("consumer/read/endings", set_up, tear_down);
    tcase_add_loop_test(tc, a_reader_that_has_not_joined_leaves_without_its_last_record, 0, 2);
    tcase_add_loop_test(tc, the_next_run_reports_a_loss_in_a_partition_that_was_always_idle, 0, 4);
    tcase_add_loop_test(tc, other_readers_cannot_leave, 0, 3);
    tcase_add_loop_test(tc, a_stop_needs_the_coordinator_only_for_a_commit, 0, 4);
    tcase_add_loop_test(tc, the_end_of_a_run_sends_idle_offsets_back_as_they_are_then, 0, 5);
    tcase_add_test(tc, a_failed_renewal_is_ignored);
    tcase_add_loop_test(tc, other_runs_renew_nothing, 0, 3);
    tcase_add_loop_test(tc, a_look_at_the_next_record_commits_nothing, 0, 2);
    return end_tests("consumer/read/endings", tc);
}
