/*
 * Calls that change something below the folder KRC_FAULT_BELOW, and their trace.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "shim.h"

static struct {
    char below[PATH_MAX];
    size_t below_len;
    int trace;
} shim = {.trace = -1};

/* Locked for each call and its line in the trace, so that both have the same order. */
static pthread_mutex_t mutex = PTHREAD_RECURSIVE_MUTEX_INITIALIZER_NP;

int shim_raise(int number)
{
    pthread_mutex_lock(&mutex);
    int rc = raise(number);
    pthread_mutex_unlock(&mutex);
    return rc;
}

__attribute__((constructor(101))) static void begin(void)
{
    const char *below = getenv("KRC_FAULT_BELOW");
    if (below == NULL || realpath(below, shim.below) == NULL)
        return;
    shim.below_len = strlen(shim.below);
    shim.trace = shim_open_log("KRC_FAULT_TRACE");
}

/* ---- Where a call goes -------------------------------------------------------------------- */

/* The path of an open file below the folder; NULL: outside, removed, or of no interest. */
static const char *path_of(int fd, char path[PATH_MAX])
{
    char link[64];
    struct stat status;
    if (shim.trace < 0 && !shim_watches(CREATE, PRINT))
        return NULL;
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t n = shim.below_len == 0 ? -1 : readlink(link, path, PATH_MAX - 1);
    if (n < 0 || (size_t)n < shim.below_len)
        return NULL;
    path[n] = '\0';
    if (memcmp(path, shim.below, shim.below_len) != 0 || REAL(fstat)(fd, &status) != 0 ||
        status.st_nlink == 0)
        return NULL;
    const char *rest = path + shim.below_len;
    return *rest == '\0' ? "." : *rest == '/' ? rest + 1 : NULL;
}

/* The same for a name that may not exist; its folder must. */
static const char *path_at(int folder, const char *name, char path[PATH_MAX])
{
    char parent[PATH_MAX], opened[PATH_MAX];
    const char *slash = strrchr(name, '/');
    const char *last = slash == NULL ? name : slash + 1;
    snprintf(parent, sizeof parent, "%.*s", slash == NULL ? 1 : (int)(last - name),
             slash == NULL ? "." : name);
    int saved = errno;
    int fd = (int)syscall(SYS_openat, folder, parent, O_PATH | O_DIRECTORY | O_CLOEXEC);
    const char *at = fd < 0 ? NULL : path_of(fd, opened);
    if (fd >= 0)
        close(fd);
    errno = saved;
    if (at == NULL)
        return NULL;
    int n = strcmp(at, ".") == 0 ? snprintf(path, PATH_MAX, "%s", last)
                                 : snprintf(path, PATH_MAX, "%s/%s", at, last);
    return n < PATH_MAX ? path : NULL;
}

/* ---- Faults ------------------------------------------------------------------------------- */

/*
 * To be called before and after a call; false: it fails.  In between, the mutex is locked for calls
 * below the folder.  `path` NULL: outside of it.
 */
static bool enter(const char *path, enum kind kind, size_t *bytes)
{
    if (path == NULL)
        return true;
    pthread_mutex_lock(&mutex);
    if (shim_allows(kind, bytes))
        return true;
    pthread_mutex_unlock(&mutex);
    return false;
}

__attribute__((format(printf, 4, 5))) static long leave(const char *path, long result,
                                                        const void *data, const char *format, ...)
{
    char line[2 * PATH_MAX + 64];
    int saved = errno;
    if (path == NULL)
        return result;
    if (result >= 0 && shim.trace >= 0) {
        va_list args;
        va_start(args, format);
        int n = vsnprintf(line, sizeof line, format, args);
        va_end(args);
        struct iovec parts[] = {{line, (size_t)n},
                                {(void *)(uintptr_t)data, data == NULL ? 0 : (size_t)result},
                                {(char[]){'\n'}, data == NULL ? 0 : 1}};
        syscall(SYS_writev, shim.trace, parts, 3);
    }
    shim_changed();
    pthread_mutex_unlock(&mutex);
    errno = saved;
    return result;
}

/* ---- Names -------------------------------------------------------------------------------- */

static int open_file(int folder, const char *name, int flags, mode_t mode)
{
    char buffer[PATH_MAX];
    bool there = REAL(faccessat)(folder, name, F_OK, 0) == 0;
    bool changes = (flags & (there ? O_TRUNC : O_CREAT)) != 0;
    const char *path = changes ? path_at(folder, name, buffer) : NULL;
    if (path == NULL ? !shim_allows(OPEN, NULL) : !enter(path, there ? TRUNCATE : CREATE, NULL))
        return -1;
    there = REAL(faccessat)(folder, name, F_OK, 0) == 0; /* a rival may have come during a stop */
    long fd = syscall(SYS_openat, folder, name, flags, mode);
    if (there && !(flags & O_TRUNC))
        return (int)leave(path, fd, NULL, "%s", "");
    return (int)leave(path, fd, NULL, there ? "cut 0 %s\n" : "make %s\n", path);
}

