/*
 * The part of group_cluster.c that changes to groups need.
 */
#ifndef KRC_ADMIN_GROUP_CLUSTER_H
#define KRC_ADMIN_GROUP_CLUSTER_H

#include "admin/groups.h"
#include "consumer/driver/client.h"

/* Fails with KRC_E_BUSY, which names them, if the group has members. */
int krc_group_check_idle(struct krc_client *client, const char *group,
                         krc_error *error) KRC_MUST_USE;

/* The same for all groups of a list, whose requests are sent together. */
int krc_groups_check_idle(struct krc_client *client, const krc_committed_list *list,
                          krc_error *error) KRC_MUST_USE;

#endif
