/* Finds the offsets at which a cluster's reader starts and ends, above all by time. */
#include <stdlib.h>

#include "base/bytes.h"
#include "consumer/source/cluster_source.h"

void krc_source_cancel_search(struct krc_cluster_source *s)
{
    if (s->search != NULL)
        krc_query_drop(&s->fetch->query);
    free(s->search);
    s->search = NULL;
}

static int continue_search(struct krc_cluster_source *s, krc_error *error)
{
    struct krc_partition_query *q = &s->fetch->query, next = {0};
    if (q->state == KRC_QUERY_DONE) {
        q->state = KRC_QUERY_IDLE;
        if (krc_time_search_take(s->search, q) < 0)
            return krc_query_explain(q, error);
    }
    if (s->search->step == KRC_SEARCH_DONE)
        return KRC_ANSWERED;
    if (q->state == KRC_QUERY_IDLE) {
        krc_time_search_ask(s->search, &next);
        krc_source_begin_query(s, &next);
    }
    return KRC_NOT_YET;
}

/*
 * Starts or continues a search by time.  `scan` says what to search for, and receives the result.
 */
static int run_search(struct krc_cluster_source *s, struct krc_time_scan *scan, int64_t position,
                      krc_error *error)
{
    if (s->search == NULL) {
        if ((s->search = malloc(sizeof *s->search)) == NULL)
            return krc_fail_nomem(error, sizeof *s->search);
        *s->search = (struct krc_time_search){.queries = s->fetch->fetching->queries,
                                              .config = s->base.config,
                                              .codecs = s->base.codecs,
                                              .scan = *scan,
                                              .reader_position = position};
        krc_query_drop(&s->fetch->query);
    }
    int rc = continue_search(s, error);
    *scan = s->search->scan;
    if (rc != KRC_NOT_YET)
        krc_source_cancel_search(s);
    return rc;
}

int krc_source_find_start(struct krc_cluster_source *s, int64_t time_ms, int64_t *offset,
                          krc_error *error)
{
    struct krc_time_scan scan = {time_ms, .is_start = true};
    int rc = run_search(s, &scan, -1, error);
    *offset = krc_time_scan_result(&scan);
    return rc;
}

int64_t krc_source_ms_to_end(const struct krc_cluster_source *s)
{
    const struct krc_link *link = s->fetch->fetching->link;
    return krc_until_time(s->base.until) - link->now_ms - link->utc_offset_ms;
}

static void note_unstable_end(struct krc_cluster_source *s)
{
    struct krc_unstable_end *u = &s->unstable;
    u->seen_ms = s->fetch->fetching->link->now_ms;
    if (u->deadline_ms == 0) {
        u->deadline_ms = u->seen_ms + s->base.config->window_wait_ms;
        u->horizon = s->fetch->high_watermark;
    } else if (!u->has_final_horizon && s->present_end >= u->horizon) {
        u->has_final_horizon = true;
        u->horizon = s->fetch->high_watermark;
    }
    u->high = krc_least(s->fetch->high_watermark, u->horizon);
}

/*
 * Finds the end offset for a timestamp.  Once the time has passed, it requests the present end
 * first, so that no record of that time can arrive unseen between the two responses.
 */
static int find_end_by_time(struct krc_cluster_source *s, int64_t position, krc_error *error)
{
    struct krc_time_scan scan = {.time_ms = krc_until_time(s->base.until)};
    if (s->search == NULL && s->present_end < 0 && krc_source_ms_to_end(s) <= 0) {
        int rc = krc_source_find_present_end(s, &s->present_end, error);
        if (rc <= 0)
            return rc;
        note_unstable_end(s);
    }
    int rc = run_search(s, &scan, position, error);
    if (rc <= 0)
        return rc;
    bool ends_records = s->present_end >= 0 && scan.candidate >= 0 && scan.next >= scan.end &&
                        !scan.has_passed_records && s->unstable.high <= s->present_end;
    s->watches_time = scan.state != KRC_TIME_FOUND && !ends_records;
    if (s->watches_time) {
        s->end = s->present_end >= 0 ? s->present_end : KRC_NO_END;
    } else {
        s->end = krc_time_scan_result(&scan);
        s->present_end = -1;
    }
    return KRC_ANSWERED;
}

/*
 * A batch that cannot be opened is ignored here, because the reader reports it.  A gap before a
 * transactional batch must be passed before the transaction's fate is decided.
 */
int krc_source_watch_time(struct krc_cluster_source *s, const struct krc_batch_view *batch,
                          int64_t position, krc_error *error)
{
    const struct krc_batch_header *h = &batch->header;
    struct krc_time_scan scan = {krc_until_time(s->base.until), .next = position};
    int fate = KRC_TXN_COMMITTED;
    /* Save the counter, because this batch is counted when it is read. */
    uint64_t unlisted = s->fates.unlisted;
    if (h->control || h->max_timestamp < scan.time_ms ||
        (h->transactional && h->base_offset > position))
        return KRC_OK;
    if (h->transactional && krc_reads_committed(&s->base))
        KRC_TRY(fate = krc_txn_fates_of(&s->fates, s->fetch, h, error));
    s->fates.unlisted = unlisted;
    if (fate != KRC_TXN_COMMITTED)
        return KRC_OK;
    int rc = krc_time_scan_records(&scan, batch, s->base.config, s->base.codecs, error);
    if (scan.state == KRC_TIME_FOUND) {
        s->fetch->until = s->end = krc_least(s->end, scan.next);
        s->fetch->end_kind = KRC_END_REPORTED;
        s->present_end = -1;
        s->watches_time = false;
        krc_query_drop(&s->fetch->query); /* a query may be scheduled for the end time */
    }
    return rc == KRC_E_NOMEM ? rc : KRC_OK;
}

/*
 * Schedules a query for when the end time is reached, because there may be no new record by then.
 */
int krc_source_wait_for_time(struct krc_cluster_source *s, krc_error *error)
{
    enum { LONGEST_MS = 60000 }; /* the system clock may be changed meanwhile */
    struct krc_partition_fetch *r = s->fetch;
    int64_t ignored, wait_ms = krc_least(krc_source_ms_to_end(s), LONGEST_MS);
    int rc;
    do
        rc = krc_source_ask_offset(s, krc_until_time(s->base.until), krc_reads_committed(&s->base),
                                   &ignored, error);
    while (rc == KRC_ANSWERED);
    if (rc == KRC_NOT_YET)
        krc_query_put_off(&r->query, r->fetching->link->now_ms + wait_ms);
    return rc;
}

int krc_source_find_end(struct krc_cluster_source *s, int64_t position, krc_error *error)
{
    int rc = KRC_ANSWERED;
    if (krc_source_awaits_time(s)) {
        if (krc_source_ms_to_end(s) > 0)
            return KRC_ANSWERED;
        s->end = s->fetch->high_watermark = -1; /* the last fetch may be older than the end time */
    }
    s->watches_time = false;
    if (s->base.until == KRC_PRESENT_END) {
        rc = krc_source_find_present_end(s, &s->end, error);
        s->end_high = s->fetch->high_watermark;
    } else if (krc_until_is_time(s->base.until)) {
        rc = find_end_by_time(s, position, error);
    } else {
        s->end = s->base.until;
    }
    if (rc == KRC_ANSWERED)
        s->fetch->until = s->end = krc_sooner(s->end, s->earlier_end);
    s->fetch->end_kind = s->end < 0 || s->end == KRC_NO_END ? KRC_END_NONE
                         : s->end == s->base.until          ? KRC_END_GIVEN
                                                            : KRC_END_REPORTED;
    return rc;
}
