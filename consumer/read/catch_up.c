/*
 * Decides when krc_read with KRC_CATCH_UP has reached the ends that the partitions had when it began.
 *
 * Only a request that is sent after that beginning shows those ends.  For a partition that is opened
 * later, that is any fetch.  The other partitions may have an old response, or a fetch that the broker
 * has parked, so krc sends ListOffsets for them.  That asks for the high watermark, which also reveals
 * an open transaction.  The last stable offset is requested only if reading stops below that end.
 * ListOffsets names no topic id, so krc also waits for new metadata.
 */
#include <stdio.h>
#include <stdlib.h>

#include "consumer/read/private.h"

/* ---- Which partitions count ------------------------------------------------------------------ */

static int64_t count_partitions(const struct krc_membership *member)
{
    int64_t count = 0;
    for (size_t i = 0; i < member->topic_count; i++)
        count += krc_topic_live_partitions(
            krc_topic_find(member->metadata, krc_bytes_of(member->topics[i])));
    return count;
}

/*
 * A member learns only from a heartbeat that the group has given out an added partition, and a coordinator
 * may collect changes for a second.  The wait is limited, because the rebalance may be over already.
 */
static bool awaits_added_partitions(struct krc_catching_up *c, struct krc_membership *member)
{
    enum { REBALANCE_MS = 3000, HEARTBEAT_MS = 250 };
    int64_t now_ms = member->link->now_ms;
    if (!c->has_counted) {
        int64_t count = count_partitions(member);
        if (count > c->partition_count && c->has_read_before) {
            c->old_epoch = member->epoch;
            c->rebalance_ms = now_ms + REBALANCE_MS;
        }
        c->partition_count = count;
        c->has_counted = true;
    }
    if (now_ms >= c->rebalance_ms || member->epoch != c->old_epoch ||
        (int64_t)member->owned_count >= c->partition_count)
        return false;
    member->next_heartbeat_ms = krc_sooner(member->next_heartbeat_ms, now_ms + HEARTBEAT_MS);
    return true;
}

static bool has_assignment(krc *handle, struct krc_membership *member)
{
    bool is_followed = handle->joining == KRC_JOINED &&
                       handle->followed_changes == member->changes &&
                       krc_member_is_stable(member) &&
                       !awaits_added_partitions(&handle->reader.catching_up, member);
    return krc_member_has_final_assignment(member, is_followed);
}

static bool is_discovered(const krc *handle)
{
    if (handle->subscriptions != NULL)
        return handle->assigner->is_complete(handle);
    return handle->assigned_count > 0 || (handle->alone != NULL && handle->client != NULL &&
                                          handle->client->cluster.metadata.generation > 0);
}

static bool knows_partitions(krc *handle)
{
    struct krc_membership *member = krc_member_of(handle);
    if (handle->client != NULL &&
        handle->client->cluster.metadata.generation < handle->reader.catching_up.awaited_generation)
        return false;
    if (member != NULL)
        return has_assignment(handle, member);
    return !krc_is_giving_up(handle) && is_discovered(handle);
}

/* The judge waits for an absent partition. */
static bool is_awaited(const struct krc_assigned_partition *assigned)
{
    return !assigned->paused && !krc_assigned_is_absent(assigned);
}

/* ---- Their ends ------------------------------------------------------------------------------ */

static bool is_open_in_cluster(const struct krc_assigned_partition *assigned)
{
    return assigned->state == KRC_ASSIGNED_OPEN && assigned->log == NULL;
}

/* What the newest response to a fetch has shown.  An offset is -1 if it is not known. */
struct fetched_ends {
    int64_t end, high_watermark;
    bool is_reached;
};

static struct fetched_ends fetched_ends_of(const struct krc_assigned_partition *assigned)
{
    const struct krc_tracker *tracker = &assigned->tracker;
    struct krc_log_offsets log;
    tracker->source->ops->log_offsets(tracker->source, &log);
    int64_t position = krc_next_to_deliver(assigned);
    int64_t end =
        krc_reads_committed(tracker->source) ? log.last_stable_offset : log.high_watermark;
    bool is_reached = position >= 0 && position == tracker->reported_end && position >= end;
    return (struct fetched_ends){end, log.high_watermark, is_reached};
}

