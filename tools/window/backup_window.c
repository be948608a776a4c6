/* Compares a window with a backup's record of runs, its restore points, and the times of its files. */
#include "window/backup_window.h"

#include <stdio.h>

#include "archive/reading/view.h"
#include "backup/points/catalog.h"
#include "backup/points/run_record.h"
#include "consumer/private.h"

#define READ_AGAIN_LATER \
    "to get them, read the range into a new output once the backup has caught up"

static int64_t window_end_ms(const struct krc_backup_window *w)
{
    return krc_until_is_time(w->until) ? krc_until_time(w->until) : INT64_MAX;
}

static void remark_on_window(const struct krc_backup_window *w, enum krc_kind kind,
                             const struct krc_manifest_history *h, const char *text)
{
    struct krc_event note = krc_note_event(kind, h != NULL ? h->topic : "", text);
    note.partition = h != NULL ? h->partition : -1;
    w->report(w->arg, &note);
}

/* ---- What the backup has recorded ------------------------------------------------------------ */

void krc_backup_window_free(struct krc_backup_window *w)
{
    for (int i = 0; i < KRC_NEAR_POINTS; i++)
        krc_saved_point_free(&w->points[i]);
}

/* The ids are times, and descend. */
static int choose_near_point(void *arg, int64_t id, krc_error *error)
{
    struct krc_backup_window *w = arg;
    (void)error;
    w->points[KRC_NEWEST].id = krc_greatest(w->points[KRC_NEWEST].id, id);
    if (id >= window_end_ms(w))
        w->points[KRC_AFTER_END].id = id;
    w->points[id < w->start_ms ? KRC_BEFORE_START : KRC_AFTER_START].id = id;
    return id < w->start_ms;
}

static bool has_several_histories(const struct krc_manifest *backup)
{
    for (size_t i = 0; i < backup->history_count; i++)
        if (krc_has_later_records(&backup->histories[i]))
            return true;
    return false;
}

static int read_runs_and_points(struct krc_backup_window *w, krc_error *error)
{
    struct krc_storage *storage = w->backup->storage;
    struct krc_run_record run;
    int rc = krc_run_record_read(&run, storage, error);
    bool has_succeeded = run.ended_ms > 0 && run.failure[0] == '\0';
    int64_t saved_ms =
        krc_greatest(run.point > 0 ? run.confirmed_ms : 0, has_succeeded ? run.begun_ms : 0);
    krc_run_record_free(&run);
    w->saved_ms = -1;
    if (rc < 0 || (rc == 0 && !w->backup->settings.is_backup))
        return rc;
    w->saved_ms = saved_ms;
    if (w->kind == KRC_KIND_WINDOW_UNPROVEN || has_several_histories(w->backup))
        KRC_TRY(krc_points_each(storage, KRC_LAST_POINT, choose_near_point, w, error));
    for (struct krc_saved_point *p = w->points; p < w->points + KRC_NEAR_POINTS; p++)
        KRC_TRY(p->id > 0 ? krc_point_try_logs(p, storage, p->id, error) : KRC_OK);
    w->saved_ms = krc_greatest(saved_ms, w->points[KRC_NEWEST].time_ms);
    return KRC_OK;
}

/* Returns 1 if the place is in an archive of segments.  Its records stay readable without the runs
 * and points, so a failure to read those is only a note. */
static int enter_backup(struct krc_backup_window *w, const struct krc_log_place *place,
                        int64_t start_ms, krc_error *error)
{
    const struct krc_manifest *backup =
        place->provider != NULL ? krc_archived(place)->history->manifest : NULL;
    krc_error why = {0};
    if (backup == NULL || !backup->settings.has_segments)
        return 0;
    if (w->backup == backup && w->start_ms == start_ms)
        return 1;
    krc_backup_window_free(w);
    w->backup = backup;
    w->start_ms = start_ms;
    int rc = read_runs_and_points(w, &why);
    if (rc == KRC_E_NOMEM || rc == KRC_E_INTERRUPTED)
        return krc_return(rc, &why, error);
    if (rc < 0) {
        krc_backup_window_free(w);
        krc_error_in(&why, "cannot check whether the backup has all of the range of time");
        const struct krc_event note = krc_note_event(KRC_KIND_REMARK, "", why.message);
        w->report(w->arg, &note);
    }
    return 1;
}

