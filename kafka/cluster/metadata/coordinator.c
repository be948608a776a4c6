/* Sends FindCoordinator, and replaces coordinators that do not respond. */
#include "kafka/cluster/metadata/coordinator.h"

#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/system.h"
#include "kafka/cluster/broker/node.h"

static int by_key(const void *left, const void *right)
{
    const struct krc_coordinator *a = left, *b = right;
    return a->of != b->of ? (int)a->of - (int)b->of : strcmp(a->key, b->key);
}

struct krc_coordinator *krc_coordinator_of(struct krc_coordinators *all, enum krc_coordinated of,
                                           const char *key)
{
    void *const *found = tfind(&(struct krc_coordinator){.of = of, .key = key}, &all->tree, by_key);
    if (found != NULL)
        return *found;
    size_t size = strlen(key) + 1;
    struct krc_coordinator *c = malloc(sizeof *c + size);
    if (c == NULL)
        return NULL;
    *c = (struct krc_coordinator){.all = all, .of = of, .key = memcpy(c + 1, key, size)};
    if (tsearch(c, &all->tree, by_key) == NULL) {
        free(c);
        return NULL;
    }
    c->node_id = c->silent_id = -1;
    c->next = all->list;
    all->list = c;
    return c;
}

void krc_coordinators_free(struct krc_coordinators *all)
{
    krc_tree_free(&all->tree, free);
    all->list = NULL;
}

bool krc_coordinator_moved(int16_t error_code)
{
    return error_code == KRC_KAFKA_NOT_COORDINATOR ||
           error_code == KRC_KAFKA_COORDINATOR_NOT_AVAILABLE;
}

/* A new cluster is unavailable for a moment, and a failed rebalance takes seconds to be repeated. */
enum { UNAVAILABLE_MIN_MS = 5000, UNAVAILABLE_GAP_MS = 15000 };

static const char too_few_replicas[] =
    "the group coordinator is unavailable, usually because __consumer_offsets has too few "
    "replicas: "
    "compare the running brokers with offsets.topic.replication.factor and min.insync.replicas";

const char *krc_coordinators_trouble(const struct krc_coordinators *all)
{
    return all->link->now_ms < all->unavailable_to_ms ? too_few_replicas : NULL;
}

/* Reports that the coordinator does not respond, if that has lasted long enough. */
static void note_silence(struct krc_coordinator *c, const char *why)
{
    static const char *const kinds[] = {[KRC_GROUP] = "group", [KRC_TRANSACTION] = "transaction"};
    char text[700];
    const char *cause = c->of == KRC_GROUP ? krc_coordinators_trouble(c->all) : NULL;
    if (!krc_stall_is_due(&c->stall, c->all->link->now_ms))
        return;
    snprintf(text, sizeof text,
             "no response from the coordinator of %s %.200s (%.200s); retrying%s%s", kinds[c->of],
             c->key, why, cause != NULL ? "; " : "", cause != NULL ? cause : "");
    if (cause != NULL)
        c->all->unavailable_note_ms = INT64_MAX;
    krc_note(c->all->link, KRC_KIND_STALLED, "", text);
}

void krc_coordinator_lost(struct krc_coordinator *c, const char *why)
{
    c->node_id = -1;
    note_silence(c, why);
}

void krc_coordinator_refused(struct krc_coordinator *c, int16_t error_code)
{
    struct krc_coordinators *all = c->all;
    int64_t now_ms = all->link->now_ms;
    if (c->of != KRC_GROUP || error_code != KRC_KAFKA_COORDINATOR_NOT_AVAILABLE)
        return;
    if (now_ms >= all->unavailable_to_ms)
        all->unavailable_note_ms = now_ms + UNAVAILABLE_MIN_MS;
    all->unavailable_to_ms = now_ms + UNAVAILABLE_GAP_MS;
    if (now_ms < all->unavailable_note_ms)
        return;
    all->unavailable_note_ms = INT64_MAX;
    krc_note(all->link, KRC_KIND_STALLED, "", too_few_replicas);
}

/* Closes the overdue connections to the previous coordinator, so that unanswered requests go to its
 * successor. */
static void leave_silent(struct krc_coordinator *c, int32_t successor)
{
    struct krc_node *node = krc_node_find(c->all->nodes, c->silent_id);
    if (node != NULL && node->id != successor)
        krc_node_close_overdue(node, "the coordinator moved");
    c->silent_id = -1;
}

