/*
 * An Avro schema, with only what is needed to read the data that was written with it.
 */
#ifndef KRC_OUTPUT_DECODE_AVRO_SCHEMA_H
#define KRC_OUTPUT_DECODE_AVRO_SCHEMA_H

#include "base/arena.h"
#include "base/partition_map.h"
#include "output/decode/type.h"

enum krc_avro_kind {
    KRC_AVRO_NULL,
    KRC_AVRO_BOOLEAN,
    KRC_AVRO_INT,
    KRC_AVRO_LONG,
    KRC_AVRO_FLOAT,
    KRC_AVRO_DOUBLE,
    KRC_AVRO_BYTES,
    KRC_AVRO_STRING,
    KRC_AVRO_ARRAY,
    KRC_AVRO_MAP,
    KRC_AVRO_RECORD,
    KRC_AVRO_ENUM,
    KRC_AVRO_FIXED,
    KRC_AVRO_UNION,
};

enum krc_avro_logical {
    KRC_AVRO_PLAIN,
    KRC_AVRO_DATE,
    KRC_AVRO_TIME,
    KRC_AVRO_TIMESTAMP,
    KRC_AVRO_LOCAL_TIMESTAMP,
    KRC_AVRO_DECIMAL,
    KRC_AVRO_BIG_DECIMAL,
    KRC_AVRO_VARIABLE_DECIMAL, /* Debezium's record of a scale and a value */
    KRC_AVRO_UUID,
    KRC_AVRO_DURATION,
};

/* A field, a symbol (without a type), or a branch of a union (without a name). */
struct krc_avro_member {
    const char *name;
    const struct krc_avro_type *type;
    struct krc_type_alias *aliases;
    uint32_t name_len;
    /* The member's index among the record's fields, or among the union's branches that are not
     * null. */
    int32_t index;
};

struct krc_avro_type {
    enum krc_avro_kind kind;
    enum krc_avro_logical logical;
    int32_t scale; /* digits after the point, of a decimal or a second */
    /* A decimal's total number of digits, or less than 1 if it is unknown. */
    int32_t precision;
    int32_t count; /* the number of members, or the size of a fixed in bytes */
    /* The type's full name, or the name of its kind if the type is unnamed. */
    const char *name;
    struct krc_avro_member *members;
    /* The type of an array's items or a map's values. */
    const struct krc_avro_type *items;
    struct krc_type_alias *aliases;
    const char *unit; /* as in struct krc_type */
    bool is_of_connect;
    bool means_decimal; /* it is Debezium's record of a scale and a value, but stays a record */
    enum krc_string_kind string_kind;
};

/* Starts zeroed, except for the arena, which owns the types, and `has_connect_types`. */
struct krc_avro_parser {
    struct krc_arena *arena;
    /* Maps a type's name to its index in `named`. */
    struct krc_partition_map names;
    const struct krc_avro_type **named;
    size_t named_count;
    struct krc_avro_forward *forwards; /* names that were used before their definitions */
    size_t forward_count;
    bool has_connect_types;
};

/*
 * Parses a schema, which may use the names of the schemas that were parsed before it.
 * KRC_E_CORRUPT: it is not valid; KRC_E_NOMEM: also if the arena is over its limit.
 */
int krc_avro_parse(struct krc_avro_parser *parser, const char *text,
                   const struct krc_avro_type **type, krc_error *error) KRC_MUST_USE;
void krc_avro_parser_free(struct krc_avro_parser *parser);

/* Maps a logical type of Kafka Connect or Debezium to Avro's.  Returns PLAIN for other names. */
enum krc_avro_logical krc_connect_logical_type(const char *name, int32_t *scale);

/* Returns the unit of a Connect or Debezium type that stays an integer, or NULL. */
const char *krc_connect_unit(const char *name);

/* Returns what a type of Debezium says about its strings. */
enum krc_string_kind krc_connect_string_kind(const char *name);

#endif
