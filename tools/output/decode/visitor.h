/*
 * What decoders produce: typed values, one call each.  The JSON printer is one visitor.
 *
 * A list is LIST, its values, END_LIST.  A map or a record is alike, with a FIELD before each value.
 */
#ifndef KRC_OUTPUT_DECODE_VISITOR_H
#define KRC_OUTPUT_DECODE_VISITOR_H

#include "base/error.h"

/* The types from INTEGER to LOCAL_TIMESTAMP have an `integer`; those from STRING on have `bytes`. */
enum krc_value_type {
    KRC_VALUE_LIST,
    KRC_VALUE_MAP,
    KRC_VALUE_RECORD,
    KRC_VALUE_END_LIST,
    KRC_VALUE_END_MAP,
    KRC_VALUE_END_RECORD,
    KRC_VALUE_NULL,
    KRC_VALUE_FLOAT,
    KRC_VALUE_DOUBLE,
    KRC_VALUE_INTEGER,
    KRC_VALUE_UNSIGNED,        /* to be cast to uint64_t */
    KRC_VALUE_BOOLEAN,         /* 0 or 1 */
    KRC_VALUE_DATE,            /* days since 1970 */
    KRC_VALUE_TIME,            /* ticks since midnight; a second has 10^scale ticks */
    KRC_VALUE_TIMESTAMP,       /* ticks as in KRC_VALUE_TIME, since 1970 in UTC */
    KRC_VALUE_LOCAL_TIMESTAMP, /* as KRC_VALUE_TIMESTAMP, without a time zone */
    KRC_VALUE_STRING,
    /* The name of a record's field, or a key of a map. */
    KRC_VALUE_FIELD,
    KRC_VALUE_BYTES,
    KRC_VALUE_JSON,      /* a document that has no schema */
    KRC_VALUE_DECIMAL,   /* a big-endian two's complement number, divided by 10^scale */
    KRC_VALUE_UUID,      /* 16 bytes, or 36 characters */
    KRC_VALUE_DURATION,  /* Avro's 12 bytes; only in KRC_DIALECT_PYTHON */
    KRC_VALUE_UUID_TEXT, /* a text that was not checked; only in KRC_DIALECT_PYTHON */
    KRC_VALUE_INVALID,   /* replaces an undecodable value, and says why; decoding continues */
};

/* These limits allow decimals of 1,000 digits. */
enum { KRC_DECIMAL_BYTES_MAX = 416, KRC_DECIMAL_SCALE_MAX = 1000 };
enum { KRC_DECIMAL_TEXT_SIZE = 3 * KRC_DECIMAL_BYTES_MAX + KRC_DECIMAL_SCALE_MAX };

/* No decoder nests lists, maps and records deeper than this. */
enum { KRC_VALUE_DEPTH_MAX = 500 };

struct krc_value {
    enum krc_value_type type;
    /* The number of digits after the point.  For a record's KRC_VALUE_FIELD, it is the field's
     * index instead. */
    int32_t scale;
    union {
        double real;
        int64_t integer;
        struct krc_bytes bytes; /* valid during the call */
    };
    bool is_truncated; /* a TIMESTAMP or a real number had more digits */
};

/* Some data can be presented in several ways. */
enum krc_value_dialect {
    KRC_DIALECT_COMMAND,
    /* Protobuf's fields without presence have their defaults, and its 64-bit integers are numbers.
     * A field that has no canonical form gets another one, and is never INVALID. */
    KRC_DIALECT_CONSUMER,
    /* Avro's unions do not name their branches, and the logical types are those that fastavro knows.
     * JSON, and the Protobuf of a consumer, have the values that json.loads makes of their text. */
    KRC_DIALECT_PYTHON,
};

/* What a schema says about a string, beyond that it is text. */
enum krc_string_kind {
    KRC_STRING_PLAIN,
    KRC_STRING_SYMBOL, /* of an enum whose symbols have numbers */
    KRC_STRING_UUID,
    KRC_STRING_TIME,    /* in ISO 8601 */
    KRC_STRING_SECONDS, /* a duration, such as 1.5s */
};

/* What only the schema knows of the next value.  A visitor that reads the hints also clears them. */
struct krc_value_hints {
    const char *unit;                /* of an integer or of bytes, as in struct krc_type */
    const struct krc_value *meaning; /* the date, time or decimal that a RECORD stands for */
    enum krc_string_kind string_kind;
    int32_t symbol_number;
    bool is_in_union; /* a RECORD only names the branch of a union */
};

struct krc_json_shape;
struct krc_writer_schema;

/* The first member of a visitor's own state.  `visit` checks the text of a STRING, FIELD or JSON,
 * which it can do while it copies it; KRC_E_CORRUPT makes the data undecodable.  Data may fail to
 * decode after any number of values, and the visitor's owner then drops them. */
struct krc_visitor {
    int (*visit)(struct krc_visitor *visitor, const struct krc_value *value, krc_error *error);
    /* Whether the next value keeps its type; else, or if this is NULL, it becomes JSON.  Protobuf has
     * rules of its own for that. */
    bool (*is_typed)(const struct krc_visitor *visitor);
    /* Gets the schema before the first value.  It is NULL if `is_typed` is. */
    int (*begin)(struct krc_visitor *visitor, const struct krc_writer_schema *schema,
                 krc_error *error);
    /*
     * While this is set, the visitor needs no FIELD before a record's first member, or before a
     * member that directly follows the previous member.
     */
    bool counts_fields;
    /* How to read the next value, if that keeps its type, and is JSON whose own schema
     * leaves its type or its members open.  NULL: as one document. */
    const struct krc_json_shape *(*shape_of_document)(const struct krc_visitor *visitor);
    /*
     * As `visit` for each of the next fields of a record, but much faster.  No value may be nested,
     * invalid or truncated.  Call it only while `counts_fields` is set.
     */
    int (*visit_fields)(struct krc_visitor *visitor, const struct krc_value *values, size_t count,
                        krc_error *error);
    /* Learns of a member of the current record that its schema does not declare, and that is not
     * visited.  Protobuf calls it once at the end, with a NULL name.  It may be NULL. */
    void (*note_undeclared)(struct krc_visitor *visitor, struct krc_bytes name);
    /* A visitor may set this when it gets a RECORD.  It has bit N % 64 if the visitor needs no field of
     * that record whose name has N bytes, so a decoder may only check such fields. */
    uint64_t unwanted_lengths;
    enum krc_value_dialect dialect;
    struct krc_value_hints hints;
    /* Protobuf gives its hints only on request.  It then also begins each message with the declared
     * defaults of its fields, during which `is_at_default` is set. */
    bool reads_hints, is_at_default;
};

/* The most for any record.  A consumer's Protobuf may always use all of it, because each absent field
 * has its default, so a short message of a wide type is sound although it grows a thousandfold. */
enum { KRC_DECODED_MAX = 64 << 20 };

/* A few bytes can stand for endless values, such as an array of 2^60 nulls.  So `len` bytes yield
 * at most this many values, and this many bytes of JSON. */
static inline size_t krc_decoded_max(size_t len)
{
    const size_t base = 64 << 10, per_byte = 256, max = KRC_DECODED_MAX;
    return len < (max - base) / per_byte ? base + per_byte * len : max;
}

#endif
