/*
 * Sends requests and queries to a cluster, and waits for their responses.
 */
#include "base/names.h"
#include "consumer/driver/client.h"

int krc_client_request(struct krc_client *client, struct krc_request *call, krc_error *error)
{
    return krc_client_request_within(client, call, INT64_MAX, error);
}

int krc_client_request_within(struct krc_client *client, struct krc_request *call,
                              int64_t timeout_ms, krc_error *error)
{
    int64_t deadline_ms = krc_loop_now_ms() + krc_least(timeout_ms, client->config->api_timeout_ms);
    int rc = KRC_OK;
    krc_request_begin(&client->cluster.requests, call);
    while (rc >= 0 && call->state != KRC_REQUEST_DONE)
        rc = krc_client_wait(client, deadline_ms, "there was no response", error);
    if (call->state == KRC_REQUEST_DONE && call->rc < 0)
        rc = krc_request_explain(call, error);
    krc_request_drop(call);
    return rc;
}

/* ---- Topics --------------------------------------------------------------------------------- */

/* How often to request metadata, because not every broker knows a new topic at once. */
enum { TRIES = 4 };

int krc_refuse_topic(const char *topic, enum krc_api_name api, krc_error *error)
{
    int rc =
        krc_fail(error, KRC_E_REFUSED, "not authorized to read topic %s: %s, or check its spelling",
                 topic, krc_refusal_text(api, KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED));
    krc_error_at(error, topic, -1, -1, -1);
    return krc_error_set_kind(KRC_KIND_TOPIC_DENIED, rc, error);
}

/* Returns 1 if the topic exists, or 0 if the metadata must be requested again. */
static int check_topic(const struct krc_topic *topic, unsigned answers, krc_error *error)
{
    switch (topic->error_code) {
    case 0:
        return 1;
    case KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION:
        if (answers < TRIES)
            return KRC_OK;
        return krc_fail(error, KRC_E_NOT_FOUND, "the cluster has no topic \"%s\"", topic->name);
    case KRC_KAFKA_INVALID_TOPIC_EXCEPTION:
        return krc_fail(error, KRC_E_NOT_FOUND,
                        "\"%s\" is not a valid topic name, according to the cluster", topic->name);
    case KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED:
        return krc_refuse_topic(topic->name, KRC_API_METADATA, error);
    default:
        return KRC_OK;
    }
}

/* Returns 1 if all topics exist, or 0 if the metadata must be requested again. */
static int check_topics(struct krc_client *client, const char *const *names, size_t count,
                        unsigned answers, krc_error *error)
{
    int all = 1;
    for (size_t i = 0; i < count; i++) {
        struct krc_bytes name = {(const uint8_t *)names[i], strlen(names[i])};
        const struct krc_topic *topic = krc_topic_find(&client->cluster.metadata, name);
        int rc = check_topic(topic, answers, error);
        KRC_TRY(rc);
        all &= rc;
    }
    return all;
}

int krc_client_load_topics(struct krc_client *client, const char *const *names, size_t count,
                           krc_error *error)
{
    struct krc_cluster *cluster = &client->cluster;
    uint64_t before = cluster->metadata.generation;
    int64_t deadline_ms = krc_loop_now_ms() + client->config->api_timeout_ms;
    for (size_t i = 0; i < count; i++) {
        KRC_TRY(krc_check_topic_name(names[i], error));
        if (krc_topic_want(&cluster->metadata, names[i]) == NULL)
            return krc_fail_nomem(error, strlen(names[i]));
    }
    cluster->metadata.all_wanted |= count == 0;
    krc_metadata_want(&cluster->metadata);
    for (uint64_t seen = 0;;) {
        uint64_t answers = cluster->metadata.generation - before;
        bool is_answered = count > 0 ? answers > 0 : cluster->metadata.all_generation > before;
        int rc = is_answered ? check_topics(client, names, count, (unsigned)answers, error) : 0;
        if (rc != 0)
            return rc < 0 ? rc : KRC_OK;
        if (is_answered && answers > seen) /* a caller cannot wait out the growing pauses */
            krc_metadata_refresh(&cluster->metadata);
        seen = answers;
        KRC_TRY(krc_client_wait(client, deadline_ms,
                                answers == 0 ? "the cluster did not answer the metadata request"
                                             : "the cluster did not describe all topics",
                                error));
    }
}

