/*
 * Warns when a partition's start skips records that the application expects.  That happens if
 * auto.offset.reset=latest applies to a partition that was added to a topic which the application
 * was already reading, if a member's topic was recreated between two assignments, and if KRC_LATEST
 * is looked up long after the assignment.
 */
#include <stdio.h>
#include <string.h>

#include "consumer/private.h"

/*
 * Returns whether earlier runs have stored only partitions of the topic with lower numbers.  A group's
 * offsets would show nothing, because those of idle partitions expire, or are never committed.
 */
static bool follows_resumed(const struct krc_assigned_partition *assigned)
{
    const krc *handle = assigned->krc;
    int32_t highest = -1;
    if (!handle->has_resumed || handle->store == NULL)
        return false;
    for (const struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        if (a->beginning == KRC_BEGAN_AT_COMMIT && a->place.partition > highest &&
            strcmp(a->place.topic, assigned->place.topic) == 0)
            highest = a->place.partition;
    return highest >= 0 && highest < assigned->place.partition;
}

/* Returns whether a member has seen the partition appear.  That counts only once, because the member may
 * read the records, and get the partition again without a commit. */
static bool take_addition(const struct krc_assigned_partition *assigned)
{
    if (assigned->topic == NULL)
        return false;
    struct krc_partition_info *partition = &assigned->topic->partitions[assigned->place.partition];
    bool was_added = partition->was_added;
    partition->was_added = false;
    return was_added && assigned->krc->joining != KRC_NOT_JOINED;
}

static void note_skipped(const struct krc_assigned_partition *assigned, int64_t from, int64_t to)
{
    struct krc_event event = krc_note_event(KRC_KIND_PASSED_OVER, assigned->place.topic, "");
    event.partition = assigned->place.partition;
    event.from = from;
    event.to = to;
    snprintf(event.message, sizeof event.message,
             "auto.offset.reset=latest skips offsets %lld to %lld, because this partition has no "
             "committed offset, although its topic was being read: seek or reset to offset %lld to "
             "get them; auto.offset.reset=earliest reads added partitions from their start",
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
    struct krc_log_offsets log;
    bool is_by_policy = assigned->origin.start == KRC_STORED && !assigned->is_new &&
                        tracker->config->reset_policy == KRC_RESET_LATEST;
    if (tracker->offsets.position < 0 && !has_read)
        return; /* looking up the start may bring newer metadata */
    note_recreation(assigned);
    if (tracker->stored.found && assigned->seeks == 0) {
        assigned->beginning = KRC_BEGAN_AT_COMMIT;
        assigned->krc->has_resumed = true;
        return;
    }
    tracker->source->ops->log_offsets(tracker->source, &log);
    if (is_by_policy && log.log_start_offset < 0 && !has_read)
        return;
    assigned->beginning = KRC_BEGAN_ELSEWHERE;
    int64_t from = krc_greatest(log.log_start_offset, 0);
    bool was_added = take_addition(assigned);
    if (is_by_policy && !tracker->stored.found && from < tracker->offsets.start &&
        (was_added || follows_resumed(assigned)))
        note_skipped(assigned, from, tracker->offsets.start);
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
