/*
 * Keeps the lists of batches that were delivered but are not acknowledged, and updates them when
 * the position jumps.
 */
#include "offsets/work.h"

#include "base/inline.h"
#include "base/list.h"

enum { MERGE_AT = 32 };

static const struct krc_account no_account = {.from = -1, .to = -1};

void krc_work_init(struct krc_work *work, struct krc_offsets *offsets, struct krc_delivery **spare)
{
    *work = (struct krc_work){.offsets = offsets,
                              .last = &work->current,
                              .spare = spare,
                              .merge_at = MERGE_AT,
                              .limit.offset = -1,
                              .base = no_account,
                              .origin = -1,
                              .committed = -1,
                              .pinned = -1,
                              .retried = {-1, -1},
                              .gapless.to = -1};
}

static const char *check_delivery(const struct krc_delivery *d)
{
    if (d->marked.offset < d->from || d->unfinished < d->marked.offset || d->to <= d->unfinished)
        return "a delivery is unfinished somewhere inside its batch";
    return d->holder != NULL && *d->holder != d ? "a batch that is out knows its delivery" : NULL;
}

const char *krc_work_check(const struct krc_work *work)
{
    const char *why = NULL;
    size_t count = 0, abandoned = 0;
    for (const struct krc_delivery *d = work->current; d != NULL && !why; d = d->next) {
        count += d->next_part == NULL;
        why = !krc_delivery_is_current(d) || (d->next != NULL && d->to > d->next->from)
                  ? "current deliveries follow each other"
                  : check_delivery(d);
    }
    for (const struct krc_delivery *d = work->overtaken; d != NULL && !why; d = d->next) {
        abandoned += d->state == KRC_DELIVERY_ABANDONED;
        why = krc_delivery_is_current(d)                   ? "overtaken deliveries are not current"
              : d->next != NULL && d->from > d->next->from ? "overtaken deliveries are sorted"
                                                           : check_delivery(d);
    }
    if (why == NULL && abandoned != work->abandoned)
        return "abandoned deliveries are counted";
    return why == NULL && count != work->count ? "current deliveries are counted" : why;
}

/* ---- Lists ---------------------------------------------------------------------------------- */

static void unlink_delivery(struct krc_work *work, struct krc_delivery *d)
{
    if (work->last == &d->next)
        work->last = d->back;
    work->count -= krc_delivery_is_current(d) && d->next_part == NULL;
    work->abandoned -= d->state == KRC_DELIVERY_ABANDONED;
    KRC_LIST_REMOVE(d, next, back);
}

void krc_work_give(struct krc_work *work, struct krc_delivery *memory)
{
    memory->next = *work->spare;
    *work->spare = memory;
}

static void unlink_part(struct krc_delivery *d)
{
    KRC_LIST_REMOVE(d, next_part, holder);
    d->next_part = NULL;
}

KRC_INLINE void krc_work_remove(struct krc_work *work, struct krc_delivery *d)
{
    unlink_delivery(work, d);
    if (d->holder != NULL)
        unlink_part(d);
    krc_work_give(work, d);
}

void krc_work_close(struct krc_work *work)
{
    while (work->current != NULL)
        krc_work_remove(work, work->current);
    while (work->overtaken != NULL)
        krc_work_remove(work, work->overtaken);
}

/* Extends a current delivery by the one after it. */
static void absorb_next(struct krc_work *work, struct krc_delivery *d)
{
    d->to = d->next->to;
    d->epoch = d->next->epoch;
    d->delivered += d->next->delivered;
    krc_work_remove(work, d->next);
}

void krc_work_join_parts(struct krc_work *work, struct krc_delivery *first)
{
    size_t count = work->count;
    while (krc_delivery_is_current(first) && first->next_part != NULL)
        absorb_next(work, first);
    work->count = count;
}

/* Merges adjacent released batches with offset ranges of similar size.  If the application holds no
 * batch, at most half of the entries remain. */
__attribute__((noinline)) static void merge_released(struct krc_work *work)
{
    int64_t width = (work->offsets->delivered_to - work->current->from) / (MERGE_AT / 4);
    for (struct krc_delivery *d = work->current, *next; (next = d->next) != NULL;) {
        if (d->holder != NULL || next->holder != NULL || d->state != next->state ||
            next->to - d->from > width)
            d = next;
        else
            absorb_next(work, d);
    }
    if (work->count > work->merge_at / 4 * 3)
        work->merge_at *= 2;
}

bool krc_work_needs_memory(struct krc_work *work, size_t kept)
{
    KRC_CHECK(krc_work_check(work));
    if (work->count >= work->merge_at && work->count > kept)
        merge_released(work);
    return *work->spare == NULL;
}

/* ---- Events --------------------------------------------------------------------------------- */

/*
 * Applies an event to a delivered batch.  If a seek or a rewind overtakes the batch, its entry is
 * inserted at `place` in work->overtaken.
 */
