/*
 * Collects the subschemas of a JSON Schema that apply to one value.
 *
 * The keywords are those of drafts 4 to 2020-12.
 */
#include "output/decode/json_parts.h"

#include "base/partition_map.h"
#include "base/vec.h"

enum { SURE_PARTS_MAX = 32, PARTS_MAX = 1000, TYPE_DEPTH_MAX = 64, STEPS_MAX = 20 * 1000 * 1000 };

static bool is_word(const char *text, const char *word)
{
    return text != NULL && strcmp(text, word) == 0;
}

static struct krc_subschema below(struct krc_subschema at, const char *keyword)
{
    return (struct krc_subschema){krc_json_member(at.node, keyword), at.document};
}

/* ---- What a value can be --------------------------------------------------------------------- */

static unsigned types_named(const struct krc_json *type)
{
    static const struct {
        const char *name;
        unsigned types;
    } names[] = {{"null", 0},
                 {"boolean", KRC_MAY_BE_BOOLEAN},
                 {"integer", KRC_MAY_BE_INTEGER},
                 {"number", KRC_MAY_BE_INTEGER | KRC_MAY_BE_FRACTION},
                 {"string", KRC_MAY_BE_STRING},
                 {"array", KRC_MAY_BE_ARRAY},
                 {"object", KRC_MAY_BE_OBJECT}};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (is_word(krc_json_text(type), names[i].name))
            return names[i].types;
    return KRC_MAY_BE_ANYTHING;
}

static unsigned type_of_constant(const struct krc_json *value)
{
    static const unsigned types[] = {
        [KRC_JSON_FALSE] = KRC_MAY_BE_BOOLEAN,  [KRC_JSON_TRUE] = KRC_MAY_BE_BOOLEAN,
        [KRC_JSON_NUMBER] = KRC_MAY_BE_INTEGER, [KRC_JSON_STRING] = KRC_MAY_BE_STRING,
        [KRC_JSON_ARRAY] = KRC_MAY_BE_ARRAY,    [KRC_JSON_OBJECT] = KRC_MAY_BE_OBJECT};
    bool is_fraction =
        value->type == KRC_JSON_NUMBER && value->text[strspn(value->text, "-0123456789")] != '\0';
    return types[value->type] | (is_fraction ? KRC_MAY_BE_FRACTION : 0U);
}

static unsigned types_of_items(const struct krc_json *array,
                               unsigned (*of)(const struct krc_json *))
{
    unsigned types = 0;
    for (const struct krc_json *item = array->first; item != NULL; item = item->next)
        types |= of(item);
    return types;
}

/* People leave out the type of what has properties. */
static unsigned own_types(const struct krc_json *node)
{
    const struct krc_json *found;
    if ((found = krc_json_member(node, "type")) != NULL)
        return found->type == KRC_JSON_ARRAY ? types_of_items(found, types_named)
                                             : types_named(found);
    if (krc_json_is(found = krc_json_member(node, "enum"), KRC_JSON_ARRAY))
        return types_of_items(found, type_of_constant);
    if ((found = krc_json_member(node, "const")) != NULL)
        return type_of_constant(found);
    if (krc_json_member(node, "properties") != NULL)
        return KRC_MAY_BE_OBJECT;
    return krc_json_is(node, KRC_JSON_FALSE) ? 0 : KRC_MAY_BE_ANYTHING;
}

static unsigned types_of(struct krc_schema_reading *r, struct krc_subschema at, int depth)
{
    static const char *const choices[] = {"oneOf", "anyOf"};
    if (at.node == NULL || depth > TYPE_DEPTH_MAX || (r->steps += 16) > STEPS_MAX)
        return KRC_MAY_BE_ANYTHING;
    unsigned types = own_types(at.node) & types_of(r, krc_try_reference(r, at, true), depth + 1);
    const struct krc_json *item = krc_json_items(krc_json_member(at.node, "allOf"));
    for (; item != NULL; item = item->next)
        types &= types_of(r, (struct krc_subschema){item, at.document}, depth + 1);
    for (size_t i = 0; i < sizeof choices / sizeof *choices; i++) {
        item = krc_json_items(krc_json_member(at.node, choices[i]));
        unsigned any = item != NULL ? 0 : KRC_MAY_BE_ANYTHING;
        for (; item != NULL; item = item->next)
            any |= types_of(r, (struct krc_subschema){item, at.document}, depth + 1);
        types &= any;
    }
    return types;
}

/* ---- Gathering ------------------------------------------------------------------------------- */

static bool has_part(const struct krc_json_parts *parts, size_t count, const struct krc_json *node)
{
    for (size_t i = 0; i < count; i++)
        if (parts->list[i].node == node)
            return true;
    return false;
}

