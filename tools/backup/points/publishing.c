/*
 * Saves the newest point whose records are durable.  For krc_run_backup, that is also one whose other
 * records will not come: it then doubts their topics.
 */
#include "admin/calls.h"
#include "backup/points/gone_topics.h"
#include "backup/points/waiting.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/metrics/stats.h"
#include "consumer/private.h"

/* ---- Logs that do not go on ------------------------------------------------------------------ */

/* A follower waits for a transaction unless it is stuck.  Other runs cannot wait at all. */
static bool is_behind_transaction(struct krc_recorder *r, const struct krc_point_log *log)
{
    const struct krc_blocker *blocker = krc_recorder_blocker_of(r, log);
    if (log->stable >= krc_log_needed_until(log) || krc_recorder_report_of(r, log).to < log->stable)
        return false;
    return !r->options.follows ||
           (blocker != NULL && blocker->is_stuck && blocker->stable == log->stable);
}

/* Returns how long a point has waited for a log, without the time behind a young transaction. */
static int64_t waited_ms(const struct krc_recorder *r, const struct krc_waiting_point *w,
                         const struct krc_point_log *log)
{
    const struct krc_blocker *blocker = krc_recorder_blocker_of(r, log);
    return krc_monotonic_ms() -
           krc_greatest(w->taken_ms, blocker != NULL ? blocker->excused_ms : 0);
}

static bool is_stuck(struct krc_recorder *r, const struct krc_waiting_point *w,
                     const struct krc_point_log *log)
{
    const struct krc_durable report = krc_recorder_report_of(r, log);
    struct krc_topic_pause pause;
    if (krc_recorder_has_given_up(r, log) || krc_recorder_is_paused(r, log->topic, &pause) ||
        is_behind_transaction(r, log))
        return true;
    return r->options.follows
               ? waited_ms(r, w, log) >= krc_recorder_patience_ms(r)
               : r->options.group == NULL && krc_is_other_topic(&report.topic_id, &log->topic_id);
}

static bool is_publishable(struct krc_recorder *r, const struct krc_waiting_point *w)
{
    const struct krc_saved_point *p = &w->point;
    for (const struct krc_point_log *log = p->logs; log < p->logs + p->log_count; log++)
        if (krc_recorder_lags(r, log) && !(r->means.narrows && is_stuck(r, w, log)))
            return false;
    return true;
}

static void doubt_stuck_log(struct krc_recorder *r, struct krc_waiting_point *w, krc *handle,
                            const struct krc_point_log *log)
{
    struct krc_topic_pause pause;
    if (!krc_is_log_there(handle, log))
        krc_point_doubt_topic(&w->point, log->topic, KRC_CURABLE,
                              "topic %s was deleted before it was saved", log->topic);
    else if (krc_recorder_is_paused(r, log->topic, &pause))
        krc_point_doubt_topic(&w->point, log->topic, KRC_LASTING, "topic %s cannot be saved: %s",
                              log->topic, pause.why);
    else if (!krc_recorder_has_given_up(r, log) && is_behind_transaction(r, log))
        krc_point_doubt_topic(&w->point, log->topic, KRC_CURABLE,
                              "it lacks records of %s-%d that are behind the open transaction at "
                              "offset %lld; back up again when that has ended (see krc txns)",
                              log->topic, (int)log->partition, (long long)log->stable);
    else
        krc_point_doubt_topic(&w->point, log->topic, KRC_LASTING,
                              "%s-%d was not saved up to offset %lld", log->topic,
                              (int)log->partition, (long long)log->until);
}

/* Whether the newest point says nothing of the topic, although an earlier one may have it. */
static bool is_damaged_or_hides(const struct krc_point_catalog *c, const char *topic)
{
    return c->newest.id != c->newest_id || (krc_point_find_log(&c->newest, topic, 0) == NULL &&
                                            krc_point_doubt_of(&c->newest, topic) != NULL);
}

