/*
 * Opens and closes the partitions that are fetched.
 */
#include "kafka/cluster/fetch/fetching.h"

#include <stdlib.h>

#include "base/list.h"
#include "kafka/cluster/fetch/session.h"
#include "kafka/protocol/list_offsets.h"

static void query_done(void *fetch)
{
    krc_fetch_ready(fetch);
}

static void high_query_done(void *arg)
{
    struct krc_partition_fetch *fetch = arg;
    bool is_first = fetch->query.state == KRC_QUERY_OPEN || fetch->query.state == KRC_QUERY_SENT;
    if (is_first && fetch->side_query.rc >= 0 && fetch->high_watermark < 0)
        fetch->high_watermark = fetch->side_query.offset;
}

void krc_fetch_ask_high_watermark(struct krc_partition_fetch *fetch)
{
    krc_fetch_ask_aside(fetch, KRC_TIMESTAMP_LATEST, high_query_done);
}

int krc_fetch_open(struct krc_partition_fetch **out, struct krc_fetching *fetching,
                   struct krc_topic *topic, int32_t index, void *owner, krc_error *error)
{
    struct krc_partition_info *p = krc_partition_info(topic, index);
    struct krc_partition_fetch *fetch = malloc(sizeof *fetch);
    if (fetch == NULL ||
        krc_index_put(&fetching->by_partition, krc_partition_key(topic, index), fetch, NULL) < 0) {
        free(fetch);
        return krc_fail_nomem(error, sizeof *fetch);
    }
    *fetch = (struct krc_partition_fetch){
        .fetching = fetching,
        .topic = topic,
        .index = index,
        .owner = owner,
        .query = {.topic = topic, .partition = index, .done = query_done, .owner = fetch},
        .completed = fetch->first_completed,
        .completed_capacity = KRC_COMPLETED_MAX,
        .wanted = -1,
        .until = INT64_MAX,
        .queued_at = ++fetching->queue_end,
        .preferred = -1,
        .max_bytes = fetching->link->settings.partition_max_bytes,
        .log_start_offset = -1,
        .last_stable_offset = -1,
        .high_watermark = -1,
        .reported_stable = -1,
        .reported_high = -1,
        .seen_topic_id = topic->id,
    };
    p->is_read = true;
    fetching->unplaced = true;
    fetching->count++;
    topic->read_count++;
    KRC_LIST_INSERT(fetching->last, fetch, next, back);
    fetching->last = &fetch->next;
    *out = fetch;
    return KRC_OK;
}

static void unlist(struct krc_fetching *fetching, struct krc_partition_fetch *fetch)
{
    if (fetch->next == NULL)
        fetching->last = fetch->back;
    if (fetching->rotation == fetch)
        fetching->rotation = fetch->next;
    KRC_LIST_REMOVE(fetch, next, back);
    fetching->count--;
}

void krc_fetch_close(struct krc_partition_fetch *fetch)
{
    if (fetch == NULL)
        return;
    struct krc_fetching *fetching = fetch->fetching;
    struct krc_partition_info *p = krc_partition_info(fetch->topic, fetch->index);
    krc_query_drop(&fetch->query);
    krc_query_drop(&fetch->side_query);
    krc_fetch_discard(fetch);
    if (fetch->session != NULL)
        krc_session_leave(fetch->session, fetch);
    /* If the partition was opened again, the index has the newer state, which must stay. */
    if (krc_fetch_find(fetching, fetch->topic, fetch->index) == fetch) {
        krc_index_remove(&fetching->by_partition, krc_partition_key(fetch->topic, fetch->index));
        p->is_read = false;
    }
    fetch->topic->read_count--;
    krc_fetch_not_ready(fetch);
    unlist(fetching, fetch);
    if (fetch->completed != fetch->first_completed)
        free(fetch->completed);
    free(fetch);
}

/* Discards what was fetched from the previous leader.  Records and offsets from the old leader may
 * not exist in the new leader's log. */
static void leader_changed(void *arg, struct krc_topic *topic, int32_t index)
{
    struct krc_fetching *fetching = arg;
    struct krc_partition_fetch *fetch = krc_fetch_find(fetching, topic, index);
    enum krc_query_type asked = fetch->query.type;
    if (asked == KRC_QUERY_OFFSET || asked == KRC_QUERY_EPOCH_END || asked == KRC_QUERY_RECORDS)
        krc_query_drop(&fetch->query);
    krc_query_drop(&fetch->side_query);
    krc_fetch_discard(fetch);
    fetch->preferred = -1;
    fetch->local_start = fetch->local_start_asked_ms = 0;
    fetching->unplaced = true;
    fetch->backoff.not_before_ms = 0;
    fetch->new_epoch = true;
    krc_fetch_ready(fetch);
}

void krc_fetching_open(struct krc_fetching *fetching, struct krc_link *link,
                       struct krc_nodes *nodes, struct krc_metadata *metadata,
                       struct krc_queries *queries)
{
    *fetching = (struct krc_fetching){.link = link,
                                      .nodes = nodes,
                                      .metadata = metadata,
                                      .queries = queries,
                                      .wake_ms = INT64_MAX};
    fetching->last = &fetching->list;
    fetching->last_ready = &fetching->ready;
    fetching->last_session = &fetching->sessions;
    metadata->leader_changed = leader_changed;
    metadata->leader_changed_arg = fetching;
}

int64_t krc_fetching_unread(const struct krc_fetching *fetching)
{
    int64_t unread = 0;
    for (const struct krc_session *s = fetching->sessions; s != NULL; s = s->next)
        unread = krc_greatest(unread, s->undrained);
    return unread;
}

void krc_fetching_close(struct krc_fetching *fetching)
{
    krc_sessions_sweep(fetching);
    krc_index_free(&fetching->sessions_by_id);
    krc_index_free(&fetching->by_partition);
}
