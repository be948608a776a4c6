/*
 * Whole sets, unsubscribing, manual commits, and the member of log directories.
 */
#include <krc-bindings.h>
#include <stdio.h>

#include "tests/support/member.h"

/* Such as "revoked t-0 t-1"; "": the last poll has raised none. */
static const char *raised_set(void)
{
    static char text[200];
    struct krc_assignment_entry set[4];
    text[0] = '\0';
    for (struct krc_event event; krc_event_next(handle, &event) == 1;) {
        if (event.type < KRC_EVENT_ASSIGNED || event.type > KRC_EVENT_FENCED)
            continue;
        ck_assert_msg(text[0] == '\0' && event.partition == -1, "%s", event.message);
        char *at = stpcpy(text, krc_event_name(event.type));
        for (size_t i = 0; i < krc_list_rebalance(handle, set, 4); i++)
            at += sprintf(at, " %s-%d", set[i].topic, (int)set[i].partition);
    }
    return text;
}

static void expect_set(const char *expected)
{
    const char *text;
    UNTIL(*(text = raised_set()) != '\0', poll_once());
    ck_assert_str_eq(text, expected);
}

static void join_for_sets(void)
{
    set("rebalance.sets", "true");
    group.first_target = group_set("t-0 t-1");
    open_consumer();
    OK(krc_join(handle, &t, 1, &error));
    expect_set("assigned t-0 t-1");
}

static int commit_at(const char *topic, int32_t partition, int64_t offset)
{
    return krc_commit_exactly(
        handle, &(struct krc_exact_offset){topic, partition, offset, NULL, false}, 1, &error);
}

/* ---- Sets ----------------------------------------------------------------------------------- */

BOTH(a_revocation_ends_with_an_empty_set)
{
    join_for_sets();
    another("t-1");
    give(1, "t-0");
    expect_set("revoked t-1");
    expect_set("assigned");
    ck_assert_uint_eq(krc_list_assignment(handle, NULL, 0), 1);
    (void)is_classic;
}

START_TEST(an_eager_member_revokes_even_nothing)
{
    begin(true);
    set("partition.assignment.strategy", "range");
    join_for_sets();
    OK(krc_set_topics(handle, (const char *[]){"missing"}, 1, &error));
    expect_set("revoked t-0 t-1");
    expect_set("assigned");
    OK(krc_set_topics(handle, &t, 1, &error));
    expect_set("revoked");
    expect_set("assigned t-0 t-1");
    end();
}
END_TEST

BOTH(a_lost_set_is_not_revoked)
{
    set("partition.assignment.strategy", "range");
    join_for_sets();
    serve_lock();
    group_remove(1);
    serve_unlock();
    expect_set("fenced t-0 t-1");
    expect_set("assigned t-0 t-1");
    (void)is_classic;
}

/* ---- Unsubscribing -------------------------------------------------------------------------- */

BOTH(work_in_the_last_revocation_is_committed)
{
    put_plain(&p[1], 5);
    join_for_sets();
    krc_release(next_batch(1, 0));
    krc_stop(handle);
    OK(krc_unsubscribe(handle, &error));
    expect_set("revoked t-0 t-1");
    OK(krc_ack(handle, "t", 1, 5, &error));
    OK(krc_leave(handle, &error));
    ck_assert(committed(1) == 5 && !is_there(1) && !krc_is_member(handle));
    ck_assert_int_eq(krc_unsubscribe(handle, &error), KRC_E_STATE);
    (void)is_classic;
}

BOTH(a_former_member_assigns_and_commits)
{
    put_plain(&p[1], 5);
    set("heartbeat.thread", "true");
    join_for_sets();
    OK(krc_unsubscribe(handle, &error));
    ck_assert_int_eq(krc_assign(handle, "u", 0, 0, KRC_NO_END, &error), KRC_E_STATE);
    UNTIL(!is_there(1), poll_once());
    OK(krc_assign(handle, "t", 1, 2, KRC_PRESENT_END, &error));
    krc_done(next_batch(1, 2));
    OK(krc_commit(handle, &error));
    ck_assert_int_eq(committed(1), 5);
    UNTIL(krc_ended(handle), poll_once());
    (void)is_classic;
}

BOTH(a_refused_topic_is_read_once_it_is_granted_and_subscribed_again)
{
    put_plain(&p[1], 5);
    world.topics->error_code = KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED;
    group.first_target = group_set("t-0 t-1");
    set("rebalance.sets", "true");
    open_consumer();
    ck_assert_int_eq(krc_load_topics(handle, &t, 1, &error), KRC_E_REFUSED);
    if (is_classic) { /* the other protocol refuses the member */
        OK(krc_join(handle, &t, 1, &error));
        expect_set("assigned");
    }
    serve_lock();
    world.topics->error_code = 0;
    serve_unlock();
    OK((is_classic ? krc_set_topics : krc_join)(handle, &t, 1, &error));
    krc_done(next_batch(1, 0));
}

