/* Commits at intervals the offsets that the application has set with krc_stage_offset, and queues
 * the results. */
#include <krc-bindings.h>

#include "base/vec.h"
#include "consumer/commit/private.h"

enum { RESULTS_MAX = 64 };

struct staged_result {
    krc_error error;
    struct krc_arena arena; /* holds the metadata of the offsets */
    struct krc_committed_query *offsets;
    size_t count;
    struct staged_result *next;
};

struct krc_staging {
    enum krc_staging_mode mode;
    struct staged_result *sent;  /* receives the result of the commit in progress */
    struct staged_result *ended; /* the results of finished commits, oldest first */
    struct staged_result *shown; /* the result that the application is reading */
};

/* ---- Results -------------------------------------------------------------------------------- */

static void drop_first_result(struct staged_result **list)
{
    struct staged_result *first = *list;
    if (first == NULL)
        return;
    *list = first->next;
    krc_arena_free(&first->arena);
    free(first->offsets);
    free(first);
}

static void keep_result(void *arg, const krc_error *error)
{
    struct krc_staging *staging = arg;
    struct staged_result **end = &staging->ended;
    int count = 0;
    for (; *end != NULL; end = &(*end)->next)
        count++;
    staging->sent->error = *error;
    *end = staging->sent;
    staging->sent = NULL;
    if (count == RESULTS_MAX)
        drop_first_result(&staging->ended);
}

bool krc_next_staged_commit(krc *handle, struct krc_staged_commit *commit)
{
    KRC_HOLD(handle);
    struct krc_staging *staging = handle->commits.staging;
    struct staged_result *result = staging != NULL ? staging->ended : NULL;
    if (result == NULL || commit == NULL)
        return result != NULL;
    drop_first_result(&staging->shown);
    staging->ended = result->next;
    staging->shown = result;
    result->next = NULL;
    *commit = (struct krc_staged_commit){&result->error, result->offsets, result->count};
    return true;
}

/* ---- The commit ----------------------------------------------------------------------------- */

/* Returns -1 if the partition has nothing to commit. */
static int64_t offset_to_commit(const struct krc_assigned_partition *a)
{
    const struct krc_offsets *o = &a->tracker.offsets;
    const struct krc_membership *member = krc_member_of(a->krc);
    bool is_staged = a->staged.is_set && a->staged.history == a->history.number;
    int64_t offset = is_staged ? a->staged.offset : -1;
    if (a->state == KRC_ASSIGNED_WAITING || krc_assigned_is_gone(a) ||
        (member != NULL && !krc_member_owns(member, a->topic, a->place.partition)))
        return -1;
    bool is_all_staged = o->account.delivered == 0 ? !a->paused : offset == a->work.last_ack;
    if (a->krc->commits.staging->mode == KRC_STAGE_PAST_MARKERS && o->acked.control > 0 &&
        is_all_staged)
        offset = o->acknowledged;
    return offset > krc_work_committed_offset(&a->work) ? offset : -1;
}

/*
 * Adds the partition's staged offset to the commit.  It does not count records, because the
 * application's thread may be iterating over their batch.
 */
static int name_staged(struct krc_assigned_partition *a, struct krc_commit_job *job,
                       struct staged_result *result, krc_error *error)
{
    int64_t offset = offset_to_commit(a);
    if (offset < 0)
        return KRC_OK;
    struct krc_bytes metadata = krc_bytes_of(a->staged.metadata != NULL ? a->staged.metadata : "");
    struct krc_chosen_offset chosen = {.assigned = a,
                                       .mark = krc_work_mark_at(&a->work, offset, NULL),
                                       .metadata = krc_arena_text(&result->arena, metadata),
                                       .sends_nul = a->staged.sends_nul};
    if (chosen.metadata == NULL)
        return krc_fail_nomem(error, metadata.len);
    KRC_TRY(KRC_GROW(result->offsets, result->count, error));
    result->offsets[result->count++] = (struct krc_committed_query){
        a->place.topic, a->place.partition, chosen.mark.epoch, offset, chosen.metadata};
    krc_assigned_changed(a);
    return krc_commit_job_add(job, chosen, error);
}

