/*
 * krc offsets delete: deletes a group, or its committed offsets of some topics.
 */
#include "cmd/common/report.h"
#include "cmd/common/verdict.h"
#include "cmd/offsets/offsets.h"

static bool selects_all(const struct offsets_options *options)
{
    return options->source.selection.count == 0 && options->source.selection.partitions == NULL;
}

static int delete_rows(const struct offsets_options *options, krc_admin *admin,
                       const krc_committed_list *rows, krc_error *error)
{
    return options->store == NULL && selects_all(options)
               ? krc_admin_delete_group(admin, options->group, NULL, error)
               : krc_admin_delete_offsets(admin, rows, NULL, error);
}

/* A group of a cluster may exist without offsets. */
static int check_any(const struct offsets_options *options, const struct offsets_rows *rows,
                     krc_error *error)
{
    if (krc_committed_at(rows->list, 0) != NULL || (options->store == NULL && selects_all(options)))
        return KRC_OK;
    return cmd_error(error, KRC_E_NOT_FOUND,
                     "nothing to delete: group \"%s\" has no such offsets in %s", options->group,
                     options->store == NULL ? "the cluster" : options->store);
}

static int carry_out(const struct offsets_options *options, krc_admin *admin,
                     const struct offsets_rows *rows, krc_error *error)
{
    int rc = options->execute ? delete_rows(options, admin, rows->list, error) : KRC_OK;
    if (rc == KRC_OK) /* a refused plan would look as if it was done */
        rc = offsets_print_deleted(rows->list, error);
    if (rc == KRC_OK && !options->execute) {
        offsets_report_members(rows->groups, rows->list);
        cmd_say_dry_run("dry run: nothing changed; use --execute to apply");
    }
    return rc;
}

int offsets_delete(const struct offsets_options *options)
{
    struct offsets_rows rows = {0};
    krc_admin *admin = NULL;
    krc_error error;
    bool is_missing = false;
    cmd_advise_for(selects_all(options) ? KRC_API_DELETE_GROUPS : KRC_API_OFFSET_DELETE);
    if (options->group == NULL)
        return cmd_usage("offsets delete: no group: name one with -g");
    if (options->execute && options->dry_run)
        return cmd_usage("offsets delete: --execute and --dry-run exclude each other");
    int rc = offsets_open(options, &admin, &error);
    if (rc == KRC_OK)
        rc = options->store == NULL /* of a store, check_any says that it has no such group */
                 ? offsets_load_known(options, admin, &rows, &error)
                 : offsets_load(options, admin, options->group, &rows, &error);
    if (rc == KRC_OK)
        is_missing = offsets_report_missing(options, admin, &rows);
    if (rc == KRC_OK && !is_missing)
        rc = check_any(options, &rows, &error);
    if (rc == KRC_OK && !is_missing)
        rc = carry_out(options, admin, &rows, &error);
    offsets_free(&rows);
    krc_admin_close(admin);
    if (rc < 0)
        return cmd_fail(&error);
    return cmd_flush() == CMD_DONE && !is_missing ? CMD_DONE : CMD_FAILED;
}
