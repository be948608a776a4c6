/*
 * krc offsets migrate: moves a group's committed offsets to a cluster whose topics are copies; here
 * are its flags.
 */
#include "cmd/offsets/migrate.h"

#include <krc-bindings.h>
#include <stdlib.h>
#include <string.h>

#include "base/vec.h"
#include "cmd/common/parse.h"
#include "cmd/common/report.h"
#include "cmd/common/verdict.h"

/* ---- Flags ----------------------------------------------------------------------------------- */

/* Sets the library's option of the same name. */
static int set_option(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    struct migrate *m = target;
    krc_error error;
    int rc = cmd_set_options(&m->options, CMD_OPTIONS({flag->name, value, typed}), &error);
    return rc == KRC_OK          ? CMD_DONE
           : rc == KRC_E_INVALID ? cmd_usage("%s", error.message)
                                 : cmd_fail(&error);
}

static int rename_topics(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    ((struct migrate *)target)->renames_topics = true;
    return set_option(target, flag, typed, value);
}

static bool has_group(const struct migrate *m, const char *group)
{
    for (size_t i = 0; i < m->group_count; i++)
        if (strcmp(m->groups[i], group) == 0)
            return true;
    return false;
}

static int add_group(struct migrate *m, const char *group)
{
    krc_error error;
    if (has_group(m, group))
        return CMD_DONE;
    if (KRC_GROW(m->groups, m->group_count, &error) < 0)
        return cmd_fail(&error);
    m->groups[m->group_count++] = group;
    return CMD_DONE;
}

static int set_group(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    (void)flag;
    (void)typed;
    return add_group(target, value);
}

static int load_target_properties(void *source, const struct cmd_flag *flag, const char *typed,
                                  char *path)
{
    struct migrate_place *to = (void *)((char *)source - offsetof(struct migrate_place, source));
    krc_error error;
    if (KRC_GROW(to->config_files, to->config_file_count, &error) < 0)
        return cmd_fail(&error);
    to->config_files[to->config_file_count++] = path;
    return cmd_load_properties(source, flag, typed, path);
}

#define AT(field) .at = offsetof(struct migrate, field)

static const struct cmd_flag from_flags[] = {
    {0, "store", "FILE", "read the offsets from a SQLite store; -b or -d name the logs",
     .set = cmd_set_text, AT(from.store), .property = "offset.store.file",
     .repeat = CMD_REPEAT_REFUSED},
    {'g', "group", "GROUP", "select a group (default in a store: \"default\"); repeatable",
     .set = set_group},
    {0, "all-groups", NULL, "select all groups; groups with members are reported, and not moved",
     .set = cmd_set_true, AT(all_groups)},
    {0, "skip-corrupt", NULL, "skip batches of the source that fail their checks",
     .set = cmd_set_property, AT(from.source.config), .property = "skip.corrupt.batches"},
    {0},
};

static const struct cmd_flag to_log_flags[] = {
    {0, "to-bootstrap-server", "HOST:PORT[,...]",
     "find the copied topics in this cluster, and commit to its group", .set = cmd_set_servers,
     .repeat = CMD_REPEAT_REFUSED},
    {0, "to-log-dir", "DIR", "find the logs in a log directory or an archive; repeatable",
     .set = cmd_add_log_dir},
    {0, "to-command-config", "FILE", "load a Java properties file for the target",
     .set = load_target_properties},
    {0},
};

static const struct cmd_flag to_flags[] = {
    {0, "to-store", "FILE",
     "write the offsets to a SQLite store; --to-bootstrap-server or --to-log-dir name the logs",
     .set = cmd_set_text, AT(to.store), .repeat = CMD_REPEAT_REFUSED},
    {0, "add-tables", NULL, "create krc's tables if --to-store names an application's database",
     .set = cmd_set_property, AT(to.source.config), .property = "offset.store.add.tables"},
    {0, "to-group", "GROUP", "write to another group (default: the same)", .set = cmd_set_text,
     AT(to_group), .repeat = CMD_REPEAT_REFUSED},
    {0, "moved-cluster", NULL,
     "accept a group in --to-store that belongs to another cluster, and assign it to the target "
     "cluster",
     .set = cmd_set_property, AT(to.source.config), .property = "offset.store.moved.cluster"},
    {0},
};

