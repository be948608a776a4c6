/*
 * krc offsets export and import.
 */
#include <unistd.h>

#include "cmd/common/report.h"
#include "cmd/common/verdict.h"
#include "cmd/offsets/offsets.h"

/* ---- Export -------------------------------------------------------------------------------- */

static int print_rows(const struct offsets_options *options, const struct offsets_rows *rows,
                      krc_error *error)
{
    enum krc_text_format format = options->json            ? KRC_TEXT_JSON
                                  : options->group == NULL ? KRC_TEXT_CSV
                                                           : KRC_TEXT_CSV_ONE_GROUP;
    krc_options *settings = NULL;
    const char *text;
    offsets_report_members(rows->groups, rows->list);
    int rc = cmd_set_options(
        &settings, CMD_OPTIONS({"printable", CMD_IF(isatty(STDOUT_FILENO)), NULL}), error);
    if (rc == KRC_OK)
        rc = krc_committed_to_text(rows->list, format, settings, &text, error);
    if (rc == KRC_OK)
        fputs(text, stdout);
    krc_options_free(settings);
    return rc;
}

int offsets_export(const struct offsets_options *options)
{
    struct offsets_rows rows = {0};
    krc_admin *admin;
    krc_error error;
    bool failed = false;
    int rc = offsets_open(options, &admin, &error);
    if (rc == KRC_OK)
        rc = offsets_load_known(options, admin, &rows, &error);
    if (rc == KRC_OK && options->group == NULL)
        rc = offsets_check_hidden_groups(admin, &error);
    if (rc == KRC_OK && offsets_have_log(options))
        rc = offsets_mark(admin, rows.list, &error);
    if (rc == KRC_OK) {
        failed = offsets_report_failures(&rows) || offsets_report_missing(options, admin, &rows);
        krc_findings_add_offsets(cmd_findings(), rows.list);
        rc = print_rows(options, &rows, &error);
    }
    offsets_free(&rows);
    krc_admin_close(admin);
    if (rc < 0)
        return cmd_fail(&error);
    return cmd_flush() == CMD_DONE && !failed ? CMD_DONE : CMD_FAILED;
}

/* ---- Import -------------------------------------------------------------------------------- */

/* A user who may commit may lack the permission to read.  A dry run needs it for the group of -g. */
static int check_readable(const struct offsets_options *options, const krc_plan *plan,
                          krc_error *error)
{
    const struct krc_group *group;
    for (size_t i = 0; (group = krc_group_at(krc_plan_groups(plan), i)) != NULL; i++)
        if (group->error.code == KRC_E_REFUSED && options->group == NULL) {
            cmd_say("warning: %s", group->error.message);
        } else if (group->error.code < 0) {
            *error = group->error;
            return error->code;
        }
    return KRC_OK;
}

static int import(const struct offsets_options *options, krc_admin *admin,
                  const krc_committed_list *rows, krc_error *error)
{
    krc_plan *plan = NULL;
    int rc = offsets_plan_file(admin, rows, false, false, &plan, error);
    offsets_report_left_out(krc_plan_old_offsets(plan));
    if (rc == KRC_OK && options->dry_run)
        rc = check_readable(options, plan, error);
    if (rc == KRC_OK && !offsets_have_log(options))
        offsets_report_unchecked();
    if (rc == KRC_OK)
        offsets_report_range(plan);
    if (rc == KRC_OK)
        rc = offsets_carry_out(options, admin, &plan, 1, error);
    krc_plan_free(plan);
    return rc;
}

int offsets_import(const struct offsets_options *options)
{
    krc_committed_list *rows = NULL;
    krc_admin *admin;
    krc_error error;
    cmd_advise_for(options->store == NULL ? KRC_API_OFFSET_COMMIT : KRC_API_METADATA);
    int rc = offsets_open(options, &admin, &error);
    if (rc == KRC_OK)
        rc = offsets_read(options, admin, options->file != NULL ? options->file : "-", "import",
                          &rows, &error);
    if (rc == KRC_OK)
        rc = import(options, admin, rows, &error);
    krc_committed_list_free(rows);
    krc_admin_close(admin);
    return rc < 0 ? cmd_fail(&error) : cmd_flush();
}
