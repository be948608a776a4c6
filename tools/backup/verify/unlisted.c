/*
 * Verifies segments that have no manifest against the restore points beside them.
 *
 * Without its krc.db, only the points of a backup show that its last segments are gone.
 */
#include "backup/points/catalog.h"
#include "backup/points/judge.h"
#include "backup/verify/archive.h"
#include "backup/verify/logs.h"
#include "base/files.h"
#include "consumer/private.h"
#include "kafka/logdir/cursor.h"
#include "util/cleanup.h"

/* Later histories have directories of their own.  krc_verify reports a log that cannot be read. */
static struct krc_found_log find_unlisted_log(const void *places, const struct krc_point_log *log)
{
    const struct krc_log_place *place = krc_log_places_get(places, log->topic, log->partition);
    struct krc_log *segments = NULL;
    int64_t end = KRC_NO_LOG;
    krc_error ignored;
    if (log->history != 1 || log->start >= log->until)
        return (struct krc_found_log){NULL, KRC_NO_END};
    if (place != NULL &&
        (!place->is_unproven || krc_log_open(&segments, place, false, &ignored) < 0 ||
         krc_log_find_end(segments, &end, &ignored) < 0))
        end = KRC_NO_END;
    krc_log_close(segments);
    return (struct krc_found_log){NULL, end};
}

static int report_short_log(void *findings, const struct krc_flaw *f)
{
    if (f->kind == KRC_FLAW_SHORT_LOG || f->kind == KRC_FLAW_NO_LOG)
        krc_tell(findings, KRC_FOUND_FILE_MISSING,
                 KRC_IN_OFFSETS(f->topic, f->log->partition, f->offsets.from, f->offsets.to),
                 "%s; if the replay had --store, name that with -X archive.store.file=FILE",
                 krc_describe_flaw(f).text);
    return 0;
}

static int compare_with_newest_point(const char *directory,
                                     const struct krc_point_evidence *evidence,
                                     krc_findings *findings, krc_error *error)
{
    KRC_AUTO_PTR(krc_storage_close) struct krc_storage *storage = NULL;
    KRC_AUTO(krc_saved_point_free) struct krc_saved_point point = {0};
    KRC_TRY(krc_storage_open_directory(&storage, directory, error));
    int rc = krc_points_load_last(&point, storage, KRC_LAST_POINT, error);
    return rc == 1 ? krc_judge_point(&point, evidence, report_short_log, findings) : rc;
}

int krc_verify_unlisted(const krc *handle, const struct krc_archive_checks *checks,
                        krc_error *error)
{
    const struct krc_archives *a = krc_archives_of(handle);
    const struct krc_point_evidence evidence = {checks->selects, checks->selection,
                                                .find = find_unlisted_log, .logs = &handle->places};
    for (size_t i = 0; i < a->other_count; i++) {
        int rc = krc_has_file(a->others[i], KRC_POINTS, error);
        KRC_TRY(rc == 1
                    ? compare_with_newest_point(a->others[i], &evidence, checks->findings, error)
                    : rc);
    }
    return KRC_OK;
}
