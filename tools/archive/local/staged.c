/*
 * Publishes staged files in a local directory, by giving them their final names.
 *
 * Each step is done for all files before the next one, so that they share the work of the file
 * system's journal.  A directory is flushed even if it existed, unless it is known to be on disk: a run that
 * crashed may have made it.
 */
#include "archive/local/directory.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/files.h"
#include "base/system.h"

void krc_local_abandon(struct krc_storage *s, const char *name, const char *upload)
{
    struct krc_staged_name staged = krc_staged_name_of(name, upload);
    if (strchr(staged.text, '/') == NULL) {
        (void)unlinkat(krc_root_of(s), staged.text, 0);
        return;
    }
    int directory = krc_open_directory_of(s, staged.text, false);
    if (directory >= 0)
        (void)krc_close_after(directory, unlinkat(directory, krc_last_part(staged.text), 0));
}

/* ---- Publishing ------------------------------------------------------------------------------ */

enum step { MAKE_DIRECTORIES, RENAME, FLUSH, STEPS };

struct publishing {
    enum step step;
    int root;
    const char *name, *previous; /* the file before it in the list; "": none */
    const char *upload;
    bool is_durable; /* the file's directory was on disk */
};

/* These return 0, or -1 and errno. */
static int rename_into(const struct publishing *p, int directory, const char *entry)
{
    struct krc_staged_name staged = krc_staged_name_of(p->name, p->upload);
    if (*p->upload != '\0' && faccessat(directory, entry, F_OK, 0) == 0) {
        if (krc_sync_folder(directory) == 0) /* a run that crashed may have published it */
            errno = EEXIST;
        return -1;
    }
    if (renameat(p->root, staged.text, directory, entry) == 0)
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
    if (p->step == RENAME &&
        (is_new || (!p->is_durable && strncmp(p->name, p->previous, above + len + 1) != 0)) &&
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

static bool enters_durable_directory(const struct krc_file *file, const char *previous)
{
    size_t len = (size_t)(krc_last_part(file->name) - file->name);
    return strncmp(file->name, previous, len) != 0 &&
           krc_is_directory_durable(file->storage, file->name);
}

static int explain_failure(const struct krc_file *file, krc_error *error)
{
    if (errno == EEXIST && file->mode == KRC_FILE_SHARED)
        return KRC_NAME_TAKEN;
    int rc = krc_fail_errno(error, "cannot publish %s/%s", file->storage->location, file->name);
    return rc == KRC_E_NOT_FOUND ? KRC_STAGED_GONE : rc;
}

int krc_local_publish(struct krc_file *files, krc_error *error)
{
    if (files == NULL)
        return KRC_PUBLISHED;
    int root = krc_root_of(files->storage);
    long long renamed = 0;
    for (enum step step = MAKE_DIRECTORIES; step < STEPS; step++) {
        const char *previous = "";
        for (const struct krc_file *file = files; file != NULL; file = file->next) {
            bool is_durable = step == RENAME && enters_durable_directory(file, previous);
            if (take_step(&(struct publishing){step, root, file->name, previous,
                                               krc_upload_of(file), is_durable}) != 0)
                return explain_failure(file, error);
            previous = file->name;
        }
        if (step == RENAME)
            renamed = krc_root_changed(files->storage);
    }
    return krc_flush_root(files->storage, renamed, error);
}
