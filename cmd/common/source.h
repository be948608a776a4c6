/*
 * The flags that say which records a command reads: the same for every subcommand.
 */
#ifndef KRC_CMD_SOURCE_H
#define KRC_CMD_SOURCE_H

#include <krc.h>

#include "cmd/common/account.h"
#include "cmd/common/flags.h"
#include "cmd/common/foreign.h"
#include "cmd/common/library.h"
#include "cmd/common/offset_spec.h"

struct cmd_source {
    krc_config *config;
    struct krc_topic_set selection;
    struct cmd_offset_spec from, until;
    /* The maximum number of records to read, or 0 for no limit. */
    int64_t max_messages;
    /* The value of --timeout-ms, or -1 to wait indefinitely. */
    int64_t timeout_ms;
    /* The last log directory on the command line, or NULL if no flag names a log directory. */
    const char *log_dir;
    bool has_servers;  /* -b is given */
    bool has_registry; /* --registry is given */
    bool has_file;     /* a properties file was loaded */
    bool has_exit;     /* -e is given */
    bool follows;      /* read a cluster past its current end offsets */
    bool any_topic;    /* -t may be absent */
    bool may_be_empty; /* accept a cluster without topics */
    /* The command reads only log directories, and refuses a cluster. */
    bool only_folders;
    enum cmd_auto_commit auto_commit;
    /* The property of -X whose value turns off commits in other clients, or NULL. */
    const char *against_commits;
    struct cmd_messages messages;
};

/* Initialises an empty source.  Returns CMD_DONE, or reports an error and returns CMD_FAILED. */
int cmd_source_init(struct cmd_source *source);
void cmd_source_free(struct cmd_source *source);

/* ---- Flags, of a struct cmd_source ----------------------------------------------------------- */

extern const struct cmd_flag cmd_log_flags[], /* where the logs are, and which partitions */
    cmd_reading_flags[],                      /* from where to where, and how */
    cmd_output_flags[],                       /* what an output contains */
    cmd_message_format_flags[],               /* for commands without cmd_message_flags */
    cmd_message_flags[];                      /* what goes to stderr */

cmd_flag_fn cmd_set_servers, cmd_add_log_dir, cmd_load_properties;

/* Sets the flag's Kafka property in the target's krc_config, to "true" if it takes no value. */
cmd_flag_fn cmd_set_property;

/* ---- Once all flags are set ------------------------------------------------------------------ */

/* Sets a property.  Returns CMD_DONE, or reports an error and returns CMD_USAGE. */
int cmd_configure(krc_config *config, const char *name, const char *value);

/*
 * Reports `fault`, another module's description of what is wrong with a value, and returns
 * CMD_USAGE.  Returns CMD_DONE if `fault` is NULL.
 */
int cmd_check_value(const char *typed, const char *value, const char *fault);

/* Lowers default.api.timeout.ms to the value of --timeout-ms, so that the flag limits the wait for
 * every response. */
int cmd_limit_timeout(krc_config *config, int64_t timeout_ms);

/*
 * Chooses the source.  In order of precedence, it is named by a flag; by the properties file of -F
 * (without -F, of KRC_CONFIG); or, if `needs_one` is set, by KRC_BOOTSTRAP.  Returns CMD_DONE, or
 * reports an error and returns CMD_USAGE.
 */
int cmd_choose_source(struct cmd_source *source, bool needs_one);

/*
 * Sets aside what the properties files say about an application, if `command` reads records, and
 * notes that.  Returns CMD_DONE, or reports an error and returns its status.
 */
int cmd_borrow_properties(struct cmd_source *source, const char *command);

/* Refuses, with CMD_USAGE, --join or --commit unless flags name a cluster's group. */
int cmd_source_check_group(const struct cmd_source *source, const char *command, bool joins);

/* Whether the source is a cluster, once it is chosen. */
bool cmd_source_is_cluster(const struct cmd_source *source);

/* Whether a cluster is read until a time in the future. */
bool cmd_awaits_time(const struct cmd_source *source);

/* Whether the run also reads what is written after its start. */
bool cmd_awaits_more(const struct cmd_source *source);

/* Only a command without an end may continue if its bootstrap address comes to lead to another cluster. */
static inline void cmd_allow_rebuilt_cluster(struct cmd_source *source, bool allows)
{
    source->config->confinement.cluster_id = allows ? NULL : "";
}

/* Checks that the flags are consistent with each other, and that they name a source of records. */
int cmd_source_check(struct cmd_source *source, const char *command);

/*
 * Asks to list all files of a bucket at once, if no flag limits the range.  Only a full lookup is
 * sure to reveal a partition whose journal is gone.
 */
int cmd_announce_whole_logs(const struct cmd_source *source);

/* Refuses, with CMD_USAGE, flags that choose partitions or start offsets, because with --join the
 * group decides these.  `end` is the message's phrase for how long partitions are read. */
int cmd_source_check_join(const struct cmd_source *source, const char *command, const char *end);

/* After an I/O error of a command that needs no cluster, says how to leave out the cluster that
 * only a properties file names. */
void cmd_explain_optional_cluster(const struct cmd_source *source, const krc_error *error);

/* Reports an error like cmd_fail.  With `gave_up`, first says that --timeout-ms has expired. */
int cmd_fail_in_time(const struct cmd_source *source, bool gave_up, const krc_error *error);

#endif
