/*
 * Sends a partition's queries to brokers, one at a time.  A later call collects the result.
 */
#include "consumer/source/cluster_source.h"

/* Whether the query was sent already. */
static bool is_same(const struct krc_partition_query *q, const struct krc_partition_query *wanted)
{
    return q->state != KRC_QUERY_IDLE && q->type == wanted->type &&
           q->timestamp == wanted->timestamp && q->read_committed == wanted->read_committed &&
           q->position == wanted->position && q->epoch == wanted->epoch;
}

void krc_source_begin_query(struct krc_cluster_source *s, const struct krc_partition_query *wanted)
{
    struct krc_partition_query *q = &s->fetch->query;
    krc_query_drop(q);
    q->type = wanted->type;
    q->timestamp = wanted->timestamp;
    q->read_committed = wanted->read_committed;
    q->position = wanted->position;
    q->epoch = wanted->epoch;
    q->examiner = wanted->examiner;
    krc_query_ask(s->fetch->fetching->queries, q);
}

/* Returns KRC_ANSWERED, with the result in `fetch->query`; KRC_NOT_YET; or the query's error. */
int krc_source_ask(struct krc_cluster_source *s, struct krc_partition_query wanted,
                   krc_error *error)
{
    struct krc_partition_query *q = &s->fetch->query;
    if (!is_same(q, &wanted))
        krc_source_begin_query(s, &wanted);
    if (q->state != KRC_QUERY_DONE)
        return KRC_NOT_YET;
    q->state = KRC_QUERY_IDLE;
    return q->rc < 0 ? krc_query_explain(q, error) : KRC_ANSWERED;
}

int krc_source_ask_offset(struct krc_cluster_source *s, int64_t timestamp, bool read_committed,
                          int64_t *offset, krc_error *error)
{
    int rc = krc_source_ask(s,
                            (struct krc_partition_query){.type = KRC_QUERY_OFFSET,
                                                         .timestamp = timestamp,
                                                         .read_committed = read_committed},
                            error);
    if (rc == KRC_ANSWERED)
        *offset = s->fetch->query.offset;
    return rc;
}

/* Saves a round trip: requests the high watermark and the last stable offset at once.  Returns whether
 * they are on their way.  If the first one fails or is late, they are requested in turn. */
static bool awaits_both_ends(struct krc_cluster_source *s)
{
    struct krc_partition_fetch *r = s->fetch;
    struct krc_partition_query end = {.type = KRC_QUERY_OFFSET, .timestamp = KRC_TIMESTAMP_LATEST};
    if (!krc_reads_committed(&s->base) || r->high_watermark >= 0 || is_same(&r->query, &end))
        return false;
    end.read_committed = true;
    if (!is_same(&r->query, &end)) {
        krc_source_begin_query(s, &end);
        krc_fetch_ask_high_watermark(r);
    }
    if (r->query.state != KRC_QUERY_DONE)
        return true;
    krc_query_drop(&r->side_query);
    return false;
}

/*
 * Finds the current end offset.  It also requests the high watermark, from which krc knows how many
 * offsets are in open transactions.  The high watermark is requested first, or a record that
 * arrives between the two responses would look like part of an open transaction.
 */
int krc_source_find_present_end(struct krc_cluster_source *s, int64_t *end, krc_error *error)
{
    struct krc_partition_fetch *r = s->fetch;
    if (awaits_both_ends(s))
        return KRC_NOT_YET;
    if (r->high_watermark < 0 || !krc_reads_committed(&s->base)) {
        int rc = krc_source_ask_offset(s, KRC_TIMESTAMP_LATEST, false, &r->high_watermark, error);
        if (rc <= 0)
            return rc;
    }
    if (krc_reads_committed(&s->base)) {
        int rc =
            krc_source_ask_offset(s, KRC_TIMESTAMP_LATEST, true, &r->last_stable_offset, error);
        if (rc <= 0)
            return rc;
    }
    *end = krc_reads_committed(&s->base) ? r->last_stable_offset : r->high_watermark;
    return KRC_ANSWERED;
}
