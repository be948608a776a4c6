/*
 * The TEXT of a condition.  It has no type of its own: it is read once in every way that it can be, and
 * each field's value is then compared with the reading that suits its type.
 */
#ifndef KRC_OUTPUT_OPERAND_H
#define KRC_OUTPUT_OPERAND_H

#include "base/arena.h"
#include "output/decode/field_time.h"
#include "output/decode/json_tokens.h"

struct krc_operand {
    struct krc_bytes text; /* without its quotes */
    /* The strings that it equals: as typed, without quotes, and with JSON's escapes resolved. */
    struct krc_bytes spellings[3];
    int spelling_count;
    bool is_quoted, is_null, is_boolean, is_uuid;
    bool is_number, is_integer, is_double, is_float;
    bool is_instant, is_iso_time, is_time_of_day;
    int64_t integer; /* also of a boolean */
    struct krc_json_number number;
    double as_double, as_float;
    struct krc_instant instant; /* also of a time of day */
    struct krc_bytes container; /* an object or an array without blanks; data NULL: it is neither */
};

/* `typed` must outlive the operand, and so must the arena. */
int krc_operand_read(struct krc_operand *operand, struct krc_bytes typed, struct krc_arena *arena,
                     krc_error *error) KRC_MUST_USE;

/* Returns whether the string is one of the operand's spellings. */
static inline bool krc_operand_spells(const struct krc_operand *operand, struct krc_bytes string)
{
    for (int i = 0; i < operand->spelling_count; i++)
        if (string.len == operand->spellings[i].len &&
            krc_begins_with(string.data, operand->spellings[i]))
            return true;
    return false;
}

/* Returns 1 if the field equals the operand, and otherwise 0.  The field is not unreadable. */
int krc_field_equals(const struct krc_field_value *field, const struct krc_operand *operand,
                     struct krc_buffer *scratch, krc_error *error) KRC_MUST_USE;

/* Each is a bit, so that an operator is a set of orders. */
enum krc_order { KRC_UNORDERED = 0, KRC_BELOW = 1, KRC_SAME = 2, KRC_ABOVE = 4 };

/* Returns where the field is in relation to the operand.  A null and a value of another kind are
 * KRC_UNORDERED. */
enum krc_order krc_field_order(const struct krc_field_value *field,
                               const struct krc_operand *operand);

#endif
