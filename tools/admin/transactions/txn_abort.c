/*
 * Ends a hanging transaction with an abort marker, past its coordinator (KIP-664).
 */
#include "admin/calls.h"
#include "admin/transactions/transactions.h"
#include "consumer/private.h"
#include "protocol/apis.h"

/* The marker may be in the log: sent again, it could abort the producer's next transaction.  A
 * leader may be replaced while it waits for its followers. */
static bool may_be_written(int16_t code)
{
    return code == KRC_KAFKA_REQUEST_TIMED_OUT || code == KRC_KAFKA_NOT_LEADER_OR_FOLLOWER ||
           code == KRC_KAFKA_NOT_ENOUGH_REPLICAS_AFTER_APPEND;
}

static enum krc_response_action take_result(struct krc_request *call,
                                            const struct krc_response *answer, int16_t *code)
{
    const struct krc_write_txn_markers_response *r = answer->response;
    if (r->marker_count != 1 || r->markers[0].topic_count != 1 ||
        r->markers[0].topics[0].partition_count != 1) {
        call->rc = KRC_E_CORRUPT;
        return KRC_RESPONSE_FINAL;
    }
    *code = r->markers[0].topics[0].partitions[0].error_code;
    if (may_be_written(*code)) {
        call->rc = KRC_E_REFUSED;
        call->error_code = *code;
        return KRC_RESPONSE_FINAL;
    }
    return krc_kafka_error_retriable(*code) ? KRC_RESPONSE_MOVED : krc_request_action(call, *code);
}

static int explain(const struct krc_request *call, const char *topic, int32_t partition,
                   const krc_error *why, krc_error *error)
{
    bool needs_permission = call->error_code == KRC_KAFKA_CLUSTER_AUTHORIZATION_FAILED;
    bool is_unknown =
        call->was_sent && (why->code != KRC_E_REFUSED || may_be_written(call->error_code));
    return krc_fail(error, why->code, "%s-%d: cannot end the transaction: %.700s%s", topic,
                    (int)partition, why->message,
                    needs_permission ? "; grant ALTER on Cluster"
                    : is_unknown     ? "; it is not known whether it was aborted"
                                     : "");
}

/* The marker is sent once: a delayed duplicate could abort the producer's next transaction. */
int krc_abort_transaction(krc *handle, const char *topic, int32_t partition,
                          const struct krc_transaction *transaction, krc_error *error)
{
    struct krc_txn_marker_request_topic to = {
        .name = krc_bytes_of(topic), .partitions = &partition, .partition_count = 1};
    struct krc_txn_marker marker = {.producer_id = transaction->producer_id,
                                    .producer_epoch = transaction->producer_epoch,
                                    .topics = &to,
                                    .topic_count = 1,
                                    /* -1: the partition has no marker of this producer yet */
                                    .coordinator_epoch = transaction->coordinator_epoch < 0
                                                             ? 0
                                                             : transaction->coordinator_epoch};
    struct krc_write_txn_markers_request request = {.markers = &marker, .marker_count = 1};
    struct krc_request call = {.partition = partition,
                               .node_id = -1,
                               .api = &krc_write_txn_markers_api,
                               .body = &request,
                               .resend = KRC_RESEND_IF_ANSWERED,
                               .take = take_result,
                               .is_obsolete = krc_call_has_lost_topic};
    krc_error why;
    if (handle->client == NULL)
        return krc_fail(error, KRC_E_STATE,
                        "log directories have no brokers, so this needs a cluster");
    call.topic = krc_topic_with_partition(&handle->client->cluster.metadata, topic, partition);
    if (call.topic == NULL)
        return krc_fail(error, KRC_E_NOT_FOUND, "the cluster has no partition %s-%d", topic,
                        (int)partition);
    int rc = krc_make_calls(handle->client, &call, 1, &why);
    if (rc >= 0 && call.rc >= 0)
        return KRC_OK;
    if (rc >= 0)
        krc_request_explain(&call, &why);
    return explain(&call, topic, partition, &why, error);
}
