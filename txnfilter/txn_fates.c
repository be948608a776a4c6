/*
 * Finds out whether a transaction in a cluster was committed: by its marker if that has arrived,
 * and otherwise by the broker's list of aborted transactions.
 */
#include "txnfilter/txn_fates.h"

#include <stdio.h>

/* The limit on transactions that are remembered until their marker arrives, in 16 bytes or more. */
enum { UNSEEN_MAX = 1000000 };

void krc_txn_fates_init(struct krc_txn_fates *f)
{
    *f = (struct krc_txn_fates){.scanned_to = -1, .last_marker = -1, .awaited = -1};
}

void krc_txn_fates_free(struct krc_txn_fates *f)
{
    krc_markers_free(&f->markers);
    krc_index_free(&f->unseen);
}

void krc_txn_fates_discard(struct krc_txn_fates *f)
{
    krc_markers_free(&f->markers);
    f->scanned_to = f->last_marker = f->awaited = -1;
}

void krc_txn_fates_forget(struct krc_txn_fates *f)
{
    krc_txn_fates_discard(f);
    krc_index_free(&f->unseen);
    f->gap_end = 0;
}

/* ---- The markers at hand --------------------------------------------------------------------- */

/*
 * Records the batch if it is a marker.  Returns 1 if the batch is corrupt and may have been a
 * marker; what follows it is then unknown.
 */
static int note_marker(struct krc_txn_fates *f, const uint8_t *bytes,
                       const struct krc_batch_header *h, krc_error *error)
{
    int type;
    if (!h->control || !h->transactional || h->base_offset < f->scanned_to)
        return KRC_OK;
    if (h->base_offset <= f->last_marker || krc_batch_check_crc(bytes, h, NULL) < 0 ||
        krc_batch_control_type(bytes, h, &type, NULL) < 0)
        return 1;
    f->last_marker = h->base_offset;
    if (type != KRC_CONTROL_ABORT && type != KRC_CONTROL_COMMIT)
        return KRC_OK;
    return krc_markers_add(&f->markers, h->producer_id, h->base_offset, type == KRC_CONTROL_COMMIT,
                           error);
}

static int scan_piece(struct krc_txn_fates *f, const struct krc_completed_fetch *completed,
                      krc_error *error)
{
    struct krc_bytes left = completed->records;
    struct krc_batch_header h = {.last_offset = completed->begin};
    while (left.len > 0) {
        struct krc_batch_outline batch = krc_batch_outline(left.data, left.len);
        krc_batch_prefetch(left, batch.size);
        if (batch.size > 0 && !batch.control) {
            left = (struct krc_bytes){left.data + batch.size, left.len - batch.size};
            continue;
        }
        int rc = krc_batch_parse(left.data, left.len, &h, NULL);
        if (rc == 0 || (rc > 0 && (size_t)h.size > left.len))
            break; /* incomplete: the next response has the whole batch */
        rc = rc > 0 ? note_marker(f, left.data, &h, error) : 1;
        if (rc == 1)
            return krc_markers_add_gap(&f->markers, h.last_offset, h.last_offset + 1, error);
        KRC_TRY(rc);
        left.data += h.size;
        left.len -= (size_t)h.size;
    }
    return KRC_OK;
}

static inline int scan(struct krc_txn_fates *f, const struct krc_partition_fetch *r,
                       krc_error *error)
{
    for (int i = 0; i < r->completed_count; i++) {
        const struct krc_completed_fetch *completed = &r->completed[i];
        if (completed->end <= f->scanned_to)
            continue;
        KRC_TRY(scan_piece(f, completed, error));
        f->scanned_to = completed->end;
    }
    return KRC_OK;
}

/* ---- Deciding -------------------------------------------------------------------------------- */

/* What krc has done with a transaction's records on the word of the broker's list. */
struct guess {
    enum krc_txn_fate fate; /* KRC_TXN_UNDECIDED: the producer has no such transaction */
    int64_t from;           /* the first offset that was delivered or left out */
};

/* `unseen` has one number per producer: `from`, or its complement if the fate is "aborted". */
static int put_guess(struct krc_txn_fates *f, int64_t producer_id, struct guess guess,
                     krc_error *error)
{
    int64_t number = guess.fate == KRC_TXN_ABORTED ? ~guess.from : guess.from;
    return krc_index_put_number(&f->unseen, producer_id, number, error);
}

