/*
 * Takes a partition's next batch from the fetch responses that have arrived, and decides what to do
 * if there is no batch.
 */
#include <stdio.h>
#include <string.h>

#include "consumer/source/cluster_source.h"
#include "base/bytes.h"
#include "kafka/records/finder.h"

/* ---- Completed fetches ------------------------------------------------------------------------
 * */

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
    _Static_assert(sizeof(struct krc_aborted) == sizeof(struct krc_fetch_aborted) &&
                       offsetof(struct krc_aborted, first_offset) ==
                           offsetof(struct krc_fetch_aborted, first_offset),
                   "the wire's list is the filter's");
    s->completed = completed->records.data;
    s->completed_len = completed->records.len;
    s->claimed = 0;
    s->previous_offset = -1;
    krc_aborted_begin(&s->fates.aborted, (struct krc_aborted *)(void *)completed->aborted,
                      (size_t)completed->aborted_count);
}

static void pass(struct krc_completed_fetch *completed, int32_t size)
{
    completed->records.data += size;
    completed->records.len -= (size_t)size;
}

/* Moves past the current batch.  Its memory is kept until the next call. */
static void finish_batch(struct krc_cluster_source *s, struct krc_completed_fetch *completed)
{
    s->previous = (struct krc_bytes){completed->records.data, (size_t)s->header.size};
    pass(completed, s->header.size);
    s->previous_offset = s->header.last_offset;
    s->completed = completed->records.data;
    s->bytes = NULL;
}

/* Finishes a completed fetch.  If it had nothing for the position, the next request is delayed. */
static void end_completed(struct krc_cluster_source *s, int64_t position)
{
    struct krc_partition_fetch *r = s->fetch;
    if (r->completed[0].end <= position && r->completed[0].end == r->completed[0].begin)
        krc_fetch_back_off(r);
    krc_fetch_drained(r);
    s->completed = NULL;
    s->bytes = NULL;
}

/*
 * Reports a batch whose offsets are wrong.  The checksum does not cover the base offset, and a
 * wrong base offset would look like a gap.
 */
KRC_COLD static int refuse_offsets(struct krc_cluster_source *s, const char *what, int64_t offset,
                                   krc_error *error)
{
    s->bytes = NULL;
    return krc_batch_fail(&s->header, error, KRC_E_CORRUPT, "these offsets are wrong: %s %lld",
                          what, (long long)offset);
}

/*
 * Detects a damaged base offset: a batch that overlaps one neighbour and leaves a gap to the other.
 */
static int check_order(struct krc_cluster_source *s, struct krc_bytes records, int64_t position,
                       krc_error *error)
{
    struct krc_batch_header *h = &s->header, next;
    bool may_be_high = h->base_offset > position;
    bool may_be_low = h->magic >= 2 && h->base_offset <= s->previous_offset;
    if (!may_be_high && !may_be_low)
        return KRC_OK;
    if (krc_batch_parse(records.data + h->size, records.len - (size_t)h->size, &next, NULL) != 1 ||
        next.base_offset <= position)
        return KRC_OK;
    if (may_be_high ? next.base_offset > h->last_offset : next.base_offset - 1 <= h->last_offset)
        return KRC_OK;
    int rc = refuse_offsets(s, "the next batch begins at", next.base_offset, error);
    h->last_offset = next.base_offset - 1; /* tells skip_broken where the batch ends */
    return rc;
}

/*
 * Sets s->bytes to the next batch that ends after the position.  Returns 1, or 0 if no such batch
 * has arrived.  Responses may begin with earlier batches.
 */
static int have_batch(struct krc_cluster_source *s, int64_t position, krc_error *error)
{
    struct krc_partition_fetch *r = s->fetch;
    while (s->bytes == NULL && r->completed_count > 0) {
        struct krc_completed_fetch *completed = &r->completed[0];
        if (completed->records.data != s->completed)
            begin_completed(s, completed);
        if (completed->records.len == 0 || completed->begin > position) {
            end_completed(s, position);
            continue;
        }
        int rc =
            krc_batch_parse(completed->records.data, completed->records.len, &s->header, error);
        if (rc == 0 || (rc > 0 && (size_t)s->header.size > completed->records.len)) {
            end_completed(s, position); /* the last batch is incomplete */
            continue;
        }
        if (rc > 0)
            KRC_TRY(check_order(s, completed->records, position, error));
        if (rc > 0 && s->header.last_offset < position) {
            if (s->header.control)
                krc_aborted_marker(&s->fates.aborted, s->header.producer_id, s->header.base_offset);
            finish_batch(s, completed);
            continue;
        }
        if (rc > 0)
            rc = krc_batch_check_crc(completed->records.data, &s->header, error);
        KRC_TRY(rc);
        s->bytes = completed->records.data;
    }
    return s->bytes != NULL;
}

