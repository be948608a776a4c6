/*
 * What all searches of a migration share.
 */
#ifndef KRC_MIGRATE_MATCH_SETTINGS_H
#define KRC_MIGRATE_MATCH_SETTINGS_H

#include <krc-admin.h>

#include "base/arena.h"

struct krc_migrate_options {
    bool same_offsets;    /* the copy has the same offsets, even if ids differ */
    bool timeless;        /* the copy has timestamps of its own */
    bool ignores_headers; /* no header is compared */
    /* Schema ids are not compared.  This is set for a partition whose copier rewrites them
     * (schema_ids.h). */
    bool ignores_schema_ids;
    /* The names of headers that are not compared, in addition to the headers that known copiers
     * add. */
    const char *const *ignored_headers;
    size_t ignored_header_count;
    int64_t window_ms;    /* how far timestamps may go back within a log */
    int64_t unread_max;   /* how many unread records of a partition to compare; 0: all */
    int64_t step_offsets; /* how many offsets an audit compares at a time; 0 selects the default */
    /* A consumer continues at the offset.  So it moves back before records that only the copy has
     * (foreign.h), and forward over unwanted ones. */
    bool is_for_consumer;
    bool allows_beyond_end; /* an offset beyond the end of the source stands for that end */

    struct krc_arena *texts; /* owns the texts that explain the verdicts */

    /* How the evidence names the options that it recommends (krc_options_set_label). */
    struct krc_migrate_labels {
        const char *map_topic, *unread_max, *ignore_timestamps, *ignore_header, *ignore_headers;
    } labels;

    /* If not NULL, called for each migration in their order, when it has its results.  A negative
     * code ends krc_migrate. */
    int (*done)(void *arg, const struct krc_migration *migration, krc_error *error);
    /* If not NULL, called for each offset that is beyond the end of the source. */
    void (*beyond_end)(void *arg, const struct krc_migration *migration, int64_t end);
    /* If not NULL, called during a long audit, for further records.  It may fail the search. */
    int (*compared)(void *arg, int64_t records, krc_error *error);
    /* Returns a read_uncommitted consumer of the original log; only for `is_for_consumer`. */
    int (*open_uncommitted)(void *arg, krc **from, krc_error *error);
    void *arg;
};

/* Part of the evidence for a group that has read everything, but would read the whole copy again.
 * Only the evidence says so, also in the reports of earlier releases. */
#define KRC_LOG_END_IS_RIGHT "if only the copier has written to the target, the log end is right"

#endif
