/*
 * Chooses the offset that a commit may store, and finds the batch that keeps it from going further.
 */
#include "offsets/work.h"

static const struct krc_choice nothing = {.mark.offset = -1};

/*
 * Returns whether a seek has skipped the batch.  A committed skip is final, because only a seek
 * moves the committed offset back.
 */
static bool is_skipped(const struct krc_work *work, const struct krc_delivery *d)
{
    if (d->state == KRC_DELIVERY_DOUBTFUL)
        return !work->has_workers || d->unfinished < krc_work_committed_offset(work);
    return d->state == KRC_DELIVERY_FORGOTTEN;
}

/* The lowest unfinished batch that the position has jumped past; NULL: none. */
static const struct krc_delivery *first_overtaken(const struct krc_work *work)
{
    const struct krc_delivery *first = NULL;
    int64_t below = krc_work_target(work);
    for (const struct krc_delivery *d = work->overtaken; d != NULL && d->from < below; d = d->next)
        if (!is_skipped(work, d) && d->unfinished < below) {
            first = d;
            /* If the offset was delivered twice, the later entry is newer. */
            below = d->unfinished + 1;
        }
    return first;
}

static struct krc_work_mark bare_mark(int64_t offset, int32_t epoch)
{
    return (struct krc_work_mark){offset, epoch, {.from = offset, .to = offset}};
}

static struct krc_work_mark acknowledged_mark(const struct krc_work *work)
{
    const struct krc_offsets *o = work->offsets;
    return (struct krc_work_mark){o->acknowledged, o->acked_epoch,
                                  krc_account_join(&work->base, &o->acked)};
}

struct krc_work_mark krc_work_mark_at(const struct krc_work *work, int64_t offset,
                                      krc_count_fn *count)
{
    const struct krc_delivery *d = work->current;
    int32_t epoch = krc_offsets_epoch_before(work->offsets, offset);
    if (offset == work->offsets->acknowledged)
        return acknowledged_mark(work);
    while (d != NULL && d->to < offset)
        d = d->next;
    bool is_gapless = offset >= work->gapless.from.offset && offset <= work->gapless.to;
    if (!is_gapless && (d == NULL || offset < d->marked.offset))
        return bare_mark(offset, epoch);
    struct krc_work_mark mark = is_gapless ? work->gapless.from : d->marked;
    int64_t delivered = offset - mark.offset;
    if (!is_gapless && delivered > 0 && krc_delivery_has_gaps(d)) {
        if (d->records == NULL || count == NULL)
            return bare_mark(offset, epoch);
        delivered = count(d->records, mark.offset, offset);
    }
    krc_work_mark_move(&mark, offset, epoch, delivered);
    mark.account = krc_account_join(&work->base, &mark.account);
    return mark;
}

/* Returns whether the number of records in the finished part of a batch is unknown. */
static bool is_uncounted(const struct krc_delivery *d)
{
    return d != NULL && d->unfinished > d->marked.offset && krc_delivery_has_gaps(d);
}

/* Returns the committable offset below which every offset is finished or skipped. */
static struct krc_work_mark frontier(const struct krc_work *work, const struct krc_delivery *held,
                                     bool needs_account)
{
    if (held == NULL)
        return needs_account && is_uncounted(work->current)
                   ? acknowledged_mark(work)
                   : krc_work_mark_at(work, krc_work_finished(work), NULL);
    bool is_exact = held->marked.offset == held->unfinished;
    return is_exact || needs_account ? held->marked : bare_mark(held->unfinished, held->epoch);
}

static struct krc_choice forward_only(const struct krc_work *work, struct krc_work_mark mark)
{
    return mark.offset > krc_work_committed_offset(work) ? (struct krc_choice){mark, false}
                                                         : nothing;
}

/*
 * Chooses the commit for a partition with no finished batch.  The application may be committing
 * through a transactional producer, so the choice is tentative: it must not replace the
 * application's offset.
 */
static struct krc_choice without_work(const struct krc_work *work, struct krc_work_mark mark,
                                      struct krc_commit_rules rules)
{
    const struct krc_offsets *o = work->offsets;
    bool was_located = krc_work_committed_offset(work) < 0 || o->acked.lost > 0;
    bool has_passed = mark.offset > o->start;
    if (work->progress == KRC_PROGRESS_SOUGHT && rules.keeps_start && work->origin >= 0)
        mark = bare_mark(work->origin, -1);
    else if (work->progress != KRC_PROGRESS_NONE ||
             !((rules.keeps_start && was_located) || (rules.keeps_passed && has_passed)))
        return nothing;
    struct krc_choice choice = forward_only(work, mark);
    choice.is_tentative = choice.mark.offset >= 0;
    return choice;
}

