/*
 * Paths to the fields of a record, such as value.rows[0].at.  docs/reference/fields.md has the syntax.
 */
#ifndef KRC_OUTPUT_DECODE_FIELD_PATH_H
#define KRC_OUTPUT_DECODE_FIELD_PATH_H

#include "base/arena.h"
#include "base/buffer.h"
#include "base/bytes.h"
#include "base/strbuf.h"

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

enum { KRC_STEP_MEMBER = -1, KRC_STEP_ANY_ITEM = -2 };

struct krc_path_step {
    struct krc_bytes name; /* of a member; `data` is NULL for an item of an array */
    int64_t index;         /* of an item; otherwise KRC_STEP_MEMBER, or KRC_STEP_ANY_ITEM for [] */
};

/* A path with [] leads to the first item that its test accepts, and otherwise to the last one. */
struct krc_field_value;
struct krc_item_test {
    /* Returns 1 or 0.  Any thread may call it. */
    int (*accepts)(const void *arg, const struct krc_field_value *field, struct krc_buffer *scratch,
                   krc_error *error);
    const void *arg;
};

struct krc_path {
    const char *text; /* as it was typed */
    enum krc_path_root root;
    int count;
    const struct krc_path_step *steps;
    int item_depth; /* the number of steps up to and with the last [], or 0 */
    struct krc_item_test test;
    /* It ends with .*, and so stands for all members of its field.  In Connect's envelope, those of
     * the whole key or value are the payload's. */
    bool has_star;
};

/* Paths that are searched together.  Starts zeroed. */
struct krc_paths {
    /* Only the times in the fields matter.  So a search prints no containers, adds no defaults, and
     * checks JSON only for closed quotes and brackets. */
    bool reads_times;
    bool takes_stars; /* otherwise .* names a member, as any other text does */
    int count;
    struct krc_path list[KRC_PATHS_MAX];
    uint64_t of_root[KRC_PATH_ROOTS], stars;
    struct krc_arena arena;
    struct krc_envelopes *envelopes; /* the schemas of Connect that the searches have met */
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

/* Returns the set of all paths, of which there is at least one. */
static inline uint64_t krc_all_paths(const struct krc_paths *paths)
{
    return UINT64_MAX >> (KRC_PATHS_MAX - paths->count);
}

/* The signs that end a path in a list, and in a condition.  A name that contains one needs brackets. */
#define KRC_SIGNS_OF_LISTS ",=!"
#define KRC_SIGNS_OF_CONDITIONS ",=!<>~"

/* Parses a path, and moves `*text` to the sign after it, or to the end.  Returns the path's index,
 * which equal paths share.  An error names `flag`. */
int krc_paths_take(struct krc_paths *paths, const char **text, const char *signs, const char *flag,
                   krc_error *error) KRC_MUST_USE;

/* Gives a path with [] the test that it needs.  Returns its index, which is a new one if the path
 * already has a test. */
int krc_paths_set_test(struct krc_paths *paths, int path, struct krc_item_test test,
                       const char *flag, krc_error *error) KRC_MUST_USE;

/* Like krc_paths_take, for a path without [] that a comma or the end follows. */
int krc_paths_take_listed(struct krc_paths *paths, const char **text, const char *flag,
                          krc_error *error) KRC_MUST_USE;

/* Takes the NAME= that may precede a path in a list.  The name ends with a NUL, and belongs to `paths`.
 * Without one, its `data` is NULL. */
int krc_take_column_name(struct krc_paths *paths, const char **text, struct krc_bytes *name,
                         const char *flag, krc_error *error) KRC_MUST_USE;

/* Returns the last name among the first steps of a path, or else that of its root.  It ends with a NUL. */
struct krc_bytes krc_last_name_of(const struct krc_path *path, int steps);

/* Parses paths without [] that are separated by commas.  Writes their indexes, and returns their
 * number. */
int krc_paths_take_list(struct krc_paths *paths, const char *text, const char *flag,
                        uint8_t indexes[KRC_PATHS_MAX], krc_error *error) KRC_MUST_USE;

/* Appends a member's name to the text of a path, as a user would have to type it. */
void krc_build_path_step(struct krc_strbuf *path, struct krc_bytes name);

void krc_paths_free(struct krc_paths *paths);

#endif
