/*
 * Which offsets a renewal covers, when it begins, and how long the end of a run waits for it.
 * test_renew.c has the same with a whole consumer.
 */
#include "tests/unit/consumer/bare.h"

enum { HOUR_MS = 3600000 };

static struct krc_commits *const commits = &handle.commits;
static struct krc_commit_machine *const m = &handle.commits.machine;
static struct krc_request *inquiry;
static int64_t answer_ms; /* when the coordinator answers */

FAKE_VALUE(int64_t, krc_loop_now_ms, now_ms)

FAKE(void *, calloc, size_t count, size_t size)
{
    bool is_job = size == sizeof(struct krc_commit_job);
    return fails(is_job ? "job" : "inquiry") ? NULL : __real_calloc(count, size);
}

FAKE(int, krc_commit_job_add, struct krc_commit_job *job, struct krc_chosen_offset offset,
     krc_error *why)
{
    ck_assert_msg(offset.needs_check, "a renewal must fetch the offset that it sends");
    KRC_TRY(step(why, "add %d", (int)offset.assigned->place.partition));
    job->count++;
    return KRC_OK;
}

FAKE(int, krc_commit_job_begin, krc *h, struct krc_commit_job *job, krc_error *why)
{
    ck_assert(job->scope == KRC_COMMIT_RENEWAL && m->sender == NULL);
    krc_commit_job_step(m, job, KRC_JOB_ON_CHECK);
    return step(why, "begin");
}

FAKE(int, krc_send_advance, krc *h, struct krc_commit_job *job)
{
    return now_ms >= answer_ms;
}

FAKE(void, krc_loop_iterate, struct krc_loop *loop, int64_t deadline_ms, bool for_records)
{
    int64_t ms = krc_sooner(deadline_ms, answer_ms) - now_ms;
    step(NULL, "wait %d", (int)ms);
    pass_time(ms);
}

FAKE(struct krc_coordinator *, krc_coordinator_of, struct krc_coordinators *all,
     enum krc_coordinated of, const char *key)
{
    static struct krc_coordinator coordinator;
    return fails("coordinator") ? NULL : &coordinator;
}

FAKE(void, krc_request_begin, struct krc_requests *requests, struct krc_request *request)
{
    inquiry = request;
    step(NULL, "describe");
}

FAKE(void, krc_request_drop, struct krc_request *request)
{
    ck_assert(request != NULL && request == inquiry);
    inquiry = NULL;
}

FAKE(void, krc_note, const struct krc_link *link, enum krc_kind kind, const char *topic,
     const char *text)
{
    SAYS(text, "group g has had members");
    step(NULL, "note");
}

/* The consumer has not joined, and has committed once.  Partition 0 has begun, and 1 is paused. */
static void begin(void)
{
    begin_bare();
    parts[0].next = &parts[1];
    parts[0].resumes = parts[1].resumes = parts[0].has_begun = true;
    commits->has_committed = true;
    handle.unfinished = 2;
    client.call_ends_ms = INT64_MAX;
}

static void end(void)
{
    handle.is_embedded = true;
    DOES(krc_close_renewal(&handle), "");
    ck_assert(inquiry == NULL && commits->inquiry == NULL);
}

/* The renewal, if there is one, ends at once. */
static void tick(void)
{
    commits->is_renewal_due = true;
    krc_renewal_tick(&handle, now_ms);
    if (m->sender != NULL)
        krc_commit_job_drop(&handle, m->sender);
}

static bool renews(void)
{
    tick();
    bool has_begun = strstr(steps, "begin") != NULL;
    ck_assert(!commits->is_renewal_due && commits->renew_all_ms == has_begun * (now_ms + HOUR_MS));
    steps[0] = '\0';
    return has_begun;
}

/* ---- In polls -------------------------------------------------------------------------------- */

START_TEST(a_consumer_that_has_not_joined_renews_once_it_has_committed_or_read_all)
{
    ck_assert(renews());
    commits->has_committed = false;
    config.auto_commit = true;
    ck_assert(!renews());
    handle.unfinished = 0;
    ck_assert(renews());
    config.auto_commit = false;
    ck_assert(!renews());
}
END_TEST

