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

/* The offset of the first record with this timestamp or a later one; else the end.  Lost offsets may
 * have had it.  They stay inside a range that starts or ends there, so that its reader reports them. */
enum krc_range_edge { KRC_RANGE_START, KRC_RANGE_END };
int krc_archived_find_time(const struct krc_archive_search *search, int64_t timestamp_ms,
                           enum krc_range_edge edge, int64_t *offset,
                           krc_error *error) KRC_MUST_USE;

/* The first record with the largest timestamp; -1: none has one. */
int krc_archived_find_newest(const struct krc_archive_search *search, int64_t *offset,
                             krc_error *error) KRC_MUST_USE;

/* Reads a file for its largest timestamp; -1: no record has one. */
int krc_archived_date_file(const struct krc_archive_search *search, struct krc_manifest_file *file,
                           int64_t *max_time_ms, krc_error *error) KRC_MUST_USE;

#endif
