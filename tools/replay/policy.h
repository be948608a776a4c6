/*
 * Keeps the cleanup.policy that the store records for a topic in step with the broker
 * (store_tables/compacted.h).
 */
#ifndef KRC_REPLAY_POLICY_H
#define KRC_REPLAY_POLICY_H

#include "replay/partition.h"

/*
 * Loads the stored policy.  Call it after the history is loaded, from the thread that has the
 * store.
 */
int krc_writer_load_policy(struct krc_partition_writer *writer, krc_error *error) KRC_MUST_USE;

/*
 * Waits for the broker's first answer about the topic, so that records are committed together with their
 * policy, and then for metadata that confirms the topic's id.  It runs the loop.  After one wait in vain,
 * the run waits no more.
 */
void krc_writer_await_policy(struct krc_partition_writer *writer);

/* Call it before each item is written.  A history without any key counts as "delete". */
void krc_writer_note_keys(struct krc_partition_writer *writer, const struct krc_item *item);

/* Returns how long a follower trusts an answer: metadata.max.age.ms, but at least a second. */
int64_t krc_policy_refresh_ms(const krc_config *config);

/* Asks the broker again if its answer is older than that. */
void krc_writer_refresh_policy(struct krc_partition_writer *writer, int64_t now_ms);

/* Returns the policy that the next commit stores; KRC_POLICY_UNKNOWN: nothing. */
enum krc_stored_policy krc_writer_new_policy(const struct krc_partition_writer *writer);
void krc_writer_policy_committed(struct krc_partition_writer *writer,
                                 enum krc_stored_policy policy);

/* Whether the new policy should be stored now, although the position may not have moved. */
bool krc_writer_policy_has_changed(const struct krc_partition_writer *writer);

/* Whether that takes a commit.  If it does not, krc_writer_store_policy stores the policy alone. */
bool krc_writer_policy_needs_commit(const struct krc_partition_writer *writer);
int krc_writer_store_policy(struct krc_partition_writer *writer, krc_error *error) KRC_MUST_USE;

/* Forgets the stored policy, because a new history begins. */
void krc_writer_forget_policy(struct krc_partition_writer *writer);

#endif
