/*
 * Tables of text, each column as wide as its widest cell.
 */
#ifndef KRC_CMD_TABLE_H
#define KRC_CMD_TABLE_H

#include <krc.h>
#include <stdio.h>

struct cmd_column {
    const char *title;
    bool is_text; /* left-aligned; numbers are right-aligned */
};

enum { CMD_COLUMNS_MOST = 16 };

struct cmd_table {
    const struct cmd_column *columns;
    size_t width; /* columns */
    char *cells;  /* row by row, each with its NUL */
    size_t len, capacity;
    size_t count;                 /* of cells */
    int widths[CMD_COLUMNS_MOST]; /* of the widest cell of each column */
    enum { CMD_TABLE_KEEPS, CMD_TABLE_MEASURES, CMD_TABLE_STREAMS } mode;
    FILE *out;   /* while it streams */
    bool failed; /* out of memory */
};

/* The columns must outlive the table. Cells are added row by row; after a failed allocation none
 * is. */
void cmd_table_init(struct cmd_table *table, const struct cmd_column *columns, size_t width);
void cmd_table_add(struct cmd_table *table, const char *format, ...) KRC_PRINTF(2, 3);
void cmd_table_add_text(struct cmd_table *table, const char *text);

/* "-" for -1: not known. */
void cmd_table_add_number(struct cmd_table *table, int64_t number);

/* Prints the table; cells are escaped for a terminal. */
int cmd_table_print(const struct cmd_table *table, FILE *out, krc_error *error) KRC_MUST_USE;
void cmd_table_free(struct cmd_table *table);

/* A large table need not be kept.  Add all cells after the first call, and again after the second,
 * which prints them.  The third tells whether one has failed.  There is nothing to free. */
void cmd_table_measure(struct cmd_table *table);
void cmd_table_stream(struct cmd_table *table, FILE *out);
int cmd_table_check(const struct cmd_table *table, krc_error *error) KRC_MUST_USE;

#endif
