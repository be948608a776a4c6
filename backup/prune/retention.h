/*
 * What restore points need of an archive, and which of them the option "keep-ms" keeps.
 *
 * A log's start never moves back within a history, so the oldest point that is kept needs the most.
 */
#ifndef KRC_BACKUP_PRUNE_RETENTION_H
#define KRC_BACKUP_PRUNE_RETENTION_H

#include "archive/manifest.h"
#include "backup/points/point.h"

/* All zero: it has no points, and keeps everything. */
struct krc_retention {
    struct krc_saved_point oldest, newest; /* that are kept */
    int64_t *expiring;                     /* the ids of the others */
    size_t expiring_count;
};

/* 0: there is no proven point.  Free it after an error, too. */
int krc_retention_find(struct krc_retention *retention, struct krc_storage *storage,
                       int64_t keep_ms, krc_error *error) KRC_MUST_USE;
void krc_retention_free(struct krc_retention *retention);

/* No point that is kept needs the offsets of this history below the result. */
int64_t krc_retention_floor(const void *retention, const struct krc_manifest_history *history);

/* The same for a single point, which needs nothing of a topic that it does not cover. */
int64_t krc_point_floor(const struct krc_saved_point *point,
                        const struct krc_manifest_history *history);

#endif
