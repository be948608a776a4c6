/*
 * Decodes Avro's binary encoding.
 *
 * Visits while it reads, so no length or count leads to an allocation.
 *
 *   int, long, enum   zig-zag varint              float, double   little-endian
 *   bytes, string     length, bytes               union           index, value
 *   array, map        blocks: count, items; or -count, size in bytes, items; 0 ends them
 */
#include "output/decode/avro.h"

#include "base/calendar.h"

enum { RUN_MIN = 3 }; /* a shorter run does not pay */

static const enum krc_value_type integer_types[] = {
    [KRC_AVRO_PLAIN] = KRC_VALUE_INTEGER,
    [KRC_AVRO_DATE] = KRC_VALUE_DATE,
    [KRC_AVRO_TIME] = KRC_VALUE_TIME,
    [KRC_AVRO_TIMESTAMP] = KRC_VALUE_TIMESTAMP,
    [KRC_AVRO_LOCAL_TIMESTAMP] = KRC_VALUE_LOCAL_TIMESTAMP,
};

static inline struct krc_bytes take_bytes(struct krc_decoding *d)
{
    return krc_decoding_take(d, krc_decoding_take_small(d));
}

static inline bool is_like_fastavro(const struct krc_decoding *d)
{
    return d->visitor->dialect == KRC_DIALECT_PYTHON;
}

static void decode_boolean(struct krc_decoding *d)
{
    uint8_t byte = (uint8_t)krc_get_i8(&d->in);
    if (byte > 1)
        krc_decoding_refuse(d, "a boolean is neither 0 nor 1");
    KRC_VISIT(d, BOOLEAN, .integer = byte);
}

/* Databases have times that Python lacks, such as PostgreSQL's infinity and 24:00.  Times in nanoseconds
 * are always numbers there. */
static bool is_time_in_python(const struct krc_avro_type *type, int64_t ticks)
{
    int64_t per_day =
        type->logical == KRC_AVRO_DATE ? 1 : INT64_C(86400) * (type->scale == 3 ? 1000 : 1000000);
    if (type->logical == KRC_AVRO_TIME)
        return ticks >= 0 && ticks < per_day;
    return ticks >= KRC_FIRST_DAY * per_day && ticks < (KRC_LAST_DAY + 1) * per_day;
}

__attribute__((always_inline)) static inline void decode_integer(struct krc_decoding *d,
                                                                 const struct krc_avro_type *type)
{
    int64_t number = krc_decoding_take_varlong(d);
    if (type->kind == KRC_AVRO_INT && number != (int32_t)number)
        krc_decoding_refuse(d, "an int has more than 32 bits");
    bool stays_number =
        type->is_of_connect && is_like_fastavro(d) && !is_time_in_python(type, number);
    d->visitor->hints.unit = type->unit;
    krc_visit(d,
              &(struct krc_value){stays_number ? KRC_VALUE_INTEGER : integer_types[type->logical],
                                  type->scale, .integer = number});
}

const char *const krc_avro_duration_fields[3] = {"months", "days", "milliseconds"};

static void decode_duration(struct krc_decoding *d)
{
    KRC_VISIT(d, RECORD);
    for (int i = 0; i < 3; i++) {
        KRC_VISIT(d, FIELD, .scale = i, .bytes = krc_bytes_of(krc_avro_duration_fields[i]));
        KRC_VISIT(d, INTEGER, .integer = (int64_t)krc_decoding_take_fixed(d, 4, true));
    }
    KRC_VISIT(d, END_RECORD);
}

static bool is_too_long(struct krc_bytes unscaled, int64_t scale)
{
    return unscaled.len > KRC_DECIMAL_BYTES_MAX || scale > KRC_DECIMAL_SCALE_MAX ||
           scale < -KRC_DECIMAL_SCALE_MAX;
}

static void visit_decimal(struct krc_decoding *d, struct krc_bytes unscaled, int64_t scale)
{
    if (unscaled.len == 0 || is_too_long(unscaled, scale))
        KRC_VISIT(d, INVALID,
                  .bytes = krc_bytes_of("a decimal is empty, or has more than 1000 digits"));
    else
        KRC_VISIT(d, DECIMAL, .bytes = unscaled, .scale = (int32_t)scale);
}

