/*
 * A hash table of a few numbers for each identity of a record (digest.h).
 */
#ifndef KRC_MIGRATE_COMPARE_TALLY_H
#define KRC_MIGRATE_COMPARE_TALLY_H

#include "base/error.h"

struct krc_tally_entry {
    uint64_t identity; /* 0: the entry is free */
    int64_t numbers[4];
};

/* A hash table that is keyed by a record's hash.  A zeroed struct is empty. */
struct krc_tally {
    struct krc_tally_entry *entries;
    size_t count, capacity;
};

/* Returns an identity's numbers, or NULL.  They are valid until the next identity is added. */
int64_t *krc_tally_find(const struct krc_tally *tally, uint64_t identity);

/* Like krc_tally_find, but adds an unknown identity, with zeros. */
int krc_tally_add(struct krc_tally *tally, uint64_t identity, int64_t **numbers,
                  krc_error *error) KRC_MUST_USE;

void krc_tally_clear(struct krc_tally *tally);

#endif
