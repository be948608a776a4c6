/*
 * Stores plans, which are lists of changes to committed offsets, and applies them.
 */
#include "admin/groups/plan.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "admin/groups/group_cluster.h"
#include "admin/options.h"
#include "base/side.h"
#include "base/system.h"
#include "base/topic_partition.h"
#include "consumer/private.h"
#include "util/cleanup.h"

struct krc_replaced_lists {
    krc_committed_list *old_offsets;
    krc_group_list *groups;
    struct krc_replaced_lists *next;
};

/* ---- The list -------------------------------------------------------------------------------- */

int krc_plan_new(krc_plan **plan, const struct krc_plan_kind *kind, const krc_admin *admin,
                 size_t capacity, krc_error *error)
{
    size_t size = sizeof **plan + capacity * sizeof(struct krc_planned);
    *plan = calloc(1, size);
    if (*plan == NULL)
        return krc_fail_nomem(error, size);
    (*plan)->kind = kind;
    (*plan)->admin_id = admin->id;
    return KRC_OK;
}

void krc_plan_free(krc_plan *plan)
{
    if (plan == NULL)
        return;
    if (plan->state != NULL)
        plan->kind->free(plan->state);
    krc_committed_list_free(plan->old_offsets);
    krc_group_list_free(plan->groups);
    for (const struct krc_replaced_lists *r = plan->replaced; r != NULL; r = r->next) {
        krc_committed_list_free(r->old_offsets);
        krc_group_list_free(r->groups);
    }
    krc_tree_free(&plan->tree, NULL);
    krc_arena_free(&plan->arena);
    free(plan);
}

int krc_plan_return(int rc, krc_plan **plan, const krc_error *why, krc_error *error)
{
    if (rc < 0) {
        krc_plan_free(*plan);
        *plan = NULL;
    }
    return krc_return(rc, why, error);
}

int krc_plan_keep_text(krc_plan *plan, const char **text, krc_error *error)
{
    return krc_plan_share_text(plan, text, NULL, error);
}

int krc_plan_share_text(krc_plan *plan, const char **text, const char *kept, krc_error *error)
{
    if (krc_arena_share_text(&plan->arena, text, kept))
        return KRC_OK;
    size_t len = strlen(*text);
    *text = NULL; /* the plan may outlive it */
    return krc_fail_nomem(error, len);
}

static int compare_changes(const void *left, const void *right)
{
    const struct krc_change *a = left, *b = right;
    int order = strcmp(a->group, b->group);
    if (order == 0)
        order = strcmp(a->topic, b->topic);
    return order != 0 ? order : (a->partition > b->partition) - (a->partition < b->partition);
}

int krc_plan_add(krc_plan *plan, const struct krc_committed *row, struct krc_planned **added,
                 krc_error *error)
{
    static const struct krc_planned none;
    struct krc_planned *p = *added = &plan->list[plan->count];
    const struct krc_planned *last = plan->count > 0 ? p - 1 : &none;
    *p = (struct krc_planned){.change = {.group = row->group,
                                         .topic = row->topic,
                                         .partition = row->partition,
                                         .old_offset = -1,
                                         .new_offset = row->offset,
                                         .wanted_offset = row->offset},
                              .metadata = row->metadata,
                              .leader_epoch = row->leader_epoch,
                              .offset_id = row->topic_id};
    KRC_TRY(krc_plan_share_text(plan, &p->change.group, last->change.group, error));
    KRC_TRY(krc_plan_share_text(plan, &p->change.topic, last->change.topic, error));
    KRC_TRY(krc_plan_share_text(plan, &p->metadata, last->metadata, error));
    if (plan->sorted == plan->count && (last == &none || compare_changes(last, p) < 0))
        plan->sorted++;
    else if (tsearch(p, &plan->tree, compare_changes) == NULL)
        return krc_fail_nomem(error, sizeof *p);
    plan->count++;
    return KRC_OK;
}

size_t krc_plan_count(const krc_plan *plan)
{
    return plan == NULL ? 0 : plan->count;
}

const struct krc_change *krc_plan_at(const krc_plan *plan, size_t i)
{
    return i < krc_plan_count(plan) ? &plan->list[i].change : NULL;
}

