/* Reports the recreation of a topic as a loss, where no partition's position reveals it. */
#include <stdio.h>

#include "consumer/private.h"

/* Returns whether another partition was being read in the old topic, and continues in the new one.  Its
 * reset then reports the recreation. */
static bool has_survivor(const struct krc_assigned_partition *assigned)
{
    const struct krc_topic *topic = assigned->topic;
    for (const struct krc_assigned_partition *a = assigned->krc->assigned; a != NULL; a = a->next)
        if (a->topic == topic && a->has_begun && a->state == KRC_ASSIGNED_OPEN &&
            krc_uuid_differs(&a->place.topic_id, &topic->id) &&
            !krc_partition_is_gone(topic, a->place.partition))
            return true;
    return false;
}

/* Reports each recreation of a topic once.  A member with checkpoints learns of it from those. */
static void report_recreation(const struct krc_assigned_partition *assigned, int64_t from,
                              const char *consequence)
{
    struct krc_topic *topic = assigned->topic;
    if (topic->reported_recreations == topic->recreations || has_survivor(assigned) ||
        (assigned->krc->joining != KRC_NOT_JOINED && assigned->origin.sought != NULL))
        return;
    topic->reported_recreations = topic->recreations;
    struct krc_event event = {.type = KRC_EVENT_RECREATED,
                              .topic = assigned->place.topic,
                              .partition = assigned->place.partition,
                              .from = from,
                              .to = -1};
    snprintf(event.message, sizeof event.message, "the topic was recreated%s", consequence);
    krc_push_event(assigned->krc, &event);
}

/*
 * Kafka deletes a group's offsets with their topic, so only a member's metadata shows that there was an
 * older one.  If the group has an offset again, another member has been first, and only a member that
 * has read the old topic has more to report.  An offset store keeps the old topic id itself.
 */
KRC_COLD void krc_judge_earlier_topic(const struct krc_assigned_partition *assigned)
{
    struct krc_topic *topic = assigned->topic;
    const krc *handle = assigned->krc;
    if (handle->joining != KRC_NOT_JOINED && handle->store == NULL) {
        if (!topic->was_read && assigned->tracker.offsets.committed >= 0)
            topic->reported_recreations = topic->recreations;
        report_recreation(assigned, -1,
                          ", so any records of the old topic that the group had not read are lost");
    }
    topic->was_read = true;
}

KRC_COLD void krc_judge_recreation(const struct krc_assigned_partition *assigned)
{
    if (krc_partition_is_gone(assigned->topic, assigned->place.partition))
        report_recreation(assigned, assigned->tracker.offsets.position,
                          " without this partition, so any of its records that were not read are "
                          "lost");
}
