/*
 * Checks that a log is still the log that was saved.  A backup reads no records until the last
 * saved batch (its *anchor*) is compared with the log: at the start, and again after a new leader,
 * a reset or a broken connection.  If they differ, the partition is saved anew.
 */
#ifndef KRC_REPLAY_ANCHOR_CHECK_H
#define KRC_REPLAY_ANCHOR_CHECK_H

#include "replay/partition.h"

/*
 * These enable anchors: the first for a backup's writer, which frees them, and the second for that
 * writer's source.
 */
int krc_writer_keep_anchors(struct krc_partition_writer *writer, krc_error *error) KRC_MUST_USE;
void krc_source_check_anchors(struct krc_source *source);

/* The functions of a backup's taker, which waits until the log is known to be the saved one. */
KRC_MUST_USE krc_show_fn krc_show_anchored;
KRC_MUST_USE krc_take_fn krc_take_anchored;

/*
 * Loads the anchors, along with the writer's last commit.  This and the next three functions do
 * nothing for a writer without anchors.
 */
int krc_writer_load_anchors(struct krc_partition_writer *writer, krc_error *error) KRC_MUST_USE;

/* Keeps only the anchors that begin before this offset. */
void krc_writer_cut_anchors(struct krc_partition_writer *writer, int64_t offset);

/* Returns the anchors as text for a commit.  The text is valid until the next call. */
const char *krc_writer_print_anchors(struct krc_partition_writer *writer);

/* In a backup with --follow, drives the next comparison of the last saved batch with the log.  Call
 * it often. */
void krc_writer_watch_anchor(struct krc_partition_writer *writer, int64_t now_ms);

/*
 * Updates the anchors once an item is written.  This and the following functions are called for
 * each item, and only for a writer with anchors.
 */
void krc_writer_note_anchor(struct krc_partition_writer *writer, const struct krc_item *item);

/*
 * Whether the writer's log was replaced.  If so, its source waits until the writer leaves the log.
 */
bool krc_writer_has_replaced_log(const struct krc_partition_writer *writer);
int krc_writer_leave_replaced_log(struct krc_partition_writer *writer,
                                  krc_error *error) KRC_MUST_USE;

#endif
