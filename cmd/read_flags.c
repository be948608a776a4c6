/*
 * krc read: its flags.
 */

#include <krc-bindings.h>

#include "cmd/cmd.h"
#include "cmd/common/decode_flags.h"
#include "cmd/common/filter_flags.h"
#include "cmd/common/partitions.h"
#include "cmd/common/report.h"
#include "cmd/common/run.h"
#include "cmd/common/verdict.h"
#include "cmd/read.h"

static int set_output(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    struct read_options *options = target;
    enum read_output output = (enum read_output)flag->least;
    (void)typed;
    (void)value;
    if (options->output != READ_DELIMITED && options->output != output)
        return cmd_usage("read: %s--json, --digest and -f exclude each other",
                         output == READ_CSV || options->output == READ_CSV ? "--csv, " : "");
    options->output = output;
    return CMD_DONE;
}

static int set_json(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    ((struct read_options *)target)->has_short_json = strcmp(typed, "-J") == 0;
    return set_output(target, flag, typed, value);
}

static int set_format(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    struct cmd_format *format = &((struct read_options *)target)->format;
    const char *reason;
    ((struct read_options *)target)->format_text = value;
    cmd_format_free(format);
    *format = (struct cmd_format){.says_null = format->says_null};
    if (!cmd_format_parse(format, value, &reason))
        return cmd_usage("%s \"%s\": %s", typed, value, reason);
    return set_output(target, flag, typed, value);
}

#define AT(field) .at = offsetof(struct read_options, field)

static const struct cmd_flag flags[] = {
    {'J', "json", NULL, "print one JSON object per line", .set = set_json, .least = READ_JSON},
    {0, "encoding", "base64|json",
     "base64 encodes all keys, values and headers; json embeds each value that is valid JSON in "
     "the field valueJson (--json)",
     .set = cmd_set_choice, AT(encoding), .least = KRC_JSON_BASE64},
    {0, "csv", NULL, "print CSV with a header, for spreadsheets", .set = set_output,
     .least = READ_CSV},
    {0, "columns", "[NAME=]PATH,...",
     "give --csv a column for each of these fields, such as offset,key.id,value.user.name",
     .set = cmd_set_text, AT(columns), .repeat = CMD_REPEAT_REFUSED},
    {0, "count", NULL, "print only the number of records; exit as with -e, and commit nothing",
     .set = cmd_set_true, AT(counts)},
    {'f', "format", "FORMAT",
     "print in this format: %t topic, %p partition, %o offset, %T timestamp, %I the same in ISO "
     "8601, "
     "%k key, %s value, %K and %S their lengths (-1: null), %h headers, %R the value's length as a "
     "binary int32, %%; \\n \\t \\r \\xNN. '' reads and checks everything, and prints nothing",
     .set = set_format, .least = READ_FORMAT,
     .brief = "print in a format such as '%p %o %k %s\\n'"},
    {'D', NULL, "DELIMITER", "print this after each value instead of a newline",
     .set = cmd_set_text, AT(delimiter)},
    {'K', NULL, "DELIMITER", "print the key and this before each value", .set = cmd_set_text,
     AT(key_delimiter)},
    {'Z', NULL, NULL, "print NULL for null keys and values", .set = cmd_set_true,
     AT(format.says_null)},
    {'u', NULL, NULL, "write unbuffered output", .set = cmd_set_true, AT(unbuffered)},
    {'O', NULL, NULL,
     "end with a line for each partition: topic, partition, log start, committed, position, last "
     "stable offset, high watermark, log end",
     .set = cmd_set_true, AT(shows_offsets)},
    {0, "digest", NULL,
     "print no records, but a line for each partition: topic, partition, first, next, records, "
     "CRC-32C of offsets, times, keys and values",
     .set = set_output, .least = READ_DIGEST},
    {0, "commit", NULL,
     "commit to the cluster's group (-g); with --store, the group gets a copy, and the next run "
     "still starts at the store's offsets",
     .set = cmd_set_true, AT(commits)},
    {0, "join", NULL,
     "read as a member of the group (-g), which assigns partitions, and commit to it",
     .set = cmd_set_true, AT(joins)},
    {0},
};

