/* Asks the coordinator for our target assignment; target.h explains why. */
#include "kafka/cluster/membership/target.h"

static bool has_empty_target(const struct krc_consumer_group *group, const char *member_id)
{
    for (int32_t i = 0; i < group->member_count; i++) {
        const struct krc_consumer_group_member *it = &group->members[i];
        if (krc_bytes_compare(it->member_id, krc_bytes_of(member_id)) != 0)
            continue;
        for (int32_t t = 0; t < it->target.topic_count; t++)
            if (it->target.topics[t].partition_count > 0)
                return false;
        return true;
    }
    return false;
}

static enum krc_response_action take_target(struct krc_request *request,
                                            const struct krc_response *answer, int16_t *code)
{
    struct krc_membership *member = request->arg;
    const struct krc_consumer_group_describe_response *response = answer->response;
    if (response->group_count != 1)
        return KRC_RESPONSE_RETRY;
    const struct krc_consumer_group *group = response->groups;
    *code = group->error_code;
    /* Until the coordinator has computed the targets of the group's epoch, it shows the old ones. */
    if (*code == 0 && member->member_id != NULL && group->assignment_epoch == group->group_epoch &&
        has_empty_target(group, member->member_id))
        member->target.empty_in_epoch = group->group_epoch;
    return krc_request_action(request, *code);
}

static void ask_for_target(struct krc_membership *member)
{
    struct krc_target_check *t = &member->target;
    t->heartbeat_ms = member->lease.renewed_ms;
    t->group = krc_bytes_of(member->settings.group);
    t->body = (struct krc_consumer_group_describe_request){&t->group, 1};
    t->request = (struct krc_request){.coordinator = member->coordinator,
                                      .node_id = -1,
                                      .purpose = KRC_FOR_REQUESTS,
                                      .api = &krc_consumer_group_describe_api,
                                      .body = &t->body,
                                      .take = take_target,
                                      .arg = member};
    krc_request_begin(member->requests, &t->request);
}

/* If the coordinator refuses to tell, no partitions are expected. */
static bool expects_partitions(struct krc_membership *member)
{
    const struct krc_target_check *t = &member->target;
    bool was_refused = t->request.state == KRC_REQUEST_DONE && t->request.rc < 0;
    if (member->settings.is_classic || was_refused || t->empty_in_epoch == member->epoch)
        return false;
    if (!krc_request_is_pending(&t->request) && t->heartbeat_ms != member->lease.renewed_ms)
        ask_for_target(member);
    return true;
}

/*
 * A group may first give a new member nothing, while other members give partitions up or the
 * coordinator computes the assignment.  So an empty assignment counts only after one more heartbeat.
 */
bool krc_member_has_final_assignment(struct krc_membership *member, bool is_followed)
{
    int64_t *empty_since_ms = &member->target.empty_since_ms;
    if (!is_followed || member->owned_count > 0) {
        *empty_since_ms = 0;
        return is_followed;
    }
    if (*empty_since_ms == 0)
        *empty_since_ms = member->lease.renewed_ms;
    return member->lease.renewed_ms != *empty_since_ms && !expects_partitions(member);
}
