/*
 * Fetch, with sessions (KIP-227), as a broker answers it.
 */
#include <check.h>
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "tests/support/coordinator.h"

static const struct krc_fetch_request *body_of(const struct broker_request *r)
{
    return r->frame.body;
}

static bool is_same_part(const struct world_part *a, const struct world_part *b)
{
    return a->index == b->index && krc_uuid_equal(&a->id, &b->id) && strcmp(a->name, b->name) == 0;
}

/* Adds a partition, or replaces it. */
static void set_part(struct world_part *parts, int *count, const struct world_part *part)
{
    int i = 0;
    while (i < *count && !is_same_part(&parts[i], part))
        i++;
    ck_assert_int_lt(i, WORLD_PARTS);
    struct world_part known = i < *count ? parts[i] : *part;
    parts[i] = *part;
    parts[i].told_high = known.told_high; /* a broker remembers what it has reported */
    parts[i].told_start = known.told_start;
    *count += i == *count;
}

static void remove_part(struct world_part *parts, int *count, const struct world_part *part)
{
    for (int i = 0; i < *count; i++)
        if (is_same_part(&parts[i], part)) {
            memmove(&parts[i], &parts[i + 1], (size_t)(--*count - i) * sizeof *parts);
            return;
        }
}

static struct world_part name_part(const struct broker_request *r, struct krc_bytes name,
                                   const struct krc_uuid *id, int32_t index)
{
    struct world_part part = {.index = index, .told_high = -1, .told_start = -1};
    if (r->frame.version > 12)
        part.id = *id;
    else
        snprintf(part.name, sizeof part.name, "%.*s", (int)name.len, (const char *)name.data);
    return part;
}

static void take_parts(const struct broker_request *r, struct world_part *parts, int *count)
{
    const struct krc_fetch_request *request = body_of(r);
    for (int32_t t = 0; t < request->topic_count; t++)
        for (int32_t i = 0; i < request->topics[t].partition_count; i++) {
            const struct krc_fetch_request_topic *topic = &request->topics[t];
            struct world_part part =
                name_part(r, topic->name, &topic->id, topic->partitions[i].index);
            part.offset = topic->partitions[i].fetch_offset;
            part.epoch = topic->partitions[i].current_leader_epoch;
            part.max_bytes = topic->partitions[i].max_bytes;
            set_part(parts, count, &part);
        }
    for (int32_t t = 0; t < request->forgotten_count; t++)
        for (int32_t i = 0; i < request->forgotten[t].partition_count; i++) {
            const struct krc_fetch_forgotten_topic *topic = &request->forgotten[t];
            struct world_part part = name_part(r, topic->name, &topic->id, topic->partitions[i]);
            remove_part(parts, count, &part);
        }
}

/* ---- Sessions ------------------------------------------------------------------------------- */

static void open_session(struct broker_request *r)
{
    struct world_session *session = &world.nodes[r->node].session;
    if (body_of(r)->session_id != 0 || body_of(r)->session_epoch == 0)
        *session = (struct world_session){0};
    r->is_full = true;
    take_parts(r, r->parts, &r->count);
    if (!world.has_sessions || body_of(r)->session_epoch < 0 || r->frame.version < 7)
        return;
    session->id = world.next_session_id++;
    session->epoch = 1;
    session->by_id = r->frame.version > 12;
    session->count = r->count;
    memcpy(session->parts, r->parts, sizeof session->parts);
    r->session = session;
    r->session_id = session->id;
}

static void go_on_with_session(struct broker_request *r)
{
    struct world_session *session = &world.nodes[r->node].session;
    const struct krc_fetch_request *request = body_of(r);
    if (session->id != request->session_id)
        r->error_code = KRC_KAFKA_FETCH_SESSION_ID_NOT_FOUND;
    else if (session->epoch != request->session_epoch)
        r->error_code = KRC_KAFKA_INVALID_FETCH_SESSION_EPOCH;
    else if (session->by_id != (r->frame.version > 12))
        r->error_code = KRC_KAFKA_FETCH_SESSION_TOPIC_ID_ERROR;
    if (r->error_code != 0)
        return;
    session->epoch = session->epoch == INT32_MAX ? 1 : session->epoch + 1;
    take_parts(r, session->parts, &session->count);
    r->session = session;
    r->session_id = session->id;
    r->count = session->count;
    memcpy(r->parts, session->parts, sizeof r->parts);
}

