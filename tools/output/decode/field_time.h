/*
 * Interprets a field's value, or a text, as a point in time.
 */
#ifndef KRC_OUTPUT_DECODE_FIELD_TIME_H
#define KRC_OUTPUT_DECODE_FIELD_TIME_H

#include "output/decode/field_value.h"

/*
 * Returns the time of a field that has a value, as whole seconds in milliseconds, or -1.  It decides
 * where a record is stored, so the rules must stay as docs/reference/fields.md has them.
 */
int64_t krc_time_of_field(const struct krc_field_value *field);

/* Whether a field that has a value is 0, or exactly the beginning of 1970. */
bool krc_is_epoch(const struct krc_field_value *field);

/* An exact time since 1970, or since midnight.  It may be negative, but its `nanos` never are. */
struct krc_instant {
    int64_t seconds;
    int32_t nanos;
};

static inline int krc_compare_instants(struct krc_instant a, struct krc_instant b)
{
    return a.seconds != b.seconds ? (a.seconds > b.seconds) - (a.seconds < b.seconds)
                                  : (a.nanos > b.nanos) - (a.nanos < b.nanos);
}

/* For a DATE, a TIME or a timestamp. */
struct krc_instant krc_instant_of_value(const struct krc_value *value);

/* These read ISO 8601; any spelling of a time field; and hh:mm[:ss[.f...]].  False: it is none. */
bool krc_read_iso_instant(struct krc_bytes text, struct krc_instant *instant);
bool krc_read_instant(struct krc_bytes text, struct krc_instant *instant);
bool krc_read_time_of_day(struct krc_bytes text, struct krc_instant *instant);

#endif
