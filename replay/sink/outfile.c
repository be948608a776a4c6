/*
 * Writes, compresses, cuts and flushes an output file.
 */
#include "replay/sink/outfile.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/system.h"

enum {
    SPILL_BYTES = 256 << 10,
    LONG_FRAME_BYTES = 1 << 20, /* zstd's higher levels need more to find their matches in */
    WRITEBACK_BYTES = 512 << 10,
    PLAIN_KEPT = 4 << 20,
};

static bool is_compressed(const struct krc_outfile *out)
{
    return out->compressor.how.codec != KRC_NONE;
}

const char *krc_outfile_check(const struct krc_outfile *out)
{
    if (out->fd < 0 && (out->plain.len > 0 || out->compressor.count > 0))
        return "nothing waits to be written to a closed file";
    if (out->compressor.count > 0 && !is_compressed(out))
        return "only a compressed file has frames";
    if (out->length < 0)
        return "a length is not negative";
    return out->sent > out->length ? "only written bytes go to the disk" : NULL;
}

void krc_outfile_init(struct krc_outfile *out, const struct krc_compression *compression)
{
    *out = (struct krc_outfile){.fd = -1};
    if (compression != NULL)
        out->compressor.how = *compression;
}

void krc_outfile_free(struct krc_outfile *out)
{
    krc_outfile_close(out);
    krc_buffer_free(&out->plain);
}

/* Flushes, because the tail of a file that is never written again must not come back after a
 * crash. */
int krc_outfile_cut(struct krc_outfile *out, int64_t length, krc_error *error)
{
    struct stat status;
    out->length = out->sent = length;
    if (fstat(out->fd, &status) != 0)
        return krc_fail_errno(error, "cannot examine %s", out->path);
    if (status.st_size < length)
        return krc_fail(error, KRC_E_CORRUPT,
                        "%s has %lld bytes, but %lld were committed: restore the file, or start "
                        "again in an empty folder",
                        out->path, (long long)status.st_size, (long long)length);
    if (status.st_size > length && (ftruncate(out->fd, length) != 0 || krc_sync_file(out->fd) != 0))
        return krc_fail_errno(error, "cannot cut %s back to %lld bytes", out->path,
                              (long long)length);
    if (lseek(out->fd, length, SEEK_SET) < 0)
        return krc_fail_errno(error, "cannot seek in %s", out->path);
    return KRC_OK;
}

int krc_outfile_open(struct krc_outfile *out, int folder, const char *folder_path, const char *name,
                     int64_t length, krc_error *error)
{
    snprintf(out->path, sizeof out->path, "%s/%s", folder_path, name);
    int flags = O_WRONLY | O_CLOEXEC | O_NOFOLLOW | (length == 0 ? O_CREAT : 0) |
                O_NONBLOCK; /* a FIFO would wait for a reader */
    out->fd = openat(folder, name, flags, 0644);
    if (out->fd < 0 && errno == ENOENT)
        return krc_fail(error, KRC_E_CORRUPT,
                        "%s is gone, but %lld bytes of it were committed: restore the file, or "
                        "start again in an empty folder",
                        out->path, (long long)length);
    if (out->fd < 0 && errno == ENAMETOOLONG)
        return krc_fail(error, KRC_E_IO,
                        "the file name %s is too long for the file system: use --format segment, "
                        "or --to sqlite:FILE",
                        name);
    if (out->fd < 0)
        return krc_fail_errno(error, "cannot open %s", out->path);
    out->plain.len = 0;
    int rc = krc_outfile_cut(out, length, error);
    if (rc < 0)
        krc_outfile_close(out);
    return rc;
}

void krc_outfile_close(struct krc_outfile *out)
{
    if (out->write.bytes.len > 0)
        krc_task_cancel(&out->compressor.how.worker, &out->write.task);
    krc_buffer_free(&out->write.bytes);
    if (out->fd >= 0)
        close(out->fd);
    out->fd = -1;
    out->plain.len = 0;
    krc_compressor_clear(&out->compressor);
}

/* Lets the disk work while krc continues.  This is only a hint: fdatasync reports the errors. */
static void start_writeback(struct krc_outfile *out)
{
#ifdef SYNC_FILE_RANGE_WRITE
    (void)sync_file_range(out->fd, out->sent, out->length - out->sent, SYNC_FILE_RANGE_WRITE);
#endif
    out->sent = out->length;
}

