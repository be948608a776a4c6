/*
 * The contents of a table.
 */
#ifndef KRC_CMD_TABLE_CELLS_H
#define KRC_CMD_TABLE_CELLS_H

#include <stdbool.h>
#include <stdio.h>

struct cmd_column {
    const char *title;
    bool is_text; /* left-aligned; numbers are right-aligned */
};

enum { CMD_COLUMNS_MAX = 16 };

struct cmd_table {
    const struct cmd_column *columns;
    size_t width; /* the number of columns */
    /* The NUL-terminated texts of all cells, row by row. */
    char *cells;
    size_t len, capacity;
    /* The number of cells. */
    size_t count;
    /* The width of the widest cell in each column. */
    int widths[CMD_COLUMNS_MAX];
    enum { CMD_TABLE_KEEPS, CMD_TABLE_MEASURES, CMD_TABLE_STREAMS } mode;
    FILE *out;             /* only for CMD_TABLE_STREAMS */
    bool keeps_rows_whole; /* a terminal that is too narrow gets a paragraph for each row */
    bool is_imported;      /* krc may have to read it again, so a terminal never changes its form */
    bool failed;           /* out of memory */
};

#endif
