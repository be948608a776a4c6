/* Finds the partitions of log directories that a subscription names. */
#ifndef KRC_CONSUMER_SOURCE_MATCHING_H
#define KRC_CONSUMER_SOURCE_MATCHING_H

#include "base/pattern.h"
#include "consumer/source/places.h"

/* Returns 1 if `name` is `topic`, or matches `pattern` if `topic` was compiled to that; else 0, or
 * the error of krc_pattern_match. */
int krc_topic_match(const krc_config *config, const char *topic, krc_pattern *pattern,
                    const char *name, krc_error *error) KRC_MUST_USE;

/* Sets `matches[i]` if the i-th place belongs to `topic`, which is a name or a pattern with a leading ^.
 * KRC_E_NOT_FOUND: no place matches. */
int krc_places_match(const struct krc_log_places *places, const krc_config *config,
                     const char *topic, bool *matches, krc_error *error) KRC_MUST_USE;

#endif
