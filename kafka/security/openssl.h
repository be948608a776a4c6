/*
 * The interface between tls_context.c, which reads the properties and keeps sessions, and
 * openssl.c, which calls OpenSSL.
 */
#ifndef KRC_KAFKA_SECURITY_OPENSSL_H
#define KRC_KAFKA_SECURITY_OPENSSL_H

#include "base/buffer.h"
#include "kafka/security/keyfile.h"
#include "kafka/security/names.h"

struct ssl_st;
struct ssl_ctx_st;
struct ssl_session_st;
struct bio_method_st;
struct krc_tls;

struct krc_tls_context {
    struct ssl_ctx_st *ssl;
    struct bio_method_st *memory; /* reads and writes a connection's bytes in memory */
    struct krc_key_store *keys;   /* NULL: no key store */
    bool checks_host, has_certificate;
    size_t other_users; /* the reference count (its owner and its connections) minus 1 */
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
    struct krc_bytes in; /* received bytes that OpenSSL has not read yet; the caller owns them */
    struct krc_buffer out;
    bool is_refused;  /* the broker's certificate was rejected; `error` has the reason */
    bool lacks_ours;  /* the broker requested a client certificate, and none is configured */
    krc_error *error; /* receives the error of the current call */
    int32_t port;
    char host[];
};

/* Applies the settings to another owner's SSL_CTX, except for the check of the host, and the system's
 * CAs.  `context` is all zero at first, and keeps the keys until krc_openssl_end. */
struct krc_tls_settings;
int krc_tls_context_apply(struct krc_tls_context *context, struct ssl_ctx_st *ssl,
                          const struct krc_tls_settings *settings, krc_error *error) KRC_MUST_USE;

/* Loads OpenSSL, and returns whether libcurl uses it too.  Returns false if OpenSSL is missing. */
bool krc_openssl_is_libcurls(void);

/* Empties the thread's queue of OpenSSL errors, and returns `rc`.  Each way out of this module passes
 * here, because an entry that is left makes the application's own next SSL_read fail.  OpenSSL must
 * be loaded. */
int krc_openssl_leave(int rc);

int krc_openssl_start(struct krc_tls_context *context, krc_error *error) KRC_MUST_USE;
void krc_openssl_end(struct krc_tls_context *context);

/* Returns OpenSSL's name for a cipher suite, or NULL if it is unknown.  Sets `*is_newer` if the
 * suite belongs to TLS 1.3. */
const char *krc_openssl_suite(struct krc_tls_context *context, const char *name, bool *is_newer);

/* Restricts the TLS versions and cipher suites.  Cipher suites are separated by colons; "": the
 * defaults. */
int krc_openssl_limit(struct krc_tls_context *context, struct krc_tls_versions versions,
                      const char *older_suites, const char *newer_suites,
                      krc_error *error) KRC_MUST_USE;

int krc_openssl_trust_system(struct krc_tls_context *context, krc_error *error) KRC_MUST_USE;
int krc_openssl_trust(struct krc_tls_context *context, const struct krc_keyfile *file,
                      struct krc_password *password, krc_error *error) KRC_MUST_USE;

int krc_openssl_identify(struct krc_tls_context *context, const struct krc_keyfile *file,
                         struct krc_password *password, struct krc_password *key_password,
                         krc_error *error) KRC_MUST_USE;

/* Uses the keys that krc_openssl_identify has read; `name` is for errors. */
int krc_openssl_use_keys(struct krc_tls_context *context, const char *name,
                         krc_error *error) KRC_MUST_USE;

/* Sets up OpenSSL's state for a connection.  `resumed` is a session to resume, or NULL. */
int krc_openssl_connect(struct krc_tls *tls, struct ssl_session_st *resumed,
                        krc_error *error) KRC_MUST_USE;
void krc_openssl_disconnect(struct krc_tls *tls);
void krc_openssl_drop_session(struct ssl_session_st *ticket);

#endif
