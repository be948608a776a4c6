/*
 * The page of krc report.  Charts are stretched SVG with labels in HTML, so that they fit any width
 * without a script.
 */
#include "cmd/views/page.h"

#include <string.h>

#include "cmd/common/times.h"
#include "cmd/views/html.h"

enum { PAGE_ROWS = 200, CHART_COLUMNS = 120, DAY_MS = 86400000 };

static const char *const part_classes[] = {"committed", "lag", "stable", "open"};
static const char *const fate_names[] = {"delivered", "aborted", "control",
                                         "compacted", "lost",    "skipped"};

/* ---- Pieces ---------------------------------------------------------------------------------- */

static struct view_text time_of(int64_t ms)
{
    char text[40] = "";
    cmd_format_datetime(ms < 0 ? 0 : ms, text);
    if (ms < 0 || text[10] != 'T')
        return view_format("an unknown time");
    return view_format("%.10s %.8s", text, text + 11);
}

static void begin_section(FILE *out, const char *id, const char *title, const char *text)
{
    html(out, "<section id='%s'><h2>%s</h2><p>%s</p>\n", id, title, text);
}

static void write_keys(FILE *out, const char *const *classes, const char *const *names, int count)
{
    html(out, "<p class='keys'>");
    for (int i = 0; i < count; i++)
        html(out, "<span class='key %s'>%s</span> ", classes[i], names[i]);
    html(out, "</p>\n");
}

static void write_left_out(FILE *out, size_t shown, size_t total, const char *which)
{
    if (shown < total)
        html(out,
             "<p class='more'>%jd of %jd are shown: %s. Totals count all. Select others with -g "
             "and -t.</p>\n",
             (intmax_t)shown, (intmax_t)total, which);
}

/* `numbers`: the titles of the other columns, each before a comma. */
static void begin_table(FILE *out, const char *name, const char *wide, const char *numbers)
{
    html(out, "<table><thead><tr><th>%s</th><td class='wide'>%s</td>", name, wide);
    for (const char *end; (end = strchr(numbers, ',')) != NULL; numbers = end + 1)
        html(out, "<td>%s</td>", view_format("%.*s", (int)(end - numbers), numbers).text);
    html(out, "</tr></thead><tbody>\n");
}

static void begin_row(FILE *out, const char *name, const char *group)
{
    html(out, "<tr><th><b>%s</b> <span>%s</span></th>", name, group == NULL ? "" : group);
}

/* A narrow page has no columns: it shows the title before the number. */
static void write_count(FILE *out, const char *title, double count)
{
    html(out, "<td title='%s' class='%s'>%.0f</td>", title, count > 0 ? "" : "zero", count);
}

static void write_offset(FILE *out, const char *title, intmax_t offset)
{
    html(out, "<td title='%s' class='%s'>%jd</td>", title, offset >= 0 ? "" : "zero", offset);
}

static void write_bar(FILE *out, const char *const *classes, const double *parts, int count)
{
    double size = 0;
    for (int i = 0; i < count; i++)
        size += parts[i];
    html(out, "<td class='wide'><div class='bar'>");
    for (int i = 0; i < count; i++)
        if (parts[i] > 0)
            html(out, "<i class='%s' style='width:%g%%' title='%s: %.0f'></i>", classes[i],
                 100 * parts[i] / size, classes[i], parts[i]);
    html(out, "</div></td>");
}

static void write_times(FILE *out, int64_t first_ms, int64_t span_ms)
{
    html(out, "<div></div><div class='axis times'>");
    for (int i = 0; i <= 4; i++) {
        char text[40] = "";
        cmd_format_datetime(first_ms + span_ms * i / 4, text);
        struct view_text label = span_ms > 8 * DAY_MS ? view_format("%.10s", text)
                                 : span_ms > DAY_MS / 2
                                     ? view_format("%.5s %.5s", text + 5, text + 11)
                                     : view_format("%.*s", span_ms < 8000 ? 12 : 8, text + 11);
        html(out, "<span>%s</span>", label.text);
    }
    html(out, "</div>");
}

/* ---- Groups, topics and partitions ----------------------------------------------------------- */

