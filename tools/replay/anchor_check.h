/*
 * A backup's source gives no item until its last anchor is compared with the log: at the start, and again
 * after a new leader, a reset or a broken connection.  If they differ, the partition is saved anew.
 */
#ifndef KRC_REPLAY_ANCHOR_CHECK_H
#define KRC_REPLAY_ANCHOR_CHECK_H

#include "replay/partition.h"

/* For a backup's writer, which frees them.  Call the second for its source. */
int krc_writer_keep_anchors(struct krc_partition_writer *writer, krc_error *error) KRC_MUST_USE;
void krc_source_check_anchors(struct krc_source *source);

/* The next four calls do nothing for a writer that keeps none.  This one comes with its last commit. */
int krc_writer_load_anchors(struct krc_partition_writer *writer, krc_error *error) KRC_MUST_USE;

/* Keeps those that begin before this offset. */
void krc_writer_cut_anchors(struct krc_partition_writer *writer, int64_t offset);

/* For a commit; valid until the next call. */
const char *krc_writer_print_anchors(struct krc_partition_writer *writer);

/* For a follower, often.  It gets a partition to its next comparison. */
void krc_writer_watch_anchor(struct krc_partition_writer *writer, int64_t now_ms);

/* The rest is for each item, and only for a writer with anchors.  This one: once the item is written. */
void krc_writer_note_anchor(struct krc_partition_writer *writer, const struct krc_item *item);

/* If so, its source only waits until it leaves that log. */
bool krc_writer_has_replaced_log(const struct krc_partition_writer *writer);
int krc_writer_leave_replaced_log(struct krc_partition_writer *writer,
                                  krc_error *error) KRC_MUST_USE;

#endif
