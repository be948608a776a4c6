/*
 * Estimates how much a broker has left to send, and notes when its send buffer seems too small.
 */
#include "kafka/cluster/fetch/backlog.h"

#include <stdio.h>

#include "kafka/cluster/fetch/lanes.h"
#include "kafka/cluster/fetch/sizing.h"
#include "kafka/records/batch.h"

static bool is_behind_at(const struct krc_partition_fetch *r, int32_t node_id)
{
    if (r->wanted < 0 || r->paused || r->rc < 0 || !krc_lanes_flows(r) ||
        krc_fetch_next_offset(r) >= r->until)
        return false;
    return node_id ==
           (r->preferred >= 0 ? r->preferred : krc_partition_info(r->topic, r->index)->leader_id);
}

static int64_t first_batch_bytes(struct krc_bytes records)
{
    struct krc_batch_header header;
    return krc_batch_parse(records.data, records.len, &header, NULL) > 0 ? header.size : 0;
}

/* Estimates the backlog, assuming the same number of bytes per offset as in this response.  It uses
 * doubles because sums of offsets could overflow an integer. */
static void estimate_backlog(const struct krc_session *session, const struct krc_frame *frame,
                             struct krc_spread_response *seen)
{
    struct krc_sizing *sizing = &session->first_lane->sizing;
    double received = 0, left = 0;
    sizing->batch_bytes -= sizing->batch_bytes / 32;
    for (const struct krc_partition_fetch *r = session->fetching->list; r != NULL; r = r->next) {
        for (int i = 0; i < r->completed_count; i++) {
            if (r->completed[i].frame != frame)
                continue;
            received += (double)(r->completed[i].end - r->completed[i].begin);
            sizing->batch_bytes =
                krc_greatest(sizing->batch_bytes, first_batch_bytes(r->completed[i].records));
        }
        if (!is_behind_at(r, session->node_id))
            continue;
        seen->behind++;
        left += (double)(krc_least(krc_fetch_visible_end(r), r->until) - krc_fetch_next_offset(r));
    }
    double bytes = received > 0 ? left / received * (double)seen->bytes : 0;
    seen->backlog_bytes = bytes < INT32_MAX ? (int64_t)bytes : INT32_MAX;
}

static void note_small_buffer(struct krc_fetching *fetching, int32_t node_id, int64_t bytes,
                              int64_t round_trip_ms)
{
    char text[240];
    if (bytes == 0 || fetching->noted_small_buffer)
        return;
    fetching->noted_small_buffer = true;
    snprintf(text, sizeof text,
             "broker %d sends only %d KB in a round trip of %d ms; if the link can carry more, set "
             "the broker's socket.send.buffer.bytes to -1",
             (int)node_id, (int)(bytes / 1000), (int)round_trip_ms);
    krc_note(fetching->link, KRC_KIND_REMARK, "", text);
}

void krc_backlog_answered(struct krc_session *session, const struct krc_response *answer,
                          size_t bytes, int64_t idle_from_ms)
{
    const struct krc_fetch_response *response = answer->response;
    const struct krc_link *link = session->fetching->link;
    struct krc_sizing *sizing = &session->first_lane->sizing;
    struct krc_spread_response seen = {
        .now_ms = link->now_ms,
        .bytes = (int64_t)bytes,
        .took_ms = link->now_ms - answer->sent_at_ms,
        .waited_ms =
            link->now_ms - krc_greatest(answer->began_ms, krc_sooner(idle_from_ms, link->now_ms)),
        .round_trip_ms =
            krc_sooner(krc_node_round_trip_ms(answer->node), answer->began_ms - answer->sent_at_ms),
        .is_throttled = response->throttle_time_ms > 0,
        .least_bytes = krc_sizing_least_bytes(session),
        .timeout_ms = link->settings.request_timeout_ms,
    };
    bool was_spread = krc_lanes_are_spread(session);
    if (seen.round_trip_ms > KRC_NEAR_MS && (seen.waited_ms > 0 || was_spread))
        estimate_backlog(session, answer->frame, &seen);
    seen.allowed = krc_node_refuses_extras(answer->node) ? 1 : krc_sizing_most_connections(session);
    sizing->behind = (size_t)seen.behind;
    krc_spread_answered(&sizing->spread, &seen);
    if (was_spread || krc_lanes_are_spread(session))
        sizing->lanes = (int)krc_greatest(1, sizing->spread.connections);
    note_small_buffer(session->fetching, session->node_id,
                      krc_spread_small_buffer(&sizing->spread, &seen), seen.round_trip_ms);
}
