/*
 * krc restore: writes a backup into a cluster, exactly once.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "util/json_writer.h"
#include "cmd/cmd.h"
#include "cmd/common/admin.h"
#include "cmd/common/library.h"
#include "cmd/common/matches.h"
#include "cmd/common/partitions.h"
#include "cmd/common/progress.h"
#include "cmd/common/report.h"
#include "cmd/common/run.h"
#include "cmd/common/stop.h"
#include "cmd/common/table.h"
#include "cmd/common/times.h"
#include "cmd/common/verdict.h"

struct restore {
    struct cmd_source source; /* the selection, and the target's configuration */
    krc_options *options;
    bool has_segments, has_lines, has_point, as_it_was, is_standby, execute, dry_run, json;
    enum { AS_TEXT, AS_BASE64 } encoding;
    krc_restore *plan;
    struct cmd_matches matches;
    struct cmd_progress progress;
};

/* ---- Results --------------------------------------------------------------------------------- */

static const char *status_of(const struct krc_change *c)
{
    if (c->warning != NULL)
        return "left out";
    return c->status == KRC_CHANGE_PLANNED ? "planned"
           : c->status == KRC_CHANGE_AHEAD ? "ahead"
                                           : "committed";
}

static void print_json(const krc_restore *plan)
{
    const struct krc_restored *p;
    const struct krc_change *c;
    for (size_t i = 0; (p = krc_restore_at(plan, i)) != NULL; i++) {
        struct krc_json_line line = krc_line_begin(stdout);
        krc_line_text(&line, "topic", p->topic);
        krc_line_integer(&line, "partition", p->partition);
        krc_line_text(&line, "toTopic", p->to_topic);
        krc_line_count(&line, "records", p->records);
        krc_line_count(&line, "bytes", p->bytes);
        krc_line_count(&line, "found", p->found);
        krc_line_count(&line, "restored", p->restored);
        krc_line_text(&line, "transactionalId", p->transactional_id);
        krc_line_truth(&line, "createsTopic", p->creates_topic);
        krc_line_end(&line);
    }
    for (size_t i = 0; (c = krc_restore_change_at(plan, i)) != NULL; i++) {
        struct krc_json_line line = krc_line_begin(stdout);
        krc_line_text(&line, "toTopic", c->topic);
        krc_line_integer(&line, "partition", c->partition);
        krc_line_text(&line, "group", c->group);
        krc_line_count(&line, "offset", c->new_offset);
        krc_line_text(&line, "status", status_of(c));
        krc_line_end(&line);
    }
}

static int print_plan(const krc_restore *plan, krc_error *error)
{
    static const struct cmd_column columns[] = {{"TOPIC", true},    {"PARTITION", false},
                                                {"RECORDS", false}, {"BYTES", false},
                                                {"FOUND", false},   {"TO-TOPIC", true}};
    const struct krc_restored *p;
    struct cmd_table table;
    cmd_table_init(&table, columns, sizeof columns / sizeof *columns);
    for (size_t i = 0; (p = krc_restore_at(plan, i)) != NULL; i++) {
        cmd_table_add(&table, "%s", p->topic);
        cmd_table_add_number(&table, p->partition);
        cmd_table_add_number(&table, p->records);
        cmd_table_add_number(&table, p->bytes);
        cmd_table_add_number(&table, p->found);
        cmd_table_add(&table, "%s%s", p->to_topic, p->creates_topic ? " (new)" : "");
    }
    int rc = cmd_table_print(&table, stdout, error);
    cmd_table_free(&table);
    fflush(stdout);
    return rc;
}

/* Of the records that the target lacked.  Their bytes are estimated. */
static struct krc_replay_progress sum_up(const krc_restore *plan)
{
    const struct krc_restored *p;
    struct krc_replay_progress sum = {0};
    for (size_t i = 0; (p = krc_restore_at(plan, i)) != NULL; i++) {
        sum.offsets = sum.records += p->restored - p->found;
        sum.bytes += p->records == 0 ? 0 : p->bytes / p->records * (p->restored - p->found);
        sum.total_offsets += p->records - p->found;
    }
    return sum;
}

