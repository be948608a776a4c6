/*
 * What the records of a run have shown about its paths: a path that no record has is probably misspelt.
 */
#ifndef KRC_OUTPUT_DECODE_SIGHTINGS_H
#define KRC_OUTPUT_DECODE_SIGHTINGS_H

#include <stdatomic.h>

#include "output/decode/field_finder.h"

/* Starts zeroed.  Any thread may add to it. */
struct krc_sightings {
    /* The paths that some record has, and those that some record does not have.  A null on the way
     * to a field shows neither. */
    _Atomic(uint64_t) present, absent;
    atomic_bool has_readable;
};

/* Notes what the finder has found at this path. */
void krc_sightings_add(struct krc_sightings *sightings, const struct krc_field_finder *finder,
                       int path);

/* Returns the paths that were absent, and never present. */
static inline uint64_t krc_never_seen(const struct krc_sightings *sightings)
{
    return sightings->absent & ~sightings->present;
}

/* Says what to do about such a path. */
const char *krc_sightings_advice(const struct krc_sightings *sightings);

#endif
