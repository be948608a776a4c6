/*
 * The state of one fetched partition: ready, wanted offset, completed fetches.
 */
#include "kafka/cluster/fetch/partition.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "kafka/protocol/rights.h"

struct krc_partition_fetch *krc_fetch_find(const struct krc_fetching *fetching,
                                           const struct krc_topic *topic, int32_t index)
{
    return krc_index_find(&fetching->by_partition, krc_partition_key(topic, index));
}

/* ---- Ready partitions -----------------------------------------------------------------------  */

void krc_fetch_ready(struct krc_partition_fetch *fetch)
{
    struct krc_fetching *fetching = fetch->fetching;
    if (fetch->back_ready != NULL)
        return;
    KRC_LIST_INSERT(fetching->last_ready, fetch, next_ready, back_ready);
    fetching->last_ready = &fetch->next_ready;
}

void krc_fetch_not_ready(struct krc_partition_fetch *fetch)
{
    if (fetch->back_ready == NULL)
        return;
    if (fetch->next_ready == NULL)
        fetch->fetching->last_ready = fetch->back_ready;
    KRC_LIST_REMOVE(fetch, next_ready, back_ready);
}

bool krc_fetch_rotate(struct krc_partition_fetch *fetch, const struct krc_chunk *chunk)
{
    if (fetch->chunk == chunk)
        return false;
    fetch->chunk = chunk;
    krc_fetch_not_ready(fetch);
    krc_fetch_ready(fetch);
    return true;
}

/* ---- Completed fetches ----------------------------------------------------------------------  */

bool krc_fetch_reserve(struct krc_partition_fetch *fetch)
{
    if (fetch->completed_count < fetch->completed_capacity)
        return true;
    size_t size = (size_t)fetch->completed_capacity * sizeof *fetch->completed;
    struct krc_completed_fetch *larger = malloc(2 * size);
    if (larger == NULL)
        return false;
    memcpy(larger, fetch->completed, size);
    if (fetch->completed != fetch->first_completed)
        free(fetch->completed);
    fetch->completed = larger;
    fetch->completed_capacity *= 2;
    return true;
}

void krc_fetch_drained(struct krc_partition_fetch *fetch)
{
    struct krc_frame *frame = fetch->completed[0].frame;
    fetch->wanted = fetch->completed[0].end;
    if (!fetch->paused)
        krc_frame_remove_reader(frame);
    krc_frame_drop(frame);
    fetch->completed_count--;
    memmove(fetch->completed, fetch->completed + 1,
            (size_t)fetch->completed_count * sizeof *fetch->completed);
}

void krc_fetch_discard(struct krc_partition_fetch *fetch)
{
    fetch->fetch_generation++;
    while (fetch->completed_count > 0) {
        fetch->fetching->dropped_bytes += (int64_t)fetch->completed[0].records.len;
        krc_fetch_drained(fetch);
    }
    fetch->wanted = -1;
    fetch->probe.state = KRC_PROBE_NONE;
    fetch->out_of_range = false;
}

const char *krc_fetch_check(const struct krc_partition_fetch *fetch)
{
    const struct krc_completed_fetch *completed = fetch->completed;
    if (fetch->completed_count < 0 || fetch->completed_count > fetch->completed_capacity)
        return "a partition has room for its completed fetches";
    for (int i = 0; i < fetch->completed_count; i++)
        if (completed[i].frame == NULL || completed[i].begin > completed[i].end)
            return "a completed fetch has a response, and ends after it begins";
    for (int i = 1; i < fetch->completed_count; i++)
        if (completed[i].begin < completed[i - 1].end)
            return "completed fetches follow each other";
    if (fetch->in_flight && fetch->session == NULL)
        return "only a session fetches";
    return NULL;
}

void krc_fetch_want(struct krc_partition_fetch *fetch, int64_t offset)
{
    KRC_CHECK(krc_fetch_check(fetch));
    const struct krc_completed_fetch *first = &fetch->completed[0];
    bool has_it = fetch->completed_count > 0 && first->begin <= offset && offset < first->end;
    bool awaits_it = fetch->completed_count == 0 && fetch->in_flight &&
                     fetch->sent_generation == fetch->fetch_generation &&
                     fetch->sent_offset == offset;
    if (fetch->wanted == offset)
        return;
    if (!has_it && !awaits_it)
        krc_fetch_discard(fetch);
    fetch->wanted = offset;
    fetch->out_of_range = false;
}

