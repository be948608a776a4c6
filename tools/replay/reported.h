/*
 * Remembers which losses a run has reported, for replay.new.losses.only.  A run that is killed may
 * commit a loss that nobody hears of, so each run that ends notes the losses of its partitions in
 * the output: as a setting of the store, or as an object beside the journals.  A backup has its own
 * record.
 *
 * If a note cannot be read or written, the next run reports the loss again.
 */
#ifndef KRC_REPLAY_REPORTED_H
#define KRC_REPLAY_REPORTED_H

#include "replay/run.h"

/* Whether the account has losses, and an earlier run has reported them all.  For any thread. */
bool krc_losses_were_reported(struct krc_replay_run *run, const struct krc_replay_result *result);

/* Stores which losses were reported.  Call it after all jobs have ended. */
void krc_note_reported_losses(struct krc_replay_run *run);

#endif
