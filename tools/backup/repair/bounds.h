/*
 * Derives the offsets of files whose commits are gone from the commits that survive.  The
 * manifest's placeholder row for such files knows only where their last record is.  Markers may
 * follow that record, and segments leave out aborted transactions, so offsets alone show neither
 * where a file ends nor whether a gap has lost anything.
 */
#ifndef KRC_BACKUP_REPAIR_BOUNDS_H
#define KRC_BACKUP_REPAIR_BOUNDS_H

#include "archive/manifest.h"

/* Finds the offset range of a file that the manifest lists, including the transaction markers at
 * its end. */
int krc_bounds_of_file(const struct krc_manifest_history *history, size_t index,
                       struct krc_offset_range *offsets, krc_error *error) KRC_MUST_USE;

struct krc_unlisted_bounds {
    size_t next; /* the index of the manifest row that follows these files */
    struct krc_offset_range offsets;
    int64_t records_end; /* the offset after their last record; INT64_MAX: unknown */
    int64_t records;     /* -1: unknown */
};

/* Finds the offset range of the files whose commits are gone, for the consecutive placeholder rows
 * from `index` on.  Expired offsets are excluded. */
int krc_bounds_of_unlisted(const struct krc_manifest_history *history, size_t index,
                           struct krc_unlisted_bounds *bounds, krc_error *error) KRC_MUST_USE;

#endif
