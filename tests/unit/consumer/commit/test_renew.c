/* Which consumers send their group's offsets back, and when. */
#include <krc-bindings.h>

#include "tests/unit/consumer/read/reading.h"

static int commits(void)
{
    return serve_requests(KRC_API_OFFSET_COMMIT);
}

/* Both partitions are read to their ends. */
static void begin_idle(void)
{
    set_up();
    serve_lock();
    for (int i = 0; i < 2; i++) {
        put_plain(&p[i], 5);
        p[i].committed = 5;
        p[i].committed_epoch = 0;
        strcpy(p[i].committed_text, "kept");
    }
    serve_unlock();
}

static void settle(void)
{
    for (int i = 0; i < 10 || krc_is_committing(handle); i++)
        poll_once();
}

static void pass_an_hour(void)
{
    if (handle->commits.renew_all_ms != 0)
        handle->commits.renew_all_ms -= KRC_RENEWAL_INTERVAL_MS;
    handle->commits.timer.watch_ms = 0;
    settle();
}

static void expect_renewals(void)
{
    UNTIL(commits() > 0, poll_once());
    settle();
    int first = commits();
    LOCKED(p[0].committed = 4);
    pass_an_hour();
    ck_assert_int_eq(commits(), first + 1);
    close_consumer();
    ck_assert(commits() == first + 1 && committed(0) == 4 && committed(1) == 5);
    ck_assert(p[0].committed_epoch == 0 && strcmp(p[0].committed_text, "kept") == 0);
    ck_assert_str_eq(stderr_text(), "");
}

START_TEST(a_member_renews_at_its_assignment_and_then_hourly)
{
    set("commit.manual", _i ? "true" : "false");
    become_member();
    expect_renewals();
}
END_TEST

START_TEST(a_long_run_renews_from_its_first_commit_on)
{
    if (_i == 0)
        set("auto.commit.interval.ms", "20");
    set("enable.auto.commit", _i == 0 ? "true" : "false");
    subscribe(KRC_STORED, KRC_NO_END);
    if (_i == 1) {
        settle();
        ck_assert_int_eq(commits(), 0);
        OK(krc_commit(handle, &error));
    }
    expect_renewals();
}
END_TEST

START_TEST(a_member_that_leaves_at_once_has_renewed)
{
    become_member();
    OK(read_within(KRC_CATCH_UP));
    stop_cleanly();
    ck_assert_int_gt(commits(), 0);
}
END_TEST

START_TEST(classic_members_and_members_with_a_producer_renew_nothing)
{
    use_classic_protocol(_i == 0);
    become_member();
    wait_for(KRC_EVENT_ASSIGNED, 1);
    if (_i == 1)
        OK(krc_group_metadata(handle, &(struct krc_group_metadata){0}, &error));
    settle();
    pass_an_hour();
    OK(krc_leave(handle, &error));
    ck_assert_int_eq(commits(), 0);
}
END_TEST

START_TEST(a_renewal_does_not_make_a_named_commit_busy)
{
    set("commit.manual", "true");
    become_member();
    UNTIL(krc_is_committing(handle), ((void)!krc_poll(handle, 0, &came), usleep(1000)));
    struct krc_exact_offset offset = {"t", 0, .offset = 3};
    OK(krc_commit_exactly_async(handle, &offset, 1, NULL, NULL, &error));
    settle();
    ck_assert_int_eq(committed(0), 3);
}
END_TEST

START_TEST(a_silent_coordinator_delays_closing_only_briefly)
{
    serve_hold(KRC_API_OFFSET_COMMIT);
    become_member();
    UNTIL(commits() > 0, poll_once());
    int64_t began_ms = krc_loop_now_ms();
    close_consumer();
    ck_assert_int_lt(krc_loop_now_ms() - began_ms, 4000);
    ck_assert_str_eq(stderr_text(), "");
}
END_TEST

static void (*usual_edit)(enum krc_api_name api, void *response);

static void remove_protocol_type(enum krc_api_name api, void *response)
{
    usual_edit(api, response);
    if (api == KRC_API_DESCRIBE_GROUPS)
        ((struct krc_describe_groups_response *)response)->groups->protocol_type.len = 0;
}

START_TEST(only_a_classic_group_that_has_had_members_gets_a_warning)
{
    enum { CLASSIC, CONSUMER, NEVER_JOINED };
    use_classic_protocol(_i != CONSUMER);
    if (_i == NEVER_JOINED) {
        LOCKED((usual_edit = world.edit, world.edit = remove_protocol_type));
    } else {
        become_member();
        OK(read_within(KRC_CATCH_UP));
        stop_cleanly();
        close_consumer();
    }
    subscribe(KRC_STORED, KRC_PRESENT_END);
    OK(read_within(-1));
    close_consumer();
    ck_assert_msg(stderr_lines() == (_i == CLASSIC), "%s", stderr_text());
    if (_i == CLASSIC)
        check_says(stderr_text(), "group g has had members");
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("commit: idle offsets", begin_idle, tear_down);
    tcase_add_loop_test(tc, a_member_renews_at_its_assignment_and_then_hourly, 0, 2);
    tcase_add_loop_test(tc, a_long_run_renews_from_its_first_commit_on, 0, 2);
    tcase_add_test(tc, a_member_that_leaves_at_once_has_renewed);
    tcase_add_loop_test(tc, classic_members_and_members_with_a_producer_renew_nothing, 0, 2);
    tcase_add_test(tc, a_renewal_does_not_make_a_named_commit_busy);
    tcase_add_test(tc, a_silent_coordinator_delays_closing_only_briefly);
    tcase_add_loop_test(tc, only_a_classic_group_that_has_had_members_gets_a_warning, 0, 3);
    return end_tests("commit: idle offsets", tc);
}
