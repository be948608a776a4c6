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
    if (w->run->output.kind.target == NULL)
        return KRC_OK;
    int policy = krc_store_load_policy(w->run->output.db, &key, error);
    KRC_TRY(policy);
    w->stored_policy = (enum krc_stored_policy)policy;
    return KRC_OK;
}

static enum krc_stored_policy policy_in_cluster(const struct krc_partition_writer *w)
{
    const struct krc_topic *topic = w->policy.topic;
    const struct krc_commit_position point = krc_tracker_point(&w->tracker);
    if (topic == NULL || krc_is_other_topic(&topic->id, &point.topic_id))
        return KRC_POLICY_UNKNOWN;
    return topic->cleanup == KRC_CLEANUP_COMPACT  ? KRC_POLICY_COMPACT
           : topic->cleanup == KRC_CLEANUP_DELETE ? KRC_POLICY_DELETE
                                                  : KRC_POLICY_UNKNOWN;
}

/* Segments are written without decompressing them, so the search is limited. */
void krc_writer_note_keys(struct krc_partition_writer *w, const struct krc_item *item)
{
    enum { KEY_SEARCH_BYTES_MAX = 256 * 1024 };
    if (item->type != KRC_ITEM_RECORDS || w->stored_policy != KRC_POLICY_UNKNOWN ||
        w->has_keyless || w->key_search_bytes >= KEY_SEARCH_BYTES_MAX ||
        w->run->output.kind.target == NULL || policy_in_cluster(w) != KRC_POLICY_UNKNOWN)
        return;
    struct krc_buffer scratch = {0};
    struct krc_records records;
    krc_error ignored;
    w->key_search_bytes += item->batch.header.size;
    if (krc_records_open(&records, item->batch.bytes, &item->batch.header,
                         w->tracker.source->codecs, (size_t)w->run->config->max_decompressed_bytes,
                         &scratch, &ignored) >= 0)
        for (struct krc_record record; !w->has_keyless && krc_records_next(&records, &record);)
            w->has_keyless = record.key.data == NULL;
    krc_buffer_free(&scratch);
}

/* A backup saves the topic's settings, so it stores "delete" only in place of "compact". */
enum krc_stored_policy krc_writer_new_policy(const struct krc_partition_writer *w)
{
    bool is_first = w->stored_policy == KRC_POLICY_UNKNOWN;
    if (w->run->output.kind.target == NULL)
        return KRC_POLICY_UNKNOWN;
    enum krc_stored_policy policy = policy_in_cluster(w);
    if (policy == KRC_POLICY_UNKNOWN && is_first && w->has_keyless)
        policy = KRC_POLICY_DELETE;
    if (policy == KRC_POLICY_DELETE && is_first && w->run->config->supervisor != NULL)
        return KRC_POLICY_UNKNOWN;
    return policy != w->stored_policy ? policy : KRC_POLICY_UNKNOWN;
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
    w->has_keyless = false;
    w->key_search_bytes = 0;
    w->stored_policy = KRC_POLICY_UNKNOWN;
    if (w->policy.topic == NULL || w->run->output.kind.target == NULL)
        return;
    if (w->run->config->supervisor != NULL) /* so that a backup, too, stores "delete" */
        w->stored_policy = KRC_POLICY_ONCE_COMPACT;
    krc_query_drop(&w->policy);
    if (w->policy.topic->cleanup == KRC_CLEANUP_UNKNOWN)
        krc_query_ask(&w->client->cluster.queries, &w->policy);
}
