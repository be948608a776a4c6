/*
 * The terms are sorted, so that thousands of keys cost a binary search.
 */
#include "output/selection.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "consumer/config/config.h"

#define PROPERTY_NAME "record.filter"

enum term_kind { BY_KEY, BY_HEADER, BY_TEXT, TERM_KINDS };
static const char *const kind_names[] = {"key", "header", "grep"};

struct term {
    enum term_kind kind;
    struct krc_bytes bytes;
    struct krc_bytes value; /* of a header; data NULL: any */
};

struct krc_selection {
    char *decoded; /* has the bytes of the terms */
    struct krc_buffer text;
    size_t counts[TERM_KINDS];
    struct term terms[];
};

static int compare_terms(const void *left, const void *right)
{
    const struct term *a = left, *b = right;
    int order =
        a->kind != b->kind ? (int)a->kind - (int)b->kind : krc_bytes_compare(a->bytes, b->bytes);
    if (order != 0)
        return order;
    return a->value.data != NULL && b->value.data != NULL
               ? krc_bytes_compare(a->value, b->value)
               : (a->value.data != NULL) - (b->value.data != NULL);
}

/* ---- As text --------------------------------------------------------------------------------- */

static int print_part(struct krc_buffer *out, struct krc_bytes bytes, krc_error *error)
{
    KRC_TRY(krc_buffer_reserve(out, out->len + 3 * bytes.len + 2, error));
    char *end = stpcpy((char *)out->data + out->len, "=");
    for (const uint8_t *c = bytes.data; c < bytes.data + bytes.len; c++)
        end += sprintf(end, *c > ' ' && *c < 0x7f && !strchr("%&=\"\\", *c) ? "%c" : "%%%02X", *c);
    out->len = (size_t)(end - (char *)out->data);
    return KRC_OK;
}

/* A NUL follows the buffer's bytes afterwards. */
static int print_term(struct krc_buffer *out, const struct term *term, krc_error *error)
{
    const char *kind = kind_names[term->kind];
    KRC_TRY(krc_buffer_append(out, "&", out->len > 0, error));
    KRC_TRY(krc_buffer_append(out, kind, strlen(kind), error));
    KRC_TRY(print_part(out, term->bytes, error));
    return term->value.data != NULL ? print_part(out, term->value, error) : KRC_OK;
}

/* The kind is TERM_KINDS if there is none of that name. */
static struct term term_of(const char *kind, const char *text)
{
    struct term term = {.bytes = krc_bytes_of(text)};
    const char *equals = strchr(text, '=');
    while (term.kind < TERM_KINDS && strcmp(kind, kind_names[term.kind]) != 0)
        term.kind++;
    if (term.kind == BY_HEADER && equals != NULL) {
        term.bytes.len = (size_t)(equals - text);
        term.value = krc_bytes_of(equals + 1);
    }
    return term;
}

static bool unescape(struct krc_bytes *bytes)
{
    uint8_t *text = (uint8_t *)(uintptr_t)bytes->data;
    size_t len = 0;
    for (size_t i = 0; i < bytes->len; i++, len++) {
        if ((text[len] = text[i]) != '%')
            continue;
        if (!isxdigit(text[i + 1]) || !isxdigit(text[i + 2]))
            return false;
        text[len] = (uint8_t)strtol((char[]){(char)text[i + 1], (char)text[i + 2], 0}, NULL, 16);
        i += 2;
    }
    bytes->len = len;
    return true;
}

static int parse(struct krc_selection *s, size_t count, krc_error *error)
{
    char *rest = s->decoded;
    for (struct term *term = s->terms; term < s->terms + count; term++) {
        char *text = strsep(&rest, "&"), *kind = strsep(&text, "=");
        if (text == NULL || (*term = term_of(kind, text)).kind == TERM_KINDS ||
            !unescape(&term->bytes) || !unescape(&term->value))
            return krc_fail(error, KRC_E_INVALID,
                            PROPERTY_NAME
                            ": term %d is not valid; join key=KEY, "
                            "header=NAME[=VALUE] and grep=TEXT with &, and write & and %% in them "
                            "as %%26 and %%25",
                            (int)(term - s->terms) + 1);
        s->counts[term->kind]++;
    }
    qsort(s->terms, count, sizeof *s->terms, compare_terms);
    for (size_t i = 0; i < count; i++)
        if (i == 0 || compare_terms(&s->terms[i - 1], &s->terms[i]) != 0)
            KRC_TRY(print_term(&s->text, &s->terms[i], error));
    return KRC_OK;
}

