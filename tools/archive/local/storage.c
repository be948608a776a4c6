/*
 * A directory as a storage.  Whoever can write to it must not make krc write elsewhere, so only reading
 * follows symbolic links.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>

#include "archive/file_names.h"
#include "archive/local/directory.h"
#include "base/files.h"
#include "base/system.h"

/* After a failed call: 0 if there is no such file. */
static int fail_unless_absent(const struct krc_storage *s, const char *doing, const char *name,
                              krc_error *error)
{
    return errno == ENOENT || errno == ENOTDIR || errno == ELOOP
               ? 0
               : krc_fail_errno(error, "cannot %s %s/%s", doing, s->location, name);
}

/* ---- Listing --------------------------------------------------------------------------------- */

/* The deepest files are those in _krc/aside/NUMBER/TOPIC/, below all levels. */
enum { LISTED_DEPTH_MAX = 5 + KRC_DIRECTORY_LEVELS_MAX };

struct tree_walk {
    struct krc_storage *storage;
    struct krc_listing *listing;
    char name[LISTED_DEPTH_MAX * 257 + KRC_FILE_NAME_MAX];
    struct stat entered[LISTED_DEPTH_MAX];
    int depth;
};

static int list_below(struct tree_walk *w, size_t len, krc_error *error);

static int list_staged_entry(struct tree_walk *w, size_t len, krc_error *error)
{
    char name[sizeof w->name];
    if (krc_is_staged_name(w->name))
        return krc_listing_add(w->listing, krc_parse_staged_name(memcpy(name, w->name, len + 1)),
                               error);
    if (w->depth > 1)
        stpcpy(w->name + len, "/");
    else if (strcmp(w->name, "_krc") == 0)
        stpcpy(w->name, KRC_LONG_STAGED);
    else
        return KRC_OK;
    return list_below(w, strlen(w->name), error);
}

/* Snapshots are large, and have copies of krc's files.  Other entries of the system are often private. */
static bool is_others_directory(const struct tree_walk *w)
{
    static const char *const names[] = {"lost+found", ".snapshot", ".snapshots", ".zfs"};
    const char *last = krc_last_part(w->name);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (strcmp(last, names[i]) == 0)
            return true;
    return (krc_is_system_name(last) || strncmp(last, ".Trash-", strlen(".Trash-")) == 0) &&
           faccessat(krc_root_of(w->storage), w->name, R_OK, AT_EACCESS) != 0 && errno == EACCES;
}

static int list_entry(struct tree_walk *w, krc_error *error)
{
    struct krc_listing *l = w->listing;
    struct stat status;
    size_t len = strlen(w->name);
    if (l->kind == KRC_LIST_STAGED)
        return list_staged_entry(w, len, error);
    if (strncmp(w->name, l->prefix, strlen(l->prefix)) != 0 || is_others_directory(w))
        return KRC_OK;
    if ((l->enough == 1 && l->count > 0 && strcmp(w->name, l->entries[l->count - 1].name) > 0) ||
        (l->after != NULL && strncmp(w->name, l->after, len) < 0))
        return KRC_OK; /* nothing that begins with this name is wanted */
    if (fstatat(krc_root_of(w->storage), w->name, &status, 0) != 0)
        return fail_unless_absent(w->storage, "access", w->name, error);
    if (S_ISREG(status.st_mode) && l->kind == KRC_LIST_FILES)
        return krc_listing_add(l, (struct krc_entry){w->name, .bytes = status.st_size}, error);
    if (!S_ISDIR(status.st_mode))
        return KRC_OK;
    stpcpy(w->name + len, "/");
    return l->kind == KRC_LIST_FILES
               ? list_below(w, len + 1, error)
               : krc_listing_add(l, (struct krc_entry){.name = w->name}, error);
}

/* A link may lead to a directory above it. */
static bool is_in_circle(const struct tree_walk *w)
{
    const struct stat *now = &w->entered[w->depth];
    for (const struct stat *above = w->entered; above < now; above++)
        if (above->st_ino == now->st_ino && above->st_dev == now->st_dev)
            return true;
    return false;
}

static int list_entries(struct tree_walk *w, DIR *dir, size_t len, krc_error *error)
{
    int rc = KRC_OK;
    w->depth++;
    for (const char *entry;
         rc >= 0 && (rc = krc_next_entry(dir, w->storage->location, &entry, error)) > 0;)
        if (strcmp(entry, ".") != 0 && strcmp(entry, "..") != 0) {
            snprintf(w->name + len, 256, "%s", entry);
            rc = list_entry(w, error);
        }
    w->depth--;
    return rc;
}

