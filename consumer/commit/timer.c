/*
 * The periodic work of polls: timed commits of finished work, and checking what
 * holds commits back.  No caller waits for a timed commit, so a failure is reported as a note, and
 * the next commit tries again.
 */
#include <stdio.h>

#include "consumer/commit/private.h"

enum { WATCH_MS = 1000, KEEP_PASSED_MS = 60000 };

static bool has_unfinished(const krc *handle, bool only_released)
{
    for (const struct krc_assigned_partition *a = handle->changed; a != NULL; a = a->next_changed)
        if (a->work.current != NULL && (!only_released || a->work.current->holder == NULL))
            return true;
    return false;
}

void krc_note_unfinished(krc *handle)
{
    struct krc_commit_timer *timer = &handle->commits.timer;
    bool is_timed = krc_commits_at(handle, KRC_AT_TIMER);
    if ((!is_timed && timer->vain_commit_ms == 0) || timer->finishing == KRC_FINISHING_KNOWN ||
        !has_unfinished(handle, false))
        return;
    timer->finishing = KRC_FINISHING_KNOWN;
    if (is_timed)
        krc_note_kind(handle, KRC_KIND_COMMIT_HELD, "",
                      "enable.auto.commit commits only finished records, and the program has "
                      "finished none: call ack or done for each batch (in C, krc_ack or krc_done)");
    else
        krc_note_slip(handle, KRC_SLIP_NO_COMMIT,
                      "a commit includes only finished records, and the program has finished none, "
                      "so the next run gets them again: call commit(batch), or ack or done for "
                      "each batch (in C, krc_ack or krc_done)");
}

void krc_watch_asked_commit(krc *handle)
{
    struct krc_commit_timer *timer = &handle->commits.timer;
    krc_commit_timer_start(handle); /* it also renews offsets */
    if (timer->finishing != KRC_FINISHING_KNOWN && timer->vain_commit_ms == 0 &&
        has_unfinished(handle, false))
        timer->vain_commit_ms = krc_loop_now_ms();
}

/*
 * Warns if the application releases batches but never finishes any.  It may acknowledge after a
 * release, so the warning waits for a whole commit interval.
 */
static void watch_finishing(krc *handle)
{
    if (handle->commits.timer.finishing == KRC_FINISHING_AWAITED)
        krc_note_unfinished(handle);
    else if (handle->commits.timer.finishing == KRC_FINISHING_UNKNOWN &&
             has_unfinished(handle, true))
        handle->commits.timer.finishing = KRC_FINISHING_AWAITED;
}

static int commit_finished(krc *handle, krc_error *error)
{
    const enum krc_commit_scope scope = KRC_COMMIT_ACKNOWLEDGED;
    watch_finishing(handle);
    KRC_TRY(krc_reader_acknowledge(handle, KRC_WITHOUT_LAST_RECORD, error));
    if (handle->changed == NULL)
        return KRC_OK;
    return handle->client == NULL ? krc_commit_now(handle, scope, error)
                                  : krc_commit_begin(handle, scope, NULL, NULL, error);
}

static void commit_if_due(krc *handle, int64_t now_ms)
{
    krc_error error;
    const struct krc_commit_machine *m = krc_machine_of(handle);
    if (now_ms < handle->commits.timer.commit_ms || !krc_commit_job_may_begin(m) ||
        m->queued != NULL || m->reporting != NULL)
        return;
    handle->commits.timer.commit_ms = now_ms + handle->config->commit_interval_ms;
    if (handle->commits.timer.commit(handle, &error) < 0 &&
        handle->reader.unsaved == KRC_NOTHING_UNSAVED)
        krc_note_kind(handle, KRC_KIND_COMMIT_FAILED, "", error.message);
}

