/*
 * Allocates and builds the types of decoded values. output/schema/ compares, merges and stores
 * them.
 */
#include "output/decode/type.h"

#include "base/bytes.h"

const char *krc_kind_name(enum krc_type_kind kind)
{
#define KIND_NAME(kind) #kind,
    static const char *const names[] = {KRC_TYPE_KINDS(KIND_NAME)};
    return names[kind];
}

struct krc_type *krc_types_new(struct krc_types *types, size_t count)
{
    types->is_full |= count > KRC_TYPES_MAX - types->count;
    if (count == 0 || count > KRC_TYPES_MAX - types->count)
        return NULL;
    struct krc_type *list = krc_arena_take(&types->arena, count * sizeof *list);
    types->has_failed |= list == NULL;
    types->count += count;
    for (size_t i = 1; list != NULL && i < count; i++)
        list[i - 1].next = &list[i];
    return list;
}

struct krc_type *krc_type_nest(struct krc_types *types, struct krc_type *type,
                               enum krc_type_kind kind, size_t count, int depth)
{
    type->first = depth < KRC_TYPE_DEPTH_MAX ? krc_types_new(types, count) : NULL;
    type->kind = type->first != NULL ? kind : KRC_TYPE_JSON;
    return type->first;
}

const char *krc_types_text(struct krc_types *types, const char *text)
{
    if (text == NULL)
        return NULL;
    const char *copy = krc_arena_text(&types->arena, krc_bytes_of(text));
    types->has_failed |= copy == NULL;
    return copy != NULL ? copy : "";
}

void krc_types_add_alias(struct krc_types *types, struct krc_type_alias **list, const char *name)
{
    for (int count = 1; *list != NULL; list = &(*list)->next)
        if (strcmp((*list)->name, name) == 0 || count++ == KRC_ALIASES_MAX)
            return;
    struct krc_type_alias *alias = krc_arena_take(&types->arena, sizeof *alias);
    types->has_failed |= alias == NULL;
    if (alias != NULL)
        alias->name = krc_types_text(types, name);
    *list = alias;
}

void krc_describe_decimal(int32_t precision, int32_t scale, struct krc_type *type)
{
    type->kind = scale < 0 || scale > KRC_DECIMAL_DIGITS ? KRC_TYPE_STRING : KRC_TYPE_DECIMAL;
    if (type->kind == KRC_TYPE_STRING)
        return;
    bool is_known = precision > 0 && precision >= scale;
    type->scale = scale;
    type->precision = is_known && precision < KRC_DECIMAL_DIGITS ? precision : KRC_DECIMAL_DIGITS;
}

const char *krc_short_name(const char *name)
{
    const char *dot = name != NULL ? strrchr(name, '.') : ".";
    return dot != NULL ? dot + 1 : name;
}

struct krc_type krc_portable_type(const struct krc_type *type)
{
    struct krc_type portable = *type;
    switch (type->kind) {
    case KRC_TYPE_NOTHING:
    case KRC_TYPE_TIME:
    case KRC_TYPE_UUID:
    case KRC_TYPE_JSON:
        portable.kind = KRC_TYPE_STRING;
        portable.scale = 0;
        break;
    case KRC_TYPE_UINT64:
        portable.kind = KRC_TYPE_DECIMAL;
        portable.precision = KRC_UINT64_DIGITS;
        break;
    case KRC_TYPE_TIMESTAMP:
    case KRC_TYPE_LOCAL_TIMESTAMP:
        portable.scale = 6; /* Iceberg takes the statistics of any unit for microseconds */
        break;
    default:
        break;
    }
    return portable;
}
