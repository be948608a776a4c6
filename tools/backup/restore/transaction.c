/*
 * The requests to the transaction coordinator.
 */
#include "backup/restore/transaction.h"

#include "base/check.h"
#include "protocol/apis.h"

/* The error of the partition that has made the others fail. */
static int16_t error_of_partitions(const struct krc_add_partitions_to_txn_response *r)
{
    int16_t code = 0;
    for (int32_t t = 0; t < r->topic_count; t++)
        for (int32_t i = 0; i < r->topics[t].partition_count; i++)
            if (r->topics[t].partitions[i].error_code != 0 &&
                (code == 0 || code == KRC_KAFKA_OPERATION_NOT_ATTEMPTED))
                code = r->topics[t].partitions[i].error_code;
    return code;
}

static enum krc_response_action take_added(struct krc_request *call,
                                           const struct krc_response *answer, int16_t *code)
{
    *code = error_of_partitions(answer->response);
    return krc_request_action(call, *code);
}

static enum krc_response_action take_probed(struct krc_request *call,
                                            const struct krc_response *answer, int16_t *code)
{
    if (error_of_partitions(answer->response) == KRC_KAFKA_TRANSACTIONAL_ID_AUTHORIZATION_FAILED)
        *code = KRC_KAFKA_TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
    return krc_request_action(call, *code);
}

/* It is never longer than was asked for, which may be the brokers' limit. */
static int32_t tagged_timeout_ms(const struct krc_restore_txn *txn)
{
    return (txn->timeout_ms - txn->tag) / 1000 * 1000 + txn->tag;
}

static enum krc_response_action take_txn_tag(struct krc_request *call,
                                             const struct krc_response *answer, int16_t *code)
{
    const struct krc_describe_transactions_response *r = answer->response;
    struct krc_restore_txn *txn = call->arg;
    if (r->transaction_count == 1 && (*code = r->transactions->error_code) == 0)
        txn->tag = (int)(krc_greatest(r->transactions->timeout_ms, 0) % 1000);
    return krc_request_action(call, *code == KRC_KAFKA_TRANSACTIONAL_ID_NOT_FOUND ? 0 : *code);
}

static enum krc_response_action take_epoch(struct krc_request *call,
                                           const struct krc_response *answer, int16_t *code)
{
    const struct krc_init_producer_id_response *response = answer->response;
    struct krc_restore_txn *txn = call->arg;
    txn->producer_id = response->producer_id;
    txn->epoch = response->producer_epoch;
    *code = response->error_code;
    if (*code == KRC_KAFKA_INVALID_TRANSACTION_TIMEOUT && (txn->timeout_ms /= 2) > 1000) {
        txn->body.fence.transaction_timeout_ms = tagged_timeout_ms(txn);
        return KRC_RESPONSE_RETRY;
    }
    return krc_request_action(call, *code);
}

static enum krc_response_action take_ended(struct krc_request *call,
                                           const struct krc_response *answer, int16_t *code)
{
    *code = ((const struct krc_end_txn_response *)answer->response)->error_code;
    return krc_request_action(call, *code);
}

int krc_restore_txn_check(const struct krc_restore_txn *txn, int16_t code, krc_error *error)
{
    bool is_over = code == KRC_KAFKA_PRODUCER_FENCED || code == KRC_KAFKA_INVALID_PRODUCER_EPOCH ||
                   code == KRC_KAFKA_INVALID_TXN_STATE ||
                   code == KRC_KAFKA_INVALID_PRODUCER_ID_MAPPING;
    if (!is_over || txn->id == NULL)
        return KRC_OK;
    return krc_fail(
        error, KRC_E_FENCED,
        "transactional id %s was fenced (%s): another restore writes to the topic, or the "
        "transaction has timed out; run one restore at a time",
        txn->id, krc_kafka_error_name(code));
}

