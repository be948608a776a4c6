/*
 * Computes the lag bars, rates and sums that krc watch and krc report show, and sorts the rows.
 */
#include "cmd/views/snapshot.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

/* Rates cover once to twice RATE_MS, because groups may commit only every COMMIT_S. */
enum { RATE_MS = 30000, COMMIT_S = 10 };

static int64_t within(int64_t number, int64_t least, int64_t most)
{
    return number < least ? least : number > most ? most : number;
}

/* Offsets are requested one after another, so they need not be in order. */
static void divide_log(struct view_row *row, const struct krc_lag *lag)
{
    row->start = lag->log.log_start_offset;
    row->stable = within(lag->log.last_stable_offset, row->start, INT64_MAX);
    row->end = lag->log.log_end_offset >= 0 ? lag->log.log_end_offset : lag->log.high_watermark;
    row->end = within(row->end, row->stable, INT64_MAX);
    row->parts[PART_UNDECIDED] = row->end - row->stable;
    if (row->committed < 0 || lag->is_recreated || row->committed > row->end) {
        row->parts[PART_NO_GROUP] = row->stable - row->start;
        if (row->committed >= 0)
            row->state = lag->is_recreated ? STATE_RECREATED : STATE_PAST_END;
        return;
    }
    int64_t at = lag->offsets == 0 ? row->stable : within(row->committed, row->start, row->stable);
    row->parts[PART_COMMITTED] = at - row->start;
    row->parts[PART_LAG] = row->lag = row->stable - at;
    row->is_upper_bound = lag->is_upper_bound;
    row->state = row->lag > 0 ? STATE_BEHIND : STATE_CAUGHT_UP;
    if (row->committed < row->start)
        row->state = STATE_LOST;
}

struct view_row view_row_of(const char *group, const struct krc_lag *lag)
{
    struct view_row row = {.group = group, .topic = lag->topic, .partition = lag->partition};
    row.count = 1;
    row.start = row.stable = row.end = -1;
    row.lag = row.in = row.out = -1;
    row.committed = lag->committed;
    if (lag->log.log_start_offset >= 0 && lag->log.last_stable_offset >= 0)
        divide_log(&row, lag);
    else if (lag->error.code < 0)
        row.state = STATE_NO_LOG;
    return row;
}

double view_undecided(const struct view_row *row)
{
    return row->end < 0 ? -1 : row->parts[PART_UNDECIDED];
}

double view_size(const struct view_row *row)
{
    double size = 0;
    for (int i = 0; i < PARTS; i++)
        size += row->parts[i];
    return size;
}

/* ---- Order ----------------------------------------------------------------------------------- */

typedef int order_fn(const void *left, const void *right);

static int compare_texts(const char *a, const char *b)
{
    return a != NULL && b != NULL ? strcmp(a, b) : (a == NULL) - (b == NULL);
}

static int larger_first(double a, double b)
{
    return (a < b) - (a > b);
}

#define ORDER(name, first, then)                         \
    static int name(const void *left, const void *right) \
    {                                                    \
        const struct view_row *a = left, *b = right;     \
        int order = first;                               \
        return order != 0 ? order : then;                \
    }

ORDER(by_log, compare_texts(a->topic, b->topic), larger_first(b->partition, a->partition))
ORDER(by_name, compare_texts(a->group, b->group), by_log(a, b))
ORDER(by_lag, larger_first(a->lag, b->lag), by_name(a, b))
ORDER(by_open, larger_first(a->parts[PART_UNDECIDED], b->parts[PART_UNDECIDED]), by_name(a, b))
ORDER(by_in, larger_first(a->in, b->in), by_name(a, b))
ORDER(by_out, larger_first(a->out, b->out), by_name(a, b))
ORDER(by_time_left, larger_first(a->catch_up_s, b->catch_up_s), by_lag(a, b))
ORDER(by_state, larger_first(a->state, b->state), by_time_left(a, b))
ORDER(by_log_and_lag, by_log(a, b), by_lag(a, b))

