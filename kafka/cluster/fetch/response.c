/*
 * Distributes a Fetch response to its partitions, and handles their errors.
 */
#include "kafka/cluster/fetch/response.h"

#include "kafka/cluster/fetch/backlog.h"
#include "kafka/cluster/fetch/remote.h"
#include "kafka/cluster/fetch/sizing.h"
#include "kafka/cluster/metadata/error_action.h"
#include "kafka/cluster/metadata/metadata.h"
#include "kafka/records/batch.h"

/* The outcome of a response, or of one partition in it. */
enum use {
    USELESS, /* nothing new has arrived, and the same response may repeat forever */
    PUT_OFF, /* the partition is in backoff, or stopped */
    PROGRESS,
};

/* ---- One partition --------------------------------------------------------------------------  */

static void stop(struct krc_partition_fetch *r, int rc, int64_t size, int16_t error_code)
{
    r->rc = rc;
    r->failed_at = r->sent_offset;
    r->failed_size = size;
    r->failed_code = error_code;
    krc_fetch_ready(r);
}

static int code_of(int16_t error_code)
{
    switch (error_code) {
    case KRC_KAFKA_CORRUPT_MESSAGE:
        return KRC_E_CORRUPT;
    case KRC_KAFKA_UNSUPPORTED_COMPRESSION_TYPE:
        return KRC_E_UNSUPPORTED;
    default:
        return KRC_E_REFUSED;
    }
}

/* Handles OFFSET_OUT_OF_RANGE.  A follower may lag, so only the leader decides that an offset is
 * out of range. */
static void reset(struct krc_partition_fetch *r)
{
    if (r->preferred >= 0) {
        r->preferred = -1;
        krc_fetch_repeat(r);
        return;
    }
    if (r->completed_count > 0) {
        krc_fetch_back_off(r); /* the fetch is retried when the reader reaches its offset */
        return;
    }
    r->out_of_range = true;
    krc_fetch_ready(r);
}

KRC_COLD static void act_on_error(struct krc_partition_fetch *r,
                                  const struct krc_fetch_partition *p)
{
    enum krc_error_action action = krc_fetch_error_action(p->error_code);
    r->last_error = p->error_code;
    switch (action) {
    case KRC_DO_RESET:
        reset(r);
        return;
    case KRC_DO_STOP:
        stop(r, code_of(p->error_code), 0, p->error_code);
        return;
    case KRC_DO_REFRESH:
    case KRC_DO_REOPEN:
        r->preferred = -1;
        krc_metadata_refresh(r->fetching->metadata);
        break;
    default:
        break;
    }
    if (krc_metadata_leader(r->fetching->metadata, r->topic, r->index, p->leader_id,
                            p->leader_epoch))
        krc_fetch_repeat(r);
    else
        krc_fetch_back_off(r);
}

/* Returns the offset after the last whole batch.  If the first batch is truncated, sets `*partial`
 * to its full size. */
static int64_t end_of(struct krc_bytes records, int64_t begin, int32_t *partial)
{
    int64_t end = begin;
    *partial = 0;
    while (records.len > 0) {
        struct krc_batch_outline batch = krc_batch_outline(records.data, records.len);
        if (batch.size == 0) {
            struct krc_batch_header h;
            int rc = krc_batch_parse(records.data, records.len, &h, NULL);
            if (rc <= 0 || (size_t)h.size > records.len) { /* the reader reports an error */
                *partial = rc >= 0 && end == begin ? h.size : 0;
                break;
            }
            batch =
                (struct krc_batch_outline){.size = (size_t)h.size, .last_offset = h.last_offset};
        }
        if (batch.last_offset >= end)
            end = batch.last_offset + 1;
        krc_batch_prefetch(records, batch.size);
        records.data += batch.size;
        records.len -= batch.size;
    }
    return end;
}

/* Raises the partition's limit to the size of its first batch, which arrived truncated, as it does
 * from brokers before 0.10.1. */
KRC_COLD static void ask_for_more(struct krc_partition_fetch *r, int32_t size)
{
    const struct krc_cluster_settings *s = &r->fetching->link->settings;
    if (size <= r->max_bytes || size > s->receive_max_bytes)
        stop(r, KRC_E_TOO_LARGE, size, 0);
    else
        r->max_bytes = size;
    krc_fetch_repeat(r);
}

