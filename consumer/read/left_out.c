/* Has the end of a catching up judged, as that of any other run (consumer/source/ending.h). */
#include "consumer/read/private.h"

/* The topics of a subscription are in doubt already. */
static void record_doubts(krc *handle)
{
    const struct krc_membership *member = krc_member_of(handle);
    for (size_t i = 0; member != NULL && i < member->topic_count; i++)
        krc_doubt_named_topic(&handle->ending,
                              krc_topic_find(member->metadata, krc_bytes_of(member->topics[i])));
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        if (a->state == KRC_ASSIGNED_OPEN && !a->paused)
            krc_doubt_present_end(&handle->ending, a->tracker.source, krc_next_to_deliver(a),
                                  a->reading.first_high);
}

/* Doubts are recorded only once, because a busy topic would always give new ones. */
bool krc_judge_catching_up(krc *handle)
{
    struct krc_catching_up *c = &handle->reader.catching_up;
    if (handle->ending.cluster == NULL)
        return true;
    if (!c->has_doubts)
        record_doubts(handle);
    c->has_doubts = !krc_judge_end(&handle->ending);
    return !c->has_doubts;
}
