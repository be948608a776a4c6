/*
 * HTTP with libcurl, which is loaded at run time.
 */
#include "security/http.h"

#include "base/library.h"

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
    CURLcode init_result;
} lib;

static const struct krc_symbol symbols[] = {
    {"curl_global_init", &lib.global_init, NULL}, {"curl_easy_init", &lib.init, NULL},
    {"curl_easy_setopt", &lib.set, NULL},         {"curl_easy_perform", &lib.perform, NULL},
    {"curl_easy_getinfo", &lib.get, NULL},        {"curl_easy_strerror", &lib.text_of, NULL},
    {"curl_easy_cleanup", &lib.cleanup, NULL},    {0},
};

static struct krc_library library = {
#ifdef __APPLE__
    .file = "libcurl.4.dylib",
#else
    .file = "libcurl.so.4",
#endif
    .purpose = "libcurl, which gets tokens and schemas",
    .cure = "install libcurl4, or for tokens set sasl.oauthbearer.token.command",
    .symbols = symbols,
};

static void initialise(void)
{
    lib.init_result = lib.global_init(CURL_GLOBAL_DEFAULT);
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

/* The buffer has its full size: growing it would leave copies of the token in freed memory. */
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
    return (request->cancelled != NULL && atomic_load(request->cancelled)) ||
           krc_is_interrupted(&request->interrupt);
}

/* libcurl would also trust the system's folder of CAs, if its TLS library reads folders. */
static bool trust_only(CURL *curl, const char *authorities)
{
    (void)lib.set(curl, CURLOPT_CAPATH, (char *)NULL);
    return lib.set(curl, CURLOPT_CAINFO, authorities) == CURLE_OK;
}

static bool set_up(CURL *curl, const struct krc_http_request *request, struct curl_slist *headers,
                   struct krc_buffer *answer, char *why)
{
    long connect_ms = (long)request->connect_ms, all_ms = connect_ms + (long)request->answer_ms;
    return lib.set(curl, CURLOPT_ERRORBUFFER, why) == CURLE_OK &&
           lib.set(curl, CURLOPT_NOSIGNAL, 1L) == CURLE_OK &&
           lib.set(curl, CURLOPT_URL, request->url) == CURLE_OK &&
           (request->form == NULL ||
            lib.set(curl, CURLOPT_POSTFIELDS, request->form) == CURLE_OK) &&
           lib.set(curl, CURLOPT_HTTPHEADER, headers) == CURLE_OK &&
           lib.set(curl, CURLOPT_CONNECTTIMEOUT_MS, connect_ms) == CURLE_OK &&
           lib.set(curl, CURLOPT_TIMEOUT_MS, all_ms) == CURLE_OK &&
           lib.set(curl, CURLOPT_WRITEFUNCTION, receive) == CURLE_OK &&
           lib.set(curl, CURLOPT_WRITEDATA, answer) == CURLE_OK &&
           lib.set(curl, CURLOPT_NOPROGRESS, 0L) == CURLE_OK &&
           lib.set(curl, CURLOPT_XFERINFOFUNCTION, is_cancelled) == CURLE_OK &&
           lib.set(curl, CURLOPT_XFERINFODATA, request) == CURLE_OK &&
           (request->keystore == NULL ||
            (lib.set(curl, CURLOPT_SSLCERT, request->keystore) == CURLE_OK &&
             lib.set(curl, CURLOPT_KEYPASSWD, request->key_password) == CURLE_OK)) &&
           (request->authorities == NULL || trust_only(curl, request->authorities));
}

/* KRC_E_IO and KRC_E_TIMEOUT are retried. */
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

static int fail(const struct krc_http_request *request, CURLcode code, const char *why,
                krc_error *error)
{
    if (code == CURLE_WRITE_ERROR)
        return krc_fail(error, KRC_E_TOO_LARGE, "the response of %s is over %d bytes",
                        request->server, KRC_ANSWER_MOST);
    return krc_fail(error, code_of(code), "cannot get %s from %s: %s", request->subject,
                    request->server, why[0] != '\0' ? why : lib.text_of(code));
}

static int send_with(CURL *curl, const struct krc_http_request *request, struct krc_buffer *answer,
                     krc_error *error)
{
    char why[CURL_ERROR_SIZE] = "", accept[] = "Accept: application/json";
    struct curl_slist second = {accept, NULL}, headers = {request->authorization, &second};
    long status = 0;
    if (!set_up(curl, request, headers.data != NULL ? &headers : &second, answer, why))
        return krc_fail(error, KRC_E_NOMEM, "out of memory for libcurl");
    CURLcode code = lib.perform(curl);
    if (code != CURLE_OK)
        return fail(request, code, why, error);
    lib.get(curl, CURLINFO_RESPONSE_CODE, &status);
    return (int)status;
}

/* Writing to a closed TLS connection may raise SIGPIPE.  It is blocked and removed, so that the
 * application does not receive it. */
int krc_http_send(const struct krc_http_request *request, struct krc_buffer *answer,
                  krc_error *error)
{
    sigset_t broken_pipe, before;
    KRC_TRY(krc_http_check(error));
    KRC_TRY(krc_buffer_reserve(answer, KRC_ANSWER_MOST, error));
    CURL *curl = lib.init();
    if (curl == NULL)
        return krc_fail(error, KRC_E_NOMEM, "out of memory for libcurl");
    sigemptyset(&broken_pipe);
    sigaddset(&broken_pipe, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &broken_pipe, &before);
    int rc = send_with(curl, request, answer, error);
    lib.cleanup(curl);
#ifndef __APPLE__ /* there libcurl sets SO_NOSIGPIPE */
    sigtimedwait(&broken_pipe, NULL, &(struct timespec){0});
#endif
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return rc;
}

#else

int krc_http_check(krc_error *error)
{
    return krc_fail(error, KRC_E_UNSUPPORTED,
                    "krc was built without libcurl, which gets tokens and schemas; install "
                    "libcurl4-openssl-dev and build krc again, or for tokens set "
                    "sasl.oauthbearer.token.command");
}

int krc_http_send(const struct krc_http_request *request, struct krc_buffer *answer,
                  krc_error *error)
{
    (void)request, (void)answer;
    return krc_http_check(error);
}

#endif