void view_sort(struct view_rows rows, enum view_order order)
{
    static order_fn *const orders[] = {by_name, by_lag, by_open, by_in, by_out, by_state};
    qsort(rows.list, rows.count, sizeof *rows.list, orders[order]);
}

/* ---- Rates ----------------------------------------------------------------------------------- */

static double rate(int64_t from, int64_t to, int64_t ms)
{
    return from < 0 || ms <= 0 ? -1 : (double)(to - from) * 1000 / (double)ms;
}

static bool continues(int64_t before, int64_t now)
{
    return now >= before && (before < 0) == (now < 0);
}

/* A healthy group has lag, too: what has arrived since its last commit. */
static enum view_state outlook(const struct view_row *row, int64_t behind_ms)
{
    if (row->out > 0 && row->lag <= row->in * COMMIT_S)
        return STATE_KEEPS_UP;
    if (row->out > row->in)
        return STATE_CATCHING_UP;
    if (behind_ms < COMMIT_S * 1000)
        return STATE_BEHIND;
    return row->out > 0 ? STATE_NEVER : STATE_STALLED;
}

/* Starts again if an offset has gone back, or has just become known. */
static void measure_rates(struct view_row *row, const struct view_row *before, int64_t clock_ms)
{
    row->older = row->newer = (struct view_mark){clock_ms, row->end, row->committed};
    row->lag_since_ms = clock_ms;
    if (before == NULL || !continues(before->end, row->end) ||
        !continues(before->committed, row->committed))
        return;
    bool moves_on = clock_ms - before->newer.clock_ms >= RATE_MS;
    row->older = moves_on ? before->newer : before->older;
    row->newer = moves_on ? row->newer : before->newer;
    row->in = rate(row->older.end, row->end, clock_ms - row->older.clock_ms);
    row->out = rate(row->older.committed, row->committed, clock_ms - row->older.clock_ms);
    if (row->lag > 0)
        row->lag_since_ms = before->lag_since_ms;
    if (row->state == STATE_BEHIND)
        row->state = outlook(row, clock_ms - row->lag_since_ms);
    if (row->state == STATE_CATCHING_UP)
        row->catch_up_s = row->lag / (row->out - row->in);
}

/* ---- Sums ------------------------------------------------------------------------------------ */

static void add_known(double *sum, double number)
{
    if (number >= 0)
        *sum = (*sum < 0 ? 0 : *sum) + number;
}

static void keep_worse_state(struct view_row *sum, const struct view_row *row)
{
    if (by_state(row, sum) < 0) {
        sum->state = row->state;
        sum->catch_up_s = row->catch_up_s;
    }
}

static void add_row(struct view_row *sum, const struct view_row *row)
{
    sum->count++;
    for (int i = 0; i < PARTS; i++)
        sum->parts[i] += row->parts[i];
    add_known(&sum->lag, row->lag);
    sum->is_upper_bound |= row->is_upper_bound;
    add_known(&sum->in, row->in);
    add_known(&sum->out, row->out);
    sum->end = within(sum->end, row->end, INT64_MAX);
    keep_worse_state(sum, row);
}

static void sum_up(struct view_rows *sums, struct view_rows rows, enum view_kind kind)
{
    for (size_t i = 0; i < rows.count; i++) {
        struct view_row row = rows.list[i];
        if (kind == VIEW_GROUPS && row.group == NULL)
            continue;
        *(kind == VIEW_GROUPS ? &row.topic : &row.group) = NULL;
        row.partition = -1;
        if (sums->count > 0 && by_name(&sums->list[sums->count - 1], &row) == 0)
            add_row(&sums->list[sums->count - 1], &row);
        else
            sums->list[sums->count++] = row;
    }
}

static void find_slowest(struct view_rows *logs, struct view_rows rows)
{
    qsort(rows.list, rows.count, sizeof *rows.list, by_log_and_lag);
    for (size_t i = 0; i < rows.count; i++)
        if (i == 0 || by_log(&rows.list[i - 1], &rows.list[i]) != 0)
            logs->list[logs->count++] = rows.list[i];
        else
            keep_worse_state(&logs->list[logs->count - 1], &rows.list[i]);
}

