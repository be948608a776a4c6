/*
 * krc prune: expires the old files of an archive.
 */
#include <stdlib.h>

#include "util/json_writer.h"
#include "cmd/cmd.h"
#include "cmd/common/admin.h"
#include "cmd/common/library.h"
#include "cmd/common/matches.h"
#include "cmd/common/partitions.h"
#include "cmd/common/progress.h"
#include "cmd/common/report.h"
#include "cmd/common/run.h"
#include "cmd/common/table.h"
#include "cmd/common/times.h"
#include "cmd/common/verdict.h"

struct prune {
    struct cmd_source source;
    struct cmd_matches matches;
    const char *archive;
    struct cmd_offset_spec before;
    int64_t keep_ms;
    bool execute, dry_run, force, not_compacted, ignore_points, missing_only, json;
    struct cmd_progress progress;
};

static void print_json(const struct prune *p, const krc_pruning *result)
{
    const struct krc_pruned *row;
    for (size_t i = 0; (row = krc_pruning_at(result, i)) != NULL; i++) {
        struct krc_json_line line = krc_line_begin(stdout);
        krc_line_text(&line, "topic", row->topic);
        krc_line_count(&line, "partition", row->partition);
        krc_line_count(&line, "history", row->history);
        krc_line_count(&line, "files", row->files);
        krc_line_count(&line, "missing", row->missing);
        krc_line_count(&line, "records", row->records);
        krc_line_count(&line, "bytes", row->bytes);
        krc_line_count(&line, "lastOffset", row->last_offset);
        krc_line_truth(&line, "executed", p->execute);
        krc_line_end(&line);
    }
}

static int print_table(const krc_pruning *result, krc_error *error)
{
    static const struct cmd_column columns[] = {
        {"TOPIC", true},    {"PARTITION", false}, {"HISTORY", false}, {"FILES", false},
        {"MISSING", false}, {"RECORDS", false},   {"BYTES", false},   {"LAST-OFFSET", false}};
    const struct krc_pruned *row;
    struct cmd_table table;
    cmd_table_init(&table, columns, sizeof columns / sizeof *columns);
    for (size_t i = 0; (row = krc_pruning_at(result, i)) != NULL; i++) {
        const int64_t numbers[] = {row->partition, row->history, row->files,      row->missing,
                                   row->records,   row->bytes,   row->last_offset};
        cmd_table_add(&table, "%s", row->topic);
        for (size_t k = 0; k < sizeof numbers / sizeof *numbers; k++)
            cmd_table_add_number(&table, numbers[k]);
    }
    int rc = cmd_table_print(&table, stdout, error);
    cmd_table_free(&table);
    return rc;
}

static void summarise(const struct prune *p, const krc_pruning *result)
{
    const struct cmd_log_line info = {.level = "info"};
    size_t points = krc_pruning_points(result);
    char time[40];
    cmd_format_datetime(p->before.number, time);
    if (points > 0)
        cmd_log(&info, "restore points that %s: %zu", p->execute ? "have expired" : "expire",
                points);
    if (p->keep_ms > 0) {
        if (krc_pruning_count(result) == 0)
            cmd_log(&info, "no file expires: the remaining restore points need all files");
        if (!p->execute && krc_pruning_count(result) + points > 0)
            cmd_log(&info, "this is a plan; nothing changes without --execute");
        return;
    }
    if (krc_pruning_count(result) == 0)
        cmd_log(&info, "no %s file expires before %s", p->missing_only ? "missing" : "finished",
                time);
    else if (p->execute)
        cmd_log(&info, "these files from before %s have expired", time);
    if (!p->execute && krc_pruning_count(result) + points > 0)
        cmd_log(&info, "this is a plan for records before %s; nothing changes without --execute",
                time);
}

static int report(const struct prune *p, const krc_pruning *result, krc_error *error)
{
    if (p->json)
        print_json(p, result);
    else if (krc_pruning_count(result) > 0 && !(cmd_is_quiet() && p->execute))
        KRC_TRY(print_table(result, error));
    cmd_release_findings();
    summarise(p, result);
    return KRC_OK;
}

static void show_progress(void *line, const struct krc_progress *files)
{
    cmd_progress_count(line, files->done, files->total, "files deleted");
}

static bool selects(void *source, const char *topic, int32_t partition)
{
    return cmd_selects(&((struct cmd_source *)source)->selection, topic, partition);
}

static int prune(struct prune *p, krc_options **options, krc_pruning **result, krc_error *error)
{
    const char *store = krc_config_get(p->source.config, "offset.store.file");
    char keep[24];
    snprintf(keep, sizeof keep, "%lld", (long long)p->keep_ms);
    if (store != NULL)
        KRC_TRY(krc_config_set(p->source.config, "archive.store.file", store, error));
    KRC_TRY(krc_config_set(p->source.config, "offset.store.file", "", error));
    KRC_TRY(krc_config_set(p->source.config, "log.dirs", "", error));
    KRC_TRY(cmd_select_named(options, &p->source.selection, error));
    KRC_TRY(
        cmd_set_options(options,
                        CMD_OPTIONS({"dry-run", CMD_IF(!p->execute), NULL},
                                    {"missing-only", CMD_IF(p->missing_only), NULL},
                                    {"force", CMD_IF(p->force), "--force"},
                                    {"not-compacted", CMD_IF(p->not_compacted), "--not-compacted"},
                                    {"keep-ms", p->keep_ms > 0 ? keep : NULL, "--keep"},
                                    {"ignore-points", CMD_IF(p->ignore_points), "--ignore-points"}),
                        error));
    KRC_TRY(cmd_filter_and_match(&p->matches, selects, &p->source, *options, error));
    cmd_set_finding_style(CMD_MARKED);
    cmd_hold_findings();
    cmd_progress_begin(&p->progress, true);
    krc_options_set_progress(*options, show_progress, &p->progress);
    int rc = krc_prune(p->source.config, p->archive, p->before.number, *options, result, error);
    cmd_wipe_progress();
    if (rc >= 0)
        cmd_report_unmatched(&p->matches, KRC_FOUND_PARTITION_MISSING);
    free(p->matches.found);
    return rc < 0 ? rc : report(p, *result, error);
}

