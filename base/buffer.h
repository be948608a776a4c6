/*
 * A growing byte buffer.
 */
#ifndef KRC_BASE_BUFFER_H
#define KRC_BASE_BUFFER_H

#include "base/error.h"

struct krc_buffer {
    uint8_t *data;
    size_t len;      /* bytes in use */
    size_t capacity; /* bytes allocated */
};

/* Makes room for `capacity` bytes in total and keeps the content.  The allocation at least
 * doubles.  The caller has checked its own limit. */
int krc_buffer_reserve(struct krc_buffer *buffer, size_t capacity, krc_error *error) KRC_MUST_USE;

/* The same, but never allocates more than `limit` bytes, which is at least `capacity`. */
int krc_buffer_reserve_within(struct krc_buffer *buffer, size_t capacity, size_t limit,
                              krc_error *error) KRC_MUST_USE;

int krc_buffer_append(struct krc_buffer *buffer, const void *data, size_t len,
                      krc_error *error) KRC_MUST_USE;

/* Frees the buffer if its capacity is above `keep`, so that one large use does not hold memory
 * forever. */
void krc_buffer_trim(struct krc_buffer *buffer, size_t keep);

void krc_buffer_swap(struct krc_buffer *a, struct krc_buffer *b);

/* Frees the unused part. */
void krc_buffer_shrink(struct krc_buffer *buffer);

void krc_buffer_free(struct krc_buffer *buffer);

/* Overwrites the content with zeros, then frees it: for secrets. */
void krc_buffer_wipe(struct krc_buffer *buffer);

#endif
