/*
 * krc read --latest-per-key: the last record of each key of a partition.
 */
#ifndef KRC_CMD_READ_LATEST_H
#define KRC_CMD_READ_LATEST_H

#include "base/index.h"

struct read_kept {
    struct krc_record record; /* its bytes follow this struct */
    enum krc_timestamp_type timestamp_type;
    struct read_kept *older, *newer;
    struct read_kept *same_hash; /* the next record whose key has the same hash */
};

/* The latest record of each key.  A zeroed struct is empty. */
struct read_latest {
    struct krc_index by_hash; /* its salt is also the seed of the hash */
    struct read_kept *oldest, *newest;
};

/* Drops the kept record with the same key as `record`, and stores a copy of `record` if `keeps` is
 * set.  A null key is ignored, and a tombstone is not stored. */
int read_latest_take(struct read_latest *latest, const struct krc_record *record,
                     enum krc_timestamp_type type, bool keeps, krc_error *error) KRC_MUST_USE;
void read_latest_free(struct read_latest *latest);

#endif