/* Its `len` bytes contain other bytes, and the scale. */
static void decode_big_decimal(struct krc_decoding *d, int64_t len)
{
    const uint8_t *start = d->in.p;
    struct krc_bytes unscaled = take_bytes(d);
    visit_decimal(d, unscaled, krc_decoding_take_varlong(d));
    if (d->in.p - start != len)
        krc_decoding_refuse(d, "a big-decimal has a wrong length");
}

/* PostgreSQL's numeric can have 147,455 digits.  A consumer gets such a number as Debezium wrote it. */
static void decode_variable_decimal(struct krc_decoding *d)
{
    int64_t scale = krc_decoding_take_varlong(d);
    struct krc_bytes unscaled = take_bytes(d);
    if (!is_too_long(unscaled, scale) || d->visitor->dialect == KRC_DIALECT_COMMAND) {
        visit_decimal(d, unscaled, scale);
        return;
    }
    KRC_VISIT(d, RECORD);
    KRC_VISIT(d, FIELD, .bytes = krc_bytes_of("scale"));
    KRC_VISIT(d, INTEGER, .integer = scale);
    KRC_VISIT(d, FIELD, .scale = 1, .bytes = krc_bytes_of("value"));
    KRC_VISIT(d, BYTES, .bytes = unscaled);
    KRC_VISIT(d, END_RECORD);
}

static void decode_bytes(struct krc_decoding *d, const struct krc_avro_type *type, int64_t len)
{
    d->visitor->hints.unit = type->unit;
    if (type->logical == KRC_AVRO_DECIMAL)
        visit_decimal(d, krc_decoding_take(d, len), type->scale);
    else if (type->logical == KRC_AVRO_UUID)
        krc_visit_uuid(d, krc_decoding_take(d, len));
    else if (type->logical == KRC_AVRO_DURATION && is_like_fastavro(d))
        KRC_VISIT(d, DURATION, .bytes = krc_decoding_take(d, len));
    else if (type->logical == KRC_AVRO_PLAIN || is_like_fastavro(d))
        KRC_VISIT(d, BYTES, .bytes = krc_decoding_take(d, len));
    else if (type->logical == KRC_AVRO_BIG_DECIMAL)
        decode_big_decimal(d, len);
    else
        decode_duration(d);
}

__attribute__((always_inline)) static inline void decode_text(struct krc_decoding *d,
                                                              const struct krc_avro_type *type)
{
    bool is_uuid = false;
    if (type->string_kind != KRC_STRING_PLAIN) {
        d->visitor->hints.string_kind = type->string_kind;
        is_uuid = type->logical == KRC_AVRO_UUID && is_like_fastavro(d);
    }
    krc_visit(d, &(struct krc_value){is_uuid ? KRC_VALUE_UUID_TEXT : KRC_VALUE_STRING,
                                     .bytes = take_bytes(d)});
}

/* As krc_decode_avro, without a call for the most frequent types. */
__attribute__((always_inline)) static inline void
decode_member(struct krc_decoding *d, const struct krc_avro_type *type, int depth)
{
    if (type->kind == KRC_AVRO_INT || type->kind == KRC_AVRO_LONG)
        decode_integer(d, type);
    else if (type->kind == KRC_AVRO_STRING)
        decode_text(d, type);
    else if (type->kind == KRC_AVRO_DOUBLE && krc_left(&d->in) >= 8)
        KRC_VISIT(d, DOUBLE, .integer = (int64_t)__builtin_bswap64(krc_be64(krc_take(&d->in, 8))));
    else if (type->kind == KRC_AVRO_NULL)
        KRC_VISIT(d, NULL);
    else
        krc_decode_avro(d, type, depth);
}

static void decode_blocks(struct krc_decoding *d, const struct krc_avro_type *type, int depth)
{
    bool is_map = type->kind == KRC_AVRO_MAP;
    is_map ? KRC_VISIT(d, MAP) : KRC_VISIT(d, LIST);
    for (uint64_t left = 0;
         krc_decoding_ok(d) && (left > 0 || (left = krc_avro_take_block_count(d)) > 0); left--) {
        if (is_map)
            KRC_VISIT(d, FIELD, .bytes = take_bytes(d));
        krc_decode_avro(d, type->items, depth);
    }
    is_map ? KRC_VISIT(d, END_MAP) : KRC_VISIT(d, END_LIST);
}

