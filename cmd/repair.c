/*
 * krc repair: mends a backup with what survives of it, and with what its cluster still has.
 */
#include <stdlib.h>

#include "cmd/cmd.h"
#include "cmd/common/admin.h"
#include "cmd/common/matches.h"
#include "cmd/common/partitions.h"
#include "cmd/common/progress.h"
#include "cmd/common/report.h"
#include "cmd/common/run.h"
#include "cmd/common/verdict.h"

struct repair {
    struct cmd_source source;
    struct cmd_progress progress;
    struct cmd_matches matches;
    const char *archive;
    bool execute, json;
};

static void show_repair_progress(void *line, const struct krc_progress *partitions)
{
    cmd_progress_count(line, partitions->done, partitions->total, "partitions checked");
}

static int configure_repair(struct repair *a, krc_options **options, krc_error *error)
{
    const char *store = krc_config_get(a->source.config, "offset.store.file");
    if (store != NULL)
        KRC_TRY(krc_config_set(a->source.config, "archive.store.file", store, error));
    KRC_TRY(cmd_set_options(options, CMD_OPTIONS({"dry-run", CMD_IF(!a->execute), NULL}), error));
    KRC_TRY(cmd_select_named(options, &a->source.selection, error));
    krc_options_set_progress(*options, show_repair_progress, &a->progress);
    return cmd_filter_and_match(&a->matches, cmd_wants, &a->source, *options, error);
}

static const char *last_words(const struct repair *a)
{
    if (!a->execute)
        return "this is a plan; nothing changes without --execute";
    return krc_findings_count_of(cmd_findings(), "file-missing") > 0
               ? "the repair is not complete"
               : "the repair is done, and backups can run again";
}

/* The library reports the topics that it was given by name, so only patterns are left. */
static void report_unmatched_patterns(struct repair *a)
{
    for (size_t i = 0; i < a->source.selection.count; i++)
        a->matches.found[i] |= krc_topic_set_name(&a->source.selection, i)[0] != '^';
    cmd_report_unmatched(&a->matches, KRC_FOUND_PARTITION_MISSING);
}

/* The library has made each failure a finding. */
static int run_repair(void *arg)
{
    struct repair *a = arg;
    krc_options *options = NULL;
    krc_error error;
    cmd_set_finding_style(a->json ? CMD_JSON : CMD_PLAIN);
    int rc = configure_repair(a, &options, &error);
    if (rc < 0) {
        krc_options_free(options);
        return cmd_fail(&error);
    }
    cmd_progress_begin(&a->progress, true);
    rc = krc_repair(a->source.config, a->archive, options, &error);
    cmd_wipe_progress();
    krc_options_free(options);
    if (rc >= 0 || rc == KRC_E_INCOMPLETE)
        report_unmatched_patterns(a);
    else
        cmd_explain_optional_cluster(&a->source, &error);
    free(a->matches.found);
    if (rc == 0)
        CMD_FIND(NOTE, KRC_NOWHERE, "%s needs no repair%s", a->archive,
                 a->source.selection.count > 0 || a->source.selection.partitions != NULL
                     ? " in the selected partitions"
                     : "");
    else if (krc_findings_count_of(cmd_findings(), "repair-step") > 0 && !cmd_has_failed())
        CMD_FIND(NOTE, KRC_NOWHERE, "%s", last_words(a));
    return CMD_DONE;
}

static int check_repair_flags(void *arg)
{
    struct repair *a = arg;
    if (a->archive == NULL)
        return cmd_usage("repair: name the backup without a flag, as in krc repair DIR");
    return cmd_choose_source(&a->source, false);
}

static int start_repair(const struct cmd_command *self, int argc, char **argv)
{
    struct repair a = {.source = {.any_topic = true}};
    return cmd_run(self, &a, &a.source, argc, argv);
}

static const struct cmd_flag repair_flags[] = {
    {0, "execute", NULL, "carry out the plan; without this flag, krc only shows it",
     .set = cmd_set_true, .at = offsetof(struct repair, execute)},
    {'b', "bootstrap-server", "HOST:PORT[,...]", "read missing records from this cluster again",
     .set = cmd_set_common, .property = "bootstrap.servers", .repeat = CMD_REPEAT_REFUSED},
    {'d', "log-dir", "DIR", "name the archive with a flag instead of an argument",
     .set = cmd_set_text, .at = offsetof(struct repair, archive), .repeat = CMD_REPEAT_REFUSED},
    {'t', "topic", "TOPIC|^REGEX",
     "check only these topics, or some of their partitions (TOPIC:0,2-4); repeatable",
     .set = cmd_set_common},
    {0, "store", "FILE", "use this offset store, if the backup has its list of files there",
     .set = cmd_set_common, .property = "offset.store.file", .repeat = CMD_REPEAT_REFUSED},
    {'F', "command-config", "FILE", "load a Java properties file (default: $KRC_CONFIG)",
     .set = cmd_set_common},
    {'X', NULL, "NAME=VALUE", "set a property by Kafka's name; -X list prints all",
     .set = cmd_set_common, .repeat = CMD_REPEAT_BY_NAME},
    {0, "strict", NULL, "exit with 3, not 0, if krc cannot prove that nothing is missing",
     .set = cmd_set_common, .property = "strict"},
    {'J', "json", NULL, "print each step and each loss as a JSON line", .set = cmd_set_true,
     .at = offsetof(struct repair, json)},
    {0, "log-level", "warn|info|debug", "print fewer or more messages", .set = cmd_set_common},
    {'q', "quiet", NULL, "print only warnings and errors", .set = cmd_set_common},
    {0},
};

static const struct cmd_section repair_sections[] = {
    {"Flags", repair_flags, 0},
    {NULL, cmd_message_format_flags, 0},
    {0},
};

static const struct cmd_note repair_notes[] = {
    {"Exit status", "0 nothing is lost, 1 failed, 2 wrong usage, 3 records or a restore point are "
                    "gone, or -t selects nothing. Without --execute, the status is the one that "
                    "the repair would have.\n"},
    {0},
};

const struct cmd_command cmd_repair = {
    .name = "repair",
    .summary = "repair a backup whose files are damaged or missing",
    .usage = "DIR|s3://BUCKET/PREFIX [-b HOST:PORT] [--execute] [flags]",
    .text =
        "Check every file of a backup. Rebuild its metadata from what survives, read damaged or "
        "missing records again from the cluster that -b or a properties file names, and record "
        "what is gone. A repair deletes nothing: it moves damaged files to _krc/damaged/. No "
        "backup may be running.\n",
    .common = "-b|--execute|-t|-F",
    .examples = "  krc repair s3://backups/kafka -b localhost:9092 --execute",
    .sections = repair_sections,
    .notes = repair_notes,
    .operand_flag = "-d",
    .main = start_repair,
    .check = check_repair_flags,
    .run = run_repair,
};
