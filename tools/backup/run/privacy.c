/*
 * Sets and checks the mode of a backup's top directory.  The files in it keep ordinary modes, so one
 * chmod gives a group access to all of them.
 */
#include "backup/run/privacy.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/shell.h"

/* A directory with other entries is not krc's to change.  A mount point has lost+found. */
static bool is_empty_directory(const char *path)
{
    DIR *directory = opendir(path);
    if (directory == NULL)
        return false;
    const struct dirent *entry;
    do
        entry = readdir(directory);
    while (entry != NULL && (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0 ||
                             strcmp(entry->d_name, "lost+found") == 0));
    closedir(directory);
    return entry == NULL;
}

/* One directory on the way that others cannot enter keeps them out. */
static bool is_open_to_all(const char *path)
{
    char way[PATH_MAX];
    if (realpath(path, way) == NULL)
        return false;
    for (char *slash; (slash = strrchr(way, '/')) != NULL; *slash = '\0') {
        struct stat status;
        if (stat(way, &status) != 0 || (status.st_mode & S_IXOTH) == 0)
            return false;
    }
    return true;
}

int krc_make_private_directory(const char *path, krc_error *error)
{
    if (mkdir(path, S_IRWXU) == 0)
        return KRC_OK;
    if (errno != EEXIST)
        return krc_fail_errno(error, "cannot make the directory %s%s", path,
                              errno == ENOENT ? " (create its parent first, with mkdir -p)" : "");
    bool is_open = is_open_to_all(path);
    if (!is_empty_directory(path) || chmod(path, S_IRWXU) == 0 || !is_open)
        return KRC_OK;
    return krc_fail_errno(
        error,
        "cannot keep other users out of %s (back up into a new directory inside it, or ask "
        "its owner to run chmod o-rwx on it)",
        path);
}

int krc_check_private_directory(const char *path, struct krc_findings *findings, krc_error *error)
{
    if (!is_open_to_all(path) || (access(path, W_OK) != 0 && errno == EROFS))
        return KRC_OK;
    return krc_report(findings, KRC_FOUND_WARNING, KRC_NOWHERE, error,
                      "every local user can read this backup; to prevent that, run: chmod o-rwx %s",
                      KRC_SHELL(NULL, path));
}
