/*
 * Applies the application's acknowledgements, seeks, retries and rollbacks to its unfinished
 * batches.
 */
#include "offsets/work.h"

#include "base/bytes.h"

/* ---- Acknowledge ---------------------------------------------------------------------------- */

static void finish_part(struct krc_delivery *d, int64_t offset, krc_count_fn *count)
{
    if (offset <= d->unfinished)
        return;
    d->unfinished = offset;
    bool has_gaps = krc_delivery_has_gaps(d);
    if (d->records == NULL && (has_gaps || krc_delivery_is_current(d)))
        return;
    int64_t from = d->marked.offset;
    krc_work_mark_move(&d->marked, offset, d->epoch,
                       has_gaps ? count(d->records, from, offset) : offset - from);
}

/* Removes the finished batches at the head of the list, and acknowledges up to the finished part of
 * the next batch. */
static int advance(struct krc_work *work, krc_error *error)
{
    struct krc_offsets *o = work->offsets;
    struct krc_offset_update nothing;
    while (work->current != NULL && work->current->state == KRC_DELIVERY_DONE) {
        work->last_ack = work->current->to;
        krc_interval_add(&work->finished.in_order, work->current->from, work->current->to);
        krc_work_remove(work, work->current);
    }
    if (work->finished.ahead.to <= work->finished.in_order.to &&
        work->finished.ahead.from >= work->finished.in_order.from)
        work->finished.ahead = (struct krc_interval){0};
    work->progress = KRC_PROGRESS_SINCE_SEEK;
    struct krc_work_mark mark =
        work->current != NULL ? work->current->marked : krc_position_mark(o);
    struct krc_offset_event event = {.type = KRC_ON_ACK,
                                     .match = o->seek_generation,
                                     .offset = mark.offset,
                                     .epoch = mark.epoch,
                                     .account = mark.account};
    return mark.offset > o->acknowledged ? krc_offsets_step(o, &event, &nothing, error) : KRC_OK;
}

/*
 * Updates `progress` for a batch that was delivered before the last seek or retry, but finished
 * after it.  The batch counts for the period in which it was delivered.
 */
static void count_overtaken(struct krc_work *work, const struct krc_delivery *d, int64_t to)
{
    bool is_sought = d->state != KRC_DELIVERY_REWOUND && d->state != KRC_DELIVERY_ABANDONED;
    krc_interval_add(is_sought ? &work->finished.late : &work->finished.ahead, d->unfinished, to);
    if (d->state == KRC_DELIVERY_REWOUND)
        work->progress = KRC_PROGRESS_SINCE_SEEK;
    else if (work->progress < KRC_PROGRESS_BEFORE_SEEK && d->unfinished < work->limit.offset)
        work->progress = KRC_PROGRESS_BEFORE_SEEK;
}

/*
 * Applies an acknowledgement to the batches from before the last seek, retry or truncation, and
 * returns whether it affected any.  An offset beyond the target of that move belongs to a newer
 * batch, whose worker knows nothing of older batches, so it does not finish batches that the
 * application still holds.
 */
static bool ack_overtaken(struct krc_work *work, int64_t offset, krc_count_fn *count)
{
    bool any = false, is_beyond_target = offset > krc_work_target(work);
    if (is_beyond_target && work->abandoned == 0)
        return false;
    for (struct krc_delivery *d = work->overtaken, *next; d != NULL && d->from < offset; d = next) {
        next = d->next;
        if (d->unfinished >= offset || (is_beyond_target && d->holder != NULL))
            continue;
        any = true;
        count_overtaken(work, d, krc_least(offset, d->to));
        if (offset < d->to)
            finish_part(d, offset, count);
        else
            krc_work_step(work, d, KRC_DELIVERY_ON_FINISH);
    }
    return any;
}

