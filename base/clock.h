/* The wall clock and the monotonic clock, in milliseconds. */
#ifndef KRC_BASE_CLOCK_H
#define KRC_BASE_CLOCK_H

#include <stdint.h>

/* Milliseconds since 1970-01-01 UTC. */
int64_t krc_now_ms(void);

/* Returns the time of a clock that never goes back, for measuring durations. */
int64_t krc_monotonic_ms(void);

#endif
