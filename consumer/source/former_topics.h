/* The doubts about a pattern's earlier topics.  Only a program with patterns links this. */
#ifndef KRC_CONSUMER_SOURCE_FORMER_TOPICS_H
#define KRC_CONSUMER_SOURCE_FORMER_TOPICS_H

#include "base/pattern.h"
#include "consumer/source/ending.h"

/* Records a topic of an earlier run, if `pattern` matches it, and the cluster has not listed it. */
int krc_doubt_former_topic(struct krc_ending *end, const char *name, krc_pattern *pattern,
                           krc_error *error) KRC_MUST_USE;

#endif
