/*
 * krc backup: saves a cluster's topics with their settings and groups, and a restore point.
 */
#include <inttypes.h>
#include <string.h>

#include "cmd/cmd.h"
#include "cmd/common/admin.h"
#include "cmd/common/progress.h"
#include "cmd/common/report.h"
#include "cmd/common/run.h"
#include "cmd/common/stop.h"
#include "cmd/common/verdict.h"
#include "cmd/metrics/metrics.h"
#include "cmd/replay_hints.h"

struct backup {
    struct cmd_source source;
    struct metrics_options metrics;
    krc_options *options;
    const char *archive;
    int64_t keep_ms, full_every_ms, jobs;
    bool json, joins, has_group;
    struct cmd_progress progress;
};

static void show_saved(void *line, const struct krc_progress *progress)
{
    cmd_progress_show(line, progress->read);
}

/* The library limits its own waits after a stop, so it is not blocked as long as it keeps asking. */
static bool is_backup_stopped(void *arg)
{
    (void)arg;
    cmd_stop_goes_on("saving what was read");
    return cmd_stop_asked();
}

static int back_up(void *arg)
{
    struct backup *b = arg;
    krc_error error;
    cmd_stop_allow_backlog();
    cmd_stop_begin();
    krc_config_set_interrupt(b->source.config, is_backup_stopped, NULL);
    cmd_progress_begin(&b->progress, true);
    krc_options_set_progress(b->options, show_saved, &b->progress);
    int rc = krc_run_backup(b->source.config, b->archive, b->options, &error);
    cmd_wipe_progress();
    if (rc >= 0 || krc_findings_verdict(cmd_findings(), true) != KRC_OUTCOME_COMPLETE)
        return CMD_DONE;
    return rc == KRC_E_INVALID ? cmd_usage("backup: %s", error.message) : cmd_fail(&error);
}

static int run_backup(void *arg)
{
    struct backup *b = arg;
    cmd_set_finding_style(b->json ? CMD_JSON : CMD_MARKED);
    if (b->has_group && !b->joins)
        CMD_FIND(NOTE, KRC_NOWHERE, "-g has no effect without --join: a backup saves all groups");
    return metrics_run(&b->metrics, &b->source, back_up, b);
}

/* ---- Flags ----------------------------------------------------------------------------------- */

static int set_backup_option(struct backup *b, struct cmd_option option)
{
    krc_error error;
    int rc = cmd_set_options(&b->options, CMD_OPTIONS(option), &error);
    return rc == KRC_OK          ? CMD_DONE
           : rc == KRC_E_INVALID ? cmd_usage("%s", error.message)
                                 : cmd_fail(&error);
}

/* Sets the library's option of the same name. */
static int pass_flag(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    return set_backup_option(
        target, (struct cmd_option){flag->name, value != NULL ? value : "true", typed});
}

static int set_backup_join(void *target, const struct cmd_flag *flag, const char *typed,
                           char *value)
{
    ((struct backup *)target)->joins = true;
    return pass_flag(target, flag, typed, value);
}

/* A properties file may name a group, too. */
static int set_backup_group(void *target, const struct cmd_flag *flag, const char *typed,
                            char *value)
{
    ((struct backup *)target)->has_group = true;
    return cmd_set_common(target, flag, typed, value);
}

static int set_backup_registry(void *target, const struct cmd_flag *flag, const char *typed,
                               char *value)
{
    krc_config *config = ((struct backup *)target)->source.config;
    (void)typed;
    int status = cmd_configure(config, flag->property, value);
    return status == CMD_DONE && *value != '\0' &&
                   strcmp(krc_config_get(config, "save.schemas"), "true") != 0
               ? cmd_configure(config, "save.schemas", "auto")
               : status;
}

/* 0 leaves the option unset. */
static int pass_number(struct backup *b, const char *option, int64_t number, const char *flag)
{
    char text[24];
    snprintf(text, sizeof text, "%" PRId64, number);
    return set_backup_option(b, (struct cmd_option){option, number != 0 ? text : NULL, flag});
}

static int check_backup_flags(void *arg)
{
    struct backup *b = arg;
    if (b->archive == NULL || b->archive[0] == '\0')
        return cmd_usage("backup: no archive: name a directory or s3://BUCKET/PREFIX with --to");
    int status = replay_check_directory("backup", b->archive, NULL);
    if (status == CMD_DONE)
        status = cmd_choose_source(&b->source, true);
    if (status == CMD_DONE && !cmd_source_is_cluster(&b->source))
        return cmd_usage("backup: no cluster: name one with -b");
    if (status == CMD_DONE)
        status = cmd_source_check(&b->source, "backup");
    if (status == CMD_DONE)
        status = cmd_configure(b->source.config, "strict", "true");
    if (status == CMD_DONE)
        status = pass_number(b, "jobs", b->jobs, "--jobs");
    if (status == CMD_DONE)
        status = pass_number(b, "full-every-ms", b->full_every_ms, "--full-every");
    return status == CMD_DONE ? pass_number(b, "keep-ms", b->keep_ms, "--keep") : status;
}

static int start_backup(const struct cmd_command *self, int argc, char **argv)
{
    struct backup b = {.source = {.any_topic = true}, .jobs = KRC_AUTO_JOBS};
    int status = cmd_run(self, &b, &b.source, argc, argv);
    krc_options_free(b.options);
    return status;
}

