/*
 * Describes requests and responses for the trace.  Only the fields that this file names are shown.
 * It must never read SASL's bytes, records, the metadata of commits, or the values of settings.
 */
#include "kafka/cluster/trace/messages.h"

/* ---- Security -------------------------------------------------------------------------------- */

static void show_handshake_request(struct krc_trace_line *line, const void *body)
{
    const struct krc_sasl_handshake_request *r = body;
    krc_trace_add(line, ": mechanism %.*s", KRC_TRACE_TEXT(r->mechanism));
}

static void show_handshake_response(struct krc_trace_line *line, const void *body)
{
    const struct krc_sasl_handshake_response *r = body;
    for (int32_t i = 0; i < r->mechanism_count; i++)
        krc_trace_add(line, "%s %.*s", i == 0 ? ": the listener offers" : ",",
                      KRC_TRACE_TEXT(r->mechanisms[i]));
}

static void show_authenticate_response(struct krc_trace_line *line, const void *body)
{
    const struct krc_sasl_authenticate_response *r = body;
    if (r->session_lifetime_ms > 0)
        krc_trace_add(line, ": the session lasts %lld ms", (long long)r->session_lifetime_ms);
}

/* ---- Metadata -------------------------------------------------------------------------------- */

static void show_metadata_request(struct krc_trace_line *line, const void *body)
{
    const struct krc_metadata_request *r = body;
    krc_trace_add(line, ": %stopics",
                  r->topic_count < 0    ? "all "
                  : r->topic_count == 0 ? "no "
                                        : "");
    for (int32_t t = 0; t < r->topic_count; t++)
        krc_trace_add_topic(line, r->topics[t].name, &r->topics[t].id);
}

static void show_leaders(struct krc_trace_line *line, struct krc_wire_rows rows)
{
    struct krc_arena arena = {0};
    struct krc_metadata_partition p;
    for (const char *comma = ""; krc_wire_next(&rows, &p, &arena); comma = ",") {
        if (p.leader_id < 0)
            krc_trace_add(line, "%s partition %d has no leader", comma, (int)p.index);
        else
            krc_trace_add(line, "%s partition %d on broker %d", comma, (int)p.index,
                          (int)p.leader_id);
        if (p.error_code != 0)
            krc_trace_add(line, " (%s)", krc_kafka_error_name(p.error_code));
        krc_arena_reset(&arena);
    }
    krc_arena_free(&arena);
}

static void show_metadata_response(struct krc_trace_line *line, const void *body)
{
    const struct krc_metadata_response *r = body;
    struct krc_arena arena = {0};
    struct krc_metadata_broker broker;
    struct krc_metadata_topic topic;
    krc_trace_add(line, ": cluster %.*s", KRC_TRACE_TEXT(r->cluster_id));
    for (struct krc_wire_rows rows = r->broker_rows; krc_wire_next(&rows, &broker, &arena);) {
        krc_trace_begin_detail(line);
        krc_trace_add(line, " broker %d advertises %.*s:%d", (int)broker.node_id,
                      KRC_TRACE_TEXT(broker.host), (int)broker.port);
    }
    for (struct krc_wire_rows rows = r->rows; krc_wire_next(&rows, &topic, &arena);) {
        krc_trace_begin_detail(line);
        krc_trace_add_topic(line, topic.name, &topic.id);
        krc_trace_add(line, ":");
        krc_trace_add_error(line, topic.error_code);
        show_leaders(line, topic.rows);
        krc_arena_reset(&arena);
    }
    krc_arena_free(&arena);
}

static void show_configs_request(struct krc_trace_line *line, const void *body)
{
    const struct krc_describe_configs_request *r = body;
    for (int32_t i = 0; i < r->resource_count; i++)
        krc_trace_add(line, "%s %.*s", i == 0 ? ":" : ",", KRC_TRACE_TEXT(r->resources[i].name));
}

/* ---- Fetching -------------------------------------------------------------------------------- */

/* Continues the list of a request's partitions. */
static void list_place(struct krc_trace_line *line, struct krc_bytes topic,
                       const struct krc_uuid *id, int32_t partition)
{
    krc_trace_add(line, ",");
    krc_trace_add_topic(line, topic, id);
    krc_trace_add(line, "-%d", (int)partition);
}

/* Begins the line of a response's partition.  Returns false if the partition has an error, in which
 * case its fields mean nothing. */
