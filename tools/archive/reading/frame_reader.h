/*
 * Hands out the decompressed bytes of compressed segments (archive/frames.h).  The bytes that a
 * truncated file lacks read as zeros, as do the bytes of a damaged frame if damage is tolerated.
 */
#ifndef KRC_ARCHIVE_READING_FRAME_READER_H
#define KRC_ARCHIVE_READING_FRAME_READER_H

#include "archive/reading/checked.h"
#include "kafka/records/codec.h"

struct krc_plain_frame {
    /* The frame's byte range in the decompressed segment. */
    int64_t from, to;
    /* The decompressed bytes.  If the buffer is empty, the range reads as zeros. */
    struct krc_buffer bytes;
};

/* Set `source` and `batch_max`, and zero the rest. */
struct krc_frame_reader {
    struct krc_checked_reader *source;
    int64_t batch_max; /* receive.message.max.bytes */

    struct krc_codecs *codecs;
    struct krc_buffer packed;
    size_t file; /* the file that the fields below describe */
    /* The positions of the labels that are known, in ascending order. */
    struct krc_frame_place {
        int64_t at, plain_at;
    } *places;
    size_t count;
    /* A cache of two decompressed frames, the most recent first.  Two are needed because cursors
     * read ahead and then return. */
    struct krc_plain_frame frames[2];
};

/* Copies decompressed bytes of a file.  The range must end within the file's `plain_bytes`. */
int krc_frame_reader_read(struct krc_frame_reader *reader, size_t file, int64_t at, void *to,
                          size_t len, krc_error *error) KRC_MUST_USE;

/* Returns a frame of the present file from which this decompressed byte is soon reached. */
struct krc_frame_place krc_frame_reader_place_of(const struct krc_frame_reader *reader, int64_t at);

/* Tells the reader where a frame is, so that it need not decompress those before it. */
int krc_frame_reader_learn(struct krc_frame_reader *reader, size_t file,
                           struct krc_frame_place place, krc_error *error) KRC_MUST_USE;

void krc_frame_reader_close(struct krc_frame_reader *reader);

#endif
