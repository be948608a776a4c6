/*
 * Commits that a group decides.  The group's committed offset says what is in which member's
 * output:
 *
 *   flushed    the output is on disk
 *   pending    the store has the commit, and the previous state
 *   committed  OffsetCommit, as a member, with the lineage (replay/group/lineage.h)
 *   resolved   the previous state is dropped; or, if the group refused, restored, and the output
 *              is truncated
 *
 * If no response came, the sender is first removed from the group, because a delayed request could
 * still be taken; then the group is asked what it has.  The process that sent it does so, or, after
 * a crash, the next one.  So each record is in exactly one output.
 */
#ifndef KRC_REPLAY_GROUP_PENDING_H
#define KRC_REPLAY_GROUP_PENDING_H

#include "replay/run.h"
#include "store_tables/pending.h"

/* Prepares the store: its tables, and the output's id. */
int krc_pending_prepare(struct krc_replay_run *run, krc_error *error) KRC_MUST_USE;

/*
 * Resolves a pending commit.  If the group accepted it (`taken`), forgets the previous state.
 * Otherwise restores that state, and truncates the output.
 */
int krc_pending_resolve(struct krc_replay_run *run, const struct krc_pending *pending, bool taken,
                        krc_error *error) KRC_MUST_USE;

/*
 * Truncates the output of a partition (NULL: of all) back to what is committed.  None of its
 * commits may be pending, and its sink is not written to again.
 */
int krc_pending_cut(struct krc_replay_run *run, const struct krc_topic_partition *place,
                    krc_error *error) KRC_MUST_USE;

/* The first offset that is pending. */
static inline int64_t krc_pending_from(const struct krc_pending *pending)
{
    return pending->from > pending->owned_from ? pending->from : pending->owned_from;
}

/* ---- Without a response: replay/group/unanswered_commits.c --------------------------------- */

/*
 * Asks the group about a partition's pending commit.  Returns 1 if it was accepted, 0 if not, or an
 * error.
 */
int krc_unanswered_resolve(struct krc_replay_run *run, const struct krc_topic_partition *place,
                           krc_error *error) KRC_MUST_USE;

/*
 * Resolves all commits that were pending when the last run ended, and truncates output that was not
 * even pending.  KRC_E_MISMATCH: the group cannot tell.
 */
int krc_unanswered_resolve_all(struct krc_replay_run *run, krc_error *error) KRC_MUST_USE;

#endif
