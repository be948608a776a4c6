/*
 * Turns the marks of services into moves (admin/groups/service_mark.h).
 */
#include "migrate/services.h"

#include <string.h>

#include "admin/groups/service_mark.h"
#include "base/topic_partition.h"
#include "migrate/applying.h"
#include "migrate/exactness.h"

/* Returns the outcome for the service, or an error. */
static int mark_migrated(krc_plan *plan, size_t i, krc_error *error)
{
    const struct krc_migration_state *m = plan->state;
    const struct krc_migration *found = &m->entries[i].found;
    struct krc_planned *p = &plan->list[i];
    struct krc_service_move move = {.from_topic = found->topic,
                                    .from_id = m->entries[i].context->topic_id,
                                    .to_id = p->topic_id,
                                    .from_offset = found->committed,
                                    .to_offset = found->offset};
    bool has_ids = !krc_uuid_is_zero(&move.from_id) && !krc_uuid_is_zero(&move.to_id);
    if (!krc_is_service_mark(p->metadata) ||
        (has_ids && krc_uuid_equal(&move.from_id, &move.to_id)))
        return KRC_SERVICE_NONE;
    if (m->report.drops_metadata)
        return KRC_SERVICE_UNMARKED;
    move.is_exact = has_ids && krc_is_exact_migration(found);
    if ((p->metadata = krc_format_service_move(&plan->arena, &move)) == NULL)
        return krc_fail_nomem(error, sizeof move);
    return move.is_exact ? KRC_SERVICE_FOLLOWS : KRC_SERVICE_REFUSES;
}

int krc_migration_set_metadata(const krc_admin *source, const krc_admin *target, krc_plan *plan,
                               krc_error *error)
{
    const struct krc_migration_state *m = plan->state;
    int worst = KRC_SERVICE_NONE;
    krc_warn_of_service_store(target);
    for (size_t i = 0; i < plan->count; i++) {
        const char *group = plan->list[i].change.group;
        int outcome = target->store == NULL ? mark_migrated(plan, i, error) : KRC_SERVICE_NONE;
        KRC_TRY(outcome);
        worst = outcome > worst ? outcome : worst;
        if (m->report.drops_metadata)
            plan->list[i].metadata = "";
        if (worst == KRC_SERVICE_NONE ||
            (i + 1 < plan->count && strcmp(group, plan->list[i + 1].change.group) == 0))
            continue;
        krc_admin_report(
            source->config, worst == KRC_SERVICE_FOLLOWS ? KRC_FOUND_NOTE : KRC_FOUND_WARNING,
            KRC_IN_GROUP(group), KRC_SERVICE_MESSAGE, group, krc_service_outcome_text(worst));
        worst = KRC_SERVICE_NONE;
    }
    return KRC_OK;
}
