/*
 * Reads batch headers ahead of the reader, to find the markers of open transactions.
 */
#include "txnfilter/lookahead.h"

#include <stdlib.h>

#include "kafka/logdir/snapshot.h"

void krc_lookahead_init(struct krc_lookahead *ahead, struct krc_log *log, bool skip_corrupt)
{
    *ahead =
        (struct krc_lookahead){.log = log, .skip_corrupt = skip_corrupt, .checkpointed_end = -1};
}

void krc_lookahead_free(struct krc_lookahead *ahead)
{
    krc_scanner_close(ahead->scanner);
    krc_markers_free(&ahead->markers);
    *ahead = (struct krc_lookahead){0};
}

/* Closes the scanner.  The next krc_lookahead_fate opens it again. */
static int close_scanner(struct krc_lookahead *ahead)
{
    krc_scanner_close(ahead->scanner);
    ahead->scanner = NULL;
    krc_markers_free(&ahead->markers);
    return KRC_OK;
}

/* Moves the scanner to the batch with `offset`. */
static int seek_scanner(struct krc_lookahead *ahead, int64_t offset, krc_error *error)
{
    if (ahead->scanner == NULL)
        KRC_TRY(krc_scanner_open(&ahead->scanner, ahead->log, error));
    krc_markers_free(&ahead->markers);
    ahead->at_end = false;
    const struct krc_log *log = ahead->log;
    bool is_first = log->segment_count > 0 && offset <= log->segments[0].base_offset;
    ahead->next = is_first ? log->segments[0].base_offset : -1;
    return krc_scanner_seek(ahead->scanner, offset, error);
}

/* A batch header, or the end of the log. */
struct step {
    struct krc_log_batch batch;
    int marker; /* KRC_CONTROL_COMMIT, KRC_CONTROL_ABORT, or _NONE for everything else */
    /* Batches before this header were corrupt or missing, and may have included markers. */
    bool in_doubt;
};

static int read_marker(struct step *step, krc_error *error)
{
    const struct krc_log_batch *batch = &step->batch;
    step->marker = KRC_CONTROL_NONE;
    if (!batch->header.control || batch->header.producer_id < 0)
        return KRC_OK;
    if (batch->bytes == NULL)
        return krc_fail(error, KRC_E_CORRUPT,
                        "the control batch at offset %lld has %d bytes: too large for a marker",
                        (long long)batch->header.base_offset, (int)batch->header.size);
    KRC_TRY(krc_batch_control_type(batch->bytes, &batch->header, &step->marker, error));
    if (step->marker != KRC_CONTROL_ABORT && step->marker != KRC_CONTROL_COMMIT)
        step->marker = KRC_CONTROL_NONE;
    return KRC_OK;
}

static int doubt(struct krc_lookahead *ahead, int64_t from, int64_t to, struct step *step,
                 krc_error *error)
{
    step->in_doubt = true;
    return krc_markers_add_gap(&ahead->markers, from, to, error);
}

/* Handles missing offsets before `to`.  An unexplained gap may have contained markers. */
static int pass_hole(struct krc_lookahead *ahead, int64_t to, struct step *step, krc_error *error)
{
    int64_t from = ahead->next;
    if (from < 0 || to <= from)
        return KRC_OK;
    ahead->next = to;
    int rc = krc_log_explains_gap(ahead->log, from, to, error);
    return rc == 0 ? doubt(ahead, from, to, step, error) : rc;
}

static int pass_batch(struct krc_lookahead *ahead, struct step *step, krc_error *error)
{
    const struct krc_batch_header *header = &step->batch.header;
    if (header->magic == 2) /* other batches have no transaction, and perhaps no base offset */
        KRC_TRY(pass_hole(ahead, header->base_offset, step, error));
    ahead->next = header->last_offset + 1;
    int rc = read_marker(step, error);
    if (rc < 0)
        krc_log_batch_locate_error(ahead->log, &step->batch, error);
    if (rc == KRC_E_CORRUPT && ahead->skip_corrupt)
        return doubt(ahead, header->base_offset, ahead->next, step, error);
    return rc;
}

static int go_past_damage(struct krc_lookahead *ahead, struct step *step, krc_error *error)
{
    struct krc_damage damage;
    KRC_TRY(krc_scanner_resync(ahead->scanner, &damage, error));
    ahead->next = damage.skip_to;
    return damage.maybe_marker ? doubt(ahead, damage.from, damage.to, step, error) : KRC_OK;
}

