/*
 * Compares committed offsets with the offsets of their logs.
 */
#include <stdlib.h>

#include "admin/lag/lag.h"
#include "base/topic_partition.h"
#include "consumer/private.h"
#include "util/cleanup.h"

struct measuring {
    krc *handle;
    bool exact, ranges_only;
    struct krc_lag **lags; /* sorted by partition; several groups may have the same one */
    size_t count;
    krc_log_tails *tails; /* NULL: none */
    int64_t read_max;
    krc_error *error;
};

static int by_position(const void *left, const void *right)
{
    const struct krc_lag *a = *(struct krc_lag *const *)left, *b = *(struct krc_lag *const *)right;
    int order = krc_lag_by_partition(left, right);
    return order != 0 ? order : (a->committed > b->committed) - (a->committed < b->committed);
}

static bool is_first(const struct measuring *m, size_t i)
{
    return i == 0 || krc_lag_by_partition(&m->lags[i - 1], &m->lags[i]) != 0;
}

/* ---- Log offsets ----------------------------------------------------------------------------- */

/* The last one is only requested before reading: in a folder it needs a scan of the log. */
static const enum krc_offset_kind kinds[] = {KRC_LOG_START_OFFSET, KRC_HIGH_WATERMARK,
                                             KRC_LOG_END_OFFSET, KRC_LAST_STABLE_OFFSET};

static size_t kinds_of(const struct measuring *m)
{
    return sizeof kinds / sizeof *kinds - m->ranges_only;
}

static enum krc_range range_of(const struct krc_lag *lag)
{
    return lag->committed < 0                           ? KRC_RANGE_UNKNOWN
           : lag->committed < lag->log.log_start_offset ? KRC_BELOW_START
           : lag->committed > krc_log_end_of(&lag->log) ? KRC_BEYOND_END
                                                        : KRC_IN_RANGE;
}

/* The answers are in the order of `kinds`. */
static void take_offsets(const struct measuring *m, struct krc_lag *lag,
                         const struct krc_offset_query *answers)
{
    lag->error = (krc_error){.code = KRC_OK};
    lag->log =
        (struct krc_log_offsets){.log_start_offset = answers[0].offset,
                                 .high_watermark = answers[1].offset,
                                 .log_end_offset = answers[2].offset,
                                 .last_stable_offset = m->ranges_only ? -1 : answers[3].offset};
    lag->offsets = lag->records = lag->undecided = -1;
    lag->is_recreated = lag->is_upper_bound = lag->has_empty_tail = false;
    lag->range = KRC_RANGE_UNKNOWN;
    for (size_t i = 0; lag->error.code == KRC_OK && i < kinds_of(m); i++)
        lag->error = answers[i].error;
    if (lag->error.code < 0)
        return;
    lag->range = range_of(lag);
    if (!m->ranges_only)
        lag->undecided = krc_log_end_of(&lag->log) - lag->log.last_stable_offset;
}

/* For the lags from `*at` on, as far as `most` queries reach. */
static int request_some(struct measuring *m, size_t *at, struct krc_offset_query *queries,
                        size_t most)
{
    size_t used = 0, each = kinds_of(m), end = *at;
    for (; end < m->count && (used < most || !is_first(m, end)); end++)
        for (size_t kind = 0; is_first(m, end) && kind < each; kind++)
            queries[used++] = (struct krc_offset_query){.topic = m->lags[end]->topic,
                                                        .partition = m->lags[end]->partition,
                                                        .kind = kinds[kind]};
    KRC_TRY(krc_list_offsets(m->handle, queries, used, m->error));
    for (used = 0; *at < end; ++*at) {
        used += is_first(m, *at) ? each : 0;
        take_offsets(m, m->lags[*at], &queries[used - each]);
    }
    return KRC_OK;
}

/* Queries are large, so folders get those of one partition at a time.  A cluster gets all at once:
 * a broker that does not answer then costs one timeout. */
static int request_offsets(struct measuring *m)
{
    size_t most = (m->handle->client != NULL ? m->count : 1) * kinds_of(m);
    KRC_AUTO_PTR(free) struct krc_offset_query *queries = calloc(most + 1, sizeof *queries);
    if (queries == NULL)
        return krc_fail_nomem(m->error, most * sizeof *queries);
    for (size_t at = 0; at < m->count;)
        KRC_TRY(request_some(m, &at, queries, most));
    return KRC_OK;
}

/* Marks a recreated topic: committed offsets are not valid for it. */
static void compare_topic(struct krc_lag *lag, const struct krc_partition *partition)
{
    lag->is_recreated = krc_uuid_differs(&lag->topic_id, &partition->topic_id);
    if (lag->is_recreated)
        lag->range = KRC_RANGE_UNKNOWN; /* it was compared with the old topic */
}

/* Both lists have the same order. */
static void compare_topics(struct measuring *m)
{
    struct krc_partition partition;
    size_t i = 0;
    for (size_t at = 0; krc_source_partition(m->handle, at, &partition); at++) {
        const struct krc_lag *here =
            &(struct krc_lag){.topic = partition.topic, .partition = partition.partition};
        while (i < m->count && krc_lag_by_partition(&m->lags[i], &here) < 0)
            i++;
        for (; i < m->count && krc_lag_by_partition(&m->lags[i], &here) == 0; i++)
            compare_topic(m->lags[i], &partition);
    }
}

/* ---- Measuring ------------------------------------------------------------------------------- */

/* Leaves out those that have no lag to measure. */
static int probe(struct measuring *m)
{
    size_t kept = 0;
    for (size_t i = 0; i < m->count; i++) {
        struct krc_lag *lag = m->lags[i];
        if (lag->range == KRC_IN_RANGE || lag->range == KRC_BELOW_START)
            m->lags[kept++] = lag;
    }
    return krc_probe_lags(m->handle, m->lags, kept, m->exact, m->tails, m->read_max, m->error);
}

static int measure(struct measuring *m, struct krc_lag *lags, size_t count)
{
    m->count = count;
    m->lags = calloc(count + 1, sizeof(struct krc_lag *));
    if (m->lags == NULL)
        return krc_fail_nomem(m->error, count * sizeof *m->lags);
    for (size_t i = 0; i < count; i++)
        m->lags[i] = &lags[i];
    qsort(m->lags, count, sizeof *m->lags, by_position);
    int rc = request_offsets(m);
    if (rc >= 0)
        compare_topics(m);
    if (rc >= 0 && !m->ranges_only)
        rc = probe(m);
    free(m->lags);
    return rc;
}

int krc_measure_lag(krc *handle, struct krc_lag *lags, size_t count, bool exact, krc_error *error)
{
    struct measuring m = {.handle = handle, .exact = exact, .error = error};
    return measure(&m, lags, count);
}

int krc_measure_lag_again(krc *handle, krc_log_tails *tails, int64_t read_max, struct krc_lag *lags,
                          size_t count, krc_error *error)
{
    struct measuring m = {.handle = handle, .tails = tails, .read_max = read_max, .error = error};
    return measure(&m, lags, count);
}

int krc_locate_committed(krc *handle, struct krc_lag *lags, size_t count, krc_error *error)
{
    struct measuring m = {.handle = handle, .ranges_only = true, .error = error};
    return measure(&m, lags, count);
}
