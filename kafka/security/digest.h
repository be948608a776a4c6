/*
 * Digests, HMACs, key derivation and random bytes, for SCRAM.
 */
#ifndef KRC_KAFKA_SECURITY_DIGEST_H
#define KRC_KAFKA_SECURITY_DIGEST_H

#include "base/error.h"

enum krc_digest { KRC_SHA256, KRC_SHA512 };
enum { KRC_DIGEST_MAX = 64 };

/* Loads OpenSSL.  KRC_E_UNSUPPORTED: OpenSSL is not installed.  The functions below load it
 * themselves; call this to fail early. */
int krc_digest_load(krc_error *error) KRC_MUST_USE;

size_t krc_digest_size(enum krc_digest digest); /* returns 32 or 64 bytes */

/* Each writes krc_digest_size bytes.  KRC_E_NOMEM; KRC_E_UNSUPPORTED: OpenSSL lacks the digest. */
int krc_digest(enum krc_digest digest, struct krc_bytes data, uint8_t *out,
               krc_error *error) KRC_MUST_USE;
int krc_hmac(enum krc_digest digest, struct krc_bytes key, struct krc_bytes data, uint8_t *out,
             krc_error *error) KRC_MUST_USE;
int krc_pbkdf2(enum krc_digest digest, struct krc_bytes password, struct krc_bytes salt,
               int iterations, uint8_t *out, krc_error *error) KRC_MUST_USE;

int krc_random_bytes(uint8_t *out, size_t len, krc_error *error) KRC_MUST_USE;

/* Compares in constant time.  Always false without OpenSSL. */
bool krc_same_bytes(const uint8_t *a, const uint8_t *b, size_t len);

#endif
