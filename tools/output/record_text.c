/*
 * Records as text and as digests, for the command.
 */
#include "output/record_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#ifdef __x86_64__
#include <nmmintrin.h>
#endif

#include "base/bytes.h"
#include "base/crc.h"
#include "base/decimal.h"
#include "consumer/private.h"
#include "output/csv_columns.h"
#include "output/decode/decoded_record.h"
#include "output/encoders/json.h"
#include "output/path_check.h"

enum { KEPT_BYTES = 4 << 20 }; /* memory that a cleared text keeps */

struct krc_text {
    struct krc_buffer bytes;
    struct krc_buffer prefix;          /* of the JSON lines of the named partition */
    struct krc_buffer headers;         /* of the last row of CSV, as JSON */
    struct krc_field_decoder *decoder; /* NULL: none */
    struct krc_decoded decoded;
    krc *handle;
    struct krc_selection *selection; /* NULL: none */
    struct krc_drops *drops;         /* NULL: none */
    struct krc_csv_columns columns;
    struct krc_paths own_paths; /* of the columns, unless the selection has paths */
    struct krc_field_finder finder;
    struct krc_topic_partition place; /* of the finder's record */
    bool has_unreadable_cell;
};

krc_text *krc_text_new(void)
{
    return calloc(1, sizeof(krc_text));
}

void krc_text_free(krc_text *text)
{
    if (text == NULL)
        return;
    krc_buffer_free(&text->bytes);
    krc_buffer_free(&text->prefix);
    krc_buffer_free(&text->headers);
    krc_field_decoder_close(text->decoder);
    krc_decoded_free(&text->decoded);
    krc_finder_close(&text->finder);
    krc_paths_free(&text->own_paths);
    krc_selection_free(text->selection);
    krc_drops_free(text->drops);
    free(text);
}

struct krc_bytes krc_text_bytes(const krc_text *text)
{
    return (struct krc_bytes){text->bytes.data, text->bytes.len};
}

void krc_text_clear(krc_text *text)
{
    text->bytes.len = 0;
    krc_buffer_trim(&text->bytes, KEPT_BYTES);
}

int krc_text_add(krc_text *text, const void *data, size_t len, krc_error *error)
{
    return krc_buffer_append(&text->bytes, data, len, error);
}

int krc_text_add_number(krc_text *text, int64_t number, krc_error *error)
{
    return krc_json_number(&text->bytes, number, error);
}

int krc_text_add_json_string(krc_text *text, const char *string, krc_error *error)
{
    return krc_json_string(&text->bytes, krc_bytes_of(string), error);
}

int krc_text_name_partition(krc_text *text, const char *topic, int32_t partition, krc_error *error)
{
    return krc_json_prefix(&text->prefix, topic, partition, error);
}

int krc_text_add_json(krc_text *text, const struct krc_record *record, enum krc_timestamp_type type,
                      enum krc_json_encoding encoding, krc_error *error)
{
    int rc =
        krc_json_line(&text->bytes, &text->prefix, record, &text->decoded, type, encoding, error);
    return rc < 0 ? rc : KRC_OK;
}

static struct krc_bytes json_or_bytes(const struct krc_decoded_field *field, struct krc_bytes bytes)
{
    return field->outcome == KRC_DECODED ? (struct krc_bytes){field->text.data, field->text.len}
                                         : bytes;
}

/* Numbers and times need neither quotes nor a check. */
static int add_csv_numbers(krc_text *text, int32_t partition, int64_t offset, const char *time,
                           krc_error *error)
{
    KRC_TRY(krc_text_add(text, ",", 1, error));
    KRC_TRY(krc_json_number(&text->bytes, partition, error));
    KRC_TRY(krc_text_add(text, ",", 1, error));
    KRC_TRY(krc_json_number(&text->bytes, offset, error));
    KRC_TRY(krc_text_add(text, ",", 1, error));
    return time != NULL ? krc_text_add(text, time, strlen(time), error) : KRC_OK;
}

int krc_text_add_csv(krc_text *text, const struct krc_batch_info *batch,
                     const struct krc_record *record, const char *time, krc_error *error)
{
    if (text->columns.count > 0)
        return krc_csv_columns_add_row(&text->columns, &text->finder, &text->bytes, error);
    text->headers.len = 0;
    KRC_TRY(krc_json_headers(&text->headers, record, false, error));
    const struct krc_bytes fields[] = {
        json_or_bytes(&text->decoded.key, record->key),
        json_or_bytes(&text->decoded.value, record->value),
        {text->headers.data, text->headers.len},
    };
    int changes = krc_csv_field(&text->bytes, krc_bytes_of(batch->topic), error);
    KRC_TRY(changes);
    KRC_TRY(add_csv_numbers(text, batch->partition, record->offset, time, error));
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        KRC_TRY(krc_text_add(text, ",", 1, error));
        int change = krc_csv_field(&text->bytes, fields[i], error);
        KRC_TRY(change);
        changes |= change;
    }
    KRC_TRY(krc_text_add(text, "\r\n", 2, error));
    return changes;
}

