/*
 * krc offsets translate: writes a file of offsets again for a copy of its topics.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "util/json_writer.h"
#include "cmd/common/progress.h"
#include "cmd/common/report.h"
#include "cmd/common/run.h"
#include "cmd/common/table.h"
#include "cmd/common/verdict.h"
#include "cmd/offsets/migrate.h"

#define COMMAND "offsets translate"

struct translate {
    struct migrate sides;
    const char *from_file, *to_file;
    bool allows_beyond_end;
    krc_translation *translation;
    struct cmd_progress progress;
};

/* ---- Verdicts -------------------------------------------------------------------------------- */

static void print_json(const struct krc_translated *row)
{
    const struct krc_migration *m = row->migration;
    struct krc_json_line line = krc_line_begin(stderr);
    krc_line_text(&line, "place", row->place);
    krc_line_text(&line, "topic", m->topic);
    krc_line_text(&line, "toTopic", m->to_topic);
    krc_line_count(&line, "partition", m->partition);
    krc_line_count(&line, "fromOffset", m->committed);
    krc_line_count(&line, "toOffset", m->offset);
    krc_line_text(&line, "verdict", krc_verdict_name(m->verdict));
    krc_line_count(&line, "again", m->reprocessed);
    krc_line_count(&line, "missing", m->missing);
    krc_line_count(&line, "notCopied", m->not_copied);
    krc_line_count(&line, "extra", m->extra);
    if (m->is_incomplete || m->missing >= 0)
        krc_line_truth(&line, "incomplete", m->is_incomplete);
    else
        krc_line_text(&line, "incomplete", NULL);
    krc_line_text(&line, "evidence", m->evidence);
    if (m->passed != 0)
        krc_line_count(&line, "passed", m->passed);
    if (m->aborted > 0)
        krc_line_count(&line, "aborted", m->aborted);
    if (m->clean_offset >= 0)
        krc_line_count(&line, "cleanOffset", m->clean_offset);
    krc_line_end(&line);
}

static int print_table(const krc_translation *translation, krc_error *error)
{
    static const struct cmd_column columns[] = {
        {"PLACE", true},      {"TOPIC", true},   {"PARTITION", false},   {"FROM-OFFSET", false},
        {"TO-OFFSET", false}, {"VERDICT", true}, {"REPROCESSED", false}, {"EVIDENCE", true}};
    const struct krc_translated *row;
    struct cmd_table table;
    cmd_table_init(&table, columns, sizeof columns / sizeof *columns);
    for (size_t i = 0; (row = krc_translation_at(translation, i)) != NULL; i++) {
        const struct krc_migration *m = row->migration;
        cmd_table_add(&table, "%s", row->place);
        cmd_table_add(&table, "%s", m->topic);
        cmd_table_add_number(&table, m->partition);
        cmd_table_add_number(&table, m->committed);
        cmd_table_add_number(&table, m->offset);
        cmd_table_add(&table, "%s", krc_verdict_name(m->verdict));
        cmd_table_add_number(&table, m->reprocessed);
        cmd_table_add(&table, "%s", m->evidence);
    }
    int rc = cmd_table_print(&table, stderr, error);
    cmd_table_free(&table);
    return rc;
}

/* With -q, only those that are inexact or in doubt, repeat records, or explain a status of 3. */
static int print_verdicts(const struct translate *t, krc_error *error)
{
    const struct krc_translated *row;
    if (!t->sides.json && !cmd_is_quiet() && !cmd_log_is_json())
        return print_table(t->translation, error);
    for (size_t i = 0; (row = krc_translation_at(t->translation, i)) != NULL; i++) {
        const struct krc_migration *m = row->migration;
        bool is_bad = m->verdict == KRC_VERDICT_NOT_FOUND ||
                      m->verdict == KRC_VERDICT_BY_TIMESTAMP || m->is_incomplete ||
                      m->passed != 0 || m->reprocessed > 0;
        if (t->sides.json)
            print_json(row);
        else
            cmd_log(&(struct cmd_log_line){is_bad ? "warn" : "info", .topic = m->topic,
                                           .partition = m->partition},
                    "%s: %s-%" PRId32 ", offset %" PRId64 ": %s: %s", row->place, m->topic,
                    m->partition, m->committed, krc_verdict_name(m->verdict), m->evidence);
    }
    return KRC_OK;
}