START_TEST(only_a_member_of_the_consumer_protocol_without_a_producer_renews)
{
    static char member_id[] = "m";
    commits->has_committed = false;
    join_group();
    ck_assert(renews());
    member.settings.is_classic = true;
    ck_assert(!renews());
    member.settings.is_classic = false;
    handle.member_id = member_id;
    ck_assert(!renews());
    handle.member_id = NULL;
    handle.joining = KRC_LEFT;
    ck_assert(!renews());
}
END_TEST

START_TEST(a_renewal_needs_a_group_and_no_offset_store)
{
    if (_i == 0)
        config.group_id[0] = '\0';
    else
        use_store();
    config.group_commit = true;
    ck_assert(!renews());
}
END_TEST

START_TEST(only_an_idle_partition_that_has_resumed_is_renewed)
{
    a->resumes = _i != 1;
    a->opening = _i != 2;
    a->was_committed = _i == 3;
    a->tracker.has_no_commit = _i == 4;
    a->revocation = _i == 5 ? KRC_REVOKE_REPORTED : KRC_REVOKE_NONE;
    DOES(tick(), _i == 0 ? "add 0; begin" : "");
}
END_TEST

START_TEST(each_hour_all_offsets_are_renewed)
{
    for (int hour = 0; hour < 2; hour++) {
        a->was_committed = true;
        DOES(tick(), "");
        pass_time(HOUR_MS - 1);
        DOES(tick(), "");
        pass_time(1);
        DOES(tick(), "add 0; add 1; begin");
    }
}
END_TEST

START_TEST(a_renewal_stays_due_while_another_commit_is_in_the_way)
{
    static struct krc_commit_job other;
    *m = _i == 0 ? (struct krc_commit_machine){.queued = &other}
                 : (struct krc_commit_machine){.waiters = 1};
    DOES(tick(), "");
    ck_assert(commits->is_renewal_due);
}
END_TEST

START_TEST(a_lack_of_memory_ends_a_renewal_silently)
{
    parts[1].has_begun = true;
    fail_at("job", 0);
    DOES(tick(), "");
    fail_at("add 0", KRC_E_NOMEM);
    DOES(tick(), "add 0");
    fail_at("add 1", KRC_E_NOMEM);
    DOES(tick(), "add 0; add 1");
}
END_TEST

/* ---- A classic group that has had members ---------------------------------------------------- */

START_TEST(only_a_consumer_that_commits_by_itself_from_outside_asks_for_past_members)
{
    DOES(tick(), "add 0; begin");
    config.auto_commit = true;
    client.cluster.member = &member;
    DOES(tick(), "add 0; begin");
    client.cluster.member = NULL;
    fail_at("coordinator", 0);
    DOES(tick(), "add 0; begin");
    fail_at("inquiry", 0);
    DOES(tick(), "add 0; begin");
    DOES(tick(), "add 0; describe; begin");
    const struct krc_describe_groups_request *body = inquiry->body;
    ck_assert(body->group_count == 1 && krc_bytes_compare(*body->groups, krc_bytes_of("g")) == 0);
    ck_assert(inquiry->coordinator != NULL && inquiry->resend == KRC_RESEND_NEVER);
    DOES(tick(), "add 0; begin");
}
END_TEST

static int describe(int32_t count, int16_t error_code, const char *type, const char *state)
{
    int16_t code = 0;
    struct krc_described_group group = {.error_code = error_code,
                                        .state = krc_bytes_of(state),
                                        .protocol_type = krc_bytes_of(type)};
    struct krc_describe_groups_response described = {.groups = &group, .group_count = count};
    int action = inquiry->take(inquiry, &(struct krc_response){.response = &described}, &code);
    ck_assert(code == error_code);
    return action;
}

