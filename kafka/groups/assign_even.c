/*
 * "range" and "roundrobin", which ignore previous assignments.
 */
#include "kafka/groups/assign_plan.h"

/* If the partitions do not divide evenly, the first subscribers get one more.  Topics with the same
 * number of partitions and the same subscribers are assigned alike, so equal keys go to one
 * member. */
int krc_assign_range(struct krc_assign_plan *plan, krc_error *error)
{
    (void)error;
    for (int32_t t = 0; t < plan->topic_count; t++) {
        const struct krc_plan_topic *topic = &plan->topics[t];
        int32_t least = topic->partition_count / topic->subscriber_count;
        int32_t longer = topic->partition_count % topic->subscriber_count;
        int32_t *owner = plan->owner + topic->first;
        for (int32_t s = 0; s < topic->subscriber_count; s++)
            for (int32_t n = least + (s < longer); n > 0; n--)
                *owner++ = topic->subscribers[s];
    }
    return KRC_OK;
}

/* The rotation continues from one topic to the next, and skips members that do not subscribe to the
 * topic. */
int krc_assign_round_robin(struct krc_assign_plan *plan, krc_error *error)
{
    (void)error;
    int32_t next = 0;
    for (int32_t t = 0; t < plan->topic_count; t++) {
        const struct krc_plan_topic *topic = &plan->topics[t];
        int32_t s = 0;
        while (s < topic->subscriber_count && topic->subscribers[s] < next)
            s++;
        for (int32_t i = 0; i < topic->partition_count; i++) {
            if (s == topic->subscriber_count)
                s = 0;
            plan->owner[topic->first + i] = topic->subscribers[s++];
            next = plan->owner[topic->first + i] + 1;
        }
    }
    return KRC_OK;
}