/* Counts the partitions with finished work that is not committed. */
static size_t count_uncommitted(const krc *handle)
{
    size_t count = 0;
    for (const struct krc_assigned_partition *a = handle->changed; a != NULL; a = a->next_changed) {
        struct krc_choice choice = krc_committable(a, KRC_COMMIT_ACKNOWLEDGED);
        int64_t from = krc_greatest(krc_work_committed_offset(&a->work), a->tracker.offsets.start);
        count += !choice.is_tentative && choice.mark.offset > from;
    }
    return count;
}

static bool has_resumed_reading(const krc *handle)
{
    for (const struct krc_assigned_partition *a = handle->changed; a != NULL; a = a->next_changed)
        if (a->resumes && a->work.has_delivered)
            return true;
    return false;
}

/* Returns the message for an application that has never committed, or NULL if it need not commit. */
static const char *missing_commit(const krc *handle, bool is_leaving)
{
    enum krc_commit_mode mode = krc_commit_mode_of(handle);
    if (krc_commits_at(handle, KRC_AT_TIMER) || handle->config->commits_manually ||
        handle->commits.has_committed || krc_is_staging(handle) ||
        handle->noted_slips[KRC_SLIP_NO_COMMIT])
        return NULL;
    if (mode == KRC_MODE_TRANSACTIONAL)
        return NULL;
    if (!handle->is_attached && handle->reader.hooks == NULL)
        return mode == KRC_MODE_MEMBER && count_uncommitted(handle) > 0 && !is_leaving
                   ? "this member has finished records, but has never committed, so its group will "
                     "get them again: set enable.auto.commit=true in code and leave the group at "
                     "the "
                     "end, or commit regularly (in C, krc_leave and krc_commit)"
                   : NULL;
    if (!has_resumed_reading(handle))
        return NULL;
    if (handle->is_attached)
        return "the program has read records, but has never committed to its attached database, so "
               "the next run gets them again: call krc_commit in each transaction";
    if (handle->reader.is_manual_by_file)
        return "the program has never committed, and krc_read does not, because a properties file "
               "has enable.auto.commit=false; the next run gets the same records again: set that "
               "property in code, to true, or to false if the program calls krc_commit";
    return is_leaving ? "the program has never committed, and with enable.auto.commit=false, "
                        "krc_leave does not, so the group gets the same records again: call "
                        "krc_commit first if they are saved"
                      : NULL;
}

void krc_note_no_commit(krc *handle, bool is_leaving)
{
    const char *text = missing_commit(handle, is_leaving);
    if (text != NULL)
        krc_note_slip(handle, KRC_SLIP_NO_COMMIT, "%s", text);
}

int krc_refuse_never_committing(krc *handle, krc_error *error)
{
    const char *text = handle->reader.is_manual_by_file ? missing_commit(handle, false) : NULL;
    if (text == NULL)
        return KRC_OK;
    handle->noted_slips[KRC_SLIP_NO_COMMIT] = true;
    return krc_fail(error, KRC_E_STATE, "%s", text);
}

/* Like watch_finishing, for the application's own commits.  Returns whether to check again later. */
static bool watch_vain_commits(krc *handle, int64_t now_ms)
{
    const struct krc_commit_timer *timer = &handle->commits.timer;
    if (timer->vain_commit_ms == 0 || timer->finishing == KRC_FINISHING_KNOWN)
        return false;
    /* A program may buffer the records of released batches for a long time before it acknowledges. */
    if (now_ms - timer->vain_commit_ms >= handle->config->max_poll_interval_ms &&
        has_unfinished(handle, true))
        krc_note_unfinished(handle);
    return true;
}

/* Returns whether a retry is still to come.  Renewals need no alarm, because heartbeats and metadata
 * requests end a poll's wait much more often. */
static bool watch_upkeep(struct krc_commits *commits, int64_t now_ms)
{
    if (commits->positions_retry_ms != 0 && now_ms >= commits->positions_retry_ms)
        commits->are_positions_due = true;
    if (commits->renew_all_ms != 0 && now_ms >= commits->renew_all_ms)
        commits->is_renewal_due = true;
    return commits->positions_retry_ms != 0;
}

