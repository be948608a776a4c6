/*
 * Keeps a topic's stored cleanup.policy in step with the broker.
 *
 * The broker's answer is about the topic that has the name now, which may not be the history's.
 */
#include "replay/policy.h"

#include "consumer/driver/client.h"

enum { REFRESH_MS_MIN = 1000, PATIENCE_MS = 10000, STOP_PATIENCE_MS = 2000 };

int krc_writer_load_policy(struct krc_partition_writer *w, krc_error *error)
{
    const struct krc_policy_key key = {w->place.topic, w->place.partition, w->history.number};
    if (w->run->output.kind.target == NULL)
        return KRC_OK;
    int policy = krc_store_load_policy(w->run->output.db, &key, error);
    KRC_TRY(policy);
    w->stored_policy = (enum krc_stored_policy)policy;
    w->may_have_keys = policy != KRC_POLICY_DELETE && w->history.base.delivered > 0;
    return KRC_OK;
}

static bool is_asking(const struct krc_partition_writer *w)
{
    return w->policy.state == KRC_QUERY_OPEN || w->policy.state == KRC_QUERY_SENT;
}

static bool awaits_answer(const struct krc_partition_writer *w)
{
    return is_asking(w) && w->policy.topic->cleanup == KRC_CLEANUP_UNKNOWN &&
           w->policy.topic->error_code == 0;
}

/* Runs the loop once, unless the wait is over.  A stop leaves a sound broker the time to answer. */
static bool wait_for_broker(struct krc_partition_writer *w, int64_t began_ms)
{
    int64_t now_ms = krc_loop_now_ms();
    int64_t patience_ms = krc_run_is_stopped(w->run) ? STOP_PATIENCE_MS : PATIENCE_MS;
    if (now_ms - began_ms >= krc_least(patience_ms, w->run->config->api_timeout_ms)) {
        w->run->is_policy_overdue = true;
        return false;
    }
    krc_loop_wait(w->client->loop, now_ms + KRC_REPLAY_LOOK_MS);
    return true;
}

/* A topic may have been recreated between its fetch and a late answer, which only later metadata shows. */
static bool is_answer_doubted(const struct krc_partition_writer *w)
{
    const struct krc_topic *topic = w->policy.topic;
    if (topic == NULL || topic->cleanup != KRC_CLEANUP_DELETE ||
        w->stored_policy == KRC_POLICY_DELETE)
        return false;
    return topic->error_code != 0 || (w->run->is_policy_overdue &&
                                      w->client->cluster.metadata.asked_at_ms < topic->cleanup_ms);
}

void krc_writer_await_policy(struct krc_partition_writer *w)
{
    if (is_answer_doubted(w))
        krc_metadata_refresh(&w->client->cluster.metadata);
    if (!awaits_answer(w) || w->run->is_policy_overdue)
        return;
    struct krc_metadata *metadata = &w->client->cluster.metadata;
    int64_t began_ms = krc_loop_now_ms();
    while (awaits_answer(w) && wait_for_broker(w, began_ms))
        krc_metadata_refresh(metadata); /* the topic may be deleted */
    int64_t answered_ms = metadata->link->now_ms;
    krc_metadata_want(metadata);
    while (metadata->asked_at_ms < answered_ms && wait_for_broker(w, began_ms))
        ;
}

static enum krc_stored_policy policy_in_cluster(const struct krc_partition_writer *w)
{
    const struct krc_topic *topic = w->policy.topic;
    const struct krc_commit_position point = krc_tracker_point(&w->tracker);
    if (topic == NULL || krc_is_other_topic(&topic->id, &point.topic_id) || is_answer_doubted(w))
        return KRC_POLICY_UNKNOWN;
    return topic->cleanup == KRC_CLEANUP_COMPACT  ? KRC_POLICY_COMPACT
           : topic->cleanup == KRC_CLEANUP_DELETE ? KRC_POLICY_DELETE
                                                  : KRC_POLICY_UNKNOWN;
}

static bool may_be_compacted_unnoticed(const struct krc_partition_writer *w)
{
    return w->stored_policy < KRC_POLICY_COMPACT && policy_in_cluster(w) == KRC_POLICY_UNKNOWN;
}

