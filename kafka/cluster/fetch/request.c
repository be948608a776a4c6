/*
 * Chooses partitions, builds Fetch requests, and decides when to send them.
 */
#include "kafka/cluster/fetch/request.h"

#include <stdlib.h>
#include <string.h>

#include "kafka/cluster/fetch/enlist.h"
#include "kafka/cluster/fetch/lanes.h"
#include "kafka/cluster/fetch/remote.h"
#include "kafka/cluster/fetch/response.h"
#include "kafka/cluster/fetch/sizing.h"

/* ---- Which partitions -----------------------------------------------------------------------  */

/* Returns how many completed fetches the partition may keep.  A response without a whole batch must
 * be read first, or the same data would be requested again. */
static int completed_max(const struct krc_partition_fetch *r)
{
    return r->fetching->link->settings.fetches_ahead && !r->gets_older ? KRC_COMPLETED_AHEAD
                                                                       : KRC_COMPLETED_MAX;
}

static bool is_fetchable(const struct krc_partition_fetch *r)
{
    return r->wanted >= 0 && !r->paused && r->rc >= 0 && !r->out_of_range && !r->new_epoch &&
           r->completed_count < completed_max(r) &&
           !krc_backoff_waits(r->fetching->link, &r->backoff) &&
           krc_fetch_next_offset(r) < r->until;
}

/* Returns the broker to fetch from: the preferred read replica until the preference expires, else
 * the leader. */
static struct krc_node *node_of(struct krc_partition_fetch *r)
{
    struct krc_partition_info *p = krc_partition_info(r->topic, r->index);
    if (r->preferred >= 0 && r->preferred_to_ms <= r->fetching->link->now_ms)
        r->preferred = -1;
    struct krc_node *node =
        r->preferred < 0 ? NULL : krc_node_find(r->fetching->nodes, r->preferred);
    if (node != NULL && !krc_node_is_out_of_reach(node))
        return node;
    r->preferred = -1;
    node = p == NULL ? NULL : krc_node_find(r->fetching->nodes, p->leader_id);
    if (node == NULL)
        krc_metadata_refresh(r->fetching->metadata);
    return node;
}

/* Returns how many partitions a request may include. */
static size_t most_partitions(const struct krc_session *session)
{
    enum { PARTITION_BYTES = 100 }; /* the approximate size of an empty partition in a response */
    if (session->alone > 0)
        return 1;
    int32_t most_bytes = session->sizing.most_bytes;
    return most_bytes > 0 ? 1 + (size_t)most_bytes / PARTITION_BYTES : SIZE_MAX;
}

static enum krc_fetch_purpose purpose_of(const struct krc_session *session,
                                         const struct krc_partition_fetch *r)
{
    int64_t now_ms = session->fetching->link->now_ms;
    if (krc_is_remote_lane(session))
        return KRC_FETCH_USUAL; /* the cause of empty responses is known */
    enum krc_fetch_purpose purpose = krc_probe_wants(&r->probe, krc_fetch_next_offset(r), now_ms);
    return krc_probe_may(&session->probes, purpose, now_ms) ? purpose : KRC_FETCH_USUAL;
}

static bool belongs_in(struct krc_session *lane, struct krc_partition_fetch *r)
{
    struct krc_session *first = lane->first_lane, *route = krc_remote_route(first, r);
    return route == lane || (route == first && !krc_is_remote_lane(lane) && krc_lanes_flows(r));
}

/* Lists the partitions that this lane could request, in the order in which the broker should serve
 * them.  Only the partitions with the most urgent purpose are included. */
