/*
 * Writes numbers in Parquet's encodings:
 *
 *   hybrid   varint (count << 1), value; or varint (groups << 1 | 1), groups of 8 packed values
 *   deltas   varints: 128, 4, count, zig-zag first; then for each 128 differences: zig-zag minimum,
 *            4 widths, and 4 times 32 packed differences above the minimum
 */
#include "output/parquet/encodings.h"

#include <string.h>

#include "util/varint.h"

bool krc_pq_are_same(const void *items, size_t count, size_t size)
{
    return count > 0 && memcmp(items, (const uint8_t *)items + size, (count - 1) * size) == 0;
}

uint8_t *krc_pq_pack(uint8_t *out, const int64_t *numbers, size_t count, int width)
{
    uint64_t word = 0;
    int bits = 0;
    for (size_t i = 0; width > 0 && i < count; i++) {
        word |= (uint64_t)numbers[i] << bits;
        if ((bits += width) >= 64) {
            out = krc_pq_little_endian(out, word, 8);
            bits -= 64;
            word = bits > 0 ? (uint64_t)numbers[i] >> (width - bits) : 0;
        }
    }
    return krc_pq_little_endian(out, word, (size_t)(bits + 7) / 8);
}

uint8_t *krc_pq_plain(uint8_t *out, const int64_t *numbers, size_t count, size_t size)
{
    for (size_t i = 0; i < count; i++, out += size)
        krc_pq_little_endian(out, (uint64_t)numbers[i], sizeof *numbers);
    return out;
}

/* ---- The hybrid ------------------------------------------------------------------------------ */

enum { GROUP = 8, GROUPS_HEAD_MAX = 5 };

/* The number of groups precedes them, so they are packed a little further on, and moved at their end. */
struct hybrid {
    uint8_t *out, *packed;
    uint64_t word;
    int bits, width;
    size_t count;    /* of the packed numbers */
    size_t shortest; /* a run interrupts the groups only if that saves bytes */
};

static inline struct hybrid hybrid_at(uint8_t *out, int width)
{
    return (struct hybrid){out, out + GROUPS_HEAD_MAX, .width = width,
                           .shortest = width < 4 ? 32 / (size_t)width : GROUP};
}

static inline void pack_number(struct hybrid *h, uint32_t number)
{
    h->word |= (uint64_t)number << h->bits;
    h->count++;
    if ((h->bits += h->width) >= 32) {
        h->packed = krc_pq_little_endian(h->packed, h->word, 4);
        h->word >>= 32;
        h->bits -= 32;
    }
}

static uint8_t *end_groups(struct hybrid h)
{
    if (h.count == 0)
        return h.out;
    while (h.count % GROUP != 0)
        pack_number(&h, 0);
    krc_pq_little_endian(h.packed, h.word, 4);
    size_t len = h.count / GROUP * (size_t)h.width;
    uint8_t *groups = krc_write_varint(h.out, h.count / GROUP << 1 | 1);
    return (uint8_t *)memmove(groups, h.out + GROUPS_HEAD_MAX, len) + len;
}

static uint8_t *put_run(uint8_t *out, uint32_t number, size_t count, int width)
{
    return krc_pq_little_endian(krc_write_varint(out, (uint64_t)count << 1), number,
                                (size_t)(width + 7) / 8);
}

uint8_t *krc_pq_levels(uint8_t *out, const struct krc_levels *levels, enum krc_level_kind kind,
                       int largest)
{
    if (largest == 0)
        return out;
    struct hybrid h = hybrid_at(out + 4, krc_pq_width((uint64_t)largest));
    for (const struct krc_level_run *run = levels->runs, *end = run + levels->count; run < end;) {
        uint8_t level = run->levels[kind];
        size_t count = 0;
        for (; run < end && run->levels[kind] == level; run++)
            count += run->count;
        for (; count > 0 && (count < h.shortest || h.count % GROUP != 0); count--)
            pack_number(&h, level);
        if (count > 0)
            h = hybrid_at(put_run(end_groups(h), level, count, h.width), h.width);
    }
    uint8_t *end = end_groups(h);
    krc_pq_little_endian(out, (uint64_t)(end - out - 4), 4);
    return end;
}

