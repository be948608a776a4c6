/*
 * Runs a command in a process group of its own, with a time limit.
 */
#include "kafka/security/token_command.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/system.h"

extern char **environ; /* NOLINT(readability-redundant-declaration): only Linux declares it */

enum { LIMIT_MS = 30000, POLL_MS = 50, EXIT_POLL_MS = 5 };

/* ---- Start ---------------------------------------------------------------------------------- */

/* Gives the command its own process group, so that it can be killed with its children.  Also
 * unblocks all signals, which this thread may have blocked. */
static int set_attributes(posix_spawnattr_t *attributes)
{
    sigset_t none;
    sigemptyset(&none);
    int rc = posix_spawnattr_setpgroup(attributes, 0);
    if (rc == 0)
        rc = posix_spawnattr_setsigmask(attributes, &none);
    if (rc == 0)
        rc = posix_spawnattr_setflags(attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK);
    return rc;
}

/* Starts the command in a shell.  Returns an errno, or 0. */
static int spawn(const char *command, int output, pid_t *pid)
{
    char shell[] = "sh", flag[] = "-c";
    char *arguments[] = {shell, flag, (char *)(uintptr_t)command, NULL};
    posix_spawnattr_t attributes;
    posix_spawn_file_actions_t actions;
    int rc = posix_spawnattr_init(&attributes);
    if (rc != 0)
        return rc;
    rc = posix_spawn_file_actions_init(&actions);
    if (rc == 0) {
        rc = set_attributes(&attributes);
        if (rc == 0)
            rc = posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
        if (rc == 0)
            rc = posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
        if (rc == 0)
            rc = posix_spawn(pid, "/bin/sh", &actions, &attributes, arguments, environ);
        posix_spawn_file_actions_destroy(&actions);
    }
    posix_spawnattr_destroy(&attributes);
    return rc;
}

/* ---- Output --------------------------------------------------------------------------------- */

static bool may_wait(int64_t deadline_ms, const struct krc_interrupt *interrupt)
{
    return krc_monotonic_ms() < deadline_ms && !krc_is_interrupted(interrupt);
}

static int fail_late(const char *what, krc_error *error)
{
    return krc_fail(error, KRC_E_TIMEOUT, "%s did not end within %d s", what, LIMIT_MS / 1000);
}

/* Waits until there is output or the pipe is closed, and then returns 1. */
static int wait_for_output(const char *what, int fd, int64_t deadline_ms,
                           const struct krc_interrupt *interrupt, krc_error *error)
{
    struct pollfd poll_fd = {.fd = fd, .events = POLLIN};
    while (may_wait(deadline_ms, interrupt))
        if (poll(&poll_fd, 1, POLL_MS) > 0)
            return 1;
    return fail_late(what, error);
}

/* Reads up to one byte more than `most`, to recognise longer output. */
static int read_output(const char *what, int fd, int64_t deadline_ms,
                       const struct krc_interrupt *interrupt, size_t most, struct krc_buffer *out,
                       krc_error *error)
{
    ssize_t n;
    KRC_TRY(krc_buffer_reserve(out, most + 1, error));
    do {
        KRC_TRY(wait_for_output(what, fd, deadline_ms, interrupt, error));
        n = read(fd, out->data + out->len, most + 1 - out->len);
        out->len += n > 0 ? (size_t)n : 0;
        if (out->len > most)
            return krc_fail(error, KRC_E_TOO_LARGE, "invalid token from %s: over %zu bytes", what,
                            most);
    } while (n > 0 || (n < 0 && errno == EINTR));
    return n == 0 ? KRC_OK : krc_fail_errno(error, "cannot read the output of %s", what);
}

/* ---- End ------------------------------------------------------------------------------------ */

/* Waits for the command to exit, because it may close its output and keep running.  Leaves the exit
 * status for check_exit. */
static int wait_for_exit(const char *what, pid_t pid, int64_t deadline_ms,
                         const struct krc_interrupt *interrupt, krc_error *error)
{
    siginfo_t info = {0};
    while (waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT) == 0 && info.si_pid == 0) {
        if (!may_wait(deadline_ms, interrupt))
            return fail_late(what, error);
        poll(NULL, 0, EXIT_POLL_MS);
    }
    return KRC_OK;
}

/* Reaps the command and checks its exit status.  If the application ignores SIGCHLD or waits for
 * all children itself, the exit status is unknown; then any output is accepted. */
static int check_exit(const char *what, pid_t pid, krc_error *error)
{
    int status;
    pid_t ended;
    do
        ended = waitpid(pid, &status, 0);
    while (ended < 0 && errno == EINTR);
    if (ended < 0 || (WIFEXITED(status) && WEXITSTATUS(status) == 0))
        return KRC_OK;
    return WIFEXITED(status) ? krc_fail(error, KRC_E_REFUSED, "%s failed with exit status %d", what,
                                        WEXITSTATUS(status))
                             : krc_fail(error, KRC_E_REFUSED, "%s was killed by signal %d", what,
                                        WTERMSIG(status));
}

int krc_command_output(const char *what, const char *command, const struct krc_interrupt *interrupt,
                       size_t most, struct krc_buffer *out, krc_error *error)
{
    int ends[2];
    pid_t pid;
    if (krc_pipe(ends) != 0)
        return krc_fail_errno(error, "cannot run %s", what);
    int rc = spawn(command, ends[1], &pid);
    close(ends[1]);
    if (rc != 0) {
        close(ends[0]);
        errno = rc;
        return krc_fail_errno(error, "cannot run %s", what);
    }
    int64_t deadline_ms = krc_monotonic_ms() + LIMIT_MS;
    rc = read_output(what, ends[0], deadline_ms, interrupt, most, out, error);
    if (rc >= 0)
        rc = wait_for_exit(what, pid, deadline_ms, interrupt, error);
    if (rc < 0)
        kill(-pid, SIGKILL);
    close(ends[0]);
    int exit_rc = check_exit(what, pid, rc < 0 ? NULL : error);
    return rc < 0 ? rc : exit_rc;
}
