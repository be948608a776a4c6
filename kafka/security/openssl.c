/*
 * Certificates, and TLS in memory, with OpenSSL.  krc_openssl_start loads and initialises it.
 */
#include "kafka/security/openssl.h"
#include "kafka/security/tls.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/curl.h"
#include "kafka/security/ca_bundle.h"
#include "kafka/security/openssl_store.h"
#include "kafka/security/tls_errors.h"

/* The index in an SSL object's extra data that OpenSSL reserves for applications. */
enum { APP_DATA = 0 };

static bool failed_for(int why)
{
    return ERR_GET_REASON(openssl.ERR_peek_last_error()) == why;
}

/* Clearing walks through the whole queue even if it is empty, and this runs for each TLS record. */
static void clear_errors(void)
{
    if (openssl.ERR_peek_last_error() != 0)
        openssl.ERR_clear_error();
}

int krc_openssl_leave(int rc)
{
    clear_errors();
    return rc;
}

/* ---- Trust store and key store -------------------------------------------------------------- */

static bool has_entries(const char *path)
{
    DIR *directory = opendir(path);
    bool has_one = false;
    if (directory == NULL)
        return false;
    for (const struct dirent *entry; !has_one && (entry = readdir(directory)) != NULL;)
        has_one = entry->d_name[0] != '.';
    closedir(directory);
    return has_one;
}

static bool finds_authorities_itself(void)
{
    return getenv("SSL_CERT_FILE") != NULL || getenv("SSL_CERT_DIR") != NULL ||
           access(openssl.X509_get_default_cert_file(), R_OK) == 0 ||
           has_entries(openssl.X509_get_default_cert_dir());
}

/* A system without authorities is no error here: the handshake says that it trusts nobody. */
int krc_openssl_trust_system(struct krc_tls_context *context, krc_error *error)
{
    if (!finds_authorities_itself())
        openssl.SSL_CTX_load_verify_file(context->ssl, krc_ca_bundle());
    return openssl.SSL_CTX_set_default_verify_paths(context->ssl) == 1 ? KRC_OK
                                                                       : krc_openssl_nomem(error);
}

/* As in Java, each certificate in the trust store is trusted, even if it is not a root. */
int krc_openssl_trust(struct krc_tls_context *context, const struct krc_keyfile *file,
                      struct krc_password *password, krc_error *error)
{
    struct krc_store_reader r = {.file = file,
                                 .password = password,
                                 .iterations_left = KRC_STORE_ITERATIONS_MAX,
                                 .error = error};
    X509_STORE *trusted = openssl.SSL_CTX_get_cert_store(context->ssl);
    int rc = krc_store_read(&r);
    for (int i = 0; rc == KRC_OK && i < openssl.OPENSSL_sk_num(r.store->certificates); i++)
        if (openssl.X509_STORE_add_cert(trusted,
                                        openssl.OPENSSL_sk_value(r.store->certificates, i)) != 1)
            rc = krc_openssl_nomem(error);
    openssl.X509_VERIFY_PARAM_set_flags(openssl.SSL_CTX_get0_param(context->ssl),
                                        X509_V_FLAG_PARTIAL_CHAIN);
    krc_key_store_free(r.store);
    return rc;
}

static int use_certificate(SSL_CTX *ssl, const struct krc_key_entry *ours, const char *name,
                           krc_error *error)
{
    if (openssl.SSL_CTX_use_cert_and_key(ssl, ours->certificate, ours->key,
                                         (STACK_OF(X509) *)ours->chain, 1) == 1)
        return KRC_OK;
    return krc_fail(error, KRC_E_INVALID,
                    failed_for(SSL_R_PRIVATE_KEY_MISMATCH)
                        ? "%s: the private key does not match the first certificate (%s)"
                        : "%s: cannot use the certificate (%s)",
                    name, krc_openssl_reason());
}

/* Returns the position of the key's type among the server's signature algorithms, or -1 if the
 * server has no algorithm for that type. */
static int place_of_type(SSL *ssl, EVP_PKEY *key)
{
    int type = EVP_PKEY_NONE, own = openssl.EVP_PKEY_get_base_id(key);
    for (int i = 0; openssl.SSL_get_sigalgs(ssl, i, &type, NULL, NULL, NULL, NULL) > 0; i++)
        if (type == own || (type == EVP_PKEY_RSA_PSS && own == EVP_PKEY_RSA))
            return i;
    return -1;
}

/* Ranks a client identity; lower is better.  Like Java's key manager, it prefers the issuers that
 * the server names, and then follows the server's order of key types. */
