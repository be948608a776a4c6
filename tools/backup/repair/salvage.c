/*
 * Salvages the readable batches of a damaged file.
 *
 * It uses the reader's own code, so a repair makes no readable record unreadable.
 */
#include "backup/repair/salvage.h"

#include <stdio.h>

#include "archive/frames.h"
#include "archive/reading/batches.h"
#include "base/names.h"
#include "kafka/records/codec.h"
#include "batches/compress.h"

enum { SALVAGED_FRAME_BYTES = 256 << 10, SALVAGED_PIECE_BYTES = 16 << 20, LEADER_EPOCH_AT = 12 };

struct salvaging {
    const struct krc_repairing *r;
    const struct krc_stored_file *row;
    struct krc_offset_range left; /* where the next batch may be */
    krc_salvaged_fn *each;
    void *arg;
    struct krc_compressor compressor;
    struct krc_salvaged_piece piece;
    struct krc_buffer batches; /* that are not in the piece yet */
    int64_t plain_bytes;       /* of those that are */
};

static int flush_salvaged_batches(struct salvaging *s, krc_error *error)
{
    struct krc_bytes bytes = {s->batches.data, s->batches.len};
    uint8_t label[KRC_LABEL_BYTES];
    int64_t plain_at = s->plain_bytes;
    if (bytes.len == 0)
        return KRC_OK;
    s->plain_bytes += (int64_t)bytes.len;
    if (s->r->is_compressed) {
        KRC_TRY(krc_compressor_put(&s->compressor, &s->batches, error));
        KRC_TRY(krc_compressor_take(&s->compressor, true, &bytes, error));
        krc_put_label(label, (struct krc_frame_label){plain_at, (int64_t)bytes.len});
        KRC_TRY(krc_buffer_append(&s->piece.bytes, label, sizeof label, error));
    }
    s->batches.len = 0;
    return krc_buffer_append(&s->piece.bytes, bytes.data, bytes.len, error);
}

static int end_salvaged_piece(struct salvaging *s, krc_error *error)
{
    KRC_TRY(flush_salvaged_batches(s, error));
    if (s->piece.bytes.len > 0)
        KRC_TRY(s->each(s->arg, &s->piece));
    s->piece.bytes.len = 0;
    s->piece.continues = s->piece.has_records = false;
    s->plain_bytes = 0;
    return KRC_OK;
}

/* A batch's checksum covers neither its offset nor its leader epoch.  The first is checked against its
 * neighbours and the file's row; the second becomes unknown. */
static int salvage_batch(struct salvaging *s, const struct krc_batch_view *batch, krc_error *error)
{
    const struct krc_batch_header *h = &batch->header;
    if (h->last_offset < s->left.from || h->last_offset >= s->left.to ||
        (!h->control && s->row->last_offset >= 0 && h->base_offset > s->row->last_offset) ||
        krc_batch_check_crc(batch->bytes, h, NULL) != KRC_OK)
        return end_salvaged_piece(s, error);
    if (s->piece.bytes.len >= SALVAGED_PIECE_BYTES) {
        KRC_TRY(end_salvaged_piece(s, error));
        s->piece.continues = true;
    }
    if (s->piece.bytes.len + s->batches.len == 0)
        s->piece.first_offset = krc_greatest(h->base_offset, s->left.from);
    s->piece.has_records |= !h->control;
    s->left.from = h->last_offset + 1;
    KRC_TRY(krc_buffer_append(&s->batches, batch->bytes, (size_t)h->size, error));
    if (h->magic == 2)
        krc_put_be32(s->batches.data + s->batches.len - h->size + LEADER_EPOCH_AT, UINT32_MAX);
    return s->batches.len >= SALVAGED_FRAME_BYTES ? flush_salvaged_batches(s, error) : KRC_OK;
}

static int salvage_batches(struct salvaging *s, struct krc_batches *batches, krc_error *error)
{
    struct krc_batch_view batch;
    for (int rc; (rc = batches->ops->next(batches, &batch, error)) != 0;) {
        if (rc == KRC_E_CORRUPT) {
            KRC_TRY(end_salvaged_piece(s, error));
            KRC_TRY(batches->ops->skip(batches, &(int64_t){0}, error));
        } else {
            KRC_TRY(rc < 0 ? rc : salvage_batch(s, &batch, error));
        }
    }
    return end_salvaged_piece(s, error);
}

static int salvage_file(struct salvaging *s, struct krc_manifest_file *file, krc_config *config,
                        krc_error *error)
{
    char topic[KRC_TOPIC_NAME_MAX + 1];
    struct krc_prefetch prefetch = KRC_NEW_PREFETCH;
    struct krc_batches *batches = NULL;
    const struct krc_log_place place = {.interrupt = &config->interrupt,
                                        .topic = topic,
                                        .partition = file->row.partition,
                                        .folder = file->storage->location,
                                        .high_watermark = -1,
                                        .cleaned_to = -1,
                                        .recovery_point = -1};
    snprintf(topic, sizeof topic, "%s", file->row.topic);
    KRC_TRY(krc_config_set(config, "skip.corrupt.batches", "true", error));
    const struct krc_batches_plan plan = {&place, config, &prefetch,
                                          .extents = {malloc(sizeof(struct krc_extent)), 1}};
    if (plan.extents.list == NULL)
        return krc_fail_nomem(error, sizeof(struct krc_extent));
    *plan.extents.list = (struct krc_extent){file, file->row.first_offset, .to = s->left.to};
    int rc = krc_segment_batches_open(&batches, &plan, error);
    if (rc >= 0)
        rc = salvage_batches(s, batches, error);
    krc_batches_close(batches);
    krc_prefetch_free(&prefetch);
    return rc;
}

/* The reader gets the file as whole and without a checksum, so that it reports exactly the damage that
 * it passes. */
int krc_salvage(const struct krc_repairing *r, const struct krc_manifest_file *file,
                struct krc_offset_range offsets, krc_salvaged_fn *each, void *arg)
{
    struct krc_manifest_file unchecked = {file->row,          file->manifest,
                                          .path = file->path, .storage = r->storage,
                                          .name = file->name, .size = file->size};
    struct krc_workers workers;
    struct krc_codecs *codecs = krc_codecs_new();
    struct salvaging s = {r,    &file->row, offsets,
                          each, arg,        .compressor.how = {KRC_ZSTD, 1, {&workers, codecs}}};
    krc_config *config = krc_config_copy(r->config);
    unchecked.row.bytes = krc_readable_bytes(file);
    unchecked.row.checksum.is_known = false;
    unchecked.row.marks = NULL;
    krc_workers_init(&workers);
    int rc = config == NULL || codecs == NULL ? krc_fail_nomem(r->error, sizeof *config)
                                              : salvage_file(&s, &unchecked, config, r->error);
    krc_compressor_clear(&s.compressor);
    krc_workers_free(&workers);
    krc_codecs_free(codecs);
    krc_config_free(config);
    krc_buffer_free(&s.batches);
    krc_buffer_free(&s.piece.bytes);
    return rc;
}
