/*
 * Maps topics and partitions to numbers.  It uses a balanced tree of the C library: names come from
 * outside, and cannot make it slow.
 */
#include "base/partition_map.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/system.h"

struct mapping {
    const char *topic; /* in a tree node, the name is stored right after this struct */
    int32_t partition;
    size_t value;
};

static int compare(const void *left, const void *right)
{
    const struct mapping *a = left, *b = right;
    int order = (a->partition > b->partition) - (a->partition < b->partition);
    return order != 0 ? order : strcmp(a->topic, b->topic);
}

int krc_partition_map_add(struct krc_partition_map *map, const char *topic, int32_t partition,
                          size_t value, krc_error *error)
{
    size_t size = strlen(topic) + 1;
    struct mapping *added = malloc(sizeof *added + size);
    if (added == NULL)
        return krc_fail_nomem(error, sizeof *added + size);
    *added = (struct mapping){memcpy(added + 1, topic, size), partition, value};
    struct mapping *const *node = tsearch(added, &map->tree, compare);
    if (node != NULL && *node == added)
        return KRC_OK;
    free(added);
    return node != NULL ? 1 : krc_fail_nomem(error, sizeof *added);
}

const size_t *krc_partition_map_find(const struct krc_partition_map *map, const char *topic,
                                     int32_t partition)
{
    const struct mapping wanted = {.topic = topic, .partition = partition};
    struct mapping *const *node = tfind(&wanted, &map->tree, compare);
    return node != NULL ? &(*node)->value : NULL;
}

void krc_partition_map_free(struct krc_partition_map *map)
{
    krc_tree_free(&map->tree, free);
}