/* ---- What is broken ------------------------------------------------------------------------- */

void krc_cluster_source_explain(struct krc_source *source, krc_error *error)
{
    struct krc_cluster_source *s = krc_cluster_source_of(source);
    const struct krc_partition_fetch *r = s->fetch;
    krc_error_in(error, "%s-%d, from %s", r->topic->name, (int)r->index, krc_fetch_broker(r));
}

/* The search for the next batch after a corrupt one. */
struct rest {
    const struct krc_completed_fetch *completed;
    int64_t position; /* the reader's position at the corrupt batch */
};

static bool may_begin(void *arg, int64_t at, const uint8_t *bytes, size_t len,
                      struct krc_batch_header *header)
{
    const struct rest *rest = arg;
    return krc_batch_parse(bytes, len, header, NULL) == 1 &&
           (uint64_t)header->size <= rest->completed->records.len - (uint64_t)at &&
           header->base_offset > rest->position;
}

static int accept(void *arg, int64_t at, int64_t end, krc_error *error)
{
    (void)arg, (void)at, (void)end, (void)error;
    return 1;
}

static bool is_good_at(const struct rest *rest, size_t at, struct krc_batch_header *header)
{
    const struct krc_bytes *records = &rest->completed->records;
    return at < records->len &&
           may_begin((void *)(uintptr_t)rest, (int64_t)at, records->data + at, records->len - at,
                     header) &&
           krc_batch_check_crc(records->data + at, header, NULL) >= 0;
}

/* Searches for the first valid batch.  Returns 1 if it was found, at byte `*at`. */
static int find_good(struct rest *rest, size_t *at, struct krc_batch_header *header,
                     krc_error *error)
{
    static const struct krc_finder_ops ops = {.may_begin = may_begin, .accept = accept};
    const struct krc_bytes *records = &rest->completed->records;
    struct krc_finder search;
    krc_finder_begin(&search, 1, &ops, rest);
    int rc = krc_finder_bytes(&search, records->data + 1, records->len - 1, true, error);
    *at = rc == 1 ? (size_t)search.found : records->len;
    krc_finder_end(&search);
    return rc == 1 ? krc_batch_parse(records->data + *at, records->len - *at, header, error) : rc;
}

/*
 * Finds where reading can continue after a corrupt batch, `*skip` bytes further on.  `*offset` is
 * the base offset of the next valid batch or, if the corrupt batch's header is plausible, the end
 * of the corrupt batch; -1: unknown.  The length in the header is trusted if a valid batch follows.
 */
static int resync_offset(const struct krc_completed_fetch *completed,
                         const struct krc_batch_header *broken, int64_t position, int64_t *offset,
                         size_t *skip, krc_error *error)
{
    struct rest rest = {.completed = completed, .position = position};
    struct krc_batch_header next;
    bool sized = broken->size > 0 && (size_t)broken->size <= completed->records.len;
    bool believable = sized && broken->last_offset >= position;
    bool is_last = sized && (size_t)broken->size == completed->records.len;
    int rc = sized && is_good_at(&rest, (size_t)broken->size, &next);
    *skip = rc == 1 ? (size_t)broken->size : completed->records.len;
    if (rc == 0 && !is_last)
        KRC_TRY(rc = find_good(&rest, skip, &next, error));
    if (rc == 1)
        *offset =
            believable && *skip == (size_t)broken->size && broken->last_offset < next.base_offset
                ? broken->last_offset + 1
                : next.base_offset;
    else
        *offset = believable ? broken->last_offset + 1 : -1;
    return KRC_OK;
}

/*
 * Returns whether corrupt headers have claimed too many bytes in total.  krc computes a checksum
 * over the size that a header claims, and many corrupt headers with large sizes would take
 * quadratic time.  Batches that are only damaged claim no more than the response has.
 */
static bool claim_too_much(struct krc_cluster_source *s,
                           const struct krc_completed_fetch *completed)
{
    enum { TIMES = 16 };
    bool sized = s->header.size > 0 && (size_t)s->header.size <= completed->records.len;
    s->claimed += sized ? (size_t)s->header.size : 0;
    return s->claimed / TIMES > s->completed_len;
}

