/*
 * Implements krc_commit_async.  Calls that find a commit in progress, or a seek whose target is not
 * known yet, wait in a queue, and share the next commit.
 */
#include <stdlib.h>

#include "base/vec.h"
#include "consumer/private.h"

struct callers {
    struct caller {
        krc_committed_fn *done;
        void *arg;
    } *list;
    size_t count;
};

struct queue {
    struct krc_commit_queue ops; /* must be the first member, because queue_of casts it */
    struct callers waiting, sent;
    /* How often the member had lost its partitions when the first caller began to wait. */
    uint64_t losses;
    int64_t deadline_ms; /* when to give up looking up the target offsets of seeks */
};

static struct queue *queue_of(const krc *handle)
{
    return (struct queue *)handle->commit_queue;
}

static uint64_t losses_of(const krc *handle)
{
    const struct krc_membership *member = krc_member_of(handle);
    return member != NULL ? member->losses : 0;
}

static void call_back(void *arg, const krc_error *error)
{
    krc *handle = arg;
    struct callers callers = queue_of(handle)->sent;
    bool was_in_callback = handle->in_callback;
    queue_of(handle)->sent = (struct callers){0};
    handle->in_callback = true;
    for (size_t i = 0; i < callers.count && !handle->close_asked; i++)
        if (callers.list[i].done != NULL)
            callers.list[i].done(callers.list[i].arg, error);
    handle->in_callback = was_in_callback;
    free(callers.list);
}

/* Returns 1 if the queued commit can begin, 0 if it must wait, or an error. */
static int check_waiting(krc *handle, const struct queue *queue, krc_error *error)
{
    if (queue->losses != losses_of(handle))
        return krc_fail(error, KRC_E_FENCED,
                        "partitions were revoked before their offsets were committed");
    int rc = krc_locate_seeks(handle, error);
    if (rc == 0 && handle->client->cluster.link.now_ms >= queue->deadline_ms)
        return krc_fail(error, KRC_E_TIMEOUT,
                        "nothing was committed: the target of a seek was not found within "
                        "default.api.timeout.ms");
    return rc;
}

static void advance(krc *handle)
{
    struct queue *queue = queue_of(handle);
    krc_error error = {0};
    if (queue->waiting.count == 0 || queue->sent.count > 0 || handle->close_asked ||
        (handle->store != NULL ? handle->store_jobs != NULL : handle->group_job != NULL))
        return;
    /* With log directories, commit_or_wait has already committed. */
    bool is_done = handle->client == NULL;
    int rc = is_done ? 1 : check_waiting(handle, queue, &error);
    queue->ops.awaits_seeks = rc == 0;
    if (rc == 0)
        return;
    queue->sent = queue->waiting;
    queue->waiting = (struct callers){0};
    if (rc > 0 && !is_done)
        rc = krc_commit_begin(handle, KRC_COMMIT_ALL, call_back, handle, &error);
    if (rc < 0 || is_done)
        call_back(handle, &error);
}

static void close_queue(krc *handle)
{
    free(queue_of(handle)->waiting.list);
    free(queue_of(handle)->sent.list);
    free(queue_of(handle));
    handle->commit_queue = NULL;
}

static int enqueue(krc *handle, krc_committed_fn *done, void *arg, krc_error *error)
{
    struct queue *queue = queue_of(handle);
    if (queue == NULL) {
        if ((queue = calloc(1, sizeof *queue)) == NULL)
            return krc_fail_nomem(error, sizeof *queue);
        queue->ops = (struct krc_commit_queue){advance, close_queue, false};
        handle->commit_queue = &queue->ops;
    }
    KRC_TRY(KRC_GROW(queue->waiting.list, queue->waiting.count, error));
    if (queue->waiting.count == 0) {
        queue->losses = losses_of(handle);
        queue->deadline_ms = krc_loop_now_ms() + handle->config->api_timeout_ms;
    }
    queue->waiting.list[queue->waiting.count++] = (struct caller){done, arg};
    return KRC_OK;
}

static int commit_or_wait(krc *handle, krc_committed_fn *done, void *arg, krc_error *error)
{
    if (handle->client == NULL && handle->alone != NULL) { /* log directories: commit now */
        KRC_TRY(krc_commit(handle, error));
        return enqueue(handle, done, arg, error);
    }
    bool is_first = queue_of(handle) == NULL || queue_of(handle)->waiting.count == 0;
    bool is_possible = handle->client != NULL && krc_has_offsets(handle) && !handle->is_attached;
    int is_located = is_first && is_possible ? krc_locate_seeks(handle, error) : 1;
    KRC_TRY(is_located);
    if (!is_located) {
        KRC_TRY(enqueue(handle, done, arg, error));
        handle->commit_queue->awaits_seeks = true;
        return KRC_OK;
    }
    int rc = is_first ? krc_commit_begin(handle, KRC_COMMIT_ALL, done, arg, error) : KRC_E_BUSY;
    if (rc != KRC_E_BUSY)
        return rc;
    if (handle->config->queues_commits || (is_first && handle->last_scope != KRC_COMMIT_ALL))
        return enqueue(handle, done, arg, error);
    return krc_fail(error, rc,
                    "a commit is in progress: wait for its callback, or set commit.async.queue");
}

int krc_commit_async(krc *handle, krc_committed_fn *done, void *arg, krc_error *error)
{
    KRC_HOLD(handle);
    krc_error why = {0};
    krc_batches_take_back(handle);
    return krc_return(commit_or_wait(handle, done, arg, &why), &why, error);
}
