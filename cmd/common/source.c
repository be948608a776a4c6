/*
 * The flags that say which records a command reads.
 */
#include "cmd/common/source.h"

#include <krc-bindings.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#ifdef __linux__
#include <sys/prctl.h>
#endif
#include <unistd.h>

#include "base/secrets.h"
#include "cmd/common/library.h"
#include "cmd/common/report.h"
#include "cmd/common/trace.h"
#include "cmd/common/verdict.h"

/* ---- Properties ------------------------------------------------------------------------------ */

/* The command line is not to blame if memory or a disk fails. */
static int refuse(const krc_error *error)
{
    bool is_usage = error->code != KRC_E_NOMEM && error->code != KRC_E_IO;
    return is_usage ? cmd_usage("%s", error->message) : cmd_fail(error);
}

int cmd_configure(krc_config *config, const char *name, const char *value)
{
    krc_error error;
    return krc_config_set(config, name, value, &error) < 0 ? refuse(&error) : CMD_DONE;
}

static void print_group(const char *title)
{
    printf("# %s\n", title);
}

static void print_property(const struct krc_property *property)
{
    printf("%s = %s\n    %s\n    %s\n", property->name, property->default_value, property->type,
           property->meaning);
}

static int list_properties(void)
{
    krc_list_properties(print_group, print_property);
    return cmd_flush_answer();
}

static bool is_secret(const krc_config *config, const char *name)
{
    const char *now = krc_config_get(config, name);
    return now != NULL && strcmp(now, KRC_HIDDEN) == 0;
}

/* Hides a secret from other users who list processes. */
static void hide_secret(const krc_config *config, const char *name, char *value)
{
    if (is_secret(config, name))
        memset(value, '*', strlen(value));
}

static void forbid_core_dumps(void)
{
#ifdef __linux__
    prctl(PR_SET_DUMPABLE, 0);
#else
    setrlimit(RLIMIT_CORE, &(struct rlimit){0});
#endif
}

/* A process that knows a secret leaves no core dump. */
static void keep_secrets(const krc_config *config)
{
    const char *name, *value;
    for (; config != NULL; config = config->registry_tls)
        if (krc_config_next_secret(config, &(size_t){0}, &name, &value))
            forbid_core_dumps();
}

int cmd_set_property(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    krc_config *config = *(krc_config **)((char *)target + flag->at);
    (void)typed;
    int status = cmd_configure(config, flag->property, value == NULL ? "true" : value);
    if (status == CMD_DONE && value != NULL && strchr(value, '@') != NULL) { /* a URL's password */
        hide_secret(config, flag->property, value);
        keep_secrets(config);
    }
    return status;
}

/* A source that -X names counts like one of -b or -d, so that neither replaces the other. */
static int name_source(struct cmd_source *source, const char *name, const char *value)
{
    if (*value != '\0' &&
        (strcmp(name, "bootstrap.servers") == 0 || strcmp(name, "metadata.broker.list") == 0))
        source->has_servers = true;
    if (*value == '\0' || strcmp(name, "log.dirs") != 0)
        return CMD_DONE;
    if (source->log_dir != NULL && strcmp(source->log_dir, value) != 0)
        return cmd_usage("-X log.dirs would replace \"%s\": name each log directory with -d",
                         source->log_dir);
    source->log_dir = value;
    return CMD_DONE;
}

