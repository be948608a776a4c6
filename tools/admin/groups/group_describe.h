/*
 * Lists the types of groups, each with the API that describes a group of this type.
 */
#ifndef KRC_ADMIN_GROUPS_GROUP_DESCRIBE_H
#define KRC_ADMIN_GROUPS_GROUP_DESCRIBE_H

#include "admin/groups/groups.h"
#include "kafka/protocol/api.h"

struct krc_group_type {
    const char *name; /* NULL ends the table */
    const struct krc_api *api;
};
extern const struct krc_group_type krc_group_types[];

/* Looks up a type by name, ignoring case.  Returns NULL for an unknown name. */
const struct krc_group_type *krc_group_type_named(struct krc_bytes name);

union krc_group_describe_request {
    struct krc_describe_groups_request classic;
    struct krc_consumer_group_describe_request other;
};
union krc_group_describe_request krc_group_describe_request(const struct krc_api *api,
                                                            struct krc_bytes *group);

/* Reads a group's description from a response, and sets `*code` to its Kafka error code.  If the
 * code is 0, fills the type, state, assignor and members, with strings in the arena.  Can fail with
 * KRC_E_NOMEM. */
int krc_group_describe(struct krc_group *group, const struct krc_api *api, const void *response,
                       struct krc_arena *arena, int16_t *code) KRC_MUST_USE;

#endif
