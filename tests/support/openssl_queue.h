/*
 * krc shares each thread's queue of OpenSSL errors with the application, whose next SSL_read fails if
 * an entry is left there.  In a test that includes this file, each call that may use OpenSSL is
 * followed by a check of the queue, whether it succeeds or fails.
 */
#ifndef KRC_TESTS_OPENSSL_QUEUE_H
#define KRC_TESTS_OPENSSL_QUEUE_H

#include <check.h>
#include <openssl/err.h>

#include "kafka/security/digest.h"
#include "kafka/security/tls.h"
#include "kafka/security/token.h"

static inline int assert_clean_queue(int rc, const char *function, int line)
{
    ck_assert_msg(ERR_peek_error() == 0, "line %d: %s has returned %d, and left %s", line, function,
                  rc, ERR_error_string(ERR_peek_error(), NULL));
    return rc;
}

#define CLEANLY(function, ...) assert_clean_queue((function)(__VA_ARGS__), #function, __LINE__)

#define krc_pbkdf2(...) CLEANLY(krc_pbkdf2, __VA_ARGS__)
#define krc_tls_context_new(...) CLEANLY(krc_tls_context_new, __VA_ARGS__)
#define krc_tls_handshake(...) CLEANLY(krc_tls_handshake, __VA_ARGS__)
#define krc_tls_new(...) CLEANLY(krc_tls_new, __VA_ARGS__)
#define krc_tls_read(...) CLEANLY(krc_tls_read, __VA_ARGS__)
#define krc_tls_write(...) CLEANLY(krc_tls_write, __VA_ARGS__)
#define krc_token_get(...) CLEANLY(krc_token_get, __VA_ARGS__)

#endif
