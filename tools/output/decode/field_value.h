/*
 * The typed value of a field.  Conditions compare it, columns print it, and time fields take their
 * time from it, so that a field means the same to all of them, in any format.
 */
#ifndef KRC_OUTPUT_DECODE_FIELD_VALUE_H
#define KRC_OUTPUT_DECODE_FIELD_VALUE_H

#include "base/buffer.h"
#include "output/decode/json_shape.h"

/* What a path leads to. */
enum krc_field_state : uint8_t {
    KRC_FIELD_IS_UNREADABLE, /* the data cannot be decoded or parsed */
    KRC_FIELD_IS_MISSING,
    KRC_FIELD_IS_UNREACHED, /* a null ends the path early, as a tombstone or an empty array does */
    KRC_FIELD_IS_NULL,
    KRC_FIELD_HAS_VALUE,
};

/* What has given a value its type. */
enum krc_typing : uint8_t {
    KRC_TYPED_BY_NOTHING, /* a header, or data that is not decoded; it is a STRING of any bytes */
    KRC_TYPED_BY_JSON,
    KRC_TYPED_BY_SCHEMA,
};

/* The members after `lacks_item` are set only for KRC_FIELD_HAS_VALUE. */
struct krc_field_value {
    enum krc_field_state state;
    /* The path has a [], for which the record has no item. */
    bool lacks_item;
    enum krc_typing typing;
    /* The schema says what the number counts, and it is not a point in time. */
    bool has_unit;
    /* krc prints `stored`, because the output was not asked to apply Connect's types. */
    bool shows_stored;
    enum krc_string_kind string_kind;
    /* A scalar, or a KRC_VALUE_JSON: an object, an array, or a JSON number that is not a plain integer
     * of 64 bits. */
    struct krc_value value;
    /* The form in which the record contains the value, such as a decimal's base64 or an enum's number.
     * Its type is KRC_VALUE_NULL if there is no other form. */
    struct krc_value stored;
    /* The types of the members of an object or an array in Connect's envelope, or NULL. */
    const struct krc_json_shape *shape;
};

static inline void krc_field_set(struct krc_field_value *field, enum krc_typing typing,
                                 struct krc_value value)
{
    field->state = value.type == KRC_VALUE_NULL ? KRC_FIELD_IS_NULL : KRC_FIELD_HAS_VALUE;
    field->lacks_item = field->has_unit = field->shows_stored = false;
    field->typing = typing;
    field->string_kind = KRC_STRING_PLAIN;
    field->value = value;
    field->stored.type = KRC_VALUE_NULL;
    field->shape = NULL;
}

/* Applies the unit of an integer or of bytes, as in struct krc_type. */
void krc_field_apply_unit(struct krc_field_value *field, const char *unit);

/* Returns the type and the scale that a unit stands for.  The type is INTEGER for a duration. */
struct krc_value krc_type_of_unit(const char *unit);

static inline bool krc_is_container(const struct krc_value *value)
{
    return value->type == KRC_VALUE_JSON &&
           (*value->bytes.data == '{' || *value->bytes.data == '[');
}

/*
 * These functions set `*text`, which may point into `scratch`.  The text of a value is its JSON without
 * blanks, and without the quotes and escapes of a string.  A field without a value has a NULL text.
 */
int krc_json_of_value(const struct krc_value *value, struct krc_buffer *scratch,
                      struct krc_bytes *text, krc_error *error) KRC_MUST_USE;
int krc_text_of_value(const struct krc_value *value, struct krc_buffer *scratch,
                      struct krc_bytes *text, krc_error *error) KRC_MUST_USE;
int krc_field_text(const struct krc_field_value *field, struct krc_buffer *scratch,
                   struct krc_bytes *text, krc_error *error) KRC_MUST_USE;

/* Appends the field's JSON, which is null if it has no value.  KRC_E_CORRUPT: its text is not UTF-8. */
int krc_field_json(const struct krc_field_value *field, struct krc_buffer *out,
                   krc_error *error) KRC_MUST_USE;

#endif
