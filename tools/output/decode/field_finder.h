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
    bool hides_dropped; /* the records have passed record.drop, and their fields are for a result */
    const struct krc_topic_partition *place;
    const struct krc_record *record;
    uint64_t searched;
    const char *unreadable; /* one of `why`, if krc_finder_read has needed that data; else NULL */
    struct krc_found_fields found;
    char why[2][560]; /* why the key or the value is unreadable */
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
    finder->searched = finder->found.reached = 0;
    finder->unreadable = NULL;
}

/* Finds all fields in the path's part of the record.  Errors are as in krc_decode_field. */
int krc_finder_search(struct krc_field_finder *finder, int path, krc_error *error) KRC_MUST_USE;

/* Returns the field of a path that was found.  It is valid until the finder moves. */
static inline const struct krc_field_value *krc_finder_field(const struct krc_field_finder *finder,
                                                             int path)
{
    return &finder->found.values[path];
}

/* Finds a field, unless that has been done, and returns its enum krc_field_state. */
[[nodiscard]] static inline int krc_finder_find(struct krc_field_finder *finder, int path,
                                                krc_error *error)
{
    if ((finder->searched & KRC_PATH_BIT(path)) == 0)
        KRC_TRY(krc_finder_search(finder, path, error));
    return krc_finder_field(finder, path)->state;
}

/* Like krc_finder_find, for a field whose unreadable data makes the result incomplete. */
[[nodiscard]] static inline int krc_finder_read(struct krc_field_finder *finder, int path,
                                                krc_error *error)
{
    int state = krc_finder_find(finder, path, error);
    if (state == KRC_FIELD_IS_UNREADABLE && finder->unreadable == NULL)
        finder->unreadable = finder->why[finder->paths->list[path].root];
    return state;
}

/* Returns why the key or value is unreadable, without the record's place.  No topic has a colon. */
static inline const char *krc_finder_reason(const struct krc_field_finder *finder,
                                            enum krc_record_field which)
{
    return strchr(strchr(finder->why[which], ':') + 1, ':') + strlen(": ");
}

/* Sets the text of a field that was found, as krc_field_text does, until the finder's next call. */
[[nodiscard]] static inline int krc_finder_text(struct krc_field_finder *finder, int path,
                                                struct krc_bytes *text, krc_error *error)
{
    return krc_field_text(krc_finder_field(finder, path), &finder->found.scratch, text, error);
}

#endif
