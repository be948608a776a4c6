/*
 * Maps topic and partition to a number, usually an index of the caller's array.
 */
#ifndef KRC_BASE_PARTITION_MAP_H
#define KRC_BASE_PARTITION_MAP_H

#include <krc.h>

/* A zeroed struct is an empty map. */
struct krc_partition_map {
    void *tree;
};

/*
 * Adds a partition, and copies the topic's name.  Returns 1, and keeps the old value, if the map
 * has the partition already.
 */
int krc_partition_map_add(struct krc_partition_map *map, const char *topic, int32_t partition,
                          size_t value, krc_error *error) KRC_MUST_USE;

/* Returns the partition's value, or NULL if it is not found. */
const size_t *krc_partition_map_find(const struct krc_partition_map *map, const char *topic,
                                     int32_t partition);

void krc_partition_map_free(struct krc_partition_map *map);

#endif
