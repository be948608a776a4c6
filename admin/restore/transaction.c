/*
 * The requests to the transaction coordinator.
 */
#include "admin/restore/transaction.h"

/* After a kill, consumers wait this long for the transaction, unless the restore runs again. */
enum { TRANSACTION_TIMEOUT_MS = 60000 };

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

static enum krc_answer_action take_added(struct krc_request *call, const struct krc_answer *answer,
                                         int16_t *code)
{
    *code = error_of_partitions(answer->response);
    return call->coordinator == NULL ? KRC_ANSWER_FINAL : krc_request_action(call, *code);
}

static enum krc_answer_action take_epoch(struct krc_request *call, const struct krc_answer *answer,
                                         int16_t *code)
{
    const struct krc_init_producer_id_response *response = answer->response;
    struct krc_restore_txn *txn = call->arg;
    txn->producer_id = response->producer_id;
    txn->epoch = response->producer_epoch;
    *code = response->error_code;
    return krc_request_action(call, *code);
}

static enum krc_answer_action take_ended(struct krc_request *call, const struct krc_answer *answer,
                                         int16_t *code)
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

/* An interrupt leaves some seconds for it, because an open transaction blocks consumers. */
static int send_and_wait(const struct krc_restore_txn *txn, struct krc_request *call,
                         krc_error *error)
{
    struct krc_client *client = txn->client;
    int64_t deadline_ms = krc_loop_now_ms() + client->config->api_timeout_ms;
    int rc = KRC_OK;
    call->node_id = -1;
    if (txn->id != NULL && (call->coordinator = krc_coordinator_of(
                                &client->cluster.coordinators, KRC_TRANSACTION, txn->id)) == NULL)
        return krc_fail_nomem(error, strlen(txn->id));
    krc_request_begin(&client->cluster.requests, call);
    while (rc >= 0 && call->state != KRC_REQUEST_DONE)
        rc = krc_client_finish(client, deadline_ms, "the transaction coordinator did not respond",
                               error);
    krc_request_drop(call);
    KRC_TRY(rc);
    KRC_TRY(krc_restore_txn_check(txn, call->error_code, error));
    return call->rc < 0 ? krc_request_explain(call, error) : KRC_OK;
}

/* Any broker checks the right first, and then rejects a producer id that nobody has. */
int krc_restore_txn_is_allowed(const struct krc_restore_txn *txn, const char *topic,
                               krc_error *error)
{
    struct krc_add_partitions_request_topic added = {krc_bytes_of(topic), &(int32_t){0}, 1};
    const struct krc_add_partitions_to_txn_request body = {krc_bytes_of(txn->id), INT64_MAX, 0,
                                                           &added, 1};
    struct krc_request call = {
        .node_id = -1, .api = &krc_add_partitions_to_txn_api, .body = &body, .take = take_added};
    int rc = krc_client_request(txn->client, &call, error);
    if (rc < 0)
        return rc == KRC_E_UNSUPPORTED ? 0 : rc;
    return call.error_code != KRC_KAFKA_TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
}

int krc_restore_txn_fence(struct krc_restore_txn *txn, krc_error *error)
{
    struct krc_init_producer_id_request body = {
        .transaction_timeout_ms = TRANSACTION_TIMEOUT_MS, .producer_id = -1, .producer_epoch = -1};
    struct krc_request call = {
        .api = &krc_init_producer_id_api, .body = &body, .take = take_epoch, .arg = txn};
    if (txn->id != NULL)
        body.transactional_id = krc_bytes_of(txn->id);
    int rc = send_and_wait(txn, &call, error);
    while (call.error_code == KRC_KAFKA_INVALID_TRANSACTION_TIMEOUT &&
           (body.transaction_timeout_ms /= 2) > 1000)
        rc = send_and_wait(txn, &call, error);
    return rc;
}

/* A delayed copy of this request would open a transaction after the commit.  The next fence ends
 * that, and one always follows. */
int krc_restore_txn_begin(const struct krc_restore_txn *txn, const char *topic, int32_t *partitions,
                          int32_t count, krc_error *error)
{
    if (txn->id == NULL)
        return KRC_OK;
    struct krc_add_partitions_request_topic added = {krc_bytes_of(topic), partitions, count};
    const struct krc_add_partitions_to_txn_request body = {krc_bytes_of(txn->id), txn->producer_id,
                                                           txn->epoch, &added, 1};
    struct krc_request call = {
        .api = &krc_add_partitions_to_txn_api, .body = &body, .take = take_added};
    return send_and_wait(txn, &call, error);
}

int krc_restore_txn_commit(const struct krc_restore_txn *txn, krc_error *error)
{
    if (txn->id == NULL)
        return KRC_OK;
    const struct krc_end_txn_request body = {krc_bytes_of(txn->id), txn->producer_id, txn->epoch,
                                             true};
    struct krc_request call = {.api = &krc_end_txn_api, .body = &body, .take = take_ended};
    return send_and_wait(txn, &call, error);
}