/* ---- Records -------------------------------------------------------------------------------- */

static int64_t end_for(const struct broker_request *r, const struct world_partition *p)
{
    return p->leader != r->node && p->follower_end >= 0 ? p->follower_end : p->end;
}

/* A follower that lags reports no offset beyond its log. */
static int64_t up_to_end(const struct broker_request *r, const struct world_partition *p,
                         int64_t offset)
{
    return p->leader != r->node && offset > end_for(r, p) ? end_for(r, p) : offset;
}

static struct world_topic *topic_of(const struct broker_request *r, const struct world_part *part)
{
    return r->frame.version > 12 ? world_find_id(&part->id) : world_find(build_text(part->name));
}

static int16_t error_of(const struct broker_request *r, const struct world_part *part,
                        const struct world_partition *p)
{
    bool by_id = r->frame.version > 12;
    if (p == NULL)
        return by_id ? KRC_KAFKA_UNKNOWN_TOPIC_ID : KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION;
    if (world_denies(build_text(topic_of(r, part)->name), WORLD_READ))
        return KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED;
    if (part->epoch >= 0 && part->epoch < p->epoch)
        return KRC_KAFKA_FENCED_LEADER_EPOCH;
    if (part->epoch > p->epoch)
        return KRC_KAFKA_UNKNOWN_LEADER_EPOCH;
    if (p->leader != r->node && (p->preferred != r->node || body_of(r)->rack.len == 0))
        return KRC_KAFKA_NOT_LEADER_OR_FOLLOWER;
    return part->offset < p->start || part->offset > end_for(r, p) ? KRC_KAFKA_OFFSET_OUT_OF_RANGE
                                                                   : 0;
}

static struct krc_bytes slice(const struct broker_request *r, const struct world_partition *p,
                              const struct world_part *part, size_t budget, bool is_first)
{
    struct krc_bytes records = {p->log.data, 0};
    struct krc_batch_header h;
    int64_t segment = 0; /* a response has the batches of one segment */
    int64_t end = body_of(r)->isolation_level == 1 ? world_stable(p) : world_high(p);
    size_t most = budget < (size_t)part->max_bytes ? budget : (size_t)part->max_bytes;
    for (size_t at = 0; at < p->log.len; at += (size_t)h.size) {
        ck_assert_int_eq(krc_batch_parse(p->log.data + at, p->log.len - at, &h, NULL), 1);
        if (h.base_offset >= end || h.base_offset >= end_for(r, p))
            break;
        if (h.last_offset < part->offset)
            continue;
        if (records.len == 0) {
            records.data = p->log.data + at;
            segment = world_segment(p, h.base_offset);
        }
        if (world_segment(p, h.base_offset) != segment)
            break;
        if (records.len == 0 && (size_t)h.size > most)
            most = is_first ? (size_t)h.size : 0; /* the first batch is complete, or left out */
        if ((records.len += (size_t)h.size) >= most)
            break;
    }
    if (records.len > most)
        records.len = most;
    return records;
}

/* Adds the new leader, in versions that support KIP-951. */
static void tell_leader(const struct broker_request *r, const struct world_partition *p,
                        struct krc_fetch_partition *to)
{
    bool is_leaders = to->error_code == KRC_KAFKA_NOT_LEADER_OR_FOLLOWER ||
                      to->error_code == KRC_KAFKA_FENCED_LEADER_EPOCH;
    if (p == NULL || r->frame.version < 12 || !is_leaders)
        return;
    to->leader_id = p->leader;
    to->leader_epoch = p->epoch;
}

static struct world_partition *log_of(const struct broker_request *r, const struct world_part *part)
{
    struct world_topic *topic = topic_of(r, part);
    return topic == NULL || part->index >= topic->count ? NULL : &topic->partitions[part->index];
}