static void write_row(FILE *out, const struct view_row *row)
{
    if (row->topic == NULL)
        begin_row(out, row->group, NULL);
    else
        begin_row(out, view_partition(row->topic, row->partition).text, row->group);
    write_bar(out, part_classes, row->parts, PARTS);
    if (row->partition < 0) {
        write_count(out, "partitions", row->count);
        write_count(out, "offsets", row->end < 0 ? -1 : view_size(row));
    } else {
        write_offset(out, "start", row->start);
        write_offset(out, "committed", row->committed);
        write_offset(out, "last stable", row->stable);
        write_offset(out, "end", row->end);
    }
    if (row->is_upper_bound)
        html(out, "<td title='lag, at most'>&le;%.0f</td>", row->lag);
    else
        write_count(out, "lag", row->lag);
    write_count(out, "open", view_undecided(row));
    html(out, "<td>");
    if (row->state != STATE_NONE)
        html(out, "<mark class='%s'>%s</mark>",
             row->state >= STATE_BLOCKED ? "lost" : part_classes[row->lag > 0],
             view_state(row).text);
    html(out, "</td></tr>\n");
}

static void write_rows(FILE *out, struct snapshot *s, enum view_kind kind)
{
    static const struct {
        const char *id, *title, *column, *text;
    } texts[] = {
        {"partitions", "Partitions", "partition, group", "Lag ends at the last stable offset."},
        {"groups", "Groups", "group", "The sum of each group's partitions."},
        {"topics", "Topics", "topic", "Each partition counts once, with its slowest group."},
    };
    struct view_rows rows = s->rows[kind];
    if (rows.count == 0 || !s->has_log)
        return;
    view_sort(rows, BY_CATCH_UP);
    begin_section(out, texts[kind].id, texts[kind].title, texts[kind].text);
    write_keys(out, part_classes, view_part_names, PARTS);
    write_left_out(out, PAGE_ROWS, rows.count, "those with a problem, then those with most lag");
    begin_table(out, texts[kind].column, "log start to log end",
                kind == VIEW_PARTITIONS ? "start,committed,last stable,end,lag,open,,"
                                        : "partitions,offsets,lag,open,,");
    for (size_t i = 0; i < rows.count && i < PAGE_ROWS; i++)
        write_row(out, &rows.list[i]);
    html(out, "</tbody></table></section>\n");
}

/* ---- Transactions ---------------------------------------------------------------------------- */

struct time_line {
    int64_t first_bin, bins, first_ms, span_ms;
    int64_t highest; /* count in a bin */
};

static struct time_line time_line_of(const struct past *past)
{
    struct time_line line = {.first_bin = past->first_ms >> past->shift};
    line.bins = (past->last_ms >> past->shift) - line.first_bin + 1;
    line.first_ms = line.first_bin << past->shift;
    line.span_ms = line.bins << past->shift;
    for (size_t lane = 0; lane < past->lane_count; lane++)
        for (int i = 0; i < 2 * PAST_BINS; i++)
            if (past->lanes[lane].bins[i / 2][i % 2] > line.highest)
                line.highest = past->lanes[lane].bins[i / 2][i % 2];
    return line;
}

static void write_lane(FILE *out, const struct past_lane *lane, const struct time_line *line)
{
    html(out,
         "<div class='lane'><div><b>%s</b><small>%jd committed, %jd aborted</small></div>"
         "<svg viewBox='0 -20 %g 40' preserveAspectRatio='none' role='img'"
         " aria-label='transactions over time'><line x2='100%%'/>",
         lane->name.text, (intmax_t)lane->total[0], (intmax_t)lane->total[1], (double)line->bins);
    for (int aborted = 0; aborted < 2; aborted++) {
        html(out, "<path class='%s' d='", aborted ? "aborted" : "committed");
        for (int x = 0; x < line->bins; x++) {
            double count = lane->bins[(line->first_bin + x) % PAST_BINS][aborted];
            if (count > 0)
                html(out, "M%g 0v%gh.8V0z", (double)x,
                     (aborted ? 1 : -1) * (1 + 19 * count / line->highest));
        }
        html(out, "'/>");
    }
    html(out, "</svg></div>\n");
}

