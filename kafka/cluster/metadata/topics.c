/*
 * Finds, adds and sorts topics.
 */
#include "kafka/cluster/metadata/topics.h"

#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/names.h"
#include "base/printable.h"

/* ---- The table ------------------------------------------------------------------------------ */

/* Returns the index of a topic, or where to insert it. */
static size_t find_place(const struct krc_metadata *metadata, struct krc_bytes name, bool *found)
{
    size_t low = 0, high = metadata->sorted;
    *found = false;
    while (low < high && !*found) {
        size_t middle = low + (high - low) / 2;
        int order = krc_bytes_compare(krc_bytes_of(metadata->list[middle]->name), name);
        *found = order == 0;
        if (order < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return *found ? high : low;
}

struct krc_topic *krc_topic_find(const struct krc_metadata *metadata, struct krc_bytes name)
{
    bool found;
    size_t at = find_place(metadata, name, &found);
    return found ? metadata->list[at] : NULL;
}

static int compare_id(const void *left, const void *right)
{
    const struct krc_topic *const *a = left, *const *b = right;
    return memcmp((*a)->id.bytes, (*b)->id.bytes, sizeof(*a)->id.bytes);
}

struct krc_topic *krc_topic_find_id(const struct krc_metadata *metadata, const struct krc_uuid *id)
{
    struct krc_topic key = {.id = *id}, *pointer = &key;
    struct krc_topic **found =
        metadata->id_count == 0
            ? NULL
            : bsearch(&pointer, metadata->by_id, metadata->id_count, sizeof pointer, compare_id);
    return found == NULL ? NULL : *found;
}

static void sort_ids(struct krc_metadata *metadata)
{
    metadata->id_count = 0;
    for (size_t i = 0; i < metadata->count; i++)
        if (!krc_uuid_is_zero(&metadata->list[i]->id))
            metadata->by_id[metadata->id_count++] = metadata->list[i];
    if (metadata->id_count > 1)
        qsort(metadata->by_id, metadata->id_count, sizeof *metadata->by_id, compare_id);
}

static void free_topic(struct krc_topic *topic)
{
    free(topic->partitions);
    krc_replicas_free(&topic->replicas);
    free(topic);
}

static bool make_room(struct krc_metadata *metadata)
{
    size_t capacity = metadata->capacity + metadata->capacity / 2 + 8;
    if (metadata->count < metadata->capacity)
        return true;
    struct krc_topic **list = realloc(metadata->list, capacity * sizeof *list);
    if (list == NULL)
        return false;
    metadata->list = list;
    struct krc_topic **by_id = realloc(metadata->by_id, capacity * sizeof *by_id);
    if (by_id == NULL)
        return false;
    metadata->by_id = by_id;
    metadata->capacity = capacity;
    return true;
}

struct krc_topic *krc_topics_append(struct krc_metadata *metadata, struct krc_bytes name)
{
    size_t size = offsetof(struct krc_topic, name) + name.len + 1;
    struct krc_topic *topic =
        make_room(metadata) ? calloc(1, size < sizeof *topic ? sizeof *topic : size) : NULL;
    if (topic == NULL)
        return NULL;
    memcpy(topic->name, name.data, name.len);
    topic->error_code = KRC_TOPIC_UNANSWERED;
    topic->number = metadata->numbers++;
    metadata->list[metadata->count++] = topic;
    return topic;
}

static int compare_topics(const void *left, const void *right)
{
    const struct krc_topic *const *a = left, *const *b = right;
    return strcmp((*a)->name, (*b)->name);
}

/* Sorts the list after topics were appended.  Drops duplicates that a response may contain. */
static void sort_names(struct krc_metadata *metadata)
{
    size_t kept = 0;
    if (metadata->sorted == metadata->count)
        return;
    qsort(metadata->list, metadata->count, sizeof *metadata->list, compare_topics);
    for (size_t i = 0; i < metadata->count; i++)
        if (kept > 0 && strcmp(metadata->list[kept - 1]->name, metadata->list[i]->name) == 0)
            free_topic(metadata->list[i]);
        else
            metadata->list[kept++] = metadata->list[i];
    metadata->count = metadata->sorted = kept;
}

void krc_topics_sort(struct krc_metadata *metadata)
{
    sort_names(metadata);
    sort_ids(metadata);
}

/* Finds or adds a topic. */
static struct krc_topic *get_topic(struct krc_metadata *metadata, struct krc_bytes name)
{
    bool found;
    size_t at = find_place(metadata, name, &found);
    struct krc_topic *topic = found ? metadata->list[at] : krc_topics_append(metadata, name);
    if (found || topic == NULL)
        return topic;
    memmove(&metadata->list[at + 1], &metadata->list[at], (metadata->sorted - at) * sizeof topic);
    metadata->list[at] = topic;
    metadata->sorted++;
    return topic;
}

bool krc_topic_name_is_valid(struct krc_metadata *metadata, struct krc_bytes name)
{
    char printable[300], text[480];
    if (krc_is_topic_name(name.data, name.len))
        return true;
    if (metadata->noted_bad_name)
        return false;
    metadata->noted_bad_name = true;
    krc_printable(printable, sizeof printable, name.data, name.len);
    snprintf(text, sizeof text,
             "the cluster lists a topic \"%s\", which is not a valid topic name; ignoring it and "
             "others like it",
             printable);
    krc_note(metadata->link, KRC_KIND_REMARK, "", text);
    return false;
}

struct krc_topic *krc_topic_want(struct krc_metadata *metadata, const char *name)
{
    struct krc_topic *topic = get_topic(metadata, krc_bytes_of(name));
    if (topic != NULL && !topic->is_wanted) {
        topic->is_wanted = true;
        krc_metadata_want(metadata);
    }
    if (topic != NULL)
        topic->is_probed = false;
    return topic;
}

struct krc_partition_info *krc_partition_info(const struct krc_topic *topic, int32_t index)
{
    return index >= 0 && index < topic->partition_count ? &topic->partitions[index] : NULL;
}

void krc_topics_free(struct krc_metadata *metadata)
{
    for (size_t i = 0; i < metadata->count; i++)
        free_topic(metadata->list[i]);
    free(metadata->list);
    free(metadata->by_id);
    *metadata = (struct krc_metadata){.witness = -1};
}

struct krc_topic *krc_topic_with_partition(const struct krc_metadata *metadata, const char *name,
                                           int32_t partition)
{
    struct krc_topic *topic = krc_topic_find(metadata, krc_bytes_of(name));
    return topic != NULL && krc_partition_info(topic, partition) != NULL ? topic : NULL;
}

void krc_metadata_refresh(struct krc_metadata *metadata)
{
    metadata->refresh = true;
}

void krc_metadata_await_topic(struct krc_metadata *metadata)
{
    const struct krc_link *link = metadata->link;
    if (metadata->awaited_since_ms == 0 || metadata->awaited_in + 1 < metadata->generation)
        metadata->awaited_since_ms = link->now_ms;
    metadata->awaited_in = metadata->generation;
    int64_t waited_ms = link->now_ms - metadata->awaited_since_ms;
    metadata->fresh_to_ms = krc_sooner(
        metadata->fresh_to_ms, link->now_ms + link->settings.retry_backoff_max_ms + waited_ms);
}

void krc_metadata_want(struct krc_metadata *metadata)
{
    metadata->refresh = true;
    if (metadata->has_succeeded)
        krc_backoff_clear(&metadata->backoff);
    else
        krc_backoff_restart(metadata->link, &metadata->backoff);
}

bool krc_topic_is_refused(const struct krc_topic *topic)
{
    return topic->error_code == KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED ||
           topic->error_code == KRC_KAFKA_INVALID_TOPIC_EXCEPTION;
}

void krc_topic_forget_refusal(struct krc_metadata *metadata, struct krc_topic *topic)
{
    if (topic->error_code != KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED)
        return;
    topic->error_code = KRC_TOPIC_UNANSWERED;
    krc_metadata_refresh(metadata);
}

bool krc_topic_is_pending(const struct krc_topic *topic)
{
    return !topic->is_known && topic->error_code != 0 && !krc_topic_is_refused(topic) &&
           topic->error_code != KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION;
}

bool krc_topic_has_error(const struct krc_topic *topic)
{
    if (!topic->is_wanted && !topic->is_known)
        return krc_topic_is_pending(topic);
    return topic->error_code != 0 && topic->error_code != KRC_TOPIC_UNANSWERED;
}

bool krc_topic_is_gone(const struct krc_topic *topic)
{
    return topic->is_omitted || topic->error_code == KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION ||
           topic->error_code == KRC_KAFKA_UNKNOWN_TOPIC_ID;
}

bool krc_partition_is_gone(const struct krc_topic *topic, int32_t index)
{
    return topic->recreations > 0 &&
           topic->partitions[index].error_code == KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION;
}

int32_t krc_topic_live_partitions(const struct krc_topic *topic)
{
    int32_t count = krc_topic_is_gone(topic) ? 0 : topic->partition_count;
    while (count > 0 && krc_partition_is_gone(topic, count - 1))
        count--;
    return count;
}
