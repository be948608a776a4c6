/* Adapts the size of remote reads to the broker's delay. */
#include "kafka/cluster/fetch/remote_size.h"

#include "base/bytes.h"
#include "kafka/protocol/fetch.h"

enum {
    REMOTE_BYTES_MIN = 32 << 10,
    REMOTE_SMALL_BYTES = 1 << 20, /* only a dropped read lowers the limit below this size */
    REMOTE_GROWTH_MAX = 4,
    /* Half of the broker's queue (remote.log.reader.max.pending.tasks), which all clients share. */
    REMOTE_PARTITIONS_MAX = 50,
    REMOTE_CAUTIOUS_RESPONSES = 8,
};

struct krc_remote_size krc_remote_size_initial(int64_t partition_bytes)
{
    return (struct krc_remote_size){KRC_REMOTE_READERS, partition_bytes, .base_ms = INT32_MAX};
}

/* Returns the delay to aim at.  A base beyond the usual deadline shows that this broker allows more. */
static int64_t aimed_delay_ms(const struct krc_remote_size *s)
{
    return s->base_ms +
           krc_greatest((KRC_REMOTE_DEADLINE_MS - s->base_ms) * 3 / 5, s->base_ms / 12);
}

/* A prompt response with some records shows only that the request had too many partitions. */
static void shrink_after_drop(struct krc_remote_size *s, const struct krc_remote_response *r)
{
    s->partitions = r->filled > 0 ? r->filled : krc_greatest(1, r->empty / 2);
    if (r->filled > 0 && r->delay_ms < KRC_REMOTE_LATE_MS)
        return;
    s->bytes = krc_greatest(r->limit / (r->limit > REMOTE_SMALL_BYTES ? 4 : 2), REMOTE_BYTES_MIN);
    s->base_ms = INT32_MAX;
    s->cautious = REMOTE_CAUTIOUS_RESPONSES;
}

static void shrink_before_drop(struct krc_remote_size *s, const struct krc_remote_response *r)
{
    if (s->partitions > KRC_REMOTE_READERS)
        s->partitions -= KRC_REMOTE_READERS;
    else if (r->limit > REMOTE_SMALL_BYTES)
        s->bytes = r->limit * 3 / 4;
    else
        s->base_ms += (r->delay_ms - s->base_ms) / 16; /* the store may have become slower */
}

/* At worst, the delay grows in proportion to the size. */
static int64_t grown_remote_bytes(const struct krc_remote_size *s,
                                  const struct krc_remote_response *r)
{
    int64_t safe = r->limit * aimed_delay_ms(s) / (r->delay_ms + 1);
    if (s->cautious > 0)
        return r->limit + r->limit / 8;
    return krc_greatest(r->limit + r->limit / 8, krc_least(safe, REMOTE_GROWTH_MAX * r->limit));
}

/* More partitions than the broker has threads only save round trips, which matters if they are small. */
static int64_t grown_remote_partitions(const struct krc_remote_size *s,
                                       const struct krc_remote_response *r)
{
    int64_t safe = s->partitions * aimed_delay_ms(s) / (r->delay_ms + 1);
    if (s->partitions >= KRC_REMOTE_READERS && !r->wants_more)
        return krc_least(krc_greatest(1, safe / KRC_REMOTE_READERS) * KRC_REMOTE_READERS,
                         REMOTE_PARTITIONS_MAX);
    return krc_least(safe >= 2 * s->partitions ? 2 * s->partitions : s->partitions + 1,
                     KRC_REMOTE_READERS);
}

void krc_remote_size_answered(struct krc_remote_size *s, const struct krc_remote_response *r)
{
    s->batch_bytes = krc_greatest(r->batch_bytes, s->batch_bytes - s->batch_bytes / 8);
    if (r->empty > 0 && r->empty >= r->filled)
        shrink_after_drop(s, r);
    if (r->empty >= r->filled)
        return;
    s->base_ms = krc_least(s->base_ms, r->delay_ms);
    if (r->delay_ms > aimed_delay_ms(s) || r->is_link_slow) {
        shrink_before_drop(s, r);
        return;
    }
    if (r->wants_more)
        s->bytes = grown_remote_bytes(s, r);
    if (r->filled >= s->partitions || s->partitions > KRC_REMOTE_READERS)
        s->partitions = grown_remote_partitions(s, r);
    s->cautious -= s->cautious > 0;
}
