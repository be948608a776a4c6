/* Sleeps between two attempts. */
#include "util/retry_pause.h"

#include <limits.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/random.h"
#include "base/retry.h"

void krc_retry_pause(struct krc_retry *r, int64_t end_ms)
{
    enum { SLICE_MS = 20 };
    uint64_t random;
    if (krc_random_seed(&random, NULL) < 0)
        random = 0;
    int64_t ms = krc_retry_wait_ms(r->first_ms, r->most_ms, r->failures, random);
    r->failures += r->failures < INT_MAX;
    for (ms = krc_least(ms, end_ms - krc_monotonic_ms());
         ms > 0 && !krc_is_interrupted(&r->interrupt); ms -= SLICE_MS)
        r->sleep((int)krc_least(ms, SLICE_MS));
}
