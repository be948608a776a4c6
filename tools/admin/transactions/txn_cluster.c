/*
 * Lists a cluster's open transactions: leaders report the producers of each partition, coordinators
 * their transactional ids and states.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "admin/calls.h"
#include "admin/txn_verdicts.h"
#include "admin/transactions/transactional_ids.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/vec.h"
#include "consumer/private.h"
#include "protocol/apis.h"
#include "util/cleanup.h"

struct listing {
    krc *handle;
    struct krc_open_transactions *partitions;
    size_t count;
    krc_transactional_ids *ids;
    krc_error *error;
};

static int explain(const struct krc_request *call, krc_error *error)
{
    if (call->rc == KRC_E_NOMEM)
        return krc_fail(error, call->rc, "out of memory");
    if (call->rc == KRC_E_UNSUPPORTED)
        return krc_fail(
            error, call->rc,
            "a broker is older than Kafka 3.0 and cannot list transactions: it has no %s",
            call->api->name);
    return krc_request_explain(call, error);
}

static enum krc_response_action finish(struct krc_request *call, int rc)
{
    call->rc = rc;
    return KRC_RESPONSE_FINAL;
}

/* ---- Open transactions ----------------------------------------------------------------------- */

/* A partition's request. */
struct query {
    struct krc_open_transactions *partition;
    struct krc_describe_producers_request_topic topic;
    struct krc_describe_producers_request request;
};

static const struct krc_describe_producers_partition *
find_answer(const struct krc_describe_producers_response *r, const struct query *q)
{
    if (r->topic_count != 1 || r->topics[0].partition_count != 1 ||
        r->topics[0].partitions[0].index != q->partition->partition)
        return NULL;
    return &r->topics[0].partitions[0];
}

/* NULL: the transaction has ended. */
static const struct krc_described_producer *
producer_of(const struct krc_describe_producers_partition *p, const struct krc_transaction *t)
{
    for (int32_t i = 0; i < p->producer_count; i++)
        if (p->producers[i].producer_id == t->producer_id &&
            p->producers[i].current_txn_start_offset == t->first_offset)
            return &p->producers[i];
    return NULL;
}

static int add_open(struct krc_open_transactions *to,
                    const struct krc_describe_producers_partition *p)
{
    struct krc_transaction *list = calloc((size_t)p->producer_count + 1, sizeof *list);
    if (list == NULL)
        return KRC_E_NOMEM;
    to->list = list;
    for (int32_t i = 0; i < p->producer_count; i++) {
        const struct krc_described_producer *from = &p->producers[i];
        if (from->current_txn_start_offset >= 0)
            list[to->count++] = (struct krc_transaction){
                .state = KRC_TRANSACTION_HANGING, /* until a coordinator reports it */
                .producer_id = from->producer_id,
                .producer_epoch = (int16_t)from->producer_epoch,
                .coordinator_epoch = from->coordinator_epoch,
                .first_offset = from->current_txn_start_offset,
                .last_offset = -1,
                .marker_offset = -1,
                .records = -1,
                .first_time_ms = -1,
                .last_time_ms = from->last_timestamp,
                .marker_time_ms = -1};
    }
    return KRC_OK;
}

/* Removes transactions that have ended meanwhile. The coordinator adds a partition before its
 * first write, and removes it after the marker. So one that it does not know is hanging if it is
 * still open, and has ended otherwise. If its producer has written again, a coordinator has it. */
static void remove_ended(struct krc_open_transactions *of,
                         const struct krc_describe_producers_partition *p)
{
    size_t kept = 0;
    for (size_t i = 0; i < of->count; i++) {
        struct krc_transaction t = of->list[i];
        const struct krc_described_producer *now = producer_of(p, &t);
        if (now != NULL &&
            (now->last_timestamp != t.last_time_ms || now->producer_epoch != t.producer_epoch))
            t.state = KRC_TRANSACTION_OPEN;
        if (now != NULL || t.state != KRC_TRANSACTION_HANGING)
            of->list[kept++] = t;
    }
    of->count = kept;
}

static enum krc_response_action take_producers(struct krc_request *call,
                                               const struct krc_response *answer, int16_t *code)
{
    const struct query *q = call->arg;
    const struct krc_describe_producers_partition *p = find_answer(answer->response, q);
    if (p == NULL)
        return finish(call, KRC_E_CORRUPT);
    *code = p->error_code;
    if (krc_kafka_error_retriable(*code))
        return KRC_RESPONSE_MOVED;
    if (*code != 0)
        return finish(call, KRC_E_REFUSED);
    if (q->partition->list == NULL)
        return finish(call, add_open(q->partition, p));
    remove_ended(q->partition, p);
    return finish(call, KRC_OK);
}

