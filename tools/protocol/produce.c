/*
 * Reads and writes Produce requests and responses.
 */
#include "protocol/produce.h"

/* Lower bounds of sizes on the wire, in any version. */
enum {
    PARTITION_DATA_MIN = 5,
    TOPIC_DATA_MIN = 2,
    RECORD_ERROR_MIN = 5,
    PARTITION_MIN = 30,
    TOPIC_MIN = 2
};

/*
 * The data for a partition:
 *      int32  index
 *      bytes  records, nullable
 */
static void partition_data(struct krc_wire *w, void *element)
{
    struct krc_produce_request_partition *m = element;
    krc_wire_i32(w, &m->index);
    krc_wire_nullable_bytes(w, &m->records);
    krc_wire_tags(w);
}

/*
 * The data for a topic:
 *      string            name
 *      [partition data]  partitions
 */
static void topic_data(struct krc_wire *w, void *element)
{
    struct krc_produce_request_topic *m = element;
    krc_wire_string(w, &m->name);
    krc_wire_array(w, &m->partitions, &m->partition_count, sizeof *m->partitions,
                   PARTITION_DATA_MIN, partition_data);
    krc_wire_tags(w);
}

/*
 * Produce request:
 *      string        transactional id, nullable
 *      int16         acks
 *      int32         timeout in ms
 *      [topic data]  topics
 */
void krc_produce_request(struct krc_wire *w, void *request)
{
    struct krc_produce_request *m = request;
    krc_wire_nullable_string(w, &m->transactional_id);
    krc_wire_i16(w, &m->acks);
    krc_wire_i32(w, &m->timeout_ms);
    krc_wire_array(w, &m->topics, &m->topic_count, sizeof *m->topics, TOPIC_DATA_MIN, topic_data);
    krc_wire_tags(w);
}

/*
 * A record that was rejected:
 *      int32   index
 *      string  message, nullable
 */
static void record_error(struct krc_wire *w, void *element)
{
    struct krc_produce_record_error *m = element;
    krc_wire_i32(w, &m->index);
    krc_wire_nullable_string(w, &m->message);
    krc_wire_tags(w);
}

/*
 * The result for a partition:
 *      int32           index
 *      int16           error code
 *      int64           base offset
 *      int64           log append time in ms
 *      int64           log start offset
 *      [record error]  record errors            v8+
 *      string          error message, nullable  v8+
 */
static void partition(struct krc_wire *w, void *element)
{
    struct krc_produce_partition *m = element;
    krc_wire_i32(w, &m->index);
    krc_wire_error(w, &m->error_code);
    krc_wire_i64(w, &m->base_offset);
    krc_wire_i64(w, &m->log_append_time_ms);
    krc_wire_i64(w, &m->log_start_offset);
    if (w->version >= 8)
        krc_wire_array(w, &m->record_errors, &m->record_error_count, sizeof *m->record_errors,
                       RECORD_ERROR_MIN, record_error);
    if (w->version >= 8)
        krc_wire_nullable_string(w, &m->error_message);
    krc_wire_tags(w);
}

/*
 * The results for a topic:
 *      string       name
 *      [partition]  partitions
 */
static void topic(struct krc_wire *w, void *element)
{
    struct krc_produce_topic *m = element;
    krc_wire_string(w, &m->name);
    krc_wire_array(w, &m->partitions, &m->partition_count, sizeof *m->partitions, PARTITION_MIN,
                   partition);
    krc_wire_tags(w);
}

/*
 * Produce response:
 *      [topic]  topics
 *      int32    throttle time in ms
 */
void krc_produce_response(struct krc_wire *w, void *response)
{
    struct krc_produce_response *m = response;
    krc_wire_array(w, &m->topics, &m->topic_count, sizeof *m->topics, TOPIC_MIN, topic);
    krc_wire_throttle(w, 6, &m->throttle_time_ms);
    krc_wire_tags(w);
}