static const struct view_row *find_row(struct view_rows rows, const struct view_row *row)
{
    return bsearch(row, rows.list, rows.count, sizeof *row, by_name);
}

static bool make_room(struct view_rows *rows, size_t count)
{
    rows->list = calloc(count + 1, sizeof *rows->list);
    return rows->list != NULL;
}

bool snapshot_finish(struct snapshot *s, const struct snapshot *before)
{
    struct view_rows rows = s->rows[VIEW_PARTITIONS];
    if (!make_room(&s->logs, rows.count) || !make_room(&s->rows[VIEW_GROUPS], rows.count) ||
        !make_room(&s->rows[VIEW_TOPICS], rows.count))
        return false;
    s->lag = s->undecided = -1;
    for (struct view_row *row = rows.list; row < rows.list + rows.count; row++) {
        measure_rates(row, before == NULL ? NULL : find_row(before->rows[VIEW_PARTITIONS], row),
                      s->clock_ms);
        add_known(&s->lag, row->lag);
        s->is_upper_bound |= row->is_upper_bound;
    }
    find_slowest(&s->logs, rows);
    view_sort(rows, BY_NAME);
    sum_up(&s->rows[VIEW_GROUPS], rows, VIEW_GROUPS);
    sum_up(&s->rows[VIEW_TOPICS], s->logs, VIEW_TOPICS);
    for (size_t i = 0; i < s->logs.count; i++)
        add_known(&s->undecided, view_undecided(&s->logs.list[i]));
    return true;
}

void snapshot_free(struct snapshot *s)
{
    if (s == NULL)
        return;
    for (int i = 0; i < VIEW_KINDS; i++)
        free(s->rows[i].list);
    free(s->logs.list);
    krc_committed_list_free(s->names);
    free(s);
}

/* ---- Texts ----------------------------------------------------------------------------------- */

const char *const view_part_names[] = {"committed", "lag", "stable, no commit",
                                       "in open transaction"};

struct view_text view_format(const char *format, ...)
{
    struct view_text result;
    va_list args;
    va_start(args, format);
    vsnprintf(result.text, sizeof result.text, format, args);
    va_end(args);
    return result;
}

struct view_text view_number(double number)
{
    const char *unit = "kMGTPEZY";
    if (number < 0)
        return view_format("-");
    if (number < 9999.5)
        return view_format("%.*f", number > 0 && number < 1 ? 2 : 0, number);
    for (; number >= 999500 && unit[1] != '\0'; unit++)
        number /= 1000;
    return view_format("%.*f%c", number < 99950, number / 1000, *unit);
}

struct view_text view_lag(double lag, bool is_upper_bound)
{
    return view_format("%s%s", is_upper_bound ? "<=" : "", view_number(lag).text);
}

struct view_text view_duration(double seconds)
{
    if (seconds >= 2 * 86400)
        return view_format("%s d", view_number(seconds / 86400).text);
    if (seconds >= 2 * 3600)
        return view_format("%.0f h", seconds / 3600);
    if (seconds >= 120)
        return view_format("%.0f min", seconds / 60);
    return seconds >= 1 ? view_format("%.0f s", seconds) : view_format("%.0f ms", seconds * 1000);
}

struct view_text view_count(size_t count, const char *noun)
{
    return view_format("%zu %s%s", count, noun, count == 1 ? "" : "s");
}

struct view_text view_partition(const char *topic, int32_t partition)
{
    return partition < 0 ? view_format("%s", topic) : view_format("%s-%d", topic, (int)partition);
}

struct view_text view_state(const struct view_row *row)
{
    static const char *const names[] = {"-",      "caught up", "keeps up", "",
                                        "behind", "never",     "stalled",  "blocked",
                                        "no log", "recreated", "past end", "lost"};
    bool may_be_caught_up =
        row->is_upper_bound && row->state >= STATE_BEHIND && row->state <= STATE_STALLED;
    return row->state == STATE_CATCHING_UP
               ? view_duration(row->catch_up_s)
               : view_format("%s%s", names[row->state], may_be_caught_up ? "?" : "");
}
