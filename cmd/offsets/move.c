/*
 * krc offsets export and import.
 */
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "base/shell.h"
#include "cmd/common/report.h"
#include "cmd/common/verdict.h"
#include "cmd/offsets/offsets.h"

/* ---- Export -------------------------------------------------------------------------------- */

static bool is_formula(const char *name)
{
    return *name != '\0' && strchr("=+-@\t\r", *name) != NULL;
}

/* Quotes do not help, and changing the name would change the group or the topic. */
static void warn_of_formulas(const krc_committed_list *list, bool with_group)
{
    const struct krc_committed *row;
    for (size_t i = 0; (row = krc_committed_at(list, i)) != NULL; i++) {
        const char *name = with_group && is_formula(row->group) ? row->group : row->topic;
        if (row->offset < 0 || !is_formula(name))
            continue;
        cmd_say("warning: a spreadsheet would run the name \"%s\" as a formula: import the "
                "columns as text, or export with -J",
                name);
        return;
    }
}

static int print_rows(const struct offsets_options *options, const struct offsets_rows *rows,
                      krc_error *error)
{
    enum krc_text_format format = options->json            ? KRC_TEXT_JSON
                                  : options->group == NULL ? KRC_TEXT_CSV
                                                           : KRC_TEXT_CSV_ONE_GROUP;
    krc_options *settings = NULL;
    const char *text;
    offsets_report_members(rows->groups, rows->list);
    if (format != KRC_TEXT_JSON)
        warn_of_formulas(rows->list, format == KRC_TEXT_CSV);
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
        rc = offsets_load_to_show(options, admin, &rows, &error);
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

/* What an import has committed. */
struct import_totals {
    size_t committed, created, moved;
    int64_t skipped, repeated; /* offsets, which are an upper bound of records */
    const struct krc_change *last_moved;
};

static int64_t add_distance(int64_t sum, int64_t from, int64_t to)
{
    return to <= from ? sum : to - from > INT64_MAX - sum ? INT64_MAX : sum + (to - from);
}

static struct import_totals count_imported(const krc_plan *plan)
{
    struct import_totals t = {0};
    const struct krc_change *c;
    for (size_t i = 0; (c = krc_plan_at(plan, i)) != NULL; i++) {
        if (c->status != KRC_CHANGE_APPLIED)
            continue;
        t.committed++;
        t.created += c->old_offset < 0;
        if (c->old_offset < 0 || c->old_offset == c->new_offset)
            continue;
        t.moved++;
        t.last_moved = c;
        t.skipped = add_distance(t.skipped, c->old_offset, c->new_offset);
        t.repeated = add_distance(t.repeated, c->new_offset, c->old_offset);
    }
    return t;
}

/* An import commits without --execute, and its table looks like that of a dry run. */
static void report_imported(const krc_plan *plan)
{
    const struct import_totals t = count_imported(plan);
    const struct krc_change *c = t.last_moved;
    const struct cmd_log_line line = {.level = "info"};
    if (t.committed > 0)
        offsets_report_range(plan);
    if (t.committed < krc_plan_count(plan))
        return; /* the error says what was committed */
    char effect[120] = "";
    if (t.moved > 0)
        snprintf(effect, sizeof effect,
                 ": consumers skip up to %" PRId64 " records, and read up to %" PRId64 " again",
                 t.skipped, t.repeated);
    cmd_log(&line, "committed %zu offset%s%s", t.committed, t.committed == 1 ? "" : "s",
            t.moved + t.created == 0 ? "; nothing has changed" : effect);
    if (t.moved == 1)
        cmd_log(&line,
                "to undo it, run krc offsets reset with %s %s:%" PRId32 " --to-offset %" PRId64
                " --execute",
                KRC_SHELL("-g", c->group), KRC_SHELL("-t", c->topic), c->partition, c->old_offset);
    else if (t.moved > 1)
        cmd_log(&line, "to undo it, import the table again without its column NEW-OFFSET");
    if (t.created > 0)
        cmd_log(&line, "%zu %s new; to undo that, use krc offsets delete", t.created,
                t.created == 1 ? "offset is" : "offsets are");
}

static int import(const struct offsets_options *options, krc_admin *admin,
                  const krc_committed_list *rows, krc_error *error)
{
    krc_plan *plan = NULL;
    int rc = offsets_plan_file(admin, rows, false, &plan, error);
    offsets_report_left_out(krc_plan_old_offsets(plan));
    if (rc == KRC_OK && options->dry_run)
        rc = check_readable(options, plan, error);
    if (rc == KRC_OK && !offsets_have_log(options))
        offsets_report_unchecked();
    if (rc == KRC_OK && options->dry_run)
        offsets_report_range(plan);
    if (rc == KRC_OK)
        rc =
            offsets_carry_out(admin, &plan, 1, options->dry_run ? "nothing imported" : NULL, error);
    if (rc == KRC_OK && !options->dry_run)
        report_imported(plan);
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
