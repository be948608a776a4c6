/*
 * The property partition.time.field: the field of a value whose time chooses the record's directory.
 */
#ifndef KRC_OUTPUT_TIME_FIELD_H
#define KRC_OUTPUT_TIME_FIELD_H

#include "output/columns/slice.h"
#include "output/decode/decoder.h"

struct krc_time_field;

enum { KRC_TIME_FIELD_MAX = 200 }; /* the length of the path */

/* Parses the property.  `*field` is NULL if the property is not set.  Free it even after an error. */
int krc_time_field_new(struct krc_time_field **field, const krc_config *config,
                       krc_error *error) KRC_MUST_USE;
void krc_time_field_free(struct krc_time_field *field);

/* Returns the path, or "none" for NULL. */
const char *krc_time_field_text(const struct krc_time_field *field);

/*
 * Sets the time of each record, or -1 if it has no time.  With `is_repeated`, the records were read
 * before, and are not counted again.  `decoder` may be NULL.  Any thread may call it.
 */
int krc_time_field_read(struct krc_time_field *field, struct krc_field_decoder *decoder,
                        const struct krc_topic_partition *place, const struct krc_slice *slice,
                        bool is_repeated, int64_t *times_ms, krc_error *error) KRC_MUST_USE;

/* Warns of the values that have had no time, at most once.  `field` may be NULL. */
void krc_time_field_warn(struct krc_time_field *field, bool is_running);

#endif
