/* Exponential backoff for retries.  The backoff resets only on progress. */
#ifndef KRC_KAFKA_CLUSTER_BROKER_BACKOFF_H
#define KRC_KAFKA_CLUSTER_BROKER_BACKOFF_H

#include "kafka/cluster/broker/link.h"

/* The state of a backoff.  A zeroed struct allows an immediate attempt. */
struct krc_backoff {
    int64_t not_before_ms; /* the earliest time for the next attempt, compared with link->now_ms */
    int failures;          /* failures and repetitions since the last progress */
};

/* Backs off after a failure: for retry.backoff.ms, doubled each time, up to
 * retry.backoff.max.ms. */
void krc_backoff_fail(struct krc_link *link, struct krc_backoff *backoff);

/* Schedules a retry that a response has asked for.  The first retry is immediate; further retries
 * without progress back off like failures. */
void krc_backoff_repeat(struct krc_link *link, struct krc_backoff *backoff);

/* Resets the backoff after progress.  A response alone is not progress, because the broker may send
 * the same response every time. */
void krc_backoff_clear(struct krc_backoff *backoff);

/* Resets the backoff for a new request, which earlier failures must not delay.  A running wait is
 * limited to the wait after a first failure. */
void krc_backoff_restart(const struct krc_link *link, struct krc_backoff *backoff);

bool krc_backoff_waits(const struct krc_link *link, const struct krc_backoff *backoff);

/* Calls krc_retry_wait_ms with the link's random number generator. */
int64_t krc_backoff_ms(struct krc_link *link, int64_t first, int64_t most, int failures);

#endif
