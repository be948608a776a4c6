/*
 * Applies ssl.* to libcurl's connections.  If libcurl uses a TLS library other than krc's OpenSSL,
 * it reads PEM files itself, and the other settings are refused.
 */
#include "kafka/security/https.h"

#include <string.h>
#include <strings.h>

#include "base/curl.h"
#include "kafka/security/openssl.h"

struct call {
    const struct krc_tls_settings *settings;
    struct krc_tls_context context;
};

/* Applies the settings to libcurl's SSL_CTX.  Errors other than KRC_E_NOMEM become KRC_E_INVALID,
 * so that an unreadable file does not look like a retriable server failure. */
static int prepare(void *arg, void *ssl_ctx, krc_error *error)
{
    struct call *call = arg;
    krc_error why;
    int rc = krc_tls_context_apply(&call->context, ssl_ctx, call->settings, &why);
    if (rc >= 0)
        return KRC_OK;
    return krc_tls_blame(call->settings, rc == KRC_E_NOMEM ? rc : KRC_E_INVALID, &why, error);
}

static bool has_only_pem_files(const struct krc_tls_settings *s)
{
    return *s->truststore_certificates == '\0' && *s->truststore_password == '\0' &&
           *s->keystore_key == '\0' && *s->keystore_password == '\0' && *s->cipher_suites == '\0' &&
           strcmp(s->truststore_type, "PKCS12") != 0 && strcmp(s->keystore_type, "PKCS12") != 0 &&
           strchr(s->enabled_protocols, ',') != NULL;
}

int krc_https_send(struct krc_http_request request, const struct krc_tls_settings *settings,
                   struct krc_buffer *answer, krc_error *error)
{
    if (strncasecmp(request.url, "https:", strlen("https:")) != 0)
        return krc_http_send(&request, answer, error);
    KRC_TRY(krc_curl_load(error));
    struct call call = {.settings = settings};
    request.tls = (struct krc_http_tls){.accepts_any_host = !settings->checks_host};
    if (krc_openssl_is_libcurls()) {
        request.tls.prepare = prepare;
        request.tls.arg = &call;
        request.tls.adds_authorities = krc_tls_has_truststore(settings);
    } else if (has_only_pem_files(settings)) {
        request.tls.authorities = settings->truststore_location;
        request.tls.keystore = settings->keystore_location;
        request.tls.key_password = settings->key_password;
    } else {
        return krc_fail(error, KRC_E_UNSUPPORTED,
                        "%sssl.* can only name PEM files, because libcurl does not use krc's "
                        "OpenSSL; convert the stores, or install a libcurl with OpenSSL",
                        settings->prefix);
    }
    int rc = krc_http_send(&request, answer, error);
    krc_openssl_end(&call.context);
    return rc;
}
