/*
 * Messages on stderr. Results go to stdout, everything else to stderr.
 */
#ifndef KRC_CMD_REPORT_H
#define KRC_CMD_REPORT_H

#include <krc.h>
#include <stdio.h>

/* What a command returns.  After CMD_DONE, its findings decide the exit status (verdict.h). */
enum cmd_status {
    /* The command has only printed information, such as --help, and exits with status 0. */
    CMD_ANSWERED = -1,
    CMD_DONE,
    CMD_FAILED,
    CMD_USAGE,
};

/*
 * Prints one line on stderr that begins with "krc: ".  All text for stderr goes through here, so
 * that whatever comes from brokers, files and users is escaped.
 */
void cmd_say(const char *format, ...) KRC_PRINTF(1, 2);

/* Like cmd_say, but -q hides the line.  Use it only if the result is exactly what was asked for. */
void cmd_remark(const char *format, ...) KRC_PRINTF(1, 2);

/* The type of both. */
typedef void cmd_say_fn(const char *format, ...) KRC_PRINTF(1, 2);

/*
 * With -q, lines of the level "info" are dropped.  Commands ask cmd_is_quiet only about tables and
 * progress lines, and never about a message.
 */
void cmd_set_quiet(bool quiet);
bool cmd_is_quiet(void);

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
    /* The finding to log, which replaces `topic`.  If it is NULL, a generic finding is derived from
     * `level`. */
    const struct krc_finding *finding;
    bool is_report; /* the line is part of the result, so -q does not hide it */
};
void cmd_log(const struct cmd_log_line *line, const char *format, ...) KRC_PRINTF(2, 3);

/* Prints a line of --trace output, from any thread.  The line bypasses the cmd_listen callback. */
krc_trace_fn cmd_print_trace;

/* Prints a note that a dry run has changed nothing. -q does not hide this note. */
void cmd_say_dry_run(const char *format, ...) KRC_PRINTF(1, 2);

/* Prints a finding as a line of JSON. */
void cmd_print_finding(const struct krc_finding *finding, FILE *out);

/* These functions draw and erase the progress line on a terminal.  The line is also erased before
 * each message. */
void cmd_draw_progress(const char *line);
void cmd_wipe_progress(void);

/* Installs a callback that receives each message of this thread, and returns whether the message
 * should also be printed.  NULL removes the callback. */
void cmd_listen(bool (*listen)(void *arg, const char *text), void *arg);

/* Reports an invalid command line, and returns CMD_USAGE. */
int cmd_usage(const char *format, ...) KRC_PRINTF(1, 2);

/* Fills `error` for a failure in the command rather than in the library, and returns `code`. */
int cmd_error(krc_error *error, int code, const char *format, ...) KRC_PRINTF(3, 4);

/* Flushes stdout, and returns CMD_DONE or CMD_FAILED.  A failure is reported unless the reader has
 * closed the pipe. */
int cmd_flush(void);

/* Like cmd_flush, but returns CMD_ANSWERED on success.  It is used after --help and -X list. */
int cmd_flush_answer(void);

/*
 * Whether the reader of stdout has gone.  The first function checks now; the second returns the
 * result of the last check.
 */
bool cmd_output_is_closed(void);
bool cmd_output_was_closed(void);

/* A callback for krc_config_set_interrupt that returns true once stdout is closed.  Use it only in
 * commands that need no cleanup. */
bool cmd_stop_when_closed(void *arg);

#endif
