/*
 * Reads offsets of a history from its cluster again.
 */
#ifndef KRC_BACKUP_REPAIR_SOURCE_H
#define KRC_BACKUP_REPAIR_SOURCE_H

#include "backup/repair/repair.h"
#include "backup/repair/workspace.h"

enum krc_live_log {
    KRC_LOG_UNASKED, /* the repair has no cluster */
    KRC_LOG_GONE,    /* its topic was deleted */
    KRC_LOG_THERE,
};

/*
 * Looks for the history's log in the cluster, and returns an enum krc_live_log.  If the log exists,
 * `offsets` gets its start and its last stable offset.
 */
int krc_repair_find_log(struct krc_repairing *r, struct krc_mended_history *h,
                        struct krc_offset_range *offsets) KRC_MUST_USE;

/*
 * Compares a saved batch with the log, which must not start after the batch.  Returns enum
 * krc_identity.
 */
int krc_repair_check_anchor(struct krc_repairing *r, const struct krc_mended_history *h,
                            struct krc_anchor anchor, struct krc_offset_range log) KRC_MUST_USE;

/* A temporary archive with one history, in the format of the one under repair.  All zero: none. */
struct krc_second_reading {
    struct krc_workspace scratch;
    struct krc_manifest *manifest;
    const struct krc_manifest_history *history;
};

/*
 * Reads offsets, which must be within the log, into a temporary archive.  Free `reread` after an
 * error, too.
 */
int krc_reread(struct krc_second_reading *reread, struct krc_repairing *r,
               const struct krc_mended_history *h, struct krc_offset_range offsets) KRC_MUST_USE;
void krc_reread_free(struct krc_second_reading *reread);

/* Scans the last file of `reread`, without keeping its checksums.  `found` is all zero if there is
 * no file. */
int krc_reread_scan_last(const struct krc_second_reading *reread, const struct krc_repairing *r,
                         struct krc_scanned_segment *found) KRC_MUST_USE;

#endif
