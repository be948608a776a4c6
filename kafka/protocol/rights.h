/* Names the permission that a refused request lacks, in the terms of Kafka's ACLs. */
#ifndef KRC_KAFKA_PROTOCOL_RIGHTS_H
#define KRC_KAFKA_PROTOCOL_RIGHTS_H

#include "kafka/protocol/api.h"

/* Like krc_kafka_error_text, but an authorization error says what to grant. */
const char *krc_refusal_text(enum krc_api_name api, int16_t error_code);

/* Returns the kind of an error that reports this code. */
enum krc_kind krc_refusal_kind(int16_t error_code);

/*
 * A job's first request often needs less than the job does.  So this makes a refusal advise the
 * permissions that `api` needs, which is the job's most demanding request.  Returns `rc`.
 */
int krc_advise_for(enum krc_api_name api, int rc, krc_error *error);

#endif
