/*
 * Files of a directory that are written in steps.
 */
#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive/local/directory.h"
#include "base/files.h"
#include "base/random.h"
#include "base/system.h"

static struct krc_fd_pool *pool_of(struct krc_storage *s)
{
    return &((struct krc_directory *)s)->pool;
}

/* ---- Files ----------------------------------------------------------------------------------- */

struct open_file {
    struct krc_pooled_fd pooled;
    bool is_new_in_root, is_new_below; /* these entries may not be on disk yet */
    long long root_change;             /* for krc_flush_root */
    const char *entry;                 /* the end of `path` */
    char upload[KRC_UPLOAD_DIGITS + 1];
    char path[];
};

/* Its name in the storage while it is written. */
static const char *written_name(const struct krc_file *file)
{
    return ((const struct open_file *)file->state)->path + strlen(file->storage->location) + 1;
}

static bool is_below(const struct krc_file *file)
{
    return strchr(written_name(file), '/') != NULL;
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
    f->is_new_in_root = mkdirat(krc_root_of(file->storage), name, 0755) == 0;
    if (!f->is_new_in_root && errno != EEXIST)
        return krc_fail_errno(error, "cannot make %s/%s", file->storage->location, name);
    return KRC_OK;
}

static int open_staging_directory(const struct krc_file *file, bool makes, krc_error *error)
{
    const struct open_file *f = file->state;
    int fd = krc_open_directory_of(file->storage, written_name(file), makes);
    return fd >= 0 ? fd : krc_fail_errno(error, "cannot open the directory of %s", f->path);
}

static int make_staging_directory(const struct krc_file *file, krc_error *error)
{
    int fd = open_staging_directory(file, true, error);
    ((struct open_file *)file->state)->is_new_below = true;
    return fd < 0 ? fd : krc_close_after(fd, KRC_OK);
}

/* Returns a descriptor of the directory that has the file, for close_parent. */
static int open_parent(const struct krc_file *file, krc_error *error)
{
    char name[KRC_FILE_NAME_MAX];
    if (!is_below(file))
        return krc_root_of(file->storage);
    if (file->mode != KRC_FILE_GROWING)
        return open_staging_directory(file, false, error);
    name_subdirectory(file, name);
    int fd = openat(krc_root_of(file->storage), name, KRC_AS_DIRECTORY | O_NOFOLLOW);
    return fd >= 0 ? fd : krc_fail_errno(error, "cannot open %s/%s", file->storage->location, name);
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
                        "start again in an empty directory",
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
                      "again in an empty directory",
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
    krc_fd_hold(pool_of(file->storage), &f->pooled);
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
    krc_fd_release(pool_of(file->storage), &f->pooled);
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
                        "again in an empty directory",
                        f->path, (long long)status.st_size, (long long)length);
    if (status.st_size > length && (ftruncate(fd, length) != 0 || krc_sync_file(fd) != 0))
        return krc_fail_errno(error, "cannot truncate %s to %lld bytes", f->path,
                              (long long)length);
    if (lseek(fd, length, SEEK_SET) < 0)
        return krc_fail_errno(error, "cannot seek in %s", f->path);
    return KRC_OK;
}

int krc_local_truncate(struct krc_file *file, int64_t length, krc_error *error)
{
    int rc = hold_open(file, error);
    return release(file, rc < 0 ? rc : truncate_held(file, length, error));
}

int krc_local_begin(struct krc_file *file, krc_error *error)
{
    const char *location = file->storage->location;
    uint64_t id = 0;
    if (file->mode == KRC_FILE_SHARED)
        KRC_TRY(krc_random_seed(&id, error));
    size_t path_size = strlen(location) + strlen(file->name) + KRC_UPLOAD_DIGITS +
                       sizeof KRC_LONG_STAGED "/~" KRC_STAGED;
    struct open_file *f = file->state = malloc(sizeof *f + path_size);
    bool is_new = file->length == 0;
    if (f == NULL)
        return krc_fail_nomem(error, sizeof *f + path_size);
    *f = (struct open_file){.pooled.fd = -1, .is_new_in_root = is_new};
    if (file->mode == KRC_FILE_SHARED)
        snprintf(f->upload, sizeof f->upload, "%016llx", (unsigned long long)id);
    snprintf(f->path, path_size, "%s/%s", location,
             file->mode == KRC_FILE_GROWING ? file->name
                                            : krc_staged_name_of(file->name, f->upload).text);
    f->entry = strrchr(f->path, '/') + 1;
    if (is_below(file))
        KRC_TRY(file->mode == KRC_FILE_GROWING ? make_subdirectory(file, error)
                                               : make_staging_directory(file, error));
    KRC_TRY(open_descriptor(file, is_new ? O_WRONLY | O_CREAT : O_RDWR, error));
    f->root_change = krc_root_changed(file->storage);
    return release(file, is_new ? truncate_held(file, 0, error) : KRC_OK);
}

void krc_local_end(struct krc_file *file, bool abandons)
{
    struct open_file *f = file->state;
    if (f != NULL && hold(file)->fd >= 0)
        close(f->pooled.fd);
    if (f != NULL && abandons && file->mode == KRC_FILE_SHARED)
        krc_local_abandon(file->storage, file->name, f->upload);
    free(f);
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

int krc_local_write(struct krc_file *file, struct krc_bytes bytes, krc_error *error)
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
                 : krc_fail_errno(error, "cannot flush the directory of %s", f->path);
    close_parent(file, parent);
    return rc;
}

/* The disk writes all files at once, and one flush of the root serves them all. */
int krc_local_stage(struct krc_file *files, krc_error *error)
{
    for (const struct krc_file *file = files; file != NULL; file = file->next) {
        krc_fd_start_writeback(hold(file));
        release(file, KRC_OK);
    }
    for (const struct krc_file *file = files; file != NULL; file = file->next) {
        struct open_file *f = file->state;
        KRC_TRY(flush_file(file, error));
        if (f->is_new_below)
            KRC_TRY(flush_entry(file, error));
        if (f->is_new_in_root)
            KRC_TRY(krc_flush_root(file->storage, f->root_change, error));
        f->is_new_in_root = f->is_new_below = false;
    }
    return KRC_OK;
}

int krc_local_receipt(struct krc_file *file, struct krc_strbuf *json, krc_error *error)
{
    krc_begin_receipt(json, file->name, ((const struct open_file *)file->state)->upload);
    return krc_strbuf_check(json, error);
}