START_TEST(only_an_empty_group_with_a_protocol_type_has_had_members)
{
    config.auto_commit = true;
    DOES(tick(), "add 0; describe; begin");
    RETURNS(describe(1, 0, "consumer", "Empty"), KRC_RESPONSE_FINAL, "note");
    RETURNS(describe(1, 0, "consumer", "Stable"), KRC_RESPONSE_FINAL, "");
    RETURNS(describe(1, 0, "", "Empty"), KRC_RESPONSE_FINAL, "");
    RETURNS(describe(0, 0, "consumer", "Empty"), KRC_RESPONSE_FINAL, "");
    RETURNS(describe(1, KRC_KAFKA_NOT_COORDINATOR, "consumer", "Empty"), KRC_RESPONSE_MOVED, "");
}
END_TEST

/* ---- At the end ------------------------------------------------------------------------------ */

START_TEST(the_end_renews_all_idle_offsets_once)
{
    answer_ms = now_ms + 10;
    DOES(krc_renew_idle_offsets(&handle), "add 0; add 1; begin; wait 10");
    ck_assert(m->sender == NULL);
    DOES(krc_renew_idle_offsets(&handle), "");
}
END_TEST

START_TEST(a_silent_coordinator_delays_a_stop_less_than_the_end_of_reading)
{
    static const char *const waits[] = {"add 0; add 1; begin; wait 1000",
                                        "add 0; add 1; begin; wait 5000",
                                        "add 0; add 1; begin; wait 300"};
    answer_ms = INT64_MAX;
    handle.unfinished = _i == 0;
    if (_i == 2)
        client.call_ends_ms = now_ms + 300;
    DOES(krc_renew_idle_offsets(&handle), waits[_i]);
    ck_assert(m->sender == NULL);
}
END_TEST

START_TEST(a_running_renewal_counts_against_the_same_deadline)
{
    DOES(krc_renewal_tick(&handle, now_ms), "add 0; begin");
    a->was_committed = true;
    answer_ms = now_ms + (_i == 0 ? 999 : 1000);
    DOES(krc_renew_idle_offsets(&handle), _i == 0 ? "wait 999; add 1; begin" : "wait 1000");
}
END_TEST

START_TEST(the_end_renews_nothing_if_it_must_not_or_cannot_wait)
{
    static struct krc_commit_job other;
    commits->has_committed = _i != 0;
    handle.is_embedded = _i == 1;
    m->sender = _i == 2 ? &other : NULL;
    DOES(krc_renew_idle_offsets(&handle), "");
    ck_assert(!a->was_committed);
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("commit: the rules of renewals", begin, end);
    tcase_add_test(tc, a_consumer_that_has_not_joined_renews_once_it_has_committed_or_read_all);
    tcase_add_test(tc, only_a_member_of_the_consumer_protocol_without_a_producer_renews);
    tcase_add_loop_test(tc, a_renewal_needs_a_group_and_no_offset_store, 0, 2);
    tcase_add_loop_test(tc, only_an_idle_partition_that_has_resumed_is_renewed, 0, 6);
    tcase_add_test(tc, each_hour_all_offsets_are_renewed);
    tcase_add_loop_test(tc, a_renewal_stays_due_while_another_commit_is_in_the_way, 0, 2);
    tcase_add_test(tc, a_lack_of_memory_ends_a_renewal_silently);
    tcase_add_test(tc, only_a_consumer_that_commits_by_itself_from_outside_asks_for_past_members);
    tcase_add_test(tc, only_an_empty_group_with_a_protocol_type_has_had_members);
    tcase_add_test(tc, the_end_renews_all_idle_offsets_once);
    tcase_add_loop_test(tc, a_silent_coordinator_delays_a_stop_less_than_the_end_of_reading, 0, 3);
    tcase_add_loop_test(tc, a_running_renewal_counts_against_the_same_deadline, 0, 2);
    tcase_add_loop_test(tc, the_end_renews_nothing_if_it_must_not_or_cannot_wait, 0, 3);
    return end_tests("commit: the rules of renewals", tc);
}
