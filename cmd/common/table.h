/*
 * Tables of text, each column as wide as its widest cell.
 */
#ifndef KRC_CMD_TABLE_H
#define KRC_CMD_TABLE_H

#include <krc.h>
#include <stdio.h>

#include "cmd/common/table_cells.h"

/*
 * The columns must outlive the table.  Cells are added row by row; after a failed allocation
 * further cells are ignored.
 */
void cmd_table_init(struct cmd_table *table, const struct cmd_column *columns, size_t width);
void cmd_table_add(struct cmd_table *table, const char *format, ...) KRC_PRINTF(2, 3);
void cmd_table_add_text(struct cmd_table *table, const char *text);

/* Adds a number; -1 means unknown, and is shown as "-". */
void cmd_table_add_number(struct cmd_table *table, int64_t number);

/* Prints the table; cells are escaped.  On a terminal, it is fitted to the width. */
int cmd_table_print(const struct cmd_table *table, FILE *out, krc_error *error) KRC_MUST_USE;
void cmd_table_free(struct cmd_table *table);

/*
 * These print a large table without storing it.  Add all cells after cmd_table_measure, and again
 * after cmd_table_stream, when they are printed. cmd_table_check tells whether any cell has failed.
 * There is nothing to free.
 */
void cmd_table_measure(struct cmd_table *table, FILE *out);
void cmd_table_stream(struct cmd_table *table);
int cmd_table_check(const struct cmd_table *table, krc_error *error) KRC_MUST_USE;

#endif
