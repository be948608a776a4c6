/*
 * Declares what the source files of krc offsets migrate share.
 */
#ifndef KRC_CMD_MIGRATE_H
#define KRC_CMD_MIGRATE_H

#include "base/side.h"
#include "cmd/common/progress.h"
#include "cmd/offsets/offsets.h"

/* The source or the target of a migration: where its committed offsets and its logs are. */
struct migrate_place {
    const char *side; /* KRC_SOURCE or KRC_TARGET */
    const char *store;
    /* Where this side's records are read from. */
    struct cmd_source source;
    /* The cluster that has the logs; NULL: they are in directories, or there are no logs. */
    const char *servers;
    /* The values of --to-command-config, for the commands that warnings suggest. */
    const char **config_files;
    size_t config_file_count;
    krc_admin *admin;
};

struct migrate {
    struct migrate_place from, to;
    const char **groups; /* the values of -g, without duplicates */
    size_t group_count;
    bool all_groups;
    const char *to_group, *undo;
    /* The options for the library.  Repeatable flags are added during parsing, and the other flags
     * afterwards. */
    krc_options *options;
    bool renames_topics;
    const char *report;
    bool prints_at_once; /* several groups are searched by partition, and printed by group */
    struct cmd_progress progress;
    int64_t window_ms, unread_max; /* -1: not given */
    bool same_offsets, ignores_timestamps, ignores_headers;
    bool json, execute, force, dry_run, drops_metadata;
};

/* Returns the group of -g, or NULL if several or all groups are moved. */
static inline const char *migrate_only_group(const struct migrate *m)
{
    return m->group_count == 1 ? m->groups[0] : NULL;
}

/* The flags for the names in the target, and for the fields that are not compared.  They fill a
 * struct migrate; krc compare uses them too. */
extern const struct cmd_flag migrate_name_flags[], migrate_ignore_flags[];
extern const struct cmd_flag migrate_search_flags[];
/* The flags that fill the cmd_source of a target that is read but not changed. */
extern const struct cmd_flag migrate_copy_flags[];

/* Checks that both sides name their logs.  Returns an exit status. */
int migrate_check_places(const struct migrate *m, const char *command);

/* Adds the flags of the search to `options`. */
int migrate_set_search_options(struct migrate *m, krc_error *error) KRC_MUST_USE;

/* These run a whole migration, or undo one.  They return the exit status. */
int migrate_run(struct migrate *m);
int migrate_undo(struct migrate *m);

/* These print the table of a plan on stdout, and its summary on stderr. */
int migrate_print_plan(const struct migrate *m, const krc_plan *plan,
                       krc_error *error) KRC_MUST_USE;
void migrate_summarize(const struct migrate *m, const krc_plan *plan);

/* Fills `side` and `servers` of both sides.  Call it once all flags are set, and before migrate_open. */
void migrate_find_servers(struct migrate *m);
int migrate_open(struct migrate_place *place, krc_error *error) KRC_MUST_USE;

#endif
