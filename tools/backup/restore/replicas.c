/*
 * Chooses among the replicas of a partition on the disks of several brokers.
 *
 * The best replica has the latest leader epoch in its last batch, and then the highest offset.  Length
 * alone would prefer a deposed leader, whose last records the cluster has replaced.  An epoch without
 * records does not count, as it has replaced nothing.
 */
#include "backup/restore/replicas.h"

#include "base/bytes.h"
#include "kafka/logdir/cursor.h"

struct disk_replica {
    struct krc_log_place *place;
    struct krc_log *log;
    struct krc_reader *reader;
    int64_t end;
    int32_t epoch;                /* at that end; -1: unknown */
    struct krc_batch_header last; /* its size is 0 if there is none */
};

/* ---- One replica ----------------------------------------------------------------------------- */

static bool is_disk_fault(int rc)
{
    return rc == KRC_E_CORRUPT || rc == KRC_E_TOO_LARGE || rc == KRC_E_IO;
}

/* All zero if no batch there can be read. */
static int read_replica_header(const struct disk_replica *r, int64_t offset,
                               struct krc_batch_header *header, krc_error *error)
{
    struct krc_log_batch batch = {0};
    int rc = krc_reader_seek(r->reader, offset, error);
    if (rc >= 0)
        rc = krc_reader_next(r->reader, &batch, error);
    *header = rc == 1 ? batch.header : (struct krc_batch_header){0};
    return is_disk_fault(rc) ? KRC_OK : rc;
}

static int open_replica(struct disk_replica *r, const krc_config *config, krc_error *error)
{
    KRC_TRY(krc_log_open(&r->log, r->place, config->format_07, error));
    krc_log_set_gaps(r->log, (enum krc_gap_setting)config->log_gaps);
    KRC_TRY(krc_reader_open(&r->reader, r->log, config->max_message_bytes, error));
    KRC_TRY(krc_log_find_end(r->log, &r->end, error));
    if (r->end > 0)
        KRC_TRY(read_replica_header(r, r->end - 1, &r->last, error));
    r->epoch = r->last.size > 0 ? r->last.leader_epoch : -1;
    for (size_t i = 0; r->last.size == 0 && i < r->log->epoch_count; i++)
        if (r->log->epochs[i].start_offset < r->end)
            r->epoch = r->log->epochs[i].epoch;
    return KRC_OK;
}

/* 1: all its batches can be read, and none is missing. */
static int is_replica_intact(const struct disk_replica *r, krc_error *error)
{
    struct krc_log_batch batch;
    int64_t next = r->log->log_start_offset;
    int rc = krc_reader_seek(r->reader, next, error);
    while (rc >= 0 && (rc = krc_reader_next(r->reader, &batch, error)) == 1) {
        if (batch.header.count >= 0 && batch.header.base_offset > next &&
            (rc = krc_log_explains_gap(r->log, next, batch.header.base_offset, error)) == 0)
            return 0;
        next = batch.header.last_offset + 1;
    }
    return rc >= 0 ? !krc_reader_tail_is_torn(r->reader) : is_disk_fault(rc) ? 0 : rc;
}

/* ---- Two replicas ---------------------------------------------------------------------------- */

static bool has_broker_files(const struct disk_replica *r)
{
    return r->log->epoch_count > 0 || r->place->high_watermark >= 0 ||
           !krc_uuid_is_zero(&r->place->topic_id);
}

/* NULL: they are replicas. */
static const char *why_no_replicas(const struct disk_replica *a, const struct disk_replica *b)
{
    const struct krc_log_place *p = a->place, *q = b->place;
    if (*p->cluster_id != '\0' && *q->cluster_id != '\0' &&
        strcmp(p->cluster_id, q->cluster_id) != 0)
        return "in different clusters";
    if (krc_is_other_topic(&p->topic_id, &q->topic_id))
        return "with different topic ids";
    if (p->file != NULL || q->file != NULL || p->lacks_manifest || q->lacks_manifest ||
        (!(has_broker_files(a) && has_broker_files(b)) &&
         a->log->log_start_offset != b->log->log_start_offset))
        return "but not as brokers' replicas";
    return NULL;
}

