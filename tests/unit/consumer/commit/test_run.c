/*
 * The order in which commits begin, wait, end and call back, with a fake writer, sender and mirror.
 */
#include "consumer/driver/keeper.h"
#include "tests/unit/consumer/bare.h"

static struct krc_commit_machine *const m = &handle.commits.machine;
static size_t chosen = 1;
static bool is_written, is_answered, is_seeking, is_in_transaction;
static int64_t copy_due_ms = INT64_MAX;
static krc_error result;     /* of the last callback */
static void (*inside)(void); /* what the next callback does */

FAKE_VALUE(int64_t, krc_loop_now_ms, now_ms)

FAKE(void *, calloc, size_t count, size_t size)
{
    return fails("calloc") ? NULL : __real_calloc(count, size);
}

FAKE(void *, realloc, void *old, size_t size)
{
    return fails("realloc") ? NULL : __real_realloc(old, size);
}

FAKE(void, krc_wake_embedded, krc *h)
{
}

FAKE(int, krc_choose_offsets, krc *h, struct krc_commit_job *job, krc_error *why)
{
    ck_assert(!krc_is_named(job->scope) && !krc_is_upkeep(job->scope));
    job->count = chosen;
    return KRC_OK;
}

FAKE(int, krc_locate_seeks, krc *h, krc_error *why)
{
    return fails("locate") ? krc_fail(why, failing_code, "no target") : !is_seeking;
}

FAKE(int, krc_await_seeks, krc *h, krc_error *why)
{
    if (is_seeking)
        KRC_TRY(step(why, "await seeks"));
    is_seeking &= h->is_embedded;
    return !is_seeking;
}

FAKE(int, krc_write_begin, krc *h, struct krc_commit_job *job, enum krc_commit_manner manner)
{
    krc_commit_job_step(m, job, KRC_JOB_ON_WRITE);
    is_written = manner == KRC_IN_THIS_CALL;
    return step(&job->result, is_written ? "write" : "start worker");
}

FAKE(bool, krc_write_is_over, const struct krc_commit_job *job)
{
    return job->state == KRC_JOB_WRITING && is_written;
}

FAKE(int, krc_write_end, krc *h, struct krc_commit_job *job)
{
    return step(&job->result, "written");
}

FAKE(int, krc_send_begin, krc *h, struct krc_commit_job *job)
{
    krc_commit_job_step(m, job, KRC_JOB_ON_SEND);
    job->send = (void *)job;
    is_answered = false;
    return step(&job->result, "send");
}

FAKE(bool, krc_send_is_over, const struct krc_commit_job *job)
{
    return job->state == KRC_JOB_SENDING && is_answered;
}

FAKE(int, krc_send_advance, krc *h, struct krc_commit_job *job)
{
    if (is_answered)
        KRC_TRY(step(&job->result, "answer"));
    return is_answered;
}

FAKE(void, krc_send_free, struct krc_commit_job *job)
{
    job->send = NULL;
}

FAKE(int, krc_client_finish, struct krc_client *c, int64_t deadline_ms, const char *what,
     krc_error *why)
{
    is_answered = true;
    return step(why, "wait");
}

FAKE(bool, krc_store_in_transaction, const struct krc_store *store)
{
    return is_in_transaction;
}

FAKE(int, krc_mirror_prepare, krc *h, krc_error *why)
{
    h->commits.mirror = (void *)h;
    return KRC_OK;
}

FAKE(void, krc_mirror_stored, krc *h, const struct krc_commit_job *job)
{
    ck_assert(h->commits.mirror != NULL);
    copy_due_ms = 0;
}

FAKE(int, krc_mirror_read_back, krc *h, krc_error *why)
{
    return step(why, "read back");
}

FAKE(int64_t, krc_mirror_due_ms, const krc *h)
{
    ck_assert(h->commits.mirror != NULL);
    return copy_due_ms;
}

FAKE(int, krc_mirror_choose, krc *h, struct krc_commit_job *job, krc_error *why)
{
    job->count = chosen;
    copy_due_ms = INT64_MAX;
    return step(why, "copy");
}

FAKE(void, krc_mirror_sent, krc *h, const struct krc_commit_job *job)
{
    step(NULL, job->result.code == KRC_OK ? "copied" : "not copied");
}

