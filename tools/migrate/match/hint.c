/*
 * Finds out which field a copier has changed.
 *
 * Compares a few records field by field with those of the copy.  Each keeps the one that is most
 * like it; a hint is given if at least half of those that have no equal differ in the same fields.
 */
#include "base/shell.h"
#include "migrate/match/hint.h"

#include <stdio.h>

#include "base/bytes.h"
#include "migrate/match/foreign.h"
#include "base/printable.h"

enum { PROBES = 16, NAME_SIZE = 64 };

/* The lower their sum, the more alike two records are. */
enum { HEADERS = 1, TIMESTAMP = 2, KEY = 4, VALUE = 8, UNLIKE = 16 };

struct fields {
    struct krc_content key, value;
    int64_t timestamp_ms;
};

struct probe {
    struct fields fields;
    struct krc_buffer headers;
    unsigned differences;   /* to the most similar record */
    char header[NAME_SIZE]; /* that differs there; "": only their order does */
};

struct hinting {
    const struct krc_search *search;
    struct probe probes[PROBES];
    size_t count;
    int64_t left; /* how many more records of the copy are looked at */
};

/* ---- Two records ----------------------------------------------------------------------------- */

static struct krc_content digest(struct krc_bytes bytes)
{
    return bytes.data == NULL ? (struct krc_content){0} : krc_content_digest(bytes);
}

static struct fields fields_of(const struct krc_record *record)
{
    return (struct fields){digest(record->key), digest(record->value), record->timestamp_ms};
}

static bool is_same_header(const struct krc_header *a, const struct krc_header *b)
{
    return krc_bytes_compare(a->key, b->key) == 0 && krc_bytes_compare(a->value, b->value) == 0 &&
           (a->value.data == NULL) == (b->value.data == NULL);
}

static bool are_same_headers(const struct krc_migrate_options *options, struct krc_bytes a,
                             struct krc_bytes b)
{
    struct krc_header x, y;
    while (krc_content_next_header(options, &a, &x))
        if (!krc_content_next_header(options, &b, &y) || !is_same_header(&x, &y))
            return false;
    return !krc_content_next_header(options, &b, &y);
}

static size_t count_header(struct krc_bytes headers, const struct krc_header *wanted)
{
    struct krc_header header;
    size_t count = 0;
    while (krc_header_next(&headers, &header))
        count += is_same_header(&header, wanted);
    return count;
}

/* Names one of the first headers of `a` that `b` has less often. */
static bool name_surplus(const struct krc_migrate_options *options, struct krc_bytes a,
                         struct krc_bytes b, char name[NAME_SIZE])
{
    enum { HEADERS_MAX = 256 };
    struct krc_bytes rest = a;
    struct krc_header header;
    for (int i = 0; i < HEADERS_MAX && krc_content_next_header(options, &rest, &header); i++)
        if (count_header(a, &header) > count_header(b, &header)) {
            (void)krc_printable(name, NAME_SIZE, header.key.data, header.key.len);
            return true;
        }
    return false;
}

/* A record with another key or value is only like this one if all else but the headers agrees. */
static void compare(const struct hinting *h, struct probe *probe, const struct fields *fields,
                    struct krc_bytes headers)
{
    const struct krc_migrate_options *options = h->search->to->options;
    struct krc_bytes own = {probe->headers.data, probe->headers.len};
    bool is_same_time = probe->fields.timestamp_ms == fields->timestamp_ms;
    unsigned differences = (krc_same_content(&probe->fields.key, &fields->key) ? 0 : KEY) |
                           (krc_same_content(&probe->fields.value, &fields->value) ? 0 : VALUE);
    if (differences == (KEY | VALUE) || (differences != 0 && !is_same_time))
        return;
    differences |= h->search->timed && !is_same_time ? TIMESTAMP : 0;
    differences |= are_same_headers(options, own, headers) ? 0 : HEADERS;
    if (differences >= probe->differences)
        return;
    probe->differences = differences;
    if (!name_surplus(options, headers, own, probe->header) &&
        !name_surplus(options, own, headers, probe->header))
        probe->header[0] = '\0';
}

