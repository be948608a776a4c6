/*
 * Compares the target's committed records with the backup, byte for byte.
 */
#include "backup/restore/overdue.h"
#include "backup/restore/settings.h"
#include "backup/restore/standby.h"
#include "scan/scan.h"
#include "util/cleanup.h"

struct comparison {
    krc_restore *r;
    const struct krc_restore_topic *t;
    struct krc_index
        unexplained; /* the keys of missing records that no later record has replaced yet */
    struct record_mismatch {
        const char *field;
        int64_t there, wanted; /* the offsets on both sides */
        int64_t records;       /* before it */
    } mismatch;                /* the last one */
};

static const char *explain_difference(const struct comparison *c)
{
    if (c->mismatch.there > c->mismatch.records && krc_settings_compact(&c->t->settings))
        return "another producer has written to the partition, or an earlier restore was compacted "
               "(then delete the topic, and begin again)";
    return c->mismatch.records == 0
               ? "a restore cannot append to records that are not from the backup"
               : "another producer has written to the partition, records were deleted, or an "
                 "earlier restore without a store has left out an open transaction";
}

static int fail_different(const struct comparison *c, const struct krc_restored *row)
{
    const krc_restore *r = c->r;
    const struct record_mismatch *m = &c->mismatch;
    if (krc_restore_follows(r, c->t))
        krc_fail(
            r->error, KRC_E_MISMATCH,
            "offset %lld of %s-%d differs in the %s from %s %lld of the backup: the original's "
            "log has changed, or another producer has written to the standby",
            (long long)m->there, row->to_topic, (int)row->partition, m->field, r->backup.unit,
            (long long)m->wanted);
    else
        krc_fail(
            r->error, KRC_E_MISMATCH,
            "%s-%d is not empty, and its offset %lld differs in the %s from %s %lld of the "
            "backup, after %lld equal records: %s; restore under another name, or leave the topic "
            "out with %s",
            row->to_topic, (int)row->partition, (long long)m->there, m->field, r->backup.unit,
            (long long)m->wanted, (long long)m->records, explain_difference(c), r->exclude_label);
    krc_error_at(r->error, row->to_topic, row->partition, m->there, -1);
    return KRC_E_MISMATCH;
}

/* Passes a saved record that the target lacks, if Kafka may have removed it there.  Compaction leaves an
 * unused offset, and removes only a tombstone or a record whose key comes again.  Retention moves the
 * log start past the record.
 *
 * A target with an earlier copy may never have got the tombstone.  Its gaps also had records that the
 * new copy lacks, so a group may already be anywhere in a gap, and continues after it. */
static int pass_removed_record(struct comparison *c, struct krc_restore_walk *w,
                               const struct krc_record *wanted, krc_error *error)
{
    const struct krc_restore_partition *p = w->partition;
    if (krc_restore_gives_up(c->t, p, wanted->offset + 1) && w->at.target <= p->log_start &&
        w->at.records < p->log_start)
        return krc_restore_walk_pass(w, wanted->offset, w->at.records, 1, error);
    if (w->at.target >= c->mismatch.there || wanted->key.data == NULL ||
        !krc_settings_compact(&c->t->settings))
        return fail_different(c, &w->partition->row);
    if (wanted->value.data == NULL && !p->has_earlier_copy)
        krc_index_remove(&c->unexplained, krc_key_hash(wanted));
    else
        KRC_TRY(krc_index_put_number(&c->unexplained, krc_key_hash(wanted), 0, error));
    size_t stop = w->at.stops;
    KRC_TRY(krc_restore_walk_pass(w, wanted->offset, w->at.target, 1, error));
    for (; p->has_earlier_copy && stop < w->at.stops; stop++)
        p->stops[stop].target = c->mismatch.there;
    return KRC_OK;
}

