/*
 * krc offsets migrate: selects the group's offsets, prints the plan, and applies it.
 */
#include <inttypes.h>

#include "cmd/common/left_out.h"
#include "cmd/common/report.h"
#include "cmd/common/table.h"
#include "cmd/offsets/migrate.h"

/* ---- What is moved --------------------------------------------------------------------------- */

static int open_place(struct migrate_place *place, krc_error *error)
{
    krc_config *config = place->source.config;
    bool has_log = place->servers != NULL || place->source.log_dir != NULL;
    /* the level of the search: this saves the handle a second connection */
    int rc = krc_config_set(config, "isolation.level", "read_committed", error);
    if (rc == KRC_OK)
        rc = cmd_open_admin(config, place->store, has_log, &place->admin, error);
    if (rc == KRC_OK)
        krc_admin_set_warn(place->admin, cmd_say);
    return rc;
}

/* Fails if a selected topic has no committed offset: then nothing is moved. */
static int check_selected(const struct migrate *m, const krc_committed_list *all, krc_error *error)
{
    char has_no[400];
    const struct cmd_selection *selection = &m->from.source.selection;
    const struct cmd_known known = {.has_no = has_no, .list = all};
    const struct krc_committed *row;
    struct cmd_left_out left_out = {.more = 0};
    size_t count = 0;
    for (size_t i = 0; (row = krc_committed_at(all, i)) != NULL; i++)
        if (row->offset >= 0 && cmd_selects(selection, row->topic, row->partition))
            count++;
        else if (row->offset >= 0)
            cmd_leave_out(&left_out, row->topic);
    cmd_report_left_out(&left_out, "-t and -p do not select all that the group has there");
    snprintf(has_no, sizeof has_no, "group \"%s\" has no committed offset of", m->from.group);
    for (size_t i = 0; i < selection->count; i++)
        if (!cmd_knows_selected(&known, selection, i))
            return cmd_missing_selected(&known, selection, i, error);
    if (count > 0)
        return KRC_OK;
    return cmd_error(error, KRC_E_NOT_FOUND, "nothing to migrate: %s these partitions", has_no);
}

/* --same-offsets reads no records of -b, so a store need not be of that cluster.  It is not after
 * an earlier run has moved it in place. */
static int fetch_source(const struct migrate *m, struct offsets_rows *rows, krc_error *error)
{
    const struct migrate_place *from = &m->from;
    krc_admin *store = NULL;
    if (from->store == NULL || from->servers == NULL || !m->same_offsets)
        return offsets_fetch(from->admin, from->store, from->group, rows, error);
    krc_config *config = krc_config_new();
    int rc = config == NULL ? cmd_error(error, KRC_E_NOMEM, "out of memory")
                            : cmd_open_admin(config, from->store, false, &store, error);
    if (rc == KRC_OK)
        rc = offsets_fetch(store, from->store, from->group, rows, error);
    krc_admin_close(store);
    krc_config_free(config);
    return rc;
}

static int select_offsets(const struct migrate *m, struct offsets_rows *rows, krc_error *error)
{
    int rc = fetch_source(m, rows, error);
    if (rc == KRC_OK)
        rc = check_selected(m, rows->all, error);
    return rc < 0 ? rc : offsets_select(&m->from.source.selection, rows->all, &rows->list, error);
}

static void print_line(void *arg, const struct krc_progress *progress)
{
    (void)arg;
    puts(progress->change->migration->json);
}

static int set_options(struct migrate *m, krc_error *error)
{
    char window_ms[24], unread_max[24];
    snprintf(window_ms, sizeof window_ms, "%" PRId64, m->window_ms);
    snprintf(unread_max, sizeof unread_max, "%" PRId64, m->unread_max);
    int rc = cmd_set_options(
        &m->options,
        CMD_OPTIONS({"to-group", m->to.group, "--to-group"}, {"report", m->report, NULL},
                    {"force", CMD_IF(m->force), NULL},
                    {"same-offsets", CMD_IF(m->same_offsets), NULL},
                    {"window-ms", m->window_ms < 0 ? NULL : window_ms, NULL},
                    {"unread-max", m->unread_max < 0 ? NULL : unread_max, "--unread-max"},
                    {"ignore-timestamps", CMD_IF(m->ignores_timestamps), "--ignore-timestamps"},
                    {"ignore-headers", CMD_IF(m->ignores_headers), "--ignore-headers"},
                    {"ignore-header", NULL, "--ignore-header"}, {"map-topic", NULL, "--map-topic"}),
        error);
    if (rc == KRC_OK && m->json && !m->execute)
        krc_options_set_progress(m->options, print_line, NULL);
    return rc;
}

/* ---- What is printed ------------------------------------------------------------------------- */

/* Leaves out the name there if all are the same. */
static int print_table(const struct migrate *m, const krc_plan *plan, krc_error *error)
{
    static const struct cmd_column columns[] = {{"TOPIC", true},        {"PARTITION", false},
                                                {"FROM-OFFSET", false}, {"TO-OFFSET", false},
                                                {"VERDICT", true},      {"REPROCESSED", false},
                                                {"EVIDENCE", true}},
                                   mapped[] = {{"TOPIC", true},        {"TO-TOPIC", true},
                                               {"PARTITION", false},   {"FROM-OFFSET", false},
                                               {"TO-OFFSET", false},   {"VERDICT", true},
                                               {"REPROCESSED", false}, {"EVIDENCE", true}};
    struct cmd_table table;
    bool shows_both = m->renames_topics;
    cmd_table_init(&table, shows_both ? mapped : columns,
                   sizeof columns / sizeof *columns + shows_both);
    for (size_t i = 0; i < krc_plan_count(plan); i++) {
        const struct krc_migration *result = krc_plan_at(plan, i)->migration;
        cmd_table_add(&table, "%s", result->topic);
        if (shows_both)
            cmd_table_add(&table, "%s", result->to_topic);
        cmd_table_add_number(&table, result->partition);
        cmd_table_add_number(&table, result->committed);
        cmd_table_add_number(&table, result->offset);
        cmd_table_add(&table, "%s", krc_verdict_name(result->verdict));
        cmd_table_add_number(&table, result->reprocessed);
        cmd_table_add(&table, "%s", result->evidence);
    }
    int rc = cmd_table_print(&table, stdout, error);
    cmd_table_free(&table);
    return rc;
}

