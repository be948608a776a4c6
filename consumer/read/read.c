/* Implements krc_read, which returns one record per call, and polls and commits in between. */
#include "consumer/await.h"
#include "consumer/read/private.h"

/* ---- The first call ------------------------------------------------------------------------- */

static void print_warning(const struct krc_logger *logger, const struct krc_event *event)
{
    struct krc_event printable = *event;
    (void)logger;
    if (krc_event_level(event) > KRC_LEVEL_WARNING)
        return;
    krc_event_make_printable(&printable);
    krc_print_event(&printable);
}

static void before_rollback(krc *handle)
{
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        krc_drop_open_batch(a);
    krc_doubt_losses(handle);
}

static void close_reader(krc *handle)
{
    krc_end_catching_up(handle);
    krc_free_losses(handle);
}

/* Makes the last commit of a reader that has not joined. */
static int commit_last(krc *handle, krc_error *error)
{
    KRC_TRY(krc_commit_finished(handle, error));
    krc_renew_idle_offsets(handle);
    return KRC_OK;
}

/* As for a member, nothing can finish the last record afterwards. */
static int leave_unjoined(krc *handle, krc_error *error)
{
    atomic_store(&handle->is_stopped, true);
    handle->reader.has_ended = true;
    int rc = commit_last(handle, error);
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        krc_drop_open_batch(a);
    return rc;
}

KRC_COLD static int begin_reading(krc *handle, krc_error *error)
{
    static const struct krc_reader_hooks hooks = {.acknowledge = krc_acknowledge_finished,
                                                  .before_ack = krc_check_ack,
                                                  .before_seek = krc_give_up_before_seek,
                                                  .before_rollback = before_rollback,
                                                  .lost = krc_queue_loss,
                                                  .leave = leave_unjoined,
                                                  .after_commits = krc_acknowledge_after_commits,
                                                  .close = close_reader};
    struct krc_logger *logger = &handle->config->logger;
    if (handle->has_polled || handle->is_embedded)
        return krc_fail(error, KRC_E_STATE, "cannot use krc_read on a consumer that %s",
                        handle->has_polled ? "has been used with krc_poll: use only one of the two"
                                           : "is embedded: it gets its records through callbacks");
    handle->reader.hooks = &hooks;
    handle->reader.is_manual_by_file =
        !handle->is_attached && krc_config_is_from_file(handle->config, "enable.auto.commit");
    handle->config->auto_commit |= krc_config_given(handle->config, "enable.auto.commit") == NULL;
    krc_commits_expect_reading(handle);
    if (logger->write == NULL)
        *logger = (struct krc_logger){.event = print_warning};
    for (size_t i = 0; i < handle->event_count; i++) { /* the events of earlier calls */
        const struct krc_event *event = krc_unread_event(handle, i);
        if (logger->write == NULL && i >= handle->events_told)
            print_warning(logger, event);
        if (krc_is_loss(event))
            krc_queue_loss(handle, event);
    }
    handle->events_told = handle->event_count;
    handle->untaken.count = 0;
    krc_tell_urgent(handle);
    return KRC_OK;
}

/* Refuses a program whose properties ask for other commits than it gets. */
KRC_COLD static int check_reading(krc *handle, krc_error *error)
{
    struct krc_record_reader *reader = &handle->reader;
    if (handle->has_unapplied_filter)
        return krc_refuse_filter(error);
    if (reader->hooks == NULL)
        KRC_TRY(begin_reading(handle, error));
    bool stores_by_hand = handle->config->stores_offsets_by_hand;
    reader->needs_no_checks = !reader->is_manual_by_file && !stores_by_hand;
    if (stores_by_hand && krc_commits_unasked(handle))
        return krc_fail(error, KRC_E_STATE,
                        "enable.auto.offset.store=false cannot hold commits back, because krc_read "
                        "finishes each record at its next call: save your buffer in the function "
                        "of krc_set_flush, or set the property to true in code if you save each "
                        "record at once");
    return reader->is_commit_overdue ? krc_refuse_never_committing(handle, error) : KRC_OK;
}

/* ---- Finding the next record ---------------------------------------------------------------- */

/* Each batch asks twice, so the usual answer needs no call. */
static inline bool has_loss(krc *handle)
{
    const struct krc_record_reader *reader = &handle->reader;
    return (reader->losses != NULL || reader->has_unlisted_loss) && krc_has_loss(handle);
}

/* Commits if that is due, and follows the group until it needs nothing more from the reader. */
static int follow(krc *handle, krc_error *error)
{
    for (;;) {
        int rc = krc_poll_follow(handle, error);
        if (!handle->has_group_events)
            return rc;
        handle->has_group_events = false;
        KRC_TRY(krc_give_up_revoked(handle, error));
        KRC_TRY(rc);
    }
}