/* Whether the byte is a whole varint, from 0 to `most`. */
static inline bool is_small_count(uint8_t byte, size_t most)
{
    return (byte & 0x81) == 0 && byte / 2 <= most;
}

/* At least 9 bytes are left.  False: the field is not simple. */
__attribute__((always_inline)) static inline bool
take_simple_field(struct krc_cursor *in, const struct krc_avro_type *type, struct krc_value *value)
{
    if (type->kind == KRC_AVRO_UNION && type->count == 2 && !krc_avro_is_ambiguous(type) &&
        is_small_count(*in->p, 1))
        type = type->members[*in->p++ / 2].type;
    value->scale = type->scale;
    value->is_truncated = false;
    if (type->kind == KRC_AVRO_INT || type->kind == KRC_AVRO_LONG) {
        value->type = integer_types[type->logical];
        return krc_take_short_varlong(in, &value->integer) &&
               (type->kind == KRC_AVRO_LONG || value->integer == (int32_t)value->integer);
    }
    if (type->kind == KRC_AVRO_STRING && is_small_count(*in->p, krc_left(in) - 1)) {
        value->type = KRC_VALUE_STRING;
        value->bytes = (struct krc_bytes){in->p + 1, *in->p / 2};
        in->p += 1 + value->bytes.len;
        return true;
    }
    if (type->kind == KRC_AVRO_DOUBLE) {
        value->type = KRC_VALUE_DOUBLE;
        value->integer = (int64_t)__builtin_bswap64(krc_be64(in->p));
        in->p += 8;
        return true;
    }
    if (type->kind == KRC_AVRO_BOOLEAN) {
        value->type = KRC_VALUE_BOOLEAN;
        value->integer = *in->p++;
        return value->integer <= 1;
    }
    value->type = KRC_VALUE_NULL;
    return type->kind == KRC_AVRO_NULL;
}

/* Returns how many.  Inline, its array would be in each frame of the recursion. */
__attribute__((noinline)) static int decode_run(struct krc_decoding *d,
                                                const struct krc_avro_member *fields, size_t most)
{
    struct krc_value values[KRC_RUN_MAX];
    struct krc_cursor in = d->in;
    size_t n = 0;
    for (; n < most && krc_left(&in) >= 9 && take_simple_field(&in, fields[n].type, &values[n]);
         n++)
        d->in.p = in.p;
    krc_visit_run(d, values, n);
    return (int)n;
}

/* Passes over the simple fields that the visitor does not need, and returns how many. */
__attribute__((noinline)) static int pass_unwanted(struct krc_decoding *d,
                                                   const struct krc_avro_member *fields, int count,
                                                   uint64_t lengths)
{
    struct krc_cursor in = d->in;
    struct krc_value value;
    int n = 0;
    if (d->values_left < 2 * (size_t)count)
        return 0;
    for (; n < count && (lengths >> fields[n].name_len % 64 & 1) && krc_left(&in) >= 9 &&
           take_simple_field(&in, fields[n].type, &value);
         n++)
        d->in.p = in.p;
    d->values_left -= 2 * (size_t)n;
    return n;
}

static void decode_fields(struct krc_decoding *d, const struct krc_avro_member *fields, int count,
                          int depth)
{
    KRC_VISIT(d, RECORD);
    const uint64_t unwanted = d->visitor->unwanted_lengths;
    for (int i = 0; i < count && krc_decoding_ok(d); i++) {
        if (unwanted != 0 && (i += pass_unwanted(d, fields + i, count - i, unwanted)) == count)
            break;
        size_t room = krc_room_for_run(d, (size_t)(count - i));
        if (room >= RUN_MIN && (i += decode_run(d, fields + i, room)) == count)
            break;
        if (i != fields[i].index || !d->visitor->counts_fields)
            KRC_VISIT(d, FIELD, .scale = fields[i].index, .bytes = krc_avro_name_of(&fields[i]));
        decode_member(d, fields[i].type, depth);
    }
    KRC_VISIT(d, END_RECORD);
}