/* False: there is no broker to ask; sets the partition's error. */
static bool put(struct listing *a, struct krc_open_transactions *p, struct query *q,
                struct krc_request *call)
{
    struct krc_topic *topic =
        krc_topic_with_partition(&a->handle->client->cluster.metadata, p->topic, p->partition);
    if (topic == NULL || krc_partition_info(topic, p->partition)->leader_id < 0) {
        krc_fail(&p->error, topic == NULL ? KRC_E_NOT_FOUND : KRC_E_IO, "%s %s-%d",
                 topic == NULL ? "the cluster has no partition" : "no leader for", p->topic,
                 (int)p->partition);
        return false;
    }
    q->partition = p;
    q->topic = (struct krc_describe_producers_request_topic){
        .name = krc_bytes_of(p->topic), .partitions = &p->partition, .partition_count = 1};
    q->request = (struct krc_describe_producers_request){.topics = &q->topic, .topic_count = 1};
    *call = (struct krc_request){.topic = topic,
                                 .partition = p->partition,
                                 .node_id = -1,
                                 .api = &krc_describe_producers_api,
                                 .body = &q->request,
                                 .take = take_producers,
                                 .is_obsolete = krc_call_has_lost_topic,
                                 .arg = q};
    return true;
}

/* A failure of one partition does not stop the others, unless it concerns all. */
static int take_failure(struct listing *a, const struct krc_request *call)
{
    const struct query *q = call->arg;
    krc_error why;
    if (call->rc >= 0)
        return KRC_OK;
    if (call->rc == KRC_E_UNSUPPORTED || call->rc == KRC_E_NOMEM)
        return explain(call, a->error);
    krc_request_explain(call, &why);
    q->partition->is_denied = call->error_code == KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED;
    krc_fail(&q->partition->error, why.code, "%s-%d: %.900s", q->partition->topic,
             (int)q->partition->partition, why.message);
    krc_error_at(&q->partition->error, q->partition->topic, q->partition->partition, -1, -1);
    krc_error_set_kind(krc_error_kind(&why), why.code, &q->partition->error);
    return KRC_OK;
}

static bool has_hanging(const struct krc_open_transactions *p)
{
    for (size_t i = 0; i < p->count; i++)
        if (p->list[i].state == KRC_TRANSACTION_HANGING)
            return true;
    return false;
}

/* Queries partitions without a list, and again those with a transaction that no coordinator
 * knows. */
static int describe_producers(struct listing *a)
{
    KRC_AUTO_PTR(free) struct query *queries = calloc(a->count + 1, sizeof *queries);
    KRC_AUTO_PTR(free) struct krc_request *calls = calloc(a->count + 1, sizeof *calls);
    size_t used = 0;
    if (queries == NULL || calls == NULL)
        return krc_fail_nomem(a->error, a->count * sizeof *calls);
    for (size_t i = 0; i < a->count; i++) {
        struct krc_open_transactions *p = &a->partitions[i];
        if (p->error.code >= 0 && (p->list == NULL || has_hanging(p)))
            used += put(a, p, &queries[used], &calls[used]);
    }
    KRC_TRY(krc_make_calls(a->handle->client, calls, used, a->error));
    for (size_t i = 0; i < used; i++)
        KRC_TRY(take_failure(a, &calls[i]));
    return KRC_OK;
}

/* ---- Transactional ids ----------------------------------------------------------------------- */

static int add_listed(struct listing *a, int32_t coordinator,
                      const struct krc_listed_transaction *listed)
{
    struct krc_transactional_id *id;
    KRC_TRY(krc_transactional_ids_put(a->ids, listed->producer_id, listed->transactional_id, &id,
                                      a->error));
    id->coordinator = coordinator;
    return krc_transactional_ids_set_state(a->ids, id, listed->state, a->error);
}

static enum krc_response_action take_listing(struct krc_request *call,
                                             const struct krc_response *answer, int16_t *code)
{
    const struct krc_list_transactions_response *r = answer->response;
    *code = r->error_code;
    enum krc_response_action action = krc_request_action(call, *code);
    for (int32_t i = 0; *code == 0 && call->rc >= 0 && i < r->transaction_count; i++)
        call->rc = add_listed(call->arg, call->node_id, &r->transactions[i]);
    return action;
}

