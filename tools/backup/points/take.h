/*
 * Takes a restore point of a running cluster.  Nothing is paused.
 */
#ifndef KRC_BACKUP_POINTS_TAKE_H
#define KRC_BACKUP_POINTS_TAKE_H

#include "backup/points/observer.h"

struct krc_take_context {
    bool may_read_groups;            /* becomes false once __consumer_offsets is refused */
    bool follows;                    /* another point will be taken soon */
    bool copies_tails;               /* the point gets the records behind open transactions */
    const char *own_group;           /* the group of the backup's own members; NULL: none */
    krc_committed_list *own_offsets; /* gets the offsets of `own_group`, which the point omits */
    /* A transaction whose extent cannot be determined leaves only its own topics unproven, instead
     * of the whole restore point. */
    bool narrows;
    struct krc_observed_memory memory;
};

/*
 * Takes a point.  `handle` reads uncommitted records, never resets an offset, and has all topics
 * loaded.  The point must have the names of its logs, sorted by topic, and gets everything except
 * its id and its histories.
 */
int krc_take_point(krc *handle, struct krc_saved_point *point, struct krc_take_context *means,
                   krc_error *error) KRC_MUST_USE;

#endif
