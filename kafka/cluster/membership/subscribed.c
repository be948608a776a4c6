/*
 * Keeps subscribed topics sorted, and adds topics that match patterns.
 */
#include "kafka/cluster/membership/subscribed.h"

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

static int add_topic(struct krc_membership *member, const char *topic, krc_error *error)
{
    bool found;
    size_t at = place_of(member, topic, &found);
    if (found)
        return KRC_OK;
    char *copy = strdup(topic);
    if (copy == NULL || KRC_MAKE_GAP(member->topics, member->topic_count, at, NULL) < 0) {
        free(copy);
        return krc_fail_nomem(error, strlen(topic));
    }
    member->topics[at] = copy;
    member->topic_count++;
    return KRC_OK;
}

/* We match patterns ourselves with both protocols, because brokers use another syntax. */
int krc_member_subscribe(struct krc_membership *member, const char *topic, krc_error *error)
{
    if (topic[0] != '^')
        return krc_topic_want(member->metadata, topic) != NULL
                   ? add_topic(member, topic, error)
                   : krc_fail_nomem(error, strlen(topic));
    KRC_TRY(KRC_GROW(member->patterns, member->pattern_count, error));
    KRC_TRY(krc_discovery_open(&member->patterns[member->pattern_count], member->metadata, topic,
                               member->settings.exclude_internal_topics, error));
    member->pattern_count++;
    return KRC_OK;
}

void krc_member_unsubscribe(struct krc_membership *member)
{
    for (size_t i = 0; i < member->topic_count; i++)
        free(member->topics[i]);
    free(member->topics);
    for (size_t i = 0; i < member->pattern_count; i++)
        krc_discovery_close(&member->patterns[i]);
    free(member->patterns);
}

bool krc_member_knows_topics(const struct krc_membership *member)
{
    return member->pattern_count == 0 || member->metadata->all_generation > 0;
}

static int add_found(void *member, struct krc_topic *topic, int32_t partition, bool is_new,
                     krc_error *error)
{
    (void)is_new;
    return partition == 0 ? add_topic(member, topic->name, error) : KRC_OK;
}

/* Without memory, a topic is added by a later call. */
bool krc_member_find_topics(struct krc_membership *member)
{
    size_t before = member->topic_count;
    for (size_t i = 0; i < member->pattern_count; i++)
        (void)!krc_discovery_run(&member->patterns[i], add_found, member, NULL);
    return member->topic_count > before;
}
