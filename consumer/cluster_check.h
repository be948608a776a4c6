/*
 * Checks that a store's offsets belong to the cluster that is read, because the same offset means
 * another record in another cluster.
 */
#ifndef KRC_CONSUMER_CLUSTER_CHECK_H
#define KRC_CONSUMER_CLUSTER_CHECK_H

#include "consumer/driver/client.h"
#include "kafka/logdir/folder.h"
#include "store/store.h"

/* The cluster or the log directories that are read. */
struct krc_cluster_here {
    const struct krc_client *client; /* NULL if log directories are read */
    const struct krc_log_places *places;
    bool moved; /* offset.store.moved.cluster */
};

/* Returns the id of the cluster that is read, or "" if it is unknown. */
const char *krc_cluster_id_here(const struct krc_cluster_here *here);

/* Gets the current id of a partition's topic, which is all zero if the topic has no id.  Returns
 * false if the partition does not exist. */
bool krc_topic_id_here(const struct krc_cluster_here *here, const char *topic, int32_t partition,
                       struct krc_uuid *id);

/*
 * Compares a group's stored cluster id with `cluster_id`.  Returns 0 if they match or `cluster_id`
 * is "", 1 if no id is stored, and KRC_E_MISMATCH if they differ.
 */
int krc_check_cluster(struct krc_store *store, const char *group, const char *cluster_id,
                      krc_error *error) KRC_MUST_USE;

/*
 * If no cluster id is stored, compares topic ids.  KRC_OK: at least one id matches, or there is
 * nothing to compare.  KRC_E_MISMATCH: all differ; or, with `needs_proof`, there are rows of
 * existing partitions, but no topic ids.
 */
int krc_compare_topic_ids(struct krc_store *store, const char *group,
                          const struct krc_cluster_here *here, bool needs_proof,
                          krc_error *error) KRC_MUST_USE;

/*
 * Runs krc_check_cluster and krc_compare_topic_ids, before reading begins.  With here->moved, a
 * mismatch is not an error: the stored cluster id is replaced, in a transaction.
 */
int krc_take_cluster(struct krc_store *store, const char *group,
                     const struct krc_cluster_here *here, krc_error *error) KRC_MUST_USE;

/*
 * Stores the cluster id if the group has no stored id.  Call it inside a transaction.  Returns
 * KRC_E_MISMATCH if another process has stored a different id in the meantime.
 */
int krc_claim_cluster(struct krc_store *store, const char *group, const char *cluster_id,
                      krc_error *error) KRC_MUST_USE;

#endif
