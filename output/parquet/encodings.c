/*
 *   hybrid   varint (count << 1), value; or varint (groups << 1 | 1), groups of 8 packed values
 *   deltas   varints: 128, 4, count, zig-zag first; then for each 128 differences: zig-zag minimum,
 *            4 widths, and 4 times 32 packed differences above the minimum
 */
#include "output/parquet/encodings.h"

#include <string.h>

bool krc_pq_are_same(const void *items, size_t count, size_t size)
{
    return count > 0 && memcmp(items, (const uint8_t *)items + size, (count - 1) * size) == 0;
}

uint8_t *krc_pq_varint(uint8_t *out, uint64_t number)
{
    for (; number >= 0x80; number >>= 7)
        *out++ = (uint8_t)(number | 0x80);
    *out = (uint8_t)number;
    return out + 1;
}

uint8_t *krc_pq_zigzag(uint8_t *out, int64_t number)
{
    return krc_pq_varint(out, (uint64_t)number << 1 ^ (number < 0 ? UINT64_MAX : 0));
}

uint8_t *krc_pq_little_endian(uint8_t *out, uint64_t number, size_t size)
{
#if __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__
    number = __builtin_bswap64(number);
#endif
    memcpy(out, &number, size);
    return out + size;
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

/* ---- The hybrid ------------------------------------------------------------------------------ */

enum { GROUP = 8 };

struct small_numbers {
    const void *list;
    size_t size, count; /* each has 1 or 4 bytes */
    int width;
};

static uint32_t number_at(struct small_numbers n, size_t i)
{
    return n.size == 1 ? ((const uint8_t *)n.list)[i] : ((const uint32_t *)n.list)[i];
}

static size_t run_at(struct small_numbers n, size_t from)
{
    size_t to = from + 1;
    if (from == 0 && krc_pq_are_same(n.list, n.count, n.size))
        return n.count;
    while (to < n.count && number_at(n, to) == number_at(n, from))
        to++;
    return to - from;
}

static uint8_t *put_groups(uint8_t *out, struct small_numbers n, size_t from, size_t to)
{
    if (from < to)
        out = krc_pq_varint(out, (to - from) / GROUP << 1 | 1);
    for (; from < to; from += GROUP) {
        int64_t group[GROUP] = {0};
        for (size_t i = 0; i < GROUP && from + i < n.count; i++)
            group[i] = number_at(n, from + i);
        out = krc_pq_pack(out, group, GROUP, n.width);
    }
    return out;
}

static uint8_t *put_run(uint8_t *out, uint32_t number, size_t count, int width)
{
    return krc_pq_little_endian(krc_pq_varint(out, (uint64_t)count << 1), number,
                                (size_t)(width + 7) / 8);
}

/* A run interrupts the groups only if that saves bytes. */
static uint8_t *put_hybrid(uint8_t *out, struct small_numbers n)
{
    size_t done = 0, at = 0, shortest = n.width < 4 ? 32 / (size_t)n.width : GROUP;
    while (at < n.count) {
        size_t run = run_at(n, at);
        if (run < shortest) {
            at += GROUP;
            continue;
        }
        out = put_run(put_groups(out, n, done, at), number_at(n, at), run, n.width);
        done = at += run;
    }
    return put_groups(out, n, done, at);
}

uint8_t *krc_pq_levels(uint8_t *out, const uint8_t *levels, size_t count, int largest)
{
    if (largest == 0)
        return out;
    struct small_numbers n = {levels, 1, count, krc_pq_width((uint64_t)largest)};
    uint8_t *end = put_hybrid(out + 4, n);
    krc_pq_little_endian(out, (uint64_t)(end - out - 4), 4);
    return end;
}

uint8_t *krc_pq_indexes(uint8_t *out, const uint32_t *indexes, size_t count, uint32_t largest)
{
    *out = (uint8_t)krc_pq_width(largest | 1);
    return put_hybrid(out + 1, (struct small_numbers){indexes, 4, count, *out});
}

uint8_t *krc_pq_same_levels(uint8_t *out, uint8_t level, size_t count, int largest)
{
    if (largest == 0)
        return out;
    uint8_t *end = put_run(out + 4, level, count, krc_pq_width((uint64_t)largest));
    krc_pq_little_endian(out, (uint64_t)(end - out - 4), 4);
    return end;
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
    return krc_pq_little_endian(krc_pq_zigzag(out, difference), 0, BLOCK / MINIBLOCK);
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
    uint8_t *widths = krc_pq_zigzag(out, least);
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
    out = krc_pq_varint(krc_pq_varint(out, BLOCK), BLOCK / MINIBLOCK);
    return krc_pq_zigzag(krc_pq_varint(out, count), first);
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
