/*
 * Finds out whether the transactions in a log directory were committed or aborted.  A scanner reads
 * batch headers ahead of the reader, until it finds the marker of the transaction.  If there is
 * none before the end of the log, the transaction is open, and the last stable offset is where it
 * began.  After missing offsets that compaction does not explain, or a corrupt batch, open
 * transactions are doubtful: their markers may have been there.
 */
#ifndef KRC_TXNFILTER_LOOKAHEAD_H
#define KRC_TXNFILTER_LOOKAHEAD_H

#include "kafka/logdir/cursor.h"
#include "txnfilter/markers.h"

struct krc_lookahead {
    struct krc_log *log;
    bool skip_corrupt;
    /*
     * If the end of the log is missing, the offset that the log once reached; otherwise -1.  Set it
     * before each call.
     */
    int64_t checkpointed_end;
    struct krc_scanner *scanner; /* NULL while no scan is in progress */
    int64_t next; /* the expected offset of the next batch, or -1 to accept any offset */
    struct krc_markers markers;
    bool at_end;
};

void krc_lookahead_init(struct krc_lookahead *ahead, struct krc_log *log, bool skip_corrupt);
void krc_lookahead_free(struct krc_lookahead *ahead);

/*
 * Starts the lookahead at `offset`.  Sets `*stable` to the first offset of the earliest transaction
 * that is open at `offset` and stays open to the end of the log, or to INT64_MAX.  Reads all
 * headers before `offset`, unless `settled` says that no transaction is open at `offset`.
 */
int krc_lookahead_begin(struct krc_lookahead *ahead, int64_t offset, bool settled, int64_t *stable,
                        krc_error *error) KRC_MUST_USE;

/* Returns an enum krc_txn_fate, or an error.  Call it for each transactional data batch, in order. */
int krc_lookahead_fate(struct krc_lookahead *ahead, const struct krc_batch_header *header,
                       krc_error *error) KRC_MUST_USE;

/*
 * Lists the offsets of the commit markers of the transactions that are open at `offset`, in order.
 * A copy of the log up to `offset` needs these markers.  The caller frees `*markers`.
 */
int krc_closing_markers(struct krc_log *log, int64_t offset, bool skip_corrupt, int64_t **markers,
                        size_t *count, krc_error *error) KRC_MUST_USE;

/* Maps each producer with a transaction open at `offset` to the transaction's first offset. */
int krc_open_producers(struct krc_log *log, int64_t offset, bool skip_corrupt,
                       struct krc_index *open, krc_error *error) KRC_MUST_USE;

/* Finds the log's last stable offset, which is `log_end` if no transaction is open.  `checkpointed_end` is
 * as in struct krc_lookahead. */
int krc_last_stable_offset(struct krc_log *log, int64_t log_end, int64_t checkpointed_end,
                           bool skip_corrupt, int64_t *stable, krc_error *error) KRC_MUST_USE;

#endif
