/*
 * Builds the dictionary of a Parquet column chunk.
 *
 * A hash table with linear probing.  Files must not depend on chance, so the hash has no secret.
 * Instead, values that were chosen to collide close the dictionary.
 *
 * A large table is not in the processor's cache, so a lookup reads as little as it can.  The key in a
 * slot is the value itself, if that is a number or a short string.  Only for a longer string is it a
 * hash, which the page must confirm.
 */
#include "output/parquet/dictionary.h"

#include <stdlib.h>

#include "base/hash.h"
#include "output/parquet/encodings.h"

enum { PROBES_MAX = 128, LENGTH_BYTES = 4, SHORT_STRING = 7, STRINGS_AT_ONCE = 32 };

struct krc_pq_slot {
    uint64_t key;
    uint32_t end; /* of the value in the page; 0: the slot is free */
    uint32_t index;
};

struct dictionary_limits {
    size_t count, bytes;
};

struct krc_bytes krc_pq_next_string(const struct krc_pq_dictionary *d, size_t *at)
{
    const uint8_t *length = d->page.data + *at;
    struct krc_bytes string = {length + LENGTH_BYTES, __builtin_bswap32(krc_be32(length))};
    *at += LENGTH_BYTES + string.len;
    return string;
}

size_t krc_pq_dictionary_memory(const struct krc_pq_dictionary *d)
{
    return d->page.len + d->capacity * sizeof *d->slots;
}

void krc_pq_dictionary_clear(struct krc_pq_dictionary *d)
{
    krc_buffer_free(&d->page);
    free(d->slots);
    *d = (struct krc_pq_dictionary){0};
}

/* Drops what the last page has added. */
static int close_dictionary(struct krc_pq_dictionary *d, const struct krc_pq_dictionary *before)
{
    free(d->slots);
    if ((d->page.len = before->page.len) == 0)
        krc_buffer_free(&d->page);
    *d = (struct krc_pq_dictionary){d->page, before->count, .is_closed = true};
    return 0;
}

/* ---- The table.  A result of 0 means that the dictionary is full ------------------------------- */

static inline uint32_t hash_of_key(uint64_t key)
{
    return (uint32_t)krc_hash_mix(krc_hash_mix(0, key), 0);
}

/* The value's slot, or the free one for it; NULL: too many collide.  A number has no `string`. */
static inline struct krc_pq_slot *find_slot(const struct krc_pq_dictionary *d, uint64_t key,
                                            struct krc_bytes string)
{
    for (uint32_t i = 0, hash = hash_of_key(key); i < PROBES_MAX; i++) {
        struct krc_pq_slot *slot = &d->slots[(hash + i) & (d->capacity - 1)];
        if (slot->end == 0 ||
            (slot->key == key && (string.len <= SHORT_STRING ||
                                  krc_begins_with(d->page.data + slot->end - string.len, string))))
            return slot;
    }
    return NULL;
}

/* For `more` values.  A small table stays emptier, since a second probe costs a mispredicted branch. */
static int reserve_slots(struct krc_pq_dictionary *d, size_t more, krc_error *error)
{
    enum { SMALL_TABLE = 512 };
    uint32_t capacity = d->capacity;
    while (capacity < (capacity < SMALL_TABLE ? 8 * d->count : 2 * d->count) + 2 * more)
        capacity = capacity > 0 ? 2 * capacity : 8;
    if (capacity == d->capacity)
        return KRC_OK;
    struct krc_pq_slot *slots = calloc(capacity, sizeof *slots);
    if (slots == NULL)
        return krc_fail_nomem(error, capacity * sizeof *slots);
    for (uint32_t i = 0; i < d->capacity; i++) {
        if (d->slots[i].end == 0)
            continue;
        uint32_t at = hash_of_key(d->slots[i].key);
        while (slots[at & (capacity - 1)].end != 0)
            at++;
        slots[at & (capacity - 1)] = d->slots[i];
    }
    free(d->slots);
    d->slots = slots;
    d->capacity = capacity;
    return KRC_OK;
}

/* The caller writes the value's `size` bytes, which are the last of the page. */
static int fill_slot(struct krc_pq_dictionary *d, struct krc_pq_slot *slot, uint64_t key,
                     size_t size, struct dictionary_limits limits, krc_error *error)
{
    if (slot == NULL || d->count >= limits.count || d->page.len + size > limits.bytes)
        return 0;
    KRC_TRY(krc_buffer_reserve(&d->page, d->page.len + size, error));
    d->page.len += size;
    *slot = (struct krc_pq_slot){key, (uint32_t)d->page.len, d->count++};
    return 1;
}

/* ---- Numbers --------------------------------------------------------------------------------- */

/* Numbers compress well without a dictionary, so it pays only for few different ones. */
int krc_pq_look_up_numbers(struct krc_pq_dictionary *d, const struct krc_column *leaf, size_t size,
                           uint32_t *indexes, krc_error *error)
{
    const struct krc_pq_dictionary before = *d;
    struct dictionary_limits limits = {d->count + (leaf->values + leaf->copies) / 16, 4096 * size};
    if (d->is_closed || limits.count == 0)
        return close_dictionary(d, &before);
    KRC_TRY(reserve_slots(d, 1, error));
    for (size_t i = 0; i < leaf->values; i++) {
        uint64_t key = (uint64_t)leaf->numbers[i];
        struct krc_pq_slot *slot = find_slot(d, key, (struct krc_bytes){0});
        if (slot != NULL && slot->end != 0) {
            indexes[i] = slot->index;
            continue;
        }
        int rc = fill_slot(d, slot, key, size, limits, error);
        if (rc <= 0)
            return rc < 0 ? rc : close_dictionary(d, &before);
        krc_pq_little_endian(d->page.data + slot->end - size, key, size);
        indexes[i] = slot->index;
        KRC_TRY(reserve_slots(d, 1, error));
    }
    return 1;
}

