/*
 * Finds, connects and removes brokers, and reports their errors.
 */
#include "kafka/cluster/broker/node.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "base/names.h"
#include "base/printable.h"
#include "base/vec.h"
#include "kafka/cluster/broker/backoff.h"

static uint64_t key_of(int32_t id)
{
    return (uint32_t)id;
}

struct krc_node *krc_node_find(const struct krc_nodes *nodes, int32_t id)
{
    return krc_index_find(&nodes->by_id, key_of(id));
}

void krc_nodes_init(struct krc_nodes *nodes, struct krc_link *link)
{
    *nodes = (struct krc_nodes){.link = link};
    nodes->last_conn = &nodes->conns;
    nodes->by_id.salt = link->random * UINT64_C(0x9e3779b97f4a7c15);
}

/* ---- Connections ---------------------------------------------------------------------------- */

static struct krc_conn *new_conn(struct krc_node *node, int purpose)
{
    struct krc_nodes *nodes = node->nodes;
    struct krc_link *link = nodes->link;
    struct krc_conn *conn = calloc(1, sizeof *conn);
    if (conn == NULL) {
        nodes->wake_ms = link->now_ms + krc_backoff_ms(link, link->settings.retry_backoff_ms,
                                                       link->settings.retry_backoff_max_ms, 0);
        return NULL;
    }
    conn->link = link;
    conn->node = node;
    conn->is_server = node->is_server;
    conn->purpose = purpose;
    conn->is_extra = purpose >= KRC_PURPOSES;
    KRC_LIST_INSERT(nodes->last_conn, conn, next, back);
    nodes->last_conn = &conn->next;
    krc_conn_init(conn, node->host, node->port);
    return node->conns[purpose] = conn;
}

static void free_conn(struct krc_conn *conn)
{
    if (conn->next == NULL)
        conn->node->nodes->last_conn = conn->back;
    KRC_LIST_REMOVE(conn, next, back);
    free(conn);
}

/* Returns the connection for `purpose`, created and started if needed.  NULL: out of memory. */
static struct krc_conn *want_conn(struct krc_node *node, int purpose)
{
    struct krc_conn *conn = node->conns[purpose];
    if (conn == NULL)
        conn = new_conn(node, purpose);
    if (conn != NULL)
        krc_conn_want(conn);
    return conn;
}

static void set_conn(struct krc_node *node, enum krc_purpose purpose, struct krc_conn *conn)
{
    node->conns[purpose] = conn;
    conn->node = node;
    conn->host = node->host;
    conn->is_server = node->is_server;
    conn->purpose = (int)purpose;
}

/* A new broker takes over the connection to the bootstrap server that has its address. */
static void adopt_conn(struct krc_node *node)
{
    for (size_t i = 0; i < node->nodes->server_count; i++) {
        struct krc_node *server = node->nodes->servers[i];
        struct krc_conn *conn = server->conns[KRC_FOR_REQUESTS];
        if (conn == NULL || conn->state != KRC_CONN_READY || server->port != node->port ||
            strcmp(server->host, node->host) != 0)
            continue;
        server->conns[KRC_FOR_REQUESTS] = NULL;
        set_conn(node, KRC_FOR_REQUESTS, conn);
        return;
    }
}

static void close_conns(struct krc_node *node, const char *why)
{
    for (int i = 0; i < KRC_NODE_CONNS; i++)
        if (node->conns[i] != NULL)
            krc_conn_close(node->conns[i], why);
}

/* ---- Nodes ---------------------------------------------------------------------------------- */

static void free_node(struct krc_node *node)
{
    close_conns(node, "closed");
    for (int i = 0; i < KRC_NODE_CONNS; i++)
        if (node->conns[i] != NULL)
            free_conn(node->conns[i]);
    free(node->host);
    free(node->rack);
    free(node);
}

/* Takes ownership of `host`. */
static struct krc_node *new_node(struct krc_nodes *nodes, int32_t id, char *host, int32_t port)
{
    struct krc_node *node = host == NULL ? NULL : calloc(1, sizeof *node);
    if (node == NULL) {
        free(host);
        return NULL;
    }
    node->nodes = nodes;
    node->id = id;
    node->port = port;
    node->host = host;
    return node;
}

