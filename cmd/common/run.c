/*
 * Runs a command that reads a source.
 */
#include "cmd/common/run.h"

#include <string.h>

#include "cmd/common/filter_flags.h"
#include "cmd/common/library.h"
#include "cmd/common/parse.h"
#include "cmd/common/report.h"
#include "cmd/common/trace.h"
#include "cmd/common/verdict.h"

#define ENVIRONMENT_NOTE                                                                    \
    {"Environment", "KRC_BOOTSTRAP names a cluster (HOST:PORT) if no flag names a source. " \
                    "KRC_CONFIG names a properties file if -F is not given."}

#define STRICT_TEXT \
    "With --strict, the status is also 3 if krc cannot tell whether something is missing. "
#define EXIT_NOTE_WITH(text)                                                                    \
    {"Exit status",                                                                             \
     "0 done, 1 failed, 2 wrong usage, 3 done, but something is missing: standard error says "  \
     "what, and krc help findings lists the kinds. " text "Ctrl-C, SIGTERM and SIGHUP end krc " \
     "cleanly. If the reader of standard output goes away (krc ... | head), it exits at once "  \
     "with status 1 and no message."}
#define EXIT_NOTE EXIT_NOTE_WITH(STRICT_TEXT)

const struct cmd_note cmd_exit_notes[] = {ENVIRONMENT_NOTE, EXIT_NOTE, {NULL, NULL}};

const struct cmd_note cmd_offsets_notes[] = {ENVIRONMENT_NOTE, EXIT_NOTE_WITH(""), {NULL, NULL}};

const struct cmd_note cmd_archive_notes[] = {EXIT_NOTE, {NULL, NULL}};

const struct cmd_note cmd_record_notes[] = {
    {"JSON fields, and what kcat calls them",
     "  topic, partition, offset, key  the same\n"
     "  timestamp                      ts\n"
     "  timestampType                  tstype: create for CreateTime,\n"
     "                                 logappend for LogAppendTime,\n"
     "                                 unknown for NoTimestampType\n"
     "  leaderEpoch                    -\n"
     "  value                          payload\n"
     "  headers [{key, value}, ...]    headers [key, value, ...]\n"
     "  keyBase64, valueBase64         - (for bytes that are not UTF-8)\n"
     "  valueJson                      - (--encoding json)\n"},
    ENVIRONMENT_NOTE,
    EXIT_NOTE,
    {NULL, NULL},
};

/* A command commits by itself, after it has flushed its output.  It looks up a bucket's files as it
 * reads them, unless it reads all (cmd_announce_whole_logs). */
int cmd_source_init(struct cmd_source *source)
{
    krc_error error;
    krc_config *config = source->config = krc_config_new();
    source->timeout_ms = -1;
    if (config == NULL || krc_config_set(config, "archive.start.ms", "-1", NULL) < 0 ||
        krc_config_set(config, "enable.auto.commit", "false", NULL) < 0) {
        cmd_error(&error, KRC_E_NOMEM, "out of memory");
        return cmd_fail(&error);
    }
    cmd_trace_config(config);
    config->times_each_response = true;
    cmd_allow_rebuilt_cluster(source, false);
    krc_config_set_findings(config, cmd_findings());
    krc_config_set_interrupt(config, cmd_stop_when_closed, NULL);
    return CMD_DONE;
}

void cmd_source_free(struct cmd_source *source)
{
    krc_topic_set_free(&source->selection);
    cmd_untrace_config(source->config);
    krc_config_free(source->config);
}

/* Each step may change the flags that apply. */
static int obeying(const struct cmd_source *source, int status)
{
    cmd_obey(&source->messages, source->config);
    return status;
}

int cmd_set_common(void *source, const struct cmd_flag *flag, const char *typed, char *value)
{
    static const struct cmd_flag *const tables[] = {cmd_log_flags, cmd_reading_flags,
                                                    cmd_message_flags};
    for (size_t i = 0; i < sizeof tables / sizeof *tables; i++)
        for (const struct cmd_flag *f = tables[i]; f->set != NULL; f++)
            if (flag->letter != 0 ? f->letter == flag->letter
                                  : f->name != NULL && strcmp(f->name, flag->name) == 0)
                return f->set(source, f, typed, value);
    return cmd_usage("unknown flag %s", typed);
}

int cmd_run(const struct cmd_command *self, void *arguments, struct cmd_source *source, int argc,
            char **argv)
{
    int status = cmd_source_init(source);
    cmd_hold_findings(); /* a later flag may be -q */
    if (status == CMD_DONE)
        status = obeying(
            source, cmd_end_filter_flags(source->config, cmd_parse(self, arguments, argc, argv)));
    cmd_release_findings();
    if (status == CMD_DONE)
        status = cmd_borrow_properties(source, self->name);
    if (status == CMD_DONE)
        status = obeying(source, self->check(arguments));
    if (status == CMD_DONE)
        status = obeying(source, self->run(arguments));
    cmd_source_free(source);
    return status;
}