static bool add_part(struct krc_schema_reading *r, struct krc_json_parts *parts,
                     struct krc_subschema at)
{
    if (at.node == NULL || r->rc < 0 || has_part(parts, parts->count, at.node) ||
        (r->rc = KRC_GROW(parts->list, parts->count, r->error)) < 0)
        return false;
    parts->list[parts->count++] = at;
    return true;
}

/* Of an array of subschemas or of the names of types: the only item that is not null. */
static const struct krc_json *only_choice(const struct krc_json *array)
{
    const struct krc_json *only = NULL;
    for (const struct krc_json *item = krc_json_items(array); item != NULL; item = item->next) {
        if (is_word(krc_json_text(item), "null") || is_word(krc_json_text_of(item, "type"), "null"))
            continue;
        if (only != NULL)
            return NULL;
        only = item;
    }
    return only;
}

/* What a URL leads to is never sure, because it once gave no columns. */
static void add_sure(struct krc_schema_reading *r, struct krc_json_parts *parts,
                     struct krc_subschema at)
{
    static const char *const choices[] = {"oneOf", "anyOf"};
    if (parts->count == SURE_PARTS_MAX || !add_part(r, parts, at))
        return;
    parts->sure = parts->count;
    add_sure(r, parts,
             parts->only_sure ? krc_follow_reference(r, at) : krc_try_reference(r, at, false));
    const struct krc_json *item = krc_json_items(krc_json_member(at.node, "allOf"));
    for (; item != NULL; item = item->next)
        add_sure(r, parts, (struct krc_subschema){item, at.document});
    for (size_t i = 0; i < sizeof choices / sizeof *choices; i++)
        add_sure(r, parts,
                 (struct krc_subschema){only_choice(below(at, choices[i]).node), at.document});
}

static void add_possible(struct krc_schema_reading *r, struct krc_json_parts *parts,
                         struct krc_subschema at)
{
    if (!krc_json_is(at.node, KRC_JSON_OBJECT))
        return;
    parts->is_cut |= parts->count == PARTS_MAX || (r->steps += parts->count + 1) > STEPS_MAX;
    if (!parts->is_cut)
        (void)add_part(r, parts, at);
}

/* The list grows while this goes through it. */
static void add_all_possible(struct krc_schema_reading *r, struct krc_json_parts *parts)
{
    static const char *const singles[] = {"if", "then", "else"};
    static const char *const groups[] = {"allOf", "oneOf", "anyOf", "dependentSchemas",
                                         "dependencies"};
    for (size_t i = 0; i < parts->count; i++) {
        struct krc_subschema at = parts->list[i], target = krc_try_reference(r, at, true);
        if (target.node == NULL && parts->lost == NULL)
            parts->lost = krc_json_text_of(at.node, "$ref");
        add_possible(r, parts, target);
        for (size_t k = 0; k < sizeof groups / sizeof *groups; k++) {
            const struct krc_json *group = below(at, groups[k]).node;
            for (const struct krc_json *item = group != NULL ? group->first : NULL; item != NULL;
                 item = item->next)
                add_possible(r, parts, (struct krc_subschema){item, at.document});
        }
        for (size_t k = 0; k < sizeof singles / sizeof *singles; k++)
            add_possible(r, parts, below(at, singles[k]));
    }
}

void krc_parts_gather(struct krc_schema_reading *r, struct krc_json_parts *parts,
                      struct krc_subschema declared)
{
    add_sure(r, parts, declared);
    parts->types = parts->only_sure ? KRC_MAY_BE_ANYTHING : types_of(r, declared, 0);
    if (!parts->only_sure)
        add_all_possible(r, parts);
}

static struct krc_subschema declaration(struct krc_subschema part, const char *keyword,
                                        const char *name)
{
    return name != NULL ? krc_subschema_member(below(part, keyword), name) : below(part, keyword);
}

/* If only parts that may not apply declare it, it has any of their types.  If only one does, that is
 * sure wherever the value exists. */
static void add_unsure_declarations(struct krc_schema_reading *r, struct krc_json_parts *parts,
                                    const char *keyword, const char *name)
{
    const struct krc_json_parts *outer = parts->outer;
    struct krc_subschema last = {0};
    unsigned sure_types = KRC_MAY_BE_ANYTHING, other_types = 0;
    size_t count = 0;
    for (size_t i = 0; i < outer->count; i++) {
        struct krc_subschema found = declaration(outer->list[i], keyword, name);
        if (found.node == NULL)
            continue;
        last = found;
        count++;
        if (i < outer->sure)
            sure_types &= types_of(r, found, 0);
        else
            other_types |= types_of(r, found, 0);
    }
    parts->types = parts->sure > 0 ? sure_types : other_types;
    if (count == 1)
        add_sure(r, parts, last);
    for (size_t i = 0; i < outer->count; i++)
        add_possible(r, parts, declaration(outer->list[i], keyword, name));
}