static void write_open(FILE *out, const struct past_entry *entry, const struct time_line *line)
{
    const struct krc_transaction *t = &entry->transaction;
    const char *state = krc_transaction_state_name(t->state);
    double before = t->first_time_ms < 0 ? 0 : t->first_time_ms - line->first_ms;
    html(out,
         "<div class='lane'><div><b>%s</b><small>%s</small></div><div><div class='bar'>"
         "<i class='%s' style='width:%g%%'></i></div><small style='text-align:right'>"
         "%s since %s, from offset %jd%s</small></div></div>\n",
         entry->partition.text, entry->owner.text, state, 100 - 100 * before / line->span_ms, state,
         time_of(t->first_time_ms).text, (intmax_t)t->first_offset,
         t->blocks_last_stable_offset ? "; blocks the last stable offset" : "");
}

static void write_transactions(FILE *out, const struct past *past)
{
    static const char *const states[] = {"committed", "aborted", "open"};
    struct time_line line = time_line_of(past);
    struct view_text text = view_format(
        "From %s. A column counts the markers of %s: commits up, aborts down. The highest has %s.",
        time_of(line.first_ms).text, view_duration(line.span_ms / 1000.0 / line.bins).text,
        view_number(line.highest).text);
    if (past->lane_count == 0)
        text =
            view_format("%s%s",
                        past->lacks_open        ? "Some open ones could not be listed. "
                        : past->open.count == 0 ? "None is open. "
                                                : "",
                        past->has_folders
                            ? "The logs have no ended ones."
                            : "A cluster does not report ended ones; its log directories (-d) do.");
    begin_section(out, "transactions", "Transactions", text.text);
    if (past->lane_count + past->open.count > 0) {
        write_keys(out, states, states, past->lane_count > 0 ? 3 : 0);
        for (size_t i = 0; i < past->lane_count; i++)
            write_lane(out, &past->lanes[i], &line);
        for (size_t i = 0; i < past->open.count; i++)
            write_open(out, &past->open.entries[i], &line);
        html(out, "<div class='lane'>");
        write_times(out, line.first_ms, line.span_ms);
        html(out, "</div>");
    }
    write_left_out(out, past->open.count, past->open.total, "the oldest open transactions");
    html(out, "</section>\n");
}

/* ---- Throughput ------------------------------------------------------------------------------ */

/* Spreads the records of a sample evenly over its time. */
static double rate_between(const struct past *past, double from_ms, double to_ms)
{
    double records = 0;
    for (const struct krc_throughput *s = past->samples; s < past->samples + past->sample_count;
         s++) {
        double from = s->from_ms, to = s->to_ms;
        double shared = (to < to_ms ? to : to_ms) - (from > from_ms ? from : from_ms);
        records += shared > 0 ? s->records * shared / (to - from) : 0;
    }
    return 1000 * records / (to_ms - from_ms);
}

/* A little more, in round steps. */
static double round_up(double number)
{
    double step = 0.02;
    while (15 * step < number)
        step *= 10;
    return step * (1 + (int)(number / step * 0.999));
}

static void write_chart(FILE *out, const struct past *past, int64_t first_ms, int64_t span_ms)
{
    int columns = span_ms < CHART_COLUMNS ? (int)span_ms : CHART_COLUMNS;
    double rates[CHART_COLUMNS], top = 0, width_ms = (double)span_ms / columns;
    for (int x = 0; x < columns; x++) {
        rates[x] = rate_between(past, first_ms + x * width_ms, first_ms + (x + 1) * width_ms);
        top = rates[x] > top ? rates[x] : top;
    }
    top = round_up(top);
    html(out,
         "<div class='chart'><div class='axis scale'><span>%s</span><span>%s</span><span>0</span>"
         "</div><svg viewBox='0 0 %g 100' preserveAspectRatio='none' role='img'"
         " aria-label='records per second over time'><line x2='100%%'/>"
         "<line x2='100%%' y1='50' y2='50'/><polyline points='0,100",
         view_number(top).text, view_number(top / 2).text, (double)columns);
    for (int x = 0; x < columns; x++) {
        double y = 100 - 100 * rates[x] / top;
        html(out, " %g,%g %g,%g", (double)x, y, x + 1.0, y);
    }
    html(out, " %g,100'/></svg>", (double)columns);
    write_times(out, first_ms, span_ms);
    html(out, "</div>");
}

