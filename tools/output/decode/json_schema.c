/*
 * Derives the types of columns from a JSON Schema.
 *
 * The sure parts of a value (json_parts.h) decide its type.  The others add fields, and where the sure
 * ones leave only JSON text, they add a twin.  So a choice or a condition never changes a column's type.
 */
#include "output/decode/json_schema.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "base/crc.h"
#include "base/strbuf.h"
#include "output/decode/json_omissions.h"
#include "output/decode/json_tokens.h"

struct shaping {
    struct krc_shape_builder builder;
    struct krc_schema_reading *reading;
    enum krc_json_detail detail;
};

enum type_source {
    BY_SURE_PARTS,
    BY_ALL_PARTS,  /* for a field that the sure parts lack */
    BY_ANY_CHOICE, /* for a twin: of several types, the one that has fields */
};

static void shape_parts(struct shaping *s, const struct krc_json_parts *parts,
                        enum type_source source, struct krc_json_shape *shape);

static size_t deciding(const struct krc_json_parts *parts, enum type_source source)
{
    return source == BY_SURE_PARTS ? parts->sure : parts->count;
}

static struct krc_json_parts member_parts(const struct shaping *s,
                                          const struct krc_json_parts *outer, const char *keyword,
                                          const char *name)
{
    struct krc_json_parts parts = {outer, outer->depth + 1,
                                   .only_sure = s->detail == KRC_JSON_SURE_PARTS};
    krc_parts_gather_member(s->reading, &parts, keyword, name);
    return parts;
}

/* ---- Nesting --------------------------------------------------------------------------------- */

static void shape_items(struct shaping *s, const struct krc_json_parts *outer,
                        enum type_source source, enum krc_type_kind kind,
                        struct krc_json_shape *shape)
{
    const char *keyword = kind == KRC_TYPE_LIST ? "items" : "additionalProperties";
    if (!krc_json_is(krc_parts_keyword(outer, deciding(outer, source), keyword), KRC_JSON_OBJECT) ||
        krc_shape_nest(&s->builder, shape, kind, 1, outer->depth) == NULL)
        return;
    struct krc_json_parts parts = member_parts(s, outer, keyword, NULL);
    shape_parts(s, &parts, source, shape->members);
    free(parts.list);
}

static const struct krc_json_shape *innermost(const struct krc_json_shape *shape)
{
    while (shape->kind == KRC_TYPE_LIST || shape->kind == KRC_TYPE_MAP)
        shape = shape->members;
    return shape;
}

/* It is named like a variant (output/schema/holding.h). */
static void name_twin(struct shaping *s, const struct krc_json_shape *field,
                      struct krc_json_shape *twin)
{
    struct krc_strbuf name = {0};
    const struct krc_json_shape *at = twin;
    krc_build(&name, "%s__", (const char *)field->name.data);
    for (; at != innermost(twin); at = at->members)
        krc_build(&name, "%s", at->kind == KRC_TYPE_LIST ? "list_" : "map_");
    krc_build(&name, "%s", at->kind == KRC_TYPE_RECORD ? "struct" : "decimal_38_0");
    s->builder.has_failed |= name.has_failed;
    krc_shape_set_name(&s->builder, twin, krc_built(&name));
    krc_strbuf_free(&name);
}

static void add_twin(struct shaping *s, const struct krc_json_parts *parts,
                     struct krc_json_shape *record, struct krc_json_shape *field)
{
    enum krc_type_kind kind = innermost(field)->kind;
    struct krc_json_shape twin = krc_any_json;
    size_t count = s->builder.count;
    if (s->detail == KRC_JSON_SURE_PARTS || (kind != KRC_TYPE_JSON && kind != KRC_TYPE_INT64))
        return;
    shape_parts(s, parts, BY_ANY_CHOICE, &twin);
    if (innermost(&twin)->kind != (kind == KRC_TYPE_JSON ? KRC_TYPE_RECORD : KRC_TYPE_DECIMAL)) {
        s->builder.count = count;
    } else if ((field->twin = krc_shapes_new(&s->builder, 1)) != NULL) {
        name_twin(s, field, &twin);
        twin.position = (uint32_t)(record->count + record->twins++);
        twin.is_lenient = kind == KRC_TYPE_JSON;
        field->is_lenient = !twin.is_lenient;
        *field->twin = twin;
    }
}

