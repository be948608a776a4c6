/*
 * Turns the saved marks of services into moves (admin/groups/service_mark.h), and keeps a restore
 * from writing to a running service.
 */
#include "backup/restore/services.h"

#include "admin/groups/group_cluster.h"
#include "admin/groups/service_mark.h"
#include "admin/groups/subscribers.h"
#include "archive/identity.h"
#include "backup/restore/exactness.h"

static enum krc_service_outcome outcome_for_service(const krc_restore *r,
                                                    const struct krc_restore_group *g)
{
    const struct krc_uuid *id = &g->partition->part->topic_id;
    if (!krc_is_service_mark(g->saved->metadata) || krc_is_same_topic(id, &g->topic->facts.id))
        return KRC_SERVICE_NONE;
    if (r->drops_metadata)
        return KRC_SERVICE_UNMARKED;
    return krc_is_exact_restore(r, g) ? KRC_SERVICE_FOLLOWS : KRC_SERVICE_REFUSES;
}

static int name_service(krc_restore *r, const struct krc_restore_group *first,
                        enum krc_service_outcome outcome)
{
    const char *group = first->change.group;
    if (first->has_members)
        KRC_TRY(KRC_REPORT(r, WARNING, KRC_IN_GROUP(group), KRC_SERVICE_MESSAGE, group,
                           "and has members in the target, which would save the restored records "
                           "again if they read the restored topics: in that case, stop them until "
                           "the restore is complete"));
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

/* ---- Running services ------------------------------------------------------------------------ */

/* Lists each service with the topics that this run writes to, as the index of the topic. */
static int list_services(const krc_restore *r, krc_committed_list *services)
{
    const struct krc_committed *row;
    for (const struct krc_restore_topic *t = r->topics; t < r->topics + r->topic_count; t++) {
        if (!krc_restore_lacks_records(t))
            continue;
        for (size_t i = 0; (row = krc_committed_at(t->saved.offsets, i)) != NULL; i++)
            if (krc_is_service_mark(row->metadata) &&
                krc_committed_find(services, row->group, t->name, 0) == NULL)
                KRC_TRY(
                    krc_committed_put(services, row->group, t->name, 0, t - r->topics, r->error));
    }
    return KRC_OK;
}

/* A member's pattern does not show a topic that is missing, so it only gets the plan's warning. */
static int refuse_if_read(krc_restore *r, const struct krc_group *group,
                          const struct krc_restore_topic *t)
{
    if (group == NULL)
        return KRC_OK;
    int would_read = krc_group_may_subscribe(r->client, group, t->to_name, r->error);
    if (would_read <= 0)
        return would_read;
    return krc_fail(r->error, KRC_E_BUSY,
                    "cannot restore topic %s: group %s is a running service (krc.sql), which would "
                    "save the records again; stop its members until the restore is complete, or "
                    "use %s if they do not read this topic",
                    t->to_name, group->id, r->members_label);
}

int krc_restore_refuse_running_services(krc_restore *r)
{
    const struct krc_committed *row;
    krc_committed_list *services = krc_committed_list_new(), *offsets = krc_committed_list_new();
    krc_group_list *groups = krc_group_list_new();
    int rc = services == NULL || offsets == NULL || groups == NULL
                 ? krc_fail_nomem(r->error, sizeof *services)
                 : list_services(r, services);
    if (rc >= 0 && krc_committed_count(services) > 0)
        rc = krc_groups_read_listed(r->client, services, offsets, groups, r->error);
    for (size_t i = 0; rc >= 0 && (row = krc_committed_at(services, i)) != NULL; i++)
        rc = refuse_if_read(r, krc_group_find(groups, row->group), &r->topics[row->offset]);
    krc_group_list_free(groups);
    krc_committed_list_free(offsets);
    krc_committed_list_free(services);
    /* A drill needs no right on groups, and any other plan has named the groups that it cannot read. */
    return rc == KRC_E_REFUSED || rc == KRC_E_UNSUPPORTED ? KRC_OK : rc;
}