/* Sets `*next` to the batch with the next record, or to NULL if no record is ready. */
static int find_batch(krc *handle, krc_batch **next, krc_error *error)
{
    krc_batch *open;
    *next = NULL;
    KRC_TRY(follow(handle, error));
    KRC_TRY(krc_check_saved(&handle->reader, error));
    KRC_TRY(krc_sort_out_batches(handle, &open, error));
    if (open != NULL || handle->close_asked || has_loss(handle)) {
        *next = krc_may_deliver(handle) ? open : NULL;
        return KRC_OK;
    }
    KRC_TRY(krc_next_batch(handle, next, error));
    if (*next != NULL)
        (*next)->assigned->reading.batch = *next;
    handle->pace.handed.records = 0; /* only single records are handed to the application */
    return KRC_OK;
}

/* A call with another timeout ends catching up, so that the next one asks for newer ends. */
KRC_COLD static int begin_or_end_catching_up(krc *handle, krc_error *error)
{
    if (!handle->reader.catching_up.is_running)
        return krc_begin_catching_up(handle, error);
    krc_end_catching_up(handle);
    return KRC_OK;
}

KRC_COLD static int interrupt_catching_up(krc *handle, krc_error *error)
{
    krc_end_catching_up(handle);
    return krc_fail(error, KRC_E_INTERRUPTED, "interrupted before all partitions had caught up");
}

/* The application may exit at the error, so a commit comes first, unless the brokers are silent. */
KRC_COLD static int finish_catching_up(krc *handle, krc_error *error)
{
    bool has_timed_out = handle->reader.catching_up.has_timed_out;
    bool commits =
        handle->end.shortfall.causes > 0 && krc_commits_at(handle, KRC_AT_END) && !has_timed_out;
    krc_end_catching_up(handle);
    int verdict = krc_take_verdict(handle, error);
    if (has_timed_out)
        KRC_TRY(krc_check_started(&handle->ending, error));
    krc_error failure;
    int rc = commits ? krc_commit_finished(handle, &failure) : KRC_OK;
    return rc < 0 ? krc_return(rc, &failure, error) : verdict;
}

/* Makes the last commit, and leaves the group.  That commit may find another loss. */
KRC_COLD static int end_reading(krc *handle, krc_error *error)
{
    bool is_stopped = krc_is_stopped(handle);
    bool is_early =
        handle->reader.catching_up.is_running && is_stopped && !handle->reader.has_ended;
    atomic_store(&handle->woken, false);
    handle->reader.has_ended = true;
    bool has_tried = handle->end.has_given_up && handle->end.step != KRC_RUN_FAILS;
    if (handle->end.has_given_up &&
        !has_tried) /* a dead group must not hide the verdict for ever */
        handle->end.step = KRC_RUN_COMMITS;
    if (krc_commits_at(handle, KRC_AT_END) && handle->joining != KRC_LEFT && !has_tried)
        KRC_TRY(krc_is_in_group(handle) ? handle->assigner->leave(handle, error)
                                        : commit_last(handle, error));
    if (has_loss(handle))
        return krc_take_loss(handle, error);
    if (!is_stopped || handle->end.step == KRC_RUN_FAILS || handle->end.step == KRC_RUN_COMMITS)
        KRC_TRY(krc_take_verdict(handle, error));
    KRC_TRY(krc_refuse_never_committing(handle, error));
    return is_early ? interrupt_catching_up(handle, error) : 0;
}

static inline int look_for_record(krc *handle, krc_batch **next, krc_error *error)
{
    bool catches_up = handle->reader.catching_up.is_running;
    int rc;
    do {
        rc = krc_is_stopped(handle) ? krc_check_saved(&handle->reader, error)
                                    : find_batch(handle, next, error);
        if (handle->close_asked)
            return krc_refuse_closed(error);
    } while (rc < 0 && catches_up && krc_is_refused_again(handle, error));
    if (rc < 0 && has_loss(handle))
        krc_queue_failure(handle, error);
    if (has_loss(handle))
        return krc_take_loss(handle, error);
    KRC_TRY(rc);
    if (krc_is_stopped(handle) || (*next == NULL && krc_has_read_all(handle)))
        return end_reading(handle, error);
    handle->reader.has_ended = false;
    if (catches_up && atomic_load(&handle->woken))
        return KRC_NOTHING_YET; /* a wakeup comes before the records that are ready */
    if (catches_up && krc_has_caught_up(handle, *next))
        return finish_catching_up(handle, error);
    return *next != NULL ? 1 : KRC_NOTHING_YET;
}