static void shape_fields(struct shaping *s, const struct krc_json_parts *outer,
                         enum type_source source, const struct krc_json_properties *all,
                         struct krc_json_shape *record)
{
    for (size_t i = 0; i < record->count; i++) {
        struct krc_json_shape *field = &record->members[i];
        struct krc_json_parts parts = member_parts(s, outer, "properties", all->names[i]);
        krc_shape_set_name(&s->builder, field, all->names[i]);
        shape_parts(s, &parts,
                    source == BY_SURE_PARTS && i < all->sure ? BY_SURE_PARTS : BY_ALL_PARTS, field);
        add_twin(s, &parts, record, field);
        free(parts.list);
    }
    krc_shape_sort_fields(&s->builder, record);
}

/* krc does not evaluate "patternProperties", so beside them it cannot tell which members are additional. */
static void add_additional(struct shaping *s, const struct krc_json_parts *parts,
                           struct krc_json_shape *record)
{
    static const char name[] = "additionalProperties";
    const struct krc_json *declared = krc_parts_keyword(parts, parts->count, name);
    struct krc_json_parts in_map = *parts;
    if (s->detail < KRC_JSON_ADDITIONAL || s->builder.has_failed ||
        ++in_map.depth >= KRC_TYPE_DEPTH_MAX || !krc_json_is(declared, KRC_JSON_OBJECT) ||
        declared->count == 0 ||
        krc_parts_keyword(parts, parts->count, "patternProperties") != NULL ||
        krc_json_shape_field(record, krc_bytes_of(name)) != NULL ||
        (record->additional = krc_shapes_new(&s->builder, 1)) == NULL)
        return;
    krc_shape_set_name(&s->builder, record->additional, name);
    shape_items(s, &in_map, BY_ALL_PARTS, KRC_TYPE_MAP, record->additional);
}

static void shape_object(struct shaping *s, const struct krc_json_parts *parts,
                         enum type_source source, struct krc_json_shape *shape)
{
    struct krc_json_properties all = krc_parts_properties(s->reading, parts, parts->count);
    size_t count = source == BY_SURE_PARTS && all.sure == 0 ? 0 : all.count;
    if (count == 0 &&
        krc_parts_keyword(parts, deciding(parts, source), "patternProperties") == NULL) {
        shape_items(s, parts, source, KRC_TYPE_MAP, shape);
        shape->is_open_object = shape->kind == KRC_TYPE_JSON;
    } else if (krc_shape_nest(&s->builder, shape, KRC_TYPE_RECORD, count, parts->depth) != NULL) {
        shape_fields(s, parts, source, &all, shape);
        add_additional(s, parts, shape);
    }
    free(all.names);
}

/* ---- Types ----------------------------------------------------------------------------------- */

static const char *type_of_choices(const struct krc_json_parts *parts, enum type_source source)
{
    static const char *const names[KRC_MAY_BE_ANYTHING + 1] = {
        [KRC_MAY_BE_BOOLEAN] = "boolean",
        [KRC_MAY_BE_INTEGER] = "integer",
        [KRC_MAY_BE_INTEGER | KRC_MAY_BE_FRACTION] = "number",
        [KRC_MAY_BE_ARRAY] = "array",
        [KRC_MAY_BE_OBJECT] = "object"};
    if (parts->types == KRC_MAY_BE_STRING) /* as JSON text, it would have quotes */
        return "string";
    if (source != BY_ANY_CHOICE || names[parts->types] != NULL)
        return source != BY_SURE_PARTS ? names[parts->types] : NULL;
    if ((parts->types & KRC_MAY_BE_OBJECT) != 0 &&
        (krc_parts_keyword(parts, parts->count, "properties") != NULL ||
         krc_parts_keyword(parts, parts->count, "items") == NULL))
        return "object";
    return (parts->types & KRC_MAY_BE_ARRAY) != 0 ? "array" : NULL;
}

/* JavaScript rounds the limits of 64 bits up, so this has a margin. */
static bool is_beyond_int64(const struct krc_json *limit)
{
    double real = 0;
    if (!krc_json_is(limit, KRC_JSON_NUMBER))
        return false;
    struct krc_cursor in = krc_cursor(limit->text, strlen(limit->text));
    struct krc_json_number number = krc_json_take_number(&in);
    return !in.failed &&
           (!krc_json_to_real(&number, false, &real) || real > 9.3e18 || real < -9.3e18);
}

