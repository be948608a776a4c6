/* Decides the size limit of a Fetch request, and which of the lagging partitions it includes. */
#include "kafka/cluster/fetch/sizing.h"

#include <stdlib.h>

#include "base/bytes.h"
#include "kafka/cluster/fetch/lanes.h"
#include "kafka/cluster/fetch/remote.h"

enum { BYTES_MAX = 50 << 20 }; /* the default of Kafka's clients, so every broker serves it */

static const struct krc_cluster_settings *settings_of(const struct krc_session *session)
{
    return &session->fetching->link->settings;
}

/* ---- How many bytes ------------------------------------------------------------------------- */

/* Returns the broker's part of buffered.max.bytes. */
static int64_t share(const struct krc_session *session)
{
    return settings_of(session)->buffered_max_bytes /
           (int64_t)session->fetching->sessions_by_id.count;
}

/* Returns the largest response size that fits the broker's share of memory.  The share must hold
 * two unread responses, or one for each lane, plus one whose batches the application may still
 * hold. */
static int64_t largest_response(const struct krc_session *session, int lanes)
{
    return krc_sooner(share(session) / (krc_greatest(KRC_COMPLETED_MAX, lanes) + 1),
                      krc_sooner(BYTES_MAX, settings_of(session)->receive_max_bytes / 2));
}

/* Returns how far a size limit may grow.  Even if the application holds more batches than expected,
 * no response takes all the remaining memory. */
static int64_t room(const struct krc_session *session)
{
    const struct krc_link *link = session->fetching->link;
    int64_t left = link->settings.buffered_max_bytes - (int64_t)link->frames->held;
    return krc_sooner(largest_response(session, session->first_lane->sizing.lanes), left / 2);
}

/* Returns how many bytes all connections together may request.  Each connection may also have a
 * response that is being read. */
static int64_t spread_budget(const struct krc_session *session)
{
    const struct krc_cluster_settings *s = settings_of(session);
    return krc_least(share(session) / 2, s->fetch_grown_bytes > 0 ? BYTES_MAX : s->fetch_max_bytes);
}

int64_t krc_sizing_least_bytes(const struct krc_session *session)
{
    const struct krc_cluster_settings *s = settings_of(session);
    return krc_greatest(1,
                        krc_least(1 << 20, krc_least(s->fetch_max_bytes, s->partition_max_bytes)));
}

/* A single batch may exceed the limit of its request, and this can happen on every connection at
 * once. */
int64_t krc_sizing_most_connections(const struct krc_session *session)
{
    const struct krc_cluster_settings *s = settings_of(session);
    const struct krc_session *first = session->first_lane;
    if (first->alone > 0 || first->sizing.most_bytes > 0)
        return 1;
    int64_t each = krc_greatest(krc_sizing_least_bytes(session), first->sizing.batch_bytes);
    return krc_least(s->fetch_connections_max, spread_budget(session) / each);
}

static int64_t spread_bytes(const struct krc_session *session)
{
    enum { SPARE = 2 }; /* leaves memory for the response buffers that are kept for reuse */
    const struct krc_spread *spread = &session->first_lane->sizing.spread;
    int64_t most = krc_least(spread_budget(session) / (spread->connections + SPARE), room(session));
    return krc_greatest(krc_sizing_least_bytes(session), krc_least(spread->fetch_bytes, most));
}

static int64_t window_bytes(const struct krc_session *session)
{
    const struct krc_sizing *sizing = &session->first_lane->sizing;
    if (krc_lanes_are_spread(session))
        return spread_bytes(session);
    return krc_sooner(sizing->window.bytes / sizing->lanes, room(session));
}

/* If the user has set fetch.max.bytes, it also limits the total in flight.  With fetch.min.bytes, a
 * broker may delay any request.  In both cases, only one fetch is in flight. */
void krc_sizing_count_lanes(struct krc_session *session, size_t flowing)
{
    const struct krc_cluster_settings *s = settings_of(session);
    int64_t each = krc_greatest(largest_response(session, KRC_LANES_MAX), s->fetch_max_bytes);
    int64_t lanes = krc_sooner(session->sizing.window.bytes, share(session) - each) / each;
    bool may_share = s->fetch_grown_bytes > 0 && s->fetch_min_bytes <= 1 && session->alone == 0 &&
                     session->sizing.most_bytes == 0 && session->purpose == KRC_FETCH_USUAL;
    lanes = krc_sooner(lanes, krc_sooner(KRC_LANES_MAX, (int64_t)flowing));
    session->sizing.lanes = may_share && lanes > 1 ? (int)lanes : 1;
}

