/*
 * Opens the directories below the root without following a symbolic link.
 */
#include "archive/local/directory.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/system.h"

int krc_close_after(int fd, int result)
{
    int cause = errno;
    close(fd);
    errno = cause;
    return result;
}

/* A directory is flushed even if it existed: a run that crashed may have made it. */
int krc_open_directory_of(const struct krc_storage *s, const char *name, bool makes)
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
