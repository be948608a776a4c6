/*
 * Applies the plan of a migration: leaves alone the groups that are active, further on in the target,
 * or would miss records or an offset there, and records each commit in the report.
 */
#include "migrate/applying.h"

#include <stdlib.h>
#include <string.h>

#include "admin/groups/groups.h"
#include "base/check.h"
#include "base/partition_map.h"
#include "base/side.h"
#include "migrate/match/settings.h"
#include "util/cleanup.h"

const char krc_active_in_source[] = "it has active members in the source";

static bool is_undecided(const struct krc_change *c)
{
    return c->status == KRC_CHANGE_PLANNED || c->status == KRC_CHANGE_AHEAD ||
           c->status == KRC_CHANGE_SKIPPED;
}

/* Returns why this offset keeps its whole group from moving, or NULL. */
static const char *reason_to_stay(const struct krc_change *c)
{
    if (c->status == KRC_CHANGE_NOT_FOUND)
        return krc_offset_not_found;
    return is_undecided(c) && (c->migration->is_incomplete || c->warning == krc_incomplete_copy)
               ? krc_incomplete_copy
               : NULL;
}

/* A group stays as a whole, because its consumers must not start with only some of their offsets. */
static int hold_back_groups(krc_plan *plan, krc_error *error)
{
    KRC_AUTO(krc_partition_map_free)
    struct krc_partition_map staying = {0}; /* groups, each with the index of its first reason */
    for (size_t i = 0; i < plan->count; i++)
        if (reason_to_stay(&plan->list[i].change) != NULL)
            KRC_TRY(krc_partition_map_add(&staying, plan->list[i].change.group, 0, i, error));
    for (size_t i = 0; i < plan->count; i++) {
        struct krc_change *c = &plan->list[i].change;
        const size_t *cause = krc_partition_map_find(&staying, c->group, 0);
        if (cause != NULL && is_undecided(c) && c->warning == NULL)
            c->warning = reason_to_stay(&plan->list[*cause].change);
    }
    return KRC_OK;
}

static void decide(const krc_plan *plan, struct krc_change *c)
{
    const struct krc_migration_state *m = plan->state;
    if (m->skips_active && c->warning != krc_active_in_source && !krc_stays_for_copy(c))
        c->warning = krc_plan_obstacle(plan, c->group);
    if (c->warning != NULL)
        c->status = KRC_CHANGE_SKIPPED;
    else if (c->old_offset > c->new_offset && c->old_offset > c->migration->next_offset &&
             !m->forces)
        c->status = KRC_CHANGE_AHEAD;
    else
        c->status = KRC_CHANGE_PLANNED;
}

/* The offsets of a group that stays in its store are of another cluster: no undo may use them. */
int krc_migration_note_context(krc_plan *plan, size_t i, struct krc_uuid source_id,
                               const struct krc_line_context **kept, krc_error *error)
{
    struct krc_migration_state *m = plan->state;
    const struct krc_change *c = &plan->list[i].change;
    const struct krc_committed *old =
        krc_committed_find(plan->old_offsets, c->group, c->topic, c->partition);
    bool is_known = !m->stays_in_store && krc_plan_has_read(plan, c->group);
    struct krc_line_context context = {
        c->group, {-1, NULL, -1, is_known}, source_id, plan->list[i].topic_id};
    if (old != NULL)
        context.previous =
            (struct krc_previous){old->offset, old->metadata, old->leader_epoch, is_known};
    return krc_report_set_context(&m->report, kept, &context, error);
}

int krc_migration_read_target(krc_admin *target, krc_plan *plan, krc_error *error)
{
    const struct krc_migration_state *m = plan->state;
    if (!m->forces)
        KRC_TRY(hold_back_groups(plan, error));
    if (!m->stays_in_store)
        KRC_TRY(krc_in_side(KRC_TARGET, krc_plan_read_groups(target, plan, error), error));
    for (size_t i = 0; i < plan->count; i++) {
        struct krc_change *c = &plan->list[i].change;
        if (is_undecided(c) && (!m->stays_in_store || krc_stays_for_copy(c)))
            decide(plan, c);
    }
    return KRC_OK;
}