/* It gets what the archive has of it: by the replay's report or the point before, whichever is further. */
static int shorten_log(struct krc_recorder *r, struct krc_point_log *log,
                       struct krc_earlier_point *earlier, krc_error *error)
{
    const struct krc_durable report = krc_recorder_report_of(r, log);
    const struct krc_saved_point *last = &r->catalog.newest;
    if (is_damaged_or_hides(&r->catalog, log->topic)) {
        KRC_TRY(krc_find_earlier_point(earlier, log->topic, error));
        last = &earlier->point;
    }
    const struct krc_point_log *then = krc_point_find_log(last, log->topic, log->partition);
    krc_buffer_free(&log->tail);
    log->is_unseen = true;
    log->later_count = 0;
    log->start = log->leader_epoch = -1;
    log->history = 0;
    log->until = log->absent = 0;
    if (report.to >= 0 && krc_same_or_unknown(&report.topic_id, &log->topic_id)) {
        log->history = report.history;
        log->until = report.to;
        log->absent = report.all_absent;
    }
    if (then != NULL && krc_same_or_unknown(&then->topic_id, &log->topic_id) &&
        krc_log_is_behind(log, then)) {
        log->history = then->history;
        log->until = krc_log_needed_until(then);
        log->absent = then->absent;
    }
    return KRC_OK;
}

static int shorten_stuck_logs(struct krc_recorder *r, struct krc_waiting_point *w, krc_error *error)
{
    struct krc_saved_point *p = &w->point;
    struct krc_earlier_point earlier = {r->storage, .topic = ""};
    krc *handle = NULL;
    int rc = KRC_OK;
    if (krc_recorder_lagging_log(r, p) != NULL)
        KRC_TRY(krc_recorder_list_anew(r, &handle, error));
    for (struct krc_point_log *log = p->logs; rc >= 0 && log < p->logs + p->log_count; log++) {
        bool lags = handle != NULL && krc_recorder_lags(r, log);
        if (lags)
            doubt_stuck_log(r, w, handle, log);
        if (lags || log->is_unseen)
            rc = shorten_log(r, log, &earlier, error);
    }
    krc_saved_point_free(&earlier.point);
    return rc;
}

/* A topic that the replay has given up would fail again, unless it is gone. */
static bool is_curable(struct krc_recorder *r, const struct krc_saved_point *p)
{
    for (const struct krc_doubt *d = p->doubts; d < p->doubts + p->doubt_count; d++) {
        const struct krc_point_log *log;
        bool has_failed = false;
        for (int32_t i = 0; (log = krc_point_find_log(p, d->topic, i)) != NULL; i++)
            has_failed |= krc_recorder_has_given_up(r, log) &&
                          krc_is_log_there(krc_admin_source(r->admin), log);
        if (d->is_curable && !has_failed)
            return true;
    }
    return false;
}

/* ---- Publishing ------------------------------------------------------------------------------ */

static int ask_suspect_logs(struct krc_recorder *r, struct krc_waiting_point *w,
                            struct krc_offset_query *queries, krc_error *error)
{
    const struct krc_point_log *logs = w->point.logs;
    size_t count = 0;
    krc *handle;
    KRC_TRY(krc_recorder_list_anew(r, &handle, error));
    for (size_t i = 0; i < w->point.log_count; i++) {
        w->since[i].start = w->since[i].end = -1;
        if (!krc_log_is_suspect(&logs[i], &w->since[i]) || !krc_is_log_there(handle, &logs[i]))
            continue;
        queries[count] = queries[count + 1] = (struct krc_offset_query){
            logs[i].topic, logs[i].partition, .kind = KRC_LOG_START_OFFSET};
        queries[count + 1].kind = KRC_HIGH_WATERMARK;
        count += 2;
    }
    KRC_TRY(krc_list_all_offsets(handle, queries, count, error));
    for (const struct krc_offset_query *q = queries; q < queries + count; q += 2) {
        struct krc_log_since *since =
            &w->since[krc_point_find_log(&w->point, q->topic, q->partition) - logs];
        since->start = q[0].offset;
        since->end = q[1].offset;
    }
    return KRC_OK;
}

