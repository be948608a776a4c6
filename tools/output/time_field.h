/*
 * The property partition.time.field: the fields whose time chooses a record's directory.
 */
#ifndef KRC_OUTPUT_TIME_FIELD_H
#define KRC_OUTPUT_TIME_FIELD_H

#include "output/columns/slice.h"
#include "output/decode/decoder.h"
#include "output/decode/field_path.h"

struct krc_time_field;

/* Parses the property.  `*field` is NULL if the property is not set.  Free it even after an error. */
int krc_time_field_new(struct krc_time_field **field, const krc_config *config,
                       krc_error *error) KRC_MUST_USE;
void krc_time_field_free(struct krc_time_field *field);

/* Returns the property's text. */
const char *krc_time_field_text(const struct krc_time_field *field);

const struct krc_paths *krc_time_field_paths(const struct krc_time_field *field);

/* Returns 1 if the text `now` has all paths of an earlier text, in their order, and otherwise 0. */
int krc_time_field_extends(const char *now, const char *earlier, krc_error *error) KRC_MUST_USE;

/*
 * Sets the time of each record, or -1 if it has no time.  With `is_repeated`, the records were read
 * before, and are not counted again.  `decoder` may be NULL.  Any thread may call it.
 */
int krc_time_field_read(struct krc_time_field *field, struct krc_field_decoder *decoder,
                        const struct krc_topic_partition *place, const struct krc_slice *slice,
                        bool is_repeated, int64_t *times_ms, krc_error *error) KRC_MUST_USE;

/* Reports the records that have had no time.  While the replay is running, it does so only when their
 * number has grown tenfold.  `field` may be NULL. */
void krc_time_field_report(struct krc_time_field *field, bool is_running);

#endif
