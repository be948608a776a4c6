/*
 * Whether a column can take the values of a writer's type.  Where it cannot take them all, the record
 * around it has a *variant*: a column of the writer's type, named FIELD__TYPE.
 */
#ifndef KRC_OUTPUT_SCHEMA_HOLDING_H
#define KRC_OUTPUT_SCHEMA_HOLDING_H

#include "output/schema/match.h"

/*
 * How many values a column can hold.  A record holds any other record, because its members have
 * variants of their own.
 */
enum krc_holding { KRC_HOLDS_NONE, KRC_HOLDS_SOME, KRC_HOLDS_ALL };
enum krc_holding krc_holding(const struct krc_type *column, const struct krc_type *from,
                             bool is_portable);

/*
 * Whether a column that holds no values by its type still gets a copy of each value that it holds
 * exactly, because the meaning is the same: Connect's timestamps of one unit, and its decimals.
 */
bool krc_gets_copies(const struct krc_type *column, const struct krc_type *from);

/*
 * Returns the scale of a timestamp, even an undecoded one: 3, 6 or 9.  Returns 0 for other types.
 */
int krc_timestamp_scale(const struct krc_type *type);

/* Whether JSON can be read as this type without a schema.  Only a schema can say that a string is
 * base64, or what an integer counts. */
bool krc_is_native_to_json(const struct krc_type *type);

/* The TYPE in a variant's name, such as "list_int32" or "decimal_10_2". */
struct krc_type_label {
    char text[(2 * KRC_TYPE_DEPTH_MAX + 2) * sizeof "list" + 64];
};
struct krc_type_label krc_label_of(const struct krc_type *type);

/* Finds the extra column (variant) that holds values of the type `from` for the record's member at
 * `index`. */
struct krc_field_match krc_find_variant(const struct krc_type *record, size_t index,
                                        const struct krc_type *from);

#endif
