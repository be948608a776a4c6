/*
 * Checks that a store's offsets belong to the cluster that is read, because the same offset means
 * another record in another cluster.
 */
#ifndef KRC_CONSUMER_CLUSTER_CHECK_H
#define KRC_CONSUMER_CLUSTER_CHECK_H

#include "consumer/driver/client.h"
#include "kafka/logdir/folder.h"
#include "store/store.h"

/* The cluster or folders that are read. */
struct krc_cluster_here {
    const struct krc_client *client; /* NULL: log folders */
    const struct krc_log_places *places;
    bool moved; /* offset.store.moved.cluster */
};

/* The cluster id; "": unknown. */
const char *krc_cluster_id_here(const struct krc_cluster_here *here);

/* The present id of a topic; all zero: none.  False: there is no such partition. */
bool krc_topic_id_here(const struct krc_cluster_here *here, const char *topic, int32_t partition,
                       struct krc_uuid *id);

/* Compares the stored cluster id of a group.  0: the same, or `cluster_id` is "".  1: none is
 * stored.  KRC_E_MISMATCH: another one. */
int krc_check_cluster(struct krc_store *store, const char *group, const char *cluster_id,
                      krc_error *error) KRC_MUST_USE;

/* If no cluster id is stored, compares topic ids.  KRC_OK: one is the same, or there is nothing to
 * compare.  KRC_E_MISMATCH: all differ; or, with `needs_proof`, there are rows of existing
 * partitions, but no topic ids. */
int krc_compare_topic_ids(struct krc_store *store, const char *group,
                          const struct krc_cluster_here *here, bool needs_proof,
                          krc_error *error) KRC_MUST_USE;

/* Both checks, before reading.  With here->moved a mismatch is no error: the stored cluster id is
 * changed, in a transaction. */
int krc_take_cluster(struct krc_store *store, const char *group,
                     const struct krc_cluster_here *here, krc_error *error) KRC_MUST_USE;

/* Inside a transaction: stores the cluster id if there is none.  KRC_E_MISMATCH: another process
 * has stored another one meanwhile. */
int krc_claim_cluster(struct krc_store *store, const char *group, const char *cluster_id,
                      krc_error *error) KRC_MUST_USE;

#endif
