/*
 * Loads libcurl, and does what all requests have in common.
 */
#include "base/curl.h"

#include "base/library.h"

#define PURPOSE "libcurl, which gets tokens and schemas, and carries requests to AWS and S3"
#define OTHER_CURE "or for tokens set sasl.oauthbearer.token.command"

#ifdef KRC_WITH_CURL

#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

static struct krc_curl lib;
static CURLcode init_result;
static void (*clear_openssl_errors)(void); /* NULL if libcurl does not depend on OpenSSL */

static struct krc_library library = {
#ifdef __APPLE__
    .file = "libcurl.4.dylib",
#else
    .file = "libcurl.so.4",
#endif
    .purpose = PURPOSE,
    .cure = "install libcurl4, " OTHER_CURE,
    .uses_openssl = true,
    .names = "curl_global_init\0curl_easy_init\0curl_easy_setopt\0curl_easy_perform\0"
             "curl_easy_getinfo\0curl_easy_strerror\0curl_easy_reset\0curl_easy_cleanup\0"
             "curl_version_info\0curl_getdate\0",
    .pointers = &lib,
};

const struct krc_curl *krc_curl(void)
{
    return &lib;
}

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
    init_result = lib.global_init(CURL_GLOBAL_DEFAULT);
    clear_openssl_errors = find_in_dependencies("ERR_clear_error\0");
}

int krc_curl_load(krc_error *error)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    KRC_TRY(krc_library_load(&library, error));
    pthread_once(&once, initialise);
    if (init_result == CURLE_OK)
        return KRC_OK;
    return krc_fail(error, KRC_E_UNSUPPORTED, "cannot initialise libcurl: %s",
                    lib.text_of(init_result));
}

bool krc_curl_has_tls(const char *name)
{
    const char *own = lib.version(CURLVERSION_FIRST)->ssl_version;
    return own != NULL && strncmp(own, name, strlen(name)) == 0;
}

/* With another TLS library, libcurl may still depend on OpenSSL, for example for SSH. */
bool krc_curl_uses_openssl(void (*ssl_ctx_new)(void))
{
    return krc_curl_has_tls("OpenSSL/") && find_in_dependencies("SSL_CTX_new\0") == ssl_ctx_new;
}

/* By default libcurl also trusts the system's CA directory, if its TLS library reads directories.
 * With neither a file nor a directory it may use OpenSSL's defaults, so it gets a path without CAs. */
bool krc_curl_trust_only(CURL *curl, const char *file)
{
    (void)KRC_CURL_SET(CAPATH, file != NULL ? NULL : "/dev/null");
    return KRC_CURL_SET(CAINFO, file);
}

static sigset_t only_sigpipe(void)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGPIPE);
    return set;
}

/*
 * Writing to a closed TLS connection may raise SIGPIPE.  Between enter and leave, the signal is
 * blocked and discarded, so that the application does not receive it.  leave also empties the queue
 * of OpenSSL errors, which libcurl shares with the application.
 */
static void enter(sigset_t *before)
{
    sigset_t set = only_sigpipe();
    pthread_sigmask(SIG_BLOCK, &set, before);
}

static void leave(const sigset_t *before)
{
#ifndef __APPLE__ /* on macOS, libcurl sets SO_NOSIGPIPE instead */
    sigset_t set = only_sigpipe();
    sigtimedwait(&set, NULL, &(struct timespec){0});
#endif
    pthread_sigmask(SIG_SETMASK, before, NULL);
    if (clear_openssl_errors != NULL)
        clear_openssl_errors();
}

/* libcurl ends the transfer if this returns true. */
static int is_cancelled(void *interrupt, curl_off_t total, curl_off_t now, curl_off_t up_total,
                        curl_off_t up)
{
    (void)total, (void)now, (void)up_total, (void)up;
    return krc_is_interrupted(interrupt);
}

CURLcode krc_curl_perform(CURL *curl, const char *url, const struct krc_interrupt *interrupt,
                          char why[CURL_ERROR_SIZE])
{
    sigset_t before;
    *why = '\0';
    bool is_set_up = KRC_CURL_SET(ERRORBUFFER, why) && KRC_CURL_SET(NOSIGNAL, 1L) &&
                     KRC_CURL_SET(URL, url) && KRC_CURL_SET(NOPROGRESS, 0L) &&
                     KRC_CURL_SET(XFERINFOFUNCTION, is_cancelled) &&
                     KRC_CURL_SET(XFERINFODATA, interrupt);
    enter(&before);
    CURLcode code = is_set_up ? lib.perform(curl) : CURLE_OUT_OF_MEMORY;
    leave(&before);
    if (*why == '\0')
        snprintf(why, CURL_ERROR_SIZE, "%s", lib.text_of(code));
    else if (strstr(why, "Unsupported proxy") != NULL) /* libcurl quotes it with its password */
        snprintf(why, CURL_ERROR_SIZE, "%s",
                 "the proxy's URL is invalid: check its scheme and port, and write the special "
                 "characters of its password as %XX");
    return code;
}

void krc_curl_free(CURL *curl)
{
    sigset_t before;
    enter(&before);
    lib.cleanup(curl);
    leave(&before);
}

#else

int krc_curl_load(krc_error *error)
{
    return krc_fail(error, KRC_E_UNSUPPORTED, "krc was built without " PURPOSE "; %s, " OTHER_CURE,
                    KRC_BUILD_WITH("libcurl4-openssl-dev"));
}

bool krc_curl_uses_openssl(void (*ssl_ctx_new)(void))
{
    (void)ssl_ctx_new;
    return false;
}

#endif
