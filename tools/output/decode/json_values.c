/*
 * Decodes JSON into the typed values that its schema (its shape) declares.
 *
 * One pass over the text, whose recursion the depth of shapes limits.  A value of another type than its
 * shape's is INVALID.  As in Kafka Connect, bytes are base64, times are integers, and a decimal is a
 * number or the base64 of its unscaled value.
 */
#include "output/decode/json_values.h"

#include <float.h>
#include <math.h>

#include "base/base64.h"
#include "output/decode/json_tokens.h"

struct json_walk {
    struct krc_decoding *d;
    struct krc_cursor *in;
    struct krc_buffer text, binary;
    bool has_rest, has_left_out, is_lenient;
};

static void walk_value(struct json_walk *w, const struct krc_json_shape *shape);

static void keep_result(struct json_walk *w, int rc)
{
    if (rc < 0)
        w->d->rc = rc;
}

static inline void expect_token(struct json_walk *w, uint8_t c)
{
    w->in->failed |= !krc_json_take(w->in, c);
}

static struct krc_bytes walk_string(struct json_walk *w)
{
    struct krc_bytes string;
    keep_result(w, krc_json_take_string(w->in, &w->text, &string, w->d->error));
    return string;
}

static void pass_over_value(struct json_walk *w)
{
    w->text.len = 0;
    int rc = krc_json_copy(&w->text, krc_json_take_value(w->in), w->d->error);
    keep_result(w, rc);
    w->in->failed |= rc == 0;
}

static void leave_out(struct json_walk *w, struct krc_bytes name)
{
    struct krc_visitor *v = w->d->visitor;
    w->has_left_out = true;
    if (v->note_undeclared != NULL && krc_decoding_ok(w->d))
        v->note_undeclared(v, name);
}

/* ---- Scalars.  Each function takes its token, and returns false if that has no such value ------ */

static bool read_base64(struct json_walk *w, struct krc_bytes *bytes)
{
    struct krc_bytes text = walk_string(w);
    keep_result(w, krc_buffer_reserve(&w->binary, text.len + 1, w->d->error));
    bytes->data = w->binary.data;
    return krc_decoding_ok(w->d) && krc_base64_decode(w->binary.data, &bytes->len, text);
}

static bool read_unscaled(struct json_walk *w, struct krc_value *value)
{
    return read_base64(w, &value->bytes) && value->bytes.len > 0 &&
           value->bytes.len <= KRC_DECIMAL_BYTES_MAX;
}

/* Jackson writes these three as strings. */
static bool read_special_real(struct json_walk *w, double *real)
{
    struct krc_bytes text = walk_string(w);
    *real = krc_bytes_are(text, "NaN")        ? NAN
            : krc_bytes_are(text, "Infinity") ? INFINITY
                                              : -INFINITY;
    return *real != -INFINITY || krc_bytes_are(text, "-Infinity");
}

static bool read_quoted(struct json_walk *w, struct krc_value *value)
{
    switch (value->type) {
    case KRC_VALUE_BYTES:
        return read_base64(w, &value->bytes);
    case KRC_VALUE_DECIMAL:
        return read_unscaled(w, value);
    case KRC_VALUE_FLOAT:
    case KRC_VALUE_DOUBLE:
        return read_special_real(w, &value->real);
    default:
        value->bytes = walk_string(w);
        return value->type == KRC_VALUE_STRING;
    }
}

/* Below the least normal number, digits are lost. */
static bool is_rounded(const struct krc_json_number *n, bool is_float, double real)
{
    return !krc_json_is_kept(n, real) ||
           (is_float && n->mantissa > (n->exponent == 0 ? 1U << FLT_MANT_DIG : 999999999U)) ||
           (n->mantissa != 0 && fabs(real) < (is_float ? (double)FLT_MIN : DBL_MIN));
}

static bool read_numeric(struct json_walk *w, enum krc_type_kind kind, struct krc_value *value)
{
    struct krc_json_number number = krc_json_take_number(w->in);
    if (kind >= KRC_TYPE_INT32 && kind <= KRC_TYPE_LOCAL_TIMESTAMP)
        return krc_json_to_integer(&number, &value->integer) &&
               (kind != KRC_TYPE_INT32 || value->integer == (int32_t)value->integer);
    if (kind == KRC_TYPE_FLOAT || kind == KRC_TYPE_DOUBLE) {
        bool fits = krc_json_to_real(&number, kind == KRC_TYPE_FLOAT, &value->real);
        value->is_truncated = is_rounded(&number, kind == KRC_TYPE_FLOAT, value->real);
        return fits;
    }
    keep_result(w, krc_buffer_reserve(&w->binary, KRC_DECIMAL_BYTES_MAX, w->d->error));
    return kind == KRC_TYPE_DECIMAL && krc_decoding_ok(w->d) &&
           krc_json_to_decimal(&number, w->binary.data, value);
}

