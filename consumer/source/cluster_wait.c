/* Decides what to do if the responses have no batch to show: fetch more, or report why. */
#include "base/bytes.h"
#include "consumer/source/cluster_source.h"

/*
 * Finds the end offset that the isolation level shows.  It comes from the newest fetch response, or
 * else from ListOffsets, because Kafka 2.0.0 does not always report it.
 */
static int find_visible_end(struct krc_cluster_source *s, krc_error *error)
{
    bool is_stable = krc_reads_committed(&s->base);
    int64_t *end = is_stable ? &s->fetch->last_stable_offset : &s->fetch->high_watermark;
    return *end >= 0 ? KRC_ANSWERED
                     : krc_source_ask_offset(s, KRC_TIMESTAMP_LATEST, is_stable, end, error);
}

int krc_source_await_batch(struct krc_cluster_source *s, struct krc_item *item, krc_error *error)
{
    struct krc_partition_fetch *r = s->fetch;
    krc_fetch_want(r, item->from);
    bool awaits_end = s->base.has_judged_end && s->base.until >= 0 && s->base.until != KRC_NO_END &&
                      item->from < s->end && s->fetched && krc_reads_committed(&s->base);
    if (awaits_end || r->blocked == KRC_BLOCKED_LONG)
        KRC_TRY(krc_source_watch_blocker(s, item->from, awaits_end, error));
    /* At or past the end offset, still allow one fetch, which shows whether the position is out of
     * range (is_at_end). */
    r->until = item->from < s->end ? s->end : item->from + 1;
    if (r->rc < 0)
        return krc_fetch_explain(r, error);
    if (r->out_of_range) {
        item->type = KRC_ITEM_OUT_OF_RANGE;
        return KRC_ANSWERED;
    }
    bool is_empty = krc_probe_at(&r->probe, item->from) != KRC_PROBE_NONE;
    bool has_tail = is_empty && krc_least(r->probe.end, krc_fetch_visible_end(r)) > item->from;
    s->fetched = s->fetched || is_empty;
    if (!s->fetched || (s->caught_up_at == item->from && !has_tail && !krc_source_is_stuck(s)))
        return krc_source_awaits_time(s) ? krc_source_wait_for_time(s, error) : KRC_NOT_YET;
    if (item->from >= s->end) {
        krc_fetch_want(r, -1);
        item->type = KRC_ITEM_END;
        return KRC_ANSWERED;
    }
    int rc = find_visible_end(s, error);
    if (rc <= 0)
        return rc;
    if (item->from < (krc_reads_committed(&s->base) ? r->last_stable_offset : r->high_watermark))
        return is_empty ? krc_cluster_source_tail(s, item, error) : KRC_NOT_YET;
    s->caught_up_at = item->from;
    item->type = KRC_ITEM_CAUGHT_UP;
    return KRC_ANSWERED;
}

/*
 * A broker takes the last stable offset and the high watermark before it reads the log, so new
 * records may be beyond them, and the next request has already asked for later offsets.  A batch
 * that stays beyond the high watermark is corrupt.
 */
int krc_source_fetch_again(struct krc_cluster_source *s, struct krc_item *item, krc_error *error)
{
    enum { CLUSTER_FETCH_REPEATS_MAX = 3 };
    int64_t end = s->fetch->completed[0].high_watermark;
    bool is_repeated = s->unstable_at == item->from;
    s->repeats = is_repeated && krc_source_skips_to_the_end(s, item->from) ? s->repeats + 1 : 0;
    if (s->repeats >= CLUSTER_FETCH_REPEATS_MAX) {
        s->bytes = NULL;
        int rc = krc_source_refuse_offsets(s, "the high watermark is", end, error);
        return krc_source_skip_broken(s, -1, rc, item, error);
    }
    krc_fetch_discard(s->fetch);
    if (is_repeated)
        krc_fetch_back_off(s->fetch);
    s->unstable_at = item->from;
    return krc_source_await_batch(s, item, error);
}
