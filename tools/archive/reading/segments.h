/*
 * An archive's segments as a log for the cursors of kafka/logdir/.
 */
#ifndef KRC_ARCHIVE_READING_SEGMENTS_H
#define KRC_ARCHIVE_READING_SEGMENTS_H

#include "archive/reading/batches.h"

/* Opens the log, and takes ownership of the list of extents.  After an error, `*log` is NULL. */
int krc_segment_log_open(struct krc_log **log, const struct krc_batches_plan *plan,
                         krc_error *error) KRC_MUST_USE;

/* Extends the log by the transaction markers that follow the committed bytes of its last file. */
int krc_segment_log_add_end_markers(struct krc_log *log, krc_error *error) KRC_MUST_USE;

/*
 * Loads the complete control batches that follow a segment's committed bytes
 * (replay/end_markers.c).
 */
int krc_load_end_markers(const struct krc_manifest_file *file, struct krc_buffer *markers,
                         krc_error *error) KRC_MUST_USE;

#endif
