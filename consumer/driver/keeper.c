/*
 * Runs a client's loop while its owner is busy.
 */
#include "consumer/driver/keeper.h"

#include <poll.h>
#include <time.h>

#include "base/thread.h"

enum {
    PATIENCE_MAX_MS = 750, /* the longest time before the thread takes over the loop */
    STEP_MAX_MS = 50,      /* the longest time between the thread's iterations of the loop */
    /* The time between iterations while joining a group in librdkafka's mock cluster (is_racing).
     * The application waits for the thread at most this long. */
    RACE_STEP_MS = 20,
    TASK_PATIENCE_MS = 2,   /* with a task, an owner counts as busy after this time */
    TASK_LOOK_MIN_MS = 4,   /* the first interval between checks whether the owner is busy */
    TASK_LOOK_MAX_MS = 128, /* the interval between those checks doubles up to this limit */
    /* Only this many of the newest notes are kept.  A lasting problem is reported repeatedly
     * anyway. */
    NOTES_MAX = 16,
};

#ifdef __APPLE__
#define TIMEOUT_CLOCK CLOCK_REALTIME /* this system lacks pthread_condattr_setclock */
#else
#define TIMEOUT_CLOCK CLOCK_MONOTONIC
#endif

struct keeper {
    struct krc_keeper ops;
    struct krc_cluster *cluster;
    struct krc_loop *loop;
    struct krc_keeper_task *task; /* additional work for the thread, or NULL */
    pthread_t thread;

    pthread_mutex_t mutex; /* recursive; it protects the client, and all fields below */
    /*
     * How many times the client is locked.  The heartbeat thread's iteration counts as one, because
     * its task may lock the client again.
     */
    int holds;
    pthread_cond_t stopped;
    bool is_stopped;
    int64_t turns_in_a_row; /* how many checks in a row have found the owner busy */
    int64_t own_turn_ms;    /* when the thread last ran the loop */
    /* With a task, the current interval between checks whether the application is busy. */
    int64_t look_ms;
    /* With a task, the descriptor and the timeout that the thread waits for after running the
     * loop. */
    int descriptor, due_ms;
    struct krc_event notes[NOTES_MAX]; /* a ring buffer */
    size_t notes_told, notes_kept;
};

/* ---- The thread ------------------------------------------------------------------------------ */

static void keep_note(void *arg, enum krc_kind kind, const char *topic, const char *text)
{
    struct keeper *k = arg;
    k->notes_told += k->notes_kept - k->notes_told == NOTES_MAX;
    k->notes[k->notes_kept++ % NOTES_MAX] = krc_note_event(kind, topic, text);
}

/*
 * Returns whether the member is joining a group in librdkafka's mock cluster.  The mock refuses a
 * member that syncs after the leader, so the JoinGroup response must be handled at once.
 */
static bool is_racing(const struct krc_cluster *cluster)
{
    if (cluster->member == NULL || cluster->member->state != KRC_MEMBER_JOINING)
        return false;
    for (const struct krc_conn *conn = cluster->nodes.conns; conn != NULL; conn = conn->next)
        if (conn->is_mock)
            return true;
    return false;
}

/*
 * Runs the loop in place of the owner, without counting as a poll in the metrics.
 */
static void stand_in(struct keeper *k)
{
    struct krc_link *link = &k->cluster->link;
    krc_noted_fn *note = link->note;
    void *note_arg = link->note_arg;
    krc_stats *stats = k->cluster->stats;
    k->holds++;
    link->note = keep_note;
    link->note_arg = k;
    k->cluster->stats = NULL;
    int64_t until_ms = krc_loop_now_ms() + RACE_STEP_MS;
    while (is_racing(k->cluster) && krc_loop_now_ms() < until_ms)
        krc_loop_wait(k->loop, until_ms);
    if (k->task == NULL) {
        krc_loop_wait(k->loop, 0);
    } else {
        k->task->turn(k->task);
        k->descriptor = krc_loop_descriptor(k->loop, &k->due_ms); /* this may raise notes, too */
    }
    k->own_turn_ms = link->now_ms;
    link->note = note;
    link->note_arg = note_arg;
    k->cluster->stats = stats;
    k->holds--;
}

