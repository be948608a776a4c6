/*
 * A directory with a store, which one process at a time uses.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "archive/file_names.h"
#include "archive/local/directory.h"
#include "base/files.h"
#include "base/system.h"
#include "output/targets/target.h"

enum { PATH_SIZE = 4096 + KRC_FILE_NAME_MAX + 8 };

static int publish(const struct krc_target *t, struct krc_file *files, krc_error *error)
{
    int rc = t->storage->ops->publish(files, error);
    return rc == KRC_STAGED_GONE ? KRC_E_NOT_FOUND : rc;
}

/* ---- Walking --------------------------------------------------------------------------------- */

struct walk {
    const struct krc_target *target;
    const char *suffix; /* of the files that matter, which `each` does not see */
    krc_file_fn *each;
    void *arg;
};

static int walk(const struct walk *w, const char *directory, krc_error *error);

/* A copy may have both the published file and an early state of the staged one. */
static bool is_superseded(const struct krc_file *file, int fd, const char *entry)
{
    struct stat staged, published;
    return fstatat(krc_root_of(file->storage), file->name, &published, AT_SYMLINK_NOFOLLOW) == 0 &&
           S_ISREG(published.st_mode) && fstatat(fd, entry, &staged, 0) == 0 &&
           published.st_size > staged.st_size;
}

/* Flushes a removal, because the file must not come back after a crash, when another history is the
 * newest. */
static int visit(const struct walk *w, const char *directory, int fd, const char *entry,
                 krc_error *error)
{
    struct krc_file file = {.storage = w->target->storage};
    char *name = file.name;
    int len = snprintf(name, sizeof file.name, "%s%s%s", directory, *directory ? "/" : "", entry);
    if (len >= (int)sizeof file.name) /* no replay has written it */
        return KRC_OK;
    int cut = len - (int)strlen(w->suffix);
    bool matters = cut > 0 && strcmp(name + cut, w->suffix) == 0;
    name[matters ? cut : len] = '\0';
    int rc = w->each(w->arg, name, error);
    if (rc == KRC_FILE_DIRECTORY)
        return walk(w, name, error);
    if (matters && rc == KRC_FILE_COMMITTED && cut < len) {
        if (!is_superseded(&file, fd, entry))
            return publish(w->target, &file, error);
        rc = KRC_FILE_UNCOMMITTED;
    }
    if (matters && rc == KRC_FILE_UNCOMMITTED &&
        (unlinkat(fd, entry, 0) != 0 || krc_sync_folder(fd) != 0))
        return krc_fail_errno(error, "cannot remove %s from %s", entry, w->target->path);
    return rc;
}

static int walk(const struct walk *w, const char *directory, krc_error *error)
{
    const struct krc_target *t = w->target;
    int rc = KRC_OK;
    int fd = openat(krc_root_of(t->storage), *directory ? directory : ".",
                    KRC_AS_DIRECTORY | O_NOFOLLOW);
    if (fd < 0 && *directory && (errno == ENOENT || errno == ENOTDIR || errno == ELOOP))
        return KRC_OK; /* no directory of that name, so no files */
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);
    if (dir == NULL)
        rc = krc_fail_errno(error, "cannot read the directory %s%s%s", t->path,
                            *directory ? "/" : "", directory);
    for (const char *entry; rc >= 0 && (rc = krc_next_entry(dir, t->path, &entry, error)) > 0;)
        rc = visit(w, directory, fd, entry, error);
    if (fd >= 0)
        (void)(dir != NULL ? closedir(dir) : close(fd));
    return rc;
}

static int recover(const struct krc_target *t, krc_file_fn *judge, void *arg, krc_error *error)
{
    return walk(&(struct walk){t, t->mode == KRC_FILE_GROWING ? "" : KRC_STAGED, judge, arg}, "",
                error);
}

/* ---- The directory --------------------------------------------------------------------------- */

