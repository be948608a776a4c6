/*
 * Resolves the targets of seeks to offsets, so that krc_commit can store them.  Polls also resolve
 * them, but there may have been no poll since the seek, and polls skip paused partitions.
 */
#include "consumer/commit/private.h"

/* Returns 1 if the partition has a position or does not exist, and 0 if the lookup continues. */
static int locate_seek(struct krc_assigned_partition *assigned, krc_error *error)
{
    const struct krc_topic *topic = assigned->topic;
    if (topic != NULL && krc_topic_is_pending(topic))
        return 0;
    if (topic != NULL && assigned->place.partition >= krc_topic_live_partitions(topic))
        return 1;
    KRC_TRY(krc_assigned_open_or_end(assigned, error));
    return assigned->state == KRC_ASSIGNED_OPEN ? krc_tracker_locate(&assigned->tracker, error) : 1;
}

int krc_locate_seeks(krc *handle, krc_error *error)
{
    int are_all_known = 1;
    for (struct krc_assigned_partition *a = handle->changed; a != NULL; a = a->next_changed) {
        int rc = a->has_target && a->tracker.offsets.position < 0 ? locate_seek(a, error) : 1;
        KRC_TRY(rc);
        are_all_known &= rc;
    }
    return are_all_known;
}

/* Waits for at most half the timeout, to leave time for committing the other partitions. */
int krc_await_seeks(krc *handle, krc_error *error)
{
    int64_t deadline_ms = krc_loop_now_ms() + handle->config->api_timeout_ms / 2;
    int rc = krc_locate_seeks(handle, error);
    if (rc == 0 && (handle->is_embedded || handle->in_callback)) {
        krc_note_kind(handle, KRC_KIND_COMMIT_HELD, "",
                      "the target of a seek is not committed, because krc_commit cannot wait for "
                      "it here: use krc_commit_async");
        return KRC_OK;
    }
    while (rc == 0) {
        KRC_TRY(krc_client_finish(handle->client, deadline_ms, "the target of a seek was not found",
                                  error));
        rc = krc_locate_seeks(handle, error);
    }
    return rc;
}
