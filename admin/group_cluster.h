/*
 * The part of group_cluster.c that changes to groups need.
 */
#ifndef KRC_ADMIN_GROUP_CLUSTER_H
#define KRC_ADMIN_GROUP_CLUSTER_H

#include "admin/groups.h"
#include "consumer/driver/client.h"

/* Adds the group with its members; nothing if it does not exist. */
int krc_group_members(struct krc_client *client, const char *group, krc_group_list *groups,
                      krc_error *error) KRC_MUST_USE;

/* Fails with KRC_E_BUSY, which names them, if the group has members. */
int krc_group_check_idle(struct krc_client *client, const char *group,
                         krc_error *error) KRC_MUST_USE;

#endif
