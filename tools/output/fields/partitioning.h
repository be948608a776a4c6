/*
 * The property partition.by: the levels of directories between a topic's directory and its files.
 */
#ifndef KRC_OUTPUT_FIELDS_PARTITIONING_H
#define KRC_OUTPUT_FIELDS_PARTITIONING_H

#include <strings.h>

#include "archive/file_names.h"
#include "consumer/config/config.h"
#include "output/decode/field_path.h"

enum krc_directory_kind {
    KRC_DIRECTORY_OF_FIELD, /* NAME=VALUE */
    KRC_DIRECTORY_OF_DATE,  /* dt=2027-01-09 */
    KRC_DIRECTORY_OF_YEAR,  /* year=2027 */
    KRC_DIRECTORY_OF_MONTH, /* month=01 */
    KRC_DIRECTORY_OF_DAY,   /* day=09 */
    KRC_DIRECTORY_OF_HOUR,  /* hour=07 */
};

struct krc_directory_level {
    enum krc_directory_kind kind;
    /* What precedes the "=", which engines take for the name of a column. */
    const char *name;
    /* A member of the partitioning's `paths`, or NULL for a level of time. */
    const struct krc_path *path;
};

struct krc_partitioning {
    int count;
    struct krc_directory_level levels[KRC_DIRECTORY_LEVELS_MAX]; /* the outermost is first */
    /* The finest level of time. */
    enum { KRC_BY_NO_TIME, KRC_BY_DAY, KRC_BY_HOUR } by;
    struct krc_paths paths;
    /* The spelling that an output stores.  All texts with the same meaning have the same one. */
    const char *text;
};

/* Returns whether the property has levels. */
static inline bool krc_asks_for_directories(const krc_config *config)
{
    return strcasecmp(krc_config_text(config, "partition.by"), "none") != 0;
}

/* Parses the property.  `*partitioning` is NULL if it is "none".  Free it even after an error. */
int krc_partitioning_new(struct krc_partitioning **partitioning, const krc_config *config,
                         krc_error *error) KRC_MUST_USE;
void krc_partitioning_free(struct krc_partitioning *partitioning);

/* ---- These accept NULL, which has no levels --------------------------------------------------- */

/* Returns the level with this name, or NULL.  Like DuckDB and Spark, it ignores letter case. */
const struct krc_directory_level *krc_partitioning_find(const struct krc_partitioning *partitioning,
                                                        const char *name);

/* Returns the set of the paths that lead into a key, a value or a header. */
static inline uint64_t krc_partitioning_data_paths(const struct krc_partitioning *p)
{
    return p == NULL ? 0
                     : p->paths.of_root[KRC_PATH_KEY] | p->paths.of_root[KRC_PATH_VALUE] |
                           p->paths.of_root[KRC_PATH_HEADERS];
}

/* Returns a glob that matches the directories, with a slash after each. */
const char *krc_partitioning_glob(const struct krc_partitioning *partitioning);

#endif
