/*
 * The screen of krc watch.  Each part of a bar has its own character, so colour is never needed.
 */
#include "cmd/views/screen.h"

#include <stdlib.h>
#include <string.h>
#include <wchar.h>

#include "cmd/common/times.h"

#define PLAIN ""
#define BOLD "1"
#define DIM "2"
#define ALARM "1;31"

enum { OTHER_LINES = 6, NUMBER_WIDTH = 5, STATE_WIDTH = 9, OFFSET_WIDTH = 12, LEAST_BAR = 14 };

static const struct {
    const char *glyphs[2], *style; /* ASCII, UTF-8 */
} looks[PARTS] = {{{"=", "━"}, "32"}, {{"#", "■"}, "33"}, {{"-", "─"}, DIM}, {{"?", "□"}, "35"}};

static const char *const kind_names[] = {"partition", "group", "topic"};
static const char *const order_names[] = {"name", "lag", "open", "in", "out", "catch-up"};

/* ---- Text ------------------------------------------------------------------------------------ */

struct pen {
    const struct screen *screen;
    FILE *out;
    int column, line;
    int name_widths[2], bar_width, lag_width;
    bool has_rates, has_offsets;
};

/* Takes the next character as it is shown, and returns its width. */
static int take_character(const struct screen *s, const char **text, char shown[8])
{
    size_t len = krc_printable_character(*text, strnlen(*text, 4));
    wchar_t wide = L' ';
    if (len > 1 && (!s->has_utf8 || mbrtowc(&wide, *text, len, &(mbstate_t){0}) != len))
        len = 0;
    if (len == 0 || wcwidth(wide) < 0)
        return snprintf(shown, 8, "\\x%02x", (unsigned char)*(*text)++);
    memcpy(shown, *text, len);
    shown[len] = '\0';
    *text += len;
    return wcwidth(wide);
}

static int width_of(const struct screen *s, const char *text)
{
    char shown[8];
    int width = 0;
    while (*text != '\0')
        width += take_character(s, &text, shown);
    return width;
}

static int least(int a, int b)
{
    return a < b ? a : b;
}

static bool is_visible(const struct pen *p)
{
    return p->screen->height == 0 || p->line < p->screen->height;
}

/* All text passes here: it is escaped, and ends before the column `end`. */
static void put_until(struct pen *p, const char *style, const char *text, int end)
{
    bool has_style = p->screen->has_colour && *style != '\0';
    if (has_style)
        fprintf(p->out, "\033[%sm", style);
    for (char shown[8]; *text != '\0' && is_visible(p);) {
        int width = take_character(p->screen, &text, shown);
        if (p->column + width > least(end, p->screen->width))
            break;
        fputs(shown, p->out);
        p->column += width;
    }
    if (has_style)
        fputs("\033[m", p->out);
}

static void put(struct pen *p, const char *style, const char *text)
{
    put_until(p, style, text, p->screen->width);
}

static void pad_to(struct pen *p, int column)
{
    for (int i = p->column; i < column; i++)
        put(p, PLAIN, " ");
}

/* A long text loses its middle: names often differ at the end. */
static void put_left(struct pen *p, const char *style, const char *text, int width)
{
    int end = p->column + width, rest = width_of(p->screen, text);
    if (rest > width) {
        put_until(p, style, text, p->column + (width - 1) / 2);
        put_until(p, DIM, p->screen->has_utf8 ? "…" : "~", end);
        for (char shown[8]; *text != '\0' && rest > end - p->column;)
            rest -= take_character(p->screen, &text, shown);
    }
    put_until(p, style, text, end);
    pad_to(p, end);
}

/* After a blank.  A number is whole or absent: its first digits would mislead. */
static void put_right(struct pen *p, const char *style, const char *text, int width)
{
    int needed = width_of(p->screen, text);
    pad_to(p, p->column + 1 + width - least(width, needed));
    if (strchr("<0123456789", *text) != NULL && p->column + needed > p->screen->width)
        pad_to(p, p->screen->width);
    put(p, style, text);
}

