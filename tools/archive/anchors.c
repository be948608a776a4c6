/*
 * Chooses the batches that become anchors, and converts anchors to and from text.
 */
#include "archive/anchors.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ANCHORS_PREFIX "anchors"

enum { LARGE_ANCHOR_BYTES = 8 << 10 };

struct krc_anchor krc_anchor_of(const struct krc_batch_header *h)
{
    return (struct krc_anchor){.first = h->base_offset,
                               .last = h->last_offset,
                               .epoch = h->leader_epoch,
                               .kind = krc_batch_shows_compaction(h) ? KRC_ANCHOR_CLEANED
                                       : h->transactional            ? KRC_ANCHOR_TRANSACTIONAL
                                                                     : KRC_ANCHOR_PLAIN,
                               .time_ms = h->base_timestamp,
                               .crc = h->crc,
                               .newest_ms = h->size >= LARGE_ANCHOR_BYTES ? h->max_timestamp : -1};
}

void krc_anchors_add(struct krc_anchors *a, const struct krc_batch_header *batch)
{
    if (batch->magic != 2)
        return;
    if (a->count >= 2 && a->list[a->count - 1].epoch == a->list[a->count - 2].epoch)
        a->count--;
    else if (a->count == KRC_ANCHORS_MAX)
        memmove(a->list, a->list + 1, (size_t)--a->count * sizeof *a->list);
    a->list[a->count++] = krc_anchor_of(batch);
}

struct krc_anchors krc_anchors_at_start(int64_t log_start)
{
    const struct krc_anchor before = {log_start - 1, log_start - 1, -1, KRC_ANCHOR_EXPIRED,
                                      .newest_ms = -1};
    return (struct krc_anchors){{before}, .count = 1};
}

void krc_anchors_cut(struct krc_anchors *a, int64_t offset)
{
    while (a->count > 0 && krc_last_anchor(a)->first >= offset)
        a->count--;
}

/* ---- As text --------------------------------------------------------------------------------- */

void krc_anchors_print(const struct krc_anchors *anchors, char text[KRC_ANCHORS_TEXT_SIZE])
{
    int len = snprintf(text, KRC_ANCHORS_TEXT_SIZE, "%s", anchors->count > 0 ? ANCHORS_PREFIX : "");
    for (const struct krc_anchor *a = anchors->list; a < anchors->list + anchors->count; a++)
        len +=
            snprintf(text + len, (size_t)(KRC_ANCHORS_TEXT_SIZE - len),
                     " %" PRId64 ",%" PRId64 ",%" PRId32 ",%d,%" PRId64 ",%" PRIu32 ",%" PRId64,
                     a->first, a->last, a->epoch, (int)a->kind, a->time_ms, a->crc, a->newest_ms);
}

/* `*at` becomes NULL if there is no such number. */
static int64_t take_anchor_number(const char **at, char before, int64_t least, int64_t most)
{
    char *end = NULL;
    int64_t number = *at != NULL && **at == before ? strtoll(*at + 1, &end, 10) : 0;
    *at = end != NULL && end > *at + 1 && number >= least && number <= most ? end : NULL;
    return *at != NULL ? number : 0;
}

struct krc_anchors krc_anchors_parse(const char *text)
{
    struct krc_anchors anchors = {0};
    size_t skipped = strlen(ANCHORS_PREFIX);
    const char *at = strncmp(text, ANCHORS_PREFIX, skipped) == 0 ? text + skipped : NULL;
    while (at != NULL && *at != '\0' && anchors.count < KRC_ANCHORS_MAX) {
        struct krc_anchor *a = &anchors.list[anchors.count++];
        a->first = take_anchor_number(&at, ' ', 0, INT64_MAX);
        a->last = take_anchor_number(&at, ',', a->first, INT64_MAX);
        a->epoch = (int32_t)take_anchor_number(&at, ',', INT32_MIN, INT32_MAX);
        a->kind = (enum krc_anchor_kind)take_anchor_number(&at, ',', 0, KRC_ANCHOR_EXPIRED);
        a->time_ms = take_anchor_number(&at, ',', INT64_MIN, INT64_MAX);
        a->crc = (uint32_t)take_anchor_number(&at, ',', 0, UINT32_MAX);
        a->newest_ms = take_anchor_number(&at, ',', INT64_MIN, INT64_MAX);
    }
    return at != NULL && *at == '\0' ? anchors : (struct krc_anchors){0};
}
