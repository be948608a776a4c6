/*
 * A type as JSON is [KIND, scale, precision, name, record, members...].
 */
#include "output/decode/type.h"

#include <stdio.h>
#include <strings.h>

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
    to->precision = from->precision;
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
    return kind >= KRC_TYPE_INT32 && kind <= KRC_TYPE_UINT64;
}

static bool is_number(enum krc_type_kind kind)
{
    return is_integer(kind) || kind == KRC_TYPE_FLOAT || kind == KRC_TYPE_DOUBLE;
}

/* The kinds differ.  Only a decimal holds both signed numbers and those of a UINT64. */
static void widen_number(struct krc_type *type, enum krc_type_kind other)
{
    enum { UINT64_DIGITS = 20 };
    if (!is_integer(type->kind) || !is_integer(other)) {
        type->kind = KRC_TYPE_DOUBLE;
    } else if (type->kind != KRC_TYPE_UINT64 && other != KRC_TYPE_UINT64) {
        type->kind = KRC_TYPE_INT64;
    } else if (type->kind == KRC_TYPE_UINT32 || other == KRC_TYPE_UINT32) {
        type->kind = KRC_TYPE_UINT64;
    } else {
        type->kind = KRC_TYPE_DECIMAL;
        type->precision = UINT64_DIGITS;
    }
}

/* No more digits than needed: to join files, DuckDB rounds if their types need more than 38. */
static void widen_decimal(struct krc_type *type, const struct krc_type *other)
{
    int32_t whole = type->precision - type->scale;
    if (other->precision - other->scale > whole)
        whole = other->precision - other->scale;
    if (other->scale > type->scale)
        type->scale = other->scale;
    type->precision = whole + type->scale;
    if (type->precision > KRC_DECIMAL_DIGITS)
        type->precision = KRC_DECIMAL_DIGITS;
}

/* The fields with this name, in any case. */
static size_t count_named(const struct krc_type *record, const char *name)
{
    size_t count = 0;
    for (const struct krc_type *field = record->first; field != NULL; field = field->next)
        count += strcasecmp(field->name, name) == 0;
    return count;
}

/* The link to the field, or else the one after the last field. */
static struct krc_type **link_to_field(struct krc_type *record, const char *name,
                                       int (*compare)(const char *, const char *))
{
    struct krc_type **at = &record->first;
    while (*at != NULL && compare((*at)->name, name) != 0)
        at = &(*at)->next;
    return at;
}

static void widen(struct krc_types *types, struct krc_type *type, const struct krc_type *other);

/* Case matters only if it tells fields of `other` apart. */
static void widen_field(struct krc_types *types, struct krc_type *record,
                        const struct krc_type *other, const struct krc_type *field)
{
    struct krc_type **at = link_to_field(record, field->name, strcmp);
    if (*at == NULL && count_named(other, field->name) == 1)
        at = link_to_field(record, field->name, strcasecmp);
    if (*at == NULL) {
        if ((*at = new_types(types, 1)) == NULL)
            return;
        (*at)->name = field->name;
    }
    widen(types, *at, field);
}

static void widen(struct krc_types *types, struct krc_type *type, const struct krc_type *other)
{
    enum krc_type_kind kind = type->kind;
    if (kind == KRC_TYPE_NOTHING) {
        copy_type(types, type, other);
    } else if (kind != other->kind) {
        if (is_number(kind) && is_number(other->kind))
            widen_number(type, other->kind);
    } else if (kind == KRC_TYPE_RECORD) {
        for (const struct krc_type *field = other->first; field != NULL; field = field->next)
            widen_field(types, type, other, field);
    } else if (kind == KRC_TYPE_LIST || kind == KRC_TYPE_MAP) {
        widen(types, type->first, other->first);
    } else if (kind == KRC_TYPE_DECIMAL) {
        widen_decimal(type, other);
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

/* How many fields differ from this one only in case, and sort after it. */
static int rank_of(const struct krc_type *record, const struct krc_type *field)
{
    int rank = 0;
    for (const struct krc_type *other = record->first; other != NULL; other = other->next) {
        const char *name = other->renamed_from != NULL ? other->renamed_from : other->name;
        rank += strcasecmp(name, field->name) == 0 && strcmp(name, field->name) > 0;
    }
    return rank;
}

static void rename_field(struct krc_types *types, const struct krc_type *record,
                         struct krc_type *field, int number)
{
    size_t size = strlen(field->name) + sizeof "_-2147483648";
    char *name = krc_arena_take(&types->arena, size);
    if (name == NULL) {
        types->has_failed = true;
        return;
    }
    do {
        snprintf(name, size, "%s_%d", field->name, number);
        number += KRC_TYPES_MAX; /* beyond the ranks of the others */
    } while (count_named(record, name) > 0);
    field->renamed_from = field->name;
    field->name = name;
}

/* By their spelling, because the order of fields may differ between partitions. */
void krc_type_rename_duplicates(struct krc_types *types, struct krc_type *type)
{
    for (struct krc_type *member = type->first; member != NULL; member = member->next) {
        int rank = type->kind == KRC_TYPE_RECORD ? rank_of(type, member) : 0;
        if (rank > 0)
            rename_field(types, type, member, rank);
        krc_type_rename_duplicates(types, member);
    }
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
    int len = snprintf(head, sizeof head, "[\"%s\",%d,%d", kind_names[type->kind], (int)type->scale,
                       (int)type->precision);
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
    item = item->next->next;
    type->precision = (int32_t)krc_json_natural(item, KRC_DECIMAL_DIGITS);
    type->name = parse_name(types, item->next);
    type->record = parse_name(types, item->next->next);
    if (k == KRC_TYPE_DECIMAL && (type->precision < 1 || type->precision < type->scale))
        return false;
    bool is_time = k >= KRC_TYPE_TIME && k <= KRC_TYPE_LOCAL_TIMESTAMP;
    return k >= 0 && type->name != NULL && type->record != NULL &&
           (is_time ? type->scale == 3 || type->scale == 6 || type->scale == 9 : type->scale >= 0);
}

static bool parse(struct krc_types *types, struct krc_type *type, const struct krc_json *json,
                  int depth)
{
    enum { HEAD = 5 };
    const struct krc_json *item = krc_json_items(json);
    if (item == NULL || json->count < HEAD || !parse_head(types, type, item))
        return false;
    size_t count = json->count - HEAD;
    if (type->kind < KRC_TYPE_LIST)
        return count == 0;
    if ((type->kind != KRC_TYPE_RECORD && count != 1) ||
        krc_type_nest(types, type, type->kind, count, depth) == NULL)
        return false;
    for (int i = 0; i < HEAD; i++)
        item = item->next;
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
