/*
 * krc watch: a thread takes snapshots, and the main thread shows them.  So keys work, whatever a
 * broker, a name server or a locked store does.
 */
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/cmd.h"
#include "cmd/common/report.h"
#include "cmd/common/run.h"
#include "cmd/common/stop.h"
#include "cmd/common/times.h"
#include "cmd/common/verdict.h"
#include "cmd/views/gather.h"
#include "cmd/views/terminal.h"

enum { INTERVAL_MS = 2000, STALE_AFTER_MS = 3000 /* beyond the interval */, PAUSE_MS = 50 };

struct watch {
    struct gather gather;
    struct screen screen;
    const char *filter;
    int64_t interval_ms;
    bool once, no_colour;
    struct snapshot *shown;
    krc_error problem;

    /* The thread fills `taken` or `error`, and sets `is_ready`.  It touches nothing until the main
     * thread has cleared that. */
    struct snapshot *taken;
    krc_error error;
    atomic_bool is_ready, must_end;
};

static int out_of_memory(struct watch *w)
{
    return cmd_error(&w->problem, KRC_E_NOMEM, "out of memory");
}

static void take(struct watch *w)
{
    w->taken = gather_snapshot(&w->gather, w->shown, NULL, &w->error);
    w->is_ready = true;
}

static void pause_after_taking(struct watch *w)
{
    int64_t due_ms = cmd_clock_ms() + w->interval_ms;
    while (!w->must_end && (w->is_ready || cmd_clock_ms() < due_ms))
        poll(NULL, 0, PAUSE_MS);
}

/* After a failure the old snapshot stays. */
static int receive(struct watch *w)
{
    w->problem = w->taken == NULL ? w->error : (krc_error){.code = KRC_OK};
    w->screen.problem = w->taken == NULL ? w->problem.message : NULL;
    if (w->taken != NULL) {
        snapshot_free(w->shown);
        w->screen.snapshot = w->shown = w->taken;
        w->taken = NULL;
    }
    w->is_ready = false;
    return w->problem.code;
}

static int print_once(struct watch *w, bool has_rates)
{
    w->gather.is_live = has_rates; /* only the snapshot that is printed prints its messages */
    take(w);
    if (receive(w) == KRC_OK && has_rates) {
        w->gather.is_live = false;
        pause_after_taking(w);
        take(w);
        receive(w);
    }
    if (w->problem.code == KRC_OK && !screen_arrange(&w->screen))
        out_of_memory(w);
    if (w->problem.code < 0)
        return cmd_fail(&w->problem);
    w->screen.height = 0;
    screen_draw(&w->screen, stdout);
    return cmd_flush() == CMD_DONE && !w->shown->is_incomplete ? CMD_DONE : CMD_FAILED;
}

/* ---- Live ------------------------------------------------------------------------------------ */

static bool must_end(void *arg)
{
    return ((struct watch *)arg)->must_end;
}

static void *keep_taking(void *arg)
{
    while (!must_end(arg)) {
        take(arg);
        pause_after_taking(arg);
    }
    return NULL;
}

/* The thread handles only the signals of its own faults. */
static int start_thread(struct watch *w, pthread_t *thread)
{
    sigset_t blocked, before;
    sigfillset(&blocked);
    for (const int *own = (const int[]){SIGSEGV, SIGBUS, SIGFPE, SIGILL, 0}; *own != 0; own++)
        sigdelset(&blocked, *own);
    pthread_sigmask(SIG_BLOCK, &blocked, &before);
    int failure = pthread_create(thread, NULL, keep_taking, w);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (failure != 0)
        return cmd_error(&w->problem, KRC_E_IO, "cannot start a thread: %s", strerror(failure));
    return KRC_OK;
}

static int64_t stale_seconds(const struct watch *w)
{
    int64_t age_ms = w->shown == NULL ? 0 : cmd_clock_ms() - w->shown->clock_ms;
    bool is_stale = w->problem.code < 0 || age_ms > w->interval_ms + STALE_AFTER_MS;
    return is_stale ? (age_ms + 999) / 1000 : 0;
}

/* Only a failure of the first snapshot ends it: then a flag is probably wrong. */
static int interact(struct watch *w)
{
    char keys[4096] = "";
    do {
        bool is_new = w->is_ready;
        if (is_new && receive(w) < 0 && w->shown == NULL)
            return w->problem.code;
        bool has_changed = is_new || keys[0] != '\0' || w->shown == NULL;
        w->screen.stale_s = stale_seconds(w);
        if ((has_changed && !screen_arrange(&w->screen)) || !terminal_show(&w->screen))
            return out_of_memory(w);
    } while (terminal_read(keys, sizeof keys) && screen_press(&w->screen, keys));
    return KRC_OK;
}

