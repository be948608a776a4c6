/*
 * HTTP with any method and headers, on a connection that stays open.  It is separate from
 * base/http.h, which every consumer links.
 */
#ifndef KRC_BASE_HTTP_SESSION_H
#define KRC_BASE_HTTP_SESSION_H

#include "base/strbuf.h"
#include "base/interrupt.h"

struct krc_http_body {
    /* The body.  If the `read` callback is set, it supplies the data, and only the length is
     * used. */
    struct krc_bytes bytes;
    /* Copies up to `len` bytes from position `at`, and returns how many. */
    int (*read)(void *arg, size_t at, uint8_t *to, size_t len, krc_error *error);
    void *arg;
};

struct krc_http_call {
    const char *method, *url;
    const char *headers; /* one line "name:value\n" for each header */
    struct krc_http_body body;
    const char *authorities; /* a PEM file of CAs, or NULL to trust the system's CAs */
    bool avoids_proxy;
    int64_t silence_ms; /* the request fails after this long without progress */
    struct krc_interrupt interrupt;
    /* The expected size of the response, or 0 if unknown.  It saves reallocations of the buffer. */
    size_t expected_bytes;
};

struct krc_http_response {
    struct krc_strbuf headers, body;
    size_t sent;     /* how many bytes of the request's body have been passed to the connection */
    bool is_late;    /* the server has got the request, but not responded in time */
    int64_t date_ms; /* the time on the server's clock, or 0 if unknown */
};

/*
 * Sends a request, and returns the HTTP status.  Replaces `response`, which must initially be
 * zeroed.  `*session` must initially be NULL, and only one thread may use it at a time.
 * KRC_E_TIMEOUT: there was no response, but a retry may succeed.
 */
int krc_http_call(void **session, const struct krc_http_call *call,
                  struct krc_http_response *response, krc_error *error) KRC_MUST_USE;
void krc_http_session_free(void *session);

static inline void krc_http_response_free(struct krc_http_response *response)
{
    krc_strbuf_free(&response->headers);
    krc_strbuf_free(&response->body);
}

#endif