static bool show_place(struct krc_trace_line *line, struct krc_bytes topic,
                       const struct krc_uuid *id, int32_t partition, int16_t error_code)
{
    krc_trace_begin_detail(line);
    krc_trace_add_topic(line, topic, id);
    krc_trace_add(line, "-%d:", (int)partition);
    krc_trace_add_error(line, error_code);
    return error_code == 0;
}

static void show_isolation(struct krc_trace_line *line, int8_t level)
{
    krc_trace_add(line, ": %s", level == 1 ? "read_committed" : "read_uncommitted");
}

static void show_fetch_request(struct krc_trace_line *line, const void *body)
{
    const struct krc_fetch_request *r = body;
    show_isolation(line, r->isolation_level);
    if (r->session_id != 0)
        krc_trace_add(line, ", session %d, epoch %d", (int)r->session_id, (int)r->session_epoch);
    for (int32_t t = 0; t < r->topic_count; t++) {
        const struct krc_fetch_request_topic *topic = &r->topics[t];
        for (int32_t i = 0; i < topic->partition_count; i++) {
            list_place(line, topic->name, &topic->id, topic->partitions[i].index);
            krc_trace_add(line, " at %lld", (long long)topic->partitions[i].fetch_offset);
        }
    }
}

static void show_fetched(struct krc_trace_line *line, const struct krc_fetch_partition *p)
{
    krc_trace_add(line, " %zu bytes, log start %lld, last stable offset %lld, high watermark %lld",
                  p->records.len, (long long)p->log_start_offset, (long long)p->last_stable_offset,
                  (long long)p->high_watermark);
    if (p->aborted_count > 0)
        krc_trace_add(line, ", aborted transactions %d", (int)p->aborted_count);
    if (p->preferred_read_replica >= 0)
        krc_trace_add(line, ", preferred replica %d", (int)p->preferred_read_replica);
    if (p->diverging_end_offset >= 0)
        krc_trace_add(line, "; the log diverges at offset %lld",
                      (long long)p->diverging_end_offset);
    if (p->last_stable_offset >= 0 && p->last_stable_offset < p->high_watermark)
        krc_trace_add(line, "; an open transaction stops read_committed at offset %lld",
                      (long long)p->last_stable_offset);
}

static void show_fetch_response(struct krc_trace_line *line, const void *body)
{
    const struct krc_fetch_response *r = body;
    for (int32_t t = 0; t < r->topic_count; t++) {
        const struct krc_fetch_topic *topic = &r->topics[t];
        const struct krc_fetch_partition *p = topic->partitions;
        for (int32_t i = 0; i < topic->partition_count; i++, p++)
            if (show_place(line, topic->name, &topic->id, p->index, p->error_code))
                show_fetched(line, p);
    }
}

static void show_offsets_request(struct krc_trace_line *line, const void *body)
{
    const struct krc_list_offsets_request *r = body;
    show_isolation(line, r->isolation_level);
    for (int32_t t = 0; t < r->topic_count; t++) {
        const struct krc_list_offsets_request_partition *p = r->topics[t].partitions;
        for (int32_t i = 0; i < r->topics[t].partition_count; i++, p++) {
            list_place(line, r->topics[t].name, NULL, p->index);
            if (p->timestamp == KRC_TIMESTAMP_LATEST)
                krc_trace_add(line, " latest");
            else if (p->timestamp == KRC_TIMESTAMP_EARLIEST)
                krc_trace_add(line, " earliest");
            else
                krc_trace_add(line, " at timestamp %lld", (long long)p->timestamp);
        }
    }
}

static void show_offsets_response(struct krc_trace_line *line, const void *body)
{
    const struct krc_list_offsets_response *r = body;
    for (int32_t t = 0; t < r->topic_count; t++) {
        const struct krc_list_offsets_partition *p = r->topics[t].partitions;
        for (int32_t i = 0; i < r->topics[t].partition_count; i++, p++)
            if (show_place(line, r->topics[t].name, NULL, p->index, p->error_code))
                krc_trace_add(line, " offset %lld", (long long)p->offset);
    }
}

static void show_epochs_response(struct krc_trace_line *line, const void *body)
{
    const struct krc_offset_for_leader_epoch_response *r = body;
    for (int32_t t = 0; t < r->topic_count; t++) {
        const struct krc_epoch_partition *p = r->topics[t].partitions;
        for (int32_t i = 0; i < r->topics[t].partition_count; i++, p++)
            if (show_place(line, r->topics[t].name, NULL, p->index, p->error_code))
                krc_trace_add(line, " leader epoch %d ends at offset %lld", (int)p->leader_epoch,
                              (long long)p->end_offset);
    }
}

