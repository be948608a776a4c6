/*
 * What the files of commits share.  A file calls only files that are listed above it:
 *
 *     mode.c              who commits, and when: looks up mode_table.h (no I/O)
 *     machine.c           the states of a commit, and when another one may begin (no I/O)
 *     holds.c, choose.c   what holds commits back; which offsets a commit covers (no I/O)
 *     seeks.c             looks up where seeks have led
 *     store.c             the writer of the offset store, in the caller's thread or in a worker
 *     group.c             the sender to the group
 *     mirror.c            which of the store's offsets the group lacks, for commit.to.group
 *     run.c               drives the machine: begins, awaits, ends and reports commits
 *     positions.c         stores the starts and the steps over losses that krc has chosen
 *     renew.c             sends the group's offsets back, so that they do not expire
 *     timer.c             timed commits of finished work, and warnings about a lack of commits
 *     calls.c, exactly.c  krc_commit and krc_commit_async; the same for named offsets
 *     staged.c            timed commits of staged offsets
 *     offset.c            krc_set_commit_offset
 */
#ifndef KRC_CONSUMER_COMMIT_PRIVATE_H
#define KRC_CONSUMER_COMMIT_PRIVATE_H

#include "consumer/private.h"

#define KRC_REVOKED_FIRST "partitions were revoked before their offsets were committed"

/* One partition's part of a commit. */
struct krc_chosen_offset {
    /* The partition outlives a writer, but not a sender, which must find it again by its name. */
    struct krc_assigned_partition *assigned;
    struct krc_topic *topic; /* NULL in a log directory */
    int32_t partition;
    struct krc_work_mark mark;
    const char *metadata; /* may be NULL; valid only in the call that begins the commit */
    bool sends_nul;
    bool needs_check; /* the group's current offset must be fetched first */
    bool is_accepted; /* the group has committed the offset */
    /* The partition's state when the commit began.  If the position has jumped or the history has
     * changed since, the commit's result is partly or wholly ignored. */
    struct krc_uuid topic_id;
    uint64_t opening, finishes;
    uint32_t seek_generation;
    int32_t history;
};

static inline bool krc_has_uncommitted_work(const struct krc_assigned_partition *assigned)
{
    return assigned->finishes != assigned->committed_finishes;
}

static inline struct krc_commit_machine *krc_machine_of(krc *handle)
{
    return &handle->commits.machine;
}

/* Returns whether offsets go to group.id in the cluster, directly or as a copy of the store. */
static inline bool krc_commits_to_group(const krc *handle)
{
    return handle->client != NULL && handle->config->group_id[0] != '\0' &&
           (handle->store == NULL || handle->config->group_commit);
}

/* ---- holds.c -------------------------------------------------------------------------------- */

/* Warns if an unfinished batch holds back a commit that the application has asked for. */
void krc_note_mistake(struct krc_assigned_partition *assigned);

/* Reports partitions whose commits have been held back for too long.  Returns true if other
 * partitions may have to be reported later. */
bool krc_watch_holds(krc *handle, int64_t now_ms);

/* ---- choose.c ------------------------------------------------------------------------------- */

/* Returns whether the partition's topic was deleted or recreated, so that the group would refuse
 * its offset, or apply it to other records. */
bool krc_assigned_is_gone(const struct krc_assigned_partition *assigned);

/* Lets a partition deliver its first batch, if it has waited for its start to be stored. */
void krc_release_start(struct krc_assigned_partition *assigned);

/* Adds an offset to a job.  If `offset.assigned` is set, the partition's name and state are filled
 * in.  A commit to the group leaves out a partition that is gone. */
int krc_commit_job_add(struct krc_commit_job *job, struct krc_chosen_offset offset,
                       krc_error *error) KRC_MUST_USE;

/* Adds krc_committable's offset for each partition that has changed since its last commit. */
int krc_choose_offsets(krc *handle, struct krc_commit_job *job, krc_error *error) KRC_MUST_USE;

/* Records in `chosen->assigned` that its offset was committed. */
int krc_record_commit(const struct krc_chosen_offset *chosen, enum krc_commit_scope scope,
                      krc_error *error) KRC_MUST_USE;

/* ---- seeks.c -------------------------------------------------------------------------------- */

/* Looks up the target offsets of seeks that no poll has resolved yet.  Returns 1 if all are known,
 * and 0 if a lookup is still in progress. */
int krc_locate_seeks(krc *handle, krc_error *error) KRC_MUST_USE;
int krc_await_seeks(krc *handle, krc_error *error) KRC_MUST_USE;

