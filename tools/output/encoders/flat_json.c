/*
 * Writes flat rows of JSON.
 *
 * The listed fields are printed first.  An object that a star stands for is then taken apart, so that its
 * members can be renamed if they must.
 */
#include "output/encoders/flat_json.h"

#include "output/decode/json_tokens.h"
#include "util/cleanup.h"
#include "util/json_string.h"

enum { KEPT_BYTES = 16 << 10 }; /* each partition has an object */

void krc_flat_object_free(struct krc_flat_object *o)
{
    free(o->names);
    free(o->values);
    krc_buffer_free(&o->text);
    krc_arena_free(&o->arena);
    *o = (struct krc_flat_object){};
}

/* ---- Values ---------------------------------------------------------------------------------- */

static int append_text_or_null(struct krc_buffer *out, struct krc_bytes text, krc_error *error)
{
    KRC_AUTO(krc_buffer_free) struct krc_buffer base64 = {};
    if (text.data == NULL)
        return krc_buffer_append(out, "null", strlen("null"), error);
    int rc = krc_json_quote(out, text, error);
    if (rc != 0)
        return rc;
    KRC_TRY(krc_make_column_text(&text, &base64, error));
    return krc_json_quote(out, text, error);
}

/* Protobuf's undeclared fields are missing only from a column that contains a message. */
static bool misses_fields(const struct krc_column_list *list, const struct krc_field_finder *finder,
                          enum krc_record_field which)
{
    KRC_EACH_PATH (i, finder->found.parts[which].is_partial ? list->paths.of_root[which] : 0) {
        const struct krc_field_value *field = krc_finder_field(finder, (int)i);
        if (field->state == KRC_FIELD_HAS_VALUE && krc_is_container(&field->value))
            return true;
    }
    return false;
}

static int append_column_json(struct krc_buffer *out, const struct krc_column_list *list,
                              const struct krc_listed_column *column,
                              const struct krc_field_finder *finder, krc_error *error)
{
    const struct krc_field_value *field = krc_finder_field(finder, column->path);
    enum krc_record_field which = (enum krc_record_field)krc_path_of_column(list, column)->root;
    if (column->kind <= KRC_COLUMNS_OF_MEMBERS)
        return field->state == KRC_FIELD_HAS_VALUE && field->value.type == KRC_VALUE_STRING
                   ? append_text_or_null(out, field->value.bytes, error)
                   : krc_field_json(field, out, error);
    struct krc_bytes bytes = krc_column_of_unreadable(list, column, finder);
    if (column->kind == KRC_COLUMN_OF_BYTES && misses_fields(list, finder, which))
        bytes = which == KRC_RECORD_KEY ? finder->record->key : finder->record->value;
    return column->kind == KRC_COLUMN_OF_BYTES && bytes.data != NULL
               ? krc_json_base64(out, bytes, error)
               : append_text_or_null(out, bytes, error);
}

/* ---- Columns --------------------------------------------------------------------------------- */

static int add_flat_column(struct krc_flat_object *o, struct krc_flat_name name,
                           struct krc_bytes value, krc_error *error)
{
    if (o->count == o->capacity) {
        size_t capacity = 2 * o->capacity + 16;
        void *names = reallocarray(o->names, capacity, sizeof *o->names);
        o->names = names != NULL ? names : o->names;
        void *values = reallocarray(o->values, capacity, sizeof *o->values);
        o->values = values != NULL ? values : o->values;
        if (names == NULL || values == NULL)
            return krc_fail_nomem(error, capacity * sizeof *o->names);
        o->capacity = capacity;
    }
    o->names[o->count] = name;
    o->values[o->count++] = value;
    return KRC_OK;
}

