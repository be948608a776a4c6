/*
 * Finds the restore points that an interrupted restore may have used.
 *
 * Compares the ends of earlier points with the progress in the target.  Ends only grow, so a binary search
 * finds the last point that has no more than the target.
 */
#include "backup/restore/fitting_points.h"

#include <stdio.h>

#include "backup/points/catalog.h"
#include "backup/restore/point_tags.h"
#include "base/vec.h"

struct fitting_search {
    const krc_restore *restore;
    int tag;
    struct krc_storage *storage;
    int64_t *lacks_from; /* for each partition, an offset of the backup */
    int64_t *ids;        /* of the storage's earlier points, the newest first */
    size_t count;
};

enum point_fit { POINT_HAS_LESS, POINT_HAS_SAME, POINT_HAS_MORE };

static int find_first_lacking(krc_restore *r, struct krc_restore_partition *p, int64_t *offset)
{
    struct krc_restore_walk walk;
    *offset = p->row.found < p->row.records ? p->part->from : INT64_MAX;
    if (p->row.found == 0 || p->row.found >= p->row.records)
        return KRC_OK;
    int rc = krc_restore_walk_begin(r, p, &walk);
    if (rc >= 0 && (rc = krc_restore_walk_item(&walk, r->error)) == 1)
        *offset = walk.cursor.item.from;
    krc_input_end(&walk.cursor);
    return rc;
}

static enum point_fit fit_of_point(const struct fitting_search *s,
                                   const struct krc_saved_point *point)
{
    bool has_more = false, has_any = false;
    for (size_t i = 0; i < s->restore->count; i++) {
        const struct krc_restore_partition *p = &s->restore->partitions[i];
        const struct krc_point_log *log = krc_point_find_log(point, p->row.topic, p->row.partition);
        int64_t until =
            log == NULL || krc_is_other_topic(&log->topic_id, &p->part->topic_id) ? 0 : log->until;
        if (p->row.found > 0 && p->last_item.source >= until)
            return POINT_HAS_LESS;
        has_any |= p->row.found > 0;
        has_more |= s->lacks_from[i] < until;
    }
    return has_more ? POINT_HAS_MORE : has_any ? POINT_HAS_SAME : POINT_HAS_LESS;
}

static void add_fitting_point(struct krc_fitting_points *f, int64_t id)
{
    size_t used = strlen(f->ids);
    if (f->count < KRC_FITTING_MAX)
        snprintf(f->ids + used, sizeof f->ids - used, "%s%lld", f->count > 0 ? " or " : "",
                 (long long)id);
    else if (f->count == KRC_FITTING_MAX)
        snprintf(f->ids + used, sizeof f->ids - used, " or an earlier one");
    f->count++;
}

static int list_earlier_point(void *search, int64_t id, krc_error *error)
{
    struct fitting_search *s = search;
    if (s->tag != 0 && s->tag != krc_tag_of_point(id))
        return 0;
    KRC_TRY(KRC_GROW(s->ids, s->count, error));
    s->ids[s->count++] = id;
    return 0;
}

/* Returns its fit.  A damaged earlier point is no fault of this restore. */
static int try_earlier_point(const struct fitting_search *s, int64_t id, krc_error *error)
{
    struct krc_saved_point point = {0};
    int rc = krc_point_load(&point, s->storage, id, error);
    enum point_fit fit = rc > 0 ? fit_of_point(s, &point) : POINT_HAS_LESS;
    krc_saved_point_free(&point);
    return rc < 0 && rc != KRC_E_CORRUPT && rc != KRC_E_UNSUPPORTED ? rc : (int)fit;
}

static int search_earlier_points(struct fitting_search *s, struct krc_fitting_points *f,
                                 krc_error *error)
{
    size_t low = 0;
    s->count = 0;
    KRC_TRY(
        krc_points_each(s->storage, s->restore->backup.point.id - 1, list_earlier_point, s, error));
    for (size_t high = s->count; low < high;) {
        size_t middle = 3 * low < high ? 2 * low : (low + high) / 2; /* it is usually recent */
        int fit = try_earlier_point(s, s->ids[middle], error);
        KRC_TRY(fit);
        f->is_finished |= fit == POINT_HAS_SAME;
        if (fit == POINT_HAS_MORE || (fit == POINT_HAS_SAME && s->tag != 0))
            low = middle + 1;
        else
            high = middle;
    }
    for (size_t i = 0; i < low; i++)
        add_fitting_point(f, s->ids[i]);
    return KRC_OK;
}

int krc_restore_find_fitting_points(krc_restore *r, int tag, struct krc_fitting_points *fitting)
{
    const struct krc_restore_input *b = &r->backup;
    size_t size = r->count * sizeof(int64_t);
    struct fitting_search s = {r, tag, .lacks_from = krc_arena_take(&r->arena, size)};
    *fitting = (struct krc_fitting_points){0};
    if (s.lacks_from == NULL)
        return krc_fail_nomem(r->error, size);
    for (size_t i = 0; i < r->count; i++)
        KRC_TRY(find_first_lacking(r, &r->partitions[i], &s.lacks_from[i]));
    if (tag == 0)
        add_fitting_point(fitting, b->point.id);
    int rc = KRC_OK;
    for (size_t i = 0; rc == 0 && i < b->archives->count; i++) {
        s.storage = b->archives->manifests[i]->storage;
        rc = search_earlier_points(&s, fitting, r->error);
    }
    free(s.ids);
    return rc;
}
