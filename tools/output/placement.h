/*
 * Chooses the directory of each record, by the levels of an output.
 *
 * Until its commit, a sink knows a directory by a number.  If all levels are of time, that is the
 * *period*: the number of the day or the hour since 1970.  Otherwise the sink numbers the directories of
 * each commit, in the order of their first records.
 */
#ifndef KRC_OUTPUT_PLACEMENT_H
#define KRC_OUTPUT_PLACEMENT_H

#include "base/index.h"
#include "output/output.h"

/* With a bucket's longest prefix, a name of this length is the longest key that S3 allows. */
enum { KRC_PLACED_NAME_MAX = 511 };

/* What the sinks of an output share.  Any thread may use it. */
struct krc_placement;

/* `*placement` is NULL if the output has no levels.  Free it even after an error. */
int krc_placement_new(struct krc_placement **placement, const struct krc_output *out,
                      krc_error *error) KRC_MUST_USE;
/* Also reports the records whose fields have given no directory. */
void krc_placement_free(struct krc_placement *placement);

/* The directories of one sink's next commit. */
struct krc_directories {
    struct krc_placement *placement;
    const struct krc_sink *sink;
    size_t value_max; /* the room for each value in the names of this topic */
    struct krc_numbered_directory **list;
    size_t count;
    struct krc_index index;
    struct krc_arena arena;
};

/* `placement` may be NULL; all records then get the number 0, whose name is "". */
int krc_directories_open(struct krc_directories *directories, struct krc_placement *placement,
                         const struct krc_sink *sink, krc_error *error) KRC_MUST_USE;
/* Forgets the numbers, and frees all memory. */
void krc_directories_clear(struct krc_directories *directories);

/* Sets the period of each record, or 0 if there are no levels of time. */
int krc_choose_periods(const struct krc_sink *sink, const struct krc_slice *slice,
                       int32_t periods[KRC_SLICE_RECORDS], krc_error *error) KRC_MUST_USE;

/* Replaces the period of each record by the number of its directory. */
int krc_directories_choose(struct krc_directories *directories, const struct krc_slice *slice,
                           int32_t numbers[KRC_SLICE_RECORDS], krc_error *error) KRC_MUST_USE;

/* Writes the levels of a directory, each with a slash after it. */
void krc_directories_name(const struct krc_directories *directories, int32_t number,
                          char text[KRC_PLACED_NAME_MAX + 1]);

/* Whether the sink has to commit, because each further directory needs more memory. */
bool krc_directories_are_full(const struct krc_directories *directories);

/* For a commit: warns, once in a run, if it has more values than a new output may have. */
void krc_directories_review(const struct krc_directories *directories);

#endif