/* -X */
static int set_named_property(void *target, const struct cmd_flag *flag, const char *typed,
                              char *value)
{
    struct cmd_source *source = target;
    char *equals = strchr(value, '=');
    (void)flag;
    if (strcmp(value, "list") == 0)
        return list_properties();
    if (equals == NULL) /* after a wrong separator, there may be a secret */
        return cmd_usage("%s \"%.*s\": use NAME=VALUE, or %s list", typed,
                         (int)strcspn(value, ": "), value, typed);
    *equals = '\0';
    if (strcmp(value, "record.filter") == 0 && krc_config_get(source->config, value) != NULL)
        return cmd_usage("%s %s would replace the filters that precede it on the command line: put "
                         "it before them",
                         typed, value);
    const char *needless;
    if (cmd_judge_property(&source->auto_commit, &source->against_commits, value, equals + 1,
                           &needless) != CMD_DONE)
        return CMD_USAGE;
    if (needless != NULL && *needless != '\0')
        CMD_FIND(NOTE, KRC_NOWHERE, "%s %s is not needed: %s", typed, value, needless);
    int status = needless != NULL ? CMD_DONE : cmd_configure(source->config, value, equals + 1);
    if (status == CMD_DONE)
        status = name_source(source, value, equals + 1);
    hide_secret(source->config, value, equals + 1);
    keep_secrets(source->config);
    return status;
}

/* Property names for one message. */
struct ignored {
    char *names;
    size_t len;
    FILE *out; /* NULL: out of memory */
};

static void note_ignored(void *arg, const char *name)
{
    const struct ignored *ignored = arg;
    if (ignored->out != NULL)
        fprintf(ignored->out, "%s%s", ftell(ignored->out) == 0 ? "" : ", ", name);
}

/* Warns if the file replaces the cluster, directories, group or store of an earlier one. */
static int load_file(krc_config *config, const char *path, struct ignored *ignored,
                     krc_error *error)
{
    static const char *const names[] = {"bootstrap.servers", "log.dirs", "group.id",
                                        "offset.store.file"};
    enum { NAMES = sizeof names / sizeof *names };
    char *before[NAMES] = {NULL};
    int rc = KRC_OK;
    for (size_t i = 0; i < NAMES; i++) {
        const char *value = krc_config_get(config, names[i]);
        if (value != NULL && (before[i] = strdup(value)) == NULL)
            rc = cmd_error(error, KRC_E_NOMEM, "out of memory");
    }
    if (rc == KRC_OK)
        rc = krc_config_load(config, path, note_ignored, ignored, error);
    for (size_t i = 0; i < NAMES; i++) {
        const char *value = krc_config_get(config, names[i]);
        if (before[i] != NULL && (value == NULL || strcmp(before[i], value) != 0))
            cmd_say("warning: %s overrides %s of an earlier file", path, names[i]);
        free(before[i]);
    }
    return rc;
}

int cmd_load_properties(void *target, const struct cmd_flag *flag, const char *typed, char *path)
{
    struct cmd_source *source = target;
    krc_config *config = source->config;
    struct ignored ignored = {.names = NULL};
    krc_error error;
    (void)flag;
    (void)typed;
    source->has_file = true;
    ignored.out = open_memstream(&ignored.names, &ignored.len);
    int rc = load_file(config, path, &ignored, &error);
    keep_secrets(config);
    if (ignored.out != NULL && fclose(ignored.out) == 0 && ignored.len > 0)
        CMD_FIND(NOTE, KRC_NOWHERE, "%s: these properties do not apply and are ignored: %s", path,
                 ignored.names);
    free(ignored.names);
    if (rc < 0)
        cmd_release_findings(); /* so that the error is the last line */
    return rc < 0 ? refuse(&error) : CMD_DONE;
}

/* ---- Flags ----------------------------------------------------------------------------------- */

int cmd_check_value(const char *typed, const char *value, const char *fault)
{
    /* These two are faults of the machine, and not of the value. */
    if (fault != NULL &&
        (strstr(fault, "out of memory") != NULL || strstr(fault, "cannot load PCRE2") != NULL)) {
        cmd_say("%s \"%s\": %s", typed, value, fault);
        return CMD_FAILED;
    }
    return fault == NULL ? CMD_DONE : cmd_usage("%s \"%s\": %s", typed, value, fault);
}

int cmd_set_servers(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    struct cmd_source *source = target;
    (void)flag;
    if (value[0] == '\0')
        return cmd_usage("%s is empty: use HOST:PORT", typed);
    source->has_servers = true;
    return cmd_configure(source->config, "bootstrap.servers", value);
}