#define AT(field) .at = offsetof(struct backup, field)

static const struct cmd_flag backup_flags[] = {
    {'b', "bootstrap-server", "HOST:PORT[,...]", "back up this cluster", .set = cmd_set_common,
     .property = "bootstrap.servers", .repeat = CMD_REPEAT_REFUSED},
    {0, "to", "ARCHIVE", "write to a directory, or to s3://BUCKET/PREFIX", .set = cmd_set_text,
     AT(archive), .repeat = CMD_REPEAT_REFUSED},
    {0, "keep", "DURATION",
     "expire older restore points, and the files that only they need: 30d, 12w (default: keep "
     "everything)",
     .set = cmd_set_period, AT(keep_ms), .repeat = CMD_REPEAT_REFUSED},
    {0, "full-every", "DURATION",
     "copy a compacted partition again in full if its last full copy is older than this, or has "
     "missed tombstones",
     .set = cmd_set_period, AT(full_every_ms), .repeat = CMD_REPEAT_REFUSED},
    {'t', "topic", "TOPIC|^REGEX", "save only these topics; repeatable (default: all but __*)",
     .set = pass_flag},
    {0, "exclude", "TOPIC|^REGEX", "leave these topics out; repeatable", .set = pass_flag},
    {0, "compress", "zstd|none",
     "compress the batches that their producer did not compress (default zstd)", .set = pass_flag,
     .repeat = CMD_REPEAT_WARNS},
    {'r', "registry", "URL", "also save the records' schemas from this schema registry",
     .set = set_backup_registry, .property = "schema.registry.url", .repeat = CMD_REPEAT_REFUSED},
    {0, "new-schema", NULL, "replace a saved schema if the registry now has another one for its id",
     .set = cmd_set_property, .at = offsetof(struct backup, source.config),
     .property = "replay.new.schema"},
    {0, "follow", NULL, "keep saving new records and restore points until Ctrl-C or SIGTERM",
     .set = pass_flag},
    {0, "jobs", "N",
     "use N threads (default: one for each partition, as far as processors and memory allow; with "
     "--follow, 1)",
     .set = cmd_set_number, AT(jobs), .least = 1, .most = 1024},
    {0, "join", NULL, "share the work with the other members of the group (-g)",
     .set = set_backup_join},
    {'g', "group", "GROUP", "join this group", .set = set_backup_group, .property = "group.id",
     .repeat = CMD_REPEAT_REFUSED},
    {0},
};

static const struct cmd_flag other_backup_flags[] = {
    {'F', "command-config", "FILE", "load a Java properties file", .set = cmd_set_common},
    {'X', NULL, "NAME=VALUE", "set a property by Kafka's name; -X list prints all",
     .set = cmd_set_common, .repeat = CMD_REPEAT_BY_NAME},
    {0, "moved-cluster", NULL, "continue from another cluster, such as a restored one",
     .set = cmd_set_common, .property = "offset.store.moved.cluster"},
    {0, "timeout-ms", "N", "give up if there is no response for N ms (default 60000)",
     .set = cmd_set_common},
    {0, "strict", NULL, "exit with 3 if krc cannot prove that nothing is missing (always on)",
     .set = cmd_set_common},
    {'J', "json", NULL, "print the findings as JSON lines on standard output", .set = cmd_set_true,
     AT(json)},
    {0, "log-level", "warn|info|debug", "print fewer or more messages", .set = cmd_set_common},
    {'q', "quiet", NULL, "print only warnings and errors", .set = cmd_set_common},
    {0},
};

static const struct cmd_section backup_sections[] = {
    {"Flags", backup_flags, 0},
    {"Other flags", other_backup_flags, 0},
    {NULL, cmd_message_format_flags, 0},
    {"Metrics", metrics_flags, offsetof(struct backup, metrics)},
    {0},
};

static const struct cmd_note backup_notes[] = {
    {"Exit status",
     "0 everything is saved and consistent, 1 failed, 2 wrong usage, 3 the cluster has deleted "
     "records before "
     "they were saved, groups or settings may be missing, or there is no consistent restore point. "
     "After 1 or 3, the unaffected topics are still saved.\n"},
    {0},
};

const struct cmd_command cmd_backup = {
    .name = "backup",
    .summary = "save topics, groups and settings, with a restore point",
    .task = "Back up, check and restore",
    .usage = "-b HOST:PORT --to DIR|s3://BUCKET/PREFIX [--keep DURATION] [flags]",
    .text = "Save the committed records of a cluster, the settings of its topics, and the offsets "
            "of its groups. Each run adds the new records and a restore point, which is a "
            "consistent snapshot of records, settings and offsets. After any interruption, run the "
            "same command again.\n\n"
            "krc status says whether the backup is healthy, and krc restore writes it into a "
            "cluster.\n",
    .common = "-b|--to|--keep|-t|--exclude|--follow|-r|-F",
    .examples = "  krc backup -b localhost:9092 --to s3://backups/kafka --keep 30d",
    .sections = backup_sections,
    .notes = backup_notes,
    .main = start_backup,
    .check = check_backup_flags,
    .run = run_backup,
};
