/*
 * Writes fields of CSV.
 */
#include "output/encoders/csv.h"

#include "base/base64.h"
#include "util/lanes.h"
#include "util/utf8_check.h"

#define BASE64_PREFIX "base64:"

/* Semicolons and tabs are quoted, too: in many locales, spreadsheets split at them.  The argument is
 * a byte, or lanes of bytes. */
#define NEEDS_QUOTES(c) (((c) <= 0x1f) | ((c) == '"') | ((c) == ',') | ((c) == ';'))

static bool needs_quotes(struct krc_bytes field)
{
    size_t at = 0;
    for (; field.len - at >= KRC_LANES; at += KRC_LANES)
        if (krc_bits_of((krc_byte_lanes)NEEDS_QUOTES(krc_lanes_at(field.data + at))) != 0)
            return true;
    for (; at < field.len; at++)
        if (NEEDS_QUOTES(field.data[at]))
            return true;
    return field.len == 0;
}

/* Each piece between two quotes is copied as a whole block, whose excess is overwritten later. */
static uint8_t *put_with_doubled_quotes(uint8_t *out, struct krc_bytes text)
{
    const uint8_t *p = text.data, *end = p + text.len;
    for (; end - p >= (ptrdiff_t)2 * KRC_LANES; p += KRC_LANES) {
        memcpy(out, p, KRC_LANES);
        for (unsigned quotes = krc_bits_of((krc_byte_lanes)(krc_lanes_at(p) == '"')); quotes != 0;
             quotes &= quotes - 1) {
            int at = __builtin_ctz(quotes);
            memcpy(++out + at, p + at, KRC_LANES);
        }
        out += KRC_LANES;
    }
    for (; p < end; p++) {
        *out = '"';
        out += *p == '"';
        *out++ = *p;
    }
    return out;
}

/* Skips up to `max` characters of a set, and returns how many. */
static size_t skip_any_of(struct krc_bytes *text, const char *set, size_t max)
{
    size_t n = 0;
    while (n < max && n < text->len && text->data[n] != '\0' && strchr(set, text->data[n]) != NULL)
        n++;
    *text = (struct krc_bytes){text->data + n, text->len - n};
    return n;
}

/* -5, +0.25, -1.5e-7 */
static bool is_decimal_literal(struct krc_bytes text)
{
    static const char digits[] = "0123456789";
    skip_any_of(&text, "+-", 1);
    size_t count = skip_any_of(&text, digits, SIZE_MAX);
    skip_any_of(&text, ".", 1);
    count += skip_any_of(&text, digits, SIZE_MAX);
    if (count > 0 && skip_any_of(&text, "eE", 1) > 0) {
        skip_any_of(&text, "+-", 1);
        count = skip_any_of(&text, digits, SIZE_MAX);
    }
    return count > 0 && text.len == 0;
}

/* An import may trim the blanks before a formula. */
static bool is_spreadsheet_formula(struct krc_bytes text)
{
    if (text.len == 0 || *text.data > '@') /* a letter or a bracket, as in most fields */
        return false;
    skip_any_of(&text, " \n", SIZE_MAX);
    struct krc_bytes rest = text;
    return skip_any_of(&rest, "=+-@\t\r", 1) > 0 && !is_decimal_literal(text);
}

static int append_binary_field(struct krc_buffer *out, struct krc_bytes field, krc_error *error)
{
    KRC_TRY(krc_buffer_append(out, BASE64_PREFIX, strlen(BASE64_PREFIX), error));
    KRC_TRY(krc_buffer_reserve(out, out->len + krc_base64_size(field.len), error));
    out->len = (size_t)(krc_base64_encode(out->data + out->len, field) - out->data);
    return KRC_CSV_BASE64;
}

int krc_csv_field(struct krc_buffer *out, struct krc_bytes field, krc_error *error)
{
    if (field.data == NULL)
        return 0;
    if (!krc_is_utf8_text(field))
        return append_binary_field(out, field, error);
    bool is_formula = is_spreadsheet_formula(field), is_quoted = needs_quotes(field);
    KRC_TRY(krc_buffer_reserve(out, out->len + 2 * field.len + sizeof "\"'\"", error));
    uint8_t *end = out->data + out->len;
    if (is_quoted)
        *end++ = '"';
    if (is_formula)
        *end++ = '\'';
    if (is_quoted) {
        end = put_with_doubled_quotes(end, field);
        *end++ = '"';
    } else {
        end = (uint8_t *)memcpy(end, field.data, field.len) + field.len;
    }
    out->len = (size_t)(end - out->data);
    return is_formula ? KRC_CSV_FORMULA : 0;
}
