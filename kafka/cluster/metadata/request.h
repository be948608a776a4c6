/* A request to the broker in charge, resent until there is a response or a final error. */
#ifndef KRC_KAFKA_CLUSTER_METADATA_REQUEST_H
#define KRC_KAFKA_CLUSTER_METADATA_REQUEST_H

#include "kafka/cluster/metadata/coordinator.h"
#include "kafka/cluster/metadata/topics.h"
#include "kafka/protocol/rights.h"

struct krc_request;

/* What to do after a response. */
enum krc_response_action {
    KRC_RESPONSE_FINAL, /* done, with the `rc` that `take` has set */
    KRC_RESPONSE_RETRY, /* resend later */
    KRC_RESPONSE_MOVED, /* find the new broker in charge, and resend */
};

/* Handles the response, which is valid during the call.  Sets `*code` to the error code that
 * messages should show. */
typedef enum krc_response_action krc_response_handler(struct krc_request *request,
                                                      const struct krc_response *response,
                                                      int16_t *code);

struct krc_request {
    /* The destination is the first of these that is set: a coordinator, a partition's leader, or
     * `node_id`.  If `node_id` is -1, any broker will do. */
    struct krc_coordinator *coordinator;
    struct krc_topic *topic;
    int32_t partition;
    int32_t node_id;
    enum krc_purpose purpose;
    /* What to send. */
    const struct krc_api *api;
    int16_t highest;  /* API version to use at most; 0: no limit */
    const void *body; /* must stay valid until the request is done or dropped */
    int32_t wait_ms;  /* how long the broker may delay the response */
    /* After a lost response the broker may still handle the request, so IF_ANSWERED resends only
     * after an error code.  A request that is not resent ends with KRC_E_IO. */
    enum { KRC_RESEND_ALWAYS, KRC_RESEND_IF_ANSWERED, KRC_RESEND_NEVER } resend;
    krc_response_handler *take;
    /* Called before each send, if not NULL.  If it returns true, the request ends with
     * KRC_E_REFUSED instead. */
    bool (*is_obsolete)(struct krc_request *request);
    void *arg;

    enum { KRC_REQUEST_IDLE, KRC_REQUEST_OPEN, KRC_REQUEST_SENT, KRC_REQUEST_DONE } state;
    int rc; /* the result once the request is DONE; krc_request_explain describes an error */
    int16_t error_code; /* the error code of the newest response, or 0 */
    int16_t version;    /* the API version with which the request was last sent */
    int64_t sent_ms;    /* when the last request was sent */
    bool was_sent;      /* the request was sent at least once */
    char why[200];      /* why the request has failed, if `error_code` does not say */
    struct krc_backoff backoff;
    struct krc_request_sent *sent;
    struct krc_request *next, **back;
};

struct krc_requests {
    struct krc_link *link;
    struct krc_nodes *nodes;
    struct krc_metadata *metadata;
    struct krc_coordinators *coordinators;
    struct krc_request *open, *sent;
    struct krc_stall stall;
};

/* Returns the invariant that is violated, or NULL if all invariants hold (base/check.h). */
const char *krc_request_check(const struct krc_request *request);

/* Starts a request.  Set all fields up to `arg`; the others are zero or left from an earlier
 * use. */
void krc_request_begin(struct krc_requests *requests, struct krc_request *request);

/* Returns whether the request has begun, and has neither ended nor been dropped. */
static inline bool krc_request_is_pending(const struct krc_request *request)
{
    return request->state == KRC_REQUEST_OPEN || request->state == KRC_REQUEST_SENT;
}

/* Cancels the request, whatever its state. */
void krc_request_drop(struct krc_request *request);

/* Writes the error message for a failed request, and returns the request's error code. */
int krc_request_explain(const struct krc_request *request, krc_error *error);

/* Returns what to do about an error code of a coordinator.  After a final error `rc` is
 * KRC_E_REFUSED. */
enum krc_response_action krc_request_action(struct krc_request *request, int16_t error_code);

/* Reports a request that is being retried after an error.  Skips `explained`, which its owner
 * reports. */
void krc_requests_look(struct krc_requests *requests, const struct krc_request *explained,
                       struct krc_stall_scan *scan);

/* Sends what is due; returns when to call again. */
int64_t krc_requests_tick(struct krc_requests *requests);

#endif
