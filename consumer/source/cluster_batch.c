/*
 * Asks a partition's leader where the next batch after an offset begins.
 */
#include "base/bytes.h"
#include "consumer/source/cluster_source.h"

/*
 * If responses stay empty, compaction has removed the rest of the log.  It never passes the high
 * watermark, so a batch is assumed there, and also where the bytes cannot be parsed.
 */
static bool examine_for_batch(const struct krc_partition_query *query,
                              const struct krc_fetch_partition *p)
{
    struct krc_batch_search *search = (struct krc_batch_search *)query->examiner;
    struct krc_bytes rest = p->records;
    for (struct krc_batch_view batch; krc_split_off_batch(&rest, &batch);)
        if (batch.header.last_offset >= search->from) {
            search->base_offset = batch.header.base_offset;
            search->step = KRC_BATCH_SEARCH_DONE;
            return true;
        }
    search->base_offset =
        rest.len > 0 ? search->from : krc_greatest(p->high_watermark, search->from);
    return false;
}

/* If the log start offset does not explain the refusal, the log has lost its end, so a batch is assumed. */
static int pass_deleted_offsets(struct krc_cluster_source *s, krc_error *error)
{
    struct krc_batch_search *search = &s->batch_search;
    int64_t start;
    int rc = krc_source_ask_offset(s, KRC_TIMESTAMP_EARLIEST, false, &start, error);
    if (rc != KRC_ANSWERED)
        return rc;
    search->step = start > search->from ? KRC_BATCH_SEARCH_FETCH : KRC_BATCH_SEARCH_DONE;
    search->base_offset = search->from = krc_greatest(search->from, start);
    return KRC_ANSWERED;
}

static int fetch_next_batch(struct krc_cluster_source *s, krc_error *error)
{
    struct krc_batch_search *search = &s->batch_search;
    const struct krc_partition_query query = {KRC_QUERY_RECORDS, .position = search->from,
                                              .examiner = &search->examiner};
    int rc = krc_source_ask(s, query, error);
    if (rc == KRC_E_INCOMPLETE)
        search->step = KRC_BATCH_SEARCH_LOCAL_START;
    else if (rc == KRC_E_REFUSED && s->fetch->query.last_error == KRC_KAFKA_OFFSET_OUT_OF_RANGE)
        search->step = KRC_BATCH_SEARCH_LOG_START;
    else
        return rc;
    return KRC_ANSWERED;
}

/* A broker that is too old for this query has no remote storage. */
static int check_remote_storage(struct krc_cluster_source *s, krc_error *error)
{
    struct krc_batch_search *search = &s->batch_search;
    int64_t *local_start = &search->examiner.local_start;
    int rc = krc_source_ask_offset(s, KRC_TIMESTAMP_EARLIEST_LOCAL, false, local_start, error);
    if (rc <= 0 && rc != KRC_E_UNSUPPORTED)
        return rc;
    search->step = search->from < *local_start ? KRC_BATCH_SEARCH_FETCH : KRC_BATCH_SEARCH_DONE;
    return KRC_ANSWERED;
}

int krc_cluster_source_next_batch(struct krc_source *source, int64_t from, int64_t *base_offset,
                                  krc_error *error)
{
    struct krc_cluster_source *s = krc_cluster_source_of(source);
    int rc = KRC_ANSWERED;
    while (rc == KRC_ANSWERED)
        switch (s->batch_search.step) {
        case KRC_BATCH_SEARCH_NEW:
            s->batch_search = (struct krc_batch_search){.examiner.examine = examine_for_batch,
                                                        .step = KRC_BATCH_SEARCH_FETCH,
                                                        .from = from};
            break;
        case KRC_BATCH_SEARCH_FETCH:
            rc = fetch_next_batch(s, error);
            break;
        case KRC_BATCH_SEARCH_LOG_START:
            rc = pass_deleted_offsets(s, error);
            break;
        case KRC_BATCH_SEARCH_LOCAL_START:
            rc = check_remote_storage(s, error);
            break;
        case KRC_BATCH_SEARCH_DONE:
            krc_query_drop(&s->fetch->query);
            *base_offset = s->batch_search.base_offset;
            return KRC_ANSWERED;
        }
    return rc;
}
