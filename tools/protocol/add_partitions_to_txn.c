/*
 * Reads and writes AddPartitionsToTxn requests and responses.
 */
#include "protocol/add_partitions_to_txn.h"

/* Lower bounds of sizes on the wire, in any version. */
enum { ADDED_TOPIC_MIN = 2, PARTITION_MIN = 6, TOPIC_MIN = 2 };

/*
 * The partitions of a topic:
 *      string   name
 *      [int32]  partitions
 */
static void added_topic(struct krc_wire *w, void *element)
{
    struct krc_add_partitions_request_topic *m = element;
    krc_wire_string(w, &m->name);
    krc_wire_i32_array(w, &m->partitions, &m->partition_count);
    krc_wire_tags(w);
}

/*
 * AddPartitionsToTxn request:
 *      string         transactional id
 *      int64          producer id
 *      int16          producer epoch
 *      [added topic]  topics
 */
void krc_add_partitions_to_txn_request(struct krc_wire *w, void *request)
{
    struct krc_add_partitions_to_txn_request *m = request;
    krc_wire_string(w, &m->transactional_id);
    krc_wire_i64(w, &m->producer_id);
    krc_wire_i16(w, &m->producer_epoch);
    krc_wire_array(w, &m->topics, &m->topic_count, sizeof *m->topics, ADDED_TOPIC_MIN, added_topic);
    krc_wire_tags(w);
}

/*
 * The result for a partition:
 *      int32  index
 *      int16  error code
 */
static void partition(struct krc_wire *w, void *element)
{
    struct krc_add_partitions_partition *m = element;
    krc_wire_i32(w, &m->index);
    krc_wire_error(w, &m->error_code);
    krc_wire_tags(w);
}

/*
 * The results for a topic:
 *      string       name
 *      [partition]  partitions
 */
static void topic(struct krc_wire *w, void *element)
{
    struct krc_add_partitions_topic *m = element;
    krc_wire_string(w, &m->name);
    krc_wire_array(w, &m->partitions, &m->partition_count, sizeof *m->partitions, PARTITION_MIN,
                   partition);
    krc_wire_tags(w);
}

/*
 * AddPartitionsToTxn response:
 *      int32    throttle time in ms
 *      [topic]  topics
 */
void krc_add_partitions_to_txn_response(struct krc_wire *w, void *response)
{
    struct krc_add_partitions_to_txn_response *m = response;
    krc_wire_throttle(w, 1, &m->throttle_time_ms);
    krc_wire_array(w, &m->topics, &m->topic_count, sizeof *m->topics, TOPIC_MIN, topic);
    krc_wire_tags(w);
}
