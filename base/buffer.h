/*
 * A growing byte buffer.
 */
#ifndef KRC_BASE_BUFFER_H
#define KRC_BASE_BUFFER_H

#include <string.h>

#include "base/error.h"

struct krc_buffer {
    uint8_t *data;
    size_t len;      /* bytes in use */
    size_t capacity; /* bytes allocated */
};

/* Makes room for `capacity` bytes in total and keeps the content.  The allocation doubles, but not
 * beyond `limit`, which is at least `capacity`. */
int krc_buffer_reserve_within(struct krc_buffer *buffer, size_t capacity, size_t limit,
                              krc_error *error) KRC_MUST_USE;

/*
 * Like krc_buffer_reserve_within, but without a limit, which the caller must have checked.  It is
 * inline because it is called for each short piece of a JSON line.
 */
KRC_MUST_USE static inline int krc_buffer_reserve(struct krc_buffer *buffer, size_t capacity,
                                                  krc_error *error)
{
    if (capacity <= buffer->capacity)
        return KRC_OK;
    return krc_buffer_reserve_within(buffer, capacity, SIZE_MAX, error);
}

KRC_MUST_USE static inline int krc_buffer_append(struct krc_buffer *buffer, const void *data,
                                                 size_t len, krc_error *error)
{
    if (len == 0)
        return KRC_OK;
    KRC_TRY(krc_buffer_reserve(buffer, buffer->len + len, error));
    memcpy(buffer->data + buffer->len, data, len);
    buffer->len += len;
    return KRC_OK;
}

/* Frees the buffer if its capacity is above `keep`, so that one large use does not hold memory
 * forever. */
void krc_buffer_trim(struct krc_buffer *buffer, size_t keep);

void krc_buffer_swap(struct krc_buffer *a, struct krc_buffer *b);

/* Reduces the buffer's capacity to the bytes in use. */
void krc_buffer_shrink(struct krc_buffer *buffer);

void krc_buffer_free(struct krc_buffer *buffer);

/* Overwrites the content with zeros, then frees it: for secrets. */
void krc_buffer_wipe(struct krc_buffer *buffer);

#endif
