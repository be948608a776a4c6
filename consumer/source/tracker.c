/*
 * Reads a partition: passes each question of the state machine to the source, and
 * turns the answer into the next event.
 */
#include "consumer/source/tracker.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/inline.h"

KRC_COLD void krc_tracker_open(struct krc_tracker *tracker, struct krc_topic_partition *place,
                               struct krc_source *source, krc_tracker_event_fn *on_event, void *arg)
{
    *tracker = (struct krc_tracker){.place = place,
                                    .source = source,
                                    .config = source->config,
                                    .on_event = on_event,
                                    .arg = arg,
                                    .reported_end = -1,
                                    .earliest = -1};
    krc_offsets_init(&tracker->offsets);
}

KRC_COLD void krc_tracker_close(struct krc_tracker *tracker)
{
    krc_slices_end(&tracker->slices);
    if (tracker->source != NULL)
        tracker->source->ops->close(tracker->source);
    tracker->source = NULL;
    krc_stats_end(tracker->stats);
}

struct krc_commit_position krc_tracker_point(const struct krc_tracker *tracker)
{
    const struct krc_offsets *o = &tracker->offsets;
    return (struct krc_commit_position){tracker->place->topic_id, o->position, o->epoch, o->epochs,
                                        .account = o->account};
}

/* ---- Metrics ------------------------------------------------------------------------------- */

static void count_committed(const struct krc_tracker *t)
{
    if (!t->commits_later)
        krc_stats_set(t->stats, KRC_STAT_COMMITTED, t->offsets.committed);
}

static void count_step(const struct krc_tracker *t, const struct krc_account *before)
{
    struct krc_log_offsets log;
    t->source->ops->log_offsets(t->source, &log);
    krc_stats_set_position(t->stats, t->offsets.position);
    krc_stats_set_log(t->stats, &log, krc_reads_committed(t->source));
    count_committed(t);
    krc_stats_add_account(t->stats, before, &t->offsets.account);
    krc_stats_add(t->stats, KRC_STAT_RESETS, t->todo.reset);
    if (t->todo.reset)
        krc_stats_set(t->stats, KRC_STAT_LOSS_TIME, krc_now_ms());
    krc_stats_restart(t->config->stats, KRC_STAT_POLL_AGE);
}

static void count_item(const struct krc_tracker *t, const struct krc_item *item)
{
    bool is_passed = item->type == KRC_ITEM_PASSED;
    if (item->type == KRC_ITEM_RECORDS || (is_passed && item->batch.bytes != NULL))
        krc_stats_add(t->stats, KRC_STAT_BYTES, item->batch.header.size);
    if (is_passed && (item->fate == KRC_LOST || item->fate == KRC_SKIPPED || item->is_misjudged))
        krc_stats_set(t->stats, KRC_STAT_LOSS_TIME, krc_now_ms());
}

/* ---- Answers to what the machine asks ------------------------------------------------------ */

KRC_COLD static int refused(const struct krc_tracker *t, enum krc_reset_cause cause,
                            krc_error *error)
{
    char range[96] = "";
    struct krc_log_offsets log;
    static const int codes[] = {
        [KRC_CAUSE_NONE] = KRC_E_NOT_FOUND,          [KRC_CAUSE_BELOW_START] = KRC_E_OUT_OF_RANGE,
        [KRC_CAUSE_BEYOND_END] = KRC_E_OUT_OF_RANGE, [KRC_CAUSE_TRUNCATED] = KRC_E_TRUNCATED,
        [KRC_CAUSE_REPLACED] = KRC_E_TRUNCATED,      [KRC_CAUSE_RECREATED] = KRC_E_RECREATED,
        [KRC_CAUSE_UNDELETED] = KRC_E_TRUNCATED,
    };
    t->source->ops->log_offsets(t->source, &log);
    int64_t end = log.log_end_offset >= 0 ? log.log_end_offset : log.high_watermark;
    if (end >= 0)
        snprintf(range, sizeof range, " (the log is %lld to %lld)", (long long)log.log_start_offset,
                 (long long)end);
    char at[40] = "";
    if (t->offsets.position >= 0)
        snprintf(at, sizeof at, " at offset %lld", (long long)t->offsets.position);
    int rc =
        krc_fail(error, codes[cause],
                 "%s-%d%s: %s%s, and auto.offset.reset is none: choose an offset or another "
                 "policy",
                 t->place->topic, (int)t->place->partition, at, krc_reset_cause_text(cause), range);
    krc_error_at(error, t->place->topic, t->place->partition, t->offsets.position, -1);
    return rc;
}

