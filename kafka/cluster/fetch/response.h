/* Handles the responses to Fetch requests. */
#ifndef KRC_KAFKA_CLUSTER_FETCH_RESPONSE_H
#define KRC_KAFKA_CLUSTER_FETCH_RESPONSE_H

#include "kafka/cluster/fetch/session.h"

/* The callback of a Fetch request; `session` is a struct krc_session. */
void krc_session_answered(void *session, const struct krc_response *response);

#endif