static const struct cmd_flag latest_flags[] = {
    {0, "latest-per-key", NULL,
     "print, at the end, the last record of each key in its partition, unless it is a tombstone",
     .set = cmd_set_true, AT(latest_per_key)},
    {0},
};

static int check_latest(const struct read_options *options)
{
    if (options->joins || options->commits ||
        krc_config_get(options->source.config, "offset.store.file") != NULL)
        return cmd_usage(
            "read: --latest-per-key commits no offsets: leave out --store, --commit and --join");
    return options->source.follows
               ? cmd_usage("read: --latest-per-key needs an end: add -e or --until")
               : CMD_DONE;
}

/* Checks the store or the group that offsets come from. */
static int check_offsets(struct read_options *options, bool is_cluster)
{
    const krc_config *config = options->source.config;
    bool has_store = krc_config_get(config, "offset.store.file") != NULL;
    bool has_group = krc_config_get(config, "group.id") != NULL;
    if ((options->joins || options->commits || (config->group_commit && has_group)) &&
        cmd_source_check_group(&options->source, "read", options->joins) != CMD_DONE)
        return CMD_USAGE;
    if (options->source.auto_commit == CMD_AUTO_COMMIT_GIVEN && !options->joins &&
        !options->commits)
        return cmd_refuse_auto_commit();
    if (options->joins && has_store)
        return cmd_usage("read: --join uses the group's committed offsets: leave out --store");
    int status = options->joins
                     ? cmd_source_check_join(&options->source, "read", "follows the topics")
                     : CMD_DONE;
    if (status != CMD_DONE)
        return status;
    if (!has_store && !is_cluster && has_group)
        return cmd_usage("read: -g needs a cluster or an offset store: name it with --store");
    if (!has_store && !has_group && options->source.from.kind == CMD_STORED)
        return cmd_usage("read: -o stored needs an offset store: name it with --store%s",
                         is_cluster ? ", or a group with -g" : "");
    if ((has_store || has_group) && options->source.from.kind == CMD_NOT_GIVEN)
        options->source.from.kind = CMD_STORED;
    if (options->source.from.kind == CMD_NOT_GIVEN && krc_config_skips_existing(config))
        return cmd_usage("read: auto.offset.reset=%s chooses the start only with a group or a "
                         "store: name the start with -o",
                         krc_config_get(config, "auto.offset.reset"));
    return options->commits ? cmd_configure(options->source.config, "commit.to.group", "true")
                            : CMD_DONE;
}

/* Then an archive's files are looked up for all partitions at once. */
static int announce_start(const struct cmd_source *source)
{
    char text[24];
    snprintf(text, sizeof text, "%lld", (long long)source->from.number);
    return cmd_configure(source->config, "archive.start.ms", text);
}

/* Other tools, and krc replay, take the name of a format, or a template with braces. */
static int check_format(const char *text)
{
    static const char name_characters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-";
    bool is_name = strlen(text) > 2 && text[strspn(text, name_characters)] == '\0';
    if (!is_name && (strchr(text, '%') != NULL || strchr(text, '{') == NULL))
        return CMD_DONE;
    return cmd_usage("read: -f (--format) would print the text \"%s\" for each record; %s", text,
                     cmd_is_listed("json|jsonl", text) ? "for JSON lines, use -J"
                     : strcasecmp(text, "csv") == 0    ? "for CSV, use --csv"
                     : cmd_is_listed("parquet|segment", text)
                         ? "for such files, use krc replay --to DIR --format"
                         : "use -J, --csv, or fields such as -f '%k\\t%s\\n'");
}

static int check_output(struct read_options *options)
{
    if (options->output == READ_FORMAT && check_format(options->format_text) != CMD_DONE)
        return CMD_USAGE;
    if (options->encoding != KRC_JSON_TEXT && options->output != READ_JSON)
        return cmd_usage("read: --encoding needs --json");
    if (options->columns != NULL && options->output != READ_CSV)
        return cmd_usage("read: --columns needs --csv");
    if (options->shows_offsets && (options->counts || options->output == READ_CSV))
        return cmd_usage("read: -O would add other lines to --csv or --count: use krc topics");
    if (!options->counts)
        return CMD_DONE;
    if (options->output == READ_DIGEST)
        return cmd_usage("read: --count and --digest exclude each other");
    if (options->joins || options->commits)
        return cmd_usage("read: --count commits no offsets: leave out --commit and --join");
    options->output = READ_COUNT;
    options->columns = NULL;
    return CMD_DONE;
}

