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
    KRC_ROUTE_NOWHERE, /* `column` is the record that lacks the field */
    KRC_ROUTE_UNFIT,
    KRC_ROUTE_JSON,
    KRC_ROUTE_SCALAR,
    KRC_ROUTE_NESTED,
    KRC_ROUTE_UNION, /* the route of each branch begins in the same slot */
};

struct krc_route {
    struct krc_column *column;
    struct krc_route *members; /* as in the writer's type */
    /* How to read JSON whose own schema leaves its type open; or NULL. */
    const struct krc_json_shape *shape;
    struct krc_detour *detour; /* the route for values that do not fit `column`; or NULL */
    /* For a variant: a second column that gets the values too (krc_gets_copies); or NULL. */
    struct krc_column *copy;
    uint32_t count;
    uint8_t kind;
    bool enters_union;  /* the slot is that of the column's parent */
    uint8_t plain;      /* the enum krc_value_type that needs no conversion; INVALID: none */
    bool is_duration;   /* its times may be beyond a day, as MySQL's are */
    uint8_t copy_scale; /* the scale of the timestamps that go to `copy` */
};

/* The route to a variant.  While it is in use, it is swapped with the usual route. */
struct krc_detour {
    struct krc_route route;
    struct krc_route *usual; /* NULL: the present record does not need it */
    struct krc_detour *next;
};

/* Starts zeroed, except for `type` and `column`, which was laid out from it. */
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
