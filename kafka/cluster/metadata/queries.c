/*
 * Batches queries by broker and kind, sends them, and retries.
 */
#include "kafka/cluster/metadata/queries.h"

#include <stdlib.h>

#include "base/list.h"
#include "kafka/protocol/rights.h"

static void unlink_query(struct krc_partition_query *q)
{
    if (q->back != NULL)
        KRC_LIST_REMOVE(q, next, back);
}

static void put_open(struct krc_queries *queries, struct krc_partition_query *q)
{
    unlink_query(q);
    q->state = KRC_QUERY_OPEN;
    KRC_LIST_INSERT(&queries->open, q, next, back);
}

void krc_query_ask(struct krc_queries *queries, struct krc_partition_query *q)
{
    krc_backoff_clear(&q->backoff);
    q->kind = queries->kinds[q->type];
    q->last_error = 0;
    q->asked_ms = queries->link->now_ms;
    q->had_response = false;
    q->is_doubted = false;
    q->is_put_off = false;
    put_open(queries, q);
}

void krc_query_put_off(struct krc_partition_query *q, int64_t at_ms)
{
    if (q->state != KRC_QUERY_OPEN || q->last_error != 0 || q->is_put_off)
        return;
    q->is_put_off = true;
    q->backoff.not_before_ms = at_ms;
}

void krc_query_drop(struct krc_partition_query *q)
{
    unlink_query(q);
    q->state = KRC_QUERY_IDLE;
}

/* ---- Results --------------------------------------------------------------------------------  */

static void finish(struct krc_partition_query *q, int rc)
{
    unlink_query(q);
    q->state = KRC_QUERY_DONE;
    q->rc = rc;
    if (q->done != NULL)
        q->done(q->owner);
}

void krc_query_done(struct krc_partition_query *q)
{
    finish(q, KRC_OK);
}

void krc_query_retry(struct krc_queries *queries, struct krc_partition_query *q, int16_t error_code)
{
    put_open(queries, q);
    q->last_error = error_code;
    krc_backoff_fail(queries->link, &q->backoff);
}

void krc_query_fail(struct krc_partition_query *q, int code, int16_t error_code)
{
    q->last_error = error_code;
    finish(q, code);
}

int krc_query_explain(const struct krc_partition_query *q, krc_error *error)
{
    const char *api = q->kind->api->name, *name = krc_kafka_error_name(q->last_error);
    const struct krc_partition_info *p = krc_partition_info(q->topic, q->partition);
    if (q->rc != KRC_E_TIMEOUT)
        (void)krc_fail(error, q->rc, "%s-%d: %s failed: %s (%s)", q->topic->name, (int)q->partition,
                       api, name, krc_refusal_text(q->kind->api->id, q->last_error));
    else if (p == NULL || p->leader_id < 0)
        (void)krc_fail(error, q->rc, "%s-%d: %s timed out: no leader", q->topic->name,
                       (int)q->partition, api);
    else if (krc_query_reads_remote(q))
        (void)krc_fail(
            error, q->rc,
            "%s-%d: %s timed out: the broker returns %s at offset %lld; " KRC_SLOW_REMOTE_ADVICE,
            q->topic->name, (int)q->partition, api, q->last_error != 0 ? name : "no records",
            (long long)q->position);
    else
        (void)krc_fail(error, q->rc, "%s-%d: %s timed out; the last response was %s",
                       q->topic->name, (int)q->partition, api, name);
    krc_error_at(error, q->topic->name, q->partition, -1, -1);
    return krc_error_set_kind(krc_refusal_kind(q->last_error), q->rc, error);
}

/* ---- Batches --------------------------------------------------------------------------------  */

static int by_partition(const void *left, const void *right)
{
    const struct krc_partition_query *const *a = left, *const *b = right;
    if ((*a)->topic != (*b)->topic)
        return strcmp((*a)->topic->name, (*b)->topic->name);
    return ((*a)->partition > (*b)->partition) - ((*a)->partition < (*b)->partition);
}

static size_t length(const struct krc_partition_query *list)
{
    size_t n = 0;
    for (; list != NULL; list = list->next)
        n++;
    return n;
}

struct krc_partition_query *krc_query_batch_find(const struct krc_query_batch *batch,
                                                 const struct krc_topic *topic, int32_t partition)
{
    const struct krc_partition_query wanted = {.topic = (struct krc_topic *)(uintptr_t)topic,
                                               .partition = partition},
                                     *key = &wanted;
    struct krc_partition_query **found =
        topic == NULL || batch->count == 0
            ? NULL
            : bsearch(&key, batch->sorted, batch->count, sizeof *batch->sorted, by_partition);
    return found == NULL || (*found)->state != KRC_QUERY_SENT ? NULL : *found;
}

