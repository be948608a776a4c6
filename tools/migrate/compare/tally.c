/*
 * A hash table of counts for each distinct record.  It uses linear probing, and is at most half
 * full.
 */
#include "migrate/compare/tally.h"

#include <stdlib.h>

static struct krc_tally_entry *entry_of(const struct krc_tally *tally, uint64_t identity)
{
    size_t mask = tally->capacity - 1, at = (size_t)identity & mask;
    while (tally->entries[at].identity != 0 && tally->entries[at].identity != identity)
        at = (at + 1) & mask;
    return &tally->entries[at];
}

int64_t *krc_tally_find(const struct krc_tally *tally, uint64_t identity)
{
    struct krc_tally_entry *entry = tally->count == 0 ? NULL : entry_of(tally, identity);
    return entry == NULL || entry->identity == 0 ? NULL : entry->numbers;
}

static int grow(struct krc_tally *tally, krc_error *error)
{
    size_t capacity = tally->capacity == 0 ? 16 : 2 * tally->capacity;
    struct krc_tally larger = {calloc(capacity, sizeof *larger.entries), tally->count, capacity};
    if (larger.entries == NULL)
        return krc_fail_nomem(error, capacity * sizeof *larger.entries);
    for (size_t i = 0; i < tally->capacity; i++)
        if (tally->entries[i].identity != 0)
            *entry_of(&larger, tally->entries[i].identity) = tally->entries[i];
    free(tally->entries);
    *tally = larger;
    return KRC_OK;
}

int krc_tally_add(struct krc_tally *tally, uint64_t identity, int64_t **numbers, krc_error *error)
{
    if (2 * tally->count >= tally->capacity)
        KRC_TRY(grow(tally, error));
    struct krc_tally_entry *entry = entry_of(tally, identity);
    tally->count += entry->identity == 0;
    entry->identity = identity;
    *numbers = entry->numbers;
    return KRC_OK;
}

void krc_tally_clear(struct krc_tally *tally)
{
    free(tally->entries);
    *tally = (struct krc_tally){0};
}
