/*
 * Splits CSV and similar text into rows and cells.
 */
#include "admin/groups/text/cells.h"

void krc_trim_blanks(const char **text, size_t *len)
{
    /* no-break space, zero-width space, and the byte order mark of a file that was appended */
    static const char blanks[][4] = {" ", "\t", "\xc2\xa0", "\xe2\x80\x8b", "\xef\xbb\xbf"};
    for (size_t before = 0; before != *len;) {
        before = *len;
        for (size_t i = 0; i < sizeof blanks / sizeof *blanks; i++) {
            size_t n = strlen(blanks[i]);
            if (*len >= n && memcmp(*text + *len - n, blanks[i], n) == 0)
                *len -= n;
            if (*len >= n && memcmp(*text, blanks[i], n) == 0) {
                *text += n;
                *len -= n;
            }
        }
    }
}

void krc_cells_begin(struct krc_cells *c, const char *text, size_t len, char separator)
{
    c->p = c->line_start = text;
    c->end = text + len;
    c->separator = separator;
    c->line = 1;
}

void krc_cells_free(struct krc_cells *c)
{
    krc_buffer_free(&c->text);
}

const char *krc_cell_text(const struct krc_cells *c, size_t i)
{
    return i < c->count ? (const char *)c->text.data + c->list[i].at : "";
}

static struct krc_cell here(const struct krc_cells *c)
{
    return (struct krc_cell){
        .at = c->text.len, .line = c->line, .column = (size_t)(c->p - c->line_start) + 1};
}

static void note_fault(struct krc_cells *c, struct krc_cell at, const char *fault)
{
    if (c->fault != NULL)
        return;
    c->fault = fault;
    c->fault_at = at;
}

static bool at_line_end(const struct krc_cells *c)
{
    return c->p == c->end || *c->p == '\n' || *c->p == '\r';
}

static bool at_cell_end(const struct krc_cells *c)
{
    return at_line_end(c) || *c->p == c->separator || (c->separator == ' ' && *c->p == '\t');
}

/* Passes one byte, and counts lines. */
static void advance(struct krc_cells *c)
{
    char passed = *c->p;
    c->p++;
    if (passed == '\n' || (passed == '\r' && (c->p == c->end || *c->p != '\n'))) {
        c->line++;
        c->line_start = c->p;
    }
}

/* Passes the text up to a quote or the cell's end, and returns its length without blanks. */
static size_t pass_plain(struct krc_cells *c, const char **start)
{
    *start = c->p;
    while (!at_cell_end(c) && *c->p != '"')
        advance(c);
    size_t len = (size_t)(c->p - *start);
    krc_trim_blanks(start, &len);
    return len;
}

/* Two quotes mean one.  Group names can contain newlines. */
static int read_quoted(struct krc_cells *c, krc_error *error)
{
    struct krc_cell begin = here(c);
    for (c->p++; c->p < c->end; advance(c)) {
        if (*c->p == '"' && (++c->p == c->end || *c->p != '"'))
            return KRC_OK;
        KRC_TRY(krc_buffer_append(&c->text, c->p, 1, error));
    }
    note_fault(c, begin, "unclosed quote");
    return KRC_OK;
}

static int read_cell(struct krc_cells *c, struct krc_cell *cell, krc_error *error)
{
    const char *plain, *first = c->p;
    *cell = here(c);
    size_t len = pass_plain(c, &plain);
    KRC_TRY(krc_buffer_append(&c->text, plain, len, error));
    cell->is_quoted = len == 0 && !at_cell_end(c);
    if (cell->is_quoted) {
        KRC_TRY(read_quoted(c, error));
        struct krc_cell after = here(c);
        if (pass_plain(c, &plain) > 0)
            note_fault(c, after, "expected a separator after the closing quote");
    }
    for (; !at_cell_end(c); advance(c))
        note_fault(c, here(c), "quote inside an unquoted field");
    len = (size_t)(c->p - first);
    krc_trim_blanks(&first, &len);
    cell->written = (struct krc_bytes){(const uint8_t *)first, len};
    return krc_buffer_append(&c->text, "", 1, error);
}

int krc_cells_next(struct krc_cells *c, krc_error *error)
{
    struct krc_cell cell;
    if (c->p == c->end)
        return 0;
    c->text.len = c->count = 0;
    c->fault = NULL;
    for (size_t i = 0;; c->p++) {
        KRC_TRY(read_cell(c, &cell, error));
        bool is_empty = c->text.len == cell.at + 1;
        if (i < KRC_CELLS_MAX) {
            c->list[i] = cell;
            c->count = is_empty ? c->count : i + 1;
            i += !is_empty || cell.is_quoted || c->separator != ' ';
        } else if (!is_empty) {
            note_fault(c, cell, "too many fields: remove the columns that are not needed");
        }
        if (at_line_end(c))
            break;
    }
    for (size_t line = c->line; c->p < c->end && c->line == line;)
        advance(c);
    return 1;
}
