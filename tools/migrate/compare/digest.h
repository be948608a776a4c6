/*
 * What a comparison keeps of a record: 64 bits for each field.
 */
#ifndef KRC_MIGRATE_COMPARE_DIGEST_H
#define KRC_MIGRATE_COMPARE_DIGEST_H

#include "migrate/match/settings.h"

enum krc_side { KRC_ORIGINAL, KRC_COPY, KRC_SIDES };

enum {
    KRC_BY_KEY = 1,
    KRC_BY_VALUE = 2,
    KRC_BY_HEADERS = 4,
    KRC_BY_TIME = 8,
    KRC_BY_ALL = 15,
};

struct krc_record_digest {
    /* The hash of each field, or 0 if the field is ignored. */
    uint64_t key, value, headers, time;
    int64_t offset;
};

struct krc_digester {
    struct krc_migrate_options options; /* used only for the fields and headers to ignore */
    uint64_t seed;                      /* random, so that no collision occurs in every run */
};

void krc_digest_fields(const struct krc_digester *digester, const struct krc_record *record,
                       struct krc_record_digest *digest);

/* Hashes some fields, given as a sum of KRC_BY_..., to one number, which is never 0. */
uint64_t krc_digest_identity(const struct krc_record_digest *digest, unsigned fields);

/* Extends the hash of a sequence of records by one record. */
uint64_t krc_digest_chain(uint64_t hash, const struct krc_record_digest *digest);

/* Returns the KRC_BY_ bits of the fields in which two records differ. */
static inline unsigned krc_digest_differences(const struct krc_record_digest *a,
                                              const struct krc_record_digest *b)
{
    return (a->key != b->key ? KRC_BY_KEY : 0u) | (a->value != b->value ? KRC_BY_VALUE : 0u) |
           (a->headers != b->headers ? KRC_BY_HEADERS : 0u) |
           (a->time != b->time ? KRC_BY_TIME : 0u);
}

#endif
