/*
 * Requests to a cluster that are sent together.
 */
#ifndef KRC_ADMIN_CALLS_H
#define KRC_ADMIN_CALLS_H

#include "consumer/driver/client.h"

/*
 * Sends the requests, and waits for all responses or the timeout.  Each request gets its result in
 * `rc`, which is KRC_E_TIMEOUT if it was still to be retried.  Returns an error if no broker
 * responded.
 */
int krc_make_calls(struct krc_client *client, struct krc_request *calls, size_t count,
                   krc_error *error) KRC_MUST_USE;

/*
 * Like krc_make_calls, but the timeout begins no sooner than `*paused_to_ms`, which the response
 * handlers may raise.
 */
int krc_make_throttled_calls(struct krc_client *client, struct krc_request *calls, size_t count,
                             const int64_t *paused_to_ms, krc_error *error) KRC_MUST_USE;

/*
 * Like krc_make_calls, for requests that the caller has already begun.  If `rc` is an error, only
 * drops the requests.
 */
int krc_finish_calls(struct krc_client *client, struct krc_request *calls, size_t count, int rc,
                     krc_error *error) KRC_MUST_USE;

/* Runs the event loop until `until_ms`.  The message of KRC_E_INTERRUPTED includes `why`. */
int krc_pause_calls(struct krc_client *client, int64_t until_ms, const char *why,
                    krc_error *error) KRC_MUST_USE;

/* Allocates a copy of the `count` requests for each broker, and returns the total number of
 * copies. */
int krc_copy_for_brokers(struct krc_client *client, const struct krc_request *calls, size_t count,
                         struct krc_request **copies, krc_error *error) KRC_MUST_USE;

/* Sends the same request to each broker.  Fails with what `explain` says of the first error. */
int krc_call_brokers(struct krc_client *client, const struct krc_request *call,
                     int (*explain)(const struct krc_request *call, krc_error *error),
                     krc_error *error) KRC_MUST_USE;

/* Runs offset queries, and fails with the first error of any query. */
int krc_list_all_offsets(krc *handle, struct krc_offset_query *queries, size_t count,
                         krc_error *error) KRC_MUST_USE;

/* For `is_obsolete` of a request to a leader: the leader has refused it, and the metadata confirms that
 * the topic is deleted.  Kafka calls that error retriable, but no retry would succeed. */
bool krc_call_has_lost_topic(struct krc_request *call);

#endif