static size_t gather(struct krc_session *session, const struct krc_node *node,
                     struct krc_partition_fetch **list)
{
    struct krc_fetching *fetching = session->fetching;
    size_t count = 0, most = most_partitions(session);
    struct krc_partition_fetch *r = fetching->rotation;
    session->purpose = KRC_FETCH_USUAL;
    for (size_t i = 0; i < fetching->count && count < most; i++, r = r->next) {
        if (r == NULL)
            r = fetching->list;
        if (!is_fetchable(r) || node_of(r) != node || krc_lanes_have(session, r) ||
            !belongs_in(session, r))
            continue;
        enum krc_fetch_purpose purpose = purpose_of(session, r);
        if (purpose < session->purpose)
            continue;
        if (purpose > session->purpose)
            count = 0;
        session->purpose = purpose;
        if (count == 0 || purpose != KRC_FETCH_AGAIN)
            list[count++] = r;
        else if (r->probe.due_ms < list[0]->probe.due_ms)
            list[0] = r; /* this partition has waited longer */
        if (purpose == KRC_FETCH_ALONE)
            break;
    }
    return count;
}

/* Lists the partitions of the lane's next request.  Returns their number, or 0 if nothing should be
 * sent now. */
static size_t choose(struct krc_session *session, const struct krc_node *node,
                     struct krc_partition_fetch **list)
{
    size_t count = gather(session, node, list), flowing = 0, elsewhere = 0;
    if (krc_is_remote_lane(session))
        return krc_sizing_select_remote(session, list, count);
    for (size_t i = 0; i < count; i++)
        flowing += krc_lanes_flows(list[i]);
    for (const struct krc_session *lane = session->first_lane; lane != NULL; lane = lane->next_lane)
        elsewhere += lane->in_flight ? lane->sent_count : 0;
    if (!krc_lanes_are_spread(session)) {
        if (elsewhere > 0 && (flowing == 0 || session->purpose != KRC_FETCH_USUAL))
            return 0;
        if (session == session->first_lane)
            krc_sizing_count_lanes(session, flowing + elsewhere);
    }
    session->is_shared = elsewhere > 0 || session->sizing.lanes > 1;
    return krc_sizing_select(session, list, count);
}

/* ---- The request ---------------------------------------------------------------------------- */

/* Chooses the Fetch version.  Version 13 and later name topics by id, so they require that every
 * topic has an id. */
static int16_t version_for(const struct krc_conn *conn, struct krc_partition_fetch **list,
                           size_t count)
{
    int16_t version = krc_conn_version(conn, &krc_fetch_api);
    for (size_t i = 0; i < count; i++)
        if (krc_fetch_by_id(version) && krc_uuid_is_zero(&list[i]->topic->id))
            version = 12;
    return version;
}

static bool has_spread_backlog(const struct krc_session *session)
{
    const struct krc_sizing *sizing = &session->first_lane->sizing;
    return sizing->spread.state != KRC_SPREAD_SINGLE && sizing->behind > 0;
}

/* Returns whether a long poll would delay a partition that is about to reach its local records, or the
 * remote lane's next request. */
static bool delays_remote_lane(const struct krc_session *session)
{
    const struct krc_session *remote = session->remote.lane;
    if (remote == NULL || remote->sizing.fetchable_count == 0)
        return false;
    return (remote->in_flight && session->remote.is_advancing) ||
           krc_remote_shares_conn(krc_node_find(session->fetching->nodes, session->node_id));
}

static bool are_caught_up(struct krc_partition_fetch **list, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (krc_fetch_next_offset(list[i]) < krc_fetch_visible_end(list[i]))
            return false;
    return true;
}

/*
 * Returns the request's max_wait_ms.  An empty fetch costs the broker two passes over its
 * partitions, so with many idle partitions we wait longer: 2x from many_partitions on, 3x from
 * twice that.  This does not apply with fetch.min.bytes > 1, where the configured wait bounds
 * latency.  While other connections fetch a backlog, the wait is short, because this connection
 * must take over their partitions as they catch up.
 */