/* Whether all of a list are names that kcat's -d knows. */
static bool is_debug_list(const char *list)
{
    static const char names[] =
        ",all,generic,broker,topic,metadata,feature,queue,msg,protocol,cgrp,security,fetch,"
        "interceptor,plugin,consumer,admin,eos,mock,assignor,conf,";
    for (size_t len; *list != '\0'; list += len + (list[len] == ',')) {
        char name[16];
        len = strcspn(list, ",");
        if (len > 12)
            return false;
        snprintf(name, sizeof name, ",%.*s,", (int)len, list);
        if (strstr(names, name) == NULL)
            return false;
    }
    return true;
}

int cmd_add_log_dir(void *target, const struct cmd_flag *flag, const char *typed, char *path)
{
    struct cmd_source *source = target;
    krc_error error;
    (void)flag;
    source->log_dir = path;
    if (access(path, F_OK) != 0 && is_debug_list(path))
        return cmd_usage("%s \"%s\": no such log directory; for debug messages use --trace all",
                         typed, path);
    if (krc_config_add_log_dir(source->config, path, &error) < 0)
        return refuse(&error);
    return CMD_DONE;
}

static int select_topic(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    (void)flag;
    return cmd_check_value(typed, value,
                           krc_topic_set_add(&((struct cmd_source *)target)->selection, value));
}

static int select_partitions(void *target, const struct cmd_flag *flag, const char *typed,
                             char *value)
{
    (void)flag;
    return cmd_check_value(typed, value,
                           krc_topic_set_limit(&((struct cmd_source *)target)->selection, value));
}

static bool contradicts(const struct cmd_offset_spec *now, const struct cmd_offset_spec *earlier)
{
    return earlier->kind != CMD_NOT_GIVEN &&
           (earlier->kind != now->kind || earlier->number != now->number);
}

/* Any end overrides that of -e. */
static int replace_until(struct cmd_source *source, const struct cmd_offset_spec *until,
                         const char *typed)
{
    if (source->until.kind != CMD_END && contradicts(until, &source->until))
        return cmd_usage("%s contradicts an earlier end: give one end for all partitions", typed);
    source->until = *until;
    return cmd_check_time_unit(typed, until);
}

static int set_from(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    struct cmd_source *source = target;
    if (source->from.kind == CMD_TAIL)
        return cmd_usage("--tail and %s exclude each other", typed);
    struct cmd_offset_spec from = {.kind = value == NULL ? CMD_EARLIEST : CMD_NOT_GIVEN};
    struct cmd_offset_spec until = {0};
    (void)flag;
    if (value != NULL && !cmd_parse_from(value, &from, &until))
        return cmd_refuse_from(typed, value);
    if (from.kind == CMD_NOT_GIVEN) /* e@TIME is an end */
        return replace_until(source, &until, typed);
    if (cmd_check_time_unit(typed, &from) != CMD_DONE)
        return CMD_USAGE;
    if (contradicts(&from, &source->from))
        return cmd_usage("%s contradicts an earlier start: give one start for all partitions; for "
                         "a range, use -o with --until",
                         typed);
    source->from = from;
    return CMD_DONE;
}

static int set_tail(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    struct cmd_offset_spec *from = &((struct cmd_source *)target)->from;
    if (from->kind != CMD_NOT_GIVEN && from->kind != CMD_TAIL)
        return cmd_usage("--tail and -o exclude each other");
    from->kind = CMD_TAIL;
    return cmd_set_number(&from->number, flag, typed, value);
}

/* -e does not override --until. */
static int set_until(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    struct cmd_source *source = target;
    struct cmd_offset_spec until = {0};
    (void)flag;
    if (value != NULL)
        return cmd_parse_until(value, &until)
                   ? replace_until(source, &until, typed)
                   : cmd_usage("%s \"%s\": use an offset, @TIME, end or hwm", typed, value);
    source->has_exit = true;
    if (source->until.kind == CMD_NOT_GIVEN)
        source->until.kind = CMD_END;
    return CMD_DONE;
}

