/*
 * A SCRAM client (RFC 5802, RFC 7677) without channel binding, as Kafka uses it (KIP-84):
 *
 *      client-first  n,,n=NAME,r=NONCE[,tokenauth=true]
 *      server-first  r=LONGER-NONCE,s=SALT,i=ITERATIONS
 *      client-final  c=biws,r=LONGER-NONCE,p=PROOF
 *      server-final  v=SIGNATURE, or e=ERROR
 *
 * Salt, proof and signature are base64.
 */
#ifndef KRC_KAFKA_SECURITY_SCRAM_H
#define KRC_KAFKA_SECURITY_SCRAM_H

#include "base/buffer.h"
#include "kafka/security/digest.h"
#include "kafka/security/mechanism.h"

enum { KRC_SCRAM_NONCE_MAX = 32 };

struct krc_scram {
    enum krc_digest digest;
    const char *password;
    char nonce[KRC_SCRAM_NONCE_MAX + 1];
    struct krc_buffer auth; /* what both sides sign: client-first from n= on, server-first, and
                               client-final without its proof, separated by commas */
    bool has_proved;
    uint8_t signature[KRC_DIGEST_MAX]; /* expected from the broker */
};

/* Appends client-first.  `nonce`: up to KRC_SCRAM_NONCE_MAX printable characters without
 * commas.  KRC_E_INVALID: SCRAM does not allow the name or the password. */
int krc_scram_begin(struct krc_scram *scram, const struct krc_sasl_settings *settings,
                    const char *nonce, struct krc_buffer *out, krc_error *error) KRC_MUST_USE;

/* Like krc_sasl_step, from server-first on. */
int krc_scram_step(void *scram, struct krc_bytes from_broker, struct krc_buffer *out,
                   krc_error *error) KRC_MUST_USE;

void krc_scram_end(void *scram);

#endif
