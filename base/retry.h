/* The retry policy that is shared for brokers, token issuers, schema registries and buckets. */
#ifndef KRC_BASE_RETRY_H
#define KRC_BASE_RETRY_H

#include "base/interrupt.h"

/*
 * Returns the backoff after `failures` earlier failures.  It starts at `first`, doubles with each
 * failure, has up to 20 percent of jitter from `random`, and is at most `most`.
 */
int64_t krc_retry_wait_ms(int64_t first, int64_t most, int failures, uint64_t random);

/* Returns whether an HTTP status is retriable. */
static inline bool krc_status_is_retriable(int status)
{
    return status >= 500 || status == 408 || status == 429;
}

/* The retry state of a caller that may block.  `failures` starts at 0. */
struct krc_retry {
    int64_t first_ms, most_ms;
    struct krc_interrupt interrupt;
    void (*sleep)(int ms);
    int failures;
};

/* Waits for the next attempt, but not beyond `end_ms` of the monotonic clock, or an interrupt. */
void krc_retry_pause(struct krc_retry *retry, int64_t end_ms);

#endif