/* Force accepts an append time.  If the holds should have prevented it, the user has not chosen it. */
static int check_append_time(krc_restore *r, const struct krc_restore_topic *t)
{
    if (!t->converges || !krc_restore_keeps_timestamps(t))
        return KRC_OK;
    return KRC_REPORT(r, RECORDS_DIFFER, KRC_IN_TOPIC(t->name),
                      "topic %s has replaced timestamps of restored records (LogAppendTime); to "
                      "get the saved timestamps, delete the topic and restore again",
                      t->to_name);
}

/* Stops, and lowers `end_offset`, where the target has more records than the backup. */
static int compare_batch(void *arg, void *owner, krc_batch *batch,
                         const struct krc_batch_info *info, krc_error *error)
{
    struct comparison *c = arg;
    krc_restore *r = c->r;
    struct krc_restore_walk *w = owner;
    struct krc_record there, wanted;
    while (krc_next(batch, &there) == 1) {
        int has_record = krc_restore_walk_record(w, &wanted, error);
        KRC_TRY(has_record);
        if (!has_record) {
            w->partition->end_offset = there.offset;
            return KRC_SCAN_ENOUGH;
        }
        bool has_own_time = r->forces && info->timestamp_type == KRC_LOG_APPEND_TIME;
        const char *field = krc_record_difference(&there, &wanted, has_own_time);
        if (field != NULL)
            c->mismatch =
                (struct record_mismatch){field, there.offset, wanted.offset, w->at.records};
        for (; field != NULL; field = krc_record_difference(&there, &wanted, has_own_time)) {
            KRC_TRY(pass_removed_record(c, w, &wanted, error));
            KRC_TRY(has_record = krc_restore_walk_record(w, &wanted, error));
            if (!has_record)
                return fail_different(c, &w->partition->row);
        }
        if (c->unexplained.count > 0)
            krc_index_remove(&c->unexplained, krc_key_hash(&wanted));
        if (there.timestamp_ms != wanted.timestamp_ms &&
            info->timestamp_type == KRC_LOG_APPEND_TIME)
            KRC_TRY(check_append_time(r, c->t));
        KRC_TRY(krc_restore_walk_pass(w, wanted.offset, there.offset, 1, error));
    }
    return 0;
}

/* The comparison finds what is lost, but not aborted records that a broker passes off as committed. */
static int check_event(void *arg, void *owner, const struct krc_event *event, krc_error *error)
{
    (void)arg;
    (void)owner;
    if (event->type != KRC_EVENT_MISJUDGED && event->type != KRC_EVENT_TRUNCATED &&
        event->type != KRC_EVENT_RECREATED)
        return KRC_OK;
    return krc_fail(error, KRC_E_MISMATCH, "cannot rely on the target's log: %s", event->message);
}

/* 1: the target has more records than the backup. */
static int compare(krc_restore *r, const struct krc_restore_topic *t,
                   struct krc_restore_partition *p, int64_t until)
{
    static const struct krc_scan_ops ops = {compare_batch, .event = check_event};
    struct comparison c = {r, .t = t};
    struct krc_scan scan = {r->logs, &ops, .arg = &c};
    struct krc_restore_walk w;
    struct krc_position read = {0};
    int rc = krc_restore_walk_begin(r, p, &w);
    if (rc >= 0)
        rc = krc_scan_add(&scan, p->row.to_topic, p->row.partition, p->done.target, until, &w,
                          r->error);
    if (rc >= 0 && (rc = krc_scan_run(&scan, r->error)) == KRC_E_TIMEOUT)
        krc_error_in(r->error, "cannot read topic %s", p->row.to_topic);
    if (rc >= 0 && c.unexplained.count > 0)
        rc = fail_different(&c, &p->row);
    krc_index_free(&c.unexplained);
    (void)!krc_position(r->logs, p->row.to_topic, p->row.partition, &read);
    krc_scan_clear(&scan);
    krc_input_end(&w.cursor);
    KRC_TRY(rc);
    w.at.target = krc_least(p->end_offset, until);
    krc_restore_walk_keep(&w);
    p->markers = 0;
    if (read.read.aborted > 0)
        KRC_TRY(KRC_REPORT(
            r, TARGET_DIFFERS, KRC_IN_TOPIC(p->row.topic),
            "topic %s has aborted records, as an interrupted restore leaves them: consumers "
            "need isolation.level=read_committed to get each record once",
            p->row.to_topic));
    return p->end_offset < until;
}

