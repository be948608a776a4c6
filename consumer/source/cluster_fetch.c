/*
 * Shows a partition's next batch from the fetch responses that have arrived, and moves past it when
 * the reader takes it.
 */
#include "base/inline.h"
#include "consumer/source/cluster_source.h"

/* ---- Completed fetches ----------------------------------------------------------------------- */

static void drop_frame(struct krc_cluster_source *s)
{
    krc_frame_drop(s->frame);
    s->frame = NULL;
}

void krc_cluster_source_pause(struct krc_source *source, bool paused)
{
    struct krc_cluster_source *s = krc_cluster_source_of(source);
    drop_frame(s); /* other partitions may need the response's memory */
    krc_fetch_pause(s->fetch, paused);
}

void krc_cluster_source_continue(struct krc_source *source)
{
    struct krc_cluster_source *s = krc_cluster_source_of(source);
    s->caught_up_at = -1;
    krc_fetch_ready(s->fetch);
}

/* Starts reading a completed fetch, with the list of aborted transactions that came with it. */
static void begin_completed(struct krc_cluster_source *s,
                            const struct krc_completed_fetch *completed)
{
    s->completed = completed->records.data;
    s->completed_len = completed->records.len;
    s->claimed = 0;
    s->previous_offset = -1;
    krc_aborted_begin(&s->fates.aborted, completed->aborted, (size_t)completed->aborted_count);
}

/* Moves past the current batch.  Its memory is kept until the next `show`. */
static void finish_batch(struct krc_cluster_source *s)
{
    s->previous = (struct krc_bytes){s->completed, (size_t)s->header.size};
    krc_source_pass_bytes(s, s->previous.len);
    s->previous_offset = s->header.last_offset;
    s->bytes = NULL;
}

/* Finishes a completed fetch.  If it had nothing for the position, the next request is delayed. */
static void end_completed(struct krc_cluster_source *s, int64_t position)
{
    struct krc_partition_fetch *r = s->fetch;
    if (r->completed[0].end <= position && r->completed[0].end == r->completed[0].begin)
        krc_fetch_back_off(r);
    krc_fetch_drained(r);
    s->completed = s->bytes = NULL;
}

/* Whether the batch does not simply follow its predecessor, so its base offset may be damaged. */
static bool is_out_of_line(const struct krc_cluster_source *s, int64_t position)
{
    return s->header.base_offset > position ||
           (s->header.magic >= 2 && s->header.base_offset <= s->previous_offset);
}

/*
 * Sets s->bytes to the next batch that ends after the position.  Returns 1, or 0 if no such batch
 * has arrived.  Responses may begin with earlier batches.  After an error, `*broken_last` is the
 * last offset of the corrupt batch, as far as it is known.
 */
static KRC_INLINE int have_batch(struct krc_cluster_source *s, int64_t position,
                                 int64_t *broken_last, krc_error *error)
{
    struct krc_partition_fetch *r = s->fetch;
    while (s->bytes == NULL && r->completed_count > 0) {
        const struct krc_completed_fetch *completed = &r->completed[0];
        const struct krc_bytes records = completed->records;
        if (records.data != s->completed)
            begin_completed(s, completed);
        int rc = records.len > 0 && completed->begin <= position
                     ? krc_batch_parse(records.data, records.len, &s->header, error)
                     : 0;
        if (rc == 0 || (rc > 0 && (size_t)s->header.size > records.len)) {
            end_completed(s, position); /* nothing is left, or only a part of a batch */
            continue;
        }
        *broken_last = s->header.last_offset;
        KRC_TRY(rc);
        int64_t next =
            is_out_of_line(s, position) ? krc_source_contradicting_offset(s, position) : -1;
        if (next >= 0) {
            *broken_last = next - 1;
            return krc_source_refuse_offsets(s, "the next batch begins at", next, error);
        }
        if (s->header.last_offset < position) {
            if (s->header.control)
                krc_aborted_marker(&s->fates.aborted, s->header.producer_id, s->header.base_offset);
            finish_batch(s);
            continue;
        }
        KRC_TRY(krc_batch_check_crc(records.data, &s->header, error));
        krc_batch_prefetch_records(records, (size_t)s->header.size);
        s->bytes = records.data;
    }
    return s->bytes != NULL;
}

/* Resets the reading state if a seek or a new leader epoch has discarded the responses. */
static void note_discarded(struct krc_cluster_source *s)
{
    if (s->fetch_generation == s->fetch->fetch_generation)
        return;
    s->completed = s->bytes = NULL;
    krc_source_forget_tail(s);
    s->gaps.examined_to = s->gaps.policy_to = 0;
    s->gaps.inquiry.from = -1;
    s->fetch_generation = s->fetch->fetch_generation;
    krc_txn_fates_discard(&s->fates);
}

/* ---- Showing --------------------------------------------------------------------------------- */

/* Returns whether the batch must be fetched again.  Under read_committed, a batch at or after the
 * last stable offset is never delivered, even if a broker sends it. */
static inline bool is_beyond_response(const struct krc_cluster_source *s, int64_t position)
{
    int64_t stable = s->fetch->completed[0].last_stable_offset;
    return (s->header.base_offset >= stable && stable >= 0 && krc_reads_committed(&s->base)) ||
           krc_source_skips_to_the_end(s, position);
}

