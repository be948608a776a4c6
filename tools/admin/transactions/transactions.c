/*
 * Lists a partition's transactions, from the headers of its batches.
 */
#include <stdlib.h>

#include "admin/transactions/transactions.h"
#include "base/vec.h"
#include "consumer/config/config.h"
#include "consumer/private.h"
#include "kafka/logdir/snapshot.h"

struct listing {
    const struct krc_log *log;
    struct krc_scanner *scanner;
    bool skip_corrupt;
    struct krc_transaction *open; /* unsorted until the end */
    size_t open_count;
    struct krc_index places; /* producer id -> index in `open` */
    struct krc_index ended;  /* producers with a marker in the log */
    bool has_doubt;          /* a skipped batch may have been a marker */
    krc_transaction_fn *each;
    void *arg;
    struct krc_transaction_summary *summary;
    krc_error *error;
};

const char *krc_transaction_state_name(enum krc_transaction_state state)
{
    static const char *const names[] = {"open", "committed", "aborted", "doubtful", "hanging"};
    return (size_t)state < sizeof names / sizeof *names ? names[state] : "unknown";
}

static int report(struct listing *l, const struct krc_transaction *t)
{
    int64_t *const counts[] = {&l->summary->open, &l->summary->committed, &l->summary->aborted,
                               &l->summary->doubtful};
    if (t->marker_offset >= 0 && t->marker_offset < l->log->log_start_offset)
        return KRC_OK;
    ++*counts[t->state];
    return l->each(l->arg, t);
}

/* ---- Open transactions ----------------------------------------------------------------------- */

static int open_transaction(struct listing *l, const struct krc_transaction *t)
{
    KRC_TRY(KRC_GROW(l->open, l->open_count, l->error));
    KRC_TRY(krc_index_put_number(&l->places, t->producer_id, (int64_t)l->open_count, l->error));
    l->open[l->open_count++] = *t;
    return KRC_OK;
}

/* One without times, and without a marker. */
static struct krc_transaction opened(int64_t producer_id, int16_t producer_epoch,
                                     int64_t first_offset, int64_t last_offset)
{
    return (struct krc_transaction){.state = KRC_TRANSACTION_OPEN,
                                    .producer_id = producer_id,
                                    .producer_epoch = producer_epoch,
                                    .coordinator_epoch = -1,
                                    .first_offset = first_offset,
                                    .last_offset = last_offset,
                                    .marker_offset = -1,
                                    .first_time_ms = -1,
                                    .last_time_ms = -1,
                                    .marker_time_ms = -1};
}

/* The producer's open transaction; NULL: none. */
static struct krc_transaction *find(const struct listing *l, int64_t producer_id)
{
    const int64_t *place = krc_index_number(&l->places, producer_id);
    return place == NULL ? NULL : &l->open[*place];
}

/* Replaces it with the last one. */
static void remove_open(struct listing *l, struct krc_transaction *t)
{
    krc_index_remove(&l->places, t->producer_id);
    const struct krc_transaction *last = &l->open[--l->open_count];
    if (t == last)
        return;
    *krc_index_number(&l->places, last->producer_id) = t - l->open;
    *t = *last;
}

/* ---- Batches --------------------------------------------------------------------------------- */

/* The time of its first record, if the header has it; after compaction, or with LogAppendTime,
 * that of the newest. */
static int64_t time_of(const struct krc_batch_header *header)
{
    bool base = !header->has_delete_horizon && header->timestamp_type == KRC_CREATE_TIME;
    return base ? header->base_timestamp : header->max_timestamp;
}

static int take_records(struct listing *l, const struct krc_batch_header *header)
{
    struct krc_transaction *t = find(l, header->producer_id);
    if (t == NULL) {
        struct krc_transaction first = opened(header->producer_id, header->producer_epoch,
                                              header->base_offset, header->last_offset);
        first.records = header->count;
        first.first_time_ms = time_of(header);
        first.last_time_ms = header->max_timestamp;
        return open_transaction(l, &first);
    }
    t->producer_epoch = header->producer_epoch;
    t->last_offset = header->last_offset;
    t->last_time_ms = header->max_timestamp;
    t->records += header->count;
    return KRC_OK;
}

static int end_transaction(struct listing *l, const struct krc_batch_header *header,
                           enum krc_transaction_state state)
{
    struct krc_transaction *open = find(l, header->producer_id);
    struct krc_transaction t = opened(header->producer_id, header->producer_epoch, -1, -1);
    if (open != NULL) {
        t = *open;
        remove_open(l, open);
    }
    t.state = state;
    t.marker_offset = header->base_offset;
    t.marker_time_ms = header->max_timestamp;
    KRC_TRY(krc_index_put_number(&l->ended, header->producer_id, 1, l->error));
    return report(l, &t);
}

static int take_control(struct listing *l, const struct krc_log_batch *batch)
{
    int type;
    if (batch->bytes == NULL)
        return krc_fail(l->error, KRC_E_TOO_LARGE,
                        "the control batch has %d bytes: too large for a marker",
                        (int)batch->header.size);
    KRC_TRY(krc_batch_control_type(batch->bytes, &batch->header, &type, l->error));
    switch (type) {
    case KRC_CONTROL_COMMIT:
        return end_transaction(l, &batch->header, KRC_TRANSACTION_COMMITTED);
    case KRC_CONTROL_ABORT:
        return end_transaction(l, &batch->header, KRC_TRANSACTION_ABORTED);
    default:
        return KRC_OK;
    }
}

