/*
 * Maps each part of a writer's schema to its column.
 *
 * Walks a writer's type and the topic's as output/schema/variants.c does.  False means no memory.
 */
#include "output/columns/route.h"

#include <stdlib.h>

#include "output/decode/json_shape.h"
#include "output/schema/holding.h"

enum { ROUTES_BYTES_MAX = 16 << 20 }; /* then they are made anew */

struct krc_schema_route {
    const void *schema;
    const char *other_record; /* its name, if there is no route */
    bool lacks_schema;
    struct krc_route route;
};

struct destination {
    struct krc_arena *arena;
    const struct krc_type *type;
    struct krc_column *column;
};

static bool plan_route(struct destination to, const struct krc_type *from, struct krc_route *route);
static bool plan_plain(struct destination to, const struct krc_type *from, struct krc_route *route);

static struct krc_route route_to(struct krc_column *column, enum krc_route_kind kind)
{
    return (struct krc_route){column, .kind = (uint8_t)kind, .plain = KRC_VALUE_INVALID};
}

static bool add_members(struct krc_arena *arena, const struct krc_type *from,
                        struct krc_route *route)
{
    route->count = (uint32_t)krc_count_types(from->first);
    return (route->members = krc_arena_take(arena, route->count * sizeof *route)) != NULL;
}

static bool plan_member(struct destination to, const struct krc_type *field,
                        struct krc_route *route)
{
    if (!plan_route(to, field, route))
        return false;
    if ((route->enters_union |= field->is_branch))
        route->plain = KRC_VALUE_INVALID;
    return true;
}

/* `columns`: those of the record's members. */
static bool plan_field(struct destination record, struct krc_column *const *columns,
                       struct krc_field_match own, const struct krc_type *field,
                       struct krc_route *route)
{
    enum krc_holding holding = krc_holding(own.member, field, record.column->is_portable);
    struct krc_field_match variant = {0};
    if (holding != KRC_HOLDS_ALL)
        variant = krc_find_variant(record.type, own.index, field);
    struct krc_column *copy = NULL;
    if (variant.member != NULL && holding == KRC_HOLDS_NONE) {
        bool has_copies = own.member->use != KRC_UNUSED && krc_gets_copies(own.member, field);
        copy = has_copies ? columns[own.index] : NULL;
        own = variant;
    }
    if (!plan_member((struct destination){record.arena, own.member, columns[own.index]}, field,
                     route))
        return false;
    if ((route->copy = copy) != NULL) {
        route->plain = KRC_VALUE_INVALID;
        route->copy_scale = (uint8_t)krc_timestamp_scale(field);
    }
    if (variant.member == NULL || holding == KRC_HOLDS_NONE)
        return true;
    return (route->detour = krc_arena_take(record.arena, sizeof *route->detour)) != NULL &&
           plan_member((struct destination){record.arena, variant.member, columns[variant.index]},
                       field, &route->detour->route);
}

/* `fields` may be branches. */
static bool plan_members(struct destination to, const struct krc_type *fields,
                         struct krc_route *routes)
{
    bool is_record = to.type->kind == KRC_TYPE_RECORD;
    struct krc_field_match *matches = is_record ? krc_match_fields(to.type, fields) : NULL;
    struct krc_column **columns =
        malloc((krc_count_types(to.type->first) + 1) * sizeof(struct krc_column *));
    struct krc_column **end = columns, *next = to.column + 1;
    const struct krc_type *member;
    bool ok = columns != NULL && (matches != NULL || !is_record);
    if (ok && is_record)
        KRC_EACH_TYPE (member, to.type) {
            *end++ = member->use != KRC_UNUSED ? next : to.column;
            next += member->use != KRC_UNUSED ? next->span : 0;
        }
    for (size_t i = 0; ok && fields != NULL; fields = fields->next, i++) {
        struct krc_field_match match = is_record ? matches[i] : (struct krc_field_match){0};
        if (fields->is_branch && krc_holds_branch(to.type, fields))
            ok = plan_plain(to, fields, &routes[i]);
        else if (match.member != NULL)
            ok = plan_field(to, columns, match, fields, &routes[i]);
        else
            routes[i] =
                route_to(to.column, fields->is_branch ? KRC_ROUTE_UNFIT : KRC_ROUTE_NOWHERE);
    }
    free(columns);
    free(matches);
    return ok;
}

static enum krc_value_type plain_value_of(enum krc_type_kind column, enum krc_type_kind from)
{
    switch (column) {
    case KRC_TYPE_BOOLEAN:
        return KRC_VALUE_BOOLEAN;
    case KRC_TYPE_INT32:
        return from == column ? KRC_VALUE_INTEGER : KRC_VALUE_INVALID;
    case KRC_TYPE_UINT32:
    case KRC_TYPE_INT64:
        return KRC_VALUE_INTEGER;
    case KRC_TYPE_DOUBLE:
        return KRC_VALUE_DOUBLE;
    case KRC_TYPE_STRING:
        return KRC_VALUE_STRING;
    default:
        return KRC_VALUE_INVALID;
    }
}

