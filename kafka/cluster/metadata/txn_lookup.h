/*
 * Asks the coordinators when a producer's open transaction began, and when it times out.
 *
 * A log names only the producer's id, so all brokers get a ListTransactions, and the one that lists the
 * producer gets a DescribeTransactions.  Both need Kafka 3.0, and Describe on the transactional id; without
 * that permission, a broker lists nothing.  All partitions of a transaction share one lookup.
 */
#ifndef KRC_KAFKA_CLUSTER_METADATA_TXN_LOOKUP_H
#define KRC_KAFKA_CLUSTER_METADATA_TXN_LOOKUP_H

#include "kafka/cluster/metadata/request.h"

struct krc_txn_lookups {
    struct krc_requests *requests;
    struct krc_txn_lookup *list;
};

struct krc_txn_question {
    int64_t producer_id;
    const struct krc_topic *topic;
    int32_t partition;
    int64_t since_ms;    /* the result of a lookup that began earlier is outdated */
    int64_t patience_ms; /* how long a new lookup waits for brokers that do not respond */
};

struct krc_txn_report {
    enum {
        KRC_TXN_REPORT_PENDING,
        KRC_TXN_REPORT_UNLISTED, /* no coordinator has shown the producer */
        KRC_TXN_REPORT_DISOWNED, /* its coordinator has no marker to write to the partition */
        KRC_TXN_REPORT_OPEN,
    } state;
    int64_t start_ms, timeout_ms; /* of an open transaction */
};

/* Begins a lookup unless one is running or has the result.  Call it again while the report is pending. */
struct krc_txn_report krc_look_up_transaction(struct krc_txn_lookups *lookups,
                                              const struct krc_txn_question *question);

/* Ends the lookups whose time is over; returns when to call again. */
int64_t krc_txn_lookups_tick(struct krc_txn_lookups *lookups);

void krc_txn_lookups_free(struct krc_txn_lookups *lookups);

#endif