/* Queries each broker for its transactional ids: those of the given producers, or all if there
 * are none. */
static int list_ids(struct listing *a, int64_t *producers, size_t count)
{
    struct krc_list_transactions_request request = {.producer_ids = producers,
                                                    .producer_id_count = (int32_t)count};
    struct krc_request call = {
        .api = &krc_list_transactions_api, .body = &request, .take = take_listing, .arg = a};
    return krc_call_brokers(a->handle->client, &call, explain, a->error);
}

static int list_ids_of_open(struct listing *a)
{
    size_t count = 0, distinct = 0;
    for (size_t i = 0; i < a->count; i++)
        count += a->partitions[i].count;
    int64_t *producers = malloc((count + 1) * sizeof *producers), *next = producers;
    if (producers == NULL)
        return krc_fail_nomem(a->error, count * sizeof *producers);
    for (size_t i = 0; i < a->count; i++)
        for (size_t t = 0; t < a->partitions[i].count; t++)
            *next++ = a->partitions[i].list[t].producer_id;
    qsort(producers, count, sizeof *producers, krc_order_int64);
    for (size_t i = 0; i < count; i++)
        if (i == 0 || producers[i] != producers[i - 1])
            producers[distinct++] = producers[i];
    int rc = count > 0 ? list_ids(a, producers, distinct) : KRC_OK;
    free(producers);
    return rc;
}

int krc_transactional_ids_request(krc *handle, krc_transactional_ids *ids, krc_error *error)
{
    struct listing a = {.handle = handle, .ids = ids, .error = error};
    return list_ids(&a, NULL, 0);
}

/* ---- States ---------------------------------------------------------------------------------- */

/* A transactional id's request. */
struct id_query {
    struct listing *listing;
    struct krc_transactional_id *id;
    struct krc_bytes name;
    struct krc_describe_transactions_request request;
};

static bool is_in(const struct krc_described_transaction *d, const struct krc_open_transactions *p)
{
    for (int32_t t = 0; t < d->topic_count; t++) {
        const struct krc_described_transaction_topic *topic = &d->topics[t];
        bool is_it = krc_bytes_are(topic->name, p->topic);
        for (int32_t i = 0; is_it && i < topic->partition_count; i++)
            if (topic->partitions[i] == p->partition)
                return true;
    }
    return false;
}

/* Marks it as open: its coordinator is going to end it. */
static void confirm(struct krc_open_transactions *p, const struct krc_described_transaction *d)
{
    for (size_t i = 0; i < p->count; i++)
        if (p->list[i].producer_id == d->producer_id) {
            p->list[i].state = KRC_TRANSACTION_OPEN;
            p->list[i].first_time_ms = d->start_time_ms;
        }
}

static enum krc_response_action take_description(struct krc_request *call,
                                                 const struct krc_response *answer, int16_t *code)
{
    const struct id_query *q = call->arg;
    struct listing *a = q->listing;
    const struct krc_describe_transactions_response *r = answer->response;
    if (r->transaction_count != 1)
        return finish(call, KRC_E_CORRUPT);
    const struct krc_described_transaction *d = &r->transactions[0];
    *code = d->error_code;
    if (*code == KRC_KAFKA_TRANSACTIONAL_ID_NOT_FOUND) /* it has expired since */
        return finish(call, KRC_OK);
    if (*code != 0)
        return krc_request_action(call, *code);
    q->id->coordinator = call->coordinator->node_id;
    q->id->timeout_ms = d->timeout_ms;
    q->id->start_time_ms = d->start_time_ms;
    for (size_t i = 0; i < a->count; i++)
        if (is_in(d, &a->partitions[i]))
            confirm(&a->partitions[i], d);
    return finish(call, krc_transactional_ids_set_state(a->ids, q->id, d->state, a->error));
}

static int put_id(struct listing *a, struct krc_transactional_id *id, struct id_query *q,
                  struct krc_request *call)
{
    q->listing = a;
    q->id = id;
    q->name = krc_bytes_of(id->name);
    q->request = (struct krc_describe_transactions_request){.transactional_ids = &q->name,
                                                            .transactional_id_count = 1};
    *call = (struct krc_request){
        .coordinator =
            krc_coordinator_of(&a->handle->client->cluster.coordinators, KRC_TRANSACTION, id->name),
        .node_id = -1,
        .api = &krc_describe_transactions_api,
        .body = &q->request,
        .take = take_description,
        .arg = q};
    return call->coordinator == NULL ? krc_fail_nomem(a->error, strlen(id->name)) : KRC_OK;
}