KRC_COLD static int skip_broken(struct krc_cluster_source *s, struct krc_item *item, int rc,
                                krc_error *error)
{
    struct krc_completed_fetch *completed = &s->fetch->completed[0];
    size_t skip;
    int64_t to;
    krc_cluster_source_explain(&s->base, error);
    if (rc != KRC_E_CORRUPT || !s->base.config->skip_corrupt)
        return rc;
    if (claim_too_much(s, completed))
        return krc_fail(
            error, rc,
            "%s-%d cannot be read beyond offset %lld: the corrupt batches in one response from %s "
            "declare a total length of %zu bytes, many times the size of the response",
            s->fetch->topic->name, (int)s->fetch->index, (long long)item->from,
            krc_fetch_broker(s->fetch), s->claimed);
    snprintf(item->why, sizeof item->why, "%.500s", error->message);
    KRC_TRY(resync_offset(completed, &s->header, item->from, &to, &skip, error));
    if (to < 0)
        return rc;
    krc_set_passed(item, krc_least(to, s->end), KRC_SKIPPED);
    s->fates.gap_end = to;
    pass(completed, (int32_t)skip);
    s->completed = completed->records.data;
    return KRC_ANSWERED;
}

/* ---- What lies at a position ---------------------------------------------------------------- */

int krc_cluster_source_fate(struct krc_source *source, const struct krc_batch_header *header,
                            enum krc_txn_fate *fate, krc_error *error)
{
    struct krc_cluster_source *s = krc_cluster_source_of(source);
    return krc_txn_fates_of(&s->fates, s->fetch, header, fate, error);
}

/*
 * Returns whether the batch is at or after the last stable offset.  Under read_committed, such a
 * batch is never delivered, even if a broker sends it.
 */
static bool is_unstable(const struct krc_cluster_source *s)
{
    int64_t stable = s->fetch->completed[0].last_stable_offset;
    return krc_reads_committed(&s->base) && stable >= 0 && s->header.base_offset >= stable;
}

/* Whether a gap before the batch would reach the high watermark, which may be inside a batch. */
static bool skips_to_the_end(const struct krc_cluster_source *s, int64_t position)
{
    int64_t end = s->fetch->completed[0].high_watermark;
    return end >= 0 && s->header.base_offset >= end && s->header.base_offset > position;
}

/*
 * Finds the end offset that the isolation level shows.  It comes from the newest fetch response, or
 * else from ListOffsets, because Kafka 2.0.0 does not always report it.
 */
static int find_visible_end(struct krc_cluster_source *s, int64_t *end, krc_error *error)
{
    struct krc_partition_fetch *r = s->fetch;
    int64_t *known = krc_reads_committed(&s->base) ? &r->last_stable_offset : &r->high_watermark;
    if (*known < 0) {
        int rc = krc_source_ask_offset(s, KRC_TIMESTAMP_LATEST, krc_reads_committed(&s->base),
                                       known, error);
        if (rc <= 0)
            return rc;
    }
    *end = *known;
    return KRC_ANSWERED;
}

/* Returns whether reading ends at a timestamp that no record has reached yet. */
static bool awaits_time(const struct krc_cluster_source *s)
{
    return s->end == KRC_NO_END && krc_until_is_time(s->base.until);
}

/*
 * Schedules a query for when the end time is reached, because there may be no new record by then.
 */
KRC_COLD static int wait_for_time(struct krc_cluster_source *s, krc_error *error)
{
    enum { LONGEST_MS = 60000 }; /* the system clock may be changed meanwhile */
    struct krc_partition_fetch *r = s->fetch;
    int64_t ignored, wait_ms = krc_least(krc_source_ms_to_end(s), LONGEST_MS);
    int rc;
    do
        rc = krc_source_ask_offset(s, krc_until_time(s->base.until), krc_reads_committed(&s->base),
                                   &ignored, error);
    while (rc == KRC_ANSWERED);
    if (rc == KRC_NOT_YET)
        krc_query_put_off(&r->query, r->fetching->link->now_ms + wait_ms);
    return rc;
}

