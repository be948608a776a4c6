/*
 * The queue of pieces that are being compressed.
 */
#include "batches/compress.h"

#include <stdlib.h>

enum { PIECES_PER_HELPER = 3, FASTEST_ZSTD_LEVEL = -(1 << 17) };

struct krc_piece {
    struct krc_task task;
    const struct krc_compression *how;
    int level;
    struct krc_buffer plain, frame;
    int rc;
    krc_error error;
    struct krc_piece *next;
};

static void compress_piece(struct krc_task *task, struct krc_codecs *codecs)
{
    struct krc_piece *p = (struct krc_piece *)task;
    struct krc_bytes in = {p->plain.data, p->plain.len};
    p->rc = krc_compress(codecs, p->how->codec, p->level, in, &p->frame, &p->error);
}

static void free_piece(struct krc_piece *p)
{
    if (p == NULL)
        return;
    krc_buffer_free(&p->plain);
    krc_buffer_free(&p->frame);
    free(p);
}

int krc_compressor_put(struct krc_compressor *c, struct krc_buffer *plain, krc_error *error)
{
    struct krc_piece *p = c->taken != NULL ? c->taken : calloc(1, sizeof *p);
    if (p == NULL)
        return krc_fail_nomem(error, sizeof *p);
    c->taken = NULL;
    p->task.run = compress_piece;
    p->how = &c->how;
    p->level = c->is_dense ? FASTEST_ZSTD_LEVEL : c->how.level;
    p->plain.len = 0;
    krc_buffer_swap(&p->plain, plain);
    if (c->count++ == 0)
        c->first = p;
    else
        c->last->next = p;
    c->last = p;
    krc_task_submit(&c->how.worker, &p->task);
    return KRC_OK;
}

static struct krc_piece *take_first(struct krc_compressor *c)
{
    free_piece(c->taken);
    c->taken = c->first;
    c->first = --c->count > 0 ? c->taken->next : NULL;
    return c->taken;
}

int krc_compressor_take(struct krc_compressor *c, bool drain, struct krc_bytes *frame,
                        krc_error *error)
{
    if (c->count == 0 || (!drain && c->count <= PIECES_PER_HELPER * c->how.worker.all->helpers))
        return 0;
    struct krc_piece *p = take_first(c);
    krc_task_wait(&c->how.worker, &p->task);
    *frame = (struct krc_bytes){p->frame.data, p->frame.len};
    return p->rc < 0 ? krc_fail(error, p->rc, "%s", p->error.message) : 1;
}

size_t krc_compressor_taken_size(const struct krc_compressor *c)
{
    return c->taken->plain.len;
}

void krc_compressor_clear(struct krc_compressor *c)
{
    while (c->count > 0)
        krc_task_cancel(&c->how.worker, &take_first(c)->task);
    free_piece(c->taken);
    c->taken = NULL;
}