static int32_t fetch_wait_ms(const struct krc_session *session, struct krc_partition_fetch **list,
                             size_t count)
{
    enum { TIMES_MAX = 8, BACKLOG_WAIT_MS = 50 };
    const struct krc_cluster_settings *s = &session->fetching->link->settings;
    int64_t times = krc_sooner(TIMES_MAX, 1 + (int64_t)(count / s->many_partitions));
    bool somebody_waits = session->fetching->wake_ms != INT64_MAX; /* a partition is in backoff */
    if (krc_is_remote_lane(session)) /* Kafka 3.6 and 3.7 take the wait as their deadline */
        return (int32_t)krc_greatest(s->fetch_max_wait_ms, KRC_REMOTE_DEADLINE_MS);
    if ((has_spread_backlog(session) || delays_remote_lane(session)) && are_caught_up(list, count))
        return (int32_t)krc_sooner(s->fetch_max_wait_ms, BACKLOG_WAIT_MS);
    if (!session->nothing_came || somebody_waits || session->undrained > 0 || session->is_shared ||
        s->fetch_min_bytes > 1)
        return s->fetch_max_wait_ms;
    return (int32_t)krc_sooner(INT32_MAX, s->fetch_max_wait_ms * times);
}

/* Returns about as long as a new connection takes.  The minimum limits how often one is opened. */
static int64_t reconnecting_ms(const struct krc_conn *conn)
{
    enum { LEAST_MS = 20, ROUND_TRIPS = 8 };
    return LEAST_MS + ROUND_TRIPS * krc_sooner(conn->round_trip_ms, INT32_MAX);
}

static int send(struct krc_session *session, struct krc_conn *conn,
                struct krc_partition_fetch **list, size_t count, krc_error *error)
{
    struct krc_fetching *fetching = session->fetching;
    const struct krc_cluster_settings *s = &fetching->link->settings;

    int16_t version = version_for(conn, list, count);
    bool by_id = krc_fetch_by_id(version);
    if (session->count > 0 && session->by_id != by_id)
        krc_session_reset(session, session->id);
    session->by_id = by_id;
    int32_t wait_ms = krc_probe_send(&session->probes, session->purpose,
                                     fetch_wait_ms(session, list, count), fetching->link->now_ms);
    struct krc_fetch_request request = {
        .max_wait_ms = wait_ms,
        .min_bytes =
            has_spread_backlog(session) || krc_is_remote_lane(session) ? 1 : s->fetch_min_bytes,
        .max_bytes = krc_sizing_max_bytes(session),
        .isolation_level = s->read_committed,
        .rack = krc_bytes_of(s->rack),
    };
    KRC_TRY(krc_session_enlist(session, &request, list, count, error));
    request.session_id = session->id;
    request.session_epoch = session == session->first_lane ? session->epoch : -1;
    /* Include the waits of the requests that are ahead of this one. */
    int64_t waits_ms = (int64_t)wait_ms * (conn->in_flight + 1);
    KRC_TRY(krc_conn_send(conn, &krc_fetch_api, version, &request,
                          (int32_t)krc_sooner(INT32_MAX, waits_ms), krc_session_answered, session,
                          error));
    const struct krc_session *remote = session->first_lane->remote.lane;
    fetching->link->frames->expected = (size_t)krc_greatest(
        request.max_bytes, remote != NULL && remote->in_flight ? remote->sent_max_bytes : 0);
    fetching->full.note_ms = 0;
    session->forgotten_count = 0;
    session->sent_count = count;
    session->sent_max_bytes = request.max_bytes;
    session->in_flight = true;
    session->sent_at_ms = fetching->link->now_ms;
    session->wait_ms = wait_ms;
    session->is_outdated = false;
    session->patient_to_ms = session->sent_at_ms + reconnecting_ms(conn);
    fetching->rotation =
        fetching->rotation != NULL ? fetching->rotation->next : fetching->list->next;
    return KRC_OK;
}

/* ---- Time ----------------------------------------------------------------------------------- */

static bool has_memory(const struct krc_session *session)
{
    const struct krc_link *link = session->fetching->link;
    int64_t held = (int64_t)link->frames->held + krc_lanes_reserved_bytes(session->fetching);
    return held == 0 || held + krc_sizing_max_bytes(session) <= link->settings.buffered_max_bytes;
}

