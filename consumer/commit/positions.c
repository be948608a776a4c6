/*
 * Stores the positions that krc has chosen (consumer/late_start.c), whether or not the application
 * commits: a start that the next run would choose differently, the start of an idle partition, and the
 * step over offsets that are lost or have no records.  These commits include no later work, and never replace another client's.
 */
#include "consumer/commit/private.h"

static bool has_position(const struct krc_assigned_partition *assigned)
{
    return krc_committable(assigned, KRC_COMMIT_POSITIONS).mark.offset >= 0;
}

/* A position behind an untold loss stays due.  A revocation commits the position by itself. */
static int choose_positions(krc *handle, struct krc_commit_job *job, krc_error *error)
{
    handle->commits.are_positions_due = false;
    handle->commits.positions_retry_ms = 0;
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next) {
        struct krc_choice choice = krc_committable(a, KRC_COMMIT_POSITIONS);
        struct krc_chosen_offset chosen = {.assigned = a, .mark = choice.mark, .needs_check = true};
        handle->commits.are_positions_due |= a->has_untold_loss;
        if (choice.mark.offset < 0 || a->revocation != KRC_REVOKE_NONE) {
            krc_release_start(a);
            continue;
        }
        if (a->chosen.start == KRC_START_DUE)
            a->chosen.start = KRC_START_STORING;
        KRC_TRY(krc_commit_job_add(job, chosen, error));
    }
    return KRC_OK;
}

static void retry_after(krc *handle, int64_t pause_ms)
{
    struct krc_commit_timer *timer = &handle->commits.timer;
    handle->commits.positions_retry_ms = krc_loop_now_ms() + pause_ms;
    timer->watch_ms = krc_sooner(timer->watch_ms, handle->commits.positions_retry_ms);
    timer->is_watching = true;
}

/*
 * A rebalance may fence a commit in any healthy group, and then the remaining partitions keep waiting.
 * After any other failure they are read, because records must not depend on a commit that may never work.
 */
static void end_attempt(void *arg, const krc_error *result)
{
    enum { FENCED_PAUSE_MS = 100 };
    krc *handle = arg;
    int rc = result->code;
    bool is_fenced = rc == KRC_E_FENCED && krc_member_of(handle) != NULL;
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        if (a->chosen.start == KRC_START_STORING && !is_fenced)
            krc_release_start(a);
    if (rc >= 0 || handle->reader.unsaved != KRC_NOTHING_UNSAVED)
        return;
    if (is_fenced || (rc != KRC_E_REFUSED && rc != KRC_E_MISMATCH && rc != KRC_E_FENCED))
        retry_after(handle, is_fenced ? FENCED_PAUSE_MS : handle->config->commit_interval_ms);
    if (!is_fenced && rc != KRC_E_INTERRUPTED)
        krc_note_kind(handle, KRC_KIND_COMMIT_FAILED, "", result->message);
}

/* Returns 1 if the commit continues in the background, and otherwise its result. */
static int commit_positions(krc *handle, enum krc_commit_manner manner, krc_error *error)
{
    struct krc_commit_job *job;
    KRC_TRY(krc_commit_job_new(handle, KRC_COMMIT_POSITIONS, NULL, NULL, &job, error));
    int rc = choose_positions(handle, job, error);
    bool waits = manner == KRC_IN_THIS_CALL || job->count == 0;
    if (rc >= 0 && !waits)
        rc = krc_commit_job_add_caller(job, end_attempt, handle, error);
    if (rc < 0 || (job->count == 0 && !handle->has_counts_to_record)) {
        krc_commit_job_drop(handle, job);
        return rc;
    }
    if (waits)
        return krc_commit_job_run(handle, job, error);
    KRC_TRY(krc_commit_job_begin(handle, job, error));
    return 1;
}

static void attempt(krc *handle, enum krc_commit_manner manner)
{
    krc_error error;
    error.code = commit_positions(handle, manner, &error);
    if (error.code != 1)
        end_attempt(handle, &error);
}

/* A program that commits after each batch never passes the markers and aborted records that arrive later. */
void krc_keep_passed_offsets(krc *handle)
{
    for (struct krc_assigned_partition *a = handle->changed; a != NULL; a = a->next_changed) {
        const struct krc_work *work = &a->work;
        int64_t committed = krc_work_committed_offset(work);
        if (work->current == NULL && committed >= 0 && !krc_has_uncommitted_work(a) &&
            work->offsets->position > committed)
            krc_keep_position(a);
    }
}

void krc_positions_tick(krc *handle)
{
    if (krc_commit_may_begin(handle) && krc_machine_of(handle)->reporting == NULL)
        attempt(handle, handle->client != NULL ? KRC_IN_BACKGROUND : KRC_IN_THIS_CALL);
}

void krc_store_positions(krc *handle)
{
    krc_error error;
    bool is_due = handle->commits.are_positions_due && handle->has_counts_to_record;
    if (!krc_commits_at(handle, KRC_AT_LOSS) || (handle->is_embedded && handle->store == NULL))
        return;
    for (const struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        is_due = is_due || has_position(a);
    if (!is_due)
        return;
    if (handle->close_asked)
        krc_limit_closing(handle);
    if ((error.code = krc_await_commits(handle, &error)) < 0)
        end_attempt(handle, &error);
    else
        attempt(handle, KRC_IN_THIS_CALL);
}
