/*
 * krc replay: writes records exactly once into files, segments or a SQLite table.
 */
#include <krc-bindings.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/cmd.h"
#include "cmd/common/decode_flags.h"
#include "cmd/common/filter_flags.h"
#include "cmd/common/format.h"
#include "cmd/common/library.h"
#include "cmd/common/partitions.h"
#include "cmd/common/progress.h"
#include "cmd/common/report.h"
#include "cmd/common/run.h"
#include "cmd/common/stop.h"
#include "cmd/common/times.h"
#include "cmd/common/verdict.h"
#include "cmd/metrics/metrics.h"
#include "cmd/replay_accounts.h"
#include "cmd/replay_hints.h"

enum { HOUR_MS = 60 * 60 * 1000 };

struct arguments {
    struct cmd_source source;
    struct metrics_options metrics;
    struct krc_replay_options options;
    struct cmd_progress progress;
    struct replay_accounts accounts;
    bool with_groups;
    int64_t jobs;
    int64_t period_ms; /* of --rotate; 0: none */
    bool commits;      /* to the group, too */
    bool reported;     /* the error that krc_replay returns was reported */
    bool gave_up;      /* no data for --timeout-ms */
    int64_t last_data_ms;
};

/* ---- While it runs ------------------------------------------------------------------------- */

static void on_progress(void *arg, const struct krc_replay_progress *progress)
{
    struct arguments *arguments = arg;
    arguments->last_data_ms = cmd_clock_ms();
    cmd_progress_show(&arguments->progress, progress);
}

static void on_caught_up(void *arg, bool is_caught_up)
{
    cmd_progress_set_caught_up(&((struct arguments *)arg)->progress, is_caught_up);
}

static void on_event(void *arg, const struct krc_event *event)
{
    const struct cmd_source *source = &((struct arguments *)arg)->source;
    cmd_report_caught_up(&source->messages, event);
    cmd_explain_waiting(source, event);
}

static void on_failure(void *arg, const krc_error *error)
{
    (void)error;
    ((struct arguments *)arg)->reported = true;
}

/* Whether the library should stop what it is doing; it asks while it waits. */
static bool is_to_end(void *arg)
{
    struct arguments *arguments = arg;
    cmd_stop_goes_on("committing what was read"); /* commits continue while they make progress */
    return cmd_stop_is_due(arguments->last_data_ms, arguments->source.timeout_ms,
                           &arguments->gave_up);
}

/* Whether to replay a partition that was found while following, and to save its topic's groups. */
static bool on_found(void *arg, const struct krc_partition *partition)
{
    struct arguments *arguments = arg;
    return cmd_is_selected(&arguments->source, partition);
}

static void on_result(void *arg, const struct krc_replay_result *result)
{
    struct arguments *arguments = arg;
    cmd_wipe_progress();
    cmd_stop_goes_on("committing what was read");
    krc_error error;
    if (replay_accounts_add(&arguments->accounts, result, &error) < 0)
        cmd_fail(&error);
}

/* ---- From begin to end --------------------------------------------------------------------- */

/* A backup has to know its partitions before its replay begins, and a point must have each topic. */
static int replay_with_groups(struct arguments *arguments, struct krc_scope *scope,
                              krc_error *error)
{
    struct krc_replay_options *options = &arguments->options;
    krc_config *config = arguments->source.config;
    struct krc_ranges ranges = {0};
    scope->needs_all = true;
    int rc = options->join ? KRC_OK : krc_scope_resolve(scope, config, &ranges, error);
    options->partitions = ranges.list;
    options->partition_count = ranges.count;
    if (options->follow && scope->range.until != KRC_NO_END)
        options->follow_until = scope->range.until;
    if (!options->join && (!options->follow || krc_topic_set_may_grow(scope->topics)))
        options->wants = on_found;
    if (rc >= 0)
        rc = krc_back_up_resolved(config, options, &scope->range, error);
    krc_ranges_free(&ranges);
    return rc;
}

static int run(struct arguments *arguments, krc_error *error)
{
    struct krc_replay_options *options = &arguments->options;
    struct krc_scope scope = cmd_scope_of(&arguments->source, KRC_SCOPE_REPLAYED);
    const char **topics = krc_topic_set_names(scope.topics);
    if (topics == NULL)
        return cmd_error(error, KRC_E_NOMEM, "out of memory");
    options->topics = topics;
    options->topic_count = scope.topics->count;
    options->arg = arguments;
    options->progress = on_progress;
    options->event = on_event;
    options->result = on_result;
    options->failure = on_failure;
    if (options->follow)
        krc_config_set_caught_up(arguments->source.config, on_caught_up);
    cmd_progress_begin(&arguments->progress, true);
    int rc = arguments->with_groups
                 ? replay_with_groups(arguments, &scope, error)
                 : krc_replay_scope(arguments->source.config, options, &scope, error);
    cmd_wipe_progress();
    free(topics);
    return rc < 0 ? rc : KRC_OK;
}

