/*
 * For LD_PRELOAD: flushing a Parquet file takes SLOW_SECONDS.
 */
#include <stdio.h>
#include <string.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

int fdatasync(int fd)
{
    char link[40], path[4096] = "";
    const char *seconds = getenv("SLOW_SECONDS");
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    if (seconds != NULL && readlink(link, path, sizeof path - 1) > 0 &&
        strstr(path, ".parquet") != NULL) {
        fputs("a slow flush\n", stderr);
        sleep((unsigned)strtoul(seconds, NULL, 10));
    }
    return (int)syscall(SYS_fdatasync, fd);
}
