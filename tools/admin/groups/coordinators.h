/*
 * Checks that a list of groups is complete.  Each broker lists the groups in the partitions of
 * __consumer_offsets that it serves.  If a partition has no leader, or is moving, no broker lists
 * its groups, and no broker reports an error.  So krc finds out who serves each partition, before
 * and after it lists.
 *
 * To find out, it asks the brokers about one group of each partition; the group need not exist.
 * Without permission to ask, it compares the topic's leaders and leader epochs instead.  Without
 * permission for either, it cannot detect missing groups.
 */
#ifndef KRC_ADMIN_GROUPS_COORDINATORS_H
#define KRC_ADMIN_GROUPS_COORDINATORS_H

#include "consumer/driver/client.h"

/* Sends `list` to each broker and then calls `listed` with its `arg`, until all partitions have stayed
 * with their coordinators meanwhile.  If that does not happen within some seconds, fills `omission` with
 * KRC_E_INCOMPLETE, and still succeeds. */
int krc_list_at_all_coordinators(struct krc_client *client, const struct krc_request *list,
                                 void (*listed)(void *arg), krc_error *omission,
                                 krc_error *error) KRC_MUST_USE;

#endif