/* Returns the policy for a partition that has no committed offset. */
static enum krc_reset_policy start_policy_of(const struct krc_tracker *t)
{
    return t->is_new ? KRC_RESET_EARLIEST : (enum krc_reset_policy)t->config->reset_policy;
}

static enum krc_reset_policy policy_of(const struct krc_tracker *t)
{
    if (t->config->resets_start_only || (t->is_added && t->offsets.position == 0))
        return KRC_RESET_NEAREST;
    return (enum krc_reset_policy)t->config->reset_policy;
}

static enum krc_reset_policy truncation_policy_of(const struct krc_tracker *t)
{
    bool is_nearest = t->config->truncates_to_nearest && policy_of(t) != KRC_RESET_NONE;
    return is_nearest ? KRC_RESET_NEAREST : policy_of(t);
}

/*
 * Remembers the offsets that a reset has lost below the log start offset, which is not always the
 * new position.
 */
KRC_COLD static void note_lost(struct krc_tracker *t)
{
    struct krc_log_offsets log;
    t->lost_from = t->lost_to = 0;
    if (t->todo.cause != KRC_CAUSE_BELOW_START)
        return;
    t->source->ops->log_offsets(t->source, &log);
    t->lost_from = t->todo.from;
    t->lost_to = t->todo.to;
    if (log.log_start_offset >= 0 && log.log_start_offset < t->lost_to)
        t->lost_to = log.log_start_offset;
}

KRC_COLD static void follow_reset(struct krc_tracker *t, const struct krc_commit_position *before)
{
    t->left = *before;
    t->reported_end = t->earliest = -1;
    note_lost(t);
    krc_tracker_report_reset(t, &t->todo);
    if (t->source->ops->reset != NULL)
        t->source->ops->reset(t->source);
}

/* Applies an event to the state machine.  `before` is a copy of the current account. */
static inline int step_from(struct krc_tracker *t, const struct krc_account *before,
                            struct krc_offset_event *event, krc_error *error)
{
    event->match = t->todo.generation;
    if (event->type != KRC_ON_BATCH)
        krc_slices_end(&t->slices);
    int rc = krc_offsets_step(&t->offsets, event, &t->todo, error);
    if (rc < 0) {
        krc_error_at(error, t->place->topic, t->place->partition, -1, -1);
        return rc;
    }
    if (t->stats != NULL)
        count_step(t, before);
    return KRC_OK;
}

KRC_COLD static int step(struct krc_tracker *t, struct krc_offset_event event, krc_error *error)
{
    struct krc_commit_position before = krc_tracker_point(t);
    enum krc_offset_state state = t->offsets.state;
    KRC_TRY(step_from(t, &before.account, &event, error));
    if (t->todo.reset)
        follow_reset(t, &before);
    if (t->offsets.state != state || t->offsets.position != before.offset)
        KRC_TRACE(&t->config->tracer, KRC_TRACE_FETCH, "[%s-%d] %s -> %s on %s, position %lld",
                  t->place->topic, (int)t->place->partition, krc_offset_state_name(state),
                  krc_offset_state_name(t->offsets.state), krc_offset_event_name(event.type),
                  (long long)t->offsets.position);
    return event.type == KRC_ON_RESET_REFUSED ? refused(t, event.cause, error) : KRC_OK;
}

/* Handles a new leader epoch or a recreated topic. */
KRC_COLD static int act_on_notice(struct krc_tracker *t, enum krc_notice notice, krc_error *error)
{
    const struct krc_offsets *o = &t->offsets;
    bool has_position = o->position >= 0 && t->todo.ask != KRC_ASK_STORED;
    if (notice == KRC_NOTICE_NEW_EPOCH)
        return has_position && krc_offsets_last_epoch(o) >= 0
                   ? step(t, (struct krc_offset_event){.type = KRC_ON_NEW_EPOCH}, error)
                   : KRC_OK;
    if (has_position)
        return step(t,
                    krc_offset_event_for_stored(policy_of(t), true, false, o->position, o->epoch),
                    error);
    t->place->topic_id = t->source->topic_id;
    if (t->has_sought)
        krc_tracker_report_recreated(t);
    return KRC_OK;
}

