/*
 * Carries two facts about each compacted partition from one restore point to the next: whether it
 * may lack tombstones, and when it was last saved in full.
 */
#include "backup/points/gone_topics.h"
#include "backup/points/waiting.h"
#include "base/clock.h"

/* A history that has all of the log has no older records that a tombstone was meant for. */
static bool is_saved_anew(const struct krc_saved_point *last, const struct krc_point_log *log,
                          const struct krc_log_since *since)
{
    const struct krc_point_log *then = krc_point_find_log(last, log->topic, log->partition);
    return then != NULL && then->history > 0 && then->history < log->history &&
           since->saved.kept_from <= log->start;
}

/* No run that has left records without a point has looked sooner.  0: unknown. */
static int64_t earliest_look_ms(const struct krc_recorder *r)
{
    const struct krc_saved_point *newest = &r->catalog.newest;
    return newest->id > 0 && r->confirmed.point == 0
               ? newest->time_ms
               : krc_greatest(newest->time_ms, r->confirmed.time_ms);
}

/* With the points themselves.  A member cannot tell which gaps are new. */
static bool may_have_lost_doubts(const struct krc_recorder *r)
{
    return r->confirmed.point > 0 && r->catalog.newest_id == 0 &&
           (!r->confirmed.is_flawless || r->options.group != NULL);
}

/* A journal does not tell a member which run has saved them. */
static bool may_have_earlier_records(const struct krc_recorder *r, const struct krc_point_log *log,
                                     const struct krc_durable *saved)
{
    const struct krc_partition_map *renewed = krc_supervisor_of(r->config)->renewed;
    return r->options.group == NULL || renewed == NULL
               ? saved->had_records
               : krc_partition_map_find(renewed, log->topic, log->partition) == NULL;
}

static bool lacks_earlier_look(const struct krc_saved_point *last, const struct krc_point_log *log,
                               const struct krc_log_since *since)
{
    const struct krc_point_log *then = krc_point_find_log(last, log->topic, log->partition);
    return then == NULL || then->until == 0 || is_saved_anew(last, log, since);
}

static bool has_late_gaps(const struct krc_recorder *r, const struct krc_waiting_point *w,
                          size_t index)
{
    const struct krc_durable *saved = &w->since[index].saved;
    const struct krc_point_log *log = &w->point.logs[index];
    if (!saved->had_records || saved->absent == 0 || !krc_is_log_compacted(&w->point, log))
        return false;
    int64_t kept_ms =
        krc_settings_number(krc_point_settings(&w->point, log), "delete.retention.ms");
    int64_t looked_ms = earliest_look_ms(r);
    return looked_ms > 0 && kept_ms >= 0 && krc_now_ms() - looked_ms >= kept_ms;
}

bool krc_recorder_has_sole_evidence(const struct krc_recorder *r, const struct krc_waiting_point *w)
{
    for (size_t i = 0; i < w->point.log_count; i++)
        if (lacks_earlier_look(&r->catalog.newest, &w->point.logs[i], &w->since[i]) &&
            has_late_gaps(r, w, i))
            return true;
    return false;
}

/* A run that was killed may have saved records of a log that no point has.  True: the doubt is new. */
static bool check_records_of_no_point(const struct krc_recorder *r, struct krc_waiting_point *w,
                                      size_t index)
{
    const struct krc_durable *saved = &w->since[index].saved;
    struct krc_point_log *log = &w->point.logs[index];
    if (log->absent == 0 || !krc_is_log_compacted(&w->point, log))
        return false;
    if (may_have_lost_doubts(r) && may_have_earlier_records(r, log, saved))
        return log->may_lack_tombstones = true;
    if (saved->had_records && saved->absent > 0 && earliest_look_ms(r) == 0)
        krc_admin_report(r->config, KRC_FOUND_WARNING, KRC_IN_PARTITION(log->topic, log->partition),
                         "%s-%d was compacted, and the archive does not say when its earlier "
                         "records were saved: if that was longer ago than delete.retention.ms, "
                         "tombstones may be lost, so back up into a new archive",
                         log->topic, (int)log->partition);
    return log->may_lack_tombstones = has_late_gaps(r, w, index);
}

static void warn_of_tombstones(const struct krc_recorder *r, const struct krc_point_log *log)
{
    krc_admin_report(
        r->config, r->means.narrows ? KRC_FOUND_OFFSETS_LOST : KRC_FOUND_WARNING,
        KRC_IN_PARTITION(log->topic, log->partition),
        "%s-%d was compacted, and %s: "
        "tombstones may be missing, so a restore may bring back deleted keys; %s more often",
        log->topic, (int)log->partition,
        may_have_lost_doubts(r) ? "its restore points are lost"
                                : "its last backup is older than its delete.retention.ms",
        r->means.narrows ? "add --full-every or run krc repair -b, and back up"
                         : "back up into a new archive, and");
}

/* 1: it may lack tombstones, and the next round cures that. */
static int check_compacted_log(struct krc_recorder *r, struct krc_waiting_point *w, size_t index,
                               struct krc_earlier_point *earlier, krc_error *error)
{
    const struct krc_saved_point *last = &r->catalog.newest;
    struct krc_full_copies *copies = r->options.full_copies;
    struct krc_point_log *log = &w->point.logs[index];
    if (log->absent > 0 && r->catalog.newest_id > 0 &&
        krc_point_find_log(last, log->topic, 0) == NULL) {
        KRC_TRY(krc_find_earlier_point(earlier, log->topic, error));
        last = &earlier->point;
    }
    bool is_anew = is_saved_anew(last, log, &w->since[index]);
    bool is_news =
        !is_anew && krc_point_check_tombstones(&w->point, log, last, r->confirmed, krc_now_ms());
    if (lacks_earlier_look(last, log, &w->since[index]))
        is_news = check_records_of_no_point(r, w, index);
    krc_point_date_copy(&w->point, log, last, is_anew);
    int gets_copy = copies != NULL ? krc_full_copies_check(copies, &w->point, log, error) : 0;
    KRC_TRY(gets_copy);
    if (is_news && !gets_copy)
        warn_of_tombstones(r, log);
    return gets_copy && log->may_lack_tombstones;
}

int krc_recorder_check_compacted(struct krc_recorder *r, struct krc_waiting_point *w,
                                 krc_error *error)
{
    struct krc_earlier_point earlier = {r->storage, .topic = ""};
    bool awaits_copy = false;
    int rc = 0;
    for (size_t i = 0; rc >= 0 && i < w->point.log_count; i++)
        awaits_copy |= (rc = check_compacted_log(r, w, i, &earlier, error)) == 1;
    krc_saved_point_free(&earlier.point);
    return rc < 0 ? rc : awaits_copy;
}
