/*
 * Writes HTML from templates, so that no text can reach a page without being escaped.
 */
#ifndef KRC_CMD_VIEWS_HTML_H
#define KRC_CMD_VIEWS_HTML_H

#include "cmd/common/library.h"

/*
 * Like fprintf, with only these conversions:
 *     %s     a text, escaped, and truncated after 270 bytes
 *     %.0f   a count, as 1,234; a dash if it is below 0
 *     %jd    an offset, the same
 *     %g     a coordinate
 */
void html(FILE *out, const char *format, ...) KRC_PRINTF(2, 3);

/* Writes everything that precedes the content, including the style sheet. */
void html_begin(FILE *out, const char *title);

#endif
