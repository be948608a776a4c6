/*
 * Dates, times, decimals and UUIDs as JSON strings.
 */
#ifndef KRC_DECODE_LOGICAL_H
#define KRC_DECODE_LOGICAL_H

#include "decode/printer.h"

/* ISO 8601; a second has 10^`scale` ticks.  Outside the years 1 to 9999, or outside the day, they
 * print the number. */
void krc_print_date(struct krc_printer *p, int64_t days);
void krc_print_time(struct krc_printer *p, int64_t ticks, int scale);
void krc_print_timestamp(struct krc_printer *p, int64_t ticks, int scale, bool is_utc);

/* `unscaled` (big-endian, two's complement) divided by 10^`scale`. */
void krc_print_decimal(struct krc_printer *p, struct krc_bytes unscaled, int64_t scale);

/* Of 16 bytes, or of its text. */
void krc_print_uuid(struct krc_printer *p, struct krc_bytes uuid);

#endif
