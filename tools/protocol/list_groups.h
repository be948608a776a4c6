/* ListGroups: the groups that a broker coordinates. */
#ifndef KRC_PROTOCOL_LIST_GROUPS_H
#define KRC_PROTOCOL_LIST_GROUPS_H

#include "kafka/protocol/wire.h"

/* Brokers that are too old for these filters return all groups. */
struct krc_list_groups_request {
    struct krc_bytes *states; /* v4+; empty: all states */
    int32_t state_count;
    struct krc_bytes *types; /* v5+; empty: all types */
    int32_t type_count;
};

struct krc_listed_group {
    struct krc_bytes group;
    struct krc_bytes protocol_type; /* "consumer"; "": the group has offsets, but no members */
    struct krc_bytes state;         /* v4+ */
    struct krc_bytes type;          /* v5+: "classic", "consumer", "streams", "share" */
};

struct krc_list_groups_response {
    int32_t throttle_time_ms;
    int16_t error_code;
    struct krc_listed_group *groups;
    int32_t group_count;
};

void krc_list_groups_request(struct krc_wire *w, void *request);
void krc_list_groups_response(struct krc_wire *w, void *response);

#endif
