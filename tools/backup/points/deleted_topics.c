/*
 * Makes the last restore point of a topic that is deleted during a backup.
 *
 * A later point makes an earlier one needless, unless a topic was deleted in between.  The last point
 * of that topic should have all that the backup has saved of it.
 */
#include "backup/points/needs.h"
#include "backup/points/waiting.h"
#include "base/clock.h"

enum { LAST_COMMIT_MS = 60 * 1000 };

bool krc_recorder_loses_logs_at(const struct krc_recorder *r, size_t index)
{
    const struct krc_saved_point *earlier = &r->waiting[index - 1].point;
    for (size_t i = 0; r->options.follows && i < earlier->log_count; i++)
        if (!krc_point_continues(&r->waiting[index].point, &earlier->logs[i]))
            return true;
    return false;
}

/* False: the later point has the log, too, or the replay has said nothing of it. */
static bool find_deleted_log(struct krc_recorder *r, const struct krc_saved_point *later,
                             const struct krc_point_log *log, struct krc_durable *report)
{
    if (!r->options.follows || krc_point_continues(later, log))
        return false;
    *report = krc_recorder_report_of(r, log);
    return report->to >= 0 && krc_same_or_unknown(&report->topic_id, &log->topic_id);
}

bool krc_recorder_awaits_deleted(struct krc_recorder *r, const struct krc_saved_point *earlier,
                                 const struct krc_waiting_point *later)
{
    struct krc_durable report;
    for (size_t i = 0; i < earlier->log_count; i++)
        if (find_deleted_log(r, &later->point, &earlier->logs[i], &report) &&
            report.to < report.position &&
            krc_point_doubt_of(&later->point, earlier->logs[i].topic) == NULL)
            return krc_monotonic_ms() - later->taken_ms < LAST_COMMIT_MS;
    return false;
}

static bool has_later_records(struct krc_recorder *r, const struct krc_saved_point *next,
                              const struct krc_point_log *log, struct krc_durable *report)
{
    return find_deleted_log(r, next, log, report) && report->history == log->history &&
           report->to > log->until;
}

/* A point stays consistent if it gets more records outside transactions: no group has passed them. */
static void extend_deleted_log(struct krc_recorder *r, struct krc_point_log *log,
                               const struct krc_durable *report)
{
    if (krc_greatest(report->plain_from, report->kept_from) <= log->until && log->tail.len == 0) {
        log->until = report->to;
        log->leader_epoch = -1;
        return;
    }
    krc_admin_report(
        r->config, KRC_FOUND_WARNING,
        KRC_IN_OFFSETS(log->topic, log->partition, log->until, report->to),
        "offsets %lld to %lld of %s-%d are saved, but the topic was deleted before a restore point "
        "included them; to get them, restore the topic with --history %d",
        (long long)log->until, (long long)report->to - 1, log->topic, (int)log->partition,
        (int)log->history);
}

/* Another run may have added a point while `next` waited.  What `next` lacks of it is new, not deleted. */
static bool is_newest_later(const struct krc_point_catalog *c, const struct krc_saved_point *next)
{
    return c->newest.id != c->last_added.id && c->newest.time_ms >= next->time_ms - next->taking_ms;
}

int krc_recorder_close_deleted(struct krc_recorder *r, const struct krc_saved_point *next,
                               krc_error *error)
{
    const struct krc_saved_point *newest = &r->catalog.newest;
    struct krc_saved_point last = {0};
    struct krc_durable report;
    const int64_t copied = newest->id;
    size_t i = 0;
    if (is_newest_later(&r->catalog, next))
        return KRC_OK;
    while (i < newest->log_count && !has_later_records(r, next, &newest->logs[i], &report))
        i++;
    int rc = i < newest->log_count ? krc_point_load(&last, r->storage, newest->id, error) : 0;
    for (; rc == 1 && i < last.log_count; i++)
        if (has_later_records(r, next, &last.logs[i], &report))
            extend_deleted_log(r, &last.logs[i], &report);
    last.time_ms = next->time_ms - 1;
    last.taking_ms = last.time_ms - last.id; /* another writer may have a later point than that */
    if (rc == 1)
        rc = krc_catalog_add(&r->catalog, r->storage, &last, error);
    if (rc == 1 && copied == r->confirmed.point && r->options.has_published != NULL)
        r->options.has_published(r->options.arg, last.id, r->confirmed.time_ms, true);
    krc_saved_point_free(&last);
    return rc == KRC_E_CORRUPT ? KRC_OK : rc;
}
