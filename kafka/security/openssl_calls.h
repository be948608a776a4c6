/*
 * The table through which the files openssl*.c call OpenSSL.
 */
#ifndef KRC_KAFKA_SECURITY_OPENSSL_CALLS_H
#define KRC_KAFKA_SECURITY_OPENSSL_CALLS_H

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "kafka/security/openssl_functions.h"

/* Macros that expand to one call work, too: openssl.BIO_set_retry_read is openssl.BIO_set_flags. */
extern struct krc_openssl_calls {
    KRC_TLS_FUNCTIONS(KRC_OPENSSL_POINTER)
} krc_openssl_calls;
#define openssl krc_openssl_calls

int krc_openssl_load(krc_error *error) KRC_MUST_USE;

const char *krc_openssl_reason(void); /* why the last call failed */

static inline struct krc_bytes krc_openssl_bytes(const ASN1_STRING *string)
{
    return (struct krc_bytes){openssl.ASN1_STRING_get0_data(string),
                              (size_t)openssl.ASN1_STRING_length(string)};
}

static inline int krc_openssl_nomem(krc_error *error)
{
    return krc_fail(error, KRC_E_NOMEM, "out of memory in OpenSSL");
}

#endif
