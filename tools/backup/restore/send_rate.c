/*
 * Measures how fast the target accepts batches, and sizes the send queue accordingly.
 *
 * While the queue is what limits the rate, it doubles in each round trip, as TCP's window does.  It must
 * not grow faster: a quota lets the bytes of 11 s pass at once, and the queue must still drain in time.
 */
#include "backup/restore/send_rate.h"

#include "base/bytes.h"

enum {
    SEND_PERIOD_MS = 2000,
    SEND_PERIODS_MAX = 5,
    SEND_FIRST_BYTES = 256 << 10,
    SEND_BATCH_MIN = 16 << 10,
    TRANSACTION_MS_MAX = 900000, /* the brokers' default limit */
    SLOW_BYTES_PER_MS = 32,
};

static int64_t recent_bytes_of(const struct krc_send_rate *rate)
{
    return rate->measured_ms != 0 ? rate->recent_bytes : SEND_FIRST_BYTES;
}

void krc_send_rate_queued(struct krc_send_rate *rate, size_t bytes, int64_t now_ms)
{
    rate->queued_bytes += bytes;
    rate->recent_bytes = recent_bytes_of(rate);
    if (rate->measured_ms == 0)
        rate->measured_ms = now_ms;
}

/* At a steady rate, the sum becomes the bytes of one period, whatever the size of the batches. */
void krc_send_rate_acknowledged(struct krc_send_rate *rate, size_t bytes, int32_t throttle_ms,
                                int64_t now_ms)
{
    int64_t until_ms = krc_greatest(rate->measured_ms, now_ms + krc_greatest(throttle_ms, 0));
    rate->recent_bytes = (rate->recent_bytes + (int64_t)bytes) * SEND_PERIOD_MS /
                         (SEND_PERIOD_MS + until_ms - rate->measured_ms);
    rate->measured_ms = rate->excused_ms = until_ms;
    rate->is_throttled |= throttle_ms > 0;
}

int64_t krc_send_rate_queue_limit(const struct krc_send_rate *rate, int64_t wanted)
{
    int64_t recent = recent_bytes_of(rate);
    return krc_greatest(recent + SEND_BATCH_MIN, krc_least(wanted, SEND_PERIODS_MAX * recent));
}

/* The sum is also low if there was little to send. */
bool krc_send_rate_splits(const struct krc_send_rate *rate, int64_t bytes)
{
    return rate->longest_round_ms / SEND_PERIODS_MAX > SEND_PERIOD_MS &&
           bytes > recent_bytes_of(rate) + SEND_FIRST_BYTES;
}

int64_t krc_send_rate_batch_limit(const struct krc_send_rate *rate, int partitions)
{
    return krc_greatest(recent_bytes_of(rate) / 2 / partitions, SEND_BATCH_MIN);
}

int32_t krc_send_rate_transaction_ms(const struct krc_send_rate *rate, int64_t largest_batch)
{
    int64_t ms = krc_greatest(2 * rate->longest_round_ms, largest_batch / SLOW_BYTES_PER_MS);
    return (int32_t)krc_least(krc_greatest(ms, KRC_TRANSACTION_MS_MIN), TRANSACTION_MS_MAX);
}
