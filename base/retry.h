/*
 * The one policy for trying again, be it a broker, a token's issuer, a schema registry or a bucket.
 */
#ifndef KRC_BASE_RETRY_H
#define KRC_BASE_RETRY_H

#include "base/interrupt.h"

/* The wait after so many earlier failures: doubled with each, changed by up to 20 percent according to
 * `random`, and at most `most`. */
int64_t krc_retry_wait_ms(int64_t first, int64_t most, int failures, uint64_t random);

/* Whether another attempt may get another HTTP status. */
static inline bool krc_status_may_pass(int status)
{
    return status >= 500 || status == 408 || status == 429;
}

/* For a caller that may block.  `failures` begins as 0. */
struct krc_retry {
    int64_t first_ms, most_ms;
    struct krc_interrupt interrupt;
    void (*sleep)(int ms);
    int failures;
};

/* Waits for the next attempt, but not beyond `end_ms` of the monotonic clock, or an interrupt. */
void krc_retry_pause(struct krc_retry *retry, int64_t end_ms);

#endif
