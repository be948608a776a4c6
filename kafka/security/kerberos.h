/*
 * Kerberos tickets, with MIT's library if the build has it.  The ticket-granting ticket comes from
 * a ticket cache or a keytab, and is kept and renewed in memory: krc writes no ticket cache.
 */
#ifndef KRC_KAFKA_SECURITY_KERBEROS_H
#define KRC_KAFKA_SECURITY_KERBEROS_H

#include "base/buffer.h"
#include "kafka/security/credential.h"

struct krc_kerberos_settings {
    const char *service;
    const char *principal; /* "": the principal of the ticket cache */
    /* The ticket cache and the keytab, which are tried in this order.  NULL disables either, and ""
     * selects the default. */
    const char *cache, *keytab;
    struct krc_renewal renewal;
};

/* Creates the Kerberos state, which only one thread may use at a time.  KRC_E_UNSUPPORTED: the
 * build or the system has no Kerberos.  Free the state even after an error. */
struct krc_kerberos;
int krc_kerberos_new(struct krc_kerberos **kerberos, const struct krc_kerberos_settings *settings,
                     krc_error *error) KRC_MUST_USE;
void krc_kerberos_free(struct krc_kerberos *kerberos); /* NULL is fine */

/*
 * Renews the ticket if that is due, and begins a security context for a broker's host (NULL: none).
 * Blocks while it talks to the KDC.  The tickets with the id `refused` are not used again.  Returns
 * KRC_OK or KRC_NOT_RENEWED.  KRC_E_IO: no KDC responds.  KRC_E_REFUSED: any other failure.  Free
 * the credential's context even after an error.
 */
int krc_kerberos_get(struct krc_kerberos *kerberos, const char *host, uint64_t refused,
                     struct krc_credential *credential, krc_error *error) KRC_MUST_USE;

/* Runs one step of SASL GSSAPI (RFC 4752) with a context from krc_kerberos_get.  It never blocks.
 * Returns as krc_sasl_step does; the first call ignores `from_broker`. */
int krc_gssapi_step(struct krc_gssapi *context, struct krc_bytes from_broker,
                    struct krc_buffer *out, krc_error *error) KRC_MUST_USE;
void krc_gssapi_free(struct krc_gssapi *context); /* NULL is fine */

#endif
