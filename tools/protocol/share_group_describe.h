/* ShareGroupDescribe: the states and members of share groups (KIP-932). */
#ifndef KRC_PROTOCOL_SHARE_GROUP_DESCRIBE_H
#define KRC_PROTOCOL_SHARE_GROUP_DESCRIBE_H

#include "kafka/protocol/consumer_group_describe.h"

/* The request is the same as ConsumerGroupDescribe's, so it shares the struct and the function. */
#define krc_share_group_describe_request krc_consumer_group_describe_request

/* Unlike in a consumer group, members have no instance id, regular expression, target assignment or
 * type. */
struct krc_share_group_describe_response {
    int32_t throttle_time_ms;
    struct krc_consumer_group *groups;
    int32_t group_count;
};

void krc_share_group_describe_response(struct krc_wire *w, void *response);

#endif
