/*
 * Derives the offsets of files whose commits are gone from the commits that survive.  A stand-in
 * knows only where its last record is.  Markers may follow that record, and segments leave out
 * aborted transactions, so offsets alone show neither where a file ends nor whether a gap has lost
 * anything.
 */
#ifndef KRC_BACKUP_REPAIR_BOUNDS_H
#define KRC_BACKUP_REPAIR_BOUNDS_H

#include "archive/manifest.h"

/* Finds the offsets of a file with a row, including the markers at its end. */
int krc_bounds_of_file(const struct krc_manifest_history *history, size_t index,
                       struct krc_offset_range *offsets, krc_error *error) KRC_MUST_USE;

struct krc_unlisted_bounds {
    size_t next; /* the index of the manifest row that follows these files */
    struct krc_offset_range offsets;
    int64_t records_end; /* the offset after their last record; INT64_MAX: unknown */
    int64_t records;     /* -1: unknown */
};

/* Finds the bounds of the consecutive stand-ins from `index` on, without what has expired. */
int krc_bounds_of_unlisted(const struct krc_manifest_history *history, size_t index,
                           struct krc_unlisted_bounds *bounds, krc_error *error) KRC_MUST_USE;

#endif
