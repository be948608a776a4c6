/*
 * Filters records by the terms of the property record.filter.
 *
 * The terms are sorted, so that thousands of keys cost a binary search.  A sieve spares most records
 * even that.
 */
#include "output/selection.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/hash.h"
#include "base/metrics/stats.h"
#include "consumer/config/config.h"
#include "output/condition_check.h"
#include "output/decode/sightings.h"
#include "util/cleanup.h"
#include "util/lanes.h"

#define PROPERTY_NAME "record.filter"

enum term_kind { BY_KEY, BY_HEADER, BY_TEXT, BY_CONDITION, TERM_KINDS };
static const char *const kind_names[] = {"key", "header", "grep", "where"};

struct term {
    enum term_kind kind;
    struct krc_bytes bytes;
    struct krc_bytes value;       /* of a header; data NULL: any */
    uint8_t probes[3][KRC_LANES]; /* its first, middle and last byte, in all lanes */
};

enum { SIEVE_BITS = 1 << 17 };

struct krc_selection {
    char *decoded; /* has the bytes of the terms */
    struct krc_buffer text;
    size_t counts[TERM_KINDS];
    uint8_t sieve[SIEVE_BITS / 8]; /* has the bit of each term */
    struct krc_field_decoder_owner owner;
    struct krc_paths paths;
    int key_path;      /* -1, unless keys are also compared as they are decoded */
    uint64_t expected; /* the paths that some record should have */
    struct krc_sightings sightings;
    struct krc_conditions conditions;
    struct krc_condition_check text_check;
    atomic_bool has_object_key, has_other_key, has_unreadable;
    struct term terms[];
};

static size_t bit_in_sieve(struct krc_bytes key)
{
    return krc_hash(key) % SIEVE_BITS;
}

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
    if (text != NULL)
        text[len] = '\0';
    return true;
}

static void prepare_term(struct krc_selection *s, struct term *term)
{
    size_t bit = bit_in_sieve(term->bytes);
    s->sieve[bit / 8] |= (uint8_t)(1 << bit % 8);
    s->counts[term->kind]++;
    for (size_t i = 0; i < 3 && term->bytes.len > 0; i++)
        memset(term->probes[i], term->bytes.data[(term->bytes.len - 1) * i / 2], KRC_LANES);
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
                            "header=NAME[=VALUE], grep=TEXT and where=CONDITION with &, and write "
                            "& and %% in them as %%26 and %%25",
                            (int)(term - s->terms) + 1);
        prepare_term(s, term);
    }
    qsort(s->terms, count, sizeof *s->terms, compare_terms);
    for (size_t i = 0; i < count; i++)
        if (i == 0 || compare_terms(&s->terms[i - 1], &s->terms[i]) != 0)
            KRC_TRY(print_term(&s->text, &s->terms[i], error));
    return KRC_OK;
}

/* A key of raw bytes, or of a whole object, needs no advice to use --where. */
static bool is_plain_key(struct krc_bytes key)
{
    bool is_plain = key.len == 0 || *key.data != '{';
    for (size_t i = 0; i < key.len; i++)
        is_plain &= key.data[i] >= ' ';
    return is_plain;
}

static int add_paths(struct krc_selection *s, size_t count, const struct krc_field_decoder *decoder,
                     bool checks_paths, krc_error *error)
{
    const char *whole_key = "key";
    s->key_path = -1;
    if (s->counts[BY_KEY] > 0 && krc_is_searched_decoded(decoder, KRC_RECORD_KEY))
        KRC_TRY(s->key_path = krc_paths_take(&s->paths, &whole_key, "", "--key", error));
    s->has_other_key = s->key_path < 0;
    for (struct term *term = s->terms; term < s->terms + count; term++) {
        if (term->kind == BY_KEY && !is_plain_key(term->bytes))
            s->has_other_key = true;
        if (term->kind == BY_CONDITION)
            KRC_TRY(krc_conditions_add(&s->conditions, term->bytes, &s->paths, error));
    }
    KRC_TRY(krc_conditions_finish(&s->conditions, &s->paths, error));
    if (!checks_paths || s->conditions.count == 0)
        return KRC_OK;
    s->expected = krc_conditions_expected_paths(&s->conditions);
    return krc_condition_check_open(&s->text_check, &s->conditions, &s->paths, error);
}

