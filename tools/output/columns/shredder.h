/*
 * The visitor that puts a decoded value into columns.  A field that does not fit stays null, and the
 * others are kept.  If the whole value does not fit, it is refused as if it could not be decoded.
 */
#ifndef KRC_OUTPUT_COLUMNS_SHREDDER_H
#define KRC_OUTPUT_COLUMNS_SHREDDER_H

#include "base/strbuf.h"
#include "output/columns/route.h"
#include "output/decode/decoder.h"
#include "output/decode/field_path.h"
#include "output/decode/json_printer.h"

/* Splits decoded values into columns.  Zero the struct once, and reuse it for each value. */
struct krc_shredder {
    struct krc_visitor visitor;
    char faults[1024]; /* why the first fields of the last value are null */
    /* How many fields were set to null, and how many of these fields `faults` does not name. */
    size_t null_fields, unnamed_fields;
    /* A list of the fields that did not fit their columns, but would fit extra columns of another
     * type. */
    struct krc_detour *wanted;
    /* The columns lack some digits of the last value, or a repeated member of it. */
    bool is_truncated;
    /* The last value has a field that is wanted, but that its schema does not declare. */
    bool misses_field;
    /* The path of the first such field of all values, or an empty text.  Protobuf gives none. */
    struct krc_strbuf first_undeclared;
    /* Set these for each value: the paths of replay.columns, or NULL; and what the value is. */
    const struct krc_paths *listed;
    enum krc_record_field which;

    /* private */
    struct krc_column_routes *routes;
    const struct krc_route *root;
    struct krc_detour *taken;
    struct krc_shred_frame {
        const struct krc_route *route; /* a list, map, record or union that has begun */
        /* The routes of the current value and of the next value. */
        const struct krc_route *target, *next;
        size_t slot; /* the slot of the current value */
        /* The field count, if the frame is a record or a union. */
        uint32_t fields;
        struct krc_column *list; /* set if the frame's values are the items of a list or map */
    } frames[KRC_TYPE_DEPTH_MAX + 1], *top; /* a stack; its first frame has no `route` */
    /* Limits on the output, so that a few bytes of input cannot fill the memory. */
    int64_t bytes_left, cells_left;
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

/* Redirects the `wanted` fields to their extra columns, so that the value can be decoded again.
 * krc_shredder_leave_detours undoes this. */
void krc_shredder_take_detours(struct krc_shredder *shredder);
void krc_shredder_leave_detours(struct krc_shredder *shredder);

void krc_shredder_free(struct krc_shredder *shredder);

#endif
