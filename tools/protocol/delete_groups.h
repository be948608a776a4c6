/* DeleteGroups: deletes groups with their committed offsets. */
#ifndef KRC_PROTOCOL_DELETE_GROUPS_H
#define KRC_PROTOCOL_DELETE_GROUPS_H

#include "kafka/protocol/wire.h"

struct krc_delete_groups_request {
    struct krc_bytes *groups;
    int32_t group_count;
};

struct krc_deleted_group {
    struct krc_bytes group;
    int16_t error_code;
};

struct krc_delete_groups_response {
    int32_t throttle_time_ms;
    struct krc_deleted_group *groups;
    int32_t group_count;
};

void krc_delete_groups_request(struct krc_wire *w, void *request);
void krc_delete_groups_response(struct krc_wire *w, void *response);

#endif
