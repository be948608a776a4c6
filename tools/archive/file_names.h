/*
 * Names of output files.  A *stem* is TOPIC-PARTITION, with .h2 and so on for a later history.
 * OFFSET is 20 digits, the first offset in the file.  Topic names have no '/', and none is "." or
 * "..", so no name leads outside the target.
 */
#ifndef KRC_ARCHIVE_FILE_NAMES_H
#define KRC_ARCHIVE_FILE_NAMES_H

#include "archive/storage.h"
#include "store/store.h"
#include "store_tables/sinks.h"

enum { KRC_OFFSET_DIGITS = 20, KRC_DIRECTORY_LEVELS_MAX = 8 };

/* The extension of a compressed segment, whose format archive/frames.h describes. */
#define KRC_COMPRESSED_SEGMENT ".log.zst"

/* Where an archive keeps the saved topic settings and group offsets
 * (backup/points/saved_names.h). */
#define KRC_SAVED_DIRECTORY "krc-topics"
#define KRC_SAVED_MARKERS "_krc/saved/"

enum krc_name_pattern {
    KRC_STEM,            /* STEM.EXTENSION: a partition has one file */
    KRC_STEM_OFFSET,     /* STEM.OFFSET.EXTENSION */
    KRC_STEM_DIRECTORY,  /* STEM/OFFSET.EXTENSION */
    KRC_TOPIC_DIRECTORY, /* TOPIC/[NAME=VALUE/...]STEM.OFFSET.EXTENSION */
};

/*
 * The versions of the rules that sort records into directories.  A file that is written again must get the
 * same records as before, so a journal's commit names the rules of each file.
 */
enum krc_sorting {
    /* Up to release 1.0: a record without a time has no period, and the epoch is a time. */
    KRC_SORTING_WITH_NULL = 0,
    /* Each record has a period, because pandas cannot open a table with a null directory. */
    KRC_SORTING_CURRENT = 2,
};

struct krc_naming {
    enum krc_name_pattern pattern;
    char extension[24]; /* ".jsonl.zst" */
    /* There are directories NAME=VALUE (output/fields/partitioning.h).  Only a writer knows the first NAME;
     * otherwise it is NULL. */
    bool has_levels;
    const char *first_level;
};

/*
 * Loads the naming from the settings in a replay's store.  With journals, KRC_STEM stands for
 * KRC_STEM_OFFSET.
 */
int krc_load_naming(struct krc_store *store, struct krc_naming *naming,
                    krc_error *error) KRC_MUST_USE;

/* The information in a file's name. */
struct krc_file_id {
    char topic[256];
    int32_t partition, history;
    /* The file's first offset, or -1 if its name contains no offset. */
    int64_t first_offset;
    /* The directories below that of the topic, each with a slash after it; or NULL. */
    const char *levels;
};

struct krc_file_id krc_file_id_of(const char *topic, int32_t partition, int32_t history,
                                  int64_t first_offset);

/* Returns whether the file comes after the newest committed file of its partition. */
static inline bool krc_file_is_beyond(const struct krc_file_id *id,
                                      const struct krc_stored_sink *at)
{
    return id->history > at->history ||
           (id->history == at->history &&
            (at->file_offset < 0 || id->first_offset > at->file_offset));
}

void krc_format_file_name(const struct krc_naming *naming, const struct krc_file_id *id,
                          char text[KRC_FILE_NAME_MAX]);

/* These functions parse a file name or its TOPIC-PARTITION part.  They return false unless the text
 * is exactly what krc would write.  With KRC_TOPIC_DIRECTORY, only the last part of the name is
 * read, so the id has no levels. */
bool krc_parse_stem(const char *text, size_t len, struct krc_file_id *id);
bool krc_parse_file_name(const struct krc_naming *naming, const char *text, struct krc_file_id *id);

/*
 * Like krc_parse_file_name, for any extension, and any pattern that has an offset.  Returns that
 * pattern, or -1.
 */
int krc_parse_any_file_name(const char *text, struct krc_file_id *id);

/*
 * Whether a replay to this place would use this file name.  Another replay may write to a
 * subdirectory.
 */
bool krc_is_own_name(const struct krc_naming *naming, const char *name, struct krc_file_id *id);

/* Whether only directories NAME=VALUE, if any, are between the topic's directory and the file. */
bool krc_is_below_topic(const char *name, const char *topic);

/* Whether some replay, here or in a subdirectory, may have given a file or a directory this name. */
bool krc_is_name_of_a_replay(const char *name);

/* Whether the name is at or below an entry that file systems and file managers add to any directory. */
bool krc_is_system_name(const char *name);

#endif
