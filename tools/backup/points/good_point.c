/*
 * Finds an earlier restore point that restores completely.
 *
 * The search bisects, because a backup with --follow adds thousands of points while a problem
 * lasts, and each may need a download.
 */
#include "backup/points/good_point.h"

#include <stdlib.h>

#include "backup/points/catalog.h"

struct earlier_points {
    struct krc_storage *storage;
    const struct krc_point_evidence *evidence;
    struct krc_saved_point *good; /* the last that was met */
    struct krc_point_ids ids;
};

/* 1 or 0.  One that is gone or cannot be read is not. */
static int keep_if_good(struct earlier_points *e, size_t index, krc_error *error)
{
    struct krc_saved_point point = {0};
    int rc = krc_point_try_logs(&point, e->storage, e->ids.list[index], error);
    if (rc == 1 && krc_point_is_good(&point, e->evidence, &(struct krc_flaw){0})) {
        krc_saved_point_free(e->good);
        *e->good = point;
        return 1;
    }
    krc_saved_point_free(&point);
    return rc < 0 ? rc : 0;
}

/* Doubles its steps until it meets a good point, and then halves them. */
static int search_earlier_points(struct earlier_points *e, krc_error *error)
{
    for (size_t low = 0, high = e->ids.count; low < high;) {
        size_t far = 2 * low < high ? 2 * low : high - 1;
        size_t index = high < e->ids.count ? (low + high) / 2 : far;
        int is_good = keep_if_good(e, index, error);
        KRC_TRY(is_good);
        if (is_good)
            high = index;
        else
            low = index + 1;
    }
    return e->good->id > 0;
}

int krc_find_earlier_good_point(struct krc_saved_point *point, struct krc_storage *storage,
                                int64_t id, const struct krc_point_evidence *evidence,
                                krc_error *error)
{
    struct earlier_points e = {storage, evidence, .good = point};
    int rc = krc_points_list_ids(storage, id - 1, &e.ids, error);
    if (rc >= 0)
        rc = search_earlier_points(&e, error);
    free(e.ids.list);
    return rc;
}