/* A point also lists the logs that its run could not read, with a doubt and without a start. */
static const struct krc_point_log *log_in_point(const struct krc_saved_point *point,
                                                const struct krc_manifest_history *h)
{
    const struct krc_point_log *log = krc_point_find_log(point, h->topic, h->partition);
    if (log == NULL || krc_is_other_topic(&log->topic_id, &h->topic_id))
        return NULL;
    return log->start >= 0 || krc_point_doubt_of(point, h->topic) == NULL ? log : NULL;
}

/* ---- The start ------------------------------------------------------------------------------- */

/* Retention counts as it was when the backup first saw the log. */
int krc_judge_backup_start(struct krc_backup_window *w, const struct krc_log_place *place,
                           int64_t start_ms, int64_t offset, krc_error *error)
{
    if (offset == 0 || offset != place->log_start_offset)
        return KRC_OVERDUE_NO;
    const struct krc_expired *pruned =
        place->provider != NULL ? &krc_archived(place)->expired : NULL;
    if (pruned != NULL && pruned->newest_ms > 0)
        return pruned->newest_ms >= start_ms ? KRC_OVERDUE_YES : KRC_OVERDUE_NO;
    int rc = enter_backup(w, place, start_ms, error);
    for (int i = 0; pruned != NULL && rc == 1 && i < KRC_NEAR_POINTS; i++) {
        const struct krc_point_log *log = log_in_point(&w->points[i], krc_archived(place)->history);
        if (log == NULL)
            continue;
        if (i == KRC_BEFORE_START && log->until >= offset)
            return KRC_OVERDUE_NO;
        const struct krc_topic_settings *settings = krc_point_settings(&w->points[i], log);
        if (settings == NULL || pruned->count > 0 || i == KRC_BEFORE_START)
            continue;
        const struct krc_topic_retention r = krc_retention_of(settings);
        if (krc_retention_judge(&r, start_ms, krc_bytes_of_offsets(&r, log->until - offset),
                                w->points[i].time_ms) == KRC_OVERDUE_NO)
            return KRC_OVERDUE_NO;
        return r.is_known ? KRC_OVERDUE_YES : KRC_OVERDUE_UNKNOWN;
    }
    return rc < 0 ? rc : KRC_OVERDUE_UNKNOWN;
}

/* ---- The end --------------------------------------------------------------------------------- */

static bool has_files_within(const struct krc_manifest_history *h, int64_t start_ms, int64_t end_ms)
{
    for (size_t i = 0; i < h->file_count; i++)
        if (h->files[i].span.max_time_ms >= start_ms && h->files[i].span.min_time_ms < end_ms)
            return true;
    return false;
}

/*
 * A restore writes the old records again, with their timestamps, so the next history overlaps the one
 * that is read.  It then adds nothing to a window that was saved before, or of which it has no newer record.
 */
static bool only_repeats(const struct krc_backup_window *w, const struct krc_manifest_history *read,
                         const struct krc_manifest_history *later)
{
    const struct krc_point_log *after_end = log_in_point(&w->points[KRC_AFTER_END], read);
    int64_t end_ms = window_end_ms(w), unseen_ms = w->start_ms;
    for (size_t i = 0; i < read->file_count; i++)
        unseen_ms =
            krc_greatest(unseen_ms, krc_least(read->files[i].span.max_time_ms, end_ms - 1) + 1);
    if (!has_files_within(later, 0, unseen_ms))
        return false;
    return unseen_ms == end_ms || !has_files_within(later, unseen_ms, end_ms) ||
           (after_end != NULL && after_end->history == read->number);
}

