/*
 * Remembers what was read of open transactions, from one restore point to the next.
 *
 * A transaction may stay open for hours, and a following backup takes a point every few seconds.  What
 * it has read stays true while the log has the same last stable offset and the same leader.
 */
#include "backup/points/observer.h"
#include "base/vec.h"
#include "consumer/private.h"

struct krc_remembered_log {
    int64_t start, position, plain_until;
    struct krc_uuid topic_id;
    int32_t leader_epoch;
    size_t index; /* in the observer; SIZE_MAX: it has changed */
};

void krc_observed_memory_free(struct krc_observed_memory *m)
{
    krc_partition_map_free(&m->by_name);
    free(m->logs);
    free(m->pieces);
    *m = (struct krc_observed_memory){0};
}

static int32_t leader_epoch_of(const struct krc_observer *o, const struct krc_point_log *log)
{
    struct krc_partition now;
    return krc_source_find(o->handle, log->topic, log->partition, &now) ? now.leader_epoch : -1;
}

int krc_observer_remember(const struct krc_observer *o, struct krc_observed_memory *m)
{
    krc_observed_memory_free(m);
    for (size_t i = 0; i < o->evidence.piece_count; i++) {
        struct krc_txn_piece piece = o->evidence.pieces[i];
        if (piece.log >= o->point->log_count)
            continue;
        const struct krc_point_log *log = &o->point->logs[piece.log];
        const struct krc_observed_log *seen = &o->logs[piece.log];
        KRC_TRY(KRC_GROW(m->logs, m->log_count, o->error));
        KRC_TRY(KRC_GROW(m->pieces, m->piece_count, o->error));
        int is_known =
            krc_partition_map_add(&m->by_name, log->topic, log->partition, m->log_count, o->error);
        KRC_TRY(is_known);
        if (!is_known)
            m->logs[m->log_count++] = (struct krc_remembered_log){
                seen->start,   seen->position,          seen->plain_until,
                log->topic_id, leader_epoch_of(o, log), SIZE_MAX};
        piece.log = *krc_partition_map_find(&m->by_name, log->topic, log->partition);
        m->pieces[m->piece_count++] = piece;
    }
    return KRC_OK;
}

static void recall_logs(struct krc_observer *o, struct krc_observed_memory *m)
{
    for (size_t i = 0; i < o->point->log_count; i++) {
        const struct krc_point_log *log = &o->point->logs[i];
        const size_t *at = krc_partition_map_find(&m->by_name, log->topic, log->partition);
        struct krc_remembered_log *then = at != NULL ? &m->logs[*at] : NULL;
        if (then == NULL || then->start != o->logs[i].start || then->leader_epoch < 0 ||
            then->leader_epoch != leader_epoch_of(o, log) ||
            krc_is_other_topic(&then->topic_id, &log->topic_id))
            continue;
        then->index = i;
        o->logs[i].position = then->position;
        o->logs[i].plain_until = then->plain_until;
    }
}

static int recall_pieces(struct krc_observer *o, const struct krc_observed_memory *m)
{
    struct krc_evidence *e = &o->evidence;
    for (size_t i = 0; i < m->piece_count; i++) {
        struct krc_txn_piece piece = m->pieces[i];
        if ((piece.log = m->logs[piece.log].index) == SIZE_MAX)
            continue;
        KRC_TRY(KRC_GROW(e->pieces, e->piece_count, o->error));
        if (piece.fate == KRC_TXN_UNDECIDED)
            KRC_TRY(krc_index_put_number(&o->logs[piece.log].open, (uint64_t)piece.producer,
                                         (int64_t)e->piece_count, o->error));
        e->pieces[e->piece_count++] = piece;
    }
    return KRC_OK;
}

int krc_observer_recall(struct krc_observer *o, struct krc_observed_memory *m)
{
    recall_logs(o, m);
    int rc = recall_pieces(o, m);
    krc_observed_memory_free(m);
    return rc;
}
