/*
 * krc offsets: its flags, and which action uses which.
 */
#include "cmd/offsets/offsets.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/common/help.h"
#include "cmd/common/mistyped.h"
#include "cmd/common/parse.h"
#include "cmd/common/report.h"
#include "cmd/common/run.h"
#include "cmd/common/times.h"
#include "cmd/common/verdict.h"

/* ---- Flags ----------------------------------------------------------------------------------- */

static int parse_datetime(const char *typed, const char *value, int64_t *ms)
{
    struct cmd_offset_spec time = {0};
    if (!cmd_parse_time(value, &time))
        return cmd_usage("%s \"%s\": must be a time such as 2026-01-31T12:00:00.000Z (default: "
                         "UTC), 2026-01-31, or -10m",
                         typed, value);
    *ms = time.number;
    return cmd_check_time_unit(typed, &time);
}

static int parse_target(const struct offsets_options *options, const char *typed, int64_t *number)
{
    const char *value = options->target_value;
    switch (options->target) {
    case TO_OFFSET:
        if (!cmd_parse_number(value, number) || *number < 0)
            return cmd_usage("%s \"%s\": must be 0 or greater", typed, value);
        return CMD_DONE;
    case SHIFT_BY:
        if (!cmd_parse_number(value + (value[0] == '+' && value[1] != '-'), number))
            return cmd_usage("%s \"%s\": must be a number, such as -10 or +10", typed, value);
        return CMD_DONE;
    case TO_DATETIME:
        return parse_datetime(typed, value, number);
    case BY_DURATION:
        if (!cmd_parse_duration(value, number))
            return cmd_usage("%s \"%s\": use " CMD_DURATIONS, typed, value);
        return CMD_DONE;
    default:
        return CMD_DONE;
    }
}

static int set_target(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    struct offsets_options *options = target;
    if (options->target_flag != NULL && strcmp(options->target_flag, flag->name) == 0)
        return cmd_usage("--%s is given twice: give one target", flag->name);
    if (options->target_flag != NULL)
        return cmd_usage("--%s and --%s exclude each other", options->target_flag, flag->name);
    options->target = (enum offsets_target)flag->least;
    options->target_flag = flag->name;
    options->target_value = value;
    return parse_target(options, typed, &options->target_number);
}

static bool names_group(const struct offsets_options *options, const char *group)
{
    return krc_partition_map_find(&options->named_groups, group, 0) != NULL;
}

static int add_group(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    struct offsets_options *options = target;
    (void)flag;
    if (names_group(options, value))
        return CMD_DONE;
    if (KRC_GROW(options->groups, options->group_count, NULL) < 0 ||
        krc_partition_map_add(&options->named_groups, value, 0, 0, NULL) < 0)
        return cmd_check_value(typed, value, "out of memory");
    options->groups[options->group_count++] = value;
    options->group = options->group_count == 1 ? value : NULL;
    return CMD_DONE;
}

/* ---- Rows of the tables of flags ------------------------------------------------------------- */

#define AT(field) .at = offsetof(struct offsets_options, field)
#define STORE                             \
    {0,                                   \
     "store",                             \
     "FILE",                              \
     "use the offsets of a SQLite store", \
     .set = cmd_set_text,                 \
     AT(store),                           \
     .property = "offset.store.file",     \
     .repeat = CMD_REPEAT_REFUSED}
#define GROUP(help)          \
    {'g',                    \
     "group",                \
     "GROUP",                \
     help,                   \
     .set = cmd_set_text,    \
     AT(group),              \
     .property = "group.id", \
     .repeat = CMD_REPEAT_REFUSED}
#define GROUPS(help) {'g', "group", "GROUP", help "; repeatable", .set = add_group}
#define ALL_GROUPS(help) {0, "all-groups", NULL, help, .set = cmd_set_true, AT(all_groups)}
#define JSON(help) {'J', "json", NULL, help, .set = cmd_set_true, AT(json)}
#define DRY_RUN(help) {0, "dry-run", NULL, help, .set = cmd_set_true, AT(dry_run)}
#define ISOLATION                                                             \
    {0,                                                                       \
     "isolation-level",                                                       \
     "LEVEL",                                                                 \
     "choose where the end is: read_committed (default) or read_uncommitted", \
     .set = cmd_set_property,                                                 \
     AT(source.config),                                                       \
     .property = "isolation.level"}
