/*
 * Decides whether a column can hold the values of a writer's type.
 *
 * docs/reference/tables.md has the table of these rules.
 */
#include "output/schema/holding.h"

#include <ctype.h>
#include <stdio.h>

bool krc_is_native_to_json(const struct krc_type *type)
{
    const struct krc_type *member;
    KRC_EACH_TYPE (member, type)
        if (member->variant_of == 0 && !krc_is_native_to_json(member))
            return false;
    return !krc_is_temporal(type) && type->unit == NULL && type->kind != KRC_TYPE_DECIMAL &&
           type->kind != KRC_TYPE_BYTES;
}

static enum krc_holding all_if(bool condition)
{
    return condition ? KRC_HOLDS_ALL : KRC_HOLDS_SOME;
}

static enum krc_holding holding_of_scalar(const struct krc_type *column,
                                          const struct krc_type *from, bool is_portable)
{
    enum krc_type_kind kind = krc_common_kind(column, from);
    if (kind == KRC_TYPE_NOTHING || !krc_has_same_unit(column, from))
        return KRC_HOLDS_NONE;
    if (kind != column->kind)
        return KRC_HOLDS_SOME;
    if (krc_is_temporal(column) && (is_portable || column->scale == from->scale))
        return KRC_HOLDS_ALL;
    if (kind == from->kind && column->scale < from->scale)
        return KRC_HOLDS_NONE;
    switch (kind) {
    case KRC_TYPE_DOUBLE:
        return all_if(from->kind != KRC_TYPE_INT64 && from->kind != KRC_TYPE_UINT64);
    case KRC_TYPE_DECIMAL:
        return all_if(krc_whole_digits(column) >= krc_whole_digits(from));
    case KRC_TYPE_TIMESTAMP:
    case KRC_TYPE_LOCAL_TIMESTAMP:
        return all_if(column->scale < 9);
    default:
        return KRC_HOLDS_ALL;
    }
}

static enum krc_holding holding_of_union(const struct krc_type *column, const struct krc_type *from,
                                         bool is_portable)
{
    const struct krc_type *branch;
    KRC_EACH_TYPE (branch, from)
        if (column->kind != KRC_TYPE_RECORD &&
            krc_holding(column, branch, is_portable) != KRC_HOLDS_ALL)
            return KRC_HOLDS_SOME;
    return KRC_HOLDS_ALL;
}

enum krc_holding krc_holding(const struct krc_type *column, const struct krc_type *from,
                             bool is_portable)
{
    if (column->kind == KRC_TYPE_JSON || from->json_fallback_reason == KRC_ONLY_NULL)
        return KRC_HOLDS_ALL;
    if (krc_is_union(from))
        return holding_of_union(column, from, is_portable);
    if (!from->is_branch && krc_has_branches(column))
        return KRC_HOLDS_ALL;
    if (from->json_fallback_reason == KRC_ANY_VALUE && from->kind != column->kind)
        return krc_is_native_to_json(column) ? KRC_HOLDS_SOME : KRC_HOLDS_NONE;
    switch (krc_common_kind(column, from)) {
    case KRC_TYPE_RECORD:
        return KRC_HOLDS_ALL;
    case KRC_TYPE_LIST:
    case KRC_TYPE_MAP:
        return krc_holding(column->first, from->first, is_portable);
    default:
        return holding_of_scalar(column, from, is_portable);
    }
}

int krc_timestamp_scale(const struct krc_type *type)
{
    static const char *const units[] = {"timestamp_ms", "timestamp_us", "timestamp_ns"};
    if (type->kind == KRC_TYPE_TIMESTAMP || type->kind == KRC_TYPE_LOCAL_TIMESTAMP)
        return type->scale;
    for (int i = 0; i < 3 && type->kind == KRC_TYPE_INT64 && type->unit != NULL; i++)
        if (strcmp(type->unit, units[i]) == 0)
            return 3 * (i + 1);
    return 0;
}

bool krc_gets_copies(const struct krc_type *column, const struct krc_type *from)
{
    if (!from->is_of_connect || from->is_branch)
        return false;
    if (column->kind == KRC_TYPE_DECIMAL)
        return from->kind == KRC_TYPE_DECIMAL;
    return krc_timestamp_scale(column) > 0 &&
           krc_timestamp_scale(column) == krc_timestamp_scale(from);
}

struct krc_type_label krc_label_of(const struct krc_type *type)
{
    static const char *const units[] = {[3] = "ms", [6] = "us", [9] = "ns"};
    struct krc_type_label label;
    char *end = label.text;
    for (; type->kind == KRC_TYPE_LIST || type->kind == KRC_TYPE_MAP; type = type->first)
        end = stpcpy(end, type->kind == KRC_TYPE_LIST ? "list_" : "map_");
    const char *name = type->kind == KRC_TYPE_RECORD ? "struct" : krc_kind_name(type->kind);
    while (*name != '\0')
        *end++ = (char)(isupper((unsigned char)*name) ? *name++ - 'A' + 'a' : *name++);
    size_t room = (size_t)(label.text + sizeof label.text - end);
    *end = '\0';
    if (type->kind == KRC_TYPE_DECIMAL)
        snprintf(end, room, "_%d_%d", (int)type->precision, (int)type->scale);
    else if (krc_is_temporal(type) && type->kind != KRC_TYPE_DATE)
        snprintf(end, room, "_%s", units[type->scale]);
    else if (type->unit != NULL)
        snprintf(end, room, "_%s", type->unit);
    return label;
}

struct krc_field_match krc_find_variant(const struct krc_type *record, size_t index,
                                        const struct krc_type *from)
{
    struct krc_field_match at = {record->first, 0};
    for (; at.member != NULL; at.member = at.member->next, at.index++)
        if (at.member->variant_of == index + 1 &&
            strcmp(krc_label_of(at.member).text, krc_label_of(from).text) == 0)
            break;
    return at;
}