/* Returns whether memory allows another fetch ahead.  Fetching ahead leaves room for a response of
 * each broker, so that no broker starves. */
static bool may_fetch_ahead(const struct krc_session *session)
{
    const struct krc_link *link = session->fetching->link;
    if (!link->settings.fetches_ahead || session->undrained >= KRC_COMPLETED_AHEAD)
        return false;
    int64_t needed = (int64_t)link->frames->held + krc_lanes_reserved_bytes(session->fetching);
    for (const struct krc_session *s = session->fetching->sessions; s != NULL; s = s->next)
        needed += krc_greatest(krc_sizing_max_bytes(s), (int64_t)s->sizing.partition_bytes);
    return needed <= link->settings.buffered_max_bytes;
}

static bool has_room(const struct krc_session *session)
{
    return session->undrained < KRC_COMPLETED_MAX ? has_memory(session) : may_fetch_ahead(session);
}

bool krc_session_lacks_memory(const struct krc_session *session)
{
    if (session->in_flight || has_memory(session) || krc_fetch_first_ready(session->fetching) ||
        krc_lanes_reserved_bytes(session->fetching) > 0)
        return false;
    for (struct krc_partition_fetch *r = session->fetching->list; r != NULL; r = r->next) {
        const struct krc_node *node = is_fetchable(r) ? node_of(r) : NULL;
        if (node != NULL && node->id == session->node_id)
            return true;
    }
    return false;
}

static void take_memory_of_paused(struct krc_session *session)
{
    for (struct krc_partition_fetch *r = session->fetching->list; r != NULL && !has_memory(session);
         r = r->next)
        if (r->paused &&
            ((r->drop_rest != NULL && r->drop_rest(r->owner)) || r->completed_count > 0))
            krc_fetch_discard(r);
}

static bool is_asked_for(const struct krc_partition_fetch *r, const struct krc_session *session)
{
    return krc_lanes_have(session, r) && r->sent_generation == r->fetch_generation &&
           r->sent_offset == krc_fetch_next_offset(r);
}

bool krc_fetch_expects_more(struct krc_partition_fetch *r)
{
    int64_t stable = r->completed[0].last_stable_offset;
    if (r->completed_count != 1 || (stable >= 0 && krc_fetch_next_offset(r) >= stable) ||
        !is_fetchable(r))
        return false;
    struct krc_node *node = node_of(r);
    if (node == NULL)
        return false;
    const struct krc_session *session = krc_session_of(r->fetching, node->id);
    if (session == NULL)
        return false;
    return session->in_flight || krc_lanes_have(session, r) || krc_fetch_is_remote(r)
               ? is_asked_for(r, session)
               : !krc_backoff_waits(r->fetching->link, &session->backoff) && has_room(session);
}

/* A search for something to fetch visits all partitions, and a reader may tick once for each of
 * them.  So after a burst of searches that found nothing, the next search waits for a time that is
 * in proportion to their cost.  An idle client ticks too rarely to cause a burst, and needs no
 * timer. */
enum { MISSES_MAX = 8, PARTITIONS_PER_REST_MS = 512 };

static void note_miss(struct krc_session *session)
{
    int64_t now_ms = session->fetching->link->now_ms;
    session->misses = now_ms < session->rest_to_ms ? session->misses + 1 : 1;
    session->rest_to_ms = now_ms + (int64_t)(session->fetching->count / PARTITIONS_PER_REST_MS);
}

static bool is_resting(const struct krc_session *session)
{
    return session->misses >= MISSES_MAX && session->fetching->link->now_ms < session->rest_to_ms;
}

/* Returns when the response would be due with the configured wait. */
static int64_t usual_end(const struct krc_session *session)
{
    return session->sent_at_ms + session->fetching->link->settings.fetch_max_wait_ms;
}

void krc_fetch_seek(struct krc_partition_fetch *r)
{
    krc_fetch_discard(r);
    if (r->in_flight)
        r->session->is_outdated = true;
}

