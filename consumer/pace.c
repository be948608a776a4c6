/*
 * Adapts the size of a member's batches to its speed.
 */
#include "consumer/pace.h"

#include "base/bytes.h"

enum {
    /* Batches grow again only after this many max.poll.interval.ms, so that the slow records are
     * committed first. */
    CALM_INTERVALS = 10,
    SHRINK_MAX = 16, /* the largest divisor, so that a suspended process gets no tiny batches */
    STRIKES_MAX = 3,
};

void krc_pace_poll(struct krc_pace *pace, int64_t now_ms, int64_t allowed_ms, int64_t configured)
{
    if (pace->handed.records > 0) {
        pace->took_ms = now_ms - pace->polled_ms;
        pace->slow = pace->took_ms >= allowed_ms ? pace->handed : (struct krc_paced_batch){0};
        if (pace->handed.records == pace->records_max && pace->took_ms < allowed_ms / 4 &&
            now_ms - pace->shrunk_ms > CALM_INTERVALS * allowed_ms)
            pace->records_max = krc_least(2 * pace->records_max, configured);
        pace->handed.records = 0;
    }
    pace->polled_ms = now_ms;
}

/*
 * Returns whether the same record has been too slow STRIKES_MAX times.  Slow records of several
 * partitions may alternate, so the suspect is replaced at doubling intervals.
 */
static bool is_hopeless(struct krc_pace *pace, const struct krc_paced_batch *slow)
{
    const struct krc_paced_batch *suspect = &pace->suspect;
    if (slow->topic == suspect->topic && slow->partition == suspect->partition &&
        slow->offset == suspect->offset)
        return ++pace->strikes >= STRIKES_MAX;
    pace->others++;
    if ((pace->others & (pace->others - 1)) == 0) {
        pace->suspect = *slow;
        pace->strikes = 1;
    }
    return false;
}

enum krc_pace_verdict krc_pace_lost(struct krc_pace *pace, int64_t now_ms, int64_t allowed_ms)
{
    struct krc_paced_batch slow = pace->slow;
    pace->slow.records = 0;
    if (krc_pace_is_flush_slow(pace, allowed_ms)) {
        pace->is_flush_new = false;
        return ++pace->flush_strikes >= STRIKES_MAX ? KRC_PACE_HOPELESS_FLUSH : KRC_PACE_BLAMELESS;
    }
    if (slow.records == 0)
        return KRC_PACE_BLAMELESS;
    pace->shrunk_ms = now_ms;
    if (slow.records == 1)
        return is_hopeless(pace, &slow) ? KRC_PACE_HOPELESS : KRC_PACE_BLAMELESS;
    int64_t fitting = slow.records * allowed_ms / (3 * pace->took_ms);
    pace->records_max = krc_greatest(1, krc_greatest(fitting, slow.records / SHRINK_MAX));
    return KRC_PACE_SHRUNK;
}
