/*
 * The functions that the files of the consumer share.  consumer/handle.h has their types.
 *
 * A file calls only files that are listed above it:
 *
 *     events.c, batches.c            what the application is handed
 *     offset_store.c                 whose offsets are in the store
 *     assignments.c                  the list of assigned partitions
 *     commit_holds.c, committable.c  what holds commits back; what a commit stores
 *     commit_group.c, commit_store.c commits that are in progress
 *     commit_mirror.c, attach.c      a store in the application's database, and its copy in the group
 *     partition.c                    an assigned partition is opened, read, ended
 *     commit_seeks.c                 a commit first looks up where seeks have led
 *     commit.c, commit_async.c       krc_commit; krc_commit_async
 *     commit_timer.c                 enable.auto.commit
 *     commit_staged.c                timed commits of offsets that the application names
 *     ack.c, rollback.c, seek.c      krc_ack; krc_rollback; krc_seek and krc_pause
 *     workers.c                      krc_done and krc_retry, from any thread
 *     rebalance.c, group_leave.c     how a member gets partitions, and gives them up
 *     group_member.c, group_alone.c  a member with a coordinator; a member without one
 *     group_calls.c                  krc_join, and the other calls of a member
 *     subscription.c                 partitions that metadata shows
 *     poll.c, krc.c, embedded.c      the calls of the application
 *     between_polls.c                what the heartbeat thread does between polls
 *
 * The rules about unfinished work are all in offsets/work.h, to which these files pass events.
 * The handle owns their state; topics and connections belong to the client (consumer/driver/).
 */
#ifndef KRC_CONSUMER_PRIVATE_H
#define KRC_CONSUMER_PRIVATE_H

#include "consumer/handle.h"

/* ---- events.c ------------------------------------------------------------------------------- */

enum { KRC_EVENTS_KEPT = 1024, KRC_EVENTS_PER_PARTITION = 4 };

void krc_push_event(krc *handle, const struct krc_event *event);

/* Reports a note about a topic ("": no topic), to the configured callback or else as an event. */
krc_noted_fn krc_note_kind;
/* Like krc_note_kind, with the kind KRC_KIND_OTHER. */
void krc_note_topic(void *handle, const char *topic, const char *text);

/* Counts a poll's error in the metrics, and logs it. */
void krc_count_error(krc *handle, const krc_error *error);

/* Warns, once, that a recreated topic cannot be detected because there are no topic ids. */
void krc_note_unprotected(krc *handle, const struct krc_topic_partition *place);

/* ---- batches.c ------------------------------------------------------------------------------ */

/* Returns a batch to fill, reusing a released batch if possible; NULL: out of memory. */
struct krc_batch *krc_batch_new(krc *handle);
void krc_batch_recycle(struct krc_batch *batch);

/* Gives the batch to the application, which owns it until krc_release. */
void krc_batch_hand_out(struct krc_batch *batch);

/* Returns whether a callback has seeked or unassigned the partition since the batch was read. */
bool krc_batch_is_stale(const struct krc_batch *batch);

/* Drops the batch's reference to the response that holds its records. */
void krc_batch_drop_memory(struct krc_batch *batch);

/* Releases a batch.  Unlike krc_release, it also accepts a batch that a worker has returned. */
void krc_batch_release(struct krc_batch *batch);

/* Applies the calls of krc_done and krc_retry so far. */
void krc_batches_take_back(krc *handle);

/* Returns whether a krc_retry is waiting to be applied. */
static inline bool krc_is_retry_due(const krc *handle)
{
    return atomic_load(&handle->retries_due) > 0;
}

/* ---- batch_records.c ------------------------------------------------------------------------ */

krc_count_fn krc_count_records; /* counts the records in an offset range of a krc_batch */

/* ---- offset_store.c ------------------------------------------------------------------------- */

int krc_open_offset_store(krc *handle, krc_error *error) KRC_MUST_USE;

/* Tells the application if opening the store has upgraded it. */
void krc_note_upgrade(krc *handle);

/* Returns KRC_E_STATE if the offset store belongs to a replay, whose offsets nobody else may
 * change. */
int krc_refuse_sink(const krc *handle, krc_error *error) KRC_MUST_USE;

/* Returns KRC_E_MISMATCH if the store's offsets belong to another cluster.  It does nothing until
 * the cluster's id is known. */
int krc_check_store(krc *handle, krc_error *error) KRC_MUST_USE;

/* Schedules another attempt, with a backoff, after the store could not be read. */
void krc_retry_store_later(krc *handle);

/* Describes the cluster or the log directories that the consumer reads. */
struct krc_cluster_here krc_handle_here(const krc *handle);