/* A newline after the last line would scroll, and erasing in a full line takes its last column. */
static void end_line(struct pen *p)
{
    if (p->line < p->screen->height && p->column < p->screen->width)
        fputs("\033[K", p->out);
    p->line++;
    p->column = 0;
    if (is_visible(p))
        fputc('\n', p->out);
}

/* ---- Rows ------------------------------------------------------------------------------------ */

static struct view_text name_of(const struct view_row *row, enum view_kind kind, int column)
{
    const char *first = kind == VIEW_TOPICS ? row->topic : row->group;
    if (column == 0)
        return view_format("%s", first == NULL ? "-" : first);
    return kind == VIEW_PARTITIONS ? view_partition(row->topic, row->partition)
                                   : view_format("%zu", row->count);
}

static const char *title_of(enum view_kind kind, int column)
{
    if (column == 0)
        return kind == VIEW_TOPICS ? "TOPIC" : "GROUP";
    return kind == VIEW_PARTITIONS ? "PARTITION" : "PARTS";
}

static void lay_out(struct pen *p, struct screen *s)
{
    int *names = memcpy(p->name_widths, s->name_widths, sizeof s->name_widths);
    p->has_rates = s->width >= 72;
    p->has_offsets = s->width >= 140 && s->kind == VIEW_PARTITIONS;
    p->lag_width = NUMBER_WIDTH + 2 * (s->snapshot != NULL && s->snapshot->is_upper_bound);
    int room = s->width - 2 - (p->lag_width + 1) - p->has_rates * 3 * (NUMBER_WIDTH + 1) -
               (STATE_WIDTH + 1) - p->has_offsets * 4 * (OFFSET_WIDTH + 1);
    for (; s->may_widen && room < names[0] + names[1] + LEAST_BAR; room++)
        s->width++;
    while (names[0] + names[1] > room - least(LEAST_BAR, room / 3) && names[0] + names[1] > 8)
        names[names[1] > names[0]]--;
    room -= names[0] + names[1];
    p->bar_width = room < PARTS ? PARTS : room;
}

/* A part that is not empty gets at least one cell. */
static void draw_bar(struct pen *p, const struct view_row *row)
{
    int cells[PARTS], left = p->bar_width, largest = 0, shared = p->bar_width;
    for (int i = 0; i < PARTS; i++)
        shared -= row->parts[i] > 0;
    for (int i = 0; i < PARTS; i++) {
        cells[i] = (row->parts[i] > 0) + (int)(row->parts[i] / view_size(row) * shared);
        left -= cells[i];
        largest = row->parts[i] > row->parts[largest] ? i : largest;
    }
    cells[largest] += left;
    for (int i = 0; i < PARTS; i++)
        for (int n = 0; n < cells[i]; n++)
            put(p, looks[i].style, looks[i].glyphs[p->screen->has_utf8]);
}

static void draw_log(struct pen *p, const struct view_row *row)
{
    if (view_size(row) > 0)
        draw_bar(p, row);
    else if (row->end < 0 && row->partition >= 0 && row->committed >= 0)
        put_left(p, DIM, view_format("at %lld", (long long)row->committed).text, p->bar_width);
    else
        put_left(p, DIM, row->end < 0 ? "" : "empty", p->bar_width);
}

static void put_number(struct pen *p, const char *style, double number)
{
    put_right(p, number > 0 ? style : DIM, view_number(number).text, NUMBER_WIDTH);
}

static void put_offset(struct pen *p, int64_t offset)
{
    bool fits = offset >= 0 && offset < INT64_C(1000000000000);
    struct view_text text = fits ? view_format("%lld", (long long)offset) : view_number(offset);
    put_right(p, PLAIN, text.text, OFFSET_WIDTH);
}

