/*
 * Finds records of an archive by their timestamps.  The manifest says which files to look into.
 */
#ifndef KRC_ARCHIVE_READING_TIMES_H
#define KRC_ARCHIVE_READING_TIMES_H

#include "archive/reading/partition.h"

struct krc_archive_search {
    const struct krc_archived_partition *partition;
    const krc_config *config;
    struct krc_codecs *codecs;
};

/*
 * Finds the offset of the first record with this timestamp or a later one, or else the end.  That
 * record may have been among lost offsets.  Such offsets stay inside a range that starts or ends at
 * the result, so that the range's reader reports them.
 */
enum krc_range_edge { KRC_RANGE_START, KRC_RANGE_END };
int krc_archived_find_time(const struct krc_archive_search *search, int64_t timestamp_ms,
                           enum krc_range_edge edge, int64_t *offset,
                           krc_error *error) KRC_MUST_USE;

/* Finds the first record with the largest timestamp; -1 if no record has a timestamp. */
int krc_archived_find_newest(const struct krc_archive_search *search, int64_t *offset,
                             krc_error *error) KRC_MUST_USE;

/* Reads a file for its largest timestamp; -1: no record has one. */
int krc_archived_date_file(const struct krc_archive_search *search, struct krc_manifest_file *file,
                           int64_t *max_time_ms, krc_error *error) KRC_MUST_USE;

#endif