#define MODE(last)                   \
    mode_t mode = 0;                 \
    va_list args;                    \
    va_start(args, last);            \
    if (flags & O_CREAT)             \
        mode = va_arg(args, mode_t); \
    va_end(args)

#define OPEN_PATH(name)                                \
    int name(const char *path, int flags, ...)         \
    {                                                  \
        MODE(flags);                                   \
        return open_file(AT_FDCWD, path, flags, mode); \
    }
OPEN_PATH(open)
OPEN_PATH(open64)

#define OPENAT(name)                                       \
    int name(int folder, const char *path, int flags, ...) \
    {                                                      \
        MODE(flags);                                       \
        return open_file(folder, path, flags, mode);       \
    }
OPENAT(openat)
OPENAT(openat64)

int mkdirat(int folder, const char *name, mode_t mode)
{
    char buffer[PATH_MAX];
    const char *path = path_at(folder, name, buffer);
    if (!enter(path, CREATE, NULL))
        return -1;
    return (int)leave(path, syscall(SYS_mkdirat, folder, name, mode), NULL, "folder %s\n", path);
}

int mkdir(const char *name, mode_t mode)
{
    return mkdirat(AT_FDCWD, name, mode);
}

int unlinkat(int folder, const char *name, int flags)
{
    char buffer[PATH_MAX];
    const char *path = path_at(folder, name, buffer);
    if (!enter(path, REMOVE, NULL))
        return -1;
    return (int)leave(path, syscall(SYS_unlinkat, folder, name, flags), NULL, "remove %s\n", path);
}

int unlink(const char *name)
{
    return unlinkat(AT_FDCWD, name, 0);
}

int rmdir(const char *name)
{
    return unlinkat(AT_FDCWD, name, AT_REMOVEDIR);
}

int renameat(int from_folder, const char *from, int to_folder, const char *to)
{
    char from_buffer[PATH_MAX], to_buffer[PATH_MAX];
    const char *old = path_at(from_folder, from, from_buffer);
    const char *new = path_at(to_folder, to, to_buffer);
    if (!enter(new, RENAME, NULL))
        return -1;
    long rc = syscall(SYS_renameat, from_folder, from, to_folder, to);
    return (int)leave(new, rc, NULL, "rename %s %s\n", old, new);
}

int rename(const char *from, const char *to)
{
    return renameat(AT_FDCWD, from, AT_FDCWD, to);
}

/* ---- Bytes -------------------------------------------------------------------------------- */

ssize_t write(int fd, const void *data, size_t len)
{
    char buffer[PATH_MAX];
    const char *path = path_of(fd, buffer);
    if (path == NULL) {
        enum kind kind = fd == STDOUT_FILENO ? PRINT : shim_kind_of(fd, OTHER, SEND);
        return shim_allows(kind, &len) ? syscall(SYS_write, fd, data, len) : -1;
    }
    if (!enter(path, WRITE, &len))
        return -1;
    long n = syscall(SYS_write, fd, data, len);
    long long at = lseek(fd, 0, SEEK_CUR) - n; /* O_APPEND moves it first */
    return leave(path, n, data, "write %lld %ld %s\n", at, n, path);
}

#define PWRITE(name)                                                                \
    ssize_t name(int fd, const void *data, size_t len, off_t at)                    \
    {                                                                               \
        char buffer[PATH_MAX];                                                      \
        const char *path = path_of(fd, buffer);                                     \
        if (!enter(path, WRITE, &len))                                              \
            return -1;                                                              \
        long n = syscall(SYS_pwrite64, fd, data, len, at);                          \
        return leave(path, n, data, "write %lld %ld %s\n", (long long)at, n, path); \
    }
PWRITE(pwrite)
PWRITE(pwrite64)

#define FTRUNCATE(name)                                                              \
    int name(int fd, off_t length)                                                   \
    {                                                                                \
        char buffer[PATH_MAX];                                                       \
        const char *path = path_of(fd, buffer);                                      \
        if (!enter(path, TRUNCATE, NULL))                                            \
            return -1;                                                               \
        long rc = syscall(SYS_ftruncate, fd, length);                                \
        return (int)leave(path, rc, NULL, "cut %lld %s\n", (long long)length, path); \
    }
FTRUNCATE(ftruncate)
FTRUNCATE(ftruncate64)

#define FSYNC(name)                                            \
    int name(int fd)                                           \
    {                                                          \
        char buffer[PATH_MAX];                                 \
        const char *path = path_of(fd, buffer);                \
        if (!enter(path, FLUSH, NULL))                         \
            return -1;                                         \
        long rc = syscall(SYS_##name, fd);                     \
        return (int)leave(path, rc, NULL, "flush %s\n", path); \
    }
FSYNC(fsync)
FSYNC(fdatasync)