int krc_text_begin(krc_text *text, krc *handle, const char *columns, krc_error *error)
{
    struct krc_field_decoder_owner owner = {handle->config, krc_note_kind, .arg = handle};
    text->handle = handle;
    handle->has_unapplied_filter = false;
    KRC_TRY(krc_field_decoder_open(&text->decoder, &owner, error));
    KRC_TRY(krc_field_decoder_use_store(text->decoder, handle->store, error));
    KRC_TRY(krc_selection_new(&text->selection, &owner, text->decoder, error));
    KRC_TRY(krc_selection_check_wording(text->selection, error));
    KRC_TRY(krc_drops_new(&text->drops, &owner, text->decoder, error));
    struct krc_paths *paths = krc_selection_paths(text->selection);
    krc_finder_open(&text->finder, paths, text->decoder);
    if (columns != NULL) {
        text->finder.paths = paths = paths != NULL ? paths : &text->own_paths;
        KRC_TRY(krc_csv_columns_begin(&text->columns, paths, columns, &text->bytes, error));
    }
    for (int i = 0; i < text->columns.count; i++)
        KRC_TRY(krc_drops_refuse_use(text->drops, &paths->list[text->columns.paths[i]], "--columns",
                                     error));
    return (text->decoder != NULL ? KRC_TEXT_DECODES : 0) |
           (text->drops != NULL ? KRC_TEXT_DROPS : 0) |
           (text->selection != NULL ? KRC_TEXT_SELECTS : 0);
}

