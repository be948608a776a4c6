/*
 * Lets a backup continue from another cluster.  A topic continues its history only if the cluster
 * has the saved records at the same offsets.  The replay begins a new history for any other topic.
 */
#ifndef KRC_BACKUP_RUN_MOVED_CLUSTER_H
#define KRC_BACKUP_RUN_MOVED_CLUSTER_H

#include "backup/run/coverage.h"

/*
 * Adds the partitions that may continue to `continued`, with the numbers of their histories.  These
 * histories will get the cluster's topic ids, so it removes the old ids from the archive's points.
 */
int krc_prepare_move(const char *archive, const krc_config *config,
                     const struct krc_covered_partitions *covered,
                     struct krc_partition_map *continued, krc_error *error) KRC_MUST_USE;

#endif