static void found(void *arg, const struct krc_response *answer)
{
    struct krc_coordinator *c = arg;
    const struct krc_find_coordinator_response *r = answer->response;
    struct krc_bytes none = {NULL, 0};
    c->asking--;
    if (c->node_id >= 0 || (c->asking > 0 && answer->rc < 0))
        return; /* another broker has responded, or may still respond */
    c->error_code = 0;
    if (answer->rc >= 0 && r->error_code == 0 &&
        krc_node_learn(c->all->nodes, r->node_id, r->host, r->port, none) != NULL) {
        leave_silent(c, r->node_id);
        c->node_id = r->node_id;
        krc_backoff_repeat(c->all->link, &c->backoff);
        return;
    }
    if (answer->rc >= 0 && !krc_kafka_error_retriable(r->error_code))
        c->error_code = r->error_code;
    else
        note_silence(c, answer->rc < 0 ? answer->why : krc_kafka_error_name(r->error_code));
    if (answer->rc >= 0)
        krc_coordinator_refused(c, r->error_code);
    krc_backoff_fail(c->all->link, &c->backoff);
}

/* Sends FindCoordinator.  Transactional ids need version 1, which Kafka 0.11 has. */
static void find(struct krc_coordinator *c, struct krc_conn *conn)
{
    struct krc_find_coordinator_request request = {.key = krc_bytes_of(c->key),
                                                   .key_type = (int8_t)c->of};
    krc_error error;
    krc_stall_begin(&c->stall, c->all->link->now_ms);
    c->asking++;
    c->again_ms = c->all->link->now_ms + KRC_CONN_PATIENCE_MS;
    int16_t version = krc_conn_version(conn, &krc_find_coordinator_api);
    /* Clear the error of an earlier lookup, which may no longer apply. */
    c->error_code = version < 0 ? KRC_KAFKA_UNSUPPORTED_VERSION : 0;
    if (krc_conn_send(conn, &krc_find_coordinator_api, version, &request, 0, found, c, &error) <
        0) {
        c->asking--;
        krc_backoff_fail(c->all->link, &c->backoff);
    }
}

/* Sends FindCoordinator to any broker, and to a second broker if the first is slow. */
static void look_for(struct krc_coordinator *c, int64_t *next_ms)
{
    struct krc_coordinators *all = c->all;
    int64_t not_before_ms = c->asking > 0 ? c->again_ms : c->backoff.not_before_ms;
    if (all->link->now_ms < not_before_ms) {
        *next_ms = krc_sooner(*next_ms, not_before_ms);
        return;
    }
    struct krc_conn *any = c->asking > 0 ? krc_another_conn(all->nodes) : krc_any_conn(all->nodes);
    if (any != NULL)
        find(c, any);
    if (any != NULL && c->asking == 0) /* nothing was sent, so no response will wake the caller */
        *next_ms = krc_sooner(*next_ms, c->backoff.not_before_ms);
}

struct krc_conn *krc_coordinator_conn(struct krc_coordinator *c, enum krc_purpose purpose,
                                      int64_t *next_ms)
{
    struct krc_coordinators *all = c->all;
    struct krc_node *node = krc_node_find(all->nodes, c->node_id);
    if (node == NULL) {
        c->node_id = -1;
        look_for(c, next_ms);
        return NULL;
    }
    struct krc_conn *conn = krc_node_conn(node, purpose);
    const struct krc_conn *its = node->conns[purpose];
    if (its != NULL && its->state != KRC_CONN_READY && its->failures > 0) {
        krc_coordinator_lost(c, its->error);
        krc_backoff_fail(all->link, &c->backoff); /* the coordinator may have moved */
        *next_ms = krc_sooner(*next_ms, c->backoff.not_before_ms);
    }
    return conn;
}

/* Starts a new lookup if the coordinator is slow, because it may have moved.  The connection stays
 * open, because its response may still arrive. */
static void leave_if_silent(struct krc_coordinator *c)
{
    struct krc_node *node = krc_node_find(c->all->nodes, c->node_id);
    if (node == NULL || krc_backoff_waits(c->all->link, &c->backoff) || !krc_node_is_overdue(node))
        return;
    c->silent_id = node->id;
    krc_coordinator_lost(c, "no response");
    krc_backoff_fail(c->all->link, &c->backoff);
}

static bool any_overdue(const struct krc_nodes *nodes)
{
    for (const struct krc_conn *conn = nodes->conns; conn != NULL; conn = conn->next)
        if (conn->purpose != KRC_FOR_FETCHING && !conn->is_extra && krc_conn_is_overdue(conn))
            return true;
    return false;
}

/* There may be thousands of coordinators, so they are visited only while a broker is
 * unresponsive. */
int64_t krc_coordinators_tick(struct krc_coordinators *all)
{
    int64_t next_ms = INT64_MAX;
    if (all->list == NULL || (!all->has_silent && !any_overdue(all->nodes)))
        return next_ms;
    all->has_silent = false;
    for (struct krc_coordinator *c = all->list; c != NULL; c = c->next) {
        leave_if_silent(c);
        if (c->node_id < 0 && c->silent_id >= 0)
            look_for(c, &next_ms);
        all->has_silent |= c->silent_id >= 0;
    }
    return next_ms;
}
