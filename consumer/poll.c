/*
 * Implements krc_poll.  It opens partitions once their metadata is known, and chooses the partition
 * to read next.
 */
#include <krc-bindings.h>
#include <poll.h>
#include <stdio.h>

#include "base/inline.h"
#include "consumer/await.h"
#include "consumer/merge.h"
#include "consumer/private.h"

/* ---- Partitions that wait for metadata ------------------------------------------------------- */

static int refuse(struct krc_assigned_partition *assigned, krc_error *error)
{
    int16_t code = assigned->topic->error_code;
    const struct krc_topic_partition *place = &assigned->place;
    int rc =
        krc_fail(error, KRC_E_REFUSED, "%s-%d cannot be read: the cluster responds with %s (%s)",
                 place->topic, (int)place->partition, krc_kafka_error_name(code),
                 krc_refusal_text(KRC_API_FETCH, code));
    krc_error_at(error, place->topic, place->partition, -1, -1);
    return krc_error_set_kind(krc_refusal_kind(code), rc, error);
}

/* Ends all waiting partitions, so that a store error, which concerns them all, is reported once. */
static void end_waiting(krc *handle)
{
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        if (a->state == KRC_ASSIGNED_WAITING)
            krc_assigned_fail(a, KRC_E_MISMATCH);
}

/* Refreshes the metadata for a missing partition, which may have been added a moment ago. */
static void await_partition(const struct krc_assigned_partition *assigned)
{
    krc *handle = assigned->krc;
    char text[80];
    krc_metadata_refresh(&handle->client->cluster.metadata);
    snprintf(text, sizeof text, "there is no partition %d; waiting for it",
             (int)assigned->place.partition);
    if (krc_stall_is_due(&handle->absence, handle->client->cluster.link.now_ms))
        krc_note_kind(handle, KRC_KIND_STALLED, assigned->place.topic, text);
}

static int open_known(struct krc_assigned_partition *assigned, krc_error *error)
{
    const struct krc_topic *topic = assigned->topic;
    if (assigned->state != KRC_ASSIGNED_WAITING)
        return KRC_OK;
    if (krc_topic_is_refused(topic)) {
        krc_assigned_fail(assigned, KRC_E_REFUSED);
        return refuse(assigned, error);
    }
    int rc = KRC_OK;
    if (topic->is_known && krc_partition_info(topic, assigned->place.partition) != NULL)
        rc = krc_assigned_open_or_end(assigned, error);
    else if (topic->is_known)
        await_partition(assigned);
    if (rc == KRC_E_MISMATCH)
        end_waiting(assigned->krc);
    return rc;
}

void krc_advance_commits(krc *handle)
{
    krc_batches_take_back(handle);
    krc_commits_advance(handle);
}

/* Whether the pause of krc_retry_store_later is over. */
static bool may_read_store(krc *handle)
{
    int64_t *retry_ms = &handle->client->cluster.retry_alarm_ms;
    if (*retry_ms != 0 && krc_loop_now_ms() >= *retry_ms)
        *retry_ms = 0;
    return *retry_ms == 0;
}

/* A client that has reached the wrong cluster never recovers, so a loop until krc_ended must end. */
static inline int check_client(krc *handle, krc_error *error)
{
    int rc = krc_client_check(handle->client, error);
    if (rc == KRC_E_MISMATCH)
        handle->end.is_in_other_cluster = true;
    return rc;
}

KRC_INLINE int krc_follow_metadata(krc *handle, krc_error *error)
{
    uint64_t generation = handle->client->cluster.metadata.generation;
    KRC_TRY(check_client(handle, error));
    if (handle->assigner != NULL)
        KRC_TRY(handle->assigner->follow(handle, error));
    if (!may_read_store(handle))
        return KRC_OK;
    KRC_TRY(krc_commits_follow_store(handle, error));
    if (!krc_has_new_metadata(handle))
        return KRC_OK;
    handle->end.has_absent = false;
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next) {
        if (a->state == KRC_ASSIGNED_WAITING && a->start == KRC_STORED && krc_send_covers(a))
            generation = 0; /* wait, because a commit is about to change the partition's offset */
        else
            KRC_TRY(open_known(a, error));
        handle->end.has_absent |= krc_assigned_is_absent(a);
    }
    handle->seen_generation = generation; /* not set after an error, so that the loop runs again */
    return KRC_OK;
}

/* ---- Batches --------------------------------------------------------------------------------- */

/* Completes a batch for the application.  Returns the chunk of its last stored batch. */
static const struct krc_chunk *merge_and_hand_out(krc *handle, struct krc_batch *batch)
{
    const struct krc_chunk *last = batch->item.batch.chunk;
    if (batch->item.count < handle->merger.records)
        last = krc_merge(&handle->merger, batch);
    krc_batch_hand_out(batch);
    return last;
}