/* Fails if the end was not reached, although nothing is lost. */
static int check_end(const struct arguments *arguments, krc_error *error)
{
    if (arguments->gave_up)
        return cmd_error(error, KRC_E_TIMEOUT,
                         "nothing has arrived for %lld ms (--timeout-ms), and the end is not "
                         "reached: run the same command again to continue",
                         (long long)arguments->source.timeout_ms);
    if (cmd_stop_asked())
        return cmd_error(error, KRC_E_STATE, "interrupted: run the same command again to continue");
    return KRC_OK;
}

/* Returns whether a stop may have to encode and flush many files. */
static bool may_have_backlog(const struct arguments *arguments)
{
    return arguments->options.follow || arguments->options.format == KRC_REPLAY_PARQUET ||
           krc_config_given(arguments->source.config, "partition.by") != NULL;
}

static int replay_all(void *arg)
{
    struct arguments *arguments = arg;
    krc_error error;
    int status = CMD_DONE;
    arguments->last_data_ms = cmd_clock_ms();
    if (may_have_backlog(arguments))
        cmd_stop_allow_backlog();
    cmd_stop_begin();
    krc_config_set_interrupt(arguments->source.config, is_to_end, arguments);
    int rc = run(arguments, &error);
    if (rc == KRC_E_INCOMPLETE) /* it is a finding */
        rc = KRC_OK;
    bool has_end = !arguments->options.follow || arguments->source.until.kind != CMD_NOT_GIVEN;
    if (rc == KRC_OK && !arguments->options.recover && (has_end || arguments->gave_up))
        rc = check_end(arguments, &error);
    if (rc == KRC_E_INVALID) /* an option of the output */
        status = cmd_usage("replay: %s", error.message);
    else if (rc < 0)
        status = arguments->reported
                     ? CMD_FAILED
                     : cmd_fail_in_time(&arguments->source, arguments->gave_up, &error);
    cmd_explain_no_match(arguments->source.config, arguments->accounts.rows,
                         arguments->accounts.count);
    if (replay_accounts_finish(&arguments->accounts, &arguments->source.messages, &error) < 0)
        cmd_fail(&error);
    return status;
}

/* ---- The command line ---------------------------------------------------------------------- */

/* "1048576", "1MiB", "15min", "6h" */
static bool parse_rotation(const char *text, struct arguments *arguments)
{
    static const struct {
        const char *unit;
        int64_t factor;
    } units[] = {
        {"", 1},
        {"KiB", INT64_C(1) << 10},
        {"MiB", INT64_C(1) << 20},
        {"GiB", INT64_C(1) << 30},
        {"TiB", INT64_C(1) << 40},
        {"KB", 1000},
        {"MB", 1000000},
        {"GB", 1000000000},
        {"TB", 1000000000000},
    };
    char *unit;
    if (cmd_parse_duration(text, &arguments->period_ms))
        return arguments->period_ms > 0 && arguments->period_ms / HOUR_MS <= INT32_MAX;
    errno = 0;
    int64_t number = strtoll(text, &unit, 10);
    size_t i = 0, count = sizeof units / sizeof *units;
    while (i < count && strcmp(unit, units[i].unit) != 0)
        i++;
    return *text >= '0' && *text <= '9' && number > 0 && errno == 0 && i < count &&
           !__builtin_mul_overflow(number, units[i].factor, &arguments->options.rotate_bytes);
}

static int set_rotation(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    struct arguments *arguments = target;
    int64_t ms = arguments->period_ms, bytes = arguments->options.rotate_bytes;
    (void)flag;
    if (!parse_rotation(value, arguments))
        return cmd_usage(
            "%s \"%s\": use a size (bytes, or KiB, MiB, GiB, TiB, KB, MB, GB, TB) or a time "
            "(s, min, h, d, w), such as 1GiB, 15min or 1d",
            typed, value);
    if ((ms > 0 && ms != arguments->period_ms) ||
        (bytes > 0 && bytes != arguments->options.rotate_bytes))
        return cmd_usage("%s %s contradicts an earlier %s: give at most one size and one time",
                         typed, value, typed);
    return CMD_DONE;
}

