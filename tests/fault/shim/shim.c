/*
 * Counts calls, and decides what happens to each.
 */
#include "shim.h"

#include <errno.h>
#include <execinfo.h>
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

enum action { NONE, COUNT, FAIL, INTERRUPT, SHORT, FULL, ROOM, KILL, STOP, INT, HALF };

static const char *const actions[] = {"none", "count", "fail", "eintr", "short", "full",
                                      "room", "kill",  "stop", "int",   "half",  NULL};
static const char *const kinds[] = {"create", "write",   "truncate", "flush",   "rename", "remove",
                                    "open",   "read",    "stat",     "fcntl",   "list",   "map",
                                    "print",  "connect", "send",     "receive", "malloc", "sqlite",
                                    "codec",  "libuv",   "openssl",  NULL};

static struct {
    enum action action;
    enum kind first, last; /* the kinds that count */
    long at;
    atomic_long calls;
    atomic_bool has_struck;
    int log;
} shim;

int shim_open_log(const char *variable)
{
    const char *path = getenv(variable);
    int flags = O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC;
    return path == NULL ? -1 : (int)syscall(SYS_openat, AT_FDCWD, path, flags, 0644);
}

static int find(const char *const *names, const char *name)
{
    for (int i = 0; names[i] != NULL; i++)
        if (strcmp(names[i], name) == 0)
            return i;
    fprintf(stderr, "KRC_FAULT: unknown name \"%s\"\n", name);
    abort();
}

static void print_stack(int number)
{
    void *frames[64];
    signal(number, SIG_DFL);
    backtrace_symbols_fd(frames, backtrace(frames, 64), STDERR_FILENO);
    raise(number);
}

/* Runs after the other constructors, so that their calls do not count. */
__attribute__((constructor(102))) static void begin(void)
{
    char action[16] = "none", kind[16] = "";
    const char *fault = getenv("KRC_FAULT");
    if (fault != NULL)
        sscanf(fault, "%15[a-z]:%ld:%15s", action, &shim.at, kind);
    shim.first = kind[0] == '\0' ? CREATE : (enum kind)find(kinds, kind);
    shim.last = kind[0] == '\0' ? REMOVE : shim.first;
    signal(SIGSEGV, print_stack);
    signal(SIGABRT, print_stack);
    shim.log = shim_open_log("KRC_FAULT_LOG");
    shim.action = (enum action)find(actions, action);
}

/* A sanitizer or gcov still has work to do after the program.  A destructor would run after gcov's,
 * but the program calls this before. */
void __cxa_finalize(void *object);
void __cxa_finalize(void *object)
{
    shim.action = NONE;
    REAL(__cxa_finalize)(object);
}

static void log_call(enum kind kind)
{
    char line[16];
    if (shim.log >= 0)
        syscall(SYS_write, shim.log, line,
                (size_t)snprintf(line, sizeof line, "%s\n", kinds[kind]));
}

static void halve(size_t *bytes)
{
    if (bytes != NULL)
        *bytes -= *bytes / 2;
}

/* This and the next two functions return the errno of the call, or 0. */
static int at_fault(enum kind kind, size_t *bytes)
{
    log_call(kind);
    shim.has_struck = true;
    switch (shim.action) {
    case FAIL:
        return kind >= MALLOC ? ENOMEM : kind >= CONNECT ? ECONNRESET : EIO;
    case INTERRUPT:
        return EINTR;
    case KILL:
        return shim_raise(SIGKILL);
    case STOP:
        return shim_raise(SIGSTOP);
    case INT:
        return kill(getpid(), SIGINT);
    default:
        halve(bytes);
        return shim.action == FULL && bytes == NULL ? ENOSPC : 0;
    }
}

static int after_fault(enum kind kind, size_t *bytes)
{
    if (shim.action == SHORT && kind == shim.first)
        halve(bytes);
    if (shim.action == FULL && (kind == CREATE || kind == WRITE || kind == PRINT))
        return ENOSPC;
    return 0;
}

static int use_room(size_t *bytes)
{
    *bytes = (long)*bytes > shim.at ? (size_t)shim.at : *bytes;
    shim.at -= (long)*bytes;
    return *bytes == 0 ? ENOSPC : 0;
}

bool shim_watches(enum kind first, enum kind last)
{
    return shim.action == COUNT ||
           (shim.action != NONE && first <= shim.last && last >= shim.first);
}

bool shim_allows(enum kind kind, size_t *bytes)
{
    int number = 0;
    if (shim.action == NONE || kind == OTHER)
        return true;
    if (shim.action == COUNT)
        log_call(kind);
    else if (shim.action == ROOM)
        number = kind == WRITE ? use_room(bytes) : 0;
    else if (shim.has_struck)
        number = after_fault(kind, bytes);
    else if (shim_watches(kind, kind) && ++shim.calls == shim.at)
        number = at_fault(kind, bytes);
    if (number != 0)
        errno = number;
    return number == 0;
}

bool shim_was_stopped(void)
{
    return shim.action == STOP && shim.has_struck;
}

/* If a lock could not be released, SQLite waits ten seconds for itself. */
int usleep(useconds_t us)
{
    bool has_failed = shim.has_struck && (shim.action == FAIL || shim.action == INTERRUPT);
    return has_failed ? 0 : REAL(usleep)(us);
}

void shim_changed(void)
{
    if (shim.action == HALF && shim.has_struck)
        raise(SIGKILL);
}
