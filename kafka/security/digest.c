/*
 * Digests and random bytes, with OpenSSL's libcrypto.
 */
#include "kafka/security/digest.h"

#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include "kafka/security/openssl_functions.h"

static struct {
    KRC_DIGEST_FUNCTIONS(KRC_OPENSSL_POINTER)
} crypto;

static struct krc_library library = {
    .file = "libcrypto.so." KRC_OPENSSL_ABI,
    .purpose = "OpenSSL, which computes digests",
    .cure = KRC_OPENSSL_CURE,
    .how_to_link = KRC_OPENSSL_HOW_TO_LINK,
    .uses_openssl = true,
    .names = KRC_DIGEST_FUNCTIONS(KRC_OPENSSL_NAME),
    .pointers = &crypto,
    .linked = KRC_OPENSSL_LINKED(KRC_DIGEST_FUNCTIONS),
};

int krc_digest_load(krc_error *error)
{
    return krc_library_load(&library, error);
}

static const EVP_MD *method(enum krc_digest digest)
{
    return digest == KRC_SHA512 ? crypto.EVP_sha512() : crypto.EVP_sha256();
}

static int computed(bool is_computed, krc_error *error)
{
    if (is_computed)
        return KRC_OK;
    unsigned long code = crypto.ERR_peek_last_error();
    const char *reason = crypto.ERR_reason_error_string(code);
    crypto.ERR_clear_error(); /* the queue is shared with the application */
    if (ERR_GET_REASON(code) == ERR_R_MALLOC_FAILURE)
        return krc_fail(error, KRC_E_NOMEM, "out of memory in OpenSSL");
    return krc_fail(error, KRC_E_UNSUPPORTED, "OpenSSL cannot compute a digest: %s",
                    reason != NULL ? reason : "unknown reason");
}

size_t krc_digest_size(enum krc_digest digest)
{
    return digest == KRC_SHA512 ? 64 : 32;
}

int krc_digest(enum krc_digest digest, struct krc_bytes data, uint8_t *out, krc_error *error)
{
    KRC_TRY(krc_digest_load(error));
    return computed(crypto.EVP_Digest(data.data, data.len, out, NULL, method(digest), NULL) == 1,
                    error);
}

/* The lengths fit in an int: keys, passwords and salts come from properties or frames. */
int krc_hmac(enum krc_digest digest, struct krc_bytes key, struct krc_bytes data, uint8_t *out,
             krc_error *error)
{
    KRC_TRY(krc_digest_load(error));
    const EVP_MD *md = method(digest);
    return computed(crypto.HMAC(md, key.data, (int)key.len, data.data, data.len, out, NULL) != NULL,
                    error);
}

int krc_pbkdf2(enum krc_digest digest, struct krc_bytes password, struct krc_bytes salt,
               int iterations, uint8_t *out, krc_error *error)
{
    KRC_TRY(krc_digest_load(error));
    return computed(crypto.PKCS5_PBKDF2_HMAC((const char *)password.data, (int)password.len,
                                             salt.data, (int)salt.len, iterations, method(digest),
                                             (int)krc_digest_size(digest), out) == 1,
                    error);
}

int krc_random_bytes(uint8_t *out, size_t len, krc_error *error)
{
    KRC_TRY(krc_digest_load(error));
    return computed(crypto.RAND_bytes(out, (int)len) == 1, error);
}

bool krc_same_bytes(const uint8_t *a, const uint8_t *b, size_t len)
{
    return krc_digest_load(NULL) == KRC_OK && crypto.CRYPTO_memcmp(a, b, len) == 0;
}