static int run(void *arg)
{
    krc_options *options = NULL;
    krc_pruning *result = NULL;
    krc_error error;
    int rc = prune(arg, &options, &result, &error);
    krc_pruning_free(result);
    krc_options_free(options);
    if (rc >= 0)
        return CMD_DONE;
    int status = cmd_fail(&error);
    cmd_explain_optional_cluster(&((struct prune *)arg)->source, &error);
    return status;
}

/* ---- Flags ----------------------------------------------------------------------------------- */

static int set_before(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    struct prune *p = target;
    (void)flag;
    if (p->before.kind != CMD_NOT_GIVEN)
        return cmd_usage("%s is given twice", typed);
    if (!cmd_parse_time(value, &p->before))
        return cmd_usage("%s \"%s\" is not a time: use one such as @-90d or @2026-01-31", typed,
                         value);
    int status = cmd_check_time_unit(typed, &p->before);
    if (status == CMD_DONE && p->before.number > cmd_now_ms())
        return cmd_usage("%s \"%s\" is in the future, so even the newest files would expire: use a "
                         "time in the past, such as @-90d",
                         typed, value);
    return status;
}

static int check(void *arg)
{
    struct prune *p = arg;
    if (p->execute && p->dry_run)
        return cmd_usage("prune: --execute and --dry-run exclude each other");
    if ((p->archive == NULL) == (p->source.log_dir == NULL))
        return cmd_usage("prune: name one archive: the directory or bucket that a backup or a "
                         "replay has written (its --to)");
    if (p->archive == NULL)
        p->archive = p->source.log_dir;
    if ((p->before.kind == CMD_NOT_GIVEN) == (p->keep_ms == 0))
        return cmd_usage("prune: give either --before @TIME (expire older files) or --keep "
                         "DURATION (keep recent restore points)");
    if (p->keep_ms > 0 &&
        (p->source.selection.count > 0 || p->source.selection.partitions != NULL ||
         p->missing_only || p->ignore_points))
        return cmd_usage("prune: --keep expires whole restore points: leave out -t, -p, "
                         "--missing-only and --ignore-points");
    if (!krc_location_has(p->archive, KRC_HAS_PATHS) &&
        krc_config_get(p->source.config, "offset.store.file") != NULL)
        return cmd_usage("prune: a bucket holds its own list of files: leave out --store");
    return CMD_DONE;
}

static int start(const struct cmd_command *self, int argc, char **argv)
{
    struct prune p = {.source = {.any_topic = true}};
    return cmd_run(self, &p, &p.source, argc, argv);
}

#define SWITCH(field) .set = cmd_set_true, .at = offsetof(struct prune, field)

static const struct cmd_flag flags[] = {
    {0, "before", "[@]TIME", "expire the finished files whose records are all older than this time",
     .set = set_before},
    {0, "keep", "DURATION",
     "expire the restore points that are this much older than the newest, and the files that only "
     "they need: 30d, 12w",
     .set = cmd_set_period, .at = offsetof(struct prune, keep_ms), .repeat = CMD_REPEAT_REFUSED},
    {0, "execute", NULL, "carry out the plan; without this flag, krc only shows it",
     SWITCH(execute)},
    {0, "dry-run", NULL, "change nothing (the default)", SWITCH(dry_run)},
    {0, "missing-only", NULL,
     "delete nothing; only record files that are already missing as expired", SWITCH(missing_only)},
    {0, "not-compacted", NULL, "treat topics whose cleanup.policy is unknown as not compacted",
     SWITCH(not_compacted)},
    {0, "force", NULL,
     "also expire files of compacted topics, which may hold a key's only value, and files whose "
     "age is unknown",
     SWITCH(force)},
    {0, "ignore-points", NULL,
     "with --before, also delete files that a backup's newest restore point needs",
     SWITCH(ignore_points)},
    {'J', "json", NULL, "print one JSON object per line", SWITCH(json)},
    {0},
};

static const struct cmd_section sections[] = {
    {"Flags", flags, 0},
    CMD_SOURCE(struct prune, source),
    {0},
};

static const struct cmd_note notes[] = {
    {"Exit status", "0 done, 1 failed, 2 wrong usage, 3 done, but a topic was spared because its "
                    "cleanup.policy is unknown, or -t selects nothing.\n"},
    {0},
};

const struct cmd_command cmd_prune = {
    .name = "prune",
    .summary = "expire the old files of an archive",
    .usage = "DIR|s3://BUCKET/PREFIX --keep DURATION [--execute] [flags]\n"
             "DIR|s3://BUCKET/PREFIX --before @TIME [--execute] [flags]",
    .text = "Record old files as expired, and then delete them and the restore points of the same "
            "age. Readers start after the expired records, and do not count them as lost. The "
            "replay may be running. If a prune is interrupted, run it again.\n"
            "If -b or -F names a cluster, krc asks it which topics are compacted, and how far the "
            "groups have "
            "read.\n",
    .common = "--keep|--before|--execute|-t|-b",
    .examples = "  krc prune s3://backups/kafka --keep 30d\n"
                "  krc prune archive --before @-90d --execute",
    .sections = sections,
    .notes = notes,
    .operand = offsetof(struct prune, archive),
    .main = start,
    .check = check,
    .run = run,
};
