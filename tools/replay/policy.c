/*
 * Keeps a topic's stored cleanup.policy in step with the broker.
 *
 * The broker's answer is about the topic that has the name now, which may not be the history's.
 */
#include "replay/policy.h"

#include "consumer/driver/client.h"

int krc_writer_load_policy(struct krc_partition_writer *w, krc_error *error)
{
    const struct krc_policy_key key = {w->place.topic, w->place.partition, w->history.number};
    if (w->policy.topic == NULL || w->run->output.kind.target == NULL)
        return KRC_OK;
    int policy = krc_store_load_policy(w->run->output.db, &key, error);
    KRC_TRY(policy);
    w->stored_policy = (enum krc_stored_policy)policy;
    return KRC_OK;
}

enum krc_stored_policy krc_writer_new_policy(const struct krc_partition_writer *w)
{
    const struct krc_topic *topic = w->policy.topic;
    if (topic == NULL || w->run->output.kind.target == NULL)
        return KRC_POLICY_UNKNOWN;
    const struct krc_commit_position point = krc_tracker_point(&w->tracker);
    if (krc_is_other_topic(&topic->id, &point.topic_id))
        return KRC_POLICY_UNKNOWN;
    if (topic->cleanup == KRC_CLEANUP_COMPACT && w->stored_policy != KRC_POLICY_COMPACT)
        return KRC_POLICY_COMPACT;
    return topic->cleanup == KRC_CLEANUP_DELETE && w->stored_policy >= KRC_POLICY_COMPACT
               ? KRC_POLICY_DELETE
               : KRC_POLICY_UNKNOWN;
}

void krc_writer_policy_committed(struct krc_partition_writer *w, enum krc_stored_policy policy)
{
    if (policy != KRC_POLICY_UNKNOWN)
        w->stored_policy = policy;
}

/* Only the log's end confirms a stored position.  A group decides only commits that move one. */
bool krc_writer_policy_has_changed(const struct krc_partition_writer *w)
{
    return (w->is_caught_up || w->tracker.offsets.state == KRC_ENDED) &&
           (!w->run->output.options.join || w->run->output.journals != NULL) &&
           krc_writer_new_policy(w) != KRC_POLICY_UNKNOWN;
}

void krc_writer_forget_policy(struct krc_partition_writer *w)
{
    if (w->policy.topic == NULL || w->run->output.kind.target == NULL)
        return;
    w->stored_policy = KRC_POLICY_ONCE_COMPACT; /* perhaps: the next commit finds out */
    krc_query_drop(&w->policy);
    if (w->policy.topic->cleanup == KRC_CLEANUP_UNKNOWN)
        krc_query_ask(&w->client->cluster.queries, &w->policy);
}