static int list_below(struct tree_walk *w, size_t len, krc_error *error)
{
    if (w->depth == LISTED_DEPTH_MAX)
        return KRC_OK;
    int rc = KRC_OK,
        fd = openat(krc_root_of(w->storage), len > 0 ? w->name : ".", KRC_AS_DIRECTORY);
    DIR *dir = fd < 0 || fstat(fd, &w->entered[w->depth]) != 0 ? NULL : fdopendir(fd);
    if (dir == NULL)
        rc = fail_unless_absent(w->storage, "read the directory", w->name, error);
    else if (!is_in_circle(w))
        rc = list_entries(w, dir, len, error);
    if (fd >= 0)
        (void)(dir != NULL ? closedir(dir) : close(fd));
    return rc;
}

static int list_directory(struct krc_storage *s, struct krc_listing *l, krc_error *error)
{
    struct tree_walk w = {s, .listing = l};
    if (l->kind != KRC_LIST_STAGED)
        snprintf(w.name, KRC_FILE_NAME_MAX, "%.*s", (int)(krc_last_part(l->prefix) - l->prefix),
                 l->prefix);
    KRC_TRY(list_below(&w, strlen(w.name), error));
    if (l->enough == 1 && l->count > 1) { /* names between these were passed over */
        krc_listing_sort(l);
        l->count = 1;
    }
    return KRC_OK;
}

/* ---- Reading --------------------------------------------------------------------------------- */

static int stat_local(struct krc_storage *s, const char *name, int64_t *bytes, krc_error *error)
{
    struct stat status;
    if (fstatat(krc_root_of(s), name, &status, 0) != 0)
        return fail_unless_absent(s, "access", name, error);
    *bytes = status.st_size;
    return S_ISREG(status.st_mode);
}

/* Returns as `read_at` does, but -1 and errno for an error. */
static int read_range(int fd, int64_t at, size_t len, struct krc_buffer *to)
{
    struct stat status;
    if (fstat(fd, &status) != 0)
        return -1;
    if (!S_ISREG(status.st_mode))
        return 0;
    uint64_t left = status.st_size > at ? (uint64_t)(status.st_size - at) : 0;
    len = left < len ? (size_t)left : len;
    if (len > KRC_READ_MAX || krc_buffer_reserve(to, to->len + len, NULL) < 0) {
        errno = len > KRC_READ_MAX ? EFBIG : ENOMEM;
        return -1;
    }
    size_t done = 0;
    for (ssize_t n = 1; n != 0 && done < len; done += n > 0 ? (size_t)n : 0)
        if ((n = pread(fd, to->data + to->len + done, len - done, at + (int64_t)done)) < 0 &&
            errno != EINTR)
            return -1;
    to->len += done;
    return 1;
}