int krc_selection_new(struct krc_selection **selection, const struct krc_field_decoder_owner *owner,
                      const struct krc_field_decoder *decoder, krc_error *error)
{
    const char *text = krc_config_text(owner->config, PROPERTY_NAME);
    size_t count = 1;
    *selection = NULL;
    if (*text == '\0')
        return KRC_OK;
    for (const char *at = text; (at = strchr(at, '&')) != NULL; at++)
        count++;
    struct krc_selection *s = *selection = calloc(1, sizeof *s + count * sizeof *s->terms);
    if (s == NULL || (s->decoded = strdup(text)) == NULL)
        return krc_fail_nomem(error, strlen(text));
    s->owner = *owner;
    KRC_TRY(parse(s, count, error));
    return add_paths(s, count, decoder, owner->config->checks_filter_paths, error);
}

void krc_selection_free(struct krc_selection *s)
{
    if (s == NULL)
        return;
    krc_buffer_free(&s->text);
    krc_condition_check_close(&s->text_check);
    krc_conditions_free(&s->conditions);
    krc_paths_free(&s->paths);
    free(s->decoded);
    free(s);
}

int krc_selection_add(krc_config *config, const struct krc_filter_term *terms, size_t count,
                      krc_error *error)
{
    const char *before = krc_config_text(config, PROPERTY_NAME);
    KRC_AUTO(krc_buffer_free) struct krc_buffer all = {0};
    KRC_TRY(krc_buffer_append(&all, before, strlen(before), error));
    for (const struct krc_filter_term *given = terms; given < terms + count; given++) {
        const struct term term = term_of(given->kind, given->text);
        if (term.kind == TERM_KINDS)
            return krc_fail(error, KRC_E_INVALID, "there is no filter \"%s\"", given->kind);
        KRC_TRY(print_term(&all, &term, error));
    }
    return krc_config_set(config, PROPERTY_NAME, (const char *)all.data, error);
}

const char *krc_selection_text(const struct krc_selection *s)
{
    return s != NULL ? (const char *)s->text.data : "none";
}

const krc_config *krc_selection_config(const struct krc_selection *s)
{
    return s->owner.config;
}

bool krc_selection_has_conditions(const struct krc_selection *s)
{
    return s != NULL && s->conditions.count > 0;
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
        bool found = has_header(headers, term);
        while (++term < end && are_equal(term->bytes, term[-1].bytes))
            found = found || has_header(headers, term);
        if (!found)
            return false;
    }
    return true;
}

/* The lanes are not 0 where the text may begin, by its probes. */
static inline krc_byte_lanes candidates_at(const uint8_t *at, const struct term *text)
{
    size_t last = text->bytes.len - 1;
    return (krc_byte_lanes)((krc_lanes_at(at) == krc_lanes_at(text->probes[0])) &
                            (krc_lanes_at(at + last / 2) == krc_lanes_at(text->probes[1])) &
                            (krc_lanes_at(at + last) == krc_lanes_at(text->probes[2])));
}

static bool contains_nearby(const uint8_t *at, size_t places, struct krc_bytes text)
{
    for (const uint8_t *end = at + places;
         (at = memchr(at, *text.data, (size_t)(end - at))) != NULL; at++)
        if (memcmp(at, text.data, text.len) == 0)
            return true;
    return false;
}

/* memmem prepares a table at each call, which takes longer than searching most values.  It takes over
 * if false candidates have cost as much as the value's length, so no value makes this quadratic. */
