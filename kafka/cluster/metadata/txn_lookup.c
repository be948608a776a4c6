/* Finds a producer's transaction at its coordinator.  A failure only leaves the producer unlisted. */
#include "kafka/cluster/metadata/txn_lookup.h"

#include <stdlib.h>
#include <string.h>

enum { RESULT_KEPT_MS = 60 * 60 * 1000 };

struct krc_txn_lookup {
    struct krc_txn_lookup *next;
    struct krc_requests *requests;
    int64_t producer_id, began_ms, deadline_ms;
    struct krc_txn_report report;
    uint64_t *partitions; /* the keys of the transaction's partitions, as far as they are known */
    size_t partition_count;
    struct krc_list_transactions_request listing_body;
    struct krc_describe_transactions_request description_body;
    char *name; /* the transactional id, once a broker has listed it */
    struct krc_bytes name_view;
    size_t brokers;
    struct krc_request calls[]; /* a listing for each broker, and then the description */
};

static bool is_pending(const struct krc_txn_lookup *l)
{
    return l->report.state == KRC_TXN_REPORT_PENDING;
}

static void list_everywhere(struct krc_txn_lookup *l)
{
    for (size_t i = 0; i < l->brokers; i++)
        krc_request_begin(l->requests, &l->calls[i]);
}

static void drop_calls(struct krc_txn_lookup *l)
{
    for (size_t i = 0; i <= l->brokers; i++)
        krc_request_drop(&l->calls[i]);
}

static void free_lookup(struct krc_txn_lookup *l)
{
    drop_calls(l);
    free(l->partitions);
    free(l->name);
    free(l);
}

/* ---- Responses ------------------------------------------------------------------------------- */

static void keep_description(struct krc_txn_lookup *l, const struct krc_described_transaction *d)
{
    size_t count = 0;
    for (int32_t t = 0; t < d->topic_count; t++)
        count += (size_t)d->topics[t].partition_count;
    if ((l->partitions = calloc(count + 1, sizeof *l->partitions)) == NULL)
        return;
    for (int32_t t = 0; t < d->topic_count; t++) {
        const struct krc_topic *topic = krc_topic_find(l->requests->metadata, d->topics[t].name);
        for (int32_t p = 0; topic != NULL && p < d->topics[t].partition_count; p++)
            l->partitions[l->partition_count++] =
                krc_partition_key(topic, d->topics[t].partitions[p]);
    }
    l->report = (struct krc_txn_report){KRC_TXN_REPORT_OPEN, d->start_time_ms, d->timeout_ms};
}

/* If the coordinator has moved, a new listing tells the repeated request where to go. */
static enum krc_response_action take_description(struct krc_request *call,
                                                 const struct krc_response *response, int16_t *code)
{
    struct krc_txn_lookup *l = call->arg;
    const struct krc_describe_transactions_response *r = response->response;
    if (r->transaction_count != 1)
        return KRC_RESPONSE_FINAL;
    *code = r->transactions->error_code;
    if (*code == 0 && r->transactions->producer_id == l->producer_id)
        keep_description(l, r->transactions);
    if (krc_coordinator_moved(*code))
        list_everywhere(l);
    return krc_request_action(call, *code);
}

static void describe_at(struct krc_txn_lookup *l, int32_t node_id, struct krc_bytes name)
{
    struct krc_request *description = &l->calls[l->brokers];
    description->node_id = node_id;
    if (l->name != NULL || (l->name = malloc(name.len + 1)) == NULL)
        return;
    l->name_view = (struct krc_bytes){memcpy(l->name, name.data, name.len), name.len};
    krc_request_begin(l->requests, description);
}

static enum krc_response_action take_listing(struct krc_request *call,
                                             const struct krc_response *response, int16_t *code)
{
    struct krc_txn_lookup *l = call->arg;
    const struct krc_list_transactions_response *r = response->response;
    for (int32_t i = 0; i < r->transaction_count; i++)
        if (r->transactions[i].producer_id == l->producer_id)
            describe_at(l, call->node_id, r->transactions[i].transactional_id);
    *code = r->error_code;
    return krc_request_action(call, *code);
}

