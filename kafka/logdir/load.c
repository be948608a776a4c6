/*
 * Opens and reads files, and parses the names of segments.
 */
#include "kafka/logdir/load.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* MOST is enough for a checkpoint file of a million partitions with the longest names. */
enum { MOST = 256 << 20, PIECE = 16 << 10 };

int krc_open_file(const char *path, int64_t *size, krc_error *error)
{
    struct stat st;
    int rc, fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* do not wait for a FIFO's
                                                                   writer */
    if (fd < 0)
        return krc_fail_errno(error, "cannot open %s", path);
    if (fstat(fd, &st) < 0) {
        rc = krc_fail_errno(error, "cannot access %s", path);
    } else if (!S_ISREG(st.st_mode)) {
        rc = krc_fail(error, KRC_E_CORRUPT, "not a regular file: %s", path);
    } else {
        *size = st.st_size;
        return fd;
    }
    close(fd);
    return rc;
}

/* Reads the whole file, which may have grown since it had `size` bytes. */
static int read_all(int fd, int64_t size, struct krc_buffer *out, krc_error *error)
{
    out->len = 0;
    while (size <= MOST && out->len <= MOST) {
        KRC_TRY(krc_buffer_reserve_within(out, out->len + PIECE, MOST + PIECE, error));
        ssize_t n = read(fd, out->data + out->len, out->capacity - out->len);
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return krc_fail_errno(error, "cannot read");
        if (n == 0)
            return KRC_OK;
        out->len += (size_t)n;
    }
    return krc_fail(error, KRC_E_TOO_LARGE, "the file has more than %d bytes", MOST);
}

int krc_load_file(const char *folder, const char *name, struct krc_buffer *out, krc_error *error)
{
    char path[PATH_MAX];
    int64_t size;
    snprintf(path, sizeof path, "%s/%s", folder, name);
    int fd = krc_open_file(path, &size, error);
    if (fd < 0)
        return fd == KRC_E_NOT_FOUND ? 0 : fd;
    int rc = read_all(fd, size, out, error);
    close(fd);
    return rc < 0 ? krc_fail_in_file(error, rc, folder, name) : 1;
}

int64_t krc_segment_name(const char *name, const char *suffix)
{
    int64_t offset = 0;
    for (int i = 0; i < 20; i++) {
        if (name[i] < '0' || name[i] > '9' || offset > (INT64_MAX - (name[i] - '0')) / 10)
            return -1;
        offset = offset * 10 + (name[i] - '0');
    }
    return strcmp(name + 20, suffix) == 0 ? offset : -1;
}

int krc_fail_in_file(krc_error *error, int code, const char *folder, const char *name)
{
    if (error == NULL)
        return code;
    char what[512];
    snprintf(what, sizeof what, "%.511s", error->message);
    return krc_fail(error, code, "%s: %s/%s", what, folder, name);
}
