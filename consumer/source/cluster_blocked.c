/*
 * Ends a reader that a stuck transaction keeps from its end offset.  It would otherwise wait for ever.
 * A reader without such an end gets a warning.
 *
 * The end of a transaction usually arrives within moments, so each search begins after a pause.
 */
#include <stdio.h>
#include <stdlib.h>

#include "consumer/source/cluster_source.h"

enum { FIRST_PAUSE_MS = 1000, LATER_PAUSE_MS = 10000, WARN_EVERY_MS = 30000 };

void krc_source_cancel_stuck_search(struct krc_cluster_source *s)
{
    if (s->blocker != NULL)
        krc_query_drop(&s->blocker->query);
    free(s->blocker);
    s->blocker = NULL;
}

static void wake_reader(void *fetch)
{
    krc_fetch_ready(fetch);
}

static void search_after(struct krc_cluster_source *s, int64_t pause_ms)
{
    struct krc_partition_fetch *r = s->fetch;
    krc_query_drop(&s->blocker->query);
    *s->blocker = krc_stuck_search_at(r->fetching->queries, s->base.config, r->topic, r->index,
                                      r->last_stable_offset, r->high_watermark);
    s->blocker->needs_offsets = true;
    if (r->blocked == KRC_BLOCKED_LONG && r->blocked_at == r->last_stable_offset)
        s->blocker->evidence.seen_ms = r->blocked_since_ms + r->fetching->link->utc_offset_ms;
    s->blocker->query.done = wake_reader;
    s->blocker->query.owner = r;
    krc_stuck_search_advance(s->blocker);
    krc_query_put_off(&s->blocker->query, r->fetching->link->now_ms + pause_ms);
}

/* One warning stands for all partitions, because a transaction may block thousands. */
static void warn_of_blocker(struct krc_cluster_source *s, int64_t position)
{
    struct krc_queries *queries = s->blocker->queries;
    struct krc_event note = krc_stuck_search_note(s->blocker, position);
    char text[sizeof note.message + 32];
    snprintf(text, sizeof text, "partition %d: %s", (int)note.partition, note.message);
    if (queries->link->now_ms >= queries->stuck_note_ms) {
        queries->stuck_note_ms = queries->link->now_ms + WARN_EVERY_MS;
        krc_note(queries->link, KRC_KIND_IDLE, s->fetch->topic->name, text);
    }
    s->fetch->blocked = KRC_BLOCKED_WARNED;
    krc_source_cancel_stuck_search(s);
}

int krc_source_watch_blocker(struct krc_cluster_source *s, int64_t position, bool awaits_end,
                             krc_error *error)
{
    const struct krc_partition_fetch *r = s->fetch;
    if (r->last_stable_offset < 0 || position < r->last_stable_offset ||
        position >= r->high_watermark) {
        krc_source_cancel_stuck_search(s);
        return KRC_OK;
    }
    bool is_first = s->blocker == NULL;
    if (is_first && (s->blocker = calloc(1, sizeof *s->blocker)) == NULL)
        return krc_fail_nomem(error, sizeof *s->blocker);
    if (is_first || s->blocker->stable != r->last_stable_offset)
        search_after(s, FIRST_PAUSE_MS);
    else if (krc_stuck_search_advance(s->blocker) && !krc_source_is_stuck(s))
        search_after(s, LATER_PAUSE_MS);
    if (krc_source_is_stuck(s) && awaits_end)
        s->end = position;
    else if (krc_source_is_stuck(s))
        warn_of_blocker(s, position);
    return KRC_OK;
}
