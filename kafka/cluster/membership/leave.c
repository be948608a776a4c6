/*
 * Builds the request of either protocol to leave a group.
 */
#include "kafka/cluster/membership/leave.h"

/* Treats an unknown member or group as success, because the member has already left. */
static enum krc_response_action action_for(struct krc_request *request, int16_t code)
{
    if (code == KRC_KAFKA_UNKNOWN_MEMBER_ID || code == KRC_KAFKA_GROUP_ID_NOT_FOUND)
        code = 0;
    return krc_request_action(request, code);
}

static enum krc_response_action heard(struct krc_request *request,
                                      const struct krc_response *answer, int16_t *code)
{
    const struct krc_consumer_group_heartbeat_response *r = answer->response;
    *code = r->error_code;
    return action_for(request, *code);
}

static enum krc_response_action heard_classic(struct krc_request *request,
                                              const struct krc_response *answer, int16_t *code)
{
    const struct krc_leave_group_response *r = answer->response;
    *code = r->error_code == 0 && r->member_count > 0 ? r->members[0].error_code : r->error_code;
    return action_for(request, *code);
}

static void put_consumer(struct krc_leave_group *leaving)
{
    bool comes_back = leaving->instance_id != NULL;
    leaving->body.consumer = (struct krc_consumer_group_heartbeat_request){
        .group = krc_bytes_of(leaving->coordinator->key),
        .member_id = krc_bytes_of(leaving->member_id),
        .member_epoch = comes_back ? KRC_MEMBER_LEAVES_FOR_NOW : KRC_MEMBER_LEAVES,
        .instance_id = {NULL, 0},
        .rebalance_timeout_ms = -1,
        .subscribed_topic_name_count = -1,
        .topic_count = -1};
    if (comes_back)
        leaving->body.consumer.instance_id = krc_bytes_of(leaving->instance_id);
}

void krc_leave_group_put(struct krc_leave_group *leaving)
{
    bool is_classic = leaving->is_classic;
    krc_request_drop(&leaving->request);
    if (is_classic)
        leaving->body.classic =
            (struct krc_leave_group_request){.group = krc_bytes_of(leaving->coordinator->key),
                                             .member_id = krc_bytes_of(leaving->member_id)};
    else
        put_consumer(leaving);
    leaving->request = (struct krc_request){.coordinator = leaving->coordinator,
                                            .node_id = -1,
                                            .purpose = KRC_FOR_REQUESTS,
                                            .api = is_classic ? &krc_leave_group_api
                                                              : &krc_consumer_group_heartbeat_api,
                                            .body = &leaving->body,
                                            .take = is_classic ? heard_classic : heard};
}
