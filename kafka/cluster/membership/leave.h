/*
 * The request to leave a group, for ourselves or for a member that died.  After the response, the
 * coordinator rejects delayed requests of that member.
 */
#ifndef KRC_KAFKA_CLUSTER_MEMBERSHIP_LEAVE_H
#define KRC_KAFKA_CLUSTER_MEMBERSHIP_LEAVE_H

#include "kafka/cluster/metadata/request.h"

struct krc_leave_group {
    struct krc_coordinator *coordinator; /* the group's coordinator */
    bool is_classic;
    const char *member_id; /* must stay valid */
    /* Under KIP-848, the static member for which the partitions stay reserved, or NULL to free
     * them. */
    const char *instance_id;
    /* krc_leave_group_put sets the remaining fields. */
    struct krc_request request; /* DONE with KRC_OK: the member is no longer in the group */
    union {
        struct krc_consumer_group_heartbeat_request consumer;
        struct krc_leave_group_request classic;
    } body;
};

/* Prepares `request`.  Set the first fields; the others are zero or left from an earlier use. */
void krc_leave_group_put(struct krc_leave_group *leaving);

#endif