/* Tells the visitor which decimal the record stands for.  Not inline, to keep the recursion small. */
__attribute__((noinline)) static void
decode_decimal_record(struct krc_decoding *d, const struct krc_avro_type *type, int depth)
{
    struct krc_decoding ahead = *d;
    int64_t scale = krc_decoding_take_varlong(&ahead);
    const struct krc_value meaning = {KRC_VALUE_DECIMAL, (int32_t)scale,
                                      .bytes = take_bytes(&ahead)};
    if (krc_decoding_ok(&ahead) && meaning.bytes.len > 0 && !is_too_long(meaning.bytes, scale))
        d->visitor->hints.meaning = &meaning;
    decode_fields(d, type->members, type->count, depth);
}

static void decode_named_branch(struct krc_decoding *d, const struct krc_avro_member *branch,
                                int depth)
{
    const struct krc_avro_member field = {branch->type->name, branch->type, NULL,
                                          (uint32_t)strlen(branch->type->name), branch->index};
    d->visitor->hints.is_in_union = true;
    decode_fields(d, &field, 1, depth);
}

/* An enum or a union. */
static void decode_choice(struct krc_decoding *d, const struct krc_avro_type *type, int depth)
{
    int64_t i = krc_decoding_take_small(d);
    if (i < 0 || i >= type->count) {
        krc_decoding_refuse(d, "the index of an enum or union is out of range");
        return;
    }
    const struct krc_avro_member *member = &type->members[i];
    if (type->kind == KRC_AVRO_ENUM) {
        d->visitor->hints.string_kind = KRC_STRING_SYMBOL;
        d->visitor->hints.symbol_number = (int32_t)i;
        KRC_VISIT(d, STRING, .bytes = krc_avro_name_of(member));
    } else if (member->type->kind == KRC_AVRO_NULL || !krc_avro_is_ambiguous(type) ||
               is_like_fastavro(d)) {
        decode_member(d, member->type, depth);
    } else {
        decode_named_branch(d, member, depth);
    }
}

void krc_decode_avro(struct krc_decoding *d, const struct krc_avro_type *type, int depth)
{
    enum krc_avro_kind kind = type->kind;
    if (++depth >= KRC_VALUE_DEPTH_MAX)
        krc_decoding_refuse(d, "values are nested 500 deep");
    else if (kind == KRC_AVRO_NULL)
        KRC_VISIT(d, NULL);
    else if (kind == KRC_AVRO_BOOLEAN)
        decode_boolean(d);
    else if (kind == KRC_AVRO_INT || kind == KRC_AVRO_LONG)
        decode_integer(d, type);
    else if (kind == KRC_AVRO_FLOAT || kind == KRC_AVRO_DOUBLE)
        krc_visit_real(d, kind == KRC_AVRO_FLOAT ? 4 : 8, true);
    else if (kind == KRC_AVRO_STRING)
        decode_text(d, type);
    else if (kind == KRC_AVRO_BYTES || kind == KRC_AVRO_FIXED)
        decode_bytes(d, type, kind == KRC_AVRO_FIXED ? type->count : krc_decoding_take_varlong(d));
    else if (type->logical == KRC_AVRO_VARIABLE_DECIMAL)
        decode_variable_decimal(d);
    else if (kind == KRC_AVRO_ARRAY || kind == KRC_AVRO_MAP)
        decode_blocks(d, type, depth);
    else if (type->means_decimal && d->visitor->reads_hints)
        decode_decimal_record(d, type, depth);
    else if (kind == KRC_AVRO_RECORD)
        decode_fields(d, type->members, type->count, depth);
    else
        decode_choice(d, type, depth);
}

void krc_decode_confluent_avro(struct krc_decoding *d, const struct krc_avro_type *type)
{
    if (type->kind == KRC_AVRO_BYTES)
        decode_bytes(d, type, (int64_t)krc_left(&d->in));
    else
        krc_decode_avro(d, type, 0);
}
