/*
 * HTTP requests, with libcurl if the build has it.
 */
#ifndef KRC_BASE_HTTP_H
#define KRC_BASE_HTTP_H

#include <signal.h>

#include "base/buffer.h"
#include "base/interrupt.h"

#ifdef __APPLE__
#define KRC_LIBCURL "libcurl.4.dylib"
#else
#define KRC_LIBCURL "libcurl.so.4"
#endif

enum { KRC_ANSWER_MAX = 1 << 20 }; /* max bytes of a response */

/* All zero: libcurl's defaults. */
struct krc_http_tls {
    /*
     * Changes the SSL_CTX of each connection, including connections to a proxy; see
     * krc_http_uses_openssl.
     */
    int (*prepare)(void *arg, void *ssl_ctx, krc_error *error);
    void *arg;
    bool adds_authorities; /* `prepare` adds CAs, and the system's CAs are not trusted */
    bool accepts_any_host;

    /* For any TLS library; NULL or "": none. */
    const char *authorities;             /* a PEM file of CAs, instead of the system's */
    const char *keystore, *key_password; /* a PEM file with the client's certificate and key */
};

struct krc_http_request {
    const char *url;              /* http:, https: */
    const char *subject, *server; /* for errors: "cannot get SUBJECT from SERVER" */
    char *authorization;          /* the header, with its name; NULL: none */
    char *headers[2];             /* additional headers; NULL: none */
    const char *form;             /* to POST; NULL: GET */
    struct krc_http_tls tls;
    const char *proxy;           /* a host or a URL; NULL: as the environment says */
    int64_t proxy_port;          /* 0: the port in `proxy` */
    size_t response_max;         /* 0: KRC_ANSWER_MAX */
    struct krc_buffer *location; /* gets the URL of a redirect, and a NUL; NULL: not wanted */
    int64_t connect_ms, answer_ms;
    struct krc_interrupt interrupt; /* ends the call within a second */
};

/* Writes a request's `authorization`: "Basic" with USER:PASSWORD, or else "Bearer" with a token.
 * Wipe it afterwards. */
int krc_http_authorization(struct krc_buffer *header, struct krc_bytes user_info, const char *token,
                           krc_error *error) KRC_MUST_USE;

/* KRC_E_UNSUPPORTED: the build or the machine has no libcurl. */
int krc_http_check(krc_error *error) KRC_MUST_USE;

/*
 * Whether libcurl's TLS library is the OpenSSL that has this SSL_CTX_new.  Call krc_http_check
 * first.
 */
bool krc_http_uses_openssl(void (*ssl_ctx_new)(void));

/* Waits for the response, and returns its status, such as 200.  Does not follow redirections.
 * KRC_E_TIMEOUT, KRC_E_IO: no response.  KRC_E_REFUSED: the server's certificate is not
 * trusted.  KRC_E_INVALID: the URL, or a PEM file.  KRC_E_TOO_LARGE, KRC_E_UNSUPPORTED.
 * Wipe `answer` also after an error. */
int krc_http_send(const struct krc_http_request *request, struct krc_buffer *answer,
                  krc_error *error) KRC_MUST_USE;

/*
 * Writing to a closed TLS connection may raise SIGPIPE.  Between these two calls, the signal is
 * blocked and discarded, so that the application does not receive it.
 */
void krc_http_block_sigpipe(sigset_t *before);
void krc_http_unblock_sigpipe(const sigset_t *before);

#endif
