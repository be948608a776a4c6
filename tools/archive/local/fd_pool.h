/*
 * Lets any number of files share a limited number of descriptors.  A thread holds a file while it
 * uses the descriptor; at other times the pool may close it, and the file's owner opens it again.
 *
 * The pool flushes a file that was written before it closes it, and keeps the result: the kernel
 * may forget a failed write once no descriptor is open, and a later flush would then succeed.
 */
#ifndef KRC_ARCHIVE_LOCAL_FD_POOL_H
#define KRC_ARCHIVE_LOCAL_FD_POOL_H

#include <pthread.h>
#include <stddef.h>

/* A file whose descriptor the pool may close.  Initialise it as {.fd = -1}; the creating thread
 * then holds it.  Only the thread that holds the file may use the fields. */
struct krc_pooled_fd {
    int fd; /* -1: closed */
    enum { KRC_FD_AS_FOUND, KRC_FD_WRITTEN, KRC_FD_FLUSHED } content;
    /* The errno of the first flush that failed. */
    int flush_errno;
    size_t unsent; /* bytes that the kernel was not yet asked to write to disk */
    struct krc_pooled_fd *next, **back;
};

struct krc_fd_pool {
    pthread_mutex_t mutex;
    /* Lists of the open files that no thread holds, with the most recently used file first. */
    struct krc_pooled_fd *clean, *written;
    /* The current and the maximum number of files in both lists together. */
    size_t count, limit;
};

/* Initialises a pool that may use about half of the process's descriptor limit. */
void krc_fd_pool_init(struct krc_fd_pool *pool);
void krc_fd_pool_free(struct krc_fd_pool *pool);

void krc_fd_hold(struct krc_fd_pool *pool, struct krc_pooled_fd *file);
void krc_fd_release(struct krc_fd_pool *pool, struct krc_pooled_fd *file);

/* ---- While a file is held -------------------------------------------------------------------- */

/* Records a write.  Call it after each write. */
void krc_fd_note_written(struct krc_pooled_fd *file, size_t bytes);

/* Asks the kernel to start writing the file to disk in the background.  This is only a hint; a
 * later flush reports any error. */
void krc_fd_start_writeback(struct krc_pooled_fd *file);

/*
 * Flushes the file.  Returns 0, or -1 and errno, also if an earlier flush has failed.  The file
 * must be open or FLUSHED.
 */
int krc_fd_flush(struct krc_pooled_fd *file);

#endif
