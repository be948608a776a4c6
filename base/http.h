/*
 * HTTP requests, with libcurl if the build has it.
 */
#ifndef KRC_BASE_HTTP_H
#define KRC_BASE_HTTP_H

#include "base/buffer.h"
#include "base/interrupt.h"

enum { KRC_HTTP_RESPONSE_MAX = 1 << 20 }; /* max bytes of a response */

/* The TLS settings of a request.  A zeroed struct selects libcurl's defaults. */
struct krc_http_tls {
    /*
     * Changes the SSL_CTX of each connection, including connections to a proxy; see
     * krc_curl_uses_openssl.
     */
    int (*prepare)(void *arg, void *ssl_ctx, krc_error *error);
    void *arg;
    bool adds_authorities; /* `prepare` adds CAs, and the system's CAs are not trusted */
    bool accepts_any_host;

    /* The following settings work with any TLS library.  NULL or "" means that a setting is
     * unset. */
    const char *authorities;             /* a PEM file of CAs, instead of the system's */
    const char *keystore, *key_password; /* a PEM file with the client's certificate and key */
};

struct krc_http_request {
    const char *url;              /* an http: or https: URL */
    const char *subject, *server; /* for errors: "cannot get SUBJECT from SERVER" */
    char *authorization;          /* the whole Authorization header, or NULL */
    char *headers[2];             /* additional headers; unused entries are NULL */
    const char *form;             /* the form data to POST, or NULL to send a GET */
    struct krc_http_tls tls;
    /* The proxy's host or URL.  If it is NULL, the environment variables choose the proxy. */
    const char *proxy;
    int64_t proxy_port;  /* 0 selects the port that `proxy` names */
    size_t response_max; /* the size limit of the response; 0 selects KRC_HTTP_RESPONSE_MAX */
    /* If not NULL, this buffer receives the target URL of a redirect, followed by a NUL. */
    struct krc_buffer *location;
    int64_t connect_ms, response_ms;
    /* Lets the application abort the request, which takes at most a second. */
    struct krc_interrupt interrupt;
};

/* Writes a request's `authorization`: "Basic" with USER:PASSWORD, or else "Bearer" with a token.
 * Wipe it afterwards. */
int krc_http_authorization(struct krc_buffer *header, struct krc_bytes user_info, const char *token,
                           krc_error *error) KRC_MUST_USE;

/* Sends a request, waits for the response, and returns its HTTP status.  It does not follow
 * redirects.  Returns KRC_E_TIMEOUT or KRC_E_IO if no response arrives, KRC_E_REFUSED if the
 * server's certificate is not trusted, and KRC_E_INVALID for an invalid URL or PEM file.  It may
 * also return KRC_E_TOO_LARGE or KRC_E_UNSUPPORTED.  Wipe `answer` even after an error. */
int krc_http_send(const struct krc_http_request *request, struct krc_buffer *answer,
                  krc_error *error) KRC_MUST_USE;

#endif
