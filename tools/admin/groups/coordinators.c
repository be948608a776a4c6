/*
 * Checks that a list of groups is complete, by finding out which broker serves each partition of
 * __consumer_offsets.
 */
#include "admin/groups/coordinators.h"

#include <stdio.h>
#include <stdlib.h>

#include "admin/calls.h"
#include "base/bytes.h"

#define OFFSETS_TOPIC "__consumer_offsets"

enum {
    OFFSETS_PARTITIONS_MAX = 31 * 31 * 31,
    OFFSETS_PARTITIONS_GUESS = 200, /* covers any smaller number; Kafka's default is 50 */
    UNSERVED_WAIT_MS = 5000,
    UNSERVED_PAUSE_MS = 200,
    CALLS_PER_BROKER = 3, /* probes, the list, and the probes again */
};

struct coordinator_check {
    struct krc_client *client;
    const struct krc_request *list;
    void (*listed)(void *arg);
    enum { OFFSETS_TOPIC_ABSENT, OFFSETS_TOPIC_HIDDEN, OFFSETS_TOPIC_DESCRIBED } topic;
    bool may_probe;
    int32_t count; /* 0: there is nothing to check, or no right to */
    struct offsets_partition {
        char probe[24];        /* the name of a group there */
        int64_t before, after; /* who serves it, as a number; 0: nobody */
    } *partitions;
    struct krc_bytes *probes;
    struct krc_request *calls;
    krc_error *error;
};

/* ---- The topic's leaders --------------------------------------------------------------------- */

/* Only the brokers that krc knows are asked for their groups. */
static void take_offsets_leaders(struct coordinator_check *c, struct krc_wire_rows *rows,
                                 struct krc_arena *arena)
{
    struct krc_metadata_partition p;
    while (krc_wire_next(rows, &p, arena)) {
        const struct krc_node *leader = krc_node_find(&c->client->cluster.nodes, p.leader_id);
        if (p.index >= 0 && p.index < c->count && leader != NULL && leader->known)
            c->partitions[p.index].after =
                1 + (int64_t)(uint32_t)p.leader_epoch * INT32_MAX + p.leader_id;
        krc_arena_reset(arena);
    }
}

static enum krc_response_action take_offsets_topic(struct krc_request *call,
                                                   const struct krc_response *answer, int16_t *code)
{
    struct coordinator_check *c = call->arg;
    struct krc_metadata_response *r = answer->response;
    struct krc_metadata_topic topic = {.error_code = KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION};
    struct krc_arena arena = {0};
    if ((*code = r->error_code) != 0)
        return KRC_RESPONSE_RETRY;
    (void)krc_wire_next(&r->rows, &topic, &arena);
    if (c->partitions != NULL) {
        take_offsets_leaders(c, &topic.rows, &arena);
    } else if (topic.error_code == 0 && topic.partition_count > 0) {
        c->topic = OFFSETS_TOPIC_DESCRIBED;
        c->count = (int32_t)krc_least(topic.partition_count, OFFSETS_PARTITIONS_MAX);
    } else if (topic.error_code == KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED) {
        c->topic = OFFSETS_TOPIC_HIDDEN;
        c->count = OFFSETS_PARTITIONS_GUESS;
    }
    krc_arena_free(&arena);
    call->rc = r->rows.wire.rc < 0 ? r->rows.wire.rc : topic.rows.wire.rc;
    return KRC_RESPONSE_FINAL;
}

static int ask_any_broker(struct coordinator_check *c, const struct krc_api *api, const void *body,
                          krc_response_handler *take)
{
    struct krc_request call = {.node_id = -1, .api = api, .body = body, .take = take, .arg = c};
    int rc = krc_client_request(c->client, &call, c->error);
    return rc == KRC_E_UNSUPPORTED ? KRC_OK : rc;
}

static int describe_offsets_topic(struct coordinator_check *c)
{
    struct krc_metadata_request_topic topic = {.name = krc_bytes_of(OFFSETS_TOPIC)};
    const struct krc_metadata_request body = {&topic, .topic_count = 1};
    return ask_any_broker(c, &krc_metadata_api, &body, take_offsets_topic);
}

/* ---- What the brokers say themselves --------------------------------------------------------- */

/* Kafka takes Java's hash of a group's name, modulo the number of partitions.  That hash is a number
 * in base 31, so these names have consecutive ones, which reach all partitions. */
