/*
 * Puts the records of JSON lines into batches.  A batch has consecutive offsets, so that each gap is
 * judged.  Where it ends depends only on the files and on where it begins.
 */
#include "archive/reading/merge.h"
#include "base/bytes.h"
#include "base/chunk.h"
#include "base/crc.h"
#include "batches/builder.h"

enum {
    READ_BATCH_BYTES = 64 << 10,
    SENT_BATCH_BYTES =
        256 << 10, /* only a larger record is compressed, so that it may fit its topic */
};

struct line_batches {
    struct krc_batches base;
    struct krc_batches_plan plan;
    struct krc_merge merge;
    const struct krc_json_record *next; /* taken from the merge, and in no batch yet; or NULL */
    krc_error failure;                  /* comes after the records before it; code 0: none */
    struct krc_builder builder;
    struct krc_buffer set, scratch;
    struct krc_chunk *chunk;
};

static bool look_at_next_line(struct line_batches *b)
{
    if (b->next == NULL && b->failure.code == KRC_OK)
        b->failure.code = (int)krc_least(krc_merge_next(&b->merge, &b->next, &b->failure), 0);
    return b->next != NULL;
}

/* Copies a batch to memory that the application may keep. */
static int view_batch(struct line_batches *b, struct krc_bytes bytes, struct krc_batch_view *batch,
                      krc_error *error)
{
    krc_chunk_drop(b->chunk);
    if ((b->chunk = krc_chunk_new(bytes.len, error)) == NULL)
        return KRC_E_NOMEM;
    b->chunk->len = bytes.len;
    batch->bytes = memcpy(b->chunk->data, bytes.data, bytes.len);
    *batch =
        (struct krc_batch_view){batch->header, batch->bytes, batch->bytes + bytes.len, b->chunk};
    return 1;
}

/* ---- Kafka 0.7: only a compressed set of that format has several records at one offset -------- */

/* LENGTH(4) MAGIC(1) CODEC(1) CRC(4) PAYLOAD */
static int append_message_07(struct krc_buffer *set, int codec, struct krc_bytes payload,
                             krc_error *error)
{
    uint8_t head[10] = {[4] = 1, [5] = (uint8_t)codec};
    krc_put_be32(head, (uint32_t)(payload.len + sizeof head - 4));
    krc_put_be32(head + 6, krc_crc32(0, payload.data, payload.len));
    KRC_TRY(krc_buffer_append(set, head, sizeof head, error));
    return krc_buffer_append(set, payload.data, payload.len, error);
}

/* `set` has the first record. */
static int finish_set_07(struct line_batches *b, int64_t offset, struct krc_batch_view *batch,
                         krc_error *error)
{
    b->builder.count = 0;
    for (; look_at_next_line(b) && b->next->record.offset == offset; b->next = NULL)
        KRC_TRY(append_message_07(&b->set, KRC_NONE, b->next->record.value, error));
    KRC_TRY(krc_compress(b->plan.codecs, KRC_GZIP, 1, (struct krc_bytes){b->set.data, b->set.len},
                         &b->scratch, error));
    b->set.len = 0;
    KRC_TRY(append_message_07(&b->set, KRC_GZIP,
                              (struct krc_bytes){b->scratch.data, b->scratch.len}, error));
    KRC_TRY(krc_batch_parse_07(b->set.data, b->set.len, offset, &batch->header, error));
    batch->header.last_offset = offset;
    return view_batch(b, (struct krc_bytes){b->set.data, b->set.len}, batch, error);
}

/* ---- All others ------------------------------------------------------------------------------ */

