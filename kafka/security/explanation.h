/* Summarizes an authorization server's error response in one short line without secrets. */
#ifndef KRC_KAFKA_SECURITY_EXPLANATION_H
#define KRC_KAFKA_SECURITY_EXPLANATION_H

#include "base/json.h"

/* Small enough to fit into a connection's error text, together with the rest of the message. */
enum { KRC_EXPLANATION_SIZE = 300 };

/* Writes ": " and the explanation, or "" if there is none.  It is taken from the usual members of
 * `json`, or else it is `body`.  `secrets` ends with NULL. */
void krc_explain(char out[KRC_EXPLANATION_SIZE], const struct krc_json *json, struct krc_bytes body,
                 const char *const *secrets);

#endif
