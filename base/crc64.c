/*
 * With ISA-L if it is installed, else with a table.  No plain consumer links this file.
 */
#include "base/crc64.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#ifdef KRC_WITH_ISAL

#include <isa-l/crc64.h>

#include "base/crc.h"

uint64_t krc_crc64(uint64_t crc, const void *data, size_t len)
{
    crc = crc64_ecma_refl(crc, data, len);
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
