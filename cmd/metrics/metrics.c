/*
 * Exports metrics while a command runs.  The server and the file have a thread each, so that
 * neither waits for the other, or for the reader.
 */
#include "cmd/metrics/metrics.h"

#include <krc-bindings.h>
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "cmd/common/library.h"
#include "cmd/common/report.h"
#include "cmd/common/verdict.h"
#include "cmd/metrics/server.h"
#include "cmd/metrics/textfile.h"

enum { FILE_EVERY_MS = 5000 };

struct exporter {
    const struct metrics_options *options;
    krc_stats *stats;
    struct metrics_server *server;
    int stop[2]; /* a pipe; the threads end when it is closed */
    pthread_t threads[2];
    int thread_count;
};

/* ---- Flags ----------------------------------------------------------------------------------- */

static int set_address(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    struct metrics_options *options = target;
    const char *colon = strrchr(value, ':'), *host = value;
    size_t len = colon == NULL ? 0 : (size_t)(colon - value);
    int64_t port;
    (void)flag;
    if (len >= 2 && host[0] == '[' && host[len - 1] == ']') {
        host++;
        len -= 2;
    }
    if (len == 0 || len >= sizeof options->host || !cmd_parse_number(colon + 1, &port) ||
        port < 0 || port > KRC_PORT_MAX)
        return cmd_usage("%s \"%s\": use HOST:PORT, such as 127.0.0.1:9464", typed, value);
    snprintf(options->host, sizeof options->host, "%.*s", (int)len, host);
    options->port = (int)port;
    return CMD_DONE;
}

const struct cmd_flag metrics_flags[] = {
    {0, "metrics-listen", "HOST:PORT",
     "serve /metrics for Prometheus, without TLS or a password; port 0 chooses a free port",
     .set = set_address, .repeat = CMD_REPEAT_WARNS},
    {0, "metrics-file", "FILE",
     "write metrics every 5 seconds and at the end; node_exporter reads files named *.prom",
     .set = cmd_set_text, .at = offsetof(struct metrics_options, file), .repeat = CMD_REPEAT_WARNS},
    {0},
};

/* ---- Threads --------------------------------------------------------------------------------- */

static void *serve(void *arg)
{
    struct exporter *e = arg;
    metrics_serve(e->server, e->stats, e->stop[0]);
    return NULL;
}

/* A failure does not end reading, and is reported once until a write succeeds. */
static void *write_files(void *arg)
{
    struct exporter *e = arg;
    krc_error error;
    for (bool is_last = false, failed = false; !is_last;) {
        is_last = poll(&(struct pollfd){e->stop[0], POLLIN, 0}, 1, FILE_EVERY_MS) > 0;
        int rc = metrics_write_file(e->stats, e->options->file, &error);
        if (rc < 0 && !failed)
            cmd_say("%s", error.message);
        failed = rc < 0;
    }
    return NULL;
}

static int fail_to_start(int number)
{
    krc_error error;
    cmd_error(&error, KRC_E_IO, "cannot export metrics: %s", strerror(number));
    return cmd_fail(&error);
}

/* Signals must interrupt the reader, not these threads. */
static int start_thread(struct exporter *e, void *(*work)(void *arg))
{
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int number = pthread_create(&e->threads[e->thread_count], NULL, work, e);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    e->thread_count += number == 0;
    return number == 0 ? CMD_DONE : fail_to_start(number);
}

static int start_server(struct exporter *e)
{
    const char *host = e->options->host;
    bool is_v6 = strchr(host, ':') != NULL;
    int port = e->options->port;
    if ((e->server = metrics_server_open(host, &port)) == NULL)
        return CMD_FAILED;
    cmd_remark("metrics are at http://%s%s%s:%d/metrics", is_v6 ? "[" : "", host, is_v6 ? "]" : "",
               port);
    return start_thread(e, serve);
}

static int start(struct exporter *e)
{
    krc_error error;
    if ((e->stats = krc_stats_new()) == NULL)
        return fail_to_start(ENOMEM);
    krc_stats_set_findings(e->stats, cmd_findings());
    int status = e->options->host[0] != '\0' ? start_server(e) : CMD_DONE;
    if (status != CMD_DONE || e->options->file == NULL)
        return status;
    if (metrics_write_file(e->stats, e->options->file, &error) < 0)
        return cmd_fail(&error);
    return start_thread(e, write_files);
}

static void stop(struct exporter *e)
{
    close(e->stop[1]);
    for (int i = 0; i < e->thread_count; i++)
        pthread_join(e->threads[i], NULL);
    close(e->stop[0]);
    metrics_server_close(e->server);
    krc_stats_free(e->stats);
}

int metrics_run(const struct metrics_options *options, const struct cmd_source *source,
                int (*run)(void *arguments), void *arguments)
{
    struct exporter e = {.options = options};
    if (options->file == NULL && options->host[0] == '\0')
        return run(arguments);
    if (krc_pipe(e.stop) != 0)
        return fail_to_start(errno);
    int status = start(&e);
    if (status == CMD_DONE) {
        krc_config_set_stats(source->config, e.stats);
        status = run(arguments);
        krc_config_set_stats(source->config, NULL);
        if ((status != CMD_DONE || cmd_has_failed()) &&
            krc_stats_value(e.stats, KRC_STAT_ERRORS) == 0)
            krc_stats_add(e.stats, KRC_STAT_ERRORS, 1); /* it failed outside of the library */
    }
    stop(&e);
    return status;
}
