/*
 * The functions that the files of the consumer share.  consumer/handle.h has their types.
 *
 * A file calls only files that are listed above it:
 *
 *     events.c, batches.c            what the application is handed
 *     offset_store.c                 whose offsets are in the store
 *     assignments.c                  the list of assigned partitions
 *     recreation.c                   a recreated topic that no position reveals
 *     late_start.c                   where a partition starts, and which positions krc has chosen
 *     partition.c                    an assigned partition is opened, read, ended
 *     merge.c                        stored batches are merged into one
 *     commit/                        all commits; commit/commits.h is their interface
 *     attach.c                       a store in the application's database
 *     ack.c, rollback.c, seek.c      krc_ack; krc_rollback; krc_seek and krc_pause
 *     workers.c                      krc_done and krc_retry, from any thread
 *     run_end.c, doubted_topics.c    whether a run has ended, and what it has left out
 *     group/                         joining, rebalances and leaving
 *     subscription.c                 partitions that metadata shows
 *     poll.c, krc.c, embedded.c      the calls of the application
 *     read/                          krc_read, on top of polls, acknowledgements and commits
 *     between_polls.c                what the heartbeat thread does between polls
 *
 * The rules about unfinished work are all in offsets/work.h, to which these files pass events.
 * The handle owns their state; topics and connections belong to the client (consumer/driver/).
 */
#ifndef KRC_CONSUMER_PRIVATE_H
#define KRC_CONSUMER_PRIVATE_H

#include "consumer/commit/commits.h"
#include "consumer/handle.h"

/* ---- events.c ------------------------------------------------------------------------------- */

enum { KRC_EVENTS_KEPT = 1024, KRC_EVENTS_PER_PARTITION = 4 };

/* Returns whether an event means that records are missing or wrong. */
bool krc_is_loss(const struct krc_event *event);

void krc_push_event(krc *handle, const struct krc_event *event);

/* Returns the i-th of the events that the application has not read. */
static inline const struct krc_event *krc_unread_event(const krc *handle, size_t i)
{
    return &handle->events[(handle->event_first + i) % handle->event_capacity];
}

static inline void krc_drop_events(krc *handle)
{
    handle->event_first = handle->event_count = handle->events_dropped = 0;
    handle->minor_events = handle->events_told = 0;
}

/* Describes a loss as an error, and returns KRC_E_LOST. */
int krc_fail_lost(const struct krc_event *loss, krc_error *error);

/* Returns the oldest of the untaken losses, which must exist.  Its event can still be read. */
const struct krc_event *krc_take_ignored_loss(krc *handle);

/* Writes an event to standard error. */
void krc_print_event(const struct krc_event *event);

/*
 * Makes sure that somebody knows of all losses and slips so far, and lets commits pass the losses.
 * Without a log callback, it prints those that the application has not read.
 */
void krc_tell_urgent(krc *handle);

/* A poll calls this before it returns, because the application may now read its events. */
static inline void krc_offer_urgent(krc *handle)
{
    if (handle->urgency == KRC_URGENT_RAISED)
        handle->urgency = KRC_URGENT_OFFERED;
    handle->untaken.due = handle->untaken.count;
}

/* Warns of a slip, unless it was reported before, or the application commits manually. */
void krc_note_slip(krc *handle, enum krc_slip slip, const char *format, ...) KRC_PRINTF(3, 4);

/* Reports a note about a topic ("": no topic), to the configured callback or else as an event. */
krc_noted_fn krc_note_kind;

/* Counts a poll's error in the metrics, and logs it, unless it only repeats events or errors. */
void krc_count_error(krc *handle, const krc_error *error);

/* Warns of properties that have an effect with krc_read, but not with polls. */
void krc_note_unused_by_polls(krc *handle);

/* Warns, once, that a recreated topic cannot be detected because there are no topic ids. */
void krc_note_unprotected(krc *handle, const struct krc_topic_partition *place);

/* ---- batches.c ------------------------------------------------------------------------------ */

/* Returns a batch to fill, reusing a released batch if possible; NULL: out of memory. */
struct krc_batch *krc_batch_new(krc *handle);
void krc_batch_recycle(struct krc_batch *batch);

/* Gives the batch to the application, which owns it until krc_release. */
void krc_batch_hand_out(struct krc_batch *batch);