/* The cluster is asked only if that is needed: it may have died since. */
static int check_saved_records(struct krc_recorder *r, struct krc_waiting_point *w,
                               krc_error *error)
{
    bool has_suspects = false;
    for (size_t i = 0; i < w->point.log_count; i++) {
        struct krc_point_log *log = &w->point.logs[i];
        const struct krc_durable report = w->since[i].saved = krc_recorder_report_of(r, log);
        if (log->is_unseen)
            continue;
        if (report.to >= log->until && report.kept_from <= log->tail_from)
            krc_buffer_free(&log->tail);
        log->history = report.history;
        log->absent = report.all_absent;
        has_suspects |= krc_log_is_suspect(log, &w->since[i]);
    }
    if (!has_suspects)
        return KRC_OK;
    struct krc_offset_query *queries = calloc(w->point.log_count, 2 * sizeof *queries);
    int rc = queries == NULL ? krc_fail_nomem(error, w->point.log_count * 2 * sizeof *queries)
                             : ask_suspect_logs(r, w, queries, error);
    free(queries);
    KRC_TRY(rc);
    krc_point_check_late_losses(&w->point, w->since);
    return KRC_OK;
}

/* The next point lacks the topic, too, so this is said once. */
static void warn_of_dropped_topics(const struct krc_recorder *r,
                                   const struct krc_saved_point *point)
{
    const struct krc_saved_point *last = &r->catalog.newest;
    for (const struct krc_point_log *log = last->logs; log < last->logs + last->log_count; log++)
        if (log->partition == 0 && krc_point_find_log(point, log->topic, 0) == NULL &&
            krc_point_doubt_of(point, log->topic) == NULL)
            krc_admin_report(r->config, KRC_FOUND_WARNING, KRC_IN_TOPIC(log->topic),
                             "topic %s %s, so the new restore point lacks it; the last point that "
                             "has the topic is %lld",
                             log->topic,
                             krc_point_find_deleted(point, log->topic) != NULL
                                 ? "was deleted"
                                 : "is no longer selected",
                             (long long)last->id);
}

/* A partition that was added since the last point began at offset 0.  Kafka Streams purges what it has
 * read, which is no loss. */
static void report_trimmed_partitions(const struct krc_recorder *r,
                                      const struct krc_waiting_point *w)
{
    for (size_t i = 0; i < w->point.log_count; i++) {
        const struct krc_point_log *log = &w->point.logs[i];
        const struct krc_durable *saved = &w->since[i].saved;
        if (saved->kept_from <= 0 || saved->has_loss || krc_has_repartition_name(log->topic))
            continue;
        const struct krc_point_log *then = krc_point_find_log(&r->catalog.newest, log->topic, 0);
        if (then != NULL && then->partitions > 0 && log->partition >= then->partitions &&
            !krc_is_other_topic(&then->topic_id, &log->topic_id))
            krc_admin_report(
                r->config, KRC_FOUND_OFFSETS_LOST,
                KRC_IN_OFFSETS(log->topic, log->partition, 0, saved->kept_from),
                "%s-%d was added after the last restore point, and Kafka deleted its offsets 0 to "
                "%lld before they were saved; back up more often, or raise the retention",
                log->topic, (int)log->partition, (long long)saved->kept_from - 1);
    }
}

/* This comes last, because a topic keeps its first doubt.  The points of a replay stay proven. */
static void doubt_refused_settings(const struct krc_recorder *r, struct krc_saved_point *p)
{
    for (const struct krc_point_log *log = p->logs; log < p->logs + p->log_count; log++)
        if (log->are_settings_refused && r->means.narrows)
            krc_point_doubt_topic(p, log->topic, KRC_LASTING,
                                  "it lacks the settings of topic %s: grant DescribeConfigs on it",
                                  log->topic);
}

static int complete_point(struct krc_recorder *r, struct krc_waiting_point *w, krc_error *error)
{
    krc *handle;
    KRC_TRY(krc_recorder_open_storage(r, error));
    KRC_TRY(krc_catalog_look(&r->catalog, r->storage, error));
    KRC_TRY(shorten_stuck_logs(r, w, error));
    KRC_TRY(check_saved_records(r, w, error));
    doubt_refused_settings(r, &w->point);
    if (r->options.follows)
        return KRC_OK;
    KRC_TRY(krc_recorder_open_cluster(r, &handle, error));
    /* there may have been no archive when it was taken */
    return krc_recorder_explain_topics(r, handle, &w->point, error);
}

