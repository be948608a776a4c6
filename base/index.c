/*
 * Implements the hash table.  It uses open addressing with linear probing; removal leaves no
 * tombstones.
 */
#include "base/index.h"

#include <stdlib.h>

struct krc_index_slot {
    uint64_t key;
    union {
        void *pointer;
        int64_t number;
    };
    bool is_used;
};

/* Spreads similar keys over the table (the last step of MurmurHash3). */
static size_t place_of(const struct krc_index *index, uint64_t key)
{
    key ^= index->salt;
    key ^= key >> 33;
    key *= UINT64_C(0xff51afd7ed558ccd);
    key ^= key >> 33;
    key *= UINT64_C(0xc4ceb9fe1a85ec53);
    key ^= key >> 33;
    return (size_t)key & (index->capacity - 1);
}

/* The key's entry, or the free one where it would be inserted. */
static struct krc_index_slot *slot_of(const struct krc_index *index, uint64_t key)
{
    size_t at = place_of(index, key);
    while (index->entries[at].is_used && index->entries[at].key != key)
        at = (at + 1) & (index->capacity - 1);
    return &index->entries[at];
}

void *krc_index_find(const struct krc_index *index, uint64_t key)
{
    return index->capacity == 0 ? NULL : slot_of(index, key)->pointer;
}

int64_t *krc_index_number(const struct krc_index *index, uint64_t key)
{
    struct krc_index_slot *entry = index->count == 0 ? NULL : slot_of(index, key);
    return entry != NULL && entry->is_used ? &entry->number : NULL;
}

/* Doubles the table.  It is called when three quarters of the entries are used. */
static int grow(struct krc_index *index, krc_error *error)
{
    struct krc_index old = *index;
    size_t capacity = old.capacity == 0 ? 16 : 2 * old.capacity;
    struct krc_index_slot *entries = calloc(capacity, sizeof *entries);
    if (entries == NULL)
        return krc_fail_nomem(error, capacity * sizeof *entries);
    index->entries = entries;
    index->capacity = capacity;
    for (size_t i = 0; i < old.capacity; i++)
        if (old.entries[i].is_used)
            *slot_of(index, old.entries[i].key) = old.entries[i];
    free(old.entries);
    return KRC_OK;
}

static int put(struct krc_index *index, struct krc_index_slot entry, krc_error *error)
{
    if (4 * (index->count + 1) > 3 * index->capacity)
        KRC_TRY(grow(index, error));
    struct krc_index_slot *slot = slot_of(index, entry.key);
    index->count += !slot->is_used;
    *slot = entry;
    return KRC_OK;
}

int krc_index_put(struct krc_index *index, uint64_t key, void *value, krc_error *error)
{
    return put(index, (struct krc_index_slot){key, .pointer = value, .is_used = true}, error);
}

int krc_index_put_number(struct krc_index *index, uint64_t key, int64_t value, krc_error *error)
{
    return put(index, (struct krc_index_slot){key, .number = value, .is_used = true}, error);
}

bool krc_index_next(const struct krc_index *index, size_t *at, int64_t *key, int64_t *number)
{
    while (*at < index->capacity) {
        const struct krc_index_slot *entry = &index->entries[(*at)++];
        if (entry->is_used) {
            *key = (int64_t)entry->key;
            *number = entry->number;
            return true;
        }
    }
    return false;
}

/* After removing the key, moves later entries into the free slot if their lookup would otherwise
 * stop at this slot. */
void krc_index_remove(struct krc_index *index, uint64_t key)
{
    struct krc_index_slot *gap = index->capacity == 0 ? NULL : slot_of(index, key);
    if (gap == NULL || !gap->is_used)
        return;
    size_t mask = index->capacity - 1, free_at = (size_t)(gap - index->entries);
    for (size_t at = (free_at + 1) & mask; index->entries[at].is_used; at = (at + 1) & mask) {
        size_t home = place_of(index, index->entries[at].key);
        if (((at - home) & mask) < ((at - free_at) & mask))
            continue;
        index->entries[free_at] = index->entries[at];
        free_at = at;
    }
    index->entries[free_at] = (struct krc_index_slot){0};
    index->count--;
}

void krc_index_free(struct krc_index *index)
{
    free(index->entries);
    *index = (struct krc_index){.salt = index->salt};
}
