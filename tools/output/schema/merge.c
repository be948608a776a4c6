/*
 * Merges two versions of a type, so that the result holds the values of both.
 *
 * docs/reference/tables.md lists what each change of a schema does.
 */
#include "output/schema/merge.h"

#include <stdlib.h>
#include <strings.h>

#include "output/schema/holding.h"

struct type_merge {
    struct krc_types *types;
    enum krc_merge_mode mode;
    bool has_conflict;
};

static void merge_type(struct type_merge *m, struct krc_type *type, const struct krc_type *other);
static void merge_plain(struct type_merge *m, struct krc_type *type, const struct krc_type *other);

/* Adds the names that differ from `own` to a list. */
static void add_aliases(struct krc_types *types, struct krc_type_alias **list, const char *own,
                        struct krc_type_alias names)
{
    for (const struct krc_type_alias *alias = &names; alias != NULL; alias = alias->next)
        if (own != NULL && alias->name != NULL && strcmp(alias->name, own) != 0)
            krc_types_add_alias(types, list, alias->name);
}

static void copy_field(struct krc_types *types, struct krc_type *to, const struct krc_type *from);

static void copy_type(struct krc_types *types, struct krc_type *to, const struct krc_type *from)
{
    to->kind = from->kind;
    to->scale = from->scale;
    to->precision = from->precision;
    to->json_fallback_reason = from->json_fallback_reason;
    to->has_mixed_units |= from->has_mixed_units;
    to->unit = krc_types_text(types, from->unit);
    to->record = krc_types_text(types, from->record);
    to->record_aliases = NULL;
    to->first = NULL;
    add_aliases(types, &to->record_aliases, to->record,
                (struct krc_type_alias){.next = from->record_aliases});
    if (from->first == NULL)
        return;
    to = krc_type_nest(types, to, from->kind, krc_count_types(from->first), 0);
    for (from = from->first; to != NULL && from != NULL; to = to->next, from = from->next)
        copy_field(types, to, from);
}

static void copy_field(struct krc_types *types, struct krc_type *to, const struct krc_type *from)
{
    to->name = krc_types_text(types, from->name);
    to->renamed_from = krc_types_text(types, from->renamed_from);
    to->number = from->number;
    to->is_branch = from->is_branch;
    to->is_stored = from->is_stored;
    to->variant_of = from->variant_of;
    add_aliases(types, &to->aliases, krc_field_name_of(to),
                (struct krc_type_alias){.next = from->aliases});
    copy_type(types, to, from);
}

static bool reshapes(const struct type_merge *m)
{
    return m->mode == KRC_MERGE_RESHAPE || m->mode == KRC_MERGE_RECLAIM;
}

static void merge_field(struct type_merge *m, struct krc_type *member, const struct krc_type *field)
{
    const char *before = krc_field_name_of(member), *name = krc_field_name_of(field);
    bool is_first_claim = m->mode == KRC_MERGE_RECLAIM && !member->is_stored;
    if (is_first_claim || (reshapes(m) && strcasecmp(before, name) != 0))
        member->name = krc_types_text(m->types, name);
    member->is_stored |= is_first_claim;
    if (member->number == 0)
        member->number = field->number;
    if (member->number == 0)
        add_aliases(
            m->types, &member->aliases, krc_field_name_of(member),
            (struct krc_type_alias){before, &(struct krc_type_alias){name, field->aliases}});
    merge_type(m, member, field);
}

/* The result has no member if there is no room. */
static struct krc_field_match append_field(struct krc_types *types, struct krc_type *record,
                                           struct krc_field_match *last,
                                           const struct krc_type *field)
{
    if (last->member == NULL)
        last->member = record->first;
    for (; last->member->next != NULL; last->index++)
        last->member = last->member->next;
    struct krc_field_match added = {last->member->next = krc_types_new(types, 1), last->index + 1};
    if (added.member != NULL)
        copy_field(types, added.member, field);
    return added;
}

/* A stored variant follows its field, which may have another position here. */
static void merge_variant(struct type_merge *m, struct krc_type *record,
                          struct krc_field_match *last, struct krc_field_match owner,
                          const struct krc_type *field)
{
    if (owner.member == NULL)
        return;
    struct krc_type *variant = krc_find_variant(record, owner.index, field).member;
    if (variant != NULL)
        merge_type(m, variant, field);
    else if ((variant = append_field(m->types, record, last, field).member) != NULL)
        variant->variant_of = (uint32_t)owner.index + 1;
}

