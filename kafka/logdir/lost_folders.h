/*
 * Partitions that a data folder's checkpoints list, but that have no folder there.
 *
 * Brokers write these files again every 5 s (high watermarks) or 60 s, and when they stop.  So the
 * files may still list a partition that was deleted or moved away, whose folder is then called
 * TOPIC-PARTITION.<uuid>-delete for a minute; and a broker that has lost its last partition in a
 * data folder may never write the high watermarks there again.  Only after a clean stop, the
 * recovery points list exactly the partitions that exist.
 */
#ifndef KRC_KAFKA_LOGDIR_LOST_FOLDERS_H
#define KRC_KAFKA_LOGDIR_LOST_FOLDERS_H

#include "base/error.h"

struct krc_lost_folder {
    char *topic;
    int32_t partition;
    int64_t start, end; /* by the checkpoints; 0: not listed */
    bool is_certain;    /* the broker has stopped cleanly */
};

struct krc_lost_folders {
    struct krc_lost_folder *list; /* sorted once they are settled */
    size_t count;
};

/* Whether a partition has a folder. */
typedef bool krc_has_folder_fn(const void *arg, const char *topic, int32_t partition);

/* Adds those of a data folder, but not the partitions that were deleted or moved away. */
int krc_lost_folders_add(struct krc_lost_folders *lost, const char *data_folder,
                         krc_has_folder_fn *has_folder, const void *arg,
                         krc_error *error) KRC_MUST_USE;

/* After all data folders: drops those that are in another one, or had no records. */
void krc_lost_folders_settle(struct krc_lost_folders *lost, krc_has_folder_fn *has_folder,
                             const void *arg);

void krc_lost_folders_free(struct krc_lost_folders *lost);

#endif
