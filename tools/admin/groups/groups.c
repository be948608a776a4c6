/*
 * krc_group_list: a sorted list of groups, and copies of their texts.
 */
#include <stdlib.h>
#include <string.h>

#include "admin/groups/groups.h"
#include "base/arena.h"
#include "base/error.h"
#include "base/partition_map.h"
#include "base/vec.h"

struct listed_group {
    struct krc_group group;          /* first: callers have its address */
    struct krc_partition_map owners; /* indexes of its members */
};

struct krc_group_list {
    struct listed_group **list;
    size_t count;
    struct krc_arena arena; /* has all that the list refers to */
};

krc_group_list *krc_group_list_new(void)
{
    return calloc(1, sizeof(krc_group_list));
}

void krc_group_list_free(krc_group_list *groups)
{
    if (groups == NULL)
        return;
    for (size_t i = 0; i < groups->count; i++)
        krc_partition_map_free(&groups->list[i]->owners);
    krc_arena_free(&groups->arena);
    free(groups->list);
    free(groups);
}

size_t krc_group_count(const krc_group_list *groups)
{
    return groups == NULL ? 0 : groups->count;
}

const struct krc_group *krc_group_at(const krc_group_list *groups, size_t i)
{
    return i < krc_group_count(groups) ? &groups->list[i]->group : NULL;
}

/* A group's index, or where to insert it. */
static size_t place_of(const krc_group_list *groups, const char *id)
{
    size_t low = 0, high = krc_group_count(groups);
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (strcmp(groups->list[middle]->group.id, id) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

const struct krc_group *krc_group_find(const krc_group_list *groups, const char *id)
{
    const struct krc_group *group = id == NULL ? NULL : krc_group_at(groups, place_of(groups, id));
    return group != NULL && strcmp(group->id, id) == 0 ? group : NULL;
}

const struct krc_member *krc_group_member(const struct krc_group *group, size_t i)
{
    if (group == NULL || i >= group->member_count)
        return NULL;
    return (const struct krc_member *)group->members + i;
}

const struct krc_member *krc_group_owner(const struct krc_group *group, const char *topic,
                                         int32_t partition)
{
    const struct listed_group *listed = (const struct listed_group *)group;
    const size_t *member = group == NULL || topic == NULL
                               ? NULL
                               : krc_partition_map_find(&listed->owners, topic, partition);
    return member != NULL ? krc_group_member(group, *member) : NULL;
}

bool krc_group_is_share(const struct krc_group *group)
{
    return group != NULL && group->type != NULL && strcmp(group->type, "share") == 0;
}

int krc_group_check_offsets(const struct krc_group *group, krc_error *error)
{
    if (!krc_group_is_share(group))
        return KRC_OK;
    return krc_fail(
        error, KRC_E_UNSUPPORTED,
        "group %s is a share group: it has no committed offsets; use kafka-share-groups.sh",
        group->id);
}

int krc_groups_first_error(const krc_group_list *groups, krc_error *error)
{
    const struct krc_group *group;
    for (size_t i = 0; (group = krc_group_at(groups, i)) != NULL; i++)
        KRC_TRY(krc_return(group->error.code, &group->error, error));
    return KRC_OK;
}

/* ---- Adding -------------------------------------------------------------------------------- */

/* Copies into the arena; after a failure nothing more is copied. */
struct copying {
    struct krc_arena *arena;
    bool failed;
};

static void *copy(struct copying *c, const void *data, size_t size)
{
    void *to = c->failed ? NULL : krc_arena_take(c->arena, size);
    c->failed = to == NULL;
    return to == NULL || size == 0 ? to : memcpy(to, data, size);
}

static const char *copy_text(struct copying *c, const char *text)
{
    return text == NULL ? NULL : copy(c, text, strlen(text) + 1);
}

static void copy_member(struct copying *c, struct krc_member *member)
{
    struct krc_owned *owned = copy(c, member->owned, member->owned_count * sizeof *member->owned);
    member->id = copy_text(c, member->id);
    member->client_id = copy_text(c, member->client_id);
    member->host = copy_text(c, member->host);
    member->instance_id = copy_text(c, member->instance_id);
    member->owned = owned;
    for (size_t i = 0; !c->failed && i < member->owned_count; i++)
        owned[i].topic = copy_text(c, owned[i].topic);
}

static struct listed_group *copy_group(struct copying *c, const struct krc_group *group)
{
    struct listed_group to = {.group = *group};
    struct krc_member *members = copy(c, group->members, group->member_count * sizeof *members);
    for (size_t i = 0; !c->failed && i < group->member_count; i++)
        copy_member(c, &members[i]);
    to.group.members = members;
    to.group.id = copy_text(c, group->id);
    to.group.type = copy_text(c, group->type);
    to.group.state = copy_text(c, group->state);
    to.group.assignor = copy_text(c, group->assignor);
    return copy(c, &to, sizeof to);
}

static int index_owners(struct listed_group *listed, krc_error *error)
{
    for (size_t m = 0; m < listed->group.member_count; m++) {
        const struct krc_member *member = krc_group_member(&listed->group, m);
        for (size_t i = 0; i < member->owned_count; i++)
            KRC_TRY(krc_partition_map_add(&listed->owners, member->owned[i].topic,
                                          member->owned[i].partition, m, error));
    }
    return KRC_OK;
}

int krc_group_list_add(krc_group_list *groups, const struct krc_group *group, krc_error *error)
{
    size_t at = place_of(groups, group->id);
    struct listed_group *added = copy_group(&(struct copying){.arena = &groups->arena}, group);
    if (added == NULL)
        return krc_fail_nomem(error, sizeof *added);
    KRC_TRY(KRC_MAKE_GAP(groups->list, groups->count, at, error));
    groups->list[at] = added;
    groups->count++;
    return index_owners(added, error);
}
