/*
 * Adds extra columns (variants) for the values that a field's usual column cannot hold.
 *
 * It walks the writer's type and the topic's type in the same way as output/columns/route.c.
 */
#include "output/schema/variants.h"

#include <stdio.h>
#include <stdlib.h>

#include "output/schema/holding.h"
#include "output/schema/merge.h"

struct housing {
    struct krc_types *types;
    bool is_portable;
};

static void house_type(const struct housing *h, struct krc_type *type, const struct krc_type *from);
static void house_plain(const struct housing *h, struct krc_type *type,
                        const struct krc_type *from);

/* It has no type yet.  NULL: there is no room. */
static struct krc_type *append_variant(struct krc_types *types, struct krc_type *record,
                                       struct krc_field_match owner, const struct krc_type *field)
{
    const char *name = krc_field_name_of(owner.member);
    struct krc_type_label label = krc_label_of(field);
    const char *text;
    struct krc_type **end = &record->first;
    types->has_failed |=
        krc_arena_format(&types->arena, &text, NULL, "%s__%s", name, label.text) < 0;
    while (*end != NULL)
        end = &(*end)->next;
    if (text == NULL || (*end = krc_types_new(types, 1)) == NULL)
        return NULL;
    (*end)->name = text;
    (*end)->is_branch = owner.member->is_branch;
    (*end)->variant_of = (uint32_t)owner.index + 1;
    return *end;
}

static size_t count_nodes(const struct krc_type *type)
{
    const struct krc_type *member;
    size_t count = 1;
    KRC_EACH_TYPE (member, type)
        count += count_nodes(member);
    return count;
}

/* A variant that lacked room for its members would be JSON, which its name denies. */
static void house_field(const struct housing *h, struct krc_type *record,
                        struct krc_field_match owner, const struct krc_type *field)
{
    enum krc_holding holding = krc_holding(owner.member, field, h->is_portable);
    if (holding != KRC_HOLDS_NONE)
        house_type(h, owner.member, field);
    if (holding == KRC_HOLDS_ALL)
        return;
    struct krc_type *variant = krc_find_variant(record, owner.index, field).member;
    if (variant == NULL && count_nodes(field) <= KRC_TYPES_MAX - h->types->count)
        variant = append_variant(h->types, record, owner, field);
    if (variant == NULL)
        return;
    (void)krc_type_merge(h->types, variant, field, KRC_MERGE_EXACT);
    house_type(h, variant, field);
}

/* `fields` may be branches. */
static void house_members(const struct housing *h, struct krc_type *type,
                          const struct krc_type *fields)
{
    struct krc_field_match *matches = NULL;
    if (type->kind == KRC_TYPE_RECORD && (matches = krc_match_fields(type, fields)) == NULL)
        h->types->has_failed = true;
    for (size_t i = 0; fields != NULL; fields = fields->next, i++)
        if (fields->is_branch && krc_holds_branch(type, fields))
            house_plain(h, type, fields);
        else if (matches != NULL && matches[i].member != NULL)
            house_field(h, type, matches[i], fields);
    free(matches);
}

static void house_plain(const struct housing *h, struct krc_type *type, const struct krc_type *from)
{
    if (type->kind != from->kind || from->first == NULL)
        return;
    if (type->kind == KRC_TYPE_RECORD)
        house_members(h, type, from->first);
    else
        house_type(h, type->first, from->first);
}

static void house_type(const struct housing *h, struct krc_type *type, const struct krc_type *from)
{
    if (type->first == NULL || from->json_fallback_reason == KRC_ONLY_NULL)
        return;
    if (krc_is_union(from)) {
        house_members(h, type, from->first);
    } else if (!from->is_branch && krc_has_branches(type)) {
        struct krc_type branch = krc_as_branch(from);
        house_members(h, type, &branch);
    } else {
        house_plain(h, type, from);
    }
}

void krc_add_variants(struct krc_types *types, struct krc_type *type, const struct krc_type *from,
                      bool is_portable)
{
    house_type(&(struct housing){types, is_portable}, type, from);
}

bool krc_has_variants(const struct krc_type *type)
{
    const struct krc_type *member;
    KRC_EACH_TYPE (member, type)
        if (member->variant_of != 0 || krc_has_variants(member))
            return true;
    return false;
}
