/*
 * TLS contexts from the ssl.* properties; connections, and sessions to resume.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "kafka/security/openssl.h"
#include "kafka/security/tls.h"

/* ---- Sessions ------------------------------------------------------------------------------- */

static struct krc_tls_session *find_session(const struct krc_tls *tls)
{
    struct krc_tls_session *session = tls->context->sessions;
    while (session != NULL && (session->port != tls->port || strcmp(session->host, tls->host) != 0))
        session = session->next;
    return session;
}

static struct krc_tls_session *add_session(const struct krc_tls *tls)
{
    size_t len = strlen(tls->host);
    struct krc_tls_session *session = calloc(1, sizeof *session + len + 1);
    if (session == NULL)
        return NULL;
    memcpy(session->host, tls->host, len);
    session->port = tls->port;
    session->next = tls->context->sessions;
    tls->context->sessions = session;
    return session;
}

static bool keep_session(struct krc_tls *tls, struct ssl_session_st *ticket)
{
    struct krc_tls_session *session = find_session(tls);
    if (session == NULL)
        session = add_session(tls);
    if (session == NULL)
        return false;
    krc_openssl_drop_session(session->ticket);
    session->ticket = ticket;
    return true;
}

/* ---- Properties ----------------------------------------------------------------------------- */

struct suites {
    struct krc_buffer older, newer; /* the lists of cipher suites for TLS 1.2 and for TLS 1.3 */
};

/* Returns whether to ignore a suite name.  Java's lists contain suites that OpenSSL has dropped,
 * and a signaling value (SCSV) that OpenSSL sends by itself. */
static bool is_obsolete(const char *name)
{
    static const char parts[][8] = {"_SCSV", "_ECDH_", "DES", "_RC4_", "_NULL_", "_anon_"};
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
        if (strstr(name, parts[i]) != NULL)
            return true;
    return false;
}

static int add_suites(struct krc_tls_context *context, struct suites *suites, const char *names,
                      krc_error *error)
{
    char name[80];
    bool has_skipped = false;
    while (krc_next_name(&names, name, sizeof name)) {
        bool is_newer;
        const char *own = krc_openssl_suite(context, name, &is_newer);
        if (own == NULL && is_obsolete(name)) {
            has_skipped = true;
            continue;
        }
        if (own == NULL)
            return krc_fail(error, KRC_E_INVALID, "ssl.cipher.suites: unknown suite \"%s\"", name);
        struct krc_buffer *list = is_newer ? &suites->newer : &suites->older;
        KRC_TRY(krc_buffer_append(list, ":", list->len > 0, error));
        KRC_TRY(krc_buffer_append(list, own, strlen(own), error));
    }
    if (has_skipped && suites->older.len + suites->newer.len == 0)
        return krc_fail(error, KRC_E_INVALID,
                        "ssl.cipher.suites: OpenSSL has none of these suites");
    KRC_TRY(krc_buffer_append(&suites->older, "", 1, error));
    return krc_buffer_append(&suites->newer, "", 1, error);
}

/* Applies the configured versions and suites.  If only suites of one version are configured, the
 * other version is disabled. */
static int limit(struct krc_tls_context *context, const struct suites *suites,
                 struct krc_tls_versions versions, krc_error *error)
{
    const char *older = (const char *)suites->older.data, *newer = (const char *)suites->newer.data;
    if (older[0] == '\0' && newer[0] != '\0')
        versions.lowest = KRC_TLS_VERSION_1_3;
    if (older[0] != '\0' && newer[0] == '\0')
        versions.highest = KRC_TLS_VERSION_1_2;
    if (versions.lowest > versions.highest)
        return krc_fail(error, KRC_E_INVALID,
                        "ssl.cipher.suites: no suite fits the versions in ssl.enabled.protocols");
    return krc_openssl_limit(context, versions, older, newer, error);
}

static int limit_all(struct krc_tls_context *context, const struct krc_tls_settings *s,
                     krc_error *error)
{
    struct krc_tls_versions versions;
    struct suites suites = {0};
    KRC_TRY(krc_tls_versions(&versions, s->enabled_protocols, error));
    int rc = add_suites(context, &suites, s->cipher_suites, error);
    if (rc == KRC_OK)
        rc = limit(context, &suites, versions, error);
    krc_buffer_free(&suites.older);
    krc_buffer_free(&suites.newer);
    return rc;
}

static int trust(struct krc_tls_context *context, const struct krc_tls_settings *s,
                 krc_error *error)
{
    struct krc_password password = {.property = "ssl.truststore.password",
                                    .text = s->truststore_password};
    struct krc_keyfile file = {0};
    bool is_file = s->truststore_location[0] != '\0';
    if (!krc_tls_has_truststore(s))
        return KRC_OK;
    int rc = is_file ? krc_keyfile_read(&file, "ssl.truststore.location", s->truststore_location,
                                        s->truststore_type, error)
                     : krc_keyfile_text(&file, "ssl.truststore.certificates",
                                        s->truststore_certificates, "", error);
    if (rc == KRC_OK)
        rc = krc_openssl_trust(context, &file, &password, error);
    krc_keyfile_wipe(&file);
    return rc;
}

