/*
 * Finds keys whose tombstones were compacted away before a backup could save them.  Such a key has a
 * value in an earlier full copy, and no record at all in the newest one.
 */
#ifndef KRC_ARCHIVE_SOURCE_TOMBSTONES_H
#define KRC_ARCHIVE_SOURCE_TOMBSTONES_H

#include "archive/reading/copies.h"
#include "consumer/source/source.h"

struct krc_tombstone_search {
    const struct krc_copies *copies;
    size_t first;                   /* the first copy that was read */
    struct krc_offset_range values; /* only the values at these offsets count */
    struct krc_codecs *codecs;
    int (*new_source)(struct krc_source **source, const struct krc_log_place *place,
                      const krc_config *config, struct krc_codecs *codecs, krc_error *error);
};

/* Counts those keys.  It reads the copies once more, and keeps a hash of each key in memory. */
int krc_count_missed_tombstones(const struct krc_tombstone_search *search, int64_t *count,
                                krc_error *error) KRC_MUST_USE;

#endif
