/*
 * Finds the fields that paths lead to, in one pass over a key or a value.  A search builds nothing but
 * the texts of those fields.  It reads to the end, so that truncated data has no fields.
 */
#ifndef KRC_OUTPUT_DECODE_FIELD_SEARCH_H
#define KRC_OUTPUT_DECODE_FIELD_SEARCH_H

#include "base/buffer.h"
#include "output/decode/decoding.h"
#include "output/decode/field_path.h"
#include "output/decode/json_shape.h"

/* What a path leads to. */
struct krc_hit {
    enum krc_hit_kind {
        KRC_HIT_UNREADABLE, /* the data cannot be decoded or parsed */
        KRC_HIT_MISSING,
        KRC_HIT_BEHIND_NULL, /* a null ends the path early, as a tombstone does */
        KRC_HIT_NULL,
        KRC_HIT_JSON,
        KRC_HIT_TEXT, /* bytes that are not decoded, or a topic's name */
    } kind;
    int64_t time_ms;   /* if the paths read times; -1: there is none */
    size_t begin, end; /* otherwise, the place of the JSON in the search's buffer */
};

/* A container that paths lead into. */
struct krc_search_level {
    uint64_t inner;  /* the paths that continue in it */
    uint64_t ending; /* the paths that end at it */
    uint64_t
        unnamed; /* the paths that leave out its member's name, because that is a union's branch */
    int64_t index; /* of a list's next item */
    enum krc_value_type type;
    bool is_union;
};

/* Only krc_field_search_begin initialises it, because it is large. */
struct krc_field_search {
    struct krc_visitor visitor;
    const struct krc_paths *paths;
    struct krc_hit *hits;
    struct krc_buffer *out;
    size_t limit;             /* of `out` */
    enum krc_value_type last; /* that was printed */
    uint64_t next;            /* the paths that lead to the next value */
    uint64_t open;            /* the paths whose value is being printed */
    int depth, aside;         /* the containers around the next value, on the paths and off them */
    uint8_t lag[KRC_PATHS_MAX]; /* how many of those on the paths each path has not named */
    struct krc_search_level levels[2 * KRC_PATH_STEPS_MAX + 2];
};

/* The search will set the hits of the paths in `set`, and append their JSON to `out`, up to `limit`. */
void krc_field_search_begin(struct krc_field_search *s, const struct krc_paths *paths, uint64_t set,
                            struct krc_hit *hits, struct krc_buffer *out, size_t limit);

/* Searches JSON.  `shape` may be NULL.  For all other formats, pass the search's visitor to their
 * decoders. */
int krc_search_json(struct krc_field_search *s, struct krc_bytes text,
                    const struct krc_json_shape *shape, krc_error *error) KRC_MUST_USE;

#endif
