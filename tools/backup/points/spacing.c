/*
 * Keeps the points of a follower in a bucket about one commit period apart.  Otherwise it would write
 * one every few seconds whenever groups move while no records wait for their commit.
 */
#include "backup/points/judge.h"
#include "backup/points/waiting.h"
#include "base/clock.h"
#include "output/policy.h"

/* If two different points have the same sum, the later one is merely published early. */
static uint64_t sum_of_offsets(const struct krc_saved_point *point)
{
    const struct krc_committed *row;
    uint64_t sum = 0;
    for (size_t i = 0; i < point->log_count; i++)
        sum += (uint64_t)point->logs[i].until;
    for (size_t i = 0; (row = krc_committed_at(point->offsets, i)) != NULL; i++)
        sum += (uint64_t)row->offset;
    return sum;
}

/* A doubt, the end of one, or a change of the topics must not wait. */
static bool has_only_advanced(const struct krc_saved_point *later,
                              const struct krc_saved_point *saved)
{
    return saved->reason[0] == '\0' && later->log_count == saved->log_count &&
           sum_of_offsets(later) != sum_of_offsets(saved) && krc_point_supersedes(later, saved);
}

/* Commits are four fifths of the delay apart, so the point that they complete never waits. */
bool krc_recorder_is_early(struct krc_recorder *r)
{
    const struct krc_saved_point *saved = &r->catalog.newest;
    int64_t delay_ms = krc_file_commit_delay_ms(r->config, r->options.to, 0);
    if (!r->means.narrows || r->keeps_proven_ms == 0 || r->catalog.marked_id != saved->id ||
        !krc_location_has(r->options.to, KRC_HAS_SERVER) ||
        llabs(krc_now_ms() - saved->time_ms) >= delay_ms)
        return false;
    size_t count = krc_recorder_count_publishable(r, r->count);
    const struct krc_saved_point *next = count > 0 ? &r->waiting[count - 1].point : NULL;
    return next != NULL && next->time_ms - saved->time_ms < delay_ms * 3 / 4 &&
           krc_recorder_lagging_log(r, next) == NULL && has_only_advanced(next, saved) &&
           has_only_advanced(&r->waiting[r->count - 1].point, saved);
}
