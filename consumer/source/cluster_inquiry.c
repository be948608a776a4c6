/*
 * Looks in the log for the cause of a gap: for traces of compaction and, if the broker does not
 * report cleanup.policy, for the following evidence.
 *
 * A broker fills a response from one segment, so a gap between two of its batches is not a missing
 * segment.  Neither is a gap at the log start offset, because a broker that loads a log raises this
 * offset to the first segment's base offset, which the cleaner keeps.  But a broker that recovers a
 * damaged log may leave that segment empty, so the next record must have a key: a compacted topic
 * accepts no record without one.
 *
 * If the reader's own response shows nothing, krc fetches the start of the log, and the batch before
 * the gap.  So the verdict does not depend on where the reader has started, and nothing is stored.
 */
#include "consumer/source/cluster_facts.h"
#include "consumer/source/cluster_source.h"

void krc_source_find_traces(struct krc_cluster_source *s, struct krc_bytes records)
{
    /* `trace` is the last batch that shows signs of compaction. */
    struct krc_batch_view batch = {0}, trace = {0};
    while (krc_split_off_batch(&records, &batch))
        if (krc_batch_shows_compaction(&batch.header))
            trace = batch;
    if (trace.bytes != NULL && krc_batch_check_crc(trace.bytes, &trace.header, NULL) >= 0)
        s->gaps.traces_to = krc_greatest(s->gaps.traces_to, trace.header.last_offset + 1);
}

/* Returns whether a record of the batch has no key.  A damaged batch shows nothing. */
static bool has_keyless_record(const struct krc_cluster_source *s,
                               const struct krc_batch_view *batch)
{
    struct krc_buffer scratch = {0};
    struct krc_records records;
    krc_error ignored;
    bool is_keyless = false;
    if (krc_batch_check_crc(batch->bytes, &batch->header, NULL) >= 0 &&
        krc_records_open(&records, batch->bytes, &batch->header, s->base.codecs,
                         (size_t)s->base.config->max_decompressed_bytes, &scratch, &ignored) >= 0)
        for (struct krc_record record; !is_keyless && krc_records_next(&records, &record);)
            is_keyless = record.key.data == NULL;
    krc_buffer_free(&scratch);
    return is_keyless;
}

/* Like has_keyless_record, for the first batch that is not a marker. */
static bool begins_keyless(const struct krc_cluster_source *s, struct krc_bytes records)
{
    for (struct krc_batch_view batch; krc_split_off_batch(&records, &batch);)
        if (!batch.header.control)
            return has_keyless_record(s, &batch);
    return false;
}

/* Redpanda hides batches within a segment, and Kafka does not compact tiered topics. */
static bool reads_one_segment(const struct krc_cluster_source *s, int64_t offset)
{
    return krc_fact_of_vendor(s->fetch->fetching->metadata) != KRC_FACT_REDPANDA &&
           offset >= s->gaps.inquiry.local_start;
}

/* ---- Extra fetches --------------------------------------------------------------------------- */

static bool examine_sample(const struct krc_partition_query *query,
                           const struct krc_fetch_partition *p)
{
    struct krc_gap_inquiry *inquiry = (struct krc_gap_inquiry *)query->examiner;
    struct krc_cluster_source *s = inquiry->source;
    struct krc_bytes rest = p->records;
    struct krc_batch_view batch;
    if (!krc_split_off_batch(&rest, &batch))
        return false;
    bool begins_with_gap = query->position == p->log_start_offset && batch.header.count >= 0 &&
                           batch.header.base_offset > query->position &&
                           !begins_keyless(s, p->records);
    if (reads_one_segment(s, query->position) &&
        (begins_with_gap || krc_has_gap_between_batches(p->records)))
        inquiry->cleaned_from = query->position;
    if (inquiry->step == KRC_INQUIRY_BEFORE)
        inquiry->is_keyless = begins_keyless(s, p->records);
    krc_source_find_traces(s, p->records);
    return true;
}

/* Fetches and examines the batches at `offset`.  A failure only means that there is no evidence. */
static int sample(struct krc_cluster_source *s, int64_t offset)
{
    struct krc_gap_inquiry *inquiry = &s->gaps.inquiry;
    const struct krc_partition_query query = {KRC_QUERY_RECORDS, .position = offset,
                                              .examiner = &inquiry->examiner};
    krc_error ignored;
    if (offset < 0 || offset < inquiry->local_start)
        return KRC_ANSWERED;
    inquiry->source = s;
    inquiry->examiner.examine = examine_sample;
    return krc_source_ask(s, query, &ignored) == KRC_NOT_YET ? KRC_NOT_YET : KRC_ANSWERED;
}

int krc_source_sample_log_start(struct krc_cluster_source *s, int64_t from)
{
    struct krc_gap_inquiry *inquiry = &s->gaps.inquiry;
    int64_t start = s->fetch->log_start_offset;
    if (!inquiry->has_sampled_start && start < from && sample(s, start) == KRC_NOT_YET)
        return KRC_NOT_YET;
    inquiry->has_sampled_start = true;
    return KRC_ANSWERED;
}

/* ---- The steps ------------------------------------------------------------------------------- */

/* A broker that is too old for this query has no remote storage. */
static int find_local_start(struct krc_cluster_source *s, int64_t from, krc_error *error)
{
    if (!reads_one_segment(s, from))
        return KRC_ANSWERED;
    int rc = krc_source_ask_offset(s, KRC_TIMESTAMP_EARLIEST_LOCAL, false,
                                   &s->gaps.inquiry.local_start, error);
    return rc == KRC_E_UNSUPPORTED ? KRC_ANSWERED : rc;
}

static int examine_own_response(struct krc_cluster_source *s, int64_t from)
{
    struct krc_gap_inquiry *inquiry = &s->gaps.inquiry;
    const struct krc_bytes after = s->fetch->completed[0].records;
    bool has_previous = s->previous_offset >= 0;
    bool is_at_start = from == s->fetch->log_start_offset;
    if (reads_one_segment(s, from) &&
        (is_at_start ? !begins_keyless(s, after)
                     : has_previous || krc_has_gap_between_batches(after)))
        inquiry->cleaned_from = from;
    else
        inquiry->is_keyless =
            begins_keyless(s, after) || (has_previous && begins_keyless(s, s->previous));
    return KRC_ANSWERED;
}

static int take_inquiry_step(struct krc_cluster_source *s, int64_t from, krc_error *error)
{
    switch (s->gaps.inquiry.step) {
    case KRC_INQUIRY_LOCAL_START:
        return find_local_start(s, from, error);
    case KRC_INQUIRY_RESPONSE:
        return examine_own_response(s, from);
    case KRC_INQUIRY_LOG_START:
        return krc_source_sample_log_start(s, from);
    default:
        return s->previous_offset >= 0 ? KRC_ANSWERED : sample(s, from - 1);
    }
}

int krc_source_inquire(struct krc_cluster_source *s, int64_t from, krc_error *error)
{
    struct krc_gap_inquiry *inquiry = &s->gaps.inquiry;
    if (inquiry->from != from) {
        inquiry->from = from;
        inquiry->step = KRC_INQUIRY_LOCAL_START;
        inquiry->is_keyless = false;
    }
    while (inquiry->step < KRC_INQUIRY_DONE && from < inquiry->cleaned_from &&
           !inquiry->is_keyless) {
        int rc = take_inquiry_step(s, from, error);
        if (rc <= 0)
            return rc;
        inquiry->step++;
    }
    return KRC_ANSWERED;
}
