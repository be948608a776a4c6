/*
 * Detects records that Kafka removed after a restore point was taken, but before they were saved.
 *
 * Records that were gone before the point was taken are no part of it.
 */
#include "backup/points/late_losses.h"

#include "base/bytes.h"
#include "base/topic_partition.h"

/* A run that has read beyond the point did so after the point was taken. */
static bool has_met_gaps(const struct krc_point_log *log, const struct krc_log_since *since)
{
    return since->saved.absent != since->absent_before || since->saved.earlier_gaps_to > log->until;
}

static bool lacks_from(const struct krc_point_log *log, const struct krc_log_since *since,
                       int64_t offset)
{
    return offset < krc_least(since->saved.kept_from, krc_log_needed_until(log));
}

bool krc_log_is_suspect(const struct krc_point_log *log, const struct krc_log_since *since)
{
    return !log->is_unseen && (has_met_gaps(log, since) || lacks_from(log, since, log->start));
}

static const char *cure_of_loss(const struct krc_saved_point *point,
                                const struct krc_point_log *log)
{
    if (log->are_settings_refused)
        return "grant DescribeConfigs on the topic, because they may only be compacted";
    return krc_is_log_compacted(point, log) ? "for a whole point, back up once with --full-every 1s"
                                            : "for a whole point, wait until retention has passed "
                                              "them, or back up into a new archive";
}

/* If the log still begins before them and nothing was lost, the replay was told to begin later. */
static void doubt_lacking_offsets(struct krc_saved_point *point, const struct krc_point_log *log,
                                  const struct krc_log_since *since)
{
    long long kept_from = since->saved.kept_from;
    if (since->start < 0 || since->start >= kept_from)
        krc_point_doubt_topic(
            point, log->topic, KRC_CURABLE,
            "the records of %s-%d before offset %lld were deleted before they were "
            "saved, so applications would skip some; back up again",
            log->topic, (int)log->partition, kept_from);
    else if (since->saved.has_loss)
        krc_point_doubt_topic(point, log->topic, KRC_LASTING,
                              "some offsets of %s-%d before %lld are lost; %s", log->topic,
                              (int)log->partition, kept_from, cure_of_loss(point, log));
}

/* Kafka Streams purges all the time, but only what it has read.  Any other log is needed whole. */
static int64_t first_needed(const struct krc_saved_point *point, const struct krc_point_log *log)
{
    const struct krc_committed *row;
    int64_t lowest = INT64_MAX;
    if (!krc_has_repartition_name(log->topic))
        return log->start;
    for (size_t i = 0; (row = krc_committed_at(point->offsets, i)) != NULL; i++)
        if (row->partition == log->partition && row->offset >= 0 &&
            strcmp(row->topic, log->topic) == 0)
            lowest = krc_least(lowest, row->offset);
    return lowest == INT64_MAX || lowest < log->start ? log->start : lowest;
}

void krc_point_check_late_losses(struct krc_saved_point *point, const struct krc_log_since *since)
{
    for (const struct krc_point_log *log = point->logs; log < point->logs + point->log_count;
         log++, since++) {
        if (!krc_log_is_suspect(log, since))
            continue;
        if (lacks_from(log, since, first_needed(point, log)))
            doubt_lacking_offsets(point, log, since);
        if (has_met_gaps(log, since) &&
            (since->end < 0 || since->end > log->until || log->later_count > 0))
            krc_point_doubt_topic(
                point, log->topic, KRC_CURABLE,
                "compaction may have replaced records of %s-%d by later ones before "
                "they were saved; back up again right away",
                log->topic, (int)log->partition);
    }
}

/* A run that finds nothing new writes no point, but has looked.  A point without the log's start has not:
 * its topic was in trouble. */
static int64_t last_look_ms(const struct krc_saved_point *last, const struct krc_point_log *then,
                            struct krc_confirmation confirmed)
{
    bool was_unseen = then->start < 0 && confirmed.point > 0;
    return confirmed.point == last->id || was_unseen ? confirmed.time_ms : last->time_ms;
}

static bool could_remove_tombstones(const struct krc_saved_point *point,
                                    const struct krc_point_log *log, int64_t unseen_ms)
{
    if (!krc_is_log_compacted(point, log))
        return false;
    int64_t kept_ms = krc_settings_number(krc_point_settings(point, log), "delete.retention.ms");
    return kept_ms >= 0 && unseen_ms >= kept_ms;
}

/* A tombstone that is younger than the last look is removed no sooner than delete.retention.ms after it,
 * and leaves a gap.  The archive keeps the older records of its key, so the doubt stays.  The settings
 * may have changed at any time in between. */
bool krc_point_check_tombstones(const struct krc_saved_point *point, struct krc_point_log *log,
                                const struct krc_saved_point *last,
                                struct krc_confirmation confirmed, int64_t now_ms)
{
    const struct krc_point_log *then = krc_point_find_log(last, log->topic, log->partition);
    if (then == NULL || then->until == 0 || krc_is_other_topic(&then->topic_id, &log->topic_id))
        return false;
    log->may_lack_tombstones = then->may_lack_tombstones;
    bool has_new_gaps = log->absent > (then->history == log->history ? then->absent : 0);
    if (log->may_lack_tombstones || (!has_new_gaps && then->unchecked_ms == 0))
        return false;
    int64_t unseen_ms = then->unchecked_ms;
    if (has_new_gaps)
        unseen_ms = krc_greatest(unseen_ms, now_ms - last_look_ms(last, then, confirmed));
    if (log->settings == 0)
        log->unchecked_ms = unseen_ms;
    log->may_lack_tombstones = could_remove_tombstones(point, log, unseen_ms) ||
                               could_remove_tombstones(last, then, unseen_ms);
    return log->may_lack_tombstones;
}
