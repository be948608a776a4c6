/*
 * HTTP with libcurl, which is loaded at run time.
 */
#include "base/http.h"

#include "base/library.h"

#include <stdio.h>

#include "base/base64.h"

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

#include <curl/curl.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <time.h>

/* libcurl is loaded only if it is needed: with its dependencies it takes 4 MB, and doubles the
 * start time. */
static struct {
    CURLcode (*global_init)(long flags);
    CURL *(*init)(void);
    CURLcode (*set)(CURL *curl, CURLoption option, ...);
    CURLcode (*perform)(CURL *curl);
    CURLcode (*get)(CURL *curl, CURLINFO info, ...);
    const char *(*text_of)(CURLcode code);
    void (*cleanup)(CURL *curl);
    curl_version_info_data *(*version)(CURLversion age);
    CURLcode init_result;
    void (*clear_openssl_errors)(void); /* NULL: libcurl does not depend on OpenSSL */
} lib;

static struct krc_library library = {
    .file = KRC_LIBCURL,
    .purpose = "libcurl, which gets tokens and schemas",
    .cure = "install libcurl4, or for tokens set sasl.oauthbearer.token.command",
    .uses_openssl = true,
    .names = "curl_global_init\0curl_easy_init\0curl_easy_setopt\0curl_easy_perform\0"
             "curl_easy_getinfo\0curl_easy_strerror\0curl_easy_cleanup\0curl_version_info\0",
    .pointers = &lib,
};

typedef void any_fn(void);

/* Finds a function of a library that libcurl has loaded.  `name` ends with two NULs. */
static any_fn *find_in_dependencies(const char *name)
{
    any_fn *found = NULL;
    struct krc_library dependency = {
        .file = library.file, .purpose = "", .cure = "", .names = name, .pointers = &found};
    return krc_library_load(&dependency, NULL) == KRC_OK ? found : NULL;
}

static void initialise(void)
{
    lib.init_result = lib.global_init(CURL_GLOBAL_DEFAULT);
    lib.clear_openssl_errors = find_in_dependencies("ERR_clear_error\0");
}

int krc_http_check(krc_error *error)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    KRC_TRY(krc_library_load(&library, error));
    pthread_once(&once, initialise);
    if (lib.init_result == CURLE_OK)
        return KRC_OK;
    return krc_fail(error, KRC_E_UNSUPPORTED, "cannot initialise libcurl: %s",
                    lib.text_of(lib.init_result));
}

static bool has_tls_library(const char *name)
{
    const char *own = lib.version(CURLVERSION_FIRST)->ssl_version;
    return own != NULL && strncmp(own, name, strlen(name)) == 0;
}

/* With another TLS library, libcurl may still depend on OpenSSL, for example for SSH. */
bool krc_http_uses_openssl(void (*ssl_ctx_new)(void))
{
    return has_tls_library("OpenSSL/") && find_in_dependencies("SSL_CTX_new\0") == ssl_ctx_new;
}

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

/* libcurl ends the transfer if this returns true. */
static int is_cancelled(void *arg, curl_off_t total, curl_off_t now, curl_off_t up_total,
                        curl_off_t up)
{
    const struct krc_http_request *request = arg;
    (void)total, (void)now, (void)up_total, (void)up;
    return krc_is_interrupted(&request->interrupt);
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
 * Makes libcurl trust only the CAs in `file`.  By default it also trusts the system's CA directory,
 * if its TLS library reads directories.  With neither a file nor a directory it may use OpenSSL's
 * defaults, so if `file` is NULL, it gets a path that has no CAs.
 */
static bool trust_only(CURL *curl, const char *file)
{
    (void)lib.set(curl, CURLOPT_CAPATH, file != NULL ? NULL : "/dev/null");
    return lib.set(curl, CURLOPT_CAINFO, file) == CURLE_OK;
}

/*
 * Sets the client certificate.  Without a password option, OpenSSL would prompt on the terminal;
 * with the option, GnuTLS refuses an unencrypted key.
 */
static bool identify(CURL *curl, const char *file, const char *password)
{
    return lib.set(curl, CURLOPT_SSLCERT, file) == CURLE_OK &&
           ((!is_set(password) && has_tls_library("GnuTLS/")) ||
            lib.set(curl, CURLOPT_KEYPASSWD, password) == CURLE_OK);
}

static bool set_up_tls(CURL *curl, struct preparation *preparation)
{
    const struct krc_http_tls *tls = preparation->tls;
    return (tls->prepare == NULL ||
            (lib.set(curl, CURLOPT_SSL_CTX_FUNCTION, prepare) == CURLE_OK &&
             lib.set(curl, CURLOPT_SSL_CTX_DATA, preparation) == CURLE_OK)) &&
           (!tls->accepts_any_host || lib.set(curl, CURLOPT_SSL_VERIFYHOST, 0L) == CURLE_OK) &&
           (!is_set(tls->keystore) || identify(curl, tls->keystore, tls->key_password)) &&
           (!(tls->adds_authorities || is_set(tls->authorities)) ||
            trust_only(curl, tls->authorities));
}

static bool set_up(CURL *curl, const struct krc_http_request *request, struct curl_slist *headers,
                   struct krc_buffer *answer, char *why)
{
    long connect_ms = (long)request->connect_ms, all_ms = connect_ms + (long)request->response_ms;
    return lib.set(curl, CURLOPT_ERRORBUFFER, why) == CURLE_OK &&
           lib.set(curl, CURLOPT_NOSIGNAL, 1L) == CURLE_OK &&
           lib.set(curl, CURLOPT_URL, request->url) == CURLE_OK &&
           (request->form == NULL ||
            lib.set(curl, CURLOPT_POSTFIELDS, request->form) == CURLE_OK) &&
           lib.set(curl, CURLOPT_HTTPHEADER, headers) == CURLE_OK &&
           (request->proxy == NULL ||
            (lib.set(curl, CURLOPT_PROXY, request->proxy) == CURLE_OK &&
             lib.set(curl, CURLOPT_PROXYPORT, (long)request->proxy_port) == CURLE_OK)) &&
           lib.set(curl, CURLOPT_ACCEPT_ENCODING, request->form == NULL ? "" : NULL) == CURLE_OK &&
           lib.set(curl, CURLOPT_CONNECTTIMEOUT_MS, connect_ms) == CURLE_OK &&
           lib.set(curl, CURLOPT_TIMEOUT_MS, all_ms) == CURLE_OK &&
           lib.set(curl, CURLOPT_WRITEFUNCTION, receive) == CURLE_OK &&
           lib.set(curl, CURLOPT_WRITEDATA, answer) == CURLE_OK &&
           lib.set(curl, CURLOPT_NOPROGRESS, 0L) == CURLE_OK &&
           lib.set(curl, CURLOPT_XFERINFOFUNCTION, is_cancelled) == CURLE_OK &&
           lib.set(curl, CURLOPT_XFERINFODATA, request) == CURLE_OK;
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
    default:
        return KRC_E_IO;
    }
}

