/*
 * Follows paths through JSON where it lies.  One pass checks the text and finds the fields.
 *
 * The search of a time field checks only quotes and brackets, because a replay looks at each record,
 * and a record's directory must not depend on a flaw elsewhere in its value.
 */
#include "output/decode/json_search.h"

#include "output/decode/envelope.h"
#include "output/decode/json_syntax.h"
#include "output/decode/json_tokens.h"
#include "output/decode/json_values.h"

/* Its functions take and return positions as those of json_syntax.h do. */
struct json_search {
    struct krc_field_search *search;
    const uint8_t *last;
    bool is_strict, is_in_envelope;
    int rc; /* of a failure other than invalid JSON */
    krc_error *error;
    struct krc_bytes rare_name;
};

/* ---- Values ---------------------------------------------------------------------------------- */

struct decimal_visitor {
    struct krc_visitor visitor;
    struct krc_field_value *field;
    struct krc_buffer *unscaled;
};

static int keep_decimal(struct krc_visitor *visitor, const struct krc_value *value,
                        krc_error *error)
{
    struct decimal_visitor *v = (struct decimal_visitor *)visitor;
    if (value->type != KRC_VALUE_DECIMAL)
        return KRC_OK;
    KRC_TRY(krc_buffer_append(v->unscaled, value->bytes.data, value->bytes.len, error));
    v->field->stored = v->field->value;
    v->field->value = *value;
    v->field->value.bytes.data = v->unscaled->data;
    return KRC_OK;
}

/* Converts base64, or Debezium's object with a scale.  The path's buffer may have the unescaped base64,
 * which is then lost. */
static int read_decimal(struct json_search *j, uint64_t path, struct krc_bytes token,
                        const struct krc_json_shape *shape)
{
    struct krc_found_fields *found = j->search->found;
    struct decimal_visitor v = {
        {.visit = keep_decimal}, &found->values[path], krc_buffer_of_path(found, path)};
    struct krc_decoding d = {krc_cursor(token.data, token.len), &v.visitor, 1, KRC_OK, j->error};
    (void)krc_decode_json(&d, shape);
    if (*token.data == '"' && v.field->stored.type != KRC_VALUE_NULL)
        v.field->stored.bytes = (struct krc_bytes){token.data + 1, token.len - 2};
    return d.rc == KRC_E_CORRUPT ? KRC_OK : d.rc;
}

/* A value that does not fit its schema, such as an ISO time for a timestamp, stays what JSON says. */
[[gnu::noinline]] static int apply_shape(struct json_search *j, uint64_t path,
                                         struct krc_bytes token, const struct krc_json_shape *shape)
{
    struct krc_field_value *field = &j->search->found->values[path];
    struct krc_value *value = &field->value;
    struct krc_json_number number;
    field->typing = shape->kind != KRC_TYPE_JSON ? KRC_TYPED_BY_SCHEMA : KRC_TYPED_BY_JSON;
    if (shape->kind == KRC_TYPE_DECIMAL && (*token.data == '"' || *token.data == '{'))
        return read_decimal(j, path, token, shape);
    if (value->type == KRC_VALUE_STRING) {
        field->string_kind = shape->string_kind;
        if (shape->takes_numbers && krc_json_read_number(value->bytes, &number))
            value->type = KRC_VALUE_JSON;
    } else if (krc_is_container(value)) {
        field->shape = j->is_in_envelope && shape->kind >= KRC_TYPE_LIST ? shape : NULL;
    } else if (krc_shape_is_logical(shape) && shape->kind != KRC_TYPE_DECIMAL) {
        int64_t ticks = value->integer;
        bool is_integer =
            value->type == KRC_VALUE_INTEGER ||
            (krc_json_read_number(token, &number) && krc_json_to_integer(&number, &ticks));
        field->has_unit = !is_integer;
        if (is_integer)
            *value = (struct krc_value){KRC_VALUE_DATE + (shape->kind - KRC_TYPE_DATE),
                                        shape->scale, .integer = ticks};
    } else if (shape->unit != NULL) {
        krc_field_apply_unit(field, shape->unit);
    }
    return KRC_OK;
}

