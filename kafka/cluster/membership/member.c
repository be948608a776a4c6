/*
 * Drives the state machine of a group member.
 */
#include "kafka/cluster/membership/member.h"

#include <stdlib.h>

#include "kafka/cluster/membership/classic_protocol.h"
#include "kafka/cluster/membership/consumer_protocol.h"
#include "kafka/cluster/membership/leader_plan.h"

/* ---- Owned partitions -----------------------------------------------------------------------  */

bool krc_member_has_any(const struct krc_membership *member, enum krc_owned_phase phase)
{
    for (size_t i = 0; i < member->owned_count; i++)
        if (member->owned[i].phase == phase)
            return true;
    return false;
}

/* Moves all owned partitions to `phase`.  LOST partitions stay LOST, and unconfirmed partitions are
 * removed at once. */
static void release_all(struct krc_membership *member, enum krc_owned_phase phase)
{
    for (size_t i = member->owned_count; i-- > 0;) {
        struct krc_owned_partition *owned = &member->owned[i];
        if (owned->phase == KRC_PARTITION_ASSIGNED)
            krc_member_release(owned);
        else if (owned->phase != KRC_PARTITION_LOST)
            owned->phase = phase;
    }
    krc_member_remove_released(member);
    member->changes++;
    member->resignations++;
    member->has_new_assignment = false;
}

/* ---- Actions of the state machine -----------------------------------------------------------  */

static void share(struct krc_membership *member)
{
    uint64_t before = member->changes;
    krc_member_mark_assigned(member);
    for (size_t i = member->owned_count; i-- > 0;) {
        struct krc_owned_partition *owned = &member->owned[i];
        if (owned->is_assigned)
            continue;
        member->changes += owned->phase != KRC_PARTITION_REVOKING;
        if (owned->phase == KRC_PARTITION_ASSIGNED)
            krc_member_release(owned);
        else if (owned->phase == KRC_PARTITION_OWNED)
            owned->phase = KRC_PARTITION_REVOKING;
    }
    krc_member_remove_released(member);
    for (size_t i = 0; i < member->assigned_count; i++) {
        struct krc_assigned *a = &member->assigned[i];
        if (a->topic != NULL && krc_member_find(member, a->topic, a->partition) == NULL)
            krc_member_add(member, a);
    }
    member->has_new_assignment |= member->changes != before;
    if (member->state == KRC_MEMBER_STABLE && member->changes != before)
        member->reports_owned = true;
}

static void heartbeat(struct krc_membership *member)
{
    if (member->settings.is_classic)
        krc_member_heartbeat_classic(member);
    else
        krc_member_heartbeat_consumer(member);
}

/* Returns whether backoff delays the next request. make_request sends it later. */
static bool must_wait(struct krc_membership *member)
{
    if (!krc_backoff_waits(member->link, &member->backoff))
        return false;
    krc_request_drop(&member->request);
    member->event = KRC_MEMBER_EVENT_COUNT;
    member->next_heartbeat_ms = member->backoff.not_before_ms;
    return true;
}

static void join(struct krc_membership *member)
{
    member->reports_all = true;
    if (must_wait(member))
        return;
    if (member->settings.is_classic)
        krc_member_join_classic(member);
    else
        krc_member_heartbeat_consumer(member);
}

static void rejoin(struct krc_membership *member)
{
    member->epoch = member->settings.is_classic ? -1 : 0;
    krc_member_forget_assignment(member);
    join(member);
}

/* Drops the request in flight, and closes its connection if it is a SyncGroup.  Kafka never
 * responds to the SyncGroup of a member that it removes, and reads nothing more from that
 * connection. */
static void abandon_request(struct krc_membership *member)
{
    struct krc_request *request = &member->request;
    bool may_block = request->state == KRC_REQUEST_SENT && request->api->id == KRC_API_SYNC_GROUP;
    krc_request_drop(request);
    for (struct krc_conn *c = member->requests->nodes->conns; may_block && c != NULL; c = c->next)
        if (c->purpose == KRC_FOR_GROUP && c->in_flight > 0)
            krc_conn_close(c, "the member has left its group");
}