FAKE(void, krc_mirror_free, krc *h)
{
    h->commits.mirror = NULL;
}

static void called_back(void *arg, const krc_error *why)
{
    void (*action)(void) = inside;
    (void)arg;
    ck_assert(handle.in_callback);
    step(NULL, why->code == KRC_OK ? "done" : "failed");
    result = *why;
    inside = NULL;
    if (action != NULL)
        action();
}

static int commit(void)
{
    return krc_commit(&handle, &error);
}

static int commit_async(void)
{
    return krc_commit_async(&handle, called_back, NULL, &error);
}

static int commit_timed(void)
{
    return krc_commit_begin(&handle, KRC_COMMIT_ACKNOWLEDGED, NULL, NULL, &error);
}

static void advance(void)
{
    krc_commits_advance(&handle);
}

static void queue_for_seek(void)
{
    is_seeking = true;
    RETURNS(commit_async(), KRC_OK, "");
}

static void use_mirror(void)
{
    use_store();
    config.group_commit = true;
    RETURNS(commit(), KRC_OK, "write; written; read back; copy; send; wait; answer; copied");
}

static void end(void)
{
    ck_assert(!krc_is_committing(&handle) && m->waiters == 0);
}

/* ---- One commit ------------------------------------------------------------------------------ */

START_TEST(a_commit_waits_for_the_group)
{
    RETURNS(commit(), KRC_OK, "send; wait; answer");
    fail_at("send", KRC_E_FENCED);
    RETURNS(commit(), KRC_E_FENCED, "send");
    fail_at("wait", KRC_E_TIMEOUT);
    RETURNS(commit(), KRC_E_TIMEOUT, "send; wait");
    RETURNS(krc_commit_now(&handle, KRC_COMMIT_NAMED, &error), KRC_OK, "send; wait; answer");
    use_store();
    RETURNS(commit(), KRC_OK, "write; written");
    ck_assert(stats.values[KRC_STAT_GROUP_COMMITS] == 1 &&
              stats.values[KRC_STAT_GROUP_FAILURES] == 2);
}
END_TEST

START_TEST(a_commit_needs_memory_and_a_destination_that_it_can_use)
{
    fail_at("calloc", 0);
    RETURNS(commit(), KRC_E_NOMEM, "");
    fail_at("realloc", 0);
    RETURNS(commit_async(), KRC_E_NOMEM, "");
    handle.is_embedded = true;
    RETURNS(commit(), KRC_E_STATE, "");
    handle.is_embedded = false;
    config.group_id[0] = '\0';
    is_seeking = true;
    RETURNS(commit(), KRC_E_STATE, "");
    RETURNS(commit_async(), KRC_E_STATE, "");
    use_store();
    handle.is_attached = true;
    RETURNS(commit_async(), KRC_E_STATE, "");
    handle.is_attached = false;
    handle.client = NULL;
    RETURNS(commit_async(), KRC_E_STATE, "");
}
END_TEST

START_TEST(a_failed_seek_prevents_only_a_commit_to_an_attached_database)
{
    use_store();
    is_seeking = true;
    fail_at("await", KRC_E_TIMEOUT);
    RETURNS(commit(), KRC_E_TIMEOUT, "await seeks; write; written");
    handle.is_attached = true;
    fail_at("await", KRC_E_TIMEOUT);
    RETURNS(commit(), KRC_E_TIMEOUT, "await seeks");
    handle.is_embedded = true;
    RETURNS(commit(), KRC_OK, "await seeks; write; written");
}
END_TEST

static const char *refusal_after(int code, int64_t took_ms)
{
    handle.pace.polled_ms = now_ms - took_ms;
    fail_at("send", code);
    RETURNS(commit_timed(), code, "send");
    return error.message;
}

