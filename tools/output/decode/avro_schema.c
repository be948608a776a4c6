/*
 * Parses Avro schemas (specification 1.12).  The depth of the JSON limits the recursion.
 */
#include "output/decode/avro_schema.h"

#include <stdio.h>

#include "base/bytes.h"
#include "base/json.h"
#include "base/vec.h"

enum { FULL_NAME_SIZE = 1024 };

/* In the order of enum krc_avro_kind. */
static const char *const kinds[] = {"null",   "boolean", "int",    "long",  "float",
                                    "double", "bytes",   "string", "array", "map",
                                    "record", "enum",    "fixed",  "union"};

static const struct {
    const char *name;
    enum krc_avro_kind kind;
    enum krc_avro_logical logical;
    int scale, size; /* size 0: any */
} logical_types[] = {
    {"date", KRC_AVRO_INT, KRC_AVRO_DATE, 0, 0},
    {"time-millis", KRC_AVRO_INT, KRC_AVRO_TIME, 3, 0},
    {"time-micros", KRC_AVRO_LONG, KRC_AVRO_TIME, 6, 0},
    {"timestamp-millis", KRC_AVRO_LONG, KRC_AVRO_TIMESTAMP, 3, 0},
    {"timestamp-micros", KRC_AVRO_LONG, KRC_AVRO_TIMESTAMP, 6, 0},
    {"timestamp-nanos", KRC_AVRO_LONG, KRC_AVRO_TIMESTAMP, 9, 0},
    {"local-timestamp-millis", KRC_AVRO_LONG, KRC_AVRO_LOCAL_TIMESTAMP, 3, 0},
    {"local-timestamp-micros", KRC_AVRO_LONG, KRC_AVRO_LOCAL_TIMESTAMP, 6, 0},
    {"local-timestamp-nanos", KRC_AVRO_LONG, KRC_AVRO_LOCAL_TIMESTAMP, 9, 0},
    {"decimal", KRC_AVRO_BYTES, KRC_AVRO_DECIMAL, 0, 0},
    {"decimal", KRC_AVRO_FIXED, KRC_AVRO_DECIMAL, 0, 0},
    {"big-decimal", KRC_AVRO_BYTES, KRC_AVRO_BIG_DECIMAL, 0, 0},
    {"uuid", KRC_AVRO_STRING, KRC_AVRO_UUID, 0, 0}, /* usually visited as any string */
    {"uuid", KRC_AVRO_FIXED, KRC_AVRO_UUID, 0, 16},
    {"duration", KRC_AVRO_FIXED, KRC_AVRO_DURATION, 0, 12},
};

/* Debezium's timestamps are those of columns without a time zone. */
static const struct {
    const char *name;
    enum krc_avro_kind kind;
    enum krc_avro_logical logical;
    int scale;
} connect_types[] = {
    {"org.apache.kafka.connect.data.Date", KRC_AVRO_INT, KRC_AVRO_DATE, 0},
    {"org.apache.kafka.connect.data.Time", KRC_AVRO_INT, KRC_AVRO_TIME, 3},
    {"org.apache.kafka.connect.data.Timestamp", KRC_AVRO_LONG, KRC_AVRO_TIMESTAMP, 3},
    {"org.apache.kafka.connect.data.Decimal", KRC_AVRO_BYTES, KRC_AVRO_DECIMAL, 0},
    {"org.apache.kafka.connect.data.Decimal", KRC_AVRO_FIXED, KRC_AVRO_DECIMAL, 0},
    {"io.debezium.time.Date", KRC_AVRO_INT, KRC_AVRO_DATE, 0},
    {"io.debezium.time.Time", KRC_AVRO_INT, KRC_AVRO_TIME, 3},
    {"io.debezium.time.MicroTime", KRC_AVRO_LONG, KRC_AVRO_TIME, 6},
    {"io.debezium.time.NanoTime", KRC_AVRO_LONG, KRC_AVRO_TIME, 9},
    {"io.debezium.time.Timestamp", KRC_AVRO_LONG, KRC_AVRO_LOCAL_TIMESTAMP, 3},
    {"io.debezium.time.MicroTimestamp", KRC_AVRO_LONG, KRC_AVRO_LOCAL_TIMESTAMP, 6},
    {"io.debezium.time.NanoTimestamp", KRC_AVRO_LONG, KRC_AVRO_LOCAL_TIMESTAMP, 9},
    {"io.debezium.data.VariableScaleDecimal", KRC_AVRO_RECORD, KRC_AVRO_VARIABLE_DECIMAL, 0},
};

