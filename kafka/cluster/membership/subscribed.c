/*
 * Keeps subscribed topics sorted, and adds topics that match patterns.
 */
#include "kafka/cluster/membership/subscribed.h"

#include <stdlib.h>

#include "base/names.h"
#include "base/vec.h"

/* Returns the index of a topic, or where to insert it. */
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
    KRC_TRY(KRC_MAKE_GAP(member->topics, member->topic_count, at, error));
    member->topics[at] = topic;
    member->topic_count++;
    member->has_new_topics = true;
    return KRC_OK;
}

/* We match patterns ourselves with both protocols, because brokers use another syntax. */
int krc_member_subscribe(struct krc_membership *member, const char *topic, krc_error *error)
{
    if (topic[0] != '^') {
        KRC_TRY(krc_check_topic_name(topic, error));
        struct krc_topic *wanted = krc_topic_want(member->metadata, topic);
        if (wanted == NULL)
            return krc_fail_nomem(error, strlen(topic));
        krc_topic_forget_refusal(member->metadata, wanted);
        return add_topic(member, wanted->name, error);
    }
    KRC_TRY(KRC_GROW(member->patterns, member->pattern_count, error));
    KRC_TRY(krc_discovery_open(&member->patterns[member->pattern_count], member->metadata, topic,
                               member->settings.exclude_internal_topics, error));
    member->pattern_count++;
    return KRC_OK;
}

void krc_member_unsubscribe(struct krc_membership *member)
{
    free(member->topics);
    for (size_t i = 0; i < member->pattern_count; i++)
        krc_discovery_close(&member->patterns[i]);
    free(member->patterns);
}

int krc_member_set_topics(struct krc_membership *member, const char *const *topics, size_t count,
                          krc_error *error)
{
    struct krc_membership other = {.metadata = member->metadata, .settings = member->settings};
    int rc = KRC_OK;
    for (size_t i = 0; rc >= 0 && i < count; i++)
        rc = krc_member_subscribe(&other, topics[i], error);
    krc_member_unsubscribe(rc < 0 ? &other : member);
    KRC_TRY(rc);
    member->topics = other.topics;
    member->topic_count = other.topic_count;
    member->patterns = other.patterns;
    member->pattern_count = other.pattern_count;
    member->has_new_topics = true;
    return KRC_OK;
}

bool krc_member_knows_topics(const struct krc_membership *member)
{
    return member->pattern_count == 0 || member->metadata->all_generation > 0;
}

static int add_found(void *member, struct krc_topic *topic, int32_t partition, bool is_new,
                     krc_error *error)
{
    const struct krc_member_settings *s = &((struct krc_membership *)member)->settings;
    topic->partitions[partition].was_added |= is_new;
    if (s->accepts != NULL && !s->accepts(s->accepts_arg, topic->name, topic->is_internal))
        return KRC_OK;
    return partition == 0 ? add_topic(member, topic->name, error) : KRC_OK;
}

/* If memory runs out, a later call adds the topic. */
void krc_member_find_topics(struct krc_membership *member)
{
    for (size_t i = 0; i < member->pattern_count; i++)
        if (krc_discovery_run(&member->patterns[i], add_found, member, NULL) >= 0 &&
            member->settings.accepts == NULL) /* else the pattern is not the user's selection */
            krc_discovery_note_unmatched(&member->patterns[i]);
}

int krc_member_check_patterns(const struct krc_membership *member, krc_error *error)
{
    for (size_t i = 0; i < member->pattern_count; i++)
        KRC_TRY(krc_discovery_check(&member->patterns[i], error));
    return KRC_OK;
}
