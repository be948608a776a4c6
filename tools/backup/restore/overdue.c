/*
 * Finds the records that a saved retention would delete now.  Kafka deletes only from the start of a log, so
 * the search ends at the first record that stays.
 */
#include "backup/restore/overdue.h"

#include "backup/restore/settings.h"
#include "base/clock.h"

enum { OVERDUE_GRACE_MS = 24 * 60 * 60 * 1000 };

struct overdue_search {
    struct krc_restore_topic *topic;
    struct krc_restore_partition *partition;
    struct krc_topic_retention retention;
    int64_t now_ms, point_ms;
    int64_t first_unread;
    int64_t measured_from; /* the sizes of the batches from this offset on are known */
    int64_t batch_end;     /* the last offset of the present batch */
    int64_t later_bytes;   /* the measured bytes after that batch */
};

/* A group below the log start had lost its place already. */
static int64_t first_unread_offset(const struct krc_restore_topic *t,
                                   const struct krc_input_part *part)
{
    const struct krc_committed *row;
    int64_t start = part->in_point != NULL ? krc_greatest(part->in_point->start, 0) : 0,
            first = INT64_MAX;
    for (size_t i = 0; (row = krc_committed_at(t->saved.offsets, i)) != NULL; i++)
        if (row->partition == part->partition && row->offset >= start)
            first = krc_least(first, row->offset);
    return first;
}

static bool is_overdue_at(const struct overdue_search *s, int64_t record_ms, int64_t time_ms)
{
    return krc_is_overdue(&s->retention, record_ms, s->later_bytes, time_ms);
}

/* Returns the size of a measured batch at its first record, and otherwise 0. */
static int64_t enter_batch(struct overdue_search *s, const struct krc_batch_header *header)
{
    bool is_new = header->last_offset != s->batch_end;
    s->batch_end = header->last_offset;
    return is_new && header->last_offset >= s->measured_from ? header->size : 0;
}

static int add_restored_bytes(void *arg, const struct krc_batch_header *header,
                              const struct krc_record *record, krc_error *error)
{
    struct overdue_search *s = arg;
    (void)record, (void)error;
    if (krc_point_has_batch(&s->partition->part->checkpoint.log, header))
        s->later_bytes += enter_batch(s, header);
    return 0;
}

/*
 * A checkpoint's size includes all that both clusters have deleted since the first run.  Measuring the
 * whole log would download it in every run, so only the records that are new or unread are measured.
 */
static int measure_standby(krc_restore *r, struct overdue_search *s)
{
    const struct krc_input_part *part = s->partition->part;
    s->measured_from = krc_least(krc_greatest(s->first_unread, part->saved_from), part->from);
    s->later_bytes = krc_greatest(part->bytes - part->checkpoint.bytes, 0);
    const struct krc_offset_range unread = {s->measured_from, part->checkpoint.records_end};
    if (s->retention.bytes >= 0 && part->bytes > s->retention.bytes && unread.from < unread.to)
        KRC_TRY(krc_input_read_range(&r->backup, part, unread, add_restored_bytes, s, r->error));
    s->batch_end = -1;
    return KRC_OK;
}

static int count_if_overdue(void *arg, const struct krc_batch_header *header,
                            const struct krc_record *record, krc_error *error)
{
    struct overdue_search *s = arg;
    (void)error;
    s->later_bytes -= enter_batch(s, header);
    if (!is_overdue_at(s, record->timestamp_ms, s->now_ms))
        return 1;
    s->topic->overdue.records++;
    s->partition->overdue_until = record->offset + 1;
    if (!is_overdue_at(s, record->timestamp_ms, s->point_ms + OVERDUE_GRACE_MS))
        s->topic->overdue.objection =
            "they were not past their retention within a day of a restore point";
    else if (record->offset >= s->first_unread)
        s->topic->overdue.objection = "a saved group has yet to read them";
    return s->topic->overdue.objection != NULL;
}

/* A standby has the records of its earlier runs, too. */
static int judge_overdue_partition(krc_restore *r, struct krc_restore_topic *t,
                                   struct krc_restore_partition *p)
{
    const struct krc_input_part *part = p->part;
    struct overdue_search s = {t,
                               p,
                               krc_retention_of(&t->wanted),
                               krc_now_ms(),
                               r->backup.point.time_ms,
                               first_unread_offset(t, part),
                               .batch_end = -1,
                               .later_bytes = part->bytes};
    struct krc_offset_range range = {part->from, part->until};
    if (krc_has_checkpoint(part)) {
        int64_t log_start = part->in_point != NULL ? part->in_point->start : 0;
        range.from = krc_least(krc_greatest(part->saved_from, log_start), part->from);
        KRC_TRY(measure_standby(r, &s));
    }
    if (range.from >= part->until || !is_overdue_at(&s, part->oldest_ms, s.now_ms))
        return KRC_OK;
    return krc_input_read_range(&r->backup, part, range, count_if_overdue, &s, r->error);
}

int krc_restore_judge_overdue(krc_restore *r, struct krc_restore_topic *t)
{
    t->overdue = (struct krc_overdue_records){0};
    if (!r->wants_saved_retention || !krc_retention_of(&t->wanted).deletes)
        return KRC_OK;
    for (size_t i = 0; i < t->count && t->overdue.objection == NULL; i++)
        KRC_TRY(judge_overdue_partition(r, t, &t->partitions[i]));
    t->overdue.are_given_up = t->overdue.objection == NULL;
    return KRC_OK;
}

int krc_restore_report_retention(krc_restore *r, const struct krc_restore_topic *t)
{
    static const char *const names[] = {"retention.ms", "retention.bytes"};
    bool is_at_risk = t->overdue.objection != NULL && !krc_restore_lacks_records(t);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        long long actual = krc_settings_number(&t->settings, names[i]);
        long long next = krc_settings_number(&t->changes, names[i]);
        if (t->converges && next >= 0 && (actual < 0 || actual > next))
            KRC_TRY(KRC_REPORT(r, NOTE, KRC_IN_TOPIC(t->name),
                               "topic %s gets its saved %s=%lld in place of %lld", t->to_name,
                               names[i], next, actual));
        else if (is_at_risk && krc_retention_would_delete(t, &t->settings, names[i]))
            KRC_TRY(KRC_REPORT(r, WARNING, KRC_IN_TOPIC(t->name),
                               "topic %s has %s=%lld, which may delete restored records at any "
                               "time (%s); set it to -1 until the records are consumed",
                               t->to_name, names[i], actual, t->overdue.objection));
    }
    return KRC_OK;
}
