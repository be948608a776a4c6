/*
 * Copies the batches that follow an open transaction into a restore point.
 *
 * A replay stops at an open transaction, but a point may have records behind it.  A run that ends by
 * itself cannot wait for those, so the point carries them.  So does a follower's point after a long wait.
 */
#include "backup/points/observer.h"
#include "backup/points/log_facts.h"
#include "consumer/private.h"
#include "scan/scan.h"

struct tail_copying {
    const struct krc_evidence *evidence;
    struct krc_saved_point *point;
    struct krc_scan scan;
    size_t room;
};

static bool was_aborted(const struct tail_copying *c, const struct krc_point_log *log,
                        const struct krc_batch_header *h)
{
    const struct krc_txn_piece *pieces = c->evidence->pieces;
    for (size_t i = 0; h->transactional && i < c->evidence->piece_count; i++)
        if (pieces[i].log == (size_t)(log - c->point->logs) &&
            pieces[i].producer == h->producer_id && pieces[i].from <= h->base_offset &&
            h->base_offset < pieces[i].to)
            return pieces[i].fate == KRC_TXN_ABORTED;
    return false;
}

static int copy_tail_batch(void *arg, void *owner, krc_batch *batch,
                           const struct krc_batch_info *info, krc_error *error)
{
    struct tail_copying *c = arg;
    struct krc_point_log *log = owner;
    const struct krc_batch_header *h = &batch->item.batch.header;
    (void)info;
    if (log->tail_from < 0 || !krc_point_has_batch(log, h) || was_aborted(c, log, h))
        return KRC_OK;
    if ((size_t)h->size <= c->room && h->magic == 2 && h->count == batch->item.count) {
        c->room -= (size_t)h->size;
        return krc_buffer_append(&log->tail, batch->item.batch.bytes, (size_t)h->size, error);
    }
    c->room += log->tail.len;
    krc_buffer_free(&log->tail);
    log->tail_from = -1;
    return KRC_OK;
}

/* Most transactions that were open when the point was begun have ended by now. */
int krc_observer_copy_tails(const struct krc_observer *o, struct krc_saved_point *point,
                            size_t bytes)
{
    static const struct krc_scan_ops ops = {.batch = copy_tail_batch, .expects_deletions = true};
    struct tail_copying c = {&o->evidence, point, {o->handle, &ops, .arg = &c}, bytes};
    struct krc_offset_query *stable;
    bool may_have_any = false;
    for (size_t i = 0; i < point->log_count; i++)
        may_have_any |= !point->logs[i].is_unseen && point->logs[i].until > point->logs[i].stable;
    if (!may_have_any)
        return KRC_OK;
    int rc = krc_point_ask_logs(o->handle, point, KRC_LAST_STABLE_OFFSET, &stable, o->error);
    for (size_t i = 0; rc >= 0 && i < point->log_count; i++) {
        struct krc_point_log *log = &point->logs[i];
        log->stable = log->tail_from = stable[i].offset;
        if (!log->is_unseen && log->until > log->stable)
            rc = krc_scan_add(&c.scan, log->topic, log->partition, log->stable, log->until, log,
                              o->error);
    }
    if (rc >= 0)
        rc = krc_scan_run(&c.scan, o->error);
    krc_scan_clear(&c.scan);
    free(stable);
    return rc;
}