/* Returns errno, or 0. */
static int write_bytes(int fd, const uint8_t *data, size_t len)
{
    for (size_t done = 0; done < len;) {
        ssize_t n = write(fd, data + done, len - done);
        if (n < 0 && errno != EINTR)
            return errno;
        done += n > 0 ? (size_t)n : 0;
    }
    return 0;
}

static int count_written(struct krc_outfile *out, size_t len, int failure, krc_error *error)
{
    errno = failure;
    if (failure != 0)
        return krc_fail_errno(error, "cannot write %s", out->path);
    out->length += (int64_t)len;
    if (out->length - out->sent >= WRITEBACK_BYTES)
        start_writeback(out);
    return KRC_OK;
}

static void run_write(struct krc_task *task, struct krc_codecs *codecs)
{
    struct krc_outfile_write *w = (struct krc_outfile_write *)task;
    (void)codecs;
    w->failure = write_bytes(w->fd, w->bytes.data, w->bytes.len);
}

static int end_write(struct krc_outfile *out, krc_error *error)
{
    size_t len = out->write.bytes.len;
    if (len == 0)
        return KRC_OK;
    krc_task_wait(&out->compressor.how.worker, &out->write.task);
    out->write.bytes.len = 0;
    return count_written(out, len, out->write.failure, error);
}

/* Empties `plain`, and lets a helper write it. */
static int begin_write(struct krc_outfile *out, krc_error *error)
{
    KRC_TRY(end_write(out, error));
    out->write.task.run = run_write;
    out->write.fd = out->fd;
    krc_buffer_swap(&out->write.bytes, &out->plain);
    krc_task_submit(&out->compressor.how.worker, &out->write.task);
    return KRC_OK;
}

static int write_all(struct krc_outfile *out, struct krc_bytes bytes, krc_error *error)
{
    KRC_TRY(end_write(out, error));
    return count_written(out, bytes.len, write_bytes(out->fd, bytes.data, bytes.len), error);
}

static int write_frames(struct krc_outfile *out, bool drain, krc_error *error)
{
    struct krc_bytes frame;
    int rc;
    while ((rc = krc_compressor_take(&out->compressor, drain, &frame, error)) == 1)
        KRC_TRY(write_all(out, frame, error));
    return rc;
}

/* Empties `plain`, into the file or into one frame. */
static int hand_on(struct krc_outfile *out, krc_error *error)
{
    if (is_compressed(out) && out->plain.len > 0)
        return krc_compressor_put(&out->compressor, &out->plain, error);
    KRC_TRY(write_all(out, (struct krc_bytes){out->plain.data, out->plain.len}, error));
    out->plain.len = 0;
    return KRC_OK;
}

int krc_outfile_spill(struct krc_outfile *out, krc_error *error)
{
    const struct krc_compression *how = &out->compressor.how;
    KRC_CHECK(krc_outfile_check(out));
    if (out->plain.len <
        (how->codec == KRC_ZSTD && how->level > 1 ? LONG_FRAME_BYTES : SPILL_BYTES))
        return KRC_OK;
    bool is_huge = out->plain.len > PLAIN_KEPT; /* such pieces must not pile up */
    bool has_helpers = how->worker.all != NULL && how->worker.all->helpers > 0;
    KRC_TRY(has_helpers && !is_compressed(out) ? begin_write(out, error) : hand_on(out, error));
    krc_buffer_trim(&out->plain, PLAIN_KEPT);
    return write_frames(out, is_huge, error);
}

int krc_outfile_rest(struct krc_outfile *out, krc_error *error)
{
    KRC_TRY(is_compressed(out) ? write_frames(out, true, error) : hand_on(out, error));
    krc_compressor_clear(&out->compressor);
    krc_buffer_free(&out->write.bytes);
    krc_buffer_shrink(&out->plain);
    return KRC_OK;
}

int krc_outfile_finish(struct krc_outfile *out, krc_error *error)
{
    KRC_TRY(hand_on(out, error));
    KRC_TRY(krc_outfile_rest(out, error));
    start_writeback(out);
    return KRC_OK;
}

int krc_outfile_flush(struct krc_outfile *out, krc_error *error)
{
    KRC_ASSERT(out->fd >= 0);
    KRC_CHECK(krc_outfile_check(out));
    KRC_TRY(hand_on(out, error));
    KRC_TRY(write_frames(out, true, error));
    if (krc_sync_file(out->fd) != 0)
        return krc_fail_errno(error, "cannot flush %s", out->path);
    out->sent = out->length;
    return KRC_OK;
}
