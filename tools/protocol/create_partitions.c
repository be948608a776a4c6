/*
 * Reads and writes CreatePartitions requests and responses.
 */
#include "protocol/create_partitions.h"

/* Lower bounds of sizes on the wire, in any version. */
enum { NEW_PARTITION_MIN = 1, GROWING_TOPIC_MIN = 6, GROWN_TOPIC_MIN = 4 };

/*
 * The replicas of a new partition:
 *      [int32]  brokers
 */
static void new_partition(struct krc_wire *w, void *element)
{
    struct krc_new_partition *m = element;
    krc_wire_i32_array(w, &m->brokers, &m->broker_count);
    krc_wire_tags(w);
}

/*
 * A topic that gets partitions:
 *      string           name
 *      int32            partition count
 *      [new partition]  assignments, nullable
 */
static void growing_topic(struct krc_wire *w, void *element)
{
    struct krc_growing_topic *m = element;
    krc_wire_string(w, &m->name);
    krc_wire_i32(w, &m->partition_count);
    krc_wire_nullable_array(w, &m->assignments, &m->assignment_count, sizeof *m->assignments,
                            NEW_PARTITION_MIN, new_partition);
    krc_wire_tags(w);
}

/*
 * CreatePartitions request:
 *      [growing topic]  topics
 *      int32            timeout in ms
 *      bool             validate only
 */
void krc_create_partitions_request(struct krc_wire *w, void *request)
{
    struct krc_create_partitions_request *m = request;
    krc_wire_array(w, &m->topics, &m->topic_count, sizeof *m->topics, GROWING_TOPIC_MIN,
                   growing_topic);
    krc_wire_i32(w, &m->timeout_ms);
    krc_wire_bool(w, &m->validate_only);
    krc_wire_tags(w);
}

/*
 * The result for a topic:
 *      string  name
 *      int16   error code
 *      string  error message, nullable
 */
static void grown_topic(struct krc_wire *w, void *element)
{
    struct krc_grown_topic *m = element;
    krc_wire_string(w, &m->name);
    krc_wire_error(w, &m->error_code);
    krc_wire_nullable_string(w, &m->error_message);
    krc_wire_tags(w);
}

/*
 * CreatePartitions response:
 *      int32          throttle time in ms
 *      [grown topic]  results
 */
void krc_create_partitions_response(struct krc_wire *w, void *response)
{
    struct krc_create_partitions_response *m = response;
    krc_wire_throttle(w, 1, &m->throttle_time_ms);
    krc_wire_array(w, &m->results, &m->result_count, sizeof *m->results, GROWN_TOPIC_MIN,
                   grown_topic);
    krc_wire_tags(w);
}
