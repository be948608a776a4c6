/*
 * Adds records to columns, as rows.
 *
 * A slice is added column by column.  The slot of its record `i` is a column's `rows` + i.
 */
#include "output/columns/rows.h"

#include <stdio.h>

#include "base/bytes.h"
#include "base/timestamp_type.h"
#include "output/columns/scalar.h"
#include "output/schema/holding.h"
#include "output/schema/use.h"
#include "util/utf8_check.h"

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
    {"timestamp_raw", .kind = KRC_TYPE_INT64},
};

/* Lists the columns in their order, and returns their number.  The portable form has all integers
 * before the nested columns: after one of those, fastparquet misjudges which of them have nulls. */
static size_t order_columns(const struct krc_layout *layout, int order[KRC_ROW_COLUMNS])
{
    size_t count = 0;
    for (int round = 0; round < 2; round++)
        for (int at = 0; at < KRC_ROW_COLUMNS; at++) {
            bool is_early = !layout->is_portable || at < KRC_AT_FIELDS || at >= KRC_AT_SCHEMA_IDS;
            bool exists = at == KRC_AT_TIMESTAMP_RAW ? layout->is_portable
                                                     : at < KRC_AT_BYTES || layout->decoder != NULL;
            if (exists && is_early == (round == 0))
                order[count++] = at;
        }
    return count;
}

int krc_rows_open(struct krc_rows *r, krc_error *error)
{
    struct krc_type header[] = {
        {"", KRC_TYPE_RECORD, .first = &header[1], .is_required = true},
        {"key", KRC_TYPE_STRING, .next = &header[2], .is_required = true},
        {"value", KRC_TYPE_BYTES, .next = &header[3]},
        {"key_bytes", .kind = KRC_TYPE_BYTES},
    };
    struct krc_type types[KRC_ROW_COLUMNS], row = {"record", KRC_TYPE_RECORD, .first = types};
    KRC_TRY(krc_layout_finish(&r->layout, error));
    krc_layout_mark_use(&r->layout);
    memcpy(types, row_types, sizeof types);
    types[KRC_AT_HEADERS].first = header;
    KRC_KEY_AND_VALUE (which) {
        const struct krc_type *type = &r->layout.sides[which].type;
        types[KRC_AT_FIELDS + which] =
            type->use != KRC_UNUSED ? *type : (struct krc_type){.kind = KRC_TYPE_NOTHING};
        types[KRC_AT_FIELDS + which].name = row_types[KRC_AT_FIELDS + which].name;
    }
    for (struct krc_type *type = types; type < types + KRC_ROW_COLUMNS; type++)
        while (krc_partitioning_find(r->directories, type->name) != NULL)
            KRC_TRY(krc_arena_format(&r->layout.sides->types.arena, &type->name, error, "record_%s",
                                     type->name));
    int order[KRC_ROW_COLUMNS];
    size_t count = order_columns(&r->layout, order);
    for (size_t i = 1; i < count; i++)
        types[order[i - 1]].next = &types[order[i]];
    if ((r->columns = krc_columns_new(&row, r->layout.is_portable)) == NULL)
        return krc_fail_nomem(error, sizeof *r->columns);
    struct krc_column *column = r->columns + 1;
    for (size_t i = 0; i < count; column += column->span)
        r->at[order[i++]] = column;
    KRC_KEY_AND_VALUE (which)
        r->routes[which] = (struct krc_column_routes){&r->layout.sides[which].type,
                                                      .column = r->at[KRC_AT_FIELDS + which]};
    return KRC_OK;
}

void krc_rows_close(struct krc_rows *r)
{
    KRC_KEY_AND_VALUE (which)
        krc_routes_free(&r->routes[which]);
    krc_shredder_free(&r->shredder);
    krc_columns_free(r->columns);
    krc_layout_free(&r->layout);
    krc_buffer_free(&r->field.text);
}

/* ---- Records --------------------------------------------------------------------------------- */

static inline void put_nullable(struct krc_column *leaf, size_t slot, struct krc_bytes bytes)
{
    if (bytes.data != NULL)
        krc_put_bytes(leaf, slot, bytes);
}

/* Readers reject a whole file for one string that is not UTF-8, so each invalid byte becomes U+FFFD.
 * Returns whether the text is unchanged. */
