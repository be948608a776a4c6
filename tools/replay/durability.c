/*
 * The metrics of what is durable.
 *
 * Producers choose timestamps, and records that are not read have none.  So age comes from fetches: once
 * the position reaches an end that a fetch has reported, all that had arrived by then is read.  A commit
 * makes that moment safe.  The metric is the time since, which grows whatever stops the replay.
 */
#include "base/clock.h"
#include "replay/partition.h"

static void follow_ends(struct krc_partition_writer *w, int64_t position)
{
    struct krc_durability *d = &w->durability;
    const krc_stats *row = w->tracker.stats;
    if (row == NULL || w->rewrite != NULL || position < 0 ||
        (position < d->goal.end && d->goal.end <= row->visible_end))
        return;
    if (position >= d->goal.end)
        d->read_ms = d->goal.seen_ms;
    if (row->visible_end < 0)
        return;
    d->goal.end = row->visible_end;
    d->goal.seen_ms = row->values[KRC_STAT_FETCH_AGE];
    if (position >= d->goal.end)
        d->read_ms = d->goal.seen_ms;
}

static void show_safe(const struct krc_partition_writer *w, int64_t read_ms)
{
    krc_stats *row = w->tracker.stats;
    int64_t shown_ms = row != NULL ? row->values[KRC_STAT_UNSAFE_AGE] : -1;
    if (shown_ms >= 0 && read_ms > shown_ms)
        krc_stats_set(row, KRC_STAT_UNSAFE_AGE, read_ms);
}

static void set_waiting(struct krc_partition_writer *w, bool waits)
{
    w->durability.waiting_ms = krc_monotonic_ms();
    krc_stats_set(w->tracker.stats, KRC_STAT_COMMIT_AGE, waits ? w->durability.waiting_ms : -1);
}

void krc_durability_submit(struct krc_partition_writer *w, int64_t offset)
{
    struct krc_durability *d = &w->durability;
    if (!krc_durability_waits(d))
        set_waiting(w, true);
    follow_ends(w, offset);
    d->has_reached_end |= w->is_caught_up;
    d->submitted.commits++;
    d->submitted.bytes += w->sink.uncommitted;
    d->submitted.read_ms = d->read_ms;
}

void krc_durability_confirm(struct krc_partition_writer *w, struct krc_commit_tally tally)
{
    struct krc_durability *d = &w->durability;
    if (tally.commits <= d->durable.commits)
        return;
    krc_stats_add(w->run->config->stats, KRC_STAT_SINK_COMMITTED, tally.bytes - d->durable.bytes);
    krc_stats_set(w->tracker.stats, KRC_STAT_DURABLE_TIME, krc_now_ms());
    d->durable = tally;
    krc_durability_show_bytes(w);
    set_waiting(w, krc_durability_waits(d));
    show_safe(w, tally.read_ms);
    krc_health_step(w->health, KRC_HEALTH_ON_SAFE, NULL);
}

void krc_durability_show_bytes(const struct krc_partition_writer *w)
{
    const struct krc_durability *d = &w->durability;
    krc_stats_set(w->tracker.stats, KRC_STAT_SINK_UNCOMMITTED, d->written - d->durable.bytes);
}

void krc_durability_look(struct krc_partition_writer *w, bool has_uncommitted)
{
    follow_ends(w, w->tracker.offsets.position);
    if (has_uncommitted || krc_durability_waits(&w->durability) || w->rewrite != NULL)
        return;
    show_safe(w, w->durability.read_ms);
    if (w->is_caught_up)
        krc_health_step(w->health, KRC_HEALTH_ON_SAFE, NULL);
}
