/* Metadata requests, and their responses, which update the topics and the brokers. */
#include "kafka/cluster/metadata/metadata.h"
#include "kafka/protocol/rights.h"

#include <stdio.h>
#include <stdlib.h>

/* ---- Responses ------------------------------------------------------------------------------ */

static void set_leader(struct krc_metadata *metadata, struct krc_topic *topic, int32_t index,
                       int32_t leader_id, int32_t leader_epoch)
{
    struct krc_partition_info *p = &topic->partitions[index];
    bool changed = p->leader_id != leader_id || p->leader_epoch != leader_epoch;
    p->leader_id = leader_id;
    p->leader_epoch = leader_epoch;
    if (changed && p->is_read)
        metadata->leader_changed(metadata->leader_changed_arg, topic, index);
}

bool krc_metadata_leader(struct krc_metadata *metadata, struct krc_topic *topic, int32_t index,
                         int32_t leader_id, int32_t leader_epoch)
{
    struct krc_partition_info *p = krc_partition_info(topic, index);
    if (p == NULL || leader_epoch <= p->leader_epoch ||
        krc_node_find(metadata->nodes, leader_id) == NULL)
        return false;
    set_leader(metadata, topic, index, leader_id, leader_epoch);
    return true;
}

void krc_metadata_forget_epoch(struct krc_metadata *metadata, struct krc_topic *topic,
                               int32_t index)
{
    set_leader(metadata, topic, index, -1, -1);
    krc_metadata_refresh(metadata);
}

static void set_replicas(struct krc_topic *topic, struct krc_partition_info *p,
                         const struct krc_metadata_partition *from)
{
    const struct krc_replica_lists lists = {
        .ids = {from->replicas, from->in_sync, from->offline},
        .counts = {from->replica_count, from->in_sync_count, from->offline_count, KRC_LIST_KEPT}};
    krc_replicas_set(&topic->replicas, &p->replicas, &lists);
}

/* Compacts the lists when more than half of their memory is unused. */
static void squeeze_replicas(struct krc_topic *topic)
{
    struct krc_replicas squeezed = {0}, *old = &topic->replicas;
    if (old->lost <= old->len / 2)
        return;
    squeezed.capacity = old->len - old->lost;
    squeezed.words = malloc(squeezed.capacity * sizeof *squeezed.words);
    if (squeezed.words == NULL)
        return;
    for (int32_t i = 0; i < topic->partition_count; i++) {
        struct krc_replica_lists lists = krc_replicas_get(old, topic->partitions[i].replicas);
        topic->partitions[i].replicas = 0;
        krc_replicas_set(&squeezed, &topic->partitions[i].replicas, &lists);
    }
    krc_replicas_free(old);
    *old = squeezed;
}

static bool grow(struct krc_topic *topic, int32_t count, bool are_added)
{
    if (count <= topic->partition_count)
        return true;
    struct krc_partition_info *grown = realloc(topic->partitions, (size_t)count * sizeof *grown);
    if (grown == NULL)
        return false;
    for (int32_t i = topic->partition_count; i < count; i++)
        grown[i] = (struct krc_partition_info){
            .leader_id = -1, .leader_epoch = -1, .was_added = are_added};
    topic->partitions = grown;
    topic->partition_count = count;
    return true;
}

/* Forgets the leaders of a recreated topic, whose leader epochs start over. */
static void forget_leaders(struct krc_metadata *metadata, struct krc_topic *topic)
{
    for (int32_t i = 0; i < topic->partition_count; i++)
        set_leader(metadata, topic, i, -1, -1);
    topic->cleanup = KRC_CLEANUP_UNKNOWN;
}

/* Updates a partition.  Brokers may lag, so a response with an older leader epoch is ignored. */
static void take_partition(struct krc_metadata *metadata, struct krc_topic *topic,
                           const struct krc_metadata_partition *from, int16_t version)
{
    struct krc_partition_info *p = krc_partition_info(topic, from->index);
    int32_t epoch = version >= 9 ? from->leader_epoch : -1;
    if (p == NULL || (epoch >= 0 && epoch < p->leader_epoch))
        return;
    p->error_code = from->error_code;
    set_replicas(topic, p, from);
    set_leader(metadata, topic, from->index, from->leader_id, epoch);
}

/* Returns the topic's partition count.  Partition indexes must be 0..n-1; otherwise the response is
 * ignored.  -1: out of memory. */