/* ---- Both logs ------------------------------------------------------------------------------- */

static int take_probe(void *arg, const struct krc_record *record, const krc_batch *batch,
                      krc_error *error)
{
    struct hinting *h = arg;
    struct probe *probe = &h->probes[h->count++];
    (void)batch;
    *probe = (struct probe){.fields = fields_of(record), .differences = UNLIKE};
    KRC_TRY(krc_buffer_append(&probe->headers, record->headers.data, record->headers.len, error));
    return h->count == PROBES;
}

static int take_copy(void *arg, const struct krc_record *record, const krc_batch *batch,
                     krc_error *error)
{
    struct hinting *h = arg;
    struct fields fields = fields_of(record);
    unsigned all = 0;
    (void)batch;
    (void)error;
    for (size_t i = 0; i < h->count; i++) {
        compare(h, &h->probes[i], &fields, record->headers);
        all |= h->probes[i].differences;
    }
    return all <= HEADERS || --h->left == 0;
}

/* ---- The hint -------------------------------------------------------------------------------- */

static const struct probe *typical(const struct hinting *h)
{
    for (const struct probe *p = h->probes; p < h->probes + h->count; p++) {
        size_t unequal = 0, alike = 0;
        for (size_t i = 0; i < h->count; i++) {
            unequal += h->probes[i].differences != 0;
            alike += h->probes[i].differences == p->differences;
        }
        if (p->differences != 0 && p->differences != UNLIKE && 2 * alike >= unequal)
            return p;
    }
    return NULL;
}

/* The copy's timestamps may also be earlier. */
static int read_both(struct hinting *h, int64_t offset, krc_error *error)
{
    const struct krc_search *s = h->search;
    KRC_TRY(krc_migrate_log_stream(s->from, offset, INT64_MAX, take_probe, h, NULL, error));
    h->left = krc_foreign_reach(s->to->options);
    KRC_TRY(krc_migrate_log_stream(s->to, s->scan_start, INT64_MAX, take_copy, h, NULL, error));
    if (typical(h) != NULL)
        return KRC_OK;
    h->left = krc_foreign_reach(s->to->options);
    return krc_migrate_log_stream(s->to, 0, s->scan_start, take_copy, h, NULL, error);
}

static void describe(const struct probe *probe, const struct krc_migrate_labels *labels, char *text,
                     size_t size)
{
    char headers[NAME_SIZE + sizeof(struct krc_shell_text) + 64], timestamps[128];
    unsigned d = probe->differences;
    const char *field =
        d & VALUE ? "in the target, records with the same key and timestamp have different values"
        : d & KEY ? "in the target, records with the same value and timestamp have different keys"
        : d & TIMESTAMP ? timestamps
                        : "";
    snprintf(timestamps, sizeof timestamps, "timestamps differ in the target (use %s)",
             labels->ignore_timestamps);
    if (probe->header[0] != '\0')
        snprintf(headers, sizeof headers, "header \"%s\" differs in the target (use %s)",
                 probe->header, KRC_SHELL(labels->ignore_header, probe->header));
    else
        snprintf(headers, sizeof headers, "the order of headers differs in the target (use %s)",
                 labels->ignore_headers);
    snprintf(text, size, "%s%s%s", field, d > HEADERS && d & HEADERS ? ", and " : "",
             d & HEADERS ? headers : "");
}

int krc_hint_find(const struct krc_search *search, int64_t offset, char *text, size_t size,
                  krc_error *error)
{
    struct hinting h = {.search = search};
    int rc = read_both(&h, offset, error);
    const struct probe *probe = typical(&h);
    text[0] = '\0';
    if (probe != NULL)
        describe(probe, &search->to->options->labels, text, size);
    for (size_t i = 0; i < h.count; i++)
        krc_buffer_free(&h.probes[i].headers);
    return rc;
}
