/*
 * Paths to the fields of a record, such as value.rows[0].at.  docs/reference/fields.md has the syntax.
 */
#ifndef KRC_OUTPUT_DECODE_FIELD_PATH_H
#define KRC_OUTPUT_DECODE_FIELD_PATH_H

#include "base/arena.h"
#include "base/bytes.h"

enum { KRC_PATHS_MAX = 64 /* a set of paths fits in a uint64_t */, KRC_PATH_STEPS_MAX = 100 };

/* The first two are those of enum krc_record_field. */
enum krc_path_root {
    KRC_PATH_KEY,
    KRC_PATH_VALUE,
    KRC_PATH_HEADERS, /* has one step, the header's name */
    KRC_PATH_TOPIC,
    KRC_PATH_PARTITION,
    KRC_PATH_OFFSET,
    KRC_PATH_TIMESTAMP,
    KRC_PATH_ROOTS
};

struct krc_path_step {
    struct krc_bytes name; /* of a member; `data` is NULL for an item of an array */
    int64_t index;         /* of an item; -1 for a member */
};

struct krc_path {
    const char *text; /* as it was typed */
    enum krc_path_root root;
    int count;
    const struct krc_path_step *steps;
};

/* Paths that are searched together.  Starts zeroed. */
struct krc_paths {
    bool reads_times; /* a search returns the time in each field, and not its text */
    int count;
    struct krc_path list[KRC_PATHS_MAX];
    uint64_t of_root[KRC_PATH_ROOTS];
    struct krc_arena arena;
};

#define KRC_PATH_BIT(index) (UINT64_C(1) << (index))

/* Loops over the indexes of the paths in a set. */
#define KRC_EACH_PATH(index, set)                                                            \
    for (uint64_t rest_ = (set), index; rest_ != 0 && (index = krc_first_path(rest_), true); \
         rest_ &= rest_ - 1)

static inline uint64_t krc_first_path(uint64_t set)
{
    return (uint64_t)__builtin_ctzll(set);
}

/* Parses a path, and moves `*text` to the ",", "=" or "!" after it, or to the end.  Returns the
 * path's index, which equal paths share.  An error names `flag`. */
int krc_paths_take(struct krc_paths *paths, const char **text, const char *flag,
                   krc_error *error) KRC_MUST_USE;

/* Parses paths that are separated by commas.  Writes their indexes, and returns their number. */
int krc_paths_take_list(struct krc_paths *paths, const char *text, const char *flag,
                        uint8_t indexes[KRC_PATHS_MAX], krc_error *error) KRC_MUST_USE;

static inline void krc_paths_free(struct krc_paths *paths)
{
    krc_arena_free(&paths->arena);
}

#endif
