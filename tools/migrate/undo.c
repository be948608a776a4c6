/*
 * Plans to undo the migrations in a report.
 *
 * Each line is a move from a previous offset to a new one.  A run may have been killed between its
 * commit and the line that says so, and several runs may have moved a partition.  So an undo follows
 * the moves backwards from the offset that the target has now, also those that were only planned.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "admin/groups/groups.h"
#include "migrate/match/report.h"
#include "admin/options.h"
#include "admin/groups/plan.h"
#include "base/topic_partition.h"
#include "base/vec.h"
#include "migrate/suggestions.h"
#include "migrate/summary.h"
#include "util/cleanup.h"

/* The state of its plan, which has a change for each partition of the moves. */
struct undo {
    struct krc_report report;
    struct krc_reported_move *moves; /* by group, topic and partition; then the newest first */
    size_t count;
    struct krc_advice advice;
    struct krc_target_flags target;
    krc_committed_list *leftovers; /* offsets that the groups have got since, outside the report */
    bool forces;
};

/* The moves of one partition. */
struct moves {
    const struct krc_reported_move *first, *end;
};

static bool next_moves(const struct undo *u, struct moves *moves)
{
    moves->first = moves->end;
    while (moves->end < u->moves + u->count &&
           krc_committed_compare(&moves->end->row, &moves->first->row) == 0)
        moves->end++;
    return moves->first < moves->end;
}

/* ---- One partition --------------------------------------------------------------------------- */

/* What the target had before the moves that have led to an offset; NULL: none has, as far as known. */
static const struct krc_previous *trace_back(struct moves moves, int64_t offset)
{
    const struct krc_previous *origin = NULL;
    for (const struct krc_reported_move *m = moves.first; m < moves.end; m++)
        if (m->row.offset == offset && m->previous.is_known &&
            !krc_uuid_differs(&m->row.topic_id, &moves.first->row.topic_id)) {
            origin = &m->previous;
            offset = origin->offset;
        }
    return origin;
}

static const struct krc_reported_move *last_committed(struct moves moves)
{
    while (moves.first < moves.end && !moves.first->is_committed)
        moves.first++;
    return moves.first < moves.end ? moves.first : NULL;
}

/* Sets what is put back, and returns the status. */
static enum krc_change_status choose_origin(struct moves moves, struct krc_planned *p)
{
    const struct krc_reported_move *committed = last_committed(moves);
    int64_t now = p->change.old_offset;
    const struct krc_previous *traced = trace_back(moves, now);
    const struct krc_previous *origin =
        trace_back(moves, (committed != NULL ? committed : moves.first)->row.offset);
    if (traced != NULL && (origin == NULL || origin->offset != now))
        origin = traced;
    p->change.new_offset = p->change.wanted_offset = origin == NULL ? -1 : origin->offset;
    if (origin == NULL)
        return KRC_CHANGE_NOT_FOUND;
    p->leader_epoch = origin->leader_epoch;
    p->metadata = origin->metadata != NULL ? origin->metadata : "";
    if (origin->offset == now)
        return KRC_CHANGE_APPLIED_EARLIER;
    return traced != NULL ? KRC_CHANGE_PLANNED : KRC_CHANGE_AHEAD;
}

static bool is_topic_gone(const krc *logs, const struct krc_planned *p)
{
    struct krc_uuid id;
    return logs != NULL && (!krc_source_has(logs, p->change.topic, p->change.partition, &id) ||
                            krc_uuid_differs(&id, &p->topic_id));
}

static void leave_alone(struct krc_change *c, enum krc_change_status status, const char *why)
{
    c->status = status;
    c->warning = why;
}

