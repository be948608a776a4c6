/* StreamsGroupDescribe: the states, members and topologies of streams groups (KIP-1071). */
#ifndef KRC_PROTOCOL_STREAMS_GROUP_DESCRIBE_H
#define KRC_PROTOCOL_STREAMS_GROUP_DESCRIBE_H

#include "kafka/protocol/consumer_group_describe.h"

/* The request is the same as ConsumerGroupDescribe's, so it shares the struct and the function. */
#define krc_streams_group_describe_request krc_consumer_group_describe_request

struct krc_streams_topic {
    struct krc_bytes name;
    int32_t partition_count;
};

/* A subtopology.  Only the topics that it consumes are kept. */
struct krc_subtopology {
    struct krc_bytes id;
    struct krc_bytes *sources;
    int32_t source_count;
    struct krc_streams_topic *repartitions;
    int32_t repartition_count;
};

struct krc_topology {
    int32_t epoch;
    struct krc_subtopology *subtopologies;
    int32_t subtopology_count; /* -1: not yet known */
};

/* A task consumes one partition number of all topics of a subtopology. */
struct krc_streams_tasks {
    struct krc_bytes subtopology;
    int32_t *partitions;
    int32_t partition_count;
};

/* A member's assignment.  Only the active tasks are kept. */
struct krc_streams_assignment {
    struct krc_streams_tasks *tasks;
    int32_t task_count;
};

struct krc_streams_member {
    struct krc_bytes member_id;
    int32_t member_epoch;
    struct krc_bytes instance_id, rack_id; /* nullable */
    struct krc_bytes client_id, client_host;
    struct krc_streams_assignment assignment, target;
};

struct krc_streams_group {
    int16_t error_code;
    struct krc_bytes error_message; /* nullable */
    struct krc_bytes group, state;
    int32_t group_epoch, assignment_epoch;
    bool has_topology;
    struct krc_topology topology;
    struct krc_streams_member *members;
    int32_t member_count;
};

struct krc_streams_group_describe_response {
    int32_t throttle_time_ms;
    struct krc_streams_group *groups;
    int32_t group_count;
};

void krc_streams_group_describe_response(struct krc_wire *w, void *response);

/* These functions handle arrays of tasks and of internal topics, which also occur in the records of
 * __consumer_offsets. */
void krc_streams_active_tasks(struct krc_wire *w, struct krc_streams_assignment *assignment);
void krc_streams_repartition_topics(struct krc_wire *w, struct krc_subtopology *subtopology);
void krc_streams_skip_topics(struct krc_wire *w);

#endif
