/*
 * The types of decoded values, whatever the format of their schema.  They become columns.
 */
#ifndef KRC_OUTPUT_DECODE_TYPE_H
#define KRC_OUTPUT_DECODE_TYPE_H

#include "base/arena.h"
#include "base/buffer.h"
#include "output/decode/visitor.h"

/*
 * The kinds of types; stores save them by these names.  NOTHING: no schema was seen yet.  JSON
 * takes any value, such as one of a recursive type.  A UINT32 is written as an INT64, but can widen
 * to a UINT64.
 */
/* clang-format off */
#define KRC_TYPE_KINDS(X) \
    X(NOTHING) X(BOOLEAN) X(INT32) X(UINT32) X(INT64) X(UINT64) X(DATE) X(TIME) X(TIMESTAMP) \
    X(LOCAL_TIMESTAMP) X(FLOAT) X(DOUBLE) X(DECIMAL) X(UUID) X(STRING) X(JSON) X(BYTES) \
    X(LIST) X(MAP) X(RECORD)
/* clang-format on */

enum krc_type_kind {
#define KRC_TYPE_CONSTANT(kind) KRC_TYPE_##kind,
    KRC_TYPE_KINDS(KRC_TYPE_CONSTANT)
#undef KRC_TYPE_CONSTANT
};

enum { KRC_TYPE_DEPTH_MAX = 16, KRC_TYPES_MAX = 4000, KRC_ALIASES_MAX = 100 };
enum { KRC_DECIMAL_DIGITS = 38, KRC_UINT64_DIGITS = 20 };

struct krc_type_alias {
    const char *name;
    struct krc_type_alias *next;
};

/* Why a type has fallen back to JSON text, in the cases where another schema version may still give
 * it columns.  The reason is not stored. */
enum krc_json_fallback_reason {
    KRC_NO_JSON_FALLBACK,
    KRC_ONLY_NULL,
    KRC_ANY_VALUE,
    KRC_NO_FIELDS,
    KRC_ANY_FIELDS
};

/* How much of a type becomes columns (output/schema/use.h).  That is not stored. */
enum krc_column_use { KRC_ALL_USED, KRC_PARTLY_USED, KRC_UNUSED };

/* The texts that an enum allows.  They belong to its schema. */
struct krc_symbols {
    const void *self; /* NULL: the type is not an enum */
    /* Returns the symbol with this index, and sets its number.  Returns NULL after the last one. */
    const char *(*at)(const void *self, int index, int32_t *number);
    bool is_open; /* a value may have any other number */
};

/* A LIST has one member, and so has a MAP, whose keys are strings.  A RECORD has at least one.  A
 * union is a RECORD whose members are branches. */
struct krc_type {
    /* The field's name, if the type is a member of a record. */
    const char *name;
    enum krc_type_kind kind;
    /* Digits after the point: of a decimal, or of the seconds in a time (3, 6 or 9). */
    int32_t scale;
    const char *record;            /* the type's own name in its schema; NULL: none */
    struct krc_type *first, *next; /* its first member, and its next sibling */
    bool is_required;              /* never null; decoded values can always be null */
    bool is_branch;
    /* Output files have, or will have, a column with this name for the field. */
    bool is_stored;
    int32_t precision; /* all digits of a DECIMAL */
    /* The Protobuf field number, or 0. */
    int32_t number;
    const char *renamed_from;                        /* the field's name in schemas; NULL: `name` */
    struct krc_type_alias *aliases, *record_aliases; /* other names of the field, and of the type */
    enum krc_json_fallback_reason json_fallback_reason;
    /* The schema's versions use different units, so a number without a schema is ambiguous. */
    bool has_mixed_units;
    /* The type comes from a Kafka Connect schema. */
    bool is_of_connect;
    /* If this is an extra column for another field's values, the position of the other field, from
     * 1.  Otherwise 0. */
    uint32_t variant_of;
    const char *unit; /* what undecoded integers or bytes mean, such as "time_us"; or NULL */
    enum krc_column_use use;
    /* Only conditions use these two; they are neither merged nor stored. */
    enum krc_string_kind string_kind;
    struct krc_symbols symbols;
};

#define KRC_EACH_TYPE(member, of) \
    for ((member) = (of)->first; (member) != NULL; (member) = (member)->next)

static inline bool krc_is_union(const struct krc_type *type)
{
    return type->first != NULL && type->first->is_branch;
}

static inline bool krc_is_temporal(const struct krc_type *type)
{
    return type->kind >= KRC_TYPE_DATE && type->kind <= KRC_TYPE_LOCAL_TIMESTAMP;
}

const char *krc_kind_name(enum krc_type_kind kind);

/* Owns types.  Starts zeroed, and remembers if memory has run out. */
struct krc_types {
    struct krc_arena arena;
    size_t count;
    bool has_failed;
    bool is_full; /* some types were refused, because of the limit */
};

/* Allocates `count` zeroed, linked types.  Returns NULL if `count` is 0 or too large. */
struct krc_type *krc_types_new(struct krc_types *types, size_t count);

/* Copies a text.  Returns NULL for NULL, and an empty text if out of memory. */
const char *krc_types_text(struct krc_types *types, const char *text);
void krc_types_add_alias(struct krc_types *types, struct krc_type_alias **list, const char *name);

/*
 * Gives a type at this depth (from 0) a kind and `count` members, and returns the first member.  If
 * `count` is 0 or a limit is exceeded, the type becomes JSON, and the result is NULL.
 */
struct krc_type *krc_type_nest(struct krc_types *types, struct krc_type *type,
                               enum krc_type_kind kind, size_t count, int depth);

/* The schema that a value was written with, in any format.  `describe` fills in all of a type but
 * its name. */
struct krc_writer_schema {
    const void *self; /* identifies the schema */
    void (*describe)(const void *self, struct krc_types *types, struct krc_type *type);
    /* The schema lives only while its record is decoded.  Other schemas live as long as the
     * decoder. */
    bool is_temporary;
};

/* The fields of a temporary schema, each as a schema of its own that lives as long as the
 * decoder.  The caller frees the list. */
struct krc_schema_parts {
    const void **list;
    size_t count;
};

/* Describes a decimal type.  A precision below 1 is unknown. */
void krc_describe_decimal(int32_t precision, int32_t scale, struct krc_type *type);

/* Returns a name without its namespace, or "" for NULL. */
const char *krc_short_name(const char *name);

/* Returns the type as it is written with columns.portable.  The type's members are not
 * converted. */
struct krc_type krc_portable_type(const struct krc_type *type);

#endif
