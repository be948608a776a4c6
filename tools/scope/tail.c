/*
 * Finds where the last N records of each partition begin.  It reads from N offsets before the end, and
 * reads the partitions with fewer records there again, from eight times as far.
 */
#include "scope/tail.h"

#include <krc-bindings.h>
#include <stdlib.h>

#include "base/error.h"
#include "window/window.h"

enum { TAIL_FACTOR = 8 };

struct partition_tail {
    int64_t log_start, end;
    int64_t until;    /* of the search: offsets that a broker does not return are probed once */
    int64_t *offsets; /* of the last `records` records, a ring; NULL: found */
    int64_t seen;
};

struct tail_search {
    struct krc_scan scan;
    struct krc_replay_partition *list;
    struct partition_tail *tails;
    size_t count;
    int64_t records;
};

static int measure_tails(struct tail_search *s, krc_error *error)
{
    struct krc_offset_query *queries = calloc(s->count + 1, sizeof *queries);
    if (queries == NULL)
        return krc_fail_nomem(error, s->count * sizeof *queries);
    for (size_t i = 0; i < s->count; i++)
        queries[i] = (struct krc_offset_query){.topic = s->list[i].topic,
                                               .partition = s->list[i].partition,
                                               .kind = KRC_LOG_START_OFFSET};
    int rc = krc_list_offsets(s->scan.handle, queries, s->count, error);
    for (size_t i = 0; i < s->count; i++) {
        s->tails[i].log_start = queries[i].error.code < 0 ? s->list[i].start : queries[i].offset;
        s->tails[i].end = s->list[i].start + s->records;
        s->tails[i].until = s->list[i].until == KRC_NO_END ? KRC_PRESENT_END : s->list[i].until;
    }
    free(queries);
    return rc;
}

static int take_tail_batch(void *arg, void *owner, krc_batch *batch,
                           const struct krc_batch_info *info, krc_error *error)
{
    const struct tail_search *s = arg;
    struct partition_tail *tail = owner;
    struct krc_record record;
    (void)info;
    (void)error;
    while (krc_next(batch, &record) == 1)
        tail->offsets[tail->seen++ % s->records] = record.offset;
    return KRC_OK;
}

static void take_tail_failure(void *arg, void *owner, const krc_error *failure)
{
    (void)arg;
    if (failure->code == KRC_E_INCOMPLETE)
        ((struct partition_tail *)owner)->until = failure->offset;
}

/* A partition that cannot be read fails again, and is reported, when it is read in earnest. */
static int begin_tail(struct tail_search *s, size_t i, krc_error *error)
{
    const struct krc_replay_partition *p = &s->list[i];
    struct partition_tail *tail = &s->tails[i];
    tail->seen = 0;
    if (tail->offsets == NULL)
        tail->offsets = calloc((size_t)s->records, sizeof *tail->offsets);
    if (tail->offsets == NULL)
        return krc_fail(error, KRC_E_NOMEM, "out of memory for the last %lld records",
                        (long long)s->records);
    int rc = krc_scan_add(&s->scan, p->topic, p->partition, p->start, tail->until, tail, error);
    return rc == KRC_E_NOMEM ? rc : KRC_OK;
}

/* Takes what was found; or goes farther back. */
static bool end_tail(struct tail_search *s, size_t i, int64_t distance)
{
    struct partition_tail *tail = &s->tails[i];
    bool is_whole = tail->seen >= s->records;
    if (is_whole)
        s->list[i].start = tail->offsets[tail->seen % s->records];
    if (is_whole || s->list[i].start <= tail->log_start) {
        free(tail->offsets);
        tail->offsets = NULL;
        return true;
    }
    s->list[i].start =
        tail->end - tail->log_start > distance ? tail->end - distance : tail->log_start;
    return false;
}

static int search_tails(struct tail_search *s, krc_error *error)
{
    size_t left = s->count;
    int64_t distance = s->records;
    int rc = measure_tails(s, error);
    for (bool first = true; rc == KRC_OK && left > 0; first = false) {
        for (size_t i = 0; rc == KRC_OK && i < s->count; i++)
            if (first || s->tails[i].offsets != NULL)
                rc = begin_tail(s, i, error);
        if (rc == KRC_OK)
            rc = krc_scan_before_window(&s->scan, error);
        krc_scan_clear(&s->scan);
        distance = distance > INT64_MAX / TAIL_FACTOR ? INT64_MAX : distance * TAIL_FACTOR;
        for (size_t i = 0; i < s->count; i++)
            if (s->tails[i].offsets != NULL)
                left -= end_tail(s, i, distance);
    }
    return rc;
}

int krc_find_tails(krc *handle, struct krc_replay_partition *list, size_t count, int64_t records,
                   krc_error *error)
{
    static const struct krc_scan_ops ops = {take_tail_batch, .failure = take_tail_failure};
    struct tail_search s = {.scan = {handle, &ops, &s, .timeout_ms = KRC_SCAN_FOREVER},
                            .list = list,
                            .count = count,
                            .records = records};
    s.tails = calloc(count + 1, sizeof *s.tails);
    if (s.tails == NULL)
        return krc_fail_nomem(error, count * sizeof *s.tails);
    krc_stats *stats = krc_swap_stats(handle, NULL); /* these records are not delivered */
    int rc = search_tails(&s, error);
    krc_swap_stats(handle, stats);
    for (size_t i = 0; i < count; i++)
        free(s.tails[i].offsets);
    free(s.tails);
    return rc;
}