/* The object is valid JSON without blanks. */
static int add_members_of(struct krc_flat_object *o, const struct krc_listed_column *column,
                          struct krc_bytes object, krc_error *error)
{
    KRC_AUTO(krc_buffer_free) struct krc_buffer unescaped = {};
    for (struct krc_cursor in = krc_cursor(object.data + 1, object.len - 1); krc_left(&in) > 1;
         in.p++) {
        struct krc_bytes name;
        KRC_TRY(krc_json_take_string(&in, &unescaped, &name, error));
        if (name.data == unescaped.data &&
            (name.data = (const uint8_t *)krc_arena_text(&o->arena, name)) == NULL)
            return krc_fail_nomem(error, name.len);
        in.p++;
        KRC_TRY(add_flat_column(o, (struct krc_flat_name){name, column, .is_member = true},
                                krc_json_take_value(&in), error));
    }
    return KRC_OK;
}

/* A star without an object has no members to name.  If it has another value, that gets one column. */
int krc_flat_object_fill(struct krc_flat_object *o, const struct krc_column_list *list,
                         struct krc_field_finder *finder, krc_error *error)
{
    size_t ends[KRC_PATHS_MAX];
    o->count = o->text.len = 0;
    krc_arena_reset(&o->arena);
    for (int i = 0; i < list->count; i++) {
        KRC_TRY(krc_finder_find(finder, list->columns[i].path, error));
        KRC_TRY(append_column_json(&o->text, list, &list->columns[i], finder, error));
        ends[i] = o->text.len;
    }
    for (int i = 0; i < list->count; i++) {
        const struct krc_listed_column *column = &list->columns[i];
        size_t start = i > 0 ? ends[i - 1] : 0;
        const struct krc_bytes json = {o->text.data + start, ends[i] - start};
        if (column->kind == KRC_COLUMNS_OF_MEMBERS && *json.data == '{')
            KRC_TRY(add_members_of(o, column, json, error));
        else if (column->kind != KRC_COLUMNS_OF_MEMBERS || *json.data != 'n')
            KRC_TRY(add_flat_column(o, (struct krc_flat_name){column->name, .of = column}, json,
                                    error));
    }
    return krc_rename_clashes(list, o->names, o->count, &o->arena, error);
}

/* ---- Lines ----------------------------------------------------------------------------------- */

static void count_flat_faults(struct krc_column_list *list, const struct krc_field_finder *finder,
                              enum krc_record_field which)
{
    KRC_EACH_PATH (i, list->paths.of_root[which])
        if (krc_finder_field(finder, (int)i)->state == KRC_FIELD_IS_UNREADABLE) {
            krc_column_list_count(list, finder, which);
            return;
        }
    if (misses_fields(list, finder, which))
        krc_field_decoder_count_faults(
            list->decoder, which, finder->place, finder->record,
            &(struct krc_decoded_field){.is_partial = true, .drops_fields = true}, true);
}

int krc_flat_line(struct krc_buffer *out, struct krc_column_list *list,
                  const struct krc_topic_partition *place, const struct krc_record *record,
                  struct krc_flat_object *o, krc_error *error)
{
    KRC_AUTO(krc_finder_close) struct krc_field_finder finder;
    krc_column_list_open_finder(list, &finder);
    krc_finder_move(&finder, place, record);
    int clashes = krc_flat_object_fill(o, list, &finder, error);
    KRC_TRY(clashes);
    if (clashes > 0)
        krc_note_clash(list, place->topic, o->names);
    KRC_KEY_AND_VALUE (which)
        count_flat_faults(list, &finder, which);
    KRC_TRY(krc_buffer_append(out, "{", 1, error));
    for (size_t i = 0; i < o->count; i++) {
        KRC_TRY(krc_buffer_append(out, ",", i > 0, error));
        KRC_TRY(append_text_or_null(out, o->names[i].name, error));
        KRC_TRY(krc_buffer_append(out, ":", 1, error));
        KRC_TRY(krc_buffer_append(out, o->values[i].data, o->values[i].len, error));
    }
    if (o->text.capacity > KEPT_BYTES)
        krc_flat_object_free(o);
    return krc_buffer_append(out, "}\n", 2, error);
}
