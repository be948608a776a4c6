/*
 * Finds, adds and removes the restore points of an archive.
 *
 * A point's id is its time, or the next free number if the archive has a later id.  So ids ascend even
 * if a clock does not, and an id is never before its time.
 */
#include "backup/points/catalog.h"

#include "backup/points/judge.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/topic_partition.h"
#include "base/vec.h"
#include "util/cleanup.h"

/* ---- Finding --------------------------------------------------------------------------------- */

struct point_walk {
    struct krc_storage *storage;
    krc_point_id_fn *each;
    void *arg;
    bool removes_partial_files; /* Delete point files that a crash left half written. */
    char after[KRC_FILE_NAME_MAX];
};

static int pass_point_name(const struct point_walk *w, const char *name, krc_error *error)
{
    int64_t id = krc_point_id_of(name);
    if (id > 0)
        return w->each(w->arg, id, error);
    if (w->removes_partial_files && krc_is_staged_name(name))
        KRC_TRY(w->storage->ops->remove(w->storage, name, error));
    return 0;
}

/* Most walks end at their first point, so the first listing is short. */
static int walk_point_directory(struct point_walk *w, const char *directory, krc_error *error)
{
    int rc = 0;
    for (int turn = 0; rc == 0 && turn < 2; turn++) {
        struct krc_listing l = {KRC_LIST_FILES, directory, .enough = turn == 0};
        l.after = strcmp(w->after, directory) > 0 ? w->after : NULL;
        rc = krc_storage_list(w->storage, &l, error);
        for (size_t i = 0; rc == 0 && i < l.count; i++) {
            snprintf(w->after, sizeof w->after, "%s", l.entries[i].name);
            rc = pass_point_name(w, w->after, error);
        }
        krc_listing_free(&l);
        if (l.count == 0)
            break;
    }
    return rc;
}

static int walk_points(struct point_walk *w, int64_t highest, krc_error *error)
{
    struct krc_listing l = {KRC_LIST_DIRECTORIES, .prefix = KRC_POINTS};
    if (highest < KRC_LAST_POINT)
        snprintf(w->after, sizeof w->after, "%s", krc_point_name(highest + 1).text);
    int rc = highest > 0 ? krc_storage_list(w->storage, &l, error) : 0;
    for (size_t i = 0; rc == 0 && i < l.count; i++)
        if (strncmp(l.entries[i].name, w->after, strlen(l.entries[i].name)) >= 0)
            rc = walk_point_directory(w, l.entries[i].name, error);
    krc_listing_free(&l);
    return rc;
}

int krc_points_each(struct krc_storage *storage, int64_t highest, krc_point_id_fn *each, void *arg,
                    krc_error *error)
{
    return walk_points(&(struct point_walk){storage, each, .arg = arg}, highest, error);
}

static int append_point_id(void *arg, int64_t id, krc_error *error)
{
    struct krc_point_ids *ids = arg;
    KRC_TRY(KRC_GROW(ids->list, ids->count, error));
    ids->list[ids->count++] = id;
    return 0;
}

int krc_points_list_ids(struct krc_storage *storage, int64_t highest, struct krc_point_ids *ids,
                        krc_error *error)
{
    return krc_points_each(storage, highest, append_point_id, ids, error);
}

static int keep_point_id(void *found, int64_t id, krc_error *error)
{
    (void)error;
    *(int64_t *)found = id;
    return 1;
}

int krc_points_find(struct krc_storage *storage, int64_t highest, int64_t *id, krc_error *error)
{
    *id = 0;
    return krc_points_each(storage, highest, keep_point_id, id, error);
}

/* Keeps the lowest id among the names after `after`, which may be NULL. */
static int find_oldest_in(struct krc_storage *storage, const char *directory, const char *after,
                          int64_t *id, krc_error *error)
{
    KRC_AUTO(krc_listing_free) struct krc_listing l = {KRC_LIST_FILES, directory, .after = after};
    KRC_TRY(krc_storage_list(storage, &l, error));
    for (size_t i = l.count; *id == 0 && i-- > 0;)
        *id = krc_point_id_of(l.entries[i].name);
    return KRC_OK;
}

