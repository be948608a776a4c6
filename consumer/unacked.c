/*
 * Batches that were handed out and are not acknowledged yet, in a ring.
 */
#include "consumer/unacked.h"

#include <stdlib.h>

#include "base/error.h"

static struct krc_unacked_range *at(const struct krc_unacked *unacked, uint64_t number)
{
    return &unacked->ring[number & (unacked->capacity - 1)];
}

const char *krc_unacked_check(const struct krc_unacked *unacked)
{
    if ((unacked->capacity & (unacked->capacity - 1)) != 0)
        return "the ring's capacity is a power of two";
    if (unacked->first > unacked->end || unacked->end - unacked->first > unacked->capacity)
        return "the ring holds what is in use";
    for (uint64_t i = unacked->first; i < unacked->end; i++) {
        const struct krc_unacked_range *range = at(unacked, i);
        if (range->from > range->to || (i > unacked->first && at(unacked, i - 1)->to > range->from))
            return "ranges follow each other";
        if (range->number != NULL && *range->number != i)
            return "a batch that is held knows its number";
    }
    return NULL;
}

static int grow(struct krc_unacked *unacked, krc_error *error)
{
    struct krc_unacked larger = *unacked;
    larger.capacity = unacked->capacity ? unacked->capacity * 2 : 4;
    larger.ring = malloc(larger.capacity * sizeof *larger.ring);
    if (larger.ring == NULL)
        return krc_fail_nomem(error, larger.capacity * sizeof *larger.ring);
    for (uint64_t i = unacked->first; i < unacked->end; i++)
        *at(&larger, i) = *at(unacked, i);
    free(unacked->ring);
    *unacked = larger;
    return KRC_OK;
}

/* Merges released neighbours of similar width until at most half the slots remain, if no batch is
 * held. */
static void merge_released(struct krc_unacked *unacked)
{
    int64_t width = (at(unacked, unacked->end - 1)->to - at(unacked, unacked->first)->from) /
                    (KRC_UNACKED_KEPT / 4);
    uint64_t kept = unacked->first;
    struct krc_unacked_range *last = NULL;
    for (uint64_t i = unacked->first; i < unacked->end; i++) {
        const struct krc_unacked_range *range = at(unacked, i);
        if (last != NULL && last->number == NULL && range->number == NULL &&
            last->is_done == range->is_done && range->to - last->from <= width) {
            last->to = range->to;
            last->epoch = range->epoch;
            continue;
        }
        last = at(unacked, kept);
        *last = *range;
        if (last->number != NULL)
            *last->number = kept;
        kept++;
    }
    unacked->end = kept;
}

int krc_unacked_reserve(struct krc_unacked *unacked, krc_error *error)
{
    KRC_CHECK(krc_unacked_check(unacked));
    if (unacked->end - unacked->first < unacked->capacity)
        return KRC_OK;
    if (unacked->capacity >= KRC_UNACKED_KEPT)
        merge_released(unacked);
    bool has_room = unacked->end - unacked->first <= unacked->capacity / 4 * 3;
    return has_room && unacked->capacity > 0 ? KRC_OK : grow(unacked, error);
}

void krc_unacked_add(struct krc_unacked *unacked, const struct krc_unacked_range *range)
{
    KRC_ASSERT(unacked->end - unacked->first < unacked->capacity);
    *range->number = unacked->end;
    *at(unacked, unacked->end++) = *range;
}

struct krc_unacked_range *krc_unacked_find(const struct krc_unacked *unacked, uint64_t number)
{
    return number >= unacked->first && number < unacked->end ? at(unacked, number) : NULL;
}

void krc_unacked_release(struct krc_unacked *unacked, uint64_t number)
{
    struct krc_unacked_range *range = krc_unacked_find(unacked, number);
    if (range != NULL) {
        range->records = NULL;
        range->number = NULL;
    }
}

int64_t krc_unacked_first_abandoned(const struct krc_unacked *unacked)
{
    for (uint64_t i = unacked->first; i < unacked->end; i++)
        if (at(unacked, i)->number == NULL && !at(unacked, i)->is_done)
            return at(unacked, i)->from;
    return INT64_MAX;
}

struct krc_unacked_range *krc_unacked_oldest(const struct krc_unacked *unacked)
{
    return krc_unacked_find(unacked, unacked->first);
}

struct krc_unacked_range *krc_unacked_second(const struct krc_unacked *unacked)
{
    return krc_unacked_find(unacked, unacked->first + 1);
}

void krc_unacked_drop_oldest(struct krc_unacked *unacked)
{
    KRC_ASSERT(unacked->first < unacked->end);
    unacked->first++;
}

void krc_unacked_clear(struct krc_unacked *unacked)
{
    unacked->first = unacked->end;
}

void krc_unacked_free(struct krc_unacked *unacked)
{
    free(unacked->ring);
    *unacked = (struct krc_unacked){0};
}