START_TEST(a_fence_names_the_limit_that_a_batch_has_exceeded)
{
    static struct krc_keeper keeper;
    config.session_timeout_ms = 100;
    config.max_poll_interval_ms = 200;
    handle.pace.handed.records = 1;
    SAYS(refusal_after(KRC_E_FENCED, 200), "send has failed");
    join_group();
    SAYS(refusal_after(KRC_E_REFUSED, 200), "send has failed");
    SAYS(refusal_after(KRC_E_FENCED, 99), "send has failed");
    SAYS(refusal_after(KRC_E_FENCED, 100), "session.timeout.ms");
    client.keeper = &keeper;
    SAYS(refusal_after(KRC_E_FENCED, 199), "send has failed");
    SAYS(refusal_after(KRC_E_FENCED, 200), "max.poll.interval.ms");
    handle.pace.handed.records = 0;
    SAYS(refusal_after(KRC_E_FENCED, 200), "send has failed");
}
END_TEST

START_TEST(a_fence_names_the_cure_for_a_slow_record)
{
    static const struct krc_reader_hooks hooks;
    handle.reader.hooks = &hooks;
    config.session_timeout_ms = 100;
    config.max_poll_interval_ms = 200;
    handle.pace.handed.records = 1;
    join_group();
    SAYS(refusal_after(KRC_E_FENCED, 199), "a record took 199 ms: set heartbeat.thread=true");
    SAYS(refusal_after(KRC_E_FENCED, 200), "a record took 200 ms: raise max.poll.interval.ms");
    krc_pace_flushed(&handle.pace, 150);
    SAYS(refusal_after(KRC_E_FENCED, 160), "a flush took 150 ms: set heartbeat.thread=true");
}
END_TEST

START_TEST(a_poll_ends_a_commit_that_has_a_result)
{
    if (_i == 1)
        use_store();
    RETURNS(commit_async(), KRC_OK, _i == 1 ? "start worker" : "send");
    DOES(advance(), "");
    ck_assert(!krc_commit_has_result(&handle));
    is_written = is_answered = true;
    ck_assert(krc_commit_has_result(&handle));
    pass_time(TIMEOUT_MS);
    DOES(advance(), _i == 1 ? "written; done" : "answer; done");
    ck_assert(!krc_commit_has_result(&handle) && !handle.in_callback);
}
END_TEST

START_TEST(a_silent_coordinator_has_a_deadline)
{
    RETURNS(commit_async(), KRC_OK, "send");
    DOES(advance(), "");
    pass_time(TIMEOUT_MS - 1);
    DOES(advance(), "");
    pass_time(1);
    DOES(advance(), "note; failed");
    ck_assert(result.code == KRC_E_TIMEOUT);
}
END_TEST

START_TEST(a_failed_write_is_reported_once)
{
    use_store();
    RETURNS(commit_timed(), KRC_OK, "start worker");
    DOES(krc_commits_join_writer(&handle), "written");
    fail_at("written", KRC_E_IO);
    RETURNS(commit_timed(), KRC_OK, "start worker");
    DOES(krc_commits_join_writer(&handle), "written; note");
    fail_at("written", KRC_E_IO);
    RETURNS(commit_async(), KRC_OK, "start worker");
    RETURNS(krc_await_commits(&handle, &error), KRC_OK, "written");
    ck_assert(krc_commit_has_result(&handle));
    DOES(advance(), "failed");
}
END_TEST

START_TEST(an_empty_commit_needs_no_worker)
{
    use_store();
    chosen = 0;
    RETURNS(commit_timed(), KRC_OK, "write");
    RETURNS(commit_async(), KRC_OK, "write");
    DOES(advance(), "written; done");
}
END_TEST

/* ---- The queue and the callbacks ------------------------------------------------------------- */

START_TEST(a_queued_commit_is_fenced_by_a_loss_of_partitions)
{
    RETURNS(commit_async(), KRC_OK, "send");
    RETURNS(commit_async(), KRC_OK, "");
    fail_at("locate", KRC_E_IO); /* which a call that joins the queue does not try */
    RETURNS(commit_async(), KRC_OK, "");
    fail_at(NULL, 0);
    DOES(advance(), "");
    join_group();
    is_answered = true;
    pass_time(TIMEOUT_MS);
    DOES(advance(), "answer; done; send");
    RETURNS(commit_async(), KRC_OK, "");
    member.losses++;
    is_answered = true;
    DOES(advance(), "answer; done; done");
    DOES(advance(), "failed");
    ck_assert(result.code == KRC_E_FENCED);
}
END_TEST

