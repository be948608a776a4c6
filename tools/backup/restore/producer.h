/*
 * The producer of one epoch.  It appends batches to some partitions of a topic, and knows the
 * offset that each must get: any other offset stops the producer.
 */
#ifndef KRC_BACKUP_RESTORE_PRODUCER_H
#define KRC_BACKUP_RESTORE_PRODUCER_H

#include "backup/restore/send_rate.h"
#include "backup/restore/transaction.h"

enum { KRC_QUEUES_MAX = 16 };

/*
 * Like a group member's requests, a producer's requests may wait long, and must not delay metadata.
 */
#define KRC_FOR_PRODUCING KRC_FOR_GROUP

/* The batches of a partition that are not acknowledged yet. */
struct krc_queue {
    int32_t partition;
    /* The offset after the last queued batch. */
    int64_t end_offset;
    /* The sequence number of the next batch. */
    int32_t sequence;
    struct krc_queued_batch *first, *last, *unsent;
    int in_flight;
    /* The queue's number among all queues with the same leader, in any topic; it selects the
     * connection. */
    int rank;
    /* The connection on which batches are in flight.  The pointer is only compared, and never
     * dereferenced. */
    const struct krc_conn *conn;
    enum {
        /* Send one batch at a time, because a leader that has no state for this producer would
         * accept any sequence number. */
        KRC_QUEUE_PROBING,
        KRC_QUEUE_FLOWING,
        KRC_QUEUE_DRAINING, /* a batch has failed; all are resent when none is in flight */
        KRC_QUEUE_ENDED,    /* a batch was too large; it and all later ones are dropped */
    } state;
    struct krc_backoff backoff;
};

enum krc_producer_stop {
    KRC_PRODUCER_RUNS,
    KRC_PRODUCER_SURPRISED, /* the log is not as expected */
    KRC_PRODUCER_RETIMED,   /* a batch is in the log with an append time */
    KRC_PRODUCER_FAILED,
};

/* Set the fields up to `previous`, and leave the others zero. */
struct krc_producer {
    const struct krc_restore_txn *txn;
    struct krc_topic *topic;
    /* The word that messages use for a batch's base offset. */
    const char *unit;
    bool accepts_append_time;
    /* The latency to the brokers is high, so the producer queues more, and sends large batches at
     * once. */
    bool is_far;
    /* The maximum number of connections to each leader. */
    int connections;
    struct krc_send_rate *rate;
    /* The producer of another topic, which keeps sending while this producer waits. */
    struct krc_producer *previous;
    struct krc_queue queues[KRC_QUEUES_MAX];
    int queue_count;
    struct krc_produce_sent *sent;
    size_t queued_bytes, queued_count;
    int16_t retried_code; /* the last error since an acknowledgement; 0: none */
    enum krc_producer_stop stop;
    int16_t rejected_code; /* Kafka's error code for the last rejected batch; 0: none */
    /* The size of the last batch that was rejected as too large, or 0. */
    size_t rejected_bytes;
    int32_t rejected_count;
    krc_error error; /* why the producer has stopped, or else why the batch was rejected */
};

struct krc_queue *krc_producer_add_queue(struct krc_producer *producer, int32_t partition,
                                         int64_t end_offset);

/* Waits until no quota and no request of an earlier round holds up the connections. */
int krc_producers_await_turn(struct krc_client *client, krc_error *error) KRC_MUST_USE;

/* Queues a copy of a batch of magic 2 with consecutive offsets.  Waits while the queues are full. */
int krc_producer_send(struct krc_producer *producer, struct krc_queue *queue,
                      struct krc_bytes batch, int32_t count, krc_error *error) KRC_MUST_USE;

/* Waits until all in-sync replicas have all batches. */
int krc_producer_flush(struct krc_producer *producer, krc_error *error) KRC_MUST_USE;

/* Closes the producer.  Requests in flight may still be appended. */
void krc_producer_close(struct krc_producer *producer);

#endif
