/*
 * What the heartbeat thread does under work.between.polls: it starts partitions, fetches ahead, and
 * makes the timed commits.
 *
 * The thread only collects fetch responses.  Polls turn them into batches, so a seek, a pause or a
 * revocation has the same effect as without the thread.  Polls also handle rebalances, and report
 * partition errors.
 */
#include "base/vec.h"
#include "consumer/private.h"
#include "consumer/source/cluster_source.h"

enum { AHEAD_BYTES = 16 * 1000 * 1000 };

struct between_polls {
    struct krc_keeper_task task;
    struct krc_event_keeper keeper;
    krc *handle;
    struct krc_event *events; /* queued events, which the application's thread raises later */
    size_t event_count, events_dropped;
};

/* ---- Events --------------------------------------------------------------------------------- */

static void keep_event(void *arg, const struct krc_event *event)
{
    struct between_polls *b = arg;
    if (KRC_GROW(b->events, b->event_count, NULL) < 0)
        b->events_dropped++;
    else
        b->events[b->event_count++] = *event;
}

static void raise_kept_events(struct krc_keeper_task *task)
{
    struct between_polls *b = (struct between_polls *)task;
    if (b->event_count == 0 && b->events_dropped == 0)
        return;
    for (size_t i = 0; i < b->event_count; i++)
        krc_push_event(b->handle, &b->events[i]);
    b->handle->events_dropped += b->events_dropped;
    free(b->events);
    b->events = NULL;
    b->event_count = b->events_dropped = 0;
}

/* ---- Starting partitions -------------------------------------------------------------------- */

static bool may_start(const struct krc_assigned_partition *assigned)
{
    return !assigned->paused && !assigned->is_left_to_polls && assigned->suspended == NULL;
}

/* Opens a partition.  On failure it stays WAITING, so a poll tries again and returns the error. */
static void try_to_open(struct krc_assigned_partition *assigned)
{
    krc_error ignored;
    assigned->place.topic_id = assigned->topic->id;
    if (krc_assigned_open_at(assigned, assigned->start, &ignored) >= 0)
        return;
    krc_tracker_close(&assigned->tracker);
    assigned->state = KRC_ASSIGNED_WAITING;
    assigned->is_left_to_polls = true;
}

/*
 * Opens the waiting partitions that the metadata has.  Does nothing with an offset store, which
 * opening would have to read, or during a commit, which may change the group's offsets.
 */
static void open_waiting(krc *handle)
{
    if (handle->store != NULL || krc_is_committing(handle) || !krc_has_new_metadata(handle))
        return;
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        if (a->state == KRC_ASSIGNED_WAITING && a->opening == 0 && may_start(a) &&
            !krc_topic_is_refused(a->topic) &&
            a->place.partition < krc_topic_live_partitions(a->topic))
            try_to_open(a);
}

/*
 * Starts fetching a partition, unless it has delivered records: then only polls move its position.
 */
static void start_fetching(struct krc_partition_fetch *fetch)
{
    struct krc_assigned_partition *assigned = fetch->owner;
    struct krc_tracker *tracker = &assigned->tracker;
    krc_error ignored;
    if (fetch->wanted >= 0 || !may_start(assigned) || tracker->offsets.account.delivered > 0)
        return;
    int rc = krc_tracker_prepare(tracker, &ignored);
    assigned->is_left_to_polls = rc < 0;
    if (rc == KRC_ANSWERED && assigned->until == KRC_NO_END)
        krc_fetch_want(fetch, tracker->todo.offset);
}

/*
 * Opens partitions and starts fetching them, except after a rebalance event: until its next poll,
 * the application may still choose other start offsets.
 */
static void start_partitions(krc *handle)
{
    if (handle->has_group_events || atomic_load(&handle->is_stopped))
        return;
    open_waiting(handle);
    struct krc_partition_fetch *fetch = krc_fetch_first_ready(&handle->client->cluster.fetching);
    for (; fetch != NULL; fetch = fetch->next_ready)
        start_fetching(fetch);
}

/* ---- The task ------------------------------------------------------------------------------- */

static void take_turn(struct krc_keeper_task *task)
{
    struct between_polls *b = (struct between_polls *)task;
    krc *handle = b->handle;
    struct krc_tracer tracer = handle->config->tracer;
    /* The client's tracer buffers trace lines, so this thread does not call the application. */
    handle->config->tracer = handle->client->cluster.link.tracer;
    handle->event_keeper = &b->keeper;
    krc_loop_wait(handle->client->loop, 0);
    if (!handle->close_asked) {
        start_partitions(handle);
        krc_commit_between_polls(handle);
    }
    handle->event_keeper = NULL;
    handle->config->tracer = tracer;
}

static void free_task(struct krc_keeper_task *task)
{
    free(((struct between_polls *)task)->events);
    free(task);
}

/*
 * Enables fetching ahead, and lowers the default of buffered.max.bytes.  A large fetch.max.bytes
 * needs a higher limit, or no request could be sent while a response is being read.
 */
static void allow_fetching_ahead(krc *handle)
{
    struct krc_cluster_settings *settings = &handle->client->cluster.link.settings;
    int64_t needed = (KRC_COMPLETED_MAX + 1) * (int64_t)settings->fetch_max_bytes;
    settings->fetches_ahead = true;
    if (krc_config_given(handle->config, "buffered.max.bytes") == NULL)
        settings->buffered_max_bytes =
            krc_least(settings->buffered_max_bytes, krc_greatest(AHEAD_BYTES, needed));
}

static int start_thread(krc *handle, krc_error *error)
{
    struct krc_client *client = handle->client;
    if (handle->config->heartbeat_thread == KRC_THREAD_NO)
        return krc_fail(
            error, KRC_E_INVALID,
            "work.between.polls needs the heartbeat thread: remove heartbeat.thread=false");
    struct between_polls *b = malloc(sizeof *b);
    if (b == NULL)
        return krc_fail_nomem(error, sizeof *b);
    *b = (struct between_polls){.task = {take_turn, raise_kept_events, free_task},
                                .keeper = {keep_event, b},
                                .handle = handle};
    allow_fetching_ahead(handle);
    int rc =
        krc_keeper_start_task(&client->keeper, &client->cluster, client->loop, &b->task, error);
    if (rc < 0)
        free(b);
    return rc;
}

/*
 * Registers work.between.polls.  libkrc.so always contains this file; with libkrc.a, it is linked
 * only if the program calls this function.
 */
__attribute__((constructor)) void krc_use_work_between_polls(void)
{
    if (krc_linked_work_between_polls == NULL)
        krc_linked_work_between_polls = start_thread;
}