/* Gets the next batch from log directories, reading one unpaused partition after the other. */
static int next_of_folders(krc *handle, struct krc_batch *batch, krc_error *error)
{
    struct krc_assigned_partition *assigned =
        handle->current != NULL ? handle->current : handle->assigned;
    for (; assigned != NULL && !krc_is_stopped(handle); assigned = assigned->next) {
        if (assigned->state == KRC_ASSIGNED_DONE || assigned->paused)
            continue;
        handle->current = assigned;
        KRC_TRY(krc_assigned_open_or_end(assigned, error));
        int rc = krc_assigned_next(assigned, batch, error);
        if (rc == KRC_ITEM_RECORDS) {
            merge_and_hand_out(handle, batch);
            return 1;
        }
        if (rc == KRC_E_INTERRUPTED)
            return rc; /* the next call continues here */
        krc_assigned_fail(assigned, rc);
        if (rc < 0)
            return rc;
    }
    handle->current = NULL; /* paused partitions may have been resumed */
    return 0;
}

KRC_INLINE bool krc_may_deliver(const krc *handle)
{
    const struct krc_assigner *assigner = handle->assigner;
    return !krc_is_stopped(handle) &&
           (assigner == NULL || assigner->withholds == NULL || !assigner->withholds(handle));
}

KRC_COLD static void end_in_cluster(struct krc_assigned_partition *assigned, int rc)
{
    krc *handle = assigned->krc;
    if (rc == KRC_ITEM_END)
        krc_doubt_end(&handle->ending, assigned->tracker.source,
                      assigned->tracker.offsets.position);
    krc_assigned_fail(assigned, rc);
    if (handle->unfinished == 0 && handle->assigner != NULL && handle->assigner->ended != NULL)
        handle->assigner->ended(handle);
}

static KRC_INLINE int next_of_cluster(krc *handle, struct krc_batch *batch, krc_error *error)
{
    struct krc_partition_fetch *fetch;
    if (!krc_may_deliver(handle))
        return 0;
    while ((fetch = krc_fetch_first_ready(&handle->client->cluster.fetching)) != NULL) {
        struct krc_assigned_partition *assigned = fetch->owner;
        bool waits = assigned->paused || assigned->state != KRC_ASSIGNED_OPEN;
        int rc = waits ? KRC_ITEM_WAIT : krc_assigned_next(assigned, batch, error);
        if (rc == KRC_ITEM_WAIT) {
            krc_fetch_not_ready(fetch);
            continue;
        }
        if (rc == KRC_ITEM_RECORDS) {
            bool rotated = krc_fetch_rotate(fetch, merge_and_hand_out(handle, batch));
            if (!handle->is_embedded && rotated)
                krc_loop_run(handle->client->loop, 0);
            return 1;
        }
        end_in_cluster(assigned, rc);
        if (rc < 0)
            return rc;
    }
    return 0;
}

/* A catching up decides by itself when it is at its end. */
static int follow_end(krc *handle, krc_error *error)
{
    if (handle->is_scanning || krc_is_stopped(handle))
        return 0;
    if (krc_is_at_end(handle))
        return krc_follow_end(handle, error);
    if (handle->client == NULL || handle->reader.catching_up.is_running)
        return 0;
    if (handle->ending.began_ms != 0) {
        krc_ending_interrupt(&handle->ending);
        krc_run_continues(handle);
    }
    return krc_is_wait_due(&handle->ending) ? krc_follow_wait(handle, error) : 0;
}

KRC_INLINE int krc_next_batch(krc *handle, krc_batch **out, krc_error *error)
{
    struct krc_batch *batch = krc_batch_new(handle);
    *out = NULL;
    if (batch == NULL)
        return krc_fail_nomem(error, sizeof *batch);
    int rc = handle->client == NULL ? next_of_folders(handle, batch, error)
                                    : next_of_cluster(handle, batch, error);
    if (rc > 0) {
        *out = batch;
        return rc;
    }
    krc_batch_recycle(batch);
    return rc < 0 ? rc : follow_end(handle, error);
}

bool krc_has_read_all(const krc *handle)
{
    if (krc_is_stopped(handle))
        return true;
    return handle->unfinished == 0 && krc_is_at_end(handle) &&
           (handle->end.step > KRC_RUN_IS_JUDGED || handle->is_scanning);
}

bool krc_is_ending(const krc *handle)
{
    KRC_HOLD(handle);
    return krc_is_judging_end(handle);
}

