/* Finds out whether the members of a group would read a topic, which need not exist yet. */
#ifndef KRC_ADMIN_GROUPS_SUBSCRIBERS_H
#define KRC_ADMIN_GROUPS_SUBSCRIBERS_H

#include "admin/groups/groups.h"
#include "consumer/driver/client.h"

/*
 * Returns 1 if a member subscribes to the topic, or if its subscription cannot be read, as during a
 * rebalance.  A member on krc shows a pattern only as the existing topics that match it.
 */
int krc_group_may_subscribe(struct krc_client *client, const struct krc_group *group,
                            const char *topic, krc_error *error) KRC_MUST_USE;

#endif