/* The value is read as if its schema were that of the columns. */
static bool plan_document(struct destination to, struct krc_route *route)
{
    struct krc_shape_builder builder = {.arena = to.arena};
    struct krc_json_shape *shape = krc_arena_take(to.arena, sizeof *shape);
    struct krc_types types = {0};
    struct krc_type from = {0};
    int depth = 0;
    if (shape == NULL)
        return false;
    for (const struct krc_column *c = to.column->parent; c->parent != NULL; c = c->parent)
        depth++;
    krc_shape_from_type(&builder, shape, to.type, depth);
    krc_describe_json(shape, &types, &from);
    bool ok = !builder.has_failed && !types.has_failed && plan_plain(to, &from, route);
    if (route->kind != KRC_ROUTE_UNFIT)
        route->shape = shape;
    krc_arena_free(&types.arena);
    return ok;
}

static bool plan_plain(struct destination to, const struct krc_type *from, struct krc_route *route)
{
    enum krc_type_kind kind = krc_common_kind(to.type, from);
    if (from->json_fallback_reason == KRC_ANY_VALUE && from->kind != to.type->kind &&
        krc_is_native_to_json(to.type))
        return plan_document(to, route);
    if (kind == KRC_TYPE_NOTHING || !krc_has_same_unit(to.type, from)) {
        *route = route_to(to.column, KRC_ROUTE_UNFIT);
        return true;
    }
    if (kind < KRC_TYPE_LIST) {
        *route = route_to(to.column, KRC_ROUTE_SCALAR);
        route->plain = (uint8_t)plain_value_of(to.column->type.kind, from->kind);
        route->is_duration = from->kind == KRC_TYPE_TIME && from->is_of_connect;
        return true;
    }
    if (from->json_fallback_reason == KRC_ANY_FIELDS)
        return plan_document(to, route);
    *route = route_to(to.column, KRC_ROUTE_NESTED);
    if (from->first == NULL)
        return true;
    if (!add_members(to.arena, from, route))
        return false;
    if (kind == KRC_TYPE_RECORD)
        return plan_members(to, from->first, route->members);
    struct destination items = {to.arena, to.type->first, to.column + to.column->members};
    return plan_route(items, from->first, route->members);
}

static bool plan_route(struct destination to, const struct krc_type *from, struct krc_route *route)
{
    if (to.type->use == KRC_UNUSED || to.type->kind == KRC_TYPE_JSON) {
        *route =
            route_to(to.column, to.type->use == KRC_UNUSED ? KRC_ROUTE_UNUSED : KRC_ROUTE_JSON);
        return true;
    }
    if (krc_is_union(from)) {
        *route = route_to(to.column, KRC_ROUTE_UNION);
        return add_members(to.arena, from, route) && plan_members(to, from->first, route->members);
    }
    if (from->is_branch || !krc_has_branches(to.type))
        return plan_plain(to, from, route);
    struct krc_type branch = krc_as_branch(from);
    return plan_members(to, &branch, route);
}

static bool plan_schema(struct destination to, const struct krc_writer_schema *schema,
                        struct krc_schema_route *made)
{
    struct krc_types types = {0};
    struct krc_type from = {0};
    schema->describe(schema->self, &types, &from);
    bool ok = !types.has_failed, is_record = to.type->kind == KRC_TYPE_RECORD;
    made->lacks_schema = is_record && to.type->use != KRC_UNUSED && schema->self == &krc_any_json;
    if (is_record && to.type->record != NULL && krc_is_other_record(to.type, &from))
        made->other_record = from.record != NULL ? from.record : "";
    else if (ok)
        ok = made->lacks_schema ? plan_document(to, &made->route)
                                : plan_route(to, &from, &made->route);
    krc_arena_free(&types.arena);
    return ok;
}

static int add_route(struct krc_column_routes *r, const struct krc_writer_schema *schema,
                     krc_error *error)
{
    struct krc_arena *arena = schema->is_temporary ? &r->passing : &r->arena;
    if (r->arena.total > ROUTES_BYTES_MAX)
        krc_routes_free(r);
    krc_arena_reset(&r->passing);
    struct krc_schema_route *made = krc_arena_take(arena, sizeof *made);
    if (made == NULL || !plan_schema((struct destination){arena, r->type, r->column}, schema, made))
        return krc_fail_nomem(error, sizeof *made);
    r->last = made;
    if (schema->is_temporary)
        return KRC_OK;
    made->schema = schema->self;
    return krc_index_put(&r->by_schema, (uintptr_t)schema->self, made, error);
}

int krc_routes_find(struct krc_column_routes *r, const struct krc_writer_schema *schema,
                    const struct krc_route **route, krc_error *error)
{
    if ((r->last == NULL || r->last->schema != schema->self) &&
        (r->last = krc_index_find(&r->by_schema, (uintptr_t)schema->self)) == NULL)
        KRC_TRY(add_route(r, schema, error));
    *route = &r->last->route;
    r->lacks_schema = r->last->lacks_schema;
    if (r->last->other_record == NULL)
        return KRC_OK;
    return krc_fail(error, KRC_E_CORRUPT, "the type is \"%s\", but the columns are for \"%s\"",
                    r->last->other_record, r->type->record);
}

void krc_routes_free(struct krc_column_routes *r)
{
    krc_index_free(&r->by_schema);
    krc_arena_free(&r->arena);
    krc_arena_free(&r->passing);
    *r = (struct krc_column_routes){r->type, .column = r->column};
}