void krc_describe_partition(const struct krc_topic *topic, int32_t index,
                            struct krc_partition *partition)
{
    const struct krc_partition_info *p = &topic->partitions[index];
    struct krc_replica_lists lists = krc_replicas_get(&topic->replicas, p->replicas);
    *partition = (struct krc_partition){.topic = topic->name,
                                        .partition = index,
                                        .topic_id = topic->id,
                                        .high_watermark = -1,
                                        .is_internal = topic->is_internal,
                                        .leader = p->leader_id,
                                        .leader_epoch = p->leader_epoch,
                                        .replicas = lists.ids[KRC_REPLICAS],
                                        .in_sync = lists.ids[KRC_IN_SYNC],
                                        .offline = lists.ids[KRC_OFFLINE],
                                        .replica_count = lists.counts[KRC_REPLICAS],
                                        .in_sync_count = lists.counts[KRC_IN_SYNC],
                                        .offline_count = lists.counts[KRC_OFFLINE],
                                        .eligible = lists.ids[KRC_ELIGIBLE],
                                        .eligible_count = lists.counts[KRC_ELIGIBLE]};
}

/* ---- Questions ------------------------------------------------------------------------------ */

static size_t answered(const struct krc_partition_query *queries, size_t count)
{
    size_t answered = 0;
    for (size_t i = 0; i < count; i++)
        answered += queries[i].state == KRC_QUERY_DONE;
    return answered;
}

/* Returns whether both the metadata and the last leader say that the partition does not exist. */
static bool is_disowned(const struct krc_partition_query *query, const struct krc_partition_info *p)
{
    const int16_t unknown = KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION;
    return query->last_error == unknown &&
           (p->error_code == unknown || krc_topic_is_gone(query->topic));
}

/* Whether to stop waiting: several metadata responses since `before` have shown no leader for the
 * partitions whose queries are not answered. */
static bool have_no_leader(const struct krc_client *client, uint64_t before,
                           const struct krc_partition_query *queries, size_t count)
{
    if (client->cluster.metadata.generation < before + TRIES)
        return false;
    for (size_t i = 0; i < count; i++) {
        const struct krc_partition_info *p =
            krc_partition_info(queries[i].topic, queries[i].partition);
        /* A query for a committed offset goes to the coordinator, so it needs no partition
         * leader. */
        bool has_whom_to_ask = queries[i].type == KRC_QUERY_COMMITTED ||
                               (p != NULL && p->leader_id >= 0 && !is_disowned(&queries[i], p));
        if (queries[i].state != KRC_QUERY_DONE && has_whom_to_ask)
            return false;
    }
    return true;
}

int krc_client_ask(struct krc_client *client, struct krc_partition_query *queries, size_t count,
                   krc_error *error)
{
    return krc_client_ask_on(client, queries, count, NULL, NULL, error);
}

int krc_client_ask_on(struct krc_client *client, struct krc_partition_query *queries, size_t count,
                      krc_follow_up_fn *follow_up, void *arg, krc_error *error)
{
    int64_t deadline_ms = krc_loop_now_ms() + client->config->api_timeout_ms;
    uint64_t before = client->cluster.metadata.generation;
    int rc = KRC_OK;
    for (size_t i = 0; i < count; i++)
        krc_query_ask(&client->cluster.queries, &queries[i]);
    while (rc >= 0 && answered(queries, count) < count) {
        rc = have_no_leader(client, before, queries, count)
                 ? krc_fail(error, KRC_E_TIMEOUT, "these partitions have no leader")
                 : krc_client_wait(client, deadline_ms, "the brokers did not answer", error);
        for (size_t i = 0; follow_up != NULL && i < count; i++) {
            if (queries[i].state != KRC_QUERY_DONE || !follow_up(arg, i, &queries[i]))
                continue;
            krc_query_ask(&client->cluster.queries, &queries[i]);
            deadline_ms = krc_loop_now_ms() + client->config->api_timeout_ms;
            before = client->cluster.metadata.generation;
        }
    }
    bool any = rc == KRC_E_TIMEOUT && answered(queries, count) > 0;
    for (size_t i = 0; rc < 0 && i < count; i++) {
        bool is_late = queries[i].state != KRC_QUERY_DONE;
        krc_query_drop(&queries[i]);
        if (is_late)
            queries[i].rc = KRC_E_TIMEOUT;
    }
    return any ? KRC_OK : rc;
}

int krc_client_load_eligible(struct krc_client *client, krc_error *error)
{
    struct krc_eligible_leaders d = {.metadata = &client->cluster.metadata};
    int64_t deadline_ms = krc_loop_now_ms() + client->config->api_timeout_ms;
    int rc = KRC_OK;
    for (int pages = 0; rc >= 0 && !d.is_over; pages++) {
        rc = krc_eligible_leaders_put(&d, error);
        if (rc >= 0)
            rc = krc_client_request_within(client, &d.request, deadline_ms - krc_loop_now_ms(),
                                           error);
        if (rc == KRC_E_TIMEOUT && pages > 0)
            rc = krc_fail(error, rc,
                          "DescribeTopicPartitions did not return its last page within "
                          "default.api.timeout.ms");
    }
    krc_eligible_leaders_end(&d);
    /* Brokers before Kafka 3.7 do not support the request. */
    return rc == KRC_E_UNSUPPORTED ? KRC_OK : rc;
}
