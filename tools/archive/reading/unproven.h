/*
 * Finds what a reader of an archive cannot prove: the files that it leaves out, and whether
 * segments have lost their krc.db or never had one.
 */
#ifndef KRC_ARCHIVE_READING_UNPROVEN_H
#define KRC_ARCHIVE_READING_UNPROVEN_H

#include "archive/left_out.h"
#include "kafka/logdir/folder.h"

/* Updates `lacks_manifest` and `is_unproven` of the partitions, using the notes that a replay has
 * left in their directories. */
int krc_find_unproven_places(struct krc_log_places *places, krc_error *error) KRC_MUST_USE;

#endif