static int set_log_level(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    struct cmd_messages *messages = &((struct cmd_source *)target)->messages;
    int level = cmd_choice(flag, typed, value);
    messages->quiet |= level == 0;
    messages->verbose = level == 2;
    return level < 0 ? CMD_USAGE : CMD_DONE;
}

static int set_kafka_07(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    (void)flag;
    (void)typed;
    (void)value;
    return cmd_configure(((struct cmd_source *)target)->config, "log.format", "0.7");
}

static int set_log_format(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    (void)target;
    if (cmd_choice(flag, typed, value) < 0)
        return CMD_USAGE;
    cmd_set_json_log(strcmp(value, "json") == 0);
    return CMD_DONE;
}

#define AT(field) .at = offsetof(struct cmd_source, field)
#define CONFIG(name) .set = cmd_set_property, AT(config), .property = name
#define READERS "read|replay"
#define ON_ARCHIVE "files|points|prune"

const struct cmd_flag cmd_log_flags[] = {
    {'b', "bootstrap-server", "HOST:PORT[,...]", "read from a cluster", .set = cmd_set_servers,
     .property = "bootstrap.servers", .repeat = CMD_REPEAT_REFUSED,
     .not_in = "files|points|verify"},
    {'d', "log-dir", "DIR",
     "read a broker's log directory, a part of it, or an archive (a directory or s3://...); "
     "repeatable",
     .set = cmd_add_log_dir, .not_in = ON_ARCHIVE "|txns abort",
     .brief = "read a broker's log directory or an archive"},
    {'d', "log-dir", "DIR", "name the archive with a flag instead of an argument",
     .set = cmd_add_log_dir, .repeat = CMD_REPEAT_REFUSED, .only_in = ON_ARCHIVE},
    {0, "kafka-0.7", NULL, "read -d in the format of Kafka 0.7, which cannot be detected",
     .set = set_kafka_07, .not_in = ON_ARCHIVE "|txns abort"},
    {'t', "topic", "TOPIC",
     "select a topic, some of its partitions (TOPIC:0,2-4), or all topics that match ^REGEX; "
     "repeatable",
     .set = select_topic, .brief = "select a topic, or all that match ^REGEX; repeatable"},
    {'p', "partition", "LIST", "select partitions: 0 or 0,3 or 0-7", .set = select_partitions,
     .repeat = CMD_REPEAT_REFUSED, .not_in = "points"},
    {'X', NULL, "NAME=VALUE", "set a property by Kafka's name; -X list prints all",
     .set = set_named_property, .repeat = CMD_REPEAT_BY_NAME},
    {'F', "command-config", "FILE",
     "load a Java properties file; flags, -X and later files override it; values may be "
     "${env:NAME}, ${file:PATH:NAME} or ${directory:PATH:NAME}",
     .set = cmd_load_properties, .brief = "load a properties file, for example for TLS and SASL"},
    {0},
};