void krc_parts_gather_member(struct krc_schema_reading *r, struct krc_json_parts *parts,
                             const char *keyword, const char *name)
{
    const struct krc_json_parts *outer = parts->outer;
    parts->types = KRC_MAY_BE_ANYTHING;
    for (size_t i = 0; i < outer->sure && (name != NULL || parts->count == 0); i++)
        add_sure(r, parts, declaration(outer->list[i], keyword, name));
    if (parts->only_sure)
        return;
    add_unsure_declarations(r, parts, keyword, name);
    add_all_possible(r, parts);
}

/* ---- Questions ------------------------------------------------------------------------------- */

const struct krc_json *krc_parts_keyword(const struct krc_json_parts *parts, size_t count,
                                         const char *keyword)
{
    const struct krc_json *found = NULL;
    for (size_t i = 0; i < count && found == NULL; i++)
        found = krc_json_member(parts->list[i].node, keyword);
    return found;
}

static bool has_only_strings(const struct krc_json *array)
{
    const struct krc_json *item = krc_json_items(array);
    while (item != NULL && (item->type == KRC_JSON_STRING || item->type == KRC_JSON_NULL))
        item = item->next;
    return array != NULL && item == NULL;
}

const char *krc_parts_sure_type(const struct krc_json_parts *parts)
{
    const struct krc_json *type = krc_parts_keyword(parts, parts->sure, "type");
    if (type != NULL)
        return krc_json_text(type->type == KRC_JSON_ARRAY ? only_choice(type) : type);
    if (krc_parts_keyword(parts, parts->sure, "properties") != NULL)
        return "object";
    return has_only_strings(krc_parts_keyword(parts, parts->sure, "enum")) ||
                   krc_json_text(krc_parts_keyword(parts, parts->sure, "const")) != NULL
               ? "string"
               : NULL;
}

static bool has_members(const struct krc_json *node)
{
    return krc_json_member(node, "properties") != NULL ||
           krc_json_member(node, "additionalProperties") != NULL ||
           krc_json_member(node, "items") != NULL;
}

/* Whether `a` has parts with members, and `b` has them all. */
static bool is_within(const struct krc_json_parts *a, const struct krc_json_parts *b,
                      bool only_sure)
{
    bool has_any = false;
    for (size_t i = 0; i < (only_sure ? a->sure : a->count); i++) {
        if (!has_members(a->list[i].node))
            continue;
        if (!has_part(b, only_sure ? b->sure : b->count, a->list[i].node))
            return false;
        has_any = true;
    }
    return has_any;
}

bool krc_parts_extend_outer(const struct krc_json_parts *parts)
{
    const struct krc_json_parts *outer = parts->outer;
    while (outer != NULL && !is_within(parts, outer, true))
        outer = outer->outer;
    return outer != NULL;
}

bool krc_parts_recur(const struct krc_json_parts *parts)
{
    const struct krc_json_parts *outer = parts->outer;
    while (outer != NULL && !(is_within(parts, outer, false) && is_within(outer, parts, false)))
        outer = outer->outer;
    return outer != NULL;
}

/* A name that one object has twice counts twice. */
static int add_properties(struct krc_json_properties *all, struct krc_partition_map *firsts,
                          const struct krc_json *object, size_t part, krc_error *error)
{
    for (const struct krc_json *p = object != NULL ? object->first : NULL; p != NULL; p = p->next) {
        const size_t *first = p->name != NULL ? krc_partition_map_find(firsts, p->name, 0) : NULL;
        if (p->name == NULL || (first != NULL && *first != part))
            continue;
        KRC_TRY(krc_partition_map_add(firsts, p->name, 0, part, error));
        KRC_TRY(KRC_GROW(all->names, all->count, error));
        all->names[all->count++] = p->name;
    }
    return KRC_OK;
}

struct krc_json_properties krc_parts_properties(struct krc_schema_reading *r,
                                                const struct krc_json_parts *parts, size_t count)
{
    struct krc_json_properties all = {0};
    struct krc_partition_map firsts = {0};
    for (size_t i = 0; i < count && r->rc >= 0; i++) {
        r->rc =
            add_properties(&all, &firsts, below(parts->list[i], "properties").node, i, r->error);
        all.sure = i < parts->sure ? all.count : all.sure;
    }
    krc_partition_map_free(&firsts);
    return all;
}