/* ---- Running --------------------------------------------------------------------------------- */

/* The library refuses a topic of which only some partitions are selected. */
static int select_topics(struct translate *t, krc_error *error)
{
    const struct krc_topic_set *selection = &t->sides.from.source.selection;
    const struct krc_existing known = {"the input has no",
                                       .list = krc_translation_partitions(t->translation)};
    const struct krc_committed *row, *before = NULL;
    size_t *unknown, count, selected = 0;
    int rc = krc_find_unmatched(&known, selection, &unknown, &count, error);
    if (count > 0)
        rc = krc_fail_unmatched(&known, selection, unknown[0], error);
    free(unknown);
    for (size_t i = 0; rc == KRC_OK && (row = krc_committed_at(known.list, i)) != NULL; i++) {
        bool is_selected = cmd_selects(selection, row->topic, row->partition);
        bool is_partial = before != NULL && strcmp(before->topic, row->topic) == 0 &&
                          cmd_selects(selection, before->topic, before->partition) != is_selected;
        if (is_selected || is_partial)
            rc = cmd_select_option(&t->sides.options, row->topic,
                                   is_partial ? row->partition : KRC_ALL_PARTITIONS, error);
        selected += is_selected;
        before = row;
    }
    return rc == KRC_OK && selected == 0
               ? cmd_error(error, KRC_E_NOT_FOUND, "the input has none of the selected partitions")
               : rc;
}

static void show_progress(void *arg, const struct krc_progress *progress)
{
    cmd_progress_count(arg, progress->done, progress->total, "offsets");
}

static int translate(struct translate *t, krc_error *error)
{
    struct migrate *m = &t->sides;
    KRC_TRY(migrate_set_search_options(m, error));
    KRC_TRY(select_topics(t, error));
    KRC_TRY(migrate_open(&m->from, error));
    KRC_TRY(migrate_open(&m->to, error));
    KRC_TRY(cmd_set_options(
        &m->options,
        CMD_OPTIONS({"no-json", "true", NULL},
                    {"allow-beyond-end", CMD_IF(t->allows_beyond_end), "--allow-beyond-end"}),
        error));
    krc_options_set_progress(m->options, show_progress, &t->progress);
    cmd_progress_begin(&t->progress, true);
    int rc = krc_admin_translate(m->from.admin, m->to.admin, t->translation, t->to_file, m->options,
                                 error);
    cmd_wipe_progress();
    return rc < 0 ? rc : print_verdicts(t, error);
}

static int carry_out(struct translate *t)
{
    krc_error error;
    if (krc_translation_read(&t->translation, t->from_file, &error) < 0)
        return cmd_fail(&error);
    if (t->to_file == NULL && krc_translation_is_directory(t->translation))
        return cmd_usage(COMMAND ": %s is a checkpoint: name a new directory with --to-file",
                         t->from_file);
    if (translate(t, &error) < 0)
        return cmd_fail(&error);
    krc_findings_add_translation(cmd_findings_of_table(), t->translation);
    const char *text = krc_translation_text(t->translation);
    if (text != NULL && t->to_file == NULL)
        fputs(text, stdout);
    return CMD_DONE;
}

static int run(void *arg)
{
    struct translate *t = arg;
    int status = carry_out(t);
    krc_translation_free(t->translation);
    krc_admin_close(t->sides.from.admin);
    krc_admin_close(t->sides.to.admin);
    return status;
}

/* ---- Flags ----------------------------------------------------------------------------------- */