/* Adds a node, and takes ownership of it.  If out of memory, frees the node and returns false. */
static bool add_node(struct krc_nodes *nodes, struct krc_node *node)
{
    if (krc_index_put(&nodes->by_id, key_of(node->id), node, NULL) >= 0) {
        if (KRC_GROW(nodes->list, nodes->count, NULL) >= 0) {
            nodes->list[nodes->count++] = node;
            return true;
        }
        krc_index_remove(&nodes->by_id, key_of(node->id));
    }
    free_node(node);
    return false;
}

/* Gives the node and its connections a new address.  Takes ownership of `host`. */
static void move(struct krc_node *node, char *host, int32_t port)
{
    close_conns(node, "the address of the broker changed");
    for (int i = 0; i < KRC_NODE_CONNS; i++)
        if (node->conns[i] != NULL)
            krc_conn_init(node->conns[i], host, port);
    free(node->host);
    node->host = host;
    node->port = port;
}

static bool set_rack(struct krc_node *node, struct krc_bytes rack)
{
    if (rack.data == NULL || (node->rack != NULL && krc_bytes_are(rack, node->rack)))
        return true;
    free(node->rack);
    node->rack = strndup((const char *)rack.data, rack.len);
    return node->rack != NULL;
}

/* Reports an invalid address, for the first such broker only.  krc_cluster_describe lists them
 * all. */
static void note_bad_address(struct krc_nodes *nodes, int32_t id, const char *host, int32_t port)
{
    char text[400];
    if (nodes->noted_bad_address)
        return;
    nodes->noted_bad_address = true;
    snprintf(text, sizeof text,
             "broker %d advertises \"%.200s\", port %d, which is not a valid address; not "
             "connecting to it (advertised.listeners)",
             (int)id, host, (int)port);
    krc_note(nodes->link, KRC_KIND_REMARK, "", text);
}

struct krc_node *krc_node_learn(struct krc_nodes *nodes, int32_t id, struct krc_bytes host,
                                int32_t port, struct krc_bytes rack)
{
    struct krc_node *node = krc_node_find(nodes, id);
    char *name = krc_printable_copy(host.data, host.len);
    if (name == NULL)
        return NULL;
    if (!krc_is_address(host.data, host.len, port))
        note_bad_address(nodes, id, name, port);
    if (node == NULL) {
        node = new_node(nodes, id, name, port);
        if (node != NULL && !add_node(nodes, node))
            node = NULL;
        if (node != NULL)
            adopt_conn(node);
    } else if (strcmp(node->host, name) != 0 || node->port != port) {
        move(node, name, port);
    } else {
        free(name);
    }
    if (node == NULL || !set_rack(node, rack))
        return NULL;
    node->known = true;
    return node;
}

int krc_nodes_add_server(struct krc_nodes *nodes, const char *host, int32_t port, krc_error *error)
{
    KRC_TRY(KRC_GROW(nodes->servers, nodes->server_count, error));
    struct krc_node *node = new_node(nodes, -1, strdup(host), port);
    if (node == NULL)
        return krc_fail_nomem(error, sizeof *node);
    node->is_server = true;
    nodes->servers[nodes->server_count++] = node;
    return KRC_OK;
}

bool krc_node_is_out_of_reach(const struct krc_node *node)
{
    const struct krc_conn *conn = node->conns[KRC_FOR_FETCHING];
    return conn != NULL && conn->state == KRC_CONN_CLOSED && conn->failures > 0 &&
           conn->retry_at_ms > conn->link->now_ms;
}

struct krc_conn *krc_node_conn(struct krc_node *node, enum krc_purpose purpose)
{
    struct krc_conn *conn = want_conn(node, purpose);
    return conn != NULL && krc_conn_usable(conn) ? conn : NULL;
}

struct krc_conn *krc_node_first_fetch_conn(struct krc_node *node)
{
    struct krc_conn *usable = krc_node_conn(node, KRC_FOR_FETCHING);
    struct krc_conn *own = node->conns[KRC_FOR_FETCHING], *other = node->conns[KRC_FOR_REQUESTS];
    if (usable != NULL || own == NULL || own->failures > 0 || other == NULL ||
        other->in_flight > 0 || !krc_conn_usable(other))
        return usable;
    set_conn(node, KRC_FOR_REQUESTS, own);
    set_conn(node, KRC_FOR_FETCHING, other);
    return krc_node_conn(node, KRC_FOR_FETCHING);
}

