/*
 * Points are ordered as they were written, and only the gaps between their times count.  So a clock that
 * jumps ages them by a week at most.
 */
#include "backup/prune/retention.h"

#include "backup/points/catalog.h"
#include "base/bytes.h"
#include "base/topic_partition.h"
#include "base/vec.h"

#define GAP_MAX_MS (INT64_C(7) * 24 * 60 * 60 * 1000)
enum { IDS_APART_MS = 60 * 1000 };

/* ---- Which points ---------------------------------------------------------------------------- */

struct point_series {
    struct krc_storage *storage;
    struct dated_point {
        int64_t id, time_ms;
        enum { POINT_UNREAD, POINT_PROVEN, POINT_UNPROVEN } proof;
    } *points; /* the newest first */
    size_t count;
};

static int add_to_series(void *arg, int64_t id, krc_error *error)
{
    struct point_series *s = arg;
    KRC_TRY(KRC_GROW(s->points, s->count, error));
    s->points[s->count++] = (struct dated_point){id, .time_ms = id};
    return 0;
}

/* A damaged point proves nothing. */
static int read_dated_point(const struct point_series *s, size_t i, krc_error *error)
{
    struct krc_saved_point point = {0};
    struct dated_point *d = &s->points[i];
    if (d->proof != POINT_UNREAD)
        return KRC_OK;
    int rc = krc_point_load_part(&point, s->storage, d->id, KRC_POINT_HEAD, error);
    d->proof = rc == 1 && point.reason[0] == '\0' ? POINT_PROVEN : POINT_UNPROVEN;
    d->time_ms = rc == 1 ? point.time_ms : d->id;
    krc_saved_point_free(&point);
    return rc == KRC_E_CORRUPT ? KRC_OK : rc;
}

/* An id is its point's time, unless it has only followed the id before it. */
static int date_point(void *arg, size_t i, krc_error *error)
{
    const struct point_series *s = arg;
    bool may_be_ahead = i + 1 == s->count || s->points[i].id - s->points[i + 1].id < IDS_APART_MS;
    return may_be_ahead ? read_dated_point(s, i, error) : KRC_OK;
}

/* Moves `*i` to the first proven point from there on, and loads it.  0: there is none. */
static int load_next_proven(const struct point_series *s, size_t *i, struct krc_saved_point *point,
                            krc_error *error)
{
    for (; *i < s->count; ++*i) {
        KRC_TRY(read_dated_point(s, *i, error));
        int rc = s->points[*i].proof == POINT_PROVEN
                     ? krc_point_load(point, s->storage, s->points[*i].id, error)
                     : 0;
        if (rc != 0 && rc != KRC_E_CORRUPT)
            return rc;
        krc_saved_point_free(point);
    }
    return 0;
}

/* The index of the first point before the window. */
static size_t end_of_window(const struct point_series *s, size_t newest, int64_t keep_ms)
{
    int64_t age_ms = 0;
    size_t i = newest + 1;
    for (; i < s->count; i++) {
        age_ms +=
            krc_least(krc_greatest(s->points[i - 1].time_ms - s->points[i].time_ms, 0), GAP_MAX_MS);
        if (age_ms > keep_ms)
            break;
    }
    return i;
}

static int choose_points(struct krc_retention *r, struct point_series *s, int64_t keep_ms,
                         krc_error *error)
{
    size_t newest = 0;
    KRC_TRY(krc_points_each(s->storage, KRC_LAST_POINT, add_to_series, s, error));
    KRC_TRY(krc_storage_run_each(s->storage, s->count, date_point, s, error));
    int rc = load_next_proven(s, &newest, &r->newest, error);
    if (rc <= 0)
        return rc;
    size_t end = end_of_window(s, newest, keep_ms), last = end;
    KRC_TRY(rc = load_next_proven(s, &last, &r->oldest, error));
    for (size_t i = end; i < s->count; i++)
        if (i != last) {
            KRC_TRY(KRC_GROW(r->expiring, r->expiring_count, error));
            r->expiring[r->expiring_count++] = s->points[i].id;
        }
    if (rc == 0 && (rc = krc_point_load(&r->oldest, s->storage, s->points[end - 1].id, error)) ==
                       KRC_E_CORRUPT)
        krc_saved_point_free(&r->oldest);
    return rc < 0 && rc != KRC_E_CORRUPT ? rc : 1;
}