static void decide_undo(const krc_plan *plan, const krc *logs, struct moves moves,
                        struct krc_planned *p)
{
    const struct undo *u = plan->state;
    struct krc_change *c = &p->change;
    const char *obstacle = krc_plan_obstacle(plan, c->group);
    c->status = choose_origin(moves, p);
    c->warning = NULL;
    if (is_topic_gone(logs, p))
        leave_alone(c, KRC_CHANGE_NOT_FOUND, "the topic was deleted or recreated since");
    else if (c->status == KRC_CHANGE_NOT_FOUND)
        leave_alone(c, KRC_CHANGE_NOT_FOUND, "the report does not have the previous offset");
    else if (c->status != KRC_CHANGE_APPLIED_EARLIER && obstacle != NULL)
        leave_alone(c, KRC_CHANGE_SKIPPED, obstacle);
    else if (c->status == KRC_CHANGE_AHEAD && last_committed(moves) == NULL)
        leave_alone(c, KRC_CHANGE_NOT_FOUND, "it has changed, but the report has no commit of it");
    else if (c->status == KRC_CHANGE_AHEAD && u->forces)
        c->status = KRC_CHANGE_PLANNED;
}

/* ---- Offsets that the report does not have --------------------------------------------------- */

#define ANY_TOPIC "any"

/* Sets of names, each as partition 0: a topic with the group "", and a group with ANY_TOPIC. */
struct undone {
    krc_committed_list *topics, *groups;
    krc_committed_list *advanced; /* the groups that have committed since the migration */
};

static int add_name(krc_committed_list *set, const char *group, const char *topic, krc_error *error)
{
    const struct krc_committed row = krc_committed_of(group, topic, 0, 0);
    return krc_committed_add(set, &row, error);
}

static int index_moves(const krc_plan *plan, const struct undone *undone, krc_error *error)
{
    const struct undo *u = plan->state;
    struct moves moves = {.end = u->moves};
    for (const struct krc_planned *p = plan->list; next_moves(u, &moves); p++) {
        const struct krc_change *c = &p->change;
        KRC_TRY(add_name(undone->topics, "", c->topic, error));
        if (c->status != KRC_CHANGE_SKIPPED)
            KRC_TRY(add_name(undone->groups, c->group, ANY_TOPIC, error));
        if (c->old_offset != c->new_offset && trace_back(moves, c->old_offset) == NULL)
            KRC_TRY(add_name(undone->advanced, c->group, ANY_TOPIC, error));
    }
    return KRC_OK;
}

/* A group may have had offsets of unrelated topics all along.  So other topics than those of the
 * report count only if the group has run. */
static bool is_leftover(const krc_plan *plan, const struct undone *undone,
                        const struct krc_committed *row)
{
    return row->offset > 0 &&
           krc_committed_find(undone->groups, row->group, ANY_TOPIC, 0) != NULL &&
           krc_planned_find(plan, row->group, row->topic, row->partition) == NULL &&
           (krc_committed_find(undone->topics, "", row->topic, 0) != NULL ||
            krc_committed_find(undone->advanced, row->group, ANY_TOPIC, 0) != NULL);
}

static int find_leftovers(const krc_plan *plan, krc_error *error)
{
    struct undo *u = plan->state;
    const struct krc_committed *row;
    KRC_AUTO_PTR(krc_committed_list_free) krc_committed_list *topics = krc_committed_list_new();
    KRC_AUTO_PTR(krc_committed_list_free) krc_committed_list *groups = krc_committed_list_new();
    KRC_AUTO_PTR(krc_committed_list_free) krc_committed_list *advanced = krc_committed_list_new();
    const struct undone undone = {.topics = topics, .groups = groups, .advanced = advanced};
    krc_committed_list_free(u->leftovers);
    u->leftovers = krc_committed_list_new();
    if (topics == NULL || groups == NULL || advanced == NULL || u->leftovers == NULL)
        return krc_fail_nomem(error, sizeof *u->leftovers);
    KRC_TRY(index_moves(plan, &undone, error));
    for (size_t i = 0; (row = krc_committed_at(plan->old_offsets, i)) != NULL; i++)
        if (is_leftover(plan, &undone, row))
            KRC_TRY(krc_committed_add(u->leftovers, row, error));
    return KRC_OK;
}

static void advise_delete(const struct undo *u, const struct krc_suggested *s,
                          krc_findings *findings)
{
    char command[KRC_COMMAND_SIZE];
    if (s->group != NULL)
        krc_tell(findings, u->forces ? KRC_FOUND_OFFSET_UNSAFE : KRC_FOUND_WARNING,
                 KRC_IN_GROUP(s->group),
                 "group %s keeps its offsets of %s:%s, because the report has no move for them; if "
                 "it has committed them since the migration, it will skip the earlier records "
                 "when it starts again: remove them with %s",
                 s->group, s->topic, s->partitions, krc_suggest_delete(s, &u->target, command));
}

