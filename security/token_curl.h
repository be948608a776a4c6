/*
 * Posts a form over HTTP, with libcurl if the build has it.
 */
#ifndef KRC_SECURITY_TOKEN_CURL_H
#define KRC_SECURITY_TOKEN_CURL_H

#include <stdatomic.h>

#include "base/buffer.h"

enum { KRC_ANSWER_MOST = 1 << 20 }; /* max bytes of a response */

struct krc_post {
    const char *url;     /* http:, https: */
    char *authorization; /* the header, with its name */
    const char *form;
    const char *authorities; /* a PEM file of trusted CAs; NULL: the system's */
    int64_t connect_ms, answer_ms;
    const atomic_bool *cancelled; /* true ends the call within a second; NULL: never */
};

/* KRC_E_UNSUPPORTED: the build or the machine has no libcurl. */
int krc_post_check(krc_error *error) KRC_MUST_USE;

/* Waits for the response, and returns its status, such as 200.  Does not follow redirections.
 * KRC_E_TIMEOUT, KRC_E_IO: no response.  KRC_E_REFUSED: the server's certificate is not
 * trusted.  KRC_E_INVALID: the URL, or the file of CAs.  KRC_E_TOO_LARGE, KRC_E_UNSUPPORTED.
 * Wipe `answer` also after an error. */
int krc_post(const struct krc_post *post, struct krc_buffer *answer, krc_error *error) KRC_MUST_USE;

#endif
