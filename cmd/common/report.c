/*
 * Messages on stderr. Results go to stdout, everything else to stderr.
 */
#include "cmd/common/report.h"

#include <krc-bindings.h>
#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/secrets.h"
#include "util/json_writer.h"
#include "cmd/common/library.h"
#include "cmd/common/times.h"

static atomic_bool closed;
static bool is_json;
static atomic_bool is_quiet;
static atomic_bool shows_progress; /* any thread may wipe it */
static _Thread_local bool (*listener)(void *arg, const char *text);
static _Thread_local void *listener_arg;

void cmd_listen(bool (*listen)(void *arg, const char *text), void *arg)
{
    listener = listen;
    listener_arg = arg;
}

void cmd_set_quiet(bool quiet)
{
    is_quiet = quiet;
}

bool cmd_is_quiet(void)
{
    return is_quiet;
}

void cmd_set_json_log(bool json)
{
    is_json = json;
}

bool cmd_log_is_json(void)
{
    return is_json;
}

/* The formatted text, without secrets and escaped for a terminal.  The caller frees it.  NULL: out
 * of memory. */
KRC_PRINTF(1, 0)
static char *printable(const char *format, va_list args)
{
    char *text = NULL;
    if (vasprintf(&text, format, args) < 0)
        return NULL;
    size_t size = 2 * strlen(text) + sizeof KRC_HIDDEN; /* a secret may be shorter than that mark */
    char *message = malloc(size);
    if (message != NULL) {
        memcpy(message, text, strlen(text) + 1);
        krc_hide_secrets(message, size);
    }
    char *copy = message == NULL ? NULL : krc_printable_copy(message, strlen(message));
    free(message);
    free(text);
    return copy;
}

/* These two leave out what is not known. */
static void print_text(struct krc_json_line *json, const char *name, const char *text)
{
    if (text != NULL)
        krc_line_text(json, name, text);
}

static void print_number(struct krc_json_line *json, const char *name, int64_t number)
{
    if (number >= 0)
        krc_line_integer(json, name, number);
}

static void print_place(struct krc_json_line *json, const struct krc_finding *f)
{
    if (f->topic != NULL && f->topic[0] != '\0') {
        print_text(json, "topic", f->topic);
        print_number(json, "partition", f->partition);
    }
    print_number(json, "from", f->from);
    print_number(json, "to", f->to);
    print_text(json, "file", f->file);
    print_text(json, "group", f->group);
}

void cmd_print_finding(const struct krc_finding *finding, FILE *out)
{
    cmd_wipe_progress();
    struct krc_json_line json = krc_line_begin(out);
    print_text(&json, "finding", finding->name);
    print_text(&json, "severity", krc_finding_severity_name(finding->severity));
    print_text(&json, "message", finding->message);
    print_place(&json, finding);
    krc_line_end(&json);
}

/* Accounts and debugging lines have no name. */
static struct krc_finding general_finding(const struct cmd_log_line *line)
{
    struct krc_finding f = {
        .topic = line->topic, .partition = line->partition, .from = -1, .to = -1};
    const struct krc_finding_kind *kind =
        krc_finding_kind_at(strcmp(line->level, "error") == 0  ? KRC_FOUND_ERROR
                            : strcmp(line->level, "warn") == 0 ? KRC_FOUND_WARNING
                                                               : KRC_FOUND_NOTE);
    if (line->event == NULL && strcmp(line->level, "debug") != 0) {
        f.name = kind->name;
        f.severity = kind->severity;
    }
    return f;
}

static void print_json(const struct cmd_log_line *line, const char *message)
{
    const struct krc_finding f = line->finding != NULL ? *line->finding : general_finding(line);
    char now[40];
    cmd_format_datetime(cmd_now_ms(), now);
    struct krc_json_line json = krc_line_begin(stderr);
    print_text(&json, "time", now);
    print_text(&json, "level", line->level);
    print_text(&json, "message", message);
    print_text(&json, "event", line->event);
    print_text(&json, "code", line->code);
    print_place(&json, &f);
    for (size_t i = 0; i < line->count; i++)
        print_number(&json, line->names[i], line->numbers[i]);
    if (f.name != NULL) {
        print_text(&json, "finding", f.name);
        print_text(&json, "severity", krc_finding_severity_name(f.severity));
    }
    krc_line_end(&json);
}

