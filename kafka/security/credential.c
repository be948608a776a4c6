/*
 * Computes when a credential has to be renewed.
 */
#include "kafka/security/credential.h"

#include "base/random.h"

int64_t krc_renewal_ms(const struct krc_renewal *r, int64_t start_ms, int64_t end_ms,
                       int64_t now_ms)
{
    uint64_t random;
    if (krc_random_seed(&random, NULL) < 0)
        random = 0;
    int64_t share = r->factor + (int64_t)(random % (uint64_t)(r->jitter + 1));
    share = share < 1000 ? share : 1000;
    int64_t earliest_ms = now_ms + r->min_period_ms, latest_ms = end_ms - r->buffer_ms;
    if (earliest_ms > latest_ms)
        return now_ms + (end_ms - now_ms) * share / 1000;
    int64_t at_ms = start_ms + (end_ms - start_ms) * share / 1000;
    return at_ms > latest_ms ? latest_ms : at_ms < earliest_ms ? earliest_ms : at_ms;
}
