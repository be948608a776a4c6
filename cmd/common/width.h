/*
 * Widths in the columns of a terminal.
 */
#ifndef KRC_CMD_WIDTH_H
#define KRC_CMD_WIDTH_H

#include <stdio.h>

/* How many printable ASCII characters the text begins with. */
size_t cmd_plain_length(const char *text);

/* As far as the locale knows (see main); about 300 at most. */
int cmd_text_width(const char *text);

/* 0: it is no terminal. */
int cmd_terminal_width(FILE *out);

#endif