#define MOVED_CLUSTER                                                   \
    {0,                                                                 \
     "moved-cluster",                                                   \
     NULL,                                                              \
     "use the store's offsets although they belong to another cluster", \
     .set = cmd_set_property,                                           \
     AT(source.config),                                                 \
     .property = "offset.store.moved.cluster"}
#define TIMEOUT                              \
    {0,                                      \
     "timeout-ms",                           \
     "N",                                    \
     "exit if no response arrives for N ms", \
     .set = cmd_set_number,                  \
     AT(source.timeout_ms),                  \
     .most = INT32_MAX}

/* ---- Checks ---------------------------------------------------------------------------------- */

/* Whether the flags name the offsets, and the log where it is needed. */
static int check_place(const struct offsets_options *options)
{
    const struct offsets_action *action = options->action;
    const char *name = action->command.name;
    bool has_log = offsets_have_log(options);
    if (action->needs_log && !has_log)
        return cmd_usage("%s: needs the log: name it with -b or -d", name);
    if (options->store == NULL && options->source.config->adds_tables)
        return cmd_usage("%s: --add-tables needs a database: name it with --store", name);
    if (options->store != NULL || options->source.has_servers)
        return CMD_DONE;
    if (!has_log)
        return cmd_usage("%s: no offsets: name a store with --store, a cluster with -b%s", name,
                         action->writes ? "" : ", or a log directory with -d");
    if (action->writes)
        return cmd_usage(
            "%s: cannot change a log directory: name a store with --store, or a cluster with -b",
            name);
    return CMD_DONE;
}

/* The property group.id selects no group here: a file that has it may be an application's. */
static int check_groups(const struct offsets_options *options)
{
    const char *name = options->action->command.name;
    const char *property = krc_config_get(options->source.config, "group.id");
    if (options->all_groups && options->group_count > 0)
        return cmd_usage("%s: -g and --all-groups exclude each other", name);
    if (property == NULL || krc_config_is_from_file(options->source.config, "group.id"))
        return CMD_DONE;
    if (options->group_count > 0 && !names_group(options, property))
        return cmd_usage(
            "%s: -X group.id names another group than -g does: name each group with -g", name);
    if (options->group_count == 0 && options->group == NULL)
        CMD_FIND(NOTE, KRC_NOWHERE, "-X group.id selects no group in krc %s: use -g", name);
    return CMD_DONE;
}

static int check(void *arg)
{
    struct offsets_options *options = arg;
    struct cmd_source *source = &options->source;
    int status = cmd_choose_source(source, options->store == NULL || options->action->needs_log);
    source->has_servers = cmd_source_is_cluster(source);
    if (status == CMD_DONE)
        status = check_place(options);
    if (status == CMD_DONE)
        status = check_groups(options);
    return status == CMD_DONE ? cmd_limit_timeout(source->config, source->timeout_ms) : status;
}

static int act(void *arg)
{
    const struct offsets_options *options = arg;
    return options->action->act(options);
}

static int start(const struct cmd_command *self, int argc, char **argv)
{
    struct offsets_options options = {.action = (const struct offsets_action *)self,
                                      .source = {.may_be_empty = true}};
    int status = cmd_run(self, &options, &options.source, argc, argv);
    free(options.groups);
    krc_partition_map_free(&options.named_groups);
    return status;
}

/* Puts an @ before a time such as -1h, which getopt would read as flags. */
static int start_at(const struct cmd_command *self, int argc, char **argv)
{
    static char time[24];
    for (int i = 1; i < argc && *time == '\0'; i++)
        if (argv[i][0] == '-' && cmd_parse_moment(argv[i], &(int64_t){0}) &&
            !cmd_takes_next(&cmd_offsets, argv[i - 1])) {
            snprintf(time, sizeof time, "@%s", argv[i]);
            argv[i] = time;
        }
    return start(self, argc, argv);
}

/* ---- Actions --------------------------------------------------------------------------------- */

#define RUN_FROM(first) .notes = cmd_offsets_notes, .main = (first), .check = check, .run = act
#define RUN RUN_FROM(start)
#define LOGS {"Logs and partitions", cmd_log_flags, offsetof(struct offsets_options, source)}
#define MESSAGES {"Messages, on stderr", cmd_message_format_flags, 0}
#define PLACES                                                                                 \
    "The offsets are in a SQLite store (--store, with -b or -d for the logs), in a cluster's " \
    "groups (-b), or in a log directory's __consumer_offsets (-d)."