static int32_t count_partitions(const struct krc_metadata_topic *from, struct krc_arena *arena)
{
    int32_t count = 0;
    struct krc_metadata_partition p;
    struct krc_wire_rows rows = from->rows;
    while (krc_wire_next(&rows, &p, arena)) {
        if (p.index >= count)
            count = p.index < INT32_MAX ? p.index + 1 : INT32_MAX;
        krc_arena_reset(arena);
    }
    if (rows.wire.rc != KRC_OK)
        return -1;
    return count <= from->partition_count ? count : 0;
}

static void take_partitions(struct krc_metadata *metadata, struct krc_topic *topic,
                            const struct krc_metadata_topic *from, struct krc_arena *arena)
{
    struct krc_metadata_partition p;
    struct krc_wire_rows rows = from->rows;
    while (krc_wire_next(&rows, &p, arena)) {
        take_partition(metadata, topic, &p, rows.wire.version);
        krc_arena_reset(arena);
    }
    metadata->is_partial |= rows.wire.rc != KRC_OK;
    squeeze_replicas(topic);
}

/* Marks the partitions of a recreated topic as new, or as gone.  The note only explains why a
 * partition stays silent: its reader reports the loss. */
static void renew_partitions(struct krc_metadata *metadata, struct krc_topic *topic, int32_t count)
{
    char text[160];
    for (int32_t i = 0; i < topic->partition_count; i++) {
        struct krc_partition_info *p = &topic->partitions[i];
        p->was_added = true;
        if (i < count)
            continue;
        p->error_code = KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION;
        if (!p->is_read || p->leader_id < 0)
            continue;
        snprintf(text, sizeof text,
                 "the topic was recreated with %d partitions, without partition %d, which was "
                 "being read",
                 (int)count, (int)i);
        krc_note(metadata->link, KRC_KIND_REMARK, topic->name, text);
    }
}

/* Finds or adds the entry for a topic in the response.  Returns NULL if the topic is not needed. */
static struct krc_topic *topic_to_take(struct krc_metadata *metadata, struct krc_bytes name)
{
    if (name.data == NULL || !krc_topic_name_is_valid(metadata, name))
        return NULL;
    struct krc_topic *topic = krc_topic_find(metadata, name);
    if (topic != NULL || !metadata->all_wanted)
        return topic;
    topic = krc_topics_append(metadata, name);
    metadata->is_partial |= topic == NULL;
    return topic;
}

static void take_topic(struct krc_metadata *metadata, const struct krc_metadata_topic *from,
                       struct krc_arena *arena)
{
    struct krc_topic *topic = topic_to_take(metadata, from->name);
    if (topic == NULL)
        return;
    bool was_missing = topic->error_code == KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION;
    topic->error_code = from->error_code;
    topic->is_answered = true;
    if (from->error_code != 0)
        return;
    int32_t count = count_partitions(from, arena);
    if (count == 0 && topic->is_wanted && !topic->is_known)
        topic->error_code = KRC_KAFKA_LEADER_NOT_AVAILABLE;
    topic->is_internal = from->is_internal;
    if (count >= 0 && krc_uuid_differs(&topic->id, &from->id)) {
        renew_partitions(metadata, topic, count);
        forget_leaders(metadata, topic);
        topic->recreations++;
    }
    bool is_news = !topic->is_known || count > topic->partition_count;
    if (count < 0 || !grow(topic, count, topic->partition_count > 0 || was_missing)) {
        metadata->is_partial = true;
        return;
    }
    if (!krc_uuid_is_zero(&from->id))
        topic->id = from->id;
    metadata->changes += is_news;
    metadata->listed += (size_t)count;
    topic->is_known = topic->is_known || count > 0;
    if (count > 0)
        take_partitions(metadata, topic, from, arena);
}

static void take_topics(struct krc_metadata *metadata, struct krc_wire_rows rows)
{
    struct krc_arena arena = {0};
    struct krc_metadata_topic topic;
    while (krc_wire_next(&rows, &topic, &arena)) {
        take_topic(metadata, &topic, &arena);
        krc_arena_reset(&arena);
    }
    metadata->is_partial |= rows.wire.rc != KRC_OK;
    krc_arena_free(&arena);
    krc_topics_sort(metadata);
}

/* Far more than any cluster has; further brokers are ignored. */
enum { BROKERS_MAX = 200000 };

