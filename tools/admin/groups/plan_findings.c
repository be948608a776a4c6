/*
 * Reports why a plan of offset changes is incomplete.
 */
#include "admin/groups/plan.h"
#include "base/findings/findings.h"

static void add_change(krc_findings *findings, const struct krc_change *c)
{
    const struct krc_migration *m = c->migration;
    const struct krc_spot spot = KRC_IN_PARTITION(c->topic, c->partition, .group = c->group);
    bool is_unsafe = m != NULL && (m->is_incomplete || m->aborted > 0);
    if (c->status == KRC_CHANGE_SKIPPED && !is_unsafe)
        krc_tell(findings, KRC_FOUND_GROUPS_MISSING, spot,
                 "the offset of group %s in %s-%d is not changed: %s", c->group, c->topic,
                 (int)c->partition, c->warning != NULL ? c->warning : "it has members");
    else if (c->status == KRC_CHANGE_AHEAD)
        krc_tell(findings, KRC_FOUND_GROUPS_MISSING, spot,
                 "group %s stays at offset %lld of %s-%d, instead of moving back to %lld", c->group,
                 (long long)c->old_offset, c->topic, (int)c->partition, (long long)c->new_offset);
    else if (c->status == KRC_CHANGE_NOT_FOUND || is_unsafe)
        krc_tell(findings, KRC_FOUND_OFFSET_UNSAFE, spot, "group %s in %s-%d: %s", c->group,
                 c->topic, (int)c->partition, m != NULL ? m->evidence : "its offset is not known");
    else if (m != NULL && krc_migration_is_unproven(m))
        krc_tell(findings, KRC_FOUND_OFFSET_UNPROVEN, spot, "group %s in %s-%d: %s", c->group,
                 c->topic, (int)c->partition, m->evidence);
}

void krc_findings_add_plan(krc_findings *findings, const krc_plan *plan)
{
    for (size_t i = 0; i < krc_plan_count(plan); i++)
        add_change(findings, krc_plan_at(plan, i));
    if (plan != NULL && plan->kind->sum_up != NULL)
        plan->kind->sum_up(plan, findings);
}

bool krc_plan_is_complete(const krc_plan *plan)
{
    krc_findings findings = {.only_counts = true};
    krc_findings_add_plan(&findings, plan);
    return plan != NULL && !plan->lacks_groups &&
           krc_findings_verdict(&findings, false) == KRC_OUTCOME_COMPLETE;
}
