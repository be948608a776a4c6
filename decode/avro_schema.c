/*
 * Parses Avro schemas (specification 1.12).  The depth of the JSON limits the recursion.
 */
#include "decode/avro_schema.h"

#include <stdio.h>

#include "base/bytes.h"
#include "base/vec.h"
#include "decode/document.h"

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
    {"uuid", KRC_AVRO_FIXED, KRC_AVRO_UUID, 0, 16},
    {"duration", KRC_AVRO_FIXED, KRC_AVRO_DURATION, 0, 12},
};

struct scope {
    struct krc_avro_parser *parser;
    struct krc_bytes space; /* the namespace */
    krc_error *error;
};

static int lacks(const struct scope *s, const struct krc_avro_type *type, const char *attribute)
{
    return krc_fail(s->error, KRC_E_CORRUPT, "\"%s\" is missing or not valid in %s", attribute,
                    type->name);
}

/* ---- Names --------------------------------------------------------------------------------- */

static int keep_name(const struct scope *s, const char *name, const char **kept)
{
    *kept = krc_arena_text(s->parser->arena, krc_bytes_of(name));
    return *kept != NULL ? KRC_OK : krc_fail_nomem(s->error, strlen(name));
}

static int qualify(const struct scope *s, const char *name, char full[FULL_NAME_SIZE])
{
    int len = strchr(name, '.') != NULL ? 0 : (int)s->space.len;
    if (snprintf(full, FULL_NAME_SIZE, "%.*s%s%s", len, (const char *)s->space.data,
                 len > 0 ? "." : "", name + (*name == '.')) >= FULL_NAME_SIZE)
        return krc_fail(s->error, KRC_E_CORRUPT, "the name of a type is too long");
    return KRC_OK;
}

