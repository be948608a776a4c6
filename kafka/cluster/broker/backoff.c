/*
 * Backoff times, randomized and aligned so that retries happen together.
 */
#include "kafka/cluster/broker/backoff.h"

#include "base/retry.h"

int64_t krc_backoff_ms(struct krc_link *link, int64_t first, int64_t most, int failures)
{
    return krc_retry_wait_ms(first, most, failures, krc_random(link));
}

/* Rounds a retry time up to a common grid, so that many failed partitions are retried together.
 * The wait grows by at most an eighth, and is rounded down instead if it would end after
 * `latest_ms`. */
static int64_t align(int64_t now_ms, int64_t wait, int64_t latest_ms)
{
    int64_t step = 1;
    while (step <= wait / 16)
        step *= 2;
    int64_t at_ms = (now_ms + wait + step - 1) / step * step;
    return at_ms > latest_ms && at_ms - step > now_ms ? at_ms - step : at_ms;
}

static void put_off(struct krc_link *link, struct krc_backoff *backoff, int doublings)
{
    const struct krc_cluster_settings *s = &link->settings;
    int64_t first = s->retry_backoff_ms, most = s->retry_backoff_max_ms;
    int64_t wait = krc_backoff_ms(link, first, most, doublings);
    backoff->not_before_ms =
        align(link->now_ms, wait, link->now_ms + (first > most ? first : most));
}

void krc_backoff_fail(struct krc_link *link, struct krc_backoff *backoff)
{
    put_off(link, backoff, backoff->failures++);
}

void krc_backoff_repeat(struct krc_link *link, struct krc_backoff *backoff)
{
    if (backoff->failures > 0)
        put_off(link, backoff, backoff->failures - 1);
    else
        backoff->not_before_ms = link->now_ms;
    backoff->failures++;
}

void krc_backoff_clear(struct krc_backoff *backoff)
{
    *backoff = (struct krc_backoff){0};
}

void krc_backoff_restart(const struct krc_link *link, struct krc_backoff *backoff)
{
    if (backoff->failures > 1)
        backoff->not_before_ms =
            krc_sooner(backoff->not_before_ms, link->now_ms + link->settings.retry_backoff_ms);
    backoff->failures = 0;
}

bool krc_backoff_waits(const struct krc_link *link, const struct krc_backoff *backoff)
{
    return backoff->not_before_ms > link->now_ms;
}
