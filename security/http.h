/*
 * HTTP requests, with libcurl if the build has it.
 */
#ifndef KRC_SECURITY_HTTP_H
#define KRC_SECURITY_HTTP_H

#include <stdatomic.h>

#include "base/buffer.h"
#include "base/interrupt.h"

enum { KRC_ANSWER_MOST = 1 << 20 }; /* max bytes of a response */

struct krc_http_request {
    const char *url;              /* http:, https: */
    const char *subject, *server; /* for errors: "cannot get SUBJECT from SERVER" */
    char *authorization;          /* the header, with its name; NULL: none */
    const char *form;             /* to POST; NULL: GET */
    const char *authorities;      /* a PEM file of trusted CAs; NULL: the system's */
    const char *keystore;         /* a PEM file with the client's certificate and key; NULL: none */
    const char *key_password;
    int64_t connect_ms, answer_ms;
    const atomic_bool *cancelled;   /* true ends the call within a second; NULL: never */
    struct krc_interrupt interrupt; /* the same */
};

/* KRC_E_UNSUPPORTED: the build or the machine has no libcurl. */
int krc_http_check(krc_error *error) KRC_MUST_USE;

/* Waits for the response, and returns its status, such as 200.  Does not follow redirections.
 * KRC_E_TIMEOUT, KRC_E_IO: no response.  KRC_E_REFUSED: the server's certificate is not
 * trusted.  KRC_E_INVALID: the URL, or a PEM file.  KRC_E_TOO_LARGE, KRC_E_UNSUPPORTED.
 * Wipe `answer` also after an error. */
int krc_http_send(const struct krc_http_request *request, struct krc_buffer *answer,
                  krc_error *error) KRC_MUST_USE;

#endif
