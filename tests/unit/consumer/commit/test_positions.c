/*
 * When the positions that krc has chosen are stored, and what follows a failure.
 */
#include "consumer/source/cluster_source.h"
#include "tests/unit/consumer/bare.h"

enum { NOTHING = -1, INTERVAL_MS = 3000, FENCED_PAUSE_MS = 100 };

static struct krc_commits *const commits = &handle.commits;
static struct krc_commit_job *running;
static int64_t positions[COUNT(parts)] = {0, NOTHING, NOTHING};

FAKE_VALUE(int64_t, krc_loop_now_ms, now_ms)

FAKE(struct krc_choice, krc_committable, const struct krc_assigned_partition *assigned,
     enum krc_commit_scope scope)
{
    ck_assert(scope == KRC_COMMIT_POSITIONS);
    return (struct krc_choice){.mark.offset = positions[assigned->place.partition]};
}

FAKE(int, krc_commit_job_add, struct krc_commit_job *job, struct krc_chosen_offset offset,
     krc_error *why)
{
    ck_assert_msg(offset.needs_check, "it could replace another client's commit");
    KRC_TRY(step(why, "add %d", (int)offset.mark.offset));
    job->count++;
    return KRC_OK;
}

FAKE(int, krc_commit_job_run, krc *h, struct krc_commit_job *job, krc_error *why)
{
    ck_assert(job->caller_count == 0);
    krc_commit_job_drop(h, job);
    return step(why, "commit");
}

FAKE(int, krc_commit_job_begin, krc *h, struct krc_commit_job *job, krc_error *why)
{
    int rc = step(why, "begin");
    if (rc < 0)
        krc_commit_job_drop(h, job);
    else
        running = job;
    return rc;
}

FAKE(int, krc_await_commits, krc *h, krc_error *why)
{
    return step(why, "await");
}

FAKE(void, krc_cluster_source_continue, struct krc_source *source)
{
    step(NULL, "deliver");
}

FAKE(void, krc_keep_position, struct krc_assigned_partition *assigned)
{
    step(NULL, "keep %d", (int)assigned->place.partition);
}

static void begin(void)
{
    begin_bare();
    parts[0].next = &parts[1];
    parts[1].next = &parts[2];
    config.commit_interval_ms = INTERVAL_MS;
    krc_commit_timer_start(&handle);
    commits->timer.watch_ms = INT64_MAX;
}

static void end(void)
{
    ck_assert(running == NULL);
}

static void tick(void)
{
    commits->are_positions_due = true;
    krc_positions_tick(&handle);
}

/* Ends the commit in the background. */
static void answer(int rc)
{
    ck_assert(running->caller_count == 1);
    running->callers->done(running->callers->arg, &(krc_error){.code = rc, .message = "the cause"});
    krc_commit_job_drop(&handle, running);
    running = NULL;
}

static void expect_retry(int64_t after_ms)
{
    const struct krc_commit_timer *timer = &commits->timer;
    if (after_ms == NOTHING)
        ck_assert(commits->positions_retry_ms == 0 && !timer->is_watching);
    else
        ck_assert(commits->positions_retry_ms == now_ms + after_ms && timer->is_watching &&
                  timer->watch_ms == now_ms + after_ms);
}

/* ---- In polls -------------------------------------------------------------------------------- */

START_TEST(the_first_batch_waits_until_its_start_is_stored)
{
    positions[1] = 7;
    a->chosen.start = KRC_START_DUE;
    commits->positions_retry_ms = now_ms;
    DOES(tick(), "add 0; add 7; begin");
    ck_assert(!commits->are_positions_due);
    ck_assert(a->chosen.start == KRC_START_STORING && parts[1].chosen.start == KRC_START_FREE);
    parts[2].chosen.start = KRC_START_DUE; /* it is not in this commit */
    DOES(answer(KRC_OK), "deliver");
    ck_assert(a->chosen.start == KRC_START_TRIED && parts[2].chosen.start == KRC_START_DUE);
    expect_retry(NOTHING);
}
END_TEST

START_TEST(a_partition_without_a_position_or_under_revocation_does_not_wait)
{
    a->chosen.start = KRC_START_DUE;
    if (_i == 0)
        positions[0] = NOTHING;
    else
        a->revocation = KRC_REVOKE_REPORTED;
    DOES(tick(), "deliver");
    expect_retry(NOTHING);
}
END_TEST

START_TEST(a_position_behind_an_untold_loss_stays_due)
{
    positions[0] = NOTHING;
    a->has_untold_loss = true;
    DOES(tick(), "");
    ck_assert(commits->are_positions_due);
}
END_TEST

START_TEST(positions_wait_for_other_commits_and_their_callbacks)
{
    static struct krc_commit_job other;
    commits->machine = (struct krc_commit_machine){.writer = &other};
    DOES(tick(), "");
    commits->machine = (struct krc_commit_machine){.reporting = &other};
    DOES(tick(), "");
    ck_assert(commits->are_positions_due);
}
END_TEST

START_TEST(without_a_cluster_a_poll_commits_by_itself)
{
    use_store();
    handle.client = NULL;
    a->chosen.start = KRC_START_DUE;
    DOES(tick(), "add 0; commit; deliver");
}
END_TEST

START_TEST(partition_counts_are_recorded_even_without_a_position)
{
    use_store();
    positions[0] = NOTHING;
    handle.has_counts_to_record = true;
    DOES(tick(), "commit");
}
END_TEST

/* ---- Failures -------------------------------------------------------------------------------- */