/* Returns whether a callback has seeked or unassigned the partition since the batch was read. */
static inline bool krc_batch_is_stale(const struct krc_batch *batch)
{
    return batch->assigned == NULL || batch->seeks != batch->assigned->seeks;
}

/* Returns the offset of the record that krc_next would return, or else the batch's end. */
int64_t krc_batch_next_offset(const struct krc_batch *batch);

/* Returns the offset at which the application continues.  The position is beyond it while krc_read
 * holds records of the partition. */
static inline int64_t krc_next_to_deliver(const struct krc_assigned_partition *assigned)
{
    const struct krc_batch *batch = assigned->reading.batch;
    return batch != NULL ? krc_batch_next_offset(batch) : assigned->tracker.offsets.position;
}

/* Drops the response that holds the batch's records, or their copies if it is merged. */
void krc_batch_drop_memory(struct krc_batch *batch);

/* Makes the partition forget a batch, as a release does, but keeps its records valid. */
void krc_batch_detach(struct krc_batch *batch);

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
int krc_refuse_sink(struct krc_store *store, const char *path, krc_error *error) KRC_MUST_USE;

/* Returns KRC_E_MISMATCH if the store's offsets belong to another cluster.  It does nothing until
 * the cluster's id is known. */
int krc_check_store(krc *handle, krc_error *error) KRC_MUST_USE;

/* Call it for a partition without a stored offset.  Returns KRC_E_MISMATCH if its offset was stored
 * without a group.id, because the consumer would then repeat or skip records. */
int krc_refuse_renamed_group(krc *handle, const struct krc_topic_partition *place,
                             krc_error *error) KRC_MUST_USE;

/* Schedules another attempt, with a backoff, after the store could not be read. */
void krc_retry_store_later(krc *handle);

static inline void krc_judge_rollbacks(krc *handle)
{
    if (handle->rollbacks.judge != NULL)
        handle->rollbacks.judge(handle);
}

/* Describes the cluster or the log directories that the consumer reads. */
struct krc_cluster_here krc_handle_here(const krc *handle);

/* ---- assignments.c -------------------------------------------------------------------------- */

struct krc_assigned_partition *krc_find_assigned(const krc *handle, const char *topic,
                                                 int32_t partition);

/* A run that has an end stays in its cluster.  Call it for each end that the application gives. */
void krc_note_end(krc *handle, int64_t until);

/*
 * Adds an assigned partition, either of `topic` in a cluster, whose metadata need not be known yet,
 * or of `log` in a log directory.
 */
int krc_add_assigned(krc *handle, struct krc_topic *topic, const struct krc_log_place *log,
                     int32_t partition, int64_t start, int64_t until,
                     struct krc_assigned_partition **out, krc_error *error) KRC_MUST_USE;

/* Closes the source that a rollback has left open, if there is one. */
void krc_assigned_end_suspension(struct krc_assigned_partition *assigned);

/* Removes the partition from all lists, and frees it.  No commit may be in progress. */
void krc_drop_assigned(struct krc_assigned_partition *assigned);
void krc_free_assigned(krc *handle); /* frees all assigned partitions */

/* Returns KRC_E_STATE if the consumer is a group member, because then only the group assigns
 * partitions. */
int krc_refuse_member(const krc *handle, const char *topic, krc_error *error) KRC_MUST_USE;

/* Returns KRC_E_INVALID if `until` is neither an offset, nor a time, nor a constant for an end. */
int krc_check_until(const char *topic, int64_t until, krc_error *error) KRC_MUST_USE;

/* Returns the membership, or NULL if the consumer is not joining or in a coordinator's group. */
static inline struct krc_membership *krc_member_of(const krc *handle)
{
    bool has_one = handle->client != NULL && handle->joining != KRC_NOT_JOINED;
    return has_one ? handle->client->cluster.member : NULL;
}

/* Like krc_is_member, but it links no code of groups. */
static inline bool krc_is_in_group(const krc *handle)
{
    return handle->joining != KRC_NOT_JOINED && handle->joining != KRC_LEFT;
}

