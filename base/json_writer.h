/*
 * Writes a line of JSON to a stream, which may be a terminal.  A name needs no escapes, and is NULL for
 * an item of an array.
 */
#ifndef KRC_BASE_JSON_WRITER_H
#define KRC_BASE_JSON_WRITER_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

struct krc_json_line {
    FILE *out;
    bool needs_comma;
};

/* A line is an object. */
struct krc_json_line krc_line_begin(FILE *out);
void krc_line_end(struct krc_json_line *line);

/* NULL is null.  A text that is not UTF-8 becomes the member "nameBase64"; it needs a name. */
void krc_line_text(struct krc_json_line *line, const char *name, const char *text);

/* The second writes null for a number below 0, which is not known. */
void krc_line_integer(struct krc_json_line *line, const char *name, int64_t number);
void krc_line_count(struct krc_json_line *line, const char *name, int64_t number);

void krc_line_truth(struct krc_json_line *line, const char *name, bool truth);

/* An array or an object inside, by its brackets. */
void krc_line_open(struct krc_json_line *line, const char *name, char bracket);
void krc_line_close(struct krc_json_line *line, char bracket);

/* The stream, for a member that another function writes. */
FILE *krc_line_next(struct krc_json_line *line);

#endif
