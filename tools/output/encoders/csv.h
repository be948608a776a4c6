/*
 * Fields of CSV (RFC 4180) that are safe to open in a spreadsheet.
 */
#ifndef KRC_OUTPUT_ENCODERS_CSV_H
#define KRC_OUTPUT_ENCODERS_CSV_H

#include "base/buffer.h"

/* How a field differs from its bytes. */
enum krc_csv_change {
    KRC_CSV_BASE64 = 1,  /* it is not UTF-8, and became base64:... */
    KRC_CSV_FORMULA = 2, /* a spreadsheet would run it, so it got a leading ' */
};

/* Appends a field without a separator: nothing for null, and "" for an empty text.  Returns 0 or a
 * krc_csv_change. */
int krc_csv_field(struct krc_buffer *out, struct krc_bytes field, krc_error *error) KRC_MUST_USE;

#endif