/* Returns how long a member with a coordinator may stay away from polls. */
static inline int64_t krc_allowed_pause_ms(const krc *handle)
{
    const krc_config *config = handle->config;
    return handle->client->keeper != NULL
               ? config->max_poll_interval_ms
               : krc_sooner(config->max_poll_interval_ms, config->session_timeout_ms);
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

/* Returns whether auto.offset.reset may choose another start in the next run. */
static inline bool krc_has_moving_start(const krc_config *config)
{
    return config->reset_policy == KRC_RESET_LATEST ||
           config->reset_policy == KRC_RESET_BY_DURATION;
}

/* Lets krc_read acknowledge its finished records before a commit. */
static inline int krc_reader_acknowledge(krc *handle, enum krc_last_record last, krc_error *error)
{
    const struct krc_reader_hooks *hooks = handle->reader.hooks;
    return hooks != NULL ? hooks->acknowledge(handle, last, error) : KRC_OK;
}

/* Whether there is metadata that a poll still has to compare with the assignments. */
static inline bool krc_has_new_metadata(const krc *handle)
{
    return handle->client->cluster.metadata.generation != handle->seen_generation;
}

static inline bool krc_is_stopped(const krc *handle)
{
    return atomic_load_explicit(&handle->is_stopped, memory_order_relaxed);
}

/* Call it when a partition begins or ends, so that the run's next end is judged afresh. */
static inline void krc_run_continues(krc *handle)
{
    handle->end.step = KRC_RUN_READS;
    handle->end.has_given_up = false;
    handle->reported_end &= krc_is_stopped(handle);
}

/* Wakes the application's loop for an embedded consumer, because there may be more to read. */
void krc_wake_embedded(krc *handle);

/* Marks a partition that was read or acknowledged, so that the next commit considers it. */
void krc_assigned_changed(struct krc_assigned_partition *assigned);

/* ---- recreation.c --------------------------------------------------------------------------- */

/* Call it when a cluster's partition begins.  It reports a loss if a member's topic was recreated. */
void krc_judge_earlier_topic(const struct krc_assigned_partition *assigned);

/* Reports a loss if a cluster's partition waits because its topic was recreated without it. */
void krc_judge_recreation(const struct krc_assigned_partition *assigned);

/* ---- late_start.c --------------------------------------------------------------------------- */

/* Sets `is_new` and `is_added` if the metadata or the offset store shows that the partition was added.
 * Call it before the partition is opened. */
int krc_judge_addition(struct krc_assigned_partition *assigned, krc_error *error) KRC_MUST_USE;

/* Remembers the partition's current position as one that krc has chosen, and must store. */
void krc_keep_position(struct krc_assigned_partition *assigned);

/*
 * Until it has set `has_begun`, call it before and after the partition is read; `read` is the type of the
 * item, or KRC_ITEM_WAIT.  Returns false while the partition must wait for its start to be stored.
 */
bool krc_judge_beginning(struct krc_assigned_partition *assigned, int read);

/* Call the first for each assignment, and the second in each poll.  They warn if KRC_LATEST is looked
 * up so late that it may skip records that the application expects. */
void krc_time_assignment(krc *handle, int64_t start);
void krc_judge_first_poll(krc *handle);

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

/* Reads the next stored batch if `taker` takes it, and records it as the part after
 * `last`.  The item's records are valid until the partition is read again. */
bool krc_assigned_next_part(struct krc_assigned_partition *assigned, struct krc_taker *taker,
                            struct krc_item *item, struct krc_delivery *last);

void krc_assigned_pause(struct krc_assigned_partition *assigned, bool paused);

/* Returns the offset that `until` has turned out to be; KRC_NO_END: it is not known yet. */
int64_t krc_assigned_known_end(const struct krc_assigned_partition *assigned);

/* Restores the result of krc_assigned_known_end in an open partition that was rewound. */
void krc_assigned_keep_end(struct krc_assigned_partition *assigned, int64_t end);

/* Closes the partition's source, at its end or after an error.  krc_position still works. */
void krc_assigned_end(struct krc_assigned_partition *assigned);

/* Like krc_assigned_end, after the error `rc`. */
static inline void krc_assigned_fail(struct krc_assigned_partition *assigned, int rc)
{
    krc_assigned_end(assigned);
    assigned->failure = rc < 0 ? rc : KRC_OK;
}

/* Unassigns the partition. */
void krc_assigned_remove(struct krc_assigned_partition *assigned);

/* ---- ack.c, rollback.c, seek.c -------------------------------------------------------------- */

/* Calls krc_origin_locate with the present position. */
void krc_assigned_locate_origin(struct krc_assigned_partition *assigned);

/* Records in the origin what was read and finished since it.  Call it before a seek or a rollback. */
void krc_assigned_sum_up(struct krc_assigned_partition *assigned);

/* Ends the partition, and forgets what it has loaded from the store, which may be rolled back. */
void krc_assigned_forget(struct krc_assigned_partition *assigned);

/* Records that the application has finished records of the partition. */
void krc_assigned_progressed(struct krc_assigned_partition *assigned);

/* Moves the position.  The caller must first record the seek or retry in assigned->work. */
int krc_assigned_jump(struct krc_assigned_partition *assigned, int64_t offset,
                      krc_error *error) KRC_MUST_USE;

/* Like krc_assigned_jump, to an offset that was read.  The end and the leader epochs stay. */
int krc_assigned_go_back(struct krc_assigned_partition *assigned, int64_t offset,
                         krc_error *error) KRC_MUST_USE;

/* Reopens a partition that has ended, at its position, and with an end that is looked up again. */
int krc_assigned_continue(struct krc_assigned_partition *assigned, krc_error *error) KRC_MUST_USE;

/* ---- run_end.c ------------------------------------------------------------------------------ */

/* Returns whether a run that stops at `until` should end by now, even without its topics. */
bool krc_end_has_come(const krc *handle, int64_t until);

/* Returns whether the partition is unfinished, and the cluster says that it does not exist. */
bool krc_assigned_is_absent(const struct krc_assigned_partition *assigned);

/* Returns whether there is nothing more to read, apart from absent partitions. */
bool krc_is_at_end(const krc *handle);

/* Reports a cause of missing records that concerns no single topic. */
void krc_leave_out(krc *handle, const char *text);

/* Call it at the end of a run until it returns true, and then call krc_take_verdict. */
bool krc_judge_run(krc *handle);
int krc_take_verdict(krc *handle, krc_error *error) KRC_MUST_USE;

/* Does both for a poll, and makes the last automatic commit in between.  For krc_read, it only judges. */
int krc_follow_end(krc *handle, krc_error *error) KRC_MUST_USE;

/* Adds a partition to what the run waits for. */
void krc_wait_for_assigned(struct krc_wait *wait, const struct krc_assigned_partition *assigned,
                           int64_t until);

/* Call it while the run is not at its end, and has nothing to deliver.  If it has waited too long, its
 * partitions end.  KRC_E_TIMEOUT: the cluster has never responded. */
int krc_follow_wait(krc *handle, krc_error *error) KRC_MUST_USE;

/* ---- doubted_topics.c ----------------------------------------------------------------------- */

/* Records the doubts about a subscribed name or pattern.  `resumes`: it starts at KRC_STORED. */
void krc_doubt_discovery(krc *handle, const struct krc_discovery *discovery, bool resumes);

/* ---- subscription.c ------------------------------------------------------------------------- */

/* Reports the partitions of the name or pattern that a broker's checkpoints prove to be lost. */
int krc_report_lost_folders(krc *handle, const char *topic, krc_error *error);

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

/* Deals with the urgent events that the application has not read since the last poll.  It returns
 * KRC_E_LOST for one loss at a time. */
int krc_tell_ignored(krc *handle, krc_error *error) KRC_MUST_USE;

/* The steps of a poll, which krc_read shares: begin once, and then follow, take a batch and wait. */
int krc_poll_begin(krc *handle, int timeout_ms, krc_error *error) KRC_MUST_USE;
int krc_poll_follow(krc *handle, krc_error *error) KRC_MUST_USE;
int krc_poll_wait(krc *handle, int64_t until_ms, bool has_waited, krc_error *error) KRC_MUST_USE;

/* Returns KRC_E_STATE, because a callback has called krc_close. */
int krc_refuse_closed(krc_error *error);

/* Returns whether record.filter or record.drop is set.  Only the tools can apply them, so the core
 * refuses to read. */
bool krc_has_filter(const krc_config *config);
int krc_refuse_filter(krc_error *error);

/* Returns false after a stop, and while a member may have lost its partitions. */
bool krc_may_deliver(const krc *handle);

/* Returns whether the end is being judged, which timeouts and interrupts do not cut short. */
static inline bool krc_is_judging_end(const krc *handle)
{
    return handle->ending.began_ms != 0 && krc_loop_now_ms() < krc_ending_grace_ms(&handle->ending);
}

/* Returns whether polls have nothing more to deliver. */
bool krc_has_read_all(const krc *handle);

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
