/*
 * Creates and removes the temporary directory of a repair.
 *
 * The directory is TMPDIR/krc-repair-XXXXXX/second-reading.  Its owner locks the parent before that gets
 * this entry, so a parent that has the entry and is not locked has been abandoned.
 */
#include "backup/repair/workspace.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "archive/spool.h"
#include "base/files.h"
#include "util/tree.h"

#define PARENT_PREFIX "krc-repair-"
#define SCRATCH_NAME "second-reading"

static int open_parent(const char *path)
{
    return open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

/* Others cannot change what is in a private directory while it is removed. */
static void remove_if_abandoned(const char *path)
{
    struct stat status;
    int fd = open_parent(path);
    if (fd < 0)
        return;
    if (fstat(fd, &status) == 0 && status.st_uid == geteuid() &&
        (status.st_mode & (S_IRWXG | S_IRWXO)) == 0 &&
        krc_has_file(path, SCRATCH_NAME, NULL) == 1 && flock(fd, LOCK_EX | LOCK_NB) == 0)
        krc_remove_tree(path);
    close(fd);
}

/* A failure only costs space. */
static void remove_abandoned(const char *temporary)
{
    char path[PATH_MAX];
    const char *name;
    DIR *dir = opendir(temporary);
    if (dir == NULL)
        return;
    while (krc_next_entry(dir, temporary, &name, NULL) == 1)
        if (strncmp(name, PARENT_PREFIX, strlen(PARENT_PREFIX)) == 0 &&
            snprintf(path, sizeof path, "%s/%s", temporary, name) < (int)sizeof path)
            remove_if_abandoned(path);
    closedir(dir);
}

int krc_workspace_make(struct krc_workspace *s, krc_error *error)
{
    const char *temporary = krc_scratch_directory();
    remove_abandoned(temporary);
    snprintf(s->parent, sizeof s->parent, "%s/" PARENT_PREFIX "XXXXXX", temporary);
    if (mkdtemp(s->parent) == NULL) {
        s->parent[0] = '\0';
        return krc_fail_errno(
            error, "cannot create a temporary directory in %s (TMPDIR chooses another)", temporary);
    }
    snprintf(s->path, sizeof s->path, "%s/" SCRATCH_NAME, s->parent);
    if ((s->lock = open_parent(s->parent)) < 0)
        return krc_fail_errno(error, "cannot open %s", s->parent);
    (void)flock(s->lock,
                LOCK_EX | LOCK_NB); /* where that fails, nobody else gets the lock either */
    return mkdir(s->path, 0700) == 0 ? KRC_OK : krc_fail_errno(error, "cannot make %s", s->path);
}

void krc_workspace_remove(struct krc_workspace *s)
{
    if (s->parent[0] == '\0')
        return;
    krc_remove_tree(s->parent);
    if (s->lock >= 0)
        close(s->lock);
}
