/*
 * The flags that say which records a command reads: the same for every subcommand.
 */
#ifndef KRC_CMD_SOURCE_H
#define KRC_CMD_SOURCE_H

#include <krc.h>

#include "cmd/common/account.h"
#include "cmd/common/flags.h"
#include "cmd/common/offset_spec.h"
#include "cmd/common/selection.h"

struct cmd_source {
    krc_config *config;
    struct cmd_selection selection;
    struct cmd_offset_spec from, until;
    int64_t max_messages; /* 0: no limit */
    int64_t timeout_ms;   /* -1: for ever */
    const char *log_dir;  /* the last one that a flag names; NULL: none */
    bool has_servers;     /* -b is given */
    bool has_registry;    /* --registry is given */
    bool has_file;        /* a properties file was loaded */
    bool has_exit;        /* -e is given */
    bool follows;         /* a cluster, past its present end */
    bool any_topic;       /* -t may be absent */
    bool may_be_empty;    /* accept a cluster without topics */
    bool only_folders;    /* a cluster is an error */
    struct cmd_messages messages;
};

/* Of an empty one: CMD_DONE, or CMD_FAILED, reported. */
int cmd_source_init(struct cmd_source *source);
void cmd_source_free(struct cmd_source *source);

/* ---- Flags, of a struct cmd_source ----------------------------------------------------------- */

extern const struct cmd_flag cmd_log_flags[], /* where the logs are, and which partitions */
    cmd_reading_flags[],                      /* from where to where, and how */
    cmd_message_format_flags[],               /* for commands without the next ones */
    cmd_message_flags[];                      /* what goes to stderr */

cmd_flag_fn cmd_set_servers, cmd_add_log_dir, cmd_load_properties;

/* A Kafka property of the krc_config * there; "true" if the flag takes no value. */
cmd_flag_fn cmd_set_property;

/* ---- Once all flags are set ------------------------------------------------------------------ */

/* Sets a property: CMD_DONE, or CMD_USAGE, reported. */
int cmd_configure(krc_config *config, const char *name, const char *value);

/* What is wrong with a value, as other rooms return it: CMD_DONE for NULL, or CMD_USAGE. */
int cmd_check_value(const char *typed, const char *value, const char *fault);

/* --timeout-ms limits the wait for any other answer, too. */
int cmd_limit_timeout(krc_config *config, int64_t timeout_ms);

/* A source that a flag names comes first; then that of -F, or without it of the properties file
 * that KRC_CONFIG names; then, if there has to be one (`needs_one`), the cluster of
 * KRC_BOOTSTRAP.  CMD_DONE, or CMD_USAGE, reported. */
int cmd_choose_source(struct cmd_source *source, bool needs_one);

/* Whether the source is a cluster, once it is chosen. */
bool cmd_source_is_cluster(const struct cmd_source *source);

/* Whether a cluster is read until a time to come. */
bool cmd_awaits_time(const struct cmd_source *source);

/* Whether all the flags together make sense, and name a source. */
int cmd_source_check(struct cmd_source *source, const char *command);

/* If no flag limits the range, all files of a bucket are looked up at once.  Only that is sure to show
 * a partition whose journal is gone. */
int cmd_announce_whole_logs(const struct cmd_source *source);

/* With --join the group assigns partitions and their start offsets: CMD_USAGE where flags do, too.
 * `end`: until when partitions are read. */
int cmd_source_check_join(const struct cmd_source *source, const char *command, const char *end);

/* Reports an error as cmd_fail; if --timeout-ms has ended the command (`gave_up`), that first. */
int cmd_fail_in_time(const struct cmd_source *source, bool gave_up, const krc_error *error);

#endif
