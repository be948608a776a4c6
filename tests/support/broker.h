/*
 * Answers requests as the brokers of tests/support/world.h.
 */
#ifndef KRC_TESTS_BROKER_H
#define KRC_TESTS_BROKER_H

#include "tests/support/frames.h"
#include "tests/support/world.h"

/* A request that a broker has received. */
struct broker_request {
    int32_t node;
    struct krc_arena arena; /* for the body */
    struct frame_request frame;
    bool is_begun;
    int16_t error_code; /* known before the answer: of the session or the group */
    char member_id[64]; /* the member of a group that sent it */
    char says[256];     /* for the trace: its content for the group */
    /* Fetch: */
    struct world_session *session; /* NULL: no session */
    int32_t session_id;
    bool is_full; /* the response has all partitions */
    struct world_part parts[WORLD_PARTS];
    int count;
    int64_t remote_ms; /* how long the response waits for remote reads */
};

/* Reads a request; one that is not valid fails the test. */
void broker_take(struct broker_request *request, int32_t node, const uint8_t *frame, size_t len);
void broker_drop(struct broker_request *request);

/* Starts a request: a broker handles one at a time per connection.  May be called again. */
void broker_begin(struct broker_request *request);

/* Whether the answer is due now.  Otherwise it waits for new data, or for other members of a group,
 * up to a limit. */
bool broker_has_news(const struct broker_request *request);
int64_t broker_patience_ms(const struct broker_request *request);

/* Appends the frame of the answer. */
void broker_answer(struct broker_request *request, struct krc_buffer *out);

/* "Fetch n1 t-0@5"; `details` adds more.  Requests that any broker can answer have no node. */
void broker_describe(const struct broker_request *request, bool details, char *text, size_t size);

/* ---- Shared by broker.c and broker_fetch.c --------------------------------------------------- */

void broker_begin_fetch(struct broker_request *request);
void broker_answer_fetch(struct broker_request *request, struct krc_fetch_response *response);

#endif