/*
 * Chooses the commit while a seek to the log end is still looking up its target.  Only the work
 * from before the seek counts.
 */
static struct krc_choice before_seek_to_end(const struct krc_work *work, bool needs_account)
{
    const struct krc_delivery *held = first_overtaken(work);
    if (work->progress != KRC_PROGRESS_BEFORE_SEEK)
        return nothing;
    bool is_held = held != NULL && held->unfinished <= work->limit.offset;
    return forward_only(work, is_held ? frontier(work, held, needs_account) : work->limit);
}

static bool is_all_committed(const struct krc_work *work)
{
    return krc_work_finished(work) == (work->pinned >= 0 ? work->pinned : work->offsets->committed);
}

struct krc_choice krc_work_choose(const struct krc_work *work, struct krc_commit_rules rules)
{
    const struct krc_offsets *o = work->offsets;
    if (krc_work_target(work) == INT64_MAX)
        return before_seek_to_end(work, rules.needs_account);
    if (o->position < 0 || is_all_committed(work))
        return nothing;
    const struct krc_delivery *held = first_overtaken(work);
    struct krc_work_mark mark = frontier(work, held, rules.needs_account);
    if (held == NULL && (rules.is_asked || work->progress == KRC_PROGRESS_SINCE_SEEK))
        return work->pinned >= 0 ? forward_only(work, mark) : (struct krc_choice){mark, false};
    if (work->progress < KRC_PROGRESS_BEFORE_SEEK)
        return rules.is_asked ? nothing : without_work(work, mark, rules);
    if (work->progress == KRC_PROGRESS_BEFORE_SEEK && work->limit.offset < mark.offset &&
        work->limit.offset < o->start)
        mark = work->limit;
    return forward_only(work, mark);
}

/* An application that names its offsets acknowledges nothing, so its commits show what it has finished. */
static void count_named(struct krc_work *work, int64_t offset)
{
    const struct krc_offsets *o = work->offsets;
    krc_interval_add(&work->finished.in_order, o->start,
                     offset < o->delivered_to ? offset : o->delivered_to);
    for (const struct krc_delivery *d = work->overtaken; d != NULL; d = d->next)
        krc_interval_add(&work->finished.late, d->unfinished, offset < d->to ? offset : d->to);
    krc_work_finish_passed(work, offset);
    krc_work_foreign(work);
}

bool krc_work_committed(struct krc_work *work, int64_t offset, enum krc_commit_origin origin)
{
    const struct krc_offsets *o = work->offsets;
    bool is_read = origin == KRC_CHOSEN && o->position >= 0 && offset >= o->start;
    bool pins = is_read ? offset > o->acknowledged : origin == KRC_NAMED || work->pinned >= 0;
    work->committed = offset;
    work->pinned = pins ? offset : -1;
    work->origin = -1;
    if (origin == KRC_NAMED)
        count_named(work, offset);
    return is_read && !pins;
}

void krc_work_foreign(struct krc_work *work)
{
    if (work->progress < KRC_PROGRESS_FOREIGN)
        work->progress = KRC_PROGRESS_FOREIGN;
}

bool krc_work_is_fully_committed(const struct krc_work *work)
{
    return work->current == NULL && work->offsets->position >= 0 && is_all_committed(work);
}

struct krc_hold krc_work_hold(const struct krc_work *work, bool needs_account)
{
    const struct krc_delivery *d = first_overtaken(work);
    if (d != NULL)
        return (struct krc_hold){d->holder != NULL ? KRC_HOLD_OVERTAKEN : KRC_HOLD_RELEASED,
                                 d->unfinished};
    if (needs_account && is_uncounted(work->current))
        return (struct krc_hold){KRC_HOLD_UNCOUNTED, work->current->marked.offset};
    if ((d = work->current) != NULL)
        return (struct krc_hold){d->holder != NULL ? KRC_HOLD_OUT : KRC_HOLD_RELEASED,
                                 d->unfinished};
    bool is_unconfirmed = work->progress == KRC_PROGRESS_BEFORE_SEEK && work->limit.offset >= 0 &&
                          work->limit.offset < work->offsets->start &&
                          krc_work_committed_offset(work) < work->offsets->start;
    return (struct krc_hold){is_unconfirmed ? KRC_HOLD_SEEK : KRC_HOLD_NONE, work->limit.offset};
}

bool krc_work_is_waiting(const struct krc_work *work, struct krc_hold hold)
{
    const struct krc_offsets *o = work->offsets;
    const struct krc_delivery *d = work->current;
    while (d != NULL && d->state != KRC_DELIVERY_DONE)
        d = d->next;
    return d != NULL || (hold.offset < o->start && o->acked.delivered > 0);
}