struct krc_planned *krc_planned_find(const krc_plan *plan, const char *group, const char *topic,
                                     int32_t partition)
{
    const struct krc_change key = {.group = group, .topic = topic, .partition = partition};
    if (plan == NULL || group == NULL || topic == NULL)
        return NULL;
    struct krc_planned *const *node = tfind(&key, &plan->tree, compare_changes);
    return node != NULL
               ? *node
               : bsearch(&key, plan->list, plan->sorted, sizeof *plan->list, compare_changes);
}

const struct krc_change *krc_plan_find(const krc_plan *plan, const char *group, const char *topic,
                                       int32_t partition)
{
    const struct krc_planned *found = krc_planned_find(plan, group, topic, partition);
    return found == NULL ? NULL : &found->change;
}

const krc_group_list *krc_plan_groups(const krc_plan *plan)
{
    return plan == NULL ? NULL : plan->groups;
}

const krc_committed_list *krc_plan_old_offsets(const krc_plan *plan)
{
    return plan == NULL ? NULL : plan->old_offsets;
}

/* ---- Its groups ------------------------------------------------------------------------------ */

static int compare_with_group(const void *id, const void *planned)
{
    return strcmp(id, ((const struct krc_planned *)planned)->change.group);
}

static bool changes_group(const krc_plan *plan, const char *id)
{
    return bsearch(id, plan->list, plan->count, sizeof *plan->list, compare_with_group) != NULL;
}

/* The group of all changes; NULL: there are several.  The plan is not empty. */
static const char *only_planned_group(const krc_plan *plan)
{
    const char *first = plan->list[0].change.group;
    return strcmp(first, plan->list[plan->count - 1].change.group) == 0 ? first : NULL;
}

static void find_old_offsets(krc_plan *plan)
{
    for (struct krc_planned *p = plan->list; p < plan->list + plan->count; p++) {
        const struct krc_committed *old = krc_committed_find(plan->old_offsets, p->change.group,
                                                             p->change.topic, p->change.partition);
        if (p->change.status != KRC_CHANGE_APPLIED)
            p->change.old_offset = old == NULL ? -1 : old->offset;
    }
}

void krc_plan_set_groups(krc_plan *plan, krc_committed_list *old_offsets, krc_group_list *groups)
{
    plan->old_offsets = old_offsets;
    plan->groups = groups;
    find_old_offsets(plan);
}

/* Takes those of the plan's groups. */
static int take_groups(krc_plan *plan, krc_committed_list *offsets, const krc_group_list *groups,
                       krc_error *error)
{
    const struct krc_committed *row;
    const struct krc_group *group;
    plan->old_offsets->left_out = offsets->left_out;
    offsets->left_out = NULL;
    for (size_t i = 0; (row = krc_committed_at(offsets, i)) != NULL; i++)
        if (changes_group(plan, row->group))
            KRC_TRY(krc_committed_add(plan->old_offsets, row, error));
    for (size_t i = 0; (group = krc_group_at(groups, i)) != NULL; i++)
        if (changes_group(plan, group->id))
            KRC_TRY(krc_group_list_add(plan->groups, group, error));
    find_old_offsets(plan);
    return KRC_OK;
}

static int fail_groups(krc_plan *plan, krc_error *error)
{
    struct krc_group failed = {.coordinator = -1, .error = *error};
    for (size_t i = 0; i < plan->count; i++) {
        failed.id = plan->list[i].change.group;
        if (krc_group_find(plan->groups, failed.id) == NULL)
            KRC_TRY(krc_group_list_add(plan->groups, &failed, error));
    }
    return KRC_OK;
}

bool krc_plan_has_read(const krc_plan *plan, const char *group)
{
    const struct krc_group *found = krc_group_find(plan->groups, group);
    return plan->old_offsets != NULL && (found == NULL || found->error.code == KRC_OK);
}

const char *krc_plan_obstacle(const krc_plan *plan, const char *group)
{
    const struct krc_group *found = krc_group_find(plan->groups, group);
    if (krc_group_is_share(found))
        return "it is a share group in the target";
    return found != NULL && found->member_count > 0 ? "it has active members in the target" : NULL;
}

