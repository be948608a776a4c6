/*
 * Keeps the list of assigned partitions, finds them by name, and tracks which of them may have
 * something to commit.
 */
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "consumer/private.h"

/* ---- The list ------------------------------------------------------------------------------- */

static bool is_named(const struct krc_assigned_partition *assigned, const char *topic,
                     int32_t partition)
{
    return assigned->place.partition == partition && strcmp(assigned->place.topic, topic) == 0;
}

/* Returns the key in handle->by_key.  A topic has its number even before its metadata arrives. */
static uint64_t key_of(const struct krc_topic *topic, const struct krc_log_place *log,
                       int32_t partition)
{
    return topic != NULL ? krc_partition_key(topic, partition) : (uint64_t)(uintptr_t)log;
}

struct krc_assigned_partition *krc_find_assigned(const krc *handle, const char *topic,
                                                 int32_t partition)
{
    if (handle->last_found != NULL && is_named(handle->last_found, topic, partition))
        return handle->last_found;
    const struct krc_topic *known = NULL;
    const struct krc_log_place *log = NULL;
    if (handle->client != NULL)
        known = krc_topic_find(&handle->client->cluster.metadata, krc_bytes_of(topic));
    else
        log = krc_log_places_get(&handle->places, topic, partition);
    if (known == NULL && log == NULL)
        return NULL;
    return krc_index_find(&handle->by_key, key_of(known, log, partition));
}

static void append(krc *handle, struct krc_assigned_partition *assigned)
{
    KRC_LIST_INSERT(handle->last_assigned, assigned, next, back);
    handle->last_assigned = &assigned->next;
    if (++handle->assigned_count > handle->most_assigned)
        handle->most_assigned = handle->assigned_count;
    handle->unfinished++;
    krc_run_continues(handle);
}

/* The tools read short ranges also for views that have no end. */
void krc_note_end(krc *handle, int64_t until)
{
    if (handle->client != NULL && !handle->is_of_tool && until != KRC_NO_END)
        handle->client->cluster.metadata.ids.has_end = true;
}

int krc_add_assigned(krc *handle, struct krc_topic *topic, const struct krc_log_place *log,
                     int32_t partition, int64_t start, int64_t until,
                     struct krc_assigned_partition **out, krc_error *error)
{
    struct krc_assigned_partition *assigned = calloc(1, sizeof *assigned);
    if (assigned == NULL)
        return krc_fail_nomem(error, sizeof *assigned);
    int rc = krc_index_put(&handle->by_key, key_of(topic, log, partition), assigned, error);
    if (rc < 0) {
        free(assigned);
        return rc;
    }
    assigned->krc = handle;
    assigned->log = log;
    assigned->topic = topic;
    assigned->place = (struct krc_topic_partition){.topic = log != NULL ? log->topic : topic->name,
                                                   .partition = partition};
    if (log != NULL)
        assigned->place.topic_id = log->topic_id;
    assigned->start = start;
    assigned->resumes = start == KRC_STORED;
    assigned->reading = (struct krc_partition_reading){
        .finished_to = -1, .last_offset = -1, .first_end = -1, .refused_at = INT64_MIN};
    assigned->origin = krc_origin_at(start);
    assigned->until = until;
    krc_note_end(handle, until);
    assigned->count_to_record = -1;
    assigned->last_commit = -1;
    assigned->divergence = assigned->held.offset = assigned->held.noted = -1;
    assigned->log_offsets = (struct krc_log_offsets){-1, -1, -1, -1};
    krc_offsets_init(&assigned->tracker.offsets);
    krc_work_init(&assigned->work, &assigned->tracker.offsets, &handle->spare_deliveries);
    krc_history_init(&assigned->history, &assigned->place);
    append(handle, assigned);
    *out = assigned;
    return KRC_OK;
}

static void unmark_changed(struct krc_assigned_partition *assigned)
{
    if (assigned->back_changed != NULL)
        KRC_LIST_REMOVE(assigned, next_changed, back_changed);
}

void krc_assigned_end_suspension(struct krc_assigned_partition *assigned)
{
    if (assigned->suspended != NULL)
        krc_tracker_close(&assigned->tracker);
    free(assigned->suspended);
    assigned->suspended = NULL;
}

static void free_assigned(struct krc_assigned_partition *assigned)
{
    krc_assigned_end_suspension(assigned);
    if (assigned->state == KRC_ASSIGNED_OPEN)
        krc_tracker_close(&assigned->tracker);
    unmark_changed(assigned);
    krc_work_close(&assigned->work);
    krc_history_free(&assigned->history);
    free(assigned->staged.metadata);
    krc_origin_free(&assigned->origin);
    free(assigned);
}

void krc_free_assigned(krc *handle)
{
    handle->last_found = NULL;
    for (struct krc_assigned_partition *assigned; (assigned = handle->assigned) != NULL;) {
        handle->assigned = assigned->next;
        free_assigned(assigned);
    }
    for (struct krc_delivery *spare; (spare = handle->spare_deliveries) != NULL;) {
        handle->spare_deliveries = spare->next;
        free(spare);
    }
}

void krc_drop_assigned(struct krc_assigned_partition *assigned)
{
    krc *handle = assigned->krc;
    if (assigned->next == NULL)
        handle->last_assigned = assigned->back;
    if (handle->current == assigned)
        handle->current = assigned->next;
    KRC_LIST_REMOVE(assigned, next, back);
    handle->assigned_count--;
    if (assigned->state != KRC_ASSIGNED_DONE) {
        handle->unfinished--;
        krc_run_continues(handle);
    }
    handle->last_found = NULL;
    krc_index_remove(&handle->by_key,
                     key_of(assigned->topic, assigned->log, assigned->place.partition));
    krc_stats_unassign(assigned->tracker.stats);
    free_assigned(assigned);
}

int krc_refuse_member(const krc *handle, const char *topic, krc_error *error)
{
    if (handle->joining == KRC_NOT_JOINED)
        return KRC_OK;
    return krc_fail(error, KRC_E_STATE,
                    "cannot assign %s: the consumer has joined a group, which assigns its "
                    "partitions",
                    topic);
}

/* A time is far below 0, so any other negative value would lie hundreds of millions of years ahead. */
int krc_check_until(const char *topic, int64_t until, krc_error *error)
{
    if (until != KRC_CATCH_UP && (until >= KRC_STORED || until <= INT64_MIN / 2))
        return KRC_OK;
    return krc_fail(error, KRC_E_INVALID,
                    "%s: invalid end %lld, because %s: to read to the current end, pass "
                    "KRC_PRESENT_END",
                    topic, (long long)until,
                    until == KRC_CATCH_UP ? "KRC_CATCH_UP is only a timeout of krc_read"
                                          : "offsets do not count from the end");
}

void krc_wake_embedded(krc *handle)
{
    if (handle->is_embedded)
        krc_loop_wake(handle->client->loop);
}

/* ---- What a commit looks at ----------------------------------------------------------------- */

void krc_assigned_changed(struct krc_assigned_partition *assigned)
{
    if (assigned->back_changed == NULL)
        KRC_LIST_INSERT(&assigned->krc->changed, assigned, next_changed, back_changed);
}
