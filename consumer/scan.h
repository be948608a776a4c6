/*
 * A *scan* reads ranges of partitions to their ends, for a tool that has a consumer to itself.  It
 * assigns and unassigns them, releases batches, takes all events, and tells the failure of one
 * partition from that of all.
 */
#ifndef KRC_CONSUMER_SCAN_H
#define KRC_CONSUMER_SCAN_H

#include "base/partition_map.h"

struct krc_item;

enum { KRC_SCAN_ENOUGH = 1, KRC_SCAN_FOREVER = -1 };

/* Each may be NULL, and may add and drop ranges.  `owner` is that of the range.  An error ends the
 * scan. */
struct krc_scan_ops {
    /* KRC_SCAN_ENOUGH: read no more of any range. */
    int (*batch)(void *arg, void *owner, krc_batch *batch, const struct krc_batch_info *info,
                 krc_error *error);
    /* Before the batch or failure that follows it.  `owner` is NULL if it concerns no range. */
    int (*event)(void *arg, void *owner, const struct krc_event *event, krc_error *error);
    /* The range has ended early, and the others go on.  Without this function, the scan fails. */
    void (*failure)(void *arg, void *owner, const krc_error *failure);
    /* Many times a second while nothing arrives. */
    void (*idle)(void *arg);
    /* Offsets without records to deliver, such as a marker.  It must leave the ranges alone. */
    int (*passed)(void *arg, void *owner, const struct krc_item *item, krc_error *error);
    /* A range fails with KRC_E_NOT_FOUND as soon as the metadata lacks its topic. */
    bool expects_deletions;
};

/* Set the first four; the rest begins as zero. */
struct krc_scan {
    krc *handle;
    const struct krc_scan_ops *ops;
    void *arg;
    int64_t timeout_ms; /* for each batch; 0: "default.api.timeout.ms"; or KRC_SCAN_FOREVER */

    struct krc_scan_range *ranges;
    size_t count, assigned;
    struct krc_partition_map indexes;
};

/* Offsets and errors are those of krc_assign.  `topic` outlives the scan.  The partition stays
 * assigned, so that krc_position has its account, until it is dropped or the scan is cleared. */
int krc_scan_add(struct krc_scan *scan, const char *topic, int32_t partition, int64_t from,
                 int64_t until, void *owner, krc_error *error) KRC_MUST_USE;

/* If the scan has that partition.  It may be added again. */
void krc_scan_drop(struct krc_scan *scan, const char *topic, int32_t partition);

/* Waits for one batch or failure, and passes it on.  0: all ranges have ended, or it was enough. */
int krc_scan_step(struct krc_scan *scan, krc_error *error) KRC_MUST_USE;

/* All steps. */
int krc_scan_run(struct krc_scan *scan, krc_error *error) KRC_MUST_USE;

/* Drops all ranges, and frees the scan's memory.  It may be used again. */
void krc_scan_clear(struct krc_scan *scan);

#endif
