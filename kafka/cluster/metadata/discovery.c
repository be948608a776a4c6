/*
 * Reports the partitions that are new in the metadata.  A topic only gains partitions, so a count
 * for each topic says which ones were reported.
 */
#include "kafka/cluster/metadata/discovery.h"

#include <stdio.h>

int krc_discovery_open(struct krc_discovery *d, struct krc_metadata *metadata, const char *topics,
                       bool skips_internal, krc_error *error)
{
    *d = (struct krc_discovery){.metadata = metadata, .skips_internal = skips_internal};
    if (topics != NULL && topics[0] == '^')
        KRC_TRY(krc_pattern_new(&d->pattern, topics, error));
    else if (topics != NULL && (d->topic = krc_topic_want(metadata, topics)) == NULL)
        return krc_fail_nomem(error, strlen(topics));
    if (d->pattern != NULL)
        snprintf(d->unmatched, sizeof d->unmatched, "%s", topics);
    metadata->all_wanted |= d->topic == NULL;
    if (d->topic == NULL || !d->topic->is_known)
        krc_discovery_refresh(d);
    return KRC_OK;
}

void krc_discovery_close(struct krc_discovery *d)
{
    krc_pattern_free(d->pattern);
    krc_index_free(&d->found);
}

void krc_discovery_refresh(struct krc_discovery *d)
{
    d->awaited = d->metadata->generation + 1;
    d->is_current = false;
    krc_metadata_want(d->metadata);
}

static int report_topic(struct krc_discovery *d, struct krc_topic *topic, krc_found_fn *found,
                        void *arg, krc_error *error)
{
    uint64_t key = krc_partition_key(topic, topic->recreations);
    const int64_t *reported = krc_index_number(&d->found, key);
    int32_t before = reported == NULL ? 0 : (int32_t)*reported, p = before;
    d->unmatched[0] = '\0';
    for (; p < topic->partition_count && !krc_partition_is_gone(topic, p); p++)
        KRC_TRY(found(arg, topic, p, d->was_current || before > 0, error));
    return p > before ? krc_index_put_number(&d->found, key, p, error) : KRC_OK;
}

static int report_if_matching(struct krc_discovery *d, struct krc_topic *topic, krc_found_fn *found,
                              void *arg, krc_error *error)
{
    if (topic->is_internal && d->skips_internal)
        return KRC_OK;
    int rc = d->pattern == NULL ? 1 : krc_pattern_match(d->pattern, topic->name, &d->failure);
    return rc > 0 ? report_topic(d, topic, found, arg, error) : krc_discovery_check(d, error);
}

int krc_discovery_check(const struct krc_discovery *d, krc_error *error)
{
    return krc_return(d->failure.code, &d->failure, error);
}

/* Returns whether the awaited metadata has arrived.  A topic that has had only temporary errors may
 * have partitions that nobody has listed yet. */
static bool is_answered(const struct krc_discovery *d)
{
    if (d->topic == NULL)
        return d->metadata->all_generation >= d->awaited;
    return d->metadata->generation >= d->awaited && !krc_topic_is_pending(d->topic);
}

int krc_discovery_run(struct krc_discovery *d, krc_found_fn *found, void *arg, krc_error *error)
{
    const struct krc_metadata *metadata = d->metadata;
    uint64_t generation = metadata->generation;
    /* Check for completeness first, because the `found` callback may wait and receive newer
     * metadata. */
    bool is_complete = is_answered(d);
    KRC_TRY(krc_discovery_check(d, error));
    if (generation < d->unseen)
        return KRC_OK;
    if (d->topic != NULL)
        KRC_TRY(report_topic(d, d->topic, found, arg, error));
    for (size_t i = 0; d->topic == NULL && i < metadata->count; i++)
        KRC_TRY(report_if_matching(d, metadata->list[i], found, arg, error));
    d->unseen = generation + 1;
    d->is_current = is_complete;
    d->was_current |= is_complete;
    return KRC_OK;
}

void krc_discovery_note_unmatched(struct krc_discovery *d)
{
    char text[300];
    if (!d->is_current || d->unmatched[0] == '\0')
        return;
    snprintf(text, sizeof text,
             "no topic matches the pattern \"%s\", among those that this client may describe; "
             "waiting for such a topic",
             d->unmatched);
    d->unmatched[0] = '\0';
    krc_note(d->metadata->link, KRC_KIND_IDLE, "", text);
}
