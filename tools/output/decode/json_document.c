/*
 * Reads a JSON document in one pass, and visits the values that Python's json.loads returns.
 */
#include "output/decode/json_document.h"

#include <math.h>

#include "base/utf8.h"
#include "output/decode/json_tokens.h"

static void visit_token_from(struct krc_decoding *d, const uint8_t *first)
{
    KRC_VISIT(d, JSON, .bytes = {first, (size_t)(d->in.p - first)});
}

static bool has_surrogate(struct krc_bytes text)
{
    const uint8_t *end = text.data + text.len;
    for (const uint8_t *at = text.data; (at = memchr(at, 0xed, (size_t)(end - at))) != NULL;)
        if (++at < end && *at >= 0xa0)
            return true;
    return false;
}

static void visit_escaped_string(struct krc_decoding *d, struct krc_buffer *scratch,
                                 struct krc_value *value)
{
    const uint8_t *first = d->in.p;
    if (krc_decoding_ok(d))
        d->rc = krc_json_take_string(&d->in, scratch, &value->bytes, d->error);
    if (krc_decoding_ok(d) && has_surrogate(value->bytes))
        visit_token_from(d, first);
    else
        krc_visit(d, value);
}

__attribute__((always_inline)) static inline void
visit_json_string(struct krc_decoding *d, struct krc_buffer *scratch, enum krc_value_type type)
{
    struct krc_value value = {.type = type};
    (void)krc_json_peek(&d->in);
    const uint8_t *first = d->in.p;
    if (krc_json_take_simple_string(&d->in, &value.bytes)) {
        krc_visit(d, &value);
        return;
    }
    d->in.p = first;
    visit_escaped_string(d, scratch, &value);
}

static void visit_json_number(struct krc_decoding *d)
{
    const uint8_t *first = d->in.p;
    const struct krc_json_number n = krc_json_take_number(&d->in);
    bool has_only_digits = (size_t)(d->in.p - first) - n.is_negative == n.count;
    int64_t integer;
    uint64_t natural;
    double real;
    if (!has_only_digits && krc_json_to_real(&n, false, &real))
        KRC_VISIT(d, DOUBLE, .real = real);
    else if (has_only_digits && !n.is_negative && krc_json_to_magnitude(&n, &natural))
        KRC_VISIT(d, UNSIGNED, .integer = (int64_t)natural);
    else if (has_only_digits && krc_json_to_integer(&n, &integer))
        KRC_VISIT(d, INTEGER, .integer = integer);
    else
        visit_token_from(d, first);
}

static inline bool take_json_word(struct krc_decoding *d, const char *word)
{
    return krc_json_take_text(&d->in, krc_bytes_of(word));
}

static void visit_json_entries(struct krc_decoding *d, struct krc_buffer *scratch, int depth);

__attribute__((always_inline)) static inline void
visit_json_value(struct krc_decoding *d, struct krc_buffer *scratch, int depth)
{
    uint8_t c = krc_json_peek(&d->in);
    if (c == '"')
        visit_json_string(d, scratch, KRC_VALUE_STRING);
    else if ((c == '{' || c == '[') && depth < KRC_VALUE_DEPTH_MAX)
        visit_json_entries(d, scratch, depth);
    else if (c == 'n' && take_json_word(d, "null"))
        KRC_VISIT(d, NULL);
    else if ((c == 't' && take_json_word(d, "true")) || (c == 'f' && take_json_word(d, "false")))
        KRC_VISIT(d, BOOLEAN, .integer = c == 't');
    else if (c == 'N' && depth > 0 && take_json_word(d, "NaN"))
        KRC_VISIT(d, DOUBLE, .real = NAN);
    else if (c == 'I' && depth > 0 && take_json_word(d, "Infinity"))
        KRC_VISIT(d, DOUBLE, .real = INFINITY);
    else if (c == '-' && depth > 0 && take_json_word(d, "-Infinity"))
        KRC_VISIT(d, DOUBLE, .real = -INFINITY);
    else
        visit_json_number(d);
}

static void visit_json_entries(struct krc_decoding *d, struct krc_buffer *scratch, int depth)
{
    bool is_object = *d->in.p++ == '{';
    uint8_t close = is_object ? '}' : ']';
    is_object ? KRC_VISIT(d, RECORD) : KRC_VISIT(d, LIST);
    for (bool has_more = krc_json_peek(&d->in) != close; has_more && krc_decoding_ok(d);
         has_more = krc_json_take(&d->in, ',')) {
        if (is_object) {
            visit_json_string(d, scratch, KRC_VALUE_FIELD);
            d->in.failed |= !krc_json_take(&d->in, ':');
        }
        visit_json_value(d, scratch, depth + 1);
    }
    d->in.failed |= !krc_json_take(&d->in, close);
    is_object ? KRC_VISIT(d, END_RECORD) : KRC_VISIT(d, END_LIST);
}

void krc_visit_document(struct krc_decoding *d)
{
    struct krc_buffer scratch = {0};
    d->in.p += krc_utf8_mark((const char *)d->in.p, krc_left(&d->in));
    visit_json_value(d, &scratch, 0);
    krc_buffer_free(&scratch);
    (void)krc_json_peek(&d->in);
    if (d->rc >= 0 && (d->in.failed || krc_left(&d->in) > 0))
        d->rc = krc_fail(d->error, KRC_E_CORRUPT, "not valid JSON");
}
