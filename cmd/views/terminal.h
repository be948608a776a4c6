/*
 * The terminal of krc watch.  It is restored at Ctrl-Z, and at the signals that end krc.
 */
#ifndef KRC_CMD_VIEWS_TERMINAL_H
#define KRC_CMD_VIEWS_TERMINAL_H

#include "cmd/views/screen.h"

/* Sets size, colour and character set, from standard output and the environment. */
void terminal_describe(struct screen *screen);

/* Sets up the terminal.  False: input or output is not a terminal that can show a screen. */
bool terminal_open(void);
void terminal_close(void);

/* Draws the screen, unless the terminal shows it already.  False: out of memory. */
bool terminal_show(struct screen *screen);

/* Waits briefly for key presses, and sets `keys` to "" if no key was pressed.  Returns false after
 * a stop signal, or if the terminal is gone. */
bool terminal_read(char *keys, size_t size);

#endif
