/*
 * Whether an archive is a backup.  The run that begins it decides (krc_runs_as_backup), and stores
 * that as a setting, which is read only here.
 */
#ifndef KRC_BACKUP_POINTS_ORIGIN_H
#define KRC_BACKUP_POINTS_ORIGIN_H

#include <string.h>

#include "archive/manifest.h"
#include "backup/points/point.h"

static inline bool krc_was_begun_by_backup(const struct krc_manifest *m)
{
    return m->settings.is_backup;
}

/*
 * Like krc_was_begun_by_backup, but also true if a replay began the archive and a backup has
 * continued it.  May search the whole listing.
 */
static inline bool krc_is_run_by_backup(const struct krc_manifest *m)
{
    if (krc_was_begun_by_backup(m))
        return true;
    for (size_t i = 0; i < m->listing.count; i++)
        if (strncmp(m->listing.entries[i].name, KRC_RUNS, strlen(KRC_RUNS)) == 0)
            return true;
    return false;
}

#endif
