/*
 * The file has no name, so it disappears with the process.  Only the positions of batches stay in memory.
 */
#include "admin/restore/spool.h"

#include <errno.h>
#include <unistd.h>

#include "base/vec.h"
#include "kafka/records/builder.h"
#include "archive/spool.h"

enum { BATCH_BYTES = 256 << 10, BUFFERED_MAX = 8 << 20 };

struct spool {
    int fd;
    int64_t size;
    size_t buffered; /* by all builders */
    struct krc_buffer scratch;
};

struct spooled {
    enum { BEFORE_RANGE, IN_RANGE, AFTER_RANGE } phase;
    int64_t last_offset; /* in the input; -1: none */
    int64_t records;
    struct krc_builder builder;
    struct spooled_batch {
        int64_t base_offset, position;
        size_t size;
    } *batches;
    size_t count;
};

static int fail_file(const char *verb, krc_error *error)
{
    return krc_fail_errno(error, "cannot %s a temporary file in %s (TMPDIR)", verb,
                          krc_scratch_directory());
}

int krc_spool_open(struct krc_backup *b, krc_error *error)
{
    struct spool *s = b->state = calloc(1, sizeof *s);
    if (s == NULL)
        return krc_fail_nomem(error, sizeof *s);
    s->fd = krc_open_nameless(krc_scratch_directory());
    return s->fd < 0 ? fail_file("create", error) : KRC_OK;
}

void krc_spool_close(struct krc_backup *b)
{
    struct spool *s = b->state;
    for (size_t i = 0; i < b->count; i++) {
        struct spooled *p = b->parts[i].state;
        if (p == NULL)
            continue;
        krc_buffer_free(&p->builder.plain);
        free(p->batches);
    }
    if (s->fd >= 0)
        close(s->fd);
    krc_buffer_free(&s->scratch);
    free(s);
}

/* ---- Writing --------------------------------------------------------------------------------- */

static int write_batch(struct krc_backup *b, struct spooled *p, krc_error *error)
{
    struct spool *s = b->state;
    struct krc_bytes batch;
    KRC_TRY(KRC_GROW(p->batches, p->count, error));
    KRC_TRY(krc_builder_finish(&p->builder, b->codecs, KRC_ZSTD, &s->scratch, &batch, error));
    for (size_t done = 0; done < batch.len;) {
        ssize_t n = write(s->fd, batch.data + done, batch.len - done);
        if (n < 0 && errno != EINTR)
            return fail_file("write", error);
        done += n < 0 ? 0 : (size_t)n;
    }
    p->batches[p->count++] = (struct spooled_batch){p->builder.base_offset, s->size, batch.len};
    s->size += (int64_t)batch.len;
    return KRC_OK;
}

int krc_spool_flush(struct krc_backup *b, krc_error *error)
{
    for (size_t i = 0; i < b->count; i++) {
        struct spooled *p = b->parts[i].state;
        if (p == NULL || p->builder.count == 0)
            continue;
        KRC_TRY(write_batch(b, p, error));
        krc_buffer_free(&p->builder.plain);
    }
    ((struct spool *)b->state)->buffered = 0;
    return KRC_OK;
}

/* As in a log, a time stands for the first record that has reached it.  In Kafka 0.7, which has no
 * timestamps, the records of a compressed set share an offset. */
static int follow_range(const struct krc_backup_range *range, struct spooled *p,
                        const struct krc_record *r, krc_error *error)
{
    if (r->offset < 0 && (range->from >= 0 || range->until >= 0))
        return krc_fail(error, KRC_E_CORRUPT, "the record has no \"offset\" to select it by");
    if (r->offset >= 0 &&
        (r->offset < p->last_offset || (r->offset == p->last_offset && r->timestamp_ms != -1)))
        return krc_fail(
            error, KRC_E_CORRUPT,
            "offset %lld follows offset %lld of the same partition; sort the lines and remove "
            "repeated ones, or delete their \"offset\"",
            (long long)r->offset, (long long)p->last_offset);
    p->last_offset = r->offset;
    if ((range->until >= 0 && r->offset >= range->until) ||
        (range->until_ms >= 0 && r->timestamp_ms >= range->until_ms))
        p->phase = AFTER_RANGE;
    else if (p->phase == BEFORE_RANGE && (range->from < 0 || r->offset >= range->from) &&
             (range->from_ms < 0 || r->timestamp_ms >= range->from_ms))
        p->phase = IN_RANGE;
    return KRC_OK;
}

