/*
 * A partition on one side of a migration, read a range at a time.
 */
#ifndef KRC_ADMIN_MIGRATE_LOG_H
#define KRC_ADMIN_MIGRATE_LOG_H

#include "base/error.h"

struct krc_migrate_log {
    krc *handle; /* read_committed */
    const char *topic;
    int32_t partition;
    struct krc_partition found;
    struct krc_log_offsets log;
};

/* Finds the partition and its log offsets. KRC_E_NOT_FOUND: it does not exist. */
int krc_migrate_log_find(struct krc_migrate_log *side, krc_error *error) KRC_MUST_USE;

/* The last offset that a group can have committed; after krc_migrate_log_find. */
int64_t krc_migrate_log_end(const struct krc_migrate_log *side);

/* The topic's number of partitions; only in a cluster, after krc_migrate_log_find. */
int32_t krc_migrate_log_partitions(const struct krc_migrate_log *side);

/* Calls `each` for every record delivered in [from, until), until it returns other than 0. A
 * negative number is an error, which is returned. */
typedef int krc_migrate_log_fn(void *arg, const struct krc_record *record,
                               enum krc_timestamp_type type, krc_error *error);
int krc_migrate_log_read(const struct krc_migrate_log *side, int64_t from, int64_t until,
                         krc_migrate_log_fn *each, void *arg, krc_error *error) KRC_MUST_USE;

/* An offset before which no record has this timestamp or a later one: the first that has, or an
 * earlier offset if there seems to be none; the log start for a negative time, so that records
 * without a timestamp are included. */
int krc_migrate_log_find_time(const struct krc_migrate_log *side, int64_t timestamp_ms,
                              int64_t *offset, krc_error *error) KRC_MUST_USE;

#endif
