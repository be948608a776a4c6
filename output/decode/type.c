/*
 * A type as JSON is [KIND, scale, name, record, members...].
 */
#include "output/decode/type.h"

#include <stdio.h>

#include "base/bytes.h"
#include "base/json.h"
#include "base/json_string.h"

static struct krc_type *new_types(struct krc_types *types, size_t count)
{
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
    type->first = depth < KRC_TYPE_DEPTH_MAX ? new_types(types, count) : NULL;
    type->kind = type->first != NULL ? kind : KRC_TYPE_JSON;
    return type->first;
}

/* ---- Widening -------------------------------------------------------------------------------- */

static const char *short_name(const char *name)
{
    const char *dot = name != NULL ? strrchr(name, '.') : ".";
    return dot != NULL ? dot + 1 : name;
}

bool krc_is_same_record(const char *name, const char *other)
{
    if (name != NULL && other != NULL && strcmp(name, other) == 0)
        return true;
    return strcmp(short_name(name), short_name(other)) == 0;
}

static void copy_type(struct krc_types *types, struct krc_type *to, const struct krc_type *from)
{
    size_t count = 0;
    to->kind = from->kind;
    to->scale = from->scale;
    to->record = from->record;
    for (const struct krc_type *member = from->first; member != NULL; member = member->next)
        count++;
    to = count > 0 ? krc_type_nest(types, to, from->kind, count, 0) : NULL;
    for (from = from->first; to != NULL && from != NULL; to = to->next, from = from->next) {
        to->name = from->name;
        copy_type(types, to, from);
    }
}

static bool is_integer(enum krc_type_kind kind)
{
    return kind == KRC_TYPE_INT32 || kind == KRC_TYPE_INT64;
}

static bool is_number(enum krc_type_kind kind)
{
    return is_integer(kind) || kind == KRC_TYPE_FLOAT || kind == KRC_TYPE_DOUBLE;
}

static void widen(struct krc_types *types, struct krc_type *type, const struct krc_type *other);

static void widen_field(struct krc_types *types, struct krc_type *record,
                        const struct krc_type *field)
{
    struct krc_type **at = &record->first;
    while (*at != NULL && strcmp((*at)->name, field->name) != 0)
        at = &(*at)->next;
    if (*at == NULL && (*at = new_types(types, 1)) == NULL)
        return;
    (*at)->name = field->name;
    widen(types, *at, field);
}

static void widen(struct krc_types *types, struct krc_type *type, const struct krc_type *other)
{
    enum krc_type_kind kind = type->kind;
    if (kind == KRC_TYPE_NOTHING) {
        copy_type(types, type, other);
    } else if (kind != other->kind) {
        if (is_number(kind) && is_number(other->kind))
            type->kind =
                is_integer(kind) && is_integer(other->kind) ? KRC_TYPE_INT64 : KRC_TYPE_DOUBLE;
    } else if (kind == KRC_TYPE_RECORD) {
        for (const struct krc_type *field = other->first; field != NULL; field = field->next)
            widen_field(types, type, field);
    } else if (kind == KRC_TYPE_LIST || kind == KRC_TYPE_MAP) {
        widen(types, type->first, other->first);
    } else if (other->scale > type->scale) {
        type->scale = other->scale;
    }
}

void krc_type_widen(struct krc_types *types, struct krc_type *type,
                    const struct krc_writer_schema *schema)
{
    struct krc_types described = {0};
    struct krc_type other = {0};
    schema->describe(schema->self, &described, &other);
    if (type->kind != KRC_TYPE_RECORD || krc_is_same_record(type->record, other.record))
        widen(types, type, &other);
    types->has_failed |= described.has_failed;
    krc_arena_free(&described.arena);
}

/* ---- As text --------------------------------------------------------------------------------- */

#define KIND_NAME(kind) #kind,
static const char *const kind_names[] = {KRC_TYPE_KINDS(KIND_NAME)};

static int print_name(const char *name, struct krc_buffer *text, krc_error *error)
{
    KRC_TRY(krc_buffer_append(text, ",", 1, error));
    int rc = name != NULL ? krc_json_quote(text, krc_bytes_of(name), error) : 0;
    return rc != 0 ? rc : krc_buffer_append(text, "\"\"", 2, error);
}

int krc_type_print(const struct krc_type *type, struct krc_buffer *text, krc_error *error)
{
    char head[48];
    int len = snprintf(head, sizeof head, "[\"%s\",%d", kind_names[type->kind], (int)type->scale);
    KRC_TRY(krc_buffer_append(text, head, (size_t)len, error));
    KRC_TRY(print_name(type->name, text, error));
    KRC_TRY(print_name(type->record, text, error));
    for (const struct krc_type *member = type->first; member != NULL; member = member->next) {
        KRC_TRY(krc_buffer_append(text, ",", 1, error));
        KRC_TRY(krc_type_print(member, text, error));
    }
    return krc_buffer_append(text, "]", 1, error);
}

static const char *parse_name(struct krc_types *types, const struct krc_json *json)
{
    const char *name = krc_json_text(json);
    const char *copy = name != NULL ? krc_arena_text(&types->arena, krc_bytes_of(name)) : NULL;
    types->has_failed |= name != NULL && copy == NULL;
    return copy;
}

static bool parse_head(struct krc_types *types, struct krc_type *type, const struct krc_json *item)
{
    const char *kind = krc_json_text(item);
    int k = KRC_TYPE_RECORD;
    while (k >= 0 && (kind == NULL || strcmp(kind, kind_names[k]) != 0))
        k--;
    type->kind = (enum krc_type_kind)k;
    type->scale = (int32_t)krc_json_natural(item->next, KRC_DECIMAL_DIGITS);
    type->name = parse_name(types, item->next->next);
    type->record = parse_name(types, item->next->next->next);
    bool is_time = k >= KRC_TYPE_TIME && k <= KRC_TYPE_LOCAL_TIMESTAMP;
    return k >= 0 && type->name != NULL && type->record != NULL &&
           (is_time ? type->scale == 3 || type->scale == 6 || type->scale == 9 : type->scale >= 0);
}

static bool parse(struct krc_types *types, struct krc_type *type, const struct krc_json *json,
                  int depth)
{
    enum { HEAD = 4 };
    const struct krc_json *item = krc_json_items(json);
    if (item == NULL || json->count < HEAD || !parse_head(types, type, item))
        return false;
    size_t count = json->count - HEAD;
    if (type->kind < KRC_TYPE_LIST)
        return count == 0;
    if ((type->kind != KRC_TYPE_RECORD && count != 1) ||
        krc_type_nest(types, type, type->kind, count, depth) == NULL)
        return false;
    item = item->next->next->next->next;
    for (type = type->first; type != NULL; type = type->next, item = item->next)
        if (!parse(types, type, item, depth + 1))
            return false;
    return true;
}

int krc_type_parse(struct krc_types *types, struct krc_type *type, const struct krc_json *json,
                   krc_error *error)
{
    if (parse(types, type, json, 0))
        return KRC_OK;
    return types->has_failed ? krc_fail_nomem(error, sizeof *type)
                             : krc_fail(error, KRC_E_CORRUPT, "a type is not valid");
}