/* The old gaps of a full copy spoil the points that a follower takes meanwhile.  So the proven point before
 * the copy lasts as if it had been taken now. */
static void outlast_full_copies(struct krc_recorder *r, const struct krc_saved_point *spoiled)
{
    const struct krc_full_copies *copies = r->options.full_copies;
    if (!r->options.follows || copies == NULL || r->keeps_proven_ms != 0 ||
        r->confirmed.point != r->catalog.newest_id)
        return;
    for (size_t i = 0; i < spoiled->doubt_count; i++)
        if (!spoiled->doubts[i].is_curable)
            return;
    for (size_t i = 0; i < spoiled->log_count; i++) {
        const struct krc_point_log *log = &spoiled->logs[i];
        if (krc_partition_map_find(&copies->begun, log->topic, log->partition) != NULL)
            r->keeps_proven_ms = krc_monotonic_ms() + KRC_UNPROVEN_AFTER_MS;
    }
}

static bool doubts_unreadable_topic(struct krc_recorder *r, const struct krc_saved_point *p)
{
    struct krc_topic_pause pause;
    for (const struct krc_doubt *d = p->doubts; d < p->doubts + p->doubt_count; d++)
        if (!krc_is_every_topic(d->topic) && !d->is_curable &&
            (krc_point_find_log(p, d->topic, 0) == NULL ||
             krc_recorder_is_paused(r, d->topic, &pause)))
            return true;
    return false;
}

/* At a follower's end, a hidden or paused topic must not leave the others' last records without a point. */
static bool yields_to_proven(struct krc_recorder *r, const struct krc_waiting_point *w)
{
    return w->taken_ms < r->keeps_proven_ms &&
           !(r->is_ending && doubts_unreadable_topic(r, &w->point));
}

/* Returns enum krc_point_outcome; KRC_POINT_NONE: it is spoiled, and a better one is recent or near. */
static int publish_point(struct krc_recorder *r, struct krc_waiting_point *w, krc_error *error)
{
    struct krc_saved_point *point = &w->point;
    KRC_TRY(complete_point(r, w, error));
    bool is_proven = point->reason[0] == '\0';
    if (!is_proven)
        outlast_full_copies(r, point);
    if (!is_proven && yields_to_proven(r, w))
        return KRC_POINT_NONE;
    if (!is_proven && r->was_fenced && !r->options.follows)
        return KRC_POINT_UNPROVEN; /* it would hide the point of the other run */
    if (r->options.may_retake && (w->lacks_logs || is_curable(r, point)) &&
        !krc_recorder_has_sole_evidence(r, w)) {
        if (is_proven)
            krc_point_doubt(point, "topics or partitions were created meanwhile");
        return KRC_POINT_SPOILED;
    }
    int awaits_copy = krc_recorder_check_compacted(r, w, error);
    KRC_TRY(awaits_copy);
    if (awaits_copy) {
        krc_point_doubt(point, "it may lack tombstones");
        return r->options.follows ? KRC_POINT_NONE : KRC_POINT_SPOILED;
    }
    KRC_TRY(krc_recorder_close_deleted(r, point, error));
    if (r->means.narrows) {
        warn_of_dropped_topics(r, point);
        report_trimmed_partitions(r, w);
    }
    KRC_TRY(krc_catalog_add(&r->catalog, r->storage, point, error));
    if (r->options.has_published != NULL)
        r->options.has_published(r->options.arg, r->catalog.newest_id, point->time_ms, is_proven);
    if (!is_proven)
        return KRC_POINT_UNPROVEN;
    r->keeps_proven_ms = krc_proven_lasts_until(r, w);
    r->confirmed = (struct krc_confirmation){r->catalog.newest_id, .time_ms = point->time_ms};
    krc_stats_set_point(r->options.stats, point->time_ms);
    return KRC_POINT_PROVEN;
}

size_t krc_recorder_count_publishable(struct krc_recorder *r, size_t count)
{
    while (count > 0 && !is_publishable(r, &r->waiting[count - 1]))
        count--;
    return count;
}

