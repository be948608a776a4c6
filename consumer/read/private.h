/*
 * krc_read is a layer over polls, acknowledgements and commits.  It adds no state to their machines.
 *
 * It takes a batch as a poll does, and releases it when all its records are finished.  So each
 * partition has at most one open batch, and everything before that batch is finished.  Finished records
 * are acknowledged only after the application's flush, and commits store only what is acknowledged.
 *
 *     finished.c   which records are finished, and when they are acknowledged and committed
 *     losses.c     turns the events about losses into errors
 *     left_out.c   what a catching up has left out
 *     catch_up.c   whether all partitions have caught up
 *     read.c       the loop
 */
#ifndef KRC_CONSUMER_READ_PRIVATE_H
#define KRC_CONSUMER_READ_PRIVATE_H

#include "consumer/private.h"

/* ---- finished.c ----------------------------------------------------------------------------- */

/* Returns whether a finished record may be committed without any further call of the application. */
static inline bool krc_commits_unasked(const krc *handle)
{
    return krc_commits_at(handle, KRC_AT_TIMER) && handle->reader.flush == NULL &&
           krc_has_offsets(handle) && (handle->has_stored_start || krc_is_in_group(handle));
}

/* These implement struct krc_reader_hooks. */
int krc_acknowledge_finished(krc *handle, enum krc_last_record last, krc_error *error) KRC_MUST_USE;
int krc_check_ack(struct krc_assigned_partition *assigned, int64_t next_offset,
                  krc_error *error) KRC_MUST_USE;
void krc_acknowledge_after_commits(krc *handle);
void krc_give_up_before_seek(struct krc_assigned_partition *assigned);

/* Drops the partition's open batch, without finishing any more of it.  Its records stay valid. */
void krc_drop_open_batch(struct krc_assigned_partition *assigned);

/* Acknowledges what is finished of the revoked partitions, and drops their batches. */
int krc_give_up_revoked(krc *handle, krc_error *error) KRC_MUST_USE;

/*
 * Releases the batches that are finished or dropped.  Sets `*open` to a batch that has more records
 * and is not paused, or to NULL.  The application must not hold a record.
 */
int krc_sort_out_batches(krc *handle, krc_batch **open, krc_error *error) KRC_MUST_USE;

/* Commits the finished records, and waits for the result. */
int krc_commit_finished(krc *handle, krc_error *error) KRC_MUST_USE;

/* ---- losses.c ------------------------------------------------------------------------------- */

void krc_queue_loss(krc *handle, const struct krc_event *loss);

/* Queues an error behind the pending losses. */
void krc_queue_failure(krc *handle, const krc_error *failure);

/* Returns whether krc_take_loss has something to return. */
bool krc_has_loss(krc *handle);

/* Returns the oldest pending loss or error.  If commits are automatic, it commits past a loss. */
int krc_take_loss(krc *handle, krc_error *error) KRC_MUST_USE;

/* Marks the pending losses, because most of them will recur after the rollback. */
void krc_doubt_losses(krc *handle);
void krc_free_losses(krc *handle);

/* ---- left_out.c ----------------------------------------------------------------------------- */

/* Call it when all partitions have caught up, until it returns true.  krc_take_verdict follows. */
bool krc_judge_catching_up(krc *handle);

/* Reopens the partitions that a broker has refused, because the permission may be back. */
int krc_retry_refused(krc *handle, krc_error *error) KRC_MUST_USE;

/* Returns whether such a partition has failed as before.  The verdict then stands for that error. */
bool krc_is_refused_again(const krc *handle, const krc_error *failure);

/* ---- catch_up.c ----------------------------------------------------------------------------- */

/* Begins to catch up with the current ends, or ends that. */
int krc_begin_catching_up(krc *handle, krc_error *error) KRC_MUST_USE;
void krc_end_catching_up(krc *handle);

/* Returns true once all partitions have caught up or the brokers have timed out.
 * `next` is the batch with the next record, or NULL if no record is ready.  In that case, call it again
 * by handle->reader.catching_up.deadline_ms. */
bool krc_has_caught_up(krc *handle, const krc_batch *next);

#endif