static int name_probe_groups(struct coordinator_check *c)
{
    c->partitions = calloc((size_t)c->count, sizeof *c->partitions);
    c->probes = calloc((size_t)c->count, sizeof *c->probes);
    if (c->partitions == NULL || c->probes == NULL)
        return krc_fail_nomem(c->error, (size_t)c->count * sizeof *c->partitions);
    for (int i = 0; i < c->count; i++) {
        char *name = c->partitions[i].probe;
        snprintf(name, sizeof c->partitions->probe, "krc-probe-%c%c%c", 'A' + i / (31 * 31),
                 'A' + i / 31 % 31, 'A' + i % 31);
        c->probes[i] = krc_bytes_of(name);
    }
    return KRC_OK;
}

static int32_t probe_index(const struct coordinator_check *c, struct krc_bytes name)
{
    int32_t i = 0;
    for (size_t at = name.len - 3; name.len >= 3 && at < name.len; at++)
        i = 31 * i + name.data[at] - 'A';
    return i >= 0 && i < c->count && krc_bytes_are(name, c->partitions[i].probe) ? i : -1;
}

static enum krc_response_action take_probe_right(struct krc_request *call,
                                                 const struct krc_response *answer, int16_t *code)
{
    struct coordinator_check *c = call->arg;
    const struct krc_describe_groups_response *r = answer->response;
    const struct krc_describe_groups_request *asked = call->body;
    c->may_probe = r->group_count == asked->group_count &&
                   r->groups->error_code != KRC_KAFKA_GROUP_AUTHORIZATION_FAILED;
    *code = 0;
    return KRC_RESPONSE_FINAL;
}

/* Several brokers may claim a partition, so their ids are added up. */
static enum krc_response_action take_probes(struct krc_request *call,
                                            const struct krc_response *answer, int16_t *code)
{
    struct coordinator_check *c = call->arg;
    const struct krc_describe_groups_response *r = answer->response;
    const struct krc_request *first = call - (call - c->calls) % CALLS_PER_BROKER;
    bool has_listed = first[1].state == KRC_REQUEST_DONE;
    for (int32_t k = 0; k < r->group_count; k++) {
        int32_t i = probe_index(c, r->groups[k].group);
        int16_t refusal = r->groups[k].error_code;
        if (i >= 0 && !krc_coordinator_moved(refusal) &&
            refusal != KRC_KAFKA_COORDINATOR_LOAD_IN_PROGRESS)
            *(has_listed ? &c->partitions[i].after : &c->partitions[i].before) +=
                (int64_t)call->node_id + 1;
    }
    *code = 0;
    return KRC_RESPONSE_FINAL;
}

static enum krc_response_action ignore_coordinator(struct krc_request *call,
                                                   const struct krc_response *answer, int16_t *code)
{
    (void)call, (void)answer;
    *code = 0;
    return KRC_RESPONSE_FINAL;
}

/* ---- Before and after ------------------------------------------------------------------------ */

/* A list of all topics leaves out those that are hidden. */
static int count_offsets_partitions(struct coordinator_check *c)
{
    const struct krc_topic *known =
        krc_topic_find(&c->client->cluster.metadata, krc_bytes_of(OFFSETS_TOPIC));
    int32_t count = known != NULL ? krc_topic_live_partitions(known) : 0;
    if (count == 0 || krc_topic_has_error(known) || krc_topic_is_gone(known))
        return describe_offsets_topic(c);
    c->topic = OFFSETS_TOPIC_DESCRIBED;
    c->count = (int32_t)krc_least(count, OFFSETS_PARTITIONS_MAX);
    return KRC_OK;
}

/* A broker logs each denial, so two groups test the right to probe. */
static int begin_coordinator_check(struct coordinator_check *c)
{
    KRC_TRY(count_offsets_partitions(c));
    if (c->count == 0)
        return KRC_OK;
    KRC_TRY(name_probe_groups(c));
    const struct krc_describe_groups_request few = {c->probes, (int32_t)krc_least(c->count, 2)};
    KRC_TRY(ask_any_broker(c, &krc_describe_groups_api, &few, take_probe_right));
    if (c->topic == OFFSETS_TOPIC_HIDDEN && !c->may_probe)
        c->count = 0;
    return KRC_OK;
}