#define UNDECIDED                                                                                \
    "Lag ends at the last stable offset; offsets beyond it, in or after open transactions, are " \
    "undecided. Lag is 0 if no deliverable record is left, for example only transaction markers."
#define MARKS                                                                                \
    "krc flags an offset if it is outside the log, or if an open transaction holds a newer " \
    "commit for it."
#define INSIDE                                                                                     \
    "With -b or -d, krc refuses an offset beyond the end of the log. It replaces an offset whose " \
    "records were deleted with the log start, and exits with 3. krc refuses to change a "          \
    "cluster's group while it has members, or if it only has a copy of the offsets in a store."

static const struct cmd_flag list_flags[] = {
    STORE,
    GROUP("select a group (default: all)"),
    JSON("print one JSON object per line"),
    MOVED_CLUSTER,
    TIMEOUT,
    {0},
};
static const struct cmd_section list_sections[] = {{"Flags", list_flags, 0}, LOGS, MESSAGES, {0}};

const struct offsets_action cmd_offsets_list = {
    .command = {.name = "offsets list",
                .summary = "list committed offsets, with log offsets and lag",
                .usage = "--store FILE|-b HOST:PORT|-d DIR [flags]",
                .text = "List each partition's committed offset. With -b or -d, also show the "
                        "start and end offsets of the log, and the lag.\n\n" PLACES "\n\n" UNDECIDED
                        " " MARKS "\n",
                .common = "-b|-d|--store|-g|-t|-J|-F",
                .examples = "  krc offsets list -b localhost:9092 -g billing\n"
                            "  krc offsets list --store archive/krc.db -b localhost:9092",
                .sections = list_sections,
                RUN},
    .act = offsets_list,
};

static const struct cmd_flag lag_flags[] = {
    STORE,
    GROUPS("select a group"),
    ALL_GROUPS("select all groups (the default)"),
    JSON("print one JSON object per line"),
    {0, "from-file", "PATH",
     "use the offsets of a file or a Spark checkpoint; -g then names their group",
     .set = cmd_set_text, AT(file), .repeat = CMD_REPEAT_REFUSED},
    {0, "exact", NULL, "count the records that would be delivered", .set = cmd_set_true, AT(exact)},
    MOVED_CLUSTER,
    TIMEOUT,
    {0},
};
static const struct cmd_section lag_sections[] = {{"Flags", lag_flags, 0}, LOGS, MESSAGES, {0}};

const struct offsets_action cmd_offsets_lag = {
    .command = {.name = "offsets lag",
                .summary = "show the lag of consumer groups",
                .usage = "--store FILE|-b HOST:PORT|-d DIR [flags]",
                .text = "Show each partition's lag. This needs -b or -d.\n\n" PLACES
                        "\n\n" UNDECIDED " " MARKS "\n",
                .common = "-b|-d|--store|-g|-t|--exact|-J|-F",
                .examples = "  krc offsets lag -b localhost:9092\n"
                            "  krc offsets lag -b localhost:9092 -g billing --exact",
                .sections = lag_sections,
                RUN},
    .act = offsets_lag,
    .needs_log = true,
};

static const struct cmd_flag export_flags[] = {
    STORE,
    GROUP("select a group (default: all)"),
    JSON("print a JSON array"),
    ISOLATION,
    MOVED_CLUSTER,
    TIMEOUT,
    {0},
};
static const struct cmd_section export_sections[] = {
    {"Flags", export_flags, 0}, LOGS, MESSAGES, {0}};

const struct offsets_action cmd_offsets_export = {
    .command = {.name = "offsets export",
                .summary = "print committed offsets as CSV or JSON",
                .usage = "--store FILE|-b HOST:PORT|-d DIR [flags]",
                .text = "Print committed offsets as CSV, as kafka-consumer-groups.sh does, or as a "
                        "JSON array.\n\n" PLACES " " MARKS "\n",
                .common = "-b|-d|--store|-g|-t|-J|-F",
                .examples = "  krc offsets export -b localhost:9092 -g billing > billing.csv",
                .sections = export_sections,
                RUN},
    .act = offsets_export,
};

static const struct cmd_flag import_flags[] = {
    STORE,
    GROUP("import only this group; if the file has a single group, import it under this name "
          "(default: the file's group; in a store: \"default\")"),
    {0, "add-tables", NULL, "create krc's tables if --store names an application's database",
     .set = cmd_set_property, AT(source.config), .property = "offset.store.add.tables"},
    {0, "execute", NULL, "commit the offsets (the default)", .set = cmd_set_true, AT(execute)},
    DRY_RUN("change nothing, only show the plan"),
    ISOLATION,
    MOVED_CLUSTER,
    TIMEOUT,
    {0},
};
static const struct cmd_section import_sections[] = {
    {"Flags", import_flags, 0}, LOGS, MESSAGES, {0}};

