/* Finds the topics that a pattern has matched in an earlier run, and that the cluster no longer lists. */
#include "consumer/source/former_topics.h"

#include <stdio.h>

#include "base/shell.h"
#include "kafka/cluster/cluster.h"

int krc_doubt_former_topic(struct krc_ending *end, const char *name, krc_pattern *pattern,
                           krc_error *error)
{
    struct krc_metadata *metadata = &end->cluster->metadata;
    struct krc_topic *topic = krc_topic_find(metadata, krc_bytes_of(name));
    char others[280], text[700];
    if (topic != NULL && (topic->is_known || krc_has_asked_about(end, topic)))
        return KRC_OK;
    int matches = krc_pattern_match(pattern, name, error);
    if (matches <= 0)
        return matches;
    if ((topic = krc_topic_want(metadata, name)) == NULL)
        return krc_fail_nomem(error, strlen(name));
    bool has_example = krc_pattern_without(pattern, name, others, sizeof others);
    snprintf(text, sizeof text,
             "an earlier run has read this topic, but the cluster now denies it: grant Read on it; "
             "if it has been deleted, use a pattern that does not match it%s%s",
             has_example ? ", such as " : "", has_example ? KRC_SHELL(NULL, others) : "");
    krc_doubt_unlisted(end, topic, text);
    return KRC_OK;
}