/* The same for all points, but it passes no deleted topic whose records are saved, or soon will be. */
static size_t count_up_to_next(struct krc_recorder *r)
{
    size_t durable = krc_recorder_count_publishable(r, r->count);
    for (size_t i = 1; i < durable; i++) {
        if (!krc_recorder_loses_logs_at(r, i))
            continue;
        size_t earlier = krc_recorder_count_publishable(r, i);
        if (earlier > 0 || krc_recorder_awaits_deleted(r, &r->waiting[i - 1].point, &r->waiting[i]))
            durable = earlier;
    }
    return durable > 0 && krc_recorder_awaits_deleted(r, &r->catalog.newest, &r->waiting[0])
               ? 0
               : durable;
}

int krc_recorder_publish(struct krc_recorder *r, krc_error *error)
{
    int outcome = KRC_POINT_NONE;
    pthread_mutex_lock(&r->mutex);
    int rc = krc_return(r->failure.code, &r->failure, error);
    r->failure.code = KRC_OK;
    pthread_mutex_unlock(&r->mutex);
    KRC_TRY(rc);
    for (size_t count; outcome <= KRC_POINT_PROVEN && (count = count_up_to_next(r)) > 0;) {
        struct krc_waiting_point *w = &r->waiting[count - 1];
        if ((rc = publish_point(r, w, error)) < 0)
            return krc_recorder_close_after(r, "save", error);
        if (rc > KRC_POINT_PROVEN)
            krc_fail(error, KRC_E_INCOMPLETE, "the restore point may not be consistent: %s",
                     w->point.reason);
        outcome = rc != KRC_POINT_NONE ? rc : outcome;
        krc_recorder_drop_oldest(r, count);
    }
    return outcome;
}

bool krc_recorder_has_waiting(const struct krc_recorder *r)
{
    return r->count > 0;
}

/* ---- The lack of a point --------------------------------------------------------------------- */

static int check_given_up_logs(struct krc_recorder *r, const struct krc_saved_point *p,
                               krc_error *error)
{
    for (const struct krc_point_log *log = p->logs; log < p->logs + p->log_count; log++)
        if (krc_recorder_has_given_up(r, log) && krc_recorder_lags(r, log))
            return krc_fail(error, KRC_E_BUSY,
                            "no new restore point: %s-%d is no longer being saved; remove the "
                            "cause, and restart the backup",
                            log->topic, (int)log->partition);
    return KRC_OK;
}

bool krc_recorder_only_lacks_time(struct krc_recorder *r)
{
    const struct krc_saved_point *p = &r->waiting->point;
    for (size_t i = 0; r->count > 0 && i < p->log_count; i++) {
        const struct krc_point_log *log = &p->logs[i];
        const struct krc_durable report = krc_recorder_report_of(r, log);
        bool has_lost_commit = report.position > krc_greatest(report.to, 0);
        if (krc_recorder_lags(r, log) && (has_lost_commit || is_stuck(r, r->waiting, log)))
            return false;
    }
    return r->count > 0 && p->reason[0] == '\0';
}

int krc_recorder_check_waiting(struct krc_recorder *r, int64_t patience_ms, krc_error *error)
{
    if (r->count > 0)
        KRC_TRY(check_given_up_logs(r, &r->waiting[r->count - 1].point, error));
    for (size_t i = 0; r->count > 0 && i < r->waiting->point.log_count; i++) {
        const struct krc_point_log *log = &r->waiting->point.logs[i];
        if (waited_ms(r, r->waiting, log) >= patience_ms && krc_recorder_lags(r, log))
            return krc_fail(
                error, KRC_E_BUSY,
                "no new restore point: the archive has not reached offset %lld of %s-%d",
                (long long)log->until, log->topic, (int)log->partition);
    }
    return KRC_OK;
}

int krc_recorder_mark_outdated(struct krc_recorder *r, int64_t since_ms, const krc_error *why,
                               krc_error *error)
{
    if (krc_recorder_open_storage(r, error) < 0 ||
        krc_catalog_outdate(&r->catalog, r->storage, since_ms, why->message, error) < 0)
        return krc_recorder_close_after(r, "record the lack of", error);
    return KRC_OK;
}
