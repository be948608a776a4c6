/*
 * krc offsets migrate --undo: prints the plan, and applies it.
 */
#include "util/json_writer.h"
#include "cmd/common/report.h"
#include "cmd/common/run.h"
#include "cmd/common/table.h"
#include "cmd/common/verdict.h"
#include "cmd/offsets/migrate.h"

static const char *status_of(const struct krc_change *c)
{
    static const char *const names[] = {[KRC_CHANGE_PLANNED] = "to undo",
                                        [KRC_CHANGE_APPLIED] = "undone",
                                        [KRC_CHANGE_APPLIED_EARLIER] = "already undone",
                                        [KRC_CHANGE_NOT_FOUND] = "cannot undo",
                                        [KRC_CHANGE_AHEAD] = "changed since",
                                        [KRC_CHANGE_SKIPPED] = "left alone"};
    return names[c->status];
}

static int print_table(const krc_plan *plan, krc_error *error)
{
    static const struct cmd_column columns[] = {{"GROUP", true},       {"TOPIC", true},
                                                {"PARTITION", false},  {"CURRENT-OFFSET", false},
                                                {"NEW-OFFSET", false}, {"STATUS", true}};
    const struct krc_change *c;
    struct cmd_table table;
    cmd_table_init(&table, columns, sizeof columns / sizeof *columns);
    for (size_t i = 0; (c = krc_plan_at(plan, i)) != NULL; i++) {
        cmd_table_add(&table, "%s", c->group);
        cmd_table_add(&table, "%s", c->topic);
        cmd_table_add_number(&table, c->partition);
        cmd_table_add_number(&table, c->old_offset);
        cmd_table_add_number(&table, c->new_offset);
        if (c->warning != NULL)
            cmd_table_add(&table, "%s: %s", status_of(c), c->warning);
        else
            cmd_table_add(&table, "%s", status_of(c));
    }
    int rc = cmd_table_print(&table, stdout, error);
    cmd_table_free(&table);
    return rc;
}

static void print_json(const struct krc_change *c)
{
    struct krc_json_line line = krc_line_begin(stdout);
    krc_line_text(&line, "group", c->group);
    krc_line_text(&line, "topic", c->topic);
    krc_line_count(&line, "partition", c->partition);
    krc_line_count(&line, "currentOffset", c->old_offset);
    krc_line_count(&line, "newOffset", c->new_offset);
    krc_line_text(&line, "status", status_of(c));
    krc_line_text(&line, "reason", c->warning);
    krc_line_end(&line);
}

/* The plan is also printed after an error, because it says what was undone until then. */
static int carry_out(const struct migrate *m, krc_plan *plan, krc_error *error)
{
    int rc = m->execute ? krc_admin_apply(m->to.admin, plan, NULL, error) : KRC_OK;
    for (size_t i = 0; m->json && i < krc_plan_count(plan); i++)
        print_json(krc_plan_at(plan, i));
    if (!m->json && print_table(plan, error) < 0)
        return error->code;
    krc_findings_add_plan(cmd_findings_of_table(), plan);
    if (!m->execute)
        cmd_say_dry_run("dry run: nothing changed; use --execute to apply");
    return rc;
}

int migrate_undo(struct migrate *m)
{
    krc_options *options = NULL;
    krc_plan *plan = NULL;
    krc_error error;
    int rc = cmd_set_options(&options, CMD_OPTIONS({"force", CMD_IF(m->force), "--force"}), &error);
    for (size_t i = 0; rc == KRC_OK && i < m->group_count; i++)
        rc = krc_options_set(options, "only-group", m->groups[i], &error);
    if (rc == KRC_OK)
        rc = migrate_open(&m->to, &error);
    if (rc == KRC_OK)
        rc = krc_admin_plan_undo(m->to.admin, m->undo, options, &plan, &error);
    if (rc == KRC_OK)
        rc = carry_out(m, plan, &error);
    krc_plan_free(plan);
    krc_options_free(options);
    krc_admin_close(m->to.admin);
    return rc < 0 ? cmd_fail(&error) : CMD_DONE;
}
