/*
 * The commit protocol in which the consumer group decides: a member's commit is pending in its
 * store until the group has taken the offset.
 */
#include "replay/group/founder.h"
#include "replay/group/pending.h"
#include "replay/group/predecessor.h"
#include "replay/job.h"
#include "store_tables/pending.h"

/* The cluster comes first, because pending commits are compared by the topic ids of the new one. */
static int recover(struct krc_replay_run *run, krc_error *error)
{
    KRC_TRY(krc_committer_store_cluster(&run->committer, error));
    KRC_TRY(krc_pending_prepare(run, error));
    if (run->output.single_group[0] != '\0')
        KRC_TRY(krc_convert_output_to_group(run, error));
    KRC_TRY(krc_predecessor_remove(run, error));
    return krc_unanswered_resolve_all(run, error);
}

static int propose(struct krc_partition_writer *writer, struct krc_commit *commit, krc_error *error)
{
    return krc_writer_note_pending(writer, commit->point.offset, &commit->pending, error);
}

static int submit(struct krc_partition_writer *writer, const struct krc_commit *commit,
                  krc_error *error)
{
    return krc_writer_decide(writer, &commit->pending, commit->point.epoch, error);
}

static int stop_at_pending(void *arg, const struct krc_pending *pending)
{
    (void)arg, (void)pending;
    return 1;
}

/* A commit that is still pending has ended the run.  A walk of all partitions would publish its files,
 * so that is then left to the next run. */
static int fenced(struct krc_replay_job *job, const struct krc_topic_partition *place,
                  krc_error *error)
{
    int rc = place == NULL
                 ? krc_store_each_pending(job->run->output.db, stop_at_pending, NULL, error)
                 : 0;
    return rc == 0 ? krc_pending_cut(job->run, place, error) : rc;
}

static int rebalance(struct krc_replay_job *job, krc_error *error)
{
    krc_job_release_leaving(job);
    return krc_job_begin_at_group_offsets(job, error);
}

const struct krc_commit_ops krc_group_protocol = {
    .recover = recover,
    .take_over = krc_writer_take_over,
    .admit = krc_writer_may_commit,
    .propose = propose,
    .submit = submit,
    .fenced = fenced,
    .rebalance = rebalance,
};
