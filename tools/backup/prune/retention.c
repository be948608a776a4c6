/*
 * Decides which restore points the option "keep-ms" keeps.
 *
 * Points are ordered as they were written, and only the gaps between their times count.  So a clock that
 * jumps ages them by a week at most.
 */
#include "backup/prune/retention.h"

#include "backup/points/catalog.h"
#include "base/bytes.h"
#include "base/vec.h"

#define GAP_MAX_MS (INT64_C(7) * 24 * 60 * 60 * 1000)
enum { IDS_APART_MS = 60 * 1000 };

/* ---- Which points ---------------------------------------------------------------------------- */

struct point_series {
    struct krc_storage *storage;
    struct dated_point {
        int64_t id, time_ms;
        enum point_proof { POINT_UNREAD, POINT_UNPROVEN, POINT_PARTLY_PROVEN, POINT_PROVEN } proof;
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
    d->proof = rc != 1 || krc_point_is_doubted_whole(&point) ? POINT_UNPROVEN
               : point.doubt_count > 0                       ? POINT_PARTLY_PROVEN
                                                             : POINT_PROVEN;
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

/* Moves `*i` to the first point from there on that has at least this proof, and loads it.  0: there is none. */
static int load_next_proven(const struct point_series *s, enum point_proof least, size_t *i,
                            struct krc_saved_point *point, krc_error *error)
{
    for (; *i < s->count; ++*i) {
        KRC_TRY(read_dated_point(s, *i, error));
        int rc = s->points[*i].proof >= least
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

/* A slow run may save its point after a later one of another run. */
static int load_overtaken(struct krc_retention *r, const struct point_series *s, size_t kept,
                          krc_error *error)
{
    struct dated_point earliest = {.time_ms = r->oldest.time_ms};
    for (size_t i = 0; i < kept; i++)
        if (s->points[i].time_ms < earliest.time_ms)
            earliest = s->points[i];
    int rc = earliest.id > 0 ? krc_point_load(&r->overtaken, s->storage, earliest.id, error) : 0;
    if (rc != 1)
        krc_saved_point_free(&r->overtaken);
    return rc;
}

/* A topic that stays in doubt does not keep the period from moving on. */
static int choose_points(struct krc_retention *r, struct point_series *s, int64_t keep_ms,
                         krc_error *error)
{
    size_t newest = 0;
    KRC_TRY(krc_points_each(s->storage, KRC_LAST_POINT, add_to_series, s, error));
    KRC_TRY(krc_storage_run_each(s->storage, s->count, date_point, s, error));
    int rc = load_next_proven(s, POINT_PARTLY_PROVEN, &newest, &r->newest, error);
    if (rc <= 0)
        return rc;
    size_t end = end_of_window(s, newest, keep_ms), last = end;
    r->is_young = end == s->count;
    KRC_TRY(rc = load_next_proven(s, s->points[newest].proof, &last, &r->oldest, error));
    for (size_t i = end; i < s->count; i++)
        if (i != last) {
            KRC_TRY(KRC_GROW(r->expiring, r->expiring_count, error));
            r->expiring[r->expiring_count++] = s->points[i].id;
        }
    if (rc == 0 && (rc = krc_point_load(&r->oldest, s->storage, s->points[end - 1].id, error)) ==
                       KRC_E_CORRUPT)
        krc_saved_point_free(&r->oldest);
    if (rc == 1)
        rc = load_overtaken(r, s, end, error);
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
    krc_saved_point_free(&r->overtaken);
    krc_saved_point_free(&r->newest);
    for (size_t i = 0; i < r->spared_count; i++)
        krc_saved_point_free(&r->spared[i]);
    free(r->spared);
    free(r->expiring);
}

/* ---- The last good points -------------------------------------------------------------------- */

struct good_point_search {
    struct krc_retention *retention;
    struct krc_storage *storage;
    const struct krc_point_evidence *evidence;
    const char *
        *wanted; /* topics for which no good point is known yet; NULL stands for all at once */
    size_t count;
    struct krc_partition_map flawed; /* the topics that were ever among them */
    krc_error *error;
};

static int want_good_point(struct good_point_search *s, const char *topic)
{
    KRC_TRY(KRC_GROW(s->wanted, s->count, s->error));
    s->wanted[s->count++] = topic;
    return KRC_OK;
}

static int want_flawed_topic(void *arg, const struct krc_flaw *flaw)
{
    struct good_point_search *s = arg;
    const char *name = flaw->topic != NULL ? flaw->topic : "";
    int is_known = krc_partition_map_add(&s->flawed, name, 0, 0, s->error);
    KRC_TRY(is_known);
    return is_known ? 0 : want_good_point(s, flaw->topic);
}

static bool is_wanted_topic(const void *wanted, const char *topic, int32_t partition)
{
    (void)partition;
    return wanted == NULL || strcmp(wanted, topic) == 0;
}

static bool is_good_in(const struct krc_saved_point *point, const char *topic,
                       struct krc_point_evidence evidence)
{
    struct krc_flaw flaw;
    evidence.selects = is_wanted_topic;
    evidence.selection = topic;
    return (topic == NULL || krc_point_find_log(point, topic, 0) != NULL) &&
           krc_point_is_good(point, &evidence, &flaw);
}

/* If it would expire, this takes the point, and leaves it empty. */
static int spare_point(struct krc_retention *r, struct krc_saved_point *point, krc_error *error)
{
    size_t i = 0;
    while (i < r->expiring_count && r->expiring[i] != point->id)
        i++;
    if (i == r->expiring_count)
        return KRC_OK;
    KRC_TRY(KRC_GROW(r->spared, r->spared_count, error));
    r->spared[r->spared_count++] = *point;
    *point = (struct krc_saved_point){0};
    memmove(&r->expiring[i], &r->expiring[i + 1], (--r->expiring_count - i) * sizeof *r->expiring);
    return KRC_OK;
}

static int spare_if_wanted(void *arg, int64_t id, krc_error *error)
{
    struct good_point_search *s = arg;
    struct krc_saved_point point = {0};
    size_t before = s->count;
    int rc = krc_point_load(&point, s->storage, id, error);
    for (size_t i = before; rc == 1 && i-- > 0;)
        if (is_good_in(&point, s->wanted[i], *s->evidence))
            s->wanted[i] = s->wanted[--s->count];
    if (s->count < before)
        rc = spare_point(s->retention, &point, error);
    krc_saved_point_free(&point);
    KRC_TRY(rc == KRC_E_CORRUPT ? KRC_OK : rc);
    return s->count == 0;
}

static int search_good_points(struct good_point_search *s)
{
    const struct krc_saved_point *newest = &s->retention->newest;
    KRC_TRY(krc_judge_point(newest, s->evidence, want_flawed_topic, s));
    if (s->count == 0)
        return KRC_OK;
    KRC_TRY(want_good_point(s, NULL));
    return krc_points_each(s->storage, newest->id, spare_if_wanted, s, s->error);
}

int krc_retention_spare(struct krc_retention *r, struct krc_storage *storage,
                        const struct krc_point_evidence *evidence, krc_error *error)
{
    struct good_point_search s = {r, storage, evidence, .error = error};
    int rc = search_good_points(&s);
    free((void *)s.wanted);
    krc_partition_map_free(&s.flawed);
    return rc;
}

/* ---- Which offsets --------------------------------------------------------------------------- */

/* An unclean election may move a log's start back, so the newest point counts, too. */
static int64_t floor_since(const struct krc_saved_point *first, const struct krc_retention *r,
                           const struct krc_manifest_history *h)
{
    struct krc_offset_range then, now;
    bool is_needed_now = krc_point_needs_of(&r->newest, h, &now);
    if (!krc_point_needs_of(first, h, &then))
        return !is_needed_now && krc_point_outlives(first, h) ? INT64_MAX : 0;
    return is_needed_now ? krc_least(then.from, now.from) : then.from;
}

/* In a young archive, files before the first point may be of the period, too: those of a run that was
 * killed, or whose point is yet to come. */
int64_t krc_retention_floor(const void *retention, const struct krc_manifest_history *h)
{
    const struct krc_retention *r = retention;
    if (r->is_young)
        return 0;
    int64_t floor = floor_since(&r->oldest, r, h);
    return r->overtaken.id > 0 ? krc_least(floor, floor_since(&r->overtaken, r, h)) : floor;
}

/* The file after a point's end stays, too, so that no expired range has that end.  In a compacted log all
 * later files stay, because they have the tombstones of the point's records. */
bool krc_retention_spares(const struct krc_retention *r, const struct krc_manifest_history *h,
                          struct krc_offset_range file)
{
    struct krc_offset_range needs = {0};
    for (size_t i = 0; i < r->spared_count; i++)
        if (krc_point_needs_of(&r->spared[i], h, &needs) && file.to > needs.from &&
            (file.from <= needs.to || h->policy >= KRC_POLICY_COMPACT))
            return true;
    return false;
}
