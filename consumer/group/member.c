/* Runs a consumer as a member of a group, which assigns and revokes its partitions. */
#include <stdio.h>

#include "consumer/group/private.h"

/* ---- Assigned and revoked ------------------------------------------------------------------- */

static int revoke(krc *handle, struct krc_owned_partition *owned, krc_error *error)
{
    struct krc_assigned_partition *assigned =
        krc_find_assigned(handle, owned->topic->name, owned->partition);
    int may_go = assigned != NULL ? krc_revoke_assigned(assigned, error) : 1;
    if (may_go == 1)
        krc_release_owned(handle, owned);
    return may_go;
}

static int follow(krc *handle, struct krc_owned_partition *owned, krc_error *error)
{
    switch (owned->phase) {
    case KRC_PARTITION_ASSIGNED:
        KRC_TRY(krc_accept_assigned(handle, owned->topic, NULL, owned->partition, false, error));
        krc_member_confirm(owned);
        break;
    case KRC_PARTITION_REVOKING:
        return revoke(handle, owned, error);
    case KRC_PARTITION_LOST:
        if (krc_find_assigned(handle, owned->topic->name, owned->partition) != NULL)
            KRC_TRY(krc_report_moved(handle, KRC_EVENT_FENCED, owned->topic->name, owned->partition,
                                     error));
        krc_release_owned(handle, owned);
        break;
    case KRC_PARTITION_OWNED:
        break;
    }
    return KRC_OK;
}

enum { ANY_PHASE = -1 };

/*
 * Processes the owned partitions that are in `phase`.  It repeats until nothing changes, because
 * krc_member_sweep may change the remaining partitions, or add new ones.
 */
static int follow_all(krc *handle, struct krc_membership *member, int phase, krc_error *error)
{
    int rc = KRC_OK;
    uint64_t before;
    do {
        before = member->changes;
        for (size_t i = member->owned_count; rc >= 0 && i-- > 0;)
            if (phase == ANY_PHASE || phase == (int)member->owned[i].phase)
                rc = follow(handle, &member->owned[i], error);
        krc_member_sweep(member);
    } while (rc >= 0 && member->changes != before);
    return rc;
}

/* Returns whether a REVOKED event is due.  The eager protocol revokes even an empty assignment. */
static bool owes_revocation(const krc *handle, const struct krc_membership *member)
{
    return handle->set.state == KRC_SET_ASSIGNED && krc_member_is_eager(member) &&
           (krc_is_giving_up(handle) || handle->set.resignations != member->resignations);
}

/*
 * Processes lost, then revoked, then assigned partitions, but reports only one set per poll.  A
 * member that unsubscribes keeps its partitions in the group until it has committed all of them.
 */
static int follow_in_order(krc *handle, struct krc_membership *member, krc_error *error)
{
    int rc = follow_all(handle, member, KRC_PARTITION_LOST, error);
    if (krc_report_set(handle, KRC_EVENT_FENCED, false) || rc < 0)
        return rc;
    rc = krc_is_giving_up(handle) ? krc_revoke_all(handle, error)
                                  : follow_all(handle, member, KRC_PARTITION_REVOKING, error);
    if (krc_report_set(handle, KRC_EVENT_REVOKED, rc >= 0 && owes_revocation(handle, member)) ||
        rc < 0 || krc_is_giving_up(handle) || krc_member_has_any(member, KRC_PARTITION_REVOKING))
        return rc;
    rc = follow_all(handle, member, KRC_PARTITION_ASSIGNED, error);
    bool is_due = rc >= 0 && member->has_new_assignment && member->unresolved == 0;
    if (krc_report_set(handle, KRC_EVENT_ASSIGNED, is_due)) {
        /* Clearing `noted_late` lets krc report the next late poll again. */
        member->has_new_assignment = member->noted_late = false;
        handle->set.resignations = member->resignations;
    }
    return rc;
}

/*
 * Leaves the group, and rejoins if requested.  The member rejoins only after it has left, or the
 * group would divide the partitions between its old and new member ids.
 */
static void finish_unsubscribing(krc *handle, struct krc_membership *member)
{
    krc_quit_group(handle);
    handle->reported_refusal = false;
    handle->pace.losses = member->losses;
    if (handle->joining == KRC_UNSUBSCRIBING) {
        handle->joining = KRC_NOT_JOINED;
    } else if (krc_member_has_left(member)) {
        handle->joining = KRC_JOINED;
        krc_member_join(member);
    }
}

