/*
 * Looks up the fields of one record.  Its key and its value are each searched once, for all paths, and
 * only if one of those is asked for.
 */
#ifndef KRC_OUTPUT_DECODE_FIELD_FINDER_H
#define KRC_OUTPUT_DECODE_FIELD_FINDER_H

#include "output/decode/decoder.h"
#include "output/decode/field_search.h"

/* Belongs to one thread. */
struct krc_field_finder {
    const struct krc_paths *paths;
    struct krc_field_decoder *decoder; /* may be NULL; what it does not decode is read as JSON */
    const struct krc_topic_partition *place;
    const struct krc_record *record;
    uint64_t searched;
    struct krc_hit hits[KRC_PATHS_MAX];
    struct krc_buffer json, unescaped;
    char why[2][560];       /* why the key or the value is unreadable */
    const char *unreadable; /* one of those, if krc_finder_read has needed that data; else NULL */
};

void krc_finder_open(struct krc_field_finder *finder, const struct krc_paths *paths,
                     struct krc_field_decoder *decoder);
void krc_finder_close(struct krc_field_finder *finder);

static inline void krc_finder_move(struct krc_field_finder *finder,
                                   const struct krc_topic_partition *place,
                                   const struct krc_record *record)
{
    finder->place = place;
    finder->record = record;
    finder->searched = 0;
    finder->unreadable = NULL;
    finder->json.len = 0;
}

/* Sets `hits[path]`, and returns its kind.  Errors are as in krc_decode_field. */
int krc_finder_find(struct krc_field_finder *finder, int path, krc_error *error) KRC_MUST_USE;

/* Like krc_finder_find, for a field whose unreadable data makes the result incomplete. */
int krc_finder_read(struct krc_field_finder *finder, int path, krc_error *error) KRC_MUST_USE;

/* Returns the JSON of a field that was found, or NULL. */
static inline struct krc_bytes krc_finder_json(const struct krc_field_finder *finder, int path)
{
    const struct krc_hit *hit = &finder->hits[path];
    return hit->kind == KRC_HIT_JSON
               ? (struct krc_bytes){finder->json.data + hit->begin, hit->end - hit->begin}
               : (struct krc_bytes){0};
}

/*
 * Sets the text of a field that was found, until the next call: a string without its quotes, other JSON
 * as it is, or NULL for a field that is null or absent.  Returns 1 if the field is a string or bytes.
 */
int krc_finder_text(struct krc_field_finder *finder, int path, struct krc_bytes *text,
                    krc_error *error) KRC_MUST_USE;

#endif