static void drop_all(struct krc_membership *member)
{
    abandon_request(member);
    krc_request_drop(&member->unassigned.request);
    krc_request_drop(&member->target.request);
    member->target = (struct krc_target_check){0}; /* a new group may repeat the epoch */
    release_all(member, KRC_PARTITION_LOST);
    krc_member_forget_assignment(member);
    member->losses++;
}

/* Sends the request to leave the group.  A static member of a classic group does not leave: its
 * partitions stay reserved until the session times out. */
static void leave_group(struct krc_membership *member)
{
    const struct krc_member_settings *settings = &member->settings;
    bool is_static = settings->instance_id[0] != '\0';
    if (member->member_id == NULL || (settings->is_classic && is_static))
        return;
    krc_request_drop(&member->leaving.request);
    free(member->leaving_id);
    member->leaving_id = member->member_id;
    member->member_id = NULL;
    member->leaving =
        (struct krc_leave_group){.coordinator = member->coordinator,
                                 .is_classic = settings->is_classic,
                                 .member_id = member->leaving_id,
                                 .instance_id = is_static ? settings->instance_id : NULL};
    krc_leave_group_put(&member->leaving);
    /* If the request is lost, the member's session times out instead. */
    member->leaving.request.resend = KRC_RESEND_NEVER;
    /* Use the heartbeats' connection: a heartbeat that arrived later would make us join again. */
    if (!settings->is_classic)
        member->leaving.request.purpose = KRC_FOR_GROUP;
    krc_request_begin(member->requests, &member->leaving.request);
}

static void leave(struct krc_membership *member)
{
    drop_all(member);
    leave_group(member);
}

static void perform(struct krc_membership *member, enum krc_member_doing doing)
{
    switch (doing) {
    case KRC_MEMBER_DO_nothing: /* ignore responses that belong to an earlier state */
    case KRC_MEMBER_DO_go_on:
        return;
    case KRC_MEMBER_DO_join:
        join(member);
        return;
    case KRC_MEMBER_DO_join_anew:
        rejoin(member);
        return;
    case KRC_MEMBER_DO_sync:
        krc_member_sync_classic(member);
        return;
    case KRC_MEMBER_DO_reconcile:
        share(member);
        return;
    case KRC_MEMBER_DO_report:
        member->reports_owned = true;
        return;
    case KRC_MEMBER_DO_revoke_all:
        release_all(member, KRC_PARTITION_REVOKING);
        return;
    case KRC_MEMBER_DO_drop_all:
        drop_all(member);
        return;
    case KRC_MEMBER_DO_leave:
        leave(member);
        return;
    }
}

/* Returns whether this transition is a rejoin, which needs a backoff because it may fail in the
 * same way again.  Only a successful heartbeat ends the backoff. */
static bool joins_again(enum krc_member_event event, enum krc_member_doing doing)
{
    return event != KRC_MEMBER_ON_JOIN && event != KRC_MEMBER_ON_NAMED &&
           (doing == KRC_MEMBER_DO_join || doing == KRC_MEMBER_DO_join_anew);
}

static void step(struct krc_membership *member, enum krc_member_event event)
{
    enum krc_member_state before = member->state;
    enum krc_member_doing doing = krc_membership_step(&member->state, event);
    if (joins_again(event, doing))
        krc_backoff_repeat(member->link, &member->backoff);
    if (member->state != before)
        KRC_TRACE(&member->link->tracer, KRC_TRACE_GROUP, "[group %s] %s -> %s: %s",
                  member->settings.group, krc_member_state_name(before),
                  krc_member_state_name(member->state), krc_member_event_meaning(event));
    perform(member, doing);
    if (member->state == KRC_MEMBER_STABLE && before != KRC_MEMBER_STABLE &&
        member->owned_count == 0)
        KRC_TRACE(&member->link->tracer, KRC_TRACE_GROUP,
                  "[group %s] this member has no partitions", member->settings.group);
    member->changes += member->state != before;
    member->has_new_assignment |= doing == KRC_MEMBER_DO_reconcile && member->state != before;
}