/* ---- assignments.c -------------------------------------------------------------------------- */

struct krc_assigned_partition *krc_find_assigned(const krc *handle, const char *topic,
                                                 int32_t partition);

/*
 * Adds an assigned partition, either of `topic` in a cluster, whose metadata need not be known yet,
 * or of `log` in a log directory.
 */
int krc_add_assigned(krc *handle, struct krc_topic *topic, const struct krc_log_place *log,
                     int32_t partition, int64_t start, int64_t until,
                     struct krc_assigned_partition **out, krc_error *error) KRC_MUST_USE;

/* Removes the partition from all lists, and frees it.  No commit may be in progress. */
void krc_drop_assigned(struct krc_assigned_partition *assigned);
void krc_free_assigned(krc *handle); /* frees all assigned partitions */

/* Returns KRC_E_STATE if the consumer is a group member, because then only the group assigns
 * partitions. */
int krc_refuse_member(const krc *handle, const char *topic, krc_error *error) KRC_MUST_USE;

/* Returns the membership, or NULL if the consumer is not joining or in a coordinator's group. */
static inline struct krc_membership *krc_member_of(const krc *handle)
{
    bool has_one = handle->client != NULL && handle->joining != KRC_NOT_JOINED;
    return has_one ? handle->client->cluster.member : NULL;
}

static inline bool krc_is_giving_up(const krc *handle)
{
    return handle->joining == KRC_UNSUBSCRIBING || handle->joining == KRC_REJOINING;
}

/*
 * Returns whether the consumer has an offset store or a group, which KRC_STORED and commits need.
 */
static inline bool krc_has_offsets(const krc *handle)
{
    return handle->store != NULL || (handle->client != NULL && handle->config->group_id[0] != '\0');
}

/* Whether there is metadata that a poll still has to compare with the assignments. */
static inline bool krc_has_new_metadata(const krc *handle)
{
    return handle->client->cluster.metadata.generation != handle->seen_generation;
}

/* Wakes the application's loop for an embedded consumer, because there may be more to read. */
void krc_wake_embedded(krc *handle);

/* Marks a partition that was read or acknowledged, so that the next commit considers it. */
void krc_assigned_changed(struct krc_assigned_partition *assigned);

/* ---- commit_holds.c ------------------------------------------------------------------------- */

/* These functions report at once that an unfinished batch holds commits back.  The first is called
 * when the application asks for a commit, and the second when it finishes a later batch. */
void krc_note_mistake(struct krc_assigned_partition *assigned);
void krc_note_released(struct krc_assigned_partition *assigned);

/* Reports partitions whose commits have been held back for too long.  Returns true if other
 * partitions may have to be reported later. */
bool krc_watch_holds(krc *handle, int64_t now_ms);

/* ---- committable.c -------------------------------------------------------------------------- */

struct krc_choice krc_committable(const struct krc_assigned_partition *assigned,
                                  enum krc_commit_scope scope);

/*
 * Sets `committing` to krc_committable's result for each partition in handle->changed.  Returns how
 * many partitions have an offset to commit.
 */
size_t krc_choose_commits(krc *handle, enum krc_commit_scope scope);

/* Returns the position that an offset store gets for `committing`. */
struct krc_commit_position
krc_assigned_commit_position(const struct krc_assigned_partition *assigned);
bool krc_assigned_settled(const struct krc_assigned_partition *assigned);

/*
 * Identifies a partition's state when a commit began.  If the position has jumped or the history
 * has changed since, the commit's result is partly or wholly ignored.
 */
struct krc_commit_stamp {
    uint64_t opening;
    uint32_t seek_generation;
    int32_t history;
    bool is_named;
};
struct krc_commit_stamp krc_assigned_stamp(const struct krc_assigned_partition *assigned,
                                           enum krc_commit_scope scope);
int krc_assigned_committed(struct krc_assigned_partition *assigned, struct krc_commit_stamp stamp,
                           int64_t offset, krc_error *error) KRC_MUST_USE;

static inline bool krc_is_committing(const krc *handle)
{
    return handle->group_job != NULL || handle->store_jobs != NULL ||
           (handle->commit_queue != NULL && handle->commit_queue->awaits_seeks);
}

/* ---- commit_group.c: commits to a group of the cluster -------------------------------------- */

/* Returns whether offsets go to group.id in the cluster, directly or as a copy of the store. */
bool krc_commits_to_group(const krc *handle);

/* Begins to commit to the group: the offset store's offsets if there is a store, otherwise the
 * acknowledged offsets.  Returns KRC_E_BUSY if a commit is in progress.  It may also return
 * KRC_E_FENCED. */