int krc_plan_read_current(krc_admin *admin, const krc_plan *plan, krc_committed_list **offsets,
                          krc_group_list **groups, krc_error *error)
{
    int rc = krc_admin_read(admin, only_planned_group(plan), offsets, groups, error);
    if (rc != KRC_E_INCOMPLETE || !krc_admin_has_cluster(admin))
        return rc;
    KRC_AUTO_PTR(krc_committed_list_free) krc_committed_list *unlisted = krc_committed_list_new();
    if (unlisted == NULL)
        return krc_fail_nomem(error, sizeof *unlisted);
    for (const struct krc_planned *p = plan->list; p < plan->list + plan->count; p++) {
        struct krc_committed row = krc_committed_of(p->change.group, p->change.topic, 0, -1);
        if (krc_group_find(*groups, row.group) == NULL)
            KRC_TRY(krc_committed_add(unlisted, &row, error));
    }
    return krc_groups_read_listed(krc_admin_source(admin)->client, unlisted, *offsets, *groups,
                                  error);
}

int krc_plan_read_groups(krc_admin *admin, krc_plan *plan, krc_error *error)
{
    krc_committed_list *offsets;
    krc_group_list *groups;
    struct krc_replaced_lists *replaced = krc_arena_take(&plan->arena, sizeof *replaced);
    if (replaced == NULL)
        return krc_fail_nomem(error, sizeof *replaced);
    *replaced = (struct krc_replaced_lists){plan->old_offsets, plan->groups, plan->replaced};
    plan->replaced = replaced;
    krc_plan_set_groups(plan, krc_committed_list_new(), krc_group_list_new());
    if (plan->old_offsets == NULL || plan->groups == NULL)
        return krc_fail_nomem(error, sizeof *plan->old_offsets);
    int rc = krc_plan_read_current(admin, plan, &offsets, &groups, error);
    if (rc >= 0)
        rc = take_groups(plan, offsets, groups, error);
    else if (rc == KRC_E_NOT_FOUND)
        rc = KRC_OK;
    else if (admin->store == NULL && rc != KRC_E_NOMEM && rc != KRC_E_INTERRUPTED)
        rc = fail_groups(plan, error);
    krc_committed_list_free(offsets);
    krc_group_list_free(groups);
    return rc < 0 || admin->store == NULL ? rc : krc_groups_first_error(plan->groups, error);
}

/* ---- Applying -------------------------------------------------------------------------------- */

/* An offset means nothing in a later topic of the same name. */
static int check_topics(krc_admin *admin, const krc_plan *plan, const krc_committed_list *rows,
                        krc_error *error)
{
    struct krc_uuid now;
    krc *logs;
    KRC_TRY(krc_admin_logs(admin, admin->isolation, krc_refresh_topics, rows, &logs, error));
    for (const struct krc_planned *p = plan->list; p < plan->list + plan->count; p++)
        if (logs != NULL && p->change.status == KRC_CHANGE_PLANNED &&
            krc_source_has(logs, p->change.topic, p->change.partition, &now) &&
            krc_uuid_differs(&now, &p->topic_id))
            return krc_fail(error, KRC_E_MISMATCH,
                            "topic %s was recreated after the plan was made; nothing changed; "
                            "plan again",
                            p->change.topic);
    return KRC_OK;
}

static bool is_planned_commit(const struct krc_planned *p)
{
    return p->change.status == KRC_CHANGE_PLANNED && p->change.new_offset >= 0;
}

static int commit_rows(krc_admin *admin, krc_plan *plan, const krc_committed_list *rows,
                       struct krc_committed_place how, krc_error *error)
{
    const struct krc_committed *row;
    KRC_TRY(check_topics(admin, plan, rows, error));
    bool *is_committed = calloc(rows->count, sizeof *is_committed);
    if (is_committed == NULL)
        return krc_fail_nomem(error, rows->count);
    int rc = krc_admin_write(admin, rows, how, is_committed, error);
    for (size_t i = 0; rc < 0 && (row = krc_committed_at(rows, i)) != NULL; i++)
        if (is_committed[i])
            krc_planned_find(plan, row->group, row->topic, row->partition)->change.status =
                KRC_CHANGE_APPLIED;
    for (struct krc_planned *p = plan->list; rc >= 0 && p < plan->list + plan->count; p++)
        if (is_planned_commit(p))
            p->change.status = KRC_CHANGE_APPLIED;
    free(is_committed);
    return rc;
}