/* Shows the current batch, unless it has to be fetched again or its marker is about to arrive. */
static int show_batch(struct krc_cluster_source *s, struct krc_item *item, krc_error *error)
{
    const struct krc_completed_fetch *completed = &s->fetch->completed[0];
    s->fetched = true;
    if (s->gaps.tail.step != KRC_TAIL_NONE || s->fetch->tail_advice != NULL)
        krc_source_forget_tail(s);
    if (item->from >= s->end) {
        item->type = KRC_ITEM_END;
        return KRC_ANSWERED;
    }
    if (is_beyond_response(s, item->from))
        return krc_source_fetch_again(s, item, error);
    if (s->header.base_offset < completed->high_watermark &&
        s->header.last_offset >= completed->high_watermark)
        s->crossed_to = s->header.last_offset + 1; /* for a warning at the end */
    if (s->has_new_leader && item->from <= s->fetch->log_start_offset)
        /* Markers may be missing before this offset, because earlier batches may have come from a
         * log that has diverged. */
        s->fates.gap_end = item->from;
    s->has_new_leader = false;
    if (s->header.transactional && krc_reads_committed(&s->base)) {
        int awaits = krc_txn_fates_await(&s->fates, s->fetch, &s->header, error);
        if (awaits != 0)
            return awaits < 0 ? awaits : KRC_NOT_YET;
    }
    item->batch = (struct krc_batch_view){.header = s->header,
                                          .bytes = s->bytes,
                                          .end = completed->records.data + completed->records.len,
                                          .chunk = &completed->frame->chunk};
    if (s->watches_time)
        KRC_TRY(krc_source_watch_time(s, &item->batch, item->from, error));
    if (item->from < s->end)
        krc_item_show(item, s->end);
    else
        krc_item_end(item);
    return KRC_ANSWERED;
}

/* Whether `until` is reached.  A later position may be out of range, which only a fetch shows. */
static bool is_at_end(const struct krc_cluster_source *s, int64_t position)
{
    return position == s->end || (position > s->end && s->fetched) || s->base.is_sated;
}

static int show_item(struct krc_cluster_source *s, struct krc_item *item, krc_error *error)
{
    int64_t position = item->from, broken_last;
    item->type = KRC_ITEM_WAIT;
    drop_frame(s);
    note_discarded(s);
    if (s->end < 0 || krc_source_awaits_time(s)) {
        int rc = krc_source_find_end(s, position, error);
        if (rc <= 0)
            return rc;
    }
    if (is_at_end(s, position)) {
        krc_fetch_want(s->fetch, -1);
        item->type = KRC_ITEM_END;
        return KRC_ANSWERED;
    }
    int rc = have_batch(s, position, &broken_last, error);
    if (rc < 0)
        return krc_source_skip_broken(s, broken_last, rc, item, error);
    return rc == 0 ? krc_source_await_batch(s, item, error) : show_batch(s, item, error);
}

/* If an open transaction has set the end, the end may move once that transaction is decided. */
int krc_cluster_source_show(struct krc_source *source, bool settled, struct krc_item *item,
                            krc_error *error)
{
    struct krc_cluster_source *s = krc_cluster_source_of(source);
    (void)settled; /* only log directories need this argument */
    for (;;) {
        int rc = show_item(s, item, error);
        if (item->type != KRC_ITEM_END || rc < 0 || !krc_source_ends_at_transaction(s) ||
            item->from < s->end || source->is_sated)
            return rc;
        item->type = KRC_ITEM_WAIT;
        if ((rc = krc_source_check_hidden(s, item->from, error)) <= 0)
            return rc;
    }
}

const struct krc_batch_header *krc_cluster_source_peek(struct krc_source *source, int64_t position,
                                                       enum krc_peek purpose)
{
    struct krc_cluster_source *s = krc_cluster_source_of(source);
    const struct krc_batch_header *h = &s->header;
    int64_t broken_last;
    if (krc_source_awaits_time(s) &&
        (purpose == KRC_PEEK_TO_COMMIT || krc_source_ms_to_end(s) <= 0))
        return NULL;
    note_discarded(s);
    if (s->end <= position || krc_source_has_notice(s) ||
        have_batch(s, position, &broken_last, NULL) <= 0 || is_beyond_response(s, position))
        return NULL; /* `show` reports any error */
    if (!h->control)
        return s->watches_time && h->max_timestamp >= krc_until_time(source->until) ? NULL : h;
    /* The marker of a transaction that the broker's list has decided may raise an event. */
    bool is_late = krc_index_number(&s->fates.unseen, h->producer_id) != NULL;
    return is_late && purpose == KRC_PEEK_TO_READ ? NULL : h;
}

/* ---- Taking ---------------------------------------------------------------------------------- */

int krc_cluster_source_take(struct krc_source *source, struct krc_item *item, int rc,
                            krc_error *error)
{
    struct krc_cluster_source *s = krc_cluster_source_of(source);
    const struct krc_completed_fetch *completed = &s->fetch->completed[0];
    (void)error;
    if (rc <= 0 || item->batch.bytes == NULL)
        return rc;
    s->frame = completed->frame;
    krc_frame_hold(s->frame);
    if (krc_batch_shows_compaction(&s->header))
        s->gaps.traces_to = krc_greatest(s->gaps.traces_to, s->header.last_offset + 1);
    if (item->type == KRC_ITEM_PASSED && item->fate == KRC_CONTROL && s->header.transactional &&
        item->control_type <= KRC_CONTROL_COMMIT)
        krc_txn_fates_marker(&s->fates, item);
    finish_batch(s);
    if (completed->records.len == 0)
        end_completed(s, item->to);
    return rc;
}