static int check_replicas(const struct disk_replica *a, const struct disk_replica *b,
                          krc_error *error)
{
    const char *why = why_no_replicas(a, b);
    return why == NULL
               ? KRC_OK
               : krc_fail(error, KRC_E_AMBIGUOUS,
                          "%s-%d exists twice, %s: name only one of %s and %s", a->place->topic,
                          (int)a->place->partition, why, a->place->folder, b->place->folder);
}

static bool is_further(const struct disk_replica *a, const struct disk_replica *b)
{
    return a->epoch >= 0 && b->epoch >= 0 && a->epoch != b->epoch ? a->epoch > b->epoch
                                                                  : a->end > b->end;
}

/* As a follower would truncate `other`, if `best` were its leader. */
static int64_t end_of_common_log(const struct disk_replica *best, const struct disk_replica *other)
{
    int64_t common = krc_least(best->end, other->end), end;
    int32_t epoch = other->epoch, found;
    while (epoch >= 0 && epoch < best->epoch &&
           krc_log_epoch_end(best->log, epoch, best->end, &found, &end)) {
        common = krc_least(common, end);
        if (found >= epoch || !krc_log_epoch_end(other->log, found, other->end, &epoch, &end))
            break;
        common = krc_least(common, end);
    }
    return common;
}

/* 1: `best` only lacks the last epochs of `other`, because it was copied after their batches were compacted away. */
static int lacks_compacted_epochs(const struct disk_replica *best, const struct disk_replica *other,
                                  int64_t common, krc_error *error)
{
    struct krc_batch_header next;
    KRC_TRY(read_replica_header(best, common, &next, error));
    int32_t found;
    int64_t end;
    return krc_log_epoch_end(best->log, other->epoch, best->end, &found, &end) &&
           end >= other->end && next.size > 0 && next.base_offset >= end;
}

/* 1: `best` has another batch in the place of the last one of `other`.  Compaction may have changed
 * either, but then also its count or its delete horizon. */
static int contradicts(const struct disk_replica *best, const struct disk_replica *other,
                       krc_error *error)
{
    struct krc_batch_header ours;
    const struct krc_batch_header *theirs = &other->last;
    if (theirs->size == 0)
        return 0;
    KRC_TRY(read_replica_header(best, theirs->last_offset, &ours, error));
    if (ours.size == 0 || ours.base_offset > theirs->last_offset)
        return 0;
    return ours.leader_epoch != theirs->leader_epoch || ours.base_offset != theirs->base_offset ||
           ours.last_offset != theirs->last_offset ||
           (ours.crc != theirs->crc && ours.count == theirs->count && ours.count > 0 &&
            !ours.has_delete_horizon && !theirs->has_delete_horizon);
}

static int report_other_end(struct krc_findings *findings, const struct disk_replica *best,
                            const struct disk_replica *other, krc_error *error)
{
    struct krc_log_place *p = best->place;
    int64_t common = end_of_common_log(best, other), seen = other->place->high_watermark;
    int is_continued = common < other->end ? lacks_compacted_epochs(best, other, common, error) : 1;
    KRC_TRY(is_continued);
    if (!is_continued)
        return krc_report(
            findings, seen > common ? KRC_FOUND_HISTORY_CHANGED : KRC_FOUND_NOTE,
            KRC_IN_OFFSETS(p->topic, p->partition, common, other->end), error,
            "offsets %lld to %lld of %s are left out%s: a later leader has replaced them in %s",
            (long long)common, (long long)other->end - 1, other->place->folder,
            seen > common ? ", although consumers may have read some" : "", p->folder);
    int differs = contradicts(best, other, error);
    KRC_TRY(differs);
    if (differs)
        return krc_report(findings, KRC_FOUND_RECORDS_DIFFER,
                          KRC_IN_PARTITION(p->topic, p->partition), error,
                          "%s is restored, but the replica %s has another record at offset %lld",
                          p->folder, other->place->folder, (long long)other->end - 1);
    if (seen > p->high_watermark)
        p->high_watermark = seen;
    return other->end == best->end
               ? KRC_OK
               : krc_report(
                     findings, KRC_FOUND_WARNING, KRC_IN_PARTITION(p->topic, p->partition), error,
                     "the replicas of %s-%d differ in length: the restore takes %s, which ends "
                     "at offset %lld",
                     p->topic, (int)p->partition, p->folder, (long long)best->end);
}

