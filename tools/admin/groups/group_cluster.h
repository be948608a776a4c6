/* The functions of group_cluster.c that are needed to change groups and take restore points. */
#ifndef KRC_ADMIN_GROUPS_GROUP_CLUSTER_H
#define KRC_ADMIN_GROUPS_GROUP_CLUSTER_H

#include "admin/groups/groups.h"
#include "consumer/driver/client.h"

/* Fails with KRC_E_STATE if the consumer reads log directories. */
int krc_need_coordinators(const krc *handle, krc_error *error) KRC_MUST_USE;

/* Fails with KRC_E_BUSY if the group has members.  The message names the members. */
int krc_group_check_idle(struct krc_client *client, const char *group,
                         krc_error *error) KRC_MUST_USE;

/* Like krc_group_check_idle, for all groups in a list.  The requests are sent together. */
int krc_groups_check_idle(struct krc_client *client, const krc_committed_list *list,
                          krc_error *error) KRC_MUST_USE;

/*
 * Fetches only the offsets of all groups, in as few round trips as possible: in some partitions, or
 * in all if there are no `topics`.  `left_out` gets the error of a group that cannot be queried.
 */
int krc_groups_fetch_offsets(struct krc_client *client,
                             struct krc_offset_fetch_request_topic *topics, int32_t topic_count,
                             krc_committed_list *offsets, krc_error *left_out,
                             krc_error *error) KRC_MUST_USE;

/* Reads the groups of a list together.  `groups` gets those that exist or have an error. */
int krc_groups_read_listed(struct krc_client *client, const krc_committed_list *list,
                           krc_committed_list *offsets, krc_group_list *groups,
                           krc_error *error) KRC_MUST_USE;

#endif