static bool contains(struct krc_bytes value, const struct term *term)
{
    struct krc_bytes text = term->bytes;
    if (value.data == NULL || value.len < text.len || text.len == 0)
        return value.data != NULL && text.len == 0;
    size_t places = value.len - text.len + 1, compared = 0;
    if (places < KRC_LANES)
        return contains_nearby(value.data, places, text);
    for (const uint8_t *at = value.data, *last = at + places - KRC_LANES;; at += KRC_LANES) {
        while (at < last && krc_bits_of(candidates_at(at, term)) == 0)
            at += KRC_LANES;
        at = at < last ? at : last;
        for (unsigned bits = krc_bits_of(candidates_at(at, term)); bits != 0; bits &= bits - 1) {
            if (memcmp(at + __builtin_ctz(bits), text.data, text.len) == 0)
                return true;
            if ((compared += text.len) > value.len)
                return memmem(value.data, value.len, text.data, text.len) != NULL;
        }
        if (at == last)
            return false;
    }
}

static int compare_key(const void *key, const void *term)
{
    return krc_bytes_compare(*(const struct krc_bytes *)key, ((const struct term *)term)->bytes);
}

static bool is_among_keys(const struct krc_selection *s, const struct krc_bytes *key)
{
    size_t bit = bit_in_sieve(*key);
    return (s->sieve[bit / 8] >> bit % 8 & 1) && key->data != NULL &&
           bsearch(key, s->terms, s->counts[BY_KEY], sizeof *s->terms, compare_key) != NULL;
}

static inline bool has_key(const struct krc_selection *s, const struct krc_bytes *key)
{
    return s->counts[BY_KEY] == 1 ? are_equal(*key, s->terms->bytes) : is_among_keys(s, key);
}

/* If it were inlined, a record with another key would pay for saving its registers. */
__attribute__((noinline)) static bool has_headers_and_text(const struct krc_selection *s,
                                                           const struct krc_record *record)
{
    const struct term *headers = s->terms + s->counts[BY_KEY];
    const struct term *texts = headers + s->counts[BY_HEADER];
    if (!has_headers(record->headers, headers, texts))
        return false;
    for (size_t i = 0; i < s->counts[BY_TEXT]; i++)
        if (contains(record->value, &texts[i]))
            return true;
    return s->counts[BY_TEXT] == 0;
}

bool krc_may_be_selected(const struct krc_selection *s, const struct krc_record *record)
{
    return (s->counts[BY_KEY] == 0 || s->key_path >= 0 || has_key(s, &record->key)) &&
           (s->counts[BY_HEADER] + s->counts[BY_TEXT] == 0 || has_headers_and_text(s, record));
}

/* ---- Fields ---------------------------------------------------------------------------------- */

struct krc_paths *krc_selection_paths(struct krc_selection *s)
{
    return s != NULL && s->paths.count > 0 ? &s->paths : NULL;
}

/* Returns 1 if the text of the decoded key, or its JSON with quotes, is one of the keys. */
static int has_shown_key(const struct krc_selection *s, struct krc_field_finder *finder,
                         krc_error *error)
{
    const struct krc_field_value *key = krc_finder_field(finder, s->key_path);
    const struct krc_value *shown = key->shows_stored ? &key->stored : &key->value;
    struct krc_bytes text;
    KRC_TRY(krc_text_of_value(shown, &finder->found.scratch, &text, error));
    if (has_key(s, &text))
        return 1;
    int rc = shown->type == KRC_VALUE_JSON
                 ? KRC_E_CORRUPT
                 : krc_json_of_value(shown, &finder->found.scratch, &text, error);
    return rc == KRC_E_CORRUPT ? 0 : rc < 0 ? rc : has_key(s, &text);
}

/* A key that cannot be decoded is shown as its bytes, and so it is compared. */
static int has_decoded_key(struct krc_selection *s, struct krc_field_finder *finder,
                           krc_error *error)
{
    const struct krc_field_value *key = krc_finder_field(finder, s->key_path);
    int is_found = has_key(s, &finder->record->key);
    int state = is_found ? KRC_FIELD_IS_MISSING : krc_finder_find(finder, s->key_path, error);
    bool is_object = false;
    KRC_TRY(state);
    if (state == KRC_FIELD_HAS_VALUE) {
        is_object = krc_is_container(&key->value) && *key->value.bytes.data == '{';
        is_found = has_shown_key(s, finder, error);
    }
    atomic_bool *seen = is_object ? &s->has_object_key : &s->has_other_key;
    if (finder->record->key.data != NULL && !*seen)
        *seen = true;
    return is_found;
}

