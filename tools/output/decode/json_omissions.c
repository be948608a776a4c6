/*
 * Finds the fields that a JSON Schema declares, but that get no column.
 *
 * Walks the schema and its shape side by side.  A schema that recurs has its columns further out.
 */
#include "output/decode/json_omissions.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "base/printable.h"
#include "base/strbuf.h"

enum { AUDIT_DEPTH_MAX = 64, VALUES_MAX = 5 * KRC_TYPES_MAX, PATH_BYTES = 200 };

struct audit {
    struct krc_schema_reading *reading;
    struct krc_strbuf text;
    size_t line;   /* where the last one begins */
    size_t values; /* that were looked at */
    char path[PATH_BYTES];
};

static void audit_value(struct audit *a, const struct krc_json_parts *parts,
                        const struct krc_json_shape *shape);

static void omit(struct audit *a, const char *remark, const char *more)
{
    char entry[KRC_OMISSIONS_LINE_MAX - sizeof ", "];
    snprintf(entry, sizeof entry, "%s%s%s%s", a->path[0] != '\0' ? a->path + 1 : "the record",
             remark, more, remark[0] != '\0' ? ")" : "");
    krc_make_printable(entry, sizeof entry);
    size_t len = a->text.buffer.len - a->line;
    if (len + strlen(entry) + sizeof ", " > KRC_OMISSIONS_LINE_MAX) {
        krc_build(&a->text, "\n");
        a->line = a->text.buffer.len;
    }
    krc_build(&a->text, "%s%s", a->text.buffer.len > a->line ? ", " : "", entry);
}

/* Returns the length before.  A path that is too long keeps its last name. */
static size_t enter(struct audit *a, const char *name)
{
    size_t len = strlen(a->path), size = strnlen(name, PATH_BYTES / 2) + sizeof ".";
    if (len + size <= sizeof a->path)
        snprintf(a->path + len, size, ".%s", name);
    else
        snprintf(a->path + sizeof a->path - size, size, ".%s", name);
    return len;
}

static struct krc_json_parts parts_below(const struct krc_json_parts *outer)
{
    return (struct krc_json_parts){outer, .depth = outer->depth + 1};
}

static void audit_member(struct audit *a, const struct krc_json_parts *outer, const char *keyword,
                         const char *name, const struct krc_json_shape *shape)
{
    struct krc_json_parts parts = parts_below(outer);
    krc_parts_gather_member(a->reading, &parts, keyword, name);
    audit_value(a, &parts, shape);
    free(parts.list);
}

static void audit_properties(struct audit *a, const struct krc_json_parts *parts,
                             const struct krc_json_shape *shape)
{
    struct krc_json_properties all = krc_parts_properties(a->reading, parts, parts->count);
    for (size_t i = 0; i < all.count && a->values < VALUES_MAX; i++) {
        const struct krc_json_shape *field =
            shape->kind == KRC_TYPE_RECORD ? krc_json_shape_field(shape, krc_bytes_of(all.names[i]))
                                           : NULL;
        size_t len = enter(a, all.names[i]);
        if (field == NULL)
            omit(a, "", "");
        audit_member(a, parts, "properties", all.names[i],
                     field == NULL         ? &krc_any_json
                     : field->twin != NULL ? field->twin
                                           : field);
        a->path[len] = '\0';
    }
    free(all.names);
}

/* Returns whether it says anything. */
static bool audit_unshaped(struct audit *a, const struct krc_json_parts *outer,
                           struct krc_subschema declared)
{
    struct krc_json_parts parts = parts_below(outer);
    if (!krc_json_is(declared.node, KRC_JSON_OBJECT) || declared.node->count == 0)
        return false;
    krc_parts_gather(a->reading, &parts, declared);
    audit_value(a, &parts, &krc_any_json);
    free(parts.list);
    return true;
}