/* Handles the lack of a batch at the position: fetches more, or reports why there is no batch. */
static int await_batch(struct krc_cluster_source *s, struct krc_item *item, krc_error *error)
{
    struct krc_partition_fetch *r = s->fetch;
    int64_t end;
    item->type = KRC_ITEM_WAIT;
    krc_fetch_want(r, item->from);
    /* At or past the end offset, still allow one fetch, which shows whether the position is out of
     * range (is_at_end). */
    r->until = item->from < s->end ? s->end : item->from + 1;
    if (r->rc < 0)
        return krc_fetch_explain(r, error);
    if (r->out_of_range) {
        item->type = KRC_ITEM_OUT_OF_RANGE;
        return KRC_ANSWERED;
    }
    bool is_empty = krc_probe_at(&r->probe, item->from) != KRC_PROBE_NONE;
    bool has_tail = is_empty && krc_least(r->probe.end, krc_fetch_visible_end(r)) > item->from;
    s->fetched = s->fetched || is_empty;
    if (!s->fetched || (s->caught_up_at == item->from && !has_tail))
        return awaits_time(s) ? wait_for_time(s, error) : KRC_NOT_YET;
    if (item->from >= s->end) {
        krc_fetch_want(r, -1);
        item->type = KRC_ITEM_END;
        return KRC_ANSWERED;
    }
    int rc = find_visible_end(s, &end, error);
    if (rc <= 0)
        return rc;
    if (item->from < end)
        return is_empty ? krc_cluster_source_tail(s, item, error) : KRC_NOT_YET;
    s->caught_up_at = item->from;
    item->type = KRC_ITEM_CAUGHT_UP;
    return KRC_ANSWERED;
}

/*
 * Fetches a batch again that is beyond its response's last stable offset or high watermark.  A
 * broker takes these offsets before it reads the log, so new records may be beyond them, and the
 * next request has already asked for later offsets.  A batch that stays beyond the high watermark
 * is corrupt.
 */
KRC_COLD static int fetch_again(struct krc_cluster_source *s, struct krc_item *item,
                                krc_error *error)
{
    enum { CLUSTER_FETCH_REPEATS_MAX = 3 };
    int64_t end = s->fetch->completed[0].high_watermark;
    bool is_repeated = s->unstable_at == item->from;
    s->repeats = is_repeated && skips_to_the_end(s, item->from) ? s->repeats + 1 : 0;
    if (s->repeats >= CLUSTER_FETCH_REPEATS_MAX) {
        int rc = refuse_offsets(s, "the high watermark is", end, error);
        s->header.last_offset = -1; /* tells skip_broken that the batch's end is unknown */
        return skip_broken(s, item, rc, error);
    }
    krc_fetch_discard(s->fetch);
    if (is_repeated)
        krc_fetch_back_off(s->fetch);
    s->unstable_at = item->from;
    return await_batch(s, item, error);
}

/* Passes a transaction marker to s->fates, which tracks the outcomes of transactions. */
static void note_marker(struct krc_cluster_source *s, struct krc_item *item)
{
    int type;
    if (item->type == KRC_ITEM_PASSED && item->fate == KRC_CONTROL && s->header.transactional &&
        krc_batch_control_type(s->bytes, &s->header, &type, NULL) == KRC_OK && type <= 1)
        krc_txn_fates_marker(&s->fates, item, type == 1);
}