/* The totals: among many partitions, the evidence of one is easily overlooked. */
static void report_incomplete(const krc_plan *plan)
{
    size_t incomplete = 0;
    int64_t missing = 0, not_copied = 0;
    for (size_t i = 0; i < krc_plan_count(plan); i++) {
        const struct krc_migration *found = krc_plan_at(plan, i)->migration;
        bool is_earlier = krc_plan_at(plan, i)->status == KRC_CHANGE_APPLIED_EARLIER;
        /* of what an earlier run has found, only missing records cannot have changed */
        incomplete += is_earlier ? found->missing > 0 : found->is_incomplete;
        missing += found->missing > 0 ? found->missing : 0;
        not_copied += !is_earlier && found->not_copied > 0 ? found->not_copied : 0;
    }
    if (missing > 0)
        cmd_say("the copy is incomplete in %zu of %zu partitions: the group will miss %" PRId64
                " of its unread records",
                incomplete, krc_plan_count(plan), missing);
    else if (incomplete > 0)
        cmd_say(
            "the copy is behind the group, or may lack unread records, in %zu of %zu partitions",
            incomplete, krc_plan_count(plan));
    if (not_copied > 0)
        cmd_say("the copy does not have %" PRId64 " of the unread records yet: keep the copier "
                "running",
                not_copied);
}

static void report_unchecked(const krc_plan *plan)
{
    size_t partial = 0, recalled = 0;
    for (size_t i = 0; i < krc_plan_count(plan); i++) {
        const struct krc_migration *found = krc_plan_at(plan, i)->migration;
        bool is_earlier = krc_plan_at(plan, i)->status == KRC_CHANGE_APPLIED_EARLIER;
        partial += found->is_partial;
        recalled += is_earlier && (found->is_incomplete || found->not_copied > 0);
    }
    if (partial > 0)
        cmd_say("the check for missing records was cut short in %zu of %zu partitions: raise "
                "--unread-max to compare all unread records",
                partial, krc_plan_count(plan));
    if (recalled > 0)
        cmd_say("the copy lacked records when an earlier run committed %zu of %zu partitions: to "
                "check and move them again, run without this report before the consumers start "
                "there",
                recalled, krc_plan_count(plan));
}

static void report_ahead(const krc_plan *plan)
{
    const struct krc_change *c;
    offsets_report_left_out(krc_plan_old_offsets(plan));
    for (size_t i = 0; (c = krc_plan_at(plan, i)) != NULL; i++)
        if (c->status == KRC_CHANGE_AHEAD)
            cmd_say("%s-%" PRId32 " stays at offset %" PRId64 " there, beyond offset %" PRId64
                    "; --force moves it back",
                    c->topic, c->partition, c->old_offset, c->new_offset);
}

/* ---- All of it ------------------------------------------------------------------------------- */

static int end_dry_run(const struct migrate *m, const krc_plan *plan, krc_error *error)
{
    const struct krc_group *there = krc_group_find(krc_plan_groups(plan), m->to.group);
    if (there != NULL && there->error.code == KRC_E_REFUSED) {
        cmd_say("cannot tell whether the group is further on there: %s", there->error.message);
    } else if (there != NULL && there->error.code < 0) {
        *error = there->error;
        return error->code;
    }
    report_ahead(plan);
    cmd_say("dry run: nothing changed; use --execute to apply");
    return KRC_OK;
}

static int carry_out(const struct migrate *m, krc_plan *plan, krc_error *error)
{
    int rc = m->json ? KRC_OK : print_table(m, plan, error);
    if (rc < 0)
        return rc;
    report_incomplete(plan);
    report_unchecked(plan);
    if (!m->execute)
        return end_dry_run(m, plan, error);
    rc = krc_admin_apply(m->to.admin, plan, NULL, error);
    report_ahead(plan);
    for (size_t i = 0; m->json && i < krc_plan_count(plan); i++)
        puts(krc_plan_at(plan, i)->migration->json);
    return rc;
}

int migrate_run(struct migrate *m)
{
    struct offsets_rows rows = {0};
    krc_plan *plan = NULL;
    krc_error error;
    int rc = set_options(m, &error);
    if (rc == KRC_OK)
        rc = open_place(&m->from, &error);
    if (rc == KRC_OK)
        rc = open_place(&m->to, &error);
    if (rc == KRC_OK)
        rc = select_offsets(m, &rows, &error);
    if (rc == KRC_OK)
        rc = krc_admin_plan_migration(m->from.admin, m->to.admin, rows.list, m->options, &plan,
                                      &error);
    if (rc == KRC_OK)
        rc = carry_out(m, plan, &error);
    bool is_complete = krc_plan_is_complete(plan);
    krc_plan_free(plan);
    offsets_free(&rows);
    krc_admin_close(m->from.admin);
    krc_admin_close(m->to.admin);
    if (rc < 0)
        return cmd_fail(&error);
    return cmd_flush() == CMD_FAILED ? CMD_FAILED : is_complete ? CMD_DONE : CMD_LOSS;
}