static int send_staged(krc *handle, struct krc_staging *staging, krc_error *error)
{
    struct krc_commit_job *job;
    int rc = KRC_OK;
    KRC_TRY(krc_commit_job_new(handle, KRC_COMMIT_STAGED, keep_result, staging, &job, error));
    for (struct krc_assigned_partition *a = handle->assigned; rc >= 0 && a != NULL; a = a->next)
        rc = name_staged(a, job, staging->sent, error);
    if (rc >= 0 && job->count > 0)
        return krc_commit_job_begin(handle, job, error);
    krc_commit_job_drop(handle, job);
    return rc;
}

static int commit_staged(krc *handle, krc_error *error)
{
    struct krc_staging *staging = handle->commits.staging;
    KRC_ASSERT(staging->sent == NULL);
    if ((staging->sent = calloc(1, sizeof *staging->sent)) == NULL)
        return krc_fail_nomem(error, sizeof *staging->sent);
    int rc = send_staged(handle, staging, error);
    if (rc < 0 || staging->sent->count == 0)
        drop_first_result(&staging->sent);
    return rc;
}

/* ---- Staging -------------------------------------------------------------------------------- */

static void close_staging(krc *handle)
{
    struct krc_staging *staging = handle->commits.staging;
    drop_first_result(&staging->sent);
    drop_first_result(&staging->shown);
    while (staging->ended != NULL)
        drop_first_result(&staging->ended);
    free(staging);
    handle->commits.staging = NULL;
    krc_close_renewal(handle);
}

int krc_begin_staging(krc *handle, int interval_ms, enum krc_staging_mode mode, krc_error *error)
{
    KRC_HOLD(handle);
    if (interval_ms <= 0)
        return krc_fail(error, KRC_E_INVALID,
                        "the interval of staged commits must be 1 ms or more");
    if (handle->commits.staging != NULL)
        return krc_fail(error, KRC_E_STATE, "krc_begin_staging was already called");
    if (handle->store != NULL || !krc_has_offsets(handle) || krc_commits_at(handle, KRC_AT_TIMER))
        return krc_fail(error, KRC_E_STATE,
                        "staged offsets need a cluster and group.id, and cannot be combined with "
                        "an offset store or enable.auto.commit");
    struct krc_staging *staging = calloc(1, sizeof *staging);
    if (staging == NULL)
        return krc_fail_nomem(error, sizeof *staging);
    staging->mode = mode;
    handle->commits.staging = staging;
    handle->config->commit_interval_ms = interval_ms;
    krc_commit_timer_start(handle);
    handle->commits.timer.commit_ms = krc_loop_now_ms() + interval_ms;
    handle->commits.timer.commit = commit_staged;
    handle->commits.timer.close = close_staging;
    return KRC_OK;
}

int krc_stage_offset(krc *handle, const struct krc_exact_offset *offset, krc_error *error)
{
    KRC_HOLD(handle);
    struct krc_assigned_partition *a = krc_find_assigned(handle, offset->topic, offset->partition);
    char *metadata = NULL;
    if (handle->commits.staging == NULL)
        return krc_fail(error, KRC_E_STATE, "cannot stage an offset: call krc_begin_staging first");
    if (a == NULL)
        return krc_fail(error, KRC_E_NOT_FOUND, "%s-%d is not assigned", offset->topic,
                        (int)offset->partition);
    if (offset->metadata != NULL && (metadata = strdup(offset->metadata)) == NULL)
        return krc_fail_nomem(error, strlen(offset->metadata));
    free(a->staged.metadata);
    a->staged = (struct krc_staged_offset){.offset = offset->offset,
                                           .metadata = metadata,
                                           .history = a->history.number,
                                           .is_set = offset->offset >= 0,
                                           .sends_nul = offset->sends_nul};
    return KRC_OK;
}