static int find_oldest(struct krc_storage *storage, const struct krc_listing *directories,
                       int64_t *oldest, krc_error *error)
{
    const struct krc_point_name hint = krc_point_name(krc_least(*oldest + 1, KRC_LAST_POINT));
    bool has_hint = *oldest > 0;
    *oldest = 0;
    for (size_t i = directories->count; *oldest == 0 && i-- > 0;) {
        const char *name = directories->entries[i].name;
        if (has_hint && krc_has_prefix(hint.text, name))
            KRC_TRY(find_oldest_in(storage, name, hint.text, oldest, error));
        if (*oldest == 0)
            KRC_TRY(find_oldest_in(storage, name, NULL, oldest, error));
    }
    return KRC_OK;
}

int krc_points_span(struct krc_storage *storage, int64_t *newest, int64_t *oldest, krc_error *error)
{
    KRC_AUTO(krc_listing_free) struct krc_listing l = {KRC_LIST_DIRECTORIES, .prefix = KRC_POINTS};
    struct point_walk w = {storage, keep_point_id, .arg = newest};
    *newest = 0;
    KRC_TRY(krc_storage_list(storage, &l, error));
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < l.count; i++)
        rc = walk_point_directory(&w, l.entries[i].name, error);
    return rc < 0 ? rc : find_oldest(storage, &l, oldest, error);
}

int krc_points_read_mark(struct krc_storage *storage, struct krc_point_mark *mark, krc_error *error)
{
    struct krc_buffer text = {0};
    int rc = krc_storage_get(storage, KRC_NEWEST_POINT, &text, error);
    char *rest = (char *)text.data;
    *mark = (struct krc_point_mark){.id = rc == 1 ? krc_point_id_of(strsep(&rest, "\n")) : 0};
    if (rc == 1 && rest != NULL)
        snprintf(mark->why_outdated, sizeof mark->why_outdated, "%s", rest);
    krc_buffer_free(&text);
    return rc;
}

int krc_points_marked(struct krc_storage *storage, int64_t *id, krc_error *error)
{
    struct krc_point_mark mark;
    int rc = krc_points_read_mark(storage, &mark, error);
    *id = mark.id;
    return rc;
}

int krc_points_check_current(struct krc_storage *storage, int64_t id, krc_error *error)
{
    struct krc_point_mark mark;
    KRC_TRY(krc_points_read_mark(storage, &mark, error));
    if (mark.id != id || *mark.why_outdated == '\0')
        return KRC_OK;
    return krc_fail(error, KRC_E_INCOMPLETE,
                    "the backup went on after its latest point, %lld, and the records that it "
                    "saved since are left out (%s); to accept that, choose the point by its id",
                    (long long)id, mark.why_outdated);
}

struct point_search {
    struct krc_saved_point *point;
    struct krc_storage *storage;
    int64_t latest_ms;
};

enum { POINT_FITS = 1, IDS_ARE_TIMES };

static int try_point(void *arg, int64_t id, krc_error *error)
{
    const struct point_search *s = arg;
    int rc = krc_point_load(s->point, s->storage, id, error);
    if (id <= s->latest_ms || (rc == 1 && s->point->time_ms <= s->latest_ms))
        return rc;
    bool may_be_ahead = s->point->time_ms < id; /* also if it has no time that can be read */
    krc_saved_point_free(s->point);
    if (rc < 0 && rc != KRC_E_CORRUPT && rc != KRC_E_UNSUPPORTED)
        return rc;
    return may_be_ahead ? 0 : IDS_ARE_TIMES;
}

/* After a clock has run ahead, the newest ids say nothing of their times.  Those points are read. */
int krc_points_load_last(struct krc_saved_point *point, struct krc_storage *storage,
                         int64_t latest_ms, krc_error *error)
{
    struct point_search s = {point, storage, latest_ms};
    int rc = krc_points_each(storage, KRC_LAST_POINT, try_point, &s, error);
    return rc == IDS_ARE_TIMES ? krc_points_each(storage, latest_ms, try_point, &s, error) : rc;
}

/* ---- Removing -------------------------------------------------------------------------------- */

enum { REMOVED_TOGETHER = 256 };

struct point_expiry {
    struct krc_storage *storage;
    bool removes;
    size_t count;
    int64_t ids[REMOVED_TOGETHER];
};

static int remove_expired_point(void *arg, size_t index, krc_error *error)
{
    const struct point_expiry *e = arg;
    return e->storage->ops->remove(e->storage, krc_point_name(e->ids[index]).text, error);
}

static int remove_expired_points(struct point_expiry *e, size_t count, krc_error *error)
{
    return e->removes ? krc_storage_run_each(e->storage, count, remove_expired_point, e, error) : 0;
}