static void report_changed_offsets(const struct restore *r)
{
    const struct krc_restored *p;
    size_t changed = 0;
    for (size_t i = 0; (p = krc_restore_at(r->plan, i)) != NULL; i++)
        changed += p->changes_offsets;
    if (changed > 0)
        cmd_log(&(struct cmd_log_line){.level = "info"},
                "offsets have changed in %zu of %zu partitions: consumer offsets that are stored "
                "outside Kafka, such as Spark's, need krc offsets translate",
                changed, krc_restore_count(r->plan));
}

static void name_point(const krc_restore *plan)
{
    char time[40];
    cmd_format_datetime(krc_restore_point_time_ms(plan), time);
    cmd_log(&(struct cmd_log_line){.level = "info"}, "restoring as of point %" PRId64 " (%s)",
            krc_restore_point_id(plan), time);
}

static void summarise(const struct restore *r)
{
    const struct cmd_log_line info = {.level = "info"};
    const struct krc_change *c;
    const char *last = NULL;
    size_t groups = 0;
    for (size_t i = 0; (c = krc_restore_change_at(r->plan, i)) != NULL; i++)
        if (c->warning == NULL && c->status != KRC_CHANGE_AHEAD) {
            groups += last == NULL || strcmp(last, c->group) != 0;
            last = c->group;
        }
    report_changed_offsets(r);
    int64_t records = r->execute ? sum_up(r->plan).records : sum_up(r->plan).total_offsets;
    char what[80];
    snprintf(what, sizeof what, "%" PRId64 " record%s and %zu group%s", records,
             records == 1 ? "" : "s", groups, groups == 1 ? "" : "s");
    if (!r->execute)
        cmd_say_dry_run("dry run: nothing changed; use --execute to restore %s", what);
    else
        cmd_log(&info, "restored %s", what);
}

/* ---- Running --------------------------------------------------------------------------------- */

static void show_progress(void *arg, const struct krc_progress *progress)
{
    struct restore *r = arg;
    struct krc_replay_progress sum = sum_up(r->plan);
    (void)progress;
    cmd_progress_show(&r->progress, &sum);
}

static bool is_stopped(void *arg)
{
    (void)arg;
    return cmd_stop_asked();
}

static int set_options(struct restore *r, krc_error *error)
{
    const struct cmd_offset_spec *from = &r->source.from, *until = &r->source.until;
    bool has_range = from->kind != CMD_NOT_GIVEN || until->kind != CMD_NOT_GIVEN;
    char first[24], end[24];
    snprintf(first, sizeof first, "%" PRId64, from->number < 0 ? 0 : from->number);
    snprintf(end, sizeof end, "%" PRId64, until->number < 0 ? 0 : until->number);
    KRC_TRY(cmd_select_named(&r->options, &r->source.selection, error));
    return cmd_set_options(
        &r->options,
        CMD_OPTIONS({"start", from->kind == CMD_OFFSET ? first : NULL, "-o"},
                    {"start-ms", from->kind == CMD_TIME ? first : NULL, "-o"},
                    {"until", until->kind == CMD_OFFSET ? end : NULL, "--until"},
                    {"until-ms", until->kind == CMD_TIME ? end : NULL, "--until"},
                    {"until-hwm", CMD_IF(until->kind == CMD_HIGH_WATERMARK), "--until hwm"},
                    {"base64", CMD_IF(r->encoding == AS_BASE64), "--encoding base64"},
                    {"force", NULL, "--force"}, {"point", has_range ? "none" : NULL, "--point"},
                    {"history", NULL, "--history"}, {"log-dir", NULL, "-d"},
                    {"exclude", NULL, "--exclude"}, {"no-groups", NULL, "--no-groups"},
                    {"as-it-was", NULL, "--as-it-was"}, {"drop-metadata", NULL, "--drop-metadata"},
                    {"standby", CMD_IF(r->is_standby), "--standby"},
                    {"allow-members", NULL, "--allow-members"},
                    {"saved-retention", NULL, "--saved-retention"},
                    {"no-transactions", NULL, "--no-transactions"},
                    {"replication-factor", NULL, "--replication-factor"},
                    {"jsonl", NULL, "--jsonl"}, {"stay-connected", "true", NULL},
                    {"store", krc_config_get(r->source.config, "offset.store.file"), "--store"}),
        error);
}

