/*
 * Finds partitions that a log directory's checkpoints list, but whose directories are missing.
 *
 * Brokers rewrite the checkpoints every 5 s (high watermarks) or 60 s, and when they stop.  So a
 * checkpoint may still list a partition that was deleted or moved away, whose directory is then
 * called TOPIC-PARTITION.<uuid>-delete for a minute.  And a broker that has lost its last partition
 * in a log directory may never rewrite that directory's high watermarks.  The recovery points list
 * exactly the existing partitions only after a clean shutdown.
 */
#ifndef KRC_KAFKA_LOGDIR_LOST_FOLDERS_H
#define KRC_KAFKA_LOGDIR_LOST_FOLDERS_H

#include "base/error.h"

struct krc_lost_folder {
    char *topic;
    int32_t partition;
    int64_t start, end; /* offsets according to the checkpoints; 0: not listed */
    bool is_certain;    /* the broker has shut down cleanly, so its checkpoints are exact */
};

struct krc_lost_folders {
    struct krc_lost_folder *list; /* sorted by krc_lost_folders_settle */
    size_t count;
};

/* Whether a partition has a directory. */
typedef bool krc_has_folder_fn(const void *arg, const char *topic, int32_t partition);

/* Adds the missing partitions of one log directory, except partitions that were deleted or moved
 * away. */
int krc_lost_folders_add(struct krc_lost_folders *lost, const char *log_dir,
                         krc_has_folder_fn *has_folder, const void *arg,
                         krc_error *error) KRC_MUST_USE;

/* Drops the partitions that exist in another log directory or had no records.  Call it after adding
 * all log directories. */
void krc_lost_folders_settle(struct krc_lost_folders *lost, krc_has_folder_fn *has_folder,
                             const void *arg);

void krc_lost_folders_free(struct krc_lost_folders *lost);

#endif
