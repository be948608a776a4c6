/*
 * Keeps subscribed topics sorted, and adds topics that match patterns.
 */
#include "cluster/membership/subscribed.h"

#include <stdlib.h>

#include "base/vec.h"

/* The index of a topic, or where to insert it. */
static size_t place_of(const struct krc_membership *member, const char *topic, bool *found)
{
    size_t at = 0, end = member->topic_count;
    while (at < end) {
        size_t middle = at + (end - at) / 2;
        if (strcmp(member->topics[middle], topic) < 0)
            at = middle + 1;
        else
            end = middle;
    }
    *found = at < member->topic_count && strcmp(member->topics[at], topic) == 0;
    return at;
}

bool krc_member_is_subscribed(const struct krc_membership *member, struct krc_bytes name)
{
    const struct krc_topic *topic = krc_topic_find(member->metadata, name);
    bool found = false;
    if (topic != NULL)
        place_of(member, topic->name, &found);
    return found;
}

static bool add(struct krc_membership *member, const char *topic, size_t at)
{
    char *copy = strdup(topic);
    if (copy == NULL || KRC_MAKE_GAP(member->topics, member->topic_count, at, NULL) < 0) {
        free(copy);
        return false;
    }
    member->topics[at] = copy;
    member->topic_count++;
    return true;
}

/* Matched by us with both protocols, because brokers use another syntax. */
static int add_pattern(struct krc_membership *member, const char *regex, krc_error *error)
{
    KRC_TRY(KRC_GROW(member->patterns, member->pattern_count, error));
    KRC_TRY(krc_pattern_new(&member->patterns[member->pattern_count], regex, error));
    member->pattern_count++;
    member->metadata->all_wanted = true;
    krc_metadata_want(member->metadata);
    return KRC_OK;
}

int krc_member_subscribe(struct krc_membership *member, const char *topic, krc_error *error)
{
    bool found;
    if (topic[0] == '^')
        return add_pattern(member, topic, error);
    size_t at = place_of(member, topic, &found);
    return found || (krc_topic_want(member->metadata, topic) != NULL && add(member, topic, at))
               ? KRC_OK
               : krc_fail_nomem(error, strlen(topic));
}

void krc_member_unsubscribe(struct krc_membership *member)
{
    for (size_t i = 0; i < member->topic_count; i++)
        free(member->topics[i]);
    free(member->topics);
    for (size_t i = 0; i < member->pattern_count; i++)
        krc_pattern_free(member->patterns[i]);
    free(member->patterns);
}

static bool matches(const struct krc_membership *member, const struct krc_topic *topic)
{
    if (!topic->is_known || (topic->is_internal && member->settings.exclude_internal_topics))
        return false;
    for (size_t i = 0; i < member->pattern_count; i++)
        if (krc_pattern_matches(member->patterns[i], topic->name))
            return true;
    return false;
}

bool krc_member_knows_topics(const struct krc_membership *member)
{
    return member->pattern_count == 0 || member->metadata->all_generation > 0;
}

bool krc_member_find_topics(struct krc_membership *member)
{
    const struct krc_metadata *topics = member->metadata;
    size_t before = member->topic_count;
    for (size_t i = 0; member->pattern_count > 0 && i < topics->count; i++) {
        bool found;
        size_t at = place_of(member, topics->list[i]->name, &found);
        if (!found && matches(member, topics->list[i]))
            (void)add(member, topics->list[i]->name, at); /* else retried with newer metadata */
    }
    return member->topic_count > before;
}
