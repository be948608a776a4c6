/* Compares a window with the record of a backup's runs, and with the times of its files. */
#include "window/backups.h"

#include <stdio.h>

#include "backup/points/run_record.h"
#include "consumer/private.h"

static int64_t window_end_ms(const struct krc_backup_window *w)
{
    return krc_until_is_time(w->until) ? krc_until_time(w->until) : INT64_MAX;
}

/* Records stay readable without the record of runs, so its damage is left to krc status. */
static int check_window_end(struct krc_backup_window *w, const struct krc_manifest *backup,
                            krc_error *error)
{
    struct krc_run_record run;
    krc_error why = {0};
    if (w->dated == backup || w->until >= 0)
        return KRC_OK;
    w->dated = backup;
    int rc = krc_run_record_read(&run, backup->storage, &why);
    bool has_succeeded = run.ended_ms > 0 && run.failure[0] == '\0';
    int64_t saved_ms = krc_greatest(run.confirmed_ms, has_succeeded ? run.begun_ms : 0);
    krc_run_record_free(&run);
    if (rc == 1 && window_end_ms(w) > saved_ms) {
        const struct krc_event note = krc_note_event(
            w->kind, "",
            "the range of time ends after the backup's last complete run, so it lacks any later "
            "records; "
            "to get them, read the range again after the next run (krc status shows the last one)");
        w->report(w->arg, &note);
    }
    return rc == KRC_E_NOMEM || rc == KRC_E_INTERRUPTED ? krc_return(rc, &why, error) : KRC_OK;
}

static bool has_files_within(const struct krc_manifest_history *h, int64_t start_ms, int64_t end_ms)
{
    for (size_t i = 0; i < h->file_count; i++)
        if (h->files[i].span.max_time_ms >= start_ms && h->files[i].span.min_time_ms < end_ms)
            return true;
    return false;
}

/* A reader follows the full copies of its log, but no other kind of history. */
static void check_later_histories(const struct krc_backup_window *w,
                                  const struct krc_manifest_history *h, int64_t start_ms)
{
    char text[200];
    for (bool is_read = true; !h->is_newest;) {
        h++;
        is_read &= krc_beginning_of(h) == KRC_BEGAN_AS_FULL_COPY;
        if (is_read || !has_files_within(h, start_ms, window_end_ms(w)))
            continue;
        snprintf(
            text, sizeof text,
            "the range of time reaches into history %d, which is not read; to get its records, "
            "read the range again with -X archive.history=%d",
            (int)h->number, (int)h->number);
        struct krc_event note = krc_note_event(w->kind, h->topic, text);
        note.partition = h->partition;
        w->report(w->arg, &note);
    }
}

int krc_check_backup_window(struct krc_backup_window *w, const struct krc_archived_partition *log,
                            int64_t start_ms, krc_error *error)
{
    const struct krc_manifest *archive = log->history->manifest;
    if (log->is_default_history && archive->settings.has_segments)
        check_later_histories(w, log->history, start_ms);
    return archive->settings.has_segments ? check_window_end(w, archive, error) : KRC_OK;
}
