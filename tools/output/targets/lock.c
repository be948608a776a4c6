/*
 * The lock of a local output.
 */
#include "output/targets/lock.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/files.h"
#include "base/system.h"
#include "util/cleanup.h"

enum { LOCK_BYTES = 3 * 4096 };

bool krc_is_missing(const char *path)
{
    struct stat st;
    return lstat(path, &st) != 0 && errno == ENOENT;
}

/* Whether the open file still has that name: a process that failed may have removed it. */
static int is_still(int fd, const char *path, krc_error *error)
{
    struct stat open_file, now;
    if (fstat(fd, &open_file) != 0)
        return krc_fail_errno(error, "cannot access %s", path);
    int rc = krc_path_status(path, &now, error);
    return rc <= 0 ? rc : open_file.st_ino == now.st_ino && open_file.st_dev == now.st_dev;
}

/* The file is never empty in between, so a kill loses no lines. */
int krc_lock_write(const struct krc_lock *lock, const char *lines, bool flushes, krc_error *error)
{
    char text[LOCK_BYTES + 32];
    ssize_t len = snprintf(text, sizeof text, "%ld\n%.*s", (long)getpid(), LOCK_BYTES, lines),
            n = 0;
    for (ssize_t done = 0; n >= 0 && done < len; done += n)
        n = pwrite(lock->fd, text + done, (size_t)(len - done), done);
    return n < 0 || ftruncate(lock->fd, len) != 0 || (flushes && krc_sync_file(lock->fd) != 0)
               ? krc_fail_errno(error, "cannot write to %s", lock->path)
               : KRC_OK;
}

/* Keeps the lines after the former owner's. */
static int sign(const struct krc_lock *lock, krc_error *error)
{
    KRC_AUTO(krc_buffer_free) struct krc_buffer text = {0};
    if (krc_read_to_end(lock->fd, &text, LOCK_BYTES) != 0)
        return krc_fail_errno(error, "cannot read %s", lock->path);
    KRC_TRY(krc_buffer_append(&text, "", 1, error));
    const char *end = strchr((const char *)text.data, '\n');
    return krc_lock_write(lock, end != NULL ? end + 1 : "", false, error);
}

int krc_lock_take(struct krc_lock *lock, const char *path, const char *where, const char *output,
                  krc_error *error)
{
    char text[32] = "";
    snprintf(lock->path, sizeof lock->path, "%s", path);
    lock->is_new = krc_is_missing(path);
    lock->fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0644);
    if (lock->fd < 0)
        return krc_fail_errno(error, "cannot make a file %s %s, which locks it", where, output);
    if (flock(lock->fd, LOCK_EX | LOCK_NB) != 0) {
        if (errno != EWOULDBLOCK)
            return krc_fail_errno(error, "cannot lock %s", output);
        ssize_t n = pread(lock->fd, text, sizeof text - 1, 0);
        text[n > 0 ? strcspn(text, "\n") : 0] = '\0';
        return krc_fail(error, KRC_E_BUSY,
                        "process %s is writing to %s: wait for its end, or use another target",
                        text[0] ? text : "unknown", output);
    }
    int rc = is_still(lock->fd, path, error);
    KRC_TRY(rc);
    if (rc == 0)
        return krc_fail(error, KRC_E_BUSY, "another process was just writing to %s: try again",
                        output);
    lock->is_held = true;
    return sign(lock, error);
}

void krc_lock_release(struct krc_lock *lock, bool leaves_no_trace)
{
    if (leaves_no_trace && lock->is_held && lock->is_new)
        unlink(lock->path);
    if (lock->fd >= 0)
        close(lock->fd);
    if (leaves_no_trace && lock->new_directory != NULL)
        (void)rmdir(lock->new_directory); /* if it is empty */
}
