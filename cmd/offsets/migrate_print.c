/*
 * krc offsets migrate: prints a plan and its summary.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/common/report.h"
#include "cmd/common/table.h"
#include "cmd/common/table_fit.h"
#include "cmd/common/width.h"
#include "cmd/offsets/migrate.h"

/* Returns whether the user should read a partition's evidence before the consumers start. */
static bool needs_attention(const struct krc_migration *r)
{
    bool is_found = r->verdict == KRC_VERDICT_EXACT ||
                    (r->verdict == KRC_VERDICT_SAME && r->offset == r->committed);
    return !is_found || r->is_incomplete || r->is_partial || r->passed != 0 || r->aborted > 0;
}

/* Returns why the group of an offset that was found cannot be changed, or NULL. */
static const char *obstacle_of(const krc_plan *plan, const struct krc_change *c)
{
    const struct krc_group *there = krc_group_find(krc_plan_groups(plan), c->group);
    if (c->status == KRC_CHANGE_SKIPPED)
        return c->warning;
    if (c->status == KRC_CHANGE_PLANNED && there != NULL && there->member_count > 0)
        return "it has active members in the target";
    return NULL;
}

/* "orders-3", or with several groups "orders-3 of group billing". */
static void name_partition(const struct migrate *m, const struct krc_migration *r, char *text,
                           size_t size)
{
    bool has_one_group = migrate_only_group(m) != NULL;
    snprintf(text, size, "%s-%" PRId32 "%s%.200s", r->topic, r->partition,
             has_one_group ? "" : " of group ", has_one_group ? "" : r->group);
}

/* ---- The table ------------------------------------------------------------------------------- */

static void add_migration_row(const struct migrate *m, const struct krc_migration *r,
                              const char *verdict, struct cmd_table *table)
{
    if (migrate_only_group(m) == NULL)
        cmd_table_add_text(table, r->group);
    cmd_table_add_text(table, r->topic);
    if (m->renames_topics)
        cmd_table_add_text(table, r->to_topic);
    cmd_table_add_number(table, r->partition);
    cmd_table_add_number(table, r->committed);
    cmd_table_add_number(table, r->offset);
    cmd_table_add_text(table, verdict);
    cmd_table_add_number(table, r->reprocessed);
}

static void add_rows_with_evidence(const struct migrate *m, const krc_plan *plan,
                                   struct cmd_table *table)
{
    const struct krc_change *c;
    for (size_t i = 0; (c = krc_plan_at(plan, i)) != NULL; i++) {
        const char *obstacle = obstacle_of(plan, c);
        add_migration_row(m, c->migration, krc_verdict_name(c->migration->verdict), table);
        if (obstacle == NULL)
            cmd_table_add_text(table, c->migration->evidence);
        else
            cmd_table_add(table, "%s; the group is left alone: %s", c->migration->evidence,
                          obstacle);
    }
}

/* A migration may have millions of rows, so they are not stored. */
static int print_for_pipe(const struct migrate *m, const krc_plan *plan, struct cmd_table *table,
                          krc_error *error)
{
    cmd_table_measure(table, stdout);
    add_rows_with_evidence(m, plan, table);
    cmd_table_stream(table);
    add_rows_with_evidence(m, plan, table);
    return cmd_table_check(table, error);
}

static int print_evidence(const struct migrate *m, const struct krc_migration *r, krc_error *error)
{
    char name[512], text[2048];
    name_partition(m, r, name, sizeof name);
    snprintf(text, sizeof text, "%s (%s): %s", name, krc_verdict_name(r->verdict), r->evidence);
    char *printable = krc_printable_copy(text, strlen(text));
    if (printable == NULL)
        return cmd_error(error, KRC_E_NOMEM, "out of memory");
    putchar('\n');
    cmd_print_wrapped(printable, stdout);
    free(printable);
    return KRC_OK;
}

/* The partitions that need attention come last, where the user sees them without scrolling. */
static int print_for_terminal(const struct migrate *m, const krc_plan *plan,
                              struct cmd_table *table, krc_error *error)
{
    const struct krc_change *c;
    size_t explained = 0;
    for (int pass = 0; pass < 3; pass++)
        for (size_t i = 0; (c = krc_plan_at(plan, i)) != NULL; i++) {
            bool stays = c->status == KRC_CHANGE_AHEAD || obstacle_of(plan, c) != NULL;
            if (pass == (needs_attention(c->migration) ? 2 : stays))
                add_migration_row(m, c->migration,
                                  stays ? "left alone" : krc_verdict_name(c->migration->verdict),
                                  table);
        }
    int rc = cmd_table_print(table, stdout, error);
    cmd_table_free(table);
    for (size_t i = 0; rc == KRC_OK && (c = krc_plan_at(plan, i)) != NULL; i++)
        if (needs_attention(c->migration)) {
            rc = print_evidence(m, c->migration, error);
            explained++;
        }
    if (explained > 0)
        putchar('\n');
    return rc;
}