static int take(struct krc_cluster_source *s, struct krc_buffer *scratch, struct krc_item *item,
                krc_error *error)
{
    struct krc_completed_fetch *completed = &s->fetch->completed[0];
    s->fetched = true;
    if (s->gaps.tail.step != KRC_TAIL_NONE || s->fetch->tail_advice != NULL)
        krc_source_forget_tail(s);
    item->type = KRC_ITEM_END;
    if (item->from >= s->end)
        return KRC_ANSWERED;
    if (is_unstable(s) || skips_to_the_end(s, item->from))
        return fetch_again(s, item, error);
    if (s->header.base_offset < completed->high_watermark &&
        s->header.last_offset >= completed->high_watermark)
        s->crossed_to = s->header.last_offset + 1;
    if (s->has_new_leader && item->from <= s->fetch->log_start_offset)
        /* Markers may be missing before this offset, because earlier batches may have come from a
         * log that has diverged. */
        s->fates.gap_end = item->from;
    s->has_new_leader = false;
    bool awaits = false;
    if (s->header.transactional && krc_reads_committed(&s->base))
        KRC_TRY(krc_txn_fates_await(&s->fates, s->fetch, &s->header, &awaits, error));
    if (awaits) {
        item->type = KRC_ITEM_WAIT;
        return KRC_NOT_YET;
    }
    struct krc_batch_view view = {.header = s->header,
                                  .bytes = s->bytes,
                                  .end = completed->records.data + completed->records.len,
                                  .chunk = &completed->frame->chunk};
    if (s->watches_time)
        KRC_TRY(krc_source_watch_time(s, &view, item->from, error));
    if (item->from >= s->end)
        return KRC_ANSWERED;
    bool taken = false;
    int rc =
        krc_item_of_batch(&s->base.filter, &s->base, &view, s->end, scratch, item, &taken, error);
    if (!taken)
        return rc;
    s->frame = completed->frame;
    krc_frame_hold(s->frame);
    krc_source_note_compaction(s, &view.header);
    note_marker(s, item);
    finish_batch(s, completed);
    if (completed->records.len == 0)
        end_completed(s, item->to);
    return rc;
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

/* Whether `until` is reached.  A later position may be out of range, which only a fetch shows. */
static bool is_at_end(const struct krc_cluster_source *s, int64_t position)
{
    return position == s->end || (position > s->end && s->fetched) ||
           s->base.filter.records_left <= 0;
}

/* Returns whether a valid, stable batch before the reader's end has arrived. */
static bool has_batch_at_hand(struct krc_cluster_source *s, int64_t position)
{
    krc_error ignored; /* the next fetch reports the error */
    note_discarded(s);
    bool has_one = s->end > position && !s->fetch->new_epoch &&
                   krc_uuid_equal(&s->fetch->topic->id, &s->fetch->seen_topic_id) &&
                   have_batch(s, position, &ignored) > 0 && !is_unstable(s);
    bool may_end = has_one && s->watches_time && !s->header.control &&
                   s->header.max_timestamp >= krc_until_time(s->base.until);
    return has_one && !may_end;
}

const struct krc_batch_header *krc_cluster_source_peek(struct krc_source *source, int64_t position)
{
    struct krc_cluster_source *s = krc_cluster_source_of(source);
    return !awaits_time(s) && has_batch_at_hand(s, position) ? &s->header : NULL;
}

/* The marker of a transaction that the broker's list has decided may raise an event. */
bool krc_cluster_source_has_next(struct krc_source *source, int64_t position)
{
    struct krc_cluster_source *s = krc_cluster_source_of(source);
    return has_batch_at_hand(s, position) && !skips_to_the_end(s, position) &&
           !(s->header.control && krc_index_number(&s->fates.unseen, s->header.producer_id));
}

static inline int fetch_item(struct krc_cluster_source *s, int64_t position,
                             struct krc_buffer *scratch, struct krc_item *item, krc_error *error)
{
    /* The volatile size forces a call of memset, because GCC's inline version is slow to start. */
    volatile size_t size = offsetof(struct krc_item, why);
    memset(item, 0, size);
    krc_item_begin(item, position);
    item->type = KRC_ITEM_WAIT;
    drop_frame(s);
    note_discarded(s);
    if (awaits_time(s) && s->base.filter.sequel == NULL && krc_source_ms_to_end(s) <= 0)
        s->end = s->fetch->high_watermark = -1; /* the last fetch may be older than the end time */
    if (s->end < 0) {
        int rc = krc_source_find_end(s, position, error);
        if (rc <= 0)
            return rc;
    }
    if (is_at_end(s, position)) {
        krc_fetch_want(s->fetch, -1);
        item->type = KRC_ITEM_END;
        return KRC_ANSWERED;
    }
    int rc = have_batch(s, position, error);
    if (rc < 0)
        return skip_broken(s, item, rc, error);
    return rc == 0 ? await_batch(s, item, error) : take(s, scratch, item, error);
}

int krc_cluster_source_fetch(struct krc_source *source, int64_t position, bool settled,
                             struct krc_buffer *scratch, struct krc_item *item, krc_error *error)
{
    struct krc_cluster_source *s = krc_cluster_source_of(source);
    (void)settled; /* only log directories need this argument */
    for (;;) {
        int rc = fetch_item(s, position, scratch, item, error);
        if (item->type != KRC_ITEM_END || rc < 0 || !krc_source_ends_at_transaction(s) ||
            position < s->end || source->filter.records_left <= 0)
            return rc;
        item->type = KRC_ITEM_WAIT;
        if ((rc = krc_source_check_hidden(s, position, error)) <= 0)
            return rc;
    }
}
