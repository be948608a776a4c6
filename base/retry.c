/*
 * Exponential backoff with jitter.
 */
#include "base/retry.h"

int64_t krc_retry_wait_ms(int64_t first, int64_t most, int failures, uint64_t random)
{
    int64_t wait = first > 0 ? first : 1; /* a wait of 0 could not grow by doubling */
    if (most < wait)
        most = wait;
    while (failures-- > 0 && wait < most)
        wait = wait < most / 2 ? wait * 2 : most;
    int64_t fifth = wait / 5, change = (int64_t)(random % (uint64_t)(2 * fifth + 1)) - fifth;
    return change < most - wait ? wait + change : most;
}
