/*
 * Reports the keys and values that cannot be decoded, in a result that does not keep their bytes.  The
 * notes may be all that is left of such records, so they name more offsets than those of faults.c.
 */
#ifndef KRC_OUTPUT_DECODE_UNREADABLE_H
#define KRC_OUTPUT_DECODE_UNREADABLE_H

#include <stdatomic.h>

#include "output/decode/decoder.h"

struct krc_unreadable {
    struct krc_field_decoder_owner owner;
    const char *outcome; /* what the result has instead, as the end of a note */
    atomic_llong count;
};

/* A run that may never end reports a count whenever it is such a number. */
bool krc_is_power_of_ten(long long number);

/* Any thread may call it. */
void krc_unreadable_add(struct krc_unreadable *u, enum krc_record_field which,
                        const struct krc_topic_partition *place, int64_t offset,
                        struct krc_bytes why);

/* Reports the number since the last report, unless each one has had its note. */
void krc_unreadable_report(struct krc_unreadable *u);

#endif
