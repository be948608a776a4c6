/*
 * The formats before magic 2.  Each has two functions, called by records.c: open checks a batch,
 * next returns its records.
 */
#ifndef KRC_KAFKA_RECORDS_LEGACY_H
#define KRC_KAFKA_RECORDS_LEGACY_H

#include "kafka/records/walk.h"

/* These functions read a plain message or a compressed set of magic 0 or 1. */
int krc_legacy_open(struct krc_records *records, const uint8_t *bytes, const struct krc_unpack *to,
                    krc_error *error) KRC_MUST_USE;
void krc_legacy_next(struct krc_records *records, struct krc_record *record);

/* These functions read the messages of Kafka 0.7. */
int krc_legacy_07_open(struct krc_records *records, const uint8_t *bytes,
                       const struct krc_unpack *to, krc_error *error) KRC_MUST_USE;
void krc_legacy_07_next(struct krc_records *records, struct krc_record *record);

#endif
