/*
 * How Parquet packs numbers (Encodings.md of apache/parquet-format).  Each function writes into
 * space that the caller has reserved, and returns the end of its output.
 */
#ifndef KRC_OUTPUT_PARQUET_ENCODINGS_H
#define KRC_OUTPUT_PARQUET_ENCODINGS_H

#include "output/columns/levels.h"

enum krc_pq_encoding {
    KRC_PQ_PLAIN = 0,
    KRC_PQ_RLE = 3,
    KRC_PQ_DELTA_BINARY_PACKED = 5,
    KRC_PQ_DELTA_LENGTH_BYTE_ARRAY = 6,
    KRC_PQ_RLE_DICTIONARY = 8,
};

/* The room for any encoding of `count` numbers of `size` bytes. */
static inline size_t krc_pq_room(size_t count, size_t size)
{
    return count * (size + 1) + 512;
}

static inline size_t krc_pq_room_for_levels(const struct krc_levels *levels)
{
    return 32 * (levels->count + 1);
}

static inline int krc_pq_width(uint64_t largest)
{
    return largest == 0 ? 0 : 64 - __builtin_clzll(largest);
}

static inline uint8_t *krc_pq_little_endian(uint8_t *out, uint64_t number, size_t size)
{
#if __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__
    number = __builtin_bswap64(number);
#endif
    memcpy(out, &number, size);
    return out + size;
}

/*
 * Packs numbers of `width` bits, from the lowest bit of each byte on.  That is also their PLAIN
 * form.
 */
uint8_t *krc_pq_pack(uint8_t *out, const int64_t *numbers, size_t count, int width);

/* PLAIN, for numbers of 4 or 8 bytes. */
uint8_t *krc_pq_plain(uint8_t *out, const int64_t *numbers, size_t count, size_t size);

static inline uint8_t *krc_pq_plain_string(uint8_t *out, struct krc_bytes string)
{
    return krc_copy_value(krc_pq_little_endian(out, string.len, 4), string);
}

/* These functions write Parquet's hybrid of run-length encoding and bit packing.  Levels are
 * preceded by their length. */
uint8_t *krc_pq_levels(uint8_t *out, const struct krc_levels *levels, enum krc_level_kind kind,
                       int largest);
uint8_t *krc_pq_indexes(uint8_t *out, const uint32_t *indexes, size_t count, uint32_t largest);

/* DELTA_BINARY_PACKED, for numbers of 4 or 8 bytes; there is at least one. */
uint8_t *krc_pq_deltas(uint8_t *out, const int64_t *numbers, size_t count, size_t size);

/* Like krc_pq_indexes and krc_pq_deltas, for one number that is repeated `count` times. */
uint8_t *krc_pq_same_indexes(uint8_t *out, uint32_t index, size_t count, uint32_t largest);
uint8_t *krc_pq_same_deltas(uint8_t *out, int64_t number, size_t count);

/* Whether there are items, and all are equal.  Many columns are like that, and this is fast. */
bool krc_pq_are_same(const void *items, size_t count, size_t size);

#endif
