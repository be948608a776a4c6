/* Declarations that the files of the local storage back end share. */
#ifndef KRC_ARCHIVE_LOCAL_DIRECTORY_H
#define KRC_ARCHIVE_LOCAL_DIRECTORY_H

#include <fcntl.h>
#include <stdatomic.h>

#include "archive/local/fd_pool.h"
#include "archive/staged_name.h"

enum { KRC_AS_DIRECTORY = O_RDONLY | O_DIRECTORY | O_CLOEXEC };

struct krc_directory {
    struct krc_storage storage;
    int root;
    struct krc_fd_pool pool;
    /* Flushes of the root are numbered, so that one can serve all that have waited for it. */
    pthread_mutex_t flush_mutex;
    atomic_llong flushes_begun;
    long long last_flushed;
};

static inline int krc_root_of(const struct krc_storage *s)
{
    return ((const struct krc_directory *)s)->root;
}

/* ---- subdirectories.c: these return -1 and errno for an error -------------------------------- */

/* Closes `fd` without changing errno, and returns `result`. */
int krc_close_after(int fd, int result);

/*
 * Opens the directory that contains `name`, without following symbolic links.  With `makes`,
 * creates a missing directory durably.
 */
int krc_open_directory_of(const struct krc_storage *s, const char *name, bool makes);

/* Returns whether the directory of `name` is known to be on disk, with those above it. */
bool krc_is_directory_durable(const struct krc_storage *s, const char *name);

/* Call it after a change of the root's entries, and pass the result to krc_flush_root. */
static inline long long krc_root_changed(const struct krc_storage *s)
{
    return ((const struct krc_directory *)s)->flushes_begun;
}

/* Makes that change durable, unless a flush has done so already.  Returns an error of krc. */
int krc_flush_root(struct krc_storage *s, long long change, krc_error *error) KRC_MUST_USE;

/* Removes the directories NAME=VALUE above a file's name, as far as they are empty. */
int krc_remove_empty_levels(const struct krc_storage *s, const char *name);

/* ---- writing.c: functions of krc_storage_ops ------------------------------------------------- */

int krc_local_begin(struct krc_file *file, krc_error *error) KRC_MUST_USE;
int krc_local_write(struct krc_file *file, struct krc_bytes bytes, krc_error *error) KRC_MUST_USE;
int krc_local_truncate(struct krc_file *file, int64_t length, krc_error *error) KRC_MUST_USE;
int krc_local_stage(struct krc_file *files, krc_error *error) KRC_MUST_USE;
int krc_local_receipt(struct krc_file *file, struct krc_strbuf *json,
                      krc_error *error) KRC_MUST_USE;
void krc_local_end(struct krc_file *file, bool abandons);

/* ---- staged.c -------------------------------------------------------------------------------- */

/* Publishes staged files.  With KRC_STAGED_GONE, `error` says which file is gone. */
int krc_local_publish(struct krc_file *files, krc_error *error) KRC_MUST_USE;
void krc_local_abandon(struct krc_storage *s, const char *name, const char *upload);

#endif