/* Returns the event to raise once all partitions are released, or KRC_MEMBER_EVENT_COUNT for no
 * event. */
static enum krc_member_event what_follows(const struct krc_membership *member)
{
    switch (member->state) {
    case KRC_MEMBER_YIELDING:
    case KRC_MEMBER_RETURNING:
        if (krc_member_has_any(member, KRC_PARTITION_REVOKING))
            break;
        return member->settings.is_classic ? KRC_MEMBER_ON_GIVEN_UP_TO_JOIN
                                           : KRC_MEMBER_ON_GIVEN_UP;
    case KRC_MEMBER_DROPPING:
        if (krc_member_has_any(member, KRC_PARTITION_LOST))
            break;
        return KRC_MEMBER_ON_DROPPED;
    default:
        break;
    }
    return KRC_MEMBER_EVENT_COUNT;
}

static void on(struct krc_membership *member, enum krc_member_event event)
{
    while (event != KRC_MEMBER_EVENT_COUNT) {
        step(member, event);
        event = what_follows(member);
    }
}

/* ---- Requests ------------------------------------------------------------------------------- */

/* A successful heartbeat without changes ends the backoff. */
static void note_calm(struct krc_membership *member, enum krc_member_state before)
{
    bool is_in = before == KRC_MEMBER_STABLE || before == KRC_MEMBER_YIELDING ||
                 before == KRC_MEMBER_RETURNING;
    if (is_in && member->state == before && !member->reports_owned)
        krc_backoff_clear(&member->backoff);
}

/* Returns whether the coordinator may delay the request, as with JoinGroup and SyncGroup.  The
 * member's session does not expire during the delay. */
static bool is_delayed(const struct krc_request *request)
{
    return request->wait_ms > 0;
}

/* Renews the lease after a response.  The current time cannot be used, because the response may
 * have waited long for the application to call krc. */
static void renew_lease(struct krc_membership *member, enum krc_member_event event)
{
    const struct krc_request *request = &member->request;
    if (event == KRC_MEMBER_ON_FENCED && request->sent_ms >= krc_lease_end_ms(&member->lease))
        krc_member_note_expiry(member);
    krc_lease_renew(&member->lease, is_delayed(request) ? member->ticked_ms : request->sent_ms);
    member->next_heartbeat_ms = member->lease.renewed_ms + member->interval_ms;
}

/* Raises the event of the response, or schedules a retry. */
static void take_answer(struct krc_membership *member)
{
    struct krc_request *request = &member->request;
    enum krc_member_event event = member->event;
    enum krc_member_state before = member->state;
    int rc = request->rc;
    request->state = KRC_REQUEST_IDLE;
    member->last_error = request->error_code;
    member->event = KRC_MEMBER_EVENT_COUNT;
    if (rc >= 0) {
        renew_lease(member, event);
        on(member, event);
        note_calm(member, before);
        return;
    }
    member->reports_all = true;
    if (rc != KRC_E_IO) {
        member->error_code = request->error_code;
        on(member, KRC_MEMBER_ON_DENIED);
        return;
    }
    krc_backoff_fail(member->link, &member->backoff);
    member->next_heartbeat_ms = member->backoff.not_before_ms;
}

/* Sends the request that the member's current state calls for. */
static void make_request(struct krc_membership *member)
{
    switch (member->state) {
    case KRC_MEMBER_JOINING:
        join(member);
        return;
    case KRC_MEMBER_SYNCING:
        krc_member_sync_classic(member);
        return;
    case KRC_MEMBER_STABLE:
    case KRC_MEMBER_YIELDING:
    case KRC_MEMBER_RETURNING:
        heartbeat(member);
        return;
    default:
        return;
    }
}

/* ---- Time ----------------------------------------------------------------------------------- */

void krc_member_polled(struct krc_membership *member)
{
    member->polled_ms = member->link->now_ms;
    if (member->state == KRC_MEMBER_AWAY)
        on(member, KRC_MEMBER_ON_BACK);
}