static int commit_planned(krc_admin *admin, krc_plan *plan, struct krc_committed_place how,
                          krc_error *error)
{
    KRC_AUTO_PTR(krc_committed_list_free) krc_committed_list *rows = krc_committed_list_new();
    if (rows == NULL)
        return krc_fail_nomem(error, sizeof *rows);
    for (struct krc_planned *p = plan->list; p < plan->list + plan->count; p++)
        if (is_planned_commit(p))
            KRC_TRY(krc_committed_put_full(
                rows, p->change.group, p->change.topic, p->change.partition, p->change.new_offset,
                p->leader_epoch < 0 ? -1 : p->leader_epoch, p->metadata, &p->offset_id, error));
    if (rows->count > 0)
        KRC_TRY(commit_rows(admin, plan, rows, how, error));
    return KRC_OK;
}

static bool is_deletion(const struct krc_planned *p)
{
    return p->change.status == KRC_CHANGE_PLANNED && p->change.new_offset < 0;
}

static int delete_of_group(krc_admin *admin, struct krc_planned *first, struct krc_planned *end,
                           krc_error *error)
{
    KRC_AUTO_PTR(krc_committed_list_free) krc_committed_list *rows = krc_committed_list_new();
    if (rows == NULL)
        return krc_fail_nomem(error, sizeof *rows);
    for (struct krc_planned *p = first; p < end; p++)
        if (is_deletion(p))
            KRC_TRY(krc_committed_put(rows, p->change.group, p->change.topic, p->change.partition,
                                      p->change.old_offset, error));
    KRC_TRY(krc_admin_delete_offsets(admin, rows, NULL, error));
    for (struct krc_planned *p = first; p < end; p++)
        if (is_deletion(p))
            p->change.status = KRC_CHANGE_APPLIED;
    return KRC_OK;
}

static int delete_planned(krc_admin *admin, krc_plan *plan, krc_error *error)
{
    for (struct krc_planned *p = plan->list; p < plan->list + plan->count; p++) {
        if (!is_deletion(p))
            continue;
        struct krc_planned *end = p;
        while (end < plan->list + plan->count && strcmp(end->change.group, p->change.group) == 0)
            end++;
        KRC_TRY(delete_of_group(admin, p, end, error));
    }
    return KRC_OK;
}

static bool has_status(const krc_plan *plan, enum krc_change_status status)
{
    for (size_t i = 0; i < plan->count; i++)
        if (plan->list[i].change.status == status)
            return true;
    return false;
}

static int change_offsets(krc_admin *admin, krc_plan *plan, struct krc_committed_place how,
                          krc_error *error)
{
    KRC_TRY(commit_planned(admin, plan, how, error));
    return delete_planned(admin, plan, error);
}

static int name_side(const krc_plan *plan, int rc, krc_error *error)
{
    return plan->kind->side != NULL ? krc_in_side(plan->kind->side, rc, error) : rc;
}

static int apply(krc_admin *admin, krc_plan *plan, krc_error *error)
{
    if (plan == NULL)
        return krc_fail(error, KRC_E_INVALID, "no plan to apply: it is NULL");
    if (plan->admin_id != admin->id)
        return krc_fail(error, KRC_E_INVALID,
                        "the plan is not for this handle: apply it with the handle that made it, "
                        "or for a migration with the target's handle");
    if (has_status(plan, KRC_CHANGE_APPLIED) && !has_status(plan, KRC_CHANGE_PLANNED))
        return krc_fail(error, KRC_E_STATE, "the plan was applied already: make a new one");
    KRC_TRY(name_side(plan, krc_admin_stay(admin, error), error));
    struct krc_committed_place how = {.reason = plan->kind->reason};
    if (plan->kind->prepare != NULL)
        KRC_TRY(name_side(plan, plan->kind->prepare(admin, plan, &how, error), error));
    int rc = name_side(plan, change_offsets(admin, plan, how, error), error);
    if (plan->kind->applied == NULL || !has_status(plan, KRC_CHANGE_APPLIED))
        return rc;
    int later = plan->kind->applied(plan, rc < 0 ? NULL : error); /* the first error counts */
    return rc < 0 ? rc : later;
}

int krc_admin_apply(krc_admin *admin, krc_plan *plan, const krc_options *options, krc_error *error)
{
    krc_error why = {0};
    KRC_TRY(krc_options_check(options, __func__, error));
    return krc_return(apply(admin, plan, &why), &why, error);
}
