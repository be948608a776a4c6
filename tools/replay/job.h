/*
 * A job: one thread's share of the partitions, or all that a group gives to a member.
 */
#ifndef KRC_REPLAY_JOB_H
#define KRC_REPLAY_JOB_H

#include "consumer/source/ending.h"
#include "replay/partition.h"

struct krc_replay_job {
    struct krc_replay_run *run;
    size_t number;
    /* The job's connections to the cluster, or NULL if it reads log directories. */
    struct krc_client *client;
    struct krc_worker worker;
    struct krc_unpacker *unpacker;
    struct krc_buffer scratch;
    struct krc_decoded decoded;
    struct krc_partition_writer **writers; /* the writers that have not ended */
    size_t count;
    struct krc_partition_writer
        *done[KRC_WRITERS_PER_COMMIT]; /* the writers that wait for their last commit */
    size_t done_count;
    bool is_caught_up;         /* each of the job's partitions is caught up or has ended */
    struct krc_health *health; /* when following: a list of all partitions that were ever begun */
    struct krc_index begun;    /* the entries of `health`, by krc_partition_key */
    struct krc_ending ending;  /* only for a cluster */
    bool has_given_up;         /* it has waited too long for the cluster */
    /* For a member with an end: the topics of which it has begun a partition, by their numbers. */
    struct krc_index assigned_topics;
    /* Finds new partitions, if the replay looks for them. */
    struct krc_discovery discovery;
    uint64_t seen_changes;        /* the metadata's change count when `discovery` last ran */
    uint64_t seen_member_changes; /* the group membership's change count, as last seen */
    /* For a cluster: when the job began, and when it last looked for idle files. */
    int64_t opened_ms, swept_ms;
    int64_t note_ms; /* with journals: the earliest time to send offsets to the group again */
    /* With --follow: when to try again to commit offsets that the group has refused. */
    int64_t group_retry_ms;
    /* With --follow: when to report refused credentials again. */
    int64_t refusal_ms;
    int64_t renew_ms; /* for a member: when to renew the group's offsets next, or 0 */
    /* When to restart partitions that were fenced, or whose commit lacks files; 0: none. */
    int64_t retake_ms;
    /* For a member: the archived topics that it does not read, and when to list them again. */
    struct krc_unread_topic *unread;
    size_t unread_count;
    int64_t unread_due_ms;
};

/* Opens a job.  It is safe to call krc_job_close whatever the result. */
int krc_job_open(struct krc_replay_job *job, struct krc_replay_run *run, size_t number,
                 krc_error *error) KRC_MUST_USE;
void krc_job_close(struct krc_replay_job *job);

/* Adds a writer, which is not begun yet.  NULL: out of memory, which is reported. */
struct krc_partition_writer *krc_job_add(struct krc_replay_job *job,
                                         const struct krc_topic_partition *place, int64_t start,
                                         int64_t until);

/* Begins a partition of a cluster; `joined` has the group's offset for the partition, and is NULL
 * without a group.  A failure is reported. */
void krc_job_begin(struct krc_replay_job *job, struct krc_topic *topic, int32_t partition,
                   int64_t start, int64_t until, const struct krc_joined *joined);

/* Ends a partition, and frees the writer.  `rc` and `error` are what ended the reading. */
void krc_job_end(struct krc_replay_job *job, struct krc_partition_writer *writer, int rc,
                 krc_error *error);

/*
 * Like krc_job_end without a failure, but the last commit may wait for those of other partitions:
 * until enough have gathered, or until krc_job_end_done or krc_job_confirm.
 */
void krc_job_end_soon(struct krc_replay_job *job, struct krc_partition_writer *writer);
void krc_job_end_done(struct krc_replay_job *job);

/* Calls krc_commit_ops.confirm, if the protocol has it.  Call it often. */
void krc_job_confirm(struct krc_replay_job *job, size_t waiting_max);

/* Ends all partitions of a member that has lost them at once.  It walks the output only once. */
void krc_job_end_lost(struct krc_replay_job *job);

/* Whether no more writers should share a commit with these. */
bool krc_job_fills_commit(const struct krc_replay_job *job,
                          struct krc_partition_writer *const *writers, size_t count);

/* ---- Log directories: replay/folders.c ------------------------------------------------------- */

/* Replays partitions, one after another, until none is left. */
void krc_replay_folders(struct krc_replay_job *job);

/* ---- A member of a group: replay/group/member.c ---------------------------------------------------- */

/* Joins the consumer group.  Unless heartbeat.thread is false, the job holds its client from now
 * on, except in KRC_AWAY. */
int krc_job_join_group(struct krc_replay_job *job, krc_error *error) KRC_MUST_USE;

/*
 * Begins and ends partitions as the group assigns them.  KRC_E_REFUSED...: the group does not admit
 * us.
 */
int krc_job_follow_group(struct krc_replay_job *job, krc_error *error) KRC_MUST_USE;

/* For krc_commit_ops.rebalance. */
struct krc_partition_writer *krc_job_writer_of(const struct krc_replay_job *job,
                                               const struct krc_owned_partition *owned);
void krc_job_release_leaving(struct krc_replay_job *job);
int krc_job_begin_at_group_offsets(struct krc_replay_job *job, krc_error *error) KRC_MUST_USE;

static inline bool krc_job_retakes(const struct krc_replay_job *job)
{
    return job->retake_ms != 0 && krc_loop_now_ms() >= job->retake_ms;
}

/* Whether all partitions that the group gave are read to the end that was asked for. */
bool krc_job_has_read_all(const struct krc_replay_job *job);

/* Records the doubts about the member's topics of which it has not read any partition. */
void krc_job_doubt_unassigned(struct krc_replay_job *job);

/* Leaves the group; all writers have ended. */
void krc_job_leave_group(struct krc_replay_job *job);

/* ---- A cluster: replay/cluster.c ------------------------------------------------------------- */

/* Opens a client for the run or one of its jobs, and finds the partitions that the run wants. */
int krc_replay_connect(struct krc_replay_run *run, struct krc_client **client,
                       krc_error *error) KRC_MUST_USE;

/* Runs a job from start to finish. */
void krc_replay_cluster(struct krc_replay_job *job);

/* ---- replay/healing.c ------------------------------------------------------------------------ */

/* With --follow: retries failed partitions, and drops deleted partitions.  Call it often. */
void krc_job_heal(struct krc_replay_job *job, int64_t now_ms);

/* ---- replay/idle_files.c --------------------------------------------------------------------- */

/* With --follow: finishes files that have had no records for rotate.idle.ms.  Call it often. */
int krc_job_finish_idle_files(struct krc_replay_job *job, int64_t now_ms,
                              krc_error *error) KRC_MUST_USE;

/* ---- replay/unread_topics.c ------------------------------------------------------------------ */

/* For a member with --follow: stores that an archived topic has become compacted, although other members
 * read it now.  Call it often, and call krc_job_forget_unread_topics before the client is closed. */
int krc_job_watch_unread_topics(struct krc_replay_job *job, int64_t now_ms,
                                krc_error *error) KRC_MUST_USE;
void krc_job_forget_unread_topics(struct krc_replay_job *job);

#endif