START_TEST(a_new_join_does_not_wait_for_the_old_sync)
{
    begin(true);
    serve_hold(KRC_API_SYNC_GROUP);
    open_consumer();
    OK(krc_join(handle, &t, 1, &error));
    UNTIL(serve_requests(KRC_API_SYNC_GROUP) == 1, poll_once());
    OK(krc_unsubscribe(handle, &error));
    OK(krc_join(handle, &t, 1, &error));
    UNTIL(serve_requests(KRC_API_SYNC_GROUP) == 2, poll_once());
    end();
}
END_TEST

/* ---- Commits -------------------------------------------------------------------------------- */

BOTH(manual_commits_are_the_only_ones)
{
    put_plain(&p[1], 5);
    set("commit.manual", "true");
    join_for_sets();
    krc_done(next_batch(1, 0));
    OK(krc_unsubscribe(handle, &error));
    OK(krc_join(handle, &t, 1, &error));
    expect_set("revoked t-0 t-1");
    OK(krc_commit_exactly_async(handle, &(struct krc_exact_offset){"t", 1, 2, NULL, false}, 1, NULL,
                                NULL, &error));
    expect_set("assigned t-0 t-1");
    krc_done(next_batch(1, 2));
    OK(krc_leave(handle, &error));
    ck_assert_int_eq(committed(1), 2);
    (void)is_classic;
}

BOTH(only_a_member_must_own_what_it_commits)
{
    struct krc_committed_query asked[] = {
        {.topic = "t", .partition = 7}, {.topic = "u"}, {.topic = "t"}};
    open_consumer();
    OK(commit_at("u", 0, 3));
    ck_assert_int_eq(commit_at("u", 7, 3), KRC_E_NOT_FOUND);
    OK(krc_join(handle, &t, 1, &error));
    ck_assert_int_eq(commit_at("u", 0, 4), KRC_E_NOT_FOUND);
    OK(krc_list_committed(handle, asked, 3, &error));
    ck_assert(asked[0].offset == -1 && asked[1].offset == 3 && asked[2].offset == -1);
    (void)is_classic;
}

BOTH(an_ack_beyond_all_is_refused_while_the_end_is_unknown)
{
    join_with_batches(1);
    krc_batch *batch = next_batch(1, 0);
    OK(krc_seek(handle, "t", 1, KRC_LATEST, &error));
    ck_assert_int_eq(krc_ack_checked(handle, "t", 1, 11, krc_batch_topic_id(batch), -1, &error),
                     KRC_E_INVALID);
    OK(krc_ack(handle, "t", 1, 10, &error));
    (void)is_classic;
}

/* ---- Log directories ------------------------------------------------------------------------ */

static void count_success(void *count, const krc_error *result)
{
    *(int *)count += result->code == KRC_OK;
}

START_TEST(a_service_runs_over_log_directories)
{
    struct krc_committed_query asked = {.topic = "txns"};
    struct krc_group_metadata metadata;
    int successes = 0, commits = 0;
    config = krc_config_new();
    set("log.dirs", "tests/data/fixtures/kafka-4.3.1");
    set("group.id", "g");
    set("auto.offset.reset", "latest");
    set("enable.auto.commit", "true");
    set("rebalance.sets", "true");
    open_consumer();
    ck_assert_int_eq(krc_join(handle, &t, 1, &error), KRC_E_NOT_FOUND);
    OK(krc_join(handle, (const char *[]){"^txns$", "t"}, 2, &error));
    ck_assert(!krc_ended(handle));
    expect_set("assigned txns-0 txns-1");
    for (krc_batch *batch; krc_poll(handle, -1, &batch) == 1; commits++) {
        krc_done(batch);
        OK(krc_commit_async(handle, count_success, &successes, &error));
    }
    ck_assert(krc_ended(handle) && commits > 0);
    OK(krc_group_metadata(handle, &metadata, &error));
    OK(krc_leave_async(handle, count_success, &successes, &error));
    poll_once();
    ck_assert_int_eq(successes, commits + 1);
    OK(krc_list_committed(handle, &asked, 1, &error));
    ck_assert_int_eq(asked.offset, 189);
    krc_close(handle);
    krc_config_free(config);
}
END_TEST

int main(void)
{
    const TTest *const cases[] = {a_revocation_ends_with_an_empty_set,
                                  an_eager_member_revokes_even_nothing,
                                  a_lost_set_is_not_revoked,
                                  work_in_the_last_revocation_is_committed,
                                  a_former_member_assigns_and_commits,
                                  a_refused_topic_is_read_once_it_is_granted_and_subscribed_again,
                                  a_new_join_does_not_wait_for_the_old_sync,
                                  manual_commits_are_the_only_ones,
                                  only_a_member_must_own_what_it_commits,
                                  an_ack_beyond_all_is_refused_while_the_end_is_unknown,
                                  a_service_runs_over_log_directories};
    return run_tests("consumer/rebalance", cases, sizeof cases / sizeof *cases, nothing, nothing);
}