static int explain_id(struct listing *a, const struct krc_request *call)
{
    const struct id_query *q = call->arg;
    krc_error why;
    if (call->rc >= 0)
        return KRC_OK;
    if (call->error_code == KRC_KAFKA_TRANSACTIONAL_ID_AUTHORIZATION_FAILED)
        return krc_fail(
            a->error, call->rc,
            "no permission for transactional id %s: grant DESCRIBE on TransactionalId %s",
            q->id->name, q->id->name);
    explain(call, &why);
    return krc_fail(a->error, why.code, "transactional id %s: %.700s", q->id->name, why.message);
}

static int describe_ids(struct listing *a)
{
    size_t count = 0;
    while (krc_transactional_ids_at(a->ids, count) != NULL)
        count++;
    KRC_AUTO_PTR(free) struct id_query *queries = calloc(count + 1, sizeof *queries);
    KRC_AUTO_PTR(free) struct krc_request *calls = calloc(count + 1, sizeof *calls);
    if (queries == NULL || calls == NULL)
        return krc_fail_nomem(a->error, count * sizeof *calls);
    for (size_t i = 0; i < count; i++)
        KRC_TRY(put_id(a, krc_transactional_ids_at(a->ids, i), &queries[i], &calls[i]));
    KRC_TRY(krc_make_calls(a->handle->client, calls, count, a->error));
    for (size_t i = 0; i < count; i++)
        KRC_TRY(explain_id(a, &calls[i]));
    return KRC_OK;
}

/* Gives this state to the transactions that seem to hang only because no coordinator has listed their
 * producers.  Returns how many there are. */
static size_t mark_unlisted(struct listing *a, enum krc_transaction_state state)
{
    size_t count = 0;
    for (size_t i = 0; i < a->count; i++)
        for (size_t n = 0; n < a->partitions[i].count; n++) {
            struct krc_transaction *t = &a->partitions[i].list[n];
            if (t->state != KRC_TRANSACTION_HANGING ||
                krc_transactional_id(a->ids, t->producer_id) != NULL)
                continue;
            t->state = state;
            count++;
        }
    return count;
}

static size_t count_undescribed(const struct listing *a)
{
    size_t count = 0;
    for (const struct krc_open_transactions *p = a->partitions; p < a->partitions + a->count; p++)
        for (size_t i = 0; i < p->count; i++)
            count += p->list[i].first_time_ms < 0;
    return count;
}

/* A cluster hides the transactional ids that krc may not describe, and does not say so.  So without an
 * id, a transaction hangs only if it is stuck, and its producer has been silent for as long. */
static void take_verdict(const struct listing *a, const struct krc_stuck_search *search)
{
    struct krc_transaction *t = search->query.owner;
    bool is_silent = t->last_time_ms >= 0 &&
                     t->last_time_ms < krc_now_ms() - a->handle->config->transaction_stuck_ms;
    if (search->evidence.producer_id == t->producer_id)
        t->first_time_ms = search->evidence.own_ms;
    if ((search->step != KRC_STUCK_PROVEN || !is_silent) &&
        krc_transactional_id(a->ids, t->producer_id) == NULL)
        t->state = KRC_TRANSACTION_OPEN;
}

/* Reads the start and the age of each transaction that no coordinator has described from its log. */
static int judge_undescribed(struct listing *a)
{
    struct krc_client *client = a->handle->client;
    size_t room = count_undescribed(a) + 1, count = 0;
    struct krc_stuck_search *searches = calloc(room, sizeof *searches);
    if (searches == NULL)
        return krc_fail_nomem(a->error, room * sizeof *searches);
    for (const struct krc_open_transactions *p = a->partitions; p < a->partitions + a->count; p++) {
        struct krc_topic *topic =
            krc_topic_with_partition(&client->cluster.metadata, p->topic, p->partition);
        for (size_t i = 0; topic != NULL && p->error.code >= 0 && i < p->count; i++) {
            if (p->list[i].first_time_ms >= 0)
                continue;
            searches[count] =
                krc_search_for_tool(client, topic, p->partition, p->list[i].first_offset);
            searches[count].needs_only_age = true;
            searches[count++].query.owner = &p->list[i];
        }
    }
    int rc = krc_judge_transactions(client, searches, count, a->error);
    for (size_t i = 0; i < count; i++)
        take_verdict(a, &searches[i]);
    free(searches);
    return rc;
}