enum krc_avro_logical krc_connect_logical_type(const char *name, int32_t *scale)
{
    for (size_t i = 0; i < sizeof connect_types / sizeof *connect_types; i++) {
        *scale = connect_types[i].scale;
        if (strcmp(connect_types[i].name, name) == 0)
            return connect_types[i].logical;
    }
    return KRC_AVRO_PLAIN;
}

const char *krc_connect_unit(const char *name)
{
    static const char *const units[][2] = {{"Date", "date"},
                                           {"Time", "time_ms"},
                                           {"MicroTime", "time_us"},
                                           {"NanoTime", "time_ns"},
                                           {"Timestamp", "timestamp_ms"},
                                           {"MicroTimestamp", "timestamp_us"},
                                           {"NanoTimestamp", "timestamp_ns"},
                                           {"MicroDuration", "duration_us"},
                                           {"NanoDuration", "duration_ns"}};
    const char *own = krc_short_name(name);
    struct krc_bytes space = {(const uint8_t *)name, (size_t)(own - name)};
    if (krc_bytes_are(space, "io.debezium.time.") ||
        krc_bytes_are(space, "org.apache.kafka.connect.data."))
        for (size_t i = 0; i < sizeof units / sizeof *units; i++)
            if (strcmp(units[i][0], own) == 0)
                return units[i][1];
    return NULL;
}

enum krc_string_kind krc_connect_string_kind(const char *name)
{
    return strcmp(name, "io.debezium.time.ZonedTimestamp") == 0 ? KRC_STRING_TIME
           : strcmp(name, "io.debezium.data.Uuid") == 0         ? KRC_STRING_UUID
                                                                : KRC_STRING_PLAIN;
}

struct scope {
    struct krc_avro_parser *parser;
    struct krc_bytes space; /* the namespace */
    krc_error *error;
    uint32_t line; /* of the type that is parsed */
};

struct krc_avro_forward {
    struct scope scope;
    const char *name;
    const struct krc_avro_type **type;
};

/* Of several with that name, Java's parser takes the last. */
static const struct krc_json *attribute_of(const struct krc_json *node, const char *name)
{
    const struct krc_json *last = krc_json_member(node, name);
    for (const struct krc_json *member = last; member != NULL; member = member->next)
        if (member->name != NULL && strcmp(member->name, name) == 0)
            last = member;
    return last;
}

static const char *text_of(const struct krc_json *node, const char *name)
{
    return krc_json_text(attribute_of(node, name));
}

static int lacks(const struct scope *s, const struct krc_avro_type *type, const char *attribute)
{
    return krc_fail(s->error, KRC_E_CORRUPT, "\"%s\" is missing or not valid in %s at line %u",
                    attribute, type->name, (unsigned)s->line);
}

/* ---- Names --------------------------------------------------------------------------------- */

static int keep_aliases(const struct scope *s, const struct krc_json *node,
                        struct krc_type_alias **list)
{
    const struct krc_json *item = krc_json_items(attribute_of(node, "aliases"));
    for (int i = 0; i < KRC_ALIASES_MAX && krc_json_text(item) != NULL; i++, item = item->next) {
        if ((*list = krc_arena_take(s->parser->arena, sizeof **list)) == NULL)
            return krc_fail_nomem(s->error, sizeof **list);
        KRC_TRY(krc_arena_keep(s->parser->arena, &(*list)->name, item->text, s->error));
        list = &(*list)->next;
    }
    return KRC_OK;
}

static int qualify(const struct scope *s, const char *name, char full[FULL_NAME_SIZE])
{
    int len = strchr(name, '.') != NULL ? 0 : (int)s->space.len;
    if (snprintf(full, FULL_NAME_SIZE, "%.*s%s%s", len, (const char *)s->space.data,
                 len > 0 ? "." : "", name + (*name == '.')) >= FULL_NAME_SIZE)
        return krc_fail(s->error, KRC_E_CORRUPT, "the name of a type is too long at line %u",
                        (unsigned)s->line);
    return KRC_OK;
}

