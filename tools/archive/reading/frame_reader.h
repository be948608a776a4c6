/*
 * Hands out the decompressed bytes of compressed segments (archive/frames.h).  The bytes that a
 * truncated file lacks read as zeros, as do the bytes of a damaged frame if damage is tolerated.
 */
#ifndef KRC_ARCHIVE_READING_FRAME_READER_H
#define KRC_ARCHIVE_READING_FRAME_READER_H

#include "archive/reading/checked.h"
#include "kafka/records/codec.h"

struct krc_plain_frame {
    int64_t from, to;        /* in the decompressed segment */
    struct krc_buffer bytes; /* empty: they are zeros */
};

/* Set `source` and `batch_max`, and zero the rest. */
struct krc_frame_reader {
    struct krc_checked_reader *source;
    int64_t batch_max; /* receive.message.max.bytes */

    struct krc_codecs *codecs;
    struct krc_buffer packed;
    size_t file; /* the file that the fields below describe */
    struct krc_frame_place {
        int64_t at, plain_at;
    } *places; /* where each label read so far is, and the next label */
    size_t count;
    /* The most recently decompressed frame is first.  Cursors look ahead, and then come back. */
    struct krc_plain_frame frames[2];
};

/* Copies bytes within the file's `plain_bytes`. */
int krc_frame_reader_read(struct krc_frame_reader *reader, size_t file, int64_t at, void *to,
                          size_t len, krc_error *error) KRC_MUST_USE;
void krc_frame_reader_close(struct krc_frame_reader *reader);

#endif