static void start_txn_call(struct krc_restore_txn *txn, const struct krc_api *api,
                           krc_response_handler *taker)
{
    struct krc_cluster *cluster = &txn->client->cluster;
    bool needs_coordinator = txn->id != NULL && taker != take_probed;
    KRC_ASSERT(txn->call.state !=
               KRC_REQUEST_SENT); /* its response would be taken for this call's */
    txn->call = (struct krc_request){
        .node_id = -1, .api = api, .body = &txn->body, .take = taker, .arg = txn};
    if (needs_coordinator && (txn->call.coordinator = krc_coordinator_of(
                                  &cluster->coordinators, KRC_TRANSACTION, txn->id)) == NULL)
        txn->call.rc = KRC_E_NOMEM;
    else
        krc_request_begin(&cluster->requests, &txn->call);
}

void krc_restore_txn_drop(struct krc_restore_txn *txn)
{
    krc_request_drop(&txn->call);
    txn->call = (struct krc_request){0};
}

/* An interrupt leaves some seconds for it, because an open transaction blocks consumers. */
int krc_restore_txn_await(struct krc_restore_txn *txn, krc_error *error)
{
    const struct krc_request *call = &txn->call;
    int64_t deadline_ms = krc_loop_now_ms() + txn->client->config->api_timeout_ms;
    int rc = KRC_OK;
    while (rc >= 0 && krc_request_is_pending(call))
        rc = krc_client_finish(txn->client, deadline_ms,
                               "the transaction coordinator did not respond", error);
    if (rc >= 0)
        rc = krc_restore_txn_check(txn, call->error_code, error);
    if (rc >= 0 && call->rc < 0)
        rc = krc_request_explain(call, error);
    krc_restore_txn_drop(txn);
    return rc;
}

/* Any broker checks the right first, and then rejects a producer id that nobody has. */
void krc_restore_txn_probe(struct krc_restore_txn *txn, const char *topic, int32_t *partition)
{
    if (txn->id == NULL)
        return;
    txn->added = (struct krc_add_partitions_request_topic){krc_bytes_of(topic), partition, 1};
    txn->body.add = (struct krc_add_partitions_to_txn_request){krc_bytes_of(txn->id), INT64_MAX, 0,
                                                               &txn->added, 1};
    start_txn_call(txn, &krc_add_partitions_to_txn_api, take_probed);
}

void krc_restore_txn_read_tag(struct krc_restore_txn *txn)
{
    if (txn->id == NULL)
        return;
    txn->described = krc_bytes_of(txn->id);
    txn->body.describe = (struct krc_describe_transactions_request){&txn->described, 1};
    start_txn_call(txn, &krc_describe_transactions_api, take_txn_tag);
}

void krc_restore_txn_fence(struct krc_restore_txn *txn)
{
    txn->body.fence = (struct krc_init_producer_id_request){
        .transaction_timeout_ms = tagged_timeout_ms(txn), .producer_id = -1, .producer_epoch = -1};
    if (txn->id != NULL)
        txn->body.fence.transactional_id = krc_bytes_of(txn->id);
    start_txn_call(txn, &krc_init_producer_id_api, take_epoch);
}

/* A delayed copy of this request would open a transaction after the commit.  The next fence ends
 * that, and one always follows. */
void krc_restore_txn_begin(struct krc_restore_txn *txn, const char *topic, int32_t *partitions,
                           int32_t count)
{
    if (txn->id == NULL)
        return;
    txn->added = (struct krc_add_partitions_request_topic){krc_bytes_of(topic), partitions, count};
    txn->body.add = (struct krc_add_partitions_to_txn_request){
        krc_bytes_of(txn->id), txn->producer_id, txn->epoch, &txn->added, 1};
    start_txn_call(txn, &krc_add_partitions_to_txn_api, take_added);
}

void krc_restore_txn_commit(struct krc_restore_txn *txn)
{
    if (txn->id == NULL)
        return;
    txn->body.end =
        (struct krc_end_txn_request){krc_bytes_of(txn->id), txn->producer_id, txn->epoch, true};
    start_txn_call(txn, &krc_end_txn_api, take_ended);
}
