/*
 * krc compare: its flags, and the table of differences.
 */
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "util/json_writer.h"
#include "cmd/cmd.h"
#include "cmd/common/partitions.h"
#include "cmd/common/progress.h"
#include "cmd/common/report.h"
#include "cmd/common/run.h"
#include "cmd/common/table.h"
#include "cmd/common/times.h"
#include "cmd/common/verdict.h"
#include "cmd/offsets/migrate.h"

struct comparing {
    struct migrate sides; /* they are named as in a migration */
    bool allows_cleanup;
    struct cmd_progress progress;
    int64_t next_look_ms; /* at the output */
};

/* ---- Results --------------------------------------------------------------------------------- */

static const char *verdict_of(const struct krc_comparison *c)
{
    if (c->error.code < 0)
        return "failed";
    if (c->missing > 0 || c->changed > 0 || c->extra > c->earlier)
        return "different";
    if (c->doubt != NULL)
        return "uncertain";
    if (c->before_start > 0)
        return "begins later";
    if (c->not_copied > 0)
        return "behind";
    return c->earlier > 0 ? "begins earlier" : "equal";
}

static const char *verdict_after_cleanup(const struct krc_comparison *c)
{
    if (c->is_equal || c->error.code < 0)
        return verdict_of(c);
    if (c->is_sound)
        return "cleaned up";
    if (c->doubt != NULL)
        return "uncertain";
    if (c->is_behind && c->not_excused == NULL)
        return "behind";
    return c->different_keys > 0 || c->not_copied > 0 ? "different" : verdict_of(c);
}

#define FIELD(name, field) {name, offsetof(struct krc_comparison, field)}

static const struct {
    const char *name;
    size_t at;
} json_numbers[] = {
    FIELD("equal", equal),
    FIELD("missing", missing),
    FIELD("extra", extra),
    FIELD("changed", changed),
    FIELD("beforeStart", before_start),
    FIELD("notCopied", not_copied),
    FIELD("duplicates", duplicates),
    FIELD("aborted", aborted),
    FIELD("reordered", reordered),
    FIELD("earlier", earlier),
    FIELD("changedKeys", changed_keys),
    FIELD("changedValues", changed_values),
    FIELD("changedHeaders", changed_headers),
    FIELD("changedTimestamps", changed_timestamps),
    FIELD("firstDifference", first_difference),
    FIELD("firstMissing", first_missing),
    FIELD("firstExtra", first_extra),
    FIELD("firstExtraInTarget", first_extra_in_target),
    FIELD("firstChanged", first_changed),
    FIELD("firstNotCopied", first_not_copied),
    FIELD("undecided", undecided),
};

static void print_excuses(struct krc_json_line *line, const struct krc_comparison *c)
{
    krc_line_count(line, "expired", c->expired);
    krc_line_count(line, "overdue", c->overdue);
    krc_line_count(line, "compacted", c->compacted);
    krc_line_count(line, "differentKeys", c->different_keys);
    krc_line_truth(line, "behind", c->is_behind);
    krc_line_text(line, "notExcused", c->not_excused);
}

static void print_json(const struct krc_comparison *c, bool allows_cleanup)
{
    struct krc_json_line line = krc_line_begin(stdout);
    krc_line_text(&line, "topic", c->topic);
    krc_line_text(&line, "toTopic", c->to_topic);
    krc_line_count(&line, "partition", c->partition);
    krc_line_text(&line, "verdict", allows_cleanup ? verdict_after_cleanup(c) : verdict_of(c));
    for (size_t i = 0; i < sizeof json_numbers / sizeof *json_numbers; i++) {
        int64_t number;
        memcpy(&number, (const char *)c + json_numbers[i].at, sizeof number);
        krc_line_count(&line, json_numbers[i].name, number);
    }
    krc_line_truth(&line, "inSource", c->is_in_source);
    krc_line_truth(&line, "inTarget", c->is_in_target);
    krc_line_text(&line, "doubt", c->doubt);
    krc_line_text(&line, "error", c->error.code < 0 ? c->error.message : NULL);
    if (allows_cleanup)
        print_excuses(&line, c);
    krc_line_end(&line);
}

enum { DETAILS_SIZE = 2048 };

