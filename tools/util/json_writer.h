/*
 * Writes a line of JSON to a stream, which may be a terminal.  Member names are not escaped, so
 * they must not contain special characters.  Pass NULL as the name of an array item.
 */
#ifndef KRC_UTIL_JSON_WRITER_H
#define KRC_UTIL_JSON_WRITER_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

struct krc_json_line {
    FILE *out;
    bool needs_comma;
};

/* These begin and end a line, which is one JSON object. */
struct krc_json_line krc_line_begin(FILE *out);
void krc_line_end(struct krc_json_line *line);

/*
 * Writes a string, or null for NULL.  A text that is not UTF-8 becomes the member "nameBase64", so
 * `name` must not be NULL.
 */
void krc_line_text(struct krc_json_line *line, const char *name, const char *text);

/* These write an integer.  krc_line_count writes null for a negative number, meaning unknown. */
void krc_line_integer(struct krc_json_line *line, const char *name, int64_t number);
void krc_line_count(struct krc_json_line *line, const char *name, int64_t number);

void krc_line_truth(struct krc_json_line *line, const char *name, bool truth);

/* These open and close a nested array or object, with the given bracket. */
void krc_line_open(struct krc_json_line *line, const char *name, char bracket);
void krc_line_close(struct krc_json_line *line, char bracket);

/* Writes a comma if needed, and returns the stream, so that the caller can write a member. */
FILE *krc_line_next(struct krc_json_line *line);

#endif
