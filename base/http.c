/*
 * Sends single HTTP requests, whose responses may be secrets.
 */
#include "base/http.h"

#include <stdio.h>
#include <string.h>

#include "base/base64.h"
#include "base/curl.h"

int krc_http_authorization(struct krc_buffer *header, struct krc_bytes user_info, const char *token,
                           krc_error *error)
{
    size_t size = sizeof "Authorization: Bearer " + krc_base64_size(user_info.len) + strlen(token);
    KRC_TRY(krc_buffer_reserve(header, size, error));
    int len = snprintf((char *)header->data, size, "Authorization: %s %s",
                       user_info.len > 0 ? "Basic" : "Bearer", token);
    *krc_base64_encode(header->data + len, user_info) = '\0';
    return KRC_OK;
}

#ifdef KRC_WITH_CURL

/*
 * Appends received bytes.  The buffer is allocated in full beforehand: growing it would leave
 * copies of the token in freed memory.
 */
static size_t receive(char *data, size_t size, size_t count, void *arg)
{
    struct krc_buffer *answer = arg;
    size_t len = size * count;
    if (len > answer->capacity - answer->len)
        return 0;
    memcpy(answer->data + answer->len, data, len);
    answer->len += len;
    return len;
}

struct preparation {
    const struct krc_http_tls *tls;
    krc_error *error;
    int rc;
};

static CURLcode prepare(CURL *curl, void *ssl_ctx, void *arg)
{
    struct preparation *p = arg;
    (void)curl;
    p->rc = p->tls->prepare(p->tls->arg, ssl_ctx, p->error);
    return p->rc < 0 ? CURLE_ABORTED_BY_CALLBACK : CURLE_OK;
}

static bool is_set(const char *text)
{
    return text != NULL && *text != '\0';
}

/*
 * Sets the client certificate.  Without a password option, OpenSSL would prompt on the terminal;
 * with the option, GnuTLS refuses an unencrypted key.
 */
static bool identify(CURL *curl, const char *file, const char *password)
{
    return KRC_CURL_SET(SSLCERT, file) && ((!is_set(password) && krc_curl_has_tls("GnuTLS/")) ||
                                           KRC_CURL_SET(KEYPASSWD, password));
}

static bool set_up_tls(CURL *curl, struct preparation *preparation)
{
    const struct krc_http_tls *tls = preparation->tls;
    return (tls->prepare == NULL ||
            (KRC_CURL_SET(SSL_CTX_FUNCTION, prepare) && KRC_CURL_SET(SSL_CTX_DATA, preparation))) &&
           (!tls->accepts_any_host || KRC_CURL_SET(SSL_VERIFYHOST, 0L)) &&
           (!is_set(tls->keystore) || identify(curl, tls->keystore, tls->key_password)) &&
           (!(tls->adds_authorities || is_set(tls->authorities)) ||
            krc_curl_trust_only(curl, tls->authorities));
}

static bool set_up(CURL *curl, const struct krc_http_request *request, struct curl_slist *headers,
                   struct krc_buffer *answer)
{
    long connect_ms = (long)request->connect_ms, all_ms = connect_ms + (long)request->response_ms;
    return (request->form == NULL || KRC_CURL_SET(POSTFIELDS, request->form)) &&
           KRC_CURL_SET(HTTPHEADER, headers) &&
           (request->proxy == NULL || (KRC_CURL_SET(PROXY, request->proxy) &&
                                       KRC_CURL_SET(PROXYPORT, (long)request->proxy_port))) &&
           KRC_CURL_SET(ACCEPT_ENCODING, request->form == NULL ? "" : NULL) &&
           KRC_CURL_SET(CONNECTTIMEOUT_MS, connect_ms) && KRC_CURL_SET(TIMEOUT_MS, all_ms) &&
           KRC_CURL_SET(WRITEFUNCTION, receive) && KRC_CURL_SET(WRITEDATA, answer);
}

/* Converts libcurl's error code.  Callers retry KRC_E_IO and KRC_E_TIMEOUT. */
static int code_of(CURLcode code)
{
    switch (code) {
    case CURLE_OPERATION_TIMEDOUT:
        return KRC_E_TIMEOUT;
    case CURLE_PEER_FAILED_VERIFICATION:
        return KRC_E_REFUSED;
    case CURLE_URL_MALFORMAT:
    case CURLE_SSL_CERTPROBLEM:
    case CURLE_SSL_CACERT_BADFILE:
        return KRC_E_INVALID;
    case CURLE_OUT_OF_MEMORY:
        return KRC_E_NOMEM;
    default:
        return KRC_E_IO;
    }
}

static size_t response_max(const struct krc_http_request *request)
{
    return request->response_max > 0 ? request->response_max : KRC_HTTP_RESPONSE_MAX;
}

static int fail(const struct krc_http_request *request, CURLcode code, const char *why,
                krc_error *error)
{
    if (code == CURLE_WRITE_ERROR)
        return krc_fail(error, KRC_E_TOO_LARGE, "the response of %s is over %zu bytes",
                        request->server, response_max(request));
    return krc_fail(error, code_of(code), "cannot get %s from %s: %s", request->subject,
                    request->server, why);
}

static int send_with(CURL *curl, const struct krc_http_request *request, struct krc_buffer *answer,
                     krc_error *error)
{
    char why[CURL_ERROR_SIZE], accept[] = "Accept: application/json";
    char *const lines[] = {accept, request->headers[0], request->headers[1],
                           request->authorization};
    struct curl_slist items[sizeof lines / sizeof *lines], *headers = NULL;
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        items[i] = (struct curl_slist){lines[i], headers};
        headers = lines[i] != NULL ? &items[i] : headers;
    }
    long status = 0;
    struct preparation preparation = {&request->tls, error, KRC_OK};
    if (!set_up(curl, request, headers, answer) || !set_up_tls(curl, &preparation))
        return krc_fail(error, KRC_E_NOMEM, "out of memory for libcurl");
    CURLcode code = krc_curl_perform(curl, request->url, &request->interrupt, why);
    KRC_TRY(preparation.rc);
    if (code != CURLE_OK)
        return fail(request, code, why, error);
    const char *location = NULL;
    krc_curl()->get(curl, CURLINFO_RESPONSE_CODE, &status);
    krc_curl()->get(curl, CURLINFO_REDIRECT_URL, &location);
    if (location != NULL && request->location != NULL)
        KRC_TRY(krc_buffer_append(request->location, location, strlen(location) + 1, error));
    return (int)status;
}

int krc_http_send(const struct krc_http_request *request, struct krc_buffer *answer,
                  krc_error *error)
{
    KRC_TRY(krc_curl_load(error));
    KRC_TRY(krc_buffer_reserve(answer, response_max(request), error));
    CURL *curl = krc_curl()->init();
    if (curl == NULL)
        return krc_fail(error, KRC_E_NOMEM, "out of memory for libcurl");
    int rc = send_with(curl, request, answer, error);
    krc_curl_free(curl);
    return rc;
}

#else

int krc_http_send(const struct krc_http_request *request, struct krc_buffer *answer,
                  krc_error *error)
{
    (void)request, (void)answer;
    return krc_curl_load(error);
}

#endif
