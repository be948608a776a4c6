/*
 * Prints and applies the plans of krc offsets reset, import and delete.
 */
#include <inttypes.h>
#include <string.h>

#include "cmd/common/report.h"
#include "cmd/common/table.h"
#include "cmd/common/verdict.h"
#include "cmd/offsets/offsets.h"

int offsets_plan_file(krc_admin *admin, const krc_committed_list *rows, bool is_reset,
                      bool only_rewinds, krc_plan **plan, krc_error *error)
{
    krc_options *settings = NULL;
    int rc = cmd_set_options(&settings,
                             CMD_OPTIONS({"reset", CMD_IF(is_reset), NULL},
                                         {"rewind-only", CMD_IF(only_rewinds), NULL},
                                         {"group", NULL, "-g"}),
                             error);
    if (rc == KRC_OK)
        rc = krc_admin_plan_import(admin, rows, settings, plan, error);
    krc_options_free(settings);
    return rc;
}

void offsets_report_range(const krc_plan *plan)
{
    const struct krc_change *c;
    const char *last = ""; /* a refusal is the same for all partitions of its topic */
    for (size_t i = 0; (c = krc_plan_at(plan, i)) != NULL; i++) {
        if (c->warning != NULL && strcmp(c->warning, last) != 0)
            cmd_say("%s-%" PRId32 ": cannot check offset %" PRId64 " against the log: %s", c->topic,
                    c->partition, c->new_offset, c->warning);
        else if (c->status != KRC_CHANGE_BEHIND && c->new_offset < c->wanted_offset)
            cmd_remark("%s-%" PRId32 ": the new offset stops at the end of the log, %" PRId64,
                       c->topic, c->partition, c->new_offset);
        last = c->warning != NULL && strstr(c->warning, "not authorized") != NULL ? c->warning : "";
    }
}

void offsets_report_unchecked(void)
{
    cmd_remark("offsets were not checked against the log: name it with -b or -d");
}

/* ---- The table ------------------------------------------------------------------------------- */

static void begin_table(struct cmd_table *table)
{
    static const struct cmd_column columns[] = {{"GROUP", true},
                                                {"TOPIC", true},
                                                {"PARTITION", false},
                                                {"CURRENT-OFFSET", false},
                                                {"NEW-OFFSET", false}};
    cmd_table_init(table, columns, sizeof columns / sizeof *columns);
    table->is_imported = true;
}

static void add_row(struct cmd_table *table, const char *group, const char *topic,
                    int32_t partition, int64_t old_offset, int64_t new_offset)
{
    cmd_table_add(table, "%s", group);
    cmd_table_add(table, "%s", topic);
    cmd_table_add_number(table, partition);
    cmd_table_add_number(table, old_offset);
    cmd_table_add_number(table, new_offset);
}

static int end_table(struct cmd_table *table, krc_error *error)
{
    int rc = cmd_table_print(table, stdout, error);
    cmd_table_free(table);
    return rc;
}

int offsets_print_deleted(const krc_committed_list *rows, krc_error *error)
{
    const struct krc_committed *row;
    struct cmd_table table;
    begin_table(&table);
    for (size_t i = 0; (row = krc_committed_at(rows, i)) != NULL; i++)
        add_row(&table, row->group, row->topic, row->partition, row->offset, -1);
    return end_table(&table, error);
}

static void add_changes(struct cmd_table *table, const krc_plan *plan)
{
    const struct krc_change *c;
    for (size_t i = 0; (c = krc_plan_at(plan, i)) != NULL; i++)
        add_row(table, c->group, c->topic, c->partition, c->old_offset, c->new_offset);
}

static void report_dry_run(krc_plan *const *plans, size_t count, const char *text)
{
    for (size_t p = 0; p < count; p++)
        for (size_t i = 0; i < krc_group_count(krc_plan_groups(plans[p])); i++)
            offsets_report_group_members(krc_group_at(krc_plan_groups(plans[p]), i));
    cmd_say_dry_run("dry run: %s", text);
}

/* A refused plan is not printed: it would look as if it was done. */
int offsets_carry_out(const struct offsets_options *options, krc_admin *admin,
                      krc_plan *const *plans, size_t count, krc_error *error)
{
    bool is_import = options->target == TO_NOTHING;
    bool is_dry_run = is_import ? options->dry_run : !options->execute;
    struct offsets_effects effects = {0};
    struct cmd_table table;
    size_t refused = 0;
    begin_table(&table);
    for (size_t i = 0; i < count; i++)
        if (is_dry_run || krc_admin_apply(admin, plans[i], NULL, error) >= 0) {
            krc_findings_add_plan(cmd_findings(), plans[i]);
            offsets_add_effects(&effects, plans[i]);
            add_changes(&table, plans[i]);
        } else {
            cmd_fail(error);
            refused++;
        }
    if (refused == count)
        return KRC_OK;
    KRC_TRY(end_table(&table, error));
    if (refused > 0)
        cmd_say("%zu of %zu groups failed; the groups in the table were changed, so run the "
                "command again only for the others",
                refused, count);
    offsets_report_effects(options, &effects);
    if (is_dry_run)
        report_dry_run(plans, count,
                       is_import ? "nothing imported" : "nothing changed; use --execute to apply");
    return KRC_OK;
}