/* Handles gaps at the end of the log: before an empty last segment, and up to `checkpointed_end`. */
static int pass_end(struct krc_lookahead *ahead, struct step *step, krc_error *error)
{
    const struct krc_log *log = ahead->log;
    ahead->at_end = true;
    if (log->segment_count > 0)
        KRC_TRY(pass_hole(ahead, log->segments[log->segment_count - 1].base_offset, step, error));
    if (ahead->next >= 0 && ahead->next < ahead->checkpointed_end)
        return doubt(ahead, ahead->next, ahead->checkpointed_end, step, error);
    return KRC_OK;
}

/* Reads the next batch header.  Returns 1, or 0 at the end of the log. */
static int walk(struct krc_lookahead *ahead, struct step *step, krc_error *error)
{
    step->in_doubt = false;
    for (;;) {
        int rc = krc_scanner_next(ahead->scanner, &step->batch, error);
        if (rc == 0)
            return pass_end(ahead, step, error);
        if (rc == 1)
            KRC_TRY(pass_batch(ahead, step, error));
        if (rc != KRC_E_CORRUPT || !ahead->skip_corrupt)
            return rc;
        KRC_TRY(go_past_damage(ahead, step, error));
    }
}

static int keep_marker(struct krc_lookahead *ahead, const struct step *step, krc_error *error)
{
    const struct krc_batch_header *header = &step->batch.header;
    if (step->marker == KRC_CONTROL_NONE)
        return KRC_OK;
    return krc_markers_add(&ahead->markers, header->producer_id, header->base_offset,
                           step->marker == KRC_CONTROL_COMMIT, error);
}

/* Reads headers until the transaction of the producer at `offset` is decided, or the log ends.
 * Returns its enum krc_txn_fate, or an error. */
static int decide(struct krc_lookahead *ahead, int64_t producer_id, int64_t offset,
                  krc_error *error)
{
    enum krc_txn_fate fate;
    while ((fate = krc_markers_fate(&ahead->markers, producer_id, offset)) == KRC_TXN_UNDECIDED &&
           !ahead->at_end) {
        struct step step;
        int rc = walk(ahead, &step, error);
        KRC_TRY(rc == 1 ? keep_marker(ahead, &step, error) : rc);
    }
    return (int)fate;
}

int krc_lookahead_fate(struct krc_lookahead *ahead, const struct krc_batch_header *header,
                       krc_error *error)
{
    int rc = ahead->scanner == NULL ? seek_scanner(ahead, header->base_offset, error) : KRC_OK;
    krc_markers_forget_below(&ahead->markers, header->base_offset);
    if (rc >= 0)
        rc = decide(ahead, header->producer_id, header->base_offset, error);
    if (rc < 0) /* the scanner may have passed a marker, which a second attempt must not miss */
        close_scanner(ahead);
    return rc;
}

/* ---- Transactions that began before the reading does --------------------------------------- */

/* Updates the map of open transactions: producer id -> first offset. */
static int fold(struct krc_index *open, const struct step *step, krc_error *error)
{
    const struct krc_batch_header *header = &step->batch.header;
    if (step->marker != KRC_CONTROL_NONE)
        krc_index_remove(open, header->producer_id);
    else if (header->transactional && !header->control &&
             krc_index_number(open, header->producer_id) == NULL)
        return krc_index_put_number(open, header->producer_id, header->base_offset, error);
    return KRC_OK;
}

/* Reads all batch headers before `offset`, to find the open transactions.  It also reads the next
 * header, and records this batch if it is a marker. */
static int fold_below(struct krc_lookahead *ahead, int64_t offset, struct krc_index *open,
                      krc_error *error)
{
    struct step step;
    int rc;
    KRC_TRY(seek_scanner(ahead, 0, error));
    while ((rc = walk(ahead, &step, error)) >= 0) {
        if (step.in_doubt)
            /* Forget the open transactions, because their markers may be among the missing
             * batches. */
            krc_index_free(open);
        if (rc == 0)
            return KRC_OK;
        if (step.batch.header.base_offset >= offset)
            return keep_marker(ahead, &step, error);
        KRC_TRY(fold(open, &step, error));
    }
    return rc;
}

/* Finds the start of the earliest open transaction that has no marker at or after `offset`. */
static int first_undecided(struct krc_lookahead *ahead, const struct krc_index *open,
                           int64_t offset, int64_t *stable, krc_error *error)
{
    int64_t producer_id, first;
    *stable = INT64_MAX;
    for (size_t at = 0; krc_index_next(open, &at, &producer_id, &first);) {
        int fate = decide(ahead, producer_id, offset, error);
        KRC_TRY(fate);
        if (fate == KRC_TXN_UNDECIDED && first < *stable)
            *stable = first;
    }
    return KRC_OK;
}

/*
 * Detects an open transaction whose records retention has deleted, which shows only in the producer
 * snapshot.  Sets `*open` if the newest snapshot has a transaction that began before the first
 * segment, and the log has no marker of its producer.
 */