static void name_leftovers(const struct undo *u, krc_findings *findings)
{
    const struct krc_committed *row;
    struct krc_suggested s = {0};
    for (size_t i = 0; (row = krc_committed_at(u->leftovers, i)) != NULL; i++)
        while (!krc_suggested_add(&s, row->group, row->topic, row->partition)) {
            advise_delete(u, &s, findings);
            s.group = NULL;
        }
    advise_delete(u, &s, findings);
}

/* ---- Applying -------------------------------------------------------------------------------- */

/* By name, because a topic that we may not describe would seem to be gone. */
static int load_moved_topics(krc_admin *target, const krc_plan *plan, krc **logs, krc_error *error)
{
    krc_committed_list *needed = krc_committed_list_new();
    int rc = needed == NULL ? krc_fail_nomem(error, sizeof *needed) : KRC_OK;
    for (size_t i = 0; rc >= 0 && i < plan->count; i++) {
        struct krc_committed row = krc_committed_of("", plan->list[i].change.topic, 0, -1);
        rc = krc_committed_add(needed, &row, error);
    }
    if (rc >= 0)
        rc = krc_admin_logs(target, target->isolation, krc_refresh_named_topics, needed, logs,
                            error);
    krc_committed_list_free(needed);
    return krc_advise_read(rc, error);
}

static int decide_all(krc_admin *target, krc_plan *plan, krc_error *error)
{
    const struct undo *u = plan->state;
    struct moves moves = {.end = u->moves};
    krc *logs = NULL;
    KRC_TRY(krc_plan_read_groups(target, plan, error));
    KRC_TRY(krc_groups_first_error(plan->groups, error));
    KRC_TRY(load_moved_topics(target, plan, &logs, error));
    for (struct krc_planned *p = plan->list; next_moves(u, &moves); p++)
        if (p->change.status != KRC_CHANGE_APPLIED)
            decide_undo(plan, logs, moves, p);
    return find_leftovers(plan, error);
}

/* The report is changed first: a later migration must not take an undone offset for committed. */
static int prepare_undo(krc_admin *target, krc_plan *plan, struct krc_committed_place *how,
                        krc_error *error)
{
    struct undo *u = plan->state;
    struct moves moves = {.end = u->moves};
    KRC_TRY(decide_all(target, plan, error));
    how->before = plan->old_offsets;
    for (const struct krc_planned *p = plan->list; next_moves(u, &moves); p++)
        for (const struct krc_reported_move *m = moves.first; m < moves.end; m++)
            if (m->is_committed && p->change.status == KRC_CHANGE_PLANNED)
                KRC_TRY(krc_report_revoke(&u->report, m->line, error));
    return krc_report_sync(&u->report, error);
}

static void free_undo(void *state)
{
    struct undo *u = state;
    krc_report_close(&u->report);
    krc_committed_list_free(u->leftovers);
    free(u->moves);
    free(u);
}

static void sum_up_undo(const krc_plan *plan, krc_findings *findings)
{
    krc_sum_up_undo(findings, plan, &((const struct undo *)plan->state)->advice);
    name_leftovers(plan->state, findings);
}

static const struct krc_plan_kind undo_kind = {"migration undone by the user", prepare_undo, NULL,
                                               free_undo, .sum_up = sum_up_undo};

/* ---- The report ------------------------------------------------------------------------------ */

static bool is_group_selected(const krc_options *options, const char *group)
{
    size_t count;
    const char *const *groups = krc_option_values(options, KRC_OPTION_ONLY_GROUP, &count);
    for (size_t i = 0; i < count; i++)
        if (strcmp(groups[i], group) == 0)
            return true;
    return count == 0;
}

