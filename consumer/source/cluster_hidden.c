/*
 * Checks whether an open transaction hides records from before a reader's end time, and waits for it.
 *
 * If no visible record has reached that time, the reader ends at the last stable offset.  A range that
 * starts at the same time later on skips all older records, so nobody would get those beyond that offset.
 */
#include <stdio.h>
#include <stdlib.h>

#include "consumer/source/cluster_facts.h"
#include "consumer/source/cluster_source.h"

enum { STABLE_POLL_MS = 100 };

struct krc_hidden_search {
    struct krc_records_examiner examiner; /* must be the first member */
    const struct krc_cluster_source *source;
    int64_t asked, next; /* the offset of the open query, and the first one not yet examined */
    bool has_older;
};

void krc_source_cancel_hidden_search(struct krc_cluster_source *s)
{
    if (s->unstable.search != NULL)
        krc_query_drop(&s->fetch->query);
    free(s->unstable.search);
    s->unstable.search = NULL;
}

static bool hidden_search_goes_on(const struct krc_hidden_search *h)
{
    return !h->has_older && h->next < h->source->unstable.high;
}

/* A newer record ends the range, unless it may still be aborted.  An unreadable batch may be older. */
static void examine_hidden_batch(struct krc_hidden_search *h, const struct krc_batch_view *batch)
{
    const struct krc_source *base = &h->source->base;
    struct krc_time_scan scan = {krc_until_time(base->until), .next = h->next};
    if (!batch->header.control && batch->header.base_offset < h->source->unstable.high)
        h->has_older = krc_batch_check_crc(batch->bytes, &batch->header, NULL) < 0 ||
                       krc_time_scan_records(&scan, batch, base->config, base->codecs, NULL) < 0 ||
                       scan.has_passed_records;
    bool is_end = scan.state == KRC_TIME_FOUND && !batch->header.transactional;
    h->next = is_end ? KRC_NO_END : batch->header.last_offset + 1;
}

static bool examine_hidden(const struct krc_partition_query *query,
                           const struct krc_fetch_partition *p)
{
    struct krc_hidden_search *h = (struct krc_hidden_search *)query->examiner;
    struct krc_batch_view batch;
    for (struct krc_bytes rest = p->records;
         hidden_search_goes_on(h) && krc_split_off_batch(&rest, &batch);)
        if (batch.header.last_offset >= h->next)
            examine_hidden_batch(h, &batch);
    return h->next > query->position;
}

/* Reads beyond the last stable offset.  Returns whether `has_older` is final. */
static bool search_hidden(struct krc_cluster_source *s, struct krc_hidden_search *h)
{
    krc_error ignored; /* records that cannot be read may be older */
    while (hidden_search_goes_on(h)) {
        const struct krc_partition_query query = {KRC_QUERY_RECORDS, .position = h->asked,
                                                  .examiner = &h->examiner};
        int rc = krc_source_ask(s, query, &ignored);
        if (rc == KRC_NOT_YET)
            return false;
        h->has_older |= rc < 0;
        h->asked = h->next;
    }
    return true;
}

/* One note stands for all partitions that wait. */
static void note_waiting(const struct krc_cluster_source *s)
{
    struct krc_queries *queries = s->fetch->fetching->queries;
    int64_t now_ms = queries->link->now_ms, left_ms = s->unstable.deadline_ms - now_ms;
    char text[200];
    if (now_ms < queries->search_note_ms || left_ms <= 0)
        return;
    queries->search_note_ms = now_ms + KRC_SCAN_NOTES_APART_MS;
    snprintf(text, sizeof text,
             "partition %d: waiting up to %lld s for the open transaction at offset %lld, which "
             "hides records from before the end time",
             (int)s->fetch->index, (long long)(left_ms + 999) / 1000, (long long)s->end);
    krc_note(queries->link, KRC_KIND_OPEN_TRANSACTION, s->fetch->topic->name, text);
}

#define HIDDEN_RECORDS                                                                         \
    "an open transaction at offset %lld hides records from before the end time, so they were " \
    "not read; repeat this range when it has ended (krc txns lists it)"

bool krc_source_ends_short(const struct krc_cluster_source *s, int64_t position,
                           struct krc_event *cause)
{
    if (krc_source_is_stuck(s)) {
        *cause = krc_stuck_search_note(s->blocker, position);
        return true;
    }
    *cause = krc_note_event(KRC_KIND_END_INCOMPLETE, s->fetch->topic->name, "");
    cause->partition = s->fetch->index;
    cause->from = position;
    cause->to = s->unstable.hidden_to;
    snprintf(cause->message, sizeof cause->message, HIDDEN_RECORDS, (long long)s->end);
    return s->unstable.hidden_to > 0;
}

/* The scans of the tools have no judge, so they get a note. */
static void give_up_hidden(struct krc_cluster_source *s)
{
    char text[280];
    s->unstable.hidden_to = s->unstable.high;
    snprintf(text, sizeof text, "partition %d: " HIDDEN_RECORDS, (int)s->fetch->index,
             (long long)s->end);
    if (!s->base.has_judged_end)
        krc_note(s->fetch->fetching->link, KRC_KIND_WINDOW_UNPROVEN, s->fetch->topic->name, text);
}

/* Waits until the last stable offset has moved, or the time is up. */
static int await_stable(struct krc_cluster_source *s, krc_error *error)
{
    int64_t now_ms = s->fetch->fetching->link->now_ms, stable = s->end;
    int rc = KRC_ANSWERED;
    note_waiting(s);
    while (rc == KRC_ANSWERED && stable <= s->end && now_ms < s->unstable.deadline_ms)
        rc = krc_source_ask_offset(s, KRC_TIMESTAMP_LATEST, true, &stable, error);
    if (rc == KRC_NOT_YET) /* at round times, so that all partitions share a request */
        krc_query_put_off(&s->fetch->query, now_ms - now_ms % STABLE_POLL_MS + STABLE_POLL_MS);
    return rc;
}

int krc_source_check_hidden(struct krc_cluster_source *s, int64_t position, krc_error *error)
{
    struct krc_unstable_end *u = &s->unstable;
    if (u->search == NULL) {
        if ((u->search = malloc(sizeof *u->search)) == NULL)
            return krc_fail_nomem(error, sizeof *u->search);
        *u->search =
            (struct krc_hidden_search){{.examine = examine_hidden}, s, position, .next = position};
        krc_query_drop(&s->fetch->query);
    }
    if (!search_hidden(s, u->search))
        return KRC_NOT_YET;
    if (u->search->has_older && u->seen_ms >= u->deadline_ms) {
        give_up_hidden(s);
    } else if (u->search->has_older) {
        int rc = await_stable(s, error);
        if (rc <= 0)
            return rc;
        s->end = s->present_end = s->fetch->high_watermark = -1;
        s->earlier_end = KRC_NO_END;
    }
    u->high = 0;
    krc_source_cancel_hidden_search(s);
    return KRC_ANSWERED;
}
