/* Puts the chosen partitions into a Fetch request and into its session. */
#ifndef KRC_KAFKA_CLUSTER_FETCH_ENLIST_H
#define KRC_KAFKA_CLUSTER_FETCH_ENLIST_H

#include "kafka/cluster/fetch/session.h"

/* Makes these partitions the session's members, and lists the changes in the request. */
int krc_session_enlist(struct krc_session *session, struct krc_fetch_request *request,
                       struct krc_partition_fetch **list, size_t count,
                       krc_error *error) KRC_MUST_USE;

#endif