const struct cmd_flag cmd_reading_flags[] = {
    {'o', "offset", "WHERE",
     "start at stored, earliest (or beginning), latest (or end), offset N, -N (N before the end), "
     "or a time: @MS, @now, @-10m (s, m, h, d) or @YYYY-MM-DD[Thh:mm:ss[+hh:mm]], by default in "
     "UTC (also s@...). A time after the last record means the end. The default is stored with "
     "--store, with -g and in a replay, and earliest otherwise",
     .set = set_from, .only_in = READERS,
     .brief = "start at earliest, latest, stored, N, -N or @TIME"},
    {0, "from-beginning", NULL, "start at the earliest offset, as -o earliest", .set = set_from,
     .only_in = READERS},
    {0, "tail", "N", "start at the last N records of each partition", .set = set_tail, .least = 1,
     .most = 10000000, .only_in = READERS},
    {0, "until", "WHERE",
     "stop before N, @TIME (also e@TIME), end, or hwm, the checkpointed high watermark; if the "
     "time is in the future, wait for new records until then",
     .set = set_until, .only_in = READERS, .brief = "stop before offset N or @TIME"},
    {'e', "exit", NULL, "exit at the end offsets seen at startup, as --until end; implied by -d",
     .set = set_until, .only_in = READERS},
    {'c', "max-messages", "N", "stop after N records", .set = cmd_set_number, AT(max_messages),
     .least = 1, .only_in = READERS},
    {'g', "group", "GROUP",
     "use this consumer group's offsets, from the offset store if there is one (default group: "
     "\"default\"), and otherwise from the cluster",
     CONFIG("group.id"), .repeat = CMD_REPEAT_REFUSED, .only_in = READERS,
     .brief = "start at this consumer group's committed offsets"},
    {0, "store", "FILE", "use a SQLite offset store", CONFIG("offset.store.file"),
     .repeat = CMD_REPEAT_REFUSED, .only_in = READERS "|files|prune"},
    {0, "moved-cluster", NULL,
     "use the store's offsets although they belong to another cluster; this is safe only if both "
     "clusters have the same offsets",
     CONFIG("offset.store.moved.cluster"), .only_in = READERS},
    {0, "auto-offset-reset", "POLICY",
     "choose what to do if an offset is out of range: nearest, earliest, latest, none or "
     "by_duration:PT1H",
     CONFIG("auto.offset.reset"), .only_in = READERS},
    {0, "isolation-level", "read_committed|read_uncommitted",
     "read only committed records (default), or all", CONFIG("isolation.level"),
     .only_in = READERS "|verify"},
    {0, "skip-corrupt", NULL, "skip batches that fail their checks, and count them as skipped",
     CONFIG("skip.corrupt.batches"), .only_in = READERS "|topics|txns"},
    {0, "strict", NULL, "exit with 3, not 0, if krc cannot prove that nothing is missing",
     CONFIG("strict")},
    {0, "timeout-ms", "N", "exit if nothing arrives from the cluster for N ms",
     .set = cmd_set_number, AT(timeout_ms), .most = INT32_MAX, .not_in = ON_ARCHIVE},
    {0},
};

/* A shell variable that is not set must not turn an option off, which could let all fields through. */
static int set_output_option(void *target, const struct cmd_flag *flag, const char *typed,
                             char *value)
{
    if (value != NULL && *value == '\0')
        return cmd_usage("--%s is empty: give it %s, or leave it out", flag->name, flag->value);
    return cmd_set_property(target, flag, typed, value);
}

/* A property's texts begin with its name. */
#define PROPERTY(group, meaning, texts, ...) texts
#define OUTPUT_FLAG(row, name, value, commands, help, ...)               \
    {0,                                                                  \
     name,                                                               \
     sizeof(value) > 1 ? (value) : NULL,                                 \
     help,                                                               \
     .set = set_output_option,                                           \
     AT(config),                                                         \
     .property = row,                                                    \
     .repeat = sizeof(value) > 1 ? CMD_REPEAT_REFUSED : CMD_REPEAT_SETS, \
     .only_in = commands},

const struct cmd_flag cmd_output_flags[] = {KRC_OUTPUT_OPTIONS(OUTPUT_FLAG){0}};

const struct cmd_flag cmd_message_format_flags[] = {
    {0, "log-format", "text|json", "print messages as text, or as one JSON object per line",
     .set = set_log_format},
    CMD_TRACE_FLAG,
    {0},
};

const struct cmd_flag cmd_message_flags[] = {
    {0, "account", "json", "print the account as the last line, instead of a table",
     .set = cmd_set_constant, AT(messages.account_json), .only_in = READERS "|verify"},
    {0, "log-level", "warn|info|debug",
     "choose how much to print: warn omits notes and the account; debug adds where each partition "
     "ends",
     .set = set_log_level},
    {0, "log-format", "text|json", "print messages as text, or as one JSON object per line",
     .set = set_log_format},
    CMD_TRACE_FLAG,
    {'q', "quiet", NULL,
     "print no notes and no table; warnings, losses and errors are always reported",
     .set = cmd_set_true, AT(messages.quiet)},
    {0},
};