static int rank(SSL *ssl, const struct krc_key_entry *ours)
{
    enum { OTHER_ISSUER = 1 << 16, UNUSABLE = 1 << 17 };
    int place = place_of_type(ssl, ours->key);
    int fit =
        openssl.SSL_check_chain(ssl, ours->certificate, ours->key, (STACK_OF(X509) *)ours->chain);
    return place < 0 ? UNUSABLE : place + ((fit & CERT_PKEY_ISSUER_NAME) != 0 ? 0 : OTHER_ISSUER);
}

/* OpenSSL calls this when the server requests a certificate. */
static int choose_identity(SSL *ssl, void *arg)
{
    const struct krc_key_store *store = arg;
    const struct krc_key_entry *best = NULL;
    for (const struct krc_key_entry *it = store->identities; it < store->identities + store->count;
         it++)
        if (it->certificate != NULL && (best == NULL || rank(ssl, it) < rank(ssl, best)))
            best = it;
    return best == NULL || openssl.SSL_use_cert_and_key(ssl, best->certificate, best->key,
                                                        (STACK_OF(X509) *)best->chain, 1);
}

int krc_openssl_use_keys(struct krc_tls_context *context, const char *name, krc_error *error)
{
    if (context->keys->count == 1)
        return use_certificate(context->ssl, context->keys->identities, name, error);
    openssl.SSL_CTX_set_cert_cb(context->ssl, choose_identity, context->keys);
    return KRC_OK;
}

int krc_openssl_identify(struct krc_tls_context *context, const struct krc_keyfile *file,
                         struct krc_password *password, struct krc_password *key_password,
                         krc_error *error)
{
    struct krc_store_reader r = {.file = file,
                                 .password = password,
                                 .key_password = key_password,
                                 .iterations_left = KRC_STORE_ITERATIONS_MAX,
                                 .error = error};
    int rc = krc_store_read(&r);
    context->keys = r.store;
    KRC_TRY(rc);
    return krc_openssl_use_keys(context, file->name, error);
}

/* ---- The broker's certificate --------------------------------------------------------------- */

static const struct {
    enum krc_certificate_fault fault;
    /* OpenSSL's verification results, terminated by 0. */
    int results[7];
} faults[] = {
    {KRC_CERTIFICATE_UNTRUSTED,
     {X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT, X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN,
      X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT, X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY,
      X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE, X509_V_ERR_CERT_UNTRUSTED}},
    {KRC_CERTIFICATE_EXPIRED, {X509_V_ERR_CERT_HAS_EXPIRED}},
    {KRC_CERTIFICATE_NOT_YET_VALID, {X509_V_ERR_CERT_NOT_YET_VALID}},
    {KRC_CERTIFICATE_OTHER_HOST, {X509_V_ERR_HOSTNAME_MISMATCH, X509_V_ERR_IP_ADDRESS_MISMATCH}},
    {KRC_CERTIFICATE_OTHER_USE, {X509_V_ERR_INVALID_PURPOSE}},
    {KRC_CERTIFICATE_WEAK,
     {X509_V_ERR_EE_KEY_TOO_SMALL, X509_V_ERR_CA_KEY_TOO_SMALL, X509_V_ERR_CA_MD_TOO_WEAK}},
};

static enum krc_certificate_fault fault_of(int result)
{
    for (size_t i = 0; i < sizeof faults / sizeof *faults; i++)
        for (const int *known = faults[i].results; *known != 0; known++)
            if (*known == result)
                return faults[i].fault;
    return KRC_CERTIFICATE_BAD;
}

/* Prints names such as "DNS:localhost, IP Address:127.0.0.1", or the subject of a certificate
 * without such names. */
static void print_names(BIO *to, X509 *certificate)
{
    OPENSSL_STACK *names = openssl.X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    for (int i = 0; i < openssl.OPENSSL_sk_num(names); i++) {
        openssl.BIO_puts(to, i > 0 ? ", " : "");
        openssl.GENERAL_NAME_print(to, openssl.OPENSSL_sk_value(names, i));
    }
    if (names == NULL)
        openssl.X509_NAME_print_ex(to, openssl.X509_get_subject_name(certificate), 0,
                                   XN_FLAG_RFC2253);
    openssl.GENERAL_NAMES_free((GENERAL_NAMES *)names);
}