/* ---- Groups ---------------------------------------------------------------------------------- */

static void show_coordinator_request(struct krc_trace_line *line, const void *body)
{
    const struct krc_find_coordinator_request *r = body;
    krc_trace_add(line, ": %s %.*s", r->key_type == 0 ? "group" : "transactional id",
                  KRC_TRACE_TEXT(r->key));
}

static void show_coordinator_response(struct krc_trace_line *line, const void *body)
{
    const struct krc_find_coordinator_response *r = body;
    if (r->error_code == 0)
        krc_trace_add(line, ": broker %d at %.*s:%d", (int)r->node_id, KRC_TRACE_TEXT(r->host),
                      (int)r->port);
}

static void show_join_request(struct krc_trace_line *line, const void *body)
{
    const struct krc_join_group_request *r = body;
    krc_trace_add(
        line,
        ": group %.*s, member \"%.*s\", session.timeout.ms %d, max.poll.interval.ms %d, assignors",
        KRC_TRACE_TEXT(r->group), KRC_TRACE_TEXT(r->member_id), (int)r->session_timeout_ms,
        (int)r->rebalance_timeout_ms);
    for (int32_t i = 0; i < r->protocol_count; i++)
        krc_trace_add(line, " %.*s", KRC_TRACE_TEXT(r->protocols[i].name));
}

static void show_join_response(struct krc_trace_line *line, const void *body)
{
    const struct krc_join_group_response *r = body;
    if (r->error_code == 0)
        krc_trace_add(line, ": generation %d, assignor %.*s, leader %.*s", (int)r->generation_id,
                      KRC_TRACE_TEXT(r->protocol_name), KRC_TRACE_TEXT(r->leader));
    for (int32_t i = 0; i < r->member_count; i++) {
        krc_trace_begin_detail(line);
        krc_trace_add(line, " member %.*s", KRC_TRACE_TEXT(r->members[i].member_id));
    }
}

static void show_sync_request(struct krc_trace_line *line, const void *body)
{
    const struct krc_sync_group_request *r = body;
    krc_trace_add(line, ": group %.*s, generation %d", KRC_TRACE_TEXT(r->group),
                  (int)r->generation_id);
}

static void show_heartbeat_request(struct krc_trace_line *line, const void *body)
{
    const struct krc_heartbeat_request *r = body;
    krc_trace_add(line, ": group %.*s, generation %d", KRC_TRACE_TEXT(r->group),
                  (int)r->generation_id);
}

static void show_leave_request(struct krc_trace_line *line, const void *body)
{
    const struct krc_leave_group_request *r = body;
    krc_trace_add(line, ": group %.*s, member \"%.*s\"", KRC_TRACE_TEXT(r->group),
                  KRC_TRACE_TEXT(r->member_id));
}

static void show_consumer_heartbeat_request(struct krc_trace_line *line, const void *body)
{
    const struct krc_consumer_group_heartbeat_request *r = body;
    krc_trace_add(line, ": group %.*s, member \"%.*s\", epoch %d%s", KRC_TRACE_TEXT(r->group),
                  KRC_TRACE_TEXT(r->member_id), (int)r->member_epoch,
                  r->member_epoch == KRC_MEMBER_JOINS ? " (joins)"
                  : r->member_epoch < 0               ? " (leaves)"
                                                      : "");
}

static void show_consumer_heartbeat_response(struct krc_trace_line *line, const void *body)
{
    const struct krc_consumer_group_heartbeat_response *r = body;
    if (r->error_code == 0)
        krc_trace_add(line, ": epoch %d%s", (int)r->member_epoch,
                      r->assignment_count >= 0 ? ", with an assignment" : "");
    else if (r->error_message.len > 0)
        krc_trace_add(line, ": %.*s", KRC_TRACE_TEXT(r->error_message));
}

static void show_commit_request(struct krc_trace_line *line, const void *body)
{
    const struct krc_offset_commit_request *r = body;
    krc_trace_add(line, ": group %.*s", KRC_TRACE_TEXT(r->group));
    for (int32_t t = 0; t < r->topic_count; t++) {
        const struct krc_offset_commit_request_topic *topic = &r->topics[t];
        for (int32_t i = 0; i < topic->partition_count; i++) {
            list_place(line, topic->name, &topic->id, topic->partitions[i].index);
            krc_trace_add(line, " at %lld", (long long)topic->partitions[i].committed_offset);
        }
    }
}