static bool may_share(const struct krc_membership *member)
{
    return member->state == KRC_MEMBER_STABLE || member->state == KRC_MEMBER_YIELDING;
}

/* Reacts to new metadata.  It may resolve assigned topics that were missing, add topics that match
 * patterns, or require the leader of a classic group to make a new assignment. */
static void follow_metadata(struct krc_membership *member)
{
    uint64_t generation = member->metadata->generation;
    if (!may_share(member))
        return;
    krc_member_find_topics(member); /* an assignment may have set resolved_at already */
    if (member->resolved_at == generation)
        return;
    if (member->unresolved > 0)
        on(member, krc_member_check_assignment(member));
    member->resolved_at = generation;
    if (member->settings.is_classic && krc_member_plan_is_old(member))
        on(member, krc_member_rebalance_event(member));
}

static void report_topics(struct krc_membership *member)
{
    if (!member->has_new_topics || !may_share(member) || !krc_member_knows_topics(member))
        return;
    krc_member_find_topics(member);
    if (member->settings.is_classic)
        on(member, krc_member_rebalance_event(member));
    else
        member->reports_all = member->reports_owned = true; /* the next heartbeat is sent now */
}

static int64_t expiry_ms(const struct krc_membership *member)
{
    bool is_kept = member->request.state == KRC_REQUEST_SENT && is_delayed(&member->request);
    return krc_membership_owns(member->state) && member->owned_count > 0 && !is_kept
               ? krc_lease_expiry_ms(&member->lease)
               : INT64_MAX;
}

bool krc_member_is_in_doubt(const struct krc_membership *member)
{
    return krc_lease_is_in_doubt(&member->lease, member->request.state == KRC_REQUEST_SENT,
                                 member->link->now_ms);
}

static int64_t late_ms(const struct krc_membership *member)
{
    return member->polled_ms + member->settings.max_poll_interval_ms;
}

/* KIP-848: reports changes of the owned partitions immediately. */
static void heartbeat_early(struct krc_membership *member)
{
    if (member->request.state != KRC_REQUEST_IDLE || !member->reports_owned || !may_share(member) ||
        member->settings.is_classic || member->link->now_ms >= member->next_heartbeat_ms ||
        member->backoff.not_before_ms == member->next_heartbeat_ms)
        return;
    krc_backoff_repeat(member->link, &member->backoff);
    krc_member_heartbeat_now(member);
}

const char *krc_member_check(const struct krc_membership *member)
{
    const struct krc_owned_partition *owned = member->owned;
    for (size_t i = 0; i < member->owned_count && member->state == KRC_MEMBER_OUT; i++)
        if (owned[i].phase != KRC_PARTITION_LOST)
            return "outside of the group, all partitions are lost";
    for (size_t i = 1; i < member->owned_count; i++)
        if (owned[i - 1].topic == owned[i].topic && owned[i - 1].partition >= owned[i].partition)
            return "owned partitions are sorted, and each is there once";
    return NULL;
}

static int64_t tick(struct krc_membership *member)
{
    KRC_CHECK(krc_member_check(member));
    int64_t now_ms = member->link->now_ms;
    if (krc_membership_owns(member->state) && now_ms >= late_ms(member)) {
        krc_member_note_late(member);
        on(member, KRC_MEMBER_ON_LATE);
    }
    if (member->request.state == KRC_REQUEST_DONE)
        take_answer(member);
    member->ticked_ms = now_ms;
    if (now_ms >= expiry_ms(member)) {
        krc_member_note_expiry(member);
        on(member, KRC_MEMBER_ON_EXPIRED);
    }
    follow_metadata(member);
    report_topics(member);
    if (member->state == KRC_MEMBER_STABLE && krc_member_finds_unassigned(member))
        on(member, krc_member_rebalance_event(member));
    heartbeat_early(member);
    if (member->request.state == KRC_REQUEST_IDLE && now_ms >= member->next_heartbeat_ms)
        make_request(member);
    if (!krc_membership_owns(member->state))
        return INT64_MAX;
    return krc_sooner(late_ms(member),
                      krc_sooner(expiry_ms(member), member->request.state == KRC_REQUEST_IDLE
                                                        ? member->next_heartbeat_ms
                                                        : INT64_MAX));
}

