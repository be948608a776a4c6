/*
 * SCRAM with a hostile broker.  The first byte chooses the digest, a line is the first message, the
 * rest the final one.  krc only answers if the nonce and the iterations are valid, and only accepts
 * the right signature.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "kafka/security/scram.h"
#include "tests/fuzz/fuzz.h"

#define NONCE "rOprNGfwEbeRWgbNEkqO"
#define PASSWORD "pencil"

/* OpenSSL would take all the time.  A checksum reads and writes the same bytes; the real digests
 * are tested in tests/unit/kafka/security/test_scram.c. */
WRAP(int, krc_hmac, enum krc_digest digest, struct krc_bytes key, struct krc_bytes data,
     uint8_t *out, krc_error *error)
{
    uint8_t sum = 0;
    (void)error;
    for (size_t i = 0; i < key.len + data.len; i++)
        sum += i < key.len ? key.data[i] : data.data[i - key.len];
    memset(out, sum, krc_digest_size(digest));
    return KRC_OK;
}

WRAP(int, krc_pbkdf2, enum krc_digest digest, struct krc_bytes password, struct krc_bytes salt,
     int iterations, uint8_t *out, krc_error *error)
{
    must(iterations >= 4096 && iterations <= 1000000);
    return __wrap_krc_hmac(digest, password, salt, out, error);
}

static int step(struct krc_scram *scram, struct krc_bytes message, struct krc_buffer *out)
{
    krc_error error;
    size_t before = out->len;
    int rc = krc_scram_step(scram, message, out, &error);
    must(rc == 1 || rc == 0 || rc == KRC_E_REFUSED || rc == KRC_E_CORRUPT);
    must(rc == 1 || out->len == before);
    must(rc >= 0 || error.code == rc);
    must(rc >= 0 || strstr(error.message, PASSWORD) == NULL ||
         memmem(message.data, message.len, PASSWORD, strlen(PASSWORD)) != NULL);
    return rc;
}

static void check_final(struct krc_scram *scram, struct krc_bytes message, struct krc_buffer *out)
{
    char right[2 + 88 + 1] = "v="; /* up to 64 bytes */
    struct krc_bytes signature = {scram->signature, krc_digest_size(scram->digest)};
    uint8_t *end = krc_base64_encode((uint8_t *)right + 2, signature);
    size_t len = (size_t)(end - (uint8_t *)right);
    if (step(scram, message, out) == 0)
        must(message.len >= len && memcmp(message.data, right, len) == 0);
    must(step(scram, (struct krc_bytes){(uint8_t *)right, len}, out) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char start[] = "c=biws,r=" NONCE;
    if (size == 0)
        return 0;
    struct krc_sasl_settings settings = {
        .mechanism = data[0] & 1 ? KRC_SASL_SCRAM_SHA_512 : KRC_SASL_SCRAM_SHA_256,
        .username = "user",
        .password = PASSWORD,
    };
    const uint8_t *line = memchr(data + 1, '\n', size - 1);
    struct krc_bytes first = {data + 1, line != NULL ? (size_t)(line - data) - 1 : size - 1};
    struct krc_bytes final = {line != NULL ? line + 1 : NULL,
                              line != NULL ? (size_t)(data + size - line) - 1 : 0};
    struct krc_scram scram;
    struct krc_buffer out = {0};
    must(krc_scram_begin(&scram, &settings, NONCE, &out, NULL) == 1);
    out.len = 0;
    if (step(&scram, first, &out) == 1) {
        must(out.len > strlen(start) && memcmp(out.data, start, strlen(start)) == 0);
        check_final(&scram, final, &out);
    }
    krc_scram_end(&scram);
    krc_buffer_free(&out);
    return 0;
}
