/*
 * The list of assigned partitions: found by their names, and those that a commit has to look at.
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

/* The key in handle->by_key.  A topic has its number before the cluster has answered. */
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
    handle->reported_end = false;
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
    assigned->until = until;
    assigned->mirrored_offset = -1;
    assigned->log_offsets = (struct krc_log_offsets){-1, -1, -1, -1};
    krc_offsets_init(&assigned->tracker.offsets);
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

static void free_assigned(struct krc_assigned_partition *assigned)
{
    if (assigned->state == KRC_ASSIGNED_OPEN)
        krc_tracker_close(&assigned->tracker);
    unmark_changed(assigned);
    krc_unacked_free(&assigned->unacked);
    krc_history_free(&assigned->history);
    free(assigned);
}

void krc_free_assigned(krc *handle)
{
    handle->last_found = NULL;
    for (struct krc_assigned_partition *assigned; (assigned = handle->assigned) != NULL;) {
        handle->assigned = assigned->next;
        free_assigned(assigned);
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
    handle->unfinished -= assigned->state != KRC_ASSIGNED_DONE;
    handle->last_found = NULL;
    krc_index_remove(&handle->by_key,
                     key_of(assigned->topic, assigned->log, assigned->place.partition));
    krc_stats_unassign(assigned->tracker.stats);
    free_assigned(assigned);
}

int krc_refuse_member(const krc *handle, const char *topic, krc_error *error)
{
    if (handle->client == NULL || handle->client->cluster.member == NULL)
        return KRC_OK;
    return krc_fail(error, KRC_E_STATE,
                    "cannot assign %s: the consumer has joined a group, which assigns its "
                    "partitions",
                    topic);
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

size_t krc_count_uncommitted(krc *handle)
{
    size_t count = 0;
    for (struct krc_assigned_partition *assigned = handle->changed, *next; assigned != NULL;
         assigned = next) {
        const struct krc_offsets *o = &assigned->tracker.offsets;
        next = assigned->next_changed;
        if (o->position >= 0 && o->acknowledged != o->committed)
            count++;
        else
            unmark_changed(assigned);
    }
    return count;
}

struct krc_point krc_assigned_acked(const struct krc_assigned_partition *assigned)
{
    const struct krc_offsets *o = &assigned->tracker.offsets;
    struct krc_point point = {.topic_id = assigned->place.topic_id,
                              .offset = o->acknowledged,
                              .epoch = o->acked_epoch,
                              .epochs = o->epochs,
                              .account = o->acked};
    krc_epochs_cut(&point.epochs, point.offset);
    return point;
}

bool krc_assigned_settled(const struct krc_assigned_partition *assigned)
{
    return assigned->state == KRC_ASSIGNED_OPEN ? krc_tracker_settled(&assigned->tracker)
                                                : assigned->settled;
}

/* ---- Positions ------------------------------------------------------------------------------ */

static int64_t lag_of(const struct krc_config *config, const struct krc_log_offsets *log,
                      int64_t position)
{
    int64_t end = !config->read_uncommitted  ? log->last_stable_offset
                  : log->log_end_offset >= 0 ? log->log_end_offset
                                             : log->high_watermark;
    return end < 0 || position < 0 ? -1 : end > position ? end - position : 0;
}

/* The state machine knows only commits since the last seek or reset. */
static int64_t committed_of(const struct krc_assigned_partition *assigned)
{
    const krc *handle = assigned->krc;
    if (assigned->tracker.offsets.committed >= 0)
        return assigned->tracker.offsets.committed;
    if (handle->store != NULL)
        return assigned->loaded ? assigned->history.stored_offset : KRC_NOT_ASKED;
    bool has_group = handle->client != NULL && handle->config->group_id[0] != '\0';
    return !has_group || assigned->tracker.has_no_commit ? -1 : KRC_NOT_ASKED;
}

int krc_position(const krc *handle, const char *topic, int32_t partition,
                 struct krc_position *position)
{
    const struct krc_assigned_partition *assigned = krc_find_assigned(handle, topic, partition);
    if (assigned == NULL)
        return KRC_E_NOT_FOUND;
    const struct krc_offsets *o = &assigned->tracker.offsets;
    struct krc_log_offsets log = assigned->log_offsets;
    int64_t undecided = assigned->undecided;
    if (assigned->state == KRC_ASSIGNED_OPEN) {
        const struct krc_source *source = assigned->tracker.source;
        source->ops->log_offsets(source, &log);
        undecided = source->ops->undecided(source);
    }
    *position = (struct krc_position){
        .position = o->position,
        .acknowledged = o->acknowledged,
        .committed = committed_of(assigned),
        .last_stable_offset = log.last_stable_offset,
        .high_watermark = log.high_watermark,
        .log_end_offset = log.log_end_offset,
        .lag = lag_of(handle->config, &log, o->position),
        .leader_epoch = o->acked_epoch,
        .undecided = undecided,
        .read = o->account,
        .account = o->acked,
    };
    return KRC_OK;
}
