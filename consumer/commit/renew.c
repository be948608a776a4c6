/*
 * Keeps Kafka from expiring the offsets of idle partitions.
 *
 * Unless a member subscribes to its topic, an offset expires offsets.retention.minutes after its own
 * last commit, and commits include only offsets that have changed.  So a run that has not joined its
 * group sends the other offsets back at its end.  It fetches them first, because another client may
 * have committed since they were loaded, and because they may have metadata.
 */
#include <stdlib.h>

#include "consumer/commit/private.h"

/* Nobody asked for the renewal, so it must not delay a stop for long. */
enum { STOP_WAIT_MS = 1000, END_WAIT_MS = 5000 };

struct idle_offset {
    struct krc_partition_query query;
    char *metadata;
};

static bool is_idle(const struct krc_assigned_partition *assigned)
{
    return assigned->resumes && assigned->opening > 0 && !assigned->was_committed;
}

static int by_topic(const void *left, const void *right)
{
    const struct krc_commit_entry *a = left, *b = right;
    return strcmp(a->topic->name, b->topic->name);
}

/* Runs the event loop once, unless the deadline has passed.  An interrupt does not end the wait, because
 * applications interrupt a consumer in order to close it. */
static bool wait_until(krc *handle, int64_t deadline_ms)
{
    if (krc_loop_now_ms() >= deadline_ms)
        return false;
    krc_loop_wait(handle->client->loop, deadline_ms);
    return true;
}

static void fetch_offsets(krc *handle, struct idle_offset *offsets, int64_t deadline_ms)
{
    size_t count = 0;
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next) {
        if (!is_idle(a))
            continue;
        struct idle_offset *offset = &offsets[count++];
        a->was_committed = true;
        offset->query = (struct krc_partition_query){.type = KRC_QUERY_COMMITTED,
                                                     .topic = a->topic,
                                                     .partition = a->place.partition,
                                                     .metadata = &offset->metadata};
        krc_query_ask(&handle->client->cluster.queries, &offset->query);
    }
    for (size_t i = 0; i < count; i++)
        while (!krc_check_is_over(&offsets[i].query) && wait_until(handle, deadline_ms))
            continue;
}

/* Ends the queries, and returns the number of entries.  They point to the metadata in `offsets`. */
static size_t fill_entries(struct idle_offset *offsets, size_t count,
                           struct krc_commit_entry *entries)
{
    size_t filled = 0;
    for (size_t i = 0; i < count; i++) {
        struct krc_partition_query *q = &offsets[i].query;
        if (q->state == KRC_QUERY_DONE && q->rc >= 0 && q->offset >= 0)
            entries[filled++] = (struct krc_commit_entry){
                .topic = q->topic,
                .partition = q->partition,
                .offset = q->offset,
                .epoch = q->found_epoch,
                .metadata = {(const uint8_t *)offsets[i].metadata, q->metadata_len}};
        krc_query_drop(q);
    }
    qsort(entries, filled, sizeof *entries, by_topic);
    return filled;
}

/* The request is never repeated, because each delay gives another client time to commit. */
static void send_back(krc *handle, struct krc_commit_entry *entries, size_t count,
                      int64_t deadline_ms)
{
    struct krc_cluster *cluster = &handle->client->cluster;
    struct krc_group_commit commit = {
        .coordinator =
            krc_coordinator_of(&cluster->coordinators, KRC_GROUP, handle->config->group_id),
        .entries = entries,
        .count = count,
        .once = true};
    if (count == 0 || commit.coordinator == NULL)
        return;
    if (krc_group_commit_begin(&commit, &cluster->requests, NULL) >= 0)
        while (commit.request.state != KRC_REQUEST_DONE && wait_until(handle, deadline_ms))
            continue;
    krc_group_commit_end(&commit);
}

/* With an offset store, mirror.c sends all of the store's offsets in each run. */
void krc_renew_idle_offsets(krc *handle)
{
    size_t count = 0;
    if (!krc_commits_to_group(handle) || handle->store != NULL || handle->is_embedded ||
        handle->joining != KRC_NOT_JOINED)
        return;
    for (const struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        count += is_idle(a);
    if (count == 0)
        return;
    int64_t deadline_ms = krc_loop_now_ms() + (handle->unfinished > 0 ? STOP_WAIT_MS : END_WAIT_MS);
    deadline_ms = krc_sooner(deadline_ms, handle->client->call_ends_ms);
    struct idle_offset *offsets = calloc(count, sizeof *offsets);
    struct krc_commit_entry *entries = calloc(count, sizeof *entries);
    if (offsets != NULL && entries != NULL) {
        fetch_offsets(handle, offsets, deadline_ms);
        send_back(handle, entries, fill_entries(offsets, count, entries), deadline_ms);
        for (size_t i = 0; i < count; i++)
            free(offsets[i].metadata);
    }
    free(offsets);
    free(entries);
}