/* Also enters the type's namespace.  Not inline, to keep the array out of the recursion. */
__attribute__((noinline)) static int define(struct scope *s, const struct krc_json *node,
                                            struct krc_avro_type *type)
{
    struct krc_avro_parser *parser = s->parser;
    const char *name = text_of(node, "name"), *space = text_of(node, "namespace");
    char full[FULL_NAME_SIZE];
    if (name == NULL)
        return lacks(s, type, "name");
    if (space != NULL)
        s->space = krc_bytes_of(space);
    KRC_TRY(qualify(s, name, full));
    KRC_TRY(krc_arena_keep(s->parser->arena, &type->name, full, s->error));
    KRC_TRY(keep_aliases(s, node, &type->aliases));
    const char *dot = strrchr(full, '.');
    s->space =
        (struct krc_bytes){(const uint8_t *)type->name, dot == NULL ? 0 : (size_t)(dot - full)};
    const size_t *known = krc_partition_map_find(&parser->names, full, 0);
    if (known != NULL) { /* schemas that refer to each other may repeat a definition */
        parser->named[*known] = type;
        return KRC_OK;
    }
    KRC_TRY(KRC_GROW(parser->named, parser->named_count, s->error));
    parser->named[parser->named_count] = type;
    return krc_partition_map_add(&parser->names, full, 0, parser->named_count++, s->error);
}

/* Like Avro's Java library, this also finds a name without a namespace.  0: unknown. */
__attribute__((noinline)) static int look_up(const struct scope *s, const char *name,
                                             const struct krc_avro_type **type)
{
    char full[FULL_NAME_SIZE];
    KRC_TRY(qualify(s, name, full));
    const size_t *at = krc_partition_map_find(&s->parser->names, full, 0);
    if (at == NULL)
        at = krc_partition_map_find(&s->parser->names, name, 0);
    if (at == NULL)
        return 0;
    *type = s->parser->named[*at];
    return 1;
}

/* A name may be used before its definition. */
static int refer(const struct scope *s, const char *name, const struct krc_avro_type **type)
{
    struct krc_avro_parser *parser = s->parser;
    int rc = look_up(s, name, type);
    if (rc != 0)
        return rc;
    KRC_TRY(KRC_GROW(parser->forwards, parser->forward_count, s->error));
    parser->forwards[parser->forward_count++] = (struct krc_avro_forward){*s, name, type};
    return KRC_OK;
}

static int resolve_forwards(const struct krc_avro_parser *parser)
{
    for (size_t i = 0; i < parser->forward_count; i++) {
        const struct krc_avro_forward *f = &parser->forwards[i];
        int rc = look_up(&f->scope, f->name, f->type);
        if (rc == 0)
            return krc_fail(f->scope.error, KRC_E_CORRUPT, "unknown type \"%s\" at line %u",
                            f->name, (unsigned)f->scope.line);
        KRC_TRY(rc);
    }
    return KRC_OK;
}

/* ---- Types --------------------------------------------------------------------------------- */

/* The specification says to ignore a logical type that is unknown or not valid. */
static void set_logical(const struct krc_json *node, struct krc_avro_type *type)
{
    const char *name = text_of(node, "logicalType");
    for (size_t i = 0; name != NULL && i < sizeof logical_types / sizeof *logical_types; i++)
        if (logical_types[i].kind == type->kind && strcmp(logical_types[i].name, name) == 0 &&
            (logical_types[i].size == 0 || logical_types[i].size == type->count)) {
            type->logical = logical_types[i].logical;
            type->scale = logical_types[i].scale;
        }
    if (type->logical != KRC_AVRO_DECIMAL)
        return;
    const struct krc_json *scale = attribute_of(node, "scale");
    type->scale = scale == NULL ? 0 : (int)krc_json_natural(scale, INT32_MAX);
    type->precision = (int)krc_json_natural(attribute_of(node, "precision"), INT32_MAX);
    if (type->scale < 0 || type->scale > type->precision)
        type->logical = KRC_AVRO_PLAIN;
}

