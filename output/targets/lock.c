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
    ssize_t len = snprintf(text, sizeof text, "%ld\n", (long)getpid()), n = ftruncate(lock->fd, 0);
    for (ssize_t done = 0; n >= 0 && done < len; done += n)
        n = pwrite(lock->fd, text + done, (size_t)(len - done), done);
    return n < 0 ? krc_fail_errno(error, "cannot write to %s", output) : KRC_OK;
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
