/*
 * The ways in which a caller inside the library can change how a replay and its output behave.  In a
 * plain replay, all of them are false.
 */
#ifndef KRC_OUTPUT_POLICY_H
#define KRC_OUTPUT_POLICY_H

#include "consumer/config/config.h"

struct krc_replay_policy {
    /* A new directory gets journals instead of a store. */
    bool prefers_journals;
    /* The settings of a new output say that a backup has begun it. */
    bool marks_as_backup;
    /* Segments may be compressed with zstd. */
    bool allows_zstd_segments;
    /* Each run begins new files, so that those of earlier runs can expire. */
    bool finishes_earlier_files;
    /* On a local disk, a commit ends a file after one minute instead of ten. */
    bool commits_often_on_disk;
    /* A single writer without --follow delays fencing other writers until its first commit
     * (krc_journal_site.fences_late). */
    bool fences_late;

    /* The id of a cluster or topic that had none is stored as soon as it has one. */
    bool learns_ids;
    /* Writers save facts about some batches, by which they later detect that a log's records were
     * replaced (archive/anchors.h). */
    bool keeps_anchors;
    /* After a move to another cluster, old histories keep their topic ids. */
    bool moves_each_partition;
    /* The error that refuses another cluster advises restoring a lost cluster first. */
    bool advises_restore;

    /* A partition is committed at once when it first reaches its end. */
    bool commits_when_caught_up;
    /* When one partition has waited long enough for its commit, all partitions commit. */
    bool commits_together;
    /* After a stop, uploads finish, and a replay with --follow commits all that it has read,
     * however long it takes. */
    bool finishes_after_stop;
    /* A deleted topic is given up soon, and is incomplete only if it had unread records. */
    bool expects_deleted_topics;
    /* A run that does not follow gives up after one default.api.timeout.ms without progress. */
    bool gives_up_early;
    /* If the storage fails for one partition, the others go on. */
    bool isolates_storage_failures;

    /* No note says that a given start or a group's offset was ignored. */
    bool omits_start_notes;
    /* The replay does not remember which losses it has reported. */
    bool leaves_losses_to_caller;
};

static inline const struct krc_replay_policy *krc_policy_of(const krc_config *config)
{
    static const struct krc_replay_policy plain;
    return config->policy != NULL ? config->policy : &plain;
}

/*
 * Returns the commit.max.delay.ms of an output at `to` whose commits end files.  `period_ms` is the
 * period of its rotation, or 0.
 */
int64_t krc_file_commit_delay_ms(const krc_config *config, const char *to, int64_t period_ms);

/* Returns how long records wait for their commit to begin.  A fifth of the delay is left for the commit. */
static inline int64_t krc_commit_period_ms(int64_t delay_ms)
{
    return delay_ms * 4 / 5;
}

/* The reverse of krc_commit_period_ms. */
static inline int64_t krc_commit_delay_ms(int64_t period_ms)
{
    return (period_ms * 5 + 3) / 4;
}

#endif