static const char *style_of(enum view_state state)
{
    if (state >= STATE_NEVER)
        return state >= STATE_NO_LOG ? ALARM : "31";
    return state == STATE_NONE ? DIM : state <= STATE_KEEPS_UP ? "32" : PLAIN;
}

static void draw_row(struct pen *p, const struct view_row *row)
{
    const int64_t offsets[] = {row->start, row->committed, row->stable, row->end};
    for (int i = 0; i < 2; i++) {
        put_left(p, i == 0 ? "36" : PLAIN, name_of(row, p->screen->kind, i).text,
                 p->name_widths[i]);
        put(p, PLAIN, " ");
    }
    draw_log(p, row);
    for (int i = 0; p->has_offsets && i < 4; i++)
        put_offset(p, offsets[i]);
    put_right(p, row->lag > 0 ? looks[PART_LAG].style : DIM,
              view_lag(row->lag, row->is_upper_bound).text, p->lag_width);
    if (p->has_rates) {
        put_number(p, looks[PART_UNDECIDED].style, view_undecided(row));
        put_number(p, PLAIN, row->in);
        put_number(p, PLAIN, row->out);
    }
    put_right(p, style_of(row->state), view_state(row).text, STATE_WIDTH);
    end_line(p);
}

static void draw_titles(struct pen *p)
{
    static const char *const offsets[] = {"LOG-START", "COMMITTED", "LAST-STABLE", "LOG-END"};
    static const char *const numbers[] = {"LAG", "OPEN", "IN/s", "OUT/s"};
    for (int i = 0; i < 2; i++) {
        put_left(p, BOLD, title_of(p->screen->kind, i), p->name_widths[i]);
        put(p, PLAIN, " ");
    }
    put_left(p, DIM, p->bar_width >= LEAST_BAR ? "log start" : "", p->bar_width - 3);
    put(p, DIM, "end");
    for (int i = 0; p->has_offsets && i < 4; i++)
        put_right(p, BOLD, offsets[i], OFFSET_WIDTH);
    for (int i = 0; i < (p->has_rates ? 4 : 1); i++)
        put_right(p, BOLD, numbers[i], i == 0 ? p->lag_width : NUMBER_WIDTH);
    put_right(p, BOLD, "CATCH-UP", STATE_WIDTH);
    end_line(p);
}

/* ---- Above and below the rows ---------------------------------------------------------------- */

static void draw_heading(struct pen *p)
{
    const struct screen *s = p->screen;
    struct view_text status = view_format("waiting for a response");
    char time[40];
    if (s->stale_s > 0) {
        status = view_format("STALE: %s old", view_duration(s->stale_s).text);
    } else if (s->snapshot != NULL) {
        cmd_format_datetime(s->snapshot->time_ms, time);
        status = view_format("%.8s UTC", time + 11);
    }
    put(p, BOLD, "krc watch  ");
    put_left(p, PLAIN, s->title, s->width - p->column - (int)strlen(status.text) - 1);
    put_right(p, s->stale_s > 0 ? ALARM ";7" : DIM, status.text, 0);
    end_line(p);
}

static void draw_tabs(struct pen *p, const struct snapshot *snapshot)
{
    for (enum view_kind kind = 0; kind < VIEW_KINDS; kind++) {
        size_t count = kind == VIEW_PARTITIONS ? snapshot->logs.count : snapshot->rows[kind].count;
        bool is_shown = kind == p->screen->kind;
        put(p, is_shown ? "1;36" : DIM,
            view_format(is_shown ? "[%s] " : " %s  ", view_count(count, kind_names[kind]).text)
                .text);
    }
    struct view_text totals =
        view_format("lag %s, open %s", view_lag(snapshot->lag, snapshot->is_upper_bound).text,
                    view_number(snapshot->undecided).text);
    if (p->column + (int)strlen(totals.text) < p->screen->width)
        put_right(p, PLAIN, totals.text, p->screen->width - p->column - 1);
}