static inline int handle_notice(struct krc_tracker *t, krc_error *error)
{
    enum krc_notice notice = t->source->ops->notice(t->source);
    return notice == KRC_NOTICE_NONE ? KRC_OK : act_on_notice(t, notice, error);
}

KRC_COLD static int look_up_stored(struct krc_tracker *t, struct krc_offset_event *event,
                                   krc_error *error)
{
    struct krc_start *s = &t->stored;
    bool is_given = s->found;
    if (!s->found && t->source->ops->stored != NULL) {
        int rc = t->source->ops->stored(t->source, s, error);
        if (rc <= 0)
            return rc;
    }
    t->has_no_commit = !s->found;
    bool is_of_source = !is_given && s->found;
    bool known = !krc_uuid_is_zero(&s->topic_id) && !krc_uuid_is_zero(&t->place->topic_id);
    if (is_of_source && !known)
        t->on_event(t->arg, krc_unprotected(&(struct krc_event){0}, t->place, s->offset), NULL);
    bool same = !s->is_of_other_log && !krc_uuid_differs(&s->topic_id, &t->place->topic_id);
    t->source->resumed = (struct krc_resumption){same && s->found, s->offset, same ? s->absent : 0};
    enum krc_reset_policy policy = s->found ? policy_of(t) : start_policy_of(t);
    *event = krc_offset_event_for_stored(policy, s->found, same, s->offset, s->epoch);
    if (!s->found && t->is_added)
        *event = (struct krc_offset_event){.type = KRC_ON_ASSIGN_OFFSET, .offset = 0, .epoch = -1};
    event->epochs = same && s->epochs.count > 0 ? &s->epochs : NULL;
    if (event->type == KRC_ON_STORED_NO_EPOCH && event->epochs != NULL)
        /* The offset follows lost records, but earlier epochs are known. */
        event->type = KRC_ON_STORED;
    if (!same)
        t->place->topic_id = s->topic_id; /* until the reset, the position is in the old topic */
    return KRC_ANSWERED;
}

/*
 * Returns the target of a reset.  A reset that recurs after a rollback keeps its target.  Both ends
 * of the log may have moved since, and `found` would then skip records that were delivered before.
 */
static int64_t keep_earlier_target(struct krc_tracker *t, int64_t found)
{
    struct krc_chosen_reset earlier = t->earlier_reset;
    const struct krc_offsets *o = &t->offsets;
    if (earlier.history == 0 || !krc_uuid_equal(&earlier.topic_id, &t->source->topic_id))
        return found;
    if (!krc_cause_starts_history(o->cause))
        return earlier.newest > o->position ? krc_least(found, earlier.newest) : found;
    t->earlier_reset.start = -1;
    return earlier.start >= 0 && o->account.delivered == 0 ? krc_least(found, earlier.start)
                                                           : found;
}

/*
 * Whether the position is only the result of looking up the log start, and no fetch has confirmed it.
 * Records that retention deletes in between are no more lost than those before the lookup.
 */
static bool awaits_first_fetch(const struct krc_tracker *t)
{
    return t->offsets.position == t->earliest && t->offsets.committed < 0 && t->reported_end < 0;
}

KRC_COLD static struct krc_offset_event event_for_range(struct krc_tracker *t, int64_t log_start,
                                                        int64_t log_end)
{
    if (t->offsets.position >= log_start || !awaits_first_fetch(t))
        return krc_offset_event_for_range(&t->offsets, policy_of(t), log_start, log_end);
    if (t->source->ops->reset != NULL)
        t->source->ops->reset(t->source);
    t->earliest = log_start;
    return (struct krc_offset_event){KRC_ON_ASSIGN_OFFSET, .offset = log_start, .epoch = -1};
}