static void note_many_brokers(struct krc_metadata *metadata, int32_t count)
{
    char text[160];
    if (count <= BROKERS_MAX || metadata->noted_many_brokers)
        return;
    metadata->noted_many_brokers = true;
    snprintf(text, sizeof text,
             "the cluster lists %d brokers; ignoring all after the first %d, so their partitions "
             "cannot be read",
             (int)count, BROKERS_MAX);
    krc_note(metadata->link, KRC_KIND_NOT_AS_ASKED, "", text);
}

static void take_brokers(struct krc_metadata *metadata, const struct krc_metadata_response *from)
{
    struct krc_nodes *nodes = metadata->nodes;
    struct krc_metadata_broker b;
    struct krc_wire_rows rows = from->broker_rows;
    for (size_t i = 0; i < nodes->count; i++)
        nodes->list[i]->known = false;
    note_many_brokers(metadata, from->broker_count);
    for (int i = 0; i < BROKERS_MAX && krc_wire_next(&rows, &b, NULL); i++)
        metadata->is_partial |= krc_node_learn(nodes, b.node_id, b.host, b.port, b.rack) == NULL;
    krc_nodes_sweep(metadata->nodes);
    for (size_t i = 0; i < nodes->server_count; i++)
        if (nodes->servers[i]->conns[KRC_FOR_REQUESTS] != NULL)
            krc_conn_close(nodes->servers[i]->conns[KRC_FOR_REQUESTS], "brokers are known");
}

/* ---- Requests ------------------------------------------------------------------------------- */

static bool is_waited_for(const struct krc_topic *topic)
{
    if (topic->error_code != 0)
        return krc_topic_is_pending(topic) || (topic->is_wanted && !krc_topic_is_refused(topic));
    for (int32_t i = 0; i < topic->partition_count; i++)
        if (topic->partitions[i].is_read && topic->partitions[i].leader_id < 0)
            return true;
    return false;
}

/* Marks a topic as missing if a response that lists all topics omits it. */
static void check_unanswered(const struct krc_metadata *metadata, struct krc_topic *topic)
{
    topic->is_omitted = metadata->has_all && !metadata->is_partial && !topic->is_answered;
    if (topic->is_omitted && (topic->is_wanted || !topic->is_known))
        topic->error_code = KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION;
    topic->is_answered = false;
}

static void rebootstrap(struct krc_metadata *metadata, const char *why)
{
    metadata->unanswered_since_ms = -1;
    krc_nodes_forget(metadata->nodes, why);
}

static void take_metadata(struct krc_metadata *metadata, const struct krc_metadata_response *from)
{
    bool waiting = false, pending = false, unlisted = false;
    metadata->missing = metadata->listed = 0;
    metadata->is_partial = false;
    take_brokers(metadata, from);
    take_topics(metadata, from->rows);
    for (size_t i = 0; i < metadata->count; i++) {
        check_unanswered(metadata, metadata->list[i]);
        metadata->missing += krc_topic_has_error(metadata->list[i]);
        if (metadata->list[i]->is_omitted && !metadata->list[i]->is_known)
            unlisted |= is_waited_for(metadata->list[i]);
        else
            waiting |= is_waited_for(metadata->list[i]);
        pending |= krc_topic_is_pending(metadata->list[i]);
        if (metadata->list[i]->was_asked && metadata->list[i]->error_code == KRC_TOPIC_UNANSWERED)
            metadata->fault = "a broker's metadata leaves out a topic that krc asks for";
    }
    metadata->has_succeeded = !metadata->is_partial;
    metadata->generation += !metadata->is_partial;
    if (metadata->has_all && !metadata->is_partial && !pending)
        metadata->all_generation = metadata->generation;
    metadata->fresh_to_ms = metadata->link->now_ms + metadata->link->settings.metadata_max_age_ms;
    /* Space out consecutive requests.  The backoff resets when no request follows for a while. */
    krc_backoff_fail(metadata->link, &metadata->backoff);
    metadata->refresh |= waiting || metadata->is_partial;
    if (unlisted)
        krc_metadata_await_topic(metadata);
}

/* Handles a Metadata response.  A slow broker's response must not override a newer one: a topic id
 * that changed back would look like another recreation. */
