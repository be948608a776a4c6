/*
 * Finds and reads the newest producer snapshot.
 */
#include "kafka/logdir/snapshot.h"

#include <dirent.h>
#include <stdio.h>

#include "base/files.h"
#include "kafka/logdir/load.h"

static int newest_name(const char *path, int64_t *newest, krc_error *error)
{
    DIR *folder = opendir(path);
    if (folder == NULL)
        return krc_fail_errno(error, "cannot read the directory %s", path);
    int rc;
    for (const char *entry; (rc = krc_next_entry(folder, path, &entry, error)) > 0;) {
        int64_t offset = krc_segment_name(entry, ".snapshot");
        if (offset > *newest)
            *newest = offset;
    }
    closedir(folder);
    return rc;
}

int krc_snapshot_newest(struct krc_snapshot *snapshot, const struct krc_log *log, krc_error *error)
{
    char name[40];
    *snapshot = (struct krc_snapshot){.offset = -1};
    if (log->files != NULL)
        return 0;
    KRC_TRY(newest_name(log->place->folder, &snapshot->offset, error));
    snprintf(name, sizeof name, "%020lld.snapshot", (long long)snapshot->offset);
    int rc =
        snapshot->offset < 0 ? 0 : krc_load_file(log->place->folder, name, &snapshot->file, error);
    if (rc == KRC_E_CORRUPT) /* not a regular file */
        rc = 0;
    if (rc > 0)
        rc = krc_snapshot_parse(snapshot->file.data, snapshot->file.len, &snapshot->count, NULL) ==
             KRC_OK;
    if (rc <= 0)
        krc_buffer_free(&snapshot->file);
    return rc;
}
