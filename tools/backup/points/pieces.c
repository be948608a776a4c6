/*
 * Reads the ends of the logs, for the pieces of transactions and the offsets that these commit.
 */
#include "admin/groups/group_records.h"
#include "backup/points/observer.h"
#include "util/commit_metadata.h"
#include "base/vec.h"
#include "consumer/private.h"
#include "scan/scan.h"

/* ---- The group log --------------------------------------------------------------------------- */

static int add_txn_offset(struct krc_observer *o, const struct krc_committed *row, size_t piece,
                          size_t log)
{
    struct krc_evidence *e = &o->evidence;
    const struct krc_committed fresh =
        krc_committed_of(row->group, row->topic, row->partition, (int64_t)e->offset_count);
    KRC_TRY(krc_committed_add(o->keys, &fresh, o->error));
    KRC_TRY(KRC_GROW(e->offsets, e->offset_count, o->error));
    int64_t key = krc_committed_match(o->keys, row)->offset;
    e->offsets[e->offset_count++] = (struct krc_txn_offset){piece, (size_t)key, log, row->offset};
    return KRC_OK;
}

static int read_committed_value(struct krc_observer *o, struct krc_bytes value,
                                struct krc_committed *row)
{
    struct krc_offset_commit commit;
    KRC_TRY(krc_offset_commit_read(value, &commit, o->error));
    row->offset = commit.offset;
    row->leader_epoch = commit.leader_epoch;
    row->metadata = krc_commit_metadata_text(&o->scratch, commit.metadata);
    return row->metadata == NULL ? krc_fail_nomem(o->error, commit.metadata.len) : KRC_OK;
}

static int take_group_record(struct krc_observer *o, const struct krc_record *record,
                             struct krc_observed_commit commit)
{
    struct krc_group_key key;
    int rc = krc_group_key_read(record->key, &key, o->error);
    if (rc <= 0 || key.type > KRC_OFFSET_COMMIT)
        return rc;
    krc_arena_reset(&o->scratch);
    const char *group = krc_arena_text(&o->scratch, key.group);
    const char *topic = krc_arena_text(&o->scratch, key.topic);
    if (group == NULL || topic == NULL)
        return krc_fail_nomem(o->error, record->key.len);
    struct krc_committed row = krc_committed_of(group, topic, key.partition, -1);
    const size_t *log = krc_partition_map_find(&o->point->by_name, topic, key.partition);
    if (log == NULL || o->point->logs[*log].is_unseen ||
        (commit.piece < 0 && !krc_committed_find(o->keys, group, topic, key.partition)))
        return KRC_OK;
    if (commit.piece >= 0) {
        KRC_TRY(read_committed_value(o, record->value, &row));
        KRC_TRY(add_txn_offset(o, &row, (size_t)commit.piece, *log));
    }
    KRC_TRY(KRC_GROW(o->commits, o->commit_count, o->error));
    if ((commit.row = krc_committed_copy(&row)) == NULL)
        return krc_fail_nomem(o->error, sizeof row);
    o->commits[o->commit_count++] = commit;
    return KRC_OK;
}

/* ---- All logs -------------------------------------------------------------------------------- */

static int extend_piece(struct krc_observer *o, struct krc_observed_log *log,
                        const struct krc_item *item, int64_t *piece)
{
    struct krc_evidence *e = &o->evidence;
    const struct krc_batch_header *h = &item->batch.header;
    const int64_t *open = krc_index_number(&log->open, (uint64_t)h->producer_id);
    *piece = open != NULL ? *open : (int64_t)e->piece_count;
    if (open == NULL) {
        KRC_TRY(KRC_GROW(e->pieces, e->piece_count, o->error));
        KRC_TRY(krc_index_put_number(&log->open, (uint64_t)h->producer_id, *piece, o->error));
        e->pieces[e->piece_count++] = (struct krc_txn_piece){
            (size_t)(log - o->logs),
            h->producer_id,
            .marker_epoch = -1,
            .from = item->from,
            .marker = INT64_MAX,
            .time_ms =
                h->timestamp_type == KRC_LOG_APPEND_TIME ? h->max_timestamp : h->base_timestamp};
    }
    e->pieces[*piece].epoch = h->producer_epoch;
    e->pieces[*piece].to = item->to;
    return KRC_OK;
}

static int observe_batch(void *arg, void *owner, krc_batch *batch,
                         const struct krc_batch_info *info, krc_error *error)
{
    struct krc_observer *o = arg;
    struct krc_observed_log *log = owner;
    struct krc_observed_commit commit = {.log = (size_t)(log - o->logs), batch->item.from, -1};
    struct krc_record record;
    (void)info, (void)error;
    if (batch->item.batch.header.transactional)
        KRC_TRY(extend_piece(o, log, &batch->item, &commit.piece));
    else
        log->plain_until = batch->item.to;
    if (commit.log < o->point->log_count)
        return KRC_OK;
    while (krc_next(batch, &record) == 1)
        KRC_TRY(take_group_record(o, &record, commit));
    return KRC_OK;
}

/* A gap may have had a marker, unless it is the hidden batch with which Redpanda begins a transaction. */
static int observe_passed(void *arg, void *owner, const struct krc_item *item, krc_error *error)
{
    struct krc_observer *o = arg;
    struct krc_observed_log *log = owner;
    const struct krc_batch_header *h = &item->batch.header;
    const struct krc_offset_query *named = &o->queries[log - o->logs];
    int type;
    if (item->fate != KRC_CONTROL) {
        (void)krc_fail(error, KRC_E_OUT_OF_RANGE, "%s-%d no longer has offset %lld", named->topic,
                       (int)named->partition, (long long)item->from);
        krc_error_at(error, named->topic, named->partition, item->from, -1);
        return KRC_E_OUT_OF_RANGE;
    }
    if (item->batch.bytes == NULL)
        return KRC_OK;
    KRC_TRY(krc_batch_control_type(item->batch.bytes, h, &type, error));
    const int64_t *open = krc_index_number(&log->open, (uint64_t)h->producer_id);
    if (open == NULL || (type != KRC_CONTROL_COMMIT && type != KRC_CONTROL_ABORT))
        return KRC_OK;
    struct krc_txn_piece *piece = &o->evidence.pieces[*open];
    piece->marker = item->from;
    piece->marker_epoch = h->producer_epoch;
    piece->fate = type == KRC_CONTROL_COMMIT ? KRC_TXN_COMMITTED : KRC_TXN_ABORTED;
    krc_index_remove(&log->open, (uint64_t)h->producer_id);
    return KRC_OK;
}

int krc_observer_read(struct krc_observer *o)
{
    static const struct krc_scan_ops ops = {
        .batch = observe_batch, .passed = observe_passed, .expects_deletions = true};
    struct krc_scan scan = {o->handle, &ops, .arg = o};
    const int64_t *ends = krc_ends_at(&o->evidence, o->evidence.looks - 1);
    int rc = KRC_OK;
    for (size_t i = 0; rc >= 0 && i < o->evidence.log_count; i++) {
        if (o->logs[i].position < ends[i])
            rc = krc_scan_add(&scan, o->queries[i].topic, o->queries[i].partition,
                              o->logs[i].position, ends[i], &o->logs[i], o->error);
        o->logs[i].position = ends[i];
    }
    if (rc >= 0)
        rc = krc_scan_run(&scan, o->error);
    krc_scan_clear(&scan);
    return rc;
}
