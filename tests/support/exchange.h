/*
 * Writes and reads the frames of requests and responses, in either direction.  Frames begin with
 * their size; the correlation id is EXCHANGE_ID, the client id "krc".
 */
#ifndef KRC_TESTS_EXCHANGE_H
#define KRC_TESTS_EXCHANGE_H

#include "kafka/protocol/api.h"

enum { EXCHANGE_ID = 0x01020304 };

/* A request or response of an API in a version. */
struct exchange {
    enum krc_api_name api;
    bool response;
    int16_t version;
};

void exchange_write(const struct exchange *x, struct krc_buffer *out, const void *message);

/* `*message` is allocated in the arena.  The test fails if a frame of something else is
 * accepted. */
int exchange_read(const struct exchange *x, const uint8_t *frame, size_t len, void **message,
                  struct krc_arena *arena) KRC_MUST_USE;

/* Calls `check` for each API, direction and version. */
void exchange_each(void (*check)(const struct exchange *x));

#endif
