/*
 * A record as a line of JSON that has only the columns of a list.
 */
#ifndef KRC_OUTPUT_ENCODERS_FLAT_JSON_H
#define KRC_OUTPUT_ENCODERS_FLAT_JSON_H

#include "output/fields/column_list.h"

/* The columns of one record.  Starts zeroed, and may be reused. */
struct krc_flat_object {
    size_t count, capacity;
    struct krc_flat_name *names;
    struct krc_bytes *values; /* the JSON of each column */
    struct krc_buffer text;   /* contains the values, and most names */
    struct krc_arena arena;
};

void krc_flat_object_free(struct krc_flat_object *object);

/* Finds the columns of the finder's record, and reports nothing.  Returns as krc_rename_clashes. */
int krc_flat_object_fill(struct krc_flat_object *object, const struct krc_column_list *list,
                         struct krc_field_finder *finder, krc_error *error) KRC_MUST_USE;

/* Appends a record's line with its newline.  `object` is only room for the work. */
int krc_flat_line(struct krc_buffer *out, struct krc_column_list *list,
                  const struct krc_topic_partition *place, const struct krc_record *record,
                  struct krc_flat_object *object, krc_error *error) KRC_MUST_USE;

#endif