static int append(struct krc_backup *b, struct spooled *p, struct krc_record record,
                  krc_error *error)
{
    struct spool *s = b->state;
    size_t before = p->builder.plain.capacity;
    record.offset = ++p->records;
    if (!krc_builder_fits(&p->builder, &record, BATCH_BYTES))
        KRC_TRY(write_batch(b, p, error));
    KRC_TRY(krc_builder_add(&p->builder, &record, error));
    s->buffered += p->builder.plain.capacity - before;
    return s->buffered > BUFFERED_MAX ? krc_spool_flush(b, error) : KRC_OK;
}

int krc_spool_add(struct krc_backup *b, const char *topic, int32_t partition,
                  const struct krc_record *record, krc_error *error)
{
    struct krc_backup_part *part;
    KRC_TRY(krc_backup_part(b, topic, partition, &part, error));
    struct spooled *p = part->state;
    if (!part->is_selected)
        return KRC_OK;
    if (p == NULL) {
        if ((part->state = p = krc_arena_take(&b->arena, sizeof *p)) == NULL)
            return krc_fail_nomem(error, sizeof *p);
        p->last_offset = -1;
    }
    KRC_TRY(follow_range(&b->range, p, record, error));
    return p->phase == IN_RANGE ? append(b, p, *record, error) : KRC_OK;
}

/* ---- Reading --------------------------------------------------------------------------------- */

struct spool_reader {
    size_t next;
    int64_t offset; /* an earlier run may have had other batches */
    struct krc_buffer bytes;
};

int krc_spool_seek(struct krc_backup_cursor *c, int64_t offset, krc_error *error)
{
    const struct spooled *p = c->part->state;
    if (p == NULL)
        return KRC_OK;
    struct spool_reader *r = c->state = calloc(1, sizeof *r);
    if (r == NULL)
        return krc_fail_nomem(error, sizeof *r);
    r->offset = offset;
    while (r->next + 1 < p->count && p->batches[r->next + 1].base_offset <= offset)
        r->next++;
    return KRC_OK;
}

static int read_batch(const struct spool *s, const struct spooled_batch *batch,
                      struct krc_buffer *out, krc_error *error)
{
    KRC_TRY(krc_buffer_reserve(out, batch->size, error));
    for (out->len = 0; out->len < batch->size;) {
        errno = EIO; /* if the file is too short */
        ssize_t n = pread(s->fd, out->data + out->len, batch->size - out->len,
                          batch->position + (int64_t)out->len);
        if (n <= 0 && errno != EINTR)
            return fail_file("read", error);
        out->len += n < 0 ? 0 : (size_t)n;
    }
    return KRC_OK;
}

int krc_spool_next(struct krc_backup_cursor *c, krc_error *error)
{
    const struct spooled *p = c->part->state;
    struct spool_reader *r = c->state;
    struct krc_batch_header header;
    if (r->next == p->count)
        return 0;
    KRC_TRY(read_batch(c->backup->state, &p->batches[r->next++], &r->bytes, error));
    if (krc_batch_parse(r->bytes.data, r->bytes.len, &header, NULL) != 1 ||
        (size_t)header.size != r->bytes.len ||
        krc_batch_check_crc(r->bytes.data, &header, NULL) < 0)
        return krc_fail(error, KRC_E_CORRUPT, "a temporary file in %s is corrupt",
                        krc_scratch_directory());
    c->item =
        (struct krc_item){.type = KRC_ITEM_RECORDS,
                          .from = r->offset > header.base_offset ? r->offset : header.base_offset,
                          .to = header.last_offset + 1,
                          .batch = {.header = header, .bytes = r->bytes.data}};
    c->item.count = (int32_t)(c->item.to - c->item.from);
    return 1;
}

void krc_spool_end(struct krc_backup_cursor *c)
{
    struct spool_reader *r = c->state;
    krc_buffer_free(&r->bytes);
    free(r);
}