/* Returns whether a connection is overdue, ignoring Fetch and Produce.  These requests may be slow
 * because of their size or of replication, even if the broker is healthy. */
static bool is_overdue(const struct krc_node *node, int purpose)
{
    const struct krc_conn *conn = node->conns[purpose];
    return purpose != KRC_FOR_FETCHING && conn != NULL && krc_conn_is_overdue(conn) &&
           (conn->first == NULL || conn->first->api->id != KRC_API_PRODUCE);
}

bool krc_node_is_overdue(const struct krc_node *node)
{
    for (int i = 0; i < KRC_PURPOSES; i++)
        if (is_overdue(node, i))
            return true;
    return false;
}

void krc_node_close_overdue(struct krc_node *node, const char *why)
{
    for (int i = 0; i < KRC_PURPOSES; i++)
        if (is_overdue(node, i))
            krc_conn_close(node->conns[i], why);
}

int64_t krc_node_round_trip_ms(const struct krc_node *node)
{
    int64_t shortest_ms = INT64_MAX;
    for (int i = 0; i < KRC_PURPOSES; i++)
        if (node->conns[i] != NULL)
            shortest_ms = krc_sooner(shortest_ms, node->conns[i]->round_trip_ms);
    return shortest_ms;
}

void krc_node_open_fetch_conn(struct krc_node *node)
{
    if (node->conns[KRC_FOR_FETCHING] == NULL)
        (void)want_conn(node, KRC_FOR_FETCHING); /* a failure is retried later */
}

static bool is_for_any_question(const struct krc_nodes *nodes, const struct krc_conn *conn)
{
    return conn->purpose == KRC_FOR_REQUESTS && conn->node->is_server == (nodes->count == 0);
}

/* Returns the usable connection with the fewest requests in flight. */
static struct krc_conn *least_loaded(const struct krc_nodes *nodes, bool may_be_overdue)
{
    struct krc_conn *best = NULL;
    for (struct krc_conn *conn = nodes->conns; conn != NULL; conn = conn->next)
        if (is_for_any_question(nodes, conn) && krc_conn_usable(conn) &&
            (may_be_overdue || !krc_conn_is_overdue(conn)) &&
            (best == NULL || conn->in_flight < best->in_flight))
            best = conn;
    return best;
}

/* Returns whether a connection is being made, or throttled, and not overdue. */
static bool any_underway(const struct krc_nodes *nodes)
{
    for (const struct krc_conn *conn = nodes->conns; conn != NULL; conn = conn->next)
        if (is_for_any_question(nodes, conn) && conn->state != KRC_CONN_CLOSED &&
            !krc_conn_is_overdue(conn))
            return true;
    return false;
}

/* Connects to one more node, in random order.  Returns false if no node can be tried now. */
static bool try_another(struct krc_nodes *nodes, struct krc_node *const *list, size_t count)
{
    size_t first = count == 0 ? 0 : krc_random(nodes->link) % count;
    for (size_t i = 0; i < count; i++) {
        struct krc_node *node = list[(first + i) % count];
        const struct krc_conn *conn = node->conns[KRC_FOR_REQUESTS];
        bool is_overdue = conn != NULL && conn->state != KRC_CONN_CLOSED;
        /* Ask for the connection even if it is slow, because errors are reported only for
         * connections that were asked for recently. */
        conn = want_conn(node, KRC_FOR_REQUESTS);
        if (!is_overdue && conn != NULL && conn->state != KRC_CONN_CLOSED)
            return true;
    }
    return false;
}

struct krc_conn *krc_any_conn(struct krc_nodes *nodes)
{
    struct krc_conn *conn = least_loaded(nodes, false);
    if (conn != NULL || any_underway(nodes) ||
        (nodes->count > 0 ? try_another(nodes, nodes->list, nodes->count)
                          : try_another(nodes, nodes->servers, nodes->server_count)))
        return conn;
    return least_loaded(nodes, true);
}