static int check(void *arg)
{
    struct translate *t = arg;
    struct migrate *m = &t->sides;
    migrate_find_servers(m);
    if (t->to_file != NULL && strcmp(t->to_file, "-") == 0)
        t->to_file = NULL;
    if (t->from_file == NULL)
        return cmd_usage(COMMAND ": no input: name a file or a checkpoint with --from-file");
    if (m->from.servers == NULL && m->from.source.log_dir == NULL)
        return cmd_usage(
            COMMAND
            ": no source: name a cluster with -b, or a log directory or an archive with -d");
    if (m->to.servers == NULL && m->to.source.log_dir == NULL)
        return cmd_usage(COMMAND ": no target: name a cluster with --to-bootstrap-server, or a log "
                                 "directory with --to-log-dir");
    return migrate_check_places(m, COMMAND);
}

static int start(const struct cmd_command *self, int argc, char **argv)
{
    struct translate t = {.sides = {.window_ms = -1, .unread_max = -1}};
    struct migrate *m = &t.sides;
    int status = cmd_source_init(&m->to.source);
    if (status == CMD_DONE)
        status = cmd_run(self, &t, &m->from.source, argc, argv);
    krc_options_free(m->options);
    cmd_source_free(&m->to.source);
    return status;
}

#define AT(field) offsetof(struct translate, field)

static const struct cmd_flag file_flags[] = {
    {0, "from-file", "PATH", "read this file or checkpoint directory; - is standard input",
     .set = cmd_set_text, .at = AT(from_file), .repeat = CMD_REPEAT_REFUSED},
    {0, "to-file", "PATH",
     "create this file or directory, which must not exist (default: print the file)",
     .set = cmd_set_text, .at = AT(to_file), .repeat = CMD_REPEAT_REFUSED},
    {0},
};

static const struct cmd_flag flags[] = {
    {0, "allow-beyond-end", NULL, "treat an offset beyond the source's end as the end offset",
     .set = cmd_set_true, .at = AT(allows_beyond_end)},
    {'J', "json", NULL, "print the verdicts as JSON lines", .set = cmd_set_true,
     .at = AT(sides.json)},
    {'q', "quiet", NULL, "print no table, notes or progress", .set = cmd_set_true,
     .at = AT(sides.from.source.messages.quiet)},
    {0},
};

static const struct cmd_section sections[] = {
    {"Files", file_flags, 0},
    {"Source (with -t, other topics stay as they are)", cmd_log_flags, AT(sides.from.source)},
    {"Target", migrate_copy_flags, AT(sides.to.source)},
    {NULL, migrate_name_flags, AT(sides)},
    {"Other flags", flags, 0},
    {NULL, migrate_search_flags, AT(sides)},
    {NULL, migrate_ignore_flags, AT(sides)},
    {NULL, cmd_message_format_flags, 0},
    {0},
};

static const struct cmd_note notes[] = {
    {"Forms", "  Spark          startingOffsets, or a Structured Streaming checkpoint\n"
              "  Kafka Connect  a sink's GET /connectors/NAME/offsets\n"
              "  CSV and JSON   all that krc offsets import reads\n"},
    {"Exit status",
     "0 all offsets were found, 1 failed, 2 wrong usage, 3 some were not found, and "
     "nothing was written; or the output was written, but a copy is behind or may be missing "
     "unread records, or the consumer may reprocess records, or would get aborted ones.\n"},
    {0},
};

const struct cmd_command cmd_offsets_translate = {
    .name = COMMAND,
    .summary = "translate the offsets in a file to those of a copied topic",
    .usage = "--from-file PATH SOURCE TARGET [flags]",
    .text = "Find the record of each offset in a copy of its topic, and write the input again with "
            "the copy's offsets and topic names. The input is never changed. The verdicts are "
            "those of krc offsets migrate, and go to standard error.\n",
    .common = "--from-file|--to-file|-b|-d|--to-bootstrap-server|--to-log-dir|--topic-prefix",
    .examples = "  krc offsets translate --from-file a.json -b old:9092 --to-log-dir copy\n"
                "  krc offsets translate --from-file checkpoint --to-file moved -d archive \\\n"
                "      --to-bootstrap-server new:9092",
    .sections = sections,
    .notes = notes,
    .main = start,
    .check = check,
    .run = run,
};
