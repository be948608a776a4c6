/*
 * Computes CRC-64, with ISA-L if it is installed, and otherwise with a table.  No plain consumer
 * links this file.
 */
#include "util/crc64.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#ifdef KRC_WITH_ISAL

#include <isa-l/crc64.h>

#include "base/crc.h"

#ifdef __x86_64__
#include <immintrin.h>

enum { LANES = 4, FOLDED_BYTES = LANES * sizeof(__m256i) };

/*
 * Without AVX-512, ISA-L 2.30 multiplies only 128 bits at a time, which takes 7 % of a plain
 * replay.  This function folds whole blocks into a single block with the same remainder, twice as
 * fast, and leaves the final block to ISA-L.
 */
__attribute__((target("avx2,vpclmulqdq"))) static uint64_t
fold_blocks(uint64_t crc, const uint8_t *p, size_t blocks)
{
    /* x^1087 and x^1023 modulo the polynomial, reflected: they move 16 bytes on by one block */
    static const uint64_t powers[] = {0x8757d71d4fcc1000, 0xd7d86b2af73de740};
    const __m256i by = _mm256_broadcastsi128_si256(_mm_loadu_si128((const void *)powers));
    __m256i lanes[LANES];
    memcpy(lanes, p, FOLDED_BYTES);
    lanes[0] ^= _mm256_set_epi64x(0, 0, 0, ~(int64_t)crc);
    while (--blocks > 0) {
        p += FOLDED_BYTES;
#pragma GCC unroll 4
        for (size_t i = 0; i < LANES; i++)
            lanes[i] = _mm256_clmulepi64_epi128(lanes[i], by, 0x00) ^
                       _mm256_clmulepi64_epi128(lanes[i], by, 0x11) ^
                       _mm256_loadu_si256((const void *)(p + i * sizeof *lanes));
    }
    return crc64_ecma_refl(UINT64_MAX, (const uint8_t *)lanes, FOLDED_BYTES);
}

/* Processes whole blocks with fold_blocks where it is faster.  Returns the bytes consumed. */
static size_t fold_wide(uint64_t *crc, const uint8_t *p, size_t len)
{
    if (len / FOLDED_BYTES < 4 || !__builtin_cpu_supports("vpclmulqdq") ||
        !__builtin_cpu_supports("avx2") || __builtin_cpu_supports("avx512f"))
        return 0;
    *crc = fold_blocks(*crc, p, len / FOLDED_BYTES);
    return len - len % FOLDED_BYTES;
}
#else
#define fold_wide(crc, p, len) 0
#endif

uint64_t krc_crc64(uint64_t crc, const void *data, size_t len)
{
    size_t done = fold_wide(&crc, data, len);
    if (done < len)
        crc = crc64_ecma_refl(crc, (const uint8_t *)data + done, len - done);
    krc_leave_vectors();
    return crc;
}

#else

#include <pthread.h>

static uint64_t slices[8][256];

static void fill_slices(void)
{
    for (unsigned byte = 0; byte < 256; byte++) {
        uint64_t crc = byte;
        for (int bit = 0; bit < 64; bit++) {
            crc = crc >> 1 ^ (crc & 1 ? UINT64_C(0xc96c5795d7870f42) : 0);
            slices[bit / 8][byte] = crc;
        }
    }
}

uint64_t krc_crc64(uint64_t crc, const void *data, size_t len)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    const uint8_t *p = data;
    pthread_once(&once, fill_slices);
    for (crc = ~crc; len >= 8; p += 8, len -= 8) {
        uint64_t before = crc;
        crc = 0;
#pragma GCC unroll 8
        for (int i = 0; i < 8; i++)
            crc ^= slices[7 - i][(before >> (8 * i) ^ p[i]) & 0xff];
    }
    for (; len > 0; p++, len--)
        crc = crc >> 8 ^ slices[0][(crc ^ *p) & 0xff];
    return ~crc;
}

#endif

struct krc_checksum_text krc_checksum_text(struct krc_checksum checksum)
{
    struct krc_checksum_text t = {""};
    if (checksum.is_known)
        snprintf(t.text, sizeof t.text, "%016llx", (unsigned long long)checksum.value);
    return t;
}

bool krc_checksum_parse(const char *text, struct krc_checksum *checksum)
{
    *checksum = (struct krc_checksum){text != NULL, text != NULL ? strtoull(text, NULL, 16) : 0};
    return text == NULL || strcmp(krc_checksum_text(*checksum).text, text) == 0;
}