/* A log that lacks the hold on its retention may also delete what this run has passed. */
static int check_start(krc_restore *r, const struct krc_restore_topic *t,
                       struct krc_restore_partition *p, int64_t start)
{
    bool has_lost = start > p->log_start && !r->forces && krc_restore_holds_retention(t);
    p->log_start = start;
    if (start <= p->done.target && !has_lost)
        return KRC_OK;
    if (!has_lost && krc_restore_gives_up(t, p, p->done.source)) {
        p->done.target = start;
        p->markers = 0;
        return KRC_OK;
    }
    if (p->done.records > 0 || p->was_stored)
        return krc_fail(r->error, KRC_E_MISMATCH,
                        "%s-%d: restored records were deleted, up to offset %lld; check the "
                        "topic's retention, and delete the topic to begin again",
                        p->row.to_topic, (int)p->row.partition, (long long)start);
    p->done.target = krc_greatest(p->done.target, start);
    return KRC_REPORT(r, TARGET_DIFFERS, KRC_IN_TOPIC(p->row.topic),
                      "topic %s in the target once had records, which are deleted now; if an "
                      "earlier restore wrote them, they are written again",
                      p->row.to_topic);
}

enum { LISTED_MAX = 2048, LISTED_KINDS = KRC_HIGH_WATERMARK + 1 };

/* A partition with an error is asked again alone, which reports it. */
static int list_chosen_logs(krc_restore *r, struct krc_restore_partition **chosen, size_t count)
{
    KRC_AUTO_PTR(free)
    struct krc_offset_query *queries = calloc(count, LISTED_KINDS * sizeof *queries);
    if (queries == NULL)
        return krc_fail_nomem(r->error, count * LISTED_KINDS * sizeof *queries);
    for (size_t i = 0; i < count * LISTED_KINDS; i++) {
        const struct krc_restored *row = &chosen[i / LISTED_KINDS]->row;
        queries[i] = (struct krc_offset_query){row->to_topic, row->partition,
                                               .kind = (enum krc_offset_kind)(i % LISTED_KINDS)};
    }
    KRC_TRY(krc_list_offsets(r->logs, queries, count * LISTED_KINDS, r->error));
    for (size_t i = 0; i < count; i++) {
        const struct krc_offset_query *q = &queries[i * LISTED_KINDS];
        chosen[i]->listed = (struct krc_log_offsets){q[KRC_LOG_START_OFFSET].offset,
                                                     q[KRC_LAST_STABLE_OFFSET].offset,
                                                     q[KRC_HIGH_WATERMARK].offset, -1};
        chosen[i]->is_listed = true;
        for (int kind = 0; kind < LISTED_KINDS; kind++)
            chosen[i]->is_listed &= q[kind].error.code == KRC_OK;
    }
    return KRC_OK;
}

int krc_restore_list_logs(krc_restore *r, struct krc_restore_topic *topics, size_t count,
                          size_t partitions)
{
    struct krc_restore_partition *chosen[LISTED_MAX];
    size_t total = 0;
    for (const struct krc_restore_topic *t = topics; t < topics + count; t++)
        for (size_t i = 0, first = total; i < t->count; i++) {
            struct krc_restore_partition *p = &t->partitions[i];
            p->is_listed = false;
            if (!p->is_complete && p->row.partition < t->facts.partitions &&
                total - first < partitions && total < LISTED_MAX)
                chosen[total++] = p;
        }
    return total == 0 ? KRC_OK : list_chosen_logs(r, chosen, total);
}

bool krc_restore_logs_are_as_left(const struct krc_restore_topic *t)
{
    for (const struct krc_restore_partition *p = t->partitions; p < t->partitions + t->count; p++)
        if (p->is_listed && (p->listed.high_watermark != p->done.target + p->markers ||
                             p->listed.last_stable_offset != p->listed.high_watermark))
            return false;
    return true;
}

