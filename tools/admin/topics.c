/*
 * Looks up a source's partitions, and refreshes a cluster's metadata when it is too old.
 */
#include "admin/topics.h"

#include <stdlib.h>
#include <string.h>

#include "admin/committed.h"
#include "consumer/private.h"

bool krc_source_has(const krc *source, const char *topic, int32_t partition, struct krc_uuid *id)
{
    struct krc_cluster_here here = krc_handle_here(source);
    struct krc_uuid unused;
    return krc_topic_id_here(&here, topic, partition, id != NULL ? id : &unused);
}

bool krc_source_is_outdated(const krc *source)
{
    if (source->client == NULL)
        return false;
    KRC_HOLD(source);
    const struct krc_metadata *metadata = &source->client->cluster.metadata;
    size_t remembered = 0;
    for (size_t i = 0; i < metadata->count; i++)
        remembered += (size_t)metadata->list[i]->partition_count;
    return remembered > metadata->listed;
}

static bool is_known(const krc *source, const struct krc_committed *row)
{
    return krc_source_has(source, row->topic, row->partition < 0 ? 0 : row->partition, NULL);
}

static bool is_fresh(const krc *source, const krc_committed_list *needed)
{
    const struct krc_metadata *metadata = &source->client->cluster.metadata;
    const struct krc_committed *row;
    for (size_t i = 0; (row = krc_committed_at(needed, i)) != NULL; i++)
        if (!is_known(source, row))
            return false;
    return metadata->generation > 0 && krc_loop_now_ms() - metadata->asked_at_ms < KRC_FRESH_MS;
}

int krc_refresh_topics(krc *source, const krc_committed_list *needed, krc_error *error)
{
    if (source->client == NULL)
        return KRC_OK;
    const struct krc_metadata *metadata = &source->client->cluster.metadata;
    return metadata->all_generation == metadata->generation && is_fresh(source, needed)
               ? KRC_OK
               : krc_load_topics(source, NULL, 0, error);
}

/* A missing topic may hide the error of a later one, which is then requested alone. */
int krc_load_existing_topics(krc *source, const char *const *topics, size_t count, krc_error *error)
{
    int rc = krc_load_topics(source, topics, count, error);
    if (rc != KRC_E_NOT_FOUND)
        return rc;
    for (size_t i = 0; count > 1 && i < count; i++) {
        int16_t code =
            krc_topic_find(&source->client->cluster.metadata, krc_bytes_of(topics[i]))->error_code;
        if (code == 0 || code == KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION)
            continue;
        rc = krc_load_topics(source, &topics[i], 1, error);
        if (rc < 0 && rc != KRC_E_NOT_FOUND)
            return rc;
    }
    return KRC_OK;
}

int krc_refresh_named_topics(krc *source, const krc_committed_list *needed, krc_error *error)
{
    const struct krc_committed *row;
    size_t count = 0;
    if (source->client == NULL || is_fresh(source, needed))
        return KRC_OK;
    const char **topics = calloc(krc_committed_count(needed) + 1, sizeof *topics);
    if (topics == NULL)
        return krc_fail_nomem(error, krc_committed_count(needed) * sizeof *topics);
    for (size_t i = 0; (row = krc_committed_at(needed, i)) != NULL; i++)
        if (count == 0 || strcmp(topics[count - 1], row->topic) != 0)
            topics[count++] = row->topic;
    int rc = krc_load_existing_topics(source, topics, count, error);
    free(topics);
    return rc;
}

int krc_explain_missing(int rc, krc *source, const krc_committed_list *needed, krc_error *error)
{
    krc_error why;
    if (rc != KRC_E_NOT_FOUND || source == NULL || source->client == NULL ||
        krc_committed_count(needed) == 0)
        return rc;
    /* The list of all topics leaves out those that are denied, so they are requested by name. */
    bool *wants_all = &source->client->cluster.metadata.all_wanted, wanted_all = *wants_all;
    *wants_all = false;
    int loaded = krc_refresh_named_topics(source, needed, &why);
    *wants_all = wanted_all;
    if (loaded >= 0)
        return rc;
    *error = why;
    return why.code;
}

int krc_advise_read(int rc, krc_error *error)
{
    if (rc != KRC_E_REFUSED || krc_error_kind(error) != KRC_KIND_TOPIC_DENIED ||
        error->topic[0] == '\0')
        return rc;
    krc_error refusal = *error;
    return krc_refuse_topic(refusal.topic, KRC_API_FETCH, error);
}

static int add_partition(krc_committed_list *to, const char *group, const char *topic,
                         int32_t partition, krc_error *error)
{
    struct krc_committed row = krc_committed_of(group, topic, partition, -1);
    return krc_committed_add(to, &row, error);
}

int krc_expand_selection(const krc *source, const krc_committed_list *selection, const char *group,
                         krc_committed_list *to, krc_error *error)
{
    const struct krc_committed *row;
    struct krc_partition p;
    for (size_t i = 0; source != NULL && krc_source_partition(source, i, &p); i++)
        if (selection == NULL || krc_committed_find(selection, "", p.topic, KRC_ALL_PARTITIONS))
            KRC_TRY(add_partition(to, group, p.topic, p.partition, error));
    for (size_t i = 0; (row = krc_committed_at(selection, i)) != NULL; i++)
        if (row->partition != KRC_ALL_PARTITIONS)
            KRC_TRY(add_partition(to, group, row->topic, row->partition, error));
    for (size_t i = 0, at = 0; (row = krc_committed_at(selection, i)) != NULL; i++) {
        const struct krc_committed *found; /* both lists have the same order */
        while ((found = krc_committed_at(to, at)) != NULL && strcmp(found->topic, row->topic) < 0)
            at++;
        if (found == NULL || strcmp(found->topic, row->topic) != 0)
            return krc_fail(error, KRC_E_NOT_FOUND, "no partition of topic \"%s\" is known",
                            row->topic);
    }
    return KRC_OK;
}

static bool has_broker(const struct krc_nodes *nodes, const struct krc_node *broker)
{
    for (size_t i = 0; i < nodes->count; i++)
        if (nodes->list[i]->id == broker->id && nodes->list[i]->port == broker->port &&
            strcmp(nodes->list[i]->host, broker->host) == 0)
            return true;
    return false;
}

bool krc_is_one_cluster(krc *source, krc *target)
{
    const struct krc_cluster_here from = krc_handle_here(source), to = krc_handle_here(target);
    if (from.client == NULL || to.client == NULL ||
        strcmp(krc_cluster_id_here(&from), krc_cluster_id_here(&to)) != 0)
        return false;
    const struct krc_nodes *brokers = &from.client->cluster.nodes;
    return brokers->count > 0 && has_broker(&to.client->cluster.nodes, brokers->list[0]);
}
