/*
 * Decodes a raw snappy block.  A block has its decoded size as an unsigned varint, and then
 * elements.  An element is a literal, or a copy of bytes that were decoded before.  Its first byte
 * is the tag:
 *
 *     nnnnnn00  a literal of n + 1 bytes; n from 60 to 63: the next 1 to 4 bytes have the real n
 *     dddnnn01  a copy of n + 4 bytes; the next byte has the lower bits of the distance d
 *     nnnnnn10  a copy of n + 1 bytes; the next 2 bytes have the distance
 *     nnnnnn11  the same, with 4 bytes
 *
 * Numbers are little-endian.
 */
#include "kafka/records/snappy_block.h"

enum { LITERAL, NEAR_COPY, COPY, FAR_COPY };
enum { SHORT_LITERAL_MAX = 60, COPY_MAX = 64 };

/* Copying STRIDE bytes takes one instruction, whereas copying an exact length takes a call.  So
 * short elements write more than their length if there is room, and later elements overwrite the
 * excess. */
enum { STRIDE = 16 };

struct decoder {
    const uint8_t *in, *in_end;
    uint8_t *out_start, *out, *out_end;
};

static inline bool read_number(struct decoder *d, size_t bytes, uint32_t *number)
{
    if (bytes > (size_t)(d->in_end - d->in))
        return false;
    *number = 0;
    for (size_t i = 0; i < bytes; i++)
        *number |= (uint32_t)*d->in++ << 8 * i;
    return true;
}

static inline bool put_literal(struct decoder *d, uint32_t n)
{
    if (n >= SHORT_LITERAL_MAX && !read_number(d, n - SHORT_LITERAL_MAX + 1, &n))
        return false;
    size_t left = (size_t)(d->in_end - d->in), room = (size_t)(d->out_end - d->out);
    if (n < STRIDE && left >= STRIDE && room >= STRIDE)
        memcpy(d->out, d->in, STRIDE);
    else if (n < left && n < room)
        memcpy(d->out, d->in, n + 1);
    else
        return false;
    d->in += n + 1;
    d->out += n + 1;
    return true;
}

/* Copies without writing past `len`.  A copy that is longer than its distance repeats a pattern;
 * each round doubles the pattern. */
static void copy_exactly(uint8_t *to, size_t len, size_t distance)
{
    const uint8_t *from = to - distance;
    for (; len > distance; to += distance, len -= distance, distance *= 2)
        memcpy(to, from, distance);
    memcpy(to, from, len);
}

static inline bool put_copy(struct decoder *d, size_t len, size_t distance)
{
    size_t room = (size_t)(d->out_end - d->out);
    if (distance == 0 || distance > (size_t)(d->out - d->out_start) || len > room)
        return false;
    if (distance >= STRIDE && room >= COPY_MAX)
        for (size_t i = 0; i < len; i += STRIDE)
            memcpy(d->out + i, d->out + i - distance, STRIDE);
    else
        copy_exactly(d->out, len, distance);
    d->out += len;
    return true;
}

static inline bool put_element(struct decoder *d)
{
    uint32_t tag = *d->in++, n = tag >> 2, distance;
    switch (tag & 3) {
    case LITERAL:
        return put_literal(d, n);
    case NEAR_COPY:
        return read_number(d, 1, &distance) && put_copy(d, (n & 7) + 4, (n >> 3) << 8 | distance);
    case COPY:
        return read_number(d, 2, &distance) && put_copy(d, n + 1, distance);
    case FAR_COPY:
    default:
        return read_number(d, 4, &distance) && put_copy(d, n + 1, distance);
    }
}

bool krc_snappy_block_size(struct krc_cursor *block, size_t *size)
{
    uint64_t number = krc_get_unsigned_varint(block, 5);
    *size = (size_t)number;
    return !block->failed && number <= UINT32_MAX;
}

bool krc_snappy_block_decode(struct krc_cursor block, uint8_t *to, size_t size)
{
    struct decoder d = {block.p, block.end, to, to, to + size};
    while (d.in < d.in_end)
        if (!put_element(&d))
            return false;
    return d.out == d.out_end;
}
