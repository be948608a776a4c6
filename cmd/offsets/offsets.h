/*
 * krc offsets: lists, exports, imports, resets and migrates committed offsets, in a SQLite store, a
 * cluster's group or a log directory.  This header has what the module's files share.  The module
 * may use cmd/common/ and the library's headers.
 */
#ifndef KRC_CMD_OFFSETS_H
#define KRC_CMD_OFFSETS_H

#include "base/vec.h"
#include "cmd/common/admin.h"
#include "cmd/common/command.h"
#include "cmd/common/library.h"
#include "cmd/common/partitions.h"
#include "cmd/common/source.h"

struct offsets_options;

/* An action that works on a single store, cluster or log directory. */
struct offsets_action {
    struct cmd_command command;
    int (*act)(const struct offsets_options *options);
    bool needs_log, writes;
};

extern const struct cmd_command cmd_offsets, cmd_offsets_migrate, cmd_offsets_translate;
extern const struct offsets_action cmd_offsets_list, cmd_offsets_lag, cmd_offsets_export,
    cmd_offsets_import, cmd_offsets_reset, cmd_offsets_delete, cmd_offsets_at, cmd_offsets_groups;

enum offsets_target {
    TO_NOTHING,
    TO_EARLIEST,
    TO_LATEST,
    TO_OFFSET,
    SHIFT_BY,
    TO_DATETIME,
    BY_DURATION,
    TO_CURRENT,
    FROM_FILE,
};

struct offsets_options {
    const struct offsets_action *action;
    const char *store;
    /* The group of -g, or NULL unless exactly one group is named. */
    const char *group;
    /* All values of -g, for actions that accept the flag several times. */
    const char **groups;
    struct krc_partition_map named_groups; /* the same, to look them up */
    size_t group_count;
    bool all_groups;
    /* The input file of krc offsets import or lag. "-" means standard input. */
    const char *file;
    const char *where; /* the operand of `krc offsets at`; NULL: all offsets */
    /* Where the logs are.  Here, a properties file also sets `has_servers`, as -b does. */
    struct cmd_source source;
    bool json, execute, dry_run, exact, only_rewinds;
    enum offsets_target target;
    const char *target_flag, *target_value;
    int64_t target_number; /* an offset, a shift, a time or a duration in ms */
};

int offsets_list(const struct offsets_options *options);
int offsets_lag(const struct offsets_options *options);
int offsets_export(const struct offsets_options *options);
int offsets_import(const struct offsets_options *options);
int offsets_reset(const struct offsets_options *options);
int offsets_delete(const struct offsets_options *options);
int offsets_at(const struct offsets_options *options);
int offsets_groups(const struct offsets_options *options);

/* Whether the flags name logs: a cluster, or directories. */
bool offsets_have_log(const struct offsets_options *options);

/* Describes which partitions exist, for error messages about missing topics. */
struct krc_existing offsets_logs(const struct offsets_options *options, const krc_admin *admin);

/* Opens an admin handle for the store, cluster or log directory that the flags name.  Close the
 * handle even after an error. */
int offsets_open(const struct offsets_options *options, krc_admin **admin,
                 krc_error *error) KRC_MUST_USE;

/* Committed offsets, and their groups. */
struct offsets_rows {
    krc_committed_list *list;
    /* The groups' descriptions.  For an offset store, the list has only the groups that were left
     * out, each with the reason. */
    krc_group_list *groups;
    krc_committed_list *all; /* like `list`, but including the offsets that are not selected */
};

/*
 * Fetches the selected rows of one group or of all (NULL).  KRC_E_NOT_FOUND: the group does not
 * exist; but a group that an existing store lacks has no rows.  Call offsets_free whatever it
 * returns.
 */
int offsets_load(const struct offsets_options *options, krc_admin *admin, const char *group,
                 struct offsets_rows *rows, krc_error *error) KRC_MUST_USE;

/* Like offsets_load, but does not select rows or fill `list`.  `store` may be NULL. */
int offsets_fetch(krc_admin *admin, const char *store, const char *group, struct offsets_rows *rows,
                  krc_error *error) KRC_MUST_USE;

/* Like offsets_load_known, but also prints a note if the user's ACLs may hide groups. */
int offsets_load_to_show(const struct offsets_options *options, krc_admin *admin,
                         struct offsets_rows *rows, krc_error *error) KRC_MUST_USE;

/* Like offsets_load for the group that -g names, but a group that an offset store lacks is also an
 * error. */
int offsets_load_known(const struct offsets_options *options, krc_admin *admin,
                       struct offsets_rows *rows, krc_error *error) KRC_MUST_USE;
void offsets_free(struct offsets_rows *rows);

/* Adds a row without an offset, unless the list has the partition. */
int offsets_add_partition(krc_committed_list *list, const char *group, const char *topic,
                          int32_t partition, krc_error *error) KRC_MUST_USE;

