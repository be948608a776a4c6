/*
 * krc offsets groups: a line for each group, with its state and total lag.
 */
#include <string.h>

#include "util/json_writer.h"
#include "cmd/common/blockers.h"
#include "cmd/common/report.h"
#include "cmd/common/run.h"
#include "cmd/common/table.h"
#include "cmd/common/verdict.h"
#include "cmd/offsets/offsets.h"

struct summary {
    const char *id;
    const struct krc_group *group;
    int64_t lag; /* of all partitions that have one; -1: none has, or one could not be measured */
    bool is_upper_bound;
    bool is_blocked;
    size_t rows;     /* partitions with a committed offset */
    size_t left_out; /* of `lag`: they have no log, or their offset is not one of it */
};

struct listing {
    const struct offsets_options *options;
    struct offsets_rows rows;
    krc_lag_list *lags; /* of each committed offset */
    krc_transaction_list *blockers;
    struct cmd_table table;
    bool failed;
};

static const struct cmd_column columns[] = {
    {"GROUP", true},    {"TYPE", true},
    {"STATE", true},    {"MEMBERS", false},
    {"ASSIGNOR", true}, {"COORDINATOR", false},
    {"LAG", false},     {"NOTE", true} /* only if a row has one */,
};

/* A group without a record of its own in the group log has offsets only. */
static const struct krc_group only_offsets = {
    .type = "classic", .state = "Empty", .coordinator = -1};

static int64_t members(const struct summary *s)
{
    return s->group->state == NULL ? -1 : (int64_t)s->group->member_count;
}

static void add_text(struct cmd_table *table, const char *text)
{
    cmd_table_add(table, "%s", text == NULL ? "-" : text);
}

static void add_note(struct cmd_table *table, const struct summary *s)
{
    const char *before = s->is_blocked ? "blocked; " : "";
    if (s->left_out == 0 && !s->is_upper_bound)
        add_text(table, s->is_blocked ? "blocked" : NULL);
    else if (s->left_out == 0)
        cmd_table_add(table, "%s%s", before, OFFSETS_UPPER_BOUND);
    else
        cmd_table_add(table, "%s%s of %zu of %zu partitions", before,
                      s->is_upper_bound ? OFFSETS_UPPER_BOUND : "lag", s->rows - s->left_out,
                      s->rows);
}

static void add_row(struct cmd_table *table, const struct summary *s, bool has_notes)
{
    add_text(table, s->id);
    add_text(table, s->group->type);
    add_text(table, s->group->state);
    cmd_table_add_number(table, members(s));
    add_text(table, s->group->assignor);
    cmd_table_add_number(table, s->group->coordinator);
    cmd_table_add_number(table, s->lag);
    if (has_notes)
        add_note(table, s);
}

static void print_json(const struct summary *s)
{
    struct krc_json_line line = krc_line_begin(stdout);
    krc_line_text(&line, "group", s->id);
    krc_line_text(&line, "type", s->group->type);
    krc_line_text(&line, "state", s->group->state);
    krc_line_count(&line, "members", members(s));
    krc_line_text(&line, "assignor", s->group->assignor);
    krc_line_count(&line, "coordinator", s->group->coordinator);
    krc_line_count(&line, "lag", s->lag);
    if (s->is_upper_bound)
        krc_line_truth(&line, "lagIsUpperBound", true);
    if (s->left_out > 0)
        krc_line_count(&line, "partitionsWithoutLag", (int64_t)s->left_out);
    krc_line_end(&line);
}

/* ---- Groups and their offsets, which are both sorted by group -------------------------------- */

static void add_up(struct summary *s, const krc_lag_list *lags, size_t first)
{
    int64_t sum = 0;
    size_t left_out = 0;
    bool is_upper_bound = false;
    for (size_t i = 0; i < s->rows; i++) {
        const struct krc_lag *lag = krc_lag_at(lags, first + i);
        if (offsets_lag_failed(lag))
            return;
        is_upper_bound |= lag->is_upper_bound;
        left_out += lag->offsets < 0;
        sum += lag->offsets < 0 ? 0 : lag->offsets;
    }
    if (left_out == s->rows)
        return;
    s->lag = sum;
    s->left_out = left_out;
    s->is_upper_bound = is_upper_bound;
}

/* The next group of the two lists; false: there are no more. */
static bool next(const struct listing *l, size_t *group, size_t *row, struct summary *s)
{
    const struct krc_group *g = krc_group_at(l->rows.groups, *group);
    const struct krc_committed *r = krc_committed_at(l->rows.list, *row);
    if (g == NULL && r == NULL)
        return false;
    bool has_group = g != NULL && (r == NULL || strcmp(g->id, r->group) <= 0);
    *s = (struct summary){
        .id = has_group ? g->id : r->group, .group = has_group ? g : &only_offsets, .lag = -1};
    *group += has_group;
    for (; r != NULL && strcmp(r->group, s->id) == 0; r = krc_committed_at(l->rows.list, ++*row)) {
        s->is_blocked |= cmd_is_blocked(l->blockers, krc_lag_at(l->lags, *row));
        s->rows++;
    }
    add_up(s, l->lags, *row - s->rows);
    return true;
}

static int list_groups(struct listing *l, krc_error *error)
{
    struct summary s;
    bool has_notes = false;
    for (size_t i = 0; i < krc_lag_count(l->lags); i++)
        l->failed |= offsets_report_lag(krc_lag_at(l->lags, i));
    for (size_t group = 0, row = 0; next(l, &group, &row, &s);)
        has_notes |= s.is_upper_bound || s.left_out > 0 || s.is_blocked;
    cmd_table_init(&l->table, columns, sizeof columns / sizeof *columns - !has_notes);
    for (size_t group = 0, row = 0; next(l, &group, &row, &s);)
        if (s.rows == 0 && l->options->source.selection.count > 0)
            continue; /* it has no offset of these topics */
        else if (l->options->json)
            print_json(&s);
        else
            add_row(&l->table, &s, has_notes);
    int rc = l->options->json ? KRC_OK : cmd_table_print(&l->table, stdout, error);
    cmd_table_free(&l->table);
    return rc;
}

int offsets_groups(const struct offsets_options *options)
{
    struct listing l = {.options = options};
    krc_admin *admin = NULL;
    krc_error error;
    int rc = offsets_open(options, &admin, &error);
    if (rc == KRC_OK)
        rc = offsets_load_to_show(options, admin, &l.rows, &error);
    if (rc == KRC_E_UNSUPPORTED && admin != NULL && options->group != NULL) /* a share group */
        rc = krc_admin_describe_groups(admin, options->group, NULL, &l.rows.groups, &error);
    if (rc == KRC_OK) {
        l.failed =
            offsets_report_failures(&l.rows) || offsets_report_missing(options, admin, &l.rows);
        rc = offsets_measure(admin, l.rows.list, NULL, &l.lags, &error);
    }
    if (rc == KRC_OK) {
        offsets_report_uncounted(options, admin, l.rows.list);
        l.blockers = cmd_find_blockers(&options->source, admin, l.lags);
        rc = list_groups(&l, &error);
        cmd_explain_blockers(&options->source, l.blockers, l.lags);
    }
    krc_transaction_list_free(l.blockers);
    offsets_free(&l.rows);
    krc_lag_list_free(l.lags);
    krc_admin_close(admin);
    if (rc < 0)
        return cmd_fail(&error);
    return cmd_flush() == CMD_DONE && !l.failed ? CMD_DONE : CMD_FAILED;
}