/* Takes only the one way to write an integer, so that printing it gives the token again. */
static inline const uint8_t *take_plain_integer(const uint8_t *p, struct krc_value *value)
{
    bool is_negative = *p == '-';
    const uint8_t *first = p + is_negative;
    uint64_t magnitude = 0;
    for (p = first; krc_is_digit(*p); p++)
        magnitude = magnitude * 10 + (*p - '0');
    if (*p == '.' || (*p | 0x20) == 'e' || p == first || p - first > 19 || magnitude > INT64_MAX ||
        (*first == '0' && (is_negative || p - first > 1)))
        return NULL;
    *value = (struct krc_value){KRC_VALUE_INTEGER,
                                .integer = is_negative ? -(int64_t)magnitude : (int64_t)magnitude};
    return p;
}

static inline const uint8_t *take_plain_string(const uint8_t *p, const uint8_t *last,
                                               struct krc_value *value)
{
    const uint8_t *end = krc_json_pass_ascii(++p, last);
    *value = (struct krc_value){KRC_VALUE_STRING, .bytes = {p, (size_t)(end - p)}};
    return *end == '"' ? end + 1 : NULL;
}

/* For any token but a string or an integer. */
static inline struct krc_value value_of_token(struct krc_bytes token)
{
    bool is_word = *token.data > '9' && *token.data < '{';
    if (is_word && krc_bytes_are(token, "null"))
        return (struct krc_value){.type = KRC_VALUE_NULL};
    if (is_word && (krc_bytes_are(token, "true") || krc_bytes_are(token, "false")))
        return (struct krc_value){KRC_VALUE_BOOLEAN, .integer = *token.data == 't'};
    return (struct krc_value){KRC_VALUE_JSON, .bytes = token};
}

/* The string has an escape, or a letter beyond ASCII. */
[[gnu::noinline]] static int read_rare_string(struct json_search *j, uint64_t path,
                                              struct krc_bytes token)
{
    struct krc_cursor in = krc_cursor(token.data, token.len);
    struct krc_value value = {.type = KRC_VALUE_STRING};
    KRC_TRY(krc_json_take_string(&in, krc_buffer_of_path(j->search->found, path), &value.bytes,
                                 j->error));
    krc_field_set(&j->search->found->values[path], KRC_TYPED_BY_JSON, value);
    return KRC_OK;
}

/* ---- Containers ------------------------------------------------------------------------------ */

static const uint8_t *position_of(const struct json_search *j, const struct krc_cursor *in,
                                  int depth)
{
    return in->failed || (in->p > j->last && depth > 0) ? NULL : in->p;
}

[[gnu::noinline]] static const uint8_t *pass_loosely(const struct json_search *j, const uint8_t *p,
                                                     int depth)
{
    const uint8_t *end = *p == '"' ? krc_json_pass_string(p, j->last) : krc_json_pass_digits(p);
    if (end != NULL && (*end == ',' || *end == '}'))
        return end;
    struct krc_cursor in = {.p = p, .end = j->last + 1};
    (void)krc_json_take_value(&in);
    return position_of(j, &in, depth);
}

[[gnu::always_inline]] static inline const uint8_t *pass_json(const struct json_search *j,
                                                              const uint8_t *p, int depth)
{
    return j->is_strict ? krc_json_pass_value(p, j->last, depth) : pass_loosely(j, p, depth);
}

[[gnu::always_inline]] static inline const uint8_t *
search_json_value(struct json_search *j, const uint8_t *p, uint64_t set, int depth,
                  const struct krc_json_shape *shape);

static const struct krc_json_shape *shape_of_member(const struct krc_json_shape *shape,
                                                    struct krc_bytes name)
{
    if (shape != NULL && shape->kind == KRC_TYPE_RECORD)
        return krc_json_shape_field(shape, name);
    return shape != NULL && shape->kind == KRC_TYPE_MAP ? shape->members : NULL;
}

/* For a name with an escape or a letter beyond ASCII.  Sets `rare_name`. */
[[gnu::noinline]] static const uint8_t *take_rare_name(struct json_search *j, const uint8_t *p)
{
    struct krc_cursor in = {.p = p,
                            .end = j->is_strict ? krc_json_pass_string(p, j->last) : j->last};
    if (in.end == NULL)
        return NULL;
    j->rc = krc_json_take_string(&in, &j->search->found->scratch, &j->rare_name, j->error);
    return j->rc < 0 || in.failed ? NULL : in.p;
}