static int execute(struct restore *r, krc_admin *target, krc_error *error)
{
    krc_options *options = krc_options_new();
    if (options == NULL)
        return cmd_error(error, KRC_E_NOMEM, "out of memory");
    krc_options_set_filter(options, cmd_wants, &r->source);
    cmd_progress_begin(&r->progress, true);
    if (r->progress.wanted)
        krc_options_set_progress(options, show_progress, r);
    int rc = krc_admin_restore(target, r->plan, options, error);
    cmd_wipe_progress();
    krc_options_free(options);
    return rc;
}

static int plan_and_execute(struct restore *r, krc_admin **target, krc_error *error)
{
    cmd_set_finding_style(CMD_MARKED);
    cmd_hold_findings();
    KRC_TRY(set_options(r, error));
    KRC_TRY(cmd_open_admin(r->source.config, NULL, false, target, error));
    KRC_TRY(cmd_filter_and_match(&r->matches, cmd_wants, &r->source, r->options, error));
    KRC_TRY(krc_admin_plan_restore(*target, r->options, &r->plan, error));
    /* a standby outlives the topics of a pattern */
    cmd_report_unmatched(&r->matches, r->is_standby ? KRC_FOUND_WARNING : KRC_FOUND_ERROR);
    if (!r->json && !(r->execute && cmd_is_quiet()))
        KRC_TRY(print_plan(r->plan, error));
    if (krc_restore_point_id(r->plan) >= 0)
        name_point(r->plan);
    cmd_release_findings();
    if (cmd_has_failed())
        return cmd_error(error, KRC_E_STATE, "cannot restore; nothing changed");
    return r->execute ? execute(r, *target, error) : KRC_OK;
}

static int run(void *arguments)
{
    struct restore *r = arguments;
    krc_admin *target = NULL;
    krc_error error;
    cmd_stop_begin();
    krc_config_set_interrupt(r->source.config, is_stopped, NULL);
    int rc = plan_and_execute(r, &target, &error);
    bool is_declined =
        rc == KRC_E_INCOMPLETE && r->plan != NULL && !krc_restore_is_complete(r->plan);
    cmd_release_findings();
    if (r->json)
        print_json(r->plan);
    if (rc >= 0)
        summarise(r);
    krc_restore_free(r->plan);
    krc_admin_close(target);
    if (is_declined) {
        cmd_say("%s", error.message);
        return CMD_DONE; /* the plan's finding gives the status */
    }
    if (rc == KRC_E_INTERRUPTED)
        cmd_error(&error, rc, "interrupted; the same command continues the restore");
    return rc < 0 ? cmd_fail(&error) : CMD_DONE;
}

/* ---- Flags ----------------------------------------------------------------------------------- */

/* Sets the library's option of the same name. */
static int set_option(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    struct restore *r = target;
    krc_error error;
    if (value != NULL && value[0] == '\0')
        return cmd_usage("%s is empty", typed);
    int rc = cmd_set_options(
        &r->options, CMD_OPTIONS({flag->name, value != NULL ? value : "true", typed}), &error);
    return rc == KRC_OK          ? CMD_DONE
           : rc == KRC_E_INVALID ? cmd_usage("%s", error.message)
                                 : cmd_fail(&error);
}

static int add_backup(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    cmd_set_true(target, flag, typed, NULL);
    return set_option(target, flag, typed, value);
}

static int set_point(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    struct cmd_offset_spec time = {0};
    char ms[24];
    bool is_time = cmd_parse_time(value, &time);
    if (is_time && cmd_check_time_unit(typed, &time) != CMD_DONE)
        return CMD_USAGE;
    snprintf(ms, sizeof ms, "@%" PRId64, time.number);
    return add_backup(target, flag, typed, is_time ? ms : value);
}

#define AT(field) .at = offsetof(struct restore, field)