static int check(void *arg)
{
    struct read_options *options = arg;
    int status = check_output(options);
    if (status == CMD_DONE)
        status = cmd_source_check(&options->source, "read");
    bool is_cluster = cmd_source_is_cluster(&options->source);
    if (status == CMD_DONE)
        status = check_offsets(options, is_cluster);
    if (status == CMD_DONE)
        status = cmd_configure_window(&options->source);
    if (status == CMD_DONE && !is_cluster)
        status = options->source.from.kind == CMD_TIME ? announce_start(&options->source)
                                                       : cmd_announce_whole_logs(&options->source);
    if (status != CMD_DONE)
        return status;
    if (options->counts && is_cluster && options->source.until.kind == CMD_NOT_GIVEN)
        options->source.until.kind = CMD_END;
    options->source.follows = is_cluster && options->source.until.kind == CMD_NOT_GIVEN;
    cmd_allow_rebuilt_cluster(&options->source, options->source.follows);
    if (options->output == READ_DELIMITED &&
        !cmd_format_delimited(&options->format, options->key_delimiter,
                              options->delimiter != NULL ? options->delimiter : "\n")) {
        krc_error error;
        cmd_error(&error, KRC_E_NOMEM, "out of memory");
        return cmd_fail(&error);
    }
    options->source.messages.shows_filtered =
        options->latest_per_key || krc_config_get(options->source.config, "record.filter") != NULL;
    return options->latest_per_key ? check_latest(options) : CMD_DONE;
}

static int run_with_metrics(void *arg)
{
    struct read_options *options = arg;
    read_explain_output(options);
    cmd_explain_filters(options->source.config, &options->source.from);
    cmd_explain_empty_range(&options->source.from, &options->source.until);
    return metrics_run(&options->metrics, &options->source, read_all, options);
}

static int start(const struct cmd_command *self, int argc, char **argv)
{
    struct read_options options = {.source.auto_commit = CMD_AUTO_COMMIT_POSSIBLE,
                                   .output = READ_DELIMITED};
    int status = cmd_run(self, &options, &options.source, argc, argv);
    cmd_format_free(&options.format);
    return status;
}

static const struct cmd_section sections[] = {
    {"Output", flags, 0},
    {NULL, cmd_output_flags, offsetof(struct read_options, source)},
    {NULL, cmd_decode_flags, offsetof(struct read_options, source)},
    {CMD_FILTER_TITLE, cmd_filter_flags, offsetof(struct read_options, source.config)},
    {NULL, latest_flags, 0},
    CMD_SOURCE(struct read_options, source),
    {"Metrics", metrics_flags, offsetof(struct read_options, metrics)},
    {0},
};

const struct cmd_command cmd_read = {
    .name = "read",
    .summary = "print the records of topics",
    .task = "Read records, or copy them to files",
    .usage = "-b HOST:PORT -t TOPIC [flags]\n"
             "-d DIR [-t TOPIC] [flags]",
    .text = "Print records: by default the value and a newline. krc waits for new records from a "
            "cluster until Ctrl-C, unless -e or --until sets an end. With --store or --commit, it "
            "commits offsets after it has printed the records, so each record is printed at least "
            "once.\n",
    .common = "-b|-d|-t|-o|-e|-c|-g|-J|-f|-F|-X",
    .examples = "  krc read -b localhost:9092 -t orders -e\n"
                "  krc read -b localhost:9092 -t orders -o @-10m -J | jq .value\n"
                "  krc read -d /var/lib/kafka -t orders -f '%p %o %k %s\\n'",
    .sections = sections,
    .notes = cmd_record_notes,
    .main = start,
    .check = check,
    .run = run_with_metrics,
};
