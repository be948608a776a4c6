/*
 * Chooses the source of records once all flags are set, and checks that they make sense together.
 */
#include <krc-bindings.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/common/library.h"
#include "cmd/common/report.h"
#include "cmd/common/source.h"
#include "cmd/common/times.h"
#include "cmd/common/verdict.h"

/* Refuses a range that ends before it starts. */
static int check_range(const struct cmd_offset_spec *from, const struct cmd_offset_spec *until)
{
    if (from->kind != until->kind || from->number <= until->number)
        return CMD_DONE;
    if (from->kind == CMD_OFFSET)
        return cmd_usage("-o \"%" PRId64 "\" is after --until \"%" PRId64 "\"", from->number,
                         until->number);
    if (from->kind != CMD_TIME)
        return CMD_DONE;
    char begin[40], end[40];
    cmd_format_datetime(from->number, begin);
    cmd_format_datetime(until->number, end);
    return cmd_usage("-o \"@%s\" is after --until \"@%s\"", begin, end);
}

static char *environment(const char *name)
{
    char *value = getenv(name);
    return value != NULL && value[0] != '\0' ? value : NULL;
}

static int load_default_file(struct cmd_source *source)
{
    char *file = environment("KRC_CONFIG");
    return source->has_file || file == NULL ? CMD_DONE
                                            : cmd_load_properties(source, NULL, NULL, file);
}

int cmd_borrow_properties(struct cmd_source *source, const char *command)
{
    krc_config *config = source->config;
    bool writes = cmd_is_listed("replay|backup", command);
    if (!writes && !cmd_is_listed("read|verify|compare", command))
        return CMD_DONE;
    int status = load_default_file(source);
    if (status != CMD_DONE)
        return status;
    /* Ignoring the store would repeat records, and using it might take them from an application. */
    if (strcmp(command, "read") == 0 && *config->store_file != '\0' &&
        krc_config_is_from_file(config, "offset.store.file"))
        return cmd_usage("read: a properties file names the offset store \"%s\", which may be an "
                         "application's: name it with --store to continue and commit there, or "
                         "add --store '' to read without it",
                         config->store_file);
    status = cmd_configure(config, "config.file.borrower", writes ? "replay" : "read");
    if (*config->ignored != '\0')
        CMD_FIND(NOTE, KRC_NOWHERE, "%s", config->ignored);
    *config->ignored = '\0';
    return status;
}

int cmd_choose_source(struct cmd_source *source, bool needs_one)
{
    krc_config *config = source->config;
    char *servers = environment("KRC_BOOTSTRAP");
    if (source->log_dir != NULL && source->has_servers)
        return cmd_usage(
            "-b and -d exclude each other: read from a cluster or from log directories");
    int status = load_default_file(source);
    if (status == CMD_DONE && source->log_dir != NULL)
        return cmd_configure(config, "bootstrap.servers", "");
    if (status == CMD_DONE && source->has_servers)
        return cmd_configure(config, "log.dirs", "");
    if (status == CMD_DONE && servers != NULL && needs_one && !cmd_source_is_cluster(source) &&
        krc_config_get(config, "log.dirs") == NULL)
        return cmd_configure(config, "bootstrap.servers", servers);
    return status;
}

int cmd_fail_in_time(const struct cmd_source *source, bool gave_up, const krc_error *error)
{
    if (!gave_up || error->code != KRC_E_INTERRUPTED)
        return cmd_fail(error);
    cmd_say("nothing has arrived for %lld ms (--timeout-ms): %s", (long long)source->timeout_ms,
            error->message);
    return CMD_FAILED;
}

void cmd_explain_optional_cluster(const struct cmd_source *source, const krc_error *error)
{
    if (!source->has_servers && cmd_source_is_cluster(source) && error->code == KRC_E_IO)
        cmd_say("a properties file names a cluster; if that cluster is gone, add -X "
                "bootstrap.servers=");
}

int cmd_limit_timeout(krc_config *config, int64_t timeout_ms)
{
    static const char name[] = "default.api.timeout.ms";
    char text[24];
    if (timeout_ms <= 0 || strtoll(krc_config_get(config, name), NULL, 10) <= timeout_ms)
        return CMD_DONE;
    snprintf(text, sizeof text, "%" PRId64, timeout_ms);
    return cmd_configure(config, name, text);
}

