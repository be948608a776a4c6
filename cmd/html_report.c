/*
 * krc report: writes a snapshot and its past as one HTML page.
 */
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmd/cmd.h"
#include "cmd/common/report.h"
#include "cmd/common/run.h"
#include "cmd/common/verdict.h"
#include "cmd/views/gather.h"
#include "cmd/views/page.h"

struct report {
    struct gather gather;
    const char *path;
    mode_t mode;
    struct snapshot *snapshot;
    struct past *past;
};

/* Closes the file.  0, or errno. */
static int fill(const struct report *r, int fd)
{
    FILE *out = fdopen(fd, "w");
    if (out == NULL) {
        close(fd);
        return ENOMEM;
    }
    (void)fchmod(fd, r->mode); /* not every file system has modes */
    page_write(r->gather.title.text, r->snapshot, r->past, out);
    int failure = fflush(out) != 0 || ferror(out) || krc_sync_file(fd) != 0 ? errno : 0;
    return fclose(out) != 0 && failure == 0 ? errno : failure;
}

/* Readers see the old page or the new one, never a part.  0, or errno. */
static int replace(const struct report *r)
{
    char *temporary;
    if (asprintf(&temporary, "%s.XXXXXX", r->path) < 0)
        return ENOMEM;
    int fd = mkstemp(temporary);
    int failure = fd < 0 ? errno : fill(r, fd);
    if (failure == 0 && rename(temporary, r->path) != 0)
        failure = errno;
    if (failure != 0 && fd >= 0)
        unlink(temporary);
    free(temporary);
    return failure;
}

/* Signals wait, so that they leave no temporary file. */
static int save(const struct report *r)
{
    sigset_t all, before;
    if (strcmp(r->path, "-") == 0) {
        page_write(r->gather.title.text, r->snapshot, r->past, stdout);
        return cmd_flush();
    }
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, &before);
    int failure = replace(r);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (failure != 0)
        cmd_log(&(struct cmd_log_line){.level = "error"}, "cannot write %s: %s", r->path,
                strerror(failure));
    return failure == 0 ? CMD_DONE : CMD_FAILED;
}

static int run(void *arg)
{
    struct report *r = arg;
    krc_error error;
    r->past = calloc(1, sizeof *r->past);
    if (r->past == NULL)
        cmd_error(&error, KRC_E_NOMEM, "out of memory");
    else
        r->snapshot = gather_snapshot(&r->gather, NULL, r->past, &error);
    gather_close(&r->gather);
    int status = r->snapshot == NULL ? cmd_fail(&error) : save(r);
    if (status == CMD_DONE && r->snapshot->is_incomplete)
        status = CMD_FAILED;
    snapshot_free(r->snapshot);
    free(r->past);
    return status;
}

/* ---- The command line ------------------------------------------------------------------------ */

/* Stores and segments have a zero among their first bytes; no page has. */
static bool is_binary(const char *path)
{
    struct stat status;
    char head[64];
    FILE *in = stat(path, &status) == 0 && S_ISREG(status.st_mode) ? fopen(path, "r") : NULL;
    if (in == NULL)
        return false;
    size_t len = fread(head, 1, sizeof head, in);
    fclose(in);
    return memchr(head, 0, len) != NULL;
}

/* These files of SQLite may be empty or absent. */
static bool belongs_to_store(const char *path)
{
    char store[PATH_MAX];
    const char *end = strrchr(path, '-');
    if (end == NULL || (strcmp(end, "-wal") != 0 && strcmp(end, "-shm") != 0))
        return false;
    snprintf(store, sizeof store, "%.*s", (int)(end - path), path);
    return is_binary(store);
}

/* A page keeps the permissions of the one that it replaces. */
static int check_file(struct report *r)
{
    struct stat old;
    mode_t mask = umask(0);
    umask(mask);
    r->mode = 0666 & ~mask;
    if (strcmp(r->path, "-") == 0)
        return CMD_DONE;
    if (is_binary(r->path) || belongs_to_store(r->path))
        return cmd_usage("--html \"%s\": this would replace data, such as an offset store or a "
                         "log; name another file",
                         r->path);
    if (lstat(r->path, &old) != 0)
        return CMD_DONE;
    r->mode = old.st_mode & 0777;
    if (!S_ISREG(old.st_mode))
        return cmd_usage("--html \"%s\": not a regular file; use - for standard output", r->path);
    return CMD_DONE;
}

static int check(void *arg)
{
    struct report *r = arg;
    int status =
        r->path == NULL ? cmd_usage("report: no output: name a file with --html") : check_file(r);
    return status == CMD_DONE ? gather_check(&r->gather, "report") : status;
}

static int start(const struct cmd_command *self, int argc, char **argv)
{
    struct report r = {.path = NULL};
    return cmd_run(self, &r, &r.gather.options.source, argc, argv);
}

static const struct cmd_flag flags[] = {
    {0, "html", "FILE", "write the page to FILE, or with - to standard output", .set = cmd_set_text,
     .at = offsetof(struct report, path), .repeat = CMD_REPEAT_WARNS},
    {0},
};

static const struct cmd_section sections[] = {
    {"Flags", flags, 0},
    GATHER_SECTIONS(struct report),
    {0},
};

const struct cmd_command cmd_report = {
    .name = "report",
    .summary = "write lag, transactions and losses as a web page",
    .usage = "--html FILE -b HOST:PORT [-g GROUP] [-t TOPIC] [flags]\n"
             "--html FILE -d DIR [flags]\n"
             "--html FILE --store FILE [-b HOST:PORT | -d DIR] [flags]",
    .text =
        "Write one HTML page that needs no network and no scripts. It shows the bars of krc watch, "
        "and a timeline of transactions; a cluster reports only open transactions. An offset "
        "store adds accounts, resets and losses, and the throughput of its replay. The page "
        "contains names and offsets, but no keys or values.\n",
    .common = "--html|-b|-d|--store|-g|-t|-F",
    .examples = "  krc report -b localhost:9092 --html kafka.html\n"
                "  krc report -d /var/lib/kafka --store archive/krc.db --html replay.html",
    .sections = sections,
    .notes = gather_notes,
    .main = start,
    .check = check,
    .run = run,
};
