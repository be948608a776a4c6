/*
 * Keeps a ring of the batches that other threads decompress and validate in advance.  All are in
 * one chunk of memory, in the order of their addresses.
 */
#include "batches/unpacker.h"

#include <stdlib.h>

enum {
    SLOTS = 64,
    SMALLEST_BATCH = 512, /* opening a smaller batch is faster than handing it to a thread */
    /* How much each helper thread decompresses in advance.  More would not fit into the CPU
     * caches. */
    BYTES_PER_HELPER = 1 << 20,
};

struct slot {
    struct krc_task task;
    const uint8_t *bytes;
    struct krc_batch_header header;
    size_t limit;
    struct krc_buffer scratch;
    struct krc_records records;
    int rc;
};

struct krc_unpacker {
    struct krc_worker self;
    size_t limit;
    size_t last_size;        /* the decompressed size of the last batch */
    struct krc_chunk *chunk; /* the batches' memory; each slot in use has a reference */
    struct slot slots[SLOTS];
    size_t first, count;
    /* The entries from index `count` on are free buffers.  They form a stack, so that the same few
     * buffers are reused. */
    struct krc_buffer spare[SLOTS];
};

struct krc_unpacker *krc_unpacker_new(const struct krc_worker *self, size_t limit)
{
    struct krc_unpacker *u = calloc(1, sizeof *u);
    if (u == NULL)
        return NULL;
    u->self = *self;
    u->limit = limit;
    return u;
}

static struct slot *slot_at(struct krc_unpacker *u, size_t i)
{
    return &u->slots[(u->first + i) % SLOTS];
}

static void drop_first(struct krc_unpacker *u)
{
    struct slot *slot = slot_at(u, 0);
    krc_task_cancel(&u->self, &slot->task);
    krc_buffer_trim(&slot->scratch, 2 * slot->limit); /* the buffer may have been the caller's */
    u->spare[--u->count] = slot->scratch;
    u->first++;
    krc_chunk_drop(u->chunk);
}

void krc_unpacker_clear(struct krc_unpacker *u)
{
    while (u->count > 0)
        drop_first(u);
}

void krc_unpacker_free(struct krc_unpacker *u)
{
    if (u == NULL)
        return;
    krc_unpacker_clear(u);
    for (size_t i = 0; i < SLOTS; i++)
        krc_buffer_free(&u->spare[i]);
    free(u);
}

static void open_slot(struct krc_task *task, struct krc_codecs *codecs)
{
    struct slot *slot = (struct slot *)task;
    krc_error ignored;
    slot->rc = krc_records_open(&slot->records, slot->bytes, &slot->header, codecs, slot->limit,
                                &slot->scratch, &ignored);
}

static void submit(struct krc_unpacker *u, const uint8_t *bytes,
                   const struct krc_batch_header *header)
{
    struct slot *slot = slot_at(u, u->count);
    /* A generous estimate of the batch's decompressed size. */
    size_t expected = BYTES_PER_HELPER / 4 + 4 * u->last_size;
    *slot = (struct slot){.task.run = open_slot,
                          .bytes = bytes,
                          .header = *header,
                          .limit = expected < u->limit / SLOTS ? expected : u->limit / SLOTS,
                          .scratch = u->spare[u->count++]};
    krc_chunk_hold(u->chunk);
    krc_task_submit(&u->self, &slot->task);
}

static bool is_worth_a_task(const struct krc_batch_header *header)
{
    return header->codec != KRC_NONE && header->magic != KRC_MAGIC_07 &&
           header->size >= SMALLEST_BATCH;
}

/* Returns how many slots to use, if the next batches are like the last one. */
static size_t slots_wanted(const struct krc_unpacker *u)
{
    if (u->last_size == 0 || u->last_size > u->limit / SLOTS)
        return 0;
    size_t wanted = u->self.all->helpers * (BYTES_PER_HELPER / u->last_size + 4);
    return wanted < SLOTS ? wanted : SLOTS;
}

/* Submits many batches at a time, so that helpers are seldom woken. */
static void submit_following(struct krc_unpacker *u, const struct krc_batch_view *batch)
{
    size_t wanted = slots_wanted(u);
    const uint8_t *p = batch->bytes + batch->header.size;
    struct krc_batch_header header;
    if (u->count > wanted / 2)
        return;
    if (u->count > 0)
        p = slot_at(u, u->count - 1)->bytes + slot_at(u, u->count - 1)->header.size;
    for (size_t i = u->count; i < wanted && p < batch->end; i++, p += header.size) {
        if (krc_batch_parse(p, (size_t)(batch->end - p), &header, NULL) != 1 ||
            header.size > batch->end - p)
            return;
        if (is_worth_a_task(&header))
            submit(u, p, &header);
    }
}

/* Drops the slots that the reader has passed or that belong to another log.  Returns true if the
 * first slot holds `batch`. */
static bool advance_to(struct krc_unpacker *u, const struct krc_batch_view *batch)
{
    if (u->count > 0 && (u->chunk != batch->chunk || slot_at(u, 0)->bytes >= batch->end))
        krc_unpacker_clear(u);
    u->chunk = batch->chunk;
    while (u->count > 0 && slot_at(u, 0)->bytes < batch->bytes)
        drop_first(u);
    return u->count > 0 && slot_at(u, 0)->bytes == batch->bytes;
}

static bool take_first(struct krc_unpacker *u, struct krc_records *records,
                       struct krc_buffer *scratch)
{
    struct slot *slot = slot_at(u, 0);
    krc_task_wait(&u->self, &slot->task);
    bool opened = slot->rc >= 0;
    if (opened) {
        *records = slot->records;
        krc_buffer_swap(scratch, &slot->scratch);
    }
    drop_first(u);
    return opened;
}

int krc_unpacker_open(struct krc_unpacker *u, struct krc_records *records,
                      const struct krc_batch_view *batch, struct krc_buffer *scratch,
                      krc_error *error)
{
    bool opened = false;
    if (is_worth_a_task(&batch->header)) {
        bool is_submitted = advance_to(u, batch);
        submit_following(u, batch);
        opened = is_submitted && take_first(u, records, scratch);
    }
    if (!opened)
        KRC_TRY(krc_records_open(records, batch->bytes, &batch->header, u->self.codecs, u->limit,
                                 scratch, error));
    u->last_size = scratch->len;
    return KRC_OK;
}
