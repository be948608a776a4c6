/*
 * Turns the saved marks of services into moves (admin/groups/service_mark.h).
 */
#include "backup/restore/services.h"

#include "admin/groups/service_mark.h"
#include "archive/identity.h"

/* A loss that the group had already passed does not matter to it. */
static bool lacks_unread_records(const krc_restore *r, const struct krc_restore_group *g)
{
    const struct krc_input_part *part = g->partition->part;
    const struct krc_finding *f;
    int64_t lost_until = part->is_incomplete ? INT64_MAX : 0, known_until = -1;
    for (size_t i = 0; part->is_incomplete && (f = krc_finding_at(&r->findings, i)) != NULL; i++)
        if (f->severity >= KRC_FINDING_INCOMPLETE && f->partition == part->partition &&
            f->topic != NULL && strcmp(f->topic, part->topic) == 0)
            lost_until = known_until = krc_greatest(known_until, f->to < 0 ? INT64_MAX : f->to);
    return g->source < lost_until || g->source < part->saved_from ||
           g->source < part->expired_until || g->source < part->late_start;
}

static enum krc_service_outcome outcome_for_service(const krc_restore *r,
                                                    const struct krc_restore_group *g)
{
    const struct krc_uuid *id = &g->partition->part->topic_id;
    if (!krc_is_service_mark(g->saved->metadata) || krc_is_same_topic(id, &g->topic->facts.id))
        return KRC_SERVICE_NONE;
    if (r->drops_metadata)
        return KRC_SERVICE_UNMARKED;
    return krc_uuid_is_zero(id) || g->source != g->saved->offset || lacks_unread_records(r, g)
               ? KRC_SERVICE_REFUSES
               : KRC_SERVICE_FOLLOWS;
}

static int name_service(krc_restore *r, const struct krc_restore_group *first,
                        enum krc_service_outcome outcome)
{
    const char *group = first->change.group;
    if (first->has_members)
        KRC_TRY(KRC_REPORT(r, WARNING, KRC_IN_GROUP(group), KRC_SERVICE_MESSAGE, group,
                           "and has members in the target, which would save the restored records "
                           "again: stop them until the restore is complete"));
    return krc_report(&r->findings,
                      outcome == KRC_SERVICE_FOLLOWS ? KRC_FOUND_NOTE : KRC_FOUND_WARNING,
                      KRC_IN_GROUP(group), r->error, KRC_SERVICE_MESSAGE, group,
                      krc_service_outcome_text(outcome));
}

int krc_restore_name_services(krc_restore *r)
{
    for (size_t i = 0; i < r->group_count;) {
        const struct krc_restore_group *first = &r->groups[i];
        enum krc_service_outcome worst = KRC_SERVICE_NONE;
        for (; i < r->group_count && strcmp(r->groups[i].change.group, first->change.group) == 0;
             i++) {
            enum krc_service_outcome outcome = outcome_for_service(r, &r->groups[i]);
            worst = outcome > worst ? outcome : worst;
        }
        if (worst != KRC_SERVICE_NONE)
            KRC_TRY(name_service(r, first, worst));
    }
    return KRC_OK;
}

int krc_restore_mark_service(const krc_restore *r, const struct krc_restore_group *g,
                             int64_t translated, struct krc_arena *texts, const char **metadata)
{
    enum krc_service_outcome outcome = outcome_for_service(r, g);
    const struct krc_service_move move = {.from_topic = g->topic->name,
                                          .from_id = g->partition->part->topic_id,
                                          .to_id = g->topic->facts.id,
                                          .from_offset = g->saved->offset,
                                          .to_offset = g->next_offset,
                                          .is_exact = outcome == KRC_SERVICE_FOLLOWS &&
                                                      g->next_offset == translated};
    if (outcome == KRC_SERVICE_NONE || outcome == KRC_SERVICE_UNMARKED)
        return KRC_OK;
    *metadata = krc_format_service_move(texts, &move);
    return *metadata != NULL ? KRC_OK : krc_fail_nomem(r->error, sizeof move);
}
