/*
 * The screen of krc watch and the page of krc report.  The input has a line with a name, a line of
 * keys, width, height, a flag for UTF-8, and then numbers for offsets and times.
 *
 * Rules: the screen fits the terminal, and has no foreign control code; the page has the same
 * markup as with a harmless name.
 */
#include <locale.h>
#include <stdlib.h>

#include "cmd/views/page.h"
#include "cmd/views/screen.h"
#include "tests/fuzz/fuzz.h"

enum { ROWS = 3 };

static struct past past;

static void add_past(const char *name, const int64_t *n)
{
    struct krc_survey_key key = {name, name, 0, 2};
    struct krc_transaction t = {.first_time_ms = n[4], .marker_time_ms = n[5]};
    past_add_ended(&past, name, &t);
    past_add_open(&past, view_partition(name, 0), name, &t);
    past_add_reset(&past, key, &(struct krc_past_reset){n[0], n[1], n[2], n[3]}, name);
    past_add_account(&past, key, &(struct krc_account){.lost = n[0] & INT64_MAX});
    if (n[4] >= 0 && n[5] >= n[4])
        past_add_sample(&past, &(struct krc_throughput){n[4], n[5], n[0] & INT64_MAX});
}

static struct snapshot *take(struct krc_cursor *in, const char *name, struct snapshot *before)
{
    struct snapshot *s = calloc(1, sizeof *s);
    struct view_row *rows = calloc(ROWS, sizeof *rows);
    past = (struct past){.has_store = true, .has_transactions = true};
    for (int i = 0; i < ROWS; i++) {
        int64_t n[6];
        for (size_t k = 0; k < COUNT(n); k++)
            n[k] = fuzz_other_number(in, 1000, 8);
        struct krc_lag lag = {name, i, .committed = n[0], .log = {n[1], n[2], n[3], -1},
                              .offsets = -1};
        rows[i] = view_row_of(i == 0 ? NULL : name, &lag);
        add_past(name, n);
    }
    s->clock_ms = before != NULL;
    s->rows[VIEW_PARTITIONS] = (struct view_rows){rows, ROWS};
    must(snapshot_finish(s, before));
    snapshot_free(before);
    return s;
}

static void check_screen(struct screen *screen)
{
    char *text;
    size_t len;
    int lines = 1, column = 0;
    FILE *out = open_memstream(&text, &len);
    must(screen_arrange(screen));
    screen_draw(screen, out);
    fclose(out);
    for (size_t at = 0, step; at < len; at += step) {
        step = krc_printable_character(text + at, len - at);
        must(step <= 1 || screen->has_utf8);
        column += step == 1;
        must(column <= screen->width);
        if (step > 0)
            continue;
        must(text[at] == '\n' || strncmp(text + at, "\033[K", 3) == 0);
        step = text[at] == '\n' ? 1 : 3;
        lines += step == 1;
        column = 0;
    }
    must(screen->height == 0 || lines == screen->height);
    free(screen->rows.list);
    free(text);
}

static size_t count_markup(struct krc_cursor in, const char *name)
{
    char *text;
    size_t len, count = 0;
    FILE *out = open_memstream(&text, &len);
    struct snapshot *s = take(&in, name, NULL);
    s->has_log = true;
    page_write(name, s, &past, out);
    fclose(out);
    for (const char *c = text; (c = strpbrk(c, "<>'\"\n\033")) != NULL; c++)
        count++;
    snapshot_free(s);
    free(text);
    return count;
}

static struct view_text take_line(struct krc_cursor *in)
{
    struct krc_bytes line = fuzz_until(in, '\n');
    struct view_text copy = {""};
    if (line.len > 0)
        memcpy(copy.text, line.data, line.len % sizeof copy.text);
    return copy;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct krc_cursor in = krc_cursor(data, size);
    struct view_text name = take_line(&in), keys = take_line(&in);
    struct screen screen = {.title = name.text, .problem = name.text};
    setlocale(LC_CTYPE, "C.UTF-8");
    screen.width = 1 + (int)fuzz_number(&in, 1);
    screen.height = (int)fuzz_number(&in, 1) % 16;
    screen.has_utf8 = fuzz_number(&in, 1) & 1;
    must(count_markup(in, name.text) == count_markup(in, "x"));
    struct snapshot *s = take(&in, name.text, take(&in, name.text, NULL));
    screen.snapshot = s;
    must(screen_arrange(&screen));
    screen_press(&screen, keys.text);
    check_screen(&screen);
    snapshot_free(s);
    return 0;
}
