/*
 * Which offset of a partition a commit may store.  Usually that is the state machine's acknowledged
 * offset.  But that begins at the position, so after a start or a seek it says nothing about work.
 */
#include <stdio.h>

#include "base/bytes.h"
#include "base/list.h"
#include "consumer/private.h"

/* The first offset that a seek has passed, although its batch is not finished; INT64_MAX: none. */
static int64_t first_unfinished(const struct krc_assigned_partition *assigned)
{
    int64_t first = assigned->finished.abandoned;
    const struct krc_batch *batch = assigned->finished.overtaken > 0 ? assigned->krc->out : NULL;
    for (; batch != NULL; batch = batch->next)
        if (batch->assigned == assigned && batch->unfinished >= 0)
            first = krc_least(first, batch->unfinished);
    return first < assigned->tracker.offsets.start ? first : INT64_MAX;
}

static bool is_committed(const struct krc_offsets *o)
{
    return o->position < 0 || o->acknowledged == o->committed;
}

int64_t krc_committable(const struct krc_assigned_partition *assigned, enum krc_commit_scope scope)
{
    const struct krc_offsets *o = &assigned->tracker.offsets;
    const struct krc_finished *finished = &assigned->finished;
    if (is_committed(o) ||
        (scope == KRC_COMMIT_REVOKED && assigned->revocation != KRC_REVOKE_WILL_COMMIT))
        return -1;
    int64_t offset = first_unfinished(assigned);
    if (offset == INT64_MAX && (scope == KRC_COMMIT_ALL || finished->state == KRC_ACKED_SINCE_SEEK))
        return o->acknowledged;
    if (finished->state == KRC_ACKED_NOTHING)
        return -1;
    if (finished->state == KRC_ACKED_BEFORE_SEEK)
        offset = krc_least(offset, krc_least(finished->to, o->start));
    bool lacks_account = assigned->krc->store != NULL && offset != o->acknowledged;
    return offset > finished->committed && !lacks_account ? offset : -1;
}

void krc_note_held(struct krc_assigned_partition *assigned, int64_t offset)
{
    struct krc_event note = krc_note_event(KRC_KIND_COMMIT_HELD, assigned->place.topic, "");
    if (assigned->finished.noted == offset)
        return;
    note.partition = assigned->place.partition;
    note.from = note.to = assigned->finished.noted = offset;
    snprintf(note.message, sizeof note.message,
             "nothing is committed beyond offset %lld, because the batch there is not finished: "
             "acknowledge it, or seek back to it",
             (long long)offset);
    krc_push_event(assigned->krc, &note);
}

/* An application without workers means it if it seeks past a batch, releases that, and commits. */
static void accept_seek(struct krc_assigned_partition *assigned)
{
    assigned->finished.abandoned = INT64_MAX;
    if (first_unfinished(assigned) != INT64_MAX)
        krc_note_held(assigned, first_unfinished(assigned));
}

size_t krc_choose_commits(krc *handle, enum krc_commit_scope scope)
{
    size_t count = 0;
    for (struct krc_assigned_partition *a = handle->changed, *next; a != NULL; a = next) {
        next = a->next_changed;
        if (scope == KRC_COMMIT_ALL && !handle->has_workers)
            accept_seek(a);
        a->committing = krc_committable(a, scope);
        count += a->committing >= 0;
        if (is_committed(&a->tracker.offsets))
            KRC_LIST_REMOVE(a, next_changed, back_changed);
    }
    return count;
}

struct krc_point krc_assigned_acked(const struct krc_assigned_partition *assigned)
{
    const struct krc_offsets *o = &assigned->tracker.offsets;
    struct krc_point point = {.topic_id = assigned->place.topic_id,
                              .offset = o->acknowledged,
                              .epoch = o->acked_epoch,
                              .epochs = o->epochs,
                              .account = o->acked};
    krc_epochs_cut(&point.epochs, point.offset);
    return point;
}

bool krc_assigned_settled(const struct krc_assigned_partition *assigned)
{
    return assigned->state == KRC_ASSIGNED_OPEN ? krc_tracker_settled(&assigned->tracker)
                                                : assigned->settled;
}

int32_t krc_epoch_before(const struct krc_offsets *offsets, int64_t offset)
{
    struct krc_epochs read = offsets->epochs;
    if (offset == offsets->acknowledged)
        return offsets->acked_epoch;
    krc_epochs_cut(&read, offset);
    bool is_known = read.count > 0 && read.end >= offset && offsets->epochs.count < KRC_EPOCHS_MAX;
    return is_known ? read.epoch[read.count - 1] : -1;
}
