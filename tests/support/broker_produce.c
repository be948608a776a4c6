#include "tests/support/broker_produce.h"

#include <check.h>
#include <stdio.h>

#include "kafka/records/records.h"
#include "protocol/apis.h"

static void *take(size_t count, size_t size)
{
    return krc_arena_take(&world.arena, (count + 1) * size);
}

static const char *text_of(struct krc_bytes bytes)
{
    return bytes.data == NULL ? NULL : krc_arena_text(&world.arena, bytes);
}

static bool batch_at(const struct world_partition *p, size_t at, struct krc_batch_header *h)
{
    return at < p->log.len && krc_batch_parse(p->log.data + at, p->log.len - at, h, NULL) == 1;
}

/* ---- Topics --------------------------------------------------------------------------------- */

static int find_setting(const struct world_topic *topic, const char *name)
{
    int i = 0;
    while (i < topic->setting_count && strcmp(topic->settings[i].name, name) != 0)
        i++;
    return i;
}

const char *world_get(const struct world_topic *topic, const char *name)
{
    int i = find_setting(topic, name);
    return i < topic->setting_count ? topic->settings[i].value : NULL;
}

void world_set(struct world_topic *topic, const char *name, const char *value)
{
    int i = find_setting(topic, name);
    struct world_setting *setting = &topic->settings[i];
    if (value == NULL && i < topic->setting_count)
        *setting = topic->settings[--topic->setting_count];
    if (value == NULL)
        return;
    topic->setting_count += i == topic->setting_count;
    snprintf(setting->name, sizeof setting->name, "%s", name);
    snprintf(setting->value, sizeof setting->value, "%s", value);
}

const char *world_forbidden_setting;
bool world_dictates_replicas;

/* As in Kafka 4, there is no message format.  Nor is there a setting "unknown". */
static int16_t judge_setting(struct krc_bytes name, struct krc_bytes value)
{
    char pair[200];
    const char *forbidden = world_forbidden_setting;
    snprintf(pair, sizeof pair, "%s=%s", text_of(name), value.data == NULL ? "" : text_of(value));
    if (forbidden != NULL && (krc_bytes_are(name, forbidden) || strcmp(pair, forbidden) == 0))
        return KRC_KAFKA_POLICY_VIOLATION;
    return krc_bytes_are(name, "unknown") || krc_bytes_are(name, "message.format.version")
               ? KRC_KAFKA_INVALID_CONFIG
               : 0;
}

static void create_topic(const struct krc_create_topics_request *request,
                         struct krc_create_topics_response *response)
{
    const struct krc_new_topic *wanted = request->topics;
    response->topics = take(response->topic_count = 1, sizeof *response->topics);
    response->topics->name = wanted->name;
    response->topics->error_code = world_find(wanted->name) != NULL
                                       ? KRC_KAFKA_TOPIC_ALREADY_EXISTS
                                       : world_fault(KRC_API_CREATE_TOPICS, -1);
    if (world_dictates_replicas && wanted->replication_factor != -1)
        response->topics->error_code = KRC_KAFKA_POLICY_VIOLATION;
    for (int32_t i = 0; response->topics->error_code == 0 && i < wanted->config_count; i++)
        response->topics->error_code =
            judge_setting(wanted->configs[i].name, wanted->configs[i].value);
    if (response->topics->error_code != 0 || request->validate_only)
        return;
    struct world_topic *topic = world_topic(text_of(wanted->name), wanted->partition_count);
    topic->asked_replicas = wanted->replication_factor;
    for (int32_t i = 0; i < wanted->config_count; i++)
        world_set(topic, text_of(wanted->configs[i].name), text_of(wanted->configs[i].value));
}

static void grow_topic(const struct krc_create_partitions_request *request,
                       struct krc_create_partitions_response *response)
{
    struct world_topic *topic = world_find(request->topics->name);
    response->results = take(response->result_count = 1, sizeof *response->results);
    response->results->name = request->topics->name;
    if (request->topics->partition_count <= topic->count)
        response->results->error_code = KRC_KAFKA_INVALID_PARTITIONS;
    else if (!request->validate_only)
        topic->count = request->topics->partition_count;
}

static void alter_topic(const struct krc_altered_resource *resource,
                        struct krc_incremental_alter_configs_response *response)
{
    response->results = take(response->result_count = 1, sizeof *response->results);
    response->results->error_code = world_fault(KRC_API_INCREMENTAL_ALTER_CONFIGS, -1);
    for (int32_t i = 0; response->results->error_code == 0 && i < resource->change_count; i++)
        response->results->error_code =
            judge_setting(resource->changes[i].name, resource->changes[i].value);
    for (int32_t i = 0; response->results->error_code == 0 && i < resource->change_count; i++)
        world_set(world_find(resource->name), text_of(resource->changes[i].name),
                  text_of(resource->changes[i].value));
}

/* ---- The coordinator ------------------------------------------------------------------------ */