/* `fields` may be branches.  A type that stays single takes those that it can hold; if it is a record,
 * the others join its fields. */
static void merge_members(struct type_merge *m, struct krc_type *type,
                          const struct krc_type *fields)
{
    struct krc_field_match *matches = NULL, last = {0};
    if (type->kind == KRC_TYPE_RECORD && (matches = krc_match_fields(type, fields)) == NULL)
        m->types->has_failed = true;
    for (size_t i = 0; fields != NULL; fields = fields->next, i++) {
        if (fields->is_branch && krc_holds_branch(type, fields))
            merge_plain(m, type, fields);
        else if (matches == NULL)
            continue;
        else if (fields->variant_of != 0)
            merge_variant(m, type, &last, matches[fields->variant_of - 1], fields);
        else if (matches[i].member != NULL)
            merge_field(m, matches[i].member, fields);
        else
            matches[i] = append_field(m->types, type, &last, fields);
    }
    free(matches);
}

/* No more digits than needed: to join files, DuckDB rounds if their types need more than 38. */
static void widen_scalar(struct krc_type *type, const struct krc_type *other,
                         enum krc_type_kind kind)
{
    int32_t whole =
        krc_whole_digits(krc_whole_digits(type) > krc_whole_digits(other) ? type : other);
    if (krc_is_temporal(type))
        type->unit = other->unit;
    else if (kind != type->kind && kind != KRC_TYPE_INT64)
        type->unit = NULL;
    if (type->kind != other->kind)
        type->scale = 0;
    else if (other->scale > type->scale)
        type->scale = other->scale;
    type->kind = kind;
    type->precision = kind == KRC_TYPE_DECIMAL ? whole + type->scale : 0;
    if (type->precision > KRC_DECIMAL_DIGITS)
        type->precision = KRC_DECIMAL_DIGITS;
}

static bool is_numeric(enum krc_type_kind kind)
{
    return (kind >= KRC_TYPE_INT32 && kind <= KRC_TYPE_UINT64) ||
           (kind >= KRC_TYPE_FLOAT && kind <= KRC_TYPE_DECIMAL);
}

/* Nanoseconds reach only from 1678 to 2261; microseconds as far as engines read milliseconds. */
static bool is_lossless(const struct krc_type *type, const struct krc_type *wider)
{
    switch (type->kind) {
    case KRC_TYPE_INT64:
    case KRC_TYPE_UINT64:
        return wider->kind != KRC_TYPE_DOUBLE;
    case KRC_TYPE_DECIMAL:
        return wider->kind == type->kind && krc_whole_digits(wider) >= krc_whole_digits(type);
    case KRC_TYPE_TIMESTAMP:
    case KRC_TYPE_LOCAL_TIMESTAMP:
        return wider->kind == type->kind && wider->scale < 9;
    default:
        return wider->kind == type->kind || is_numeric(type->kind);
    }
}

static bool takes_over(const struct type_merge *m)
{
    return reshapes(m) || m->mode == KRC_MERGE_PREVAIL;
}

static bool may_become(const struct type_merge *m, const struct krc_type *type,
                       const struct krc_type *merged)
{
    bool is_joinable =
        merged->kind == type->kind || (is_numeric(type->kind) && is_numeric(merged->kind));
    return (m->mode > KRC_MERGE_EXACT || is_joinable) &&
           ((m->mode != KRC_MERGE_EXACT && m->mode != KRC_MERGE_LOSSLESS) ||
            is_lossless(type, merged));
}

/* In a layout, `is_of_connect` says that a version has already decided the column's unit. */
static void adopt_unit(const struct type_merge *m, struct krc_type *type,
                       const struct krc_type *other, enum krc_type_kind kind)
{
    bool is_time =
        m->mode == KRC_MERGE_WRITTEN_UNITS && krc_is_temporal(other) && other->is_of_connect;
    if (!type->is_of_connect && type->unit == NULL && kind == type->kind &&
        (kind <= KRC_TYPE_INT64 || kind == KRC_TYPE_BYTES))
        type->unit = krc_types_text(m->types, is_time ? krc_label_of(other).text : other->unit);
    type->is_of_connect = true;
}

