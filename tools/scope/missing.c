/*
 * Explains that a topic or partition does not exist, and suggests the nearest name.
 */
#include "scope/missing.h"

#include <inttypes.h>
#include <krc-bindings.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/nearest.h"
#include "util/cleanup.h"

struct existing_place {
    const char *topic;
    int32_t partition;
};

static bool next_existing(const struct krc_existing *known, size_t *at,
                          struct existing_place *place)
{
    struct krc_partition partition;
    if (known->handle != NULL) {
        bool more = krc_source_partition(known->handle, (*at)++, &partition);
        if (more)
            *place = (struct existing_place){partition.topic, partition.partition};
        return more;
    }
    const struct krc_committed *row = krc_committed_at(known->list, (*at)++);
    if (row != NULL)
        *place = (struct existing_place){row->topic, row->partition};
    return row != NULL;
}

static bool next_of_topic(const struct krc_existing *known, const char *topic, size_t *at,
                          struct existing_place *place)
{
    struct krc_partition partition;
    if (known->handle != NULL) {
        bool more = krc_source_topic_partition(known->handle, topic, (*at)++, &partition);
        if (more)
            *place = (struct existing_place){topic, partition.partition};
        return more;
    }
    while (next_existing(known, at, place))
        if (strcmp(place->topic, topic) == 0)
            return true;
    return false;
}

bool krc_topic_exists(const struct krc_existing *known, const char *topic)
{
    return next_of_topic(known, topic, &(size_t){0}, &(struct existing_place){});
}

int krc_find_unmatched(const struct krc_existing *known, const struct krc_topic_set *selection,
                       size_t **unknown, size_t *count, krc_error *error)
{
    struct existing_place place;
    KRC_AUTO_PTR(free) bool *found = calloc(selection->count + 1, sizeof *found);
    *unknown = found == NULL ? NULL : calloc(selection->count + 1, sizeof **unknown);
    *count = 0;
    if (*unknown == NULL)
        return krc_fail_nomem(error, selection->count * sizeof **unknown);
    for (size_t at = 0; next_existing(known, &at, &place);)
        KRC_TRY(krc_topic_set_mark(selection, place.topic, place.partition, found, error));
    for (size_t i = 0; i < selection->count; i++)
        if (!found[i])
            (*unknown)[(*count)++] = i;
    return KRC_OK;
}

static int missing_name(const struct krc_existing *known, const char *topic, krc_error *error)
{
    struct krc_nearest nearest = krc_nearest(topic);
    struct existing_place place;
    for (size_t at = 0; !known->omits_nearest && next_existing(known, &at, &place);)
        krc_nearest_consider(&nearest, place.topic, strlen(place.topic));
    if (!krc_nearest_is_near(&nearest))
        return krc_fail(error, KRC_E_NOT_FOUND, "%s topic \"%s\"", known->has_no, topic);
    return krc_fail(error, KRC_E_NOT_FOUND, "%s topic \"%s\"; the nearest is \"%s\"", known->has_no,
                    topic, nearest.name);
}

static int missing_partitions(const struct krc_existing *known, const char *topic,
                              const char *partitions, krc_error *error)
{
    struct existing_place place;
    int32_t first = INT32_MAX, last = -1;
    int64_t count = 0;
    char range[64];
    for (size_t at = 0; next_of_topic(known, topic, &at, &place);) {
        first = place.partition < first ? place.partition : first;
        last = place.partition > last ? place.partition : last;
        count++;
    }
    if (first == last)
        snprintf(range, sizeof range, "is partition %" PRId32, first);
    else if (count == (int64_t)last - first + 1)
        snprintf(range, sizeof range, "are partitions %" PRId32 " to %" PRId32, first, last);
    else
        snprintf(range, sizeof range, "are %" PRId64 " partitions from %" PRId32 " to %" PRId32,
                 count, first, last);
    return krc_fail(error, KRC_E_NOT_FOUND, "%s partition %s of topic \"%s\"; there %s",
                    known->has_no, partitions, topic, range);
}

int krc_fail_missing_topic(const struct krc_existing *known, const char *topic,
                           const char *partitions, krc_error *error)
{
    return partitions != NULL && krc_topic_exists(known, topic)
               ? missing_partitions(known, topic, partitions, error)
               : missing_name(known, topic, error);
}

int krc_fail_unmatched(const struct krc_existing *known, const struct krc_topic_set *selection,
                       size_t i, krc_error *error)
{
    const char *topic = krc_topic_set_name(selection, i);
    const char *partitions = krc_topic_set_partitions(selection, i);
    if (selection->partitions != NULL && strcmp(partitions, selection->partitions) != 0)
        return krc_fail(error, KRC_E_NOT_FOUND, "%s partition that both -t %s:%s and -p %s select",
                        known->has_no, topic, partitions, selection->partitions);
    if (topic[0] != '^')
        return krc_fail_missing_topic(known, topic, partitions, error);
    if (partitions == NULL)
        return krc_fail(error, KRC_E_NOT_FOUND, "%s topics that match \"%s\"", known->has_no,
                        topic);
    return krc_fail(error, KRC_E_NOT_FOUND, "%s partition %s of topics that match \"%s\"",
                    known->has_no, partitions, topic);
}
