/*
 * Widths in the columns of a terminal.
 */
#ifndef KRC_CMD_WIDTH_H
#define KRC_CMD_WIDTH_H

#include <stdio.h>

/* How many printable ASCII characters the text begins with. */
size_t cmd_plain_length(const char *text);

/* Returns the width of a text according to the locale (see main), up to about 300. */
int cmd_text_width(const char *text);

/* Returns the width of the terminal, or 0 if `out` is not a terminal. */
int cmd_terminal_width(FILE *out);

#endif