int krc_work_ack(struct krc_work *work, int64_t offset, krc_count_fn *count, krc_error *error)
{
    const struct krc_offsets *o = work->offsets;
    if (offset > o->position && offset <= work->retried.to) {
        ack_overtaken(work, work->retried.from, count);
        return KRC_OK;
    }
    if (krc_work_target(work) == INT64_MAX)
        return offset <= work->read_to && ack_overtaken(work, offset, count) ? KRC_OK
                                                                             : KRC_E_INVALID;
    /* Repeating the last acknowledgement is valid, although krc has also acknowledged the
     * transaction markers after it. */
    if (offset > o->start && offset < o->acknowledged)
        return offset == work->last_ack ? KRC_OK : KRC_E_INVALID;
    if (offset > o->position)
        return KRC_E_INVALID;
    bool is_overtaken = ack_overtaken(work, offset, count);
    if (offset < o->acknowledged)
        return is_overtaken ? KRC_OK : KRC_E_INVALID;
    krc_work_finish_passed(work, offset);
    if (work->current != NULL)
        krc_interval_add(&work->finished.in_order, work->current->from,
                         krc_least(offset, o->delivered_to));
    while (work->current != NULL && work->current->to <= offset)
        krc_work_remove(work, work->current);
    if (work->current != NULL)
        finish_part(work->current, offset, count);
    work->last_ack = offset;
    return advance(work, error);
}

int krc_work_ack_released(struct krc_work *work, int64_t offset, krc_error *error)
{
    struct krc_delivery *d = work->current;
    if (d == NULL || offset <= d->marked.offset || krc_delivery_has_gaps(d))
        return 1;
    /* The delivery may have been merged from batches with different epochs. */
    int32_t epoch = krc_offsets_epoch_before(work->offsets, offset);
    krc_work_mark_move(&d->marked, offset, epoch, offset - d->marked.offset);
    return advance(work, error);
}

int krc_work_done(struct krc_work *work, struct krc_delivery *d, krc_error *error)
{
    work->has_workers = true;
    if (d == NULL)
        return KRC_OK;
    bool is_oldest = d == work->current;
    for (struct krc_delivery *next; d != NULL; d = next) {
        next = d->next_part;
        if (!krc_delivery_is_current(d))
            count_overtaken(work, d, d->to);
        else if (!is_oldest)
            krc_interval_add(&work->finished.ahead, d->from, d->to);
        krc_work_step(work, d, KRC_DELIVERY_ON_FINISH);
    }
    return is_oldest ? advance(work, error) : KRC_OK;
}

/* ---- Jump ----------------------------------------------------------------------------------- */

/* The first batch that was released unfinished, and will not be delivered again; NULL: none. */
static const struct krc_delivery *first_released(const struct krc_work *work)
{
    const struct krc_delivery *first = work->current;
    while (first != NULL && first->state != KRC_DELIVERY_RELEASED)
        first = first->next;
    for (const struct krc_delivery *d = work->overtaken; d != NULL; d = d->next)
        if (d->state == KRC_DELIVERY_ABANDONED && d->unfinished < krc_work_target(work) &&
            (first == NULL || d->unfinished <= first->unfinished))
            first = d;
    return first;
}

static struct krc_work_mark whole_mark(const struct krc_work *work, const struct krc_delivery *d)
{
    if (d != NULL && krc_delivery_is_current(d) && d->unfinished > d->marked.offset)
        return krc_work_mark_at(work, d->unfinished, NULL);
    struct krc_work_mark mark = d != NULL ? d->marked : krc_position_mark(work->offsets);
    if (d == NULL || krc_delivery_is_current(d))
        mark.account = krc_account_join(&work->base, &mark.account);
    return mark;
}

/* Returns whether the previous seek skipped offsets, and no work was finished since then. */
static bool keeps_limit(const struct krc_work *work)
{
    bool has_earlier_work = work->progress == KRC_PROGRESS_BEFORE_SEEK ||
                            (work->progress != KRC_PROGRESS_SINCE_SEEK && work->overtaken != NULL);
    return has_earlier_work && work->limit.offset >= 0 &&
           (work->limit.offset < work->offsets->start || work->offsets->position < 0);
}