/* Leaves out GROUP if there is only one group, and TO-TOPIC if no topic is renamed. */
int migrate_print_plan(const struct migrate *m, const krc_plan *plan, krc_error *error)
{
    enum { GROUP = 0, TO_TOPIC = 2 };
    struct cmd_column columns[] = {
        {"GROUP", true},      {"TOPIC", true},        {"TO-TOPIC", true},
        {"PARTITION", false}, {"FROM-OFFSET", false}, {"TO-OFFSET", false},
        {"VERDICT", true},    {"REPROCESSED", false}, {"EVIDENCE", true}};
    struct cmd_table table;
    size_t width = 0;
    bool is_terminal = cmd_terminal_width(stdout) > 0;
    for (size_t i = 0; i < sizeof columns / sizeof *columns; i++)
        if ((i != GROUP || migrate_only_group(m) == NULL) && (i != TO_TOPIC || m->renames_topics))
            columns[width++] = columns[i];
    cmd_table_init(&table, columns, is_terminal ? width - 1 : width);
    return (is_terminal ? print_for_terminal : print_for_pipe)(m, plan, &table, error);
}

/* ---- The summary ----------------------------------------------------------------------------- */

static void count_groups(const struct migrate *m, const krc_plan *plan)
{
    size_t whole = 0, partly = 0, unmoved = 0, verdicts[KRC_VERDICT_SAME + 1] = {0};
    const struct krc_change *c, *first;
    for (size_t i = 0; (first = krc_plan_at(plan, i)) != NULL;) {
        size_t count = 0, moved = 0;
        for (; (c = krc_plan_at(plan, i)) != NULL && strcmp(c->group, first->group) == 0; i++) {
            verdicts[c->migration->verdict]++;
            count++;
            moved += c->status == KRC_CHANGE_APPLIED_EARLIER ||
                     c->status == (m->execute ? KRC_CHANGE_APPLIED : KRC_CHANGE_PLANNED);
        }
        whole += moved == count;
        partly += moved > 0 && moved < count;
        unmoved += moved == 0;
    }
    cmd_log(&(struct cmd_log_line){.level = "info"},
            "groups: %zu %s, %zu in part, %zu left alone; offsets: %zu exact, %zu by timestamp, "
            "%zu same, %zu not found",
            whole, m->execute ? "moved" : "to move", partly, unmoved, verdicts[KRC_VERDICT_EXACT],
            verdicts[KRC_VERDICT_BY_TIMESTAMP], verdicts[KRC_VERDICT_SAME],
            verdicts[KRC_VERDICT_NOT_FOUND]);
}

/* The table of one group looks the same with and without --execute. */
static void count_commits(const krc_plan *plan)
{
    size_t count = krc_plan_count(plan), now = 0, earlier = 0;
    char more[64] = "";
    for (size_t i = 0; i < count; i++) {
        now += krc_plan_at(plan, i)->status == KRC_CHANGE_APPLIED;
        earlier += krc_plan_at(plan, i)->status == KRC_CHANGE_APPLIED_EARLIER;
    }
    if (earlier > 0)
        snprintf(more, sizeof more, "; %zu %s already committed", earlier,
                 earlier == 1 ? "was" : "were");
    if (now + earlier > 0)
        cmd_log(&(struct cmd_log_line){.level = "info"}, "committed %zu of %zu offset%s%s", now,
                count, count == 1 ? "" : "s", more);
}

static void name_those_in_doubt(const struct migrate *m, const krc_plan *plan)
{
    enum { NAMES_BYTES = 300 };
    char names[NAMES_BYTES + 520] = "", name[512], more[40] = "";
    size_t count = 0, named = 0;
    const struct krc_change *c;
    for (size_t i = 0; (c = krc_plan_at(plan, i)) != NULL; i++) {
        size_t len = strlen(names);
        count += needs_attention(c->migration);
        if (!needs_attention(c->migration) || len >= NAMES_BYTES)
            continue;
        name_partition(m, c->migration, name, sizeof name);
        snprintf(names + len, sizeof names - len, "%s%s", named++ > 0 ? ", " : "", name);
    }
    if (named < count)
        snprintf(more, sizeof more, " and %zu more", count - named);
    if (count > 0)
        cmd_log(&(struct cmd_log_line){.level = "info"},
                "%zu of %zu offsets need%s attention: %s%s", count, krc_plan_count(plan),
                count == 1 ? "s" : "", names, more);
}

void migrate_summarize(const struct migrate *m, const krc_plan *plan)
{
    if (migrate_only_group(m) == NULL)
        count_groups(m, plan);
    else if (m->execute)
        count_commits(plan);
    if (!m->json)
        name_those_in_doubt(m, plan);
}
