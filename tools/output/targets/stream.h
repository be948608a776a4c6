/*
 * The bytes of one partition, on their way into a series of files.  An encoder appends to `plain`;
 * the stream compresses it if asked to, and passes it to the target, with helper threads if any.
 */
#ifndef KRC_OUTPUT_TARGETS_STREAM_H
#define KRC_OUTPUT_TARGETS_STREAM_H

#include "archive/proof.h"
#include "archive/spool.h"
#include "base/topic_partition.h"
#include "batches/compress.h"
#include "archive/file_names.h"
#include "store/store.h"
#include "store_tables/sinks.h"

/* Bytes that another thread may be writing; one write at a time, so that they stay in order. */
struct krc_stream_write {
    struct krc_task task;
    struct krc_stream *stream;
    struct krc_buffer bytes; /* empty: no write is under way */
    int rc;
    krc_error error;
};

/*
 * Its owner sets file.storage, file.mode, naming, place, at and compressor.how; the rest starts
 * zeroed.
 */
struct krc_stream {
    struct krc_buffer plain;
    enum {
        KRC_STREAM_CLOSED,
        KRC_STREAM_OPEN,
        KRC_STREAM_FULL, /* the file is still open, but the next batch begins another one */
    } state;
    struct krc_file file;
    /* The checksums of `file`; the owner sets them when it resumes a file. */
    struct krc_proof proof;
    const char *levels; /* the directories of the next file, as in struct krc_file_id */
    const struct krc_naming *naming;
    const struct krc_topic_partition *place;
    struct krc_stored_sink *at;       /* the present file, and its committed length */
    struct krc_compressor compressor; /* codec KRC_NONE: not compressed */
    struct krc_stream_write write;

    /* For compressed segments (archive/frames.h).  The owner sets `has_labels` and the scratch. */
    bool has_labels;
    /* Bytes that were moved out of `plain` to save memory, and precede it in the next zstd
     * frame. */
    struct krc_spool rested;
    /* Counted by the encoder: the bytes of `rested` and `plain` that are not worth compressing. */
    size_t dense_bytes;
};

/* Returns the invariant that is violated, or NULL. */
const char *krc_stream_check(const struct krc_stream *s);

/* Opens the file of `at`; krc_stream_truncate has to follow. */
int krc_stream_resume(struct krc_stream *s, krc_error *error) KRC_MUST_USE;
void krc_stream_close(struct krc_stream *s); /* drops what was not written */

/* ---- For encoders ---------------------------------------------------------------------------- */

/* Begins a new file at `offset`, if one is due.  Call it before a batch is appended. */
int krc_stream_begin(struct krc_stream *s, int64_t offset, krc_error *error) KRC_MUST_USE;

/* After each append: writes `plain` once it is large enough. */
int krc_stream_spill(struct krc_stream *s, krc_error *error) KRC_MUST_USE;

/*
 * These handle the bytes after the committed length of a resumed stream.  The first reads them from
 * `at` on.  The second keeps `len` of them, and continues writing there.
 */
int krc_stream_read_tail(struct krc_stream *s, size_t at, uint8_t *bytes, size_t len,
                         krc_error *error) KRC_MUST_USE;
int krc_stream_truncate(struct krc_stream *s, size_t len, krc_error *error) KRC_MUST_USE;

/* Makes everything written durable, without a commit. */
int krc_stream_flush(struct krc_stream *s, krc_error *error) KRC_MUST_USE;

/* ---- For the sink ---------------------------------------------------------------------------- */

/*
 * Writes `plain`, however small, and frees unused memory.  It passes nothing to a compressor, whose
 * output depends on how much it gets at a time.
 */
int krc_stream_rest(struct krc_stream *s, krc_error *error) KRC_MUST_USE;

/* For a commit: ends the frame, and writes everything. */
int krc_stream_drain(struct krc_stream *s, krc_error *error) KRC_MUST_USE;

/* After krc_stream_drain: closes the stream, and leaves its file and its checksums to the
 * caller. */
struct krc_file krc_stream_take_file(struct krc_stream *s, struct krc_proof *proof);

#endif
