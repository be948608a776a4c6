/*
 * Between tls_context.c, which reads the properties and keeps sessions, and openssl.c, which
 * calls OpenSSL.
 */
#ifndef KRC_SECURITY_OPENSSL_H
#define KRC_SECURITY_OPENSSL_H

#include "base/buffer.h"
#include "security/keyfile.h"
#include "security/names.h"

struct ssl_st;
struct ssl_ctx_st;
struct ssl_session_st;
struct bio_method_st;
struct krc_tls;

struct krc_tls_context {
    struct ssl_ctx_st *ssl;
    struct bio_method_st *memory; /* reads and writes a connection's bytes in memory */
    bool checks_host, has_certificate;
    struct krc_tls_session *sessions;
    /* Keeps a session ticket of the broker; false: out of memory. */
    bool (*keep_session)(struct krc_tls *tls, struct ssl_session_st *ticket);
};

/* The latest session ticket of a broker; it makes the next handshake shorter. */
struct krc_tls_session {
    struct krc_tls_session *next;
    struct ssl_session_st *ticket;
    int32_t port;
    char host[];
};

struct krc_tls {
    struct krc_tls_context *context;
    struct ssl_st *ssl;
    struct krc_bytes in; /* borrowed: received, and not read yet */
    struct krc_buffer out;
    bool is_refused;  /* the broker's certificate was rejected; `error` has the reason */
    bool lacks_ours;  /* the broker requested a client certificate, and none is configured */
    krc_error *error; /* of the current call */
    int32_t port;
    char host[];
};

struct krc_password {
    const char *property, *text;
    bool was_requested;
};

int krc_openssl_start(struct krc_tls_context *context, krc_error *error) KRC_MUST_USE;
void krc_openssl_end(struct krc_tls_context *context);

/* OpenSSL's name of a cipher suite; NULL: unknown.  `is_newer`: it belongs to TLS 1.3. */
const char *krc_openssl_suite(struct krc_tls_context *context, const char *name, bool *is_newer);

/* Cipher suites are separated by colons; "": the defaults. */
int krc_openssl_limit(struct krc_tls_context *context, struct krc_tls_versions versions,
                      const char *older_suites, const char *newer_suites,
                      krc_error *error) KRC_MUST_USE;

int krc_openssl_trust_system(struct krc_tls_context *context, krc_error *error) KRC_MUST_USE;
int krc_openssl_trust(struct krc_tls_context *context, const struct krc_keyfile *file,
                      struct krc_password *password, krc_error *error) KRC_MUST_USE;

/* `key_password`: of a PEM key. */
int krc_openssl_identify(struct krc_tls_context *context, const struct krc_keyfile *file,
                         struct krc_password *password, struct krc_password *key_password,
                         krc_error *error) KRC_MUST_USE;

/* `resumed`: a session to resume, or NULL. */
int krc_openssl_connect(struct krc_tls *tls, struct ssl_session_st *resumed,
                        krc_error *error) KRC_MUST_USE;
void krc_openssl_disconnect(struct krc_tls *tls);
void krc_openssl_drop_session(struct ssl_session_st *ticket);

#endif
