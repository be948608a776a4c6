/*
 * What a commit needs of a membership.  Every consumer links commits, so these functions are apart
 * from those that only a member needs.
 */
#include <string.h>

#include "kafka/cluster/membership/member.h"

static int compare(const struct krc_topic *a_topic, int32_t a, const struct krc_topic *b_topic,
                   int32_t b)
{
    int order = a_topic == b_topic ? 0 : strcmp(a_topic->name, b_topic->name);
    return order != 0 ? order : (a > b) - (a < b);
}

size_t krc_member_place_of(const struct krc_membership *member, const struct krc_topic *topic,
                           int32_t partition)
{
    size_t low = 0, high = member->owned_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        const struct krc_owned_partition *owned = &member->owned[middle];
        if (compare(owned->topic, owned->partition, topic, partition) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct krc_owned_partition *krc_member_find(const struct krc_membership *member,
                                            const struct krc_topic *topic, int32_t partition)
{
    size_t at = krc_member_place_of(member, topic, partition);
    struct krc_owned_partition *owned = at < member->owned_count ? &member->owned[at] : NULL;
    return owned != NULL && owned->topic == topic && owned->partition == partition ? owned : NULL;
}

bool krc_member_owns(const struct krc_membership *member, const struct krc_topic *topic,
                     int32_t partition)
{
    const struct krc_owned_partition *owned = krc_member_find(member, topic, partition);
    return krc_membership_owns(member->state) && member->member_id != NULL && owned != NULL &&
           owned->phase != KRC_PARTITION_LOST;
}

void krc_member_heartbeat_now(struct krc_membership *member)
{
    int64_t now_ms = member->link->now_ms, first_ms = member->backoff.not_before_ms;
    member->next_heartbeat_ms = first_ms > now_ms ? first_ms : now_ms;
}
