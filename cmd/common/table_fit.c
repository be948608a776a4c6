/*
 * Fits a wide table to the terminal.
 *
 * Takes these steps until the table fits:
 *
 *   1. Break the titles into two lines, at a hyphen.
 *   2. Move columns that have the same text, 0 or - in all rows into a line above the table.
 *   3. Split it into several tables, which repeat the key: the columns that identify a row.
 *   4. Print each row as a paragraph of "TITLE: value".
 */
#include "cmd/common/table_fit.h"

#include <string.h>

#include "cmd/common/width.h"

typedef unsigned column_set; /* a bit for each column */

struct layout {
    const struct cmd_table *table;
    FILE *out;
    int limit; /* the width of the terminal */
    size_t rows;
    int widths[CMD_COLUMNS_MAX];
    const char *first_row[CMD_COLUMNS_MAX];
    column_set all, key, varying;
};

static bool has(column_set set, size_t column)
{
    return (set >> column & 1) != 0;
}

/* Returns the cells of the next row. */
static const char *split_row(const struct layout *l, const char *cells, const char **row)
{
    for (size_t c = 0; c < l->table->width; c++, cells += strlen(cells) + 1)
        row[c] = cells;
    return cells;
}

/* ---- Measuring ------------------------------------------------------------------------------- */

static int larger(int a, int b)
{
    return a > b ? a : b;
}

/* The length of a title's upper line, if it is to be as narrow as possible; 0: it has one line. */
static int title_break(const char *title)
{
    int len = (int)strlen(title), best = 0;
    for (int at = 1; at < len; at++)
        if (title[at - 1] == '-' && larger(at, len - at) < larger(best, len - best))
            best = at;
    return best;
}

static void measure_cells(struct layout *l)
{
    const char *cells = l->table->cells, *row[CMD_COLUMNS_MAX];
    for (size_t r = 0; r < l->rows; r++) {
        cells = split_row(l, cells, row);
        for (size_t c = 0; c < l->table->width; c++) {
            if (r == 0)
                l->first_row[c] = row[c];
            if (strcmp(row[c], l->first_row[c]) != 0)
                l->varying |= 1U << c;
            l->widths[c] = larger(l->widths[c], cmd_text_width(row[c]));
        }
    }
}

/* Returns the table's width with unbroken titles.  The key ends at the partition, if there is one. */
static int measure_titles(struct layout *l)
{
    int total = -1;
    for (size_t c = 0; c < l->table->width; c++) {
        const char *title = l->table->columns[c].title;
        int len = (int)strlen(title), upper = title_break(title);
        total += 1 + larger(l->widths[c], len);
        l->widths[c] = larger(l->widths[c], larger(upper, len - upper));
        l->all |= 1U << c;
        if (c == 0 || strcmp(title, "PARTITION") == 0)
            l->key = l->all;
    }
    return total;
}

static bool fits(const struct layout *l, column_set set)
{
    int total = -1;
    for (size_t c = 0; c < l->table->width; c++)
        total += has(set, c) ? 1 + l->widths[c] : 0;
    return total <= l->limit;
}

static bool can_move_above(const struct layout *l, size_t c)
{
    const char *cell = l->first_row[c];
    if (cell == NULL || has(l->varying, c))
        return false;
    return l->table->columns[c].is_text ||
           (!has(l->key, c) && (strcmp(cell, "0") == 0 || strcmp(cell, "-") == 0));
}

/* The widest columns go first, so that most stay in their places. */
static column_set columns_above(const struct layout *l)
{
    column_set above = 0;
    while (!fits(l, l->all & ~above)) {
        column_set widest = 0;
        int width = 0;
        for (size_t c = 0; c < l->table->width; c++)
            if (!has(above, c) && can_move_above(l, c) && l->widths[c] >= width) {
                widest = 1U << c;
                width = l->widths[c];
            }
        if (widest == 0)
            break;
        above |= widest;
    }
    return above;
}

static bool can_split(const struct layout *l, column_set set)
{
    for (size_t c = 0; c < l->table->width; c++)
        if (!fits(l, (l->key | 1U << c) & set))
            return false;
    return true;
}

/* ---- Printing -------------------------------------------------------------------------------- */