/* Adds members' partitions that have no committed offset yet. */
int offsets_add_owned(const struct offsets_options *options, const struct offsets_rows *rows,
                      krc_error *error) KRC_MUST_USE;

/* Reports topics that were left out of a list. */
void offsets_report_left_out(const krc_committed_list *list);

/* Prints a hint if --shift-by moves these groups by fewer records than offsets. */
void offsets_explain_shift(const struct offsets_options *options, krc_plan *const *plans,
                           size_t count);

/* Reports partitions of the list's topics that have no row.  Call it after offsets_measure, which
 * loads those topics. */
void offsets_report_uncounted(const struct offsets_options *options, krc_admin *admin,
                              const krc_committed_list *list);

/* Makes the result incomplete if the user's ACLs may hide groups. */
int offsets_check_hidden_groups(krc_admin *admin, krc_error *error) KRC_MUST_USE;

/* Reports the errors of individual groups.  Returns whether any group had an error. */
bool offsets_report_failures(const struct offsets_rows *rows);

/* Reports the topics of -t that have no selected row.  Returns whether it reported any. */
bool offsets_report_missing(const struct offsets_options *options, const krc_admin *admin,
                            const struct offsets_rows *rows);

/* Fills `error` for the i-th -t, which has no selected row. */
int offsets_missing(const struct offsets_options *options, const krc_admin *admin,
                    const krc_committed_list *all, size_t i, krc_error *error);

/* Reports a group if it has active members. */
void offsets_report_group_members(const struct krc_group *group);

/* Reports the groups of a list that have active members, whose offsets may change soon. */
void offsets_report_members(const krc_group_list *groups, const krc_committed_list *list);

/* Copies the rows that -t and -p select to a new list.  Free that list even after an error. */
int offsets_select(const struct krc_topic_set *selection, const krc_committed_list *all,
                   krc_committed_list **selected, krc_error *error) KRC_MUST_USE;

/* Adds the rows of one group to another list. */
int offsets_copy_group(krc_committed_list *to, const krc_committed_list *from, const char *group,
                       krc_error *error) KRC_MUST_USE;

/* Reads the selected offsets from a file or a Spark checkpoint, and fails if it finds no offsets.
 * `purpose` is the verb for this error's message, such as "import". */
int offsets_read(const struct offsets_options *options, krc_admin *admin, const char *path,
                 const char *purpose, krc_committed_list **list, krc_error *error) KRC_MUST_USE;

/* ---- plan.c ---------------------------------------------------------------------------------- */

/* Plans to commit the offsets from a file.  With `is_reset`, the plan behaves like krc offsets
 * reset instead of an import. */
int offsets_plan_file(krc_admin *admin, const krc_committed_list *rows, bool is_reset,
                      bool only_rewinds, krc_plan **plan, krc_error *error) KRC_MUST_USE;

/* Reports shifts that stop at the end of a log, and offsets that a plan could not check. */
void offsets_report_range(const krc_plan *plan);
void offsets_report_unchecked(void);

/*
 * Applies the plans of a reset or an import, unless this is a dry run, and prints them in one table.
 * A plan that fails is reported as an error of the command, and the others are still applied.
 */
int offsets_carry_out(const struct offsets_options *options, krc_admin *admin,
                      krc_plan *const *plans, size_t count, krc_error *error) KRC_MUST_USE;

/* Prints deleted rows in a table like that of offsets_carry_out. */
int offsets_print_deleted(const krc_committed_list *rows, krc_error *error) KRC_MUST_USE;

/* ---- effects.c ------------------------------------------------------------------------------- */

/* The sums of some plans, which must outlive them. */
struct offsets_effects {
    size_t committed, created, moved;
    int64_t skipped, repeated; /* offsets, which are an upper bound of records */
    const struct krc_change *last_moved;
};

void offsets_add_effects(struct offsets_effects *effects, const krc_plan *plan);
void offsets_report_effects(const struct offsets_options *options,
                            const struct offsets_effects *effects);

/* ---- Offsets and the range of their logs: range.c -------------------------------------------- */

/* Returns a row's note, such as "beyond the end" or "pending in a transaction", or NULL. */
const char *offsets_note(enum krc_range range, bool is_pending);

#define OFFSETS_UPPER_BOUND "lag is an upper bound"

/* Measures the lag of each row, and reports, in one line for each reason, that some are upper
 * bounds.  `settings` may be NULL. */
int offsets_measure(krc_admin *admin, const krc_committed_list *list,
                    const struct cmd_option *settings, krc_lag_list **lags,
                    krc_error *error) KRC_MUST_USE;

/* Whether a log exists, or may exist, but could not be measured. */
bool offsets_lag_failed(const struct krc_lag *lag);

/* Reports a recreated topic or an unreadable log.  Returns true for an unreadable log. */
bool offsets_report_lag(const struct krc_lag *lag);

/* Marks and reports rows that are out of range of their logs. */
int offsets_mark(krc_admin *admin, krc_committed_list *list, krc_error *error) KRC_MUST_USE;

#endif