static void wake_later(struct krc_partition_fetch *fetch)
{
    struct krc_fetching *fetching = fetch->fetching;
    if (krc_backoff_waits(fetching->link, &fetch->backoff))
        fetching->wake_ms = krc_sooner(fetching->wake_ms, fetch->backoff.not_before_ms);
}

void krc_fetch_back_off(struct krc_partition_fetch *fetch)
{
    krc_backoff_fail(fetch->fetching->link, &fetch->backoff);
    wake_later(fetch);
}

void krc_fetch_repeat(struct krc_partition_fetch *fetch)
{
    krc_backoff_repeat(fetch->fetching->link, &fetch->backoff);
    wake_later(fetch);
}

void krc_fetch_pause(struct krc_partition_fetch *fetch, bool paused)
{
    for (int i = 0; i < fetch->completed_count && paused != fetch->paused; i++)
        (paused ? krc_frame_remove_reader : krc_frame_add_reader)(fetch->completed[i].frame);
    fetch->paused = paused;
    krc_fetch_ready(fetch);
}

KRC_COLD int krc_fetch_explain(const struct krc_partition_fetch *r, krc_error *error)
{
    int rc;
    if (r->failed_size > 0 && r->failed_size <= r->fetching->link->settings.receive_max_bytes)
        rc = krc_fail(error, r->rc,
                      "%s-%d: %s returned only part of the batch at offset %lld, which has %lld "
                      "bytes, of %lld requested",
                      r->topic->name, (int)r->index, krc_fetch_broker(r), (long long)r->failed_at,
                      (long long)r->failed_size, (long long)r->max_bytes);
    else if (r->failed_size > 0)
        rc = krc_fail(error, r->rc,
                      "%s-%d: the response at offset %lld has %lld bytes, which exceeds "
                      "receive.message.max.bytes (%lld); raise it",
                      r->topic->name, (int)r->index, (long long)r->failed_at,
                      (long long)r->failed_size,
                      (long long)r->fetching->link->settings.receive_max_bytes);
    else
        rc = krc_fail(error, r->rc, "%s-%d: %s cannot return offset %lld: %s (%s)", r->topic->name,
                      (int)r->index, krc_fetch_broker(r), (long long)r->failed_at,
                      krc_kafka_error_name(r->failed_code),
                      krc_refusal_text(KRC_API_FETCH, r->failed_code));
    krc_error_at(error, r->topic->name, r->index, r->failed_at, -1);
    return krc_error_set_kind(krc_refusal_kind(r->failed_code), rc, error);
}

const char *krc_fetch_broker(const struct krc_partition_fetch *fetch)
{
    struct krc_fetching *fetching = fetch->fetching;
    struct krc_partition_info *p = krc_partition_info(fetch->topic, fetch->index);
    struct krc_node *node =
        krc_node_find(fetching->nodes, fetch->preferred >= 0 ? fetch->preferred : p->leader_id);
    if (node == NULL)
        return "an unknown broker";
    snprintf(fetching->text, sizeof fetching->text, "%s:%d", node->host, (int)node->port);
    return fetching->text;
}

void krc_fetch_answered(struct krc_partition_fetch *fetch)
{
    fetch->in_flight = false;
    if (fetch->awaited)
        krc_fetch_ready(fetch);
    fetch->awaited = false;
}

void krc_fetch_ask_aside(struct krc_partition_fetch *fetch, int64_t timestamp,
                         void (*done)(void *fetch))
{
    krc_query_drop(&fetch->side_query);
    fetch->side_query = (struct krc_partition_query){.type = KRC_QUERY_OFFSET,
                                                     .topic = fetch->topic,
                                                     .partition = fetch->index,
                                                     .timestamp = timestamp,
                                                     .done = done,
                                                     .owner = fetch};
    krc_query_ask(fetch->fetching->queries, &fetch->side_query);
}
