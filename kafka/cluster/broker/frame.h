/*
 * A received response: its bytes, and the arrays decoded from them.  Batches point into the frame,
 * so it is freed after the last batch is released.  Frames are reused to save allocations.
 */
#ifndef KRC_KAFKA_CLUSTER_BROKER_FRAME_H
#define KRC_KAFKA_CLUSTER_BROKER_FRAME_H

#include "base/arena.h"
#include "base/chunk.h"

struct krc_frames {
    struct krc_frame *idle; /* a list of unused frames that are kept for reuse */
    int idle_count;
    size_t held;     /* bytes of all frames in use */
    size_t expected; /* the size limit of the latest fetch */
    unsigned used;   /* frames in use */
    bool closed;     /* the pool is closed, so released frames are freed */
};

struct krc_frame {
    /* Must be the first member, because a reference to the chunk keeps the whole frame alive. */
    struct krc_chunk chunk;
    struct krc_arena arena; /* holds the decoded arrays */
    struct krc_frames *frames;
    struct krc_frame *next; /* the next frame in the pool's `idle` list */
    unsigned passed_over;   /* how many responses have not used this frame while it was idle */
    /* The number of unpaused partitions that have unread records in this frame. */
    unsigned readers;
    /* Points to the fetch session's count of responses with unread records, or is NULL. */
    unsigned *undrained;
};

/* Returns a response buffer with room for `len` bytes and one reference, or NULL if out of
 * memory. */
struct krc_frame *krc_frame_take(struct krc_frames *frames, size_t len);

/* Create and close a pool.  A closed pool is freed when its last frame is released. */
struct krc_frames *krc_frames_new(void);
void krc_frames_close(struct krc_frames *frames);

static inline void krc_frame_hold(struct krc_frame *frame)
{
    krc_chunk_hold(&frame->chunk);
}

static inline void krc_frame_drop(struct krc_frame *frame)
{
    krc_chunk_drop(frame == NULL ? NULL : &frame->chunk);
}

static inline void krc_frame_add_reader(struct krc_frame *frame)
{
    if (frame->readers++ == 0 && frame->undrained != NULL)
        ++*frame->undrained;
}

static inline void krc_frame_remove_reader(struct krc_frame *frame)
{
    if (--frame->readers == 0 && frame->undrained != NULL)
        --*frame->undrained;
}

/* Returns an explanation if the first 4 bytes of a response belong to another protocol, else
 * NULL. */
const char *krc_other_protocol(const uint8_t prefix[4]);

#endif
