/*
 * Fields of CSV (RFC 4180) that are safe to open in a spreadsheet.
 */
#ifndef KRC_OUTPUT_ENCODERS_CSV_H
#define KRC_OUTPUT_ENCODERS_CSV_H

#include "base/buffer.h"

/* How a field differs from its bytes. */
enum krc_csv_change {
    /* The field is not UTF-8, and was written as base64:... */
    KRC_CSV_BASE64 = 1,
    /* A spreadsheet would run the field as a formula, so an apostrophe was put before it. */
    KRC_CSV_FORMULA = 2,
};

/* Appends a field without a separator: nothing for null, and "" for an empty text.  Returns 0 or a
 * krc_csv_change. */
int krc_csv_field(struct krc_buffer *out, struct krc_bytes field, krc_error *error) KRC_MUST_USE;

#endif