/* Builds `sorted` for lookups.  If memory runs out, no query is found, and all are resent. */
static void index_batch(struct krc_query_batch *batch)
{
    struct krc_arena *arena = &batch->queries->link->arena;
    krc_arena_reset(arena);
    batch->sorted = krc_arena_take(arena, length(batch->list) * sizeof *batch->sorted);
    batch->count = 0;
    for (struct krc_partition_query *q = batch->list; q != NULL && batch->sorted != NULL;
         q = q->next)
        batch->sorted[batch->count++] = q;
}

static void end_batch(struct krc_query_batch *batch)
{
    struct krc_partition_query *q;
    while ((q = batch->list) != NULL)
        krc_query_retry(batch->queries, q, q->last_error);
    KRC_LIST_REMOVE(batch, next, back);
    free(batch);
}

static void answered(void *arg, const struct krc_response *response)
{
    struct krc_query_batch *batch = arg;
    index_batch(batch);
    for (struct krc_partition_query *q = batch->list; q != NULL; q = q->next)
        q->had_response = response->rc >= 0;
    if (response->rc >= 0 || batch->kind->takes_failures)
        batch->kind->take(batch, response);
    end_batch(batch);
}

/* ---- Sending --------------------------------------------------------------------------------  */

/* Returns whether a DescribeConfigs is in flight.  The next one waits for it, because a refusal
 * holds for all partitions of its topic. */
static bool awaits_cleanup(const struct krc_queries *queries)
{
    const struct krc_query_batch *b = queries->sent;
    while (b != NULL && (b->list == NULL || b->list->type != KRC_QUERY_CLEANUP))
        b = b->next;
    return b != NULL;
}

/* Returns the connection for a query other than COMMITTED, or NULL if it is not usable now. */
static struct krc_conn *conn_for(struct krc_queries *queries, const struct krc_partition_query *q)
{
    if (q->type == KRC_QUERY_CLEANUP)
        return awaits_cleanup(queries) ? NULL : krc_any_conn(queries->nodes);
    struct krc_partition_info *p = krc_partition_info(q->topic, q->partition);
    struct krc_node *node = p == NULL ? NULL : krc_node_find(queries->nodes, p->leader_id);
    if (node == NULL)
        krc_metadata_refresh(queries->metadata);
    return node == NULL ? NULL : krc_node_conn(node, KRC_FOR_REQUESTS);
}

/* Finishes a query that the broker does not support.  A reader can do without leader epochs and
 * cleanup.policy; other queries fail. */
static void finish_unknown(struct krc_partition_query *q)
{
    if (q->type != KRC_QUERY_EPOCH_END && q->type != KRC_QUERY_CLEANUP) {
        krc_query_fail(q, KRC_E_UNSUPPORTED, KRC_KAFKA_UNSUPPORTED_VERSION);
        return;
    }
    q->offset = -1;
    q->found_epoch = -1;
    if (q->type == KRC_QUERY_CLEANUP)
        q->topic->cleanup = KRC_CLEANUP_REFUSED;
    krc_query_done(q);
}

static bool goes_with(struct krc_queries *queries, const struct krc_partition_query *q,
                      const struct krc_partition_query *first, const struct krc_conn *conn)
{
    return q->type == first->type && q->read_committed == first->read_committed &&
           krc_query_reads_remote(q) == krc_query_reads_remote(first) &&
           !krc_backoff_waits(queries->link, &q->backoff) &&
           (q->type == KRC_QUERY_COMMITTED || conn_for(queries, q) == conn);
}

/* Moves the open queries that can share a request with `first` into the batch.  A second query
 * about the same partition stays open. */
static bool gather(struct krc_query_batch *batch, struct krc_partition_query *first,
                   const struct krc_conn *conn)
{
    struct krc_queries *queries = batch->queries;
    size_t count = 0, most = krc_query_reads_remote(first) ? KRC_REMOTE_READERS : SIZE_MAX;
    struct krc_partition_query **list =
        krc_arena_take(&queries->link->arena, length(queries->open) * sizeof *list);
    for (struct krc_partition_query *q = first; q != NULL && list != NULL && count < most;
         q = q->next)
        if (goes_with(queries, q, first, conn))
            list[count++] = q;
    if (count > 0)
        qsort(list, count, sizeof *list, by_partition);
    for (size_t i = count; i-- > 0;) {
        bool twice = i > 0 && by_partition(&list[i - 1], &list[i]) == 0;
        if (twice && list[i]->type != KRC_QUERY_CLEANUP)
            continue;
        unlink_query(list[i]);
        list[i]->is_put_off = false;
        list[i]->state = KRC_QUERY_SENT;
        KRC_LIST_INSERT(&batch->list, list[i], next, back);
        batch->count++;
    }
    return list != NULL;
}

/* Finishes the queries for which the broker is too old. */
static void finish_unsupported(struct krc_query_batch *batch, int16_t version)
{
    const struct krc_query_kind *kind = batch->kind;
    for (struct krc_partition_query *q = batch->list, *next; q != NULL; q = next) {
        next = q->next;
        if (version < 0 || (kind->lowest != NULL && version < kind->lowest(q)))
            finish_unknown(q);
    }
}

