/*
 * Prints decoded values as JSON.
 */
#ifndef KRC_OUTPUT_DECODE_JSON_PRINTER_H
#define KRC_OUTPUT_DECODE_JSON_PRINTER_H

#include "base/buffer.h"
#include "output/decode/visitor.h"

/* The visitor that appends one document to a buffer. */
struct krc_json_printer {
    struct krc_visitor visitor;
    struct krc_buffer *out;
    size_t limit; /* the maximum length of `out` */
    /* The type of the last value visited; KRC_VALUE_FIELD at the start of a document. */
    enum krc_value_type last;
};
struct krc_json_printer krc_json_printer_to(struct krc_buffer *out, size_t limit);

#endif
