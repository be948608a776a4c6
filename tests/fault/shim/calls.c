/*
 * Calls that change nothing on disk, and streams.
 */
#include <dirent.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "shim.h"

enum kind shim_kind_of(int fd, enum kind of_file, enum kind of_socket)
{
    struct stat status;
    bool matters = shim_watches(of_file, of_file) || shim_watches(of_socket, of_socket);
    if (!matters || REAL(fstat)(fd, &status) != 0)
        return OTHER;
    return S_ISSOCK(status.st_mode) ? of_socket : S_ISREG(status.st_mode) ? of_file : OTHER;
}

#define CALL(kind, type, failure, name, parameters, ...)                    \
    type name parameters                                                    \
    {                                                                       \
        return shim_allows(kind, NULL) ? REAL(name)(__VA_ARGS__) : failure; \
    }
CALL(STAT, int, -1, stat, (const char *path, struct stat *out), path, out)
CALL(STAT, int, -1, stat64, (const char *path, struct stat64 *out), path, out)
CALL(STAT, int, -1, lstat, (const char *path, struct stat *out), path, out)
CALL(STAT, int, -1, lstat64, (const char *path, struct stat64 *out), path, out)
CALL(STAT, int, -1, fstat, (int fd, struct stat *out), fd, out)
CALL(STAT, int, -1, fstat64, (int fd, struct stat64 *out), fd, out)
CALL(STAT, int, -1, fstatat, (int fd, const char *path, struct stat *out, int flags), fd, path, out,
     flags)
CALL(STAT, int, -1, statfs, (const char *path, struct statfs *out), path, out)
CALL(STAT, int, -1, access, (const char *path, int mode), path, mode)
CALL(STAT, int, -1, faccessat, (int fd, const char *path, int mode, int flags), fd, path, mode,
     flags)
CALL(FCNTL, int, -1, flock, (int fd, int operation), fd, operation)
CALL(OPEN, DIR *, NULL, opendir, (const char *path), path)
CALL(OPEN, DIR *, NULL, fdopendir, (int fd), fd)
CALL(LIST, struct dirent *, NULL, readdir, (DIR * folder), folder)
CALL(MAP, void *, MAP_FAILED, mmap64,
     (void *to, size_t len, int mode, int flags, int fd, off64_t at), to, len, mode, flags, fd, at)
CALL(CONNECT, int, -1, socket, (int domain, int type, int protocol), domain, type, protocol)
CALL(CONNECT, int, -1, connect, (int fd, __CONST_SOCKADDR_ARG to, socklen_t len), fd, to, len)
CALL(SEND, ssize_t, -1, writev, (int fd, const struct iovec *parts, int count), fd, parts, count)

#define TRANSFER(kind, name, parameters, ...)                          \
    ssize_t name parameters                                            \
    {                                                                  \
        return shim_allows(kind, &len) ? REAL(name)(__VA_ARGS__) : -1; \
    }
TRANSFER(shim_kind_of(fd, READ, RECEIVE), read, (int fd, void *to, size_t len), fd, to, len)
TRANSFER(READ, pread, (int fd, void *to, size_t len, off_t at), fd, to, len, at)
TRANSFER(READ, pread64, (int fd, void *to, size_t len, off64_t at), fd, to, len, at)
TRANSFER(SEND, send, (int fd, const void *data, size_t len, int flags), fd, data, len, flags)

#define CONTROL(name)                                                             \
    int name(int fd, int command, ...)                                            \
    {                                                                             \
        va_list args;                                                             \
        va_start(args, command);                                                  \
        void *argument = va_arg(args, void *);                                    \
        va_end(args);                                                             \
        return shim_allows(FCNTL, NULL) ? REAL(name)(fd, command, argument) : -1; \
    }
CONTROL(fcntl)
CONTROL(fcntl64)

/* ---- Streams: those of the C library would bypass the shim ---------------------------------- */

static ssize_t stream_read(void *fd, char *to, size_t len)
{
    return read((int)(intptr_t)fd, to, len);
}

/* Like the C library, it continues after a short write, and not after an error. */
static ssize_t stream_write(void *fd, const char *data, size_t len)
{
    size_t done = 0;
    for (ssize_t n; done < len && (n = write((int)(intptr_t)fd, data + done, len - done)) > 0;)
        done += (size_t)n;
    return (ssize_t)done;
}

static int stream_seek(void *fd, off64_t *at, int whence)
{
    *at = lseek64((int)(intptr_t)fd, *at, whence);
    return *at < 0 ? -1 : 0;
}

static int stream_close(void *fd)
{
    return close((int)(intptr_t)fd);
}

static FILE *stream_of(int fd, const char *mode)
{
    cookie_io_functions_t functions = {stream_read, stream_write, stream_seek, stream_close};
    FILE *stream = fopencookie((void *)(intptr_t)fd, mode, functions);
    if (stream == NULL)
        close(fd);
    else
        stream->_fileno = fd;
    return stream;
}

FILE *fopen(const char *path, const char *mode)
{
    int flags = strchr(mode, '+') != NULL ? O_RDWR : mode[0] == 'r' ? O_RDONLY : O_WRONLY;
    if (mode[0] != 'r')
        flags |= O_CREAT | (mode[0] == 'a' ? O_APPEND : O_TRUNC);
    int fd = open(path, flags | O_CLOEXEC, 0666);
    return fd < 0 ? NULL : stream_of(fd, mode);
}

__attribute__((constructor(101))) static void replace_stdout(void)
{
    stdout = stream_of(STDOUT_FILENO, "w");
}