/* Returns whether a new connection would bring the records after a seek sooner than this one. */
static bool delays_seek(const struct krc_session *session, const struct krc_conn *conn)
{
    int64_t now_ms = session->fetching->link->now_ms;
    return session->is_outdated && now_ms >= session->patient_to_ms && conn->in_flight == 1 &&
           !krc_conn_has_partial_response(conn) &&
           now_ms + reconnecting_ms(conn) < session->sent_at_ms + session->wait_ms;
}

/* Before the usual end of the wait, only a partition that is known to have records counts. */
static bool is_held_up(struct krc_partition_fetch *r, const struct krc_session *session,
                       const struct krc_node *node)
{
    return is_fetchable(r) && node_of(r) == node && !is_asked_for(r, session) &&
           !krc_fetch_is_remote(r) &&
           (r->fetching->link->now_ms >= usual_end(session) ||
            krc_fetch_next_offset(r) < krc_fetch_visible_end(r));
}

/* Closes the connection when a partition must be fetched during an extended wait, or after a seek
 * during any wait.  A broker responds in order, so a new request would be delayed too. */
static void cut_short(struct krc_session *session, struct krc_node *node)
{
    struct krc_fetching *fetching = session->fetching;
    int32_t id = session->id;
    struct krc_partition_fetch *r = fetching->list;
    if (!session->in_flight || session->purpose == KRC_FETCH_FULL_WAIT ||
        fetching->link->now_ms >= session->sent_at_ms + session->wait_ms ||
        (fetching->link->now_ms < usual_end(session) &&
         !delays_seek(session, node->conns[KRC_FOR_FETCHING])))
        return;
    while (r != NULL && !is_held_up(r, session, node))
        r = r->next;
    if (r == NULL) {
        note_miss(session);
        return;
    }
    session->nothing_came = false;
    session->is_cut = true;
    krc_conn_close(node->conns[KRC_FOR_FETCHING], "another partition must be fetched");
    session->is_cut = false;
    krc_backoff_clear(&session->backoff);
    krc_session_reset(session, id);
}

/* Sends the lane's next request, if possible.  Returns whether the next lane should try, too. */
static bool fetch_in_lane(struct krc_session *lane, struct krc_node *node)
{
    struct krc_fetching *fetching = lane->fetching;
    krc_error error;
    krc_arena_reset(&fetching->link->arena);
    struct krc_partition_fetch **list =
        krc_arena_take(&fetching->link->arena, (fetching->count + 1) * sizeof *list);
    size_t count = list == NULL ? 0 : choose(lane, node, list);
    if (count == 0) {
        note_miss(lane->first_lane);
        return false;
    }
    /* Check again, because choose() may have reduced the number of concurrent fetches, which raises
     * the size limit of each. */
    if (!has_memory(lane))
        return false;
    struct krc_conn *conn =
        krc_is_remote_lane(lane) ? krc_remote_conn(node) : krc_lanes_conn(lane, node);
    if (conn == NULL && krc_lanes_are_spread(lane)) {
        note_miss(lane->first_lane);
        return true;
    }
    if (conn != NULL && send(lane, conn, list, count, &error) < 0) {
        krc_session_reset(lane, lane->id);
        krc_backoff_fail(fetching->link, &lane->backoff);
    }
    return lane->in_flight;
}

static void fetch_from(struct krc_session *session, struct krc_node *node)
{
    struct krc_fetching *fetching = session->fetching;
    /* The unread rest of a response may be waiting for a transaction marker in the next
     * response. */
    if (krc_lanes_total(session).undrained == 0 || krc_fetch_first_ready(fetching) == NULL)
        krc_window_read(&session->sizing.window, fetching->link->now_ms);
    if (is_resting(session))
        return;
    cut_short(session, node);
    if (krc_session_lacks_memory(session))
        take_memory_of_paused(session);
    if (!session->in_flight && !krc_backoff_waits(fetching->link, &session->backoff) &&
        fetching->link->now_ms >= session->remote.held_to_ms && has_room(session))
        fetch_in_lane(session, node);
    if (session->remote.lane != NULL && krc_lanes_is_idle(session->remote.lane))
        fetch_in_lane(session->remote.lane, node);
    for (struct krc_session *lane = session; (lane = krc_lanes_next_idle(lane)) != NULL;)
        if (!has_memory(lane) || !fetch_in_lane(lane, node))
            break;
}

