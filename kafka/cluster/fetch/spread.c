/* Starts, evaluates and ends the use of several connections, based on response times. */
#include "kafka/cluster/fetch/spread.h"

#include "base/bytes.h"
#include "kafka/cluster/fetch/window.h"

enum {
    /* More connections are tried only if the backlog would take this many round trips.  Opening
     * them and ramping them up takes a third as long. */
    BACKLOG_TRIPS = 32,
    /* If the smallest fetch takes this many round trips, the cause is not the send buffer. */
    NARROW_TRIPS = 64,
    /* A fetch is sized to take this many round trips.  Larger fetches would leave connections idle
     * at the end of a backlog. */
    FETCH_TRIPS = 4,
    BUSY_BROKER_MS = 500, /* a busy broker nearby may seem distant and slow for this long */
    RECENT_MS = 4000,
    READER_PAUSE_MS = 1000,
    FAILED_TRIAL_PAUSE_MS = 10000,
    QUOTA_PAUSE_MS = 60000,
};

/* Returns how many connections the backlog justifies.  Each needs enough data for two fetches. */
static int64_t useful_connections(const struct krc_spread_response *r)
{
    return krc_least(r->behind, r->backlog_bytes / (2 * r->least_bytes));
}

static int64_t single_would_take_ms(const struct krc_spread *spread, int64_t bytes)
{
    return spread->single_ms * bytes / spread->single_bytes;
}

/* Measures the throughput of one connection over consecutive slow responses.  A response is slow if
 * it takes three round trips or more. */
static void measure_single(struct krc_spread *spread, const struct krc_spread_response *r)
{
    if (r->bytes == 0 || r->waited_ms < r->round_trip_ms * 3 / 2) {
        spread->single_bytes = spread->single_ms = 0;
        return;
    }
    int divisor = spread->single_ms > RECENT_MS ? 2 : 1;
    spread->single_bytes = spread->single_bytes / divisor + r->bytes;
    spread->single_ms = spread->single_ms / divisor + r->waited_ms + r->round_trip_ms;
}

/* Returns whether the broker's send buffer seems to limit throughput.  Links with very low
 * bandwidth are excluded, because parallel requests could time out on them. */
static bool seems_bound_by_buffer(const struct krc_spread *spread,
                                  const struct krc_spread_response *r)
{
    return spread->single_ms > (r->round_trip_ms < KRC_FAR_MS ? BUSY_BROKER_MS : 0) &&
           single_would_take_ms(spread, r->least_bytes) <=
               krc_least(NARROW_TRIPS * r->round_trip_ms, 2 * r->timeout_ms / r->allowed);
}

static bool is_worth_a_trial(const struct krc_spread *spread, const struct krc_spread_response *r)
{
    return r->now_ms >= spread->no_trial_before_ms && seems_bound_by_buffer(spread, r) &&
           useful_connections(r) > 1 &&
           single_would_take_ms(spread, r->backlog_bytes) >= BACKLOG_TRIPS * r->round_trip_ms;
}

static enum krc_spread_state state_after_single(const struct krc_spread *spread,
                                                const struct krc_spread_response *r)
{
    if (!is_worth_a_trial(spread, r))
        return KRC_SPREAD_SINGLE;
    return spread->single_bytes > r->least_bytes * 3 / 2 ? KRC_SPREAD_TRYING : KRC_SPREAD_UNSURE;
}

static void begin_period(struct krc_spread *spread, enum krc_spread_state state, int64_t now_ms)
{
    spread->state = state;
    spread->period_bytes = 0;
    spread->period_began_ms = now_ms;
}

static void end_spreading(struct krc_spread *spread)
{
    *spread = (struct krc_spread){.no_trial_before_ms = spread->no_trial_before_ms,
                                  .failed_trials = spread->failed_trials};
}

/* Decides at the end of each period whether to keep several connections.  A period is long enough
 * that connection setup, and responses that are still arriving, matter little. */
static void judge_period(struct krc_spread *spread, const struct krc_spread_response *r)
{
    enum { LEAST_MS = 1000, TRIPS = 32, FETCHES = 8, GAIN_PERCENT = 120, DOUBLINGS_MAX = 7 };
    int64_t period_ms = r->now_ms - spread->period_began_ms;
    spread->period_bytes += r->bytes;
    if (period_ms < LEAST_MS + TRIPS * r->round_trip_ms +
                        FETCHES * single_would_take_ms(spread, r->least_bytes))
        return;
    if (single_would_take_ms(spread, spread->period_bytes) >= period_ms * GAIN_PERCENT / 100) {
        spread->failed_trials = 0;
        begin_period(spread, KRC_SPREAD_KEPT, r->now_ms);
        return;
    }
    if (spread->state == KRC_SPREAD_TRYING && useful_connections(r) > 1)
        spread->no_trial_before_ms =
            r->now_ms +
            (FAILED_TRIAL_PAUSE_MS << krc_least(spread->failed_trials++, DOUBLINGS_MAX));
    end_spreading(spread);
}

void krc_spread_answered(struct krc_spread *spread, const struct krc_spread_response *r)
{
    if (r->now_ms - r->took_ms - spread->answered_ms > READER_PAUSE_MS)
        end_spreading(spread);
    if (r->is_throttled)
        spread->no_trial_before_ms = r->now_ms + QUOTA_PAUSE_MS;
    if (r->is_throttled || r->allowed <= 1 || r->round_trip_ms <= KRC_NEAR_MS) {
        end_spreading(spread);
    } else if (spread->state >= KRC_SPREAD_TRYING) {
        judge_period(spread, r);
    } else {
        measure_single(spread, r);
        begin_period(spread, state_after_single(spread, r), r->now_ms);
    }
    spread->answered_ms = r->now_ms;
    if (spread->state < KRC_SPREAD_TRYING)
        return;
    spread->connections =
        (int)krc_least(r->allowed, krc_greatest(spread->connections, useful_connections(r)));
    if (r->bytes > r->least_bytes / 2)
        spread->fetch_bytes = r->bytes * FETCH_TRIPS * r->round_trip_ms / (r->took_ms + 1);
}

/* Kafka's default send buffer of 100 KiB passes 110 to 400 KB per round trip, depending on the
 * congestion control. */
int64_t krc_spread_small_buffer(const struct krc_spread *spread,
                                const struct krc_spread_response *r)
{
    enum { SMALL_FROM = 64 << 10, SMALL_TO = 512 << 10 };
    if (spread->state != KRC_SPREAD_SINGLE || spread->single_ms < RECENT_MS / 2 || r->behind != 1)
        return 0;
    int64_t bytes = spread->single_bytes * r->round_trip_ms / spread->single_ms;
    return bytes >= SMALL_FROM && bytes <= SMALL_TO ? bytes : 0;
}