/* "zstd", "gzip:6"; the library knows the highest levels. */
static int set_compression(void *target, const struct cmd_flag *flag, const char *typed,
                           char *value)
{
    struct krc_replay_options *options = &((struct arguments *)target)->options;
    char *colon = strchr(value, ':'), name[80];
    int64_t level = 0;
    snprintf(name, sizeof name, "%.*s", (int)strcspn(value, ":"), value);
    int choice = cmd_choice(flag, typed, name);
    if (choice < 0)
        return CMD_USAGE;
    if (colon != NULL && (!cmd_parse_number(colon + 1, &level) || level < 1 || level > INT32_MAX))
        return cmd_usage("%s \"%s\": not a valid level; use one such as %s:6", typed, value, name);
    options->compression = (enum krc_replay_compression)(KRC_REPLAY_GZIP + choice);
    options->compression_level = (int)level;
    return CMD_DONE;
}

static int set_delimiter(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    size_t len = cmd_unescape(value);
    (void)flag;
    (void)typed;
    ((struct arguments *)target)->options.delimiter =
        (struct krc_bytes){(const uint8_t *)value, len};
    return CMD_DONE;
}

#define AT(field) .at = offsetof(struct arguments, field)
#define CHOICE(name) "|" #name

static int set_format(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    int status = cmd_set_choice(target, flag, typed, value);
    if (strcasecmp(value, "csv") == 0)
        cmd_say("for CSV, use krc read --csv -e > FILE");
    return status;
}

static const struct cmd_flag target_flags[] = {
    {0, "to", "DIR|sqlite:FILE|s3://...",
     "write to DIR/TOPIC-PARTITION.jsonl, to the table `records` of a SQLite file, or to "
     "s3://BUCKET/PREFIX, which then also contains the replay's state",
     .set = cmd_set_text, AT(options.to), .repeat = CMD_REPEAT_REFUSED,
     .brief = "write to a directory, a SQLite file or a bucket"},
    {0, "format", &KRC_FORMATS(CHOICE)[1],
     "write JSON lines, raw values with the delimiter of -D, log segments, or Parquet files in "
     "DIR/TOPIC/. Segments hold whole committed batches, so they stop before a batch that crosses "
     "-c or --until",
     .set = set_format, AT(options.format), .brief = "choose the file format (default jsonl)"},
    {'D', NULL, "DELIMITER",
     "write this after each value instead of a newline (--format raw); \\n \\t \\r \\xNN",
     .set = set_delimiter},
    {0, "encoding", "base64", "write all keys, values and headers in base64 (--format jsonl)",
     .set = cmd_set_constant, AT(options.base64)},
    {0, "compress", "gzip|zstd|lz4|none",
     "compress the files at the fastest level, or at the level that you name: gzip:1 to gzip:9, "
     "zstd:1 to zstd:19. Parquet uses zstd by default. lz4 is only for Parquet",
     .set = set_compression, .brief = "compress the files"},
    {0},
};

static const struct cmd_flag run_flags[] = {
    {0, "rotate", "1GiB|1h",
     "begin a new file when one has N bytes (also KiB, MiB, GiB, TiB, KB, MB, GB, TB), or when "
     "a batch's time enters a later period of this length, such as 15min, 1h or 1d (UTC). "
     "With --follow, Parquet, --partition-by and buckets then commit once in a period, and at "
     "least hourly",
     .set = set_rotation},
    {0, "jobs", "N",
     "use N threads (default: one for each partition, as far as processors and memory allow; with "
     "--follow, 1); threads beyond the number of partitions help with compression",
     .set = cmd_set_number, AT(jobs), .least = 1, .most = 1024},
    {0, "follow", NULL,
     "keep waiting for new records from a cluster, until Ctrl-C or --until @TIME; commit each "
     "record within 5 s, or within 10 minutes for Parquet, --partition-by and buckets "
     "(commit.max.delay.ms, --rotate)",
     .set = cmd_set_true, AT(options.follow), .brief = "keep waiting for new records"},
    {0, "new-history", NULL,
     "continue in new files (TOPIC-PARTITION.h2...) if the topic was recreated, or the log was "
     "truncated below the offsets already written",
     .set = cmd_set_true, AT(options.new_history)},
    {0, "new-losses-only", NULL, "exit with 3 only for losses that no earlier run has reported",
     .set = cmd_set_property, AT(source.config), .property = "replay.new.losses.only"},
    {0, "with-groups", NULL,
     "also save the topics' settings, all groups' offsets and restore points, for krc restore "
     "(--format segment)",
     .set = cmd_set_true, AT(with_groups)},
    {0, "commit", NULL,
     "also commit to the cluster's group (-g); the next run still starts at the store's offsets",
     .set = cmd_set_true, AT(commits)},
    {0, "join", NULL,
     "share the partitions with the other members of the group (-g), and commit to that group. "
     "Each member needs its own --to, except in a bucket, which all members share. Each record "
     "ends up in exactly one output, even after a crash. Each assignment of a partition starts a "
     "new file. A member that restarts with the same --to gets its partitions back at once. With a "
     "bucket or a lost output, that takes session.timeout.ms, unless each member sets -X "
     "group.instance.id=NAME. Without --follow, status 0 covers only this member's partitions",
     .set = cmd_set_true, AT(options.join)},
    {0, "recover", NULL,
     "finish the files that a killed run has committed, and exit; this needs the cluster only "
     "after --join, to check the last commits",
     .set = cmd_set_true, AT(options.recover)},
    {0},
};

