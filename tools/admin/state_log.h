/*
 * Reads Kafka's own topics in log folders, __consumer_offsets and __transaction_state, as a
 * coordinator loads them.
 *
 * A transaction's records count if it was committed. An open one hides its own records only, not
 * all after its first, as from a consumer: a coordinator keeps its commits pending, and continues.
 */
#ifndef KRC_ADMIN_STATE_LOG_H
#define KRC_ADMIN_STATE_LOG_H

#include "base/error.h"

/* The record's position is added to the error that it returns. */
typedef int krc_state_record_fn(void *arg, const struct krc_record *record, krc_error *error);

/* Reads all partitions of a topic in the folders, one after another, each in offset order.
 * `pending` gets records of open transactions; it may be NULL. With "skip.corrupt.batches" it
 * continues after corrupt batches. KRC_E_NOT_FOUND: the folders do not have the topic. */
int krc_state_log_read(const krc *krc, const char *topic, krc_state_record_fn *record,
                       krc_state_record_fn *pending, void *arg, krc_error *error) KRC_MUST_USE;

#endif