/* ---- Strings --------------------------------------------------------------------------------- */

/* Equal keys mean equal lengths.  The low byte of a short string's key is never 0. */
static inline uint64_t key_of_string(struct krc_bytes s)
{
    uint64_t bytes = 0;
    if (s.len > SHORT_STRING)
        return (uint64_t)s.len << 32 | krc_hash(s) << 8;
    if (s.len >= 4)
        bytes = (uint64_t)krc_be32(s.data) << 24 | (krc_be32(s.data + s.len - 4) & 0xffffff);
    else if (s.len > 0)
        bytes = (uint32_t)(s.data[0] << 16 | s.data[s.len / 2] << 8 | s.data[s.len - 1]);
    return bytes << 8 | (s.len + 1);
}

/* The slots of a few strings are fetched from memory side by side. */
static int index_some_strings(struct krc_pq_dictionary *d, const struct krc_bytes *strings,
                              size_t count, struct dictionary_limits limits, uint32_t *indexes,
                              krc_error *error)
{
    uint64_t keys[STRINGS_AT_ONCE];
    KRC_TRY(reserve_slots(d, count, error));
    for (size_t i = 0; i < count; i++) {
        keys[i] = key_of_string(strings[i]);
        __builtin_prefetch(&d->slots[hash_of_key(keys[i]) & (d->capacity - 1)]);
    }
    for (size_t i = 0; i < count; i++) {
        struct krc_pq_slot *slot = find_slot(d, keys[i], strings[i]);
        if (slot == NULL || slot->end == 0) {
            size_t size = LENGTH_BYTES + strings[i].len;
            int rc = fill_slot(d, slot, keys[i], size, limits, error);
            if (rc <= 0)
                return rc;
            krc_pq_plain_string(d->page.data + slot->end - size, strings[i]);
        }
        indexes[i] = slot->index;
    }
    return 1;
}

static bool is_constant(const struct krc_column *leaf, const uint8_t *bytes)
{
    return krc_pq_are_same(leaf->numbers, leaf->values, sizeof *leaf->numbers) &&
           krc_pq_are_same(bytes, leaf->values, (size_t)leaf->numbers[0]);
}

static int index_strings(struct krc_pq_dictionary *d, const struct krc_column *leaf,
                         struct dictionary_limits limits, uint32_t *indexes, krc_error *error)
{
    const uint8_t *bytes = krc_column_data(leaf);
    size_t count = leaf->values, different = is_constant(leaf, bytes) ? 1 : count, i = 0;
    for (size_t n; i < different; i += n) {
        struct krc_bytes strings[STRINGS_AT_ONCE];
        for (n = 0; n < STRINGS_AT_ONCE && i + n < different; bytes += strings[n++].len)
            strings[n] = (struct krc_bytes){bytes, (size_t)leaf->numbers[i + n]};
        int rc = index_some_strings(d, strings, n, limits, indexes + i, error);
        if (rc <= 0)
            return rc;
    }
    for (; i < count; i *= 2)
        memcpy(indexes + i, indexes, (i < count - i ? i : count - i) * sizeof *indexes);
    return 1;
}

/* Rules out most first pages without building their dictionary.  Each value sets one bit of `seen`,
 * which has a word for each.  That finds all repeats, and takes 1 in 64 other values for one. */
static bool may_repeat(const struct krc_column *leaf, size_t repeats, uint32_t *seen)
{
    const uint8_t *bytes = krc_column_data(leaf);
    memset(seen, 0, leaf->values * sizeof *seen);
    for (size_t i = 0; i < leaf->values && repeats > 0; bytes += leaf->numbers[i++]) {
        uint32_t hash = krc_hash((struct krc_bytes){bytes, (size_t)leaf->numbers[i]});
        uint32_t *word = &seen[(uint64_t)hash * leaf->values >> 32], bit = UINT32_C(1) << hash % 32;
        repeats -= (*word & bit) != 0;
        *word |= bit;
    }
    return repeats == 0;
}

int krc_pq_look_up_strings(struct krc_pq_dictionary *d, const struct krc_column *leaf,
                           enum krc_pq_demand demand, uint32_t *indexes, krc_error *error)
{
    const struct krc_pq_dictionary before = *d;
    struct dictionary_limits limits = {(1 << 17) - STRINGS_AT_ONCE, 1 << 20};
    if (d->is_closed)
        return 0;
    if (demand == KRC_PQ_ALWAYS) {
        limits = (struct dictionary_limits){1 << 26, 1 << 30};
    } else if (d->count == 0 && leaf->copies == 0) {
        size_t repeats = leaf->values / (demand == KRC_PQ_IF_MOST_REPEAT ? 2 : 32) + 1;
        if (!may_repeat(leaf, repeats, indexes))
            return close_dictionary(d, &before);
        if (limits.count > leaf->values - repeats)
            limits.count = leaf->values - repeats;
    }
    int rc = index_strings(d, leaf, limits, indexes, error);
    return rc != 0 ? rc : close_dictionary(d, &before);
}