/* Without a strict check, one name can be found without reading the others. */
[[gnu::noinline]] static const uint8_t *search_by_name(struct json_search *j, const uint8_t *p,
                                                       uint64_t set, int depth,
                                                       struct krc_bytes name,
                                                       const struct krc_json_shape *shape)
{
    struct krc_cursor in = {.p = p + 1, .end = j->last + 1};
    while (krc_json_find_member(&in, name)) {
        p = search_json_value(j, krc_json_pass_blanks(in.p), set, depth + 1, shape);
        if (p == NULL || (*(in.p = krc_json_pass_blanks(p)) != ',' && *in.p != '}'))
            return NULL;
    }
    return position_of(j, &in, depth);
}

[[gnu::noinline]] static const uint8_t *search_members(struct json_search *j, const uint8_t *p,
                                                       uint64_t set, int depth,
                                                       const struct krc_json_shape *shape)
{
    const uint8_t *const last = j->last;
    uint64_t lengths = 0; /* has a bit for the length of each name that the paths want */
    KRC_EACH_PATH (i, set)
        lengths |= UINT64_C(1) << krc_step_at(j->search, i, depth)->name.len % 64;
    if (*(p = krc_json_pass_blanks(p + 1)) == '}')
        return krc_json_pass_closing(p, last, '{', depth);
    for (; *p == '"'; p = krc_json_pass_blanks(p + 1)) {
        const uint8_t *end = krc_json_pass_ascii(p + 1, last);
        struct krc_bytes name = {p + 1, (size_t)(end - p - 1)};
        if (*end++ != '"') {
            if ((end = take_rare_name(j, p)) == NULL)
                return NULL;
            name = j->rare_name;
        }
        if (*end != ':' && *(end = krc_json_pass_blanks(end)) != ':')
            return NULL;
        uint64_t naming =
            lengths >> name.len % 64 & 1 ? krc_paths_naming(j->search, set, depth, name) : 0;
        p = krc_json_pass_blanks(end + 1);
        p = naming != 0 ? search_json_value(j, p, naming, depth + 1, shape_of_member(shape, name))
                        : pass_json(j, p, depth + 1);
        if (p == NULL)
            return NULL;
        if (*p != ',' && *(p = krc_json_pass_blanks(p)) != ',')
            return krc_json_pass_closing(p, last, '{', depth);
    }
    return NULL;
}

[[gnu::always_inline]] static inline const uint8_t *
search_object(struct json_search *j, const uint8_t *p, uint64_t set, int depth,
              const struct krc_json_shape *shape)
{
    if (j->is_strict)
        return search_members(j, p, set, depth, shape);
    const struct krc_bytes name = krc_step_at(j->search, krc_first_path(set), depth)->name;
    bool has_one_name = name.len > 0 && ((set & (set - 1)) == 0 ||
                                         krc_paths_naming(j->search, set, depth, name) == set);
    return has_one_name ? search_by_name(j, p, set, depth, name, shape_of_member(shape, name))
                        : search_members(j, p, set, depth, shape);
}

[[gnu::noinline]] static const uint8_t *search_items(struct json_search *j, const uint8_t *p,
                                                     uint64_t set, int depth,
                                                     const struct krc_json_shape *shape)
{
    struct krc_field_search *s = j->search;
    uint64_t any_item = krc_paths_indexing(s, set, depth, KRC_STEP_ANY_ITEM);
    krc_search_reset(s, any_item, depth, KRC_FIELD_IS_UNREACHED);
    set &= ~any_item;
    shape = shape != NULL && shape->kind == KRC_TYPE_LIST ? shape->members : NULL;
    if (*(p = krc_json_pass_blanks(p + 1)) == ']')
        return krc_json_pass_closing(p, j->last, '[', depth);
    for (int64_t index = 0;; index++, p = krc_json_pass_blanks(p + 1)) {
        uint64_t indexing = krc_paths_indexing(s, set, depth, index);
        set &= ~indexing;
        p = (indexing | any_item) != 0
                ? search_json_value(j, p, indexing | any_item, depth + 1, shape)
                : pass_json(j, p, depth + 1);
        if (p == NULL ||
            (any_item != 0 && (j->rc = krc_search_test_item(s, &any_item, j->error)) < 0))
            return NULL;
        if (*p != ',' && *(p = krc_json_pass_blanks(p)) != ',')
            return krc_json_pass_closing(p, j->last, '[', depth);
    }
}