/* Returns the first part of the newest current batch, or NULL. */
static struct krc_delivery *newest_batch(const struct krc_work *work)
{
    struct krc_delivery *newest = work->current;
    for (const struct krc_delivery *d = newest; d != NULL; d = d->next)
        if (d->next != d->next_part)
            newest = d->next;
    return newest;
}

/* Assumes that only the variable of a loop still refers to the batch. */
static void forget_batch(struct krc_delivery *first, int64_t target)
{
    const struct krc_delivery *last = first;
    while (last->next_part != NULL)
        last = last->next_part;
    bool is_inside = target > first->from && target <= last->to;
    for (struct krc_delivery *d = first; d != NULL; d = d->next_part)
        d->state = is_inside ? KRC_DELIVERY_FORGOTTEN : KRC_DELIVERY_DOUBTFUL;
}

void krc_work_seek(struct krc_work *work, int64_t target, bool is_garbage_collected)
{
    const struct krc_offsets *o = work->offsets;
    struct krc_delivery *newest = newest_batch(work);
    bool forgets =
        is_garbage_collected && !work->has_workers && newest != NULL && newest->holder != NULL;
    if (!keeps_limit(work))
        work->limit = whole_mark(work, first_released(work));
    /* Such a seek only repeats the assignment. */
    bool begins_anew = target == KRC_STORED && !work->has_delivered;
    if (work->progress == KRC_PROGRESS_NONE && !begins_anew) {
        work->origin = krc_work_committed_offset(work) < 0 ? o->start : -1;
        work->progress = KRC_PROGRESS_SOUGHT;
    } else if (work->progress == KRC_PROGRESS_SINCE_SEEK) {
        work->progress = KRC_PROGRESS_BEFORE_SEEK;
    }
    krc_work_jump(work, &o->account, KRC_DELIVERY_ON_SEEK);
    if (forgets)
        forget_batch(newest, target);
    work->pinned = work->retried.to = -1;
    work->base = (struct krc_account){.from = -1, .to = -1};
}

static int64_t delivered_to(const struct krc_work *work)
{
    int64_t end = work->offsets->position;
    for (const struct krc_delivery *d = work->overtaken; d != NULL; d = d->next)
        end = krc_greatest(end, d->to);
    return end;
}

/* A retry must skip no records, so it also rewinds to earlier batches that were released
 * unfinished. */
int64_t krc_work_retry(struct krc_work *work, struct krc_delivery *d)
{
    const struct krc_offsets *o = work->offsets;
    work->has_workers = true;
    if (d == NULL || (!krc_delivery_is_current(d) && d->unfinished >= krc_work_target(work)))
        return -1;
    if (d->state >= KRC_DELIVERY_FORGOTTEN && d->unfinished < krc_work_committed_offset(work))
        /* A seek has skipped this batch, and a later offset is committed.  A retry must not move
         * the committed offset back. */
        return -1;
    const struct krc_delivery *first = first_released(work);
    if (first == NULL || d->unfinished < first->unfinished)
        first = d;
    int64_t offset = first->unfinished;
    struct krc_account base = whole_mark(work, first).account;
    bool is_rereading = o->position < work->retried.to;
    work->retried.from = is_rereading ? krc_least(work->retried.from, offset) : offset;
    work->retried.to = krc_greatest(work->retried.to, delivered_to(work));
    krc_work_jump(work, &o->account, KRC_DELIVERY_ON_REWIND);
    work->base = base;
    return offset;
}

void krc_work_roll_back(struct krc_work *work)
{
    krc_work_recreated(work);
    work->progress = KRC_PROGRESS_NONE;
}

void krc_work_resume(struct krc_work *work, const struct krc_offsets *before, int64_t committed)
{
    *work->offsets = *before;
    work->offsets->committed = committed;
    KRC_CHECK(krc_offsets_invariant(work->offsets));
}