/* ---- store.c and group.c: errors are explained in job->result -------------------------------- */

enum krc_commit_manner { KRC_IN_THIS_CALL, KRC_IN_BACKGROUND };

int krc_write_begin(krc *handle, struct krc_commit_job *job,
                    enum krc_commit_manner manner) KRC_MUST_USE;
bool krc_write_is_over(const struct krc_commit_job *job);
/* Waits for the worker if there is one, and records the result in the partitions. */
int krc_write_end(krc *handle, struct krc_commit_job *job) KRC_MUST_USE;
void krc_write_free(struct krc_commit_job *job);

int krc_send_begin(krc *handle, struct krc_commit_job *job) KRC_MUST_USE;
/* Returns 0 while a response is awaited.  Otherwise it records the result in the partitions, and
 * returns 1 or an error. */
int krc_send_advance(krc *handle, struct krc_commit_job *job) KRC_MUST_USE;
bool krc_send_is_over(const struct krc_commit_job *job);
void krc_send_free(struct krc_commit_job *job);

/* ---- mirror.c: except for the first one, these functions need handle->commits.mirror --------- */

/* Call these before a commit to the store chooses its offsets, and after it has succeeded. */
int krc_mirror_prepare(krc *handle, krc_error *error) KRC_MUST_USE;
void krc_mirror_stored(krc *handle, const struct krc_commit_job *job);

/* Reads back the offsets that the application's transactions may have rolled back, if that is
 * possible now.  It fails only if SQLite has rolled back the open transaction because of the read. */
int krc_mirror_read_back(krc *handle, krc_error *error) KRC_MUST_USE;

/* Returns when the group should next be sent offsets, or INT64_MAX if it lacks none. */
int64_t krc_mirror_due_ms(const krc *handle);

/* Call these to fill a job of the scope KRC_COMMIT_COPY, and when it has ended. */
int krc_mirror_choose(krc *handle, struct krc_commit_job *job, krc_error *error) KRC_MUST_USE;
void krc_mirror_sent(krc *handle, const struct krc_commit_job *job);

void krc_mirror_free(krc *handle);

/* ---- run.c ---------------------------------------------------------------------------------- */

/* Creates a job in the state CHOOSING.  `done` may be NULL. */
int krc_commit_job_new(krc *handle, enum krc_commit_scope scope, krc_committed_fn *done, void *arg,
                       struct krc_commit_job **job, krc_error *error) KRC_MUST_USE;
int krc_commit_job_add_caller(struct krc_commit_job *job, krc_committed_fn *done, void *arg,
                              krc_error *error) KRC_MUST_USE;

/* Abandons a renewal or a commit of positions to the group, and makes it due again. */
void krc_postpone_upkeep(krc *handle);

/* Each of the following functions takes over a new job.  The first two do what krc_commit_now and
 * krc_commit_begin do; a job of named offsets or of upkeep must have its offsets already. */
int krc_commit_job_run(krc *handle, struct krc_commit_job *job, krc_error *error) KRC_MUST_USE;
int krc_commit_job_begin(krc *handle, struct krc_commit_job *job, krc_error *error) KRC_MUST_USE;
void krc_commit_job_defer(krc *handle, struct krc_commit_job *job);
void krc_commit_job_drop(krc *handle, struct krc_commit_job *job);

/* ---- positions.c and renew.c ---------------------------------------------------------------- */

/* Each begins its commit, which is due, if no other one is in the way. */
void krc_positions_tick(krc *handle);
void krc_renewal_tick(krc *handle, int64_t now_ms);

/* Implements krc_commits_store_positions. */
void krc_store_positions(krc *handle);

/* Chooses the position of each partition whose work is all committed, if it has moved on since. */
void krc_keep_passed_offsets(krc *handle);

/* Calls krc_renew_idle_offsets for the last time, and frees what renewals have needed. */
void krc_close_renewal(krc *handle);

/* ---- timer.c -------------------------------------------------------------------------------- */

/* Records that the application asks for a commit, which is in vain if it never finishes a record. */
void krc_watch_asked_commit(krc *handle);

/* Gives all waits of krc_close one deadline, from the first call of this function on. */
static inline void krc_limit_closing(krc *handle)
{
    enum { CLOSING_MS = 5000 };
    struct krc_client *client = handle->client;
    if (client != NULL)
        client->call_ends_ms = krc_sooner(client->call_ends_ms, krc_loop_now_ms() + CLOSING_MS);
}

#endif