/* Prints no trailing blanks, and no empty line. */
static void print_aligned(const struct layout *l, column_set set, const char *const *row)
{
    int blanks = 0;
    bool is_empty = true;
    for (size_t c = 0; c < l->table->width; c++) {
        if (!has(set, c))
            continue;
        int padding = l->widths[c] - cmd_text_width(row[c]);
        int before = l->table->columns[c].is_text ? 0 : padding;
        blanks += before;
        if (row[c][0] != '\0') {
            fprintf(l->out, "%*s%s", blanks, "", row[c]);
            blanks = 0;
            is_empty = false;
        }
        blanks += padding - before + 1;
    }
    if (!is_empty)
        putc('\n', l->out);
}

static void print_columns(const struct layout *l, column_set set)
{
    char uppers[CMD_COLUMNS_MAX][32];
    const char *cells = l->table->cells, *upper[CMD_COLUMNS_MAX], *row[CMD_COLUMNS_MAX];
    for (size_t c = 0; c < l->table->width; c++) {
        const char *title = l->table->columns[c].title;
        int len = (int)strlen(title) <= l->widths[c] ? 0 : title_break(title);
        snprintf(uppers[c], sizeof uppers[c], "%.*s", len, title);
        upper[c] = uppers[c];
        row[c] = title + len;
    }
    print_aligned(l, set, upper);
    print_aligned(l, set, row);
    for (size_t r = 0; r < l->rows; r++) {
        cells = split_row(l, cells, row);
        print_aligned(l, set, row);
    }
}

static void print_split(const struct layout *l, column_set set)
{
    column_set part = l->key & set;
    for (size_t c = 0; c < l->table->width; c++) {
        column_set column = 1U << c & set;
        if (!fits(l, part | column)) {
            print_columns(l, part);
            putc('\n', l->out);
            part = l->key & set;
        }
        part |= column;
    }
    print_columns(l, part);
}

/* Continues a line of width `at`, and returns the new width.  A word is never broken, so that a
 * long name can be copied. */
static int print_words(const struct layout *l, int at, const char *text)
{
    for (int len; *text != '\0'; text += len + (text[len] == ' ')) {
        len = (int)strcspn(text, " ");
        if (at + 1 + len > l->limit)
            at = fprintf(l->out, "\n ") - 1;
        at += fprintf(l->out, " %.*s", len, text);
    }
    return at;
}

void cmd_print_wrapped(const char *text, FILE *out)
{
    const struct layout l = {.out = out, .limit = cmd_terminal_width(out)};
    int len = (int)strcspn(text, " ");
    print_words(&l, fprintf(out, "%.*s", len, text), text + len + (text[len] == ' '));
    putc('\n', out);
}

static void print_paragraph(const struct layout *l, column_set set, const char *const *row)
{
    int at = 0;
    for (size_t c = 0; c < l->table->width; c++) {
        const char *title = l->table->columns[c].title;
        if (!has(set, c))
            continue;
        bool is_first = at == 0;
        if (!is_first && at + (int)(strlen("  : ") + strlen(title) + strlen(row[c])) > l->limit) {
            putc('\n', l->out);
            at = 0;
        }
        at += fprintf(l->out, "%s%s:", is_first ? "" : "  ", title);
        at = print_words(l, at, row[c]);
    }
    if (set != 0)
        putc('\n', l->out);
}

static void print_paragraphs(const struct layout *l, column_set set)
{
    const char *cells = l->table->cells, *row[CMD_COLUMNS_MAX];
    for (size_t r = 0; r < l->rows; r++) {
        cells = split_row(l, cells, row);
        print_paragraph(l, set, row);
    }
}

bool cmd_table_print_fitted(const struct cmd_table *table, FILE *out)
{
    struct layout l = {table, out, cmd_terminal_width(out), .rows = table->count / table->width};
    if (l.limit == 0)
        return false;
    measure_cells(&l);
    if (measure_titles(&l) <= l.limit)
        return false;
    if (table->keeps_rows_whole && !fits(&l, l.all)) {
        print_paragraphs(&l, l.all);
        return true;
    }
    column_set above = columns_above(&l), rest = l.all & ~above;
    print_paragraph(&l, above, l.first_row);
    (can_split(&l, rest) ? print_split : print_paragraphs)(&l, rest);
    return true;
}