static void write_markers(int type)
{
    for (int i = 0; i < WORLD_TOPICS * WORLD_PARTITIONS; i++) {
        struct world_partition *p =
            &world.topics[i / WORLD_PARTITIONS].partitions[i % WORLD_PARTITIONS];
        size_t at = p->log.len;
        if (!p->is_in_transaction)
            continue;
        build_marker(&p->log, p->end++, RESTORE_PRODUCER, world.producer_epoch, type);
        krc_put_be32(p->log.data + at + KRC_BATCH_PREFIX, (uint32_t)p->epoch);
        p->is_in_transaction = false;
    }
}

void world_abort_transaction(void)
{
    world.producer_epoch++;
    write_markers(KRC_CONTROL_ABORT);
}

static int16_t coordinator_error(const struct broker_request *r, int64_t producer, int16_t epoch)
{
    if (world.denies_transactions)
        return KRC_KAFKA_TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
    if (r->node != world.coordinator)
        return KRC_KAFKA_NOT_COORDINATOR;
    if (producer != RESTORE_PRODUCER)
        return KRC_KAFKA_INVALID_PRODUCER_ID_MAPPING;
    return epoch != world.producer_epoch ? KRC_KAFKA_PRODUCER_FENCED
                                         : world_fault(r->frame.api, -1);
}

static bool has_open_transaction(void)
{
    for (int i = 0; i < WORLD_TOPICS * WORLD_PARTITIONS; i++)
        if (world.topics[i / WORLD_PARTITIONS].partitions[i % WORLD_PARTITIONS].is_in_transaction)
            return true;
    return false;
}

/* As in Kafka, the epoch grows by one, and by another if a transaction must be aborted. */
static void init_producer(const struct broker_request *r,
                          struct krc_init_producer_id_response *response)
{
    const struct krc_init_producer_id_request *request = r->frame.body;
    if (request->transactional_id.data == NULL) {
        response->error_code = world_fault(r->frame.api, -1);
        response->producer_id = RESTORE_PRODUCER + ++world.producers;
    } else if ((response->error_code =
                    coordinator_error(r, RESTORE_PRODUCER, world.producer_epoch)) == 0) {
        if (has_open_transaction())
            world_abort_transaction();
        response->producer_id = RESTORE_PRODUCER;
        response->producer_epoch = ++world.producer_epoch;
        world.transaction_ms = request->transaction_timeout_ms;
    }
}

static void describe_transaction(struct krc_describe_transactions_response *response)
{
    if (world.transaction_ms == 0)
        return;
    response->transactions = take(response->transaction_count = 1, sizeof *response->transactions);
    response->transactions->timeout_ms = world.transaction_ms;
}

static void add_partitions(const struct broker_request *r,
                           struct krc_add_partitions_to_txn_response *response)
{
    const struct krc_add_partitions_to_txn_request *request = r->frame.body;
    int16_t code = coordinator_error(r, request->producer_id, request->producer_epoch);
    struct krc_add_partitions_topic *to = response->topics =
        take(response->topic_count = 1, sizeof *to);
    to->partitions = take(WORLD_PARTITIONS, sizeof *to->partitions);
    for (; to->partition_count < request->topics->partition_count; to->partition_count++) {
        int32_t index = request->topics->partitions[to->partition_count];
        to->partitions[to->partition_count] = (struct krc_add_partitions_partition){index, code};
        if (code == 0)
            world_find(request->topics->name)->partitions[index].is_in_transaction = true;
    }
}

static void end_transaction(const struct broker_request *r, struct krc_end_txn_response *response)
{
    const struct krc_end_txn_request *request = r->frame.body;
    if ((response->error_code =
             coordinator_error(r, request->producer_id, request->producer_epoch)) == 0)
        write_markers(request->commits ? KRC_CONTROL_COMMIT : KRC_CONTROL_ABORT);
}

/* ---- Leaders -------------------------------------------------------------------------------- */

/* The producer's state is what the log has of it from `expired_to` on.  `*offset` becomes that of an
 * earlier copy among its last five batches. */
static int16_t check_sequence(const struct world_partition *p, const struct krc_batch_header *sent,
                              int64_t *offset)
{
    struct krc_batch_header h;
    int32_t next = -1, since_copy = 5;
    for (size_t at = 0; batch_at(p, at, &h); at += (size_t)h.size) {
        if (h.producer_id != sent->producer_id || (h.base_offset < p->expired_to && !h.control))
            continue;
        if (h.producer_epoch > sent->producer_epoch)
            return KRC_KAFKA_INVALID_PRODUCER_EPOCH;
        if (h.producer_epoch < sent->producer_epoch || h.control)
            continue;
        next = h.base_sequence + h.count;
        since_copy = h.base_sequence == sent->base_sequence ? 0 : since_copy + 1;
        *offset = since_copy == 0 ? h.base_offset : *offset;
    }
    return next < 0 || next == sent->base_sequence || since_copy < 5
               ? 0
               : KRC_KAFKA_OUT_OF_ORDER_SEQUENCE_NUMBER;
}