/* Returns when the first partition in backoff may be fetched. */
static int64_t next_wake(struct krc_fetching *fetching)
{
    if (fetching->wake_ms > fetching->link->now_ms)
        return fetching->wake_ms;
    fetching->wake_ms = INT64_MAX;
    for (const struct krc_partition_fetch *r = fetching->list; r != NULL; r = r->next)
        if (krc_backoff_waits(fetching->link, &r->backoff))
            fetching->wake_ms = krc_sooner(fetching->wake_ms, r->backoff.not_before_ms);
    return fetching->wake_ms;
}

/* Returns whether a connection exists to the broker that the partition is fetched from. */
static bool is_placed(const struct krc_partition_fetch *r)
{
    const struct krc_partition_info *p = krc_partition_info(r->topic, r->index);
    const struct krc_node *node =
        p == NULL
            ? NULL
            : krc_node_find(r->fetching->nodes, r->preferred >= 0 ? r->preferred : p->leader_id);
    return node != NULL && node->conns[KRC_FOR_FETCHING] != NULL;
}

/* Opens fetch connections to new brokers early, while a partition's offsets are still being looked
 * up.  The set of brokers that we need rarely changes. */
static void open_fetch_connections(struct krc_fetching *fetching)
{
    if (!fetching->unplaced && fetching->placed_at == fetching->metadata->generation)
        return;
    fetching->placed_at = fetching->metadata->generation;
    fetching->unplaced = false;
    for (struct krc_partition_fetch *r = fetching->list; r != NULL; r = r->next) {
        bool is_starting = r->query.state == KRC_QUERY_OPEN || r->query.state == KRC_QUERY_SENT;
        struct krc_node *node = is_starting || is_fetchable(r) ? node_of(r) : NULL;
        if (node != NULL)
            krc_node_open_fetch_conn(node);
        fetching->unplaced |= !is_placed(r);
    }
}

static int64_t fetch_next(const struct krc_session *session, int64_t next_ms)
{
    const struct krc_fetching *fetching = session->fetching;
    if (krc_backoff_waits(fetching->link, &session->backoff))
        next_ms = krc_sooner(next_ms, session->backoff.not_before_ms);
    if (session->remote.held_to_ms > fetching->link->now_ms)
        next_ms = krc_sooner(next_ms, session->remote.held_to_ms);
    if (is_resting(session))
        next_ms = krc_sooner(next_ms, session->rest_to_ms);
    if (session->in_flight && usual_end(session) > fetching->link->now_ms)
        next_ms = krc_sooner(next_ms, usual_end(session));
    if (session->in_flight && session->is_outdated &&
        session->patient_to_ms > fetching->link->now_ms)
        next_ms = krc_sooner(next_ms, session->patient_to_ms);
    return next_ms;
}

int64_t krc_fetching_tick(struct krc_fetching *fetching)
{
    int64_t next_ms = next_wake(fetching);
    fetching->has_new_queries = false;
    krc_sessions_sweep(fetching);
    open_fetch_connections(fetching);
    for (struct krc_conn *conn = fetching->nodes->conns; conn != NULL; conn = conn->next) {
        if (conn->purpose != KRC_FOR_FETCHING)
            continue;
        struct krc_session *session = krc_session_of(fetching, conn->node->id);
        if (session == NULL) /* out of memory */
            return fetching->link->now_ms + fetching->link->settings.retry_backoff_ms;
        fetch_from(session, conn->node);
        next_ms = fetch_next(session, next_ms);
        if (session->remote.lane != NULL)
            next_ms = fetch_next(session->remote.lane, next_ms);
    }
    return fetching->has_new_queries ? fetching->link->now_ms + 1 : next_ms;
}