static enum use keep_completed(struct krc_session *session, struct krc_partition_fetch *r,
                               const struct krc_fetch_partition *p, struct krc_frame *frame)
{
    int32_t partial;
    int64_t end = end_of(p->records, r->sent_offset, &partial);
    if (partial > 0 && end == r->sent_offset) {
        ask_for_more(r, partial);
        return PUT_OFF;
    }
    if (!krc_fetch_reserve(r)) {
        krc_fetch_back_off(r);
        return PUT_OFF;
    }
    r->max_bytes = r->fetching->link->settings.partition_max_bytes;
    r->completed[r->completed_count++] = (struct krc_completed_fetch){
        .frame = frame,
        .records = p->records,
        .aborted = p->aborted,
        .aborted_count = p->aborted_count > 0 ? p->aborted_count : 0,
        .begin = r->sent_offset,
        .end = end,
        .last_stable_offset = p->last_stable_offset,
        .high_watermark = p->high_watermark,
    };
    r->queued_at = ++r->fetching->queue_end;
    r->is_stuck = false;
    krc_frame_hold(frame);
    frame->undrained = &session->undrained;
    if (!r->paused)
        krc_frame_add_reader(frame);
    krc_fetch_ready(r);
    r->gets_older = end == r->sent_offset;
    if (r->gets_older)
        return USELESS;
    krc_backoff_clear(&r->backoff);
    return PROGRESS;
}

/* Returns whether the broker used at least half of the requested wait. */
static bool long_poll_elapsed(const struct krc_session *session)
{
    int64_t waited_ms = session->fetching->link->now_ms - session->sent_at_ms;
    return session->wait_ms > 0 && waited_ms >= session->wait_ms / 2;
}

/* The minimum time before the leader is asked again which replica to read from. */
enum { PREFERRED_LEAST_MS = 5000 };

/* Handles a partition that has no records at the requested offset yet. */
static void note_empty(struct krc_session *session, struct krc_partition_fetch *r,
                       struct krc_empty_response empty)
{
    if (long_poll_elapsed(session))
        krc_backoff_clear(&r->backoff);
    int64_t end = krc_fetch_visible_end(r);
    r->is_misdirected = false;
    /* Return to the leader soon, because the follower may have stopped replicating. */
    if (r->end_kind != KRC_END_NONE && end <= r->sent_offset)
        r->preferred_to_ms =
            krc_sooner(r->preferred_to_ms, session->fetching->link->now_ms + PREFERRED_LEAST_MS);
    empty.offset = r->sent_offset;
    empty.end = end;
    if (krc_probe_step(&r->probe, &empty))
        krc_fetch_ready(r);
}

/* Switches to the preferred read replica that the leader names.  The leader keeps naming that
 * replica even if we cannot reach it. */
KRC_COLD static void prefer(struct krc_partition_fetch *r, int32_t replica)
{
    struct krc_node *node = krc_node_find(r->fetching->nodes, replica);
    if (node == NULL)
        krc_metadata_refresh(r->fetching->metadata);
    r->is_misdirected = node == NULL || replica == r->preferred;
    if (r->is_misdirected || krc_node_is_out_of_reach(node)) {
        krc_fetch_back_off(r);
        return;
    }
    if (r->preferred >= 0) /* a follower named another replica */
        krc_fetch_repeat(r);
    r->preferred = replica;
    r->fetching->unplaced = true;
    int64_t age_ms = r->fetching->link->settings.metadata_max_age_ms;
    r->preferred_to_ms =
        r->fetching->link->now_ms + (age_ms > PREFERRED_LEAST_MS ? age_ms : PREFERRED_LEAST_MS);
}

/* Updates the partition's metrics right away, because the reader may look at the partition much
 * later, or never if it gets no records. */
static void update_stats(const struct krc_partition_fetch *r)
{
    struct krc_log_offsets log = {r->log_start_offset, r->last_stable_offset, r->high_watermark,
                                  -1};
    krc_stats_set_log(r->stats, &log, r->fetching->link->settings.read_committed);
    krc_stats_restart(r->stats, KRC_STAT_FETCH_AGE);
}

static enum use take_records(struct krc_session *session, struct krc_partition_fetch *r,
                             const struct krc_fetch_partition *p, struct krc_frame *frame,
                             const struct krc_empty_response *empty)
{
    r->last_error = 0;
    r->gets_older = r->is_misdirected = false;
    r->log_start_offset = p->log_start_offset;
    r->last_stable_offset = p->last_stable_offset;
    r->high_watermark = p->high_watermark;
    update_stats(r);
    if (p->records.len == 0 && p->preferred_read_replica < 0) {
        note_empty(session, r, *empty);
        return USELESS;
    }
    r->probe.state = KRC_PROBE_NONE;
    if (p->records.len > 0)
        return keep_completed(session, r, p, frame);
    prefer(r, p->preferred_read_replica);
    return PUT_OFF;
}

