/* Lists the topics that an output contains. */
#ifndef KRC_OUTPUT_STORED_TOPICS_H
#define KRC_OUTPUT_STORED_TOPICS_H

#include "output/output.h"

/* Calls `visit` at least once for each topic, until it fails.  For a bucket, this takes a request. */
typedef int krc_topic_fn(void *arg, const char *topic, krc_error *error);
int krc_output_each_topic(const struct krc_output *out, krc_topic_fn *visit, void *arg,
                          krc_error *error) KRC_MUST_USE;

#endif