static struct guess guess_of(const struct krc_txn_fates *f, int64_t producer_id)
{
    const int64_t *number = krc_index_number(&f->unseen, producer_id);
    if (number == NULL)
        return (struct guess){.fate = KRC_TXN_UNDECIDED};
    return *number < 0 ? (struct guess){KRC_TXN_ABORTED, ~*number}
                       : (struct guess){KRC_TXN_COMMITTED, *number};
}

int krc_txn_fates_await(struct krc_txn_fates *f, struct krc_partition_fetch *r,
                        const struct krc_batch_header *h, krc_error *error)
{
    if (h->control || !h->transactional)
        return KRC_OK;
    KRC_TRY(scan(f, r, error));
    bool is_decided =
        krc_aborted_drops(&f->aborted, h->producer_id, h->last_offset) ||
        krc_markers_fate(&f->markers, h->producer_id, h->last_offset) != KRC_TXN_UNDECIDED ||
        guess_of(f, h->producer_id).fate != KRC_TXN_UNDECIDED;
    if (is_decided)
        return KRC_OK;
    r->until = INT64_MAX; /* the marker may be after the end that was asked for */
    if (!krc_fetch_expects_more(r))
        return KRC_OK;
    int64_t next = r->completed[0].end;
    if (f->awaited != next)
        r->awaited = true;
    f->awaited = next;
    return r->awaited;
}

/* Decides without a marker, and remembers the decision, so that the marker can confirm it. */
static int guess_fate(struct krc_txn_fates *f, const struct krc_batch_header *h, bool is_listed,
                      krc_error *error)
{
    struct guess earlier = guess_of(f, h->producer_id);
    /* The aborted list of a later response may omit a transaction that an earlier list had.  But
     * that transaction's marker may have been in a gap, and then this is another transaction. */
    bool is_still_aborted = earlier.fate == KRC_TXN_ABORTED && earlier.from >= f->gap_end;
    enum krc_txn_fate fate = is_listed || is_still_aborted ? KRC_TXN_ABORTED : KRC_TXN_COMMITTED;
    /* Delivered records stay on record, because an abort marker has to report them. */
    if (earlier.fate == fate || earlier.fate == KRC_TXN_COMMITTED)
        return (int)fate;
    if (f->unseen.count >= UNSEEN_MAX)
        return krc_fail(error, KRC_E_TOO_LARGE,
                        "more than %d transactions are open at offset %lld: transaction markers "
                        "are missing",
                        UNSEEN_MAX, (long long)h->base_offset);
    KRC_TRY(put_guess(f, h->producer_id, (struct guess){fate, h->base_offset}, error));
    return (int)fate;
}

int krc_txn_fates_of(struct krc_txn_fates *f, struct krc_partition_fetch *r,
                     const struct krc_batch_header *h, krc_error *error)
{
    bool is_listed = krc_aborted_drops(&f->aborted, h->producer_id, h->last_offset);
    KRC_TRY(scan(f, r, error));
    enum krc_txn_fate fate = krc_markers_fate(&f->markers, h->producer_id, h->last_offset);
    f->unlisted += fate == KRC_TXN_ABORTED && !is_listed;
    if (fate == KRC_TXN_COMMITTED || fate == KRC_TXN_ABORTED)
        return (int)fate;
    return guess_fate(f, h, is_listed, error);
}

void krc_txn_fates_marker(struct krc_txn_fates *f, struct krc_item *item)
{
    const struct krc_batch_header *h = &item->batch.header;
    struct guess guess = guess_of(f, h->producer_id);
    krc_aborted_marker(&f->aborted, h->producer_id, h->base_offset);
    krc_markers_forget_below(&f->markers, h->base_offset + 1);
    if (guess.fate == KRC_TXN_UNDECIDED)
        return;
    krc_index_remove(&f->unseen, h->producer_id);
    bool commit = item->control_type == KRC_CONTROL_COMMIT;
    if (guess.fate == (commit ? KRC_TXN_COMMITTED : KRC_TXN_ABORTED))
        return;
    item->is_misjudged = true;
    item->misjudged_from = guess.from;
    snprintf(item->why, sizeof item->why,
             "the marker at offset %lld %s the transaction of producer %lld, but its records from "
             "offset %lld on were %s: the broker's list of aborted transactions was wrong",
             (long long)h->base_offset, commit ? "commits" : "aborts", (long long)h->producer_id,
             (long long)guess.from, commit ? "left out" : "delivered");
}