static void ask_for_end(struct krc_assigned_partition *assigned, bool read_committed)
{
    const krc *handle = assigned->krc;
    int64_t seen_end = is_open_in_cluster(assigned) ? fetched_ends_of(assigned).end : 0;
    *assigned->reading.end_query =
        (struct krc_partition_query){.type = KRC_QUERY_OFFSET,
                                     .topic = assigned->topic,
                                     .partition = assigned->place.partition,
                                     .timestamp = KRC_TIMESTAMP_LATEST,
                                     .read_committed = read_committed,
                                     .position = krc_greatest(0, seen_end)};
    krc_query_ask(&handle->client->cluster.queries, assigned->reading.end_query);
}

/* If the query has failed, the fetches must show the end after all. */
static void take_end(struct krc_assigned_partition *assigned)
{
    struct krc_partition_reading *reading = &assigned->reading;
    struct krc_partition_query *query = reading->end_query;
    query->state = KRC_QUERY_IDLE;
    if (query->rc >= 0) {
        if (reading->first_end < 0)
            reading->first_end = reading->first_high = query->offset;
        reading->first_end = krc_least(reading->first_end, query->offset);
        return;
    }
    (void)krc_query_explain(query, &assigned->krc->reader.catching_up.failure);
    reading->end_query = NULL;
}

/* Fetches show a lower end than the query did.  They are old, or a transaction is open, or the log was
 * truncated. */
static void ask_again_later(struct krc_assigned_partition *assigned)
{
    const krc *handle = assigned->krc;
    ask_for_end(assigned, !handle->config->read_uncommitted);
    krc_query_put_off(assigned->reading.end_query,
                      handle->client->cluster.link.now_ms + krc_config_backoff_ms(handle->config));
}

/* After a new leader or a new topic id, the old fetches may describe a log that no longer exists. */
static bool is_position_in_doubt(const struct krc_assigned_partition *assigned)
{
    enum krc_offset_state state = assigned->tracker.offsets.state;
    return state == KRC_VALIDATING || state == KRC_MEASURING || state == KRC_LOCATING ||
           krc_uuid_differs(&assigned->tracker.source->topic_id, &assigned->topic->id);
}

/* Also records the partition's end, if this is the first time that it is known. */
static bool is_behind(struct krc_assigned_partition *assigned)
{
    struct krc_partition_reading *reading = &assigned->reading;
    if (!is_open_in_cluster(assigned))
        return assigned->state != KRC_ASSIGNED_DONE && is_awaited(assigned);
    struct fetched_ends fetched = fetched_ends_of(assigned);
    if (reading->end_query != NULL && reading->end_query->state == KRC_QUERY_DONE)
        take_end(assigned);
    if (reading->end_query == NULL && reading->first_end < 0)
        reading->first_end = fetched.end;
    if (is_position_in_doubt(assigned))
        return is_awaited(assigned);
    /* A position beyond the high watermark may still be reset, and the log may have been truncated. */
    int64_t position = krc_next_to_deliver(assigned);
    bool has_passed = reading->first_end >= 0 && reading->first_end <= position &&
                      (position <= fetched.high_watermark || fetched.is_reached);
    if (has_passed || !is_awaited(assigned))
        return false;
    if (reading->end_query == NULL)
        return !fetched.is_reached;
    if (fetched.is_reached && reading->end_query->state == KRC_QUERY_IDLE)
        ask_again_later(assigned);
    return true;
}

static bool is_any_behind(krc *handle)
{
    bool any = false;
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        any |= is_behind(a);
    return any;
}

/* ---- Brokers that do not respond ------------------------------------------------------------- */

