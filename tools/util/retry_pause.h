/* Sleeps between two attempts, for callers that may block. */
#ifndef KRC_UTIL_RETRY_PAUSE_H
#define KRC_UTIL_RETRY_PAUSE_H

#include "base/interrupt.h"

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
