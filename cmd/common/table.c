/*
 * Aligns and prints tables.
 */
#include "cmd/common/table.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/decimal.h"
#include "cmd/common/library.h"
#include "cmd/common/report.h"
#include "cmd/common/table_fit.h"
#include "cmd/common/width.h"

void cmd_table_init(struct cmd_table *table, const struct cmd_column *columns, size_t width)
{
    *table = (struct cmd_table){.columns = columns, .width = width};
    for (size_t c = 0; c < width; c++)
        table->widths[c] = cmd_text_width(columns[c].title);
}

static bool grow(struct cmd_table *table, size_t len)
{
    if (len <= table->capacity - table->len)
        return true;
    size_t capacity = table->capacity + table->capacity / 2 + len + 256;
    char *cells = realloc(table->cells, capacity);
    if (cells == NULL)
        return false;
    table->cells = cells;
    table->capacity = capacity;
    return true;
}

/* A row has no trailing blanks. */
static bool is_padded(const struct cmd_table *table, size_t column)
{
    return column + 1 < table->width || !table->columns[column].is_text;
}

static void print_cell(const struct cmd_table *table, size_t column, const char *text, FILE *out)
{
    bool is_text = table->columns[column].is_text;
    int blanks = is_padded(table, column) ? table->widths[column] - cmd_text_width(text) : 0;
    if (is_text)
        fputs(text, out);
    while (blanks-- > 0)
        putc(' ', out);
    if (!is_text)
        fputs(text, out);
    putc(column + 1 == table->width ? '\n' : ' ', out);
}

static void keep_cell(struct cmd_table *table, const char *cell)
{
    size_t len = strlen(cell) + 1;
    table->failed = !grow(table, len);
    if (table->failed)
        return;
    memcpy(table->cells + table->len, cell, len);
    table->len += len;
}

static void add(struct cmd_table *table, const char *cell)
{
    size_t column = table->count++ % table->width;
    if (table->mode == CMD_TABLE_STREAMS) {
        print_cell(table, column, cell, table->out);
        return;
    }
    int columns = is_padded(table, column) ? cmd_text_width(cell) : 0;
    if (columns > table->widths[column])
        table->widths[column] = columns;
    if (table->mode == CMD_TABLE_KEEPS)
        keep_cell(table, cell);
}

void cmd_table_add_text(struct cmd_table *table, const char *text)
{
    if (table->failed)
        return;
    bool is_plain = text[cmd_plain_length(text)] == '\0';
    char *escaped = is_plain ? NULL : krc_printable_copy(text, strlen(text));
    table->failed = !is_plain && escaped == NULL;
    if (!table->failed)
        add(table, is_plain ? text : escaped);
    free(escaped);
}

void cmd_table_add(struct cmd_table *table, const char *format, ...)
{
    char *text = NULL;
    if (table->failed)
        return;
    va_list args;
    va_start(args, format);
    table->failed = vasprintf(&text, format, args) < 0;
    va_end(args);
    if (table->failed)
        return;
    cmd_table_add_text(table, text);
    free(text);
}

void cmd_table_add_number(struct cmd_table *table, int64_t number)
{
    char digits[24] = "";
    krc_put_decimal((uint8_t *)digits, number);
    cmd_table_add_text(table, number == -1 ? "-" : digits);
}

static void print_titles(const struct cmd_table *table, FILE *out)
{
    for (size_t c = 0; c < table->width; c++)
        print_cell(table, c, table->columns[c].title, out);
}

static void print_kept(const struct cmd_table *table, FILE *out)
{
    if (!table->is_imported && cmd_table_print_fitted(table, out))
        return;
    print_titles(table, out);
    const char *cell = table->cells;
    for (size_t i = 0; i < table->count; i++, cell += strlen(cell) + 1)
        print_cell(table, i % table->width, cell, out);
}

/* Fitting a table to a terminal needs all its cells. */
void cmd_table_measure(struct cmd_table *table, FILE *out)
{
    table->mode = cmd_terminal_width(out) > 0 ? CMD_TABLE_KEEPS : CMD_TABLE_MEASURES;
    table->out = out;
}

void cmd_table_stream(struct cmd_table *table)
{
    bool is_kept = table->mode == CMD_TABLE_KEEPS;
    if (!table->failed)
        (is_kept ? print_kept : print_titles)(table, table->out);
    table->mode = is_kept ? CMD_TABLE_MEASURES : CMD_TABLE_STREAMS;
    free(table->cells);
    table->cells = NULL;
}

int cmd_table_check(const struct cmd_table *table, krc_error *error)
{
    return table->failed ? cmd_error(error, KRC_E_NOMEM, "out of memory") : KRC_OK;
}

int cmd_table_print(const struct cmd_table *table, FILE *out, krc_error *error)
{
    if (table->failed)
        return cmd_table_check(table, error);
    print_kept(table, out);
    return KRC_OK;
}

void cmd_table_free(struct cmd_table *table)
{
    free(table->cells);
}