static void sleep_for(struct keeper *k, int64_t ms)
{
    struct timespec until;
    clock_gettime(TIMEOUT_CLOCK, &until);
    int64_t ns = until.tv_nsec + ms * 1000000;
    until.tv_sec += (time_t)(ns / 1000000000);
    until.tv_nsec = (long)(ns % 1000000000);
    pthread_cond_timedwait(&k->stopped, &k->mutex, &until);
}

/* Returns whether the owner has not run the loop for `patience_ms`, or since the thread ran it. */
static bool is_owner_busy(const struct keeper *k, int64_t patience_ms)
{
    int64_t turned_ms = k->cluster->link.now_ms;
    return turned_ms == k->own_turn_ms || krc_loop_now_ms() - turned_ms >= patience_ms;
}

static int64_t heartbeat_patience_ms(const struct krc_cluster *cluster)
{
    if (cluster->member == NULL)
        return PATIENCE_MAX_MS;
    return is_racing(cluster) ? 1
                              : krc_sooner(1 + cluster->member->interval_ms / 4, PATIENCE_MAX_MS);
}

/*
 * Runs the loop if the owner is busy, and then sleeps.  It wakes the loop after a turn, because the
 * owner may be waiting for the loop's descriptor, which the turn has drained.
 */
static void keep_alive(struct keeper *k, int64_t wait_max_ms)
{
    int64_t wait_ms = heartbeat_patience_ms(k->cluster);
    if (is_owner_busy(k, wait_ms)) {
        stand_in(k);
        krc_loop_wake(k->loop);
        wait_ms = krc_sooner(wait_ms, STEP_MAX_MS);
    }
    sleep_for(k, krc_sooner(wait_ms, wait_max_ms));
}

/*
 * Returns the pause before the next fetch.  A live topic sends many small responses, and only
 * KRC_COMPLETED_AHEAD of them are kept.  So the pause grows with the number of unread responses: 1
 * ms for 16, and 64 ms for 128.
 */
static int64_t fetch_pause_ms(const struct krc_cluster *cluster)
{
    int64_t unread = krc_fetching_unread(&cluster->fetching);
    return krc_sooner(unread * unread / KRC_COMPLETED_AHEAD, heartbeat_patience_ms(cluster));
}

/* Waits for responses with the mutex unlocked.  The owner may give the loop new work meanwhile. */
static void await_responses(struct keeper *k)
{
    int64_t pause_ms = fetch_pause_ms(k->cluster);
    int64_t wait_ms = k->due_ms < 0 ? TASK_LOOK_MAX_MS : krc_sooner(k->due_ms, TASK_LOOK_MAX_MS);
    if (pause_ms > 0)
        sleep_for(k, pause_ms);
    pthread_mutex_unlock(&k->mutex);
    poll(&(struct pollfd){k->descriptor, POLLIN, 0}, 1, (int)krc_greatest(wait_ms - pause_ms, 1));
    pthread_mutex_lock(&k->mutex);
}

/*
 * Runs the task if the owner is busy.  Each check of the owner costs CPU time, so checks become
 * rarer while the owner handles the responses itself.  They become frequent again once the thread
 * has waited for a response, and the owner is still busy after that.
 */
static void work(struct keeper *k)
{
    if (k->ops.owner != KRC_OWNER_WAITS && is_owner_busy(k, TASK_PATIENCE_MS)) {
        stand_in(k);
        k->ops.owner = KRC_OWNER_HAS_NEWS;
        if (++k->turns_in_a_row > 1)
            k->look_ms = TASK_LOOK_MIN_MS;
        await_responses(k);
    } else {
        k->turns_in_a_row = 0;
        k->look_ms = krc_sooner(2 * k->look_ms, TASK_LOOK_MAX_MS);
        keep_alive(k, k->look_ms);
    }
}

