/*
 * Injects a fault between a program and its libraries (LD_PRELOAD).
 *
 * KRC_FAULT=ACTION:K:KIND selects call K of a kind (below).  Without a kind, all calls count that
 * change something below the folder KRC_FAULT_BELOW.  The actions:
 *
 *   fail        the call fails: with ENOMEM, ECONNRESET or EIO, as fits its kind
 *   eintr       the call fails with EINTR
 *   short       this call and all later ones of its kind transfer half of their bytes
 *   full        the call writes half of its bytes; then all that needs space fails with ENOSPC
 *   room        the same after K bytes were written
 *   kill, stop, int   SIGKILL, SIGSTOP or SIGINT before the call
 *   half        SIGKILL after half of the bytes of the call
 *   count       no fault; all calls are logged
 *
 * The kind of the selected call is appended to the file KRC_FAULT_LOG.  Every change is appended to
 * the file KRC_FAULT_TRACE, for `powercut`: one line each, with paths relative to KRC_FAULT_BELOW:
 *
 *   make PATH | folder PATH | cut LENGTH PATH | write OFFSET LENGTH PATH, then the bytes and a
 *   newline | flush PATH | rename FROM TO | remove PATH
 *
 * With KRC_FAULT_MOMENT=MS, the time of day stays at MS milliseconds after 1970, random numbers
 * depend only on MS, and the process id is always the same.
 */
#ifndef KRC_TESTS_SHIM_H
#define KRC_TESTS_SHIM_H

#include <dlfcn.h>
#include <stdbool.h>
#include <stddef.h>

enum kind {
    /* changes below the folder */
    CREATE,
    WRITE,
    TRUNCATE,
    FLUSH,
    RENAME,
    REMOVE,
    /* other calls on files, anywhere; PRINT writes to standard output */
    OPEN,
    READ,
    STAT,
    FCNTL,
    LIST,
    MAP,
    PRINT,
    /* sockets */
    CONNECT,
    SEND,
    RECEIVE,
    /* allocations; MALLOC: of the program and the C library */
    MALLOC,
    SQLITE,
    CODEC,
    LIBUV,
    OPENSSL,
    /* never disturbed */
    OTHER,
};

/* Whether calls of any of these kinds have to be reported to shim_allows. */
bool shim_watches(enum kind first, enum kind last);

/* Counts a call.  true: make it, with `*bytes` bytes if it has any; false: it fails with errno. */
bool shim_allows(enum kind kind, size_t *bytes);

/* Whether the action `stop` has taken place. */
bool shim_was_stopped(void);

/* To be called after a change was made and traced. */
void shim_changed(void);

/* Raises a signal when no other thread is between a change and the end of its trace. */
int shim_raise(int number);

/* The kind of a read or write on a descriptor.  Pipes between threads cannot fail: OTHER. */
enum kind shim_kind_of(int fd, enum kind of_file, enum kind of_socket);

/* Opens the file that an environment variable names, for appending; -1: none. */
int shim_open_log(const char *variable);

/* The function that one of the shim hides. */
#define REAL(name)                           \
    (__extension__({                         \
        static void *_Atomic found;          \
        if (found == NULL)                   \
            found = dlsym(RTLD_NEXT, #name); \
        (__typeof__(&name))found;            \
    }))

#endif
