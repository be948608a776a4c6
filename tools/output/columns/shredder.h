/*
 * The visitor that puts a decoded value into columns.  A field that does not fit stays null, and the
 * others are kept.  If the whole value does not fit, it is refused as if it could not be decoded.
 */
#ifndef KRC_OUTPUT_COLUMNS_SHREDDER_H
#define KRC_OUTPUT_COLUMNS_SHREDDER_H

#include "output/columns/route.h"
#include "output/decode/json_printer.h"

/* Starts zeroed, and is reused. */
struct krc_shredder {
    struct krc_visitor visitor;
    char faults[1024];                  /* why the first fields of the last value are null */
    size_t null_fields, unnamed_fields; /* how many are null; how many `faults` omits */
    struct krc_detour *wanted;          /* a list: fields that would fit into variants */
    bool is_truncated; /* its columns lack some of its digits, or a repeated member */

    /* private */
    struct krc_column_routes *routes;
    const struct krc_route *root;
    struct krc_detour *taken;
    struct krc_shred_frame {
        const struct krc_route *route; /* a list, map, record or union that has begun */
        /* The routes of the current value and of the next value. */
        const struct krc_route *target, *next;
        size_t slot;             /* the slot of the current value */
        uint32_t fields;         /* of a record or union */
        struct krc_column *list; /* set if the frame's values are the items of a list or map */
    } frames[KRC_TYPE_DEPTH_MAX + 1], *top; /* the first has no `route` */
    int64_t bytes_left, cells_left;         /* so that a few bytes cannot fill the memory */
    const struct krc_column *last_fault;
    struct {
        size_t depth, slot;
        struct krc_column *leaf; /* NULL: the value is skipped */
        struct krc_json_printer printer;
    } whole; /* a nested value that is not taken apart */
    struct krc_buffer scratch;
};

/*
 * Prepares to decode a value of `len` bytes into a slot of the routes' column.  Each item of its
 * lists and maps counts against `cells`, once for each column.  If it fails to decode, truncate the
 * column.
 */
void krc_shredder_begin(struct krc_shredder *shredder, struct krc_column_routes *routes,
                        size_t slot, size_t len, size_t cells);

/* Activates the `wanted` detours for decoding the value again, until krc_shredder_leave_detours. */
void krc_shredder_take_detours(struct krc_shredder *shredder);
void krc_shredder_leave_detours(struct krc_shredder *shredder);

void krc_shredder_free(struct krc_shredder *shredder);

#endif
