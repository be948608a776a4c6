/*
 * Names of output files.  A *stem* is TOPIC-PARTITION, with .h2 and so on for a later history.
 * OFFSET is 20 digits, the first offset in the file.  Topic names have no '/', and none is "." or
 * "..", so no name leads outside the target.
 */
#ifndef KRC_OUTPUT_TARGETS_FILE_NAMES_H
#define KRC_OUTPUT_TARGETS_FILE_NAMES_H

#include "output/targets/target.h"

enum krc_name_pattern {
    KRC_STEM,           /* STEM.EXTENSION: a partition has one file */
    KRC_STEM_OFFSET,    /* STEM.OFFSET.EXTENSION */
    KRC_STEM_DIRECTORY, /* STEM/OFFSET.EXTENSION */
};

struct krc_naming {
    enum krc_name_pattern pattern;
    char extension[24]; /* ".jsonl.zst" */
};

/* What a name says. */
struct krc_file_id {
    char topic[256];
    int32_t partition, history;
    int64_t first_offset; /* -1: none in the name */
};

void krc_format_file_name(const struct krc_naming *naming, const struct krc_file_id *id,
                          char text[KRC_FILE_NAME_MAX]);

/* Both return false unless the text is exactly what krc would write. */
bool krc_parse_stem(const char *text, size_t len, struct krc_file_id *id);
bool krc_parse_file_name(const struct krc_naming *naming, const char *text, struct krc_file_id *id);

#endif