static bool put_text(struct krc_column *leaf, size_t slot, struct krc_bytes text)
{
    size_t start = leaf->bytes.len;
    for (size_t at = 0, n; at < text.len; at += n + 1) {
        n = krc_utf8_prefix((struct krc_bytes){text.data + at, text.len - at});
        if (krc_buffer_append(&leaf->bytes, text.data + at, n, NULL) < 0 ||
            (at + n < text.len && krc_buffer_append(&leaf->bytes, "\xef\xbf\xbd", 3, NULL) < 0))
            leaf->has_failed = true;
    }
    krc_put_number(leaf, slot, (int64_t)(leaf->bytes.len - start));
    return leaf->bytes.len - start == text.len;
}

static void put_headers(struct krc_column *list, struct krc_bytes rest)
{
    struct krc_column *keys = list + 2, *values = list + 3, *key_bytes = list + 4;
    struct krc_header header;
    if (!krc_put_number(list, list->slots, 0))
        return;
    while (rest.len > 0 && krc_header_next(&rest, &header)) {
        size_t slot = krc_put_item(list);
        krc_put_record(list + 1, slot);
        if (!put_text(keys, slot, header.key))
            krc_put_bytes(key_bytes, slot, header.key);
        put_nullable(values, slot, header.value);
    }
}

/* A key or value that is not null. */
struct field_to_put {
    enum krc_record_field which;
    const struct krc_topic_partition *place;
    const struct krc_record *record;
    struct krc_bytes bytes;
    size_t i; /* in the slice */
};

static inline int shred_field(struct krc_rows *r, const struct field_to_put *f, krc_error *error)
{
    enum { CELLS_MAX = 1 << 28 }; /* readers need memory for each null */
    r->shredder.listed = r->layout.listed;
    r->shredder.which = f->which;
    krc_shredder_begin(&r->shredder, &r->routes[f->which],
                       r->at[KRC_AT_FIELDS + f->which]->rows + f->i, f->bytes.len,
                       r->is_dense ? krc_decoded_max(f->bytes.len) : CELLS_MAX);
    return krc_decode_field(r->layout.decoder, f->which, f->place, f->record, &r->shredder.visitor,
                            &r->field, error);
}

/* That a value does not fit may show only in the middle of a list, so it is decoded again. */
static int shred_into_variants(struct krc_rows *r, const struct field_to_put *f, krc_error *error)
{
    struct krc_column *column = r->at[KRC_AT_FIELDS + f->which];
    int rc = KRC_OK;
    while (rc >= 0 && r->shredder.wanted != NULL && r->field.outcome == KRC_DECODED) {
        krc_column_truncate(column, column->rows + f->i);
        krc_shredder_take_detours(&r->shredder);
        rc = shred_field(r, f, error);
    }
    krc_shredder_leave_detours(&r->shredder);
    return rc;
}

/* A second schema id takes precedence, because a caller must not try those records with a new decoder. */
static void keep_hole(struct krc_rows *r, const struct field_to_put *f, struct krc_bytes why)
{
    bool is_of_schema = r->field.has_other_writer;
    int code = is_of_schema ? KRC_E_CORRUPT : KRC_E_MISMATCH;
    if (!r->is_strict || r->hole.code == code || r->hole.code == KRC_E_CORRUPT)
        return;
    int rc = krc_fail(&r->hole, code, "%s-%d: cannot put the %s at offset %lld in a table: %.*s",
                      f->place->topic, (int)f->place->partition,
                      row_types[KRC_AT_FIELDS + f->which].name, (long long)f->record->offset,
                      (int)why.len, (const char *)why.data);
    krc_error_at(&r->hole, f->place->topic, f->place->partition, f->record->offset, -1);
    (void)krc_error_set_kind(is_of_schema ? KRC_KIND_UNUSABLE_SCHEMA : KRC_KIND_NULL_ROWS, rc,
                             &r->hole);
}

static void keep_undeclared_hole(struct krc_rows *r, const struct field_to_put *f)
{
    char why[300];
    snprintf(why, sizeof why,
             "it has fields that get no columns%s%.100s; use a schema file that declares them, or "
             "remove them with record.drop",
             r->field.undeclared != NULL ? ", such as " : "",
             r->field.undeclared != NULL ? r->field.undeclared : "");
    keep_hole(r, f, krc_bytes_of(why));
}

/* Explains why the key or value is null, or has null fields. */
static void put_error(struct krc_rows *r, const struct field_to_put *f, struct krc_bytes why)
{
    struct krc_column *errors = r->at[KRC_AT_ERRORS + f->which];
    put_text(errors, errors->rows + f->i, why);
    keep_hole(r, f, why);
}

