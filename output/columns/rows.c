/*
 * The memo has the types of keys and of values as two JSON texts (output/decode/type.h).
 */
#include "output/columns/rows.h"

#include "base/bytes.h"
#include "base/json.h"
#include "base/timestamp_type.h"
#include "base/vec.h"
#include "output/columns/scalar.h"

/* A column of keys is followed by that of values, as in enum krc_record_field. */
enum {
    AT_TOPIC,
    AT_PARTITION,
    AT_OFFSET,
    AT_TIMESTAMP,
    AT_TIMESTAMP_TYPE,
    AT_LEADER_EPOCH,
    AT_FIELDS,
    AT_HEADERS = AT_FIELDS + 2,
    AT_BYTES,
    AT_ERRORS = AT_BYTES + 2,
    AT_SCHEMA_IDS = AT_ERRORS + 2,
};

static const struct krc_type row_types[KRC_ROW_COLUMNS] = {
    {"topic", KRC_TYPE_STRING, .is_required = true},
    {"partition", KRC_TYPE_INT32, .is_required = true},
    {"offset", KRC_TYPE_INT64, .is_required = true},
    {"timestamp", KRC_TYPE_TIMESTAMP, .scale = 3},
    {"timestamp_type", KRC_TYPE_STRING, .is_required = true},
    {"leader_epoch", .kind = KRC_TYPE_INT32},
    {"key", .kind = KRC_TYPE_NOTHING},
    {"value", .kind = KRC_TYPE_NOTHING},
    {"headers", KRC_TYPE_LIST, .is_required = true},
    {"key_bytes", .kind = KRC_TYPE_BYTES},
    {"value_bytes", .kind = KRC_TYPE_BYTES},
    {"key_error", .kind = KRC_TYPE_STRING},
    {"value_error", .kind = KRC_TYPE_STRING},
    {"key_schema_id", .kind = KRC_TYPE_INT64},
    {"value_schema_id", .kind = KRC_TYPE_INT64},
};

/* ---- Types ----------------------------------------------------------------------------------- */

int krc_census_add(struct krc_census *c, struct krc_decoder *decoder,
                   const struct krc_topic_partition *place, const struct krc_record *record,
                   krc_error *error)
{
    enum { SCHEMAS_MAX = 1024 }; /* further ones add no columns */
    for (enum krc_record_field which = KRC_RECORD_KEY; which <= KRC_RECORD_VALUE; which++) {
        struct krc_writer_schema schema;
        size_t i = c->count[which];
        int found = krc_decoder_find_schema(decoder, which, place, record, &schema, error);
        KRC_TRY(found);
        while (found && i > 0 && c->seen[which][i - 1].schema.self != schema.self)
            i--;
        if (found && i > 0) {
            c->seen[which][i - 1].records++;
        } else if (found && c->count[which] < SCHEMAS_MAX) {
            KRC_TRY(KRC_GROW(c->seen[which], c->count[which], error));
            c->seen[which][c->count[which]++] = (struct krc_schema_count){schema, 1};
        }
    }
    return KRC_OK;
}

void krc_census_clear(struct krc_census *census)
{
    free(census->seen[KRC_RECORD_KEY]);
    free(census->seen[KRC_RECORD_VALUE]);
    *census = (struct krc_census){0};
}

static int recall(struct krc_types *types, struct krc_type fields[2], const char *memo,
                  krc_error *error)
{
    struct krc_json *json;
    int rc = krc_json_parse_sequence(&json, krc_bytes_of(memo), error);
    if (rc >= 0)
        rc = krc_type_parse(types, &fields[KRC_RECORD_KEY], json->first, error);
    if (rc >= 0)
        rc = krc_type_parse(types, &fields[KRC_RECORD_VALUE], json->first->next, error);
    krc_json_free(json);
    return rc != KRC_E_CORRUPT
               ? rc
               : krc_fail(error, KRC_E_STORE,
                          "the store's table files has invalid columns; restore it from a backup");
}

static void widen(struct krc_types *types, struct krc_type *type,
                  const struct krc_schema_count *seen, size_t count)
{
    size_t most = 0;
    for (size_t i = 1; i < count; i++)
        if (seen[i].records > seen[most].records)
            most = i;
    if (count > 0 && type->kind == KRC_TYPE_NOTHING)
        krc_type_widen(types, type, &seen[most].schema);
    for (size_t i = 0; i < count; i++)
        krc_type_widen(types, type, &seen[i].schema);
}

static int update_memo(struct krc_types *types, const struct krc_census *census,
                       struct krc_buffer *memo, struct krc_type fields[2], krc_error *error)
{
    if (memo->len > 0)
        KRC_TRY(recall(types, fields, (const char *)memo->data, error));
    memo->len = 0;
    for (enum krc_record_field which = KRC_RECORD_KEY; which <= KRC_RECORD_VALUE; which++) {
        widen(types, &fields[which], census->seen[which], census->count[which]);
        KRC_TRY(krc_type_print(&fields[which], memo, error));
        KRC_TRY(krc_buffer_append(memo, "\n", 1, error));
    }
    return krc_buffer_append(memo, "", 1, error);
}