/* The subschemas of a keyword that never gives columns.  Returns whether any says anything. */
static bool audit_keyword(struct audit *a, const struct krc_json_parts *parts, const char *keyword)
{
    bool has_any = false;
    for (const struct krc_subschema *p = parts->list; p < parts->list + parts->count; p++) {
        const struct krc_json *node = krc_json_member(p->node, keyword);
        bool is_group = krc_json_is(node, KRC_JSON_ARRAY) ||
                        (node != NULL && strcmp(keyword, "patternProperties") == 0);
        for (node = is_group ? node->first : node; node != NULL;
             node = is_group ? node->next : NULL)
            has_any |= audit_unshaped(a, parts, (struct krc_subschema){node, p->document});
    }
    return has_any;
}

/* "additionalProperties": true or {} declares members of any type.  Its absence declares nothing. */
static bool declares_any_member(const struct krc_json_parts *parts, const char *keyword)
{
    for (const struct krc_subschema *p = parts->list; p < parts->list + parts->count; p++) {
        const struct krc_json *node = krc_json_member(p->node, keyword);
        if (krc_json_is(node, KRC_JSON_TRUE) || krc_json_is(node, KRC_JSON_OBJECT))
            return true;
    }
    return false;
}

static void audit_other_members(struct audit *a, const struct krc_json_parts *parts,
                                const struct krc_json_shape *shape)
{
    size_t len = enter(a, "*");
    bool has_any = audit_keyword(a, parts, "patternProperties");
    has_any |= audit_keyword(a, parts, "unevaluatedProperties");
    if (shape->additional != NULL)
        shape = shape->additional;
    if (shape->kind == KRC_TYPE_MAP)
        audit_member(a, parts, "additionalProperties", NULL, shape->members);
    else
        has_any |= audit_keyword(a, parts, "additionalProperties");
    has_any |= declares_any_member(parts, "additionalProperties") ||
               declares_any_member(parts, "unevaluatedProperties");
    if (has_any && shape->kind == KRC_TYPE_RECORD)
        omit(a, "", "");
    a->path[len] = '\0';
}

static void audit_items(struct audit *a, const struct krc_json_parts *parts,
                        const struct krc_json_shape *shape)
{
    static const char *const keywords[] = {"prefixItems", "additionalItems", "unevaluatedItems",
                                           "contains"};
    if (shape->kind == KRC_TYPE_LIST) {
        audit_member(a, parts, "items", NULL, shape->members);
        return;
    }
    (void)audit_keyword(a, parts, "items");
    for (size_t i = 0; i < sizeof keywords / sizeof *keywords; i++)
        (void)audit_keyword(a, parts, keywords[i]);
}

static void audit_value(struct audit *a, const struct krc_json_parts *parts,
                        const struct krc_json_shape *shape)
{
    if (a->values >= VALUES_MAX || krc_parts_recur(parts))
        return;
    if (++a->values == VALUES_MAX || parts->depth == AUDIT_DEPTH_MAX || parts->is_cut)
        omit(a, " (and more: the schema is too large", "");
    if (parts->lost != NULL)
        omit(a, " (what it has from the unknown $ref ", parts->lost);
    if (parts->depth == AUDIT_DEPTH_MAX)
        return;
    audit_properties(a, parts, shape);
    audit_other_members(a, parts, shape);
    audit_items(a, parts, shape);
}

static int keep_omissions(struct audit *a, struct krc_json_shape *shape, struct krc_arena *arena)
{
    krc_build(&a->text, "\n");
    size_t size = sizeof *shape->omissions + a->text.buffer.len + 1;
    if (a->text.has_failed || (shape->omissions = krc_arena_take(arena, size)) == NULL)
        return krc_fail_nomem(a->reading->error, size);
    memcpy(shape->omissions->text, krc_built(&a->text), a->text.buffer.len);
    return KRC_OK;
}

void krc_find_omissions(struct krc_schema_reading *r, struct krc_subschema root,
                        struct krc_json_shape *shape, struct krc_arena *arena)
{
    struct audit a = {.reading = r};
    struct krc_json_parts parts = {0};
    r->steps = 0;
    krc_parts_gather(r, &parts, root);
    audit_value(&a, &parts, shape);
    if (r->rc >= 0 && (a.text.buffer.len > 0 || a.text.has_failed))
        r->rc = keep_omissions(&a, shape, arena);
    free(parts.list);
    krc_strbuf_free(&a.text);
}