START_TEST(a_queued_commit_waits_for_a_seek_until_its_deadline)
{
    queue_for_seek();
    pass_time(TIMEOUT_MS - 1);
    DOES(advance(), "");
    ck_assert(m->queued != NULL);
    pass_time(1);
    DOES(advance(), "");
    DOES(advance(), "failed");
    ck_assert(result.code == KRC_E_TIMEOUT);
    queue_for_seek();
    fail_at("send", KRC_E_FENCED);
    RETURNS(krc_await_commits(&handle, &error), KRC_OK, "await seeks; send; failed");
    is_seeking = true;
    RETURNS(krc_await_commits(&handle, &error), KRC_OK, "");
}
END_TEST

START_TEST(only_a_wait_that_is_cut_short_is_the_waiters_error)
{
    int code = _i == 0 ? KRC_E_TIMEOUT : KRC_E_INTERRUPTED;
    RETURNS(commit_timed(), KRC_OK, "send");
    RETURNS(commit_async(), KRC_OK, "");
    fail_at("wait", code);
    RETURNS(krc_await_commits(&handle, &error), code, "wait");
    fail_at("answer", KRC_E_REFUSED);
    RETURNS(krc_await_commits(&handle, &error), KRC_OK, "send; wait; answer; failed");
}
END_TEST

START_TEST(closing_writes_a_queued_commit_without_waiting_for_seeks)
{
    use_store();
    queue_for_seek();
    bool *cannot_wait = _i == 0 ? &handle.is_embedded : &handle.in_callback;
    *cannot_wait = true;
    DOES(krc_commits_flush_store(&handle), "");
    *cannot_wait = false;
    handle.close_asked = true;
    DOES(advance(), "");
    DOES(krc_commits_flush_store(&handle), "write; written");
    DOES(advance(), "");
    DOES(krc_commits_close(&handle), "");
}
END_TEST

START_TEST(closing_abandons_commits_to_the_group)
{
    RETURNS(commit_timed(), KRC_OK, "send");
    RETURNS(commit_async(), KRC_OK, "");
    handle.is_embedded = true;
    RETURNS(krc_await_commits(&handle, &error), KRC_OK, "");
    DOES(krc_commits_close(&handle), "");
}
END_TEST

static void commit_again(void)
{
    step(NULL, commit_async() == KRC_OK ? "accepted" : "refused");
}

START_TEST(a_callback_may_commit_or_poll)
{
    use_store();
    handle.alone = (void *)&handle;
    RETURNS(commit_async(), KRC_OK, "start worker");
    handle.client = NULL;
    RETURNS(krc_commit_async(&handle, NULL, NULL, &error), KRC_OK, "written; write; written");
    inside = commit_again;
    DOES(advance(), "done; write; written; accepted");
    RETURNS(commit_async(), KRC_OK, "write; written");
    inside = advance;
    DOES(advance(), "done; done");
}
END_TEST

START_TEST(a_waiting_call_also_runs_the_commit_of_a_callback)
{
    RETURNS(commit_async(), KRC_OK, "send");
    inside = commit_again;
    RETURNS(krc_await_commits(&handle, &error), KRC_OK,
            "wait; answer; done; accepted; send; wait; answer; done");
    use_mirror();
    RETURNS(commit_async(), KRC_OK, "start worker");
    inside = commit_again;
    RETURNS(krc_await_commits(&handle, &error), KRC_OK,
            "written; done; accepted; write; written; done");
}
END_TEST

/* ---- Positions and renewals ------------------------------------------------------------------ */

static void begin_upkeep(enum krc_commit_scope scope, enum krc_commit_state state)
{
    struct krc_commit_job *job;
    RETURNS(krc_commit_job_new(&handle, scope, NULL, NULL, &job, &error), KRC_OK, "");
    job->count = 1;
    RETURNS(krc_commit_job_begin(&handle, job, &error), KRC_OK, "send");
    job->state = state;
}

START_TEST(upkeep_fails_quietly_and_a_renewal_is_not_counted)
{
    begin_upkeep(_i == 0 ? KRC_COMMIT_RENEWAL : KRC_COMMIT_POSITIONS, KRC_JOB_SENDING);
    is_answered = true;
    fail_at("answer", KRC_E_REFUSED);
    DOES(advance(), "answer");
    ck_assert(stats.values[KRC_STAT_GROUP_FAILURES] == _i && !handle.commits.has_committed);
}
END_TEST

