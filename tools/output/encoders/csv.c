/*
 * Writes fields of CSV.
 */
#include "output/encoders/csv.h"

#include "base/base64.h"
#include "base/utf8.h"

#define BASE64_PREFIX "base64:"

enum csv_form { CSV_BARE, CSV_QUOTED, CSV_BINARY };

/* Semicolons and tabs are quoted, too: in many locales, spreadsheets split at them. */
static enum csv_form csv_form_of(struct krc_bytes field)
{
    bool needs_quotes = field.len == 0;
    for (size_t at = 0, len; at < field.len; at += len) {
        uint8_t c = field.data[at];
        len = c < 0x80 ? 1 : krc_utf8_sequence(field.data + at, field.len - at);
        if (len == 0)
            return CSV_BINARY;
        needs_quotes |= c < ' ' || c == '"' || c == ',' || c == ';';
    }
    return needs_quotes ? CSV_QUOTED : CSV_BARE;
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
    enum csv_form form = csv_form_of(field);
    if (form == CSV_BINARY)
        return append_binary_field(out, field, error);
    bool is_formula = is_spreadsheet_formula(field);
    KRC_TRY(krc_buffer_reserve(out, out->len + 2 * field.len + sizeof "\"'\"", error));
    uint8_t *end = out->data + out->len;
    if (form == CSV_QUOTED)
        *end++ = '"';
    if (is_formula)
        *end++ = '\'';
    for (size_t i = 0; i < field.len; i++) {
        if (field.data[i] == '"')
            *end++ = '"';
        *end++ = field.data[i];
    }
    if (form == CSV_QUOTED)
        *end++ = '"';
    out->len = (size_t)(end - out->data);
    return is_formula ? KRC_CSV_FORMULA : 0;
}