static int check_group(struct arguments *arguments)
{
    const struct krc_replay_options *options = &arguments->options;
    struct cmd_source *source = &arguments->source;
    if ((options->join || arguments->commits) &&
        cmd_source_check_group(source, "replay", options->join) != CMD_DONE)
        return CMD_USAGE;
    if (arguments->with_groups &&
        (options->format != KRC_REPLAY_SEGMENT || !cmd_source_is_cluster(source)))
        return cmd_usage("replay: --with-groups needs --format segment, and a cluster (-b)");
    if (arguments->with_groups && krc_config_skips_existing(source->config))
        return cmd_usage("replay: auto.offset.reset=%s would leave existing records out of the "
                         "backup: leave it out",
                         krc_config_get(source->config, "auto.offset.reset"));
    if (options->join && arguments->commits)
        return cmd_usage("replay: --join commits to the group: leave out --commit");
    if (options->join)
        return cmd_source_check_join(source, "replay", "reads partitions to their end");
    return arguments->commits ? cmd_configure(source->config, "commit.to.group", "true") : CMD_DONE;
}

/* The options take whole hours, and a property takes other periods. */
static int configure_period(struct arguments *arguments)
{
    char text[24];
    int64_t ms = arguments->period_ms;
    bool is_hours = ms % HOUR_MS == 0;
    if (ms == 0)
        return CMD_DONE;
    long long set_ms =
        strtoll(krc_config_get(arguments->source.config, "rotate.interval.ms"), NULL, 10);
    if (set_ms != 0 && set_ms != ms &&
        !krc_config_is_from_file(arguments->source.config, "rotate.interval.ms"))
        return cmd_usage(
            "replay: --rotate contradicts -X rotate.interval.ms=%lld: leave out one of them",
            set_ms);
    arguments->options.rotate_hours = is_hours ? (int)(ms / HOUR_MS) : 0;
    snprintf(text, sizeof text, "%lld", is_hours ? 0 : (long long)ms);
    return cmd_configure(arguments->source.config, "rotate.interval.ms", text);
}

static int check_follow(struct arguments *arguments)
{
    const struct cmd_source *source = &arguments->source;
    if (!arguments->options.follow && !arguments->options.join && cmd_awaits_time(source) &&
        krc_topic_set_may_grow(&source->selection))
        cmd_remark(
            "partitions that are created while the replay runs will not be read: add --follow");
    if (!arguments->options.follow)
        return CMD_DONE;
    if (!cmd_source_is_cluster(source))
        return cmd_usage(
            "replay: --follow needs a cluster: krc cannot wait for new records in a log directory");
    if (source->until.kind != CMD_TIME && source->until.kind != CMD_NOT_GIVEN)
        return cmd_usage(
            "replay: --follow can stop only at a timestamp: leave out -e, or use --until @TIME");
    return CMD_DONE;
}

static int check_recovery(struct arguments *arguments)
{
    int status = configure_period(arguments);
    return status == CMD_DONE && cmd_source_is_cluster(&arguments->source)
               ? cmd_source_check(&arguments->source, "replay")
               : status;
}

