/*
 * Opens, flushes and removes the directories below the root without following a symbolic link.
 */
#include "archive/local/directory.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive/file_names.h"
#include "base/files.h"
#include "base/system.h"

int krc_close_after(int fd, int result)
{
    int cause = errno;
    close(fd);
    errno = cause;
    return result;
}

/* A directory is flushed even if it existed: a run that crashed may have made it. */
static int open_levels(const struct krc_storage *s, const char *name, bool makes)
{
    char part[KRC_FILE_NAME_MAX];
    int fd = openat(krc_root_of(s), ".", KRC_AS_DIRECTORY);
    for (size_t len; fd >= 0 && name[len = strcspn(name, "/")] == '/'; name += len + 1) {
        snprintf(part, sizeof part, "%.*s", (int)len, name);
        if (makes &&
            ((mkdirat(fd, part, 0755) != 0 && errno != EEXIST) || krc_sync_folder(fd) != 0))
            return krc_close_after(fd, -1);
        fd = krc_close_after(fd, openat(fd, part, KRC_AS_DIRECTORY | O_NOFOLLOW));
    }
    return fd;
}

/* A file gets its final name only once the directories above it are flushed.  So any such file proves it. */
static bool has_finished_file(int directory)
{
    enum { ENTRIES_MAX = 64 };
    int fd = openat(directory, ".", KRC_AS_DIRECTORY);
    DIR *entries = fd >= 0 ? fdopendir(fd) : NULL;
    if (entries == NULL)
        return fd >= 0 && krc_close_after(fd, false);
    const struct dirent *e;
    bool is_found = false;
    for (int i = 0; i < ENTRIES_MAX && !is_found && (e = readdir(entries)) != NULL; i++)
        is_found =
            e->d_type == DT_REG && !krc_is_staged_name(e->d_name) && !krc_is_system_name(e->d_name);
    closedir(entries);
    return is_found;
}

bool krc_is_directory_durable(const struct krc_storage *s, const char *name)
{
    int fd = open_levels(s, name, false);
    return fd >= 0 && krc_close_after(fd, has_finished_file(fd));
}

int krc_open_directory_of(const struct krc_storage *s, const char *name, bool makes)
{
    int fd = open_levels(s, name, false);
    if (!makes || (fd >= 0 && has_finished_file(fd)))
        return fd;
    if (fd >= 0)
        close(fd);
    return open_levels(s, name, true);
}

int krc_flush_root(struct krc_storage *s, long long change, krc_error *error)
{
    struct krc_directory *d = (struct krc_directory *)s;
    int rc = KRC_OK;
    pthread_mutex_lock(&d->flush_mutex);
    if (d->last_flushed <= change) {
        long long number = ++d->flushes_begun;
        if ((rc = krc_flush_directory(d->root, s->location, error)) >= 0)
            d->last_flushed = number;
    }
    pthread_mutex_unlock(&d->flush_mutex);
    return rc;
}

/* A run that was killed may have removed some of them, without a flush.  A directory that krc may not
 * remove, such as a mount point, stays like one that is not empty. */
int krc_remove_empty_levels(const struct krc_storage *s, const char *name)
{
    char path[KRC_FILE_NAME_MAX];
    snprintf(path, sizeof path, "%s", name);
    for (char *slash; (slash = strrchr(path, '/')) != NULL;) {
        *slash = '\0';
        const char *last = krc_last_part(path);
        if (strchr(last, '=') == NULL)
            break;
        int parent = krc_open_directory_of(s, path, false);
        if (parent < 0 && errno != ENOENT)
            return errno == ENOTDIR || errno == ELOOP ? 0 : -1;
        if (parent < 0)
            continue;
        if (unlinkat(parent, last, AT_REMOVEDIR) != 0 && errno != ENOENT)
            return krc_close_after(parent, errno == EIO ? -1 : 0);
        if (krc_close_after(parent, krc_sync_folder(parent)) != 0)
            return -1;
    }
    return 0;
}
