/* What the command needs of subscriptions, besides krc_subscribe. */
#ifndef KRC_CONSUMER_SUBSCRIPTION_H
#define KRC_CONSUMER_SUBSCRIPTION_H

#include <krc.h>

/*
 * Is like krc_subscribe with KRC_STORED in a cluster, but the caller assigns the partitions.  So the
 * run still ends as incomplete if the cluster denies a stored topic that `pattern` matches.
 */
int krc_watch_pattern(krc *handle, const char *pattern, int64_t until,
                      krc_error *error) KRC_MUST_USE;

#endif
