/*
 * Looks up a consumer's committed offsets and positions, which may mean waiting for a broker.
 */
#include "base/names.h"
#include "consumer/private.h"

int krc_swap_timeout(krc *handle, int timeout_ms)
{
    KRC_HOLD(handle);
    int former = (int)krc_least(handle->config->api_timeout_ms, INT32_MAX);
    handle->config->api_timeout_ms = krc_greatest(timeout_ms, 0);
    return former;
}

void krc_set_max_poll_records(krc *handle, int32_t records)
{
    KRC_HOLD(handle);
    handle->config->max_poll_records = handle->pace.records_max = krc_greatest(records, 1);
}

static int begin_lookup(krc *handle, krc_error *error)
{
    if (handle->is_embedded || handle->in_callback)
        return krc_fail(
            error, KRC_E_STATE,
            "cannot wait for broker responses in the application's event loop, or in a callback");
    return krc_await_commits(handle, error);
}

/* ---- Committed offsets ---------------------------------------------------------------------- */

static int keep_committed(krc *handle, struct krc_committed_query *query,
                          const struct krc_stored *found, krc_error *error)
{
    struct krc_bytes metadata = krc_bytes_of(found->metadata != NULL ? found->metadata : "");
    query->offset = found->offset;
    query->leader_epoch = found->leader_epoch;
    query->metadata = krc_arena_text(&handle->answers, metadata);
    return query->metadata != NULL ? KRC_OK : krc_fail_nomem(error, metadata.len);
}

static int load_committed(krc *handle, struct krc_committed_query *query, krc_error *error)
{
    struct krc_stored row;
    int rc = krc_store_load(krc_idle_store(handle), krc_store_group(handle->config), query->topic,
                            query->partition, &row, error);
    return rc == 1 ? keep_committed(handle, query, &row, error) : rc;
}

struct group_lookup {
    struct krc_committed_query *query;
    char *metadata;
};

/*
 * Loads the metadata of all unknown topics together, because it takes several requests to be sure
 * that a topic is missing.
 */
static int load_unknown_topics(struct krc_client *client, const struct krc_committed_query *queries,
                               size_t count, krc_error *error)
{
    const char **names = calloc(count + 1, sizeof *names);
    size_t unknown = 0;
    if (names == NULL)
        return krc_fail_nomem(error, count * sizeof *names);
    for (const struct krc_committed_query *q = queries; q < queries + count; q++)
        if (krc_topic_with_partition(&client->cluster.metadata, q->topic, q->partition) == NULL)
            names[unknown++] = q->topic;
    int rc = unknown > 0 ? krc_client_load_topics(client, names, unknown, error) : KRC_OK;
    free(names);
    return rc == KRC_E_NOT_FOUND ? KRC_OK : rc;
}

/* Returns whether the loaded metadata shows that the partition does not exist. */
static bool is_known_missing(const struct krc_metadata *metadata,
                             const struct krc_committed_query *q)
{
    const struct krc_topic *topic = krc_topic_find(metadata, krc_bytes_of(q->topic));
    return topic != NULL && krc_topic_with_partition(metadata, q->topic, q->partition) == NULL &&
           (topic->error_code == 0 || krc_topic_is_gone(topic));
}

/* Fetches the group's offsets.  `questions` and `lookups` must have room for all queries. */
static int ask_coordinator(krc *handle, struct krc_committed_query *queries, size_t count,
                           struct krc_partition_query *questions, struct group_lookup *lookups,
                           krc_error *error)
{
    size_t asked = 0;
    KRC_TRY(load_unknown_topics(handle->client, queries, count, error));
    for (struct krc_committed_query *q = queries; q < queries + count; q++) {
        if (is_known_missing(&handle->client->cluster.metadata, q))
            continue;
        int rc = krc_await_partition(handle, q->topic, q->partition, error);
        if (rc == KRC_E_NOT_FOUND)
            continue;
        KRC_TRY(rc);
        questions[asked] = (struct krc_partition_query){
            .type = KRC_QUERY_COMMITTED,
            .topic = krc_topic_find(&handle->client->cluster.metadata, krc_bytes_of(q->topic)),
            .partition = q->partition,
            .metadata = &lookups[asked].metadata};
        lookups[asked++].query = q;
    }
    KRC_TRY(krc_client_ask(handle->client, questions, asked, error));
    for (size_t i = 0; i < asked; i++) {
        const struct krc_partition_query *answer = &questions[i];
        struct krc_stored found = {.offset = answer->offset,
                                   .leader_epoch = answer->found_epoch,
                                   .metadata = lookups[i].metadata};
        KRC_TRY(answer->rc < 0 ? krc_query_explain(answer, error)
                               : keep_committed(handle, lookups[i].query, &found, error));
    }
    return KRC_OK;
}

