/*
 * The findings of a backup, on their way to the application.  A failure of one round counts only if no
 * later round cures it, and a loss counts only in the run that finds it.
 */
#ifndef KRC_BACKUP_RUN_OUTCOME_H
#define KRC_BACKUP_RUN_OUTCOME_H

#include "backup/run/coverage.h"
#include "backup/points/run_record.h"

/* Any thread may add to `findings`, and call the functions below. */
struct krc_backup_outcome {
    krc_findings *findings; /* the list to which the rounds add their findings */
    /* The backup runs in rounds and ends by itself.  If this is false, it follows the cluster. */
    bool has_rounds;

    pthread_mutex_t mutex; /* guards the fields below */
    struct krc_findings passed;
    struct krc_held_failure *held;
    size_t held_count;
    krc_error worst; /* the first of the most severe findings; KRC_OK: all is well */
    /* When the last finding of the severity KRC_FINDING_UNPROVEN or worse occurred, on the
     * monotonic clock. */
    int64_t worst_ms;
    int64_t harm_ms; /* like `worst_ms`, but ignoring unproven points; 0: none */
    krc_error loss;  /* the latest finding about lost records */
    /* When `loss` was found, in milliseconds since 1970, or 0. */
    int64_t loss_ms;
    krc_error refusal;
    struct krc_loss_tally counted;
    /* Partitions and topics whose losses need no further report. */
    struct krc_partition_map explained;
};

/* Initialises the outcome.  `parent` may be NULL.  Close it after an error, too. */
int krc_outcome_open(struct krc_backup_outcome *outcome, krc_findings *parent, bool has_rounds,
                     krc_error *error) KRC_MUST_USE;
void krc_outcome_close(struct krc_backup_outcome *outcome);

/*
 * Drops this round's failures, because another round follows.  Only the unsaved records of topics
 * that are gone still count.
 */
void krc_outcome_retake(struct krc_backup_outcome *outcome,
                        const struct krc_covered_partitions *before,
                        const struct krc_covered_partitions *now);

/* Makes this round's failures final, because no other round follows. */
void krc_outcome_settle(struct krc_backup_outcome *outcome);

/* Records the lost and skipped offsets of an account that covers all runs. */
void krc_outcome_count(struct krc_backup_outcome *outcome, const struct krc_replay_result *result);

/* Records why the cluster currently refuses the requests of a backup with --follow; NULL clears the
 * reason.  A refusal may still be cured, so it is not a finding, but the record shows it as a
 * failure for as long as it lasts. */
void krc_outcome_set_refusal(struct krc_backup_outcome *outcome, const krc_error *why);

/* Excuses a topic's losses: the application that had read the records has deleted them. */
void krc_outcome_excuse(struct krc_backup_outcome *outcome, const char *topic);

/* Reports, as this kind, the losses that neither this run nor an earlier one has reported, and adds
 * all to `reported`. */
int krc_outcome_check_losses(struct krc_backup_outcome *outcome, struct krc_loss_tally *reported,
                             enum krc_found kind, krc_error *error) KRC_MUST_USE;

/* Returns the error code of the backup's worst finding, or KRC_OK.  A finding that only makes the
 * backup incomplete is ignored after `memory_ms`. */
int krc_outcome_judge(struct krc_backup_outcome *outcome, int64_t memory_ms, krc_error *error);

/* Returns whether a run record that is written now would show no failure. */
bool krc_outcome_is_sound(struct krc_backup_outcome *outcome, int64_t memory_ms);

/* Whether nothing was wrong within `memory_ms`, except that a point is not proven. */
bool krc_outcome_is_harmless(struct krc_backup_outcome *outcome, int64_t memory_ms);

/* Fills the failure and the last loss of a run record.  The failure is the result of
 * krc_outcome_judge, or else the cluster's current refusal. */
void krc_outcome_record(struct krc_backup_outcome *outcome, int64_t memory_ms,
                        struct krc_run_record *record);

#endif
