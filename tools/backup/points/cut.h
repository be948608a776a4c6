/*
 * Chooses the transactions of a restore point, without I/O.  docs/internals/points.md has the proof.
 *
 * The ends of all logs were read several times, one *look* after the other.  Between two looks, the
 * coordinators were asked which producers have an ongoing transaction.  Looks are the only clock.
 */
#ifndef KRC_BACKUP_POINTS_CUT_H
#define KRC_BACKUP_POINTS_CUT_H

#include "txnfilter/markers.h"

enum { KRC_LOOKS_MAX = 64 };

/* What one transaction has written to one log. */
struct krc_txn_piece {
    size_t log;
    int64_t producer;
    int16_t epoch, marker_epoch;
    int64_t from, to; /* the offset range of the transaction's batches */
    int64_t marker;   /* the offset of the commit or abort marker; INT64_MAX: none yet */
    enum krc_txn_fate fate;
    bool is_in; /* result: the restore point includes this piece */
};

/* An offset of a group that a transaction commits. */
struct krc_txn_offset {
    size_t piece; /* the index of the transaction's piece in __consumer_offsets */
    size_t key;   /* one number, below `offset_count`, for each pair of group and log */
    size_t log;
    int64_t offset;
};

struct krc_evidence {
    size_t log_count;
    int looks;                /* at least 2 */
    int64_t *ends;            /* the high watermarks: a row of `log_count` for each look */
    struct krc_index ongoing; /* producer -> bit k: it was ongoing between looks k and k + 1 */

    /* From a last stable offset before the first look, up to the last look; in each log's order. */
    struct krc_txn_piece *pieces;
    struct krc_txn_offset *offsets;
    size_t piece_count, offset_count;
};

static inline int64_t *krc_ends_at(const struct krc_evidence *evidence, int look)
{
    return &evidence->ends[(size_t)look * evidence->log_count];
}

enum krc_cut {
    KRC_CUT_NONE,  /* nothing shows where a transaction of `*producer` ends; more looks may */
    KRC_CUT_LATER, /* the cut may include transactions that ended after the first look */
    KRC_CUT_AT_FIRST_LOOK,
};

/*
 * Sets `is_in` for whole transactions: all that were committed before the first request to the
 * coordinators, and the transactions whose records or offsets they depend on.  Returns enum
 * krc_cut.
 */
int krc_find_cut(struct krc_evidence *evidence, int64_t *producer, krc_error *error) KRC_MUST_USE;

#endif