static void answered(struct krc_metadata *metadata, const struct krc_response *answer)
{
    bool is_useless = answer->rc < 0 || answer->sent_at_ms < metadata->asked_at_ms;
    metadata->asking--;
    if (is_useless && (metadata->asking > 0 || metadata->unanswered_since_ms < 0))
        return; /* another broker has responded, or may still respond */
    if (is_useless) {
        metadata->refresh = true;
        krc_backoff_fail(metadata->link, &metadata->backoff);
        return;
    }
    if (!krc_cluster_ids_accept(&metadata->ids, answer)) {
        metadata->refresh = true;
        krc_backoff_fail(metadata->link, &metadata->backoff);
        return;
    }
    const struct krc_metadata_response *response = answer->response;
    if (response->error_code == KRC_KAFKA_REBOOTSTRAP_REQUIRED &&
        metadata->link->settings.rebootstrap) {
        metadata->refresh = true;
        metadata->fault = krc_kafka_error_text(response->error_code);
        krc_backoff_repeat(metadata->link, &metadata->backoff);
        rebootstrap(metadata,
                    "the broker has asked krc to reconnect through the bootstrap servers");
        return;
    }
    if (response->error_code != 0 || response->broker_count <= 0) {
        metadata->refresh = true; /* a broker that is starting up responds like this */
        metadata->fault = response->error_code != 0 ? krc_kafka_error_text(response->error_code)
                                                    : "a broker returned metadata without brokers";
        krc_backoff_fail(metadata->link, &metadata->backoff);
        return;
    }
    metadata->unanswered_since_ms = -1;
    metadata->fault = NULL;
    metadata->ids.has_old_topics = false;
    metadata->asked_at_ms = answer->sent_at_ms;
    /* Copy the id now, because handling the response may free the node. */
    int32_t node_id = answer->node->id;
    take_metadata(metadata, response);
    struct krc_node *from = krc_node_find(metadata->nodes, node_id);
    if (from != NULL && !metadata->is_partial)
        from->metadata_ms = answer->sent_at_ms;
}

static void answered_by_name(void *arg, const struct krc_response *answer)
{
    struct krc_metadata *metadata = arg;
    metadata->has_all = false;
    answered(metadata, answer);
}

static void answered_all(void *arg, const struct krc_response *answer)
{
    struct krc_metadata *metadata = arg;
    metadata->has_all = true;
    answered(metadata, answer);
}

static int fill_names(struct krc_metadata *metadata, struct krc_metadata_request *request)
{
    request->topics =
        krc_arena_take(&metadata->link->arena, (metadata->count + 1) * sizeof *request->topics);
    if (request->topics == NULL)
        return KRC_E_NOMEM;
    for (size_t i = 0; i < metadata->count; i++) {
        struct krc_topic *topic = metadata->list[i];
        topic->was_asked = topic->is_wanted;
        if (topic->is_wanted)
            request->topics[request->topic_count++].name = krc_bytes_of(topic->name);
        if (topic->is_probed) /* the permission to create covers all topics of a request */
            request->allow_auto_topic_creation = false;
    }
    return KRC_OK;
}

static void ask(struct krc_metadata *metadata, struct krc_conn *conn)
{
    struct krc_metadata_request request = {.allow_auto_topic_creation =
                                               metadata->link->settings.auto_create_topics};
    krc_error error;
    krc_arena_reset(&metadata->link->arena);
    int rc = KRC_OK;
    if (metadata->all_wanted)
        request.topic_count = -1;
    else
        rc = fill_names(metadata, &request);
    /* Any code that finds the new metadata outdated sets the flag again. */
    metadata->refresh = metadata->has_succeeded = false;
    metadata->failures = metadata->link->failures;
    metadata->asking++;
    metadata->again_ms = metadata->link->now_ms + KRC_CONN_PATIENCE_MS;
    if (rc >= 0)
        rc = krc_conn_send(conn, &krc_metadata_api, krc_conn_version(conn, &krc_metadata_api),
                           &request, 0, metadata->all_wanted ? answered_all : answered_by_name,
                           metadata, &error);
    if (rc < 0)
        answered(metadata, &(struct krc_response){.rc = rc, .why = error.message});
}

/* Returns whether all known brokers are in backoff, so that only the bootstrap servers can help. */
static bool all_lost(const struct krc_nodes *nodes)
{
    for (size_t i = 0; i < nodes->count; i++) {
        const struct krc_conn *conn = nodes->list[i]->conns[KRC_FOR_REQUESTS];
        if (conn == NULL || conn->state != KRC_CONN_CLOSED || conn->failures == 0 ||
            conn->retry_at_ms <= conn->link->now_ms)
            return false;
    }
    return nodes->count > 0;
}