/* ---- Lookups --------------------------------------------------------------------------------- */

static struct krc_txn_lookup *begin_lookup(struct krc_requests *requests,
                                           const struct krc_txn_question *question)
{
    const struct krc_nodes *nodes = requests->nodes;
    struct krc_txn_lookup *l = calloc(1, sizeof *l + (nodes->count + 1) * sizeof *l->calls);
    if (l == NULL)
        return NULL;
    l->requests = requests;
    l->producer_id = question->producer_id;
    l->began_ms = requests->link->now_ms;
    l->deadline_ms = l->began_ms + question->patience_ms;
    l->listing_body = (struct krc_list_transactions_request){.producer_ids = &l->producer_id,
                                                             .producer_id_count = 1};
    l->description_body = (struct krc_describe_transactions_request){&l->name_view, 1};
    for (; l->brokers < nodes->count; l->brokers++)
        l->calls[l->brokers] = (struct krc_request){.node_id = nodes->list[l->brokers]->id,
                                                    .api = &krc_list_transactions_api,
                                                    .body = &l->listing_body,
                                                    .take = take_listing,
                                                    .arg = l};
    l->calls[l->brokers] = (struct krc_request){.api = &krc_describe_transactions_api,
                                                .body = &l->description_body,
                                                .take = take_description,
                                                .arg = l};
    list_everywhere(l);
    return l;
}

/* Returns the producer's lookup, or NULL.  It frees the outdated lookups that it passes. */
static struct krc_txn_lookup *find_lookup(struct krc_txn_lookups *lookups,
                                          const struct krc_txn_question *question)
{
    int64_t kept_since_ms = lookups->requests->link->now_ms - RESULT_KEPT_MS;
    for (struct krc_txn_lookup **at = &lookups->list, *l; (l = *at) != NULL;) {
        bool is_wanted = l->producer_id == question->producer_id;
        if (!is_pending(l) && l->began_ms < (is_wanted ? question->since_ms : kept_since_ms)) {
            *at = l->next;
            free_lookup(l);
        } else if (is_wanted) {
            return l;
        } else {
            at = &l->next;
        }
    }
    return NULL;
}

struct krc_txn_report krc_look_up_transaction(struct krc_txn_lookups *lookups,
                                              const struct krc_txn_question *question)
{
    struct krc_txn_lookup *l = find_lookup(lookups, question);
    if (l == NULL) {
        if ((l = begin_lookup(lookups->requests, question)) == NULL)
            return (struct krc_txn_report){.state = KRC_TXN_REPORT_UNLISTED};
        l->next = lookups->list;
        lookups->list = l;
    }
    for (size_t i = 0; i < l->partition_count; i++)
        if (l->partitions[i] == krc_partition_key(question->topic, question->partition))
            return l->report;
    return l->report.state == KRC_TXN_REPORT_OPEN
               ? (struct krc_txn_report){.state = KRC_TXN_REPORT_DISOWNED}
               : l->report;
}

/* A broker that has left the metadata coordinates nothing, so nobody waits for its listing. */
static bool awaits_response(const struct krc_txn_lookup *l)
{
    for (const struct krc_request *call = l->calls; call <= l->calls + l->brokers; call++)
        if (krc_request_is_pending(call) &&
            krc_node_find(l->requests->nodes, call->node_id) != NULL)
            return true;
    return false;
}

int64_t krc_txn_lookups_tick(struct krc_txn_lookups *lookups)
{
    int64_t next_ms = INT64_MAX;
    for (struct krc_txn_lookup *l = lookups->list; l != NULL; l = l->next) {
        if (is_pending(l) && (l->requests->link->now_ms >= l->deadline_ms || !awaits_response(l)))
            l->report.state = KRC_TXN_REPORT_UNLISTED;
        if (is_pending(l))
            next_ms = krc_sooner(next_ms, l->deadline_ms);
        else
            drop_calls(l);
    }
    return next_ms;
}

void krc_txn_lookups_free(struct krc_txn_lookups *lookups)
{
    for (struct krc_txn_lookup *l; (l = lookups->list) != NULL; free_lookup(l))
        lookups->list = l->next;
}
