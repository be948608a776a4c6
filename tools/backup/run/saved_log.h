/*
 * Compares the records that an archive has of a partition with those of a cluster, offset by offset.
 */
#ifndef KRC_BACKUP_RUN_SAVED_LOG_H
#define KRC_BACKUP_RUN_SAVED_LOG_H

#include "backup/restore/input.h"

/*
 * The newest history of each partition.  The struct must not move while it is open.  All zero:
 * closed.
 */
struct krc_saved_logs {
    struct krc_restore_input backup;
    /* The configuration for reading the archive, which also suits a consumer of the cluster. */
    krc_config *config;
    krc_options *options;
    /* Findings that are discarded, because whatever the archive lacks shows up as a difference. */
    struct krc_findings unreported;
};

static inline bool krc_is_archive_damage(int rc)
{
    return rc == KRC_E_CORRUPT || rc == KRC_E_NOT_FOUND;
}

/*
 * Opens the saved logs.  Returns 1, or 0 if the archive is empty or damaged.  Close it in any case.
 */
int krc_saved_logs_open(struct krc_saved_logs *saved, const char *archive, const krc_config *config,
                        krc_restore_selects_fn *selects, const void *selection,
                        krc_error *error) KRC_MUST_USE;
void krc_saved_logs_close(struct krc_saved_logs *saved);

/* Returns the end offset of the saved log, or -1 if no manifest describes the partition. */
int64_t krc_saved_log_end(const struct krc_input_part *part);

/*
 * Whether the cluster's log starts before the point's log.  Such a log cannot continue the history,
 * because a prune deletes the files before the point's start.
 */
static inline bool krc_starts_before_point(const struct krc_input_part *part,
                                           const struct krc_log_offsets *live)
{
    return part->in_point != NULL && live->log_start_offset < part->in_point->start;
}

/*
 * Compares the records from `from` to the saved end, and the batch after that end.  `live` has the
 * offsets of the cluster's log.
 */
int krc_saved_log_compare(struct krc_saved_logs *saved, const struct krc_input_part *part,
                          krc *cluster, const struct krc_log_offsets *live, int64_t from,
                          struct krc_record_evidence *match, krc_error *error) KRC_MUST_USE;

#endif