/* Also enters the type's namespace.  Not inline, to keep the array out of the recursion. */
__attribute__((noinline)) static int define(struct scope *s, const krc_doc *node,
                                            struct krc_avro_type *type)
{
    struct krc_avro_parser *parser = s->parser;
    const char *name = krc_doc_text_of(node, "name"), *space = krc_doc_text_of(node, "namespace");
    char full[FULL_NAME_SIZE];
    if (name == NULL)
        return lacks(s, type, "name");
    if (space != NULL)
        s->space = krc_bytes_of(space);
    KRC_TRY(qualify(s, name, full));
    KRC_TRY(keep_name(s, full, &type->name));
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

/* Like Avro's Java library, this also finds a name without a namespace. */
__attribute__((noinline)) static int look_up(const struct scope *s, const char *name,
                                             const struct krc_avro_type **type)
{
    char full[FULL_NAME_SIZE];
    KRC_TRY(qualify(s, name, full));
    const size_t *at = krc_partition_map_find(&s->parser->names, full, 0);
    if (at == NULL)
        at = krc_partition_map_find(&s->parser->names, name, 0);
    if (at == NULL)
        return krc_fail(s->error, KRC_E_CORRUPT, "unknown type \"%s\"", name);
    *type = s->parser->named[*at];
    return KRC_OK;
}

/* ---- Types --------------------------------------------------------------------------------- */

/* The specification says to ignore a logical type that is unknown or not valid. */
static void set_logical(const krc_doc *node, struct krc_avro_type *type)
{
    const char *name = krc_doc_text_of(node, "logicalType");
    for (size_t i = 0; name != NULL && i < sizeof logical_types / sizeof *logical_types; i++)
        if (logical_types[i].kind == type->kind && strcmp(logical_types[i].name, name) == 0 &&
            (logical_types[i].size == 0 || logical_types[i].size == type->count)) {
            type->logical = logical_types[i].logical;
            type->scale = logical_types[i].scale;
        }
    if (type->logical != KRC_AVRO_DECIMAL)
        return;
    const krc_doc *scale = krc_doc_member(node, "scale");
    type->scale = scale == NULL ? 0 : krc_doc_natural(scale);
    if (type->scale < 0 || type->scale > krc_doc_natural(krc_doc_member(node, "precision")))
        type->logical = KRC_AVRO_PLAIN;
}

static int parse_type(struct scope s, const krc_doc *node, const struct krc_avro_type **out);

static int parse_member(const struct scope *s, const krc_doc *node, const struct krc_avro_type *of,
                        struct krc_avro_member *member)
{
    if (of->kind == KRC_AVRO_UNION)
        return parse_type(*s, node, &member->type);
    bool is_field = of->kind == KRC_AVRO_RECORD;
    const char *name = is_field ? krc_doc_text_of(node, "name") : krc_doc_text(node);
    if (name == NULL)
        return lacks(s, of, is_field ? "fields" : "symbols");
    KRC_TRY(keep_name(s, name, &member->name));
    return is_field ? parse_type(*s, krc_doc_member(node, "type"), &member->type) : KRC_OK;
}

/* `attribute`: where the array is; NULL: it is the node. */
static int parse_members(const struct scope *s, const krc_doc *node, const char *attribute,
                         struct krc_avro_type *type)
{
    const krc_doc *array = attribute == NULL ? node : krc_doc_member(node, attribute);
    type->count = krc_doc_count(array);
    if (attribute != NULL && type->count < 0)
        return lacks(s, type, attribute);
    size_t size = (size_t)type->count * sizeof *type->members;
    if (size > 0 && (type->members = krc_arena_take(s->parser->arena, size)) == NULL)
        return krc_fail_nomem(s->error, size);
    for (int i = 0; i < type->count; i++)
        KRC_TRY(parse_member(s, krc_doc_item(array, i), type, &type->members[i]));
    return KRC_OK;
}

static int parse_attributes(struct scope *s, const krc_doc *node, struct krc_avro_type *type)
{
    switch (type->kind) {
    case KRC_AVRO_ARRAY:
        return parse_type(*s, krc_doc_member(node, "items"), &type->items);
    case KRC_AVRO_MAP:
        return parse_type(*s, krc_doc_member(node, "values"), &type->items);
    case KRC_AVRO_RECORD:
    case KRC_AVRO_ENUM:
        KRC_TRY(define(s, node, type));
        return parse_members(s, node, type->kind == KRC_AVRO_ENUM ? "symbols" : "fields", type);
    case KRC_AVRO_FIXED:
        KRC_TRY(define(s, node, type));
        type->count = krc_doc_natural(krc_doc_member(node, "size"));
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

static int parse_type(struct scope s, const krc_doc *node, const struct krc_avro_type **out)
{
    const char *text = krc_doc_text(node),
               *name = text != NULL ? text : krc_doc_text_of(node, "type");
    if (name == NULL && krc_doc_count(node) < 0)
        return krc_fail(s.error, KRC_E_CORRUPT, "a type is missing");
    int kind = name == NULL ? KRC_AVRO_UNION : kind_of(name, text == NULL);
    if (kind < 0)
        return look_up(&s, name, out);
    struct krc_avro_type *type = krc_arena_take(s.parser->arena, sizeof *type);
    if (type == NULL)
        return krc_fail_nomem(s.error, sizeof *type);
    type->kind = (enum krc_avro_kind)kind;
    type->name = kinds[kind];
    KRC_TRY(parse_attributes(&s, node, type));
    set_logical(node, type);
    *out = type;
    return KRC_OK;
}

int krc_avro_parse(struct krc_avro_parser *parser, const char *text,
                   const struct krc_avro_type **type, krc_error *error)
{
    krc_doc *root = NULL;
    int rc = krc_doc_parse(&root, text, error);
    if (rc >= 0)
        rc = parse_type((struct scope){parser, krc_bytes_of(""), error}, root, type);
    krc_doc_free(root);
    return rc;
}

void krc_avro_parser_free(struct krc_avro_parser *parser)
{
    krc_partition_map_free(&parser->names);
    free(parser->named);
}
