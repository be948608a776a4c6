/*
 * Makes a krc_group of a coordinator's description.
 */
#include "admin/groups/group_describe.h"

#include <strings.h>

#include "admin/groups/group_records.h"
#include "protocol/apis.h"

const struct krc_group_type krc_group_types[] = {
    {"consumer", &krc_consumer_group_describe_api},
    {"classic", &krc_describe_groups_api},
    {"streams", &krc_streams_group_describe_api},
    {"share", &krc_share_group_describe_api},
    {0},
};

const struct krc_group_type *krc_group_type_named(struct krc_bytes name)
{
    for (const struct krc_group_type *type = krc_group_types; type->name != NULL; type++)
        if (name.len == strlen(type->name) &&
            strncasecmp((const char *)name.data, type->name, name.len) == 0)
            return type;
    return NULL;
}

union krc_group_describe_request krc_group_describe_request(const struct krc_api *api,
                                                            struct krc_bytes *group)
{
    if (api->id == KRC_API_DESCRIBE_GROUPS)
        return (union krc_group_describe_request){.classic = {group, 1}};
    return (union krc_group_describe_request){.other = {group, 1}};
}

/* ---- Responses ------------------------------------------------------------------------------- */

struct describing {
    struct krc_group *group;
    struct krc_arena *arena;
    int rc;
};

/* Notes that an allocation failed. */
static void *taken(struct describing *d, void *memory)
{
    if (memory == NULL)
        d->rc = KRC_E_NOMEM;
    return memory;
}

static const char *text(struct describing *d, struct krc_bytes bytes)
{
    return taken(d, krc_arena_text(d->arena, bytes));
}

static struct krc_member *begin_group(struct describing *d, const char *type,
                                      struct krc_bytes state, struct krc_bytes assignor,
                                      int32_t count)
{
    struct krc_member *members =
        taken(d, krc_arena_take(d->arena, ((size_t)count + 1) * sizeof *members));
    d->group->type = type;
    d->group->state = text(d, state);
    d->group->assignor = assignor.len == 0 ? NULL : text(d, assignor);
    d->group->members = members;
    d->group->member_count = members == NULL ? 0 : (size_t)count;
    return members;
}

static struct krc_member new_member(struct describing *d, struct krc_bytes id,
                                    struct krc_bytes client_id, struct krc_bytes host,
                                    struct krc_bytes instance_id)
{
    return (struct krc_member){.id = text(d, id),
                               .client_id = text(d, client_id),
                               .host = text(d, host),
                               .instance_id =
                                   instance_id.data == NULL ? NULL : text(d, instance_id)};
}

/* Members of a share group own no partitions: they share them. */
static int16_t take_consumers(struct describing *d, const char *type,
                              const struct krc_consumer_group *from, int32_t count)
{
    if (count == 0 || from->error_code != 0)
        return count == 0 ? KRC_KAFKA_GROUP_ID_NOT_FOUND : from->error_code;
    struct krc_member *to = begin_group(d, type, from->state, from->assignor, from->member_count);
    for (int32_t i = 0; to != NULL && i < from->member_count; i++) {
        const struct krc_consumer_group_member *m = &from->members[i];
        to[i] = new_member(d, m->member_id, m->client_id, m->client_host, m->instance_id);
        if (!krc_group_is_share(d->group))
            to[i].owned = taken(d, krc_owned_of(m->assignment.topics, m->assignment.topic_count,
                                                &to[i].owned_count, d->arena));
    }
    return 0;
}

/* Before version 6, a group that does not exist is "Dead". */
static int16_t take_classic(struct describing *d, const struct krc_describe_groups_response *r)
{
    const struct krc_described_group *from = r->groups;
    if (r->group_count > 0 && from->error_code != 0)
        return from->error_code;
    if (r->group_count == 0 || krc_bytes_are(from->state, "Dead"))
        return KRC_KAFKA_GROUP_ID_NOT_FOUND;
    struct krc_member *to =
        begin_group(d, "classic", from->state, from->protocol_name, from->member_count);
    for (int32_t i = 0; to != NULL && i < from->member_count; i++) {
        const struct krc_described_member *m = &from->members[i];
        to[i] = new_member(d, m->member_id, m->client_id, m->client_host, m->instance_id);
        to[i].owned = taken(d, krc_owned_of_classic(m->assignment, &to[i].owned_count, d->arena));
    }
    return 0;
}

static int16_t take_streams(struct describing *d,
                            const struct krc_streams_group_describe_response *r)
{
    const struct krc_streams_group *from = r->groups;
    if (r->group_count == 0 || from->error_code != 0)
        return r->group_count == 0 ? KRC_KAFKA_GROUP_ID_NOT_FOUND : from->error_code;
    struct krc_member *to =
        begin_group(d, "streams", from->state, (struct krc_bytes){0}, from->member_count);
    for (int32_t i = 0; to != NULL && i < from->member_count; i++) {
        const struct krc_streams_member *m = &from->members[i];
        to[i] = new_member(d, m->member_id, m->client_id, m->client_host, m->instance_id);
        to[i].owned = taken(
            d, krc_owned_of_tasks(&m->assignment, &from->topology, &to[i].owned_count, d->arena));
    }
    return 0;
}

int krc_group_describe(struct krc_group *group, const struct krc_api *api, const void *response,
                       struct krc_arena *arena, int16_t *code)
{
    struct describing d = {group, arena, KRC_OK};
    if (api->id == KRC_API_CONSUMER_GROUP_DESCRIBE) {
        const struct krc_consumer_group_describe_response *r = response;
        *code = take_consumers(&d, "consumer", r->groups, r->group_count);
    } else if (api->id == KRC_API_SHARE_GROUP_DESCRIBE) {
        const struct krc_share_group_describe_response *r = response;
        *code = take_consumers(&d, "share", r->groups, r->group_count);
    } else {
        *code = api->id == KRC_API_STREAMS_GROUP_DESCRIBE ? take_streams(&d, response)
                                                          : take_classic(&d, response);
    }
    return d.rc;
}
