/*
 * A prune removes only files below the point's log start, so it may be running.
 */
#include "backup/run/roll_call.h"

#include "archive/load.h"
#include "backup/points/point.h"

static void report_first_absent(const struct krc_manifest_history *h,
                                const struct krc_point_log *log, krc_findings *findings)
{
    for (size_t i = 0; i < h->file_count; i++) {
        const struct krc_manifest_file *file = &h->files[i];
        const struct krc_offset_range range = krc_range_of_file(h, i);
        if (file->state == KRC_ARCHIVED_STAGED || krc_file_lack(file) == NULL ||
            range.to <= log->start || range.from >= krc_point_needs(log))
            continue;
        krc_tell(findings, KRC_FOUND_FILE_MISSING,
                 KRC_IN_OFFSETS(h->topic, h->partition, range.from, range.to, .file = file->path),
                 "%s %s, and the newest restore point needs it: run krc repair", file->path,
                 krc_file_lack(file));
        return;
    }
}

int krc_call_the_roll(const char *archive, int64_t point_id, const krc_config *config,
                      krc_findings *findings, krc_error *error)
{
    struct krc_saved_point point = {0};
    struct krc_manifest *m;
    KRC_TRY(krc_manifest_open(&m, archive, NULL, config, error));
    int rc = m->settings.is_backup
                 ? krc_point_load_part(&point, m->storage, point_id, KRC_POINT_LOGS, error)
                 : 0;
    for (size_t i = 0; rc == 1 && i < point.log_count; i++) {
        const struct krc_point_log *log = &point.logs[i];
        const struct krc_manifest_history *h =
            krc_manifest_find(m, log->topic, log->partition, log->history);
        if (h != NULL)
            report_first_absent(h, log, findings);
    }
    krc_saved_point_free(&point);
    krc_manifest_close(m);
    return rc < 0 ? rc : KRC_OK;
}
