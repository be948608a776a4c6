/*
 * krc offsets migrate: what its files share.
 */
#ifndef KRC_CMD_MIGRATE_H
#define KRC_CMD_MIGRATE_H

#include "cmd/offsets/offsets.h"

/* One side: where its offsets and logs are. */
struct migrate_place {
    const char *store, *group;
    struct cmd_source source; /* the logs */
    const char *servers;      /* the cluster that has them; NULL: folders, or none */
    krc_admin *admin;
};

struct migrate {
    struct migrate_place from, to;
    krc_options *options; /* of the flags that may be repeated, then of all */
    bool renames_topics;
    const char *report;
    int64_t window_ms, unread_max; /* -1: not given */
    bool same_offsets, ignores_timestamps, ignores_headers;
    bool json, execute, force, dry_run;
};

/* From begin to end: the exit status. */
int migrate_run(struct migrate *m);

#endif