static bool begins_number(uint8_t c)
{
    return c == '-' || (c >= '0' && c <= '9');
}

/* After the opening bracket, or an entry: whether another one follows. */
__attribute__((always_inline)) static inline bool has_entry(struct json_walk *w, uint8_t close,
                                                            bool is_first)
{
    if (!krc_decoding_ok(w->d) || krc_json_take(w->in, close))
        return false;
    if (!is_first)
        expect_token(w, ',');
    return true;
}

/* {"scale":2,"value":"BNI="}, after its brace. */
static bool read_scaled_decimal(struct json_walk *w, struct krc_value *value)
{
    struct krc_value scale = {0};
    bool has_scale = false, has_value = false;
    size_t members = 0;
    for (bool is_first = true; has_entry(w, '}', is_first); is_first = false) {
        struct krc_bytes name = walk_string(w);
        if (++members > 2)
            leave_out(w, name);
        expect_token(w, ':');
        if (krc_bytes_are(name, "scale") && begins_number(krc_json_peek(w->in)))
            has_scale = read_numeric(w, KRC_TYPE_INT32, &scale);
        else if (krc_bytes_are(name, "value") && krc_json_peek(w->in) == '"')
            has_value = read_unscaled(w, value);
        else
            pass_over_value(w);
    }
    value->scale = (int32_t)scale.integer;
    return has_scale && has_value && value->scale >= -KRC_DECIMAL_SCALE_MAX &&
           value->scale <= KRC_DECIMAL_SCALE_MAX;
}

static bool read_number_as_text(struct json_walk *w, struct krc_value *value)
{
    const uint8_t *first = w->in->p;
    (void)krc_json_take_number(w->in);
    value->bytes = (struct krc_bytes){first, (size_t)(w->in->p - first)};
    return true;
}

static bool read_scalar(struct json_walk *w, const struct krc_json_shape *shape, uint8_t first,
                        struct krc_value *value)
{
    if (first == '"' && !shape->has_own_scale)
        return read_quoted(w, value) && !shape->is_wide_integer;
    if (begins_number(first) && shape->takes_numbers)
        return read_number_as_text(w, value);
    if (begins_number(first))
        return read_numeric(w, shape->kind, value);
    if (shape->has_own_scale && krc_json_take(w->in, '{'))
        return read_scaled_decimal(w, value);
    value->integer = krc_json_take_text(w->in, krc_bytes_of("true"));
    if (value->integer || krc_json_take_text(w->in, krc_bytes_of("false")))
        return shape->kind == KRC_TYPE_BOOLEAN;
    pass_over_value(w);
    return false;
}

__attribute__((noinline)) static void walk_scalar(struct json_walk *w,
                                                  const struct krc_json_shape *shape, uint8_t first)
{
    static const struct {
        enum krc_value_type type;
        const char *fault;
    } scalars[] = {
        [KRC_TYPE_NOTHING] = {KRC_VALUE_INVALID,
                              "it has no schema, and the field has had several types"},
        [KRC_TYPE_BOOLEAN] = {KRC_VALUE_BOOLEAN, "it is not a boolean"},
        [KRC_TYPE_INT32] = {KRC_VALUE_INTEGER, "it is not an integer of 32 bits"},
        [KRC_TYPE_INT64] = {KRC_VALUE_INTEGER, "it is not an integer of 64 bits"},
        [KRC_TYPE_DATE] = {KRC_VALUE_DATE, "it is not a number of days"},
        [KRC_TYPE_TIME] = {KRC_VALUE_TIME, "it is not an integer of 64 bits"},
        [KRC_TYPE_TIMESTAMP] = {KRC_VALUE_TIMESTAMP, "it is not an integer of 64 bits"},
        [KRC_TYPE_LOCAL_TIMESTAMP] = {KRC_VALUE_LOCAL_TIMESTAMP, "it is not an integer of 64 bits"},
        [KRC_TYPE_FLOAT] = {KRC_VALUE_FLOAT, "it is not a float"},
        [KRC_TYPE_DOUBLE] = {KRC_VALUE_DOUBLE, "it is not a double"},
        [KRC_TYPE_DECIMAL] = {KRC_VALUE_DECIMAL, "it is not a decimal"},
        [KRC_TYPE_STRING] = {KRC_VALUE_STRING, "it is not a string"},
        [KRC_TYPE_BYTES] = {KRC_VALUE_BYTES, "it is not base64"},
        [KRC_TYPE_LIST] = {KRC_VALUE_INVALID, "it is not an array"},
        [KRC_TYPE_MAP] = {KRC_VALUE_INVALID, "it is not an object"},
        [KRC_TYPE_RECORD] = {KRC_VALUE_INVALID, "it is not an object"}};
    struct krc_value value = {scalars[shape->kind].type, .scale = shape->scale};
    if (read_scalar(w, shape, first, &value))
        krc_visit(w->d, &value);
    else if (w->is_lenient)
        KRC_VISIT(w->d, NULL);
    else
        KRC_VISIT(w->d, INVALID, .bytes = krc_bytes_of(scalars[shape->kind].fault));
}