START_TEST(a_fenced_member_keeps_waiting_and_soon_tries_again)
{
    join_group();
    a->chosen.start = KRC_START_DUE;
    DOES(tick(), "add 0; begin");
    DOES(answer(KRC_E_FENCED), "");
    expect_retry(FENCED_PAUSE_MS);
    DOES(tick(), "add 0; begin");
    DOES(answer(KRC_E_REFUSED), "deliver; note");
}
END_TEST

START_TEST(any_other_failure_delivers_and_is_retried_if_it_is_temporary)
{
    static const struct {
        int code, retry_ms;
        const char *steps;
    } cases[] = {{KRC_E_TIMEOUT, INTERVAL_MS, "deliver; note"},
                 {KRC_E_INTERRUPTED, INTERVAL_MS, "deliver"},
                 {KRC_E_REFUSED, NOTHING, "deliver; note"},
                 {KRC_E_MISMATCH, NOTHING, "deliver; note"},
                 {KRC_E_FENCED, NOTHING, "deliver; note"}};
    a->chosen.start = KRC_START_DUE;
    DOES(tick(), "add 0; begin");
    DOES(answer(cases[_i].code), cases[_i].steps);
    expect_retry(cases[_i].retry_ms);
}
END_TEST

START_TEST(a_commit_that_cannot_begin_counts_as_failed)
{
    positions[1] = 7;
    a->chosen.start = KRC_START_DUE;
    fail_at(_i == 0 ? "add 7" : "begin", KRC_E_NOMEM);
    DOES(tick(), _i == 0 ? "add 0; add 7; deliver; note" : "add 0; add 7; begin; deliver; note");
    expect_retry(INTERVAL_MS);
}
END_TEST

START_TEST(unsaved_work_gets_no_retry_and_no_second_message)
{
    handle.reader.unsaved = KRC_FLUSH_FAILED;
    fail_at("begin", KRC_E_IO);
    DOES(tick(), "add 0; begin");
    expect_retry(NOTHING);
}
END_TEST

/* ---- Calls that wait ------------------------------------------------------------------------- */

START_TEST(a_call_stores_positions_after_earlier_commits)
{
    client.call_ends_ms = INT64_MAX;
    DOES(krc_store_positions(&handle), "await; add 0; commit");
    ck_assert(client.call_ends_ms == INT64_MAX);
    handle.close_asked = true;
    fail_at("await", KRC_E_TIMEOUT);
    DOES(krc_store_positions(&handle), "await; note");
    ck_assert(client.call_ends_ms == now_ms + 5000);
}
END_TEST

START_TEST(a_call_waits_only_if_there_is_a_position_or_a_count_that_is_due)
{
    positions[0] = NOTHING;
    commits->are_positions_due = true;
    DOES(krc_store_positions(&handle), "");
    handle.has_counts_to_record = true;
    DOES(krc_store_positions(&handle), "await; commit");
    DOES(krc_store_positions(&handle), "");
}
END_TEST

START_TEST(a_call_stores_nothing_with_manual_commits_or_if_it_cannot_wait)
{
    config.commits_manually = true;
    DOES(krc_store_positions(&handle), "");
    config.commits_manually = false;
    handle.is_embedded = true;
    DOES(krc_store_positions(&handle), "");
    use_store();
    DOES(krc_store_positions(&handle), "await; add 0; commit");
}
END_TEST

/* ---- Markers after the last commit ----------------------------------------------------------- */

START_TEST(markers_are_passed_only_if_all_work_before_them_is_committed)
{
    static struct krc_delivery delivery;
    krc_assigned_changed(a);
    krc_assigned_changed(&parts[1]);
    parts[1].tracker.offsets.position = 1;
    DOES(krc_keep_passed_offsets(&handle), "");
    parts[1].work.committed = a->work.committed = a->tracker.offsets.position = 0;
    DOES(krc_keep_passed_offsets(&handle), "keep 1");
    parts[1].work.current = &delivery;
    DOES(krc_keep_passed_offsets(&handle), "");
    parts[1].work.current = NULL;
    parts[1].finishes++;
    DOES(krc_keep_passed_offsets(&handle), "");
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("commit: chosen positions", begin, end);
    tcase_add_test(tc, the_first_batch_waits_until_its_start_is_stored);
    tcase_add_loop_test(tc, a_partition_without_a_position_or_under_revocation_does_not_wait, 0, 2);
    tcase_add_test(tc, a_position_behind_an_untold_loss_stays_due);
    tcase_add_test(tc, positions_wait_for_other_commits_and_their_callbacks);
    tcase_add_test(tc, without_a_cluster_a_poll_commits_by_itself);
    tcase_add_test(tc, partition_counts_are_recorded_even_without_a_position);
    tcase_add_test(tc, a_fenced_member_keeps_waiting_and_soon_tries_again);
    tcase_add_loop_test(tc, any_other_failure_delivers_and_is_retried_if_it_is_temporary, 0, 5);
    tcase_add_loop_test(tc, a_commit_that_cannot_begin_counts_as_failed, 0, 2);
    tcase_add_test(tc, unsaved_work_gets_no_retry_and_no_second_message);
    tcase_add_test(tc, a_call_stores_positions_after_earlier_commits);
    tcase_add_test(tc, a_call_waits_only_if_there_is_a_position_or_a_count_that_is_due);
    tcase_add_test(tc, a_call_stores_nothing_with_manual_commits_or_if_it_cannot_wait);
    tcase_add_test(tc, markers_are_passed_only_if_all_work_before_them_is_committed);
    return end_tests("commit: chosen positions", tc);
}
