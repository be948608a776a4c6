/*
 * Kafka's error codes: an enum, names, meanings, and which can be retried.
 */
#ifndef KRC_KAFKA_PROTOCOL_ERRORS_H
#define KRC_KAFKA_PROTOCOL_ERRORS_H

#include <stdbool.h>
#include <stdint.h>

#include "kafka/protocol/error_list.h"

enum krc_kafka_error {
#define KRC_KAFKA_ERROR_ENUM(NAME, code, retriable, meaning) KRC_KAFKA_##NAME = code,
    KRC_KAFKA_ERRORS(KRC_KAFKA_ERROR_ENUM)
#undef KRC_KAFKA_ERROR_ENUM
};

/* Returns a name such as "NOT_LEADER_OR_FOLLOWER", or "UNKNOWN" for an unknown code. */
const char *krc_kafka_error_name(int16_t code);
const char *krc_kafka_error_text(int16_t code);
bool krc_kafka_error_retriable(int16_t code);

#endif
