/*
 * Adds points to an archive: numbers them, leaves out repetitions, and thins out its older ones.
 */
#ifndef KRC_ADMIN_POINTS_SHELF_H
#define KRC_ADMIN_POINTS_SHELF_H

#include "admin/points/point.h"

enum { KRC_RECENT_POINTS = 120, KRC_KEPT_POINT_MS = 10 * 60 * 1000 };

/* It begins as zero. */
struct krc_point_shelf {
    bool has_listed;
    int64_t last_id;
    struct krc_point_name last_name, marked; /* the second: in KRC_NEWEST_POINT */
    char *last_text;                         /* NULL: none */
    struct krc_shelved_point {
        int64_t id, time_ms;
        bool is_proven;
    } recent[KRC_RECENT_POINTS], kept; /* a ring, by id; the last one that has left it, and stays */
};

/* 1: it has its id, and is durable; 0: the archive's last point is the same. */
int krc_shelf_add(struct krc_point_shelf *shelf, struct krc_storage *storage,
                  struct krc_saved_point *point, krc_error *error) KRC_MUST_USE;

void krc_shelf_free(struct krc_point_shelf *shelf);

#endif
