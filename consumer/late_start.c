/*
 * Keeps a partition's start from silently skipping records that the application expects.  With
 * auto.offset.reset=latest, a partition that was added after reading had begun starts at its
 * beginning.  krc warns if an offset store cannot tell whether a partition was added, if a member's
 * topic was recreated between two assignments, and if KRC_LATEST is looked up long after the
 * assignment.
 */
#include <stdio.h>

#include "consumer/private.h"

int krc_judge_addition(struct krc_assigned_partition *assigned, krc_error *error)
{
    krc *handle = assigned->krc;
    const struct krc_topic *topic = assigned->topic;
    int32_t partition = assigned->place.partition, recorded;
    if (topic == NULL || assigned->start != KRC_STORED ||
        handle->config->reset_policy != KRC_RESET_LATEST || partition >= topic->partition_count)
        return KRC_OK;
    assigned->is_new |= topic->partitions[partition].was_added;
    if (handle->store == NULL)
        return KRC_OK;
    int rc = krc_store_load_partition_count(krc_idle_store(handle), krc_store_group(handle->config),
                                            topic->name, &recorded, error);
    KRC_TRY(rc);
    if (rc == 1) {
        assigned->is_new |= partition >= recorded;
        return KRC_OK;
    }
    assigned->count_to_record = assigned->is_new ? partition : krc_topic_live_partitions(topic);
    rc = krc_store_has_only_lower(krc_idle_store(handle), krc_store_group(handle->config),
                                  topic->name, partition, error);
    assigned->may_be_new = rc == 1 && !assigned->is_new;
    return rc < 0 ? rc : KRC_OK;
}

static void note_skipped(const struct krc_assigned_partition *assigned, int64_t from, int64_t to)
{
    struct krc_event event = krc_note_event(KRC_KIND_PASSED_OVER, assigned->place.topic, "");
    event.partition = assigned->place.partition;
    event.from = from;
    event.to = to;
    snprintf(
        event.message, sizeof event.message,
        "auto.offset.reset=latest skips offsets %lld to %lld, because the offset store does not "
        "show whether this partition was added since the last run: seek or reset to offset "
        "%lld to get them",
        (long long)from, (long long)to - 1, (long long)from);
    krc_push_event(assigned->krc, &event);
}

/*
 * Kafka deletes a group's offsets with their topic, so only the member's metadata shows that there was an
 * older one.  An offset store and a checkpoint keep the old topic id, and lead to the event RECREATED.
 */
static void note_recreation(const struct krc_assigned_partition *assigned)
{
    struct krc_topic *topic = assigned->topic;
    krc *handle = assigned->krc;
    if (topic == NULL || topic->reported_recreations == topic->recreations ||
        handle->joining == KRC_NOT_JOINED || handle->store != NULL ||
        assigned->origin.sought != NULL)
        return;
    topic->reported_recreations = topic->recreations;
    krc_note_kind(handle, KRC_KIND_NOT_AS_ASKED, topic->name,
                  "the topic was recreated, so any records of the old topic that the group had not "
                  "read are lost");
}

KRC_COLD void krc_judge_beginning(struct krc_assigned_partition *assigned, bool has_read)
{
    const struct krc_tracker *tracker = &assigned->tracker;
    if (tracker->offsets.position < 0 && !has_read)
        return; /* looking up the start may bring newer metadata */
    note_recreation(assigned);
    if (assigned->may_be_new && assigned->origin.start == KRC_STORED && !tracker->stored.found) {
        struct krc_log_offsets log;
        tracker->source->ops->log_offsets(tracker->source, &log);
        if (log.log_start_offset < 0 && !has_read)
            return;
        int64_t from = krc_greatest(log.log_start_offset, 0);
        if (from < tracker->offsets.start)
            note_skipped(assigned, from, tracker->offsets.start);
    }
    assigned->has_begun = true;
}

void krc_time_assignment(krc *handle, int64_t start)
{
    handle->has_stored_start |= start == KRC_STORED;
    if (start == KRC_LATEST && handle->client != NULL && handle->latest_since_ms == 0)
        handle->latest_since_ms = krc_loop_now_ms();
}

/* A subscription assigns its partitions only in polls. */
static bool awaits_latest(const krc *handle)
{
    for (const struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        if (a->start == KRC_LATEST && a->seeks == 0 && a->tracker.offsets.position < 0)
            return true;
    return handle->subscriptions != NULL && !handle->assigner->is_complete(handle);
}

KRC_COLD void krc_judge_first_poll(krc *handle)
{
    enum { PATIENCE_MS = 1000 };
    int64_t late_ms = krc_loop_now_ms() - handle->latest_since_ms;
    handle->latest_since_ms = 0;
    if (late_ms > PATIENCE_MS && awaits_latest(handle))
        krc_note_slip(handle, KRC_SLIP_LATE_START,
                      "KRC_LATEST is looked up only now, %lld ms after it was assigned, so records "
                      "that arrived in between are skipped: start reading at once, or call "
                      "krc_locate right after krc_assign",
                      (long long)late_ms);
}
