/*
 * Loads OpenSSL.
 */
#include "kafka/security/openssl_calls.h"

struct krc_openssl_calls krc_openssl_calls;

static struct krc_library library = {
    .file = "libssl.so." KRC_OPENSSL_ABI,
    .purpose = "OpenSSL, which TLS needs",
    .cure = KRC_OPENSSL_CURE,
    .how_to_link = KRC_OPENSSL_HOW_TO_LINK,
    .uses_openssl = true,
    .names = KRC_TLS_FUNCTIONS(KRC_OPENSSL_NAME),
    .pointers = &openssl,
    .linked = KRC_OPENSSL_LINKED(KRC_TLS_FUNCTIONS),
};

const char *krc_openssl_reason(void)
{
    const char *text = openssl.ERR_reason_error_string(openssl.ERR_peek_last_error());
    return text != NULL ? text : "unknown reason";
}

int krc_openssl_load(krc_error *error)
{
    return krc_library_load(&library, error);
}