static int report_other_start(struct krc_findings *findings, const struct disk_replica *best,
                              const struct disk_replica *other, krc_error *error)
{
    int64_t from = other->log->log_start_offset;
    int64_t to = krc_least(best->log->log_start_offset, other->end);
    return from >= to
               ? KRC_OK
               : krc_report(
                     findings, KRC_FOUND_NOTE,
                     KRC_IN_OFFSETS(best->place->topic, best->place->partition, from, to), error,
                     "offsets %lld to %lld of %s are left out: they were deleted in %s",
                     (long long)from, (long long)to - 1, other->place->folder, best->place->folder);
}

/* ---- All replicas ---------------------------------------------------------------------------- */

/* So the order of the paths does not matter to a restore that continues. */
static int by_start_and_folder(const void *left, const void *right)
{
    const struct disk_replica *a = left, *b = right;
    int64_t x = a->log->log_start_offset, y = b->log->log_start_offset;
    return x != y ? (x > y) - (x < y) : strcmp(a->place->folder, b->place->folder);
}

/* Of those that are equally far, the first that is intact. */
static int find_best_replica(const struct disk_replica *all, size_t count,
                             const struct disk_replica **best, krc_error *error)
{
    size_t equals = 0;
    *best = all;
    for (size_t i = 1; i < count; i++)
        if (is_further(&all[i], *best))
            *best = &all[i];
    for (size_t i = 0; i < count; i++)
        equals += !is_further(*best, &all[i]);
    int rc = 0;
    for (size_t i = 0; equals > 1 && rc == 0 && i < count; i++)
        if (!is_further(*best, &all[i]) && (rc = is_replica_intact(&all[i], error)) == 1)
            *best = &all[i];
    return rc;
}

static int compare_replicas(struct krc_restore_input *b, struct disk_replica *all, size_t count,
                            struct krc_log_place **chosen, krc_error *error)
{
    const struct disk_replica *best;
    for (size_t i = 0; i < count; i++) {
        KRC_TRY(open_replica(&all[i], b->config, error));
        for (size_t k = 0; k < i; k++)
            KRC_TRY(check_replicas(&all[k], &all[i], error));
    }
    qsort(all, count, sizeof *all, by_start_and_folder);
    KRC_TRY(find_best_replica(all, count, &best, error));
    *chosen = best->place;
    for (size_t i = 0; i < count; i++)
        if (&all[i] != best) {
            KRC_TRY(report_other_start(b->findings, best, &all[i], error));
            KRC_TRY(report_other_end(b->findings, best, &all[i], error));
        }
    return KRC_OK;
}

int krc_choose_replica(struct krc_restore_input *b, struct krc_log_place *places, size_t count,
                       struct krc_log_place **chosen, krc_error *error)
{
    struct disk_replica *all = calloc(count, sizeof *all);
    if (all == NULL)
        return krc_fail_nomem(error, count * sizeof *all);
    for (size_t i = 0; i < count; i++)
        all[i].place = &places[i];
    int rc = compare_replicas(b, all, count, chosen, error);
    for (size_t i = 0; i < count; i++) {
        krc_reader_close(all[i].reader);
        krc_log_close(all[i].log);
    }
    free(all);
    return rc;
}