static void put_faults(struct krc_rows *r, const struct field_to_put *f)
{
    struct krc_shredder *s = &r->shredder;
    size_t len = strlen(s->faults);
    if (s->unnamed_fields > 0)
        snprintf(s->faults + len, sizeof s->faults - len, "; and %zu more", s->unnamed_fields);
    put_error(r, f, krc_bytes_of(s->faults));
    krc_field_decoder_count_null_fields(r->layout.decoder, f->which, f->place, f->record,
                                        s->null_fields, s->faults);
}

static bool has_any_member(const struct krc_column *record)
{
    const struct krc_column *member;
    KRC_EACH_MEMBER (member, record)
        if (member->slots > 0 && member->slots == record->values)
            return true;
    return false;
}

/* JSON without a schema, among records that have one.  Returns whether its bytes are needed. */
static bool judge_unschemed(struct krc_rows *r, const struct field_to_put *f)
{
    static const char foreign[] = "the record has no schema, and no field of the columns";
    struct krc_column *column = r->at[KRC_AT_FIELDS + f->which];
    if (column->slots <= column->rows + f->i) /* it is JSON's null */
        return false;
    if (r->shredder.null_fields > 0 || has_any_member(column)) {
        krc_field_decoder_note_unschemed(r->layout.decoder, f->which, f->place);
        return !krc_is_native_to_json(&r->layout.sides[f->which].type);
    }
    krc_column_truncate(column, column->rows + f->i);
    put_error(r, f, krc_bytes_of(foreign));
    krc_field_decoder_count_null_fields(r->layout.decoder, f->which, f->place, f->record, 1,
                                        foreign);
    return true;
}

/* A field that no schema declares is lost if it is wanted, and the bytes are not written. */
static void judge_partial(struct krc_rows *r, enum krc_record_field which)
{
    const struct krc_shredder *s = &r->shredder;
    struct krc_decoded_field *field = &r->field;
    if (r->layout.listed != NULL) {
        field->is_partial = s->misses_field;
        field->drops_fields = s->misses_field && (field->drops_fields || r->loses_bytes[which]);
    }
    if (s->misses_field &&
        krc_has_prefix(krc_built(&s->first_undeclared), row_types[KRC_AT_FIELDS + which].name))
        field->undeclared = krc_built(&s->first_undeclared);
}

static int put_decoded(struct krc_rows *r, const struct field_to_put *f, krc_error *error)
{
    struct krc_column **at = r->at + f->which;
    const struct krc_decoded_field *field = &r->field;
    const struct krc_shredder *s = &r->shredder;
    int rc = shred_field(r, f, error);
    KRC_TRY(s->wanted != NULL && rc >= 0 ? shred_into_variants(r, f, error) : rc);
    if (field->is_partial)
        judge_partial(r, f->which);
    if (field->outcome == KRC_UNDECODABLE || field->is_partial)
        krc_field_decoder_count_faults(r->layout.decoder, f->which, f->place, f->record, field,
                                       true);
    if (field->schema_id != -1)
        krc_put_same_number(at[KRC_AT_SCHEMA_IDS], at[KRC_AT_SCHEMA_IDS]->rows + f->i,
                            field->schema_id, 1);
    if (field->outcome == KRC_UNDECODABLE) {
        r->undecodable[f->which] |= UINT64_C(1) << f->i;
        krc_column_truncate(at[KRC_AT_FIELDS], at[KRC_AT_FIELDS]->rows + f->i);
        put_error(r, f, (struct krc_bytes){field->text.data, field->text.len});
    } else {
        bool is_guessed = r->routes[f->which].lacks_schema && judge_unschemed(r, f);
        if (s->null_fields > 0)
            put_faults(r, f);
        else if (field->drops_fields)
            keep_undeclared_hole(r, f);
        else if (!is_guessed && !field->is_partial && !s->is_truncated)
            return KRC_OK;
    }
    put_nullable(at[KRC_AT_BYTES], at[KRC_AT_BYTES]->rows + f->i, field->plain);
    return KRC_OK;
}

static int put_all_fields(struct krc_rows *r, enum krc_record_field which,
                          const struct krc_topic_partition *place, struct krc_slice slice,
                          krc_error *error)
{
    struct krc_column *column = r->at[KRC_AT_FIELDS + which];
    const struct krc_record *record = slice.begin;
    static_assert(KRC_SLICE_RECORDS <= 64);
    r->undecodable[which] = 0;
    if (r->is_left_out[which])
        return KRC_OK;
    if (!krc_field_decoder_decodes(r->layout.decoder, which, NULL)) {
        for (size_t slot = column->rows; record < slice.end; record++, slot++)
            put_nullable(column, slot, which == KRC_RECORD_KEY ? record->key : record->value);
        return KRC_OK;
    }
    for (struct field_to_put f = {which, place, .record = record}; f.record < slice.end;
         f.record++, f.i++) {
        f.bytes = which == KRC_RECORD_KEY ? f.record->key : f.record->value;
        if (f.bytes.data != NULL)
            KRC_TRY(put_decoded(r, &f, error));
    }
    return KRC_OK;
}

