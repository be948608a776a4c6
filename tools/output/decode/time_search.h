/*
 * Finds a time in a record's value, by the names that lead to it.  A search builds no decoded value,
 * but it reads to the end, so that a truncated value has no time.
 *
 * The result decides where a record is stored, so the rules must stay as
 * docs/reference/archive.md has them.
 */
#ifndef KRC_OUTPUT_DECODE_TIME_SEARCH_H
#define KRC_OUTPUT_DECODE_TIME_SEARCH_H

#include "output/decode/avro_schema.h"
#include "output/decode/decoding.h"
#include "output/decode/json_shape.h"

struct krc_value_search {
    struct krc_visitor visitor;
    /* The names, from the outermost field on.  A name whose `data` is NULL ends them. */
    const struct krc_bytes *path;
    /* The next value is nested `depth` deep, and `matched` names of the path lead to it. */
    int depth, matched;
    bool is_in_map;   /* the innermost container on the path is a map */
    const char *unit; /* of the field's integer, as in struct krc_type */
    int64_t time_ms;  /* the result, or -1; it counts only if the decoding has not failed */
};

struct krc_value_search krc_value_search_for(const struct krc_bytes *path);

/*
 * These read the data of `d`, whose visitor is the search, unless `d` has failed already.  `shape` may
 * be NULL.  For all other formats, pass the visitor to their decoders.
 */
void krc_search_avro(struct krc_value_search *s, struct krc_decoding *d,
                     const struct krc_avro_type *type);
void krc_search_json(struct krc_value_search *s, struct krc_decoding *d,
                     const struct krc_json_shape *shape);

#endif