static enum use take_partition(struct krc_session *session, struct krc_partition_fetch *r,
                               const struct krc_fetch_partition *p, struct krc_frame *frame,
                               const struct krc_empty_response *empty)
{
    bool diverged = p->diverging_epoch >= 0 || p->diverging_end_offset >= 0;
    if (r->session != session || r->in_response)
        return USELESS; /* the partition was not requested, or is in the response twice */
    r->reported_stable = p->error_code == 0 ? p->last_stable_offset : -1;
    r->reported_high = p->error_code == 0 ? p->high_watermark : -1;
    if (r->sent_generation != r->fetch_generation) { /* requested before a seek */
        r->fetching->dropped_bytes += (int64_t)p->records.len;
        return PUT_OFF;
    }
    r->in_response = true;
    if (p->error_code != 0) {
        act_on_error(r, p);
    } else if (diverged) {
        r->new_epoch = true; /* the position is validated with the leader */
        krc_fetch_repeat(r);
        krc_fetch_ready(r);
    } else {
        return take_records(session, r, p, frame, empty);
    }
    return PUT_OFF;
}

/* ---- The whole response --------------------------------------------------------------------- */

static struct krc_partition_fetch *find_remote(struct krc_fetching *fetching, bool by_id,
                                               const struct krc_fetch_topic *topic, int32_t index)
{
    struct krc_topic *known = by_id ? krc_topic_find_id(fetching->metadata, &topic->id)
                                    : krc_topic_find(fetching->metadata, topic->name);
    return known == NULL ? NULL : krc_fetch_find(fetching, known, index);
}

/* Returns how many partitions have records; adds their size to `*bytes`. */
static size_t count_filled(const struct krc_fetch_response *response, size_t *bytes)
{
    size_t filled = 0;
    for (int32_t t = 0; t < response->topic_count; t++)
        for (int32_t i = 0; i < response->topics[t].partition_count; i++) {
            size_t len = response->topics[t].partitions[i].records.len;
            filled += len > 0;
            *bytes += len;
        }
    return filled;
}

/* Learns the addresses of the new leaders that the response names (KIP-951). */
static void learn_endpoints(struct krc_fetching *fetching,
                            const struct krc_fetch_response *response)
{
    for (int32_t i = 0; i < response->endpoint_count; i++) {
        const struct krc_fetch_endpoint *e = &response->endpoints[i];
        if (krc_node_find(fetching->nodes, e->node_id) == NULL)
            (void)krc_node_learn(fetching->nodes, e->node_id, e->host, e->port,
                                 e->rack); /* if this fails, metadata adds the broker later */
    }
}

/* Handles the partitions that an incremental response omits because they are unchanged.  Their end
 * offsets are the ones last reported in this session.  End offsets from an earlier leader or a
 * later ListOffsets would make records look like a compacted tail. */
static void handle_omitted_partitions(struct krc_session *session,
                                      const struct krc_empty_response *empty)
{
    for (size_t i = 0; i < session->count; i++) {
        struct krc_partition_fetch *r = session->members[i];
        if (r == NULL || r->in_response || r->sent_generation != r->fetch_generation)
            continue;
        if (empty->is_throttled) {
            krc_probe_throttled(&r->probe, empty->now_ms);
        } else if (session->id != 0) {
            if (r->reported_stable >= 0)
                r->last_stable_offset = r->reported_stable;
            if (r->reported_high >= 0)
                r->high_watermark = r->reported_high;
            note_empty(session, r, *empty);
            krc_stats_restart(r->stats, KRC_STAT_FETCH_AGE);
        }
    }
}

/* Backs off if the broker responds immediately without anything new.  After a probe that has
 * brought records, the next probe need not wait. */
static void pace(struct krc_session *session, enum use use)
{
    if (use == PROGRESS)
        krc_probe_progress(&session->probes);
    if (use == PROGRESS || long_poll_elapsed(session))
        krc_backoff_clear(&session->backoff);
    else if (use == USELESS)
        krc_backoff_repeat(session->fetching->link, &session->backoff);
}

