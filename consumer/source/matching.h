/* Finds the partitions of log directories that a subscription names. */
#ifndef KRC_CONSUMER_SOURCE_MATCHING_H
#define KRC_CONSUMER_SOURCE_MATCHING_H

#include "consumer/source/places.h"

/* Sets `matches[i]` if the i-th place belongs to `topic`, which is a name or a pattern with a leading ^.
 * KRC_E_NOT_FOUND: no place matches. */
int krc_places_match(const struct krc_log_places *places, const krc_config *config,
                     const char *topic, bool *matches, krc_error *error) KRC_MUST_USE;

#endif