/* The memo has only what records have named, so a default binds no later file. */
static int choose_types(struct krc_rows *r, const struct krc_census *census,
                        struct krc_buffer *memo, struct krc_type fields[2], krc_error *error)
{
    if (krc_decoder_has_schemas(r->decoder))
        KRC_TRY(update_memo(&r->types, census, memo, fields, error));
    for (enum krc_record_field which = KRC_RECORD_KEY; which <= KRC_RECORD_VALUE; which++) {
        struct krc_writer_schema schema;
        if (!krc_decoder_decodes(r->decoder, which, &schema))
            fields[which] = (struct krc_type){fields[which].name, .kind = KRC_TYPE_BYTES};
        else if (fields[which].kind == KRC_TYPE_NOTHING && schema.self != NULL)
            krc_type_widen(&r->types, &fields[which], &schema);
        krc_type_rename_duplicates(&r->types, &fields[which]);
    }
    return r->types.has_failed ? krc_fail_nomem(error, sizeof *fields) : KRC_OK;
}

int krc_rows_open(struct krc_rows *r, struct krc_decoder *decoder, const struct krc_census *census,
                  struct krc_buffer *memo, krc_error *error)
{
    struct krc_type header[] = {
        {"", KRC_TYPE_RECORD, .first = &header[1], .is_required = true},
        {"key", KRC_TYPE_STRING, .next = &header[2], .is_required = true},
        {"value", KRC_TYPE_BYTES, .next = &header[3]},
        {"key_bytes", .kind = KRC_TYPE_BYTES},
    };
    struct krc_type types[KRC_ROW_COLUMNS], row = {"record", KRC_TYPE_RECORD, .first = types};
    struct krc_column *column, **at = r->at;
    *r = (struct krc_rows){.decoder = decoder};
    memcpy(types, row_types, sizeof types);
    KRC_TRY(choose_types(r, census, memo, &types[AT_FIELDS], error));
    types[AT_HEADERS].first = header;
    for (int i = 1; i < (decoder != NULL ? KRC_ROW_COLUMNS : AT_BYTES); i++)
        types[i - 1].next = &types[i];
    if ((r->columns = krc_columns_new(&row)) == NULL)
        return krc_fail_nomem(error, sizeof *r->columns);
    KRC_EACH_MEMBER (column, r->columns)
        *at++ = column;
    return KRC_OK;
}

void krc_rows_close(struct krc_rows *r)
{
    krc_columns_free(r->columns);
    krc_arena_free(&r->types.arena);
    krc_buffer_free(&r->field.text);
}

/* ---- Records --------------------------------------------------------------------------------- */

static inline void put_known(struct krc_column *leaf, int64_t number)
{
    if (number != -1)
        krc_put_number(leaf, 0, number);
    else
        krc_put_null(leaf, 0);
}

static inline void put_nullable(struct krc_column *leaf, int repetition, struct krc_bytes bytes)
{
    if (bytes.data != NULL)
        krc_put_bytes(leaf, repetition, bytes);
    else
        krc_put_null(leaf, repetition);
}

/* Readers reject a whole file for one string that is not UTF-8, so each invalid byte becomes U+FFFD.
 * Returns whether the text is unchanged. */
static bool put_text(struct krc_column *leaf, int repetition, struct krc_bytes text)
{
    size_t start = leaf->bytes.len;
    for (size_t at = 0, n; at < text.len; at += n + 1) {
        n = krc_utf8_prefix((struct krc_bytes){text.data + at, text.len - at});
        if (krc_buffer_append(&leaf->bytes, text.data + at, n, NULL) < 0 ||
            (at + n < text.len && krc_buffer_append(&leaf->bytes, "\xef\xbf\xbd", 3, NULL) < 0))
            leaf->has_failed = true;
    }
    krc_put_number(leaf, repetition, (int64_t)(leaf->bytes.len - start));
    return leaf->bytes.len - start == text.len;
}

static void put_headers(struct krc_column *list, struct krc_bytes rest)
{
    struct krc_column *keys = list + 2, *values = list + 3, *key_bytes = list + 4;
    struct krc_header header;
    int repetition = 0;
    for (; rest.len > 0 && krc_header_next(&rest, &header); repetition = 1) {
        bool is_text = put_text(keys, repetition, header.key);
        put_nullable(values, repetition, header.value);
        put_nullable(key_bytes, repetition, is_text ? (struct krc_bytes){0} : header.key);
    }
}

