/*
 * Implements queues of bytes (spools) that overflow into a temporary file.
 *
 * Blocks have numbers: the low ones are in memory, the others in the file.  One table links the
 * blocks of each spool, and the free ones.  So a gigabyte in the file costs 256 KiB of memory.
 */
#include "archive/spool.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/vec.h"

#define NO_BLOCK UINT32_MAX

struct krc_scratch {
    const char *directory;
    uint32_t memory_blocks;
    pthread_mutex_t mutex; /* for what follows */
    int fd;                /* -1: not needed yet */
    uint32_t count, *next; /* all blocks */
    uint32_t free_in_memory, free_in_file;
    uint8_t *memory[]; /* each is allocated at its first use, by the block's owner */
};

const char *krc_scratch_directory(void)
{
    const char *directory = getenv("TMPDIR");
    return directory != NULL && *directory != '\0' ? directory : "/tmp";
}

struct krc_scratch *krc_scratch_new(const char *directory, int64_t memory_bytes)
{
    uint32_t blocks = (uint32_t)(memory_bytes / KRC_SPOOL_BLOCK);
    struct krc_scratch *s = calloc(1, sizeof *s + blocks * sizeof *s->memory);
    if (s == NULL)
        return NULL;
    s->directory = directory;
    s->memory_blocks = blocks;
    s->fd = -1;
    s->free_in_memory = s->free_in_file = NO_BLOCK;
    pthread_mutex_init(&s->mutex, NULL);
    return s;
}

void krc_scratch_free(struct krc_scratch *s)
{
    if (s == NULL)
        return;
    for (uint32_t i = 0; i < s->memory_blocks; i++)
        free(s->memory[i]);
    if (s->fd >= 0)
        close(s->fd);
    pthread_mutex_destroy(&s->mutex);
    free(s->next);
    free(s);
}

