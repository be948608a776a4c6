/*
 * Reads the length of an offset map, and sums up the records that it covers.
 *
 * A map is base64 of one byte that names the encoding, and a body that may be a frame of zstd:
 *
 *     bit set      LENGTH, a bit for each offset, and up to one spare byte
 *     run lengths  UNFINISHED FINISHED UNFINISHED FINISHED ...
 *
 * The numbers are signed and big-endian, and have 16 bits in version 1 and 32 bits in version 2.
 * Parallel Consumer's OffsetEncoding also lists byte arrays, which it neither writes nor reads.
 */
#include "admin/groups/offset_map.h"

#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/bytes.h"
#include "util/crc64.h"
#include "scan/scan.h"
#include "kafka/records/codec.h"

enum { MAP_BYTES_MAX = 16 << 20, SCHEMA_FRAME_BYTES = 5 };

/* ---- The map --------------------------------------------------------------------------------- */

/* Returns -1 for any negative number. */
static int64_t map_number(const uint8_t *at, size_t width)
{
    int64_t number = 0;
    for (size_t i = 0; i < width; i++)
        number = number << 8 | at[i];
    return at[0] < 0x80 ? number : -1;
}

static int64_t span_of_bit_set(struct krc_bytes body, size_t width)
{
    int64_t bits = body.len > width ? map_number(body.data, width) : 0;
    int64_t spare = (int64_t)body.len - (int64_t)width - (bits + 7) / 8;
    return bits > 0 && (spare == 0 || spare == 1) ? bits : 0;
}

static int64_t span_of_run_lengths(struct krc_bytes body, size_t width)
{
    int64_t span = 0;
    if (body.len % width != 0 || body.len < 2 * width)
        return 0;
    for (size_t at = 0; at < body.len; at += width) {
        int64_t run = map_number(body.data + at, width);
        if (run < 0)
            return 0;
        span += run;
    }
    return span;
}

static const struct map_encoding {
    uint8_t magic, compressed_magic;
    size_t width;
    int64_t (*span_of)(struct krc_bytes body, size_t width);
} map_encodings[] = {
    {'l', 'a', 2, span_of_bit_set},
    {'o', 's', 4, span_of_bit_set},
    {'n', 'J', 2, span_of_run_lengths},
    {'e', 'p', 4, span_of_run_lengths},
};

static int measure_compressed_map(const struct map_encoding *e, struct krc_bytes frame,
                                  int64_t *span, krc_error *error)
{
    struct krc_buffer body = {0};
    struct krc_codecs *codecs = krc_codecs_new();
    int rc = codecs == NULL
                 ? KRC_E_NOMEM
                 : krc_decompress(codecs, KRC_ZSTD, 2, frame, MAP_BYTES_MAX, &body, NULL, error);
    if (rc >= 0)
        *span = e->span_of((struct krc_bytes){body.data, body.len}, e->width);
    else if (rc == KRC_E_TOO_LARGE)
        *span = INT32_MAX;
    krc_buffer_free(&body);
    krc_codecs_free(codecs);
    return rc == KRC_E_NOMEM ? krc_fail_nomem(error, frame.len) : KRC_OK;
}

static int measure_map(uint8_t magic, struct krc_bytes body, int64_t *span, krc_error *error)
{
    for (size_t i = 0; i < sizeof map_encodings / sizeof *map_encodings; i++) {
        const struct map_encoding *e = &map_encodings[i];
        if (magic == e->compressed_magic)
            return measure_compressed_map(e, body, span, error);
        if (magic == e->magic)
            *span = e->span_of(body, e->width);
    }
    return KRC_OK;
}

/* A word can be valid base64 of run lengths, but they are then all large.  A real map has padding, or
 * six zero bits in a row ("A"), or fewer than 4,096 unfinished records at its start. */
static bool is_plain_word(const char *text, const uint8_t *decoded)
{
    return strpbrk(text, "=+/A") == NULL && decoded[1] >= 0x10;
}

int krc_offset_map_span(const char *metadata, int64_t *span, krc_error *error)
{
    /* A tool may have appended a NUL (util/commit_metadata.h). */
    size_t len, letters = metadata == NULL ? 0 : strcspn(metadata, "\xc0");
    *span = 0;
    if (letters == 0)
        return KRC_OK;
    uint8_t *decoded = malloc(letters);
    if (decoded == NULL)
        return krc_fail_nomem(error, letters);
    int rc = KRC_OK;
    if (krc_base64_decode(decoded, &len, (struct krc_bytes){(const uint8_t *)metadata, letters}) &&
        len > 1 && !is_plain_word(metadata, decoded))
        rc = measure_map(decoded[0], (struct krc_bytes){decoded + 1, len - 1}, span, error);
    free(decoded);
    return rc;
}

/* ---- The records that it covers -------------------------------------------------------------- */

/* Leaves out a schema id, which a copier may have rewritten. */
static uint64_t digest_field(uint64_t digest, struct krc_bytes field)
{
    if (field.len == 0)
        return digest;
    size_t skipped = field.len > SCHEMA_FRAME_BYTES && field.data[0] == 0 ? SCHEMA_FRAME_BYTES : 0;
    return krc_crc64(digest, field.data + skipped, field.len - skipped);
}

void krc_spacing_add(struct krc_spacing *s, const struct krc_record *record)
{
    int64_t distance = record->offset - s->from;
    if (distance >= s->copied) {
        s->has_remaining_gap |= distance != s->copied + s->remaining++;
        return;
    }
    s->records++;
    s->digest = krc_crc64(s->digest, (const uint8_t *)&distance, sizeof distance);
    s->digest = digest_field(digest_field(s->digest, record->key), record->value);
}

static int add_batch_to_spacing(void *arg, void *spacing, krc_batch *batch,
                                const struct krc_batch_info *info, krc_error *error)
{
    struct krc_record record;
    (void)arg, (void)info, (void)error;
    while (krc_next(batch, &record) == 1)
        krc_spacing_add(spacing, &record);
    return KRC_OK;
}

static int64_t span_within_log(const struct krc_spacing *s, const struct krc_log_offsets *log)
{
    return krc_least(s->span, krc_greatest(log->last_stable_offset - s->from, 0));
}

static int scan_spacing(struct krc_spacing *s, krc *logs, const char *topic, int32_t partition,
                        const struct krc_log_offsets *log, krc_error *error)
{
    static const struct krc_scan_ops ops = {.batch = add_batch_to_spacing};
    struct krc_scan scan = {logs, .ops = &ops};
    int64_t from = krc_greatest(s->from, log->log_start_offset);
    int64_t until = s->from + span_within_log(s, log);
    if (from >= until)
        return KRC_OK;
    return krc_scan_once(&scan, topic, partition, from, until, s, error);
}

int krc_spacing_read(struct krc_spacing *s, krc *logs, const char *topic, int32_t partition,
                     krc_error *error)
{
    struct krc_log_offsets log;
    KRC_TRY(krc_log_offsets(logs, topic, partition, &log, error));
    return scan_spacing(s, logs, topic, partition, &log, error);
}

int krc_spacing_read_copy(struct krc_spacing *s, krc *logs, const char *topic, int32_t partition,
                          krc_error *error)
{
    struct krc_log_offsets log;
    KRC_TRY(krc_log_offsets(logs, topic, partition, &log, error));
    s->copied = span_within_log(s, &log);
    return scan_spacing(s, logs, topic, partition, &log, error);
}
