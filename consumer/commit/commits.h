/* What the rest of the consumer knows of commits.  private.h describes how they are made. */
#ifndef KRC_CONSUMER_COMMIT_COMMITS_H
#define KRC_CONSUMER_COMMIT_COMMITS_H

#include "consumer/handle.h"

/* ---- Who commits, and when (mode_table.h) ---------------------------------------------------- */

/* The mode follows from the properties, and from what the program has called so far. */
enum krc_commit_mode krc_commit_mode_of(const krc *handle);

enum krc_commit_action krc_commit_action_of(enum krc_commit_mode mode,
                                            enum krc_commit_occasion occasion);

/* Returns the action in the consumer's present mode. */
static inline enum krc_commit_action krc_action_at(const krc *handle,
                                                   enum krc_commit_occasion occasion)
{
    return krc_commit_action_of(krc_commit_mode_of(handle), occasion);
}

static inline bool krc_commits_at(const krc *handle, enum krc_commit_occasion occasion)
{
    return krc_action_at(handle, occasion) != KRC_COMMITS_NOTHING;
}

/* Returns whether krc stores a position that it has chosen, also after records were delivered. */
static inline bool krc_stores_position_at(const krc *handle, enum krc_commit_occasion occasion)
{
    enum krc_commit_action action = krc_action_at(handle, occasion);
    return action == KRC_COMMITS_PLACE || action == KRC_COMMITS_PASS;
}

/* ---- The state of commits -------------------------------------------------------------------- */

/* Returns whether a commit or a copy to the group is queued, in progress, or not reported yet. */
static inline bool krc_is_committing(const krc *handle)
{
    const struct krc_commit_machine *m = &handle->commits.machine;
    return m->queued != NULL || m->writer != NULL || m->sender != NULL || m->reporting != NULL;
}

static inline bool krc_commit_may_begin(const krc *handle)
{
    return krc_commit_job_may_begin(&handle->commits.machine);
}

static inline bool krc_is_staging(const krc *handle)
{
    return handle->commits.staging != NULL;
}

/* Returns whether a transactional producer may be committing for the member. */
static inline bool krc_has_producer(const krc *handle)
{
    return handle->member_id != NULL;
}

/* Returns whether the timer commits finished work or staged offsets. */
static inline bool krc_has_timed_commits(const krc *handle)
{
    return handle->commits.timer.is_running && handle->commits.timer.commit_ms != INT64_MAX;
}

/* Ends the timed commits if the consumer has entered a mode without them. */
static inline void krc_commits_follow_mode(krc *handle)
{
    if (!krc_is_staging(handle) && !krc_commits_at(handle, KRC_AT_TIMER))
        handle->commits.timer.commit_ms = INT64_MAX;
}

/* Makes the next poll store positions and partition counts, without waiting for a broker first. */
static inline void krc_commits_expect_positions(krc *handle)
{
    handle->commits.are_positions_due = true;
    if (handle->client != NULL)
        krc_loop_wake(handle->client->loop);
}

/* Makes the next poll renew the offsets of the partitions that have begun. */
static inline void krc_commits_expect_renewal(krc *handle)
{
    handle->commits.is_renewal_due = true;
}

/* Returns whether offsets that the application has named are on their way to the group. */
static inline bool krc_is_sending_named(const krc *handle)
{
    const struct krc_commit_job *sender = handle->commits.machine.sender;
    return sender != NULL && krc_is_named(sender->scope);
}

/* Returns whether a commit is about to change the offset that the partition would start at. */
bool krc_send_covers(const struct krc_assigned_partition *assigned);

/* Returns the offset store, for any use of its connection outside the writer. */
static inline struct krc_store *krc_idle_store(const krc *handle)
{
    KRC_ASSERT(handle->commits.machine.writer == NULL);
    return handle->store;
}

/* ---- In polls, where a consumer without commits pays only for the inline tests --------------- */

bool krc_has_commit_result(const krc *handle);
void krc_advance_commit_jobs(krc *handle);
void krc_commit_timer_tick(krc *handle);
int krc_follow_store(krc *handle, krc_error *error) KRC_MUST_USE;

/* Returns whether a poll would end a commit, or call a callback, without any further I/O. */
static inline bool krc_commit_has_result(const krc *handle)
{
    return handle->commits.has_had_job && krc_has_commit_result(handle);
}

/* Ends the commits that have a result, calls their callbacks, and begins those that are due. */
static inline void krc_commits_advance(krc *handle)
{
    if (handle->commits.has_had_job)
        krc_advance_commit_jobs(handle);
    if (handle->commits.timer.is_running && !handle->close_asked)
        krc_commit_timer_tick(handle);
}

/* Finds out which offsets the application's database has committed, and sends them to the group. */
static inline int krc_commits_follow_store(krc *handle, krc_error *error)
{
    return handle->commits.mirror != NULL ? krc_follow_store(handle, error) : KRC_OK;
}

/* Makes the next timed commit due now, if there are timed commits. */
static inline void krc_hasten_timed_commit(krc *handle)
{
    if (krc_has_timed_commits(handle))
        handle->commits.timer.commit_ms = 0;
    krc_commits_advance(handle);
}