static void print_detail(BIO *to, enum krc_certificate_fault fault, const struct krc_tls *tls,
                         X509_STORE_CTX *store)
{
    X509 *certificate = openssl.X509_STORE_CTX_get_current_cert(store);
    const char *result =
        openssl.X509_verify_cert_error_string(openssl.X509_STORE_CTX_get_error(store));
    switch (fault) {
    case KRC_CERTIFICATE_EXPIRED:
        openssl.ASN1_TIME_print(to, openssl.X509_get0_notAfter(certificate));
        break;
    case KRC_CERTIFICATE_NOT_YET_VALID:
        openssl.ASN1_TIME_print(to, openssl.X509_get0_notBefore(certificate));
        break;
    case KRC_CERTIFICATE_OTHER_HOST:
        openssl.BIO_printf(to, "%s is not ", tls->host);
        print_names(to, certificate);
        break;
    case KRC_CERTIFICATE_UNTRUSTED:
        openssl.BIO_printf(to, "%s; signed by ", result);
        openssl.X509_NAME_print_ex(to, openssl.X509_get_issuer_name(certificate), 0,
                                   XN_FLAG_RFC2253);
        break;
    default:
        openssl.BIO_puts(to, result);
    }
}

/* OpenSSL calls this for each certificate of the broker's chain; 0 rejects it. */
static int verify(int is_good, X509_STORE_CTX *store)
{
    SSL *ssl =
        openssl.X509_STORE_CTX_get_ex_data(store, openssl.SSL_get_ex_data_X509_STORE_CTX_idx());
    struct krc_tls *tls = openssl.SSL_get_ex_data(ssl, APP_DATA);
    enum krc_certificate_fault fault = fault_of(openssl.X509_STORE_CTX_get_error(store));
    char detail[256] = "";
    if (is_good)
        return 1;
    BIO *text = openssl.BIO_new(openssl.BIO_s_mem());
    if (text != NULL) {
        print_detail(text, fault, tls, store);
        openssl.BIO_gets(text, detail, sizeof detail);
    }
    openssl.BIO_free(text);
    krc_fail_certificate(tls->error, fault, openssl.X509_STORE_CTX_get_error_depth(store) > 0,
                         detail);
    tls->is_refused = true;
    return 0;
}

/* ---- A context ------------------------------------------------------------------------------ */

static int keep_session(SSL *ssl, SSL_SESSION *ticket)
{
    struct krc_tls *tls = openssl.SSL_get_ex_data(ssl, APP_DATA);
    return tls->context->keep_session(tls, ticket);
}

/* OpenSSL calls this if the broker requests a certificate, and no suitable one is configured. */
static int certificate_missing(SSL *ssl, X509 **certificate, EVP_PKEY **key)
{
    struct krc_tls *tls = openssl.SSL_get_ex_data(ssl, APP_DATA);
    (void)certificate;
    (void)key;
    tls->lacks_ours = !tls->context->has_certificate;
    return 0;
}

static int read_input(BIO *bio, char *to, int len)
{
    struct krc_tls *tls = openssl.BIO_get_data(bio);
    size_t n = tls->in.len < (size_t)len ? tls->in.len : (size_t)len;
    openssl.BIO_clear_retry_flags(bio);
    if (n == 0) {
        openssl.BIO_set_retry_read(bio);
        return -1;
    }
    memcpy(to, tls->in.data, n);
    tls->in.data += n;
    tls->in.len -= n;
    return (int)n;
}

/* Appends OpenSSL's output to tls->out.  Fails only if memory runs out. */
static int write_output(BIO *bio, const char *bytes, int len)
{
    struct krc_tls *tls = openssl.BIO_get_data(bio);
    openssl.BIO_clear_retry_flags(bio);
    return krc_buffer_append(&tls->out, bytes, (size_t)len, NULL) == KRC_OK ? len : -1;
}

static long control(BIO *bio, int command, long number, void *arg)
{
    (void)bio;
    (void)number;
    (void)arg;
    return command == BIO_CTRL_FLUSH;
}

bool krc_openssl_is_libcurls(void)
{
    return krc_openssl_load(NULL) == KRC_OK &&
           krc_curl_uses_openssl((void (*)(void))openssl.SSL_CTX_new);
}