START_TEST(the_first_commit_makes_a_renewal_due)
{
    RETURNS(commit(), KRC_OK, "send; wait; answer");
    ck_assert(handle.commits.has_committed && handle.commits.is_renewal_due);
    handle.commits.is_renewal_due = false;
    RETURNS(commit(), KRC_OK, "send; wait; answer");
    ck_assert(!handle.commits.is_renewal_due);
}
END_TEST

START_TEST(only_upkeep_is_postponed_and_then_it_is_due_again)
{
    DOES(krc_postpone_upkeep(&handle), "");
    begin_upkeep(_i == 0 ? KRC_COMMIT_RENEWAL : KRC_COMMIT_POSITIONS, KRC_JOB_SENDING);
    DOES(krc_postpone_upkeep(&handle), "");
    ck_assert(m->sender == NULL && handle.commits.is_renewal_due == (_i == 0) &&
              handle.commits.are_positions_due == (_i == 1));
    RETURNS(commit_timed(), KRC_OK, "send");
    DOES(krc_postpone_upkeep(&handle), "");
    RETURNS(krc_await_commits(&handle, &error), KRC_OK, "wait; answer");
}
END_TEST

START_TEST(nobody_waits_for_a_renewal_that_has_sent_nothing)
{
    begin_upkeep(KRC_COMMIT_RENEWAL, KRC_JOB_CHECKING);
    RETURNS(krc_await_commits(&handle, &error), KRC_OK, "");
    ck_assert(handle.commits.is_renewal_due);
    begin_upkeep(KRC_COMMIT_RENEWAL, KRC_JOB_SENDING);
    RETURNS(krc_await_commits(&handle, &error), KRC_OK, "wait; answer");
    begin_upkeep(KRC_COMMIT_POSITIONS, KRC_JOB_CHECKING);
    RETURNS(krc_await_commits(&handle, &error), KRC_OK, "wait; answer");
}
END_TEST

START_TEST(upkeep_is_awaited_once_it_is_sent_and_where_that_is_possible)
{
    bool *cannot_wait = _i == 0 ? &handle.is_embedded : &handle.in_callback;
    RETURNS(krc_await_upkeep(&handle, &error), KRC_OK, "");
    begin_upkeep(KRC_COMMIT_POSITIONS, KRC_JOB_CHECKING);
    RETURNS(krc_await_upkeep(&handle, &error), KRC_OK, "");
    m->sender->state = KRC_JOB_SENDING;
    *cannot_wait = true;
    RETURNS(krc_await_upkeep(&handle, &error), KRC_OK, "");
    *cannot_wait = false;
    RETURNS(krc_await_upkeep(&handle, &error), KRC_OK, "wait; answer");
    RETURNS(commit_timed(), KRC_OK, "send");
    RETURNS(krc_await_upkeep(&handle, &error), KRC_OK, "");
    DOES(krc_commits_close(&handle), "");
}
END_TEST

/* ---- Copies to the group --------------------------------------------------------------------- */

START_TEST(a_copy_is_sent_when_it_is_due)
{
    use_mirror();
    fail_at("written", KRC_E_IO);
    RETURNS(commit(), KRC_E_IO, "write; written");
    DOES(krc_copy_to_group(&handle), "read back");
    copy_due_ms = now_ms + 1;
    DOES(advance(), "");
    pass_time(1);
    fail_at("calloc", 0);
    DOES(advance(), "note");
    RETURNS(krc_commits_follow_store(&handle, &error), KRC_OK, "read back; copy; send");
    is_answered = true;
    fail_at("answer", KRC_E_REFUSED);
    DOES(advance(), "answer; not copied");
}
END_TEST

START_TEST(a_failed_copy_does_not_fail_the_commit)
{
    use_mirror();
    fail_at("copy", KRC_E_NOMEM);
    RETURNS(commit(), KRC_OK, "write; written; read back; copy; not copied");
    fail_at("send", KRC_E_FENCED);
    RETURNS(commit(), KRC_OK, "write; written; read back; copy; send; not copied");
    chosen = 0;
    RETURNS(commit(), KRC_OK, "write; written; read back; copy; copied");
}
END_TEST

