/* The retry policy that is shared for brokers, token issuers, schema registries and buckets. */
#ifndef KRC_BASE_RETRY_H
#define KRC_BASE_RETRY_H

#include <stdbool.h>
#include <stdint.h>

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

#endif