/* A topic may be made compacted at any time, so a record without a key proves nothing about the others. */
void krc_writer_note_keys(struct krc_partition_writer *w, const struct krc_item *item)
{
    if (item->type != KRC_ITEM_RECORDS || w->run->output.kind.target == NULL ||
        !may_be_compacted_unnoticed(w))
        return;
    struct krc_records rest = item->records;
    w->has_new_records = true;
    for (struct krc_record record; !w->may_have_keys && krc_records_next(&rest, &record);)
        w->may_have_keys = record.key.data != NULL;
}

/* If no broker tells: without keys, a prune cannot delete a key's only value, whatever the policy is. */
static enum krc_stored_policy policy_of_records(const struct krc_partition_writer *w)
{
    if (!w->has_new_records)
        return KRC_POLICY_UNKNOWN;
    if (!w->may_have_keys)
        return KRC_POLICY_DELETE;
    return w->stored_policy == KRC_POLICY_DELETE ? KRC_POLICY_UNCONFIRMED : KRC_POLICY_UNKNOWN;
}

/* A backup saves the topic's settings, so it stores "delete" only in place of "compact". */
enum krc_stored_policy krc_writer_new_policy(const struct krc_partition_writer *w)
{
    bool is_first = w->stored_policy == KRC_POLICY_UNKNOWN;
    if (w->run->output.kind.target == NULL)
        return KRC_POLICY_UNKNOWN;
    enum krc_stored_policy policy =
        may_be_compacted_unnoticed(w) ? policy_of_records(w) : policy_in_cluster(w);
    if (policy == KRC_POLICY_DELETE && is_first && w->run->config->supervisor != NULL)
        return KRC_POLICY_UNKNOWN;
    return policy != w->stored_policy ? policy : KRC_POLICY_UNKNOWN;
}

void krc_writer_policy_committed(struct krc_partition_writer *w, enum krc_stored_policy policy)
{
    if (policy != KRC_POLICY_UNKNOWN)
        w->stored_policy = policy;
}

/* Only the log's end confirms a stored position. */
bool krc_writer_policy_has_changed(const struct krc_partition_writer *w)
{
    return (w->is_caught_up || w->tracker.offsets.state == KRC_ENDED) &&
           krc_writer_new_policy(w) != KRC_POLICY_UNKNOWN;
}

/* A group decides only commits that move a position. */
bool krc_writer_policy_needs_commit(const struct krc_partition_writer *w)
{
    return (!w->run->output.options.join || w->run->output.journals != NULL) &&
           krc_writer_policy_has_changed(w);
}

int krc_writer_store_policy(struct krc_partition_writer *w, krc_error *error)
{
    const struct krc_policy_key key = {w->place.topic, w->place.partition, w->history.number};
    if (!krc_writer_policy_has_changed(w))
        return KRC_OK;
    enum krc_stored_policy policy = krc_writer_new_policy(w);
    KRC_TRY(krc_committer_store_policy(&w->run->committer, &key, policy, error));
    krc_writer_policy_committed(w, policy);
    return KRC_OK;
}

int64_t krc_policy_refresh_ms(const krc_config *config)
{
    return krc_greatest(config->metadata_max_age_ms, REFRESH_MS_MIN);
}

/* Brokers log each denied request, so a refusal is kept longer. */
void krc_writer_refresh_policy(struct krc_partition_writer *w, int64_t now_ms)
{
    const struct krc_topic *topic = w->policy.topic;
    if (topic == NULL || w->run->output.kind.target == NULL || is_asking(w))
        return;
    int64_t age_ms = now_ms - krc_greatest(w->policy.asked_ms, topic->cleanup_ms);
    if (age_ms < krc_policy_refresh_ms(w->run->config) ||
        (topic->cleanup == KRC_CLEANUP_REFUSED && age_ms < KRC_REFUSAL_KEPT_MS))
        return;
    krc_query_drop(&w->policy);
    krc_query_ask(&w->client->cluster.queries, &w->policy);
}

void krc_writer_forget_policy(struct krc_partition_writer *w)
{
    w->has_new_records = w->may_have_keys = false;
    w->stored_policy = KRC_POLICY_UNKNOWN;
    if (w->policy.topic == NULL || w->run->output.kind.target == NULL)
        return;
    if (w->run->config->supervisor != NULL) /* so that a backup, too, stores "delete" */
        w->stored_policy = KRC_POLICY_ONCE_COMPACT;
    krc_query_drop(&w->policy);
    if (w->policy.topic->cleanup == KRC_CLEANUP_UNKNOWN)
        krc_query_ask(&w->client->cluster.queries, &w->policy);
}
