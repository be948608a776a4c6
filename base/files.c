/* Lists and flushes directories, reads files, and finds out whether files exist. */
#include "base/files.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "base/system.h"

int krc_next_entry(DIR *dir, const char *path, const char **name, krc_error *error)
{
    errno = 0;
    const struct dirent *entry = readdir(dir);
    *name = entry == NULL ? "" : entry->d_name;
    if (entry == NULL && errno != 0)
        return krc_fail_errno(error, "cannot read the directory %s", path);
    return entry != NULL;
}

int krc_path_status(const char *path, struct stat *status, krc_error *error)
{
    if (stat(path, status) == 0)
        return 1;
    if (errno == ENOENT || errno == ENOTDIR || errno == ELOOP)
        return 0;
    return krc_fail_errno(error, "cannot access %s", path);
}

int krc_has_file(const char *folder, const char *name, krc_error *error)
{
    char path[PATH_MAX];
    struct stat status;
    snprintf(path, sizeof path, "%s/%s", folder, name);
    return krc_path_status(path, &status, error);
}

int krc_flush_directory(int fd, const char *path, krc_error *error)
{
    return krc_sync_folder(fd) == 0 ? KRC_OK : krc_fail_errno(error, "cannot flush %s", path);
}

int krc_flush_parent(const char *path, krc_error *error)
{
    char copy[PATH_MAX];
    snprintf(copy, sizeof copy, "%s", path);
    const char *parent = dirname(copy);
    int fd = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    /* EACCES is not an error: the parent directory then belongs to another user, who has also
     * created the entry. */
    if (fd < 0)
        return errno == EACCES ? KRC_OK : krc_fail_errno(error, "cannot open %s", parent);
    int rc = krc_flush_directory(fd, parent, error);
    close(fd);
    return rc;
}

int krc_read_to_end(int fd, struct krc_buffer *buffer, size_t max)
{
    for (ssize_t n = 1; n != 0 && buffer->len <= max;) {
        if (krc_buffer_reserve(buffer, buffer->len + 1, NULL) < 0) {
            errno = ENOMEM;
            return -1;
        }
        n = read(fd, buffer->data + buffer->len, buffer->capacity - buffer->len);
        if (n < 0 && errno != EINTR)
            return -1;
        buffer->len += n > 0 ? (size_t)n : 0;
    }
    return 0;
}
