/*
 * Splits a text into rows and cells, as RFC 4180 does, but with any separator and any line ends.
 */
#ifndef KRC_ADMIN_GROUPS_TEXT_CELLS_H
#define KRC_ADMIN_GROUPS_TEXT_CELLS_H

#include "base/buffer.h"

enum { KRC_CELLS_MAX = 64 };

struct krc_cell {
    /* Where the cell's content begins in the `text` buffer of the current row. */
    size_t at;
    size_t line, column;
    /* The cell as it appears in the input, with its quotes but without surrounding blanks. */
    struct krc_bytes written;
    bool is_quoted;
};

struct krc_cells {
    const char *p, *end;
    /* The cell separator.  A space stands for any number of blanks. */
    char separator;
    size_t line;
    const char *line_start;

    /* The current row: */
    struct krc_buffer text; /* each cell ends with a NUL */
    struct krc_cell list[KRC_CELLS_MAX];
    /* The number of cells in the row, not counting empty cells at its end. */
    size_t count;
    /* Why the row cannot be split into cells, or NULL if it is valid. */
    const char *fault;
    struct krc_cell fault_at;
};

/* Starts at the beginning of a text.  `cells` is all zero, or was used before. */
void krc_cells_begin(struct krc_cells *cells, const char *text, size_t len, char separator);
void krc_cells_free(struct krc_cells *cells);

/*
 * Reads the next row.  Returns 1, or 0 at the end.  Blanks around a cell are dropped, unless they
 * are in its quotes.  Fails only if out of memory.
 */
int krc_cells_next(struct krc_cells *cells, krc_error *error) KRC_MUST_USE;

/* Returns the text of the i-th cell, or "" beyond the row's end. */
const char *krc_cell_text(const struct krc_cells *cells, size_t i);

/* Drops blanks from both ends, also those that cannot be seen, such as a no-break space. */
void krc_trim_blanks(const char **text, size_t *len);

#endif