void krc_selection_report_unreadable(struct krc_selection *s, const struct krc_field_finder *finder)
{
    char text[sizeof finder->why[0] + 100];
    if (finder->unreadable == NULL)
        return;
    krc_stats_count(s->owner.config->stats, finder->place->topic, finder->place->partition,
                    KRC_STAT_NULL_FIELDS, 1);
    if (atomic_exchange(&s->has_unreadable, true))
        return;
    snprintf(text, sizeof text, "%s; --where selects no such record", finder->unreadable);
    s->owner.note(s->owner.arg, KRC_KIND_NULL_ROWS, "", text);
}

int krc_selection_survey(struct krc_selection *s, struct krc_field_finder *finder, krc_error *error)
{
    KRC_EACH_PATH (path, s->expected & ~s->sightings.present) {
        KRC_TRY(krc_finder_find(finder, (int)path, error));
        krc_sightings_add(&s->sightings, finder, (int)path);
    }
    return s->has_other_key ? KRC_OK : has_decoded_key(s, finder, error);
}

/* Unreadable data matters only if the other conditions hold. */
int krc_select_by_fields(struct krc_selection *s, struct krc_field_finder *finder, krc_error *error)
{
    if (!krc_selection_is_proven(s))
        KRC_TRY(krc_selection_survey(s, finder, error));
    int holds = s->key_path >= 0 ? has_decoded_key(s, finder, error) : 1;
    if (holds == 1)
        holds = krc_conditions_hold(&s->conditions, finder, error);
    if (holds != 1)
        finder->unreadable = NULL;
    return finder->unreadable != NULL ? 0 : holds;
}

int krc_select_record(struct krc_selection *s, struct krc_field_decoder *decoder,
                      const struct krc_topic_partition *place, const struct krc_record *record,
                      bool is_preview, krc_error *error)
{
    struct krc_field_finder finder;
    bool may_be_selected = s == NULL || krc_may_be_selected(s, record);
    if (!may_be_selected || krc_selection_paths(s) == NULL)
        return may_be_selected;
    krc_finder_open(&finder, &s->paths, decoder);
    krc_finder_move(&finder, place, record);
    int rc = krc_select_by_fields(s, &finder, error);
    if (rc == 0 && !is_preview)
        krc_selection_report_unreadable(s, &finder);
    krc_finder_close(&finder);
    return rc;
}

int krc_selection_check_wording(const struct krc_selection *s, krc_error *error)
{
    return s != NULL ? krc_check_condition_wording(&s->conditions, &s->paths, error) : KRC_OK;
}

struct krc_condition_check *krc_selection_text_check(struct krc_selection *s)
{
    return &s->text_check;
}

bool krc_selection_is_proven(const struct krc_selection *s)
{
    return s == NULL || (s->has_other_key && (s->expected & ~s->sightings.present) == 0);
}

bool krc_selection_mistakes_keys(const struct krc_selection *s)
{
    return s->has_object_key && !s->has_other_key;
}

int krc_selection_check(const struct krc_selection *s, krc_error *error)
{
    uint64_t unseen = s != NULL ? krc_never_seen(&s->sightings) : 0;
    if (s != NULL && krc_selection_mistakes_keys(s))
        return krc_fail(error, KRC_E_INVALID,
                        "--key compares whole keys, but these are objects: select by a field, as "
                        "in --where key.id=42; krc read -J -c 1 shows a key");
    if (unseen == 0)
        return s != NULL ? krc_condition_check_kinds(&s->text_check, error) : KRC_OK;
    return krc_fail(error, KRC_E_INVALID,
                    "no record has the path %.200s of --where: %s; if the path is right, add "
                    "-X record.filter.check.paths=false",
                    s->paths.list[krc_first_path(unseen)].text,
                    krc_sightings_advice(&s->sightings));
}