static bool are_all_owned(const struct krc_membership *member)
{
    for (size_t i = 0; i < member->owned_count; i++)
        if (member->owned[i].phase != KRC_PARTITION_OWNED)
            return false;
    return true;
}

/*
 * Applies changes of the assignment.  Each poll calls this function, so it must not visit the
 * partitions while nothing changes.
 */
static int follow_changes(krc *handle, struct krc_membership *member, krc_error *error)
{
    bool is_giving_up = krc_is_giving_up(handle);
    if (handle->followed_changes == member->changes && !is_giving_up)
        return KRC_OK;
    KRC_TRY(handle->config->reports_sets || is_giving_up
                ? follow_in_order(handle, member, error)
                : follow_all(handle, member, ANY_PHASE, error));
    krc_commit_revoked(handle);
    if (handle->has_group_events)
        return KRC_OK;
    if (is_giving_up && handle->assigned_count == 0 && !krc_is_committing(handle))
        finish_unsubscribing(handle, member);
    else if (are_all_owned(member))
        handle->followed_changes = member->changes;
    return KRC_OK;
}

/* ---- Slow applications ---------------------------------------------------------------------- */

static int explain_slow_flush(const krc *handle, krc_error *error)
{
    bool is_late = handle->pace.flush_ms >= handle->config->max_poll_interval_ms;
    int rc = krc_fail(error, KRC_E_TIMEOUT,
                      "the function of krc_set_flush takes %lld ms, so the member keeps losing its "
                      "partitions and getting the same records again: %s",
                      (long long)handle->pace.flush_ms,
                      is_late ? "raise max.poll.interval.ms"
                              : "set heartbeat.thread=true, or raise session.timeout.ms");
    return krc_error_set_kind(is_late ? KRC_KIND_POLL_LATE : KRC_KIND_SESSION_EXPIRED, rc, error);
}

static int explain_slow_record(const krc *handle, krc_error *error)
{
    const struct krc_paced_batch *record = &handle->pace.suspect;
    bool is_late = handle->pace.took_ms >= handle->config->max_poll_interval_ms;
    int rc = krc_fail(error, KRC_E_TIMEOUT,
                      "%s-%d: the record at offset %lld takes %lld ms to process, so the member "
                      "keeps losing the partition and getting the same record again: %s",
                      record->topic, (int)record->partition, (long long)record->offset,
                      (long long)handle->pace.took_ms,
                      is_late ? "raise max.poll.interval.ms, or hand records to other threads"
                              : "set heartbeat.thread=true, or raise session.timeout.ms");
    krc_error_at(error, record->topic, record->partition, record->offset, -1);
    return krc_error_set_kind(is_late ? KRC_KIND_POLL_LATE : KRC_KIND_SESSION_EXPIRED, rc, error);
}

static int keep_pace(krc *handle, const struct krc_membership *member, krc_error *error)
{
    struct krc_pace *pace = &handle->pace;
    char text[240];
    int64_t allowed_ms = krc_allowed_pause_ms(handle);
    krc_pace_poll(pace, member->link->now_ms, allowed_ms, handle->config->max_poll_records);
    if (pace->losses == member->losses || member->state == KRC_MEMBER_OUT)
        return KRC_OK;
    pace->losses = member->losses;
    enum krc_pace_verdict verdict = krc_pace_lost(pace, member->link->now_ms, allowed_ms);
    if (verdict == KRC_PACE_HOPELESS_FLUSH)
        return explain_slow_flush(handle, error);
    if (verdict != KRC_PACE_SHRUNK)
        return verdict == KRC_PACE_HOPELESS ? explain_slow_record(handle, error) : KRC_OK;
    snprintf(text, sizeof text,
             "a batch took %lld ms to process, so krc limits batches to at most %lld records for "
             "now: set max.poll.records, or acknowledge each record",
             (long long)pace->took_ms, (long long)pace->records_max);
    krc_note_kind(handle, KRC_KIND_POLL_LATE, "", text);
    return KRC_OK;
}

/*
 * Restarts max.poll.interval.ms.  Unlike a poll, it does not make a member rejoin after it has left
 * for exceeding the interval.
 */
static void progressed(krc *handle)
{
    handle->client->cluster.member->polled_ms = krc_loop_now_ms();
}

