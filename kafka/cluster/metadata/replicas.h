/*
 * The replica lists of a topic's partitions.  There may be millions of partitions, so all lists
 * share one array, and a partition keeps an index into it.
 */
#ifndef KRC_KAFKA_CLUSTER_METADATA_REPLICAS_H
#define KRC_KAFKA_CLUSTER_METADATA_REPLICAS_H

#include <stdbool.h>
#include <stdint.h>

enum { KRC_REPLICAS, KRC_IN_SYNC, KRC_OFFLINE, KRC_ELIGIBLE, KRC_REPLICA_LISTS };
/* Special lengths of a list.  KRC_LIST_KEPT tells krc_replicas_set to leave the list unchanged. */
enum { KRC_LIST_UNKNOWN = -1, KRC_LIST_KEPT = -2 };

struct krc_replica_lists {
    const int32_t *ids[KRC_REPLICA_LISTS];
    int32_t counts[KRC_REPLICA_LISTS];
};

struct krc_replicas {
    int32_t *words;
    uint32_t len, capacity;
    uint32_t lost; /* the number of array elements that replaced lists still occupy */
};

/* Returns the lists at an index; valid until the next krc_replicas_set. */
struct krc_replica_lists krc_replicas_get(const struct krc_replicas *replicas, uint32_t at);

/* Replaces a partition's lists, and updates their index, which is 0 while the partition has no
 * lists.  Changes nothing if out of memory, or if a list is longer than a replication factor can be
 * (int16). */
void krc_replicas_set(struct krc_replicas *replicas, uint32_t *at,
                      const struct krc_replica_lists *lists);

void krc_replicas_free(struct krc_replicas *replicas);

#endif
