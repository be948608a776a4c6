/*
 * Reads and writes CreateTopics requests and responses.
 */
#include "protocol/create_topics.h"

/* Lower bounds of sizes on the wire, in any version. */
enum {
    ASSIGNMENT_MIN = 5,
    CONFIG_MIN = 2,
    NEW_TOPIC_MIN = 9,
    CREATED_CONFIG_MIN = 5,
    RESULT_MIN = 4
};

/*
 * The replicas of a partition:
 *      int32    partition
 *      [int32]  brokers
 */
static void assignment(struct krc_wire *w, void *element)
{
    struct krc_replica_assignment *m = element;
    krc_wire_i32(w, &m->partition);
    krc_wire_i32_array(w, &m->brokers, &m->broker_count);
    krc_wire_tags(w);
}

/*
 * A property:
 *      string  name
 *      string  value, nullable
 */
static void config(struct krc_wire *w, void *element)
{
    struct krc_topic_config *m = element;
    krc_wire_string(w, &m->name);
    krc_wire_nullable_string(w, &m->value);
    krc_wire_tags(w);
}

/*
 * A topic to create:
 *      string        name
 *      int32         partition count
 *      int16         replication factor
 *      [assignment]  assignments
 *      [config]      configs
 */
static void new_topic(struct krc_wire *w, void *element)
{
    struct krc_new_topic *m = element;
    krc_wire_string(w, &m->name);
    krc_wire_i32(w, &m->partition_count);
    krc_wire_i16(w, &m->replication_factor);
    krc_wire_array(w, &m->assignments, &m->assignment_count, sizeof *m->assignments, ASSIGNMENT_MIN,
                   assignment);
    krc_wire_array(w, &m->configs, &m->config_count, sizeof *m->configs, CONFIG_MIN, config);
    krc_wire_tags(w);
}

/*
 * CreateTopics request:
 *      [new topic]  topics
 *      int32        timeout in ms
 *      bool         validate only
 */
void krc_create_topics_request(struct krc_wire *w, void *request)
{
    struct krc_create_topics_request *m = request;
    krc_wire_array(w, &m->topics, &m->topic_count, sizeof *m->topics, NEW_TOPIC_MIN, new_topic);
    krc_wire_i32(w, &m->timeout_ms);
    krc_wire_bool(w, &m->validate_only);
    krc_wire_tags(w);
}

/*
 * A property of the created topic:
 *      string  name
 *      string  value, nullable
 *      bool    is read only
 *      int8    source
 *      bool    is sensitive
 */
static void created_config(struct krc_wire *w, void *element)
{
    struct krc_created_config *m = element;
    krc_wire_string(w, &m->name);
    krc_wire_nullable_string(w, &m->value);
    krc_wire_bool(w, &(bool){0});
    krc_wire_i8(w, &(int8_t){0});
    krc_wire_bool(w, &(bool){0});
    krc_wire_tags(w);
}

/*
 * The result for a topic:
 *      string            name
 *      uuid              id                       v7+
 *      int16             error code
 *      string            error message, nullable
 *      int32             partition count          v5+
 *      int16             replication factor       v5+
 *      [created config]  configs, nullable        v5+
 */
static void result(struct krc_wire *w, void *element)
{
    struct krc_created_topic *m = element;
    krc_wire_string(w, &m->name);
    if (w->version >= 7)
        krc_wire_uuid(w, &m->id);
    krc_wire_error(w, &m->error_code);
    krc_wire_nullable_string(w, &m->error_message);
    if (w->version >= 5)
        krc_wire_i32(w, &m->partition_count);
    if (w->version >= 5)
        krc_wire_i16(w, &m->replication_factor);
    if (w->version >= 5)
        krc_wire_nullable_array(w, &m->configs, &m->config_count, sizeof *m->configs,
                                CREATED_CONFIG_MIN, created_config);
    krc_wire_tags(w);
}

/*
 * CreateTopics response:
 *      int32     throttle time in ms
 *      [result]  topics
 */
void krc_create_topics_response(struct krc_wire *w, void *response)
{
    struct krc_create_topics_response *m = response;
    krc_wire_throttle(w, 3, &m->throttle_time_ms);
    krc_wire_array(w, &m->topics, &m->topic_count, sizeof *m->topics, RESULT_MIN, result);
    krc_wire_tags(w);
}