const struct cmd_flag migrate_copy_flags[] = {
    {0, "to-bootstrap-server", "HOST:PORT[,...]", "find the copies in a cluster",
     .set = cmd_set_servers, .repeat = CMD_REPEAT_REFUSED},
    {0, "to-log-dir", "DIR", "find the copies in a log directory or an archive; repeatable",
     .set = cmd_add_log_dir},
    {0, "to-command-config", "FILE", "load a Java properties file for the target",
     .set = cmd_load_properties},
    {0},
};

const struct cmd_flag migrate_name_flags[] = {
    {0, "map-topic", "OLD=NEW", "look for topic OLD under the name NEW in the target; repeatable",
     .set = rename_topics},
    {0, "topic-prefix", "P",
     "expect this prefix on the other topics in the target, such as \"us-west.\" from MirrorMaker "
     "2",
     .set = rename_topics},
    {0},
};

const struct cmd_flag migrate_ignore_flags[] = {
    {0, "ignore-header", "NAME",
     "ignore this header when comparing records; repeatable. Headers that known replication tools "
     "add are always ignored",
     .set = set_option},
    {0, "ignore-headers", NULL, "ignore all headers when comparing records", .set = cmd_set_true,
     AT(ignores_headers)},
    {0},
};

static const struct cmd_flag flags[] = {
    {0, "execute", NULL,
     "commit the offsets that were found; the target group must have no members",
     .set = cmd_set_true, AT(execute)},
    {0, "dry-run", NULL, "change nothing (the default)", .set = cmd_set_true, AT(dry_run)},
    {0, "force", NULL,
     "rewind a target group that is ahead, and move a group that could miss records or offsets",
     .set = cmd_set_true, AT(force)},
    {0, "drop-metadata", NULL, "commit the offsets without their metadata", .set = cmd_set_true,
     AT(drops_metadata)},
    {0, "report", "FILE",
     "append a JSON line for each partition as soon as it is found; if the file exists, skip the "
     "partitions that it lists as committed",
     .set = cmd_set_text, AT(report), .repeat = CMD_REPEAT_WARNS},
    {0, "undo", "REPORT", "restore the target's offsets from before this report",
     .set = cmd_set_text, AT(undo), .repeat = CMD_REPEAT_REFUSED},
    {'J', "json", NULL, "print a JSON line for each partition instead of a table",
     .set = cmd_set_true, AT(json)},
    {0},
};

const struct cmd_flag migrate_search_flags[] = {
    {0, "window-ms", "N",
     "expect timestamps to go back by at most N ms within a log (default 120000: a producer "
     "retries for two minutes)",
     .set = cmd_set_number, AT(window_ms)},
    {0, "timeout-ms", "N", "exit if no response arrives for N ms", .set = cmd_set_number,
     AT(from.source.timeout_ms), .most = INT32_MAX},
    {0, "ignore-timestamps", NULL,
     "expect different timestamps in the copies (detected for LogAppendTime). This reads the whole "
     "logs of both source and target",
     .set = cmd_set_true, AT(ignores_timestamps)},
    {0, "unread-max", "N", "compare at most N unread records of each partition, instead of all",
     .set = cmd_set_number, AT(unread_max), .least = 1, .most = INT32_MAX},
    {0, "same-offsets", NULL,
     "copy the offsets as they are; the default if cluster and topic have the same ids",
     .set = cmd_set_true, AT(same_offsets)},
    {0, "strict", NULL,
     "exit with 3, not 0, if krc cannot prove that no record is skipped or missing",
     .set = cmd_set_property, AT(from.source.config), .property = "strict"},
    {0},
};

/* ---- Checks ---------------------------------------------------------------------------------- */

#define COMMAND "offsets migrate"

