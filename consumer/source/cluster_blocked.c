/*
 * Ends a reader that a stuck transaction keeps from its end offset.  It would otherwise wait for ever.
 *
 * The end of a transaction usually arrives within moments, so each search begins after a pause.
 */
#include <stdlib.h>

#include "consumer/source/cluster_source.h"

enum { FIRST_PAUSE_MS = 1000, LATER_PAUSE_MS = 10000 };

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
    s->blocker->query.done = wake_reader;
    s->blocker->query.owner = r;
    krc_stuck_search_advance(s->blocker);
    krc_query_put_off(&s->blocker->query, r->fetching->link->now_ms + pause_ms);
}

int krc_source_watch_blocker(struct krc_cluster_source *s, int64_t position, krc_error *error)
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
    if (krc_source_is_stuck(s))
        s->end = position;
    return KRC_OK;
}