/* This takes one round trip.  A broker handles requests in the order of its answers, so that shows which
 * probes came first.  If a retry has changed the order, the broker's partitions look unsteady. */
static int list_between_probes(struct coordinator_check *c)
{
    const struct krc_describe_groups_request body = {c->probes, c->count};
    const struct krc_request probes = {
        .api = &krc_describe_groups_api, .body = &body, .take = take_probes, .arg = c};
    const struct krc_request each[CALLS_PER_BROKER] = {probes, *c->list, probes};
    int count = krc_copy_for_brokers(c->client, each, CALLS_PER_BROKER, &c->calls, c->error);
    KRC_TRY(count);
    for (int i = 0; i < count; i++)
        krc_request_begin(&c->client->cluster.requests, &c->calls[i]);
    int rc = krc_finish_calls(c->client, c->calls, (size_t)count, KRC_OK, c->error);
    for (int i = 0; rc >= 0 && i < count; i++)
        if (c->calls[i].rc < 0)
            rc = krc_request_explain(&c->calls[i], c->error);
    free(c->calls);
    return rc;
}

static int list_unchecked(struct coordinator_check *c)
{
    return krc_call_brokers(c->client, c->list, krc_request_explain, c->error);
}

static int list_between_leaders(struct coordinator_check *c)
{
    KRC_TRY(describe_offsets_topic(c));
    for (struct offsets_partition *p = c->partitions; p < c->partitions + c->count; p++) {
        p->before = p->after;
        p->after = 0;
    }
    KRC_TRY(list_unchecked(c));
    return describe_offsets_topic(c);
}

/* Returns how many partitions had no coordinator, or have changed it meanwhile. */
static int list_groups_once(struct coordinator_check *c)
{
    int unsteady = 0;
    KRC_TRY(c->count == 0  ? list_unchecked(c)
            : c->may_probe ? list_between_probes(c)
                           : list_between_leaders(c));
    c->listed(c->list->arg);
    for (int32_t i = 0; i < c->count; i++) {
        struct offsets_partition *p = &c->partitions[i];
        unsteady += p->after == 0 || p->after != p->before;
        p->before = p->after = 0;
    }
    return unsteady;
}

/* A hidden topic that nobody serves may not exist yet.  FindCoordinator then creates it, as it does
 * for a cluster's first consumer. */
static int await_coordinators(struct coordinator_check *c, int unsteady)
{
    const struct krc_find_coordinator_request find = {.key = *c->probes};
    int64_t until_ms = krc_loop_now_ms() + UNSERVED_PAUSE_MS;
    if (c->topic == OFFSETS_TOPIC_HIDDEN && unsteady == c->count)
        KRC_TRY(ask_any_broker(c, &krc_find_coordinator_api, &find, ignore_coordinator));
    krc_metadata_refresh(&c->client->cluster.metadata);
    return krc_pause_calls(c->client, until_ms, "not all groups were listed", c->error);
}

/* Returns as list_groups_once.  Time in which brokers are busy does not count. */
static int list_until_steady(struct coordinator_check *c)
{
    int64_t left_ms = krc_least(UNSERVED_WAIT_MS, c->client->config->api_timeout_ms);
    for (;; left_ms -= UNSERVED_PAUSE_MS) {
        int unsteady = list_groups_once(c);
        if (unsteady <= 0 || left_ms <= 0)
            return unsteady;
        KRC_TRY(await_coordinators(c, unsteady));
    }
}

int krc_list_at_all_coordinators(struct krc_client *client, const struct krc_request *list,
                                 void (*listed)(void *arg), krc_error *omission, krc_error *error)
{
    struct coordinator_check c = {client, list, listed, .error = error};
    char share[32] = "some";
    int rc = begin_coordinator_check(&c);
    if (rc >= 0)
        rc = list_until_steady(&c);
    free(c.partitions);
    free(c.probes);
    if (rc <= 0)
        return rc;
    if (c.topic == OFFSETS_TOPIC_DESCRIBED)
        snprintf(share, sizeof share, "%d of %d", rc, (int)c.count);
    (void)krc_fail(omission, KRC_E_INCOMPLETE,
                   "groups may be missing: %s partitions of " OFFSETS_TOPIC
                   " have no leader or are moving, so no broker lists their groups; try again when "
                   "all brokers are up",
                   share);
    return KRC_OK;
}
