/*
 * Commits the offsets that the application names, for krc_commit_exactly.  Such a commit changes
 * only what is committed.  A partition that is not assigned is assigned temporarily, until the call
 * returns.
 */
#include "base/names.h"
#include "consumer/private.h"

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
    (*assigned)->named.is_temporary = (*assigned)->paused = true;
    krc_assigned_changed(*assigned);
    return KRC_OK;
}

static int name_offset(krc *handle, const struct krc_exact_offset *named, krc_error *error)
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
    assigned->named.mark = krc_work_mark_at(&assigned->work, named->offset, krc_count_records);
    assigned->named.metadata = named->metadata;
    assigned->named.sends_nul = named->sends_nul;
    krc_assigned_changed(assigned);
    return KRC_OK;
}

static int name_all(krc *handle, const struct krc_exact_offset *offsets, size_t count,
                    krc_error *error)
{
    krc_batches_take_back(handle);
    handle->timer.finishing = KRC_FINISHING_KNOWN;
    for (size_t i = 0; i < count; i++)
        KRC_TRY(name_offset(handle, &offsets[i], error));
    return KRC_OK;
}

static void forget_named(krc *handle)
{
    for (struct krc_assigned_partition *a = handle->changed, *next; a != NULL; a = next) {
        next = a->next_changed;
        a->named.mark.offset = -1;
        if (a->named.is_temporary)
            krc_assigned_remove(a);
    }
}

/* Checks that a named offset was committed.  A commit leaves out the offsets of deleted topics. */
static int check_committed(const krc *handle, const struct krc_exact_offset *named,
                           krc_error *error)
{
    const struct krc_assigned_partition *a =
        krc_find_assigned(handle, named->topic, named->partition);
    if (a != NULL && a->work.pinned == a->named.mark.offset)
        return KRC_OK;
    return krc_fail(error, KRC_E_RECREATED,
                    "%s-%d: offset %lld was not committed: the topic was deleted or recreated; "
                    "poll again",
                    named->topic, (int)named->partition, (long long)named->offset);
}

int krc_commit_exactly(krc *handle, const struct krc_exact_offset *offsets, size_t count,
                       krc_error *error)
{
    KRC_HOLD(handle);
    KRC_TIME_CALL(handle->client);
    krc_error why = {0};
    int rc = name_all(handle, offsets, count, &why);
    if (rc >= 0)
        rc = krc_commit_now(handle, KRC_COMMIT_NAMED, &why);
    for (size_t i = 0; rc >= 0 && i < count; i++)
        rc = check_committed(handle, &offsets[i], &why);
    forget_named(handle);
    return krc_return(rc, &why, error);
}

int krc_commit_exactly_async(krc *handle, const struct krc_exact_offset *offsets, size_t count,
                             krc_committed_fn *done, void *arg, krc_error *error)
{
    KRC_HOLD(handle);
    KRC_TIME_CALL(handle->client);
    krc_error why = {0};
    if (handle->store != NULL || !krc_has_offsets(handle))
        return krc_fail(error, KRC_E_STATE,
                        "krc_commit_exactly_async needs a cluster and group.id, and does not work "
                        "with an offset store: use krc_commit_exactly");
    if (krc_is_committing(handle) || handle->awaits_commit)
        return krc_fail(error, KRC_E_BUSY, "a commit is in progress: wait for its callback");
    int rc = name_all(handle, offsets, count, &why);
    if (rc >= 0)
        rc = krc_group_job_begin(handle, KRC_COMMIT_NAMED, done, arg, &why);
    forget_named(handle);
    return krc_return(rc, &why, error);
}
