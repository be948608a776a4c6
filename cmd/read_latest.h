/*
 * krc read --latest-per-key: the last record of each key of a partition.
 */
#ifndef KRC_CMD_READ_LATEST_H
#define KRC_CMD_READ_LATEST_H

#include <krc.h>

struct read_kept {
    struct krc_record record; /* its bytes follow this struct */
    enum krc_timestamp_type timestamp_type;
    struct read_kept *older, *newer;
};

/* Starts zeroed. */
struct read_latest {
    void *tree;
    struct read_kept *oldest, *newest;
};

/* Forgets the record that has the same key, and if asked to, keeps a copy of this one.  A null key
 * is ignored, and a tombstone is not kept. */
int read_latest_take(struct read_latest *latest, const struct krc_record *record,
                     enum krc_timestamp_type type, bool keeps, krc_error *error) KRC_MUST_USE;
void read_latest_free(struct read_latest *latest);

#endif
