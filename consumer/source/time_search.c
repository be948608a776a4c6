/* Implements the steps that find the offset for a timestamp in a cluster. */
#include "consumer/source/time_search.h"

#include <stdio.h>

#include "consumer/source/cluster_facts.h"
#include "txnfilter/aborted.h"

/* ---- The batches of a response --------------------------------------------------------------- */

struct searched_response {
    struct krc_time_search *search;
    struct krc_bytes rest; /* the response's bytes after the current batch */
    struct krc_aborted_list aborted;
    int64_t traces_to;   /* compaction has reached this offset */
    int64_t txn_batches; /* no more transactions than this begin in the response */
};

static void collect_gap_evidence(struct searched_response *r, const struct krc_topic *topic)
{
    struct krc_batch_view batch;
    if (!(r->search->gap_facts & KRC_FACT_REDPANDA) && !topic->is_tiered &&
        krc_has_gap_between_batches(r->rest))
        r->search->gap_facts |= KRC_FACT_CLEANED;
    for (struct krc_bytes rest = r->rest; krc_split_off_batch(&rest, &batch);) {
        r->txn_batches += batch.header.transactional;
        if (krc_batch_shows_compaction(&batch.header)) {
            r->traces_to = batch.header.last_offset + 1;
            r->search->gap_facts |= KRC_FACT_EARLIER_TRACES;
        }
    }
}

/* Moves the scan past missing offsets.  Returns false if the scan stops here, or must first request
 * cleanup.policy. */
static bool scan_over_gap(struct searched_response *r, int64_t to)
{
    struct krc_time_search *search = r->search;
    struct krc_time_scan *scan = &search->scan;
    unsigned facts = search->gap_facts | (scan->next < r->traces_to ? KRC_FACT_TRACES : 0) |
                     (to - scan->next <= r->txn_batches ? KRC_FACT_FENCES : 0);
    const struct krc_gap_rule *rule =
        krc_gap_decide(KRC_GAP_INSIDE, facts, (enum krc_gap_setting)search->config->log_gaps);
    if (rule->verdict == KRC_GAP_ASK && scan->is_start) {
        search->step = KRC_SEARCH_POLICY;
        return false;
    }
    /* A range starts before an unproven gap, so that its reader reports the gap. */
    krc_time_scan_pass(scan, to,
                       rule->verdict == KRC_GAP_UNPROVEN ? KRC_LOST : krc_gap_fate(rule->verdict));
    return krc_time_scan_goes_on(scan);
}

/*
 * Returns whether a batch was aborted.  The broker's list can be incomplete
 * (txnfilter/txn_fates.h), so a marker in the response also counts.
 */
static bool was_aborted_in(const struct searched_response *r, const struct krc_batch_header *h)
{
    struct krc_batch_view later;
    int type;
    if (!h->transactional || r->search->config->read_uncommitted)
        return false;
    if (krc_aborted_drops(&r->aborted, h->producer_id, h->last_offset))
        return true;
    for (struct krc_bytes rest = r->rest; krc_split_off_batch(&rest, &later);)
        if (later.header.control && later.header.producer_id == h->producer_id)
            return krc_batch_control_type(later.bytes, &later.header, &type, NULL) >= 0 &&
                   type == KRC_CONTROL_ABORT;
    return false;
}

static int scan_fetched_batch(struct searched_response *r, const struct krc_batch_view *batch)
{
    struct krc_time_search *search = r->search;
    struct krc_time_scan *scan = &search->scan;
    const struct krc_batch_header *h = &batch->header;
    bool is_recent = h->max_timestamp >= scan->time_ms;
    KRC_TRY(krc_batch_check_crc(batch->bytes, h, NULL));
    if (h->control || h->count == 0 || (!is_recent && scan->has_passed_records) ||
        was_aborted_in(r, h))
        scan->next = h->last_offset + 1;
    else if (search->is_broker_match && scan->next == scan->candidate && is_recent)
        scan->state = KRC_TIME_FOUND;
    else
        return krc_time_scan_records(scan, batch, search->config, search->codecs, NULL);
    return KRC_OK;
}

static void scan_response(struct searched_response *r)
{
    struct krc_time_scan *scan = &r->search->scan;
    struct krc_batch_view batch;
    const struct krc_batch_header *h = &batch.header;
    while (krc_time_scan_goes_on(scan) && krc_split_off_batch(&r->rest, &batch)) {
        if (h->magic >= 2 && h->base_offset > scan->next && !scan_over_gap(r, h->base_offset))
            return;
        if (h->control)
            krc_aborted_marker(&r->aborted, h->producer_id, h->base_offset);
        if (h->last_offset >= scan->next && scan_fetched_batch(r, &batch) < 0)
            scan->state = KRC_TIME_BLOCKED;
    }
}

