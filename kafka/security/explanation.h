/*
 * What an authorization server says about a failure, as one short line without secrets.
 */
#ifndef KRC_KAFKA_SECURITY_EXPLANATION_H
#define KRC_KAFKA_SECURITY_EXPLANATION_H

#include "base/json.h"

/* With the rest of the message, it fits into the error of a connection. */
enum { KRC_EXPLANATION_SIZE = 300 };

/* Writes ": " and the explanation, or "" if there is none.  It is taken from the usual members of
 * `json`, or else it is `body`.  `secrets` ends with NULL. */
void krc_explain(char out[KRC_EXPLANATION_SIZE], const struct krc_json *json, struct krc_bytes body,
                 const char *const *secrets);

#endif