static void write_throughput(FILE *out, const struct past *past)
{
    int64_t first_ms = INT64_MAX, last_ms = 0;
    double records = 0;
    for (const struct krc_throughput *s = past->samples; s < past->samples + past->sample_count;
         s++) {
        first_ms = s->from_ms < first_ms ? s->from_ms : first_ms;
        last_ms = s->to_ms > last_ms ? s->to_ms : last_ms;
        records += s->records;
    }
    struct view_text text =
        view_format("Records written per second, of all partitions: %s records in %s, from %s.",
                    view_number(records).text, view_duration((last_ms - first_ms) / 1000.0).text,
                    time_of(first_ms).text);
    begin_section(out, "throughput", "Throughput of the replay", text.text);
    write_chart(out, past, first_ms, last_ms - first_ms);
    html(out, "</section>\n");
}

/* ---- Accounts, resets and losses ------------------------------------------------------------- */

static void write_account(FILE *out, const struct past_entry *account)
{
    begin_row(out, account->partition.text, account->owner.text);
    write_bar(out, fate_names, account->fates, FATES);
    write_offset(out, "from", account->from);
    write_offset(out, "to", account->to);
    for (int i = 0; i < FATES; i++)
        write_count(out, fate_names[i], account->fates[i]);
    html(out, "</tr>\n");
}

static void write_accounts(FILE *out, const struct past *past)
{
    struct past_entry total = {.partition = {"Total"}, .from = -1, .to = -1};
    memcpy(total.fates, past->fates, sizeof total.fates);
    begin_section(out, "accounts", "Accounts",
                  "Each offset that was read is counted exactly once.");
    write_keys(out, fate_names, fate_names, FATES);
    write_left_out(out, past->accounts.count, past->accounts.total, "those with losses first");
    begin_table(out, "partition, group", "",
                "from,to,delivered,aborted,control,compacted,lost,skipped,");
    for (size_t i = 0; i < past->accounts.count; i++)
        write_account(out, &past->accounts.entries[i]);
    write_account(out, &total);
    html(out, "</tbody></table></section>\n");
}

static void write_reset(FILE *out, const char *when, const char *why, struct krc_past_reset reset)
{
    html(out, "<td class='wide'>%s</td><td>%s</td>", why, when);
    write_offset(out, "from", reset.from);
    write_offset(out, "to", reset.to);
    write_count(out, "lost", reset.lost);
    html(out, "</tr>\n");
}

/* Offsets that were deleted before the group has read them. */
static int64_t lost_by(const struct view_row *row)
{
    return row->state == STATE_LOST ? row->start - row->committed : 0;
}

static void write_due_reset(FILE *out, const struct view_row *row)
{
    begin_row(out, view_partition(row->topic, row->partition).text, row->group);
    write_reset(out, "at the next read",
                row->state == STATE_LOST       ? "the committed offset is below the log start"
                : row->state == STATE_PAST_END ? "the committed offset is after the log end"
                                               : "the topic was recreated",
                (struct krc_past_reset){.from = row->committed,
                                        .to = -1,
                                        .lost = row->state == STATE_LOST ? lost_by(row) : -1});
}

