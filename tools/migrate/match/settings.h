/*
 * What all searches of a migration share.
 */
#ifndef KRC_MIGRATE_MATCH_SETTINGS_H
#define KRC_MIGRATE_MATCH_SETTINGS_H

#include <krc-admin.h>

#include "base/arena.h"

/* What to do about foreign records (foreign.h) before the translated offset. */
enum krc_foreign_policy {
    KRC_FOREIGN_UNCHECKED, /* do not look for them, as no consumer continues at the offset */
    KRC_FOREIGN_PASSED,    /* skip them, and report the migration as incomplete */
    KRC_FOREIGN_READ,      /* move the offset back, so that the group reads them */
};

struct krc_migrate_options {
    bool same_offsets;                  /* the copy has the same offsets, even if ids differ */
    bool timeless;                      /* the copy has timestamps of its own */
    bool ignores_headers;               /* no header is compared */
    bool ignores_schema_ids;            /* set for a partition (schema_ids.h) */
    const char *const *ignored_headers; /* names, besides those that known copiers add */
    size_t ignored_header_count;
    int64_t window_ms; /* how far timestamps may go back within a log */
    int64_t
        unread_max; /* unread records of a partition to compare, up to INT32_MAX; 0: 1,000,000 */
    enum krc_foreign_policy foreign;

    struct krc_arena *texts; /* owns the texts that explain the verdicts */

    /* How the evidence names the options that it recommends (krc_options_set_label). */
    struct krc_migrate_labels {
        const char *map_topic, *unread_max, *ignore_timestamps, *ignore_header, *ignore_headers,
            *safe_offsets;
    } labels;

    /* If not NULL, called for each migration in their order, when it has its results.  A negative
     * code ends krc_migrate. */
    int (*done)(void *arg, const struct krc_migration *migration, krc_error *error);
    /* Returns a handle of FROM with read_uncommitted; for KRC_FOREIGN_PASSED and _READ. */
    int (*open_uncommitted)(void *arg, krc **from, krc_error *error);
    void *arg;
};

#endif