static int take_batch(struct listing *l, const struct krc_log_batch *batch)
{
    const struct krc_batch_header *header = &batch->header;
    if (header->producer_id < 0 || !(header->control || header->transactional))
        return KRC_OK;
    int rc = header->control ? take_control(l, batch) : take_records(l, header);
    if (rc < 0 && rc != KRC_E_NOMEM)
        krc_log_batch_locate_error(l->log, batch, l->error);
    return rc;
}

/* Notes that any open transaction may have ended in a skipped batch. */
static int doubt(struct listing *l)
{
    int rc = KRC_OK;
    l->has_doubt = true;
    for (; rc == KRC_OK && l->open_count > 0; remove_open(l, &l->open[0])) {
        l->open[0].state = KRC_TRANSACTION_DOUBTFUL;
        rc = report(l, &l->open[0]);
    }
    return rc;
}

static int skip_damage(struct listing *l)
{
    struct krc_damage damage;
    KRC_TRY(krc_scanner_resync(l->scanner, &damage, l->error));
    return damage.maybe_marker ? doubt(l) : KRC_OK;
}

static int scan(struct listing *l)
{
    struct krc_log_batch batch;
    for (;;) {
        int rc = krc_scanner_next(l->scanner, &batch, l->error);
        bool is_read = rc == 1;
        if (rc == 0)
            return KRC_OK;
        if (is_read)
            rc = take_batch(l, &batch);
        if (rc == KRC_E_CORRUPT && l->skip_corrupt)
            rc = is_read ? doubt(l) : skip_damage(l);
        if (rc != KRC_OK)
            return rc;
    }
}

/* ---- The end of the log ---------------------------------------------------------------------- */

/* Adds open transactions whose first records were deleted: only the newest producer snapshot has
 * them. */
static int take_snapshot(struct listing *l, const struct krc_producer_state *state)
{
    struct krc_transaction *t = find(l, state->producer_id);
    if (state->transaction_start < 0 ||
        state->transaction_start >= l->log->segments[0].base_offset ||
        krc_index_number(&l->ended, state->producer_id) != NULL)
        return KRC_OK;
    if (t == NULL) {
        struct krc_transaction removed = opened(state->producer_id, state->producer_epoch,
                                                state->transaction_start, state->last_offset);
        return open_transaction(l, &removed);
    }
    t->first_offset = state->transaction_start;
    t->first_time_ms = -1;
    return KRC_OK;
}

static int add_removed(struct listing *l)
{
    struct krc_snapshot snapshot;
    if (l->has_doubt || l->log->segment_count == 0 || l->log->segments[0].base_offset == 0)
        return KRC_OK;
    int rc = krc_snapshot_newest(&snapshot, l->log, l->error);
    if (rc <= 0)
        return rc;
    rc = KRC_OK;
    /* an older one lacks transactions that have ended since */
    bool is_of_use = snapshot.offset >= l->log->segments[0].base_offset;
    for (int32_t i = 0; is_of_use && rc >= 0 && i < snapshot.count; i++) {
        struct krc_producer_state state = krc_snapshot_producer(snapshot.file.data, i);
        rc = take_snapshot(l, &state);
    }
    krc_buffer_free(&snapshot.file);
    return rc;
}

int krc_transaction_by_offset(const void *left, const void *right)
{
    const struct krc_transaction *a = left, *b = right;
    return (a->first_offset > b->first_offset) - (a->first_offset < b->first_offset);
}

static int report_open(struct listing *l)
{
    int rc = KRC_OK;
    struct krc_transaction_summary *s = l->summary;
    s->last_stable_offset = s->log_end_offset;
    if (l->open_count > 0) {
        qsort(l->open, l->open_count, sizeof *l->open, krc_transaction_by_offset);
        l->open[0].blocks_last_stable_offset = true;
        int64_t first = l->open[0].first_offset;
        s->last_stable_offset = first > s->log_start_offset ? first : s->log_start_offset;
    }
    for (size_t i = 0; rc == KRC_OK && i < l->open_count; i++)
        rc = report(l, &l->open[i]);
    return rc;
}

static int list(struct listing *l)
{
    *l->summary = (struct krc_transaction_summary){.log_start_offset = l->log->log_start_offset,
                                                   .high_watermark = -1};
    KRC_TRY(krc_log_find_end(l->log, &l->summary->log_end_offset, l->error));
    KRC_TRY(krc_scanner_open(&l->scanner, l->log, l->error));
    int rc = scan(l);
    if (rc == KRC_OK)
        rc = add_removed(l);
    return rc == KRC_OK ? report_open(l) : rc;
}

int krc_list_transactions(const krc *handle, const char *topic, int32_t partition,
                          krc_transaction_fn *each, void *arg,
                          struct krc_transaction_summary *summary, krc_error *error)
{
    struct krc_log *log;
    const struct krc_log_place *place = krc_log_places_get(&handle->places, topic, partition);
    if (place == NULL)
        return krc_fail(error, KRC_E_NOT_FOUND, "the log directories have no partition %s-%d",
                        topic, (int)partition);
    KRC_TRY(krc_log_open(&log, place, handle->config->format_07, error));
    struct listing l = {.log = log,
                        .skip_corrupt = handle->config->skip_corrupt,
                        .each = each,
                        .arg = arg,
                        .summary = summary,
                        .error = error};
    int rc = list(&l);
    krc_scanner_close(l.scanner);
    krc_index_free(&l.places);
    krc_index_free(&l.ended);
    free(l.open);
    krc_log_close(log);
    return rc;
}
