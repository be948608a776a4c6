/*
 * Writes JSON strings, with their quotes.  Records go to a buffer, with only the escapes that JSON
 * requires.  Reports go to a stream, which may be a terminal, so krc_write_json_string and
 * krc_write_json_text also escape all that is not printable.
 */
#ifndef KRC_UTIL_JSON_STRING_H
#define KRC_UTIL_JSON_STRING_H

#include <stdio.h>

#include "base/buffer.h"

/* Appends a JSON string and returns 1.  Returns 0, appending nothing, if `text` is not UTF-8. */
int krc_json_quote(struct krc_buffer *buffer, struct krc_bytes text, krc_error *error) KRC_MUST_USE;

int krc_json_base64(struct krc_buffer *buffer, struct krc_bytes in, krc_error *error) KRC_MUST_USE;
void krc_base64_print(FILE *out, struct krc_bytes bytes);

/* Writes a UTF-8 text as a JSON string with quotes; invisible characters are escaped. */
void krc_write_json_string(const char *text, FILE *out);
/* Like krc_write_json_string, but without the quotes. */
void krc_write_json_characters(struct krc_bytes text, FILE *out);

/* Writes "name":"text", or "name":null for NULL; or "nameBase64":"..." if the text is not UTF-8,
 * as in the JSON lines of records. */
void krc_write_json_text(const char *name, const char *text, FILE *out);

#endif