int32_t krc_sizing_partition_bytes(const struct krc_session *session)
{
    const struct krc_cluster_settings *s = settings_of(session);
    if (krc_is_remote_lane(session))
        return session->first_lane->remote.partition_limit;
    return (int32_t)krc_greatest(s->partition_max_bytes,
                                 s->partition_grows ? window_bytes(session) : 0);
}

int32_t krc_sizing_max_bytes(const struct krc_session *session)
{
    const struct krc_cluster_settings *s = settings_of(session);
    const struct krc_sizing *sizing = &session->first_lane->sizing;
    int64_t window = window_bytes(session);
    if (krc_is_remote_lane(session))
        return session->first_lane->remote.limit;
    if (sizing->most_bytes > 0)
        return sizing->most_bytes;
    if (sizing->spread.state == KRC_SPREAD_UNSURE)
        return (int32_t)krc_sizing_least_bytes(session);
    if (krc_lanes_are_spread(session))
        return (int32_t)window;
    if (s->fetch_grown_bytes > 0)
        return (int32_t)krc_greatest(krc_greatest(s->fetch_max_bytes, window),
                                     krc_sooner(sizing->grown_bytes, room(session)));
    if (krc_sizing_partition_bytes(session) == s->partition_max_bytes)
        return s->fetch_max_bytes;
    /* The user has set fetch.max.bytes, which may be far too high now that the limit of each
     * partition has grown (window.h). */
    int64_t usual = (int64_t)sizing->fetchable_count * s->partition_max_bytes;
    return (int32_t)krc_sooner(s->fetch_max_bytes, krc_greatest(window, usual));
}

/* Returns the size limit for many partitions: a multiple of the last response, but no more than
 * would arrive well within the timeout. */
static int32_t grown_bytes(const struct krc_session *session, size_t bytes)
{
    enum { TIMES = 8 };
    const struct krc_cluster_settings *s = settings_of(session);
    int64_t took_ms = session->fetching->link->now_ms - session->sent_at_ms + 1;
    int64_t times = krc_sooner(TIMES, s->request_timeout_ms / 4 / took_ms);
    int64_t useful = (int64_t)session->sizing.fetchable_count * (s->fetch_max_bytes / 2);
    return (int32_t)krc_sooner((int64_t)bytes * times, krc_sooner(useful, s->fetch_grown_bytes));
}

/* A broker always returns one whole batch, however low the limit is. */
void krc_sizing_cut(struct krc_session *session, size_t received)
{
    int64_t half = krc_sooner((int64_t)received, settings_of(session)->fetch_max_bytes) / 2;
    if (krc_is_remote_lane(session)) {
        session->first_lane->remote.size.partitions = 1;
        session->first_lane->remote.size.bytes = half;
        return;
    }
    session->first_lane->sizing.most_bytes = half > 0 ? (int32_t)half : 1;
}

/* ---- Which partitions ----------------------------------------------------------------------- */

/* Returns whether the partition can wait for a later request.  Only a lagging partition can; a
 * partition that has caught up must be requested for us to learn of new records. */
static bool can_wait(const struct krc_partition_fetch *r)
{
    return krc_fetch_next_offset(r) < krc_fetch_visible_end(r) && !r->awaited && !r->is_stuck;
}

static int by_longest_wait(const void *left, const void *right)
{
    const struct krc_partition_fetch *a = *(struct krc_partition_fetch *const *)left;
    const struct krc_partition_fetch *b = *(struct krc_partition_fetch *const *)right;
    return (a->queued_at > b->queued_at) - (a->queued_at < b->queued_at);
}

/* Returns how many partitions fill a response.  With fetch.min.bytes, too few would delay it. */
static size_t enough_partitions(const struct krc_session *session)
{
    const struct krc_cluster_settings *s = settings_of(session);
    size_t partition_bytes = session->first_lane->sizing.partition_bytes;
    if (partition_bytes == 0 || s->fetch_min_bytes > 1)
        return SIZE_MAX;
    return (size_t)krc_sizing_max_bytes(session) / partition_bytes + s->spare_partitions;
}

/* Returns how many lagging partitions this lane gets.  All idle lanes get equal shares.  With
 * several connections the remainder waits, so that partitions take turns and reach their ends
 * together. */
static size_t even_part(const struct krc_session *session, size_t behind)
{
    const struct krc_sizing *sizing = &session->first_lane->sizing;
    if (krc_lanes_are_spread(session))
        return (size_t)krc_greatest(1, (int64_t)sizing->behind / sizing->lanes);
    int64_t idle = sizing->lanes - krc_lanes_total(session).in_flight;
    return idle > 1 ? (behind + (size_t)idle - 1) / (size_t)idle : behind;
}

