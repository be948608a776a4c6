/*
 * Makes text from outside safe for a terminal.  Invisible characters (controls, line separators,
 * bidirectional marks, zero width) and invalid UTF-8 are written as \xNN for each byte.  So no host
 * name, broker message or topic name can move the cursor, forge a line, or look like another name.
 * A backslash is not escaped, so escaping twice changes nothing.
 */
#ifndef KRC_BASE_PRINTABLE_H
#define KRC_BASE_PRINTABLE_H

#include <stdbool.h>
#include <stddef.h>

/* Writes as many whole characters as fit and a NUL; `size` is at least 1.  Returns the length of
 * the whole escaped text. */
size_t krc_printable(char *out, size_t size, const void *text, size_t len);

/* An escaped copy, to be freed.  NULL: out of memory. */
char *krc_printable_copy(const void *text, size_t len);

/* Prepares a message in place: hides secrets (base/secrets.h), and escapes the rest.  The array has
 * `size` bytes, at most 8192.  What does not fit is cut off. */
void krc_make_printable(char *text, size_t size);

/* The length of the printable character at `text`; 0 if its first byte has to be escaped. */
size_t krc_printable_character(const void *text, size_t len);

#endif
