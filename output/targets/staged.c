/*
 * Each step is done for all files before the next one, so that they share the work of the file
 * system's journal.  A directory is flushed even if it existed: a run that crashed may have made it.
 */
#include "output/targets/staged.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/system.h"

enum step { MAKE_DIRECTORIES, RENAME, FLUSH, STEPS };

struct publishing {
    enum step step;
    int root;
    const char *name, *previous; /* the file before it in the list; "": none */
};

/* These return 0, or -1 and errno. */
static int rename_into(const struct publishing *p, int directory, const char *entry)
{
    char staged[KRC_FILE_NAME_MAX + sizeof KRC_STAGED];
    snprintf(staged, sizeof staged, "%s" KRC_STAGED, entry);
    if (renameat(p->root, staged, directory, entry) == 0)
        return 0;
    return errno == ENOENT ? faccessat(directory, entry, F_OK, 0) : -1;
}

/* Follows `rest`, the end of the name, from a directory down to the file. */
static int descend(const struct publishing *p, int directory, const char *rest)
{
    char part[KRC_FILE_NAME_MAX];
    size_t len = strcspn(rest, "/"), above = (size_t)(rest - p->name);
    if (rest[len] == '\0' && p->step == RENAME)
        return rename_into(p, directory, rest);
    if (rest[len] == '\0')
        return p->step == FLUSH && strncmp(p->name, p->previous, above) != 0
                   ? krc_sync_folder(directory)
                   : 0;
    snprintf(part, sizeof part, "%.*s", (int)len, rest);
    bool is_new = p->step != FLUSH && mkdirat(directory, part, 0755) == 0;
    if (p->step != FLUSH && !is_new && errno != EEXIST)
        return -1;
    if (p->step == RENAME && (is_new || strncmp(p->name, p->previous, above + len + 1) != 0) &&
        krc_sync_folder(directory) != 0)
        return -1;
    int below = openat(directory, part, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
    if (below < 0)
        return p->step == FLUSH && errno == ENOENT ? 0 : -1; /* it was shipped already */
    int rc = descend(p, below, rest + len + 1), cause = errno;
    close(below);
    errno = cause;
    return rc;
}

/* Whoever ships the files may remove empty directories at any moment. */
static int take_step(const struct publishing *p)
{
    int rc, tries = 100;
    do
        rc = descend(p, p->root, p->name);
    while (rc != 0 && errno == ENOENT && --tries > 0);
    return rc;
}

int krc_publish_staged(int root, const struct krc_file *files, krc_error *error)
{
    const char *path = files->target->path;
    for (enum step step = MAKE_DIRECTORIES; step < STEPS; step++) {
        const char *previous = "";
        for (const struct krc_file *file = files; file != NULL; file = file->next) {
            if (take_step(&(struct publishing){step, root, file->name, previous}) != 0)
                return krc_fail_errno(error, "cannot publish %s/%s", path, file->name);
            previous = file->name;
        }
    }
    return krc_sync_folder(root) == 0 ? KRC_OK : krc_fail_errno(error, "cannot flush %s", path);
}