static int16_t append(struct world_partition *p, struct krc_bytes batch,
                      struct krc_produce_partition *result)
{
    int64_t *offset = &result->base_offset;
    struct krc_batch_header h;
    size_t at = p->log.len;
    if (krc_batch_parse(batch.data, batch.len, &h, NULL) != 1 ||
        krc_batch_check_crc(batch.data, &h, NULL) < 0)
        return KRC_KAFKA_CORRUPT_MESSAGE;
    if (h.magic != 2 || h.base_offset != 0 || h.last_offset != h.count - 1 || h.has_delete_horizon)
        return KRC_KAFKA_INVALID_RECORD;
    if (world.batch_max > 0 && batch.len > world.batch_max)
        return KRC_KAFKA_MESSAGE_TOO_LARGE;
    *offset = p->end;
    int16_t code = check_sequence(p, &h, offset);
    if (*offset < p->end) /* a duplicate */
        result->log_append_time_ms = h.max_timestamp;
    if (code != 0 || *offset < p->end)
        return code;
    build_append(&p->log, batch.data, batch.len);
    krc_put_be64(p->log.data + at, (uint64_t)p->end);
    krc_put_be32(p->log.data + at + KRC_BATCH_PREFIX, (uint32_t)p->epoch);
    p->end += h.count;
    return 0;
}

/* A batch that has timed out is appended nevertheless. */
static void produce(const struct broker_request *r, struct krc_produce_response *response)
{
    const struct krc_produce_request_topic *from =
        ((const struct krc_produce_request *)r->frame.body)->topics;
    struct krc_produce_topic *to = response->topics = take(response->topic_count = 1, sizeof *to);
    *to = (struct krc_produce_topic){from->name, take(WORLD_PARTITIONS, sizeof *to->partitions),
                                     from->partition_count};
    for (int32_t i = 0; i < from->partition_count; i++) {
        int32_t index = from->partitions[i].index;
        struct world_partition *p = &world_find(from->name)->partitions[index];
        struct krc_produce_partition *result = &to->partitions[i];
        int16_t fault = p->leader != r->node ? KRC_KAFKA_NOT_LEADER_OR_FOLLOWER
                                             : world_fault(KRC_API_PRODUCE, index);
        *result = (struct krc_produce_partition){index, .log_append_time_ms = -1};
        if (fault == 0 || fault == KRC_KAFKA_REQUEST_TIMED_OUT)
            result->error_code = append(p, from->partitions[i].records, result);
        if (fault != 0)
            result->error_code = fault;
    }
}

/* Some tests send requests without any content. */
bool broker_answer_producer(struct broker_request *r, void *response)
{
    if (!world.takes_records)
        return false;
    switch (r->frame.api) {
    case KRC_API_PRODUCE:
        produce(r, response);
        return true;
    case KRC_API_INIT_PRODUCER_ID:
        init_producer(r, response);
        return true;
    case KRC_API_ADD_PARTITIONS_TO_TXN:
        add_partitions(r, response);
        return true;
    case KRC_API_DESCRIBE_TRANSACTIONS:
        describe_transaction(response);
        return true;
    case KRC_API_END_TXN:
        end_transaction(r, response);
        return true;
    case KRC_API_CREATE_TOPICS:
        create_topic(r->frame.body, response);
        return true;
    case KRC_API_CREATE_PARTITIONS:
        grow_topic(r->frame.body, response);
        return true;
    case KRC_API_INCREMENTAL_ALTER_CONFIGS:
        alter_topic(
            ((const struct krc_incremental_alter_configs_request *)r->frame.body)->resources,
            response);
        return true;
    default:
        return false;
    }
}

/* ---- What a log has ------------------------------------------------------------------------- */

static bool is_committed(const struct world_partition *p, size_t at, int64_t producer)
{
    struct krc_batch_header h;
    int type;
    for (; batch_at(p, at, &h); at += (size_t)h.size)
        if (h.control && h.producer_id == producer)
            return krc_batch_control_type(p->log.data + at, &h, &type, NULL) == KRC_OK &&
                   type == KRC_CONTROL_COMMIT;
    return false;
}

const char *world_committed_text(const struct world_partition *p, int64_t from)
{
    static struct krc_buffer text, scratch;
    struct krc_codecs *codecs = krc_codecs_new();
    struct krc_batch_header h;
    struct krc_records records;
    char time[24];
    text.len = 0;
    for (size_t at = 0; batch_at(p, at, &h); at += (size_t)h.size) {
        if (h.control || (h.transactional && !is_committed(p, at, h.producer_id)))
            continue;
        ck_assert_int_eq(
            krc_records_open(&records, p->log.data + at, &h, codecs, 1 << 24, &scratch, NULL),
            KRC_OK);
        for (struct krc_record r; krc_records_next(&records, &r);) {
            if (r.offset < from)
                continue;
            build_append(&text, r.key.data, r.key.len);
            build_append(&text, "=", 1);
            build_append(&text, r.value.data, r.value.len);
            build_append(&text, time,
                         (size_t)snprintf(time, sizeof time, "@%lld ", (long long)r.timestamp_ms));
        }
    }
    build_append(&text, "", 1);
    krc_codecs_free(codecs);
    return (const char *)text.data;
}