static int show_live(struct watch *w)
{
    pthread_t thread;
    w->gather.is_live = true;
    krc_config_set_interrupt(w->gather.options.source.config, must_end, w);
    bool has_thread = start_thread(w, &thread) == KRC_OK;
    bool failed = !has_thread || interact(w) < 0;
    terminal_close();
    w->must_end = true;
    cmd_stop_begin();
    cmd_stop_watch();
    if (has_thread)
        pthread_join(thread, NULL);
    return failed ? cmd_fail(&w->problem) : CMD_ANSWERED; /* the screen has shown its findings */
}

static int run(void *arg)
{
    struct watch *w = arg;
    bool has_rates = w->interval_ms > 0 || w->gather.options.source.has_servers;
    if (w->interval_ms == 0)
        w->interval_ms = INTERVAL_MS;
    terminal_describe(&w->screen);
    w->screen.has_colour &= !w->no_colour;
    w->screen.title = w->gather.title.text;
    snprintf(w->screen.filter, sizeof w->screen.filter, "%s", w->filter);
    int status = !w->once && terminal_open() ? show_live(w) : print_once(w, has_rates);
    gather_close(&w->gather);
    snapshot_free(w->taken);
    snapshot_free(w->shown);
    free(w->screen.rows.list);
    return status;
}

/* ---- The command line ------------------------------------------------------------------------ */

static int check(void *arg)
{
    struct gather *gather = &((struct watch *)arg)->gather;
    cmd_allow_rebuilt_cluster(&gather->options.source, true);
    return gather_check(gather, "watch");
}

static int start(const struct cmd_command *self, int argc, char **argv)
{
    struct watch w = {.filter = ""};
    return cmd_run(self, &w, &w.gather.options.source, argc, argv);
}

#define AT(field) .at = offsetof(struct watch, field)

static const struct cmd_flag flags[] = {
    {0, "once", NULL,
     "print all rows and exit (default without a terminal); for a cluster, or with --interval-ms, "
     "it first measures rates for one interval",
     .set = cmd_set_true, AT(once)},
    {0, "interval-ms", "N", "wait N ms between two measurements (default: 2000)",
     .set = cmd_set_number, AT(interval_ms), .least = 100, .most = INT32_MAX},
    {0, "view", "partitions|groups|topics",
     "choose the rows; a topic shows the slowest group of each partition", .set = cmd_set_choice,
     AT(screen.kind)},
    {0, "sort", "name|lag|open|in|out|catch-up", "sort by a column", .set = cmd_set_choice,
     AT(screen.order)},
    {0, "filter", "TEXT", "show rows whose group or partition contains TEXT", .set = cmd_set_text,
     AT(filter)},
    {0, "no-color", NULL, "use no colours, as with NO_COLOR=1", .set = cmd_set_true, AT(no_colour)},
    {0},
};

static const struct cmd_section sections[] = {
    {"Flags", flags, 0},
    GATHER_SECTIONS(struct watch),
    {0},
};

const struct cmd_command cmd_watch = {
    .name = "watch",
    .summary = "show lag and rates live in the terminal",
    .usage = "-b HOST:PORT [-g GROUP] [-t TOPIC] [flags]\n"
             "-d DIR [flags]\n"
             "--store FILE [-b HOST:PORT | -d DIR] [flags]",
    .text =
        "Show a bar for each group and partition, from log start to log end: what the group has "
        "committed, its lag up to the last stable offset, and what an open transaction blocks "
        "(OPEN). IN/s and OUT/s are offsets written and committed per second, over at most the "
        "last minute. CATCH-UP is the time until the lag is 0 at these rates.\n"
        "\n"
        "Keys: Tab changes the view, s the order, r reverses it. / filters, Esc clears the filter. "
        "Arrows, Page Up, Page Down, Home and End scroll, as do j, k, b, Space, g and G. q "
        "quits.\n",
    .common = "-b|-d|--store|-g|-t|--view|--once|-F",
    .examples = "  krc watch -b localhost:9092 --sort lag\n"
                "  krc watch -b localhost:9092 --store archive/krc.db\n"
                "  krc watch -d /var/lib/kafka --view groups --once",
    .sections = sections,
    .notes = gather_notes,
    .main = start,
    .check = check,
    .run = run,
};
