/*
 * A *route* leads the values of one part of a writer's schema to their column.  Names are compared once
 * for each schema, and not for each record.
 */
#ifndef KRC_OUTPUT_COLUMNS_ROUTE_H
#define KRC_OUTPUT_COLUMNS_ROUTE_H

#include "base/index.h"
#include "output/columns/column.h"
#include "output/decode/visitor.h"

enum krc_route_kind {
    /* The field has no column.  The route's `column` is the record that lacks the field. */
    KRC_ROUTE_NOWHERE,
    KRC_ROUTE_UNUSED, /* as NOWHERE, because nobody wants the field */
    KRC_ROUTE_UNFIT,
    KRC_ROUTE_JSON,
    KRC_ROUTE_SCALAR,
    KRC_ROUTE_NESTED,
    /* The value is a union, whose branches all write to the same slot. */
    KRC_ROUTE_UNION,
};

struct krc_route {
    struct krc_column *column;
    /* The routes of the members, in the order of the writer's schema. */
    struct krc_route *members;
    /* How to read JSON whose own schema leaves its type open; or NULL. */
    const struct krc_json_shape *shape;
    struct krc_detour *detour; /* the route for values that do not fit `column`; or NULL */
    /* If `column` is an extra column for another type (a variant): a second column that gets the
     * values too (krc_gets_copies); or NULL. */
    struct krc_column *copy;
    uint32_t count;
    uint8_t kind;
    /* The value goes into a branch of a union column, so the slot belongs to the column's
     * parent. */
    bool enters_union;
    uint8_t plain; /* the enum krc_value_type that needs no conversion; INVALID: none */
    /* The time values may exceed a day, as MySQL's do. */
    bool is_duration;
    uint8_t copy_scale; /* the scale of the timestamps that go to `copy` */
};

/* The route to a variant, an extra column for values that the usual column cannot hold.  While this
 * route is in use, it is swapped with the usual route. */
struct krc_detour {
    struct krc_route route;
    /* The route that this detour replaces, or NULL if the current record does not need the
     * detour. */
    struct krc_route *usual;
    struct krc_detour *next;
};

/* Maps writers' schemas to columns.  Set `type`, and `column` to the columns of this type, and zero
 * the other fields. */
struct krc_column_routes {
    const struct krc_type *type;
    struct krc_column *column;
    struct krc_index by_schema;
    /* `passing` is for a schema that lives only while its record is decoded. */
    struct krc_arena arena, passing;
    bool lacks_schema; /* the last route reads JSON without a schema by the types of the columns */
    const struct krc_schema_route *last;
};

/*
 * Finds the route for a schema.  It is valid until the next call.  KRC_E_CORRUPT: the schema is of
 * another type of record.
 */
int krc_routes_find(struct krc_column_routes *routes, const struct krc_writer_schema *schema,
                    const struct krc_route **route, krc_error *error) KRC_MUST_USE;
void krc_routes_free(struct krc_column_routes *routes);

#endif
