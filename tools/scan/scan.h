/*
 * A *scan* reads ranges of partitions to their ends, for a tool that has a consumer to itself.  It
 * assigns and unassigns the partitions, releases batches, takes all events, and distinguishes the
 * failure of one partition from a failure of the whole scan.
 */
#ifndef KRC_SCAN_SCAN_H
#define KRC_SCAN_SCAN_H

#include "base/partition_map.h"

struct krc_item;

enum { KRC_SCAN_ENOUGH = 1, KRC_SCAN_FOREVER = -1 };

/*
 * The callbacks of a scan.  Each may be NULL, and may add and drop ranges.  `owner` is the value
 * that was given to krc_scan_add.  If a callback returns an error, the scan ends.
 */
struct krc_scan_ops {
    /* Called for each batch.  Return KRC_SCAN_ENOUGH to stop reading all ranges. */
    int (*batch)(void *arg, void *owner, krc_batch *batch, const struct krc_batch_info *info,
                 krc_error *error);
    /*
     * Called for each event, before the batch or failure that follows it.  `owner` is NULL if the
     * event concerns no range.
     */
    int (*event)(void *arg, void *owner, const struct krc_event *event, krc_error *error);
    /* Called when a range has failed; the others continue.  If NULL, the whole scan fails. */
    void (*failure)(void *arg, void *owner, const krc_error *failure);
    /* Called many times a second while nothing arrives. */
    void (*idle)(void *arg);
    /*
     * Called for offsets without records to deliver, such as a marker.  It must not add or drop
     * ranges.
     */
    int (*passed)(void *arg, void *owner, const struct krc_item *item, krc_error *error);
    /* A range fails with KRC_E_NOT_FOUND as soon as the metadata lacks its topic. */
    bool expects_deletions;
    /* The scan ends like a consumer's run, with KRC_E_INCOMPLETE if it has left records out. */
    bool has_judged_end;
};

/* Set the first four fields, and initialise the rest to zero. */
struct krc_scan {
    krc *handle;
    const struct krc_scan_ops *ops;
    void *arg;
    /* The longest wait for a batch, or KRC_SCAN_FOREVER.  0 selects default.api.timeout.ms. */
    int64_t timeout_ms;

    struct krc_scan_range *ranges;
    size_t count, assigned;
    struct krc_partition_map indexes;
};

/*
 * Adds a range.  Offsets and errors are the same as for krc_assign.  `topic` must outlive the scan.
 * The partition stays assigned, so that krc_position has its account, until it is dropped or the
 * scan is cleared.
 */
int krc_scan_add(struct krc_scan *scan, const char *topic, int32_t partition, int64_t from,
                 int64_t until, void *owner, krc_error *error) KRC_MUST_USE;

/* Drops the partition's range, if the scan has it.  The partition may be added again. */
void krc_scan_drop(struct krc_scan *scan, const char *topic, int32_t partition);

/*
 * Waits for one batch or failure, and passes it to the callback.  Returns 0 if all ranges have
 * ended, or the callback has returned KRC_SCAN_ENOUGH.
 */
int krc_scan_step(struct krc_scan *scan, krc_error *error) KRC_MUST_USE;

/* Calls krc_scan_step until the scan ends. */
int krc_scan_run(struct krc_scan *scan, krc_error *error) KRC_MUST_USE;

/* Drops all ranges, and frees the scan's memory.  It may be used again. */
void krc_scan_clear(struct krc_scan *scan);

/* Adds one range, runs the scan, and clears it. */
int krc_scan_once(struct krc_scan *scan, const char *topic, int32_t partition, int64_t from,
                  int64_t until, void *owner, krc_error *error) KRC_MUST_USE;

#endif