int krc_openssl_start(struct krc_tls_context *context, krc_error *error)
{
    KRC_TRY(krc_openssl_load(error));
    openssl.ERR_clear_error();
    SSL_CTX *ssl = context->ssl = openssl.SSL_CTX_new(openssl.TLS_client_method());
    BIO_METHOD *memory = context->memory = openssl.BIO_meth_new(BIO_TYPE_SOURCE_SINK, "krc");
    if (ssl == NULL || memory == NULL)
        return krc_openssl_leave(krc_fail(error, KRC_E_UNSUPPORTED, "cannot initialise OpenSSL: %s",
                                          krc_openssl_reason()));
    openssl.BIO_meth_set_read(memory, read_input);
    openssl.BIO_meth_set_write(memory, write_output);
    openssl.BIO_meth_set_ctrl(memory, control);
    openssl.SSL_CTX_set_options(ssl, SSL_OP_NO_RENEGOTIATION);
    openssl.SSL_CTX_set_verify(ssl, SSL_VERIFY_PEER, verify);
    openssl.SSL_CTX_set_client_cert_cb(ssl, certificate_missing);
    openssl.SSL_CTX_set_session_cache_mode(ssl, SSL_SESS_CACHE_CLIENT | SSL_SESS_CACHE_NO_INTERNAL);
    openssl.SSL_CTX_sess_set_new_cb(ssl, keep_session);
    return KRC_OK;
}

/* This must also work if OpenSSL has failed to load. */
void krc_openssl_end(struct krc_tls_context *context)
{
    if (context->ssl != NULL)
        openssl.SSL_CTX_free(context->ssl);
    krc_key_store_free(context->keys);
    if (context->memory != NULL)
        openssl.BIO_meth_free(context->memory);
}

/* Tries each suite by itself, because OpenSSL ignores unknown names in a list. */
const char *krc_openssl_suite(struct krc_tls_context *context, const char *name, bool *is_newer)
{
    /* OPENSSL_cipher_name also accepts Java's names of suites. */
    const char *own = openssl.OPENSSL_cipher_name(name);
    if (strcmp(own, "(NONE)") == 0)
        own = name;
    *is_newer = false;
    if (strstr(name, "_SCSV") != NULL) /* OpenSSL would mistake this signaling value for a suite */
        return NULL;
    /* In OpenSSL's syntax, these prefixes modify the preceding list instead of naming a suite. */
    if (strchr("!-+@", name[0]) != NULL)
        return name;
    *is_newer = openssl.SSL_CTX_set_ciphersuites(context->ssl, own) == 1;
    return *is_newer || openssl.SSL_CTX_set_cipher_list(context->ssl, own) == 1 ? own : NULL;
}

int krc_openssl_limit(struct krc_tls_context *context, struct krc_tls_versions versions,
                      const char *older_suites, const char *newer_suites, krc_error *error)
{
    SSL_CTX *ssl = context->ssl;
    if ((older_suites[0] == '\0' || openssl.SSL_CTX_set_cipher_list(ssl, older_suites) == 1) &&
        (newer_suites[0] == '\0' || openssl.SSL_CTX_set_ciphersuites(ssl, newer_suites) == 1) &&
        openssl.SSL_CTX_set_min_proto_version(ssl, versions.lowest) == 1 &&
        openssl.SSL_CTX_set_max_proto_version(ssl, versions.highest) == 1)
        return KRC_OK;
    return krc_fail(error, KRC_E_UNSUPPORTED,
                    "OpenSSL does not support ssl.enabled.protocols or ssl.cipher.suites: %s",
                    krc_openssl_reason());
}

/* ---- A connection --------------------------------------------------------------------------- */

/* Sets the name or address that the certificate must have.  Only a name is sent to the broker
 * (SNI). */
static bool set_host(struct krc_tls *tls)
{
    uint8_t address[16];
    bool is_address =
        inet_pton(AF_INET, tls->host, address) == 1 || inet_pton(AF_INET6, tls->host, address) == 1;
    if (!is_address && openssl.SSL_set_tlsext_host_name(tls->ssl, tls->host) != 1)
        return false;
    if (!tls->context->checks_host)
        return true;
    X509_VERIFY_PARAM *wanted = openssl.SSL_get0_param(tls->ssl);
    return is_address ? openssl.X509_VERIFY_PARAM_set1_ip_asc(wanted, tls->host) == 1
                      : openssl.X509_VERIFY_PARAM_set1_host(wanted, tls->host, 0) == 1;
}

int krc_openssl_connect(struct krc_tls *tls, struct ssl_session_st *resumed, krc_error *error)
{
    BIO *memory = openssl.BIO_new(tls->context->memory);
    tls->ssl = openssl.SSL_new(tls->context->ssl);
    if (tls->ssl == NULL || memory == NULL) {
        openssl.BIO_free(memory);
        return krc_openssl_nomem(error);
    }
    openssl.BIO_set_data(memory, tls);
    openssl.SSL_set_bio(tls->ssl, memory, memory);
    if (openssl.SSL_set_ex_data(tls->ssl, APP_DATA, tls) != 1)
        return krc_openssl_nomem(error);
    openssl.SSL_set_connect_state(tls->ssl);
    if (!set_host(tls))
        return krc_fail(error, KRC_E_INVALID, "\"%.100s\" is not a valid host name", tls->host);
    if (resumed != NULL && openssl.SSL_set_session(tls->ssl, resumed) != 1)
        return krc_openssl_nomem(error);
    return KRC_OK;
}

