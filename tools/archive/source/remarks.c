/*
 * Says what an archived partition lacks, when its reader has reached the end.  A loss whose offsets
 * are unknown has an empty range.
 */
#include "archive/source/remarks.h"

#include <stdio.h>
#include <string.h>

#include "archive/left_out.h"
#include "archive/reading/view.h"
#include "base/kind.h"

static bool remark_unpublished(const struct archive_source *s, struct krc_event *event)
{
    const struct krc_manifest_file *file = s->copies.newest->unpublished;
    if (file == NULL || s->expected != s->copies.newest->end)
        return false;
    event->type = KRC_EVENT_LOST;
    snprintf(event->message, sizeof event->message, "%.400s %s", file->path, krc_file_lack(file));
    event->kind = KRC_KIND_FILE_MISSING;
    event->file = file->path;
    return true;
}

static bool remark_stray(const struct archive_source *s, struct krc_event *event)
{
    const struct krc_manifest_history *h = s->copies.newest->outdated;
    if (h == NULL || s->expected != s->copies.newest->end)
        return false;
    event->type = KRC_EVENT_LOST;
    snprintf(event->message, sizeof event->message, KRC_STRAY_FORMAT, h->manifest->path, h->stray);
    event->kind = KRC_KIND_MANIFEST_OUTDATED;
    return true;
}

/* This finds what neither a list of files nor checksums have found, because there are none. */
static bool remark_count(const struct archive_source *s, struct krc_event *event)
{
    const struct krc_archived_partition *p = s->copies.newest;
    if (s->expected != p->end || s->delivered < 0 || s->delivered >= p->delivered)
        return false;
    event->type = KRC_EVENT_LOST;
    snprintf(event->message, sizeof event->message,
             "%.300s counts %lld records, but the files have %lld: a file is missing or damaged",
             p->history->manifest->path, (long long)p->delivered, (long long)s->delivered);
    return true;
}

static const char *word_for_beginning(const struct krc_manifest_history *h)
{
    enum krc_beginning beginning = krc_beginning_of(h);
    if (beginning == KRC_BEGAN_AS_FULL_COPY || beginning == KRC_BEGAN_AS_REPAIR)
        return "saved anew";
    return beginning == KRC_BEGAN_BY_TRUNCATION ? "truncated" : "recreated";
}

/* window/backup_window.c knows whether a later history adds anything to a range of time. */
static bool is_judged_as_window(const struct archive_source *s)
{
    return s->copies.newest->history->manifest->settings.has_segments &&
           s->base.config->has_window_starts;
}

static bool remark_later_history(const struct archive_source *s, struct krc_event *event)
{
    const struct krc_manifest_history *h = s->copies.newest->history;
    if (!s->copies.newest->is_default_history || h->is_newest)
        return false;
    bool is_left_out = krc_has_later_records(h) && !is_judged_as_window(s);
    if (is_left_out)
        event->type = KRC_EVENT_INCOMPLETE;
    snprintf(event->message, sizeof event->message,
             "this is the log from before it was %s: set archive.history=%d for the current log",
             word_for_beginning(h + 1), (int)krc_number_for_newest(h));
    event->kind = is_left_out ? KRC_KIND_LEFT_OUT : KRC_KIND_REMARK;
    return true;
}

static bool remark_expired_history(const struct archive_source *s, struct krc_event *event)
{
    const struct krc_manifest_history *h = s->copies.newest->history;
    snprintf(event->message, sizeof event->message,
             "krc has read history %d of this partition, because %s", (int)h->number,
             krc_beginning_of(h) == KRC_BEGAN_AS_FULL_COPY
                 ? "it is the newest full copy; archive.history chooses an earlier one"
                 : "the earlier histories have expired");
    event->kind = KRC_KIND_REMARK;
    return s->copies.newest->is_default_history && h->cause != KRC_HISTORY_FIRST &&
           s->course.first == s->copies.count;
}

static bool remark_tombstones(const struct archive_source *s, struct krc_event *event)
{
    snprintf(event->message, sizeof event->message,
             "the backup has missed the tombstones of %lld keys, so these records may show deleted "
             "keys as present; to get the current keys, read again from the beginning, without an "
             "end",
             (long long)s->course.missed_tombstones);
    event->type = KRC_EVENT_INCOMPLETE;
    event->kind = KRC_KIND_LEFT_OUT;
    return s->course.missed_tombstones > 0;
}

static bool remark_expired_copy(const struct archive_source *s, struct krc_event *event)
{
    snprintf(
        event->message, sizeof event->message,
        "the range ends before the oldest full copy that is kept was made (at offset %lld), so "
        "it lacks the values that had been overwritten by then",
        (long long)s->copies.expired_to);
    event->type = KRC_EVENT_INCOMPLETE;
    event->kind = KRC_KIND_LEFT_OUT;
    return s->course.last_gap > 0 && s->base.until >= 0 && s->base.until < s->copies.expired_to;
}

static bool remark_stuck(const struct archive_source *s, struct krc_event *event)
{
    return krc_remark_on_stuck_log(&s->verdict, event);
}

static bool remark_filter(const struct archive_source *s, struct krc_event *event)
{
    const struct krc_manifest *m = s->copies.newest->history->manifest;
    snprintf(event->message, sizeof event->message,
             "%.400s has only the records that a filter has selected", m->storage->location);
    event->kind = KRC_KIND_REMARK;
    return m->settings.is_filtered;
}

static bool remark_expired(const struct archive_source *s, struct krc_event *event)
{
    const struct krc_expired *e = &s->copies.newest->expired;
    if (e->count == 0 || e->list[e->count - 1].to <= s->copies.newest->start)
        return false;
    snprintf(event->message, sizeof event->message,
             "before offset %lld, some files have expired and some are kept",
             (long long)e->list[e->count - 1].to);
    event->kind = KRC_KIND_REMARK;
    return true;
}

static bool remark_left_out(const struct archive_source *s, int i, struct krc_event *event)
{
    for (const struct krc_manifest_history *h = s->copies.newest->history;; h--) {
        for (enum krc_left_out why = 0; why < KRC_LEFT_REASONS; why++)
            if (krc_describe_left_out(h, why, event->message, sizeof event->message) && i-- == 0) {
                event->kind = why == KRC_LEFT_EXPIRED ? KRC_KIND_REMARK : KRC_KIND_UNPROVEN;
                if (why != KRC_LEFT_EXPIRED && s->base.config->is_strict)
                    event->type = KRC_EVENT_LOST;
                return true;
            }
        if (h->cause == KRC_HISTORY_FIRST ||
            (h->cause != KRC_HISTORY_TRUNCATED && h[-1].file_count > 0))
            return false;
    }
}

bool krc_remark_on_archive(const struct krc_source *source, int i, struct krc_event *event)
{
    const struct archive_source *s = (const struct archive_source *)source;
    const struct krc_event blank = *event;
    static bool (*const remarks[])(const struct archive_source *, struct krc_event *) = {
        remark_unpublished,     remark_stray,  remark_count,   remark_later_history,
        remark_expired_history, remark_filter, remark_expired, remark_tombstones,
        remark_expired_copy,    remark_stuck};
    for (size_t k = 0; k < sizeof remarks / sizeof *remarks; k++) {
        *event = blank;
        if (remarks[k](s, event) && i-- == 0)
            return true;
    }
    *event = blank;
    return remark_left_out(s, i, event);
}
