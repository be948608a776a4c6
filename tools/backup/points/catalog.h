/*
 * Finds, adds and removes the restore points of an archive.  Finding a point takes two listings,
 * however many points there are.  Several writers may add points at once.
 */
#ifndef KRC_BACKUP_POINTS_CATALOG_H
#define KRC_BACKUP_POINTS_CATALOG_H

#include "backup/points/point.h"

/*
 * Passes the point ids up to `highest` to `each`, newest first.  Stops at the first nonzero result,
 * and returns it.
 */
typedef int krc_point_id_fn(void *arg, int64_t id, krc_error *error);
int krc_points_each(struct krc_storage *storage, int64_t highest, krc_point_id_fn *each, void *arg,
                    krc_error *error) KRC_MUST_USE;

/*
 * Collects the ids of krc_points_each in a list, which must start zeroed.  Free `list` after an
 * error, too.
 */
struct krc_point_ids {
    int64_t *list;
    size_t count;
};
int krc_points_list_ids(struct krc_storage *storage, int64_t highest, struct krc_point_ids *ids,
                        krc_error *error) KRC_MUST_USE;

/* Finds the newest point up to `highest`.  `*id` is 0 if there is no such point. */
int krc_points_find(struct krc_storage *storage, int64_t highest, int64_t *id,
                    krc_error *error) KRC_MUST_USE;

/*
 * Finds the ids of the newest and the oldest point, or 0.  On entry, `*oldest` is 0 or a guess,
 * which may save requests.
 */
int krc_points_span(struct krc_storage *storage, int64_t *newest, int64_t *oldest,
                    krc_error *error) KRC_MUST_USE;

/* The contents of KRC_NEWEST_POINT; all zero if that file does not exist. */
struct krc_point_mark {
    int64_t id;
    /* Why the backup continued without a new restore point (the file's second line), or "". */
    char why_outdated[512];
};
int krc_points_read_mark(struct krc_storage *storage, struct krc_point_mark *mark,
                         krc_error *error) KRC_MUST_USE;

/* Reads the id in KRC_NEWEST_POINT, or 0.  A slow writer may have put an older id there. */
int krc_points_marked(struct krc_storage *storage, int64_t *id, krc_error *error) KRC_MUST_USE;

/*
 * Fails with KRC_E_INCOMPLETE if KRC_NEWEST_POINT says that the backup continued after this point
 * without saving a new point.  The error gives the reason.  The id 0 stands for the beginning of
 * the archive.
 */
int krc_points_check_current(struct krc_storage *storage, int64_t id,
                             krc_error *error) KRC_MUST_USE;

/*
 * Loads the last point at or before `latest_ms`, like krc_point_load.  KRC_LAST_POINT selects the
 * newest point.
 */
int krc_points_load_last(struct krc_saved_point *point, struct krc_storage *storage,
                         int64_t latest_ms, krc_error *error) KRC_MUST_USE;

int krc_points_remove(struct krc_storage *storage, const int64_t *ids, size_t count,
                      krc_error *error) KRC_MUST_USE;

/* Counts the points before a time, but never the newest, and removes them if asked to. */
int krc_points_expire(struct krc_storage *storage, int64_t before_ms, bool removes, size_t *count,
                      krc_error *error) KRC_MUST_USE;

/* ---- Adding ---------------------------------------------------------------------------------- */

enum { KRC_RECENT_POINTS = 120, KRC_KEPT_POINT_MS = 10 * 60 * 1000 };

/* What one writer knows about the archive's restore points.  Zero the struct before its first
 * use. */
struct krc_point_catalog {
    /* Until when the next three fields are assumed to match the archive. */
    int64_t trusted_until_ms;
    int64_t newest_id, marked_id;
    /* The archive's newest restore point, or empty if its file is damaged. */
    struct krc_saved_point newest;
    struct krc_saved_point last_added; /* the last point that this writer has added */
    size_t added;
    struct krc_added_point {
        int64_t id;
        bool is_proven;
        /* The next restore point lacks a partition of this point, or is less consistent. */
        bool is_irreplaceable;
        /* `recent` is a ring buffer of the restore points that were added last.  `kept` is the last
         * point that left the buffer without being deleted. */
    } recent[KRC_RECENT_POINTS], kept;
};

/* Reads `newest` at the first call, and then every KRC_RECHECK_MS. */
int krc_catalog_look(struct krc_point_catalog *catalog, struct krc_storage *storage,
                     krc_error *error) KRC_MUST_USE;

/*
 * Gives the point its id and saves it durably.  Returns 1, or 0 if the archive's newest point is
 * the same or further ahead.
 */
int krc_catalog_add(struct krc_point_catalog *catalog, struct krc_storage *storage,
                    struct krc_saved_point *point, krc_error *error) KRC_MUST_USE;

/* Marks the newest point as outdated, if it is from before this time, until the next krc_catalog_add.
 * An archive without points gets the mark, too. */
int krc_catalog_outdate(struct krc_point_catalog *catalog, struct krc_storage *storage,
                        int64_t before_ms, const char *why, krc_error *error) KRC_MUST_USE;

void krc_point_catalog_free(struct krc_point_catalog *catalog);

#endif
