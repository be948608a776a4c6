/*
 * Fits a wide table to a terminal, without leaving out or shortening any value.
 */
#ifndef KRC_CMD_TABLE_FIT_H
#define KRC_CMD_TABLE_FIT_H

#include "cmd/common/table_cells.h"

/*
 * Prints the table fitted to the terminal.  Prints nothing and returns false if `out` is not a
 * terminal, or is wide enough.
 */
bool cmd_table_print_fitted(const struct cmd_table *table, FILE *out);

/* Prints a printable text to a terminal.  Its further lines are indented, and no word is broken. */
void cmd_print_wrapped(const char *text, FILE *out);

#endif