/* The few new records of a nightly job may all be without an optional field. */
static bool has_continued(const krc *handle)
{
    for (const struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        if (a->resumes && a->tracker.stored.found)
            return true;
    return false;
}

void krc_text_report(const krc_text *text)
{
    enum krc_kind kind = has_continued(text->handle) ? KRC_KIND_REMARK : KRC_KIND_NOT_AS_ASKED;
    const struct krc_sightings *sightings = &text->columns.sightings;
    krc_error why;
    krc_field_decoder_report(text->decoder);
    krc_drops_report(text->drops);
    if (text->selection != NULL && !krc_selection_mistakes_keys(text->selection) &&
        krc_selection_check(text->selection, &why) < 0)
        krc_note_kind(text->handle, kind, "", why.message);
    KRC_EACH_PATH (path, krc_never_seen(sightings)) {
        snprintf(why.message, sizeof why.message, "no record has the column %.200s: %s",
                 text->finder.paths->list[path].text, krc_sightings_advice(sightings));
        krc_note_kind(text->handle, kind, "", why.message);
    }
}

static void move_finder(krc_text *text, const struct krc_batch_info *batch,
                        const struct krc_record *record, bool hides_dropped)
{
    text->finder.hides_dropped = hides_dropped;
    text->place.topic = batch->topic;
    text->place.partition = batch->partition;
    krc_finder_move(&text->finder, &text->place, record);
}

__attribute__((noinline)) static int select_by_fields(krc_text *text,
                                                      const struct krc_batch_info *batch,
                                                      const struct krc_record *record,
                                                      krc_error *error)
{
    struct krc_selection *selection = text->selection;
    move_finder(text, batch, record, false);
    if (krc_selection_paths(selection) == NULL)
        return 1;
    KRC_TRY(krc_check_texts_of_consumer(selection, &text->finder, text->handle, error));
    int rc = krc_select_by_fields(selection, &text->finder, error);
    if (rc == 0)
        krc_selection_report_unreadable(selection, &text->finder);
    return rc == 0 && krc_selection_mistakes_keys(selection) ? krc_selection_check(selection, error)
                                                             : rc;
}

int krc_text_select(krc_text *text, const struct krc_batch_info *batch,
                    const struct krc_record *record, krc_error *error)
{
    bool may_be_selected = krc_may_be_selected(text->selection, record);
    return may_be_selected && text->finder.paths != NULL
               ? select_by_fields(text, batch, record, error)
               : may_be_selected;
}

/* The few records of a nightly job may be all that retention has left, so it is not refused. */
int krc_text_check_drops(krc_text *text, const struct krc_batch_info *batch,
                         const struct krc_record *record, krc_error *error)
{
    const struct krc_topic_partition place = {.topic = batch->topic, .partition = batch->partition};
    int rc = krc_check_drops_of_consumer(text->drops, text->decoder, &place, record, 1,
                                         text->handle, text->handle->config, error);
    if (rc != KRC_E_INVALID || !has_continued(text->handle))
        return rc;
    krc_note_kind(text->handle, KRC_KIND_REMARK, "", error->message);
    krc_drops_set_checked(text->drops, krc_drops_due_for_check(text->drops, record, 1));
    return KRC_OK;
}

int krc_text_drop(krc_text *text, const struct krc_batch_info *batch, struct krc_record *record,
                  krc_error *error)
{
    const struct krc_topic_partition place = {.topic = batch->topic, .partition = batch->partition};
    return krc_drops_apply(text->drops, &place, record, 1, &text->decoded.kept, error);
}

int krc_text_find_columns(krc_text *text, const struct krc_batch_info *batch,
                          const struct krc_record *record, bool is_just_selected, krc_error *error)
{
    char note[sizeof text->finder.why[0] + 100];
    if (!is_just_selected || text->drops != NULL)
        move_finder(text, batch, record, true);
    for (int i = 0; i < text->columns.count; i++)
        KRC_TRY(krc_finder_read(&text->finder, text->columns.paths[i], error));
    if (text->finder.unreadable == NULL || text->has_unreadable_cell)
        return KRC_OK;
    text->has_unreadable_cell = true;
    snprintf(note, sizeof note, "%s; such records get empty cells", text->finder.unreadable);
    krc_note_kind(text->handle, KRC_KIND_NULL_ROWS, "", note);
    return KRC_OK;
}

int krc_text_decode(krc_text *text, const struct krc_batch_info *batch, struct krc_record *record,
                    krc_error *error)
{
    struct krc_topic_partition place = {.topic = batch->topic, .partition = batch->partition};
    if (text->decoder == NULL)
        return KRC_OK;
    KRC_TRY(krc_decode_to_json(text->decoder, &place, record, &text->decoded, error));
    record->key = text->decoded.key.plain;
    record->value = text->decoded.value.plain;
    return KRC_OK;
}

/* Null has the length -1. */
static uint32_t length_of(struct krc_bytes bytes)
{
    return bytes.data == NULL ? UINT32_MAX : (uint32_t)bytes.len;
}

static uint32_t digest_by_calls(uint32_t digest, const struct krc_record *record)
{
    uint8_t numbers[20], value_length[4];
    krc_put_be64(numbers, (uint64_t)record->offset);
    krc_put_be64(numbers + 8, (uint64_t)record->timestamp_ms);
    krc_put_be32(numbers + 16, length_of(record->key));
    krc_put_be32(value_length, length_of(record->value));
    digest = krc_crc32c(digest, numbers, sizeof numbers);
    digest = krc_crc32c(digest, record->key.data, record->key.len);
    digest = krc_crc32c(digest, value_length, sizeof value_length);
    return krc_crc32c(digest, record->value.data, record->value.len);
}

#ifdef __x86_64__

enum { SHORT_RECORD = 512 }; /* up to here, four calls cost more than they save */

/* A length and its bytes.  The processor's instruction takes and returns the inverted checksum. */
__attribute__((target("sse4.2"))) static inline uint32_t add_field(uint32_t before,
                                                                   struct krc_bytes field)
{
    uint64_t wide = _mm_crc32_u32(before, __builtin_bswap32(length_of(field))), eight;
    size_t at = 0;
    for (; at + 8 <= field.len; at += 8) {
        memcpy(&eight, field.data + at, 8);
        wide = _mm_crc32_u64(wide, eight);
    }
    uint32_t crc = (uint32_t)wide, four;
    if (at + 4 <= field.len) {
        memcpy(&four, field.data + at, 4);
        crc = _mm_crc32_u32(crc, four);
        at += 4;
    }
    for (; at < field.len; at++)
        crc = _mm_crc32_u8(crc, field.data[at]);
    return crc;
}

__attribute__((target("sse4.2"))) static uint32_t digest_inline(uint32_t digest,
                                                                const struct krc_record *record)
{
    uint64_t crc = _mm_crc32_u64(~digest, __builtin_bswap64((uint64_t)record->offset));
    crc = _mm_crc32_u64(crc, __builtin_bswap64((uint64_t)record->timestamp_ms));
    return ~add_field(add_field((uint32_t)crc, record->key), record->value);
}

#endif

uint32_t krc_digest_record(uint32_t digest, const struct krc_record *record)
{
#ifdef __x86_64__
    if (record->key.len + record->value.len <= SHORT_RECORD && __builtin_cpu_supports("sse4.2"))
        return digest_inline(digest, record);
#endif
    return digest_by_calls(digest, record);
}