static int check_place(const struct migrate *m, const char *command,
                       const struct migrate_place *place, const char *prefix)
{
    bool has_folders = place->source.log_dir != NULL;
    if (place->servers != NULL && has_folders)
        return cmd_usage("%s: --%sbootstrap-server and --%slog-dir exclude each other", command,
                         prefix, prefix);
    if (place->servers == NULL && !has_folders && !m->same_offsets)
        return cmd_usage("%s: needs the logs on both sides to find the records: name "
                         "--%sbootstrap-server or --%slog-dir, or use --same-offsets",
                         command, prefix, prefix);
    return cmd_limit_timeout(place->source.config, m->from.source.timeout_ms);
}

int migrate_check_places(const struct migrate *m, const char *command)
{
    int status = check_place(m, command, &m->from, "");
    return status == CMD_DONE ? check_place(m, command, &m->to, "to-") : status;
}

/* A properties file may name it, too. */
static void find_servers(struct migrate_place *place)
{
    const char *servers = krc_config_get(place->source.config, "bootstrap.servers");
    place->servers = servers != NULL && servers[0] != '\0' ? servers : NULL;
}

void migrate_find_servers(struct migrate *m)
{
    m->from.side = KRC_SOURCE;
    m->to.side = KRC_TARGET;
    find_servers(&m->from);
    find_servers(&m->to);
    krc_config_share_tokens(m->to.source.config, m->from.source.config);
}

static int check_groups(struct migrate *m)
{
    const char *property = krc_config_get(m->from.source.config, "group.id");
    if (m->all_groups && m->group_count > 0)
        return cmd_usage(COMMAND ": --all-groups and -g exclude each other");
    if (m->to_group != NULL && (m->all_groups || m->group_count > 1))
        return cmd_usage(COMMAND ": --to-group renames one group: name it with one -g");
    if (m->group_count > 0 && property != NULL && !m->from.source.has_file &&
        !has_group(m, property))
        return cmd_usage(COMMAND ": -X group.id selects no group here: use -g");
    if (m->all_groups || m->group_count > 0 || m->undo != NULL)
        return CMD_DONE;
    return m->from.store != NULL ? add_group(m, "default")
                                 : cmd_usage(COMMAND ": no group: name one with -g");
}

static bool has_source(const struct migrate *m)
{
    return m->from.store != NULL || m->from.servers != NULL || m->from.source.log_dir != NULL;
}

/* It accepts the rest of the migration's command line, unless that would undo too much. */
static int check_undo(const struct migrate *m)
{
    const struct krc_topic_set *selection = &m->from.source.selection;
    if (selection->count > 0 || selection->partitions != NULL ||
        (m->to_group != NULL && m->group_count == 0))
        return cmd_usage(COMMAND ": --undo reverts whole groups, not single topics or partitions: "
                                 "select the groups with -g");
    if (m->report != NULL && strcmp(m->report, m->undo) != 0)
        return cmd_usage(COMMAND
                         ": --undo appends to the report that it reads: leave out --report");
    if (has_source(m) || m->options != NULL || m->to_group != NULL || m->same_offsets ||
        m->ignores_timestamps || m->ignores_headers || m->window_ms >= 0 || m->unread_max >= 0)
        cmd_say("--undo takes all names and offsets from the report: the flags that describe the "
                "source or control the search are ignored");
    if (m->drops_metadata)
        cmd_say("--undo puts back the previous metadata: --drop-metadata is ignored");
    return cmd_limit_timeout(m->to.source.config, m->from.source.timeout_ms);
}

static bool is_set(const char *variable)
{
    const char *value = getenv(variable);
    return value != NULL && value[0] != '\0';
}

static int refuse_without_source(void)
{
    return cmd_usage(COMMAND ": no source: name a cluster with -b, a log directory with -d or a "
                             "store with --store%s",
                     is_set("KRC_CONFIG") || is_set("KRC_BOOTSTRAP")
                         ? "; this command has two sides, so it ignores KRC_CONFIG and "
                           "KRC_BOOTSTRAP: pass the source's properties file with -F"
                         : "");
}