/* A coordinator that is offline lists nothing, but will end its transactions when it is back. */
static int allow_for_offline_coordinator(struct listing *a)
{
    char note[200];
    int32_t partition = -1;
    if (mark_unlisted(a, KRC_TRANSACTION_HANGING) == 0)
        return KRC_OK;
    int rc = krc_find_offline_coordinator(a->handle, &partition, a->error);
    if (rc != 1)
        return rc;
    mark_unlisted(a, KRC_TRANSACTION_OPEN);
    snprintf(note, sizeof note,
             KRC_COORDINATOR_OFFLINE
             "; until it is back, transactions without a transactional id count as open",
             (int)partition);
    krc_note_kind(a->handle, KRC_KIND_NOT_AS_ASKED, "", note);
    return KRC_OK;
}

/* ---- Offsets --------------------------------------------------------------------------------- */

enum { KINDS = 3 };
static const enum krc_offset_kind kinds[KINDS] = {KRC_LOG_START_OFFSET, KRC_LAST_STABLE_OFFSET,
                                                  KRC_HIGH_WATERMARK};

/* Marks the transaction that blocks the last stable offset, unless it has ended since it was
 * listed. */
static void mark_blocker(struct krc_open_transactions *p)
{
    const struct krc_transaction_summary *s = &p->summary;
    if (p->count == 0 || s->last_stable_offset >= s->high_watermark)
        return;
    int64_t first = p->list[0].first_offset;
    p->list[0].blocks_last_stable_offset =
        s->last_stable_offset == (first > s->log_start_offset ? first : s->log_start_offset);
}

static void summarise(struct krc_open_transactions *p, const struct krc_offset_query *answers)
{
    struct krc_transaction_summary *s = &p->summary;
    *s = (struct krc_transaction_summary){.committed = -1,
                                          .aborted = -1,
                                          .log_start_offset = answers[0].offset,
                                          .last_stable_offset = answers[1].offset,
                                          .high_watermark = answers[2].offset,
                                          .log_end_offset = -1};
    for (int i = 0; p->error.code >= 0 && i < KINDS; i++)
        p->error = answers[i].error;
    qsort(p->list, p->count, sizeof *p->list, krc_transaction_by_offset);
    for (size_t i = 0; i < p->count; i++)
        ++*(p->list[i].state == KRC_TRANSACTION_HANGING ? &s->hanging : &s->open);
    mark_blocker(p);
}

static int request_offsets(struct listing *a)
{
    KRC_AUTO_PTR(free)
    struct krc_offset_query *queries = calloc(a->count * KINDS + 1, sizeof *queries);
    size_t used = 0;
    if (queries == NULL)
        return krc_fail_nomem(a->error, a->count * KINDS * sizeof *queries);
    for (size_t i = 0; i < a->count; i++)
        for (int k = 0; a->partitions[i].error.code >= 0 && k < KINDS; k++)
            queries[used++] = (struct krc_offset_query){.topic = a->partitions[i].topic,
                                                        .partition = a->partitions[i].partition,
                                                        .kind = kinds[k]};
    KRC_TRY(krc_list_offsets(a->handle, queries, used, a->error));
    const struct krc_offset_query *answers = queries;
    for (size_t i = 0; i < a->count; i++)
        if (a->partitions[i].error.code >= 0) {
            summarise(&a->partitions[i], answers);
            answers += KINDS;
        }
    return KRC_OK;
}

int krc_list_open_transactions(krc *handle, struct krc_open_transactions *partitions, size_t count,
                               krc_transactional_ids *ids, krc_error *error)
{
    struct listing a = {
        .handle = handle, .partitions = partitions, .count = count, .ids = ids, .error = error};
    for (size_t i = 0; i < count; i++) {
        partitions[i].list = NULL;
        partitions[i].count = 0;
        partitions[i].is_denied = false;
        partitions[i].error = (krc_error){.code = KRC_OK};
    }
    KRC_TRY(describe_producers(&a));
    KRC_TRY(list_ids_of_open(&a));
    KRC_TRY(describe_ids(&a));
    KRC_TRY(describe_producers(&a));
    KRC_TRY(judge_undescribed(&a));
    KRC_TRY(allow_for_offline_coordinator(&a));
    return request_offsets(&a);
}

void krc_open_transactions_free(struct krc_open_transactions *partitions, size_t count)
{
    for (size_t i = 0; i < count; i++)
        free(partitions[i].list);
}