static KRC_INLINE void step_at(struct krc_work *work, struct krc_delivery *d,
                               enum krc_delivery_event event, struct krc_delivery **place)
{
    static const uint8_t table[][KRC_DELIVERY_EVENT_COUNT] = {
#define ROW(in, finish, release, give_up, seek, rewind)                                           \
    [KRC_DELIVERY_##in] = {KRC_DELIVERY_##finish, KRC_DELIVERY_##release, KRC_DELIVERY_##give_up, \
                           KRC_DELIVERY_##seek, KRC_DELIVERY_##rewind},
        KRC_DELIVERY_TABLE(ROW)
#undef ROW
    };
    enum krc_delivery_state state = table[d->state][event];
    if (state == KRC_DELIVERY_GONE) {
        krc_work_remove(work, d);
        return;
    }
    if (krc_delivery_is_current(d) && state > KRC_DELIVERY_DONE) {
        unlink_delivery(work, d);
        KRC_LIST_INSERT(place, d, next, back);
        d->marked.account = krc_account_join(&work->base, &d->marked.account);
    }
    work->abandoned += state == KRC_DELIVERY_ABANDONED && d->state != state;
    d->state = state;
}

KRC_INLINE void krc_work_step(struct krc_work *work, struct krc_delivery *d,
                              enum krc_delivery_event event)
{
    step_at(work, d, event, &work->overtaken);
}

void krc_work_deliver(struct krc_work *work, const struct krc_work_mark *before,
                      const void *records, struct krc_delivery **holder)
{
    const struct krc_offsets *o = work->offsets;
    struct krc_delivery *d = *holder = *work->spare;
    *work->spare = d->next;
    d->holder = holder; /* set each field: clearing the struct first is slow */
    d->next_part = NULL;
    d->records = records;
    d->state = KRC_DELIVERY_OUT;
    d->epoch = o->epoch;
    d->from = d->unfinished = before->offset;
    d->to = o->position;
    d->delivered = o->account.delivered - before->account.delivered;
    d->marked = *before;
    KRC_LIST_INSERT(work->last, d, next, back);
    work->last = &d->next;
    work->count++;
    work->has_delivered = true;
    if (d->from != work->gapless.to)
        work->gapless.from = *before;
    work->gapless.to = krc_delivery_has_gaps(d) ? -1 : d->to;
}

void krc_work_deliver_part(struct krc_work *work, const struct krc_work_mark *before,
                           struct krc_delivery *last)
{
    krc_work_deliver(work, before, last->records, &last->next_part);
    work->count--;
}

void krc_work_release(struct krc_work *work, struct krc_delivery *d, bool is_revoked)
{
    int64_t start = work->offsets->start;
    work->count += d->next_part != NULL && krc_delivery_is_current(d); /* it now stands alone */
    unlink_part(d);
    d->records = NULL;
    if (!krc_delivery_is_current(d) && start >= 0 && d->unfinished >= start)
        krc_work_remove(work, d); /* the batch's unfinished records will be delivered again */
    else
        krc_work_step(work, d, is_revoked ? KRC_DELIVERY_ON_GIVE_UP : KRC_DELIVERY_ON_RELEASE);
}

/* If a record was delivered twice, only the newer delivery counts. */
void krc_work_jump(struct krc_work *work, const struct krc_account *read,
                   enum krc_delivery_event event)
{
    for (struct krc_delivery *d = work->overtaken, *next; d != NULL; d = next) {
        next = d->next;
        if (d->unfinished >= read->from && d->unfinished < read->to)
            d->unfinished = read->to;
        if (d->unfinished >= d->to)
            krc_work_remove(work, d);
        else
            krc_work_step(work, d, event);
    }
    for (struct krc_delivery **place = &work->overtaken; work->current != NULL;) {
        while (*place != NULL && (*place)->from <= work->current->from)
            place = &(*place)->next;
        step_at(work, work->current, event, place);
    }
    work->committed = krc_work_committed_offset(work);
    work->read_to = read->to > work->read_to ? read->to : work->read_to;
    work->gapless.to = -1;
    work->last_ack = 0;
}

/* Resets the accounts and offsets that belong to the old history. */
static void begin_history(struct krc_work *work)
{
    work->base = no_account;
    work->limit.offset = work->origin = work->committed = work->pinned = -1;
    work->retried.to = work->gapless.to = -1;
    work->last_ack = 0;
    if (work->progress != KRC_PROGRESS_SINCE_SEEK)
        work->progress = KRC_PROGRESS_NONE;
}

/* The records before the divergence are still in the log, and some may be unfinished. */
void krc_work_truncated(struct krc_work *work, const struct krc_account *read)
{
    krc_work_jump(work, read, KRC_DELIVERY_ON_REWIND);
    for (struct krc_delivery *d = work->overtaken; d != NULL; d = d->next)
        d->marked.account = (struct krc_account){.from = d->marked.offset, .to = d->marked.offset};
    if (work->progress == KRC_PROGRESS_BEFORE_SEEK)
        work->progress = KRC_PROGRESS_SINCE_SEEK;
    begin_history(work);
}

void krc_work_recreated(struct krc_work *work)
{
    krc_work_close(work);
    work->finished = (struct krc_finished){0};
    begin_history(work);
}