/* krc_read holds batches only as it should, so it needs no warnings. */
KRC_COLD static void watch(krc *handle, int64_t now_ms)
{
    struct krc_commit_timer *timer = &handle->commits.timer;
    timer->watch_ms = now_ms + WATCH_MS;
    timer->is_watching = handle->reader.hooks == NULL && krc_watch_holds(handle, now_ms);
    timer->is_watching |= watch_vain_commits(handle, now_ms);
    timer->is_watching |= watch_upkeep(&handle->commits, now_ms);
    if (now_ms >= timer->passed_ms) {
        if (timer->passed_ms != 0)
            krc_keep_passed_offsets(handle);
        timer->passed_ms = now_ms + KEEP_PASSED_MS;
    }
    if (timer->finishing != KRC_FINISHING_KNOWN)
        return;
    if (timer->finishing_since_ms == 0)
        timer->finishing_since_ms = now_ms;
    if (now_ms - timer->finishing_since_ms < handle->config->max_poll_interval_ms)
        return;
    if (handle->reader.is_manual_by_file)
        handle->reader.is_commit_overdue = true;
    else
        krc_note_no_commit(handle, false);
}

/*
 * Runs the timer, and sets the next alarm.  With nothing unfinished, only the next commit is due.
 */
void krc_commit_timer_tick(krc *handle)
{
    struct krc_commit_timer *timer = &handle->commits.timer;
    int64_t now_ms = krc_loop_now_ms();
    commit_if_due(handle, now_ms);
    if (now_ms >= timer->watch_ms)
        watch(handle, now_ms);
    if (handle->commits.are_positions_due)
        krc_positions_tick(handle);
    if (handle->commits.is_renewal_due)
        krc_renewal_tick(handle, now_ms);
    bool watches = timer->is_watching || handle->out != NULL;
    if (handle->client != NULL)
        handle->client->cluster.alarm_ms =
            krc_sooner(timer->commit_ms, watches ? timer->watch_ms : INT64_MAX);
}

/* Returns whether commits can advance outside a poll, where the application expects no callback. */
static bool may_advance_quietly(krc *handle)
{
    return handle->commits.timer.is_running && !handle->is_attached && handle->leaving == NULL &&
           handle->reader.hooks == NULL && !krc_has_asked_job(krc_machine_of(handle));
}

/* The previous timed commit may need another iteration of the loop before it can end. */
void krc_commit_timer_catch_up(krc *handle)
{
    int64_t now_ms = krc_loop_now_ms();
    if (now_ms < handle->commits.timer.commit_ms || handle->is_embedded || handle->in_callback ||
        !may_advance_quietly(handle))
        return;
    if (krc_machine_of(handle)->sender != NULL && krc_loop_is_overdue(handle->client->loop))
        krc_loop_wait(handle->client->loop, 0);
    if (krc_is_committing(handle))
        krc_advance_commit_jobs(handle);
    commit_if_due(handle, now_ms);
}

/* Collecting the workers' batches must not count as a poll for max.poll.interval.ms, so `polled_ms`
 * is restored. */
void krc_commit_between_polls(krc *handle)
{
    struct krc_membership *member = handle->client->cluster.member;
    if (!may_advance_quietly(handle))
        return;
    int64_t polled_ms = member != NULL ? member->polled_ms : 0;
    if (krc_loop_now_ms() >= handle->commits.timer.commit_ms)
        krc_batches_take_back(handle);
    if (member != NULL)
        member->polled_ms = polled_ms;
    krc_commits_advance(handle);
}

static bool is_expected_to_commit(const krc *handle)
{
    return krc_commits_at(handle, KRC_AT_CLOSE) || krc_is_in_group(handle) || handle->is_attached ||
           handle->commits.timer.vain_commit_ms != 0;
}