static void write_resets(FILE *out, struct view_rows rows, const struct past *past)
{
    const struct past_list *resets = &past->resets;
    size_t due = 0;
    view_sort(rows, BY_CATCH_UP);
    while (due < rows.count && rows.list[due].state >= STATE_RECREATED)
        due++;
    begin_section(out, "resets", "Resets and losses",
                  due + resets->count > 0 ? "Positions that have jumped, or are outside their log."
                                          : "No reset was found.");
    if (past->fates[FATE_LOST] + past->fates[FATE_SKIPPED] > 0)
        html(out, "<p>The accounts have %.0f lost and %.0f skipped offsets.</p>",
             past->fates[FATE_LOST], past->fates[FATE_SKIPPED]);
    write_left_out(out, PAST_ENTRIES, due, "positions outside their log, with most lag");
    write_left_out(out, resets->count, resets->total, "the newest resets");
    if (due + resets->count > 0) {
        begin_table(out, "partition, group", "reason", "time,from,to,lost,");
        for (size_t i = 0; i < due && i < PAST_ENTRIES; i++)
            write_due_reset(out, &rows.list[i]);
        for (const struct past_entry *e = resets->entries; e < resets->entries + resets->count;
             e++) {
            begin_row(out, e->partition.text, e->owner.text);
            write_reset(out, time_of(e->reset.time_ms).text, e->reason.text, e->reset);
        }
        html(out, "</tbody></table>");
    }
    html(out, "</section>\n");
}

/* ---- The page -------------------------------------------------------------------------------- */

static void write_tile(FILE *out, const char *colour, const char *title, double number,
                       const char *text)
{
    if (number >= 0)
        html(out,
             "<div><dt class='key %s'>%s</dt><dd title='%.0f'>%s<small>%s</small></dd></div>\n",
             number > 0 ? colour : "stable", title, number, view_number(number).text, text);
}

static void write_tiles(FILE *out, const struct snapshot *s, const struct past *past)
{
    double lost = past->fates[FATE_LOST] + past->fates[FATE_SKIPPED];
    for (size_t i = 0; i < s->rows[VIEW_PARTITIONS].count; i++)
        lost += lost_by(&s->rows[VIEW_PARTITIONS].list[i]);
    html(out, "<dl>");
    write_tile(out, "stable", "Partitions", s->logs.count,
               view_format("of %s", view_count(s->rows[VIEW_TOPICS].count, "topic").text).text);
    if (past->has_store)
        write_tile(out, "delivered", "Delivered", past->fates[FATE_DELIVERED], "records");
    write_tile(out, "lag", "Lag", s->lag,
               view_format("offsets%s, in %s", s->is_upper_bound ? " at most" : "",
                           view_count(s->rows[VIEW_GROUPS].count, "group").text)
                   .text);
    write_tile(out, "open", "Open", s->undecided, "offsets wait for a transaction");
    if (s->rows[VIEW_GROUPS].count > 0)
        write_tile(out, "lost", "Lost or skipped", lost, "offsets were never read");
    html(out, "</dl>\n");
}

static void write_notes(FILE *out, const struct snapshot *s)
{
    begin_section(out, "notes", s->is_incomplete ? "This report is incomplete" : "Notes", "");
    html(out, "<ul>");
    for (size_t i = 0; i < s->note_count && i < SNAPSHOT_NOTES; i++)
        html(out, "<li>%s</li>\n", s->notes[i]);
    if (s->note_count > SNAPSHOT_NOTES)
        html(out, "<li>and %jd more</li>", (intmax_t)s->note_count - SNAPSHOT_NOTES);
    html(out, "</ul></section>\n");
}

void page_write(const char *title, struct snapshot *s, const struct past *past, FILE *out)
{
    html_begin(out, title);
    html(out, "<header><p><b>krc report</b> · %s UTC</p><h1>%s</h1></header><main>\n",
         time_of(s->time_ms).text, title);
    if (s->note_count > 0)
        write_notes(out, s);
    write_tiles(out, s, past);
    if (past->sample_count > 0)
        write_throughput(out, past);
    if (s->rows[VIEW_GROUPS].count > 1)
        write_rows(out, s, VIEW_GROUPS);
    write_rows(out, s, VIEW_TOPICS);
    if (past->has_transactions)
        write_transactions(out, past);
    write_resets(out, s->rows[VIEW_PARTITIONS], past);
    if (past->has_store)
        write_accounts(out, past);
    write_rows(out, s, VIEW_PARTITIONS);
    html(out,
         "</main><footer><p class='more'>krc %s. Times are UTC. %s %s</p></footer></body></html>\n",
         KRC_VERSION,
         past->has_store ? ""
                         : "Accounts, past resets and throughput need an offset store (--store).",
         s->has_log ? "" : "Lag and transactions need the logs (-b or -d).");
}
