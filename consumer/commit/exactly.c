/*
 * Commits the offsets that the application names, for krc_commit_exactly.  Such a commit changes
 * only what is committed.  A partition that is not assigned is assigned temporarily, until the call
 * returns.
 */
#include <krc-bindings.h>

#include "base/names.h"
#include "consumer/commit/private.h"

static int assign_temporarily(krc *handle, const char *topic, int32_t partition,
                              struct krc_assigned_partition **assigned, krc_error *error)
{
    struct krc_topic *known = NULL;
    if (handle->joining != KRC_NOT_JOINED && !handle->config->commits_manually)
        return krc_fail(error, KRC_E_NOT_FOUND, "%s-%d is not assigned", topic, (int)partition);
    KRC_TRY(krc_check_topic_name(topic, error));
    KRC_TRY(krc_await_partition(handle, topic, partition, error));
    if (handle->client != NULL)
        known = krc_topic_find(&handle->client->cluster.metadata, krc_bytes_of(topic));
    const struct krc_log_place *log =
        known == NULL ? krc_log_places_get(&handle->places, topic, partition) : NULL;
    KRC_TRY(
        krc_add_assigned(handle, known, log, partition, KRC_EARLIEST, KRC_NO_END, assigned, error));
    (*assigned)->is_temporary = (*assigned)->paused = true;
    return KRC_OK;
}

static int open_named(krc *handle, const struct krc_exact_offset *named, krc_error *error)
{
    struct krc_assigned_partition *assigned =
        krc_find_assigned(handle, named->topic, named->partition);
    if (named->offset < 0)
        return krc_fail(error, KRC_E_INVALID,
                        "%s-%d: cannot commit offset %lld: must be 0 or greater", named->topic,
                        (int)named->partition, (long long)named->offset);
    KRC_TRY(assigned != NULL
                ? krc_await_partition(handle, named->topic, named->partition, error)
                : assign_temporarily(handle, named->topic, named->partition, &assigned, error));
    KRC_TRY(krc_assigned_open_or_end(assigned, error));
    assigned->named = named;
    krc_assigned_changed(assigned);
    return KRC_OK;
}

static int name_all(krc *handle, struct krc_commit_job *job, const struct krc_exact_offset *offsets,
                    size_t count, krc_error *error)
{
    KRC_TRY(krc_reader_acknowledge(handle, KRC_WITH_LAST_RECORD, error));
    krc_batches_take_back(handle);
    krc_tell_urgent(handle);
    handle->commits.timer.finishing = KRC_FINISHING_KNOWN;
    for (size_t i = 0; i < count; i++)
        KRC_TRY(open_named(handle, &offsets[i], error));
    for (size_t i = 0; i < count; i++) {
        const struct krc_exact_offset *named = &offsets[i];
        struct krc_assigned_partition *a =
            krc_find_assigned(handle, named->topic, named->partition);
        struct krc_chosen_offset chosen = {
            .assigned = a,
            .mark = krc_work_mark_at(&a->work, named->offset, krc_count_records),
            .metadata = named->metadata,
            .sends_nul = named->sends_nul};
        if (a->named == named)
            KRC_TRY(krc_commit_job_add(job, chosen, error));
    }
    return KRC_OK;
}

/* Checks that a named offset was committed.  A commit leaves out the offsets of deleted topics. */
static int check_committed(const krc *handle, const struct krc_exact_offset *named,
                           krc_error *error)
{
    const struct krc_assigned_partition *a =
        krc_find_assigned(handle, named->topic, named->partition);
    if (a->work.pinned == a->named->offset)
        return KRC_OK;
    return krc_fail(error, KRC_E_RECREATED,
                    "%s-%d: offset %lld was not committed: the topic was deleted or recreated; "
                    "poll again",
                    named->topic, (int)named->partition, (long long)named->offset);
}

/* No callback runs in this function, so the temporary partitions stay at the end of the list. */
static int commit_named(krc *handle, struct krc_commit_job *job, enum krc_commit_manner manner,
                        const struct krc_exact_offset *offsets, size_t count, krc_error *error)
{
    struct krc_assigned_partition *const *temporary = handle->last_assigned;
    krc_error why = {0};
    int rc = name_all(handle, job, offsets, count, &why);
    if (rc < 0)
        krc_commit_job_drop(handle, job);
    else
        rc = (manner == KRC_IN_THIS_CALL ? krc_commit_job_run : krc_commit_job_begin)(handle, job,
                                                                                      &why);
    for (size_t i = 0; rc >= 0 && manner == KRC_IN_THIS_CALL && i < count; i++)
        rc = check_committed(handle, &offsets[i], &why);
    while (*temporary != NULL)
        krc_assigned_remove(*temporary);
    return krc_return(rc, &why, error);
}

int krc_commit_exactly(krc *handle, const struct krc_exact_offset *offsets, size_t count,
                       krc_error *error)
{
    KRC_HOLD(handle);
    KRC_TIME_CALL(handle->client);
    struct krc_commit_job *job;
    krc_commit_timer_start(handle); /* it renews the other offsets */
    KRC_TRY(krc_await_commits(handle, error));
    KRC_TRY(krc_commit_job_new(handle, KRC_COMMIT_NAMED, NULL, NULL, &job, error));
    return commit_named(handle, job, KRC_IN_THIS_CALL, offsets, count, error);
}

int krc_commit_exactly_async(krc *handle, const struct krc_exact_offset *offsets, size_t count,
                             krc_committed_fn *done, void *arg, krc_error *error)
{
    KRC_HOLD(handle);
    KRC_TIME_CALL(handle->client);
    struct krc_commit_job *job;
    if (handle->store != NULL || !krc_has_offsets(handle))
        return krc_fail(error, KRC_E_STATE,
                        "krc_commit_exactly_async needs a cluster and group.id, and does not work "
                        "with an offset store: use krc_commit_exactly");
    krc_commit_timer_start(handle);
    krc_postpone_upkeep(handle);
    if (!krc_commit_may_begin(handle) ||
        (krc_machine_of(handle)->queued != NULL && !handle->in_callback))
        return krc_fail(error, KRC_E_BUSY, "a commit is in progress: wait for its callback");
    KRC_TRY(krc_commit_job_new(handle, KRC_COMMIT_NAMED, done, arg, &job, error));
    return commit_named(handle, job, KRC_IN_BACKGROUND, offsets, count, error);
}
