/*
 * libcurl, which is loaded when it is first needed: with its dependencies it takes 4 MB, and doubles
 * the start time.  base/http.c and base/http_session.c set the options of their requests, and run
 * them here.  Call krc_curl_load first.
 */
#ifndef KRC_BASE_CURL_H
#define KRC_BASE_CURL_H

#include "base/error.h"
#include "base/interrupt.h"

/* Returns KRC_E_UNSUPPORTED if krc was built without libcurl, or libcurl is not installed. */
int krc_curl_load(krc_error *error) KRC_MUST_USE;

/*
 * Returns whether libcurl uses the same copy of OpenSSL as krc, which is identified by the address
 * of its SSL_CTX_new.  Call krc_curl_load first.
 */
bool krc_curl_uses_openssl(void (*ssl_ctx_new)(void));

#ifdef KRC_WITH_CURL

#include <curl/curl.h>

struct krc_curl {
    CURLcode (*global_init)(long flags);
    CURL *(*init)(void);
    CURLcode (*set)(CURL *curl, CURLoption option, ...);
    CURLcode (*perform)(CURL *curl);
    CURLcode (*get)(CURL *curl, CURLINFO info, ...);
    const char *(*text_of)(CURLcode code);
    void (*reset)(CURL *curl);
    void (*cleanup)(CURL *curl);
    curl_version_info_data *(*version)(CURLversion age);
    time_t (*parse_date)(const char *text, const time_t *unused);
};

const struct krc_curl *krc_curl(void);

/* Sets an option of the handle `curl`, and returns whether that has worked. */
#define KRC_CURL_SET(option, value) (krc_curl()->set(curl, CURLOPT_##option, value) == CURLE_OK)

/* Returns whether the name of libcurl's TLS library begins with `name`. */
bool krc_curl_has_tls(const char *name);

/* Makes libcurl trust only the CAs in `file`, which may be NULL. */
bool krc_curl_trust_only(CURL *curl, const char *file);

/* Sends the request whose other options are set.  After a failure, `why` has the text for a message. */
CURLcode krc_curl_perform(CURL *curl, const char *url, const struct krc_interrupt *interrupt,
                          char why[CURL_ERROR_SIZE]);

void krc_curl_free(CURL *curl);

#endif
#endif
