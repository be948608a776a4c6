/*
 * The visitor that puts a decoded value into columns.  It finds fields by their names, and those that
 * the value lacks are null.  A value that does not fit is refused as if it could not be decoded.
 */
#ifndef KRC_OUTPUT_COLUMNS_SHREDDER_H
#define KRC_OUTPUT_COLUMNS_SHREDDER_H

#include "output/columns/column.h"
#include "output/decode/json_printer.h"

/* Begins all zero, and is reused for the same columns. */
struct krc_shredder {
    struct krc_visitor visitor;
    struct krc_shred_frame {
        struct krc_column *column; /* a list, map or record that has begun */
        struct krc_column *target; /* of its next value; a record: of its last FIELD, if any */
        int repetition;            /* of that value */
        size_t filled;             /* a record: the span of its fields so far */
        uint64_t serial;
    } frames[KRC_TYPE_DEPTH_MAX + 1], *top; /* the first has only a target */
    uint64_t serial;
    int64_t budget; /* of nulls and JSON, so that a few bytes cannot fill the memory */
    struct krc_json_printer printer;
    size_t json_depth, json_start;
};

/* Before a value of `len` bytes is decoded into a column, as part of a new row. */
void krc_shredder_begin(struct krc_shredder *shredder, struct krc_column *column, size_t len);

/* After it has failed to decode: takes its entries back. */
void krc_shredder_undo(struct krc_shredder *shredder);

#endif