/*
 * Confirms the candidate unless it may be aborted.  This Fetch is for the offset after the
 * candidate, where a transaction that includes the candidate has begun and not yet ended.  Since
 * Kafka 2.0, the list has such a transaction however few bytes are fetched.  Without a list, the
 * broker has not read the log: it may be in remote storage.  A remote read has a list only if it
 * returns a batch.  The first look may then have been dropped, whatever the candidate's size, so only
 * that batch can show that the candidate is no marker.
 */
static bool examine_aborted(const struct krc_partition_query *query,
                            const struct krc_fetch_partition *p)
{
    struct krc_time_search *search = (struct krc_time_search *)query->examiner;
    struct krc_bytes rest = p->records;
    struct krc_batch_view batch;
    bool is_delivered =
        p->aborted_count >= 0 &&
        (!krc_split_off_batch(&rest, &batch) || batch.header.base_offset <= search->scan.candidate);
    for (int32_t i = 0; i < p->aborted_count && !search->config->read_uncommitted; i++)
        is_delivered &= p->aborted[i].first_offset > search->scan.candidate;
    if (is_delivered)
        search->scan.state = KRC_TIME_FOUND;
    return true;
}

/*
 * Scans a fetch response.  The end offset never grows after the first response, or a busy topic
 * would keep the scan going.
 */
static bool examine_for_time(const struct krc_partition_query *query,
                             const struct krc_fetch_partition *p)
{
    struct krc_time_search *search = (struct krc_time_search *)query->examiner;
    struct krc_time_scan *scan = &search->scan;
    struct searched_response r = {search, .rest = p->records};
    int64_t end = query->read_committed && p->last_stable_offset >= 0 ? p->last_stable_offset
                                                                      : p->high_watermark;
    if (end > scan->next)
        scan->end = krc_least(scan->end, end);
    krc_aborted_begin(&r.aborted, p->aborted, p->aborted_count > 0 ? (size_t)p->aborted_count : 0);
    collect_gap_evidence(&r, query->topic);
    scan_response(&r);
    return scan->next > query->position || !krc_time_scan_goes_on(scan) ||
           search->step == KRC_SEARCH_POLICY;
}

/* ---- Notes ----------------------------------------------------------------------------------- */

/* Reports the progress of a long search.  One note stands for all concurrent searches. */
static void note_search_progress(const struct krc_time_search *search,
                                 const struct krc_partition_query *query)
{
    struct krc_queries *queries = search->queries;
    int64_t now_ms = queries->link->now_ms;
    char text[240];
    if (now_ms - search->began_ms < KRC_SCAN_FIRST_NOTE_MS || now_ms < queries->search_note_ms ||
        !search->scan.has_passed_records)
        return;
    queries->search_note_ms = now_ms + KRC_SCAN_NOTES_APART_MS;
    krc_time_scan_describe(&search->scan, query->partition, text, sizeof text);
    krc_note(queries->link, KRC_KIND_REMARK, query->topic->name, text);
}

static void note_search_blocked(const struct krc_time_search *search,
                                const struct krc_partition_query *query)
{
    struct krc_queries *queries = search->queries;
    char text[240];
    if (query->rc < 0 && query->last_error == KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED) {
        if (queries->unsearchable != query->topic)
            krc_note(queries->link, KRC_KIND_REMARK, query->topic->name,
                     "using the broker's offsets for the time, which may be those of transaction "
                     "markers before older records: to check that, krc needs Read on the topic");
        queries->unsearchable = query->topic;
        return;
    }
    snprintf(text, sizeof text,
             "partition %d: the search for the time stops at offset %lld, which is lost or cannot "
             "be read, so older records may be included",
             (int)query->partition, (long long)search->scan.next);
    krc_note(queries->link, KRC_KIND_NOT_AS_ASKED, query->topic->name, text);
}

/* ---- Steps ----------------------------------------------------------------------------------- */

void krc_time_search_ask(struct krc_time_search *search, struct krc_partition_query *query)
{
    bool lists_aborted = search->step == KRC_SEARCH_ABORTED;
    bool reads = search->step == KRC_SEARCH_RECORDS || lists_aborted;
    query->type = reads                               ? KRC_QUERY_RECORDS
                  : search->step == KRC_SEARCH_POLICY ? KRC_QUERY_CLEANUP
                                                      : KRC_QUERY_OFFSET;
    query->read_committed = lists_aborted || (!search->config->read_uncommitted &&
                                              (search->step <= KRC_SEARCH_END || reads));
    query->timestamp = search->step == KRC_SEARCH_END      ? KRC_TIMESTAMP_LATEST
                       : search->step == KRC_SEARCH_NEWEST ? KRC_TIMESTAMP_MAX
                       : search->step == KRC_SEARCH_START  ? KRC_TIMESTAMP_EARLIEST
                       : search->step == KRC_SEARCH_LOCAL_START
                           ? KRC_TIMESTAMP_EARLIEST_LOCAL
                           : krc_greatest(search->scan.time_ms, 0);
    query->position = reads ? search->scan.next + lists_aborted : 0;
    search->examiner.examine = lists_aborted ? examine_aborted : examine_for_time;
    search->examiner.needs_no_records = lists_aborted;
    query->examiner = &search->examiner;
}