START_TEST(no_transaction_waits_for_a_copy)
{
    use_mirror();
    is_in_transaction = true;
    RETURNS(commit(), KRC_OK, "write; written; copy; send");
    RETURNS(commit(), KRC_OK, "write; written");
    is_in_transaction = false;
    fail_at("wait", KRC_E_TIMEOUT);
    RETURNS(commit(), KRC_OK, "write; written; read back; wait; not copied");
    is_in_transaction = true;
    RETURNS(commit(), KRC_OK, "write; written; copy; send");
    is_in_transaction = false;
    RETURNS(commit(), KRC_OK,
            "write; written; read back; wait; answer; copied; copy; send; wait; answer; copied");
    is_in_transaction = true;
    copy_due_ms = 0;
    client.call_ends_ms = INT64_MAX;
    DOES(krc_commits_close(&handle), "copy; send");
    is_answered = true;
    RETURNS(krc_commits_linger(&handle), false, "");
}
END_TEST

START_TEST(an_embedded_consumer_lingers_five_seconds_for_its_last_copy)
{
    use_mirror();
    handle.is_embedded = true;
    RETURNS(commit(), KRC_OK, "write; written; read back; copy; send");
    client.call_ends_ms = INT64_MAX;
    DOES(krc_commits_close(&handle), "read back");
    pass_time(4999);
    RETURNS(krc_commits_linger(&handle), true, "");
    is_answered = _i == 1;
    pass_time(!is_answered);
    RETURNS(krc_commits_linger(&handle), false, is_answered ? "answer; copied" : "");
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("commit: running", begin_bare, end);
    tcase_add_test(tc, a_commit_waits_for_the_group);
    tcase_add_test(tc, a_commit_needs_memory_and_a_destination_that_it_can_use);
    tcase_add_test(tc, a_failed_seek_prevents_only_a_commit_to_an_attached_database);
    tcase_add_test(tc, a_fence_names_the_limit_that_a_batch_has_exceeded);
    tcase_add_test(tc, a_fence_names_the_cure_for_a_slow_record);
    tcase_add_loop_test(tc, a_poll_ends_a_commit_that_has_a_result, 0, 2);
    tcase_add_test(tc, a_silent_coordinator_has_a_deadline);
    tcase_add_test(tc, a_failed_write_is_reported_once);
    tcase_add_test(tc, an_empty_commit_needs_no_worker);
    tcase_add_test(tc, a_queued_commit_is_fenced_by_a_loss_of_partitions);
    tcase_add_test(tc, a_queued_commit_waits_for_a_seek_until_its_deadline);
    tcase_add_loop_test(tc, only_a_wait_that_is_cut_short_is_the_waiters_error, 0, 2);
    tcase_add_loop_test(tc, closing_writes_a_queued_commit_without_waiting_for_seeks, 0, 2);
    tcase_add_test(tc, closing_abandons_commits_to_the_group);
    tcase_add_test(tc, a_callback_may_commit_or_poll);
    tcase_add_test(tc, a_waiting_call_also_runs_the_commit_of_a_callback);
    tcase_add_loop_test(tc, upkeep_fails_quietly_and_a_renewal_is_not_counted, 0, 2);
    tcase_add_test(tc, the_first_commit_makes_a_renewal_due);
    tcase_add_loop_test(tc, only_upkeep_is_postponed_and_then_it_is_due_again, 0, 2);
    tcase_add_test(tc, nobody_waits_for_a_renewal_that_has_sent_nothing);
    tcase_add_loop_test(tc, upkeep_is_awaited_once_it_is_sent_and_where_that_is_possible, 0, 2);
    tcase_add_test(tc, a_copy_is_sent_when_it_is_due);
    tcase_add_test(tc, a_failed_copy_does_not_fail_the_commit);
    tcase_add_test(tc, no_transaction_waits_for_a_copy);
    tcase_add_loop_test(tc, an_embedded_consumer_lingers_five_seconds_for_its_last_copy, 0, 2);
    return end_tests("commit: running", tc);
}