/* Sends the batch, and returns whether it was sent.  Queries for which the broker is too old are
 * finished instead. */
static bool send(struct krc_query_batch *batch, struct krc_conn *conn)
{
    const struct krc_query_kind *kind = batch->kind;
    krc_error error;
    int16_t version =
        kind->version != NULL ? kind->version(batch, conn) : krc_conn_version(conn, kind->api);
    finish_unsupported(batch, version);
    const void *request = batch->list == NULL ? NULL : kind->put(batch);
    return request != NULL &&
           krc_conn_send(conn, kind->api, version, request, 0, answered, batch, &error) >= 0;
}

/* Sends `first` together with all queries that can share its request. */
static void ask_together(struct krc_queries *queries, struct krc_partition_query *first,
                         struct krc_conn *conn, struct krc_coordinator *coordinator,
                         int64_t *next_ms)
{
    struct krc_query_batch *batch = calloc(1, sizeof *batch);
    if (batch == NULL) {
        krc_query_retry(queries, first, 0);
        return;
    }
    *batch = (struct krc_query_batch){
        .queries = queries, .kind = first->kind, .coordinator = coordinator};
    KRC_LIST_INSERT(&queries->sent, batch, next, back);
    krc_arena_reset(&queries->link->arena);
    if (!gather(batch, first, conn))
        krc_query_retry(queries, first, 0);
    else if (send(batch, conn))
        return;
    end_batch(batch);
    *next_ms = queries->link->now_ms + 1; /* wake the caller that waits for the query */
}

/* Queries for committed offsets all go to the group's coordinator. */
static void ask_coordinator(struct krc_queries *queries, int64_t *next_ms)
{
    struct krc_partition_query *q = queries->open, *next;
    const struct krc_link *link = queries->link;
    while (q != NULL && (q->type != KRC_QUERY_COMMITTED || krc_backoff_waits(link, &q->backoff)))
        q = q->next;
    if (q == NULL)
        return;
    struct krc_coordinator *c =
        krc_coordinator_of(queries->coordinators, KRC_GROUP, link->settings.group);
    struct krc_conn *conn = c == NULL ? NULL : krc_coordinator_conn(c, KRC_FOR_REQUESTS, next_ms);
    if (conn != NULL)
        ask_together(queries, q, conn, c, next_ms);
    else if (c == NULL)
        *next_ms = link->now_ms + link->settings.retry_backoff_ms;
    else if (c->error_code != 0)
        for (*next_ms = link->now_ms + 1; q != NULL; q = next) {
            next = q->next;
            if (q->type == KRC_QUERY_COMMITTED)
                krc_query_fail(q, KRC_E_REFUSED, c->error_code);
        }
}

static bool ask_one_group(struct krc_queries *queries, int64_t *next_ms)
{
    for (struct krc_partition_query *q = queries->open; q != NULL; q = q->next) {
        if (krc_backoff_waits(queries->link, &q->backoff)) {
            *next_ms = krc_sooner(*next_ms, q->backoff.not_before_ms);
            continue;
        }
        struct krc_conn *conn = q->type == KRC_QUERY_COMMITTED ? NULL : conn_for(queries, q);
        if (conn == NULL || (conn->in_flight > 0 && krc_query_reads_remote(q)))
            continue; /* queued remote reads would delay other requests beyond their timeout */
        ask_together(queries, q, conn, NULL, next_ms);
        return true;
    }
    return false;
}

int64_t krc_queries_tick(struct krc_queries *queries)
{
    int64_t next_ms = INT64_MAX;
    ask_coordinator(queries, &next_ms);
    while (ask_one_group(queries, &next_ms))
        ;
    return next_ms;
}

/* ---- Error reporting ------------------------------------------------------------------------ */

/* Returns the first query without an owner that is being retried after a response.  Skips pending
 * commits, which committed_query.c reports. */
static const struct krc_partition_query *first_failed(const struct krc_partition_query *q)
{
    while (q != NULL && (q->owner != NULL || !q->had_response ||
                         q->last_error == KRC_KAFKA_UNSTABLE_OFFSET_COMMIT))
        q = q->next;
    return q;
}

void krc_queries_look(struct krc_queries *queries, struct krc_stall_scan *scan)
{
    const struct krc_partition_query *q = first_failed(queries->open);
    for (const struct krc_query_batch *b = queries->sent; b != NULL && q == NULL; b = b->next)
        q = first_failed(b->list);
    if (q == NULL)
        krc_stall_clear(scan, &queries->retry_stall);
    else if (q->last_error == 0 && krc_query_reads_remote(q))
        krc_stall_found(scan, &queries->retry_stall, "",
                        "%s-%d: Fetch returns no records; " KRC_SLOW_REMOTE_ADVICE, q->topic->name,
                        (int)q->partition);
    else
        krc_stall_retrying(scan, &queries->retry_stall, q->kind->api, q->last_error);
}