bool krc_ended(const krc *handle)
{
    KRC_HOLD(handle);
    const struct krc_record_reader *reader = &handle->reader;
    if (handle->end.is_in_other_cluster)
        return true;
    if (!krc_has_read_all(handle))
        return false;
    if (reader->hooks != NULL)
        return (reader->has_ended && handle->end.step != KRC_RUN_FAILS &&
                handle->end.step != KRC_RUN_COMMITS) ||
               handle->joining == KRC_LEFT;
    return handle->is_scanning || (handle->untaken.count == 0 &&
                                   (handle->end.step == KRC_RUN_IS_OVER || krc_is_stopped(handle)));
}

static bool has_nothing_to_wait_for(const krc *handle)
{
    return krc_has_read_all(handle) && !krc_is_committing(handle) && handle->leaving == NULL;
}

/* Makes workers wake the loop when they return a batch.  Call it before any wait. */
static void stop_delivering(krc *handle)
{
    if (atomic_exchange(&handle->is_delivering, false) && handle->client != NULL &&
        atomic_load(&handle->returned) != NULL)
        krc_loop_wake(handle->client->loop);
}

/* Sleeps before the store is read again, because log directories have no event loop to wait in. */
static void wait_for_store(krc *handle, int timeout_ms)
{
    enum { PAUSE_MS = 100 }; /* it is short, because krc_wakeup cannot end it */
    poll(NULL, 0, timeout_ms >= 0 && timeout_ms < PAUSE_MS ? timeout_ms : PAUSE_MS);
    handle->store_backoff_ms = 0;
}

/* The application may exit at this error, so the step over the loss is stored first. */
KRC_COLD static int fail_for_ignored_loss(krc *handle, krc_error *error)
{
    const struct krc_event *loss = krc_take_ignored_loss(handle);
    struct krc_assigned_partition *assigned =
        krc_find_assigned(handle, loss->topic, loss->partition);
    if (assigned != NULL)
        assigned->has_untold_loss = false;
    int rc = krc_fail_lost(loss, error);
    krc_commits_store_positions(handle);
    return rc;
}

KRC_INLINE int krc_tell_ignored(krc *handle, krc_error *error)
{
    if (handle->untaken.due > 0 && !handle->is_scanning)
        return fail_for_ignored_loss(handle, error);
    if (handle->urgency == KRC_URGENT_OFFERED)
        krc_tell_urgent(handle);
    return KRC_OK;
}

KRC_INLINE int krc_poll_begin(krc *handle, int timeout_ms, krc_error *error)
{
    if (handle->is_embedded)
        return krc_fail(
            error, KRC_E_STATE,
            "an embedded consumer cannot poll: it receives its records through callbacks");
    handle->has_group_events = false;
    /* Collect the workers' batches first, because they show that the member is alive. */
    krc_batches_take_back(handle);
    KRC_TRY(krc_tell_ignored(handle, error));
    krc_judge_rollbacks(handle);
    if (handle->client == NULL) {
        if (handle->store_backoff_ms > 0)
            wait_for_store(handle, timeout_ms);
        return KRC_OK;
    }
    if (handle->client->copies.total > 0)
        krc_arena_reset(&handle->client->copies);
    krc_keeper_owner_polls(handle->client->keeper);
    if (handle->latest_since_ms != 0)
        krc_judge_first_poll(handle);
    if (krc_loop_is_overdue(handle->client->loop))
        /* The coordinator may have responded while the application processed the last batch. */
        krc_loop_run(handle->client->loop, 0);
    return KRC_OK;
}

KRC_INLINE int krc_poll_follow(krc *handle, krc_error *error)
{
    krc_advance_commits(handle);
    if (handle->client != NULL)
        return krc_follow_metadata(handle, error);
    return handle->assigner != NULL ? handle->assigner->follow(handle, error) : KRC_OK;
}

/* Log directories have no event loop to wait in.  They wait only while partitions are paused. */
int krc_poll_wait(krc *handle, int64_t until_ms, bool has_waited, krc_error *error)
{
    enum { PAUSE_MS = 20 };
    if (handle->client == NULL) {
        poll(NULL, 0, (int)krc_greatest(0, krc_least(until_ms - krc_loop_now_ms(), PAUSE_MS)));
        return KRC_OK;
    }
    if (has_waited && !krc_is_judging_end(handle))
        KRC_TRY(krc_client_check_interrupt(handle->client, "no record has arrived", error));
    until_ms = krc_commit_has_result(handle) ? 0 : krc_client_look_ms(handle->client, until_ms);
    krc_loop_iterate(handle->client->loop, until_ms, krc_may_deliver(handle));
    return KRC_OK;
}