int krc_open_nameless(const char *directory)
{
    char path[4200];
    int fd;
#ifdef O_TMPFILE
    fd = open(directory, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (fd >= 0 || (errno != EOPNOTSUPP && errno != EISDIR))
        return fd;
#endif
    snprintf(path, sizeof path, "%s/.krc-scratch-XXXXXX", directory);
    if ((fd = mkostemp(path, O_CLOEXEC)) >= 0)
        unlink(path);
    return fd;
}

/* ---- Blocks ---------------------------------------------------------------------------------- */

static int allocate(struct krc_scratch *s, uint32_t *block, krc_error *error)
{
    uint32_t *list = s->free_in_memory != NO_BLOCK ? &s->free_in_memory : &s->free_in_file;
    if (*list != NO_BLOCK) {
        *block = *list;
        *list = s->next[*block];
        return KRC_OK;
    }
    if (s->count >= s->memory_blocks && s->fd < 0 && (s->fd = krc_open_nameless(s->directory)) < 0)
        return krc_fail_errno(error, "cannot create a scratch file in %s", s->directory);
    KRC_TRY(KRC_GROW(s->next, s->count, error));
    *block = s->count++;
    return KRC_OK;
}

static int add_block(struct krc_spool *spool, krc_error *error)
{
    struct krc_scratch *s = spool->scratch;
    uint32_t block = NO_BLOCK;
    pthread_mutex_lock(&s->mutex);
    int rc = allocate(s, &block, error);
    if (rc >= 0) {
        *(spool->blocks++ > 0 ? &s->next[spool->last] : &spool->first) = block;
        spool->last = block;
    }
    pthread_mutex_unlock(&s->mutex);
    return rc;
}

static void drop_block(struct krc_spool *spool)
{
    struct krc_scratch *s = spool->scratch;
    uint32_t block = spool->first;
    uint32_t *list = block < s->memory_blocks ? &s->free_in_memory : &s->free_in_file;
    pthread_mutex_lock(&s->mutex);
    spool->first = --spool->blocks > 0 ? s->next[block] : NO_BLOCK;
    s->next[block] = *list;
    *list = block;
    pthread_mutex_unlock(&s->mutex);
}

/* Bytes within one block. */
struct block_part {
    uint32_t block;
    size_t begin, len;
};

/* Writes `from` to a part of the file, or reads that into `to`. */
static int transfer(const struct krc_scratch *s, struct block_part part, const uint8_t *from,
                    uint8_t *to, krc_error *error)
{
    for (size_t done = 0; done < part.len;) {
        off_t at =
            (off_t)(part.block - s->memory_blocks) * KRC_SPOOL_BLOCK + (off_t)(part.begin + done);
        errno = EIO; /* if the file ends early */
        ssize_t n = from != NULL ? pwrite(s->fd, from + done, part.len - done, at)
                                 : pread(s->fd, to + done, part.len - done, at);
        if (n <= 0 && errno != EINTR)
            return krc_fail_errno(error, "cannot %s the scratch file in %s",
                                  from != NULL ? "write" : "read", s->directory);
        done += n > 0 ? (size_t)n : 0;
    }
    return KRC_OK;
}

static int load(const struct krc_scratch *s, struct block_part part, uint8_t *to, krc_error *error)
{
    if (part.block >= s->memory_blocks)
        return transfer(s, part, NULL, to, error);
    memcpy(to, s->memory[part.block] + part.begin, part.len);
    return KRC_OK;
}

static int store_tail(struct krc_spool *spool, krc_error *error)
{
    struct krc_scratch *s = spool->scratch;
    KRC_TRY(add_block(spool, error));
    const struct block_part part = {spool->last, .len = spool->tail.len};
    spool->tail.len = 0;
    if (spool->last >= s->memory_blocks)
        return transfer(s, part, spool->tail.data, NULL, error);
    uint8_t *unused = s->memory[spool->last];
    s->memory[spool->last] = spool->tail.data;
    spool->tail = (struct krc_buffer){unused, 0, unused != NULL ? KRC_SPOOL_BLOCK : 0};
    return KRC_OK;
}

/* ---- Spools ---------------------------------------------------------------------------------- */

int krc_spool_append(struct krc_spool *spool, const void *data, size_t len, krc_error *error)
{
    struct krc_buffer *tail = &spool->tail;
    for (size_t done = 0, n; done < len; done += n) {
        n = len - done < KRC_SPOOL_BLOCK - tail->len ? len - done : KRC_SPOOL_BLOCK - tail->len;
        if (tail->len + n > tail->capacity)
            KRC_TRY(krc_buffer_reserve_within(tail, tail->len + n, KRC_SPOOL_BLOCK, error));
        memcpy(tail->data + tail->len, (const uint8_t *)data + done, n);
        tail->len += n;
        if (tail->len == KRC_SPOOL_BLOCK)
            KRC_TRY(store_tail(spool, error));
    }
    return KRC_OK;
}

int krc_spool_seal(struct krc_spool *spool, krc_error *error)
{
    if (spool->tail.len > 0) {
        KRC_TRY(krc_buffer_reserve_within(&spool->tail, KRC_SPOOL_BLOCK, KRC_SPOOL_BLOCK, error));
        spool->unused = (uint32_t)(KRC_SPOOL_BLOCK - spool->tail.len);
        KRC_TRY(store_tail(spool, error));
    }
    krc_buffer_free(&spool->tail);
    return KRC_OK;
}

int krc_spool_take(struct krc_spool *spool, struct krc_buffer *to, krc_error *error)
{
    if (spool->blocks == 0) {
        bool has_tail = spool->tail.len > 0;
        KRC_TRY(krc_buffer_append(to, spool->tail.data, spool->tail.len, error));
        krc_buffer_free(&spool->tail);
        return has_tail;
    }
    KRC_TRY(krc_buffer_reserve(to, to->len + KRC_SPOOL_BLOCK, error));
    KRC_TRY(load(spool->scratch, (struct block_part){spool->first, .len = KRC_SPOOL_BLOCK},
                 to->data + to->len, error));
    to->len += KRC_SPOOL_BLOCK;
    drop_block(spool);
    return 1;
}

static void seek_block(const struct krc_spool *spool, struct krc_spool_cursor *c, uint32_t index)
{
    if (c->index == 0 || c->index > index)
        *c = (struct krc_spool_cursor){0, spool->first};
    pthread_mutex_lock(&spool->scratch->mutex);
    for (; c->index < index; c->index++)
        c->block = spool->scratch->next[c->block];
    pthread_mutex_unlock(&spool->scratch->mutex);
}

int krc_spool_read(const struct krc_spool *spool, struct krc_spool_cursor *cursor, int64_t at,
                   uint8_t *to, size_t len, krc_error *error)
{
    int64_t begin = at, end = krc_least(at + (int64_t)len, krc_spool_length(spool));
    for (int64_t n; at < end; at += n) {
        size_t skipped = (size_t)(at % KRC_SPOOL_BLOCK);
        n = krc_least(end - at, KRC_SPOOL_BLOCK - (int64_t)skipped);
        if (at / KRC_SPOOL_BLOCK == spool->blocks) {
            memcpy(to + (at - begin), spool->tail.data + skipped, (size_t)n);
            continue;
        }
        seek_block(spool, cursor, (uint32_t)(at / KRC_SPOOL_BLOCK));
        KRC_TRY(load(spool->scratch, (struct block_part){cursor->block, skipped, (size_t)n},
                     to + (at - begin), error));
    }
    return (int)(at - begin);
}

void krc_spool_clear(struct krc_spool *spool)
{
    while (spool->blocks > 0)
        drop_block(spool);
    krc_buffer_free(&spool->tail);
    spool->unused = 0;
}
