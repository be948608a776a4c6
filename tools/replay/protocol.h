/*
 * A commit protocol says who decides that a commit counts: the output's store, a group, or a
 * partition's journal.  Every commit goes to the store first, which may be one in memory.  Functions
 * that a protocol does not need are NULL.
 */
#ifndef KRC_REPLAY_PROTOCOL_H
#define KRC_REPLAY_PROTOCOL_H

#include "replay/committer.h"

struct krc_replay_run;
struct krc_replay_job;
struct krc_partition_writer;

struct krc_commit_ops {
    bool shares_commits; /* one commit may cover many partitions */

    /* ---- The run.  `recover` is required, and takes up what the last run has left. */
    int (*recover)(struct krc_replay_run *run, krc_error *error);
    /* Waits until the run owns a partition, and the store has its state.  Returns 1 if this state
     * comes from a cluster from which the topics have moved since. */
    int (*claim)(struct krc_replay_run *run, const char *topic, int32_t partition,
                 krc_error *error);

    /* ---- A writer, in this order.  `take_over` may change where it starts, and returns whether its
     * newest file goes on. */
    int (*take_over)(struct krc_partition_writer *writer, struct krc_start *start,
                     krc_error *error);
    /*
     * `begin_repair` returns 1 if the last commit lacks files.  `repair` then gets the items, until
     * it returns 1.
     */
    int (*begin_repair)(struct krc_partition_writer *writer, const struct krc_start *start,
                        krc_error *error);
    int (*repair)(struct krc_partition_writer *writer, struct krc_buffer *scratch,
                  struct krc_item *item, krc_error *error);
    /*
     * The steps of a commit: `admit` runs before its files are prepared, `propose` before it is
     * stored, and `submit` before the files are published.
     */
    int (*admit)(const struct krc_partition_writer *writer, krc_error *error);
    int (*propose)(struct krc_partition_writer *writer, struct krc_commit *commit,
                   krc_error *error);
    int (*submit)(struct krc_partition_writer *writer, const struct krc_commit *commit,
                  krc_error *error);
    /* Sends the committed position to a group that does not decide commits. */
    void (*announce)(struct krc_partition_writer *writer, const struct krc_commit_position *point);
    /*
     * Only if `submit` returns before the decision: waits for all commits, keeps a failure in the
     * writer's `rc`, and rolls the result back to what is confirmed.
     */
    void (*settle)(struct krc_partition_writer *writer, struct krc_account *account,
                   int64_t *filtered);
    void (*release)(struct krc_partition_writer *writer);

    /*
     * ---- A job.  With `settle`: ends the writers whose last commit is decided, or that have
     * failed, and waits until at most `waiting_max` finished writers are left.
     */
    void (*confirm)(struct krc_replay_job *job, size_t waiting_max);
    /*
     * Handles a failure of a writer that does not follow. 1: the run will begin its partition
     * again.
     */
    int (*postpone)(struct krc_replay_job *job, const struct krc_partition_writer *writer,
                    krc_error *error);
    /* Called when another member has this partition (NULL: all), whose writer has ended. */
    int (*fenced)(struct krc_replay_job *job, const struct krc_topic_partition *place,
                  krc_error *error);
    /* Ends and begins writers, as the group has assigned. */
    int (*rebalance)(struct krc_replay_job *job, krc_error *error);
};

extern const struct krc_commit_ops krc_store_protocol, krc_group_protocol, krc_journal_protocol;

#endif
