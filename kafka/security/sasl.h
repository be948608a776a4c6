/*
 * SASL: authenticates krc to a broker; with SCRAM also the broker to krc.
 */
#ifndef KRC_KAFKA_SECURITY_SASL_H
#define KRC_KAFKA_SECURITY_SASL_H

#include "kafka/security/mechanism.h"

/* Returns the mechanism's name, such as "SCRAM-SHA-256", or NULL for KRC_SASL_NONE. */
const char *krc_sasl_name(enum krc_sasl_mechanism mechanism);

/* Returns what the driver has to get before the exchange, such as "token"; NULL: nothing. */
const char *krc_sasl_credential(enum krc_sasl_mechanism mechanism);

/* Appends the first message to `out`, and returns 1.  KRC_E_INVALID: the mechanism does not allow
 * these credentials.  Free `*sasl` even after an error. */
struct krc_sasl;
int krc_sasl_begin(struct krc_sasl **sasl, const struct krc_sasl_login *login,
                   struct krc_buffer *out, krc_error *error) KRC_MUST_USE;
void krc_sasl_free(struct krc_sasl *sasl); /* overwrites secrets */

/*
 * Reads the broker's message, and appends the response to `out`.  1: send it; 0: the exchange has
 * succeeded.  KRC_E_REFUSED: the broker rejects the credentials, has a wrong signature, or requires
 * too few or too many iterations.  KRC_E_CORRUPT: not a valid message.  Error messages contain no
 * secrets.
 */
int krc_sasl_step(struct krc_sasl *sasl, struct krc_bytes from_broker, struct krc_buffer *out,
                  krc_error *error) KRC_MUST_USE;

#endif
