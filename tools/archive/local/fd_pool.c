/*
 * Lets many files share a limited number of descriptors.
 *
 * Closes the descriptors that were used last: a replay visits its partitions in turn, so it needs
 * those again last.
 */
#include "archive/local/fd_pool.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/list.h"
#include "base/system.h"

enum {
    FDS_RESERVED = 32, /* for the store, the event loop and the first connections */
    FLUSHED_TOGETHER = 64,
    WRITEBACK_BYTES = 512 << 10,
};

void krc_fd_pool_init(struct krc_fd_pool *pool)
{
    struct rlimit limit;
    *pool = (struct krc_fd_pool){.limit = 1};
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur > FDS_RESERVED + 2)
        pool->limit = (size_t)((limit.rlim_cur - FDS_RESERVED) / 2);
    pthread_mutex_init(&pool->mutex, NULL);
}

void krc_fd_pool_free(struct krc_fd_pool *pool)
{
    pthread_mutex_destroy(&pool->mutex);
}

void krc_fd_start_writeback(struct krc_pooled_fd *file)
{
#ifdef SYNC_FILE_RANGE_WRITE
    if (file->unsent > 0)
        (void)sync_file_range(file->fd, 0, 0, SYNC_FILE_RANGE_WRITE);
#endif
    file->unsent = 0;
}

void krc_fd_note_written(struct krc_pooled_fd *file, size_t bytes)
{
    file->content = KRC_FD_WRITTEN;
    file->unsent += bytes;
    if (file->unsent >= WRITEBACK_BYTES)
        krc_fd_start_writeback(file);
}

static void flush_once(struct krc_pooled_fd *file)
{
    if (file->content != KRC_FD_FLUSHED && file->flush_errno == 0 && krc_sync_file(file->fd) != 0)
        file->flush_errno = errno;
    file->content = KRC_FD_FLUSHED;
    file->unsent = 0;
}

int krc_fd_flush(struct krc_pooled_fd *file)
{
    flush_once(file);
    errno = file->flush_errno;
    return errno == 0 ? 0 : -1;
}

/* Several, so that the disk writes them at once. */
static void flush_some(struct krc_fd_pool *pool)
{
    struct krc_pooled_fd *file = pool->written;
    for (int i = 0; i < FLUSHED_TOGETHER && file != NULL; i++, file = file->next)
        krc_fd_start_writeback(file);
    for (int i = 0; i < FLUSHED_TOGETHER && (file = pool->written) != NULL; i++) {
        flush_once(file);
        KRC_LIST_REMOVE(file, next, back);
        KRC_LIST_INSERT(&pool->clean, file, next, back);
    }
}

static void make_room(struct krc_fd_pool *pool)
{
    if (pool->clean == NULL)
        flush_some(pool);
    struct krc_pooled_fd *file = pool->clean;
    if (file == NULL)
        return;
    KRC_LIST_REMOVE(file, next, back);
    pool->count--;
    close(file->fd);
    file->fd = -1;
}

void krc_fd_hold(struct krc_fd_pool *pool, struct krc_pooled_fd *file)
{
    pthread_mutex_lock(&pool->mutex);
    if (file->back != NULL) {
        KRC_LIST_REMOVE(file, next, back);
        pool->count--;
    }
    pthread_mutex_unlock(&pool->mutex);
}

void krc_fd_release(struct krc_fd_pool *pool, struct krc_pooled_fd *file)
{
    if (file->fd < 0)
        return;
    struct krc_pooled_fd **list = file->content == KRC_FD_WRITTEN ? &pool->written : &pool->clean;
    pthread_mutex_lock(&pool->mutex);
    if (pool->count == pool->limit)
        make_room(pool);
    KRC_LIST_INSERT(list, file, next, back);
    pool->count++;
    pthread_mutex_unlock(&pool->mutex);
}