static int prepare(krc_admin *target, krc_plan *plan, struct krc_committed_place *how,
                   krc_error *error)
{
    struct krc_migration_state *m = plan->state;
    KRC_TRY(krc_migration_read_target(target, plan, error));
    for (size_t i = 0; i < plan->count; i++)
        if (plan->list[i].change.status == KRC_CHANGE_PLANNED) {
            KRC_ASSERT(plan->list[i].change.new_offset >= 0); /* or the plan would delete it */
            KRC_ASSERT(m->entries[i].found.verdict != KRC_VERDICT_NOT_FOUND);
            KRC_TRY(krc_migration_note_context(plan, i, m->entries[i].context->topic_id,
                                               &m->entries[i].at_commit, error));
        }
    how->before = plan->old_offsets;
    how->replaces = m->stays_in_store;
    return krc_groups_first_error(plan->groups, error);
}

static int report_applied(krc_plan *plan, krc_error *error)
{
    struct krc_migration_state *m = plan->state;
    for (size_t i = 0; i < plan->count; i++)
        if (plan->list[i].change.status == KRC_CHANGE_APPLIED)
            m->entries[i].context = m->entries[i].at_commit;
    for (size_t i = 0; i < plan->count; i++)
        if (plan->list[i].change.status == KRC_CHANGE_APPLIED)
            KRC_TRY(krc_report_add(&m->report, &m->entries[i], true, error));
    return krc_report_sync(&m->report, error);
}

static void free_migration(void *state)
{
    struct krc_migration_state *m = state;
    krc_report_close(&m->report);
    krc_findings_clear(&m->doubts);
    free(state);
}

/* Like other findings about a partition, a doubt also gets a warning for the readers of a table. */
void krc_migration_add_doubts(const krc_plan *plan, krc_findings *findings)
{
    const struct krc_migration_state *m = plan->state;
    const struct krc_finding *doubt;
    for (size_t i = 0; (doubt = krc_finding_at(&m->doubts, i)) != NULL; i++) {
        krc_findings_add(findings, (enum krc_found)doubt->kind, *doubt);
        krc_tell(findings, KRC_FOUND_WARNING, KRC_NOWHERE, "%s", doubt->message);
    }
}

static void advise_log_end(const struct krc_suggested *s, const struct krc_target_flags *target,
                           krc_findings *findings)
{
    char command[KRC_COMMAND_SIZE];
    if (s->group != NULL)
        krc_tell(findings, KRC_FOUND_OFFSET_UNSAFE, KRC_IN_GROUP(s->group),
                 "group %s has read everything, but would read the whole copy in %s:%s again, "
                 "because the source has no record left to search for; if only the copier has "
                 "written to the target, run this after the move: %s",
                 s->group, s->topic, s->partitions, krc_suggest_log_end(s, target, command));
}

/* A group that is further on in the target has followed this advice, or has started there. */
static bool rereads_copy(const struct krc_change *c)
{
    bool is_moved = c->status == KRC_CHANGE_PLANNED || c->status == KRC_CHANGE_APPLIED ||
                    (c->status == KRC_CHANGE_APPLIED_EARLIER && c->old_offset <= c->new_offset);
    return is_moved && strstr(c->migration->evidence, KRC_LOG_END_IS_RIGHT) != NULL;
}

static void name_rereading(const krc_plan *plan, krc_findings *findings)
{
    const struct krc_migration_state *m = plan->state;
    struct krc_suggested s = {0};
    const struct krc_change *c;
    for (size_t i = 0; (c = krc_plan_at(plan, i)) != NULL; i++)
        while (rereads_copy(c) && !krc_suggested_add(&s, c->group, c->topic, c->partition)) {
            advise_log_end(&s, &m->target, findings);
            s.group = NULL;
        }
    advise_log_end(&s, &m->target, findings);
}

static void sum_up_plan(const krc_plan *plan, krc_findings *findings)
{
    const struct krc_migration_state *m = plan->state;
    krc_sum_up_migration(findings, plan, m->skips_active, &m->advice);
    if (!m->is_of_file)
        name_rereading(plan, findings);
    krc_migration_add_doubts(plan, findings);
}

const struct krc_plan_kind krc_migration_kind = {
    "migrated by the user", prepare, report_applied, free_migration, sum_up_plan, KRC_TARGET};

void krc_plan_print_json(const krc_plan *plan, FILE *out)
{
    for (size_t i = 0; i < krc_plan_count(plan) && plan->kind == &krc_migration_kind; i++) {
        const struct krc_migration_state *m = plan->state;
        enum krc_change_status status = plan->list[i].change.status;
        krc_report_print(&m->report, &m->entries[i],
                         status == KRC_CHANGE_APPLIED || status == KRC_CHANGE_APPLIED_EARLIER, out);
    }
}
