/*
 * A compressed segment is a series of zstd frames, each with whole batches.  A *label* precedes
 * each frame, so that a reader can resynchronise after damage.  To zstd, a label is a skippable
 * frame.
 */
#ifndef KRC_ARCHIVE_FRAMES_H
#define KRC_ARCHIVE_FRAMES_H

#include "base/bytes.h"

#define KRC_LABEL_START "\x5b\x2a\x4d\x18\x0c\x00\x00\x00"
enum { KRC_LABEL_START_BYTES = 8, KRC_LABEL_BYTES = 20 };

struct krc_frame_label {
    int64_t plain_at; /* where the frame's content is in the decompressed segment */
    int64_t bytes;    /* the size of the frame that follows the label */
};

static inline void krc_put_label(uint8_t to[KRC_LABEL_BYTES], struct krc_frame_label label)
{
    for (int i = 0; i < KRC_LABEL_START_BYTES; i++)
        to[i] = (uint8_t)KRC_LABEL_START[i];
    krc_put_be64(to + KRC_LABEL_START_BYTES, (uint64_t)label.plain_at);
    krc_put_be32(to + KRC_LABEL_START_BYTES + 8, (uint32_t)label.bytes);
}

/* Parses a label.  Returns false if the bytes are not a label. */
static inline bool krc_parse_label(const uint8_t from[KRC_LABEL_BYTES],
                                   struct krc_frame_label *label)
{
    *label = (struct krc_frame_label){(int64_t)krc_be64(from + KRC_LABEL_START_BYTES),
                                      krc_be32(from + KRC_LABEL_START_BYTES + 8)};
    return memcmp(from, KRC_LABEL_START, KRC_LABEL_START_BYTES) == 0;
}

#endif
