/*
 * Finds out when a consumer's run is at its end, has that end judged (consumer/source/ending.h), and fails
 * if records are left out, or if it has waited too long for them.
 */
#include <stdio.h>

#include "consumer/private.h"
#include "consumer/source/cluster_source.h"

/* ---- Whether the run is at its end ----------------------------------------------------------- */

/* Until an end time has come, a run waits for its topics as an endless one does. */
bool krc_end_has_come(const krc *handle, int64_t until)
{
    if (handle->reader.catching_up.is_running || handle->client == NULL)
        return true;
    const struct krc_link *link = &handle->client->cluster.link;
    return krc_until_is_time(until) ? krc_until_time(until) <= link->now_ms + link->utc_offset_ms
                                    : until != KRC_NO_END;
}

bool krc_assigned_is_absent(const struct krc_assigned_partition *assigned)
{
    const struct krc_topic *topic = assigned->topic;
    return assigned->state != KRC_ASSIGNED_DONE && topic != NULL && !krc_topic_is_pending(topic) &&
           krc_is_absent(topic, assigned->place.partition);
}

KRC_COLD static bool are_unfinished_absent(const krc *handle)
{
    for (const struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        if (a->state != KRC_ASSIGNED_DONE &&
            (a->until == KRC_NO_END || !krc_assigned_is_absent(a) ||
             !krc_end_has_come(handle, a->until)))
            return false;
    return true;
}

/* Reading has not ended while a subscription waits for metadata, or a group may assign more
 * partitions. */
bool krc_is_at_end(const krc *handle)
{
    if (handle->unfinished > 0 && (!handle->end.has_absent || !are_unfinished_absent(handle)))
        return false;
    if (krc_is_retry_due(handle))
        return false;
    if (handle->assigner != NULL && !handle->end.has_given_up)
        return handle->assigner->is_complete(handle) &&
               (handle->client == NULL || handle->assigned_count > 0 ||
                (handle->assigner->has_end != NULL && handle->assigner->has_end(handle)));
    return handle->client == NULL || handle->assigned_count > 0 || handle->end.has_given_up;
}

/* ---- Doubts ---------------------------------------------------------------------------------- */

static void record_doubts(krc *handle)
{
    handle->ending.has_nothing_else = true;
    if (handle->assigner != NULL && handle->assigner->doubt != NULL)
        handle->assigner->doubt(handle);
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        if (!krc_assigned_is_absent(a))
            handle->ending.has_nothing_else = false;
        else if (a->is_named && !a->paused)
            krc_doubt_named(&handle->ending, a->topic, a->place.partition);
        else if (!a->paused)
            krc_doubt_matched(&handle->ending, a->topic);
}

/* ---- The verdict ----------------------------------------------------------------------------- */

void krc_leave_out(krc *handle, const char *text)
{
    struct krc_event cause = krc_note_event(KRC_KIND_END_INCOMPLETE, "", "");
    snprintf(cause.message, sizeof cause.message, "%.*s", (int)sizeof cause.message - 1, text);
    krc_push_event(handle, &cause);
}

/* The partition's own error has said why, so this raises no note. */
static void count_failure(krc *handle, const struct krc_assigned_partition *assigned)
{
    struct krc_event cause = krc_note_event(KRC_KIND_END_INCOMPLETE, assigned->place.topic, "");
    cause.partition = assigned->place.partition;
    snprintf(cause.message, sizeof cause.message,
             "the partition was not read to its end, because of an earlier error (%s)",
             krc_code_text(assigned->failure));
    krc_shortfall_add(&handle->end.shortfall, &cause);
}

static void close_run(krc *handle)
{
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        if (a->state == KRC_ASSIGNED_DONE && a->failure < 0 && krc_end_has_come(handle, a->until))
            count_failure(handle, a);
        else if (a->until != KRC_NO_END && krc_assigned_is_absent(a))
            krc_assigned_end(a);
}

bool krc_judge_run(krc *handle)
{
    struct krc_run_end *end = &handle->end;
    if (end->step == KRC_RUN_READS) {
        krc_ending_interrupt(&handle->ending);
        record_doubts(handle);
        end->step = KRC_RUN_IS_JUDGED;
    }
    if (end->step == KRC_RUN_IS_JUDGED &&
        (handle->client == NULL || krc_judge_end(&handle->ending))) {
        close_run(handle);
        end->step = end->shortfall.causes > 0 ? KRC_RUN_FAILS : KRC_RUN_IS_OVER;
    }
    return end->step > KRC_RUN_IS_JUDGED;
}

int krc_take_verdict(krc *handle, krc_error *error)
{
    handle->end.step = KRC_RUN_IS_OVER;
    return krc_shortfall_take(&handle->end.shortfall, error);
}

/* The application may exit at the error, so the timer first commits what is finished. */
static bool has_committed_last(krc *handle)
{
    if (handle->end.step == KRC_RUN_FAILS) {
        handle->end.step = KRC_RUN_COMMITS;
        krc_hasten_timed_commit(handle);
    }
    if (krc_is_timed_commit_hastened(handle))
        return false;
    if (handle->end.has_given_up) /* or a dead group would get one timed commit after the other */
        krc_put_off_timed_commit(handle);
    return !krc_is_committing(handle);
}

/* Losses come first, because commits stop before one that the application does not know of. */
KRC_COLD int krc_follow_end(krc *handle, krc_error *error)
{
    if (!krc_judge_run(handle) || handle->end.step == KRC_RUN_IS_OVER ||
        handle->reader.hooks != NULL || handle->untaken.count > 0)
        return KRC_OK;
    return has_committed_last(handle) ? krc_take_verdict(handle, error) : KRC_OK;
}

/* ---- Giving up ------------------------------------------------------------------------------- */

void krc_wait_for_assigned(struct krc_wait *wait, const struct krc_assigned_partition *assigned,
                           int64_t until)
{
    bool is_open = assigned->state == KRC_ASSIGNED_OPEN;
    krc_wait_for_partition(wait, &assigned->place, is_open ? assigned->tracker.source : NULL,
                           until);
}

/* An absent partition is judged at the end. */
static struct krc_wait wait_of(const krc *handle)
{
    const struct krc_assigner *assigner = handle->assigner;
    struct krc_wait wait = {0};
    if (assigner != NULL) {
        wait.is_endless = assigner->is_endless != NULL ? assigner->is_endless(handle)
                                                       : handle->joining != KRC_NOT_JOINED;
        wait.awaits_partitions = !assigner->is_complete(handle);
    }
    for (const struct krc_assigned_partition *a = handle->assigned; a != NULL && !wait.is_endless;
         a = a->next)
        if (a->state != KRC_ASSIGNED_DONE && !a->paused && !krc_assigned_is_absent(a))
            krc_wait_for_assigned(&wait, a, a->until);
    return wait;
}

/* The doubts stay unsettled, because the cluster would not settle them. */
KRC_COLD int krc_follow_wait(krc *handle, krc_error *error)
{
    const struct krc_wait wait = wait_of(handle);
    if (!krc_judge_wait(&handle->ending, &wait))
        return KRC_OK;
    krc_report_giving_up(&handle->ending, &wait);
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        if (a->state != KRC_ASSIGNED_DONE && !a->paused && a->until != KRC_NO_END)
            krc_assigned_end(a);
    handle->end.has_given_up = true;
    if (handle->unfinished == 0) {
        close_run(handle);
        handle->end.step = KRC_RUN_FAILS;
    }
    KRC_TRY(krc_check_started(&handle->ending, error));
    return krc_is_at_end(handle) ? krc_follow_end(handle, error) : KRC_OK;
}
