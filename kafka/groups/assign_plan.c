/*
 * Numbers members, topics and partitions.
 */
#include "kafka/groups/assign_plan.h"

#include <stdlib.h>

int krc_plan_take(const struct krc_assign_plan *plan, void *list, int32_t count, size_t size,
                  krc_error *error)
{
    void *allocated = krc_arena_take(plan->arena, (size_t)count * size);
    if (allocated == NULL)
        return krc_fail_nomem(error, (size_t)count * size);
    memcpy(list, &allocated, sizeof allocated);
    return KRC_OK;
}

static int by_name(const void *a, const void *b)
{
    const struct krc_plan_topic *x = a, *y = b;
    return krc_bytes_compare(x->name, y->name);
}

struct krc_plan_topic *krc_plan_find_topic(const struct krc_assign_plan *plan,
                                           struct krc_bytes name)
{
    struct krc_plan_topic key = {.name = name};
    return bsearch(&key, plan->topics, (size_t)plan->topic_count, sizeof key, by_name);
}

static int set_members(struct krc_assign_plan *plan, const struct krc_assign_member *members,
                       krc_error *error)
{
    KRC_TRY(krc_plan_take(plan, &plan->members, plan->member_count, sizeof *plan->members, error));
    for (int32_t m = 0; m < plan->member_count; m++)
        plan->members[m] = &members[m];
    qsort(plan->members, (size_t)plan->member_count, sizeof *plan->members, plan->assignor->order);
    return KRC_OK;
}

static int set_topics(struct krc_assign_plan *plan, const struct krc_assign_topic *topics,
                      int32_t count, krc_error *error)
{
    KRC_TRY(krc_plan_take(plan, &plan->topics, count, sizeof *plan->topics, error));
    for (int32_t t = 0; t < count; t++)
        if (topics[t].partition_count > 0)
            plan->topics[plan->topic_count++] = (struct krc_plan_topic){
                .name = topics[t].name, .partition_count = topics[t].partition_count};
    qsort(plan->topics, (size_t)plan->topic_count, sizeof *plan->topics, by_name);
    return KRC_OK;
}

/* Counts the subscribers of each topic; lists them, too, if the lists are allocated. */
static void walk_subscriptions(struct krc_assign_plan *plan)
{
    for (int32_t m = 0; m < plan->member_count; m++) {
        const struct krc_subscription *s = &plan->members[m]->subscription;
        for (int32_t i = 0; i < s->topic_count; i++) {
            struct krc_plan_topic *topic = krc_plan_find_topic(plan, s->topics[i]);
            if (topic == NULL)
                continue;
            int32_t n = topic->subscriber_count, *list = topic->subscribers;
            if (list == NULL || n == 0 || list[n - 1] != m)
                topic->subscriber_count++;
            if (list != NULL)
                list[topic->subscriber_count - 1] = m;
        }
    }
}

static int set_subscribers(struct krc_assign_plan *plan, krc_error *error)
{
    walk_subscriptions(plan);
    for (int32_t t = 0; t < plan->topic_count; t++) {
        struct krc_plan_topic *topic = &plan->topics[t];
        KRC_TRY(krc_plan_take(plan, &topic->subscribers, topic->subscriber_count,
                              sizeof *topic->subscribers, error));
        topic->subscriber_count = 0;
    }
    walk_subscriptions(plan);
    return KRC_OK;
}

/* Numbers the partitions of topics with subscribers, and removes the other topics. */
static int set_partitions(struct krc_assign_plan *plan, krc_error *error)
{
    int32_t topics = plan->topic_count;
    int64_t partitions = 0;
    plan->topic_count = 0;
    for (int32_t t = 0; t < topics && partitions <= INT32_MAX; t++) {
        struct krc_plan_topic topic = plan->topics[t];
        if (topic.subscriber_count == 0)
            continue;
        topic.first = (int32_t)partitions;
        partitions += topic.partition_count;
        plan->topics[plan->topic_count++] = topic;
    }
    if (partitions > INT32_MAX)
        return krc_fail(error, KRC_E_TOO_LARGE,
                        "the topics of the group have more than 2147483647 partitions; subscribe "
                        "its members to fewer topics");
    plan->partition_count = (int32_t)partitions;
    KRC_TRY(krc_plan_take(plan, &plan->owner, plan->partition_count, sizeof *plan->owner, error));
    for (int32_t p = 0; p < plan->partition_count; p++)
        plan->owner[p] = KRC_NOBODY;
    return KRC_OK;
}

int krc_plan_make(struct krc_assign_plan *plan, const struct krc_assign_member *members,
                  const struct krc_assign_topic *topics, int32_t topic_count, krc_error *error)
{
    KRC_TRY(set_members(plan, members, error));
    KRC_TRY(set_topics(plan, topics, topic_count, error));
    KRC_TRY(set_subscribers(plan, error));
    return set_partitions(plan, error);
}