static void begin_time_scan(struct krc_time_search *search, const struct krc_topic *topic,
                            int64_t candidate)
{
    search->scan.candidate = search->scan.next = candidate;
    search->scan.end = KRC_NO_END;
    search->began_ms = search->queries->link->now_ms;
    bool is_refused = krc_policy_stays_refused(topic, search->config, search->began_ms);
    search->gap_facts = (is_refused ? KRC_FACT_REFUSED : KRC_FACT_UNASKED) |
                        krc_fact_of_vendor(search->queries->metadata) |
                        krc_fact_of_reader(search->config);
    search->is_broker_match = search->step != KRC_SEARCH_START;
    search->step = KRC_SEARCH_RECORDS;
}

/* Processes a ListOffsets result.  The end offset is the candidate until a better one is found. */
static void take_looked_up(struct krc_time_search *search, const struct krc_partition_query *query)
{
    struct krc_time_scan *scan = &search->scan;
    bool is_candidate = false, is_done = false;
    switch (search->step) {
    case KRC_SEARCH_TIME:
        scan->candidate = -1;
        is_candidate = query->offset >= 0;
        is_done = !scan->is_start;
        break;
    case KRC_SEARCH_END:
        scan->candidate = query->offset;
        break;
    case KRC_SEARCH_NEWEST:
        search->newest =
            query->rc >= 0 && query->found_timestamp >= scan->time_ms ? query->offset : -1;
        break;
    case KRC_SEARCH_AGAIN:
        is_candidate = query->offset >= 0 && query->offset < scan->candidate;
        is_done = query->offset >= 0 || search->newest < 0;
        break;
    default:
        is_candidate = query->offset <= search->newest && query->offset < scan->candidate;
        is_done = true;
    }
    if (is_candidate)
        begin_time_scan(search, query->topic, query->offset);
    else
        search->step = is_done ? KRC_SEARCH_DONE : search->step + 1;
}

static void take_scanned(struct krc_time_search *search, const struct krc_partition_query *query)
{
    struct krc_time_scan *scan = &search->scan;
    bool is_left_to_reader =
        !scan->is_start && scan->has_passed_records && scan->next >= search->reader_position;
    if (query->rc < 0)
        scan->state = KRC_TIME_BLOCKED;
    if (scan->state == KRC_TIME_BLOCKED && scan->is_start)
        note_search_blocked(search, query);
    if (!krc_time_scan_goes_on(scan) || is_left_to_reader)
        search->step = KRC_SEARCH_DONE;
    else if (search->examiner.is_batch_large && search->is_broker_match &&
             scan->next == scan->candidate)
        search->step = KRC_SEARCH_ABORTED;
    else
        note_search_progress(search, query);
}

/* Empty responses prove nothing about records in remote storage.  A broker that is too old for the
 * query has no such storage. */
static void take_local_start(struct krc_time_search *search,
                             const struct krc_partition_query *query)
{
    search->step = KRC_SEARCH_RECORDS;
    search->examiner.local_start = query->rc >= 0 ? query->offset : 0;
    if (search->scan.next < search->examiner.local_start)
        return;
    search->scan.state = KRC_TIME_BLOCKED;
    take_scanned(search, query);
}

int krc_time_search_take(struct krc_time_search *search, const struct krc_partition_query *query)
{
    bool is_too_old = query->rc == KRC_E_UNSUPPORTED &&
                      (search->step == KRC_SEARCH_NEWEST || search->step == KRC_SEARCH_LOCAL_START);
    if (search->step == KRC_SEARCH_ABORTED && query->rc != KRC_E_TIMEOUT) {
        search->step = search->scan.state == KRC_TIME_FOUND ? KRC_SEARCH_DONE : KRC_SEARCH_RECORDS;
    } else if (query->rc == KRC_E_INCOMPLETE) {
        search->step = KRC_SEARCH_LOCAL_START;
    } else if (query->type == KRC_QUERY_RECORDS && query->rc != KRC_E_TIMEOUT) {
        take_scanned(search, query);
    } else if (query->rc < 0 && !is_too_old) {
        return query->rc;
    } else if (search->step == KRC_SEARCH_LOCAL_START) {
        take_local_start(search, query);
    } else if (query->type == KRC_QUERY_CLEANUP) {
        search->gap_facts &= ~(unsigned)KRC_FACT_UNASKED;
        search->gap_facts |= krc_fact_of_policy(query->topic);
        search->step = KRC_SEARCH_RECORDS;
    } else {
        take_looked_up(search, query);
    }
    return KRC_OK;
}