int krc_selection_new(struct krc_selection **selection, const krc_config *config, krc_error *error)
{
    const char *text = krc_config_text(config, PROPERTY_NAME);
    size_t count = 1;
    *selection = NULL;
    if (*text == '\0')
        return KRC_OK;
    for (const char *at = text; (at = strchr(at, '&')) != NULL; at++)
        count++;
    struct krc_selection *s = *selection = calloc(1, sizeof *s + count * sizeof *s->terms);
    if (s == NULL || (s->decoded = strdup(text)) == NULL)
        return krc_fail_nomem(error, strlen(text));
    return parse(s, count, error);
}

void krc_selection_free(struct krc_selection *s)
{
    if (s == NULL)
        return;
    krc_buffer_free(&s->text);
    free(s->decoded);
    free(s);
}

int krc_selection_add(krc_config *config, const char *kind, const char *text, krc_error *error)
{
    const char *before = krc_config_text(config, PROPERTY_NAME);
    struct term term = term_of(kind, text);
    struct krc_buffer all = {0};
    if (term.kind == TERM_KINDS)
        return krc_fail(error, KRC_E_INVALID, "there is no filter \"%s\"", kind);
    int rc = krc_buffer_append(&all, before, strlen(before), error);
    if (rc >= 0)
        rc = print_term(&all, &term, error);
    if (rc >= 0)
        rc = krc_config_set(config, PROPERTY_NAME, (const char *)all.data, error);
    krc_buffer_free(&all);
    return rc;
}

const char *krc_selection_text(const struct krc_selection *s)
{
    return s != NULL ? (const char *)s->text.data : "none";
}

/* ---- Records --------------------------------------------------------------------------------- */

static bool are_equal(struct krc_bytes a, struct krc_bytes b)
{
    return a.data != NULL && a.len == b.len && memcmp(a.data, b.data, a.len) == 0;
}

static bool has_header(struct krc_bytes headers, const struct term *term)
{
    struct krc_header header;
    while (krc_header_next(&headers, &header))
        if (are_equal(header.key, term->bytes) &&
            (term->value.data == NULL || are_equal(header.value, term->value)))
            return true;
    return false;
}

static bool has_headers(struct krc_bytes headers, const struct term *term, const struct term *end)
{
    while (term < end) {
        bool found = false;
        for (struct krc_bytes name = term->bytes; term < end && are_equal(term->bytes, name);
             term++)
            found = found || has_header(headers, term);
        if (!found)
            return false;
    }
    return true;
}

enum { LANES = 16 };
typedef uint8_t __attribute__((vector_size(LANES))) byte_lanes;

static inline byte_lanes lanes_at(const uint8_t *at)
{
    byte_lanes lanes;
    memcpy(&lanes, at, sizeof lanes);
    return lanes;
}

/* Whether the text may begin at one of LANES places, by its first, middle and last byte. */
static inline bool may_begin(const uint8_t *at, struct krc_bytes text)
{
    size_t middle = text.len / 2, last = text.len - 1;
    byte_lanes hits =
        (byte_lanes)((lanes_at(at) == text.data[0]) & (lanes_at(at + middle) == text.data[middle]) &
                     (lanes_at(at + last) == text.data[last]));
    uint64_t halves[2];
    memcpy(halves, &hits, sizeof halves);
    return (halves[0] | halves[1]) != 0;
}

/* memmem prepares a table at each call, which takes longer than ruling out a short value. */
static bool contains(struct krc_bytes value, struct krc_bytes text)
{
    size_t at = 0;
    if (value.data == NULL || value.len < text.len)
        return false;
    size_t places = value.len - text.len + 1;
    if (text.len > 0 && places >= LANES) {
        while (at + LANES < places && !may_begin(value.data + at, text))
            at += LANES;
        if (at + LANES >= places && !may_begin(value.data + places - LANES, text))
            return false;
    }
    return memmem(value.data + at, value.len - at, text.data, text.len) != NULL;
}

bool krc_is_selected(const struct krc_selection *s, const struct krc_record *record)
{
    const struct term *headers = s->terms + s->counts[BY_KEY];
    const struct term *texts = headers + s->counts[BY_HEADER];
    struct term key = {BY_KEY, .bytes = record->key};
    if (s->counts[BY_KEY] == 1 && !are_equal(record->key, s->terms->bytes))
        return false;
    if (s->counts[BY_KEY] > 1 &&
        (record->key.data == NULL ||
         bsearch(&key, s->terms, s->counts[BY_KEY], sizeof key, compare_terms) == NULL))
        return false;
    if (!has_headers(record->headers, headers, texts))
        return false;
    for (size_t i = 0; i < s->counts[BY_TEXT]; i++)
        if (contains(record->value, texts[i].bytes))
            return true;
    return s->counts[BY_TEXT] == 0;
}
