/* Decides whether the transaction at the last stable offset of a log directory is stuck (stuck.h). */
#ifndef KRC_CONSUMER_SOURCE_STUCK_LOG_H
#define KRC_CONSUMER_SOURCE_STUCK_LOG_H

#include "consumer/source/stuck.h"
#include "kafka/logdir/cursor.h"

/* Completes new evidence.  Returns 1 if the transaction is stuck and hides records, 0 if not, or an
 * error. */
int krc_log_is_stuck(const struct krc_log *log, struct krc_txn_evidence *evidence, int64_t stuck_ms,
                     krc_error *error) KRC_MUST_USE;

#endif
