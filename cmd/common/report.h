/*
 * Messages on stderr. Results go to stdout, everything else to stderr.
 */
#ifndef KRC_CMD_REPORT_H
#define KRC_CMD_REPORT_H

#include <krc.h>
#include <stdio.h>

/* What a command returns.  After CMD_DONE, its findings decide the exit status (verdict.h). */
enum cmd_status {
    CMD_ANSWERED = -1, /* it has printed all that was asked for, as --help does: status 0 */
    CMD_DONE,
    CMD_FAILED,
    CMD_USAGE,
};

/*
 * Prints one line on stderr that begins with "krc: ".  All text for stderr goes through here, so
 * that whatever comes from brokers, files and users is escaped.
 */
void cmd_say(const char *format, ...) KRC_PRINTF(1, 2);

/* --log-format json: each line on stderr is a JSON object.  Set it before any thread starts. */
void cmd_set_json_log(bool json);
bool cmd_log_is_json(void);

/*
 * The fields that only a JSON log shows; a NULL field is omitted. cmd_say is cmd_log at the level
 * "warn".
 */
struct cmd_log_line {
    const char *level; /* "debug", "info", "warn" or "error" */
    const char *event, *code;
    const char *topic; /* NULL or "": omit the topic and the partition */
    int32_t partition;
    const char *const *names; /* the names of `count` numbers; negative numbers are omitted */
    const int64_t *numbers;
    size_t count;
    const struct krc_finding *finding; /* in place of `topic`; NULL: a general one, by the level */
};
void cmd_log(const struct cmd_log_line *line, const char *format, ...) KRC_PRINTF(2, 3);

/* Prints a line of the trace, from any thread.  A listener does not get it. */
krc_trace_fn cmd_print_trace;

/* Says that nothing has changed: a note that -q does not hide. */
void cmd_say_dry_run(const char *format, ...) KRC_PRINTF(1, 2);

/* Prints a finding as a line of JSON. */
void cmd_print_finding(const struct krc_finding *finding, FILE *out);

/* The progress line on a terminal.  Each message wipes it first. */
void cmd_draw_progress(const char *line);
void cmd_wipe_progress(void);

/* Passes each message of this thread to `listen` (NULL: nobody), which returns whether it is
 * printed, too. */
void cmd_listen(bool (*listen)(void *arg, const char *text), void *arg);

/* Reports a wrong command line: CMD_USAGE. */
int cmd_usage(const char *format, ...) KRC_PRINTF(1, 2);

/* Fills an error that is the command's own, and returns its code. */
int cmd_error(krc_error *error, int code, const char *format, ...) KRC_PRINTF(3, 4);

/* Flushes stdout: CMD_DONE, or CMD_FAILED, which is reported unless the reader has gone. */
int cmd_flush(void);

/* cmd_flush after --help and -X list: CMD_ANSWERED or CMD_FAILED. */
int cmd_flush_answer(void);

/*
 * Whether the reader of stdout has gone.  The first function checks now; the second returns the
 * result of the last check.
 */
bool cmd_output_is_closed(void);
bool cmd_output_was_closed(void);

/* cmd_output_is_closed for krc_config_set_interrupt, where nothing has to be cleaned up. */
bool cmd_stop_when_closed(void *arg);

#endif
