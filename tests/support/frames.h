/*
 * The broker's side of the protocol: reads requests, writes responses.
 */
#ifndef KRC_TESTS_FRAMES_H
#define KRC_TESTS_FRAMES_H

#include "kafka/protocol/api.h"

struct frame_request {
    enum krc_api_name api;
    int16_t version;
    int32_t correlation_id;
    struct krc_bytes client_id;
    void *body; /* the request struct of the API */
};

/* Reads a request frame without its size.  Strings are views into `frame`; the body and its
 * arrays are in `arena`.  KRC_E_UNSUPPORTED: unknown API or version; other errors as
 * krc_response_read. */
int frame_read_request(const uint8_t *frame, size_t len, struct frame_request *request,
                       struct krc_arena *arena) KRC_MUST_USE;

/* Appends a response frame with its size.  Values that the version does not support fail the
 * test. */
void frame_write_response(struct krc_buffer *out, enum krc_api_name api, int16_t version,
                          int32_t correlation_id, const void *response);

#endif