static int add_expired_point(void *arg, int64_t id, krc_error *error)
{
    struct point_expiry *e = arg;
    e->ids[e->count++ % REMOVED_TOGETHER] = id;
    return e->count % REMOVED_TOGETHER == 0 ? remove_expired_points(e, REMOVED_TOGETHER, error) : 0;
}

int krc_points_remove(struct krc_storage *storage, const int64_t *ids, size_t count,
                      krc_error *error)
{
    struct point_expiry e = {storage, .removes = true};
    for (size_t i = 0; i < count; i++)
        KRC_TRY(add_expired_point(&e, ids[i], error));
    return remove_expired_points(&e, e.count % REMOVED_TOGETHER, error);
}

int krc_points_expire(struct krc_storage *storage, int64_t before_ms, bool removes, size_t *count,
                      krc_error *error)
{
    struct point_expiry e = {storage, .removes = removes};
    int64_t newest;
    KRC_TRY(krc_points_find(storage, KRC_LAST_POINT, &newest, error));
    KRC_TRY(
        krc_points_each(storage, krc_least(newest, before_ms) - 1, add_expired_point, &e, error));
    *count = e.count;
    return remove_expired_points(&e, e.count % REMOVED_TOGETHER, error);
}

/* ---- Adding ---------------------------------------------------------------------------------- */

static void forget_newest(struct krc_point_catalog *s)
{
    krc_saved_point_free(&s->newest);
    s->trusted_until_ms = s->newest_id = 0;
}

static int read_catalog(struct krc_point_catalog *s, struct krc_storage *storage, krc_error *error)
{
    struct point_walk w = {storage, keep_point_id, &s->newest_id, .removes_partial_files = true};
    struct krc_point_mark mark;
    forget_newest(s);
    KRC_TRY(krc_points_read_mark(storage, &mark, error));
    s->marked_id = *mark.why_outdated == '\0' ? mark.id : 0;
    KRC_TRY(walk_points(&w, KRC_LAST_POINT, error));
    int rc = s->newest_id > 0 ? krc_point_load(&s->newest, storage, s->newest_id, error) : 0;
    if (rc == KRC_E_CORRUPT) /* a new point is the cure */
        krc_saved_point_free(&s->newest);
    else
        KRC_TRY(rc);
    s->trusted_until_ms = krc_monotonic_ms() + KRC_RECHECK_MS;
    return KRC_OK;
}

int krc_catalog_look(struct krc_point_catalog *s, struct krc_storage *storage, krc_error *error)
{
    return krc_monotonic_ms() < s->trusted_until_ms ? KRC_OK : read_catalog(s, storage, error);
}

/* Offsets tell a writer that was slow from one whose clock is.  A log that its writer could not save
 * ends where the point before did, so it is behind only if another writer has gone on with it. */
static bool is_log_overtaken(const struct krc_point_log *log, int64_t begun_ms,
                             const struct krc_saved_point *newest)
{
    const struct krc_point_log *other = krc_point_find_log(newest, log->topic, log->partition);
    if (other == NULL)
        return false;
    if (log->is_unseen)
        return krc_same_or_unknown(&other->topic_id, &log->topic_id) &&
               krc_log_is_behind(log, other);
    return newest->id >= begun_ms && (other->history != log->history ? other->history > log->history
                                                                     : other->until > log->until);
}

static bool is_overtaken(const struct krc_saved_point *p, const struct krc_saved_point *newest)
{
    for (size_t i = 0; i < p->log_count; i++)
        if (is_log_overtaken(&p->logs[i], p->time_ms - p->taking_ms, newest))
            return true;
    return false;
}

static int is_new_state(const struct krc_point_catalog *s, const struct krc_saved_point *point,
                        krc_error *error)
{
    char *text = NULL, *newest = NULL;
    int rc = !is_overtaken(point, &s->newest);
    if (rc == 1 && (rc = krc_point_print(point, &text, error)) >= 0 &&
        (rc = krc_point_print(&s->newest, &newest, error)) >= 0)
        rc = strcmp(strchr(text, '\n'), strchr(newest, '\n')) != 0;
    free(text);
    free(newest);
    return rc;
}

