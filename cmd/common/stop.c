/*
 * Handles the stop signals, and runs the watchdog that ends a command which does not stop in time.
 */
#include "cmd/common/stop.h"

#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <unistd.h>

#include "cmd/common/report.h"
#include "cmd/common/times.h"

enum { WATCH_S = 4, LATE_MS = 3000, LONG_MS = 3500 };
enum { BACKLOG_WATCH_S = 28 }; /* Kubernetes kills after 30 */

static atomic_bool asked;
static bool ignores_hangup; /* set before any signal handler is */
static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
static atomic_bool reported;
static atomic_llong watched_ms;  /* when the watch began; 0: not yet */
static atomic_llong progress_ms; /* of the last necessary step since then */
static unsigned allowed_s = WATCH_S;

static void handle(int number, void (*handler)(int))
{
    struct sigaction action = {.sa_handler = handler};
    sigemptyset(&action.sa_mask);
    sigaction(number, &action, NULL);
}

#define TOO_LATE                                                                                 \
    "forced to exit, because the shutdown did not end in time (blocked by a slow disk, a lock, " \
    "a DNS lookup, or output that nobody reads); committed data is safe"

/* Ends the process, which is as safe as kill -9: nothing is lost or written twice. */
static void on_alarm(int number)
{
    const char *text = cmd_log_is_json() ? "{\"level\":\"error\",\"message\":\"" TOO_LATE "\"}\n"
                                         : "krc: " TOO_LATE "\n";
    struct pollfd out = {.fd = STDERR_FILENO, .events = POLLOUT};
    (void)number;
    if (poll(&out, 1, 0) == 1) /* otherwise the write could block, too */
        (void)!write(STDERR_FILENO, text, strlen(text));
    _exit(CMD_FAILED);
}

/* Keeps ignoring SIGHUP if nohup has set that. */
static void handle_all(void (*handler)(int))
{
    for (size_t i = 0; i < sizeof signals / sizeof *signals; i++)
        if (signals[i] != SIGHUP || !ignores_hangup)
            handle(signals[i], handler);
}

static void exit_as_killed(int number)
{
    _exit(128 + number);
}

static void on_signal(int number)
{
    (void)number;
    asked = true;
    handle_all(getpid() == 1 ? exit_as_killed : SIG_DFL);
    cmd_stop_watch();
}

void cmd_stop_init(void)
{
    struct sigaction hangup;
    ignores_hangup = sigaction(SIGHUP, NULL, &hangup) == 0 && hangup.sa_handler == SIG_IGN;
    if (getpid() == 1)
        handle_all(exit_as_killed);
}

void cmd_stop_begin(void)
{
    handle(SIGALRM, on_alarm);
    handle_all(on_signal);
}

void cmd_stop_allow_backlog(void)
{
    allowed_s = BACKLOG_WATCH_S;
}

bool cmd_stop_asked(void)
{
    return asked;
}

/* Signal handlers call this, too. */
void cmd_stop_watch(void)
{
    long long none = 0;
    if (atomic_compare_exchange_strong(&watched_ms, &none, (long long)cmd_clock_ms()))
        alarm(allowed_s);
}

bool cmd_stop_is_due(int64_t last_data_ms, int64_t timeout_ms, bool *gave_up)
{
    if (!cmd_stop_asked() && timeout_ms > 0 && cmd_clock_ms() >= last_data_ms + timeout_ms)
        *gave_up = true;
    if (*gave_up)
        cmd_stop_watch();
    return *gave_up || cmd_stop_asked();
}

static bool is_past(int64_t ms)
{
    return watched_ms != 0 && cmd_clock_ms() >= watched_ms + ms;
}

void cmd_stop_goes_on(const char *doing)
{
    if (watched_ms == 0)
        return;
    alarm(allowed_s);
    progress_ms = cmd_clock_ms();
    if (is_past(LONG_MS) && !atomic_exchange(&reported, true))
        cmd_remark("still %s; a second Ctrl-C exits at once, and the next run does what is left",
                   doing);
}

bool cmd_stop_is_late(void)
{
    return is_past(LATE_MS) && cmd_clock_ms() >= progress_ms + LATE_MS;
}