static struct krc_fetch_partition look(const struct broker_request *r,
                                       const struct world_part *part, size_t budget, bool is_first)
{
    struct world_partition *p = log_of(r, part);
    struct krc_fetch_partition to = {.index = part->index,
                                     .high_watermark = -1,
                                     .last_stable_offset = -1,
                                     .log_start_offset = -1,
                                     .aborted_count = -1,
                                     .preferred_read_replica = -1,
                                     .diverging_epoch = -1,
                                     .diverging_end_offset = -1,
                                     .leader_id = -1,
                                     .leader_epoch = -1};
    to.error_code =
        part->remote == WORLD_REMOTE_FAILED ? KRC_KAFKA_UNKNOWN_SERVER_ERROR : error_of(r, part, p);
    tell_leader(r, p, &to);
    if (to.error_code != 0)
        return to;
    to.high_watermark = up_to_end(r, p, world_high(p));
    to.last_stable_offset =
        world.missing_stable != INT64_MIN ? world.missing_stable : up_to_end(r, p, world_stable(p));
    to.log_start_offset = p->start;
    bool sends_away = p->leader == r->node && p->preferred >= 0 && p->preferred != r->node;
    if (sends_away && body_of(r)->rack.len > 0) {
        to.preferred_read_replica = p->preferred;
        return to;
    }
    bool is_withheld = world.throttle_ms > 0 && world.lists_when_throttled;
    if (!is_withheld &&
        (part->offset >= p->local_start || p->is_remote_fast || part->remote == WORLD_REMOTE_READ))
        to.records = slice(r, p, part, budget, is_first);
    if (to.records.len > 0 && p->earlier_end > 0) /* a broker takes its ends before it reads */
        to.high_watermark = to.last_stable_offset = p->earlier_end;
    /* Kafka sends no list if it leaves out a batch that is too large, or in remote storage. */
    bool is_left_out = to.records.len == 0 && part->offset < world_stable(p) &&
                       (part->max_bytes > 0 || part->offset < p->local_start);
    if (body_of(r)->isolation_level == 1 && !is_left_out)
        to.aborted_count = world_aborted(p, part->offset, world_high(p), &to.aborted);
    return to;
}

/* ---- Remote storage ------------------------------------------------------------------------- */

/*
 * Kafka 4.3 starts a read for each remote partition, even if the request's limit is used up, and charges
 * it its whole limit.  Without reserves_for_remote, it reads only the first one, as Kafka 3.9 does.
 */
static void plan_remote_reads(struct broker_request *r)
{
    struct world_remote *store = &world.remote;
    int64_t busy_ms[WORLD_PARTS] = {0}, budget = body_of(r)->max_bytes;
    for (int i = 0, reads = 0; i < r->count && (reads == 0 || world.reserves_for_remote); i++) {
        struct world_part *part = &r->parts[i];
        const struct world_partition *p = log_of(r, part);
        if (error_of(r, part, p) != 0 || part->offset >= p->local_start)
            continue;
        part->remote = WORLD_REMOTE_FAILED;
        if (store->is_down || reads >= store->threads + store->queue)
            continue;
        int64_t bytes = (int64_t)slice(r, p, part, (size_t)budget, true).len;
        int64_t *done_ms = &busy_ms[reads++ % store->threads];
        *done_ms += store->read_ms + (store->bytes_per_ms > 0 ? bytes / store->bytes_per_ms : 0);
        part->remote = *done_ms < store->deadline_ms ? WORLD_REMOTE_READ : WORLD_REMOTE_DROPPED;
        r->remote_ms = krc_greatest(r->remote_ms, krc_least(*done_ms, store->deadline_ms));
        budget -= krc_least(budget, part->max_bytes);
        store->reads++;
        store->dropped += part->remote == WORLD_REMOTE_DROPPED;
    }
}

void broker_begin_fetch(struct broker_request *r)
{
    r->error_code = world_fault(KRC_API_FETCH, -1);
    if (r->error_code != 0)
        return;
    if (body_of(r)->session_epoch <= 0)
        open_session(r);
    else
        go_on_with_session(r);
    if (world.remote.read_ms > 0)
        plan_remote_reads(r);
}

/* ---- The response --------------------------------------------------------------------------- */

/* Whether the fault applies to this request. */
static bool is_met(const struct broker_request *r, const struct world_fault *fault)
{
    bool is_named = fault->partition < 0;
    for (int i = 0; i < r->count; i++)
        is_named |= r->parts[i].index == fault->partition;
    return is_named && fault->api == KRC_API_FETCH && fault->times > 0 &&
           (fault->met + 1) % fault->every == 0;
}