/* The value ends at `end`, or else that is NULL because it has not been passed yet. */
[[gnu::noinline]] static const uint8_t *find_any_value(struct json_search *j, const uint8_t *p,
                                                       const uint8_t *end, uint64_t ending,
                                                       int depth,
                                                       const struct krc_json_shape *shape)
{
    struct krc_found_fields *found = j->search->found;
    struct krc_value value;
    const uint8_t *plain_end =
        *p == '"' ? take_plain_string(p, j->last, &value) : take_plain_integer(p, &value);
    if (end == NULL && (end = plain_end != NULL ? plain_end : pass_json(j, p, depth)) == NULL)
        return NULL;
    const struct krc_bytes token = {p, (size_t)(end - p)};
    KRC_EACH_PATH (i, ending) {
        if (plain_end == NULL && *p == '"')
            j->rc = read_rare_string(j, i, token);
        else
            krc_field_set(&found->values[i], KRC_TYPED_BY_JSON,
                          plain_end != NULL ? value : value_of_token(token));
        if (j->rc >= 0 && shape != NULL && found->values[i].state == KRC_FIELD_HAS_VALUE)
            j->rc = apply_shape(j, i, token, shape);
        if (j->rc < 0)
            return NULL;
    }
    return end;
}

/* Most fields are numbers or plain strings without a schema, at the end of one path.  This calls nothing
 * for them, so it saves no registers. */
[[gnu::noinline]] static const uint8_t *find_json_value(struct json_search *j, const uint8_t *p,
                                                        uint64_t ending, int depth,
                                                        const struct krc_json_shape *shape)
{
    struct krc_value value;
    const uint8_t *end = NULL;
    if (shape != NULL || (ending & (ending - 1)) != 0)
        return find_any_value(j, p, NULL, ending, depth, shape);
    if (*p == '"')
        end = take_plain_string(p, j->last, &value);
    else if ((end = take_plain_integer(p, &value)) == NULL && j->is_strict &&
             (end = krc_json_pass_number(p)) != NULL)
        value = (struct krc_value){KRC_VALUE_JSON, .bytes = {p, (size_t)(end - p)}};
    if (end == NULL)
        return find_any_value(j, p, NULL, ending, depth, NULL);
    krc_field_set(&j->search->found->values[krc_first_path(ending)], KRC_TYPED_BY_JSON, value);
    return end;
}

static inline const uint8_t *search_json_value(struct json_search *j, const uint8_t *p,
                                               uint64_t set, int depth,
                                               const struct krc_json_shape *shape)
{
    const uint64_t inner = krc_search_reset(
        j->search, set, depth, *p == 'n' ? KRC_FIELD_IS_UNREACHED : KRC_FIELD_IS_MISSING);
    const uint64_t ending = set & ~inner;
    j->search->found->reached |= ending;
    if (inner == 0 || (*p != '{' && *p != '['))
        return ending != 0 ? find_json_value(j, p, ending, depth, shape)
                           : find_any_value(j, p, NULL, 0, depth, NULL);
    const uint8_t *end = *p == '{' ? search_object(j, p, inner, depth, shape)
                                   : search_items(j, p, inner, depth, shape);
    return end != NULL && ending != 0 ? find_any_value(j, p, end, ending, depth, shape) : end;
}

/* ---- Documents ------------------------------------------------------------------------------- */

[[gnu::always_inline]] static inline struct krc_bytes without_blanks(struct krc_bytes text)
{
    while (text.len > 0 && krc_json_is_blank(text.data[text.len - 1]))
        text.len--;
    for (; text.len > 0 && krc_json_is_blank(*text.data); text.len--)
        text.data++;
    return text;
}

/* Returns 1 if the text is one valid value, and otherwise 0.  A payload has the depth 1. */
[[gnu::always_inline]] static inline int search_text(struct json_search *j, struct krc_bytes text,
                                                     uint64_t set, int depth,
                                                     const struct krc_json_shape *shape)
{
    j->is_in_envelope = depth > 0;
    const uint8_t *end = search_json_value(j, text.data, set, depth, shape);
    return j->rc < 0 ? j->rc : end == text.data + text.len;
}

struct opened_envelope {
    struct krc_bytes whole, payload;
    const struct krc_json_shape *shape;
};