uint8_t *krc_pq_indexes(uint8_t *out, const uint32_t *indexes, size_t count, uint32_t largest)
{
    *out = (uint8_t)krc_pq_width(largest | 1);
    struct hybrid h = hybrid_at(out + 1, *out);
    for (size_t at = 0, run; at < count; at += run) {
        for (run = 1; at + run < count && indexes[at + run] == indexes[at];)
            run++;
        if (run >= h.shortest)
            h = hybrid_at(put_run(end_groups(h), indexes[at], run, h.width), h.width);
        else
            for (run = 0; run < GROUP && at + run < count; run++)
                pack_number(&h, indexes[at + run]);
    }
    return end_groups(h);
}

uint8_t *krc_pq_same_indexes(uint8_t *out, uint32_t index, size_t count, uint32_t largest)
{
    *out = (uint8_t)krc_pq_width(largest | 1);
    return put_run(out + 1, index, count, *out);
}

/* ---- Deltas ---------------------------------------------------------------------------------- */

enum { BLOCK = 128, MINIBLOCK = 32 };

/* Whether a whole block has one difference, as offsets and constants do. */
static bool is_linear(const int64_t *numbers)
{
    uint64_t step = (uint64_t)numbers[1] - (uint64_t)numbers[0], others = 0;
    if ((uint64_t)numbers[BLOCK] - (uint64_t)numbers[0] != step * BLOCK)
        return false;
    for (size_t i = 0; i < BLOCK; i++)
        others |= ((uint64_t)numbers[i + 1] - (uint64_t)numbers[i]) ^ step;
    return others == 0;
}

/* All its widths are 0. */
static uint8_t *put_linear_block(uint8_t *out, int64_t difference)
{
    return krc_pq_little_endian(krc_write_zigzag(out, difference), 0, BLOCK / MINIBLOCK);
}

static int64_t difference_at(const int64_t *numbers, size_t size)
{
    uint64_t delta = (uint64_t)numbers[1] - (uint64_t)numbers[0];
    return size == 4 ? (int32_t)delta : (int64_t)delta;
}

/* The `count` differences that follow numbers[0].  They wrap around, as readers expect. */
static uint8_t *put_block(uint8_t *out, const int64_t *numbers, size_t count, size_t size)
{
    int64_t deltas[BLOCK], least = INT64_MAX;
    if (count == BLOCK && is_linear(numbers))
        return put_linear_block(out, difference_at(numbers, size));
    for (size_t i = 0; i < count; i++) {
        deltas[i] = difference_at(numbers + i, size);
        least = deltas[i] < least ? deltas[i] : least;
    }
    for (size_t i = count; i < BLOCK; i++)
        deltas[i] = least;
    uint8_t *widths = krc_write_zigzag(out, least);
    out = widths + BLOCK / MINIBLOCK;
    for (int64_t *part = deltas; part < deltas + BLOCK; part += MINIBLOCK, widths++) {
        uint64_t bits = 0;
        for (int i = 0; i < MINIBLOCK; i++) {
            part[i] = (int64_t)((uint64_t)part[i] - (uint64_t)least);
            bits |= (uint64_t)part[i];
        }
        *widths = (uint8_t)krc_pq_width(bits);
        out = krc_pq_pack(out, part, MINIBLOCK, *widths);
    }
    return out;
}

static uint8_t *begin_deltas(uint8_t *out, int64_t first, size_t count)
{
    out = krc_write_varint(krc_write_varint(out, BLOCK), BLOCK / MINIBLOCK);
    return krc_write_zigzag(krc_write_varint(out, count), first);
}

uint8_t *krc_pq_same_deltas(uint8_t *out, int64_t number, size_t count)
{
    out = begin_deltas(out, number, count);
    for (size_t at = 1; at < count; at += BLOCK)
        out = put_linear_block(out, 0);
    return out;
}

uint8_t *krc_pq_deltas(uint8_t *out, const int64_t *numbers, size_t count, size_t size)
{
    out = begin_deltas(out, numbers[0], count);
    for (size_t at = 1; at < count; at += BLOCK)
        out = put_block(out, numbers + at - 1, count - at < BLOCK ? count - at : BLOCK, size);
    return out;
}
