/* Reopens a partition that has ended or was refused, at its position. */
#include "consumer/private.h"

/* A position that is committed must not be sent again, because another client may have committed
 * since.  A partition that has never had a position begins again at its start. */
int krc_assigned_continue(struct krc_assigned_partition *assigned, krc_error *error)
{
    struct krc_tracker *tracker = &assigned->tracker;
    int64_t position = tracker->offsets.position;
    bool is_committed = tracker->offsets.committed == position;
    uint32_t seeks = assigned->seeks;
    if (position < 0)
        return krc_assigned_reopen(assigned, error);
    KRC_TRY(krc_assigned_go_back(assigned, position, error));
    assigned->seeks = seeks; /* the batches that were delivered are not stale */
    assigned->origin.end = KRC_NO_END;
    if (assigned->state != KRC_ASSIGNED_OPEN)
        return KRC_OK;
    tracker->source->until = assigned->until;
    krc_assigned_keep_end(assigned, KRC_NO_END);
    return is_committed
               ? krc_tracker_committed(tracker, tracker->offsets.seek_generation, position, error)
               : KRC_OK;
}
