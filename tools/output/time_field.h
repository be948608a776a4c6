/*
 * The property partition.time.field: the fields whose time chooses a record's directory.
 */
#ifndef KRC_OUTPUT_TIME_FIELD_H
#define KRC_OUTPUT_TIME_FIELD_H

#include "output/columns/slice.h"
#include "output/decode/decoder.h"
#include "output/decode/field_finder.h"
#include "output/fields/partitioning.h"

struct krc_time_field;

/* Parses the property.  `*field` is NULL if the property is not set.  Free it even after an error. */
int krc_time_field_new(struct krc_time_field **field, const krc_config *config,
                       const struct krc_partitioning *levels, krc_error *error) KRC_MUST_USE;
void krc_time_field_free(struct krc_time_field *field);

/* Returns the property's text. */
const char *krc_time_field_text(const struct krc_time_field *field);

const struct krc_paths *krc_time_field_paths(const struct krc_time_field *field);

/* Returns 1 if the text `now` has all paths of an earlier text, in their order, and otherwise 0. */
int krc_time_field_extends(const char *now, const char *earlier, krc_error *error) KRC_MUST_USE;

/*
 * Sets the time that chooses each record's directory.  With `is_repeated`, the records were read
 * before, and are not counted again.  `decoder` may be NULL.  Any thread may call it.
 */
int krc_time_field_read(struct krc_time_field *field, struct krc_field_decoder *decoder,
                        const struct krc_topic_partition *place, const struct krc_slice *slice,
                        bool is_repeated, enum krc_sorting sorting, int64_t *times_ms,
                        krc_error *error) KRC_MUST_USE;

/* Reports the records that have had no time.  While the replay is running, it does so only when their
 * number has grown tenfold.  `field` may be NULL. */
void krc_time_field_report(struct krc_time_field *field, bool is_running);

/* What some records have at the first path.  It starts zeroed. */
struct krc_time_sample {
    bool has_time;
    unsigned states; /* a bit for each enum krc_field_state of the records without a time */
};

/* Adds the record of a finder for krc_time_field_paths.  Returns 1 once the sample has a time. */
int krc_time_sample_add(struct krc_time_sample *sample, struct krc_field_finder *finder,
                        krc_error *error) KRC_MUST_USE;

/* Fails if the first path has given no time, and not only nulls.  The later paths would hide that. */
int krc_time_sample_check(const struct krc_time_sample *sample, const struct krc_time_field *field,
                          krc_error *error) KRC_MUST_USE;

#endif