static void show_commit_response(struct krc_trace_line *line, const void *body)
{
    const struct krc_offset_commit_response *r = body;
    for (int32_t t = 0; t < r->topic_count; t++) {
        const struct krc_offset_commit_partition *p = r->topics[t].partitions;
        for (int32_t i = 0; i < r->topics[t].partition_count; i++, p++)
            if (p->error_code != 0)
                show_place(line, r->topics[t].name, &r->topics[t].id, p->index, p->error_code);
    }
}

static void show_committed_request(struct krc_trace_line *line, const void *body)
{
    const struct krc_offset_fetch_request *r = body;
    krc_trace_add(line, ": group %.*s", KRC_TRACE_TEXT(r->group));
}

static void show_committed_response(struct krc_trace_line *line, const void *body)
{
    const struct krc_offset_fetch_response *r = body;
    for (int32_t t = 0; t < r->topic_count; t++) {
        const struct krc_offset_fetch_partition *p = r->topics[t].partitions;
        for (int32_t i = 0; i < r->topics[t].partition_count; i++, p++) {
            if (!show_place(line, r->topics[t].name, &r->topics[t].id, p->index, p->error_code))
                continue;
            if (p->committed_offset < 0)
                krc_trace_add(line, " no committed offset");
            else
                krc_trace_add(line, " committed offset %lld", (long long)p->committed_offset);
        }
    }
}

/* ---- All APIs -------------------------------------------------------------------------------- */

struct krc_traced_api krc_traced_api(enum krc_api_name api)
{
#define ROW(NAME, CATEGORY, request, response) \
    [KRC_API_##NAME] = {KRC_TRACE_##CATEGORY, request, response}
    static const struct krc_traced_api rows[KRC_API_COUNT] = {
        ROW(SASL_HANDSHAKE, SECURITY, show_handshake_request, show_handshake_response),
        ROW(SASL_AUTHENTICATE, SECURITY, NULL, show_authenticate_response),
        ROW(DESCRIBE_ACLS, SECURITY, NULL, NULL),
        ROW(METADATA, METADATA, show_metadata_request, show_metadata_response),
        ROW(DESCRIBE_CONFIGS, METADATA, show_configs_request, NULL),
        ROW(DESCRIBE_TOPIC_PARTITIONS, METADATA, NULL, NULL),
        ROW(CREATE_PARTITIONS, METADATA, NULL, NULL),
        ROW(CREATE_TOPICS, METADATA, NULL, NULL),
        ROW(INCREMENTAL_ALTER_CONFIGS, METADATA, NULL, NULL),
        ROW(FETCH, FETCH, show_fetch_request, show_fetch_response),
        ROW(LIST_OFFSETS, FETCH, show_offsets_request, show_offsets_response),
        ROW(OFFSET_FOR_LEADER_EPOCH, FETCH, NULL, show_epochs_response),
        ROW(FIND_COORDINATOR, GROUP, show_coordinator_request, show_coordinator_response),
        ROW(JOIN_GROUP, GROUP, show_join_request, show_join_response),
        ROW(SYNC_GROUP, GROUP, show_sync_request, NULL),
        ROW(HEARTBEAT, GROUP, show_heartbeat_request, NULL),
        ROW(LEAVE_GROUP, GROUP, show_leave_request, NULL),
        ROW(CONSUMER_GROUP_HEARTBEAT, GROUP, show_consumer_heartbeat_request,
            show_consumer_heartbeat_response),
        ROW(OFFSET_COMMIT, GROUP, show_commit_request, show_commit_response),
        ROW(OFFSET_FETCH, GROUP, show_committed_request, show_committed_response),
        ROW(OFFSET_DELETE, GROUP, NULL, NULL),
        ROW(LIST_GROUPS, GROUP, NULL, NULL),
        ROW(DELETE_GROUPS, GROUP, NULL, NULL),
        ROW(DESCRIBE_GROUPS, GROUP, NULL, NULL),
        ROW(CONSUMER_GROUP_DESCRIBE, GROUP, NULL, NULL),
        ROW(SHARE_GROUP_DESCRIBE, GROUP, NULL, NULL),
        ROW(STREAMS_GROUP_DESCRIBE, GROUP, NULL, NULL),
    };
#undef ROW
    return rows[api].category != 0 ? rows[api]
                                   : (struct krc_traced_api){.category = KRC_TRACE_BROKER};
}