/* Breaks a text at blanks.  It may take a sixth of the screen, and then loses its middle. */
static void put_wrapped(struct pen *p, const char *style, const char *text)
{
    const struct screen *s = p->screen;
    for (int lines = s->height / 6; lines > 1 && p->column + width_of(s, text) > s->width;
         lines--) {
        const char *blank = NULL;
        for (const char *c = text; *c != '\0' && c - text <= s->width - p->column; c++)
            blank = *c == ' ' ? c : blank;
        if (blank == NULL)
            break;
        put(p, style, view_format("%.*s", (int)(blank - text), text).text);
        end_line(p);
        text = blank + 1;
    }
    put_left(p, style, text, s->width - p->column);
}

static void draw_message(struct pen *p)
{
    const struct screen *s = p->screen;
    size_t notes = s->snapshot == NULL || s->height == 0 ? 0 : s->snapshot->note_count;
    if (s->problem != NULL) {
        put_left(p, ALARM, s->problem, s->width);
    } else if (notes > 0) {
        put(p, DIM, notes > 1 ? view_format("1 of %zu: ", notes).text : "");
        put_wrapped(p, "33", s->snapshot->notes[0]);
    }
    end_line(p);
}

static void draw_legend(struct pen *p, int64_t end)
{
    const struct screen *s = p->screen;
    for (int i = 0; i < PARTS; i++) {
        put(p, PLAIN, i > 0 ? "  " : "");
        put(p, looks[i].style, looks[i].glyphs[s->has_utf8]);
        put_right(p, DIM, view_part_names[i], 0);
    }
    struct view_text place =
        view_format("%lld-%lld/%zu", (long long)s->top + 1, (long long)end, s->rows.count);
    if (end - s->top < (int64_t)s->rows.count)
        put_right(p, PLAIN, place.text, s->width - p->column - 1);
    end_line(p);
}

static void put_key(struct pen *p, const char *key, const char *meaning)
{
    put(p, BOLD, key);
    put(p, DIM, view_format(" %s  ", meaning).text);
}

static void draw_keys(struct pen *p)
{
    const struct screen *s = p->screen;
    if (s->is_typing) {
        put(p, BOLD, view_format("/%s_  ", s->filter).text);
        put_key(p, "Enter", "keep");
        put_key(p, "Esc", "clear");
    } else {
        put_key(p, "q", "quit");
        put_key(p, "Tab", "view");
        put_key(p, s->has_utf8 ? "↑↓" : "j k", "scroll");
        put_key(p, "s", view_format("sort: %s", order_names[s->order]).text);
        put_key(p, "r", s->is_reversed ? "reversed" : "reverse");
        put_key(p, "/", "filter");
        put(p, "1;36", s->filter);
    }
    end_line(p);
}

static int page_of(const struct screen *s)
{
    int rows = s->height - OTHER_LINES - s->wrapped_lines;
    return rows > 0 ? rows : 1;
}

static void scroll(struct screen *s, int64_t rows)
{
    int64_t last = (int64_t)s->rows.count - page_of(s);
    s->top = s->top + rows > last ? last : s->top + rows;
    s->top = s->top < 0 ? 0 : s->top;
}

void screen_draw(struct screen *s, FILE *out)
{
    struct pen p = {.screen = s, .out = out};
    lay_out(&p, s);
    draw_heading(&p);
    if (s->snapshot != NULL)
        draw_tabs(&p, s->snapshot);
    end_line(&p);
    int message_line = p.line;
    draw_message(&p);
    s->wrapped_lines = p.line - message_line - 1;
    scroll(s, 0);
    int64_t count = (int64_t)s->rows.count;
    int64_t end = s->height > 0 && count > page_of(s) ? s->top + page_of(s) : count;
    draw_titles(&p);
    for (int64_t i = s->top; i < end; i++)
        draw_row(&p, &s->rows.list[s->is_reversed ? count - 1 - i : i]);
    if (count == 0 && s->snapshot != NULL)
        put(&p, DIM, s->filter[0] != '\0' ? "nothing matches the filter" : "nothing to show");
    if (s->height == 0 || p.column > 0)
        end_line(&p);
    while (p.line < s->height - 2)
        end_line(&p);
    draw_legend(&p, end);
    if (s->height > 0)
        draw_keys(&p);
}

