/*
 * Builds shapes, which describe the types in a JSON Schema or a Kafka Connect envelope.
 *
 * Connect's logical types are mapped in the same way as in Avro.
 */
#include "output/decode/json_shape.h"

#include <stdlib.h>

#include "output/decode/avro.h"

const struct krc_json_shape krc_any_json = {.kind = KRC_TYPE_JSON};

static int compare_shape_names(const void *one, const void *other)
{
    struct krc_bytes a = (*(const struct krc_json_shape *const *)one)->name;
    struct krc_bytes b = (*(const struct krc_json_shape *const *)other)->name;
    return a.len != b.len ? (a.len > b.len) - (a.len < b.len) : memcmp(a.data, b.data, a.len);
}

const struct krc_json_shape *krc_json_shape_field(const struct krc_json_shape *record,
                                                  struct krc_bytes name)
{
    const struct krc_json_shape *wanted = &(struct krc_json_shape){.name = name};
    const struct krc_json_shape *const *found =
        bsearch(&wanted, record->by_name, record->count, sizeof wanted, compare_shape_names);
    return found != NULL ? *found : NULL;
}

/* Returns the type after it. */
static struct krc_type *describe_json_member(const struct krc_json_shape *member,
                                             struct krc_types *types, struct krc_type *type)
{
    type->name = (const char *)member->name.data;
    krc_describe_json(member, types, type);
    if (member->kind == KRC_TYPE_JSON && !member->is_open_object)
        type->json_fallback_reason = KRC_ANY_VALUE;
    return type->next;
}

static const char *json_symbol_at(const void *symbols, int index, int32_t *number)
{
    *number = index;
    return ((const char *const *)symbols)[index];
}

/* Titles and Connect's names come and go, so all objects are versions of one type. */
void krc_describe_json(const void *self, struct krc_types *types, struct krc_type *type)
{
    const struct krc_json_shape *shape = self;
    type->kind = shape->has_own_scale ? KRC_TYPE_STRING : shape->kind;
    type->record = shape->kind == KRC_TYPE_RECORD || shape->is_open_object ? "object" : NULL;
    type->json_fallback_reason = shape->is_open_object ? KRC_ANY_FIELDS : KRC_NO_JSON_FALLBACK;
    if (shape->takes_numbers)
        type->json_fallback_reason = KRC_ANY_VALUE;
    type->unit = shape->unit;
    type->is_of_connect = shape->is_of_connect;
    type->string_kind = shape->string_kind;
    type->symbols = (struct krc_symbols){shape->symbols, .at = json_symbol_at};
    if (type->kind == KRC_TYPE_DECIMAL)
        krc_describe_decimal(shape->precision, shape->scale, type);
    else
        type->scale = shape->scale;
    if (shape->kind < KRC_TYPE_LIST)
        return;
    size_t count = shape->count + shape->twins + (shape->additional != NULL);
    type = krc_type_nest(types, type, shape->kind, count, 0);
    for (size_t i = 0; type != NULL && i < shape->count; i++)
        type = describe_json_member(&shape->members[i], types, type);
    for (size_t i = 0; type != NULL && i < shape->count; i++)
        if (shape->members[i].twin != NULL)
            type = describe_json_member(shape->members[i].twin, types, type);
    if (type != NULL && shape->additional != NULL)
        (void)describe_json_member(shape->additional, types, type);
}

struct krc_json_shape *krc_shapes_new(struct krc_shape_builder *b, size_t count)
{
    b->is_full |= count > KRC_TYPES_MAX - b->count;
    if (count == 0 || count > KRC_TYPES_MAX - b->count)
        return NULL;
    struct krc_json_shape *shapes = krc_arena_take(b->arena, count * sizeof *shapes);
    b->has_failed |= shapes == NULL;
    b->count += count;
    for (size_t i = 0; shapes != NULL && i < count; i++)
        shapes[i] = krc_any_json;
    return shapes;
}

struct krc_json_shape *krc_shape_nest(struct krc_shape_builder *b, struct krc_json_shape *shape,
                                      enum krc_type_kind kind, size_t count, int depth)
{
    shape->members = depth < KRC_TYPE_DEPTH_MAX ? krc_shapes_new(b, count) : NULL;
    shape->count = shape->members != NULL ? count : 0;
    shape->kind = shape->members != NULL ? kind : KRC_TYPE_JSON;
    return shape->members;
}

void krc_shape_set_name(struct krc_shape_builder *b, struct krc_json_shape *field, const char *name)
{
    const char *copy = krc_arena_text(b->arena, krc_bytes_of(name != NULL ? name : ""));
    b->has_failed |= copy == NULL;
    field->name = krc_bytes_of(copy != NULL ? copy : "");
    field->is_plain_name = true;
    for (const uint8_t *c = field->name.data; *c != '\0'; c++)
        field->is_plain_name &= *c >= ' ' && *c != '"' && *c != '\\';
}

void krc_shape_sort_fields(struct krc_shape_builder *b, struct krc_json_shape *record)
{
    size_t size = sizeof(const struct krc_json_shape *);
    if (record->count == 0)
        return;
    if ((record->by_name = krc_arena_take(b->arena, record->count * size)) == NULL) {
        b->has_failed = true;
        return;
    }
    for (size_t i = 0; i < record->count; i++)
        record->by_name[i] = &record->members[i];
    qsort(record->by_name, record->count, size, compare_shape_names);
}

static void refuse_values(struct krc_json_shape *field)
{
    *field = (struct krc_json_shape){KRC_TYPE_NOTHING, .is_plain_name = field->is_plain_name,
                                     .name = field->name};
}

