/*
 * Looks in a standby for the first record that the saved retention keeps.
 *
 * The log starts alone prove nothing: the two clusters have different segments, so either may be the
 * first to delete an overdue record.
 */
#include "backup/restore/early_expiry.h"

#include "backup/restore/settings.h"
#include "base/clock.h"

/* The standby's brokers may be ahead of this machine, and so delete a record that seems to be kept. */
enum { EXPIRY_CLOCK_SKEW_MS = 60 * 1000 };

struct kept_search {
    const struct krc_point_log *restored;
    struct krc_topic_retention retention;
    int64_t now_ms, offset;
};

static int stop_at_kept(void *arg, const struct krc_batch_header *header,
                        const struct krc_record *record, krc_error *error)
{
    struct kept_search *s = arg;
    (void)error;
    if (krc_retention_judge(&s->retention, record->timestamp_ms, (struct krc_later_bytes){0, 0},
                            s->now_ms) != KRC_OVERDUE_NO ||
        !krc_point_has_batch(s->restored, header))
        return 0;
    s->offset = record->offset;
    return 1;
}

static int is_before_standby_start(krc_restore *r, const struct krc_restore_partition *p,
                                   int64_t offset)
{
    struct krc_group_stop stop = {.source = offset};
    KRC_TRY(krc_restore_translate_in_checkpoint(r, p, &stop));
    return stop.target < p->part->checkpoint.target_start;
}

/* Returns 1 if the standby has deleted the first record from the offset `from` on that is not overdue. */
static int lacks_kept_record(krc_restore *r, const struct krc_restore_partition *p, int64_t from,
                             struct krc_topic_retention retention)
{
    const struct krc_restore_checkpoint *c = &p->part->checkpoint;
    struct kept_search s = {&c->log, retention, krc_now_ms() + EXPIRY_CLOCK_SKEW_MS,
                            c->records_end};
    int rc = from < c->records_end ? is_before_standby_start(r, p, from) : 0;
    if (rc <= 0)
        return rc;
    KRC_TRY(krc_input_read_range(&r->backup, p->part, (struct krc_offset_range){from, s.offset},
                                 stop_at_kept, &s, r->error));
    return s.offset < c->records_end ? is_before_standby_start(r, p, s.offset) : 0;
}

/* Sizes differ between the clusters, so a limit in bytes explains any deletion unless it was raised. */
int krc_restore_check_early_expiry(krc_restore *r, const struct krc_restore_topic *t)
{
    struct krc_topic_retention saved = krc_retention_of(&t->saved.settings);
    saved.is_known = true; /* a restore sets no limit that the backup does not name */
    if (!krc_restore_follows_settings(r, t) || r->backup.is_interim)
        return KRC_OK;
    int64_t ms = saved.ms, bytes = saved.bytes;
    bool is_raised = (t->found_bytes >= 0 && t->found_bytes < bytes) ||
                     (t->found_ms >= 0 && (ms < 0 || t->found_ms < ms));
    if (bytes >= 0 && !is_raised)
        return KRC_OK;
    for (const struct krc_restore_partition *p = t->partitions; p < t->partitions + t->count; p++) {
        const struct krc_input_part *part = p->part;
        if (part->in_point == NULL || part->checkpoint.target_start == 0)
            continue;
        int64_t start = krc_greatest(part->in_point->start, part->saved_from),
                overdue_until = saved.deletes && bytes < 0 ? p->overdue_until : 0;
        int rc = lacks_kept_record(r, p, krc_greatest(start, overdue_until), saved);
        KRC_TRY(rc);
        if (rc == 1)
            return KRC_REPORT(r, TARGET_WEAKER, KRC_IN_TOPIC(t->name),
                              "topic %s has lost records in the standby that the original still "
                              "keeps, as it does if a longer retention arrives too late; to get "
                              "them back, delete the topic in the standby cluster",
                              t->to_name);
    }
    return KRC_OK;
}
