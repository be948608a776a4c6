/*
 * A lock that lets one process at a time use a local output.  The kernel releases the lock when the
 * process ends; the first line of the lock's file names the owner.
 */
#ifndef KRC_OUTPUT_TARGETS_LOCK_H
#define KRC_OUTPUT_TARGETS_LOCK_H

#include "base/error.h"

struct krc_lock {
    int fd; /* -1 at first */
    bool is_held, is_new;
    char path[4300];
    const char *new_directory; /* the directory that was created for the lock file; or NULL */
};

/* Takes the lock.  `path` is the lock's file, and `where` is "in" or "beside", which tells in
 * messages how it relates to `output`. */
int krc_lock_take(struct krc_lock *lock, const char *path, const char *where, const char *output,
                  krc_error *error) KRC_MUST_USE;

/* Replaces the lines of the lock file after its first line.  They remain after the lock is
 * released. */
int krc_lock_write(const struct krc_lock *lock, const char *lines, bool flushes,
                   krc_error *error) KRC_MUST_USE;

/*
 * Releases the lock.  With `leaves_no_trace`, removes the file and the directory, if this run has
 * made them.
 */
void krc_lock_release(struct krc_lock *lock, bool leaves_no_trace);

/* Whether the name does not exist, not even as a dangling link. */
bool krc_is_missing(const char *path);

#endif
