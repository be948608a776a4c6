/*
 * Reads the subscriptions in a coordinator's description of a group.
 */
#include "admin/groups/subscribers.h"

#include "admin/calls.h"
#include "admin/groups/group_describe.h"
#include "base/bytes.h"
#include "kafka/groups/subscription.h"

struct subscriber_search {
    const char *topic;
    bool may_subscribe;
    struct krc_arena arena;
};

static void check_subscribed_names(struct subscriber_search *s, const struct krc_bytes *names,
                                   int32_t count)
{
    for (int32_t i = 0; i < count; i++)
        s->may_subscribe |= krc_bytes_are(names[i], s->topic);
}

static int16_t check_classic_members(struct subscriber_search *s,
                                     const struct krc_describe_groups_response *r)
{
    if (r->group_count == 0)
        return 0;
    for (int32_t i = 0; i < r->groups->member_count; i++) {
        struct krc_bytes bytes = r->groups->members[i].metadata;
        struct krc_subscription its = {0};
        if (bytes.len == 0 || krc_subscription_read(bytes, &its, &s->arena, NULL) < 0)
            s->may_subscribe = true;
        else
            check_subscribed_names(s, its.topics, its.topic_count);
    }
    return r->groups->error_code;
}

static int16_t check_consumer_members(struct subscriber_search *s,
                                      const struct krc_consumer_group_describe_response *r)
{
    if (r->group_count == 0)
        return 0;
    for (int32_t i = 0; i < r->groups->member_count; i++) {
        const struct krc_consumer_group_member *m = &r->groups->members[i];
        check_subscribed_names(s, m->subscribed_topic_names, m->subscribed_topic_name_count);
    }
    return r->groups->error_code;
}

static enum krc_response_action take_subscriptions(struct krc_request *call,
                                                   const struct krc_response *answer, int16_t *code)
{
    if (call->api->id == KRC_API_DESCRIBE_GROUPS)
        *code = check_classic_members(call->arg, answer->response);
    else
        *code = check_consumer_members(call->arg, answer->response);
    if (*code != 0)
        return krc_request_action(call, *code);
    call->rc = KRC_OK;
    return KRC_RESPONSE_FINAL;
}

int krc_group_may_subscribe(struct krc_client *client, const struct krc_group *group,
                            const char *topic, krc_error *error)
{
    if (group->member_count == 0)
        return 0;
    const struct krc_api *api = krc_group_type_named(krc_bytes_of(group->type))->api;
    if (api->id != KRC_API_DESCRIBE_GROUPS && api->id != KRC_API_CONSUMER_GROUP_DESCRIBE)
        return 1;
    struct subscriber_search s = {.topic = topic};
    struct krc_bytes id = krc_bytes_of(group->id);
    union krc_group_describe_request body = krc_group_describe_request(api, &id);
    struct krc_request call = {
        .coordinator = krc_coordinator_of(&client->cluster.coordinators, KRC_GROUP, group->id),
        .node_id = -1,
        .api = api,
        .body = &body,
        .take = take_subscriptions,
        .arg = &s};
    if (call.coordinator == NULL)
        return krc_fail_nomem(error, id.len);
    int rc = krc_make_calls(client, &call, 1, error);
    krc_arena_free(&s.arena);
    KRC_TRY(rc);
    return call.rc < 0 ? krc_request_explain(&call, error) : s.may_subscribe;
}