void cmd_wipe_progress(void)
{
    if (!atomic_exchange(&shows_progress, false))
        return;
    fputs("\r\033[K", stderr);
    fflush(stderr);
}

void cmd_draw_progress(const char *line)
{
    static char drawn[160]; /* one thread at a time draws */
    flockfile(stderr);
    if (!atomic_exchange(&shows_progress, true) || strcmp(line, drawn) != 0) {
        fprintf(stderr, "\r\033[K%s", line);
        fflush(stderr);
    }
    snprintf(drawn, sizeof drawn, "%s", line);
    funlockfile(stderr);
}

KRC_PRINTF(2, 0)
static void print_line(const struct cmd_log_line *line, const char *format, va_list args)
{
    if (is_quiet && !line->is_report && strcmp(line->level, "info") == 0)
        return;
    char *text = printable(format, args);
    const char *message = text == NULL ? "out of memory for a message" : text;
    bool prints = listener == NULL || listener(listener_arg, message);
    flockfile(stderr);
    if (prints)
        cmd_wipe_progress();
    if (prints && is_json)
        print_json(line, message);
    else if (prints)
        fprintf(stderr, "krc: %s\n", message);
    funlockfile(stderr);
    free(text);
}

void cmd_print_trace(void *arg, const char *line)
{
    (void)arg;
    flockfile(stderr);
    cmd_wipe_progress();
    if (is_json)
        print_json(&(struct cmd_log_line){.level = "debug", .event = "trace"}, line);
    else
        fprintf(stderr, "krc: %s\n", line);
    funlockfile(stderr);
}

void cmd_log(const struct cmd_log_line *line, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    print_line(line, format, args);
    va_end(args);
}

void cmd_say(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    print_line(&(struct cmd_log_line){.level = "warn"}, format, args);
    va_end(args);
}

void cmd_remark(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    print_line(&(struct cmd_log_line){.level = "info"}, format, args);
    va_end(args);
}

void cmd_say_dry_run(const char *format, ...)
{
    const struct krc_finding note = general_finding(&(struct cmd_log_line){.level = "info"});
    va_list args;
    va_start(args, format);
    print_line(&(struct cmd_log_line){.level = "warn", .finding = &note}, format, args);
    va_end(args);
}

int cmd_usage(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    char *text = printable(format, args);
    va_end(args);
    cmd_log(&(struct cmd_log_line){.level = "error"}, "%s (see --help)",
            text == NULL ? "out of memory for a message" : text);
    free(text);
    return CMD_USAGE;
}

int cmd_error(krc_error *error, int code, const char *format, ...)
{
    va_list args;
    *error = (krc_error){.code = code, .partition = -1, .offset = -1, .file_position = -1};
    va_start(args, format);
    vsnprintf(error->message, sizeof error->message, format, args);
    va_end(args);
    return code;
}

int cmd_flush(void)
{
    if (fflush(stdout) == 0 && !ferror(stdout))
        return CMD_DONE;
    if (errno == EPIPE || cmd_output_is_closed())
        return CMD_FAILED;
    cmd_log(&(struct cmd_log_line){.level = "error"}, "cannot write to standard output: %s",
            strerror(errno));
    return CMD_FAILED;
}

int cmd_flush_answer(void)
{
    return cmd_flush() == CMD_DONE ? CMD_ANSWERED : CMD_FAILED;
}

bool cmd_output_is_closed(void)
{
    struct pollfd out = {.fd = STDOUT_FILENO}; /* polls for errors only */
    if (poll(&out, 1, 0) > 0 && (out.revents & (POLLERR | POLLHUP)) != 0)
        closed = true;
    return closed;
}

bool cmd_output_was_closed(void)
{
    return closed;
}

bool cmd_stop_when_closed(void *arg)
{
    (void)arg;
    return cmd_output_is_closed();
}