/* ---- Public functions -----------------------------------------------------------------------  */

int krc_member_open(struct krc_membership **out, struct krc_requests *requests,
                    const struct krc_member_settings *settings, krc_error *error)
{
    static const struct krc_member_ops ops = {tick, krc_member_look, krc_member_close};
    struct krc_membership *member = calloc(1, sizeof *member);
    if (member == NULL)
        return krc_fail_nomem(error, sizeof *member);
    member->ops = &ops;
    member->link = requests->link;
    member->metadata = requests->metadata;
    member->requests = requests;
    member->settings = *settings;
    member->event = KRC_MEMBER_EVENT_COUNT;
    member->lease.session_ms = settings->session_timeout_ms;
    member->interval_ms = settings->heartbeat_interval_ms;
    member->epoch = settings->is_classic ? -1 : 0;
    member->coordinator = krc_coordinator_of(requests->coordinators, KRC_GROUP, settings->group);
    if (member->coordinator == NULL) {
        free(member);
        return krc_fail_nomem(error, 1);
    }
    *out = member;
    return KRC_OK;
}

void krc_member_close(struct krc_membership **place)
{
    struct krc_membership *member = *place;
    if (member == NULL)
        return;
    krc_request_drop(&member->request);
    krc_request_drop(&member->leaving.request);
    krc_request_drop(&member->unassigned.request);
    krc_request_drop(&member->target.request);
    krc_member_forget_assignment(member);
    krc_leader_plan_free(member->leader_plan);
    krc_member_unsubscribe(member);
    free(member->member_id);
    free(member->leaving_id);
    free(member->owned);
    krc_buffer_free(&member->bytes);
    krc_arena_free(&member->arena);
    free(member);
    *place = NULL;
}

void krc_member_join(struct krc_membership *member)
{
    member->epoch = member->settings.is_classic ? -1 : 0;
    member->polled_ms = member->link->now_ms;
    krc_lease_renew(&member->lease, member->link->now_ms);
    on(member, KRC_MEMBER_ON_JOIN);
}

void krc_member_leave(struct krc_membership *member)
{
    on(member, KRC_MEMBER_ON_LEAVE);
}

bool krc_member_has_left(const struct krc_membership *member)
{
    const struct krc_request *request = &member->leaving.request;
    return request->state == KRC_REQUEST_IDLE || request->state == KRC_REQUEST_DONE;
}

void krc_member_fenced(struct krc_membership *member, int16_t error_code)
{
    if (error_code == KRC_KAFKA_FENCED_INSTANCE_ID) {
        krc_member_refused(member, error_code, (struct krc_bytes){NULL, 0});
        on(member, KRC_MEMBER_ON_DENIED);
    } else {
        krc_member_forget_id(member);
        on(member, KRC_MEMBER_ON_FENCED);
    }
}

bool krc_member_is_eager(const struct krc_membership *member)
{
    return member->settings.is_classic &&
           krc_member_rebalance_event(member) == KRC_MEMBER_ON_REBALANCE_EAGER;
}

void krc_member_confirm(struct krc_owned_partition *owned)
{
    if (owned->phase == KRC_PARTITION_ASSIGNED)
        owned->phase = KRC_PARTITION_OWNED;
}

void krc_member_release(struct krc_owned_partition *owned)
{
    owned->is_released = true;
}

void krc_member_sweep(struct krc_membership *member)
{
    size_t before = member->owned_count;
    krc_member_remove_released(member);
    if (member->owned_count == before)
        return;
    on(member, what_follows(member));
    /* A released partition may have been assigned to us again. */
    if (may_share(member) && member->assigned_count > member->owned_count)
        on(member, krc_member_check_assignment(member));
}