static bool is_wide_integer(const struct krc_json_parts *parts)
{
    static const char *const limits[] = {"maximum", "exclusiveMaximum", "minimum",
                                         "exclusiveMinimum"};
    for (const struct krc_subschema *p = parts->list; p < parts->list + parts->count; p++) {
        const char *format = krc_json_text_of(p->node, "format");
        if (format != NULL && (strcmp(format, "uint64") == 0 || strstr(format, "int128") != NULL))
            return true;
        for (size_t i = 0; i < sizeof limits / sizeof *limits; i++)
            if (is_beyond_int64(krc_json_member(p->node, limits[i])))
                return true;
    }
    return false;
}

/* Confluent's converter puts Connect's types into "connect.type" and "title". */
static void shape_scalar(const struct krc_json_parts *parts, const char *type,
                         enum type_source source, struct krc_json_shape *shape)
{
    const unsigned decimal = KRC_MAY_BE_INTEGER | KRC_MAY_BE_FRACTION | KRC_MAY_BE_STRING;
    const char *primitive = krc_json_text(krc_parts_keyword(parts, parts->sure, "connect.type"));
    if (primitive == NULL)
        primitive = strcmp(type, "integer") == 0  ? "int64"
                    : strcmp(type, "number") == 0 ? "double"
                                                  : type;
    krc_shape_set_connect_type(shape, primitive,
                               krc_json_text(krc_parts_keyword(parts, parts->sure, "title")),
                               krc_parts_keyword(parts, parts->sure, "connect.parameters"));
    if (shape->kind == KRC_TYPE_JSON && parts->types == decimal) {
        shape->kind = KRC_TYPE_STRING;
        shape->takes_numbers = true;
    } else if (shape->kind == KRC_TYPE_INT64 && source != BY_SURE_PARTS && is_wide_integer(parts)) {
        shape->kind = KRC_TYPE_DECIMAL;
        shape->precision = KRC_DECIMAL_DIGITS;
        shape->is_wide_integer = true;
    }
}

/* Its column stays a string, but conditions compare it by what it means. */
static void shape_string(struct shaping *s, const struct krc_json_parts *parts,
                         struct krc_json_shape *shape)
{
    const char *format = krc_json_text(krc_parts_keyword(parts, parts->sure, "format"));
    const struct krc_json *symbols = krc_parts_keyword(parts, parts->sure, "enum");
    if (format != NULL && (strcmp(format, "date-time") == 0 || strcmp(format, "date") == 0))
        shape->string_kind = KRC_STRING_TIME;
    else if (format != NULL && strcmp(format, "uuid") == 0)
        shape->string_kind = KRC_STRING_UUID;
    if (krc_json_is(symbols, KRC_JSON_ARRAY))
        krc_shape_set_symbols(&s->builder, shape, symbols);
}

static void shape_parts(struct shaping *s, const struct krc_json_parts *parts,
                        enum type_source source, struct krc_json_shape *shape)
{
    const char *type = krc_parts_sure_type(parts);
    if (type == NULL && (type = type_of_choices(parts, source)) == NULL)
        type = "";
    shape_scalar(parts, type, source, shape);
    if (shape->kind == KRC_TYPE_STRING && !shape->takes_numbers)
        shape_string(s, parts, shape);
    if (shape->kind != KRC_TYPE_JSON ||
        (source == BY_SURE_PARTS ? krc_parts_extend_outer(parts) : krc_parts_recur(parts)))
        return;
    if (strcmp(type, "object") == 0)
        shape_object(s, parts, source, shape);
    else if (strcmp(type, "array") == 0 &&
             krc_parts_keyword(parts, deciding(parts, source), "prefixItems") == NULL)
        shape_items(s, parts, source, KRC_TYPE_LIST, shape);
}

/* ---- Documents ------------------------------------------------------------------------------- */

