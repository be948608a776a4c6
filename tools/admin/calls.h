/*
 * Requests to a cluster that are sent together.
 */
#ifndef KRC_ADMIN_CALLS_H
#define KRC_ADMIN_CALLS_H

#include "consumer/driver/client.h"

/*
 * Sends them, and waits until all are answered, or the timeout. Each has its result in `rc`,
 * KRC_E_TIMEOUT if it was to be sent again. An error: no broker answered.
 */
int krc_make_calls(struct krc_client *client, struct krc_request *calls, size_t count,
                   krc_error *error) KRC_MUST_USE;

/* The same, but the timeout begins no sooner than `*paused_to_ms`, which the requests' takers may raise. */
int krc_make_throttled_calls(struct krc_client *client, struct krc_request *calls, size_t count,
                             const int64_t *paused_to_ms, krc_error *error) KRC_MUST_USE;

/* The same for requests that the caller has begun.  After its failure `rc`, only drops them. */
int krc_finish_calls(struct krc_client *client, struct krc_request *calls, size_t count, int rc,
                     krc_error *error) KRC_MUST_USE;

/* Runs the loop until that time.  KRC_E_INTERRUPTED has `why` it waited. */
int krc_pause_calls(struct krc_client *client, int64_t until_ms, const char *why,
                    krc_error *error) KRC_MUST_USE;

/* Allocates a copy of the `count` requests for each broker, and returns how many that makes. */
int krc_copy_for_brokers(struct krc_client *client, const struct krc_request *calls, size_t count,
                         struct krc_request **copies, krc_error *error) KRC_MUST_USE;

/* Sends the same request to each broker.  Fails with what `explain` says of the first error. */
int krc_call_brokers(struct krc_client *client, const struct krc_request *call,
                     int (*explain)(const struct krc_request *call, krc_error *error),
                     krc_error *error) KRC_MUST_USE;

#endif
