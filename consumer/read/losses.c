/*
 * Turns the events about losses into errors of krc_read.  One poll may find several losses, and then
 * a batch or an error after them, so they wait in a queue.
 */
#include <stdlib.h>

#include "consumer/read/private.h"

struct krc_pending_loss {
    struct krc_pending_loss *next;
    krc_error error;
    /* The partition's history and position after the loss. */
    int32_t history;
    int64_t end;
    bool may_recur; /* a rollback has followed */
};

static struct krc_pending_loss *append(krc *handle)
{
    struct krc_record_reader *reader = &handle->reader;
    struct krc_pending_loss *loss = calloc(1, sizeof *loss);
    reader->poll_ms = 0;
    reader->has_ended = false;
    reader->has_unlisted_loss |= loss == NULL;
    if (loss == NULL)
        return NULL;
    *(reader->losses != NULL ? reader->last_loss : &reader->losses) = loss;
    reader->last_loss = &loss->next;
    return loss;
}

static void drop(struct krc_record_reader *reader, struct krc_pending_loss **link)
{
    struct krc_pending_loss *loss = *link;
    if (loss->next == NULL)
        reader->last_loss = link;
    *link = loss->next;
    free(loss);
}

static struct krc_assigned_partition *partition_of(const krc *handle,
                                                   const struct krc_pending_loss *loss)
{
    return krc_find_assigned(handle, loss->error.topic, loss->error.partition);
}

void krc_queue_loss(krc *handle, const struct krc_event *event)
{
    struct krc_pending_loss *loss = append(handle);
    if (loss == NULL)
        return;
    krc_fail_lost(event, &loss->error);
    const struct krc_assigned_partition *assigned = partition_of(handle, loss);
    loss->history = assigned != NULL ? assigned->history.number : 0;
    loss->end = event->to;
}

void krc_queue_failure(krc *handle, const krc_error *failure)
{
    struct krc_pending_loss *entry = append(handle);
    if (entry != NULL)
        *entry = (struct krc_pending_loss){.error = *failure, .history = INT32_MAX};
}

void krc_doubt_losses(krc *handle)
{
    for (struct krc_pending_loss *loss = handle->reader.losses; loss != NULL; loss = loss->next)
        loss->may_recur = true;
}

static bool is_stored(const struct krc_pending_loss *loss, const struct krc_history *history)
{
    return history->stored_history != loss->history ? history->stored_history > loss->history
                                                    : history->stored_offset >= loss->end;
}

/*
 * Returns the link to the first loss that is due, or NULL.  After a rollback, a loss waits until its
 * partition's row has been read again.  Unless that row is past the loss, reading will find it again.
 */
static struct krc_pending_loss **find_due(krc *handle)
{
    for (struct krc_pending_loss **link = &handle->reader.losses; *link != NULL;) {
        const struct krc_assigned_partition *assigned = partition_of(handle, *link);
        if (!(*link)->may_recur || assigned == NULL)
            return link;
        if (assigned->state == KRC_ASSIGNED_WAITING)
            link = &(*link)->next;
        else if (is_stored(*link, &assigned->history))
            return link;
        else
            drop(&handle->reader, link);
    }
    return NULL;
}

bool krc_has_loss(krc *handle)
{
    return handle->reader.has_unlisted_loss || find_due(handle) != NULL;
}

/*
 * Commits past a loss, so that a program that exits because of it does not meet it again.  The loss
 * is in the log already.  If the commit fails, the next run reports the loss once more.
 */
static void commit_past(struct krc_assigned_partition *assigned)
{
    krc *handle = assigned->krc;
    krc_error error;
    if (assigned->reading.batch == NULL && assigned->revocation == KRC_REVOKE_NONE)
        assigned->reading.finished_to = assigned->tracker.offsets.position;
    krc_assigned_changed(assigned);
    if (krc_commit_finished(handle, &error) < 0 && handle->reader.unsaved == KRC_NOTHING_UNSAVED)
        krc_note_kind(handle, KRC_KIND_COMMIT_FAILED, "", error.message);
}

int krc_take_loss(krc *handle, krc_error *error)
{
    struct krc_pending_loss **link = find_due(handle);
    if (link == NULL) {
        handle->reader.has_unlisted_loss = false;
        return krc_fail(error, KRC_E_LOST,
                        "records are missing or wrong, but krc is out of memory: see the log for "
                        "their offsets");
    }
    struct krc_assigned_partition *assigned = partition_of(handle, *link);
    int64_t end = (*link)->end;
    *error = (*link)->error;
    drop(&handle->reader, link);
    if (error->code != KRC_E_LOST || assigned == NULL || !assigned->resumes)
        return error->code;
    if (krc_commits_at(handle, KRC_AT_END)) {
        commit_past(assigned);
    } else if (assigned->chosen.mark.offset <= end) { /* else it also passes a later loss */
        assigned->chosen.is_returned = true;
        krc_commits_store_positions(handle);
    }
    return KRC_E_LOST;
}

void krc_free_losses(krc *handle)
{
    while (handle->reader.losses != NULL)
        drop(&handle->reader, &handle->reader.losses);
}