static size_t response_max(const struct krc_http_request *request)
{
    return request->response_max > 0 ? request->response_max : KRC_HTTP_RESPONSE_MAX;
}

const char *krc_http_reason(const char *details, const char *general)
{
    if (strstr(details, "Unsupported proxy") != NULL) /* libcurl quotes it with its password */
        return "the proxy's URL is invalid: check its scheme and port, and write the special "
               "characters of its password as %XX";
    return *details != '\0' ? details : general;
}

static int fail(const struct krc_http_request *request, CURLcode code, const char *why,
                krc_error *error)
{
    if (code == CURLE_WRITE_ERROR)
        return krc_fail(error, KRC_E_TOO_LARGE, "the response of %s is over %zu bytes",
                        request->server, response_max(request));
    return krc_fail(error, code_of(code), "cannot get %s from %s: %s", request->subject,
                    request->server, krc_http_reason(why, lib.text_of(code)));
}

static int send_with(CURL *curl, const struct krc_http_request *request, struct krc_buffer *answer,
                     krc_error *error)
{
    char why[CURL_ERROR_SIZE] = "", accept[] = "Accept: application/json";
    char *const lines[] = {accept, request->headers[0], request->headers[1],
                           request->authorization};
    struct curl_slist items[sizeof lines / sizeof *lines], *headers = NULL;
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        items[i] = (struct curl_slist){lines[i], headers};
        headers = lines[i] != NULL ? &items[i] : headers;
    }
    long status = 0;
    struct preparation preparation = {&request->tls, error, KRC_OK};
    if (!set_up(curl, request, headers, answer, why) || !set_up_tls(curl, &preparation))
        return krc_fail(error, KRC_E_NOMEM, "out of memory for libcurl");
    CURLcode code = lib.perform(curl);
    KRC_TRY(preparation.rc);
    if (code != CURLE_OK)
        return fail(request, code, why, error);
    const char *location = NULL;
    lib.get(curl, CURLINFO_RESPONSE_CODE, &status);
    lib.get(curl, CURLINFO_REDIRECT_URL, &location);
    if (location != NULL && request->location != NULL)
        KRC_TRY(krc_buffer_append(request->location, location, strlen(location) + 1, error));
    return (int)status;
}

static sigset_t only_sigpipe(void)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGPIPE);
    return set;
}

void krc_http_enter(sigset_t *before)
{
    sigset_t set = only_sigpipe();
    pthread_sigmask(SIG_BLOCK, &set, before);
}

void krc_http_leave(const sigset_t *before)
{
#ifndef __APPLE__ /* on macOS, libcurl sets SO_NOSIGPIPE instead */
    sigset_t set = only_sigpipe();
    sigtimedwait(&set, NULL, &(struct timespec){0});
#endif
    pthread_sigmask(SIG_SETMASK, before, NULL);
    if (lib.clear_openssl_errors != NULL)
        lib.clear_openssl_errors();
}

int krc_http_send(const struct krc_http_request *request, struct krc_buffer *answer,
                  krc_error *error)
{
    sigset_t before;
    KRC_TRY(krc_http_check(error));
    KRC_TRY(krc_buffer_reserve(answer, response_max(request), error));
    CURL *curl = lib.init();
    if (curl == NULL)
        return krc_fail(error, KRC_E_NOMEM, "out of memory for libcurl");
    krc_http_enter(&before);
    int rc = send_with(curl, request, answer, error);
    lib.cleanup(curl);
    krc_http_leave(&before);
    return rc;
}

#else

int krc_http_check(krc_error *error)
{
    return krc_fail(error, KRC_E_UNSUPPORTED,
                    "krc was built without libcurl, which gets tokens and schemas; %s, or for "
                    "tokens set sasl.oauthbearer.token.command",
                    KRC_BUILD_WITH("libcurl4-openssl-dev"));
}

bool krc_http_uses_openssl(void (*ssl_ctx_new)(void))
{
    (void)ssl_ctx_new;
    return false;
}

int krc_http_send(const struct krc_http_request *request, struct krc_buffer *answer,
                  krc_error *error)
{
    (void)request, (void)answer;
    return krc_http_check(error);
}

#endif
