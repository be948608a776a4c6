/*
 * Compresses, and passes bytes to the target.
 */
#include "output/targets/stream.h"

#include "archive/frames.h"

#include <stdio.h>

#include "base/json.h"
#include "util/cleanup.h"

enum {
    SPILL_BYTES = 256 << 10,
    LONG_FRAME_BYTES = 1 << 20, /* zstd's higher levels need more to find their matches in */
    PLAIN_KEPT = 4 << 20,
};

static bool is_compressed(const struct krc_stream *s)
{
    return s->compressor.how.codec != KRC_NONE;
}

static size_t waiting_bytes(const struct krc_stream *s)
{
    return (size_t)krc_spool_length(&s->rested) + s->plain.len;
}

const char *krc_stream_check(const struct krc_stream *s)
{
    if (s->state == KRC_STREAM_CLOSED && (waiting_bytes(s) > 0 || s->compressor.count > 0))
        return "nothing waits to be written to a closed file";
    if (s->compressor.count > 0 && !is_compressed(s))
        return "only a compressed file has frames";
    return s->at->length < 0 ? "a length is not negative" : NULL;
}

/* ---- Files ----------------------------------------------------------------------------------- */

int krc_stream_resume(struct krc_stream *s, krc_error *error)
{
    struct krc_file_id id =
        krc_file_id_of(s->place->topic, s->place->partition, s->at->history, s->at->file_offset);
    id.levels = s->levels;
    s->file.length = s->at->length;
    s->file.plain_length = 0;
    s->file.state = NULL;
    krc_format_file_name(s->naming, &id, s->file.name);
    if (s->file.receipt != NULL)
        snprintf(s->file.name, sizeof s->file.name, "%s",
                 krc_json_text_of(s->file.receipt, "name"));
    s->state = KRC_STREAM_OPEN;
    int rc = s->file.storage->ops->begin(&s->file, error);
    if (rc < 0)
        krc_stream_close(s);
    return rc;
}

void krc_stream_close(struct krc_stream *s)
{
    if (s->write.bytes.len > 0)
        krc_task_cancel(&s->compressor.how.worker, &s->write.task);
    krc_buffer_free(&s->write.bytes);
    krc_buffer_free(&s->plain);
    krc_spool_clear(&s->rested);
    s->dense_bytes = 0;
    free(s->proof.marks);
    s->proof.marks = NULL;
    krc_compressor_clear(&s->compressor);
    if (s->state != KRC_STREAM_CLOSED)
        s->file.storage->ops->end(&s->file, true);
    s->state = KRC_STREAM_CLOSED;
}

struct krc_file krc_stream_take_file(struct krc_stream *s, struct krc_proof *proof)
{
    *proof = s->proof;
    s->proof.marks = NULL;
    s->state = KRC_STREAM_CLOSED;
    krc_stream_close(s);
    return s->file;
}

int krc_stream_begin(struct krc_stream *s, int64_t offset, krc_error *error)
{
    if (s->state == KRC_STREAM_OPEN)
        return KRC_OK;
    if (s->state == KRC_STREAM_FULL)
        s->file.storage->ops->end(&s->file, true);
    s->at->file_offset = offset;
    s->at->length = 0;
    free(s->proof.marks);
    s->proof = KRC_EMPTY_PROOF;
    return krc_stream_resume(s, error);
}

/* Returns how many bytes it has found. */
static int read_back(const struct krc_file *file, int64_t at, uint8_t *bytes, size_t len,
                     krc_error *error)
{
    struct krc_buffer found = {0};
    int rc = file->storage->ops->read_at(file->storage, file->name, at, len, &found, error);
    if (rc > 0 && (rc = (int)found.len) > 0)
        memcpy(bytes, found.data, found.len);
    krc_buffer_free(&found);
    return rc;
}

int krc_stream_read_tail(struct krc_stream *s, size_t at, uint8_t *bytes, size_t len,
                         krc_error *error)
{
    return read_back(&s->file, s->at->length + (int64_t)at, bytes, len, error);
}

int krc_stream_truncate(struct krc_stream *s, size_t len, krc_error *error)
{
    return s->file.storage->ops->truncate(&s->file, s->at->length + (int64_t)len, error);
}

/* ---- Writing --------------------------------------------------------------------------------- */

/* What was kept of an earlier run's tail becomes part of the file once something follows it. */
static int prove_kept_tail(struct krc_stream *s, krc_error *error)
{
    uint8_t tail[256];
    while (s->proof.checksum.is_known && s->proof.bytes < s->file.length) {
        int len = read_back(&s->file, s->proof.bytes, tail, sizeof tail, error);
        KRC_TRY(len);
        if (len == 0)
            return krc_fail(error, KRC_E_IO,
                            "%s was shortened during the replay: run the replay again",
                            s->file.name);
        KRC_TRY(krc_proof_extend(&s->proof, (struct krc_bytes){tail, (size_t)len}, error));
    }
    return KRC_OK;
}

static int write_proven(struct krc_stream *s, struct krc_bytes bytes, krc_error *error)
{
    KRC_TRY(prove_kept_tail(s, error));
    KRC_TRY(krc_proof_extend(&s->proof, bytes, error));
    return s->file.storage->ops->write(&s->file, bytes, error);
}