const struct offsets_action cmd_offsets_import = {
    .command =
        {.name = "offsets import",
         .summary = "commit the offsets of a CSV or JSON file",
         .usage = "--store FILE|-b HOST:PORT [FILE] [flags]",
         .text =
             "Commit the offsets in a CSV file, a JSON file (also from Spark or a Connect sink), "
             "or a Spark checkpoint. If FILE is missing or is -, read standard input. " INSIDE "\n",
         .common = "-b|--store|-g|--dry-run|-F",
         .examples = "  krc offsets import -b localhost:9092 -g billing --dry-run billing.csv\n"
                     "  krc offsets import --store krc.db billing.csv",
         .sections = import_sections,
         .operand = offsetof(struct offsets_options, file),
         RUN},
    .act = offsets_import,
    .writes = true,
};

#define LOG " (needs -b or -d)"

static const struct cmd_flag targets[] = {
    {0, "to-earliest", NULL, "move to the log start offset" LOG, .set = set_target,
     .least = TO_EARLIEST},
    {0, "to-latest", NULL, "move to the end" LOG, .set = set_target, .least = TO_LATEST},
    {0, "to-offset", "N", "move to offset N", .set = set_target, .least = TO_OFFSET},
    {0, "shift-by", "N", "move by N offsets: 10 or -10", .set = set_target, .least = SHIFT_BY},
    {0, "to-current", NULL, "commit the current offset again", .set = set_target,
     .least = TO_CURRENT},
    {0, "to-datetime", "TIME", "move to YYYY-MM-DD[Thh:mm:ss[.sss]][Z|+hh:mm], MS, now or -10m" LOG,
     .set = set_target, .least = TO_DATETIME},
    {0, "by-duration", "DURATION", "move back from now by 90min, 2d or PT2H30M" LOG,
     .set = set_target, .least = BY_DURATION},
    {0, "from-file", "FILE", "move to the offsets of a CSV or JSON file", .set = set_target,
     .least = FROM_FILE},
    {0},
};

static const struct cmd_flag reset_flags[] = {
    STORE,
    GROUPS("select a group (default in a store: \"default\")"),
    ALL_GROUPS("select all groups that have offsets of the selected partitions"),
    {0, "rewind-only", NULL, "leave alone each partition that would move forward",
     .set = cmd_set_true, AT(only_rewinds)},
    {0, "strict", NULL,
     "exit with 3 if krc cannot prove that no record from the time on was deleted",
     .set = cmd_set_property, AT(source.config), .property = "strict"},
    {0, "execute", NULL, "commit the plan", .set = cmd_set_true, AT(execute)},
    DRY_RUN("change nothing, only show the plan (the default)"),
    ISOLATION,
    MOVED_CLUSTER,
    TIMEOUT,
    {0},
};
static const struct cmd_section reset_sections[] = {
    {"Targets", targets, 0}, {"Flags", reset_flags, 0}, LOGS, MESSAGES, {0}};

const struct offsets_action cmd_offsets_reset = {
    .command =
        {.name = "offsets reset",
         .summary = "reset a group's offsets, for example to a time",
         .usage = "TARGET --store FILE|-b HOST:PORT -g GROUP [-t TOPIC] [flags]",
         .text = "Show a plan of new offsets; --execute commits it. Without -t, krc "
                 "resets the topics in which the group has a committed offset. " INSIDE "\n",
         .common = "-b|--store|-g|-t|--to-earliest|--to-latest|--to-offset|--to-datetime|--"
                   "shift-by|--rewind-only|--execute|-F",
         .examples =
             "  krc offsets reset -b localhost:9092 -g billing --to-datetime -2h --rewind-only\n"
             "  krc offsets reset --store krc.db -g billing -t orders:0 --to-offset 42 \\\n"
             "    --execute",
         .sections = reset_sections,
         RUN},
    .act = offsets_reset,
    .writes = true,
};

static const struct cmd_flag at_flags[] = {
    JSON("print one JSON object per line"),
    TIMEOUT,
    {0},
};
static const struct cmd_section at_sections[] = {{"Flags", at_flags, 0}, LOGS, MESSAGES, {0}};