/* The application may have freed what its flush function uses, so closing never calls it. */
static int commit_without_flush(krc *handle, krc_error *error)
{
    bool is_buffered = handle->reader.flush != NULL || handle->reader.has_removed_flush;
    if (!is_buffered || !handle->reader.needs_flush)
        KRC_TRY(krc_reader_acknowledge(handle, KRC_WITHOUT_LAST_RECORD, error));
    krc_batches_take_back(handle);
    if (count_uncommitted(handle) == 0)
        return KRC_OK;
    krc_limit_closing(handle);
    KRC_TRY(krc_await_commits(handle, error));
    return krc_commit_now(handle, KRC_COMMIT_ACKNOWLEDGED, error);
}

/* If work is unsaved, an error has said already that nothing more is committed. */
static bool commits_on_close(const krc *handle)
{
    return krc_commits_at(handle, KRC_AT_CLOSE) && handle->reader.unsaved == KRC_NOTHING_UNSAVED;
}

/* Commits what the timer would have committed.  An embedded consumer cannot wait for its group. */
static void commit_on_close(krc *handle)
{
    krc_error error;
    if (!commits_on_close(handle) || (handle->is_embedded && handle->store == NULL))
        return;
    int rc = commit_without_flush(handle, &error);
    if (rc < 0)
        krc_note_kind(
            handle, KRC_KIND_COMMIT_FAILED, "",
            rc == KRC_E_TIMEOUT
                ? "closing has stopped waiting for its commit: to wait longer, commit first"
                : error.message);
}

/* A program that closes because of a loss's event must not meet that loss in its next run. */
void krc_commit_before_close(krc *handle)
{
    if (handle->untaken.count == 0)
        krc_tell_urgent(handle);
    commit_on_close(handle);
    krc_batches_take_back(handle);
    krc_keep_passed_offsets(handle);
    krc_store_positions(handle);
}

/* Warns about finished work that closing could not commit. */
static void warn_of_dropped(krc *handle)
{
    char text[200];
    const struct krc_reader_hooks *reader = handle->reader.hooks;
    if (reader != NULL)
        reader->after_commits(handle);
    else if (!is_expected_to_commit(handle))
        return;
    krc_batches_take_back(handle);
    krc_note_no_commit(handle, false);
    krc_note_unfinished(handle);
    size_t count = commits_on_close(handle) ? count_uncommitted(handle) : 0;
    snprintf(text, sizeof text,
             "closing could not commit the finished work of %zu partition%s, which will be "
             "delivered again%s",
             count, count == 1 ? "" : "s",
             handle->reader.flush != NULL ? ": call krc_leave first, which flushes the output"
             : handle->is_embedded        ? ": commit or leave the group first"
                                          : "");
    if (count > 0)
        krc_note_kind(handle, KRC_KIND_COMMIT_FAILED, "", text);
}

static void close_timer(krc *handle)
{
    warn_of_dropped(handle);
    krc_close_renewal(handle);
}

static int64_t first_commit_ms(const krc *handle)
{
    bool is_timed = krc_commits_at(handle, KRC_AT_TIMER);
    return is_timed ? krc_loop_now_ms() + handle->config->commit_interval_ms : INT64_MAX;
}

void krc_commit_timer_start(krc *handle)
{
    if (handle->commits.timer.is_running || !krc_has_offsets(handle))
        return;
    handle->commits.timer = (struct krc_commit_timer){.is_running = true,
                                                      .commit = commit_finished,
                                                      .close = close_timer,
                                                      .store_positions = krc_store_positions,
                                                      .commit_ms = first_commit_ms(handle)};
    krc_wake_embedded(handle);
}

void krc_commits_expect_reading(krc *handle)
{
    krc_commits_expect_work(handle);
    if (!krc_is_staging(handle))
        handle->commits.timer.commit_ms = first_commit_ms(handle);
}

void krc_commits_expect_work(krc *handle)
{
    krc_commit_timer_start(handle);
    handle->commits.timer.finishing = KRC_FINISHING_KNOWN;
}