/* ---- Nesting --------------------------------------------------------------------------------- */

__attribute__((always_inline)) static inline bool take_name_of(struct krc_cursor *in,
                                                               const struct krc_json_shape *field)
{
    size_t len = field->name.len;
    bool is_next = krc_json_peek(in) == '"' && krc_left(in) > len + 1 && in->p[len + 1] == '"' &&
                   field->is_plain_name && krc_begins_with(in->p + 1, field->name);
    in->p += is_next ? len + 2 : 0;
    return is_next;
}

static inline bool may_be_simple(const struct krc_json_shape *field)
{
    return field->kind == KRC_TYPE_STRING ||
           (field->kind == KRC_TYPE_INT64 && field->twin == NULL) || field->kind == KRC_TYPE_INT32;
}

/* False: the next member is another field, or is not simple. */
static inline bool take_simple_member(struct krc_cursor *in, const struct krc_json_shape *field,
                                      struct krc_value *value)
{
    if (!may_be_simple(field) || !take_name_of(in, field) || !krc_json_take(in, ':'))
        return false;
    *value = (struct krc_value){.type = KRC_VALUE_STRING};
    if (field->kind == KRC_TYPE_STRING)
        return krc_json_take_simple_string(in, &value->bytes);
    value->type = KRC_VALUE_INTEGER;
    return krc_json_take_simple_integer(in, &value->integer) &&
           (field->kind == KRC_TYPE_INT64 || value->integer <= INT32_MAX);
}

/* Returns how many. */
__attribute__((noinline)) static size_t walk_run(struct krc_decoding *d,
                                                 const struct krc_json_shape *fields, size_t count)
{
    struct krc_value values[KRC_RUN_MAX];
    struct krc_cursor in = d->in;
    size_t n = 0, most = krc_room_for_run(d, count);
    for (; n < most && (n == 0 || krc_json_take(&in, ',')) &&
           take_simple_member(&in, &fields[n], &values[n]);
         n++)
        d->in.p = in.p;
    krc_visit_run(d, values, n);
    return n;
}

/* A visitor that does not count fields prints them, and must not get the value twice. */
__attribute__((noinline)) static void walk_twins(struct json_walk *w,
                                                 const struct krc_json_shape *field)
{
    const struct krc_cursor before = *w->in;
    bool was_lenient = w->is_lenient;
    w->is_lenient |= field->is_lenient;
    walk_value(w, field);
    bool had_rest = w->has_rest, had_left_out = w->has_left_out;
    if (krc_decoding_ok(w->d) && w->d->visitor->counts_fields) {
        *w->in = before;
        w->is_lenient = was_lenient || field->twin->is_lenient;
        KRC_VISIT(w->d, FIELD, .scale = (int32_t)field->twin->position, .bytes = field->twin->name);
        walk_value(w, field->twin);
    }
    w->has_rest = had_rest;
    w->has_left_out = had_left_out;
    w->is_lenient = was_lenient;
}

/* Reads an object again from `members` on, and visits the members without a field as one map. */
__attribute__((noinline)) static void
walk_additional(struct json_walk *w, const struct krc_json_shape *record, const uint8_t *members)
{
    const struct krc_json_shape *map = record->additional;
    bool was_lenient = w->is_lenient;
    if (map == NULL || !krc_decoding_ok(w->d) || !w->d->visitor->counts_fields)
        return;
    w->in->p = members;
    w->is_lenient = true;
    KRC_VISIT(w->d, FIELD, .scale = (int32_t)(record->count + record->twins), .bytes = map->name);
    KRC_VISIT(w->d, MAP);
    for (bool is_first = true; has_entry(w, '}', is_first); is_first = false) {
        struct krc_bytes name = walk_string(w);
        expect_token(w, ':');
        if (krc_json_shape_field(record, name) != NULL) {
            (void)krc_json_take_value(w->in);
            continue;
        }
        KRC_VISIT(w->d, FIELD, .bytes = name);
        walk_value(w, map->members);
    }
    KRC_VISIT(w->d, END_MAP);
    w->is_lenient = was_lenient;
}