static const struct cmd_flag from_flags[] = {
    {'d', "log-dir", "DIR",
     "read an archive (a directory or s3://...), or a broker's log directory; repeatable",
     .set = add_backup, AT(has_segments)},
    {0, "jsonl", "PATH",
     "read JSON lines, also compressed: a file, a replay's directory or s3://..., or - for "
     "standard input; "
     "repeatable",
     .set = add_backup, AT(has_lines)},
    {0, "encoding", "text|base64",
     "read lines that were written with this --encoding; not needed for a replay's directory",
     .set = cmd_set_choice, AT(encoding)},
    {'t', "topic", "TOPIC",
     "select a topic, some of its partitions (TOPIC:0,2-4), or all topics that match ^REGEX; "
     "repeatable",
     .set = cmd_set_common},
    {0, "exclude", "TOPIC|^REGEX", "leave these topics out; repeatable", .set = set_option},
    {'p', "partition", "LIST", "select partitions: 0 or 0,3 or 0-7", .set = cmd_set_common,
     .repeat = CMD_REPEAT_REFUSED},
    {'o', "offset", "WHERE", "start at earliest (default), offset N or @TIME",
     .set = cmd_set_common},
    {0, "until", "WHERE",
     "stop before end (default), offset N, @TIME, or hwm, the checkpointed high watermark",
     .set = cmd_set_common},
    {0, "point", "latest|ID|@TIME",
     "restore whole transactions and matching group offsets as of this restore point (see krc "
     "points); a time selects the last point at or before it (default for an archive of krc "
     "backup: latest)",
     .set = set_point, AT(has_point), .repeat = CMD_REPEAT_REFUSED},
    {0, "as-it-was", NULL, "leave out the records that Kafka had deleted before the point",
     .set = add_backup, AT(as_it_was)},
    {0, "history", "N",
     "choose which history of a truncated or recreated log to restore: 1 is the oldest (default: "
     "the newest)",
     .set = set_option, .repeat = CMD_REPEAT_REFUSED},
    {0, "skip-corrupt", NULL, "skip batches of -d that fail their checks", .set = cmd_set_common},
    {0, "kafka-0.7", NULL, "read -d in the format of Kafka 0.7", .set = cmd_set_common},
    {0},
};

static const struct cmd_flag to_flags[] = {
    {'b', "to-bootstrap-server", "HOST:PORT[,...]", "write to this cluster", .set = cmd_set_common,
     .property = "bootstrap.servers", .repeat = CMD_REPEAT_REFUSED},
    {'F', "to-command-config", "FILE", "load a Java properties file", .set = cmd_set_common},
    {'X', NULL, "NAME=VALUE", "set a property by Kafka's name; -X list prints all",
     .set = cmd_set_common, .repeat = CMD_REPEAT_BY_NAME},
    {0, "map-topic", "OLD=NEW", "restore topic OLD as NEW; repeatable", .set = set_option},
    {0, "topic-prefix", "P", "add this prefix to each topic that --map-topic does not rename",
     .set = set_option},
    {0, "transactional-id-prefix", "P",
     "write each topic with the transactional id P + its name (default krc-restore-)",
     .set = set_option, .repeat = CMD_REPEAT_REFUSED},
    {0, "no-transactions", NULL,
     "write without transactions, and stop at the first unexpected offset", .set = set_option},
    {0, "no-groups", NULL, "do not restore group offsets, for example in a drill",
     .set = set_option},
    {0, "allow-members", NULL, "restore a topic even if a running krc.sql service would read it",
     .set = set_option},
    {0, "drop-metadata", NULL, "commit the groups' offsets without their metadata",
     .set = set_option},
    {0, "saved-retention", NULL,
     "give topics their saved retention, even if Kafka then deletes records that were already past "
     "it, and consumed, at the restore point",
     .set = set_option},
    {0, "replication-factor", "N",
     "create topics with N replicas, or -1 for the target's default (default: as saved)",
     .set = set_option, .repeat = CMD_REPEAT_REFUSED},
    {0},
};

static const struct cmd_flag flags[] = {
    {0, "execute", NULL, "carry out the plan", .set = cmd_set_true, AT(execute)},
    {0, "dry-run", NULL, "only print the plan (the default)", .set = cmd_set_true, AT(dry_run)},
    {0, "force", NULL,
     "accept settings that delete records or replace timestamps, and rewind groups that are ahead",
     .set = set_option},
    {0, "store", "FILE",
     "keep the progress in a SQLite file, so that the next run need not read the whole target",
     .set = cmd_set_common, .property = "offset.store.file", .repeat = CMD_REPEAT_REFUSED},
    {0, "standby", NULL,
     "keep a standby cluster up to date (needs --store): apply added partitions, changed settings, "
     "new full copies and rewound groups; report and skip a topic that cannot be updated",
     .set = cmd_set_true, AT(is_standby)},
    {0, "strict", NULL, "exit with 3, not 0, if krc cannot prove that the result is complete",
     .set = cmd_set_common},
    {0, "timeout-ms", "N", "exit if no response arrives for N ms", .set = cmd_set_common},
    {'J', "json", NULL, "print a JSON line for each partition and each group's offset, at the end",
     .set = cmd_set_true, AT(json)},
    {'q', "quiet", NULL, "print only warnings and errors", .set = cmd_set_common},
    {0},
};