KRC_COLD static struct krc_offset_event event_for_located(struct krc_tracker *t, int64_t found)
{
    bool is_start = t->todo.ask == KRC_ASK_START && t->offsets.cause == KRC_CAUSE_NONE;
    t->earliest = is_start && !t->is_new ? found : -1;
    return (struct krc_offset_event){KRC_ON_LOCATED, .offset = keep_earlier_target(t, found)};
}

/* Asks the source the state machine's open question.  Sets `*event` if it returns KRC_ANSWERED. */
KRC_COLD static int ask_source(struct krc_tracker *t, struct krc_offset_event *event,
                               krc_error *error)
{
    struct krc_source *s = t->source;
    const struct krc_offsets *o = &t->offsets;
    int64_t offset, end = -1, time_ms = t->now_ms - t->config->reset_duration_ms;
    int32_t epoch = -1;
    int rc;
    switch (t->todo.ask) {
    case KRC_ASK_STORED:
        return look_up_stored(t, event, error);
    case KRC_ASK_EPOCH_END:
        if ((rc = s->ops->epoch_end(s, t->todo.epoch, &epoch, &end, error)) > 0)
            *event = krc_offset_event_for_epoch_end(o, truncation_policy_of(t), epoch, end);
        return rc;
    case KRC_ASK_NEXT_BATCH:
        if ((rc = s->ops->next_batch(s, t->todo.offset, &offset, error)) > 0)
            *event = krc_offset_event_for_next_batch(o, truncation_policy_of(t), offset);
        return rc;
    case KRC_ASK_RANGE:
        if ((rc = s->ops->range(s, o->position, &offset, &end, error)) > 0)
            *event = event_for_range(t, offset, end);
        return rc;
    default: /* the log's start, its end, or a time */
        if ((rc = s->ops->where(s, t->todo.ask, time_ms, &offset, error)) > 0)
            *event = event_for_located(t, offset);
        return rc;
    }
}

/* Answers any question but a fetch.  Returns KRC_NOT_YET while the source waits for a broker. */
KRC_COLD static int answer_question(struct krc_tracker *t, krc_error *error)
{
    struct krc_offset_event event;
    int rc = ask_source(t, &event, error);
    if (rc > 0)
        KRC_TRY(step(t, event, error));
    return rc;
}

static bool knows_settled(const struct krc_tracker *t)
{
    return t->stored.found && t->stored.settled && t->offsets.committed == t->offsets.position;
}

/* Returns the state machine's event for an item that the source has returned. */
static struct krc_offset_event *event_of(struct krc_tracker *t, const struct krc_item *item)
{
    static const enum krc_offset_event_type types[] = {
        [KRC_ITEM_RECORDS] = KRC_ON_BATCH,
        [KRC_ITEM_PASSED] = KRC_ON_PASSED,
        [KRC_ITEM_END] = KRC_ON_END,
        [KRC_ITEM_CAUGHT_UP] = KRC_ON_CAUGHT_UP,
        [KRC_ITEM_OUT_OF_RANGE] = KRC_ON_OUT_OF_RANGE,
    };
    struct krc_offset_event *event = &t->item_event;
    event->type = types[item->type];
    event->offset = item->to;
    event->epoch = item->epoch;
    event->delivered = item->delivered;
    event->fate = item->fate;
    return event;
}

/* Fetches the next item.  Returns 1 if `item` is for the caller, or 0 to continue. */
static KRC_INLINE int fetch(struct krc_tracker *t, struct krc_taker *taker, struct krc_item *item,
                            krc_error *error)
{
    bool is_slice = t->slices.batch != NULL && krc_slices_next(&t->slices, item);
    if (!is_slice) {
        taker->source = t->source;
        taker->settled = knows_settled(t);
        KRC_TRY(krc_fetch_item(taker, t->todo.offset, item, error));
        if (item->type == KRC_ITEM_RECORDS && item->count > 1)
            KRC_TRY(krc_slices_begin(&t->slices, taker->scratch, item, error));
    }
    if (t->lost_from < t->lost_to)
        krc_tracker_report_returned(t);
    if (item->type == KRC_ITEM_WAIT)
        return 1;
    t->before = krc_position_mark(&t->offsets);
    if (t->stats != NULL && !is_slice)
        count_item(t, item);
    if (item->type == KRC_ITEM_PASSED)
        krc_tracker_report_passed(t, item);
    if (item->type == KRC_ITEM_PASSED && item->to == item->from)
        return 0; /* a corrupt batch without offsets */
    KRC_TRY(step_from(t, &t->before.account, event_of(t, item), error));
    if (item->type == KRC_ITEM_CAUGHT_UP)
        krc_tracker_report_end(t);
    return item->type != KRC_ITEM_END && item->type != KRC_ITEM_OUT_OF_RANGE;
}