/* A reader follows the full copies of its log, but no other kind of history. */
static void check_later_histories(const struct krc_backup_window *w,
                                  const struct krc_manifest_history *h)
{
    char text[240];
    const struct krc_manifest_history *read = h;
    for (bool is_read = true; !h->is_newest;) {
        h++;
        is_read &= krc_beginning_of(h) == KRC_BEGAN_AS_FULL_COPY;
        read = is_read ? h : read;
        if (is_read || !has_files_within(h, w->start_ms, window_end_ms(w)))
            continue;
        bool repeats = only_repeats(w, read, h);
        snprintf(text, sizeof text,
                 "the range of time reaches into history %d, which is not read; %s -X "
                 "archive.history=%d",
                 (int)h->number,
                 repeats ? "if the topic was restored, that history only repeats the range's "
                           "records; otherwise, read it with"
                         : "to get its records, read the range into a new output with",
                 (int)h->number);
        remark_on_window(w, repeats ? KRC_KIND_REMARK : KRC_KIND_WINDOW_UNPROVEN, h, text);
    }
}

static bool is_deleted_at(const struct krc_saved_point *point, const struct krc_manifest_history *h)
{
    const struct krc_point_log *namesake = krc_point_find_log(point, h->topic, 0);
    if (namesake == NULL)
        return krc_point_find_deleted(point, h->topic) != NULL;
    return namesake->history > h->number && krc_is_other_topic(&namesake->topic_id, &h->topic_id);
}

/* A backup stops at an open transaction.  Points of earlier releases do not have its time. */
static bool is_held_up(const struct krc_backup_window *w, const struct krc_point_log *log,
                       const struct krc_archived_partition *saved)
{
    if (log->history != saved->history->number)
        return false;
    return log->open_ms > 0 ? saved->end <= log->open && log->open_ms < window_end_ms(w)
                            : saved->end < log->until;
}

/* A run has followed the window, but it may not have read this log to its end. */
static void check_end_of_log(const struct krc_backup_window *w,
                             const struct krc_archived_partition *saved)
{
    const struct krc_manifest_history *h = saved->history;
    const struct krc_saved_point *newest = &w->points[KRC_NEWEST];
    const struct krc_point_log *log = log_in_point(&w->points[KRC_AFTER_END], h);
    if (log != NULL || (log = log_in_point(newest, h)) != NULL) {
        if (is_held_up(w, log, saved))
            remark_on_window(w, w->kind, h,
                             "the backup has stopped at an open transaction, so the range of "
                             "time may lack its last records; " READ_AGAIN_LATER);
    } else if (is_deleted_at(newest, h)) {
        /* The topic may have been idle, and no later run could tell, so this is only a note. */
        if (!is_deleted_at(&w->points[KRC_BEFORE_START], h))
            remark_on_window(w, KRC_KIND_REMARK, h,
                             "the topic was deleted, and its last restore point is from before "
                             "the end time, so the range may lack the topic's last records");
    } else if (newest->omits_topics || (newest->id > 0 && h->file_count > 0)) {
        remark_on_window(
            w, w->kind, h,
            "the backup's last restore point lacks this partition, so the range of time "
            "may lack its last records; " READ_AGAIN_LATER);
    }
}

int krc_check_backup_end(struct krc_backup_window *w, const struct krc_log_place *place,
                         int64_t start_ms, krc_error *error)
{
    const struct krc_manifest *previous = w->backup;
    int rc = enter_backup(w, place, start_ms, error);
    if (rc <= 0)
        return rc;
    const struct krc_archived_partition *saved = krc_archived(place);
    int64_t end_ms = window_end_ms(w);
    if (saved->is_default_history)
        check_later_histories(w, saved->history);
    if (end_ms <= w->saved_ms && !has_files_within(saved->history, end_ms, INT64_MAX))
        check_end_of_log(w, saved);
    if (end_ms > w->saved_ms && w->saved_ms >= 0 && w->until < 0 && w->backup != previous)
        remark_on_window(w, w->kind, NULL,
                         "the range of time ends after the backup's last complete run (see "
                         "krc status), so it lacks any later records; " READ_AGAIN_LATER);
    return KRC_OK;
}