struct krc_conn *krc_another_conn(struct krc_nodes *nodes)
{
    struct krc_conn *conn = krc_any_conn(nodes);
    bool is_free =
        conn != NULL && !krc_conn_is_overdue(conn) && !krc_conn_has_partial_response(conn);
    return is_free ? conn : NULL;
}

/* ---- Extra connections ---------------------------------------------------------------------- */

struct krc_conn *krc_node_extra_conn(struct krc_node *node, int index)
{
    KRC_ASSERT(index >= 0 && index < KRC_EXTRA_CONNS_MAX);
    if (krc_node_refuses_extras(node))
        return NULL;
    struct krc_conn *conn = want_conn(node, KRC_PURPOSES + index);
    return conn != NULL && krc_conn_usable(conn) ? conn : NULL;
}

static bool has_open_extras(const struct krc_node *node)
{
    for (int i = KRC_PURPOSES; i < KRC_NODE_CONNS; i++)
        if (node->conns[i] != NULL && node->conns[i]->state != KRC_CONN_CLOSED)
            return true;
    return false;
}

/* Suspends extra connections if the broker seems to have reached a limit.  At
 * max.connections.per.ip a broker closes a new connection; at max.connections it leaves the
 * connection waiting. */
static void notice_refusal(struct krc_conn *conn)
{
    enum { PAUSE_MS = 60000, DOUBLINGS_MAX = 5 };
    struct krc_node *node = conn->node;
    bool is_refused = conn->failed_in_use || (!conn->is_extra && conn->state != KRC_CONN_READY &&
                                              krc_conn_is_overdue(conn));
    conn->failed_in_use = false;
    if (is_refused && !krc_node_refuses_extras(node) && (conn->is_extra || has_open_extras(node)))
        node->refuses_to_ms =
            conn->link->now_ms + (PAUSE_MS << krc_least(node->refusals++, DOUBLINGS_MAX));
}

static void close_refused_extras(struct krc_nodes *nodes)
{
    for (struct krc_conn *conn = nodes->conns; conn != NULL; conn = conn->next)
        if (conn->is_extra && krc_node_refuses_extras(conn->node) &&
            (conn->state != KRC_CONN_READY || conn->in_flight == 0))
            krc_conn_close(conn, "the broker refuses further connections");
}

/* ---- Error reporting ------------------------------------------------------------------------ */

/* Returns whether a quota blocks the connection.  Fetch sessions report their throttling
 * themselves. */
static bool is_throttled(const struct krc_conn *conn)
{
    return conn->purpose != KRC_FOR_FETCHING && conn->state == KRC_CONN_READY &&
           conn->throttled_to_ms > conn->link->now_ms;
}

static const char *what_it_does(const struct krc_conn *conn)
{
    static const char *const states[] = {
        [KRC_CONN_CLOSED] = "not connected",
        [KRC_CONN_RESOLVING] = "resolving the host name",
        [KRC_CONN_CONNECTING] = "cannot connect yet",
        [KRC_CONN_GREETING] = "connected, but no response",
        [KRC_CONN_AUTHENTICATING] = "authenticating: waiting for the broker or a token",
        [KRC_CONN_IDENTIFYING] = "no response to the request for its cluster id",
        [KRC_CONN_READY] = "no response",
    };
    if (conn->error[0] == '\0' && is_throttled(conn))
        return "requests are throttled: a quota is exceeded";
    return conn->error[0] != '\0' ? conn->error : states[conn->state];
}

/* Returns whether the connection was needed recently. */
static bool is_wanted(const struct krc_conn *conn)
{
    enum { LATELY_MS = 3000 };
    int64_t ms = conn->wanted_ms > conn->retry_at_ms ? conn->wanted_ms : conn->retry_at_ms;
    return conn->first != NULL || conn->link->now_ms - ms < LATELY_MS;
}

/* Returns whether to report the connection.  With `describing`, a connection attempt or a request
 * that is merely unfinished counts too, except for fetches, which are expected to wait. */
static bool is_stalled(const struct krc_conn *conn, bool describing)
{
    bool is_ill = conn->error[0] != '\0' || krc_conn_is_overdue(conn) || is_throttled(conn);
    bool is_awaited =
        conn->state != KRC_CONN_READY || (conn->first != NULL && conn->purpose != KRC_FOR_FETCHING);
    return is_wanted(conn) && (is_ill || (describing && is_awaited));
}

