/*
 * A local directory.  Whoever can write to it must not make krc write elsewhere, so symbolic links
 * in it are not followed.
 */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/files.h"
#include "base/system.h"
#include "output/targets/fd_pool.h"
#include "output/targets/staged.h"

enum { PATH_SIZE = 4096 + KRC_FILE_NAME_MAX + 8 };
enum { AS_DIRECTORY = O_RDONLY | O_DIRECTORY | O_CLOEXEC };

struct directory {
    int root;
    struct krc_fd_pool pool;
};

static int root_of(const struct krc_target *t)
{
    return ((const struct directory *)t->state)->root;
}

static struct krc_fd_pool *pool_of(const struct krc_target *t)
{
    return &((struct directory *)t->state)->pool;
}

static int flush_directory(int fd, const char *path, krc_error *error)
{
    return krc_sync_folder(fd) == 0 ? KRC_OK : krc_fail_errno(error, "cannot flush %s", path);
}

/* ---- Walking --------------------------------------------------------------------------------- */

struct walk {
    const struct krc_target *target;
    const char *suffix; /* of the files that matter, which `each` does not see */
    krc_file_fn *each;
    void *arg;
};

static int walk(const struct walk *w, const char *directory, krc_error *error);

/* Flushes a removal, because the file must not come back after a crash, when another history is the
 * newest. */
static int visit(const struct walk *w, const char *directory, int fd, const char *entry,
                 krc_error *error)
{
    struct krc_file file = {.target = w->target};
    char *name = file.name;
    int len = snprintf(name, sizeof file.name, "%s%s%s", directory, *directory ? "/" : "", entry);
    int cut = len - (int)strlen(w->suffix);
    bool matters = cut > 0 && strcmp(name + cut, w->suffix) == 0;
    name[matters ? cut : len] = '\0';
    int rc = w->each(w->arg, name, error);
    if (rc == KRC_FILE_DIRECTORY)
        return walk(w, name, error);
    if (matters && rc == KRC_FILE_COMMITTED && cut < len)
        return krc_publish_staged(fd, &file, error);
    if (matters && rc == KRC_FILE_UNCOMMITTED &&
        (unlinkat(fd, entry, 0) != 0 || krc_sync_folder(fd) != 0))
        return krc_fail_errno(error, "cannot remove %s from %s", entry, w->target->path);
    return rc;
}

static int walk(const struct walk *w, const char *directory, krc_error *error)
{
    const struct krc_target *t = w->target;
    int rc = KRC_OK;
    int fd = openat(root_of(t), *directory ? directory : ".", AS_DIRECTORY | O_NOFOLLOW);
    if (fd < 0 && *directory && (errno == ENOENT || errno == ENOTDIR || errno == ELOOP))
        return KRC_OK; /* no directory of that name, so no files */
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);
    if (dir == NULL)
        rc = krc_fail_errno(error, "cannot read the folder %s%s%s", t->path, *directory ? "/" : "",
                            directory);
    for (const char *entry; rc >= 0 && (rc = krc_next_entry(dir, t->path, &entry, error)) > 0;)
        rc = visit(w, directory, fd, entry, error);
    if (fd >= 0)
        (void)(dir != NULL ? closedir(dir) : close(fd));
    return rc;
}

static int recover(const struct krc_target *t, krc_file_fn *judge, void *arg, krc_error *error)
{
    return walk(&(struct walk){t, t->appends ? "" : KRC_STAGED, judge, arg}, "", error);
}

/* ---- The directory --------------------------------------------------------------------------- */