static int ended(struct krc_tracker *t, struct krc_item *item)
{
    if (t->offsets.state == KRC_ENDED)
        krc_tracker_report_end(t);
    item->type = KRC_ITEM_END;
    item->from = item->to = t->offsets.position;
    return 1;
}

/*
 * Does what the state machine asks for.  Returns 1 if `item` is for the caller, or 0 to continue.
 */
static int answer(struct krc_tracker *t, struct krc_item *item, krc_error *error)
{
    if (t->todo.ask != KRC_ASK_NOTHING)
        KRC_TRY(handle_notice(t, error));
    if (t->todo.ask == KRC_ASK_FETCH)
        return fetch(t, &t->taker, item, error);
    if (t->todo.ask == KRC_ASK_NOTHING)
        return ended(t, item);
    int rc = answer_question(t, error);
    item->type = KRC_ITEM_WAIT;
    return rc == KRC_NOT_YET ? 1 : rc < 0 ? rc : 0;
}

int krc_tracker_next(struct krc_tracker *t, struct krc_buffer *scratch, struct krc_item *item,
                     krc_error *error)
{
    int rc;
    t->taker.scratch = scratch;
    do
        rc = answer(t, item, error);
    while (rc == 0);
    if (rc > 0 || rc == KRC_E_INTERRUPTED) /* the next call repeats the same lookup */
        return rc > 0 ? KRC_OK : rc;
    krc_error_at(error, t->place->topic, t->place->partition, t->offsets.position, -1);
    if (t->offsets.state != KRC_FAILED) {
        t->item_event.type = KRC_ON_ERROR;
        t->item_event.match = t->todo.generation;
        if (krc_offsets_step(&t->offsets, &t->item_event, &t->todo, NULL) < 0)
            return KRC_E_STATE;
    }
    t->todo.ask = KRC_ASK_NOTHING;
    return rc;
}

KRC_COLD int krc_tracker_locate(struct krc_tracker *t, krc_error *error)
{
    if (t->todo.ask == KRC_ASK_STORED) {
        KRC_TRY(handle_notice(t, error));
        int rc = answer_question(t, error);
        if (rc <= 0)
            return rc;
    }
    if (t->offsets.position >= 0 || t->offsets.state != KRC_LOCATING)
        return KRC_ANSWERED;
    KRC_TRY(handle_notice(t, error));
    return answer_question(t, error);
}

KRC_COLD int krc_tracker_prepare(struct krc_tracker *t, krc_error *error)
{
    int rc = KRC_ANSWERED;
    if (policy_of(t) != KRC_RESET_NONE) {
        rc = krc_tracker_locate(t, error);
        if (rc == KRC_ANSWERED && t->todo.ask == KRC_ASK_EPOCH_END)
            KRC_TRY(handle_notice(t, error));
        if (rc == KRC_ANSWERED && t->todo.ask == KRC_ASK_EPOCH_END)
            rc = answer_question(t, error);
    }
    return rc < 0 ? rc : t->todo.ask == KRC_ASK_FETCH;
}

bool krc_tracker_next_by(struct krc_tracker *t, struct krc_taker *taker, struct krc_item *item)
{
    krc_error ignored; /* the position stays, so krc_tracker_next reports the error */
    while (fetch(t, taker, item, &ignored) > 0)
        if (item->type != KRC_ITEM_PASSED)
            return item->type == KRC_ITEM_RECORDS;
    return false;
}

/* Takes a batch only if it has nothing to deliver. */
static int take_passed(struct krc_taker *taker, struct krc_item *item, int rc, krc_error *error)
{
    return item->type == KRC_ITEM_PASSED ? taker->source->ops->take(taker->source, item, rc, error)
                                         : krc_leave_batch(item);
}