int krc_restore_catch_up(krc_restore *r, const struct krc_restore_topic *t,
                         struct krc_restore_partition *p)
{
    struct krc_log_offsets log = p->listed;
    struct krc_uuid id = {{0}};
    int index = (int)p->row.partition;
    if (!p->is_listed)
        KRC_TRY(krc_log_offsets(r->logs, t->to_name, index, &log, r->error));
    p->is_listed = false;
    if (krc_source_has(r->logs, t->to_name, index, &id) && krc_is_other_topic(&id, &t->facts.id))
        return krc_fail(r->error, KRC_E_RECREATED,
                        "topic %s was recreated during the restore; run it again", t->to_name);
    KRC_TRY(check_start(r, t, p, log.log_start_offset));
    if (log.high_watermark - p->markers < p->done.target)
        return krc_fail(
            r->error, KRC_E_TRUNCATED,
            "%s-%d ends at offset %lld, although it was restored up to %lld; run the restore again",
            t->to_name, index, (long long)log.high_watermark, (long long)p->done.target);
    p->end_offset = log.high_watermark;
    int has_more = log.last_stable_offset - p->markers > p->done.target
                       ? compare(r, t, p, log.last_stable_offset)
                       : 0;
    KRC_TRY(has_more);
    p->leaves_checkpoint &= !has_more;
    if (has_more)
        return KRC_REPORT(r, RECORDS_DIFFER, KRC_IN_PARTITION(t->name, index),
                          "%s-%d has all records of the backup, and others from offset %lld on",
                          t->to_name, index, (long long)p->end_offset);
    if (log.last_stable_offset != log.high_watermark)
        return krc_fail(r->error, KRC_E_BUSY,
                        "%s-%d: another producer is writing to the partition, or has a transaction "
                        "open at offset %lld (see krc txns)",
                        t->to_name, index, (long long)log.last_stable_offset);
    return KRC_OK;
}

/* If all records agree, it no longer matters which copy they came from. */
static int compare_all(krc_restore *r, const struct krc_restore_topic *t,
                       struct krc_restore_partition *p)
{
    int rc = krc_restore_catch_up(r, t, p);
    p->has_earlier_copy &= rc == KRC_E_MISMATCH;
    return rc;
}

/* Progress in an earlier history proves nothing about this one, so all records are compared first.  If
 * another copy differs, the target may have keys for which no tombstone will ever come. */
int krc_restore_find_progress(krc_restore *r, const struct krc_restore_topic *t,
                              struct krc_restore_partition *p)
{
    const struct krc_restore_partition beginning = *p;
    p->log_start = INT64_MAX;
    int rc, history = krc_restore_stored_history(r, t, p);
    KRC_TRY(history);
    if (history > 0 && history < p->part->history && p->part->place != NULL) {
        p->was_stored = true;
        p->has_earlier_copy =
            history < krc_first_of_log(krc_archived(p->part->place)->history)->number;
        if ((rc = compare_all(r, t, p)) != KRC_E_MISMATCH)
            return rc;
        p->done = beginning.done;
    }
    KRC_TRY(rc = krc_restore_load_progress(r, t, p));
    if (rc == 1) {
        p->was_stored = true;
        int64_t stored = p->done.records;
        rc = krc_restore_catch_up(r, t, p);
        bool is_about_log =
            rc >= 0 || rc == KRC_E_BUSY || rc == KRC_E_MISMATCH || rc == KRC_E_TRUNCATED;
        if (p->done.records > stored || !is_about_log)
            return rc;
        p->done = beginning.done;
        p->row.restored = beginning.row.restored;
        p->leaves_checkpoint = beginning.leaves_checkpoint;
        p->earlier_mappings = beginning.earlier_mappings;
    }
    if (history == 0 && p->part->is_saved_anew && !krc_has_checkpoint(p->part)) {
        KRC_TRY(rc = krc_restore_was_completed(r, t)); /* that copy began at another offset */
        p->has_earlier_copy = rc == 1;
    }
    return compare_all(r, t, p);
}