static void merge_scalar(const struct type_merge *m, struct krc_type *type,
                         const struct krc_type *other, enum krc_type_kind kind)
{
    struct krc_type merged = *type;
    bool has_same_unit = krc_has_same_unit(type, other);
    bool is_promoted = m->mode == KRC_MERGE_PREVAIL && kind == KRC_TYPE_DOUBLE &&
                       type->kind >= KRC_TYPE_FLOAT && has_same_unit;
    if (takes_over(m) && !is_promoted)
        merged = *other;
    else if (has_same_unit || m->mode == KRC_MERGE_UNITE)
        widen_scalar(&merged, other, kind);
    if (!may_become(m, type, &merged))
        return;
    type->kind = merged.kind;
    type->scale = merged.scale;
    type->precision = merged.precision;
    if (type->unit != merged.unit)
        type->unit = krc_types_text(m->types, merged.unit);
    if (other->json_fallback_reason == KRC_NO_JSON_FALLBACK)
        type->json_fallback_reason = KRC_NO_JSON_FALLBACK;
}

/* A record without fields gets those of any version.  An object that may have any fields does not get
 * those of an older one that is only listed. */
static void merge_plain(struct type_merge *m, struct krc_type *type, const struct krc_type *other)
{
    enum krc_type_kind kind = krc_common_kind(type, other);
    if ((krc_is_temporal(type) && krc_is_temporal(other)) ||
        (type->kind == KRC_TYPE_DECIMAL && other->kind == KRC_TYPE_DECIMAL))
        type->has_mixed_units |= type->kind != other->kind || type->scale != other->scale;
    if (kind == KRC_TYPE_NOTHING ||
        (reshapes(m) && other->json_fallback_reason == KRC_ANY_FIELDS)) {
        m->has_conflict = true;
        if (takes_over(m) ||
            (m->mode == KRC_MERGE_UNITE && other->json_fallback_reason == KRC_ANY_VALUE))
            copy_type(m->types, type, other);
    } else if (kind == KRC_TYPE_RECORD && type->kind != kind) {
        if (m->mode != KRC_MERGE_LOSSLESS || type->json_fallback_reason != KRC_ANY_FIELDS)
            copy_type(m->types, type, other);
    } else if (kind == KRC_TYPE_RECORD) {
        add_aliases(m->types, &type->record_aliases, type->record,
                    (struct krc_type_alias){other->record, other->record_aliases});
        merge_members(m, type, other->first);
    } else if (kind >= KRC_TYPE_LIST) {
        merge_type(m, type->first, other->first);
    } else if (m->mode == KRC_MERGE_UNITS || m->mode == KRC_MERGE_WRITTEN_UNITS) {
        adopt_unit(m, type, other, kind);
    } else {
        merge_scalar(m, type, other, kind);
    }
}

static void make_union(struct krc_types *types, struct krc_type *type)
{
    struct krc_type *branch = krc_types_new(types, 1);
    if (branch == NULL)
        return;
    *branch = krc_as_branch(type);
    type->kind = KRC_TYPE_RECORD;
    type->scale = type->precision = 0;
    type->json_fallback_reason = KRC_NO_JSON_FALLBACK;
    type->record = type->unit = NULL;
    type->record_aliases = NULL;
    type->first = branch;
}

static void merge_type(struct type_merge *m, struct krc_type *type, const struct krc_type *other)
{
    if (other->json_fallback_reason == KRC_ONLY_NULL)
        return;
    if (type->json_fallback_reason == KRC_ONLY_NULL) {
        copy_type(m->types, type, other);
    } else if (krc_is_union(other)) {
        if ((reshapes(m) || m->mode == KRC_MERGE_LOSSLESS) && !krc_has_branches(type))
            make_union(m->types, type);
        merge_members(m, type, other->first);
    } else if (krc_has_branches(type) && other->record != NULL) {
        struct krc_type branch = krc_as_branch(other);
        merge_members(m, type, &branch);
    } else {
        merge_plain(m, type, other);
    }
}

bool krc_type_merge(struct krc_types *types, struct krc_type *type, const struct krc_type *other,
                    enum krc_merge_mode mode)
{
    struct type_merge m = {types, mode, false};
    if (type->kind == KRC_TYPE_NOTHING)
        copy_type(types, type, other);
    else
        merge_type(&m, type, other);
    return m.has_conflict;
}
