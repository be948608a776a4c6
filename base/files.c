/*
 * Lists folders, and finds out whether files exist.
 */
#include "base/files.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>

int krc_next_entry(DIR *dir, const char *path, const char **name, krc_error *error)
{
    errno = 0;
    const struct dirent *entry = readdir(dir);
    *name = entry == NULL ? "" : entry->d_name;
    if (entry == NULL && errno != 0)
        return krc_fail_errno(error, "cannot read the folder %s", path);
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
