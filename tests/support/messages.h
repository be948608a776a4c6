/*
 * All fields of all requests and responses, by Kafka's names.  Fills messages with values, and
 * prints them as text, so that two can be compared.
 */
#ifndef KRC_TESTS_MESSAGES_H
#define KRC_TESTS_MESSAGES_H

#include "kafka/protocol/api.h"

enum message_values {
    MESSAGE_FULL, /* values by the rule in tests/data/protocol/README */
    MESSAGE_BARE,
    MESSAGE_RANDOM,
};

/* A message in the arena.  Fields that the version lacks have the value that reading gives them. */
void *message_make(enum krc_api_name api, bool response, int16_t version,
                   enum message_values values, uint64_t seed, struct krc_arena *arena);

/* One line per field; free the text. */
char *message_text(enum krc_api_name api, bool response, int16_t version, void *message);

#endif
