/* Finds the topics that a pattern has matched in an earlier run, and that the cluster no longer lists. */
#include "consumer/source/former_topics.h"

#include <stdio.h>

#include "base/shell.h"
#include "kafka/cluster/cluster.h"

/* Writes a pattern that lists the other topics.  Returns false if there are none, or too many. */
static bool write_other_topics(const struct krc_metadata *metadata, krc_pattern *pattern,
                               char *text, size_t size)
{
    size_t len = 0;
    for (size_t i = 0; i < metadata->count; i++) {
        const struct krc_topic *topic = metadata->list[i];
        if (krc_is_absent(topic, -1) || krc_pattern_match(pattern, topic->name, NULL) <= 0)
            continue;
        for (const char *c = topic->name; *c != '\0'; c++) {
            const char *before = c > topic->name ? "" : len > 0 ? "|" : "^(";
            len +=
                (size_t)snprintf(text + len, size - len, *c == '.' ? "%s[%c]" : "%s%c", before, *c);
            if (len + sizeof ")$" > size)
                return false;
        }
    }
    snprintf(text + len, size - len, ")$");
    return len > 0;
}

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
    bool has_example = write_other_topics(metadata, pattern, others, sizeof others);
    snprintf(text, sizeof text,
             "an earlier run has read this topic, but the cluster now denies it: grant Read on it; "
             "if it has been deleted, use a pattern that does not match it%s%s",
             has_example ? ", such as " : "", has_example ? KRC_SHELL(NULL, others) : "");
    krc_doubt_unlisted(end, topic, text);
    return KRC_OK;
}
