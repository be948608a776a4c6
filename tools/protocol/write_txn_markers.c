/*
 * Reads and writes WriteTxnMarkers requests and responses.
 */
#include "protocol/write_txn_markers.h"

/* Minimum sizes on the wire, in any version. */
enum { REQUEST_TOPIC_MIN = 3, MARKER_MIN = 17, PARTITION_MIN = 6, TOPIC_MIN = 3, RESULT_MIN = 10 };

/*
 * A topic in which a transaction ends:
 *      string   name
 *      [int32]  partitions
 */
static void request_topic(struct krc_wire *w, void *element)
{
    struct krc_txn_marker_request_topic *t = element;
    krc_wire_string(w, &t->name);
    krc_wire_i32_array(w, &t->partitions, &t->partition_count);
    krc_wire_tags(w);
}

/*
 * A marker:
 *      int64    producer id
 *      int16    producer epoch
 *      bool     true: commit, false: abort
 *      [topic]
 *      int32    coordinator epoch
 *      int8     transaction version  v2+
 */
static void marker(struct krc_wire *w, void *element)
{
    struct krc_txn_marker *m = element;
    krc_wire_i64(w, &m->producer_id);
    krc_wire_i16(w, &m->producer_epoch);
    krc_wire_bool(w, &m->commits);
    krc_wire_array(w, &m->topics, &m->topic_count, sizeof *m->topics, REQUEST_TOPIC_MIN,
                   request_topic);
    krc_wire_i32(w, &m->coordinator_epoch);
    if (w->version >= 2)
        krc_wire_i8(w, &m->transaction_version);
    krc_wire_tags(w);
}

/*
 * WriteTxnMarkers request:
 *      [marker]
 */
void krc_write_txn_markers_request(struct krc_wire *w, void *request)
{
    struct krc_write_txn_markers_request *r = request;
    krc_wire_array(w, &r->markers, &r->marker_count, sizeof *r->markers, MARKER_MIN, marker);
    krc_wire_tags(w);
}

/*
 * The result for a partition:
 *      int32  partition
 *      int16  error code
 */
static void partition(struct krc_wire *w, void *element)
{
    struct krc_txn_marker_partition *p = element;
    krc_wire_i32(w, &p->index);
    krc_wire_error(w, &p->error_code);
    krc_wire_tags(w);
}

/*
 * The results for a topic:
 *      string       name
 *      [partition]
 */
static void topic(struct krc_wire *w, void *element)
{
    struct krc_txn_marker_topic *t = element;
    krc_wire_string(w, &t->name);
    krc_wire_array(w, &t->partitions, &t->partition_count, sizeof *t->partitions, PARTITION_MIN,
                   partition);
    krc_wire_tags(w);
}

/*
 * The results for a marker:
 *      int64    producer id
 *      [topic]
 */
static void result(struct krc_wire *w, void *element)
{
    struct krc_txn_marker_result *m = element;
    krc_wire_i64(w, &m->producer_id);
    krc_wire_array(w, &m->topics, &m->topic_count, sizeof *m->topics, TOPIC_MIN, topic);
    krc_wire_tags(w);
}

/*
 * WriteTxnMarkers response:
 *      [result]
 */
void krc_write_txn_markers_response(struct krc_wire *w, void *response)
{
    struct krc_write_txn_markers_response *r = response;
    krc_wire_array(w, &r->markers, &r->marker_count, sizeof *r->markers, RESULT_MIN, result);
    krc_wire_tags(w);
}
