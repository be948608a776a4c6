/*
 * Objects are read in ranges, so that a large one needs little memory and uses all connections.
 */
#include "archive/s3/download.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/vec.h"
#include "archive/spool.h"

enum { PIECE_BYTES = 1 << 20 };

struct krc_download_piece {
    const char *name;
    int64_t at, len;
};

int krc_download_open(struct krc_download *d, krc_error *error)
{
    char *path;
    if (asprintf(&path, "%s/krc-download-XXXXXX", krc_scratch_directory()) < 0)
        return krc_fail_nomem(error, PATH_MAX);
    if ((d->directory = mkdtemp(path)) != NULL)
        return KRC_OK;
    int rc =
        krc_fail_errno(error, "cannot create a directory in %s (TMPDIR)", krc_scratch_directory());
    free(path);
    return rc;
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *place)
{
    (void)status, (void)type, (void)place;
    return remove(path);
}

void krc_download_close(struct krc_download *d)
{
    enum { DESCRIPTORS = 8 };
    if (d->directory != NULL)
        nftw(d->directory, remove_entry, DESCRIPTORS, FTW_DEPTH | FTW_PHYS);
    free(d->directory);
    free(d->pieces);
}

int krc_download_add(struct krc_download *d, const char *name, int64_t bytes, krc_error *error)
{
    for (int64_t at = 0; at == 0 || at < bytes; at += PIECE_BYTES) {
        KRC_TRY(KRC_GROW(d->pieces, d->count, error));
        d->pieces[d->count++] =
            (struct krc_download_piece){name, at, krc_least(bytes - at, PIECE_BYTES)};
    }
    return KRC_OK;
}

static int create_file(const struct krc_download *d, const char *name)
{
    char path[PATH_MAX];
    errno = ENAMETOOLONG;
    if (snprintf(path, sizeof path, "%s/%s", d->directory, name) >= (int)sizeof path)
        return -1;
    for (char *slash = path + strlen(d->directory); (slash = strchr(slash + 1, '/')) != NULL;
         *slash = '/') {
        *slash = '\0';
        if (mkdir(path, 0700) != 0 && errno != EEXIST)
            return -1;
    }
    return open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
}

static int write_piece(const struct krc_download *d, const struct krc_download_piece *p,
                       struct krc_bytes bytes, krc_error *error)
{
    int fd = create_file(d, p->name);
    ssize_t n = fd;
    for (size_t done = 0; n >= 0 && done < bytes.len; done += (size_t)n)
        n = pwrite(fd, bytes.data + done, bytes.len - done, (off_t)p->at + (off_t)done);
    int rc = n < 0
                 ? krc_fail_errno(error, "cannot download %s to %s (TMPDIR)", p->name, d->directory)
                 : KRC_OK;
    if (fd >= 0)
        close(fd);
    return rc;
}

static int get_piece(void *arg, size_t index, krc_error *error)
{
    const struct krc_download *d = arg;
    const struct krc_download_piece *p = &d->pieces[index];
    struct krc_strbuf content = {0};
    int rc = d->storage->ops->read_at(d->storage, p->name, p->at,
                                      p->len > 0 ? (size_t)p->len : KRC_WHOLE_FILE, &content.buffer,
                                      error);
    if (rc >= 0 && p->len > 0 && (int64_t)content.buffer.len != p->len)
        rc = krc_fail(error, KRC_E_IO,
                      "%s in %s was deleted or changed while it was read: try again", p->name,
                      d->storage->location);
    else if (rc == 1)
        rc = write_piece(d, p, krc_built_bytes(&content), error);
    krc_strbuf_free(&content);
    return rc;
}

int krc_download_run(struct krc_download *d, struct krc_storage *storage, krc_error *error)
{
    d->storage = storage;
    return krc_storage_run_each(storage, d->count, get_piece, d, error);
}