/* Lets the commit in progress fail before the next timed one begins. */
static inline void krc_put_off_timed_commit(krc *handle)
{
    const krc_config *config = handle->config;
    if (krc_has_timed_commits(handle) && krc_is_committing(handle))
        handle->commits.timer.commit_ms =
            krc_loop_now_ms() + config->api_timeout_ms + config->commit_interval_ms;
}

/* Returns whether a hastened commit has yet to begin. */
static inline bool krc_is_timed_commit_hastened(const krc *handle)
{
    return handle->commits.timer.is_running && handle->commits.timer.commit_ms == 0;
}

/* ---- Waiting and closing --------------------------------------------------------------------- */

/*
 * Stores the positions that krc has chosen, and waits for the result, except that an embedded consumer
 * cannot wait for its group.  A failure becomes a note.  It leaves out losses that are still untold, and
 * may call the callbacks of earlier commits.
 */
static inline void krc_commits_store_positions(krc *handle)
{
    if (handle->commits.timer.is_running)
        handle->commits.timer.store_positions(handle);
}

/* Waits until no other thread uses the offset store.  It calls no callback, and a failure that none will
 * report becomes a note. */
static inline void krc_commits_join_writer(krc *handle)
{
    if (handle->commits.machine.writer != NULL)
        handle->commits.join_writer(handle);
}

/* Like krc_commits_join_writer, but it also writes the commit that is queued for the store. */
void krc_commits_flush_store(krc *handle);

/* Makes the last automatic commit, and stores the positions that krc has chosen. */
void krc_commit_before_close(krc *handle);

/* Completes the commits to an offset store and their copy, and abandons all others. */
void krc_close_commit_jobs(krc *handle);

static inline void krc_commits_close(krc *handle)
{
    if (handle->commits.timer.is_running)
        krc_commit_before_close(handle);
    krc_close_commit_jobs(handle);
    if (handle->commits.timer.is_running)
        handle->commits.timer.close(handle);
}

/* After krc_commits_close: returns whether the application's event loop must keep running for the
 * last copy to the group.  Call it until it returns false. */
bool krc_commits_linger(krc *handle);

/* ---- Committing ------------------------------------------------------------------------------ */

/* Returns the offset that a commit of finished work would store for the partition. */
struct krc_choice krc_committable(const struct krc_assigned_partition *assigned,
                                  enum krc_commit_scope scope);

/*
 * Waits for the commits that were requested before this call; afterwards no commit runs.  Their
 * results go to their callbacks, so only a timeout or an interruption is an error.  Those callbacks
 * may run in this call, and may change the assignment.
 */
int krc_await_commits(krc *handle, krc_error *error) KRC_MUST_USE;

/* Commits, and waits for the result.  Without an offset store, call krc_await_commits first. */
int krc_commit_now(krc *handle, enum krc_commit_scope scope, krc_error *error) KRC_MUST_USE;

/* Begins a commit in the background, which krc_commit_may_begin must allow.  `done` is called only
 * if this succeeds. */
int krc_commit_begin(krc *handle, enum krc_commit_scope scope, krc_committed_fn *done, void *arg,
                     krc_error *error) KRC_MUST_USE;

/* With commit.to.group, sends the store's durable offsets to the group.  It waits for the response,
 * except in the application's event loop or database transaction. */
void krc_copy_to_group(krc *handle);

/* At the end of a run, completes the renewal of the group's offsets.  It waits only briefly, and
 * ignores failures. */
void krc_renew_idle_offsets(krc *handle);

/* Waits for a renewal or for positions that are on their way to the group, if that is possible here. */
int krc_await_upkeep(krc *handle, krc_error *error) KRC_MUST_USE;

/* ---- Timed commits, and warnings about unfinished work --------------------------------------- */

/* Starts the timer with which polls make timed commits, store positions, and check whether commits
 * are held back. */
void krc_commit_timer_start(krc *handle);

/* Records that the application finishes records, and starts the timer. */
void krc_commits_expect_work(krc *handle);

/* Like krc_commits_expect_work, for the first krc_read, which changes the mode. */
void krc_commits_expect_reading(krc *handle);

/* These begin a timed commit that is due, in krc_ack and in the heartbeat thread.  They call no
 * callback of the application. */
void krc_commit_timer_catch_up(krc *handle);
void krc_commit_between_polls(krc *handle);

/* Fails once with KRC_E_STATE if only a properties file keeps krc_read from committing, and the
 * application has read records, but has never committed. */
int krc_refuse_never_committing(krc *handle, krc_error *error) KRC_MUST_USE;

/* Warns, once, if the application should have committed by now, but never has. */
void krc_note_no_commit(krc *handle, bool is_leaving);

/* Warns, once, if commits have had nothing to store because nothing was finished. */
void krc_note_unfinished(krc *handle);

/* Warns if the application has finished a batch after one that it has only released. */
void krc_note_released(struct krc_assigned_partition *assigned);

#endif