static int check_selected_groups(const struct undo *u, const krc_options *options, krc_error *error)
{
    size_t count;
    const char *const *groups = krc_option_values(options, KRC_OPTION_ONLY_GROUP, &count);
    for (size_t i = 0; i < count; i++) {
        size_t k = 0;
        while (k < u->count && strcmp(u->moves[k].group, groups[i]) != 0)
            k++;
        if (k == u->count)
            return krc_fail(error, KRC_E_NOT_FOUND, "the report %s has no offset of group \"%s\"",
                            u->report.path, groups[i]);
    }
    return KRC_OK;
}

static int compare_moves(const void *left, const void *right)
{
    const struct krc_reported_move *a = left, *b = right;
    const uint8_t *x = a->line->whole.data, *y = b->line->whole.data;
    int order = krc_committed_compare(&a->row, &b->row);
    return order != 0 ? order : (x < y) - (x > y);
}

static int read_moves(struct undo *u, const char *to, const krc_options *options, krc_error *error)
{
    const char *other = NULL;
    for (const struct krc_report_line *line = u->report.last; line != NULL; line = line->before) {
        struct krc_reported_move move;
        int has_move = krc_report_read_move(&u->report, line, &move, error);
        KRC_TRY(has_move);
        if (!has_move || !is_group_selected(options, move.group))
            continue;
        if (strcmp(move.to, to) != 0) {
            other = move.to;
            continue;
        }
        KRC_TRY(KRC_GROW(u->moves, u->count, error));
        u->moves[u->count++] = move;
    }
    if (u->count == 0 && other != NULL)
        return krc_fail(error, KRC_E_MISMATCH,
                        "the report %s is for the target \"%s\", not \"%s\"; name the target as "
                        "the migration did",
                        u->report.path, other, to);
    KRC_TRY(check_selected_groups(u, options, error));
    if (u->count == 0)
        return krc_fail(error, KRC_E_NOT_FOUND, "nothing to undo: the report %s has no offset",
                        u->report.path);
    qsort(u->moves, u->count, sizeof *u->moves, compare_moves);
    return KRC_OK;
}

static int read_undo(struct undo *u, const krc_admin *target, const krc_options *options,
                     krc_error *error)
{
    if (u->report.path == NULL)
        return krc_fail(error, KRC_E_INVALID, "no report to undo: it is NULL");
    if (access(u->report.path, F_OK) != 0) /* opening would create it */
        return krc_fail(error, errno == ENOENT ? KRC_E_NOT_FOUND : KRC_E_IO,
                        "cannot open the report %s: %s", u->report.path, strerror(errno));
    KRC_TRY(krc_report_open(&u->report, error));
    return read_moves(u, target->store != NULL ? target->store : target->config->bootstrap_servers,
                      options, error);
}

/* ---- The plan -------------------------------------------------------------------------------- */

static int plan_undo(krc_admin *target, const char *report, const krc_options *options,
                     krc_plan **plan, krc_error *error)
{
    KRC_TRY(krc_admin_need_writable(target, error));
    struct undo *u = calloc(1, sizeof *u);
    if (u == NULL)
        return krc_fail_nomem(error, sizeof *u);
    u->report.path = report;
    u->advice = krc_advice_of(options);
    u->forces = krc_option_number(options, KRC_OPTION_FORCE);
    int rc = read_undo(u, target, options, error);
    if (rc >= 0)
        rc = krc_plan_new(plan, &undo_kind, target, u->count, error);
    if (rc < 0) {
        free_undo(u);
        return rc;
    }
    (*plan)->state = u;
    KRC_TRY(krc_plan_keep_text(*plan, &u->report.path, error));
    KRC_TRY(krc_describe_target(target, *plan, &u->target, error));
    for (struct moves moves = {.end = u->moves}; next_moves(u, &moves);) {
        struct krc_planned *added;
        KRC_TRY(krc_plan_add(*plan, &moves.first->row, &added, error));
        added->topic_id = added->offset_id;
    }
    return decide_all(target, *plan, error);
}

int krc_admin_plan_undo(krc_admin *target, const char *report, const krc_options *options,
                        krc_plan **plan, krc_error *error)
{
    krc_error why = {0};
    *plan = NULL;
    int rc = krc_options_check(options, __func__, &why);
    if (rc >= 0)
        rc = plan_undo(target, report, options, plan, &why);
    return krc_plan_return(rc, plan, &why, error);
}
