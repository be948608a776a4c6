/*
 * Splits a text into rows and cells, as RFC 4180 does, but with any separator and any line ends.
 */
#ifndef KRC_ADMIN_GROUPS_TEXT_CELLS_H
#define KRC_ADMIN_GROUPS_TEXT_CELLS_H

#include "base/buffer.h"

enum { KRC_CELLS_MAX = 64 };

struct krc_cell {
    size_t at; /* in `text` */
    size_t line, column;
    struct krc_bytes written; /* in the whole text: with its quotes, without blanks */
    bool is_quoted;
};

struct krc_cells {
    const char *p, *end;
    char separator; /* ' ': any number of blanks */
    size_t line;
    const char *line_start;

    /* The current row: */
    struct krc_buffer text; /* each cell ends with a NUL */
    struct krc_cell list[KRC_CELLS_MAX];
    size_t count;      /* without empty cells at the end */
    const char *fault; /* why the row cannot be split; NULL: it can */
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
