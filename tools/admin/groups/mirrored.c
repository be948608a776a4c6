/*
 * Refuses to move a group that only has a copy of its offsets, and names the place that decides.
 */
#include "admin/groups/mirrored.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/shell.h"
#include "base/mirror_mark.h"

#define RELEASE "release the group first: krc offsets reset --to-current --execute"

/* Returns what follows the prefix, or NULL.  The metadata may be NULL. */
static const char *name_after(const char *metadata, const char *prefix)
{
    size_t len = strlen(prefix);
    return metadata != NULL && strncmp(metadata, prefix, len) == 0 ? metadata + len : NULL;
}

static bool is_mirror_mark(const char *metadata)
{
    return name_after(metadata, KRC_MIRROR_OF_STORE) != NULL ||
           name_after(metadata, KRC_MIRROR_OF_OUTPUT) != NULL;
}

static struct krc_mirror_mark decode_name(const char *at)
{
    struct krc_mirror_mark name = {""};
    for (size_t len = 0; *at != '\0' && len + 1 < sizeof name.text; len++, at++) {
        name.text[len] = *at;
        if (*at != '%' || !isxdigit((unsigned char)at[1]) || !isxdigit((unsigned char)at[2]))
            continue;
        name.text[len] = (char)strtol((const char[]){at[1], at[2], '\0'}, NULL, 16);
        at += 2;
    }
    return name;
}

static int refuse_mirrored(const struct krc_committed *old, krc_error *error)
{
    const char *store = name_after(old->metadata, KRC_MIRROR_OF_STORE);
    const struct krc_mirror_mark name =
        decode_name(store != NULL ? store : name_after(old->metadata, KRC_MIRROR_OF_OUTPUT));
    if (store == NULL)
        return krc_fail(
            error, KRC_E_STATE,
            "cannot move group \"%.200s\": it only has a copy of the offsets of the "
            "replay to \"%s\"; to start elsewhere, replay to a new output; if that replay "
            "is no longer used, " RELEASE,
            old->group, name.text);
    return krc_fail(error, KRC_E_STATE,
                    "cannot move group \"%.200s\": it only has a copy of the offsets in a store "
                    "(commit.to.group); stop its consumer, and move it on that machine with %s; if "
                    "the store is no longer used, " RELEASE,
                    old->group, *store == '\0' ? "--store" : KRC_SHELL("--store", name.text));
}

int krc_plan_refuse_mirrored(const krc_admin *admin, krc_plan *plan, krc_error *error)
{
    for (struct krc_planned *p = plan->list; p < plan->list + plan->count; p++) {
        const struct krc_change *c = &p->change;
        const struct krc_committed *old =
            krc_committed_find(plan->old_offsets, c->group, c->topic, c->partition);
        bool is_copy = admin->store == NULL && old != NULL && is_mirror_mark(old->metadata);
        if (is_copy && c->new_offset != old->offset && c->wanted_offset != old->offset)
            return refuse_mirrored(old, error);
        if (is_mirror_mark(p->metadata))
            p->metadata = "";
    }
    return KRC_OK;
}