/* Accepts the lock, the store and the files that SQLite keeps beside it. */
static int refuse_foreign(void *target, char name[KRC_FILE_NAME_MAX], krc_error *error)
{
    static const char *const others[] = {".", "..", "lost+found", "krc.lock"};
    static const char *const suffixes[] = {"", "-wal", "-shm", "-journal"};
    const struct krc_target *t = target;
    const char *store = krc_last_part(t->store);
    size_t len = strlen(store);
    for (size_t i = 0; i < 4; i++)
        if (strcmp(name, others[i]) == 0 ||
            (strncmp(name, store, len) == 0 && strcmp(name + len, suffixes[i]) == 0))
            return KRC_FILE_IGNORED;
    return krc_fail(error, KRC_E_MISMATCH,
                    "%s has %s, but no replay was started there (%s has none, or krc.lock is "
                    "missing): use an empty folder",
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

static int flush_parent(const char *path, krc_error *error)
{
    char copy[PATH_SIZE];
    snprintf(copy, sizeof copy, "%s", path);
    const char *parent = dirname(copy);
    int fd = open(parent, AS_DIRECTORY);
    if (fd < 0) /* without access, it is another user's, who has also made the directory */
        return errno == EACCES ? KRC_OK : krc_fail_errno(error, "cannot open %s", parent);
    int rc = flush_directory(fd, parent, error);
    close(fd);
    return rc;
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
            error, "cannot make the folder %s (create its parent first, with mkdir -p)", t->path);
    else if (errno != EEXIST)
        return krc_fail_errno(error, "cannot make the folder %s", t->path);
    struct directory *d = t->state = malloc(sizeof *d);
    if (d == NULL)
        return krc_fail_nomem(error, sizeof *d);
    krc_fd_pool_init(&d->pool);
    if ((d->root = open(t->path, AS_DIRECTORY)) < 0)
        return krc_fail_errno(error, "cannot open the folder %s", t->path);
    KRC_TRY(check_begun_or_empty(t, error));
    snprintf(lock, sizeof lock, "%s/krc.lock", t->path);
    KRC_TRY(krc_lock_take(t->lock, lock, "in", t->path, error));
    KRC_TRY(flush_parent(t->path, error));
    return flush_directory(d->root, t->path, error);
}

static void close_directory(struct krc_target *t)
{
    if (t->state == NULL)
        return;
    if (root_of(t) >= 0)
        close(root_of(t));
    krc_fd_pool_free(pool_of(t));
    free(t->state);
}

/* ---- Files ----------------------------------------------------------------------------------- */

struct open_file {
    struct krc_pooled_fd pooled;
    bool is_new_in_root, is_new_below; /* these entries may not be on disk yet */
    const char *entry;                 /* the end of `path` */
    char path[];
};

static bool is_below(const struct krc_file *file)
{
    return file->appends && strchr(file->name, '/') != NULL;
}

static void name_subdirectory(const struct krc_file *file, char name[KRC_FILE_NAME_MAX])
{
    snprintf(name, KRC_FILE_NAME_MAX, "%.*s", (int)strcspn(file->name, "/"), file->name);
}

static int make_subdirectory(const struct krc_file *file, krc_error *error)
{
    struct open_file *f = file->state;
    char name[KRC_FILE_NAME_MAX];
    name_subdirectory(file, name);
    f->is_new_below = file->length == 0;
    f->is_new_in_root = mkdirat(root_of(file->target), name, 0755) == 0;
    if (!f->is_new_in_root && errno != EEXIST)
        return krc_fail_errno(error, "cannot make %s/%s", file->target->path, name);
    return KRC_OK;
}

/* Returns a descriptor of the directory that has the file, for close_parent. */
static int open_parent(const struct krc_file *file, krc_error *error)
{
    char name[KRC_FILE_NAME_MAX];
    if (!is_below(file))
        return root_of(file->target);
    name_subdirectory(file, name);
    int fd = openat(root_of(file->target), name, AS_DIRECTORY | O_NOFOLLOW);
    return fd >= 0 ? fd : krc_fail_errno(error, "cannot open %s/%s", file->target->path, name);
}

static void close_parent(const struct krc_file *file, int parent)
{
    if (is_below(file))
        close(parent);
}

static int explain_open(const struct krc_file *file, krc_error *error)
{
    const struct open_file *f = file->state;
    if (errno == ENOENT)
        return krc_fail(error, KRC_E_CORRUPT,
                        "%s is gone, but %lld bytes of it were committed: restore the file, or "
                        "start again in an empty folder",
                        f->path, (long long)file->length);
    if (errno == ENAMETOOLONG)
        return krc_fail(error, KRC_E_IO,
                        "the file name %s is too long for the file system: use --format segment, "
                        "or --to sqlite:FILE",
                        f->entry);
    return krc_fail_errno(error, "cannot open %s", f->path);
}

static int open_descriptor(const struct krc_file *file, int flags, krc_error *error)
{
    struct open_file *f = file->state;
    int parent = open_parent(file, error);
    KRC_TRY(parent);
    flags |= O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK; /* a FIFO would wait for a reader */
    f->pooled.fd = openat(parent, f->entry, flags, 0644);
    int rc = f->pooled.fd >= 0 ? KRC_OK : explain_open(file, error);
    close_parent(file, parent);
    return rc;
}

/* Continues at the file's length, after the pool has closed its descriptor.  Writing beyond the end
 * of a file that somebody has shortened would leave a hole in it. */
static int reopen(const struct krc_file *file, krc_error *error)
{
    struct open_file *f = file->state;
    struct stat status;
    int rc = open_descriptor(file, O_RDWR, error);
    if (rc >= 0 &&
        (fstat(f->pooled.fd, &status) != 0 || lseek(f->pooled.fd, file->length, SEEK_SET) < 0))
        rc = krc_fail_errno(error, "cannot examine %s", f->path);
    else if (rc == KRC_E_CORRUPT || (rc >= 0 && status.st_size < file->length))
        rc = krc_fail(error, KRC_E_IO,
                      "%s was removed or shortened during the replay: restore the file, or start "
                      "again in an empty folder",
                      f->path);
    if (rc < 0 && f->pooled.fd >= 0) {
        close(f->pooled.fd);
        f->pooled.fd = -1;
    }
    return rc;
}

static struct krc_pooled_fd *hold(const struct krc_file *file)
{
    struct open_file *f = file->state;
    krc_fd_hold(pool_of(file->target), &f->pooled);
    return &f->pooled;
}

/* Holds the file, also if this fails, and gives it a descriptor. */
static int hold_open(const struct krc_file *file, krc_error *error)
{
    return hold(file)->fd >= 0 ? KRC_OK : reopen(file, error);
}

/* Returns `rc`. */
static int release(const struct krc_file *file, int rc)
{
    struct open_file *f = file->state;
    krc_fd_release(pool_of(file->target), &f->pooled);
    return rc;
}

/* Flushes, because the tail of a file that is never written again must not come back after a
 * crash. */
static int truncate_held(struct krc_file *file, int64_t length, krc_error *error)
{
    const struct open_file *f = file->state;
    int fd = f->pooled.fd;
    struct stat status;
    file->length = length;
    if (fstat(fd, &status) != 0)
        return krc_fail_errno(error, "cannot examine %s", f->path);
    if (status.st_size < length)
        return krc_fail(error, KRC_E_CORRUPT,
                        "%s has %lld bytes, but %lld were committed: restore the file, or start "
                        "again in an empty folder",
                        f->path, (long long)status.st_size, (long long)length);
    if (status.st_size > length && (ftruncate(fd, length) != 0 || krc_sync_file(fd) != 0))
        return krc_fail_errno(error, "cannot cut %s back to %lld bytes", f->path,
                              (long long)length);
    if (lseek(fd, length, SEEK_SET) < 0)
        return krc_fail_errno(error, "cannot seek in %s", f->path);
    return KRC_OK;
}

static int truncate_file(struct krc_file *file, int64_t length, krc_error *error)
{
    int rc = hold_open(file, error);
    return release(file, rc < 0 ? rc : truncate_held(file, length, error));
}

static int open_file(struct krc_file *file, krc_error *error)
{
    const struct krc_target *t = file->target;
    size_t path_size = strlen(t->path) + strlen(file->name) + sizeof "/" KRC_STAGED;
    struct open_file *f = file->state = malloc(sizeof *f + path_size);
    bool is_new = file->length == 0;
    if (f == NULL)
        return krc_fail_nomem(error, sizeof *f + path_size);
    *f = (struct open_file){.pooled.fd = -1, .is_new_in_root = is_new};
    snprintf(f->path, path_size, "%s/%s%s", t->path,
             file->appends ? file->name : krc_last_part(file->name),
             file->appends ? "" : KRC_STAGED);
    f->entry = strrchr(f->path, '/') + 1;
    if (is_below(file))
        KRC_TRY(make_subdirectory(file, error));
    KRC_TRY(open_descriptor(file, is_new ? O_WRONLY | O_CREAT : O_RDWR, error));
    return release(file, is_new ? truncate_held(file, 0, error) : KRC_OK);
}

static void close_file(struct krc_file *file)
{
    struct open_file *f = file->state;
    if (f != NULL && hold(file)->fd >= 0)
        close(f->pooled.fd);
    free(f);
}

static int read_file(struct krc_file *file, int64_t at, uint8_t *bytes, size_t len,
                     krc_error *error)
{
    const struct open_file *f = file->state;
    ssize_t n = 0;
    int rc = hold_open(file, error);
    while (rc >= 0 && (n = pread(f->pooled.fd, bytes, len, at)) < 0)
        if (errno != EINTR)
            rc = krc_fail_errno(error, "cannot read %s in %s", f->entry, file->target->path);
    return release(file, rc < 0 ? rc : (int)n);
}

static int write_held(struct krc_file *file, struct krc_bytes bytes, krc_error *error)
{
    struct open_file *f = file->state;
    for (size_t done = 0; done < bytes.len;) {
        ssize_t n = write(f->pooled.fd, bytes.data + done, bytes.len - done);
        if (n < 0 && errno != EINTR)
            return krc_fail_errno(error, "cannot write %s", f->path);
        done += n > 0 ? (size_t)n : 0;
    }
    file->length += (int64_t)bytes.len;
    krc_fd_note_written(&f->pooled, bytes.len);
    return KRC_OK;
}

static int write_file(struct krc_file *file, struct krc_bytes bytes, krc_error *error)
{
    int rc = hold_open(file, error);
    return release(file, rc < 0 ? rc : write_held(file, bytes, error));
}

/* ---- Committing ------------------------------------------------------------------------------ */

static int flush_file(const struct krc_file *file, krc_error *error)
{
    const struct open_file *f = file->state;
    struct krc_pooled_fd *pooled = hold(file);
    int rc = pooled->fd >= 0 || pooled->content == KRC_FD_FLUSHED ? KRC_OK : reopen(file, error);
    if (rc >= 0 && krc_fd_flush(pooled) != 0)
        rc = krc_fail_errno(error, "cannot flush %s", f->path);
    return release(file, rc);
}

static int flush_entry(const struct krc_file *file, krc_error *error)
{
    const struct open_file *f = file->state;
    int parent = open_parent(file, error);
    KRC_TRY(parent);
    int rc = krc_sync_folder(parent) == 0
                 ? KRC_OK
                 : krc_fail_errno(error, "cannot flush the folder of %s", f->path);
    close_parent(file, parent);
    return rc;
}

/* The disk writes all files at once, and one flush of the root serves them all. */
static int prepare(struct krc_file *files, krc_error *error)
{
    bool is_root_flushed = false;
    for (const struct krc_file *file = files; file != NULL; file = file->next) {
        krc_fd_start_writeback(hold(file));
        release(file, KRC_OK);
    }
    for (const struct krc_file *file = files; file != NULL; file = file->next) {
        struct open_file *f = file->state;
        KRC_TRY(flush_file(file, error));
        if (f->is_new_below)
            KRC_TRY(flush_entry(file, error));
        if (f->is_new_in_root && !is_root_flushed) {
            KRC_TRY(flush_directory(root_of(file->target), file->target->path, error));
            is_root_flushed = true;
        }
        f->is_new_in_root = f->is_new_below = false;
    }
    return KRC_OK;
}

static int publish(struct krc_file *files, krc_error *error)
{
    return files != NULL ? krc_publish_staged(root_of(files->target), files, error) : KRC_OK;
}

const struct krc_target_ops krc_directory_target = {
    .open = open_directory,
    .close = close_directory,
    .check_empty = check_empty,
    .recover = recover,
    .open_file = open_file,
    .close_file = close_file,
    .write = write_file,
    .prepare = prepare,
    .publish = publish,
    .read = read_file,
    .truncate = truncate_file,
};
