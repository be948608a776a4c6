/*
 * krc offsets export and import.
 */
#include <inttypes.h>
#include <string.h>

#include "cmd/common/report.h"
#include "cmd/offsets/offsets.h"

/* ---- Export -------------------------------------------------------------------------------- */

static void print_rows(const struct offsets_options *options, const struct offsets_rows *rows)
{
    offsets_report_members(rows->groups, rows->list);
    if (options->json)
        krc_committed_write_json(rows->list, stdout);
    else
        krc_committed_write_csv(rows->list, options->group == NULL, stdout);
}

int offsets_export(const struct offsets_options *options)
{
    struct offsets_rows rows = {0};
    krc *source;
    krc_error error;
    bool failed = false;
    int rc = offsets_open(options, &source, &error);
    if (rc == KRC_OK)
        rc = offsets_load_known(options, source, &rows, &error);
    if (rc == KRC_OK)
        rc = offsets_mark(source, &rows.list, &error);
    if (rc == KRC_OK) {
        failed = offsets_report_failures(&rows) || offsets_report_missing(options, source, &rows);
        offsets_report_pending(rows.list);
        print_rows(options, &rows);
    }
    offsets_free(&rows);
    krc_close(source);
    if (rc < 0)
        return cmd_fail(&error);
    return cmd_flush() == CMD_DONE && !failed ? CMD_DONE : CMD_FAILED;
}

/* ---- Import -------------------------------------------------------------------------------- */

/* In a cluster, offsets without a group must not go to a group that happens to be called
 * "default". */
static int check_plan(const struct offsets_options *options, const krc_committed_list *plan,
                      krc_error *error)
{
    const struct krc_committed *row;
    if (krc_committed_at(plan, 0) == NULL)
        return cmd_error(error, KRC_E_INVALID, "%s has no offsets to import",
                         options->file == NULL || strcmp(options->file, "-") == 0 ? "standard input"
                                                                                  : options->file);
    if (options->store != NULL || options->group != NULL)
        return KRC_OK;
    for (size_t i = 0; (row = krc_committed_at(plan, i)) != NULL; i++)
        if (strcmp(row->group, "default") == 0)
            return cmd_error(error, KRC_E_INVALID, "%s-%" PRId32 " has no group: name one with -g",
                             row->topic, row->partition);
    return KRC_OK;
}

/* Loads the present offsets, and checks that the store's groups belong to this cluster. */
static int load_current(const struct offsets_options *options, krc *source,
                        const krc_committed_list *plan, struct offsets_rows *current,
                        krc_error *error)
{
    const struct krc_committed *row;
    int rc = offsets_load(options, source, options->group, current, error);
    bool must_be_known = options->dry_run || options->store != NULL;
    if (rc == KRC_E_NOT_FOUND || (rc < 0 && rc != KRC_E_NOMEM && !must_be_known))
        rc = KRC_OK; /* a user who may commit may lack the permission to read */
    for (size_t i = 0; rc == KRC_OK && (row = krc_committed_at(plan, i)) != NULL; i++) {
        const struct krc_group *left_out = krc_groups_find(current->groups, row->group);
        if (options->store != NULL && left_out != NULL) {
            *error = left_out->error;
            rc = error->code;
        }
    }
    return rc;
}

/* Prints the plan only if it was carried out, or is a dry run. */
static int carry_out(const struct offsets_options *options, krc *source,
                     const krc_committed_list *plan, const struct offsets_rows *current,
                     krc_error *error)
{
    int rc = options->dry_run
                 ? KRC_OK
                 : offsets_save(options, source, plan, NULL, "imported by the user", error);
    if (rc == KRC_OK)
        rc = offsets_print_plan(plan, current->list, error);
    if (rc == KRC_OK && options->dry_run) {
        offsets_report_members(current->groups, plan);
        cmd_say("dry run: nothing imported");
    }
    return rc;
}

int offsets_import(const struct offsets_options *options)
{
    krc_committed_list *plan;
    struct offsets_rows current = {0};
    krc *source = NULL;
    krc_error error;
    int rc = offsets_read(options, options->file, options->group, &plan, &error);
    if (rc == KRC_OK)
        rc = check_plan(options, plan, &error);
    if (rc == KRC_OK)
        rc = offsets_open(options, &source, &error);
    if (rc == KRC_OK)
        rc = load_current(options, source, plan, &current, &error);
    if (rc == KRC_OK)
        rc = offsets_keep_all_inside(source, &plan, &error);
    if (rc == KRC_OK)
        rc = carry_out(options, source, plan, &current, &error);
    offsets_free(&current);
    krc_committed_free(plan);
    krc_close(source);
    return rc < 0 ? cmd_fail(&error) : cmd_flush();
}
