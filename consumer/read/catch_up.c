/* Decides when krc_read with KRC_CATCH_UP has reached the ends that it first saw. */
#include "consumer/read/private.h"

/*
 * A group may first give a new member nothing, while other members give partitions up or the coordinator
 * computes the assignment.  So an empty assignment counts only after one more heartbeat, and only if the
 * coordinator shows no partitions on their way.
 */
static bool has_assignment(krc *handle, struct krc_membership *member)
{
    int64_t *empty_since_ms = &handle->reader.empty_since_ms;
    bool is_stable = handle->joining == KRC_JOINED && member->state == KRC_MEMBER_STABLE &&
                     handle->followed_changes == member->changes && member->unresolved == 0;
    if (!is_stable || member->owned_count > 0) {
        *empty_since_ms = 0;
        return is_stable;
    }
    if (*empty_since_ms == 0)
        *empty_since_ms = member->lease.renewed_ms;
    return member->lease.renewed_ms != *empty_since_ms && !krc_member_expects_partitions(member);
}

/* Without a group, krc waits for a topic that does not exist yet, as it does for any other end. */
static bool knows_partitions(krc *handle)
{
    struct krc_membership *member = krc_member_of(handle);
    if (member != NULL)
        return has_assignment(handle, member);
    return handle->assigned_count > 0 && !krc_is_giving_up(handle) &&
           (handle->subscriptions == NULL || handle->assigner->is_complete(handle));
}

/* Also records the partition's end, if this is the first time that it is known. */
static bool is_behind(struct krc_assigned_partition *assigned)
{
    const struct krc_tracker *tracker = &assigned->tracker;
    struct krc_log_offsets log;
    if (assigned->state != KRC_ASSIGNED_OPEN || assigned->log != NULL)
        return assigned->state != KRC_ASSIGNED_DONE && !assigned->paused;
    tracker->source->ops->log_offsets(tracker->source, &log);
    int64_t end =
        krc_reads_committed(tracker->source) ? log.last_stable_offset : log.high_watermark;
    if (assigned->reading.first_end < 0)
        assigned->reading.first_end = end;
    int64_t first_end = assigned->reading.first_end, position = krc_next_to_deliver(assigned);
    /* A position beyond the high watermark may still be reset, and the log may have been truncated. */
    bool has_passed = first_end >= 0 && first_end <= position && position <= log.high_watermark;
    bool is_at_end = position >= 0 && position == tracker->reported_end && position >= end;
    return !has_passed && !is_at_end && !assigned->paused;
}

static bool is_any_behind(krc *handle)
{
    bool any = false;
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        any |= is_behind(a);
    return any;
}

bool krc_has_caught_up(krc *handle, const krc_batch *next)
{
    /* One partition that is behind settles the question, unless responses may have brought new ends. */
    int64_t loop_ms = handle->client != NULL ? handle->client->cluster.link.now_ms : 0;
    if (next != NULL && loop_ms == handle->reader.examined_ms && is_behind(next->assigned))
        return false;
    handle->reader.examined_ms = loop_ms;
    bool are_known = knows_partitions(handle);
    if (is_any_behind(handle) || !are_known)
        return false;
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        a->reading.first_end = -1;
    return true;
}