static bool must_rebootstrap(const struct krc_metadata *metadata)
{
    return metadata->link->settings.rebootstrap && metadata->nodes->count > 0 &&
           (all_lost(metadata->nodes) || (metadata->unanswered_since_ms >= 0 &&
                                          metadata->link->now_ms - metadata->unanswered_since_ms >=
                                              metadata->link->settings.rebootstrap_trigger_ms));
}

/* Asks another broker while the first is slow to respond. */
static int64_t ask_another(struct krc_metadata *metadata)
{
    if (metadata->link->now_ms < metadata->again_ms)
        return metadata->again_ms;
    struct krc_conn *conn = krc_another_conn(metadata->nodes);
    if (conn != NULL)
        ask(metadata, conn);
    return INT64_MAX;
}

bool krc_metadata_confirms(struct krc_metadata *metadata, const struct krc_topic *topic,
                           int32_t index, int64_t since_ms)
{
    const struct krc_partition_info *p = krc_partition_info(topic, index);
    struct krc_replica_lists lists = krc_replicas_get(&topic->replicas, p->replicas);
    bool is_confirmed = true;
    for (int32_t i = 0; i < lists.counts[KRC_REPLICAS]; i++) {
        struct krc_node *node = krc_node_find(metadata->nodes, lists.ids[KRC_REPLICAS][i]);
        if (node == NULL || node->id == p->leader_id || node->metadata_ms >= since_ms)
            continue;
        const struct krc_conn *conn = krc_node_conn(node, KRC_FOR_REQUESTS);
        if (conn != NULL && !krc_conn_is_overdue(conn))
            metadata->witness = node->id;
        is_confirmed = false;
    }
    metadata->refresh |= !is_confirmed;
    return is_confirmed;
}

static struct krc_conn *conn_to_ask(struct krc_metadata *metadata)
{
    struct krc_node *witness = krc_node_find(metadata->nodes, metadata->witness);
    struct krc_conn *conn = witness == NULL ? NULL : krc_node_conn(witness, KRC_FOR_REQUESTS);
    metadata->witness = -1;
    return conn != NULL ? conn : krc_any_conn(metadata->nodes);
}

int64_t krc_metadata_tick(struct krc_metadata *metadata)
{
    if (metadata->asking > 0 && metadata->unanswered_since_ms >= 0)
        return ask_another(metadata);
    bool is_wanted = metadata->refresh || metadata->failures != metadata->link->failures ||
                     metadata->nodes->count == 0;
    if (!is_wanted && metadata->link->now_ms < metadata->fresh_to_ms)
        return metadata->fresh_to_ms;
    if (krc_backoff_waits(metadata->link, &metadata->backoff))
        return metadata->backoff.not_before_ms;
    if (metadata->link->now_ms - metadata->backoff.not_before_ms >=
        metadata->link->settings.retry_backoff_max_ms)
        krc_backoff_clear(&metadata->backoff);
    if (metadata->unanswered_since_ms < 0)
        metadata->unanswered_since_ms = metadata->link->now_ms;
    if (must_rebootstrap(metadata))
        rebootstrap(metadata, "no response from any broker");
    struct krc_conn *conn = conn_to_ask(metadata);
    if (conn != NULL)
        ask(metadata, conn);
    return INT64_MAX; /* connections have their own deadlines */
}

/* ---- Error reporting ------------------------------------------------------------------------ */

static void look_for_topics(const struct krc_metadata *metadata, struct krc_stall_scan *scan)
{
    for (size_t i = 0; i < metadata->count; i++) {
        struct krc_topic *topic = metadata->list[i];
        if (!krc_topic_has_error(topic))
            krc_stall_clear(scan, &topic->absence);
        else
            krc_stall_found(scan, &topic->absence, topic->name, "%s (%s); waiting for the topic",
                            krc_kafka_error_name(topic->error_code),
                            krc_refusal_text(KRC_API_FETCH, topic->error_code));
    }
}

void krc_metadata_look(struct krc_metadata *metadata, struct krc_stall_scan *scan)
{
    if (metadata->fault == NULL)
        krc_stall_clear(scan, &metadata->stall);
    else
        krc_stall_found(scan, &metadata->stall, "", "%s", metadata->fault);
    if (metadata->missing > 0)
        look_for_topics(metadata, scan);
}
