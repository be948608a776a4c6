/*
 * The list of commands.
 */
#include "cmd/cmd.h"
#include "cmd/offsets/offsets.h"

const struct cmd_command *const cmd_commands[] = {
    &cmd_read,
    &cmd_replay,
    &cmd_backup,
    &cmd_status,
    &cmd_files,
    &cmd_points,
    &cmd_prune,
    &cmd_repair,
    &cmd_restore,
    &cmd_verify,
    &cmd_topics,
    &cmd_txns,
    &cmd_txns_abort,
    &cmd_watch,
    &cmd_report,
    &cmd_compare,
    &cmd_offsets,
    &cmd_offsets_list.command,
    &cmd_offsets_lag.command,
    &cmd_offsets_export.command,
    &cmd_offsets_import.command,
    &cmd_offsets_reset.command,
    &cmd_offsets_migrate,
    &cmd_offsets_translate,
    &cmd_offsets_delete.command,
    &cmd_offsets_groups.command,
    &cmd_offsets_at.command,
    NULL,
};
