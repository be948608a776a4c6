/*
 * Finds fields in the parts of a record.
 */
#include "output/decode/field_finder.h"

#include <stdio.h>

#include "output/decode/envelope.h"
#include "output/decode/field_time.h"
#include "output/decode/json_search.h"

void krc_finder_open(struct krc_field_finder *f, const struct krc_paths *paths,
                     struct krc_field_decoder *decoder)
{
    f->paths = paths;
    f->decoder = decoder;
    f->hides_dropped = false;
    f->found.has_buffer = 0;
    f->found.scratch = (struct krc_buffer){0};
    KRC_KEY_AND_VALUE (which)
        f->found.parts[which] = (struct krc_searched_part){0};
}

static inline void forget_schema(struct krc_searched_part *part)
{
    if (part->passing != NULL)
        krc_passing_schema_free(part->passing);
    part->passing = NULL;
    part->schema.self = NULL;
    part->is_partial = false;
}

void krc_finder_close(struct krc_field_finder *f)
{
    KRC_EACH_PATH (i, f->found.has_buffer)
        krc_buffer_free(&f->found.buffers[i]);
    KRC_KEY_AND_VALUE (which) {
        forget_schema(&f->found.parts[which]);
        krc_buffer_free(&f->found.parts[which].document);
    }
    krc_buffer_free(&f->found.scratch);
}

static struct krc_value value_of_bytes(struct krc_bytes bytes)
{
    return (struct krc_value){bytes.data != NULL ? KRC_VALUE_STRING : KRC_VALUE_NULL,
                              .bytes = bytes};
}

/* Of several headers with this name, the last one counts. */
static void find_header(struct krc_bytes headers, struct krc_bytes name,
                        struct krc_field_value *field)
{
    field->state = KRC_FIELD_IS_MISSING;
    field->lacks_item = false;
    for (struct krc_header header; krc_header_next(&headers, &header);)
        if (krc_bytes_compare(header.key, name) == 0)
            krc_field_set(field, KRC_TYPED_BY_NOTHING, value_of_bytes(header.value));
}

static void find_outside_data(const struct krc_field_finder *f, const struct krc_path *path,
                              struct krc_field_value *field)
{
    struct krc_value value = {KRC_VALUE_INTEGER, .integer = f->record->offset};
    if (path->root == KRC_PATH_HEADERS) {
        find_header(f->record->headers, path->steps->name, field);
        return;
    }
    if (path->root == KRC_PATH_TOPIC)
        value = value_of_bytes(krc_bytes_of(f->place->topic));
    else if (path->root == KRC_PATH_PARTITION)
        value.integer = f->place->partition;
    else if (path->root == KRC_PATH_TIMESTAMP)
        value =
            (struct krc_value){f->record->timestamp_ms == -1 ? KRC_VALUE_NULL : KRC_VALUE_TIMESTAMP,
                               3, .integer = f->record->timestamp_ms};
    krc_field_set(field, KRC_TYPED_BY_SCHEMA, value);
}

/* Returns whether the field is found without a search: the data is null, or it is not decoded and the
 * path names all of it.  Bytes that are not a time may still be the JSON of one. */
static inline bool find_plainly(const struct krc_path *path, struct krc_bytes data, bool is_decoded,
                                bool reads_times, struct krc_field_value *field)
{
    if (data.data != NULL && (path->count > 0 || path->has_star || is_decoded))
        return false;
    krc_field_set(field, KRC_TYPED_BY_NOTHING, value_of_bytes(data));
    if (path->count > 0)
        field->state = KRC_FIELD_IS_UNREACHED;
    field->lacks_item = path->item_depth > 0;
    return data.data == NULL || !reads_times || krc_time_of_field(field) >= 0;
}

static inline int search_data(struct krc_field_finder *f, enum krc_record_field which, uint64_t set,
                              krc_error *error)
{
    const struct krc_bytes data = which == KRC_RECORD_KEY ? f->record->key : f->record->value;
    struct krc_field_search s = {
        f->paths,  .data = data,           f->place->topic,
        &f->found, &f->found.parts[which], .hides_dropped = f->hides_dropped};
    bool is_decoded = f->decoder != NULL && krc_is_searched_decoded(f->decoder, which);
    forget_schema(s.part);
    KRC_EACH_PATH (i, set)
        if (!find_plainly(&f->paths->list[i], data, is_decoded, f->paths->reads_times,
                          &f->found.values[i]))
            s.wanted |= KRC_PATH_BIT(i);
    if (s.wanted == 0)
        return KRC_OK;
    int rc = is_decoded ? krc_search_field(f->decoder, which, f->place, f->record, &s, error)
                        : krc_search_json(&s, data, NULL, KRC_ROOT_IS_ENVELOPE, error);
    if (rc != KRC_E_CORRUPT)
        return rc;
    snprintf(f->why[which], sizeof f->why[which],
             "%s-%d: cannot look for fields in the %s at offset %lld: %.200s", f->place->topic,
             (int)f->place->partition, which == KRC_RECORD_KEY ? "key" : "value",
             (long long)f->record->offset, error->message);
    KRC_EACH_PATH (i, s.wanted)
        f->found.values[i].state = KRC_FIELD_IS_UNREADABLE;
    f->found.reached &= ~s.wanted;
    s.part->schema.self = NULL;
    return KRC_OK;
}

int krc_finder_search(struct krc_field_finder *f, int path, krc_error *error)
{
    enum krc_path_root root = f->paths->list[path].root;
    uint64_t set = f->paths->of_root[root];
    f->searched |= set;
    if (root <= KRC_PATH_VALUE)
        return search_data(f, (enum krc_record_field)root, set, error);
    KRC_EACH_PATH (i, set)
        find_outside_data(f, &f->paths->list[i], &f->found.values[i]);
    return KRC_OK;
}