static int identify(struct krc_tls_context *context, const struct krc_tls_settings *s,
                    krc_error *error)
{
    struct krc_password password = {.property = "ssl.keystore.password",
                                    .text = s->keystore_password};
    struct krc_password key_password = {.property = "ssl.key.password", .text = s->key_password};
    struct krc_keyfile file = {0};
    bool is_file = s->keystore_location[0] != '\0';
    context->has_certificate =
        is_file || s->keystore_key[0] != '\0' || s->keystore_certificate_chain[0] != '\0';
    if (!context->has_certificate)
        return KRC_OK;
    if (context->keys != NULL)
        return krc_openssl_use_keys(context, "ssl.keystore", error);
    int rc = is_file ? krc_keyfile_read(&file, "ssl.keystore.location", s->keystore_location,
                                        s->keystore_type, error)
                     : krc_keyfile_text(&file, "ssl.keystore.key, ssl.keystore.certificate.chain",
                                        s->keystore_key, s->keystore_certificate_chain, error);
    if (rc == KRC_OK)
        rc = krc_openssl_identify(context, &file, &password, &key_password, error);
    krc_keyfile_wipe(&file);
    return rc;
}

static int apply(struct krc_tls_context *context, const struct krc_tls_settings *s,
                 krc_error *error)
{
    KRC_TRY(limit_all(context, s, error));
    KRC_TRY(trust(context, s, error));
    return identify(context, s, error);
}

int krc_tls_context_apply(struct krc_tls_context *context, struct ssl_ctx_st *ssl,
                          const struct krc_tls_settings *settings, krc_error *error)
{
    context->ssl = ssl;
    int rc = apply(context, settings, error);
    context->ssl = NULL;
    return krc_openssl_leave(rc);
}

/* Returns whether a word in a message is a property name, and not a path such as ssl.pem. */
static bool is_property(const char *word)
{
    static const char beginnings[][12] = {"ssl.key", "ssl.trust", "ssl.cipher", "ssl.enabled",
                                          "ssl.proto"};
    for (size_t i = 0; i < sizeof beginnings / sizeof *beginnings; i++)
        if (strncmp(word, beginnings[i], strlen(beginnings[i])) == 0)
            return true;
    return false;
}

int krc_tls_blame(const struct krc_tls_settings *settings, int code, const krc_error *why,
                  krc_error *error)
{
    char text[sizeof why->message];
    size_t len = 0;
    for (const char *at = why->message; *at != '\0' && len < sizeof text; at++) {
        bool is_name = (at == why->message || at[-1] == ' ') && is_property(at);
        len += (size_t)snprintf(text + len, sizeof text - len, "%s%c",
                                is_name ? settings->prefix : "", *at);
    }
    return krc_fail(error, code, "%.*s", (int)len, text);
}

static int set_up(struct krc_tls_context *context, const struct krc_tls_settings *s,
                  krc_error *error)
{
    context->checks_host = s->checks_host;
    KRC_TRY(krc_openssl_start(context, error));
    int rc = krc_tls_has_truststore(s) ? KRC_OK : krc_openssl_trust_system(context, error);
    return krc_openssl_leave(rc < 0 ? rc : apply(context, s, error));
}

int krc_tls_context_new(struct krc_tls_context **out, const struct krc_tls_settings *settings,
                        krc_error *error)
{
    struct krc_tls_context *context = calloc(1, sizeof *context);
    if (context == NULL)
        return krc_fail_nomem(error, sizeof *context);
    context->keep_session = keep_session;
    int rc = set_up(context, settings, error);
    if (rc < 0)
        krc_tls_context_free(context);
    else
        *out = context;
    return rc;
}

void krc_tls_context_free(struct krc_tls_context *context)
{
    if (context == NULL || context->other_users-- > 0)
        return;
    for (struct krc_tls_session *session; (session = context->sessions) != NULL;) {
        context->sessions = session->next;
        krc_openssl_drop_session(session->ticket);
        free(session);
    }
    krc_openssl_end(context);
    free(context);
}

/* ---- Connections ---------------------------------------------------------------------------- */

int krc_tls_new(struct krc_tls **out, struct krc_tls_context *context, const char *host,
                int32_t port, krc_error *error)
{
    size_t len = strlen(host), size = sizeof(struct krc_tls) + len + 1;
    struct krc_tls *tls = calloc(1, size);
    if (tls == NULL)
        return krc_fail_nomem(error, size);
    memcpy(tls->host, host, len);
    tls->port = port;
    tls->context = context;
    context->other_users++;
    const struct krc_tls_session *session = find_session(tls);
    int rc = krc_openssl_connect(tls, session != NULL ? session->ticket : NULL, error);
    if (rc < 0)
        krc_tls_free(tls);
    else
        *out = tls;
    return krc_openssl_leave(rc);
}

void krc_tls_free(struct krc_tls *tls)
{
    if (tls == NULL)
        return;
    krc_openssl_disconnect(tls);
    krc_tls_context_free(tls->context);
    krc_buffer_free(&tls->out);
    free(tls);
}

void krc_tls_received(struct krc_tls *tls, const uint8_t *bytes, size_t len)
{
    tls->in = (struct krc_bytes){bytes, len};
}

struct krc_buffer *krc_tls_out(struct krc_tls *tls)
{
    return &tls->out;
}
