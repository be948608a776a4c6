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

/* Returns that.  If it is there, `offsets` gets its start and its last stable offset. */
int krc_repair_find_log(struct krc_repairing *r, struct krc_mended_history *h,
                        struct krc_offset_range *offsets) KRC_MUST_USE;

/* Compares a saved batch with the log, which does not start after it.  Returns enum krc_identity. */
int krc_repair_check_anchor(struct krc_repairing *r, const struct krc_mended_history *h,
                            struct krc_anchor anchor, struct krc_offset_range log) KRC_MUST_USE;

/* A temporary archive with one history, in the format of the one under repair.  All zero: none. */
struct krc_second_reading {
    struct krc_workspace scratch;
    struct krc_manifest *manifest;
    const struct krc_manifest_history *history;
};

/* The offsets are within the log.  Free it after an error, too. */
int krc_reread(struct krc_second_reading *reread, struct krc_repairing *r,
               const struct krc_mended_history *h, struct krc_offset_range offsets) KRC_MUST_USE;
void krc_reread_free(struct krc_second_reading *reread);

/* Of its last file, without the proof.  All zero: it has none. */
int krc_reread_scan_last(const struct krc_second_reading *reread, const struct krc_repairing *r,
                         struct krc_scanned_segment *found) KRC_MUST_USE;

#endif