static bool awaits_end(const krc *handle)
{
    for (const struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        if (is_open_in_cluster(a) && is_awaited(a) && a->reading.end_query != NULL &&
            a->reading.first_end < 0)
            return true;
    return false;
}

/* A program that refreshes its data can continue with the old data, so it does not wait long for
 * newer ends. */
static bool gives_up(krc *handle, bool are_partitions_known)
{
    struct krc_wait wait = {.is_impatient =
                                handle->reader.catching_up.has_succeeded && awaits_end(handle),
                            .awaits_partitions = !are_partitions_known};
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        if (is_behind(a))
            krc_wait_for_assigned(&wait, a, KRC_PRESENT_END);
    if (!krc_judge_wait(&handle->ending, &wait))
        return false;
    krc_report_giving_up(&handle->ending, &wait);
    return true;
}

/* ---- Beginning and ending -------------------------------------------------------------------- */

static int ask_for_ends(krc *handle, krc_error *error)
{
    struct krc_catching_up *c = &handle->reader.catching_up;
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next) {
        if (a->log != NULL || (a->state != KRC_ASSIGNED_OPEN && a->suspended == NULL))
            continue;
        if (c->queries == NULL &&
            (c->queries = calloc(handle->assigned_count, sizeof *c->queries)) == NULL)
            return krc_fail_nomem(error, handle->assigned_count * sizeof *c->queries);
        a->reading.end_query = &c->queries[c->query_count++];
        ask_for_end(a, false);
    }
    return KRC_OK;
}

int krc_begin_catching_up(krc *handle, krc_error *error)
{
    struct krc_catching_up *c = &handle->reader.catching_up;
    krc_restart_wait(&handle->ending);
    c->failure.code = KRC_OK;
    c->is_running = true; /* so that the caller ends it after an error */
    if (handle->client != NULL)
        handle->client->cluster.metadata.ids.is_catching_up = true;
    KRC_TRY(ask_for_ends(handle, error));
    KRC_TRY(krc_retry_refused(handle, error));
    krc_run_continues(handle);
    c->has_counted = c->has_timed_out = c->has_asked_leaders = false;
    c->has_read_before = c->has_succeeded || c->query_count > 0;
    if (!c->has_read_before || handle->client == NULL)
        return KRC_OK;
    c->awaited_generation = handle->client->cluster.metadata.generation + 1;
    krc_metadata_want(&handle->client->cluster.metadata);
    if (handle->subscriptions != NULL)
        handle->assigner->refresh(handle); /* partitions may have been added */
    return KRC_OK;
}

static void forget_ends(krc *handle)
{
    struct krc_catching_up *c = &handle->reader.catching_up;
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next) {
        a->reading.first_end = -1;
        a->reading.first_high = 0;
        a->reading.end_query = NULL;
    }
    while (c->query_count > 0)
        krc_query_drop(&c->queries[--c->query_count]);
    free(c->queries);
    c->queries = NULL;
}

void krc_end_catching_up(krc *handle)
{
    forget_ends(handle);
    handle->reader.catching_up.is_running = false;
    if (handle->client != NULL)
        handle->client->cluster.metadata.ids.is_catching_up = false;
    krc_restart_wait(&handle->ending);
}

/* With client.rack, fetches may show the ends of a follower that lags.  Returns whether it has asked the
 * leaders instead, which it does once. */
static bool asks_leaders(krc *handle)
{
    struct krc_catching_up *c = &handle->reader.catching_up;
    const struct krc_assigned_partition *a = handle->assigned;
    if (c->has_asked_leaders || handle->config->client_rack[0] == '\0')
        return false;
    while (a != NULL && (!is_open_in_cluster(a) || a->reading.end_query != NULL))
        a = a->next;
    if (a == NULL)
        return false;
    c->has_asked_leaders = true;
    forget_ends(handle);
    (void)!ask_for_ends(handle, &c->failure);
    return true;
}

bool krc_has_caught_up(krc *handle, const krc_batch *next)
{
    struct krc_catching_up *c = &handle->reader.catching_up;
    /* One partition that is behind settles the question, unless responses may have brought new ends. */
    int64_t loop_ms = handle->client != NULL ? handle->client->cluster.link.now_ms : 0;
    if (next != NULL && loop_ms == c->examined_ms && is_behind(next->assigned))
        return false;
    c->examined_ms = loop_ms;
    bool are_known = knows_partitions(handle);
    if (is_any_behind(handle) || !are_known) {
        if (next != NULL || handle->client == NULL || !krc_is_wait_due(&handle->ending) ||
            !gives_up(handle, are_known))
            return false;
        c->has_timed_out = true;
    } else if (asks_leaders(handle) || !krc_judge_catching_up(handle)) {
        return false;
    }
    if (c->failure.code < 0) {
        krc_error_in(&c->failure, "catching up may have missed the newest records");
        krc_leave_out(handle, c->failure.message);
    }
    c->has_succeeded |= !c->has_timed_out;
    return true;
}
