/*
 * Reads Kafka's internal topics in log directories, __consumer_offsets and __transaction_state, as
 * a coordinator loads them.
 *
 * A transaction's records count if it was committed.  An open transaction hides only its own
 * records, whereas a consumer would stop at its first record: a coordinator keeps the transaction's
 * commits pending, and reads on.
 */
#ifndef KRC_ADMIN_STATE_LOG_H
#define KRC_ADMIN_STATE_LOG_H

#include "base/error.h"

/* Handles one record.  If it fails, the record's position is added to the error. */
typedef int krc_state_record_fn(void *arg, const struct krc_record *record, krc_error *error);

/* Reads all partitions of a topic in the directories, one after another, each in offset order.
 * `pending` gets records of open transactions; it may be NULL. With "skip.corrupt.batches" it
 * continues after corrupt batches. KRC_E_NOT_FOUND: the directories do not have the topic. */
int krc_state_log_read(const krc *krc, const char *topic, krc_state_record_fn *record,
                       krc_state_record_fn *pending, void *arg, krc_error *error) KRC_MUST_USE;

#endif
