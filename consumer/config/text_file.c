/*
 * Reads a small text file, which may have secrets.
 */
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/files.h"
#include "base/text.h"
#include "consumer/config/config.h"

enum { MAX_FILE_BYTES = 1 << 20, READ_BYTES = 4096 };

bool krc_others_read(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 && (st.st_mode & (S_IRGRP | S_IROTH)) != 0;
}

static int read_all(int fd, const char *path, struct krc_buffer *text, krc_error *error)
{
    if (krc_read_to_end(fd, text, MAX_FILE_BYTES) != 0)
        return krc_fail_errno(error, "cannot read %s", path);
    if (text->len > MAX_FILE_BYTES)
        return krc_fail(error, KRC_E_TOO_LARGE, "%s is larger than %d bytes", path, MAX_FILE_BYTES);
    krc_error why;
    int rc = krc_text_to_utf8(text, &why);
    if (rc >= 0)
        rc = krc_text_refuse_nul(text, &why);
    if (rc < 0)
        return krc_fail(error, rc, "%s: %s", path, why.message);
    return krc_buffer_append(text, "", 1, error);
}

/* Allocates enough for the whole file at once: a growing buffer would leave copies of secrets in
 * memory. */
int krc_read_text(const char *path, struct krc_buffer *text, krc_error *error)
{
    struct stat st;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return krc_fail_errno(error, "cannot open %s", path);
    int rc = KRC_OK;
    if (fstat(fd, &st) == 0 && st.st_size <= MAX_FILE_BYTES)
        rc = krc_buffer_reserve(text, (size_t)st.st_size + 2 * READ_BYTES, error);
    if (rc >= 0)
        rc = read_all(fd, path, text, error);
    close(fd);
    return rc;
}
