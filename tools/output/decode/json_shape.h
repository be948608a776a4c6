/*
 * A *shape* is what a JSON Schema, or the schema in Kafka Connect's envelope, says about types.  What it
 * leaves open has the kind JSON.
 */
#ifndef KRC_OUTPUT_DECODE_JSON_SHAPE_H
#define KRC_OUTPUT_DECODE_JSON_SHAPE_H

#include "base/json.h"
#include "output/decode/type.h"

struct krc_json_shape {
    enum krc_type_kind kind;
    /* A decimal's scale and precision, which may exceed what a column can hold. */
    int32_t scale, precision;
    bool has_own_scale;  /* a DECIMAL that is Debezium's object of a scale and a value */
    bool is_of_envelope; /* the root shape of a Kafka Connect envelope, which no registry has */
    bool is_of_connect;  /* as in struct krc_type, like `unit` */
    bool is_open_object; /* an object whose members are not declared, so its kind is JSON */
    /* A STRING that also takes numbers as text, since a decimal may be written either way. */
    bool takes_numbers;
    bool is_wide_integer; /* a DECIMAL that is never base64 */
    bool is_lenient;      /* a value that does not fit becomes null, and is not reported */
    bool is_plain_name;   /* `name` needs no escaping in JSON */
    /* The NUL-terminated name, if the shape describes a field. */
    struct krc_bytes name;
    const char *unit;
    enum krc_string_kind string_kind;
    /* The texts that a STRING allows, with a NULL after the last one; or NULL for any text. */
    const char **symbols;
    size_t count;
    struct krc_json_shape *members;
    /* A record's fields, sorted by name. */
    const struct krc_json_shape **by_name;
    /* A field may have a *twin*, which reads the same value again, as another type.  Of the two, the one
     * that cannot hold all values is lenient.  A record's twins are described after its members. */
    struct krc_json_shape *twin;
    /* In a RECORD, how many twins it has; in a twin, its index among the record's fields. */
    uint32_t twins, position;
    /* In a RECORD, the MAP that takes the members which the schema does not name, or NULL.  It is
     * described after the twins. */
    struct krc_json_shape *additional;
    /* The declared fields that get no column, or NULL.  Only the root shape has this list. */
    struct krc_json_omissions *omissions;
};

extern const struct krc_json_shape krc_any_json;

/* Returns whether the JSON of such a value only encodes it: a date, a time or a decimal. */
static inline bool krc_shape_is_logical(const struct krc_json_shape *shape)
{
    return shape->kind == KRC_TYPE_DECIMAL ||
           (shape->kind >= KRC_TYPE_DATE && shape->kind <= KRC_TYPE_LOCAL_TIMESTAMP);
}

/* Returns the record's field with this name, or NULL. */
const struct krc_json_shape *krc_json_shape_field(const struct krc_json_shape *record,
                                                  struct krc_bytes name);

/* The `describe` function of a struct krc_writer_schema, whose `self` is a shape. */
void krc_describe_json(const void *shape, struct krc_types *types, struct krc_type *type);

/* ---- For the readers of schemas -------------------------------------------------------------- */

/* Starts zeroed, except for the arena, which owns the shapes. */
struct krc_shape_builder {
    struct krc_arena *arena;
    size_t count;
    bool has_failed;
    bool is_full; /* some shapes were refused, because of the limit */
};

/*
 * Allocates shapes of the kind JSON.  Returns NULL if `count` is 0 or too large, or out of memory.
 */
struct krc_json_shape *krc_shapes_new(struct krc_shape_builder *b, size_t count);

/* Gives a shape a nested kind and `count` members, as krc_type_nest does for a type. */
struct krc_json_shape *krc_shape_nest(struct krc_shape_builder *b, struct krc_json_shape *shape,
                                      enum krc_type_kind kind, size_t count, int depth);
void krc_shape_set_name(struct krc_shape_builder *b, struct krc_json_shape *field,
                        const char *name);
void krc_shape_sort_fields(struct krc_shape_builder *b, struct krc_json_shape *record);

/*
 * Turns a shape of the kind JSON into the shape of the values that a type at this depth can hold.
 * A field that has had several types or units gets the kind NOTHING, which no value has.
 */
void krc_shape_from_type(struct krc_shape_builder *b, struct krc_json_shape *shape,
                         const struct krc_type *type, int depth);

/* Limits a STRING to the items of an array, or to the parts of Debezium's text with commas.  Anything
 * else, such as NULL, sets no limit. */
void krc_shape_set_symbols(struct krc_shape_builder *b, struct krc_json_shape *shape,
                           const struct krc_json *allowed);

/* Applies one of Connect's primitive types, such as "int32", and then a logical one with its
 * parameters.  Each may be NULL or unknown. */
void krc_shape_set_connect_type(struct krc_json_shape *shape, const char *primitive,
                                const char *logical, const struct krc_json *parameters);

#endif