/* The header has the leader epoch, the type of timestamps, and an append time. */
static bool continues_batch(const struct line_batches *b, const struct krc_batch_origin *origin)
{
    const struct krc_record *r = &b->next->record;
    return r->offset == b->builder.base_offset + b->builder.count &&
           r->leader_epoch == origin->leader_epoch &&
           b->next->timestamp_type == origin->timestamp_type &&
           (origin->timestamp_type == KRC_CREATE_TIME ||
            r->timestamp_ms == b->builder.max_timestamp) &&
           krc_builder_fits(&b->builder, r,
                            b->plan.codec == KRC_NONE ? READ_BATCH_BYTES : SENT_BATCH_BYTES);
}

static int finish_batch(struct line_batches *b, const struct krc_batch_origin *origin,
                        struct krc_batch_view *batch, krc_error *error)
{
    int codec = b->builder.plain.len > SENT_BATCH_BYTES ? b->plan.codec : KRC_NONE;
    struct krc_bytes bytes;
    KRC_TRY(krc_builder_finish(&b->builder, b->plan.codecs, codec, &b->scratch, &bytes, error));
    krc_batch_set_origin(b->builder.plain.data, bytes.len, origin);
    KRC_TRY(krc_batch_parse(bytes.data, bytes.len, &batch->header, error));
    batch->header.timestamp_type = (uint8_t)origin->timestamp_type; /* magic 2 cannot say "none" */
    return view_batch(b, bytes, batch, error);
}

static int next_of_lines(struct krc_batches *batches, struct krc_batch_view *batch,
                         krc_error *error)
{
    struct line_batches *b = (struct line_batches *)batches;
    if (!look_at_next_line(b))
        return krc_return(b->failure.code, &b->failure, error);
    const struct krc_batch_origin origin = {b->next->record.leader_epoch, b->next->timestamp_type};
    int64_t offset = b->next->record.offset;
    bool may_be_07 = origin.timestamp_type == KRC_NO_TIMESTAMP;
    b->set.len = 0;
    if (may_be_07)
        KRC_TRY(append_message_07(&b->set, KRC_NONE, b->next->record.value, error));
    do {
        KRC_TRY(krc_builder_add(&b->builder, &b->next->record, error));
        b->next = NULL;
    } while (!krc_merge_is_between_files(&b->merge) && look_at_next_line(b) && !may_be_07 &&
             continues_batch(b, &origin));
    int rc = may_be_07 && b->next != NULL && b->next->record.offset == offset
                 ? finish_set_07(b, offset, batch, error)
                 : finish_batch(b, &origin, batch, error);
    b->base.has_more = b->next != NULL;
    bool may_pass = b->failure.code < 0 && b->failure.code != KRC_E_CORRUPT;
    return may_pass ? krc_return(b->failure.code, &b->failure, error) : rc;
}

static int skip_in_lines(struct krc_batches *batches, int64_t *to, krc_error *error)
{
    (void)error;
    ((struct line_batches *)batches)->failure.code = KRC_OK;
    *to = -1;
    return KRC_OK;
}

static void explain_lines(const struct krc_batches *batches, krc_error *error)
{
    krc_error_in(error, "%s", ((const struct line_batches *)batches)->plan.place->folder);
}

static void close_line_batches(struct krc_batches *batches)
{
    struct line_batches *b = (struct line_batches *)batches;
    krc_merge_close(&b->merge);
    krc_buffer_free(&b->builder.plain);
    krc_buffer_free(&b->set);
    krc_buffer_free(&b->scratch);
    krc_chunk_drop(b->chunk);
    free(b);
}

int krc_line_batches_open(struct krc_batches **batches, const struct krc_batches_plan *plan,
                          krc_error *error)
{
    static const struct krc_batches_ops ops = {next_of_lines, skip_in_lines, explain_lines,
                                               close_line_batches};
    struct line_batches *b = malloc(sizeof *b);
    if ((*batches = (struct krc_batches *)b) == NULL) {
        free(plan->extents.list);
        return krc_fail_nomem(error, sizeof *b);
    }
    *b = (struct line_batches){.base.ops = &ops, .plan = *plan};
    return krc_merge_open(&b->merge, plan, error);
}
