/*
 * Looks at files and directories, and never mistakes an error for a missing file.
 */
#ifndef KRC_BASE_FILES_H
#define KRC_BASE_FILES_H

#include <dirent.h>
#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/buffer.h"

/* Sets `name` to the next entry of the directory at `path`.  Returns 1, or 0 at the end. */
int krc_next_entry(DIR *dir, const char *path, const char **name, krc_error *error) KRC_MUST_USE;

/* Returns 1 and fills `status` if the path exists, and 0 if it does not. */
int krc_path_status(const char *path, struct stat *status, krc_error *error) KRC_MUST_USE;

/* Returns 1 if the directory has an entry with this name, and 0 if it does not. */
int krc_has_file(const char *folder, const char *name, krc_error *error) KRC_MUST_USE;

/* Makes the entries of an open directory durable.  `path` is for the message. */
int krc_flush_directory(int fd, const char *path, krc_error *error) KRC_MUST_USE;

/* Makes the name of a new file or directory durable. */
int krc_flush_parent(const char *path, krc_error *error) KRC_MUST_USE;

/*
 * Appends what is left of a file, but stops once the buffer has over `max` bytes.  The buffer grows
 * only if it is full, so reserve enough for a secret.  Returns 0, or -1 with errno set.
 */
int krc_read_to_end(int fd, struct krc_buffer *buffer, size_t max) KRC_MUST_USE;

/* Continues after short writes and signals.  Returns 0, or -1 with errno set.  It is inline, so that a
 * plain consumer does not link it. */
KRC_MUST_USE static inline int krc_write_all(int fd, const void *data, size_t len)
{
    for (size_t done = 0; done < len;) {
        ssize_t n = write(fd, (const char *)data + done, len - done);
        if (n < 0 && errno != EINTR)
            return -1;
        done += n > 0 ? (size_t)n : 0;
    }
    return 0;
}

#endif