/* A run removes only points that it has added itself.  A failure to do so only costs space. */
static void thin_out(struct krc_point_catalog *s, struct krc_storage *storage,
                     const struct krc_saved_point *added)
{
    s->recent[(s->added + KRC_RECENT_POINTS - 1) % KRC_RECENT_POINTS].is_irreplaceable =
        s->last_added.id == 0 || !krc_point_supersedes(added, &s->last_added);
    struct krc_added_point *slot = &s->recent[s->added++ % KRC_RECENT_POINTS], old = *slot;
    krc_error ignored;
    *slot = (struct krc_added_point){added->id, .is_proven = added->reason[0] == '\0'};
    if (old.id == 0)
        return;
    if (old.id - s->kept.id >= KRC_KEPT_POINT_MS || (old.is_proven && !s->kept.is_proven))
        s->kept = old;
    else if (!old.is_irreplaceable)
        (void)storage->ops->remove(storage, krc_point_name(old.id).text, &ignored);
}

/* 0: another writer has taken its id. */
static int put_point(struct krc_point_catalog *s, struct krc_storage *storage,
                     const struct krc_saved_point *point, krc_error *error)
{
    KRC_AUTO_PTR(free) char *text = NULL;
    if (point->id > KRC_LAST_POINT)
        return krc_fail(error, KRC_E_TOO_LARGE,
                        "cannot create a restore point, because the highest possible id is in use: "
                        "check this machine's clock, and remove %s/%s",
                        storage->location, krc_point_name(KRC_LAST_POINT).text);
    KRC_TRY(krc_point_print(point, &text, error));
    int rc = storage->ops->put(storage, krc_point_name(point->id).text, krc_bytes_of(text),
                               KRC_IF_ABSENT, error);
    if (rc != 1)
        return rc;
    thin_out(s, storage, point);
    krc_saved_point_free(&s->newest);
    krc_saved_point_free(&s->last_added);
    s->newest_id = point->id;
    rc = krc_point_parse(&s->newest, point->id, krc_bytes_of(text), error);
    return rc == 1 ? krc_point_parse(&s->last_added, point->id, krc_bytes_of(text), error) : rc;
}

static int put_if_new(struct krc_point_catalog *s, struct krc_storage *storage,
                      struct krc_saved_point *point, krc_error *error)
{
    int rc = is_new_state(s, point, error);
    int64_t marked_id;
    if (rc <= 0)
        return rc;
    KRC_TRY(krc_points_marked(storage, &marked_id, error));
    point->id = point->time_ms - 1;
    for (bool is_stale = marked_id != s->marked_id;; is_stale = true) {
        if (is_stale)
            KRC_TRY(read_catalog(s, storage, error));
        if (is_stale && (rc = is_new_state(s, point, error)) <= 0)
            return rc;
        point->id = (point->id > s->newest_id ? point->id : s->newest_id) + 1;
        if ((rc = put_point(s, storage, point, error)) != 0)
            return rc;
    }
}

int krc_catalog_add(struct krc_point_catalog *s, struct krc_storage *storage,
                    struct krc_saved_point *point, krc_error *error)
{
    KRC_TRY(krc_catalog_look(s, storage, error));
    int rc = put_if_new(s, storage, point, error);
    if (rc < 0) { /* the file may have arrived */
        forget_newest(s);
        return rc;
    }
    if (s->marked_id != s->newest_id)
        KRC_TRY(storage->ops->put(storage, KRC_NEWEST_POINT,
                                  krc_bytes_of(krc_point_name(s->newest_id).text), KRC_REPLACE,
                                  error));
    s->marked_id = s->newest_id;
    return rc;
}

int krc_catalog_outdate(struct krc_point_catalog *s, struct krc_storage *storage, int64_t before_ms,
                        const char *why, krc_error *error)
{
    char text[sizeof(struct krc_point_name) + sizeof(struct krc_point_mark)];
    KRC_TRY(read_catalog(s, storage, error));
    if (s->newest.time_ms >= before_ms || (s->newest_id == 0 && s->marked_id > 0))
        return KRC_OK; /* the second: the mark shows the loss of a point */
    s->marked_id = 0;
    snprintf(text, sizeof text, "%s\n%s", s->newest_id > 0 ? krc_point_name(s->newest_id).text : "",
             why);
    return storage->ops->put(storage, KRC_NEWEST_POINT, krc_bytes_of(text), KRC_REPLACE, error);
}

void krc_point_catalog_free(struct krc_point_catalog *s)
{
    forget_newest(s);
    krc_saved_point_free(&s->last_added);
}
