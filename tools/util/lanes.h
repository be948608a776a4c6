/*
 * Compares 16 bytes at once, with the vectors of any processor.
 */
#ifndef KRC_UTIL_LANES_H
#define KRC_UTIL_LANES_H

#include <stdint.h>
#include <string.h>
#ifdef __SSE2__
#include <emmintrin.h>
#endif

enum { KRC_LANES = 16 };

typedef uint8_t __attribute__((vector_size(KRC_LANES))) krc_byte_lanes;
typedef int8_t __attribute__((vector_size(KRC_LANES))) krc_signed_lanes;

static inline krc_byte_lanes krc_lanes_at(const uint8_t *at)
{
    krc_byte_lanes lanes;
    memcpy(&lanes, at, sizeof lanes);
    return lanes;
}

/* A bit for each lane that is 0xff; the others are 0. */
static inline unsigned krc_bits_of(krc_byte_lanes lanes)
{
#ifdef __SSE2__
    return (unsigned)_mm_movemask_epi8((__m128i)lanes);
#else
    const uint64_t sum = UINT64_C(0x0101010101010101);
    uint64_t halves[2];
    lanes &= (krc_byte_lanes){1, 2, 4, 8, 16, 32, 64, 128, 1, 2, 4, 8, 16, 32, 64, 128};
    memcpy(halves, &lanes, sizeof halves);
    return (unsigned)(halves[0] * sum >> 56 | halves[1] * sum >> 56 << 8);
#endif
}

#endif
