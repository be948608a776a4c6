/* Matches the topics in log directories against a name or a pattern. */
#include "consumer/source/matching.h"

#include <string.h>

static bool is_kafkas_own(const char *topic)
{
    return strcmp(topic, "__consumer_offsets") == 0 || strcmp(topic, "__transaction_state") == 0 ||
           strcmp(topic, "__share_group_state") == 0 || strcmp(topic, "__cluster_metadata") == 0;
}

int krc_topic_match(const krc_config *config, const char *topic, krc_pattern *pattern,
                    const char *name, krc_error *error)
{
    if (pattern == NULL)
        return strcmp(name, topic) == 0;
    bool is_excluded = config->exclude_internal_topics && is_kafkas_own(name);
    return is_excluded ? 0 : krc_pattern_match(pattern, name, error);
}

int krc_places_match(const struct krc_log_places *places, const krc_config *config,
                     const char *topic, bool *matches, krc_error *error)
{
    krc_pattern *pattern = NULL;
    bool any = false;
    if (topic[0] == '^')
        KRC_TRY(krc_pattern_new(&pattern, topic, error));
    int rc = KRC_OK;
    for (size_t i = 0; rc >= 0 && i < places->count; i++)
        if ((rc = krc_topic_match(config, topic, pattern, places->list[i].topic, error)) > 0)
            matches[i] = any = true;
    krc_pattern_free(pattern);
    KRC_TRY(rc);
    if (any)
        return KRC_OK;
    return krc_fail(error, KRC_E_NOT_FOUND, "the log directories have no topic \"%s\"", topic);
}
