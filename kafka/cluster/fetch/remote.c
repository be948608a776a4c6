/* Finds the partitions whose next records are in remote storage, and measures their responses. */
#include "kafka/cluster/fetch/remote.h"

#include "kafka/cluster/fetch/lanes.h"
#include "kafka/protocol/list_offsets.h"
#include "kafka/records/batch.h"

enum {
    REMOTE_SLOW_MS = 20,
    /* These limit what the search costs a broker that has no remote storage. */
    REMOTE_SAMPLE_PARTITIONS = 8,
    REMOTE_LOOKS_APART_MS = 1000,
    REMOTE_RECHECK_MS = 30000,
};

/* ---- Which partitions ----------------------------------------------------------------------- */

static bool has_side_query(const struct krc_partition_fetch *r)
{
    return r->side_query.state == KRC_QUERY_OPEN || r->side_query.state == KRC_QUERY_SENT;
}

static void local_start_known(void *arg)
{
    struct krc_partition_fetch *r = arg;
    r->local_start = r->side_query.rc >= 0 ? r->side_query.offset : 0;
    r->knows_local_start = true;
    r->topic->is_tiered |= krc_fetch_is_remote(r);
    if (r->session != NULL)
        r->session->remote.held_to_ms = 0;
    if (r->awaited) /* the response that its reader waits for may not include it now */
        krc_fetch_ready(r);
}

static void ask_local_start(struct krc_partition_fetch *r)
{
    r->local_start_asked_ms = r->fetching->link->now_ms;
    krc_fetch_ask_aside(r, KRC_TIMESTAMP_EARLIEST_LOCAL, local_start_known);
}

/* Only the first answer is worth a wait.  A later one rarely changes anything. */
static bool awaits_local_start(const struct krc_partition_fetch *r)
{
    return !r->knows_local_start && has_side_query(r) && r->side_query.backoff.failures == 0;
}

/* If spread lanes have proven faster, the link is the bottleneck, and they take all partitions. */
struct krc_session *krc_remote_route(struct krc_session *first, struct krc_partition_fetch *r)
{
    if (!r->topic->is_tiered || krc_lanes_are_spread(first))
        return first;
    if (r->local_start_asked_ms == 0 && !has_side_query(r)) {
        ask_local_start(r);
        r->fetching->has_new_queries = true;
    }
    if (!krc_fetch_is_remote(r))
        return awaits_local_start(r) ? NULL : first;
    if (first->remote.lane == NULL) {
        first->remote.lane = krc_lanes_new(first);
        first->remote.size =
            krc_remote_size_initial(r->fetching->link->settings.partition_max_bytes);
    }
    return first->remote.lane != NULL ? first->remote.lane : first;
}

static int64_t broker_delay_ms(const struct krc_response *answer)
{
    return krc_greatest(0, answer->began_ms - answer->sent_at_ms -
                               krc_node_round_trip_ms(answer->node));
}

/* Local retention may overtake a slow reader, so a partition is checked again now and then. */
static bool may_be_remote(const struct krc_partition_fetch *r, int64_t now_ms)
{
    bool is_due = r->local_start_asked_ms == 0 || r->topic->is_tiered ||
                  now_ms - r->local_start_asked_ms >= REMOTE_RECHECK_MS;
    return is_due && r->wanted >= 0 && !has_side_query(r) && !krc_fetch_is_remote(r) &&
           (krc_fetch_next_offset(r) < krc_least(krc_fetch_visible_end(r), r->until) ||
            r->last_error == KRC_KAFKA_UNKNOWN_SERVER_ERROR);
}

/* After the first look, the next fetch waits briefly for the result, because it would start all the
 * remote reads again. */
void krc_remote_look(struct krc_session *lane, const struct krc_response *answer)
{
    struct krc_remote *remote = &lane->first_lane->remote;
    int64_t now_ms = lane->fetching->link->now_ms, delay_ms = broker_delay_ms(answer);
    int asked = 0;
    if (delay_ms < REMOTE_SLOW_MS || now_ms < remote->look_ms)
        return;
    for (size_t i = 0; i < lane->count; i++) {
        struct krc_partition_fetch *r = lane->members[i];
        if (r != NULL && (asked < REMOTE_SAMPLE_PARTITIONS || r->topic->is_tiered) &&
            may_be_remote(r, now_ms)) {
            ask_local_start(r);
            asked++;
        }
    }
    if (asked == 0)
        return;
    if (remote->look_ms == 0 && !lane->is_shared &&
        krc_node_round_trip_ms(answer->node) < delay_ms / 4)
        remote->held_to_ms = now_ms + krc_least(delay_ms, KRC_REMOTE_DEADLINE_MS) / 4;
    remote->look_ms = now_ms + REMOTE_LOOKS_APART_MS;
}

/* ---- The remote lane ------------------------------------------------------------------------ */

static void count_remote_read(const struct krc_partition_fetch *r, const struct krc_frame *frame,
                              struct krc_remote_response *seen)
{
    struct krc_batch_header header;
    if (r->completed_count == 0 || r->completed[r->completed_count - 1].frame != frame) {
        seen->empty += r->last_error == 0;
        return;
    }
    const struct krc_bytes records = r->completed[r->completed_count - 1].records;
    seen->filled++;
    seen->wants_more |= (int64_t)records.len > seen->limit / 2 && krc_fetch_is_remote(r) &&
                        krc_fetch_next_offset(r) < r->until;
    if (krc_batch_parse(records.data, records.len, &header, NULL) > 0)
        seen->batch_bytes = krc_greatest(seen->batch_bytes, header.size);
}

void krc_remote_answered(struct krc_session *lane, const struct krc_response *answer)
{
    struct krc_fetching *fetching = lane->fetching;
    const struct krc_cluster_settings *s = &fetching->link->settings;
    struct krc_remote *remote = &lane->first_lane->remote;
    struct krc_remote_response seen = {.limit = remote->partition_limit,
                                       .delay_ms = broker_delay_ms(answer),
                                       .is_link_slow = fetching->link->now_ms - answer->began_ms >
                                                       s->request_timeout_ms / 16};
    for (size_t i = 0; i < lane->count; i++)
        if (lane->members[i] != NULL && lane->members[i]->in_response)
            count_remote_read(lane->members[i], answer->frame, &seen);
    krc_remote_size_answered(&remote->size, &seen);
    remote->is_advancing = seen.filled > 0;
    /* Partitions that get nothing must not keep the others waiting. */
    for (size_t i = 0; i < (seen.filled > 0 ? 1 : lane->count); i++)
        if (lane->members[i] != NULL)
            lane->members[i]->queued_at = ++fetching->queue_end;
    /* A reader that seeks would discard large responses, and a quota may never admit them. */
    if (lane->is_throttled ||
        fetching->dropped_bytes - remote->dropped_bytes > lane->sent_max_bytes / 8)
        remote->size.bytes = krc_least(remote->size.bytes, s->partition_max_bytes);
    if (lane->is_throttled)
        remote->size.partitions = 1;
    remote->dropped_bytes = fetching->dropped_bytes;
}

bool krc_remote_shares_conn(const struct krc_node *node)
{
    return node->nodes->link->settings.fetch_connections_max < 2 || krc_node_refuses_extras(node);
}

/* Spread lanes use the same extra connection, but not at the same time. */
struct krc_conn *krc_remote_conn(struct krc_node *node)
{
    return krc_remote_shares_conn(node) ? krc_node_conn(node, KRC_FOR_FETCHING)
                                        : krc_node_extra_conn(node, 0);
}
