/*
 * Advances the probes that find out why a partition gets empty responses, and limits their share of
 * a broker's time.
 */
#include "kafka/cluster/fetch/probe.h"

/* clang-format off */
static const struct {
    enum krc_fetch_purpose request;
    int32_t lasts_ms;
} steps[] = {
    [KRC_PROBE_THROTTLED]   = {KRC_FETCH_USUAL,     KRC_PROBE_INTERVAL_MS},
    [KRC_PROBE_BEHIND]      = {KRC_FETCH_USUAL,     KRC_PROBE_INTERVAL_MS},
    [KRC_PROBE_SUSPECT]     = {KRC_FETCH_ALONE,     0},
    [KRC_PROBE_FIRST_WAIT]  = {KRC_FETCH_FULL_WAIT, KRC_FULL_WAIT_MS},
    [KRC_PROBE_SECOND_WAIT] = {KRC_FETCH_FULL_WAIT, KRC_FULL_WAIT_MS},
    [KRC_PROBE_SILENT]      = {KRC_FETCH_USUAL,     KRC_PROBE_INTERVAL_MS - 3 * KRC_FULL_WAIT_MS},
    [KRC_PROBE_LAST_WAIT]   = {KRC_FETCH_FULL_WAIT, KRC_FULL_WAIT_MS},
    [KRC_PROBE_LASTING]     = {KRC_FETCH_AGAIN,     KRC_PROBE_INTERVAL_MS},
};
/* clang-format on */

static void enter(struct krc_probe *probe, enum krc_probe_state state, int64_t now_ms)
{
    probe->state = state;
    probe->stage++;
    probe->due_ms = now_ms + steps[state].lasts_ms;
}

/* Returns whether this response completes the probe's current state.  In a wait state, the time
 * must also have passed, because some brokers respond at once whatever wait the request allows. */
static bool ends_state(const struct krc_probe *probe, const struct krc_empty_response *r)
{
    bool is_due = r->now_ms >= probe->due_ms;
    switch (probe->state) {
    case KRC_PROBE_BEHIND:
        return is_due || !r->is_crowded;
    case KRC_PROBE_SUSPECT:
        return r->is_alone;
    case KRC_PROBE_FIRST_WAIT:
    case KRC_PROBE_SECOND_WAIT:
    case KRC_PROBE_LAST_WAIT:
        return is_due && r->is_full_wait && !r->is_crowded;
    case KRC_PROBE_SILENT:
        return is_due;
    case KRC_PROBE_LASTING:
        return is_due && r->is_alone;
    default:
        return false;
    }
}

void krc_probe_throttled(struct krc_probe *probe, int64_t now_ms)
{
    /* Keep `due_ms`, or the partition might starve unnoticed. */
    if (probe->state == KRC_PROBE_BEHIND)
        probe->state = KRC_PROBE_THROTTLED;
    else if (probe->state > KRC_PROBE_BEHIND)
        enter(probe, KRC_PROBE_THROTTLED, now_ms);
}

static void step_below_end(struct krc_probe *probe, const struct krc_empty_response *r)
{
    if (probe->state <= KRC_PROBE_AT_END)
        enter(probe, KRC_PROBE_BEHIND, r->now_ms);
    else if (probe->state == KRC_PROBE_THROTTLED)
        probe->state = KRC_PROBE_BEHIND;
    if (r->is_throttled)
        krc_probe_throttled(probe, r->now_ms);
    else if (ends_state(probe, r))
        enter(probe, probe->state + (probe->state != KRC_PROBE_LASTING), r->now_ms);
}

bool krc_probe_step(struct krc_probe *probe, const struct krc_empty_response *r)
{
    if (probe->offset != r->offset || probe->node != r->node)
        *probe = (struct krc_probe){.node = r->node, .offset = r->offset, .stage = probe->stage};
    struct krc_probe before = *probe;
    if (r->end <= r->offset)
        probe->state = KRC_PROBE_AT_END;
    else
        step_below_end(probe, r);
    if (probe->state <= KRC_PROBE_SUSPECT || r->end < probe->end)
        probe->end = r->end;
    return probe->state != before.state || probe->stage != before.stage || probe->end != before.end;
}

enum krc_fetch_purpose krc_probe_wants(const struct krc_probe *probe, int64_t offset,
                                       int64_t now_ms)
{
    enum krc_fetch_purpose purpose = steps[krc_probe_at(probe, offset)].request;
    return purpose == KRC_FETCH_AGAIN && now_ms < probe->due_ms ? KRC_FETCH_USUAL : purpose;
}

/* ---- The probes of one broker ---------------------------------------------------------------- */

bool krc_probe_may(const struct krc_probe_turns *turns, enum krc_fetch_purpose purpose,
                   int64_t now_ms)
{
    if (purpose == KRC_FETCH_AGAIN)
        return now_ms >= turns->again_ms;
    return turns->row_ends_ms == 0 || now_ms < turns->row_ends_ms;
}

/* Kafka 3.6 and 3.7 give remote storage no more time than the request's wait, so KRC_FETCH_AGAIN
 * uses the usual wait.  If such requests return nothing, they take at most a tenth of the time. */
int32_t krc_probe_send(struct krc_probe_turns *turns, enum krc_fetch_purpose purpose,
                       int32_t usual_wait_ms, int64_t now_ms)
{
    enum { SHORT_WAIT_MS = 10, ROW_MS = 500 };
    if (purpose == KRC_FETCH_USUAL)
        turns->row_ends_ms = 0;
    else if (turns->row_ends_ms == 0)
        turns->row_ends_ms = now_ms + ROW_MS;
    switch (purpose) {
    case KRC_FETCH_ALONE:
        return usual_wait_ms < SHORT_WAIT_MS ? usual_wait_ms : SHORT_WAIT_MS;
    case KRC_FETCH_FULL_WAIT:
        return usual_wait_ms > KRC_FULL_WAIT_MS ? usual_wait_ms : KRC_FULL_WAIT_MS;
    case KRC_FETCH_AGAIN:
        turns->again_ms = now_ms + KRC_PROBE_INTERVAL_MS + 10 * (int64_t)usual_wait_ms;
        break;
    case KRC_FETCH_USUAL:
        break;
    }
    return usual_wait_ms;
}

void krc_probe_progress(struct krc_probe_turns *turns)
{
    if (turns->row_ends_ms != 0)
        turns->again_ms = 0;
}
