/*
 * The periodic work of polls: committing finished work under enable.auto.commit, and checking what
 * holds commits back.  No caller waits for a timed commit, so a failure is reported as a note, and
 * the next commit tries again.
 */
#include <stdio.h>

#include "consumer/private.h"

enum { WATCH_MS = 1000 };

static void note_failure(void *handle, const krc_error *error)
{
    if (error->code < 0)
        krc_note_kind(handle, KRC_KIND_COMMIT_FAILED, "", error->message);
}

static bool has_unfinished(const krc *handle, bool only_released)
{
    for (const struct krc_assigned_partition *a = handle->changed; a != NULL; a = a->next_changed)
        if (a->work.current != NULL && (!only_released || a->work.current->holder == NULL))
            return true;
    return false;
}

void krc_note_unfinished(krc *handle)
{
    if (!handle->config->auto_commit || handle->timer.finishing == KRC_FINISHING_KNOWN ||
        !has_unfinished(handle, false))
        return;
    handle->timer.finishing = KRC_FINISHING_KNOWN;
    krc_note_kind(handle, KRC_KIND_COMMIT_HELD, "", KRC_NOTHING_FINISHED);
}

/*
 * Warns if the application releases batches but never finishes any.  It may acknowledge after a
 * release, so the warning waits for a whole commit interval.
 */
static void watch_finishing(krc *handle)
{
    if (handle->timer.finishing == KRC_FINISHING_AWAITED)
        krc_note_unfinished(handle);
    else if (handle->timer.finishing == KRC_FINISHING_UNKNOWN && has_unfinished(handle, true))
        handle->timer.finishing = KRC_FINISHING_AWAITED;
}

static int commit_finished(krc *handle, krc_error *error)
{
    const enum krc_commit_scope scope = KRC_COMMIT_ACKNOWLEDGED;
    watch_finishing(handle);
    if (krc_choose_commits(handle, scope) == 0)
        return KRC_OK;
    /* A commit to the group reports its own failure, so only an offset store needs the callback. */
    krc_committed_fn *done = handle->store != NULL ? note_failure : NULL;
    return handle->client == NULL ? krc_commit_now(handle, scope, error)
                                  : krc_commit_begin(handle, scope, done, handle, error);
}

static void commit_if_due(krc *handle, int64_t now_ms)
{
    krc_error error;
    if (now_ms < handle->timer.commit_ms || krc_is_committing(handle))
        return;
    handle->timer.commit_ms = now_ms + handle->config->commit_interval_ms;
    if ((handle->staging != NULL ? handle->staging->commit : commit_finished)(handle, &error) < 0)
        note_failure(handle, &error);
}

/*
 * Runs the timer, and sets the next alarm.  With nothing unfinished, only the next commit is due.
 */
static void tick(krc *handle)
{
    struct krc_commit_timer *timer = &handle->timer;
    int64_t now_ms = krc_loop_now_ms();
    commit_if_due(handle, now_ms);
    if (now_ms >= timer->watch_ms) {
        timer->watch_ms = now_ms + WATCH_MS;
        timer->is_watching = krc_watch_holds(handle, now_ms);
    }
    bool watches = timer->is_watching || handle->out != NULL;
    if (handle->client != NULL)
        handle->client->cluster.alarm_ms =
            krc_sooner(timer->commit_ms, watches ? timer->watch_ms : INT64_MAX);
}

/* The previous timed commit may need another iteration of the loop before it can end. */
void krc_commit_timer_catch_up(krc *handle)
{
    int64_t now_ms = krc_loop_now_ms();
    if (now_ms < handle->timer.commit_ms || handle->is_embedded || handle->in_callback ||
        handle->leaving != NULL ||
        (krc_is_committing(handle) && krc_is_asked_for(handle->last_scope)))
        return;
    if (krc_is_committing(handle) && krc_loop_is_overdue(handle->client->loop))
        krc_loop_wait(handle->client->loop, 0);
    if (handle->group_job != NULL)
        handle->group_job_ops->advance(handle);
    commit_if_due(handle, now_ms);
}

/*
 * Warns about finished but uncommitted work when the consumer closes.  With enable.auto.commit, an
 * application may expect krc_close to commit.
 */
static void warn_of_dropped(krc *handle)
{
    char text[200];
    size_t count = 0;
    if (!handle->config->auto_commit)
        return;
    krc_batches_take_back(handle);
    krc_note_unfinished(handle);
    for (const struct krc_assigned_partition *a = handle->changed; a != NULL; a = a->next_changed) {
        struct krc_choice choice = krc_committable(a, KRC_COMMIT_ACKNOWLEDGED);
        count += !choice.is_tentative && choice.mark.offset > krc_work_committed_offset(&a->work);
    }
    snprintf(text, sizeof text,
             "closing commits nothing, so finished work of %zu partition%s will be delivered "
             "again: commit or leave the group first",
             count, count == 1 ? "" : "s");
    if (count > 0)
        krc_note_kind(handle, KRC_KIND_COMMIT_FAILED, "", text);
}

void krc_commit_timer_start(krc *handle)
{
    const krc_config *config = handle->config;
    if (handle->timer.tick != NULL || !krc_has_offsets(handle))
        return;
    handle->timer = (struct krc_commit_timer){
        .tick = tick,
        .close = warn_of_dropped,
        .commit_ms =
            config->auto_commit ? krc_loop_now_ms() + config->commit_interval_ms : INT64_MAX};
    krc_wake_embedded(handle);
}

/*
 * Registers the commit timer.  libkrc.so always contains this file; with libkrc.a, it is linked
 * only into a program that acknowledges.
 */
__attribute__((constructor)) static void announce_timer(void)
{
    krc_linked_commit_timer = krc_commit_timer_start;
}