/* Returns how much all remote reads of a request may return.  The broker sends them from its heap,
 * at a cost for each byte that grows with the response, so larger ones are no faster. */
static int64_t remote_budget(const struct krc_session *lane)
{
    enum { REMOTE_BYTES_MAX = 12 << 20 };
    const struct krc_cluster_settings *s = settings_of(lane);
    int64_t most = s->fetch_grown_bytes > 0 ? krc_greatest(REMOTE_BYTES_MAX, s->partition_max_bytes)
                                            : s->fetch_max_bytes;
    return krc_greatest(krc_sizing_least_bytes(lane), krc_least(most, room(lane)));
}

/* The broker would also read a partition for which the request's limit has no room left. */
size_t krc_sizing_select_remote(struct krc_session *lane, struct krc_partition_fetch **list,
                                size_t count)
{
    const struct krc_cluster_settings *s = settings_of(lane);
    struct krc_remote *remote = &lane->first_lane->remote;
    int64_t budget = remote_budget(lane), batch = krc_greatest(1, remote->size.batch_bytes);
    int64_t taken = krc_greatest(
        1, krc_least((int64_t)count, krc_least(remote->size.partitions, budget / batch)));
    int64_t each = krc_least(krc_greatest(remote->size.bytes, batch), budget / taken);
    remote->partition_limit =
        (int32_t)(s->partition_grows ? each : krc_least(each, s->partition_max_bytes));
    remote->limit = (int32_t)taken * remote->partition_limit;
    lane->sizing.fetchable_count = count;
    qsort(list, count, sizeof *list, by_longest_wait);
    return count > 0 ? (size_t)taken : 0;
}

size_t krc_sizing_select(struct krc_session *session, struct krc_partition_fetch **list,
                         size_t count)
{
    size_t enough = enough_partitions(session), behind = 0, kept = 0;
    session->sizing.fetchable_count = count;
    for (size_t i = 0; i < count; i++) {
        list[i]->is_selected = false;
        behind += can_wait(list[i]);
    }
    if (even_part(session, behind) < enough)
        enough = even_part(session, behind);
    if (behind <= enough)
        return count;
    qsort(list, count, sizeof *list, by_longest_wait);
    for (size_t i = 0, taken = 0; i < count; i++) {
        list[i]->is_selected = can_wait(list[i]) && taken++ < enough;
        if (list[i]->is_selected || !can_wait(list[i]))
            list[kept++] = list[i];
    }
    return kept;
}

/* A partition that got no records keeps its place in the queue, because the broker returns an
 * oversized batch only once its partition has become the first in the session. */
void krc_sizing_find_stuck(struct krc_session *session, uint64_t queue_end)
{
    struct krc_partition_fetch **members = session->members;
    for (size_t i = 0; i < session->count; i++)
        if (members[i] != NULL && members[i]->is_selected && members[i]->queued_at > queue_end)
            return;
    for (size_t i = 0; i < session->count; i++)
        if (members[i] != NULL && members[i]->is_selected)
            members[i]->is_stuck = true;
}

void krc_sizing_answered(struct krc_session *session, size_t bytes, size_t filled,
                         int64_t round_trip_ms)
{
    const struct krc_fetching *fetching = session->fetching;
    struct krc_sizing *sizing = &session->first_lane->sizing;
    /* The adaptive fetch size applies to a whole connection, so it is measured once per round of
     * the connection's concurrent fetches. */
    if (session != session->first_lane) {
        sizing->lane_bytes += krc_lanes_are_spread(session) ? 0 : (int64_t)bytes;
        return;
    }
    bool is_low = sizing->most_bytes < settings_of(session)->fetch_max_bytes / 2;
    krc_window_answered(&sizing->window,
                        &(struct krc_window_response){
                            .now_ms = fetching->link->now_ms,
                            .bytes = (int64_t)bytes + sizing->lane_bytes,
                            .dropped_bytes = fetching->dropped_bytes - sizing->dropped_bytes,
                            .round_trip_ms = round_trip_ms,
                            .timeout_ms = settings_of(session)->request_timeout_ms,
                        });
    sizing->dropped_bytes = fetching->dropped_bytes;
    sizing->lane_bytes = 0;
    sizing->grown_bytes = sizing->most_bytes > 0 ? 0 : grown_bytes(session, bytes);
    sizing->most_bytes = is_low ? 2 * sizing->most_bytes : 0;
    sizing->partition_bytes = filled > 0 ? bytes / filled : 0;
}