static void heartbeat(krc *handle)
{
    const struct krc_client *client = handle->client;
    const struct krc_membership *member = client->cluster.member;
    if (client->keeper == NULL && !handle->is_embedded && !handle->in_callback &&
        krc_loop_is_overdue(client->loop) && krc_loop_now_ms() >= member->next_heartbeat_ms)
        krc_loop_wait(client->loop, 0);
}

static int follow_group(krc *handle, krc_error *error)
{
    struct krc_membership *member = handle->client->cluster.member;
    /* An embedded application that holds batches and makes no progress may be stuck. */
    bool is_alive = !handle->is_embedded || handle->out == NULL || handle->has_released ||
                    member->polled_ms > handle->pace.polled_ms;
    if (is_alive)
        krc_member_polled(member);
    handle->has_released = false;
    if (handle->leaving != NULL)
        krc_advance_leaving(handle);
    KRC_TRY(follow_changes(handle, member, error));
    KRC_TRY(krc_member_check_patterns(member, error));
    if (is_alive)
        KRC_TRY(keep_pace(handle, member, error));
    if (member->state != KRC_MEMBER_REFUSED || handle->reported_refusal)
        return KRC_OK;
    handle->reported_refusal = handle->is_embedded;
    return krc_member_explain(member, error);
}

/* ---- Join ----------------------------------------------------------------------------------- */

/* A member's assignment is never final, because the group may assign more partitions. */
static bool is_complete(const krc *handle)
{
    return handle->joining == KRC_NOT_JOINED;
}

/* If a match fails, follow_group reports that. */
static bool is_matched(const struct krc_membership *member, const struct krc_topic *topic)
{
    for (size_t i = 0; topic->is_known && i < member->pattern_count; i++)
        if (krc_pattern_match(member->patterns[i].pattern, topic->name, NULL) > 0)
            return true;
    return false;
}

/* A member has an end only when it catches up. */
static void doubt_topics(krc *handle)
{
    const struct krc_membership *member = krc_member_of(handle);
    if (member == NULL)
        return;
    for (size_t i = 0; i < member->topic_count; i++) {
        struct krc_topic *topic = krc_topic_find(member->metadata, krc_bytes_of(member->topics[i]));
        if (!is_matched(member, topic))
            krc_doubt_named(&handle->ending, topic, -1);
    }
    for (size_t i = 0; i < member->pattern_count; i++)
        krc_doubt_discovery(handle, &member->patterns[i], true);
}

static bool withholds(const krc *handle)
{
    return handle->joining == KRC_JOINED ? krc_member_is_in_doubt(handle->client->cluster.member)
                                         : handle->joining != KRC_NOT_JOINED;
}

static int set_topics(krc *handle, const char *const *topics, size_t count, krc_error *error)
{
    struct krc_membership *member = handle->client->cluster.member;
    KRC_TRY(krc_member_set_topics(member, topics, count, error));
    /* A member that has not joined sends its topics when it joins. */
    member->has_new_topics = handle->joining == KRC_JOINED;
    return KRC_OK;
}

static const struct krc_assigner assigner = {.follow = follow_group,
                                             .is_complete = is_complete,
                                             .doubt = doubt_topics,
                                             .close = krc_leave_on_close,
                                             .withholds = withholds,
                                             .set_topics = set_topics,
                                             .leave = krc_leave,
                                             .progressed = progressed,
                                             .heartbeat = heartbeat,
                                             .lingers = krc_is_still_leaving};

int krc_begin_membership(krc *handle, const char *const *topics, size_t count, krc_error *error)
{
    struct krc_client *client = handle->client;
    bool has_thread = handle->config->heartbeat_thread == KRC_THREAD_YES && client->keeper == NULL;
    if (has_thread && (handle->is_embedded || handle->in_callback))
        return krc_fail(error, KRC_E_INVALID,
                        "heartbeat.thread cannot be used in the application's event loop or in a "
                        "callback: hand slow batches to other threads");
    KRC_TRY(krc_client_join(client, topics, count, error));
    if (has_thread &&
        krc_keeper_start(&client->keeper, &client->cluster, client->loop, error) < 0) {
        krc_member_close(&client->cluster.member); /* nothing was sent yet */
        return error->code;
    }
    if (has_thread) /* the caller's KRC_HOLD releases the client */
        krc_client_hold(client);
    handle->assigner = &assigner;
    return KRC_OK;
}
