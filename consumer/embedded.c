/* Runs a consumer in the application's event loop, with callbacks instead of krc_poll. */
#include "consumer/private.h"

static void report_error(krc *handle, const krc_error *error)
{
    handle->error = *error;
    krc_count_error(handle, error);
    if (handle->callbacks.failed != NULL)
        handle->callbacks.failed(handle->callbacks.arg, handle, error);
}

static void report_events(krc *handle)
{
    struct krc_event event;
    while (!handle->close_asked && handle->callbacks.event != NULL &&
           krc_event_next(handle, &event) == 1)
        handle->callbacks.event(handle->callbacks.arg, handle, &event);
}

/* If no callback can get a loss, it is printed. */
static void report_ignored(krc *handle)
{
    krc_error error;
    if (handle->callbacks.failed == NULL)
        krc_tell_urgent(handle);
    while (!handle->close_asked && krc_tell_ignored(handle, &error) < 0)
        report_error(handle, &error);
}

static void report_end(krc *handle)
{
    if (handle->close_asked || handle->reported_end || !krc_ended(handle))
        return;
    handle->reported_end = true;
    if (handle->callbacks.ended != NULL)
        handle->callbacks.ended(handle->callbacks.arg, handle);
}

/*
 * Delivers the batches that are ready, but only a limited number and for a short time, so that
 * heartbeats and the loop's other work are not kept waiting.  Returns true if there may be more.
 */
static bool deliver(krc *handle)
{
    enum { MOST = 64 };
    krc_error error;
    krc_batch *batch;
    handle->has_group_events = false;
    krc_advance_commits(handle);
    if (handle->end.is_in_other_cluster)
        return false;
    int rc = krc_follow_metadata(handle, &error);
    if (rc < 0)
        report_error(handle, &error);
    report_events(handle);
    for (int i = 0; i < MOST && !handle->close_asked; i++) {
        if (i > 0 && krc_loop_is_overdue(handle->client->loop))
            return true;
        krc_judge_rollbacks(handle);
        rc = krc_next_batch(handle, &batch, &error);
        handle->next_batch = batch;
        report_events(handle);
        handle->next_batch = NULL;
        if (handle->close_asked)
            return false;
        if (rc < 0)
            report_error(handle, &error);
        else if (rc == 0)
            return handle->has_group_events;
        else if (handle->callbacks.batch != NULL && !krc_batch_is_stale(batch))
            handle->callbacks.batch(handle->callbacks.arg, handle, batch);
        else
            krc_release(batch);
    }
    return !handle->close_asked;
}

/* Runs after each iteration of the loop.  A krc_close in a callback takes effect here. */
static bool iterate(void *arg)
{
    krc *handle = arg;
    bool more = false;
    if (!handle->close_asked) {
        handle->in_callback = true;
        report_ignored(handle);
        more = !handle->close_asked && deliver(handle);
        krc_offer_urgent(handle);
        more |= handle->untaken.due > 0;
        report_end(handle);
        handle->in_callback = false;
    }
    if (!handle->close_asked)
        return more || krc_commit_has_result(handle);
    krc_close(handle);
    return false;
}

static int open_embedded(krc **out, const krc_config *config, struct uv_loop_s *loop,
                         const struct krc_callbacks *callbacks, krc_error *error)
{
    if (config->log_dir_count > 0)
        return krc_fail(error, KRC_E_INVALID,
                        "log directories are read with krc_poll, not in an event loop");
    if (krc_has_filter(config))
        return krc_refuse_filter(error);
    KRC_TRY(krc_open_handle(out, config, loop, iterate, error));
    (*out)->is_embedded = true;
    (*out)->callbacks = *callbacks;
    krc_note_unused_by_polls(*out);
    return KRC_OK;
}

int krc_open_embedded(krc **out, const krc_config *config, struct uv_loop_s *loop,
                      const struct krc_callbacks *callbacks, krc_error *error)
{
    krc_error why = {0};
    return krc_return(open_embedded(out, config, loop, callbacks, &why), &why, error);
}