/* Accepts the lock, the store and the files that SQLite keeps beside it.  Among the files of others, it
 * looks only where a replay writes. */
static int refuse_foreign(void *target, char name[KRC_FILE_NAME_MAX], krc_error *error)
{
    static const char *const suffixes[] = {"", "-wal", "-shm", "-journal"};
    const struct krc_target *t = target;
    const char *store = krc_last_part(t->store);
    size_t len = strlen(store);
    if (krc_is_system_name(name) || strcmp(name, "krc.lock") == 0)
        return KRC_FILE_IGNORED;
    for (size_t i = 0; i < 4; i++)
        if (strncmp(name, store, len) == 0 && strcmp(name + len, suffixes[i]) == 0)
            return KRC_FILE_IGNORED;
    if (t->admits_others && !krc_is_name_of_a_replay(name))
        return strchr(name, '/') == NULL || strchr(krc_last_part(name), '=') != NULL
                   ? KRC_FILE_DIRECTORY /* if it is one */
                   : KRC_FILE_IGNORED;
    return krc_fail(error, KRC_E_MISMATCH,
                    "%s has %s, but no replay was started there (%s has none, or krc.lock is "
                    "missing): use an empty directory",
                    t->path, name, t->store);
}

static int check_empty(const struct krc_target *t, krc_error *error)
{
    struct krc_target copy = *t;
    return walk(&(struct walk){t, "", refuse_foreign, &copy}, "", error);
}

/* Whether a replay was started here; a store elsewhere may be of another directory. */
static int is_begun(const struct krc_target *t, krc_error *error)
{
    struct stat st;
    int rc = krc_path_status(t->store, &st, error);
    return rc > 0 && t->is_store_named ? krc_has_file(t->path, "krc.lock", error) : rc;
}

/* Before anything is created, and so without the lock: the files may be of a replay that has begun
 * just now. */
static int check_begun_or_empty(const struct krc_target *t, krc_error *error)
{
    struct stat st = {0};
    if (!t->is_store_named && lstat(t->store, &st) != 0 && errno != ENOENT)
        return krc_fail_errno(error, "cannot access %s", t->store);
    if (S_ISLNK(st.st_mode))
        return krc_fail(error, KRC_E_IO,
                        "%s is a symbolic link: to use a store elsewhere, name it with --store",
                        t->store);
    int rc = is_begun(t, error);
    if (rc == 0)
        rc = check_empty(t, error);
    return rc == KRC_E_MISMATCH && is_begun(t, NULL) > 0 ? KRC_OK : rc;
}

/* Flushes the directory's entry, and those in it, even if they existed: a run that crashed may have
 * made them just before. */
static int open_directory(struct krc_target *t, krc_error *error)
{
    char lock[PATH_SIZE];
    if (mkdir(t->path, 0755) == 0)
        t->lock->new_directory = t->path;
    else if (errno == ENOENT)
        return krc_fail_errno(
            error, "cannot make the directory %s (create its parent first, with mkdir -p)",
            t->path);
    else if (errno != EEXIST)
        return krc_fail_errno(error, "cannot make the directory %s", t->path);
    t->scratch = t->path;
    KRC_TRY(krc_storage_open_directory(&t->storage, t->path, error));
    KRC_TRY(check_begun_or_empty(t, error));
    snprintf(lock, sizeof lock, "%s/krc.lock", t->path);
    KRC_TRY(krc_lock_take(t->lock, lock, "in", t->path, error));
    KRC_TRY(krc_flush_parent(t->path, error));
    return krc_flush_directory(krc_root_of(t->storage), t->path, error);
}

static int prepare(const struct krc_target *t, struct krc_file *files, krc_error *error)
{
    return t->storage->ops->stage(files, error);
}

const struct krc_target_ops krc_directory_target = {
    .open = open_directory,
    .check_empty = check_empty,
    .recover = recover,
    .prepare = prepare,
    .publish = publish,
};