/* Marks the connection as shut down; otherwise OpenSSL would not resume its session. */
void krc_openssl_disconnect(struct krc_tls *tls)
{
    if (tls->ssl != NULL)
        openssl.SSL_set_shutdown(tls->ssl, SSL_SENT_SHUTDOWN | SSL_RECEIVED_SHUTDOWN);
    openssl.SSL_free(tls->ssl);
}

void krc_openssl_drop_session(struct ssl_session_st *ticket)
{
    openssl.SSL_SESSION_free(ticket);
}

/* ---- Reading, writing and their errors ------------------------------------------------------- */

#define NO_VERSION "the broker supports none of the versions in ssl.enabled.protocols"
#define NO_TLS "the broker does not use TLS on this port; check security.protocol"

static const struct {
    int why, code;
    const char *sentence;
} failures[] = {
    {SSL_R_UNSUPPORTED_PROTOCOL, KRC_E_REFUSED, NO_VERSION},
    {SSL_R_WRONG_SSL_VERSION, KRC_E_REFUSED, NO_VERSION},
    {SSL_R_DH_KEY_TOO_SMALL, KRC_E_REFUSED, "the broker's Diffie-Hellman key is not secure"},
    {SSL_R_WRONG_VERSION_NUMBER, KRC_E_CORRUPT, NO_TLS},
    {SSL_R_PACKET_LENGTH_TOO_LONG, KRC_E_CORRUPT, NO_TLS},
    {SSL_R_HTTP_REQUEST, KRC_E_CORRUPT, NO_TLS},
    {SSL_R_HTTPS_PROXY_REQUEST, KRC_E_CORRUPT, NO_TLS},
};

static int explain(const struct krc_tls *tls, krc_error *error)
{
    int why = ERR_GET_REASON(openssl.ERR_peek_last_error());
    int alert = why - SSL_AD_REASON_OFFSET;
    if (tls->is_refused)
        return KRC_E_REFUSED; /* verify has set the error */
    if (why == ERR_R_MALLOC_FAILURE)
        return krc_openssl_nomem(error);
    for (size_t i = 0; i < sizeof failures / sizeof *failures; i++)
        if (failures[i].why == why)
            return krc_fail(error, failures[i].code, "%s", failures[i].sentence);
    if (alert >= 0 && alert <= UINT8_MAX)
        return krc_fail_alert(error, alert, openssl.SSL_alert_desc_string_long(alert),
                              tls->lacks_ours);
    return krc_fail(error, KRC_E_CORRUPT, "the broker violates the TLS protocol (%s)",
                    krc_openssl_reason());
}

static void prepare(struct krc_tls *tls, krc_error *error)
{
    clear_errors();
    tls->error = error;
}

static int stopped(const struct krc_tls *tls, krc_error *error)
{
    switch (openssl.SSL_get_error(tls->ssl, 0)) {
    case SSL_ERROR_WANT_READ:
        return 0;
    case SSL_ERROR_ZERO_RETURN:
        return krc_fail(error, KRC_E_IO, "the broker closed the connection");
    case SSL_ERROR_SYSCALL: /* write_output has failed */
        return krc_openssl_nomem(error);
    default:
        return explain(tls, error);
    }
}

int krc_tls_handshake(struct krc_tls *tls, krc_error *error)
{
    prepare(tls, error);
    return krc_openssl_leave(openssl.SSL_do_handshake(tls->ssl) == 1 ? 1 : stopped(tls, error));
}

int krc_tls_read(struct krc_tls *tls, uint8_t *to, size_t len, krc_error *error)
{
    size_t n;
    prepare(tls, error);
    bool has_read = openssl.SSL_read_ex(tls->ssl, to, len, &n) == 1;
    return krc_openssl_leave(has_read ? (int)n : stopped(tls, error));
}

int krc_tls_write(struct krc_tls *tls, const uint8_t *bytes, size_t len, krc_error *error)
{
    size_t n;
    if (!openssl.SSL_is_init_finished(tls->ssl))
        return krc_fail(error, KRC_E_STATE, "the TLS handshake is not finished");
    prepare(tls, error);
    bool has_written = len == 0 || openssl.SSL_write_ex(tls->ssl, bytes, len, &n) == 1;
    return krc_openssl_leave(has_written ? KRC_OK : stopped(tls, error));
}
