/*
 * The types of decoded values, whatever the format of their schema.  They become columns.
 */
#ifndef KRC_OUTPUT_DECODE_TYPE_H
#define KRC_OUTPUT_DECODE_TYPE_H

#include "base/arena.h"
#include "base/buffer.h"

/* Stores have these names.  NOTHING: no schema was seen yet.  JSON takes any value, such as one of a
 * recursive type.  A UINT32 is written as an INT64, but can widen to a UINT64. */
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

enum { KRC_TYPE_DEPTH_MAX = 16, KRC_TYPES_MAX = 4000, KRC_DECIMAL_DIGITS = 38 };

/* A LIST has one member, and so has a MAP, whose keys are strings.  A RECORD has at least one. */
struct krc_type {
    const char *name; /* of a record's field */
    enum krc_type_kind kind;
    int32_t scale;                 /* digits after the point: of a decimal; 3, 6 or 9 of a second */
    const char *record;            /* the name of a RECORD's type; NULL: none */
    struct krc_type *first, *next; /* its first member; the one after itself */
    bool is_required;              /* never null; decoded values can always be null */
    int32_t precision;             /* all digits of a DECIMAL */
    const char *renamed_from;      /* the field's name in schemas; NULL: `name` */
};

/* Owns types.  Begins all zero, and remembers if memory has run out. */
struct krc_types {
    struct krc_arena arena;
    size_t count;
    bool has_failed;
};

/* Gives a type at this depth (from 0) a kind and `count` members, and returns the first.  If that is
 * none or exceeds a limit, the type becomes JSON, and the result is NULL. */
struct krc_type *krc_type_nest(struct krc_types *types, struct krc_type *type,
                               enum krc_type_kind kind, size_t count, int depth);

/* A schema, which lives as long as its decoder.  `describe` fills in all of a type but its name. */
struct krc_writer_schema {
    const void *self; /* identifies it */
    void (*describe)(const void *self, struct krc_types *types, struct krc_type *type);
};

/* Whether records are versions of one type.  As in Avro, their namespaces may differ. */
bool krc_is_same_record(const char *name, const char *other);

/* Adds a schema's fields to a type, and widens its numbers.  What conflicts is left out. */
void krc_type_widen(struct krc_types *types, struct krc_type *type,
                    const struct krc_writer_schema *schema);

/* SQL engines ignore case, so of the fields "e" and "E", the second becomes "E_1".  The type must not
 * be widened or printed afterwards. */
void krc_type_rename_duplicates(struct krc_types *types, struct krc_type *type);

/* As JSON, for a store.  KRC_E_CORRUPT: the text is not valid. */
int krc_type_print(const struct krc_type *type, struct krc_buffer *text,
                   krc_error *error) KRC_MUST_USE;
struct krc_json;
int krc_type_parse(struct krc_types *types, struct krc_type *type, const struct krc_json *json,
                   krc_error *error) KRC_MUST_USE;

#endif
