/*
 * Keeps the records of JSON lines as batches in a temporary file.
 *
 * The file has no name, so it disappears with the process.  Only the positions of batches stay in memory.
 * Each is in a zstd frame of its own.  The batch itself is plain, as not all consumers can read zstd; a huge
 * record gets gzip, so that it may fit its topic.
 */
#include "backup/restore/spool.h"

#include <errno.h>
#include <unistd.h>

#include "base/vec.h"
#include "consumer/source/source.h"
#include "batches/builder.h"
#include "archive/spool.h"
#include "base/files.h"

enum { BATCH_BYTES = 256 << 10, BUFFERED_MAX = 8 << 20 };

struct krc_line_spool {
    int fd;
    int64_t size;
    size_t buffered; /* by all builders */
    struct krc_buffer scratch;
};

struct krc_spooled {
    enum { BEFORE_RANGE, IN_RANGE, AFTER_RANGE } phase;
    int64_t last_offset; /* in the input; -1: none */
    int64_t records, left_out;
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

int krc_line_spool_open(struct krc_restore_input *b, krc_error *error)
{
    struct krc_line_spool *s = b->spool = calloc(1, sizeof *s);
    if (s == NULL)
        return krc_fail_nomem(error, sizeof *s);
    s->fd = krc_open_nameless(krc_scratch_directory());
    return s->fd < 0 ? fail_file("create", error) : KRC_OK;
}

void krc_line_spool_close(struct krc_restore_input *b)
{
    struct krc_line_spool *s = b->spool;
    for (size_t i = 0; i < b->count; i++) {
        struct krc_spooled *p = b->parts[i].spooled;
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

static int write_batch(struct krc_restore_input *b, struct krc_spooled *p, krc_error *error)
{
    struct krc_line_spool *s = b->spool;
    struct krc_bytes batch;
    KRC_TRY(KRC_GROW(p->batches, p->count, error));
    int codec = p->builder.plain.len > BATCH_BYTES ? KRC_GZIP : KRC_NONE;
    KRC_TRY(krc_builder_finish(&p->builder, b->codecs, codec, &s->scratch, &batch, error));
    KRC_TRY(krc_compress(b->codecs, KRC_ZSTD, 1, batch, &s->scratch, error));
    batch = (struct krc_bytes){s->scratch.data, s->scratch.len};
    if (krc_write_all(s->fd, batch.data, batch.len) != 0)
        return fail_file("write", error);
    p->batches[p->count++] = (struct spooled_batch){p->builder.base_offset, s->size, batch.len};
    s->size += (int64_t)batch.len;
    return KRC_OK;
}

int krc_line_spool_flush(struct krc_restore_input *b, krc_error *error)
{
    for (size_t i = 0; i < b->count; i++) {
        struct krc_spooled *p = b->parts[i].spooled;
        if (p == NULL || p->builder.count == 0)
            continue;
        KRC_TRY(write_batch(b, p, error));
        krc_buffer_free(&p->builder.plain);
    }
    b->spool->buffered = 0;
    krc_buffer_trim(&b->spool->scratch, BUFFERED_MAX);
    return KRC_OK;
}

/* As in a log, a time stands for the first record that has reached it.  In Kafka 0.7, which has no
 * timestamps, the records of a compressed set share an offset. */
static int follow_range(const struct krc_input_range *range, struct krc_spooled *p,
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
    p->left_out += p->phase == AFTER_RANGE && krc_is_within_times(range, r->timestamp_ms);
    return KRC_OK;
}

static int append(struct krc_restore_input *b, struct krc_spooled *p, struct krc_record record,
                  krc_error *error)
{
    struct krc_line_spool *s = b->spool;
    size_t before = p->builder.plain.capacity;
    record.offset = ++p->records;
    if (!krc_builder_fits(&p->builder, &record, BATCH_BYTES))
        KRC_TRY(write_batch(b, p, error));
    KRC_TRY(krc_builder_add(&p->builder, &record, error));
    s->buffered += p->builder.plain.capacity - before;
    return s->buffered > BUFFERED_MAX ? krc_line_spool_flush(b, error) : KRC_OK;
}

int krc_line_spool_add(struct krc_restore_input *b, const char *topic, int32_t partition,
                       const struct krc_record *record, krc_error *error)
{
    struct krc_input_part *part;
    KRC_TRY(krc_input_part(b, topic, partition, &part, error));
    struct krc_spooled *p = part->spooled;
    if (!part->is_selected)
        return KRC_OK;
    if (p == NULL) {
        if ((part->spooled = p = krc_arena_take(&b->arena, sizeof *p)) == NULL)
            return krc_fail_nomem(error, sizeof *p);
        p->last_offset = -1;
        part->is_doubtful = true; /* saved offsets are not these numbers */
        b->unit = "record";
    }
    KRC_TRY(follow_range(&b->range, p, record, error));
    if (p->phase == IN_RANGE)
        KRC_TRY(append(b, p, *record, error));
    return p->phase == IN_RANGE;
}

int64_t krc_line_spool_left_out(const struct krc_input_part *part)
{
    return part->spooled->left_out;
}

/* ---- Reading --------------------------------------------------------------------------------- */

struct spool_source {
    struct krc_source base;
    const struct krc_line_spool *spool;
    const struct krc_spooled *records;
    size_t next;
    struct krc_buffer packed, bytes;
};

static int read_batch(const struct krc_line_spool *s, const struct spooled_batch *batch,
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

/*
 * Answers with RECORDS, because these batches need no filter.  Positions only ascend.  The first may
 * be inside a batch, as an earlier run may have had others.
 */
static int show_spooled(struct krc_source *source, bool settled, struct krc_item *item,
                        krc_error *error)
{
    struct spool_source *s = (struct spool_source *)source;
    const struct krc_spooled *p = s->records;
    struct krc_batch_view batch = {0};
    int64_t position = item->from;
    (void)settled;
    if (position > p->records)
        return KRC_ANSWERED;
    while (s->next + 1 < p->count && p->batches[s->next + 1].base_offset <= position)
        s->next++;
    KRC_TRY(read_batch(s->spool, &p->batches[s->next], &s->packed, error));
    int rc = krc_decompress(source->codecs, KRC_ZSTD, 2,
                            (struct krc_bytes){s->packed.data, s->packed.len}, INT32_MAX, &s->bytes,
                            NULL, error);
    if (rc == KRC_E_NOMEM)
        return rc;
    batch.bytes = s->bytes.data;
    if (rc < 0 || krc_batch_parse(batch.bytes, s->bytes.len, &batch.header, NULL) != 1 ||
        (size_t)batch.header.size != s->bytes.len ||
        krc_batch_check_crc(batch.bytes, &batch.header, NULL) < 0)
        return krc_fail(error, KRC_E_CORRUPT, "a temporary file in %s is corrupt",
                        krc_scratch_directory());
    *item = (struct krc_item){KRC_ITEM_RECORDS, position, batch.header.last_offset + 1,
                              .batch = batch, .epoch = -1};
    item->delivered = item->count = (int32_t)(item->to - item->from);
    return KRC_ANSWERED;
}

static int start_of_spool(struct krc_source *source, enum krc_ask ask, int64_t timestamp_ms,
                          int64_t *offset, krc_error *error)
{
    (void)source, (void)ask, (void)timestamp_ms, (void)error;
    *offset = 1;
    return KRC_ANSWERED;
}

static void offsets_of_spool(const struct krc_source *source, struct krc_log_offsets *log)
{
    int64_t end = ((const struct spool_source *)source)->records->records + 1;
    *log = (struct krc_log_offsets){1, end, end, end};
}

static int64_t nothing_undecided(const struct krc_source *source)
{
    (void)source;
    return 0;
}

static bool no_remark(const struct krc_source *source, int i, struct krc_event *event)
{
    (void)source, (void)i, (void)event;
    return false;
}

static void close_spool_source(struct krc_source *source)
{
    krc_buffer_free(&((struct spool_source *)source)->packed);
    krc_buffer_free(&((struct spool_source *)source)->bytes);
    free(source);
}

/* Its positions have no epochs, are never out of range, and are not committed. */
int krc_line_spool_source_new(struct krc_source **source, const struct krc_restore_input *b,
                              const struct krc_input_part *part, krc_error *error)
{
    static const struct krc_source_ops table = {.notice = krc_no_notice,
                                                .where = start_of_spool,
                                                .show = show_spooled,
                                                .log_offsets = offsets_of_spool,
                                                .undecided = nothing_undecided,
                                                .remark = no_remark,
                                                .close = close_spool_source};
    struct spool_source *s = malloc(sizeof *s);
    if (s == NULL)
        return krc_fail_nomem(error, sizeof *s);
    *s = (struct spool_source){krc_source_with(&table, NULL, b->config, b->codecs, part->topic_id),
                               b->spool, .records = part->spooled};
    *source = &s->base;
    return KRC_OK;
}