static int check(struct migrate *m)
{
    migrate_find_servers(m);
    if (m->execute && m->dry_run)
        return cmd_usage(COMMAND ": --execute and --dry-run exclude each other");
    if (!has_source(m) && m->undo == NULL)
        return refuse_without_source();
    if (m->to.store == NULL && m->to.servers == NULL)
        return cmd_usage(COMMAND
                         ": no target: name a cluster with --to-bootstrap-server or a store "
                         "with --to-store");
    if (m->to.store == NULL && m->to.source.config->adds_tables)
        return cmd_usage(COMMAND ": --add-tables needs a database: name it with --to-store");
    int status = check_groups(m);
    if (status != CMD_DONE)
        return status;
    if (m->undo != NULL)
        return check_undo(m);
    return migrate_check_places(m, COMMAND);
}

static int start(const struct cmd_command *self, int argc, char **argv)
{
    struct migrate m = {.window_ms = -1, .unread_max = -1};
    int status = cmd_source_init(&m.from.source);
    if (status == CMD_DONE)
        status = cmd_source_init(&m.to.source);
    if (status == CMD_DONE)
        status = cmd_parse(self, &m, argc, argv);
    if (status == CMD_DONE)
        status = check(&m);
    cmd_obey(&m.from.source.messages, m.from.source.config);
    if (status == CMD_DONE)
        status = m.undo != NULL ? migrate_undo(&m) : migrate_run(&m);
    free(m.groups);
    free(m.to.config_files);
    krc_options_free(m.options);
    cmd_source_free(&m.from.source);
    cmd_source_free(&m.to.source);
    return status;
}

static const struct cmd_section sections[] = {
    {"From", cmd_log_flags, offsetof(struct migrate, from.source)},
    {NULL, from_flags, 0},
    {"To", to_log_flags, offsetof(struct migrate, to.source)},
    {NULL, to_flags, 0},
    {NULL, migrate_name_flags, 0},
    {"Other flags", flags, 0},
    {NULL, migrate_search_flags, 0},
    {NULL, migrate_ignore_flags, 0},
    {NULL, cmd_message_format_flags, 0},
    {0},
};

static const struct cmd_note notes[] = {
    {"Verdicts", "  exact         the next record was found (at the log end, the previous one),\n"
                 "                and no unread record is known to be skipped or missing\n"
                 "  by timestamp  a safe offset, at which some records may repeat; the evidence\n"
                 "                says why it is not exact, and what is skipped or missing\n"
                 "  not found     the group is not moved; this also happens if samples show that\n"
                 "                the target sends the same keys to other partitions than\n"
                 "                the source does, or if a log cannot be read\n"
                 "  same          the target has the same offsets as the source\n"},
    {"Reprocessed", "The maximum number of records that the group will read a second time, with "
                    "either isolation level. A dash means that it is unknown.\n"},
    {"Exit status",
     "0 all offsets were found, 1 failed, 2 wrong usage, 3 some were not found or "
     "not moved, unread records are or may be missing in the target, a copy is "
     "behind the group, or the group would get aborted records, skip records after a "
     "rehearsal, or read a whole copy again.\n"},
    {0},
};

const struct cmd_command cmd_offsets_migrate = {
    .name = "offsets migrate",
    .summary = "move groups to a cluster that has copies of their topics",
    .usage = "-g GROUP|--all-groups FROM TO [flags]\n--undo REPORT TO [flags]",
    .text =
        "Move a group's committed offsets to another cluster, to which its topics were copied (by "
        "MirrorMaker, for example), so that the group continues at the same "
        "record.\n\n"
        "krc searches the target for the record at the committed offset, by key, value, headers "
        "and timestamp. It tells identical records apart by their neighbours. Then the unread "
        "records are compared with the copy, to count those that are missing or repeated.\n",
    .common = "-b|-g|--all-groups|--to-bootstrap-server|--topic-prefix|--report|--execute|--undo|-"
              "F|--to-command-config",
    .examples = "  krc offsets migrate -g billing -b old:9092 --to-bootstrap-server new:9092\n"
                "  krc offsets migrate -g billing -b old:9092 --to-bootstrap-server new:9092 \\\n"
                "    --execute -J > moved.jsonl\n"
                "  krc offsets migrate --undo moved.jsonl --to-bootstrap-server new:9092",
    .sections = sections,
    .notes = notes,
    .main = start,
};