static bool has_shape(const struct krc_avro_member *field, const char *name,
                      enum krc_avro_kind kind)
{
    return strcmp(field->name, name) == 0 && field->type != NULL && field->type->kind == kind;
}

/* The scale of a Decimal is a text, and may be negative. */
static bool read_connect_scale(const struct krc_json *node, struct krc_avro_type *type)
{
    const char *text = text_of(attribute_of(node, "connect.parameters"), "scale");
    char *end = NULL;
    long scale = text != NULL ? strtol(text, &end, 10) : 0;
    type->scale = (int32_t)scale;
    return end != text && *end == '\0' && scale > -INT16_MAX && scale < INT16_MAX;
}

static void set_connect_type(const struct krc_json *node, struct krc_avro_type *type)
{
    const char *name = text_of(node, "connect.name");
    for (size_t i = 0; i < sizeof connect_types / sizeof *connect_types; i++)
        if (connect_types[i].kind == type->kind &&
            strcmp(connect_types[i].name, name != NULL ? name : type->name) == 0) {
            type->logical = connect_types[i].logical;
            type->scale = connect_types[i].scale;
        }
    if ((type->logical == KRC_AVRO_DECIMAL && !read_connect_scale(node, type)) ||
        (type->logical == KRC_AVRO_VARIABLE_DECIMAL &&
         !(type->count == 2 && has_shape(&type->members[0], "scale", KRC_AVRO_INT) &&
           has_shape(&type->members[1], "value", KRC_AVRO_BYTES))))
        type->logical = KRC_AVRO_PLAIN;
}

/* Not inline, to keep the array out of the recursion. */
__attribute__((noinline)) static int set_unit(const struct scope *s, const struct krc_json *node,
                                              struct krc_avro_type *type)
{
    const char *name = text_of(node, "connect.name");
    struct krc_avro_type decimal;
    char unit[32];
    type->is_of_connect = name != NULL;
    if (type->kind == KRC_AVRO_STRING && (name != NULL || type->logical == KRC_AVRO_UUID))
        type->string_kind =
            type->logical == KRC_AVRO_UUID ? KRC_STRING_UUID : krc_connect_string_kind(name);
    if (type->kind == KRC_AVRO_RECORD && type->logical == KRC_AVRO_PLAIN) {
        decimal = *type;
        set_connect_type(node, &decimal);
        type->means_decimal = decimal.logical == KRC_AVRO_VARIABLE_DECIMAL;
    }
    if (name == NULL || type->logical != KRC_AVRO_PLAIN)
        return KRC_OK;
    if (type->kind == KRC_AVRO_INT || type->kind == KRC_AVRO_LONG)
        type->unit = krc_connect_unit(name);
    if ((type->kind != KRC_AVRO_BYTES && type->kind != KRC_AVRO_FIXED) ||
        krc_connect_logical_type(name, &decimal.scale) != KRC_AVRO_DECIMAL ||
        !read_connect_scale(node, &decimal))
        return KRC_OK;
    snprintf(unit, sizeof unit, "scale_%s%d", decimal.scale < 0 ? "minus_" : "",
             abs(decimal.scale));
    return krc_arena_keep(s->parser->arena, &type->unit, unit, s->error);
}

static int parse_type(struct scope s, const struct krc_json *node,
                      const struct krc_avro_type **out);

static int parse_member(struct scope at, const struct krc_json *node,
                        const struct krc_avro_type *of, struct krc_avro_member *member)
{
    const struct scope *s = &at;
    at.line = node->line;
    if (of->kind == KRC_AVRO_UNION)
        return parse_type(*s, node, &member->type);
    bool is_field = of->kind == KRC_AVRO_RECORD;
    const char *name = is_field ? text_of(node, "name") : krc_json_text(node);
    if (name == NULL)
        return lacks(s, of, is_field ? "fields" : "symbols");
    KRC_TRY(krc_arena_keep(s->parser->arena, &member->name, name, s->error));
    KRC_TRY(keep_aliases(s, node, &member->aliases));
    member->name_len = (uint32_t)strlen(name);
    return is_field ? parse_type(*s, attribute_of(node, "type"), &member->type) : KRC_OK;
}