void krc_shape_from_type(struct krc_shape_builder *b, struct krc_json_shape *shape,
                         const struct krc_type *type, int depth)
{
    const struct krc_type *member;
    enum krc_type_kind kind = type->kind;
    size_t count = 0;
    if (kind == KRC_TYPE_NOTHING || kind == KRC_TYPE_UINT32 || kind == KRC_TYPE_UINT64 ||
        kind == KRC_TYPE_UUID)
        return; /* no schema of JSON has these */
    shape->kind = type->has_mixed_units ? KRC_TYPE_NOTHING : kind;
    shape->scale = type->scale;
    shape->precision = type->precision;
    shape->unit = type->unit;
    shape->is_of_connect = kind == KRC_TYPE_TIME;
    KRC_EACH_TYPE (member, type)
        count++;
    if (count == 0 || krc_shape_nest(b, shape, kind, count, depth) == NULL)
        return;
    struct krc_json_shape *field = shape->members;
    KRC_EACH_TYPE (member, type) {
        krc_shape_set_name(b, field,
                           member->renamed_from != NULL ? member->renamed_from : member->name);
        if (member->variant_of == 0)
            krc_shape_from_type(b, field, member, depth + 1);
        else if (member->kind != KRC_TYPE_JSON)
            refuse_values(&shape->members[member->variant_of - 1]);
        field++;
    }
    krc_shape_sort_fields(b, shape);
}

void krc_shape_set_symbols(struct krc_shape_builder *b, struct krc_json_shape *shape,
                           const struct krc_json *allowed)
{
    const char *list = krc_json_text(allowed);
    size_t count = 0;
    if (shape->kind != KRC_TYPE_STRING || (list == NULL && krc_json_items(allowed) == NULL))
        return;
    const char **symbols = krc_arena_take(b->arena, ((size_t)allowed->count + 2) * sizeof *symbols);
    char *rest = list != NULL ? krc_arena_text(b->arena, krc_bytes_of(list)) : NULL;
    b->has_failed |= symbols == NULL || (list != NULL && rest == NULL);
    while (!b->has_failed && rest != NULL)
        symbols[count++] = strsep(&rest, ",");
    for (const struct krc_json *item = krc_json_items(allowed); !b->has_failed && item != NULL;
         item = item->next)
        if (krc_json_text(item) != NULL)
            b->has_failed =
                (symbols[count++] = krc_arena_text(b->arena, krc_bytes_of(item->text))) == NULL;
    shape->symbols = symbols;
}

/* Parameters are texts.  False: it is missing, or out of range. */
static bool read_digit_count(const struct krc_json *parameters, const char *name, int32_t *count)
{
    const char *text = krc_json_text_of(parameters, name);
    char *end = NULL;
    long number = text != NULL ? strtol(text, &end, 10) : 0;
    if (end == text || *end != '\0' || number < -KRC_DECIMAL_SCALE_MAX ||
        number > KRC_DECIMAL_SCALE_MAX)
        return false;
    *count = (int32_t)number;
    return true;
}

static void set_logical_shape(struct krc_json_shape *shape, const char *name,
                              const struct krc_json *parameters)
{
    int32_t scale;
    enum krc_avro_logical logical = krc_connect_logical_type(name, &scale);
    bool is_integer = shape->kind == KRC_TYPE_INT32 || shape->kind == KRC_TYPE_INT64;
    if (logical >= KRC_AVRO_DATE && logical <= KRC_AVRO_LOCAL_TIMESTAMP && is_integer) {
        shape->kind = (enum krc_type_kind)(KRC_TYPE_DATE + (logical - KRC_AVRO_DATE));
        shape->scale = scale;
    } else if (logical == KRC_AVRO_DECIMAL &&
               read_digit_count(parameters, "scale", &shape->scale)) {
        shape->kind = KRC_TYPE_DECIMAL;
        (void)read_digit_count(parameters, "connect.decimal.precision", &shape->precision);
    } else if (logical == KRC_AVRO_VARIABLE_DECIMAL) {
        shape->kind = KRC_TYPE_DECIMAL;
        shape->has_own_scale = true;
    } else if (is_integer) {
        shape->unit = krc_connect_unit(name);
    } else if (shape->kind == KRC_TYPE_STRING) {
        shape->string_kind = krc_connect_string_kind(name);
    }
    shape->is_of_connect |= logical != KRC_AVRO_PLAIN || shape->unit != NULL;
}

void krc_shape_set_connect_type(struct krc_json_shape *shape, const char *primitive,
                                const char *logical, const struct krc_json *parameters)
{
    static const struct {
        const char *name;
        enum krc_type_kind kind;
    } primitives[] = {
        {"boolean", KRC_TYPE_BOOLEAN}, {"int8", KRC_TYPE_INT32},    {"int16", KRC_TYPE_INT32},
        {"int32", KRC_TYPE_INT32},     {"int64", KRC_TYPE_INT64},   {"float", KRC_TYPE_FLOAT},
        {"float32", KRC_TYPE_FLOAT},   {"double", KRC_TYPE_DOUBLE}, {"float64", KRC_TYPE_DOUBLE},
        {"string", KRC_TYPE_STRING},   {"bytes", KRC_TYPE_BYTES}};
    for (size_t i = 0; primitive != NULL && i < sizeof primitives / sizeof *primitives; i++)
        if (strcmp(primitives[i].name, primitive) == 0)
            shape->kind = primitives[i].kind;
    if (logical != NULL)
        set_logical_shape(shape, logical, parameters);
}