int krc_group_job_begin(krc *handle, enum krc_commit_scope scope, krc_committed_fn *done, void *arg,
                        krc_error *error) KRC_MUST_USE;

/* Begins to commit the given offsets, except negative ones.  No commit may be in progress. */
int krc_group_job_send(krc *handle, const struct krc_commit_entry *entries, size_t count,
                       krc_committed_fn *done, void *arg, krc_error *error) KRC_MUST_USE;

int krc_group_job_wait(krc *handle, krc_error *error) KRC_MUST_USE;

/* Copies the store's offsets to the group, after the commit in progress if there is one. */
void krc_mirror_to_group(krc *handle);

/* Whether the group has refused an offset because the topic is deleted, and the topic is still gone. */
bool krc_assigned_is_deleted(const struct krc_assigned_partition *assigned);

/* ---- commit_mirror.c ------------------------------------------------------------------------ */

/* Creates handle->mirror, which copies offsets from an attached database to the group. */
int krc_mirror_open(krc *handle, krc_error *error) KRC_MUST_USE;

/* ---- commit_store.c: commits to the offset store in the background -------------------------- */

int krc_store_job_begin(krc *handle, enum krc_commit_scope scope, krc_committed_fn *done, void *arg,
                        krc_error *error) KRC_MUST_USE;

static inline void krc_store_jobs_wait(krc *handle)
{
    if (handle->store_jobs != NULL)
        handle->store_job_ops->wait(handle);
}

/* ---- partition.c ---------------------------------------------------------------------------- */

/* Loads the partition's offset and history from the store. */
int krc_assigned_load(struct krc_assigned_partition *assigned, krc_error *error) KRC_MUST_USE;

/* Opens the partition's source at `start`.  Call it after krc_assigned_load. */
int krc_assigned_open_at(struct krc_assigned_partition *assigned, int64_t start,
                         krc_error *error) KRC_MUST_USE;

/* Loads and opens a WAITING partition, which in a cluster must be in the metadata.  After an error,
 * the partition is DONE.  After an interruption or a temporary failure of the store, it is still
 * WAITING. */
int krc_assigned_open_or_end(struct krc_assigned_partition *assigned,
                             krc_error *error) KRC_MUST_USE;

/* Reopens a partition that is DONE, at its `start`. */
int krc_assigned_reopen(struct krc_assigned_partition *assigned, krc_error *error) KRC_MUST_USE;

/*
 * Reads the partition's next batch.  Returns KRC_ITEM_RECORDS if `batch` was filled; otherwise
 * KRC_ITEM_WAIT, KRC_ITEM_END or an error.
 */
int krc_assigned_next(struct krc_assigned_partition *assigned, struct krc_batch *batch,
                      krc_error *error) KRC_MUST_USE;

void krc_assigned_pause(struct krc_assigned_partition *assigned, bool paused);

/* Returns the offset that `until` has turned out to be; KRC_NO_END: it is not known yet. */
int64_t krc_assigned_known_end(const struct krc_assigned_partition *assigned);

/* Restores the result of krc_assigned_known_end in an open partition that was rewound. */
void krc_assigned_keep_end(struct krc_assigned_partition *assigned, int64_t end);

/* Closes the partition's source, at its end or after an error.  krc_position still works. */
void krc_assigned_end(struct krc_assigned_partition *assigned);

/* Unassigns the partition. */
void krc_assigned_remove(struct krc_assigned_partition *assigned);

/* ---- commit_seeks.c ------------------------------------------------------------------------- */

/* Looks up the target offsets of seeks that no poll has resolved yet.  Returns 1 if all are known,
 * and 0 if a lookup is still in progress. */
int krc_locate_seeks(krc *handle, krc_error *error) KRC_MUST_USE;
int krc_await_seeks(krc *handle, krc_error *error) KRC_MUST_USE;

/* ---- commit.c, commit_timer.c --------------------------------------------------------------- */

/* Waits for background and queued commits.  Their results go to their callbacks. */
int krc_await_commits(krc *handle, krc_error *error) KRC_MUST_USE;

/* With commit.to.group, copies the store's offsets to the group.  It does not wait for the response
 * inside the application's database transaction. */
void krc_copy_to_group(krc *handle);

/* These do the work of krc_commit and krc_commit_async. */
int krc_commit_now(krc *handle, enum krc_commit_scope scope, krc_error *error) KRC_MUST_USE;
int krc_commit_begin(krc *handle, enum krc_commit_scope scope, krc_committed_fn *done, void *arg,
                     krc_error *error) KRC_MUST_USE;

/* Starts the timer with which polls commit under enable.auto.commit, and check whether commits are
 * held back. */
void krc_commit_timer_start(krc *handle);

