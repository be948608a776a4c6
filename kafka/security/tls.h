/*
 * TLS without a socket.  The caller passes received bytes in, and takes plain text and bytes to
 * send out.  A context has the certificates and settings, for any number of connections.
 */
#ifndef KRC_KAFKA_SECURITY_TLS_H
#define KRC_KAFKA_SECURITY_TLS_H

#include "base/buffer.h"

/* The properties ssl.*; "" if unset.  Store types are "PEM", "PKCS12" or "JKS". */
struct krc_tls_settings {
    const char *truststore_location; /* a file, or a directory of PEM files; "": the system's CAs */
    const char *truststore_type, *truststore_password;
    const char *truststore_certificates; /* PEM text instead of a file */
    const char *keystore_location, *keystore_type, *keystore_password;
    const char *keystore_key, *keystore_certificate_chain; /* PEM text instead of a file */
    const char *key_password;
    const char *enabled_protocols; /* a subset of "TLSv1.2,TLSv1.3" */
    const char *cipher_suites;
    bool checks_host; /* ssl.endpoint.identification.algorithm=https */
    /* Precedes property names in messages, if the settings are not for brokers. */
    const char *prefix;
};

static inline bool krc_tls_has_truststore(const struct krc_tls_settings *settings)
{
    return *settings->truststore_location != '\0' || *settings->truststore_certificates != '\0';
}

/* Fails with `code` and the message of `why`, after adding the settings' prefix to each property
 * name in the message. */
int krc_tls_blame(const struct krc_tls_settings *settings, int code, const krc_error *why,
                  krc_error *error);

/* Creates a context.  KRC_E_NOT_FOUND, KRC_E_IO: a file cannot be read.  KRC_E_INVALID,
 * KRC_E_UNSUPPORTED: the content of a file or a property is unusable; the message says which. */
struct krc_tls_context;
int krc_tls_context_new(struct krc_tls_context **context, const struct krc_tls_settings *settings,
                        krc_error *error) KRC_MUST_USE;
/* Releases the context, which is freed with its last connection. */
void krc_tls_context_free(struct krc_tls_context *context);

/* Creates a connection to `host`, which is checked against the certificate, and sent to the broker
 * (SNI) if it is a name.  The last session with the same host and port is resumed. */
struct krc_tls;
int krc_tls_new(struct krc_tls **tls, struct krc_tls_context *context, const char *host,
                int32_t port, krc_error *error) KRC_MUST_USE;
void krc_tls_free(struct krc_tls *tls);

/* Passes received bytes in.  They must stay valid until the calls below return 0. */
void krc_tls_received(struct krc_tls *tls, const uint8_t *bytes, size_t len);

/*
 * Continues the handshake.  1: the handshake is finished; 0: more bytes are needed.  KRC_E_REFUSED:
 * trying again would not help: one side rejects the other's certificate, or there is no common
 * version.  KRC_E_CORRUPT: the bytes are not TLS.  KRC_E_IO: the broker closed the connection.
 */
int krc_tls_handshake(struct krc_tls *tls, krc_error *error) KRC_MUST_USE;

/* Returns how many bytes of plain text were written to `to`; 0: more bytes are needed.  The errors
 * are those of krc_tls_handshake. */
int krc_tls_read(struct krc_tls *tls, uint8_t *to, size_t len, krc_error *error) KRC_MUST_USE;

/* Encrypts all `len` bytes. */
int krc_tls_write(struct krc_tls *tls, const uint8_t *bytes, size_t len,
                  krc_error *error) KRC_MUST_USE;

/* Returns the bytes to send; the caller empties the buffer after each call. */
struct krc_buffer *krc_tls_out(struct krc_tls *tls);

#endif
