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
    bool is_in;      /* result: the restore point includes this piece */
    int64_t time_ms; /* of its first record; the choice does not depend on it */
};

/* An offset of a group that a transaction commits. */
struct krc_txn_offset {
    size_t piece; /* the index of the transaction's piece in __consumer_offsets */
    /* Identifies the pair of group and partition.  It is less than `offset_count`. */
    size_t key;
    size_t log;
    int64_t offset;
};

struct krc_evidence {
    size_t log_count;
    /* How many times the end offsets of all partitions were read; at least 2. */
    int looks;
    /* The high watermarks, with one row of `log_count` entries for each time that they were
     * read. */
    int64_t *ends;
    /* Maps a producer id to a bit set.  Bit k means that the producer had an ongoing transaction
     * between readings k and k + 1 of the end offsets. */
    struct krc_index ongoing;

    /* What each transaction wrote to each partition, in log order.  The list covers the offsets
     * from an earlier last stable offset up to the last reading of the end offsets. */
    struct krc_txn_piece *pieces;
    struct krc_txn_offset *offsets;
    size_t piece_count, offset_count;
};

static inline int64_t *krc_ends_at(const struct krc_evidence *evidence, int look)
{
    return &evidence->ends[(size_t)look * evidence->log_count];
}

enum krc_cut {
    /* No consistent set was found, because it is unknown where a transaction of `*producer` ends.
     * Reading the end offsets again may help. */
    KRC_CUT_NONE,
    /* The chosen set may include transactions that ended after the end offsets were first read. */
    KRC_CUT_LATER,
    KRC_CUT_AT_FIRST_LOOK,
};

/*
 * Sets `is_in` for whole transactions: all that were committed before the first request to the
 * coordinators, and the transactions whose records or offsets they depend on.  Returns enum
 * krc_cut.
 */
int krc_find_cut(struct krc_evidence *evidence, int64_t *producer, krc_error *error) KRC_MUST_USE;

#endif