/* The paths in `in_payload` begin at the payload, and those in `in_envelope` at the envelope. */
static int search_envelope(struct json_search *j, const struct opened_envelope *e,
                           uint64_t in_payload, uint64_t in_envelope)
{
    struct krc_field_search *s = j->search;
    uint64_t inner = in_envelope & ~krc_paths_ending(s, in_envelope, 0);
    uint64_t through = krc_paths_naming(s, inner, 0, krc_bytes_of("payload"));
    int is_valid = 1;
    KRC_EACH_PATH (i, in_payload)
        s->lag[i] = 1;
    if ((in_payload | through) != 0)
        is_valid = search_text(j, e->payload, in_payload | through, 1, e->shape);
    KRC_EACH_PATH (i, in_payload)
        s->lag[i] = 0;
    return is_valid == 1 && in_envelope != through
               ? search_text(j, e->whole, in_envelope & ~through, 0, NULL)
               : is_valid;
}

/* A path that begins with "payload" or "schema" has two meanings.  It gets the second one if the first
 * one is missing. */
static int search_both_roots(struct json_search *j, const struct opened_envelope *e,
                             enum krc_envelope_root root)
{
    struct krc_field_search *s = j->search;
    uint64_t whole = krc_paths_ending(s, s->wanted, 0), inner = s->wanted & ~whole, missing = 0;
    uint64_t ambiguous = krc_paths_naming(s, inner, 0, krc_bytes_of("payload")) |
                         krc_paths_naming(s, inner, 0, krc_bytes_of("schema"));
    uint64_t in_envelope =
        root == KRC_ROOT_IS_ENVELOPE ? (whole & ~s->paths->stars) | ambiguous : 0;
    int is_valid = search_envelope(j, e, s->wanted & ~in_envelope, in_envelope);
    KRC_EACH_PATH (i, is_valid == 1 ? ambiguous & ~s->found->reached : 0)
        missing |= s->found->values[i].state == KRC_FIELD_IS_MISSING ? KRC_PATH_BIT(i) : 0;
    return missing != 0 ? search_envelope(j, e, missing & in_envelope, missing & ~in_envelope)
                        : is_valid;
}

/* Returns 1, or 0 if the text is not a valid envelope. */
[[gnu::noinline]] static int search_if_envelope(struct json_search *j, struct krc_bytes text,
                                                enum krc_envelope_root root)
{
    struct krc_field_search *s = j->search;
    struct krc_cursor in = krc_cursor(text.data, text.len);
    struct opened_envelope e = {.whole = text};
    KRC_TRY(krc_envelope_open(s->paths->envelopes, s->topic, &in, &e.shape, &s->part->passing,
                              j->error));
    if (!e.shape->is_of_envelope)
        return 0;
    e.payload = without_blanks((struct krc_bytes){in.p, krc_left(&in)});
    int is_valid = search_both_roots(j, &e, root);
    if (is_valid == 1 && s->part->passing == NULL)
        s->part->schema = (struct krc_writer_schema){e.shape, .describe = krc_describe_json};
    return is_valid;
}

int krc_search_json(struct krc_field_search *s, struct krc_bytes text,
                    const struct krc_json_shape *shape, enum krc_envelope_root root,
                    krc_error *error)
{
    text = without_blanks(text);
    bool has_bracket = text.len > 0 && (text.data[text.len - 1] | 0x20) == '}';
    if (!has_bracket || !krc_is_in_record(s, text)) {
        struct krc_buffer *copy = &s->part->document;
        copy->len = 0;
        KRC_TRY(krc_buffer_append(copy, text.data, text.len, error));
        KRC_TRY(krc_buffer_append(copy, "}", !has_bracket, error));
        text.data = copy->data;
    }
    struct json_search j = {s, text.data + text.len - has_bracket, !s->paths->reads_times,
                            .error = error};
    int is_valid = has_bracket && krc_may_be_envelope(text.data, j.last)
                       ? search_if_envelope(&j, text, root)
                       : 0;
    if (is_valid == 0 && text.len > 0) {
        s->part->schema = (struct krc_writer_schema){shape, .describe = krc_describe_json};
        is_valid = search_text(&j, text, s->wanted, 0, shape);
    }
    return is_valid == 0  ? krc_fail(error, KRC_E_CORRUPT, "not valid JSON")
           : is_valid < 0 ? is_valid
                          : KRC_OK;
}