/* If `out` is NULL, no batch is delivered. */
static inline int look_for_batch(krc *handle, krc_batch **out, krc_error *error)
{
    for (;;) {
        KRC_TRY(krc_poll_follow(handle, error));
        if (handle->has_group_events || handle->close_asked || out == NULL)
            return 0;
        int rc = krc_next_batch(handle, out, error);
        if (rc == 0)
            break;
        if (rc < 0 || !krc_batch_is_stale(*out)) {
            atomic_store_explicit(&handle->is_delivering, true, memory_order_relaxed);
            return rc;
        }
        krc_release(*out);
        *out = NULL;
    }
    stop_delivering(handle);
    return handle->client == NULL || has_nothing_to_wait_for(handle) ? KRC_NOTHING_MORE
                                                                     : KRC_NOTHING_YET;
}

static int await_batch(krc *handle, int timeout_ms, krc_batch **out, krc_error *error)
{
    KRC_TRY(krc_poll_begin(handle, timeout_ms, error));
    if (out == NULL && handle->last_call == KRC_GAVE_DESCRIPTOR)
        krc_loop_run(handle->client->loop, 0); /* otherwise the descriptor stays readable */
    handle->last_call = out != NULL ? KRC_POLLED_FOR_RECORDS : KRC_POLLED_FOR_EVENTS;
    int rc = krc_await(handle, timeout_ms, look_for_batch, out, error);
    return rc == KRC_WOKEN ? 0 : rc;
}

KRC_COLD int krc_refuse_closed(krc_error *error)
{
    return krc_fail(error, KRC_E_STATE,
                    "krc_close was called in a callback, so the consumer is not closed yet: call "
                    "it again outside the callback");
}

/* Only now is it known that the application does not use krc_read, which commits by default. */
KRC_COLD static void begin_polling(krc *handle)
{
    handle->has_polled = true;
    krc_note_unused_by_polls(handle);
}

static int poll_once(krc *handle, int timeout_ms, krc_batch **out)
{
    KRC_HOLD(handle);
    krc_error error;
    /* Clear the error only if it is set, because clearing the struct is slow. */
    if (handle->error.code != KRC_OK || handle->error.partition != -1)
        handle->error =
            (krc_error){.code = KRC_OK, .partition = -1, .offset = -1, .file_position = -1};
    if (!handle->has_polled && handle->reader.hooks != NULL)
        return krc_fail(&handle->error, KRC_E_STATE,
                        "cannot poll a consumer that has been used with krc_read: use only one of "
                        "the two");
    if (handle->has_unapplied_filter && out != NULL)
        return krc_refuse_filter(&handle->error);
    if (!handle->has_polled && out != NULL)
        begin_polling(handle);
    int rc = await_batch(handle, timeout_ms, out, &error);
    if (handle->close_asked) { /* a callback has called krc_close */
        if (out != NULL) {
            krc_release(*out);
            *out = NULL;
        }
        rc = krc_refuse_closed(&error);
    }
    if (rc < 0 && rc != KRC_E_INTERRUPTED)
        krc_count_error(handle, &error);
    krc_offer_urgent(handle);
    return krc_return(rc, &error, &handle->error);
}

int krc_poll(krc *handle, int timeout_ms, krc_batch **out)
{
    *out = NULL;
    return poll_once(handle, timeout_ms, out);
}

int krc_poll_events(krc *handle)
{
    return poll_once(handle, 0, NULL);
}

/* An application that has called krc_poll_events cannot take a batch, so records that are ready do
 * not end its wait at once. */
int krc_descriptor(krc *handle, int *timeout_ms)
{
    enum { BACK_PRESSURE_MS = 100 };
    KRC_HOLD(handle);
    *timeout_ms = 0;
    if (handle->client == NULL || handle->is_embedded)
        return -1;
    krc_keeper_owner_waits(handle->client->keeper, handle->client->loop);
    int fd = krc_loop_descriptor(handle->client->loop, timeout_ms);
    stop_delivering(handle);
    int ready_ms = handle->last_call == KRC_POLLED_FOR_EVENTS ? BACK_PRESSURE_MS : 0;
    handle->last_call = KRC_GAVE_DESCRIPTOR;
    if (handle->has_group_events || handle->untaken.due > 0 ||
        atomic_load(&handle->returned) != NULL || krc_commit_has_result(handle))
        *timeout_ms = 0;
    else if (krc_fetch_first_ready(&handle->client->cluster.fetching) && krc_may_deliver(handle) &&
             (*timeout_ms < 0 || *timeout_ms > ready_ms))
        *timeout_ms = ready_ms;
    return fd;
}

const krc_error *krc_last_error(const krc *handle)
{
    return &handle->error;
}
