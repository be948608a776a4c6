/*
 * CRC-32C and CRC-32: with ISA-L if it is installed, else with crc32c.c and zlib.
 */
#include "base/crc.h"

#ifdef KRC_WITH_ISAL

#include <isa-l/crc.h>

/* ISA-L leaves the upper halves of the vector registers dirty.  SSE code that runs next is then
 * slowed down: a copy of 72 bytes takes many times as long. */
#ifdef __x86_64__
#include <immintrin.h>

__attribute__((target("avx"))) static void clear_upper_halves(void)
{
    _mm256_zeroupper();
}

void krc_leave_vectors(void)
{
    if (__builtin_cpu_supports("avx"))
        clear_upper_halves();
}
#else
void krc_leave_vectors(void)
{
}
#endif

/* ISA-L's iSCSI CRC expects and returns the inverted value. */
uint32_t krc_crc32c(uint32_t crc, const void *data, size_t len)
{
    enum { PIECE_MAX = 1 << 30 };
    unsigned char *p = (unsigned char *)(uintptr_t)data; /* not const in ISA-L's prototype */
    for (crc = ~crc; __builtin_expect(len > PIECE_MAX, 0); p += PIECE_MAX, len -= PIECE_MAX)
        crc = crc32_iscsi(p, PIECE_MAX, crc);
    crc = crc32_iscsi(p, (int)len, crc);
    krc_leave_vectors();
    return ~crc;
}

uint32_t krc_crc32(uint32_t crc, const void *data, size_t len)
{
    crc = crc32_gzip_refl(crc, data, len);
    krc_leave_vectors();
    return crc;
}

#else

#include <zlib.h>

#include "base/crc32c.h"

uint32_t krc_crc32c(uint32_t crc, const void *data, size_t len)
{
    return krc_crc32c_own(crc, data, len);
}

uint32_t krc_crc32(uint32_t crc, const void *data, size_t len)
{
    return (uint32_t)crc32_z(crc, data, len);
}

#endif