/* Returns 1 with the batch that contains the next record, or else the result of krc_read. */
static int await_record(krc *handle, int timeout_ms, krc_batch **next, krc_error *error)
{
    bool catches_up = timeout_ms == KRC_CATCH_UP;
    int rc;
    if (catches_up != handle->reader.catching_up.is_running)
        KRC_TRY(begin_or_end_catching_up(handle, error));
    KRC_TRY(krc_poll_begin(handle, timeout_ms, error));
    do /* krc_stop also wakes the consumer, but must end its reading */
        rc = krc_await(handle, timeout_ms, look_for_record, next, error);
    while (rc == KRC_WOKEN && atomic_load(&handle->is_stopped));
    if (rc != KRC_WOKEN)
        return rc;
    return catches_up ? interrupt_catching_up(handle, error) : 0;
}

/* ---- Returning records ---------------------------------------------------------------------- */

static inline bool deliver(struct krc_record_reader *reader, struct krc_message *message)
{
    struct krc_item *item = &reader->batch->item;
    const struct krc_record *view = krc_records_next_view(&item->records, item->from, item->to);
    if (view != NULL)
        message->record = *view;
    else if (item->records.left == 0 || krc_next(reader->batch, &message->record) == 0)
        return false;
    message->topic = reader->info.topic;
    message->partition = reader->info.partition;
    message->info = &reader->info;
    reader->offset = message->record.offset;
    reader->is_unfinished = reader->needs_flush = true;
    return true;
}

/* Returns until when the rest of a batch may be delivered without heartbeats and commits. */
static int64_t next_poll_ms(const krc *handle)
{
    enum { POLL_INTERVAL_MS = 20 };
    if (krc_is_in_group(handle) || krc_has_timed_commits(handle))
        return krc_loop_coarse_ms() +
               krc_least(POLL_INTERVAL_MS, handle->config->commit_interval_ms);
    return INT64_MAX;
}

static void begin_batch(krc *handle, krc_batch *batch, struct krc_message *message)
{
    struct krc_record_reader *reader = &handle->reader;
    reader->batch = batch;
    krc_batch_info(batch, &reader->info);
    deliver(reader, message);
    reader->poll_ms = batch->item.records.left > 0 ? next_poll_ms(handle) : 0;
    handle->pace.handed =
        (struct krc_paced_batch){message->topic, message->partition, 1, reader->offset};
}

/* Unread events about a loss stay until its error has been returned. */
static void finish_last_call(krc *handle)
{
    struct krc_record_reader *reader = &handle->reader;
    handle->pace.handed.offset = reader->offset;
    if (reader->batch != NULL && reader->batch->assigned != NULL)
        reader->batch->assigned->reading.last_offset = reader->offset;
    reader->batch = NULL;
    reader->is_unfinished = false;
    reader->poll_ms = 0;
    if (handle->event_count > 0 && reader->hooks != NULL && reader->losses == NULL)
        krc_drop_events(handle);
}

/* Not inline, so that krc_read saves few registers when it only takes a batch's next record. */
__attribute__((noinline)) static int poll_and_deliver(krc *handle, int timeout_ms,
                                                      struct krc_message *message, krc_error *error)
{
    krc_error why;
    krc_batch *next = NULL;
    KRC_HOLD(handle);
    finish_last_call(handle);
    if (!handle->reader.needs_no_checks)
        KRC_TRY(check_reading(handle, error));
    int rc = await_record(handle, timeout_ms, &next, &why);
    if (rc == 1)
        begin_batch(handle, next, message);
    if (rc >= 0)
        return rc;
    if (handle->reader.catching_up.is_running)
        krc_end_catching_up(handle); /* the next call may come much later, and needs newer ends */
    if (rc != KRC_E_INTERRUPTED)
        krc_count_error(handle, &why);
    return krc_return(rc, &why, error);
}

/* Returns whether the last record's batch may continue without a poll. */
static inline bool is_undisturbed(const krc *handle)
{
    const struct krc_record_reader *reader = &handle->reader;
    if (reader->poll_ms == 0 || handle->event_count > 0 || krc_is_stopped(handle))
        return false;
    const struct krc_assigned_partition *assigned = reader->batch->assigned;
    return assigned != NULL && !assigned->paused &&
           (reader->poll_ms == INT64_MAX || krc_loop_coarse_ms() < reader->poll_ms);
}

int krc_read(krc *handle, int timeout_ms, struct krc_message *message, krc_error *error)
{
    if (is_undisturbed(handle) && deliver(&handle->reader, message))
        return 1;
    return poll_and_deliver(handle, timeout_ms, message, error);
}
