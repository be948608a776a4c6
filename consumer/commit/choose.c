/*
 * Chooses the offset that a commit stores for each partition, and records the commit's result in
 * the partition.
 */
#include "base/list.h"
#include "consumer/private.h"

/* A reader that has chosen its own start, as tools do, commits only work that it has finished. */
struct krc_choice krc_committable(const struct krc_assigned_partition *assigned,
                                  enum krc_commit_scope scope)
{
    const krc_config *config = assigned->krc->config;
    bool resumes = assigned->start == KRC_STORED;
    bool has_moving_start =
        config->reset_policy == KRC_RESET_LATEST || config->reset_policy == KRC_RESET_BY_DURATION;
    struct krc_commit_rules rules = {.is_asked = scope == KRC_COMMIT_ALL,
                                     .needs_account = assigned->krc->store != NULL,
                                     .keeps_start = resumes && has_moving_start,
                                     .keeps_passed = resumes && config->auto_commit};
    if (scope == KRC_COMMIT_NAMED)
        return (struct krc_choice){.mark = assigned->named.mark};
    if (scope == KRC_COMMIT_REVOKED && assigned->revocation != KRC_REVOKE_WILL_COMMIT)
        return (struct krc_choice){.mark.offset = -1};
    return krc_work_choose(&assigned->work, rules);
}

/*
 * Moves the position past markers that follow the last finished batch.  Otherwise they would be
 * left for a later commit, which may never come.
 */
static void pass_markers(struct krc_assigned_partition *assigned)
{
    const struct krc_offsets *o = &assigned->tracker.offsets;
    if (assigned->state == KRC_ASSIGNED_OPEN && o->acknowledged == o->position &&
        assigned->work.progress == KRC_PROGRESS_SINCE_SEEK)
        krc_tracker_pass_ahead(&assigned->tracker, assigned->krc->client != NULL);
}

size_t krc_choose_commits(krc *handle, enum krc_commit_scope scope)
{
    size_t count = 0;
    for (struct krc_assigned_partition *a = handle->changed, *next; a != NULL; a = next) {
        next = a->next_changed;
        if (scope != KRC_COMMIT_NAMED)
            pass_markers(a);
        if (scope == KRC_COMMIT_ALL)
            krc_note_mistake(a);
        a->committing = krc_committable(a, scope);
        count += a->committing.mark.offset >= 0;
        if (krc_work_is_fully_committed(&a->work) && a->named.mark.offset < 0)
            KRC_LIST_REMOVE(a, next_changed, back_changed);
    }
    return count;
}

struct krc_commit_position
krc_assigned_commit_position(const struct krc_assigned_partition *assigned)
{
    const struct krc_work_mark *mark = &assigned->committing.mark;
    struct krc_commit_position point = {.topic_id = assigned->place.topic_id,
                                        .offset = mark->offset,
                                        .epoch = mark->epoch,
                                        .epochs = assigned->tracker.offsets.epochs,
                                        .account = mark->account};
    krc_epochs_truncate(&point.epochs, point.offset);
    return point;
}

bool krc_assigned_settled(const struct krc_assigned_partition *assigned)
{
    return assigned->state == KRC_ASSIGNED_OPEN ? krc_tracker_settled(&assigned->tracker)
                                                : assigned->settled;
}

struct krc_commit_stamp krc_assigned_stamp(const struct krc_assigned_partition *assigned,
                                           enum krc_commit_scope scope)
{
    return (struct krc_commit_stamp){assigned->opening, assigned->tracker.offsets.seek_generation,
                                     assigned->history.number, scope == KRC_COMMIT_NAMED};
}

int krc_assigned_committed(struct krc_assigned_partition *assigned, struct krc_commit_stamp stamp,
                           int64_t offset, krc_error *error)
{
    struct krc_tracker *tracker = &assigned->tracker;
    if (stamp.history != assigned->history.number)
        return KRC_OK;
    bool has_jumped = stamp.opening != assigned->opening ||
                      stamp.seek_generation != tracker->offsets.seek_generation;
    bool is_read = krc_work_committed(&assigned->work, offset,
                                      stamp.is_named ? KRC_NAMED
                                      : has_jumped   ? KRC_CHOSEN_BEFORE_JUMP
                                                     : KRC_CHOSEN);
    tracker->commits_later = !is_read;
    krc_stats_set(tracker->stats, KRC_STAT_COMMITTED, offset);
    return is_read ? krc_tracker_committed(tracker, stamp.seek_generation, offset, error) : KRC_OK;
}