static void warn(const struct cmd_source *source)
{
    char text[512];
    if (krc_config_warning(source->config, text, sizeof text))
        cmd_say("warning: %s", text);
}

bool cmd_source_is_cluster(const struct cmd_source *source)
{
    return krc_config_get(source->config, "bootstrap.servers") != NULL;
}

bool cmd_awaits_time(const struct cmd_source *source)
{
    return cmd_source_is_cluster(source) && source->until.kind == CMD_TIME &&
           source->until.number > cmd_now_ms();
}

bool cmd_awaits_more(const struct cmd_source *source)
{
    return source->follows || cmd_awaits_time(source);
}

static bool stays_bytes(const krc_config *config, const char *property)
{
    const char *type = krc_config_get(config, property);
    return type == NULL || strcmp(type, "bytes") == 0;
}

/* Only of the flag: a file of properties may serve commands that decode, and others. */
static int check_registry(const struct cmd_source *source)
{
    if (source->has_registry &&
        strcmp(krc_config_get(source->config, "save.schemas"), "false") == 0 &&
        stays_bytes(source->config, "decode.key") && stays_bytes(source->config, "decode.value"))
        return cmd_usage("--registry has no effect without --decode: add --decode value=avro or "
                         "--decode value=protobuf:registry, or leave it out");
    return CMD_DONE;
}

int cmd_source_check(struct cmd_source *source, const char *command)
{
    int status = cmd_choose_source(source, !source->only_folders);
    if (status == CMD_DONE)
        status = check_range(&source->from, &source->until);
    if (status == CMD_DONE)
        status = check_registry(source);
    if (status == CMD_DONE)
        status = cmd_limit_timeout(source->config, source->timeout_ms);
    if (status != CMD_DONE)
        return status;
    bool is_cluster = cmd_source_is_cluster(source);
    if (is_cluster)
        warn(source);
    if (is_cluster && source->only_folders)
        return cmd_usage("%s: cannot read from a cluster: name a log directory with -d", command);
    if (!is_cluster && source->log_dir == NULL &&
        krc_config_get(source->config, "log.dirs") == NULL)
        return cmd_usage("%s: no source: name %sa log directory with -d", command,
                         source->only_folders ? "" : "a cluster with -b or ");
    if (is_cluster && source->selection.count == 0 && !source->any_topic)
        return cmd_usage("%s: no topic: name one with -t, or all that match with -t ^REGEX",
                         command);
    return CMD_DONE;
}

int cmd_source_check_group(const struct cmd_source *source, const char *command, bool joins)
{
    if (cmd_source_is_cluster(source) && krc_config_selects_group(source->config))
        return CMD_DONE;
    return cmd_usage("%s: --%s needs a cluster's group: name both with -b and -g%s", command,
                     joins ? "join" : "commit",
                     source->has_file ? "; the group.id of a properties file is not enough" : "");
}

int cmd_source_check_join(const struct cmd_source *source, const char *command, const char *end)
{
    if (source->against_commits != NULL)
        return cmd_usage(
            "%s: --join always commits, which contradicts -X %s: leave out one of them", command,
            source->against_commits);
    if (source->from.kind != CMD_NOT_GIVEN || source->until.kind != CMD_NOT_GIVEN)
        return cmd_usage("%s: --join starts at the group's offsets and %s: leave out -o, -e and "
                         "--until, or use --commit instead of --join",
                         command, end);
    for (size_t i = 0; i < source->selection.count; i++)
        if (!krc_topic_set_is_whole(&source->selection, i))
            return cmd_usage("%s: --join gets its partitions from the group: leave out -p, or use "
                             "--commit instead of --join",
                             command);
    return CMD_DONE;
}

int cmd_announce_whole_logs(const struct cmd_source *source)
{
    bool is_whole = (source->from.kind == CMD_NOT_GIVEN || source->from.kind == CMD_EARLIEST) &&
                    source->until.kind == CMD_NOT_GIVEN && source->max_messages == 0;
    return is_whole && strcmp(krc_config_get(source->config, "archive.start.ms"), "-1") == 0
               ? cmd_configure(source->config, "archive.start.ms", "0")
               : CMD_DONE;
}