static int removed_transaction(struct krc_log *log, bool skip_corrupt, int64_t checkpointed_end,
                               bool *open, krc_error *error)
{
    struct krc_snapshot snapshot;
    int64_t first = log->segments[0].base_offset;
    *open = false;
    if (first == 0)
        return KRC_OK;
    int rc = krc_snapshot_newest(&snapshot, log, error);
    if (rc <= 0)
        return rc;
    struct krc_lookahead ahead;
    krc_lookahead_init(&ahead, log, skip_corrupt);
    ahead.checkpointed_end = checkpointed_end;
    rc = seek_scanner(&ahead, first, error);
    /* a snapshot from before the first segment is too old */
    int32_t count = snapshot.offset < first ? 0 : snapshot.count;
    for (int32_t i = 0; rc >= 0 && !*open && i < count; i++) {
        struct krc_producer_state state = krc_snapshot_producer(snapshot.file.data, i);
        if (state.transaction_start < 0 || state.transaction_start >= first)
            continue;
        rc = decide(&ahead, state.producer_id, first, error);
        *open = rc == KRC_TXN_UNDECIDED;
    }
    krc_lookahead_free(&ahead);
    krc_buffer_free(&snapshot.file);
    return rc;
}

KRC_COLD int krc_lookahead_begin(struct krc_lookahead *ahead, int64_t offset, bool settled,
                                 int64_t *stable, krc_error *error)
{
    *stable = INT64_MAX;
    if (settled || ahead->log->segment_count == 0)
        return close_scanner(ahead);
    bool removed;
    KRC_TRY(removed_transaction(ahead->log, ahead->skip_corrupt, ahead->checkpointed_end, &removed,
                                error));
    if (removed) {
        *stable = ahead->log->log_start_offset;
        return close_scanner(ahead);
    }
    if (offset <= ahead->log->segments[0].base_offset)
        return close_scanner(ahead);
    struct krc_index open = {0};
    int rc = fold_below(ahead, offset, &open, error);
    if (rc >= 0)
        rc = first_undecided(ahead, &open, offset, stable, error);
    krc_index_free(&open);
    return rc;
}

KRC_COLD int krc_last_stable_offset(struct krc_log *log, int64_t log_end, int64_t checkpointed_end,
                                    bool skip_corrupt, int64_t *stable, krc_error *error)
{
    struct krc_lookahead ahead;
    krc_lookahead_init(&ahead, log, skip_corrupt);
    ahead.checkpointed_end = checkpointed_end;
    int rc = krc_lookahead_begin(&ahead, INT64_MAX, false, stable, error);
    krc_lookahead_free(&ahead);
    if (*stable > log_end)
        *stable = log_end;
    if (*stable < log->log_start_offset)
        *stable = log->log_start_offset;
    return rc;
}

static int by_offset(const void *left, const void *right)
{
    int64_t a = *(const int64_t *)left, b = *(const int64_t *)right;
    return (a > b) - (a < b);
}

static int collect_markers(struct krc_lookahead *ahead, const struct krc_index *open,
                           int64_t offset, int64_t **markers, size_t *count, krc_error *error)
{
    int64_t producer_id, first;
    *markers = malloc((open->count + 1) * sizeof **markers);
    if (*markers == NULL)
        return krc_fail_nomem(error, (open->count + 1) * sizeof **markers);
    for (size_t at = 0; krc_index_next(open, &at, &producer_id, &first);) {
        int fate = decide(ahead, producer_id, offset, error);
        KRC_TRY(fate);
        if (fate == KRC_TXN_COMMITTED)
            (*markers)[(*count)++] = krc_markers_offset(&ahead->markers, producer_id, offset);
    }
    qsort(*markers, *count, sizeof **markers, by_offset);
    return KRC_OK;
}

KRC_COLD int krc_closing_markers(struct krc_log *log, int64_t offset, bool skip_corrupt,
                                 int64_t **markers, size_t *count, krc_error *error)
{
    struct krc_lookahead ahead;
    struct krc_index open = {0};
    *markers = NULL;
    *count = 0;
    krc_lookahead_init(&ahead, log, skip_corrupt);
    int rc = fold_below(&ahead, offset, &open, error);
    if (rc >= 0)
        rc = collect_markers(&ahead, &open, offset, markers, count, error);
    krc_index_free(&open);
    krc_lookahead_free(&ahead);
    return rc;
}

KRC_COLD int krc_open_producers(struct krc_log *log, int64_t offset, bool skip_corrupt,
                                struct krc_index *open, krc_error *error)
{
    struct krc_lookahead ahead;
    krc_lookahead_init(&ahead, log, skip_corrupt);
    int rc = fold_below(&ahead, offset, open, error);
    krc_lookahead_free(&ahead);
    return rc;
}