static void put_epochs(struct krc_column *leaf, struct krc_slice slice)
{
    for (const struct krc_record *first = slice.begin, *r = first; r < slice.end; first = r) {
        while (r < slice.end && r->leader_epoch == first->leader_epoch)
            r++;
        if (first->leader_epoch != -1)
            krc_put_same_number(leaf, leaf->rows + (size_t)(first - slice.begin),
                                first->leader_epoch, (size_t)(r - first));
    }
}

static void put_all_headers(struct krc_column *list, struct krc_slice slice)
{
    for (const struct krc_record *first = slice.begin, *r = first; r < slice.end; first = r) {
        while (r < slice.end && r->headers.len == 0)
            r++;
        if (r > first)
            krc_put_same_number(list, list->slots, 0, (size_t)(r - first));
        if (r < slice.end)
            krc_column_expand(list);
        for (; r < slice.end && r->headers.len > 0; r++)
            put_headers(list, r->headers);
    }
}

/* Up to the slice's record `end`. */
static void fill_timestamp_types(struct krc_column *leaf, const char *type, size_t end)
{
    if (leaf->slots < leaf->rows + end)
        krc_put_same_bytes(leaf, leaf->slots, krc_bytes_of(type), leaf->rows + end - leaf->slots);
}

/* Only the portable form has a column for it. */
static void keep_raw_timestamp(struct krc_rows *r, const char *type, size_t i, int64_t ms)
{
    char text[64];
    if (r->layout.is_portable) {
        krc_put_number(r->at[KRC_AT_TIMESTAMP_RAW], r->at[KRC_AT_TIMESTAMP_RAW]->rows + i, ms);
        return;
    }
    snprintf(text, sizeof text, "%s:%lld", type, (long long)ms);
    fill_timestamp_types(r->at[KRC_AT_TIMESTAMP_TYPE], type, i);
    fill_timestamp_types(r->at[KRC_AT_TIMESTAMP_TYPE], text, i + 1);
}

static void put_offsets_and_times(struct krc_rows *r, struct krc_slice slice)
{
    struct krc_column *offsets = r->at[KRC_AT_OFFSET], *times = r->at[KRC_AT_TIMESTAMP];
    const char *type = krc_timestamp_type_name(slice.timestamp_type);
    size_t count = krc_slice_count(&slice);
    int64_t ticks_per_ms = times->type.scale == 6 ? 1000 : 1;
    for (size_t i = 0; i < count; i++) {
        int64_t ms = slice.begin[i].timestamp_ms;
        krc_put_number(offsets, offsets->rows + i, slice.begin[i].offset);
        if (!krc_is_readable_time(times, ms))
            keep_raw_timestamp(r, type, i, ms);
        else if (ms != -1)
            krc_put_number(times, times->rows + i, ms * ticks_per_ms);
    }
    fill_timestamp_types(r->at[KRC_AT_TIMESTAMP_TYPE], type, count);
}

int krc_rows_add(struct krc_rows *r, const struct krc_topic_partition *place,
                 const struct krc_slice *slice, krc_error *error)
{
    struct krc_column *column;
    size_t count = krc_slice_count(slice);
    krc_put_same_bytes(r->at[KRC_AT_TOPIC], r->at[KRC_AT_TOPIC]->rows, krc_bytes_of(place->topic),
                       count);
    krc_put_same_number(r->at[KRC_AT_PARTITION], r->at[KRC_AT_PARTITION]->rows, place->partition,
                        count);
    put_epochs(r->at[KRC_AT_LEADER_EPOCH], *slice);
    if (!r->is_left_out[KRC_PATH_HEADERS])
        put_all_headers(r->at[KRC_AT_HEADERS], *slice);
    put_offsets_and_times(r, *slice);
    KRC_KEY_AND_VALUE (which)
        KRC_TRY(put_all_fields(r, which, place, *slice, error));
    KRC_EACH_MEMBER (column, r->columns)
        column->rows += count;
    return KRC_OK;
}
