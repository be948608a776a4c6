/*
 * Finds the fields that paths lead to, in one pass over a key or a value.  A search builds nothing but
 * the values of those fields.  It reads to the end, so that truncated data has no fields.
 *
 * This is what the searches of all formats share.  json_search.h searches JSON, and value_search.h the
 * values that any other decoder visits.
 */
#ifndef KRC_OUTPUT_DECODE_FIELD_SEARCH_H
#define KRC_OUTPUT_DECODE_FIELD_SEARCH_H

#include "output/decode/field_path.h"
#include "output/decode/field_value.h"

/* What the values of one key, or of one value, depend on. */
struct krc_searched_part {
    /* The schema of the data, if it outlives the record; otherwise its `self` is NULL. */
    struct krc_writer_schema schema;
    struct krc_arena *passing;  /* owns the shape of an envelope that is not kept, or NULL */
    struct krc_buffer document; /* a copy of JSON that cannot be searched where it is */
    bool is_partial; /* it is Protobuf, and has fields that its schema does not declare */
};

/* The results of searches.  Values point into the record where they can, and otherwise into this. */
struct krc_found_fields {
    struct krc_field_value values[KRC_PATHS_MAX];
    uint64_t reached; /* the paths that have led to a null or a value, in any item of a [] */
    struct krc_searched_part parts[2];
    struct krc_buffer scratch;
    uint64_t has_buffer; /* the paths whose buffer is initialised */
    struct krc_buffer buffers[KRC_PATHS_MAX];
};

/* Returns the buffer for the bytes of a path's value, after emptying it. */
static inline struct krc_buffer *krc_buffer_of_path(struct krc_found_fields *found, uint64_t path)
{
    if ((found->has_buffer & KRC_PATH_BIT(path)) == 0)
        found->buffers[path] = (struct krc_buffer){0};
    found->has_buffer |= KRC_PATH_BIT(path);
    found->buffers[path].len = 0;
    return &found->buffers[path];
}

/* One search.  A *set* has a bit for each path, and `depth` counts the containers around a value. */
struct krc_field_search {
    const struct krc_paths *paths;
    uint64_t wanted;
    struct krc_bytes data; /* the record's key or value */
    const char *topic;
    struct krc_found_fields *found;
    struct krc_searched_part *part;
    bool hides_dropped;
    /* How many of the containers around the current value each path has not named. */
    uint8_t lag[KRC_PATHS_MAX];
};

/* Returns whether the bytes will outlive the search. */
static inline bool krc_is_in_record(const struct krc_field_search *s, struct krc_bytes bytes)
{
    return (uintptr_t)bytes.data - (uintptr_t)s->data.data < s->data.len;
}

/* Returns the path's step into the value at this depth, or NULL if the path ends at that value. */
static inline const struct krc_path_step *krc_step_at(const struct krc_field_search *s,
                                                      uint64_t path, int depth)
{
    const struct krc_path *p = &s->paths->list[path];
    return depth - s->lag[path] < p->count ? &p->steps[depth - s->lag[path]] : NULL;
}

static inline uint64_t krc_paths_ending(const struct krc_field_search *s, uint64_t set, int depth)
{
    uint64_t ending = 0;
    KRC_EACH_PATH (i, set)
        ending |= krc_step_at(s, i, depth) == NULL ? KRC_PATH_BIT(i) : 0;
    return ending;
}

/* Of members with the same name, the last one counts.  So each value on a path first takes back what
 * was found inside an earlier one.  Returns the paths that continue inside the value. */
static inline uint64_t krc_search_reset(struct krc_field_search *s, uint64_t set, int depth,
                                        enum krc_field_state state)
{
    uint64_t inner = 0;
    KRC_EACH_PATH (i, set) {
        const struct krc_path *path = &s->paths->list[i];
        int taken = depth - s->lag[i];
        if (taken < path->count) {
            s->found->values[i].state = state;
            s->found->values[i].lacks_item = taken < path->item_depth;
            inner |= KRC_PATH_BIT(i);
        }
    }
    return inner;
}

/* In the remaining functions, no path of the set ends at `depth`. */

static inline uint64_t krc_paths_naming(const struct krc_field_search *s, uint64_t set, int depth,
                                        struct krc_bytes name)
{
    uint64_t naming = 0;
    KRC_EACH_PATH (i, set) {
        const struct krc_path_step *step = &s->paths->list[i].steps[depth - s->lag[i]];
        if (step->name.len == name.len && step->index == KRC_STEP_MEMBER &&
            (name.len == 0 || krc_begins_with(step->name.data, name)))
            naming |= KRC_PATH_BIT(i);
    }
    return naming;
}

/* `index` may be KRC_STEP_ANY_ITEM. */
static inline uint64_t krc_paths_indexing(const struct krc_field_search *s, uint64_t set, int depth,
                                          int64_t index)
{
    uint64_t indexing = 0;
    KRC_EACH_PATH (i, set)
        indexing |= s->paths->list[i].steps[depth - s->lag[i]].index == index ? KRC_PATH_BIT(i) : 0;
    return indexing;
}

/* After an item of a [], removes from `*set` the paths whose test accepts what they have found in it.
 * They skip the later items, and so keep that value. */
[[nodiscard]] static inline int krc_search_test_item(struct krc_field_search *s, uint64_t *set,
                                                     krc_error *error)
{
    KRC_EACH_PATH (i, *set) {
        const struct krc_item_test *test = &s->paths->list[i].test;
        int accepts = test->accepts(test->arg, &s->found->values[i], &s->found->scratch, error);
        KRC_TRY(accepts);
        *set &= accepts ? ~KRC_PATH_BIT(i) : UINT64_MAX;
    }
    return KRC_OK;
}

#endif