/* The environment is not asked for a cluster: it usually names the one that is read. */
static int check(void *arguments)
{
    struct restore *r = arguments;
    const struct cmd_offset_spec *from = &r->source.from, *until = &r->source.until;
    if (r->has_segments == r->has_lines)
        return cmd_usage("restore: name one kind of backup: an archive or logs with -d, or JSON "
                         "lines with --jsonl");
    if (!cmd_source_is_cluster(&r->source))
        return cmd_usage("restore: no target: name a cluster with --to-bootstrap-server");
    if (r->execute && r->dry_run)
        return cmd_usage("restore: --execute and --dry-run exclude each other");
    const char *store = krc_config_get(r->source.config, "offset.store.file");
    if (r->is_standby && (store == NULL || *store == '\0'))
        return cmd_usage("restore: --standby needs --store FILE, which records what was restored");
    if ((r->has_point || r->as_it_was) &&
        (r->has_lines || from->kind != CMD_NOT_GIVEN || until->kind != CMD_NOT_GIVEN))
        return cmd_usage("restore: %s needs -d, and excludes -o and --until",
                         r->has_point ? "--point" : "--as-it-was");
    if (from->kind == CMD_STORED || from->kind == CMD_END || from->kind == CMD_BEFORE_END)
        return cmd_usage("restore: -o takes earliest, an offset or @TIME");
    if (from->kind == until->kind && from->number > until->number)
        return cmd_usage("restore: -o is after --until");
    if (r->has_lines &&
        (until->kind == CMD_HIGH_WATERMARK ||
         strcmp(krc_config_get(r->source.config, "skip.corrupt.batches"), "true") == 0))
        return cmd_usage("restore: --until hwm and --skip-corrupt need -d");
    if (r->has_segments && r->encoding == AS_BASE64)
        return cmd_usage("restore: --encoding needs --jsonl");
    return cmd_limit_timeout(r->source.config, r->source.timeout_ms);
}

static int start(const struct cmd_command *self, int argc, char **argv)
{
    struct restore r = {0};
    int status = cmd_run(self, &r, &r.source, argc, argv);
    krc_options_free(r.options);
    free(r.matches.found);
    return status;
}

static const struct cmd_section sections[] = {
    {"From (without -t: all topics but __*)", from_flags, 0},
    {"To", to_flags, 0},
    {"Other flags", flags, 0},
    {NULL, cmd_message_format_flags, 0},
    {0},
};

static const struct cmd_note notes[] = {
    {"Exit status",
     "0 done, 1 failed, or the plan cannot be carried out, 2 wrong usage, 3 done, but the backup "
     "is missing records, the target has different records, transactions and groups disagree with "
     "a point, a group or a setting was not restored, a new topic has fewer replicas, or a "
     "standby's topic or group cannot be updated.\n"},
    {0},
};

const struct cmd_command cmd_restore = {
    .name = "restore",
    .summary = "write a backup into a cluster, exactly once",
    .usage = "[-d] DIR --to-bootstrap-server HOST:PORT [flags]\n--jsonl PATH --to-bootstrap-server "
             "HOST:PORT [flags]",
    .text = "Write the committed records of a backup into a cluster, with their partitions, order, "
            "timestamps, keys, values and headers. Missing topics are created. Group offsets and "
            "topic settings that krc backup has saved are restored, too.\n\n"
            "Without --execute, krc only checks the backup and the target, and prints its plan. "
            "After any interruption, the same command continues: FOUND counts the records that the "
            "target has already.\n",
    .common = "-d|-b|-t|--point|--map-topic|--no-groups|--execute|-F",
    .examples = "  krc restore -d archive --to-bootstrap-server new:9092 --execute",
    .sections = sections,
    .notes = notes,
    .operand_flag = "-d",
    .main = start,
    .check = check,
    .run = run,
};