KRC_PRINTF(3, 4)
static void add_if(char text[DETAILS_SIZE], int64_t count, const char *format, ...)
{
    size_t len = strlen(text);
    va_list args;
    if (count == 0)
        return;
    va_start(args, format);
    vsnprintf(text + len, DETAILS_SIZE - len, format, args);
    va_end(args);
}

static void add_count(char text[DETAILS_SIZE], int64_t count, const char *what)
{
    add_if(text, count, ", %" PRId64 " %s", count, what);
}

static void add_differences(char text[DETAILS_SIZE], const struct krc_comparison *c)
{
    add_if(text, !c->is_in_source, "; the source has no such partition");
    add_if(text, !c->is_in_target, "; the target has no partition %s-%d", c->to_topic,
           (int)c->partition);
    add_if(text, c->before_start, "; the copy begins after the first %" PRId64, c->before_start);
    add_if(text, c->missing, "; missing from offset %" PRId64, c->first_missing);
    add_if(text, c->extra, "; extra from offset %" PRId64 " (%" PRId64 " in the target)",
           c->first_extra, c->first_extra_in_target);
    add_count(text, c->duplicates, "duplicated");
    add_count(text, c->aborted, "aborted");
    add_count(text, c->reordered, "reordered");
    add_count(text, c->earlier, "before the source's start");
    add_count(text, c->extra - c->duplicates - c->aborted - c->reordered - c->earlier,
              "of unknown origin");
    add_if(text, c->changed, "; changed from offset %" PRId64, c->first_changed);
    add_count(text, c->changed_keys, "in the key");
    add_count(text, c->changed_values, "in the value");
    add_count(text, c->changed_headers, "in headers (see --ignore-header)");
    add_count(text, c->changed_timestamps, "in the timestamp (see --ignore-timestamps)");
}

static void add_excuses(char text[DETAILS_SIZE], const struct krc_comparison *c)
{
    char excused[DETAILS_SIZE] = "";
    add_count(excused, c->expired, "expired in the source");
    add_count(excused, c->overdue, "overdue in the source");
    add_count(excused, c->compacted, "compacted");
    add_if(text, excused[0], "; excused:%s", excused + strlen(","));
    if (c->not_excused != NULL)
        add_if(text, true, "; not excused: %s", c->not_excused);
    add_if(text, c->different_keys > 1, "; %" PRId64 " keys differ", c->different_keys);
}

static void add_details(struct cmd_table *table, const struct krc_comparison *c)
{
    char text[DETAILS_SIZE] = "";
    add_excuses(text, c);
    if (!c->is_sound && (!c->is_behind || c->not_excused != NULL))
        add_differences(text, c);
    add_if(text, c->is_behind && c->not_copied == 0, "; the last records are not copied yet");
    add_if(text, !c->is_sound && c->not_copied > 0,
           "; %" PRId64 " not copied yet, from offset %" PRId64, c->not_copied,
           c->first_not_copied);
    add_if(text, c->undecided, "; %" PRId64 " undecided, and not compared", c->undecided);
    cmd_table_add(table, "%s", text[0] == '\0' ? "-" : text + strlen("; "));
}

static int print_table(const krc_comparison_list *list, bool allows_cleanup, krc_error *error)
{
    static const struct cmd_column columns[] = {{"TOPIC", true},
                                                {"PARTITION", false},
                                                {"EQUAL", false},
                                                {"MISSING", false},
                                                {"EXTRA", false},
                                                {"CHANGED", false},
                                                {"FIRST-DIFFERENCE", false},
                                                {"VERDICT", true},
                                                {"DETAILS", true}};
    const struct krc_comparison *c;
    struct cmd_table table;
    cmd_table_init(&table, columns, sizeof columns / sizeof *columns);
    for (size_t i = 0; (c = krc_comparison_at(list, i)) != NULL; i++) {
        const int64_t numbers[] = {c->partition, c->equal,   c->missing,
                                   c->extra,     c->changed, c->first_difference};
        cmd_table_add(&table, "%s", c->topic);
        for (size_t k = 0; k < sizeof numbers / sizeof *numbers; k++)
            cmd_table_add_number(&table, numbers[k]);
        cmd_table_add(&table, "%s", allows_cleanup ? verdict_after_cleanup(c) : verdict_of(c));
        add_details(&table, c);
    }
    int rc = cmd_table_print(&table, stdout, error);
    cmd_table_free(&table);
    return rc;
}