static void run_write(struct krc_task *task, struct krc_codecs *codecs)
{
    struct krc_stream_write *w = (struct krc_stream_write *)task;
    struct krc_bytes bytes = {w->bytes.data, w->bytes.len};
    (void)codecs;
    w->rc = write_proven(w->stream, bytes, &w->error);
}

static int end_write(struct krc_stream *s, krc_error *error)
{
    if (s->write.bytes.len == 0)
        return KRC_OK;
    krc_task_wait(&s->compressor.how.worker, &s->write.task);
    s->write.bytes.len = 0;
    return krc_return(s->write.rc, &s->write.error, error);
}

/* Empties `plain`, and lets a helper write it. */
static int begin_write(struct krc_stream *s, krc_error *error)
{
    KRC_TRY(end_write(s, error));
    s->write.task.run = run_write;
    s->write.stream = s;
    krc_buffer_swap(&s->write.bytes, &s->plain);
    krc_task_submit(&s->compressor.how.worker, &s->write.task);
    return KRC_OK;
}

static int write_label(struct krc_stream *s, struct krc_bytes frame, krc_error *error)
{
    uint8_t label[KRC_LABEL_BYTES];
    krc_put_label(label, (struct krc_frame_label){s->file.plain_length, (int64_t)frame.len});
    s->file.plain_length += (int64_t)krc_compressor_taken_size(&s->compressor);
    return write_proven(s, (struct krc_bytes){label, sizeof label}, error);
}

static int write_frames(struct krc_stream *s, bool drain, krc_error *error)
{
    struct krc_bytes frame;
    int rc;
    while ((rc = krc_compressor_take(&s->compressor, drain, &frame, error)) == 1) {
        if (s->has_labels)
            KRC_TRY(write_label(s, frame, error));
        KRC_TRY(write_proven(s, frame, error));
    }
    return rc;
}

/* Puts the rested bytes back in front of `plain`. */
static int wake_rested(struct krc_stream *s, krc_error *error)
{
    KRC_AUTO(krc_buffer_free) struct krc_buffer all = {0};
    KRC_TRY(krc_buffer_reserve(&all, waiting_bytes(s), error));
    while (krc_spool_length(&s->rested) > 0)
        KRC_TRY(krc_spool_take(&s->rested, &all, error));
    KRC_TRY(krc_buffer_append(&all, s->plain.data, s->plain.len, error));
    krc_buffer_swap(&s->plain, &all);
    return KRC_OK;
}

static int begin_frame(struct krc_stream *s, krc_error *error)
{
    if (krc_spool_length(&s->rested) > 0)
        KRC_TRY(wake_rested(s, error));
    s->compressor.is_dense = s->dense_bytes > s->plain.len - s->plain.len / 16 - 1;
    s->dense_bytes = 0;
    return krc_compressor_put(&s->compressor, &s->plain, error);
}

/* Empties `plain`, into the file or into one frame. */
static int hand_on(struct krc_stream *s, krc_error *error)
{
    struct krc_bytes bytes = {s->plain.data, s->plain.len};
    KRC_TRY(end_write(s, error));
    if (waiting_bytes(s) == 0)
        return KRC_OK;
    if (is_compressed(s))
        return begin_frame(s, error);
    s->plain.len = 0;
    return write_proven(s, bytes, error);
}

int krc_stream_spill(struct krc_stream *s, krc_error *error)
{
    const struct krc_compression *how = &s->compressor.how;
    KRC_CHECK(krc_stream_check(s));
    if (waiting_bytes(s) <
        (how->codec == KRC_ZSTD && how->level > 1 ? LONG_FRAME_BYTES : SPILL_BYTES))
        return KRC_OK;
    bool is_huge = s->plain.len > PLAIN_KEPT; /* such pieces must not pile up */
    bool has_helpers = how->worker.all->helpers > 0;
    KRC_TRY(has_helpers && !is_compressed(s) ? begin_write(s, error) : hand_on(s, error));
    krc_buffer_trim(&s->plain, PLAIN_KEPT);
    return write_frames(s, is_huge, error);
}

int krc_stream_rest(struct krc_stream *s, krc_error *error)
{
    KRC_TRY(is_compressed(s) ? write_frames(s, true, error) : hand_on(s, error));
    if (s->has_labels) { /* thousands of partitions may each have most of a frame */
        KRC_TRY(krc_spool_append(&s->rested, s->plain.data, s->plain.len, error));
        s->plain.len = 0;
    }
    krc_compressor_clear(&s->compressor);
    krc_buffer_free(&s->write.bytes);
    krc_buffer_shrink(&s->plain);
    return KRC_OK;
}

int krc_stream_drain(struct krc_stream *s, krc_error *error)
{
    KRC_CHECK(krc_stream_check(s));
    KRC_TRY(hand_on(s, error));
    return write_frames(s, true, error);
}

int krc_stream_flush(struct krc_stream *s, krc_error *error)
{
    KRC_TRY(krc_stream_drain(s, error));
    s->file.next = NULL;
    return s->file.storage->ops->stage(&s->file, error);
}