static bool pass_one(struct krc_tracker *t, bool or_aborted)
{
    struct krc_item item;
    krc_error ignored; /* the position stays, so krc_tracker_next reports the error */
    int64_t position = t->offsets.position;
    const struct krc_batch_header *h =
        t->source->ops->peek(t->source, position, KRC_PEEK_TO_COMMIT);
    if (h == NULL || h->base_offset != position ||
        !(h->control || (or_aborted && h->transactional)))
        return false;
    int rc = fetch(t, &(struct krc_taker){.take = take_passed}, &item, &ignored);
    return rc > 0 && item.type == KRC_ITEM_PASSED;
}

void krc_tracker_pass_ahead(struct krc_tracker *t, bool tries_any)
{
    if (t->offsets.state != KRC_FETCHING || krc_slices_remain(&t->slices))
        return;
    while (pass_one(t, tries_any))
        tries_any = true;
}

/* ---- From outside -------------------------------------------------------------------------- */

KRC_COLD int krc_tracker_assign(struct krc_tracker *t, int64_t start,
                                const struct krc_start *stored, krc_error *error)
{
    static const enum krc_offset_event_type names[] = {
        [-KRC_LATEST] = KRC_ON_ASSIGN_END,
        [-KRC_EARLIEST] = KRC_ON_ASSIGN_START,
        [-KRC_STORED] = KRC_ON_ASSIGN_STORED,
    };
    struct krc_offset_event event = {
        .type = start >= 0 ? KRC_ON_ASSIGN_OFFSET : names[-start], .offset = start, .epoch = -1};
    if (t->stats == NULL)
        KRC_TRY(krc_stats_partition(t->config->stats, t->place->topic, t->place->partition,
                                    &t->stats, error));
    t->place->topic_id = t->source->topic_id;
    t->stored = stored == NULL ? (struct krc_start){0} : *stored;
    t->earlier_reset.history = 0;
    t->reported_end = t->earliest = -1;
    if (t->source->ops->moved != NULL)
        t->source->ops->moved(t->source);
    return step(t, event, error);
}

/* The seek may have cancelled a validation, so the position is validated again. */
KRC_COLD int krc_tracker_recall(struct krc_tracker *t, struct krc_epochs read, int32_t epoch,
                                krc_error *error)
{
    struct krc_offset_event event = {.type = KRC_ON_ASSIGN_OFFSET,
                                     .offset = t->offsets.position,
                                     .epoch = epoch,
                                     .epochs = &read};
    krc_epochs_truncate(&read, event.offset);
    if (read.count == 0)
        read = krc_epochs_of_offset(epoch, event.offset);
    if (read.count == 0)
        return KRC_OK;
    KRC_TRY(step(t, event, error));
    return step(t, (struct krc_offset_event){.type = KRC_ON_NEW_EPOCH}, error);
}

KRC_COLD int krc_tracker_start_over(struct krc_tracker *t, enum krc_reset_cause cause,
                                    krc_error *error)
{
    return step(t, (struct krc_offset_event){.type = KRC_ON_RESET_START, .cause = cause}, error);
}

int krc_tracker_ack(struct krc_tracker *t, int64_t next_offset, int32_t epoch,
                    const struct krc_account *account, krc_error *error)
{
    struct krc_offset_update nothing;
    struct krc_offset_event event = {.type = KRC_ON_ACK,
                                     .match = t->offsets.seek_generation,
                                     .offset = next_offset,
                                     .epoch = epoch,
                                     .account = *account};
    return krc_offsets_step(&t->offsets, &event, &nothing, error);
}

int krc_tracker_committed(struct krc_tracker *t, uint32_t seek_generation, int64_t offset,
                          krc_error *error)
{
    struct krc_offset_update nothing;
    struct krc_offset_event event = {
        .type = KRC_ON_COMMITTED, .match = seek_generation, .offset = offset};
    int rc = krc_offsets_step(&t->offsets, &event, &nothing, error);
    t->has_no_commit = false;
    count_committed(t);
    return rc;
}

bool krc_tracker_settled(const struct krc_tracker *t)
{
    return t->source->ops->settled(t->source);
}
