/*
 * Decides which restore points the option "keep-ms" keeps, and so which offsets.
 *
 * A log's start never moves back within a history, so the earliest point that is kept needs the
 * most offsets.
 */
#ifndef KRC_BACKUP_PRUNE_RETENTION_H
#define KRC_BACKUP_PRUNE_RETENTION_H

#include "backup/points/judge.h"

/* The restore points that a prune keeps.  A zeroed struct has no points, and keeps all files. */
struct krc_retention {
    /* The points at the start and at the end of the retention period. */
    struct krc_saved_point oldest, newest;
    /* The kept point with the earliest time, if it is not `oldest`. */
    struct krc_saved_point overtaken;
    /* Restore points that are kept although they are older than the retention period. */
    struct krc_saved_point *spared;
    /* The ids of the old restore points that are not kept, in descending order. */
    int64_t *expiring;
    size_t spared_count, expiring_count;
    bool is_young; /* no point is older than the period */
};

/*
 * Finds the points to keep.  Returns 0 if there is no proven point.  Free `retention` after an
 * error, too.
 */
int krc_retention_find(struct krc_retention *retention, struct krc_storage *storage,
                       int64_t keep_ms, krc_error *error) KRC_MUST_USE;
void krc_retention_free(struct krc_retention *retention);

/* If the newest restore point would not restore completely, also keeps the last point that would,
 * and for each affected topic the last point that restores this topic completely. */
int krc_retention_spare(struct krc_retention *retention, struct krc_storage *storage,
                        const struct krc_point_evidence *evidence, krc_error *error) KRC_MUST_USE;

/* Returns the offset below which no point of the period needs anything of this history. */
int64_t krc_retention_floor(const void *retention, const struct krc_manifest_history *history);

/* Returns whether a file with these offsets is needed by an old restore point that is kept. */
bool krc_retention_spares(const struct krc_retention *retention,
                          const struct krc_manifest_history *history, struct krc_offset_range file);

#endif