/* ---- The run --------------------------------------------------------------------------------- */

static void show_progress(void *arg, const struct krc_progress *progress)
{
    struct comparing *c = arg;
    if (progress->comparison != NULL && c->sides.json) {
        cmd_wipe_progress();
        print_json(progress->comparison, c->allows_cleanup);
    }
    cmd_progress_show(&c->progress, progress->read);
}

/* A log directory asks for each batch, which is too often for a system call. */
static bool is_unwanted(void *arg)
{
    enum { LOOK_MS = 50 };
    struct comparing *c = arg;
    int64_t now_ms = cmd_clock_ms();
    if (now_ms < c->next_look_ms)
        return cmd_output_was_closed();
    c->next_look_ms = now_ms + LOOK_MS;
    return cmd_output_is_closed();
}

/* Selects whole topics where the flags do, so that further partitions of a copy count. */
static int select_partitions(struct migrate *m, krc_error *error)
{
    const struct cmd_source *source = &m->from.source;
    bool selects = source->selection.count > 0 || source->selection.partitions != NULL;
    krc *handle = krc_admin_source(m->from.admin);
    struct krc_partition p;
    size_t count;
    int rc = krc_advise_read(cmd_load_partitions(source, handle, &count, error), error);
    for (size_t at = 0; rc == KRC_OK && selects && cmd_next_partition(source, handle, &at, &p);) {
        bool is_whole = cmd_selects(&source->selection, p.topic, 0) &&
                        cmd_selects(&source->selection, p.topic, INT32_MAX);
        rc = cmd_select_option(&m->options, p.topic, is_whole ? KRC_ALL_PARTITIONS : p.partition,
                               error);
    }
    cmd_report_absent(source, handle);
    return rc;
}

static int compare(struct comparing *c, krc_comparison_list **list, krc_error *error)
{
    struct migrate *m = &c->sides;
    int rc = cmd_set_options(&m->options,
                             CMD_OPTIONS({"ignore-timestamps", CMD_IF(m->ignores_timestamps), NULL},
                                         {"ignore-headers", CMD_IF(m->ignores_headers), NULL},
                                         {"allow-cleanup", CMD_IF(c->allows_cleanup), NULL},
                                         {"map-topic", NULL, "--map-topic"}),
                             error);
    if (rc < 0)
        return rc;
    krc_options_set_progress(m->options, show_progress, c);
    cmd_progress_begin(&c->progress, true);
    cmd_hold_findings();
    rc = krc_admin_compare(m->from.admin, m->to.admin, m->options, list, error);
    cmd_wipe_progress();
    return rc < 0 || m->json || cmd_is_quiet() ? rc : print_table(*list, c->allows_cleanup, error);
}

static void suggest_cleanup(const krc_comparison_list *list)
{
    const struct krc_comparison *c;
    for (size_t i = 0; (c = krc_comparison_at(list, i)) != NULL; i++)
        if (c->is_in_source && c->is_in_target && c->aborted == 0 &&
            c->before_start + c->missing + c->extra > c->duplicates) {
            cmd_remark("if these topics expire or are compacted, add --allow-cleanup");
            return;
        }
}

static int run(void *arg)
{
    struct comparing *c = arg;
    struct migrate *m = &c->sides;
    krc_comparison_list *list = NULL;
    krc_error error;
    krc_config_set_interrupt(m->from.source.config, is_unwanted, c);
    krc_config_set_interrupt(m->to.source.config, is_unwanted, c);
    int rc = migrate_open(&m->from, &error);
    if (rc == KRC_OK)
        rc = migrate_open(&m->to, &error);
    if (rc == KRC_OK)
        rc = krc_in_side(KRC_SOURCE, select_partitions(m, &error), &error);
    if (rc == KRC_OK && !cmd_has_failed())
        rc = compare(c, &list, &error);
    if (!c->allows_cleanup && !m->json)
        suggest_cleanup(list);
    krc_comparison_list_free(list);
    krc_admin_close(m->from.admin);
    krc_admin_close(m->to.admin);
    return rc < 0 ? cmd_fail(&error) : CMD_DONE;
}