/* ---- Choosing rows --------------------------------------------------------------------------- */

static bool matches(const struct view_row *row, const char *filter)
{
    return (row->group != NULL && strstr(row->group, filter) != NULL) ||
           (row->topic != NULL &&
            strstr(view_partition(row->topic, row->partition).text, filter) != NULL);
}

static int widest_name(const struct screen *s, int column)
{
    int widest = width_of(s, title_of(s->kind, column));
    for (size_t i = 0; i < s->rows.count; i++) {
        int width = width_of(s, name_of(&s->rows.list[i], s->kind, column).text);
        widest = width > widest ? width : widest;
    }
    return widest;
}

bool screen_arrange(struct screen *s)
{
    struct view_rows all = s->snapshot != NULL ? s->snapshot->rows[s->kind] : (struct view_rows){0};
    free(s->rows.list);
    s->rows = (struct view_rows){calloc(all.count + 1, sizeof *all.list), 0};
    if (s->rows.list == NULL)
        return false;
    for (size_t i = 0; i < all.count; i++)
        if (matches(&all.list[i], s->filter))
            s->rows.list[s->rows.count++] = all.list[i];
    view_sort(s->rows, s->order);
    for (int i = 0; i < 2; i++)
        s->name_widths[i] = widest_name(s, i);
    return true;
}

/* ---- Keys ------------------------------------------------------------------------------------ */

static void type(struct screen *s, char key)
{
    size_t len = strlen(s->filter);
    if (key == '\177' || key == '\b') {
        while (len > 0 && (s->filter[--len] & 0xc0) == 0x80)
            continue;
    } else if ((unsigned char)key >= ' ' && len + 1 < sizeof s->filter) {
        s->filter[len++] = key;
    }
    s->filter[key == '\033' ? 0 : len] = '\0';
    s->is_typing = strchr("\033\r\n", key) == NULL;
    s->top = 0;
}

static void press(struct screen *s, char key)
{
    static const char moves[] = "jk bGg";
    const int rows[] = {1, -1, page_of(s), -page_of(s), INT32_MAX, -INT32_MAX};
    if (strchr(moves, key) != NULL)
        scroll(s, rows[strchr(moves, key) - moves]);
    if (strchr("\tsr", key) != NULL)
        s->top = 0;
    s->kind = (s->kind + (key == '\t')) % VIEW_KINDS;
    s->order = (s->order + (key == 's')) % VIEW_ORDERS;
    s->is_reversed ^= key == 'r';
    s->is_typing |= key == '/';
}

/* After ESC [ or ESC O: arrows, Page Up and Down, Home and End.  Returns the sequence's length. */
static size_t press_sequence(struct screen *s, const char *keys)
{
    static const char codes[] = "AB56H17F48", letters[] = "kjb gggGGG";
    size_t len = strspn(keys, "0123456789;");
    if (keys[len] == '\0')
        return len;
    if (len <= 1 && strchr(codes, *keys) != NULL)
        press(s, letters[strchr(codes, *keys) - codes]);
    return len + 1;
}

bool screen_press(struct screen *s, const char *keys)
{
    while (*keys != '\0') {
        char key = *keys++;
        if (key == '\033' && (*keys == '[' || *keys == 'O'))
            keys += 1 + press_sequence(s, keys + 1);
        else if (s->is_typing || key == '\033')
            type(s, key);
        else if (key == 'q')
            return false;
        else
            press(s, key);
    }
    return true;
}
