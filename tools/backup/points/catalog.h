/*
 * The points of an archive: finding, adding and removing them.  Finding one takes two listings, however
 * many there are.  Several writers may add points at once.
 */
#ifndef KRC_BACKUP_POINTS_CATALOG_H
#define KRC_BACKUP_POINTS_CATALOG_H

#include "backup/points/point.h"

/* Passes the ids up to `highest`, the newest first, until `each` returns other than 0; returns that. */
typedef int krc_point_id_fn(void *arg, int64_t id, krc_error *error);
int krc_points_each(struct krc_storage *storage, int64_t highest, krc_point_id_fn *each, void *arg,
                    krc_error *error) KRC_MUST_USE;

/* The same ids as a list, which begins as zero.  Free `list` after an error, too. */
struct krc_point_ids {
    int64_t *list;
    size_t count;
};
int krc_points_list_ids(struct krc_storage *storage, int64_t highest, struct krc_point_ids *ids,
                        krc_error *error) KRC_MUST_USE;

/* The id is 0 if there is no point up to `highest`. */
int krc_points_find(struct krc_storage *storage, int64_t highest, int64_t *id,
                    krc_error *error) KRC_MUST_USE;

/* The ids of the first and the last point, or 0.  `*oldest` comes with a guess or 0, which may save
 * requests. */
int krc_points_span(struct krc_storage *storage, int64_t *newest, int64_t *oldest,
                    krc_error *error) KRC_MUST_USE;

/* KRC_NEWEST_POINT; all zero if there is none. */
struct krc_point_mark {
    int64_t id;
    char why_outdated[512]; /* its second line; "": none */
};
int krc_points_read_mark(struct krc_storage *storage, struct krc_point_mark *mark,
                         krc_error *error) KRC_MUST_USE;

/* The id in KRC_NEWEST_POINT, or 0.  A slow writer may have set it back. */
int krc_points_marked(struct krc_storage *storage, int64_t *id, krc_error *error) KRC_MUST_USE;

/* KRC_E_INCOMPLETE: that also says why the backup has gone on from this point without a new one.
 * The id 0 stands for the beginning of the archive. */
int krc_points_check_current(struct krc_storage *storage, int64_t id,
                             krc_error *error) KRC_MUST_USE;

/* krc_point_load for the last point that is not later; KRC_LAST_POINT: the newest. */
int krc_points_load_last(struct krc_saved_point *point, struct krc_storage *storage,
                         int64_t latest_ms, krc_error *error) KRC_MUST_USE;

int krc_points_remove(struct krc_storage *storage, const int64_t *ids, size_t count,
                      krc_error *error) KRC_MUST_USE;

/* Counts the points before a time, but never the newest, and removes them if asked to. */
int krc_points_expire(struct krc_storage *storage, int64_t before_ms, bool removes, size_t *count,
                      krc_error *error) KRC_MUST_USE;

/* ---- Adding ---------------------------------------------------------------------------------- */

enum { KRC_RECENT_POINTS = 120, KRC_KEPT_POINT_MS = 10 * 60 * 1000 };

/* One writer's view.  It begins as zero. */
struct krc_point_catalog {
    int64_t trusted_until_ms; /* that the next three are still in the archive */
    int64_t newest_id, marked_id;
    struct krc_saved_point newest;     /* empty if it is damaged */
    struct krc_saved_point last_added; /* by this writer */
    size_t added;
    struct krc_added_point {
        int64_t id;
        bool is_proven;
        bool is_irreplaceable;         /* the next one lacks one of its logs, or is worse */
    } recent[KRC_RECENT_POINTS], kept; /* a ring; the last one that has left it, and stays */
};

/* Reads `newest` at the first call, and then every KRC_RECHECK_MS. */
int krc_catalog_look(struct krc_point_catalog *catalog, struct krc_storage *storage,
                     krc_error *error) KRC_MUST_USE;

/* 1: it has its id, and is durable; 0: the archive's newest point is the same, or further on. */
int krc_catalog_add(struct krc_point_catalog *catalog, struct krc_storage *storage,
                    struct krc_saved_point *point, krc_error *error) KRC_MUST_USE;

/* Marks the newest point as outdated, if it is from before this time, until the next krc_catalog_add.
 * An archive without points gets the mark, too. */
int krc_catalog_outdate(struct krc_point_catalog *catalog, struct krc_storage *storage,
                        int64_t before_ms, const char *why, krc_error *error) KRC_MUST_USE;

void krc_point_catalog_free(struct krc_point_catalog *catalog);

#endif
