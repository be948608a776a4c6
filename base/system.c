/*
 * Hides the differences between operating systems, by using the best call that each has.
 */
#include "base/system.h"

#include <errno.h>
#include <fcntl.h>
#include <search.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

_Static_assert(sizeof(off_t) == 8, "files exceed 2 GiB: compile with -D_FILE_OFFSET_BITS=64");

#ifdef __APPLE__

/* On macOS, fsync leaves the data in the drive's cache, so it is only the fallback for file systems
 * that do not support F_FULLFSYNC. */
int krc_sync_file(int fd)
{
    if (fcntl(fd, F_FULLFSYNC) != -1)
        return 0;
    return errno == ENOTSUP || errno == EINVAL || errno == ENOTTY ? fsync(fd) : -1;
}

int krc_sync_folder(int fd)
{
    return krc_sync_file(fd);
}

void krc_advise_sequential(int fd)
{
    fcntl(fd, F_RDAHEAD, 1);
}

int krc_pipe(int ends[2])
{
    if (pipe(ends) != 0)
        return -1;
    fcntl(ends[0], F_SETFD, FD_CLOEXEC);
    fcntl(ends[1], F_SETFD, FD_CLOEXEC);
    return 0;
}

void krc_wipe(void *secret, size_t len)
{
    memset(secret, 0, len);
    __asm__ volatile("" : : "r"(secret) : "memory");
}

#else

int krc_sync_file(int fd)
{
    return fdatasync(fd);
}

int krc_sync_folder(int fd)
{
    return fsync(fd);
}

void krc_advise_sequential(int fd)
{
    posix_fadvise(fd, 0, 0, POSIX_FADV_SEQUENTIAL);
}

int krc_pipe(int ends[2])
{
    return pipe2(ends, O_CLOEXEC);
}

void krc_wipe(void *secret, size_t len)
{
    explicit_bzero(secret, len);
}

#endif

/* The range includes the block's first page, because realloc cannot move a mapping that was split. */
void krc_advise_huge_pages(void *block, size_t len)
{
#ifdef MADV_HUGEPAGE
    size_t before = (uintptr_t)block % (size_t)sysconf(_SC_PAGESIZE);
    (void)madvise((char *)block - before, before + len, MADV_HUGEPAGE);
#endif
    (void)block, (void)len;
}

static int match_root(const void *key, const void *root)
{
    (void)key, (void)root;
    return 0;
}

/* POSIX has no tdestroy. */
void krc_tree_free(void **tree, void (*free_key)(void *key))
{
    while (*tree != NULL) {
        void *key = *(void **)*tree;
        tdelete(key, tree, match_root);
        if (free_key != NULL)
            free_key(key);
    }
}