static void take_response(struct krc_session *session, const struct krc_response *answer)
{
    const struct krc_fetch_response *response = answer->response;
    struct krc_fetching *fetching = session->fetching;
    enum use use = USELESS, got;
    size_t bytes = 0, filled = count_filled(response, &bytes);
    bool is_remote = krc_is_remote_lane(session);
    const struct krc_empty_response empty = {
        .node = session->node_id,
        .now_ms = fetching->link->now_ms,
        .is_throttled = response->throttle_time_ms > 0,
        .is_crowded = filled > 0,
        .is_alone =
            session->sent_count == 1 || is_remote, /* remote reads have limits of their own */
        .is_full_wait = session->wait_ms >= KRC_FULL_WAIT_MS,
    };
    bool reopen = false;
    uint64_t queue_end = fetching->queue_end;
    int64_t idle_from_ms = session->first_lane->sizing.window.read_ms;
    if (!is_remote)
        krc_sizing_answered(session, bytes, filled, krc_node_round_trip_ms(answer->node));
    session->nothing_came = filled == 0;
    session->is_throttled = empty.is_throttled && filled == 0;
    learn_endpoints(fetching, response);
    for (int32_t t = 0; t < response->topic_count; t++)
        for (int32_t i = 0; i < response->topics[t].partition_count; i++) {
            const struct krc_fetch_partition *p = &response->topics[t].partitions[i];
            struct krc_partition_fetch *r =
                find_remote(fetching, session->by_id, &response->topics[t], p->index);
            reopen |= krc_fetch_error_action(p->error_code) == KRC_DO_REOPEN;
            session->nothing_came &= p->error_code == 0;
            got = r == NULL ? USELESS : take_partition(session, r, p, answer->frame, &empty);
            use = got > use ? got : use;
        }
    handle_omitted_partitions(session, &empty);
    if (is_remote) {
        krc_remote_answered(session, answer);
    } else if (!empty.is_throttled) {
        krc_sizing_find_stuck(session, queue_end);
        krc_remote_look(session, answer);
    }
    krc_backlog_answered(session, answer, bytes, idle_from_ms);
    pace(session, use);
    if (reopen)
        krc_session_reset(session, session->id);
}

/* Handles a request that got no response.  If the response was too large, fetching each partition
 * alone shows which partition has the large batch.  All requests on the connection fail with that
 * error, whichever request caused it. */
KRC_COLD static void lost(struct krc_session *session, const struct krc_response *answer)
{
    struct krc_partition_fetch *first = session->count > 0 ? session->members[0] : NULL;
    if (answer->rc == KRC_E_TOO_LARGE && session->is_shared) {
        session->first_lane->alone = (int)session->fetching->count;
    } else if (answer->rc == KRC_E_TOO_LARGE && session->sent_count == 1) {
        if (first != NULL && first->sent_generation == first->fetch_generation)
            stop(first, KRC_E_TOO_LARGE, answer->size, 0);
    } else if (answer->rc == KRC_E_TOO_LARGE) {
        session->alone = (int)session->sent_count;
    } else if (answer->came > 0 && !session->is_cut) {
        krc_sizing_cut(session, answer->came);
    }
    for (size_t i = 0; i < session->count && !session->is_cut; i++)
        if (session->members[i] != NULL)
            session->members[i]->preferred = -1;
    krc_session_reset(session, 0);
    krc_backoff_fail(session->fetching->link, &session->backoff);
}

/* Handles a top-level error code, which ends the session. */
KRC_COLD static void refused(struct krc_session *session, int16_t error_code)
{
    struct krc_fetching *fetching = session->fetching;
    bool is_gone = error_code == KRC_KAFKA_FETCH_SESSION_ID_NOT_FOUND;
    if (error_code == KRC_KAFKA_FETCH_SESSION_TOPIC_ID_ERROR)
        krc_metadata_refresh(fetching->metadata);
    session->error_code = error_code;
    krc_session_reset(session, is_gone ? 0 : session->id);
    if (is_gone)
        krc_backoff_repeat(fetching->link, &session->backoff);
    else
        krc_backoff_fail(fetching->link, &session->backoff);
}

static void advance_session_epoch(struct krc_session *session, int32_t id)
{
    if (session->alone > 0)
        session->alone--;
    if (session->epoch == 0 || id == 0)
        session->id = id;
    if (session->id == 0)
        session->forgotten_count = 0; /* the broker has no session to remove partitions from */
    session->epoch = session->id == 0 ? 0 : session->epoch == INT32_MAX ? 1 : session->epoch + 1;
}

void krc_session_answered(void *arg, const struct krc_response *answer)
{
    struct krc_session *session = arg;
    const struct krc_fetch_response *response = answer->response;
    session->in_flight = false;
    if (answer->rc < 0) {
        lost(session, answer);
        return;
    }
    if (response->error_code != 0) {
        refused(session, response->error_code);
        return;
    }
    session->error_code = 0;
    if (session == session->first_lane)
        advance_session_epoch(session, response->session_id);
    for (size_t i = 0; i < session->count; i++) {
        if (session->members[i] == NULL)
            continue;
        krc_fetch_answered(session->members[i]);
        session->members[i]->in_response = false;
    }
    take_response(session, answer);
    if (session != session->first_lane)
        krc_session_reset(session, 0);
}