static int fetch_committed(krc *handle, struct krc_committed_query *queries, size_t count,
                           krc_error *error)
{
    struct krc_partition_query *questions = calloc(count + 1, sizeof *questions);
    struct group_lookup *lookups = calloc(count + 1, sizeof *lookups);
    int rc = questions == NULL || lookups == NULL
                 ? krc_fail_nomem(error, count * sizeof *questions)
                 : ask_coordinator(handle, queries, count, questions, lookups, error);
    for (size_t i = 0; lookups != NULL && i < count; i++)
        free(lookups[i].metadata);
    free(lookups);
    free(questions);
    return rc;
}

static int list_committed(krc *handle, struct krc_committed_query *queries, size_t count,
                          krc_error *error)
{
    if (!krc_has_offsets(handle))
        return krc_fail(error, KRC_E_STATE,
                        "there are no committed offsets: set offset.store.file, or both group.id "
                        "and bootstrap.servers");
    KRC_TRY(begin_lookup(handle, error));
    krc_arena_reset(&handle->answers);
    for (struct krc_committed_query *q = queries; q < queries + count; q++) {
        KRC_TRY(krc_check_topic_name(q->topic, error));
        *q = (struct krc_committed_query){q->topic, q->partition, -1, -1, ""};
        if (handle->store != NULL)
            KRC_TRY(load_committed(handle, q, error));
    }
    return handle->store != NULL ? KRC_OK : fetch_committed(handle, queries, count, error);
}

int krc_list_committed(krc *handle, struct krc_committed_query *queries, size_t count,
                       krc_error *error)
{
    KRC_HOLD(handle);
    KRC_TIME_CALL(handle->client);
    krc_error why = {0};
    return krc_return(list_committed(handle, queries, count, &why), &why, error);
}

/* ---- The position --------------------------------------------------------------------------- */

/* Like other lookups, this times out early if several responses say that the topic is gone. */
static int wait_unless_deleted(struct krc_client *client, const char *name, int64_t deadline_ms,
                               krc_error *error)
{
    KRC_TRY(krc_client_wait(client, deadline_ms, "the position was not found", error));
    const struct krc_topic *topic = krc_topic_find(&client->cluster.metadata, krc_bytes_of(name));
    if (topic == NULL || !krc_topic_is_gone(topic))
        return KRC_OK;
    int rc = krc_client_load_topics(client, &name, 1, error);
    if (rc != KRC_E_NOT_FOUND)
        return rc;
    return krc_fail(error, KRC_E_TIMEOUT, "the position was not found: topic \"%s\" was deleted",
                    name);
}

static int await_position(struct krc_assigned_partition *assigned, krc_error *error)
{
    krc *handle = assigned->krc;
    const struct krc_topic_partition *place = &assigned->place;
    int64_t deadline_ms = krc_loop_now_ms() + handle->config->api_timeout_ms;
    int rc = KRC_OK;
    KRC_TRY(krc_await_partition(handle, place->topic, place->partition, error));
    while ((rc = krc_assigned_open_or_end(assigned, error)) >= 0 &&
           assigned->state == KRC_ASSIGNED_WAITING)
        KRC_TRY(wait_unless_deleted(handle->client, place->topic, deadline_ms, error));
    KRC_TRY(rc);
    while (assigned->state == KRC_ASSIGNED_OPEN &&
           (rc = krc_tracker_locate(&assigned->tracker, error)) == KRC_NOT_YET)
        KRC_TRY(wait_unless_deleted(handle->client, place->topic, deadline_ms, error));
    KRC_TRY(rc);
    if (assigned->tracker.offsets.position >= 0)
        return KRC_OK;
    return krc_fail(error, KRC_E_STATE,
                    "%s-%d has failed, and has no position: seek to an offset to continue",
                    place->topic, (int)place->partition);
}

static int locate_position(krc *handle, const char *topic, int32_t partition, int64_t *position,
                           krc_error *error)
{
    krc_batches_take_back(handle);
    struct krc_assigned_partition *assigned = krc_find_assigned(handle, topic, partition);
    if (assigned != NULL && assigned->tracker.offsets.position < 0) {
        KRC_TRY(begin_lookup(handle, error)); /* a commit's callback may unassign the partition */
        if ((assigned = krc_find_assigned(handle, topic, partition)) != NULL)
            KRC_TRY(await_position(assigned, error));
    }
    if (assigned == NULL)
        return krc_fail(error, KRC_E_NOT_FOUND, "%s-%d is not assigned", topic, (int)partition);
    *position = krc_next_to_deliver(assigned);
    return KRC_OK;
}

int krc_locate(krc *handle, const char *topic, int32_t partition, int64_t *position,
               krc_error *error)
{
    KRC_HOLD(handle);
    KRC_TIME_CALL(handle->client);
    krc_error why = {0};
    return krc_return(locate_position(handle, topic, partition, position, &why), &why, error);
}