int krc_retention_find(struct krc_retention *r, struct krc_storage *storage, int64_t keep_ms,
                       krc_error *error)
{
    struct point_series s = {.storage = storage};
    int rc = choose_points(r, &s, keep_ms, error);
    free(s.points);
    return rc;
}

void krc_retention_free(struct krc_retention *r)
{
    krc_saved_point_free(&r->oldest);
    krc_saved_point_free(&r->newest);
    free(r->expiring);
}

/* ---- Which offsets --------------------------------------------------------------------------- */

/* Whether the partition had begun another topic's log by the point. */
static bool was_replaced(const struct krc_saved_point *point, const struct krc_manifest_history *h)
{
    const struct krc_point_log *log = krc_point_find_log(point, h->topic, h->partition);
    const struct krc_deleted_topic *deleted = krc_point_find_deleted(point, h->topic);
    for (bool is_other = false; !h->is_newest;) {
        h++;
        is_other |= h->cause == KRC_HISTORY_RECREATED;
        if (is_other && (log != NULL ? h->number <= log->history
                                     : deleted != NULL && !krc_uuid_is_zero(&deleted->id) &&
                                           krc_uuid_equal(&deleted->id, &h->topic_id)))
            return true;
    }
    return false;
}

/* The new topic may have fewer partitions, so its first one speaks for the others.  That a point lacks a
 * topic proves nothing. */
static bool was_deleted_by(const struct krc_saved_point *point,
                           const struct krc_manifest_history *h)
{
    const struct krc_deleted_topic *deleted = krc_point_find_deleted(point, h->topic);
    const struct krc_point_log *log = krc_point_find_log(point, h->topic, 0);
    const struct krc_manifest_history *first =
        krc_manifest_find(h->manifest, h->topic, 0, INT32_MAX);
    if (was_replaced(point, h))
        return true;
    if (krc_uuid_is_zero(&h->topic_id) ||
        (log != NULL && !krc_uuid_differs(&log->topic_id, &h->topic_id)))
        return false;
    if (deleted != NULL && krc_uuid_equal(&deleted->id, &h->topic_id))
        return true;
    while (first != NULL && !krc_uuid_equal(&first->topic_id, &h->topic_id))
        first = first->cause == KRC_HISTORY_FIRST ? NULL : first - 1;
    return first != NULL && was_replaced(point, first);
}

/* After a truncation, the point's log has the earlier offsets of the histories before it.  -1: the
 * point does not read this history, or does not say where its log starts. */
static int64_t start_in_point(const struct krc_saved_point *point,
                              const struct krc_manifest_history *h)
{
    const struct krc_point_log *log = krc_point_find_log(point, h->topic, h->partition);
    while (log != NULL && h->number < log->history && !h->is_newest &&
           h[1].cause == KRC_HISTORY_TRUNCATED)
        h++;
    return log != NULL && h->number == log->history &&
                   !krc_uuid_differs(&h->topic_id, &log->topic_id)
               ? log->start
               : -1;
}

/* An unclean election may move a log's start back, so the newest point counts, too. */
int64_t krc_retention_floor(const void *retention, const struct krc_manifest_history *h)
{
    const struct krc_retention *r = retention;
    int64_t then = start_in_point(&r->oldest, h), now = start_in_point(&r->newest, h);
    if (then < 0)
        return now < 0 && was_deleted_by(&r->oldest, h) ? INT64_MAX : 0;
    return now >= 0 ? krc_least(then, now) : then;
}

int64_t krc_point_floor(const struct krc_saved_point *point, const struct krc_manifest_history *h)
{
    const struct krc_point_log *log = krc_point_find_log(point, h->topic, h->partition);
    return log == NULL || was_replaced(point, h) ? INT64_MAX
                                                 : krc_greatest(start_in_point(point, h), 0);
}