void krc_node_name(const struct krc_node *node, char *text, size_t size)
{
    bool is_v6 = strchr(node->host, ':') != NULL;
    snprintf(text, size, "%s%.200s%s:%d", is_v6 ? "[" : "", node->host, is_v6 ? "]" : "",
             (int)node->port);
}

static void look_at(struct krc_stall_scan *scan, struct krc_node *node)
{
    char name[240];
    const struct krc_conn *worst = NULL;
    for (int i = 0; i < KRC_PURPOSES && worst == NULL; i++)
        if (node->conns[i] != NULL && is_stalled(node->conns[i], scan->text != NULL))
            worst = node->conns[i];
    if (worst == NULL) {
        krc_stall_clear(scan, &node->stall);
        return;
    }
    krc_node_name(node, name, sizeof name);
    bool is_elsewhere = !node->is_server && !worst->was_reached && worst->has_address;
    krc_stall_found(scan, &node->stall, "", "%s: %s%s", name,
                    worst->has_address ? what_it_does(worst) : krc_no_address,
                    is_elsewhere ? " (address from advertised.listeners)" : "");
}

void krc_nodes_look(struct krc_nodes *nodes, struct krc_stall_scan *scan)
{
    const char *lost = nodes->link->lost;
    if (lost[0] != '\0')
        krc_stall_found(scan, &nodes->stall, "", "%s", lost);
    else
        krc_stall_clear(scan, &nodes->stall);
    for (size_t i = 0; i < nodes->count && lost[0] == '\0'; i++)
        look_at(scan, nodes->list[i]);
    for (size_t i = 0; i < nodes->server_count && nodes->count == 0; i++)
        look_at(scan, nodes->servers[i]);
}

/* Writes the last errors of all brokers to `text`, or "" if there are no errors. */
static void describe_brokers(struct krc_nodes *nodes, char *text, size_t size)
{
    struct krc_stall_scan scan = {.link = nodes->link, .text = text, .size = size};
    text[0] = '\0';
    for (size_t i = 0; i < nodes->count; i++)
        look_at(&scan, nodes->list[i]);
}

/* ---- Time ----------------------------------------------------------------------------------- */

void krc_nodes_tick(struct krc_nodes *nodes)
{
    for (struct krc_conn *conn = nodes->conns, *next; conn != NULL; conn = next) {
        next = conn->next;
        krc_conn_tick(conn);
        notice_refusal(conn);
    }
    close_refused_extras(nodes);
}

int64_t krc_nodes_next_ms(const struct krc_nodes *nodes)
{
    int64_t next_ms = nodes->wake_ms > nodes->link->now_ms ? nodes->wake_ms : INT64_MAX;
    for (const struct krc_conn *conn = nodes->conns; conn != NULL; conn = conn->next)
        next_ms = krc_sooner(next_ms, krc_conn_deadline(conn));
    return next_ms;
}

/* ---- Removal --------------------------------------------------------------------------------  */

void krc_nodes_sweep(struct krc_nodes *nodes)
{
    for (size_t i = nodes->count; i-- > 0;) {
        struct krc_node *node = nodes->list[i];
        if (node->known)
            continue;
        nodes->list[i] = nodes->list[--nodes->count];
        krc_index_remove(&nodes->by_id, key_of(node->id));
        free_node(node);
    }
}

void krc_nodes_forget(struct krc_nodes *nodes, const char *why)
{
    struct krc_node **list = nodes->list;
    size_t count = nodes->count;
    describe_brokers(nodes, nodes->link->lost, sizeof nodes->link->lost);
    nodes->list = NULL;
    nodes->count = 0;
    krc_index_free(&nodes->by_id);
    for (size_t i = 0; i < count; i++) {
        close_conns(list[i], why);
        free_node(list[i]);
    }
    free(list);
}

void krc_nodes_close(struct krc_nodes *nodes)
{
    krc_nodes_forget(nodes, "closed");
    for (size_t i = 0; i < nodes->server_count; i++)
        free_node(nodes->servers[i]);
    free(nodes->servers);
    nodes->servers = NULL;
    nodes->server_count = 0;
}