/* Members mostly come in the order of the schema. */
static void walk_record(struct json_walk *w, const struct krc_json_shape *shape)
{
    const struct krc_json_shape *next = shape->members, *end = next + shape->count;
    const uint8_t *members = w->in->p;
    bool has_others = false;
    KRC_VISIT(w->d, RECORD);
    for (bool is_first = true; has_entry(w, '}', is_first); is_first = false) {
        size_t run =
            next < end && may_be_simple(next) ? walk_run(w->d, next, (size_t)(end - next)) : 0;
        next += run;
        if (run > 0)
            continue;
        struct krc_bytes name = {};
        const struct krc_json_shape *field =
            next < end && take_name_of(w->in, next)
                ? next
                : krc_json_shape_field(shape, name = walk_string(w));
        expect_token(w, ':');
        if (field == NULL) {
            w->has_rest = has_others = true;
            if (shape->additional == NULL)
                leave_out(w, name);
            pass_over_value(w);
            continue;
        }
        if (field != next || !w->d->visitor->counts_fields)
            KRC_VISIT(w->d, FIELD, .scale = (int32_t)(field - shape->members),
                      .bytes = field->name);
        field->twin == NULL ? walk_value(w, field) : walk_twins(w, field);
        next = field->twin == NULL ? field + 1 : end;
    }
    if (has_others)
        walk_additional(w, shape, members);
    KRC_VISIT(w->d, END_RECORD);
}

static void walk_items(struct json_walk *w, const struct krc_json_shape *shape)
{
    bool is_map = shape->kind == KRC_TYPE_MAP;
    is_map ? KRC_VISIT(w->d, MAP) : KRC_VISIT(w->d, LIST);
    for (bool is_first = true; has_entry(w, is_map ? '}' : ']', is_first); is_first = false) {
        if (is_map) {
            KRC_VISIT(w->d, FIELD, .bytes = walk_string(w));
            expect_token(w, ':');
        }
        walk_value(w, shape->members);
    }
    is_map ? KRC_VISIT(w->d, END_MAP) : KRC_VISIT(w->d, END_LIST);
}

static void walk_document(struct json_walk *w)
{
    const struct krc_json_shape *shape;
    const struct krc_visitor *v = w->d->visitor;
    bool may_ask = v->shape_of_document != NULL && krc_decoding_ok(w->d);
    if (may_ask && (shape = v->shape_of_document(v)) != NULL)
        walk_value(w, shape);
    else
        KRC_VISIT(w->d, JSON, .bytes = krc_json_take_value(w->in));
}

/* The column may be from a version that had only numbers, or any JSON. */
static bool wants_text(const struct json_walk *w)
{
    const struct krc_visitor *v = w->d->visitor;
    return krc_decoding_ok(w->d) && v->is_typed(v) && v->shape_of_document(v) == NULL;
}

static void walk_value(struct json_walk *w, const struct krc_json_shape *shape)
{
    uint8_t first = krc_json_peek(w->in);
    if (first == 'n' && krc_json_take_text(w->in, krc_bytes_of("null")))
        KRC_VISIT(w->d, NULL);
    else if (shape->kind == KRC_TYPE_JSON || (shape->takes_numbers && !wants_text(w)))
        walk_document(w);
    else if (shape->kind < KRC_TYPE_LIST ||
             !krc_json_take(w->in, shape->kind == KRC_TYPE_LIST ? '[' : '{'))
        walk_scalar(w, shape, first);
    else if (shape->kind == KRC_TYPE_RECORD)
        walk_record(w, shape);
    else
        walk_items(w, shape);
}

enum krc_json_rest krc_decode_json(struct krc_decoding *d, const struct krc_json_shape *shape)
{
    struct json_walk w = {d, .in = &d->in};
    walk_value(&w, shape);
    (void)krc_json_peek(w.in);
    if (d->rc >= 0 && (w.in->failed || krc_left(w.in) > 0))
        d->rc = krc_fail(d->error, KRC_E_CORRUPT, "not valid JSON");
    krc_buffer_free(&w.text);
    krc_buffer_free(&w.binary);
    return w.has_left_out ? KRC_JSON_REST_LEFT_OUT
           : w.has_rest   ? KRC_JSON_REST_IN_MAP
                          : KRC_JSON_NO_REST;
}
