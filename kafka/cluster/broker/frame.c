/*
 * The pool of buffers for received responses.
 */
#include "kafka/cluster/broker/frame.h"

#include <stdlib.h>
#include <string.h>

#include "base/system.h"

enum {
    LEAST = 1024,
    IDLE_MAX = 2,         /* how many frames are kept for reuse */
    IDLE_BYTES = 8 << 20, /* larger frames are only kept while such responses are expected */
    LARGE = 2 << 20,      /* idle frames above this size are kept only for a while */
    LARGE_PATIENCE = 8,   /* a large idle frame is freed after this many responses without use */
};

static void free_frame(struct krc_frame *frame)
{
    krc_arena_free(&frame->arena);
    free(frame->chunk.data);
    free(frame);
}

static void end_pool(struct krc_frames *frames)
{
    if (frames->closed && frames->used == 0)
        free(frames);
}

static void frame_gone(struct krc_chunk *chunk)
{
    struct krc_frame *frame = (struct krc_frame *)chunk;
    struct krc_frames *frames = frame->frames;
    frames->held -= chunk->capacity;
    frames->used--;
    krc_arena_reset(&frame->arena);
    bool is_huge = chunk->capacity > IDLE_BYTES && chunk->capacity / 2 > frames->expected;
    if (frames->closed || frames->idle_count == IDLE_MAX || is_huge) {
        free_frame(frame);
        end_pool(frames);
        return;
    }
    frame->passed_over = 0;
    frame->next = frames->idle;
    frames->idle = frame;
    frames->idle_count++;
}

struct krc_frames *krc_frames_new(void)
{
    return calloc(1, sizeof(struct krc_frames));
}

void krc_frames_close(struct krc_frames *frames)
{
    if (frames == NULL)
        return;
    for (struct krc_frame *frame; (frame = frames->idle) != NULL;) {
        frames->idle = frame->next;
        free_frame(frame);
    }
    frames->closed = true;
    end_pool(frames);
}

static struct krc_frame *unlink_idle(struct krc_frames *frames, struct krc_frame **link)
{
    struct krc_frame *frame = *link;
    *link = frame->next;
    frames->idle_count--;
    return frame;
}

/* Takes an idle frame that is large enough, but not much too large. */
static struct krc_frame *find_idle(struct krc_frames *frames, size_t len)
{
    for (struct krc_frame **link = &frames->idle; *link != NULL; link = &(*link)->next)
        if ((*link)->chunk.capacity >= len &&
            ((*link)->chunk.capacity <= LEAST || (*link)->chunk.capacity / 16 <= len))
            return unlink_idle(frames, link);
    return NULL;
}

/* Takes the largest idle frame that is too small, to enlarge it.  Otherwise growing responses would
 * each leave an unused frame behind. */
static struct krc_frame *find_smaller(struct krc_frames *frames, size_t len)
{
    struct krc_frame **best = NULL;
    for (struct krc_frame **link = &frames->idle; *link != NULL; link = &(*link)->next)
        if ((*link)->chunk.capacity < len &&
            (best == NULL || (*link)->chunk.capacity > (*best)->chunk.capacity))
            best = link;
    return best == NULL ? NULL : unlink_idle(frames, best);
}

/* Frees large idle frames, which are no longer needed after a reader has caught up. */
static void free_unneeded(struct krc_frames *frames)
{
    for (struct krc_frame **link = &frames->idle; *link != NULL;) {
        if ((*link)->chunk.capacity > LARGE && ++(*link)->passed_over >= LARGE_PATIENCE)
            free_frame(unlink_idle(frames, link));
        else
            link = &(*link)->next;
    }
}

/* Adds headroom to large sizes.  Full responses differ a little in size, and should fit into the
 * same frame. */
static size_t capacity_for(size_t len)
{
    return len > LARGE ? len + len / 16 : len < LEAST ? LEAST : len;
}

/* Makes a frame for `len` bytes.  It resizes a smaller idle frame if possible, or any idle frame if
 * the pool is full. */
static struct krc_frame *make(struct krc_frames *frames, size_t len)
{
    size_t capacity = capacity_for(len);
    struct krc_frame *frame = find_smaller(frames, len);
    if (frame == NULL && frames->idle_count == IDLE_MAX)
        frame = unlink_idle(frames, &frames->idle);
    if (frame == NULL)
        frame = calloc(1, sizeof *frame);
    if (frame == NULL)
        return NULL;
    /* Resizing keeps the old pages, whereas each new page would cost a page fault. */
    uint8_t *data = realloc(frame->chunk.data, capacity);
    if (data == NULL) {
        free_frame(frame);
        return NULL;
    }
    if (capacity > LARGE)
        krc_advise_huge_pages(data, capacity);
    frame->frames = frames;
    frame->chunk = (struct krc_chunk){.data = data, .capacity = capacity, .gone = frame_gone};
    return frame;
}

struct krc_frame *krc_frame_take(struct krc_frames *frames, size_t len)
{
    struct krc_frame *frame = find_idle(frames, len);
    if (frame == NULL)
        frame = make(frames, len);
    if (frame == NULL)
        return NULL;
    free_unneeded(frames);
    frame->chunk.len = len;
    frame->chunk.holders = 1;
    frame->readers = 0;
    frame->undrained = NULL;
    frames->held += frame->chunk.capacity;
    frames->used++;
    return frame;
}

const char *krc_other_protocol(const uint8_t prefix[4])
{
    if (memcmp(prefix, "HTTP", 4) == 0)
        return "an HTTP server, not a Kafka broker";
    if ((prefix[0] == 0x15 || prefix[0] == 0x16) && prefix[1] == 3)
        return "the listener uses TLS; set security.protocol to SSL or SASL_SSL";
    return NULL;
}