static void *run(void *arg)
{
    struct keeper *k = arg;
    pthread_mutex_lock(&k->mutex);
    while (!k->is_stopped) {
        struct krc_membership *member = k->cluster->member;
        if (atomic_exchange_explicit(&k->ops.has_progress, false, memory_order_relaxed) &&
            member != NULL)
            member->polled_ms = krc_loop_now_ms();
        if (k->task != NULL)
            work(k);
        else
            keep_alive(k, PATIENCE_MAX_MS);
    }
    pthread_mutex_unlock(&k->mutex);
    return NULL;
}

/* ---- The owner ------------------------------------------------------------------------------- */

static void hold(struct krc_keeper *keeper)
{
    struct keeper *k = (struct keeper *)keeper;
    pthread_mutex_lock(&k->mutex);
    if (k->holds++ > 0)
        return;
    while (k->notes_told < k->notes_kept) {
        const struct krc_event *note = &k->notes[k->notes_told++ % NOTES_MAX];
        krc_note(&k->cluster->link, krc_event_kind(note), note->topic, note->message);
    }
    if (k->task != NULL)
        k->task->resume(k->task);
}

static void let_go(struct krc_keeper *keeper)
{
    struct keeper *k = (struct keeper *)keeper;
    KRC_ASSERT(k->holds > 0);
    k->holds--;
    pthread_mutex_unlock(&k->mutex);
}

static void free_keeper(struct keeper *k)
{
    pthread_cond_destroy(&k->stopped);
    pthread_mutex_destroy(&k->mutex);
    free(k);
}

static void stop(struct krc_keeper *keeper)
{
    struct keeper *k = (struct keeper *)keeper;
    hold(keeper);
    KRC_ASSERT(k->holds == 1);
    k->is_stopped = true;
    pthread_cond_signal(&k->stopped);
    krc_loop_wake(k->loop);
    let_go(keeper);
    pthread_join(k->thread, NULL);
    if (k->task != NULL)
        k->task->free(k->task);
    free_keeper(k);
}

static void init_locking(struct keeper *k)
{
    pthread_mutexattr_t recursive;
    pthread_condattr_t attributes;
    pthread_mutexattr_init(&recursive);
    pthread_mutexattr_settype(&recursive, PTHREAD_MUTEX_RECURSIVE);
    pthread_mutex_init(&k->mutex, &recursive);
    pthread_mutexattr_destroy(&recursive);
    pthread_condattr_init(&attributes);
#ifndef __APPLE__
    pthread_condattr_setclock(&attributes, TIMEOUT_CLOCK);
#endif
    pthread_cond_init(&k->stopped, &attributes);
    pthread_condattr_destroy(&attributes);
}

int krc_keeper_start_task(struct krc_keeper **keeper, struct krc_cluster *cluster,
                          struct krc_loop *loop, struct krc_keeper_task *task, krc_error *error)
{
    struct keeper *k = malloc(sizeof *k);
    if (k == NULL)
        return krc_fail_nomem(error, sizeof *k);
    *k = (struct keeper){.ops = {.hold = hold, .let_go = let_go, .stop = stop},
                         .cluster = cluster,
                         .loop = loop,
                         .task = task,
                         .own_turn_ms = -1,
                         .look_ms = TASK_LOOK_MIN_MS};
    init_locking(k);
    *keeper = &k->ops; /* set before the thread starts, because the task may read it */
    int rc = krc_thread_start(&k->thread, run, k, error);
    if (rc < 0) {
        *keeper = NULL;
        free_keeper(k);
    }
    return rc;
}

int krc_keeper_start(struct krc_keeper **keeper, struct krc_cluster *cluster, struct krc_loop *loop,
                     krc_error *error)
{
    return krc_keeper_start_task(keeper, cluster, loop, NULL, error);
}