/* `attribute`: where the array is; NULL: it is the node. */
static int parse_members(const struct scope *s, const struct krc_json *node, const char *attribute,
                         struct krc_avro_type *type)
{
    const struct krc_json *array = attribute == NULL ? node : attribute_of(node, attribute);
    if (attribute != NULL && !krc_json_is(array, KRC_JSON_ARRAY))
        return lacks(s, type, attribute);
    type->count = (int32_t)array->count;
    size_t size = (size_t)type->count * sizeof *type->members;
    if (size > 0 && (type->members = krc_arena_take(s->parser->arena, size)) == NULL)
        return krc_fail_nomem(s->error, size);
    struct krc_avro_member *member = type->members;
    int32_t index = 0;
    for (const struct krc_json *item = array->first; item != NULL; item = item->next, member++) {
        KRC_TRY(parse_member(*s, item, type, member));
        member->index = index;
        index += attribute != NULL || member->type == NULL || member->type->kind != KRC_AVRO_NULL;
    }
    return KRC_OK;
}

static int parse_attributes(struct scope *s, const struct krc_json *node,
                            struct krc_avro_type *type)
{
    switch (type->kind) {
    case KRC_AVRO_ARRAY:
        return parse_type(*s, attribute_of(node, "items"), &type->items);
    case KRC_AVRO_MAP:
        return parse_type(*s, attribute_of(node, "values"), &type->items);
    case KRC_AVRO_RECORD:
    case KRC_AVRO_ENUM:
        KRC_TRY(define(s, node, type));
        return parse_members(s, node, type->kind == KRC_AVRO_ENUM ? "symbols" : "fields", type);
    case KRC_AVRO_FIXED:
        KRC_TRY(define(s, node, type));
        type->count = (int)krc_json_natural(attribute_of(node, "size"), INT32_MAX);
        return type->count < 0 ? lacks(s, type, "size") : KRC_OK;
    case KRC_AVRO_UNION:
        return parse_members(s, node, NULL, type);
    default:
        return KRC_OK;
    }
}

/* -1: the name of a defined type.  Only primitive types have reserved names. */
static int kind_of(const char *name, bool is_object)
{
    for (int kind = 0; kind <= (is_object ? KRC_AVRO_FIXED : KRC_AVRO_STRING); kind++)
        if (strcmp(name, kinds[kind]) == 0)
            return kind;
    return is_object && strcmp(name, "error") == 0 ? KRC_AVRO_RECORD : -1;
}

static int parse_type(struct scope s, const struct krc_json *node, const struct krc_avro_type **out)
{
    const char *text = krc_json_text(node), *name = text != NULL ? text : text_of(node, "type");
    s.line = node != NULL ? node->line : s.line;
    if (name == NULL && !krc_json_is(node, KRC_JSON_ARRAY))
        return krc_fail(s.error, KRC_E_CORRUPT, "a type is missing at line %u", (unsigned)s.line);
    int kind = name == NULL ? KRC_AVRO_UNION : kind_of(name, text == NULL);
    if (kind < 0)
        return refer(&s, name, out);
    struct krc_avro_type *type = krc_arena_take(s.parser->arena, sizeof *type);
    if (type == NULL)
        return krc_fail_nomem(s.error, sizeof *type);
    type->kind = (enum krc_avro_kind)kind;
    type->name = kinds[kind];
    KRC_TRY(parse_attributes(&s, node, type));
    set_logical(node, type);
    if (type->logical == KRC_AVRO_PLAIN && s.parser->has_connect_types)
        set_connect_type(node, type);
    *out = type;
    return set_unit(&s, node, type);
}

int krc_avro_parse(struct krc_avro_parser *parser, const char *text,
                   const struct krc_avro_type **type, krc_error *error)
{
    struct krc_json *root = NULL;
    int rc = krc_json_parse(&root, krc_bytes_of(text), error);
    if (rc >= 0)
        rc = parse_type((struct scope){parser, krc_bytes_of(""), error, 1}, root, type);
    if (rc >= 0)
        rc = resolve_forwards(parser);
    free(parser->forwards);
    parser->forwards = NULL;
    parser->forward_count = 0;
    krc_json_free(root);
    return rc;
}

void krc_avro_parser_free(struct krc_avro_parser *parser)
{
    krc_partition_map_free(&parser->names);
    free(parser->named);
}
