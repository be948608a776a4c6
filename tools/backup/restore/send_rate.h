/*
 * Measures how fast the target accepts batches.  A restore queues only as much as the target has
 * recently accepted in two seconds, so that its transactions end in time on any link and under any
 * quota.  No I/O.
 */
#ifndef KRC_BACKUP_RESTORE_SEND_RATE_H
#define KRC_BACKUP_RESTORE_SEND_RATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The least transaction timeout.  After a kill, consumers wait this long, or for the next run. */
enum { KRC_TRANSACTION_MS_MIN = 60000 };

/* The measured throughput, which all producers of a restore share.  A zeroed struct means that
 * nothing was sent yet. */
struct krc_send_rate {
    size_t queued_bytes;
    /* A moving sum of the acknowledged bytes, and the time of its last update. */
    int64_t recent_bytes, measured_ms;
    /* The time of the last progress or, if a quota then imposed a pause, the end of the pause. */
    int64_t excused_ms;
    int64_t longest_round_ms;
    /* A quota has throttled the restore at least once. */
    bool is_throttled;
};

void krc_send_rate_queued(struct krc_send_rate *rate, size_t bytes, int64_t now_ms);
void krc_send_rate_acknowledged(struct krc_send_rate *rate, size_t bytes, int32_t throttle_ms,
                                int64_t now_ms);

/*
 * Returns the limit on the bytes in all queues.  `wanted` would fill the next requests, and may
 * take ten seconds.
 */
int64_t krc_send_rate_queue_limit(const struct krc_send_rate *rate, int64_t wanted);

/* Whether the target is so slow that a batch of this size is better split. */
bool krc_send_rate_splits(const struct krc_send_rate *rate, int64_t bytes);

/* Returns the size limit of a batch that is built for one of `partitions` partitions. */
int64_t krc_send_rate_batch_limit(const struct krc_send_rate *rate, int partitions);

/*
 * Returns the transaction timeout.  A record cannot be split, so a large record may need a longer
 * transaction.
 */
int32_t krc_send_rate_transaction_ms(const struct krc_send_rate *rate, int64_t largest_batch);

#endif
