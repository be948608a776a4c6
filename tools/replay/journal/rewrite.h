/*
 * Writes the missing files of a bucket's commit again, before their partition goes on.  Each keeps its
 * name and its offsets, so neither the commit's position nor its other files change.
 */
#ifndef KRC_REPLAY_JOURNAL_REWRITE_H
#define KRC_REPLAY_JOURNAL_REWRITE_H

#include "replay/partition.h"

/* Starts a rewrite, which borrows the writer's source and its open sink.  `start` is the commit's
 * position.  Returns 0 if no file is missing. */
int krc_rewrite_begin(struct krc_partition_writer *writer, const struct krc_start *start,
                      krc_error *error) KRC_MUST_USE;

/* Reads and rewrites one item, which is never the END.  Returns 1 once the repaired commit is
 * published, and the writer then starts over. */
int krc_rewrite_next(struct krc_partition_writer *writer, struct krc_buffer *scratch,
                     struct krc_item *item, krc_error *error) KRC_MUST_USE;

/* Ends the rewrite.  It is safe to call if no rewrite has begun. */
void krc_rewrite_end(struct krc_partition_writer *writer);

#endif
