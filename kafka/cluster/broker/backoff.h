/*
 * Backoff: whatever is repeated waits longer each time, until there is progress.
 */
#ifndef KRC_KAFKA_CLUSTER_BROKER_BACKOFF_H
#define KRC_KAFKA_CLUSTER_BROKER_BACKOFF_H

#include "kafka/cluster/broker/link.h"

/* All zero: no backoff. */
struct krc_backoff {
    int64_t not_before_ms; /* by the link's clock */
    int failures;          /* failures and repetitions since the last progress */
};

/* After a failure: waits retry.backoff.ms, doubled each time, up to retry.backoff.max.ms. */
void krc_backoff_fail(struct krc_link *link, struct krc_backoff *backoff);

/* After an answer that asks for a repetition: immediate the first time; without progress since
 * then, like a failure. */
void krc_backoff_repeat(struct krc_link *link, struct krc_backoff *backoff);

/* After progress.  An answer alone is not progress: it may be the same every time. */
void krc_backoff_clear(struct krc_backoff *backoff);

/* For a new question, which earlier failures must not delay: it waits as after a first failure. */
void krc_backoff_restart(const struct krc_link *link, struct krc_backoff *backoff);

bool krc_backoff_waits(const struct krc_link *link, const struct krc_backoff *backoff);

/* krc_retry_wait_ms, with the link's random numbers. */
int64_t krc_backoff_ms(struct krc_link *link, int64_t first, int64_t most, int failures);

#endif