/* Between polls: begins a timed commit that is due.  It calls no callback of the application. */
void krc_commit_timer_catch_up(krc *handle);

/* Warns, once, if enable.auto.commit has had nothing to commit because nothing was finished. */
void krc_note_unfinished(krc *handle);

/* ---- ack.c, rollback.c, seek.c -------------------------------------------------------------- */

/* Calls krc_origin_locate with the present position. */
void krc_assigned_locate_origin(struct krc_assigned_partition *assigned);

/* Ends the partition, and forgets what it has loaded from the store, which may be rolled back. */
void krc_assigned_forget(struct krc_assigned_partition *assigned);

/* Records that the application has finished records of the partition. */
void krc_assigned_progressed(struct krc_assigned_partition *assigned);

/* Moves the position.  The caller must first record the seek or retry in assigned->work. */
int krc_assigned_jump(struct krc_assigned_partition *assigned, int64_t offset,
                      krc_error *error) KRC_MUST_USE;

/* ---- rebalance.c ---------------------------------------------------------------------------- */

/* Raises the event ASSIGNED, REVOKED or FENCED of a partition; with rebalance.sets, adds it to a set. */
int krc_report_moved(krc *handle, enum krc_event_type type, const char *topic, int32_t partition,
                     krc_error *error) KRC_MUST_USE;

/* Raises the event for the set that krc_report_moved has collected.  False: nothing was raised. */
bool krc_report_set(krc *handle, enum krc_event_type type, bool even_if_empty);

/* Assigns a partition at its committed offset, and reports the assignment. */
int krc_accept_assigned(krc *handle, struct krc_topic *topic, const struct krc_log_place *log,
                        int32_t partition, bool is_new, krc_error *error) KRC_MUST_USE;

/* Takes the next step of a revocation.  Returns 1 once the partition may be removed. */
int krc_revoke_assigned(struct krc_assigned_partition *assigned, krc_error *error) KRC_MUST_USE;

/* Calls krc_revoke_assigned for all partitions, and removes each partition that is ready. */
int krc_revoke_all(krc *handle, krc_error *error) KRC_MUST_USE;

/* Commits the offsets of all revoked partitions together. */
void krc_commit_revoked(krc *handle);

/* ---- group_leave.c -------------------------------------------------------------------------- */

/* Unassigns the partition, and releases it to the group. */
void krc_release_owned(krc *handle, struct krc_owned_partition *owned);

/* Unassigns all partitions, and tells the coordinator that the member leaves. */
void krc_quit_group(krc *handle);

/* Advances krc_leave_async.  Each poll calls it while handle->leaving is set. */
void krc_advance_leaving(krc *handle);

/* The `close` and `lingers` operations of a group's krc_assigner. */
void krc_leave_on_close(krc *handle);
bool krc_is_still_leaving(const krc *handle);

/* ---- group_member.c, group_alone.c ---------------------------------------------------------- */

int krc_begin_membership(krc *handle, const char *const *topics, size_t count,
                         krc_error *error) KRC_MUST_USE;
int krc_begin_alone(krc *handle, const char *const *topics, size_t count,
                    krc_error *error) KRC_MUST_USE;

/* ---- list_offsets.c ------------------------------------------------------------------------- */

/* As krc_source_partition, but by name; false: the source has no such partition. */
bool krc_source_find(const krc *handle, const char *topic, int32_t number,
                     struct krc_partition *partition);

/* Loads the partition's topic if necessary.  KRC_E_NOT_FOUND: there is no such partition. */
int krc_await_partition(krc *handle, const char *topic, int32_t partition,
                        krc_error *error) KRC_MUST_USE;

/* ---- poll.c and krc.c ----------------------------------------------------------------------- */

/* Takes batches back from workers, and ends or begins commits. */
void krc_advance_commits(krc *handle);

/* Advances the group and subscriptions, and opens the partitions that new metadata shows. */
int krc_follow_metadata(krc *handle, krc_error *error) KRC_MUST_USE;

/* Gets the next batch.  Returns 1, 0 if no batch is ready, or the error of a partition. */
int krc_next_batch(krc *handle, krc_batch **batch, krc_error *error) KRC_MUST_USE;

/* krc_open for the tools.  They use the client directly, so this ignores work.between.polls. */
int krc_open_for_tool(krc **handle, const krc_config *config, krc_error *error) KRC_MUST_USE;

/*
 * Opens a consumer.  `loop` and `iterate` (consumer/driver/loop.h) are NULL unless it is embedded.
 */
int krc_open_handle(krc **handle, const krc_config *config, struct uv_loop_s *loop,
                    bool (*iterate)(void *handle), krc_error *error) KRC_MUST_USE;

#endif
