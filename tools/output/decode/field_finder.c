/*
 * Finds fields in the parts of a record.
 */
#include "output/decode/field_finder.h"

#include <stdio.h>

#include "base/decimal.h"
#include "output/decode/field_time.h"
#include "output/decode/json_tokens.h"

void krc_finder_open(struct krc_field_finder *f, const struct krc_paths *paths,
                     struct krc_field_decoder *decoder)
{
    f->paths = paths;
    f->decoder = decoder;
    f->json = f->unescaped = (struct krc_buffer){0};
}

void krc_finder_close(struct krc_field_finder *f)
{
    krc_buffer_free(&f->json);
    krc_buffer_free(&f->unescaped);
}

/* Of several headers with this name, the last one counts. */
static bool find_header(struct krc_bytes headers, struct krc_bytes name, struct krc_bytes *value)
{
    bool is_found = false;
    for (struct krc_header header; krc_header_next(&headers, &header);)
        if (krc_bytes_compare(header.key, name) == 0) {
            *value = header.value;
            is_found = true;
        }
    return is_found;
}

/* The bytes that a path leads to, unless it needs a search.  False: there is no such header. */
static inline bool find_bytes(const struct krc_field_finder *f, const struct krc_path *path,
                              struct krc_bytes *bytes)
{
    if (path->root == KRC_PATH_HEADERS)
        return find_header(f->record->headers, path->steps->name, bytes);
    *bytes = path->root == KRC_PATH_KEY     ? f->record->key
             : path->root == KRC_PATH_VALUE ? f->record->value
                                            : krc_bytes_of(f->place->topic);
    return true;
}

static int find_number(struct krc_field_finder *f, enum krc_path_root root, struct krc_hit *hit,
                       krc_error *error)
{
    int64_t number = root == KRC_PATH_PARTITION ? f->place->partition
                     : root == KRC_PATH_OFFSET  ? f->record->offset
                                                : f->record->timestamp_ms;
    *hit =
        (struct krc_hit){number == -1 ? KRC_HIT_NULL : KRC_HIT_JSON, number, .begin = f->json.len};
    uint8_t digits[24];
    KRC_TRY(krc_buffer_append(&f->json, digits, (size_t)(krc_put_decimal(digits, number) - digits),
                              error));
    hit->end = f->json.len;
    return KRC_OK;
}

/* Returns whether the path ends at bytes that are not decoded, or at a null. */
static bool find_plainly(const struct krc_field_finder *f, const struct krc_path *path,
                         struct krc_hit *hit)
{
    struct krc_bytes bytes = {0};
    bool has_steps = path->root != KRC_PATH_HEADERS && path->count > 0;
    *hit = (struct krc_hit){KRC_HIT_TEXT, .time_ms = -1};
    if (!find_bytes(f, path, &bytes))
        hit->kind = KRC_HIT_MISSING;
    else if (bytes.data == NULL)
        hit->kind = has_steps ? KRC_HIT_BEHIND_NULL : KRC_HIT_NULL;
    else if (path->root <= KRC_PATH_VALUE &&
             (has_steps || krc_is_searched_decoded(f->decoder, (enum krc_record_field)path->root)))
        return false;
    else if (f->paths->reads_times && (hit->time_ms = krc_time_of_text(bytes)) < 0)
        return path->root == KRC_PATH_HEADERS; /* it may be JSON */
    return true;
}

__attribute__((always_inline)) static inline int
search(struct krc_field_finder *f, enum krc_record_field which, uint64_t set, krc_error *error)
{
    struct krc_field_search s;
    struct krc_bytes bytes = which == KRC_RECORD_KEY ? f->record->key : f->record->value;
    krc_field_search_begin(&s, f->paths, set, f->hits, &f->json,
                           f->json.len + krc_decoded_max(bytes.len));
    int rc = krc_is_searched_decoded(f->decoder, which)
                 ? krc_search_field(f->decoder, which, f->place, f->record, &s, error)
                 : krc_search_json(&s, bytes, NULL, error);
    if (rc != KRC_E_CORRUPT)
        return rc;
    snprintf(f->why[which], sizeof f->why[which],
             "%s-%d: cannot look for fields in the %s at offset %lld: %.200s", f->place->topic,
             (int)f->place->partition, which == KRC_RECORD_KEY ? "key" : "value",
             (long long)f->record->offset, error->message);
    KRC_EACH_PATH (i, set)
        f->hits[i] = (struct krc_hit){KRC_HIT_UNREADABLE, .time_ms = -1};
    return KRC_OK;
}

int krc_finder_find(struct krc_field_finder *f, int path, krc_error *error)
{
    enum krc_path_root root = f->paths->list[path].root;
    uint64_t wanted = f->paths->of_root[root] & ~f->searched, inside = 0;
    f->searched |= wanted;
    KRC_EACH_PATH (i, wanted)
        if (root > KRC_PATH_TOPIC)
            KRC_TRY(find_number(f, root, &f->hits[i], error));
        else if (!find_plainly(f, &f->paths->list[i], &f->hits[i]))
            inside |= KRC_PATH_BIT(i);
    if (inside != 0)
        KRC_TRY(search(f, (enum krc_record_field)root, inside, error));
    return (int)f->hits[path].kind;
}

int krc_finder_read(struct krc_field_finder *f, int path, krc_error *error)
{
    int kind = krc_finder_find(f, path, error);
    enum krc_path_root root = f->paths->list[path].root;
    if (kind == KRC_HIT_UNREADABLE && f->unreadable == NULL)
        f->unreadable = f->why[root];
    return kind;
}

int krc_finder_text(struct krc_field_finder *f, int path, struct krc_bytes *text, krc_error *error)
{
    const struct krc_hit *hit = &f->hits[path];
    *text = krc_finder_json(f, path);
    if (hit->kind != KRC_HIT_JSON)
        return hit->kind == KRC_HIT_TEXT && find_bytes(f, &f->paths->list[path], text);
    if (*text->data != '"')
        return 0;
    struct krc_cursor in = krc_cursor(text->data, text->len);
    KRC_TRY(krc_json_take_string(&in, &f->unescaped, text, error));
    return 1;
}