static int put_decoded(struct krc_rows *r, enum krc_record_field which,
                       const struct krc_topic_partition *place, const struct krc_record *record,
                       krc_error *error)
{
    struct krc_column **at = r->at + which;
    struct krc_decoded_field *field = &r->field;
    struct krc_bytes bytes = which == KRC_RECORD_KEY ? record->key : record->value;
    krc_shredder_begin(&r->shredder, at[AT_FIELDS], bytes.len);
    KRC_TRY(krc_decode_field(r->decoder, which, place, record, &r->shredder.visitor, field, error));
    put_known(at[AT_SCHEMA_IDS], field->schema_id);
    if (field->outcome == KRC_UNDECODABLE) {
        krc_shredder_undo(&r->shredder);
        krc_put_null(at[AT_FIELDS], 0);
        krc_put_bytes(at[AT_BYTES], 0, bytes);
        put_text(at[AT_ERRORS], 0, (struct krc_bytes){field->text.data, field->text.len});
        return KRC_OK;
    }
    if (field->outcome == KRC_NOT_DECODED)
        put_nullable(at[AT_FIELDS], 0, bytes);
    put_nullable(at[AT_BYTES], 0, field->is_partial ? bytes : (struct krc_bytes){0});
    krc_put_null(at[AT_ERRORS], 0);
    return KRC_OK;
}

static void put_epochs(struct krc_column *leaf, struct krc_slice slice)
{
    for (const struct krc_record *first = slice.begin, *r = first; r < slice.end; first = r) {
        while (r < slice.end && r->leader_epoch == first->leader_epoch)
            r++;
        if (first->leader_epoch != -1)
            krc_put_same_number(leaf, first->leader_epoch, (size_t)(r - first));
        else
            krc_put_same_nothing(leaf, leaf->defined - 1, (size_t)(r - first));
    }
}

static void put_all_headers(struct krc_column *list, struct krc_slice slice)
{
    for (const struct krc_record *first = slice.begin, *r = first; r < slice.end; first = r) {
        while (r < slice.end && r->headers.len == 0)
            r++;
        if (r > first)
            krc_put_same_nothing(list, list->defined, (size_t)(r - first));
        if (r < slice.end)
            krc_column_expand(list);
        for (; r < slice.end && r->headers.len > 0; r++)
            put_headers(list, r->headers);
    }
}

/* `member`: the place of an int64_t in a record. */
static void put_all_numbers(struct krc_column *leaf, struct krc_slice slice, size_t member)
{
    uint8_t *definition = krc_column_add_rows(leaf, krc_slice_count(&slice), 0);
    if (definition == NULL)
        return;
    int64_t *number = leaf->numbers + leaf->values;
    for (const struct krc_record *r = slice.begin; r < slice.end; r++, definition++) {
        memcpy(number, (const char *)r + member, sizeof *number);
        if (*number != -1 || leaf->type.is_required)
            number++;
        else
            --*definition;
    }
    leaf->values = (size_t)(number - leaf->numbers);
}

static const struct krc_bytes *bytes_in_record(const struct krc_record *record, size_t member)
{
    return (const void *)((const char *)record + member);
}

static void put_all_bytes(struct krc_column *leaf, struct krc_slice slice, size_t member)
{
    size_t total = 0;
    for (const struct krc_record *r = slice.begin; r < slice.end; r++)
        total += bytes_in_record(r, member)->len;
    /* With one more byte, there is a buffer even if all are empty. */
    uint8_t *definition = krc_column_add_rows(leaf, krc_slice_count(&slice), total + 1);
    if (definition == NULL)
        return;
    int64_t *length = leaf->numbers + leaf->values;
    uint8_t *to = leaf->bytes.data + leaf->bytes.len;
    for (const struct krc_record *r = slice.begin; r < slice.end; r++, definition++) {
        struct krc_bytes bytes = *bytes_in_record(r, member);
        if (bytes.data == NULL) {
            --*definition;
            continue;
        }
        *length++ = (int64_t)bytes.len;
        memcpy(to, bytes.data, bytes.len);
        to += bytes.len;
    }
    leaf->values = (size_t)(length - leaf->numbers);
    leaf->bytes.len += total;
}

int krc_rows_add(struct krc_rows *r, const struct krc_topic_partition *place,
                 const struct krc_slice *slice, krc_error *error)
{
    size_t count = krc_slice_count(slice);
    const char *type = krc_timestamp_type_name(slice->timestamp_type);
    krc_put_same_bytes(r->at[AT_TOPIC], krc_bytes_of(place->topic), count);
    krc_put_same_number(r->at[AT_PARTITION], place->partition, count);
    krc_put_same_bytes(r->at[AT_TIMESTAMP_TYPE], krc_bytes_of(type), count);
    put_epochs(r->at[AT_LEADER_EPOCH], *slice);
    put_all_headers(r->at[AT_HEADERS], *slice);
    put_all_numbers(r->at[AT_OFFSET], *slice, offsetof(struct krc_record, offset));
    put_all_numbers(r->at[AT_TIMESTAMP], *slice, offsetof(struct krc_record, timestamp_ms));
    if (r->decoder == NULL) {
        put_all_bytes(r->at[AT_FIELDS + KRC_RECORD_KEY], *slice, offsetof(struct krc_record, key));
        put_all_bytes(r->at[AT_FIELDS + KRC_RECORD_VALUE], *slice,
                      offsetof(struct krc_record, value));
        return KRC_OK;
    }
    for (const struct krc_record *record = slice->begin; record < slice->end; record++) {
        KRC_TRY(put_decoded(r, KRC_RECORD_KEY, place, record, error));
        KRC_TRY(put_decoded(r, KRC_RECORD_VALUE, place, record, error));
    }
    return KRC_OK;
}
