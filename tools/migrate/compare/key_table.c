/*
 * An array of entries, with a hash index that uses linear probing and is at most half full.
 */
#include "migrate/compare/key_table.h"

#include <stdlib.h>
#include <string.h>

#include "base/error.h"

_Static_assert(sizeof(struct krc_compared_key) == 32, "the manual states a bound on the memory");

struct krc_key_table krc_key_table_of(size_t capacity_max)
{
    return (struct krc_key_table){.capacity_max = capacity_max, .last = UINT64_MAX};
}

void krc_key_table_free(struct krc_key_table *t)
{
    free(t->entries);
    free(t->buckets);
}

static bool covers_key(const struct krc_key_table *t, uint64_t key)
{
    return key >= t->first && key <= t->last;
}

static uint32_t *bucket_of_key(const struct krc_key_table *t, uint64_t key)
{
    size_t mask = 2 * t->capacity - 1, at = (size_t)key & mask;
    while (t->buckets[at] != 0 && t->entries[t->buckets[at] - 1].key != key)
        at = (at + 1) & mask;
    return &t->buckets[at];
}

struct krc_compared_key *krc_key_table_find(const struct krc_key_table *t, uint64_t key)
{
    uint32_t bucket = t->count > 0 && covers_key(t, key) ? *bucket_of_key(t, key) : 0;
    return bucket == 0 ? NULL : &t->entries[bucket - 1];
}

/* Leaves the buckets outdated. */
static void drop_unwanted_entries(struct krc_key_table *t)
{
    size_t kept = 0;
    for (size_t i = 0; i < t->count; i++)
        if (!t->entries[i].is_replaced && covers_key(t, t->entries[i].key))
            t->entries[kept++] = t->entries[i];
    t->count = kept;
}

static void index_entries(struct krc_key_table *t)
{
    if (t->buckets == NULL)
        return;
    memset(t->buckets, 0, 2 * t->capacity * sizeof *t->buckets);
    for (size_t i = 0; i < t->count; i++)
        *bucket_of_key(t, t->entries[i].key) = (uint32_t)i + 1;
}

void krc_key_table_pack(struct krc_key_table *t)
{
    drop_unwanted_entries(t);
    index_entries(t);
}

/* Large steps keep the old array small beside the new one, if realloc has to copy it. */
static int enlarge_key_table(struct krc_key_table *t, krc_error *error)
{
    size_t capacity = t->capacity == 0 ? 512 : 16 * t->capacity;
    capacity = capacity < t->capacity_max ? capacity : t->capacity_max;
    struct krc_compared_key *entries = realloc(t->entries, capacity * sizeof *entries);
    if (entries == NULL)
        return krc_fail_nomem(error, capacity * sizeof *entries);
    t->entries = entries;
    uint32_t *buckets = realloc(t->buckets, 2 * capacity * sizeof *buckets);
    if (buckets == NULL)
        return krc_fail_nomem(error, 2 * capacity * sizeof *buckets);
    t->buckets = buckets;
    t->capacity = capacity;
    return KRC_OK;
}

/* Frees at least an eighth of the entries, so that the cost for each new entry is constant. */
static int make_room_for_key(struct krc_key_table *t, krc_error *error)
{
    drop_unwanted_entries(t);
    if (t->count >= t->capacity / 2 && t->capacity < t->capacity_max)
        KRC_TRY(enlarge_key_table(t, error));
    while (t->count > t->capacity / 8 * 7) {
        t->last -= (t->last - t->first) / 4;
        drop_unwanted_entries(t);
    }
    index_entries(t);
    return KRC_OK;
}

int krc_key_table_put(struct krc_key_table *t, const struct krc_compared_key *entry,
                      krc_error *error)
{
    if (t->count == t->capacity)
        KRC_TRY(make_room_for_key(t, error));
    if (!covers_key(t, entry->key))
        return KRC_OK;
    uint32_t *bucket = bucket_of_key(t, entry->key);
    if (*bucket != 0)
        t->entries[*bucket - 1].is_replaced = true;
    t->entries[t->count++] = *entry;
    *bucket = (uint32_t)t->count;
    return KRC_OK;
}

/* Hashes are spread evenly, so a range of the same width will most likely fit too. */
bool krc_key_table_next_range(struct krc_key_table *t)
{
    uint64_t width = t->last - t->first;
    if (t->last == UINT64_MAX)
        return false;
    t->first = t->last + 1;
    t->last = width > UINT64_MAX - t->first ? UINT64_MAX : t->first + width;
    t->count = 0;
    index_entries(t);
    return true;
}
