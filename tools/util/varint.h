/*
 * Writes varints, as Kafka's records, Avro and Parquet have them: 7 bits per byte, the lowest first.
 */
#ifndef KRC_UTIL_VARINT_H
#define KRC_UTIL_VARINT_H

#include <stdint.h>

enum { KRC_VARINT_MAX = 10 };

/* Both functions return the end of what they have written. */
static inline uint8_t *krc_write_varint(uint8_t *out, uint64_t number)
{
    for (; number >= 0x80; number >>= 7)
        *out++ = (uint8_t)(number | 0x80);
    *out = (uint8_t)number;
    return out + 1;
}

static inline uint8_t *krc_write_zigzag(uint8_t *out, int64_t number)
{
    return krc_write_varint(out, (uint64_t)number << 1 ^ (number < 0 ? UINT64_MAX : 0));
}

#endif
