/*
 * Decides, from the timestamps of batches, when a new output file begins.
 */
#include "output/rotation.h"

#include "store_tables/sinks.h"

/* In random order, less than one stray batch follows another in order on average, so doubt grows. */
enum { DOUBT_STEP = 2, DOUBT_MAX = 64 };

/* Whether a timestamp can be one in milliseconds. */
static bool is_usable(int64_t time_ms)
{
    return time_ms >= 0 && time_ms < INT64_C(10000000000000); /* the year 2286 */
}

/* Ends a series of stray batches; `next_ms` begins another, unless it is -1. */
static void end_series(struct krc_late_batches *late, int64_t next_ms)
{
    if (late->newest_ms >= 0)
        late->doubt = late->doubt < DOUBT_MAX - DOUBT_STEP ? late->doubt + DOUBT_STEP : DOUBT_MAX;
    late->newest_ms = next_ms;
}

/* Returns whether the stray batches have shown that their time is the right one. */
static bool take_stray(int64_t period_ms, int64_t newest_ms, struct krc_late_batches *late,
                       int64_t time_ms)
{
    int64_t periods_ahead = time_ms / period_ms - late->newest_ms / period_ms;
    bool changes_side = (time_ms > newest_ms) != (late->newest_ms > newest_ms);
    if (late->newest_ms < 0 || periods_ahead < -1 || changes_side) {
        end_series(late, time_ms);
        return false;
    }
    if (time_ms > late->newest_ms)
        late->newest_ms = time_ms;
    if (late->doubt == 0)
        return periods_ahead > 0;
    late->doubt--;
    return false;
}

bool krc_rotation_step(int64_t period_ms, int64_t *newest_ms, struct krc_late_batches *late,
                       int64_t time_ms)
{
    if (!is_usable(time_ms))
        return false;
    if (!is_usable(*newest_ms)) /* none yet, or a wrong one that a release stored */
        *newest_ms = time_ms;
    int64_t periods_ahead = time_ms / period_ms - *newest_ms / period_ms;
    bool reaches_wrong = *newest_ms < late->wrong_ms && late->wrong_ms <= time_ms;
    bool is_stray = periods_ahead < -1 || (periods_ahead > 1 && reaches_wrong);
    if (is_stray && reaches_wrong && time_ms == late->wrong_ms)
        return false;
    if (is_stray ? !take_stray(period_ms, *newest_ms, late, time_ms) : time_ms <= *newest_ms)
        return false;
    end_series(late, -1);
    if (time_ms < *newest_ms)
        late->wrong_ms = *newest_ms;
    *newest_ms = time_ms;
    return periods_ahead != 0;
}

bool krc_rotation_take(int64_t period_ms, int64_t *newest_ms, struct krc_late_batches *late,
                       const struct krc_item *item)
{
    const struct krc_batch_header *header = &item->batch.header;
    int64_t time_ms = header->magic == 2 ? header->max_timestamp : item->records.max_timestamp;
    if (period_ms == 0) {
        *newest_ms = time_ms > *newest_ms ? time_ms : *newest_ms;
        return false;
    }
    if (header->magic == 2 && !is_usable(time_ms))
        time_ms = header->base_timestamp; /* that of its first record may be right */
    return krc_rotation_step(period_ms, newest_ms, late, time_ms);
}