bool broker_has_news(const struct broker_request *r)
{
    if (group_knows(r->frame.api))
        return group_has_news(r);
    if (r->frame.api != KRC_API_FETCH || r->error_code != 0 || world.is_hasty || r->remote_ms > 0)
        return true;
    for (size_t i = 0; i < sizeof world.faults / sizeof *world.faults; i++)
        if (is_met(r, &world.faults[i]))
            return true;
    for (int i = 0; i < r->count; i++) {
        struct krc_fetch_partition p = look(r, &r->parts[i], INT32_MAX, true);
        if (p.error_code != 0 || p.records.len > 0 || p.preferred_read_replica >= 0)
            return true;
    }
    return false;
}

/* Whether a session response has to include the partition. */
static bool is_news(struct world_part *known, const struct krc_fetch_partition *p)
{
    bool news = p->error_code != 0 || p->records.len > 0 || p->preferred_read_replica >= 0 ||
                p->high_watermark != known->told_high || p->log_start_offset != known->told_start;
    known->told_high = p->error_code != 0 ? -1 : p->high_watermark;
    known->told_start = p->log_start_offset;
    return news;
}

static void add_endpoint(struct krc_fetch_response *response, int32_t node)
{
    for (int32_t i = 0; i < response->endpoint_count; i++)
        if (response->endpoints[i].node_id == node)
            return;
    response->endpoints[response->endpoint_count++] = (struct krc_fetch_endpoint){
        .node_id = node, .host = build_text(world_host(node)), .port = 9092};
}

/* Remembers what was sent for each partition in the session.  Partitions with records come last
 * next time. */
static struct world_part *find_known(struct world_session *session, const struct world_part *part)
{
    for (int i = 0; i < session->count; i++)
        if (is_same_part(&session->parts[i], part))
            return &session->parts[i];
    return NULL;
}

static void make_last(struct world_session *session, const struct world_part *part)
{
    struct world_part copy = *part;
    remove_part(session->parts, &session->count, &copy);
    set_part(session->parts, &session->count, &copy);
}

static void add_topic(struct krc_fetch_response *response, const struct world_part *part,
                      const struct krc_fetch_partition *p)
{
    struct krc_fetch_topic *to = &response->topics[response->topic_count++];
    to->id = part->id;
    to->name = build_text(part->name);
    to->partitions = krc_arena_take(&world.arena, sizeof *to->partitions);
    to->partitions[0] = *p;
    to->partition_count = 1;
}

void broker_answer_fetch(struct broker_request *r, struct krc_fetch_response *response)
{
    size_t budget = (size_t)body_of(r)->max_bytes;
    bool is_first = true;
    response->error_code = r->error_code;
    response->session_id = r->session == NULL ? 0 : r->session_id;
    if (r->session != NULL && r->session->id != r->session_id)
        r->session = NULL; /* another client has taken its place while this request waited */
    response->topics = krc_arena_take(&world.arena, WORLD_PARTS * sizeof *response->topics);
    response->endpoints = krc_arena_take(&world.arena, WORLD_NODES * sizeof *response->endpoints);
    response->throttle_time_ms = world.throttle_ms;
    bool is_bare = world.throttle_ms > 0 && !world.lists_when_throttled;
    if (is_bare && r->is_full)
        response->session_id = 0;
    for (int i = 0; i < r->count && r->error_code == 0 && !is_bare; i++) {
        struct world_part *known = r->session == NULL ? NULL : find_known(r->session, &r->parts[i]);
        struct krc_fetch_partition p = look(r, &r->parts[i], budget, is_first);
        int16_t fault = world_fault(KRC_API_FETCH, r->parts[i].index);
        if (fault != 0) {
            p.error_code = fault;
            p.records.len = 0;
            p.high_watermark = p.last_stable_offset = p.log_start_offset = -1;
        }
        if (p.leader_id >= 0 && r->frame.version >= 16)
            add_endpoint(response, p.leader_id);
        bool news = known == NULL || is_news(known, &p);
        if (news || r->is_full)
            add_topic(response, &r->parts[i], &p);
        if (p.records.len > 0 && known != NULL)
            make_last(r->session, known);
        if (p.records.len > 0)
            log_of(r, &r->parts[i])->earlier_end = 0;
        size_t used = p.records.len;
        if (world.reserves_for_remote && p.error_code == 0 &&
            r->parts[i].offset < log_of(r, &r->parts[i])->local_start)
            used = (size_t)r->parts[i].max_bytes;
        is_first = is_first && used == 0;
        budget -= used < budget ? used : budget;
    }
}