/* NULL: the reading has failed. */
static struct krc_json_shape *shape_root(struct shaping *s, struct krc_subschema root,
                                         enum type_source source)
{
    struct krc_json_parts parts = {.only_sure = s->detail == KRC_JSON_SURE_PARTS};
    struct krc_json_shape *shape = krc_shapes_new(&s->builder, 1);
    s->reading->steps = 0;
    krc_parts_gather(s->reading, &parts, root);
    if (shape != NULL)
        shape_parts(s, &parts, source, shape);
    free(parts.list);
    if (s->builder.has_failed)
        s->reading->rc = krc_fail_nomem(s->reading->error, sizeof *shape);
    return s->reading->rc >= 0 ? shape : NULL;
}

/* If there are too many fields for this level of detail, the result has a lower level. */
static struct krc_json_shape *shape_document(struct krc_schema_reading *r,
                                             struct krc_subschema root, struct krc_arena *arena,
                                             enum krc_json_detail detail, enum type_source source)
{
    struct shaping s = {{.arena = arena}, r, detail};
    struct krc_json_shape *shape =
        shape_root(&s, root, detail == KRC_JSON_SURE_PARTS ? BY_SURE_PARTS : source);
    if (shape != NULL && s.builder.is_full && detail > KRC_JSON_SURE_PARTS)
        return shape_document(r, root, arena, detail - 1, source);
    if (shape != NULL)
        krc_find_omissions(r, root, shape, arena);
    return shape;
}

int krc_json_schema_shape(struct krc_json_documents *all, struct krc_arena *arena,
                          const struct krc_json_shape **shape, krc_error *error)
{
    struct krc_schema_reading r = {all, .error = error};
    *shape =
        shape_document(&r, krc_json_document_root(all), arena, KRC_JSON_ADDITIONAL, BY_SURE_PARTS);
    return r.rc;
}

static int shape_file(struct krc_schema_reading *r, struct krc_arena *arena,
                      struct krc_json_schema_file *file)
{
    struct krc_subschema root = krc_json_document_root(r->documents);
    const struct krc_json_shape *shape = NULL;
    enum type_source source = BY_SURE_PARTS;
    for (enum krc_json_detail detail = KRC_JSON_SURE_PARTS; detail < KRC_JSON_DETAILS; detail++) {
        if ((shape = file->shapes[detail] = shape_document(r, root, arena, detail, source)) == NULL)
            return r->rc;
        if (shape->kind == KRC_TYPE_JSON)
            source = BY_ANY_CHOICE;
    }
    if (r->rc < 0 || shape->kind != KRC_TYPE_JSON)
        return r->rc;
    if (shape->omissions != NULL)
        return krc_fail(r->error, KRC_E_CORRUPT,
                        "none of its fields can get a column, because they are more than %d, or "
                        "krc cannot find them: %.*s; to keep values as text, decode them as json",
                        KRC_TYPES_MAX, (int)strcspn(shape->omissions->text, "\n"),
                        shape->omissions->text);
    return krc_fail(r->error, KRC_E_CORRUPT,
                    "it has no \"properties\", and no single \"type\"; to keep values as text, "
                    "decode them as json");
}

int krc_json_schema_read(const char *path, const char *text, struct krc_arena *arena,
                         struct krc_json_schema_file *file, krc_error *error)
{
    struct krc_schema_reading r = {.files = 1, .error = error};
    int rc = krc_json_documents_add(&r.documents, path, text, error);
    if (rc >= 0)
        rc = shape_file(&r, arena, file);
    krc_json_documents_free(r.documents);
    return rc;
}

uint32_t krc_json_shape_checksum(uint32_t before, const struct krc_json_shape *shape)
{
    char text[100];
    int len = snprintf(text, sizeof text, " %d %d %d %d %zu ", (int)shape->kind, (int)shape->scale,
                       (int)shape->precision, shape->has_own_scale, shape->count);
    uint32_t crc = krc_crc32c(before, text, (size_t)len);
    if (shape->name.len > 0)
        crc = krc_crc32c(crc, shape->name.data, shape->name.len);
    for (size_t i = 0; i < shape->count; i++)
        crc = krc_json_shape_checksum(crc, &shape->members[i]);
    if (shape->additional != NULL)
        crc = krc_json_shape_checksum(crc, shape->additional);
    return shape->twin != NULL ? krc_json_shape_checksum(crc, shape->twin) : crc;
}