static int read_local(struct krc_storage *s, const char *name, int64_t at, size_t len,
                      struct krc_buffer *to, krc_error *error)
{
    int fd =
        openat(krc_root_of(s), name, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* a FIFO would wait */
    if (fd < 0)
        return fail_unless_absent(s, "open", name, error);
    int rc = read_range(fd, at, len, to);
    if (rc < 0)
        rc = krc_fail_errno(error, "cannot read %s/%s", s->location, name);
    close(fd);
    return rc;
}

/* ---- Small files: the helpers return -1 and errno for an error ------------------------------- */

/* The holder may be suspended, so the wait has an end.  A file system without locks is no reason to
 * fail. */
static int await_lock(int fd)
{
    enum { NAP_US = 10000, NAPS = 500 };
    for (int naps = 0;
         flock(fd, LOCK_EX | LOCK_NB) != 0 && (errno == EWOULDBLOCK || errno == EINTR); naps++) {
        if (naps == NAPS)
            return -1;
        usleep(NAP_US);
    }
    return 0;
}

/* Writers of one name take turns at its staged file, so a crash leaves at most one behind. */
static int lock_staged(int directory, const char *staged)
{
    for (struct stat held, named;;) {
        int fd = openat(directory, staged, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK,
                        0644);
        if (fd < 0)
            return -1;
        if (await_lock(fd) != 0)
            return krc_close_after(fd, -1);
        if (fstat(fd, &held) != 0 || fstatat(directory, staged, &named, 0) != 0) {
            if (errno != ENOENT)
                return krc_close_after(fd, -1);
        } else if (held.st_ino == named.st_ino) {
            return fd;
        }
        close(fd);
    }
}

static int fill_durably(int fd, struct krc_bytes content)
{
    if (ftruncate(fd, 0) != 0 || krc_write_all(fd, content.data, content.len) != 0)
        return -1;
    return krc_sync_file(fd);
}

static int put_into(int directory, const char *entry, struct krc_bytes content,
                    enum krc_put_condition condition)
{
    char staged[KRC_FILE_NAME_MAX + sizeof KRC_STAGED];
    struct stat status;
    snprintf(staged, sizeof staged, "%.251s" KRC_STAGED, entry); /* at most 255 bytes */
    int fd = lock_staged(directory, staged);
    if (fd < 0)
        return -1;
    if (condition == KRC_IF_ABSENT && fstatat(directory, entry, &status, AT_SYMLINK_NOFOLLOW) == 0)
        return krc_close_after(fd, unlinkat(directory, staged, 0));
    bool is_put = (condition == KRC_REPLACE || errno == ENOENT) && fill_durably(fd, content) == 0 &&
                  renameat(directory, staged, directory, entry) == 0 &&
                  krc_sync_folder(directory) == 0;
    return krc_close_after(fd, is_put ? 1 : -1);
}

static int fail_other_writer(const struct krc_storage *s, const char *name, krc_error *error)
{
    return krc_fail(error, KRC_E_BUSY, "another process is writing to %s/%s", s->location, name);
}

static int put_local(struct krc_storage *s, const char *name, struct krc_bytes content,
                     enum krc_put_condition condition, krc_error *error)
{
    int fd = krc_open_directory_of(s, name, true);
    int rc =
        fd < 0 ? -1 : krc_close_after(fd, put_into(fd, krc_last_part(name), content, condition));
    if (rc < 0 && errno == EWOULDBLOCK)
        return fail_other_writer(s, name, error);
    return rc < 0 ? krc_fail_errno(error, "cannot write %s/%s", s->location, name) : rc;
}

/* A staged file may have a writer that is only slow. */
static int remove_from(int directory, const char *entry)
{
    if (!krc_is_staged_name(entry))
        return unlinkat(directory, entry, 0);
    int fd = lock_staged(directory, entry);
    return fd < 0 ? -1 : krc_close_after(fd, unlinkat(directory, entry, 0));
}

static int remove_local(struct krc_storage *s, const char *name, krc_error *error)
{
    int fd = krc_open_directory_of(s, name, false), rc = -1;
    if (fd >= 0)
        rc = krc_close_after(fd,
                             remove_from(fd, krc_last_part(name)) != 0 ? -1 : krc_sync_folder(fd));
    if (rc < 0 && errno == EWOULDBLOCK)
        return fail_other_writer(s, name, error);
    return rc == 0 || errno == ENOENT
               ? KRC_OK
               : krc_fail_errno(error, "cannot remove %s from %s", name, s->location);
}

/* ---- The table ------------------------------------------------------------------------------- */

static void close_local(struct krc_storage *s)
{
    if (krc_root_of(s) >= 0)
        close(krc_root_of(s));
    krc_fd_pool_free(&((struct krc_directory *)s)->pool);
    pthread_mutex_destroy(&((struct krc_directory *)s)->flush_mutex);
}

int krc_storage_open_directory(struct krc_storage **storage, const char *path, krc_error *error)
{
    static const struct krc_storage_ops ops = {
        .features = KRC_DIRECTORY_FEATURES,
        .close = close_local,
        .list = list_directory,
        .stat = stat_local,
        .read_at = read_local,
        .put = put_local,
        .remove = remove_local,
        .begin = krc_local_begin,
        .write = krc_local_write,
        .stage = krc_local_stage,
        .receipt = krc_local_receipt,
        .end = krc_local_end,
        .publish = krc_local_publish,
        .abandon = krc_local_abandon,
        .truncate = krc_local_truncate,
    };
    KRC_TRY(krc_storage_new(storage, sizeof(struct krc_directory), &ops, path, error));
    struct krc_directory *d = (struct krc_directory *)*storage;
    krc_fd_pool_init(&d->pool);
    pthread_mutex_init(&d->flush_mutex, NULL);
    d->root = open(path, KRC_AS_DIRECTORY);
    return d->root >= 0 ? KRC_OK : krc_fail_errno(error, "cannot open the directory %s", path);
}