/* ---- Flags ----------------------------------------------------------------------------------- */

static int check(void *arg)
{
    struct migrate *m = &((struct comparing *)arg)->sides;
    int status = cmd_choose_source(&m->from.source, true);
    if (status != CMD_DONE)
        return status;
    migrate_find_servers(m);
    if (m->from.servers == NULL && m->from.source.log_dir == NULL)
        return cmd_usage("compare: no source: name a cluster with -b, or a log directory with -d");
    if ((m->to.servers == NULL) == (m->to.source.log_dir == NULL))
        return cmd_usage("compare: name one target: a cluster with --to-bootstrap-server, or a log "
                         "directory with --to-log-dir");
    status = cmd_limit_timeout(m->from.source.config, m->from.source.timeout_ms);
    return status == CMD_DONE ? cmd_limit_timeout(m->to.source.config, m->from.source.timeout_ms)
                              : status;
}

static int start(const struct cmd_command *self, int argc, char **argv)
{
    struct comparing c = {0};
    int status = cmd_source_init(&c.sides.to.source);
    if (status == CMD_DONE)
        status = cmd_run(self, &c, &c.sides.from.source, argc, argv);
    krc_options_free(c.sides.options);
    cmd_source_free(&c.sides.to.source);
    return status;
}

#define AT(field) offsetof(struct comparing, field)

static const struct cmd_flag flags[] = {
    {'J', "json", NULL, "print one JSON object per partition", .set = cmd_set_true,
     .at = AT(sides.json)},
    {'q', "quiet", NULL, "print no table, notes or progress", .set = cmd_set_true,
     .at = AT(sides.from.source.messages.quiet)},
    {0, "timeout-ms", "N", "exit if no response arrives for N ms", .set = cmd_set_number,
     .at = AT(sides.from.source.timeout_ms), .most = INT32_MAX},
    {0, "allow-cleanup", NULL, "accept differences that retention or compaction explains",
     .set = cmd_set_true, .at = AT(allows_cleanup)},
    {0, "ignore-timestamps", NULL, "ignore timestamps when comparing records", .set = cmd_set_true,
     .at = AT(sides.ignores_timestamps)},
    {0},
};

static const struct cmd_section sections[] = {
    {"Source (without -t: all topics but __*)", cmd_log_flags, AT(sides.from.source)},
    {"Target", migrate_copy_flags, AT(sides.to.source)},
    {NULL, migrate_name_flags, AT(sides)},
    {"Other flags", flags, 0},
    {NULL, migrate_ignore_flags, AT(sides)},
    {NULL, cmd_message_format_flags, 0},
    {0},
};

static const struct cmd_note notes[] = {
    {"Verdicts", "  equal           the same records, in the same order\n"
                 "  cleaned up      equal apart from retention and compaction (--allow-cleanup)\n"
                 "  behind          the copy is missing only the last records\n"
                 "  begins later    the copy is missing only the first records\n"
                 "  begins earlier  the copy has records from before the source's start\n"
                 "  different       records are missing, extra or changed\n"
                 "  uncertain       a side has lost offsets, or an archive is missing a file\n"
                 "  failed          a side cannot be read\n"},
    {"Exit status", "0 all are equal or cleaned up, 1 failed, 2 wrong usage, 3 some differ.\n"},
    {0},
};

const struct cmd_command cmd_compare = {
    .name = "compare",
    .summary = "compare topics with their copies, record by record",
    .task = "Move topics and consumer groups",
    .usage = "SOURCE TARGET [-t TOPIC] [flags]",
    .text = "Compare the committed records of each partition with its copy, by order, key, value, "
            "headers and timestamp. Offsets, batching and compression may differ. Each side "
            "is a cluster or a log directory.\n",
    .common = "-b|-d|-t|--to-bootstrap-server|--to-log-dir|--topic-prefix|--allow-cleanup|-J",
    .examples = "  krc compare -b old:9092 --to-bootstrap-server new:9092 --topic-prefix old.\n"
                "  krc compare -b localhost:9092 -t orders --to-log-dir archive",
    .sections = sections,
    .notes = notes,
    .main = start,
    .check = check,
    .run = run,
};