static int check(void *arg)
{
    struct arguments *arguments = arg;
    struct krc_replay_options *options = &arguments->options;
    struct cmd_source *source = &arguments->source;
    options->jobs = (int)arguments->jobs;
    options->max_records = source->max_messages;
    options->join |= options->recover;
    source->any_topic = options->recover;
    source->follows = options->follow;
    cmd_allow_rebuilt_cluster(source, options->follow); /* the library checks for an end */
    source->messages.shows_filtered = krc_config_get(source->config, "record.filter") != NULL;
    if (options->to == NULL || options->to[0] == '\0')
        return cmd_usage("replay: no output: name a directory or sqlite:FILE with --to");
    if (replay_check_target(options) != CMD_DONE)
        return CMD_USAGE;
    if (options->delimiter.data != NULL && options->format != KRC_REPLAY_RAW)
        return cmd_usage("replay: -D needs --format raw");
    if (options->base64 &&
        (options->format != KRC_REPLAY_JSONL || strncmp(options->to, "sqlite:", 7) == 0))
        return cmd_usage("replay: --encoding base64 needs --format jsonl");
    bool saves_schemas = source->has_registry && options->format == KRC_REPLAY_SEGMENT;
    bool is_asked = strcmp(krc_config_get(source->config, "save.schemas"), "true") == 0;
    int status = saves_schemas && !is_asked ? cmd_configure(source->config, "save.schemas", "auto")
                                            : CMD_DONE;
    if (status == CMD_DONE)
        status = cmd_choose_source(source, true);
    if (options->recover) /* only the output knows whether it needs a cluster */
        return status == CMD_DONE ? check_recovery(arguments) : status;
    if (status == CMD_DONE)
        status = check_group(arguments);
    if (status == CMD_DONE)
        status = configure_period(arguments);
    if (status == CMD_DONE)
        status = cmd_announce_whole_logs(source);
    if (status != CMD_DONE)
        return status;
    if (source->from.kind == CMD_NOT_GIVEN)
        source->from.kind = CMD_STORED;
    status = cmd_source_check(source, "replay");
    if (status == CMD_DONE)
        status = cmd_configure_window(source);
    return status == CMD_DONE ? check_follow(arguments) : status;
}

static int run_with_metrics(void *arg)
{
    struct arguments *arguments = arg;
    cmd_explain_filters(arguments->source.config, &arguments->source.from);
    cmd_explain_empty_range(&arguments->source.from, &arguments->source.until);
    return metrics_run(&arguments->metrics, &arguments->source, replay_all, arguments);
}

static int start(const struct cmd_command *self, int argc, char **argv)
{
    struct arguments arguments = {.jobs = KRC_AUTO_JOBS};
    return cmd_run(self, &arguments, &arguments.source, argc, argv);
}

static const struct cmd_section sections[] = {
    {"Output", target_flags, 0},
    {NULL, cmd_output_flags, offsetof(struct arguments, source)},
    {NULL, run_flags, 0},
    {NULL, cmd_decode_flags, offsetof(struct arguments, source)},
    {CMD_FILTER_TITLE, cmd_filter_flags, offsetof(struct arguments, source.config)},
    CMD_SOURCE(struct arguments, source),
    {"Metrics", metrics_flags, offsetof(struct arguments, metrics)},
    {0},
};

const struct cmd_command cmd_replay = {
    .name = "replay",
    .summary = "write records exactly once to files or SQLite",
    .usage = "--to DIR|sqlite:FILE -b HOST:PORT -t TOPIC [flags]\n"
             "--to s3://BUCKET/PREFIX -b HOST:PORT -t TOPIC [flags]\n"
             "--to DIR|sqlite:FILE -d DIR [-t TOPIC] [flags]",
    .text =
        "Write each record exactly once. If a replay is killed, run the same command again: it "
        "continues where it stopped, and the output is the same as that of an uninterrupted "
        "run. With --follow or --join, the records are the same, but compressed bytes may "
        "differ. The offset store is DIR/krc.db, unless --store names another file. -o applies "
        "only to partitions that no earlier run has started; a start or an end that contradicts "
        "the output is refused. -c N ends the replay when its "
        "output has N records, over all partitions.\n",
    .common = "-b|-d|-t|--to|--format|--compress|--follow|-o|--until|-F",
    .examples = "  krc replay -b localhost:9092 -t orders --to archive --compress zstd\n"
                "  krc replay -b localhost:9092 -t orders --to sqlite:orders.db --follow\n"
                "  krc replay -b localhost:9092 -t orders --to lake --format parquet --portable\n"
                "  krc replay -d /var/lib/kafka --to segments --format segment",
    .sections = sections,
    .notes = cmd_record_notes,
    .main = start,
    .check = check,
    .run = run_with_metrics,
};