const struct offsets_action cmd_offsets_at = {
    .command = {.name = "offsets at",
                .summary = "show where topics begin and end, or their offsets at a time",
                .usage = "[WHERE] -b HOST:PORT|-d DIR [-t TOPIC] [flags]",
                .text = "Show the offsets of each partition's log, as kafka-get-offsets.sh does. "
                        "WHERE is one of the following; by default, krc shows the first five:\n\n"
                        "  earliest        the log start offset\n"
                        "  latest          the high watermark; in a log directory the log end\n"
                        "  max-timestamp   the record with the largest timestamp\n"
                        "  earliest-local  the first offset on the broker's own disks\n"
                        "  latest-tiered   the last record in tiered storage\n"
                        "  [@]TIME         the first record at or after MS, now, -10m or\n"
                        "                  YYYY-MM-DD[Thh:mm:ss]; without one, the end\n",
                .common = "-b|-d|-t|-J|-F",
                .examples = "  krc offsets at -b localhost:9092 -t orders\n"
                            "  krc offsets at @-1h -b localhost:9092 -t orders -J",
                .sections = at_sections,
                .operand = offsetof(struct offsets_options, where),
                RUN_FROM(start_at)},
    .act = offsets_at,
    .needs_log = true,
};

static const struct cmd_flag delete_flags[] = {
    STORE,
    GROUP("select the group"),
    {0, "execute", NULL, "delete what the plan shows", .set = cmd_set_true, AT(execute)},
    DRY_RUN("change nothing, only show the plan (the default)"),
    TIMEOUT,
    {0},
};
static const struct cmd_section delete_sections[] = {
    {"Flags", delete_flags, 0}, LOGS, MESSAGES, {0}};

const struct offsets_action cmd_offsets_delete = {
    .command =
        {.name = "offsets delete",
         .summary = "delete a group, or its offsets in some topics",
         .usage = "--store FILE|-b HOST:PORT -g GROUP [-t TOPIC] [flags]",
         .text = "Show which committed offsets a group would lose; --execute deletes them. Without "
                 "-t, the whole group is deleted. krc refuses to delete a running group, or its "
                 "offsets of a topic that a member is subscribed to. It also refuses to delete the "
                 "offsets that a replay needs to continue.\n",
         .common = "-b|--store|-g|-t|--execute|-F",
         .examples = "  krc offsets delete -b localhost:9092 -g billing\n"
                     "  krc offsets delete -b localhost:9092 -g billing -t orders --execute",
         .sections = delete_sections,
         RUN},
    .act = offsets_delete,
    .writes = true,
};

static const struct cmd_flag groups_flags[] = {
    GROUP("select a group (default: all)"),
    JSON("print one JSON object per line"),
    TIMEOUT,
    {0},
};
static const struct cmd_section groups_sections[] = {
    {"Flags", groups_flags, 0}, LOGS, MESSAGES, {0}};

const struct offsets_action cmd_offsets_groups = {
    .command =
        {.name = "offsets groups",
         .summary = "list groups with state, members and total lag",
         .usage = "-b HOST:PORT|-d DIR [-g GROUP] [-t TOPIC] [flags]",
         .text =
             "List consumer groups: type, state, number of members, assignor, "
             "coordinator, and total lag. A dash stands for an unknown value. With -t, list only "
             "the groups that have committed offsets in the topic, and their lag in it.\n",
         .common = "-b|-d|-g|-t|-J|-F",
         .examples = "  krc offsets groups -b localhost:9092\n"
                     "  krc offsets groups -b localhost:9092 -t orders -J",
         .sections = groups_sections,
         RUN},
    .act = offsets_groups,
    .needs_log = true,
};

static int refuse(const struct cmd_command *self, int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "-h") == 0)
        return cmd_short_help(self);
    if (argc > 1 && strcmp(argv[1], "--help") != 0)
        return cmd_refuse_word(self, argv[1][0] == '-' ? "" : argv[1]);
    return argc > 1 ? cmd_help(self) : cmd_refuse_word(self, "");
}

const struct cmd_command cmd_offsets = {
    .name = "offsets",
    .summary = "list, reset and migrate the offsets of consumer groups",
    .usage = "ACTION --store FILE|-b HOST:PORT|-d DIR [flags]",
    .text = PLACES "\n",
    .examples = "  krc offsets lag -b localhost:9092 -g billing",
    .main = refuse,
};
