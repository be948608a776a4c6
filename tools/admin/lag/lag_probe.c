/*
 * Reads the ends of logs, to tell whether groups have records left.
 *
 * Markers, aborted transactions and compacted records have offsets, too, so only reading shows
 * whether a group has lag.  It has if it is at or before the last record of the log.  So one search
 * backwards from the last stable offset serves all groups, and usually ends in the last batch.
 *
 * Each round reads one range of every partition that is still undecided, all at the same time.
 */
#include "admin/lag/lag_probe.h"

#include <stdlib.h>
#include <string.h>

#include "base/partition_map.h"
#include "base/vec.h"
#include "consumer/private.h"
#include "scan/scan.h"
#include "consumer/source/cluster_source.h"

/* What reading has shown of a log. */
struct tail {
    struct krc_uuid topic_id;
    int64_t record;     /* the offset of the newest record seen; -1: none */
    int64_t empty_from; /* there is no record from here... */
    int64_t end;        /* ...to this last stable offset */
    bool is_unsure;     /* as far as we know: the broker returns nothing there (KRC_E_INCOMPLETE) */
    bool is_denied;     /* we have no right to read it */
};

struct krc_log_tails {
    struct krc_partition_map indexes;
    struct tail *list;
    size_t count;
};

struct probe {
    struct krc_lag **lags; /* of one partition */
    size_t count;
    size_t decided; /* so many of the first lags have a record, or an error */
    struct tail tail;
    int64_t read_max; /* a lag of more offsets is assumed to have a record; 0: none is */
    enum {
        BACKWARDS, /* ever longer ranges before the empty tail */
        FORWARDS,  /* after a failure there: from each committed offset to its first record */
        COUNTING,  /* from the lowest committed offset to the end */
        GIVEN_UP,  /* remote storage does not answer */
    } way;
    enum { IDLE, READING, ABANDONED } state; /* in this round */
    int64_t from, span;                      /* of its range */
    size_t counted;                          /* the lag that records are counted for */
};

struct probing {
    struct krc_scan scan;
    struct probe *probes;
    size_t count;
    int64_t progress_ms; /* when the round began, or last got a batch */
    krc_error *error;
};

int krc_lag_by_partition(const void *left, const void *right)
{
    const struct krc_lag *a = *(struct krc_lag *const *)left, *b = *(struct krc_lag *const *)right;
    int order = strcmp(a->topic, b->topic);
    return order != 0 ? order : (a->partition > b->partition) - (a->partition < b->partition);
}

static int64_t from_of(const struct krc_lag *lag)
{
    return krc_greatest(lag->committed, lag->log.log_start_offset);
}

/* ---- Tails of earlier measurements ----------------------------------------------------------- */

krc_log_tails *krc_log_tails_new(void)
{
    return calloc(1, sizeof(krc_log_tails));
}

void krc_log_tails_free(krc_log_tails *tails)
{
    if (tails == NULL)
        return;
    krc_partition_map_free(&tails->indexes);
    free(tails->list);
    free(tails);
}

static struct tail *find_tail(const krc_log_tails *tails, const struct krc_lag *lag)
{
    const size_t *at = krc_partition_map_find(&tails->indexes, lag->topic, lag->partition);
    return at == NULL ? NULL : &tails->list[*at];
}

/* A log is read at least once: that shows whether we may. */
static void recall(struct probe *p, const krc_log_tails *tails, int64_t read_max)
{
    const struct tail *old = find_tail(tails, p->lags[0]);
    if (old == NULL || p->tail.end < old->end ||
        krc_uuid_differs(&old->topic_id, &p->tail.topic_id))
        return;
    p->read_max = read_max;
    p->tail.record = old->record;
    p->tail.is_denied = old->is_denied;
    if (p->tail.end != old->end)
        return;
    p->tail.empty_from = old->empty_from;
    p->tail.is_unsure = old->is_unsure;
}

static int remember(const struct probe *p, krc_log_tails *tails, krc_error *error)
{
    const struct krc_lag *lag = p->lags[0];
    struct tail *tail = find_tail(tails, lag);
    if (tail == NULL) {
        KRC_TRY(KRC_GROW(tails->list, tails->count, error));
        KRC_TRY(krc_partition_map_add(&tails->indexes, lag->topic, lag->partition, tails->count,
                                      error));
        tail = &tails->list[tails->count++];
    }
    *tail = p->tail;
    return KRC_OK;
}

/* ---- A round --------------------------------------------------------------------------------- */

static bool has_record(const struct probe *p, const struct krc_lag *lag)
{
    return from_of(lag) <= p->tail.record || (p->read_max > 0 && lag->offsets > p->read_max);
}

/* 1: a range has to be read; 0: all is known. */
static int assign(struct probing *all, struct probe *p)
{
    while (p->decided < p->count && has_record(p, p->lags[p->decided]))
        p->decided++;
    if (p->tail.is_denied || p->way == GIVEN_UP || p->decided == p->count)
        return 0;
    const struct krc_lag *lag = p->lags[p->decided];
    int64_t to = p->tail.empty_from;
    if (from_of(lag) >= to)
        return 0;
    p->from = p->way == BACKWARDS ? krc_greatest(from_of(lag), to - p->span) : from_of(lag);
    p->counted = p->decided;
    KRC_TRY(krc_scan_add(&all->scan, lag->topic, lag->partition, p->from, to, p, all->error));
    p->state = READING;
    return 1;
}

static void count_record(struct probe *p, int64_t offset)
{
    while (p->counted + 1 < p->count && from_of(p->lags[p->counted + 1]) <= offset)
        p->counted++;
    p->lags[p->counted]->records++;
}

static int take_batch(void *arg, void *owner, krc_batch *batch, const struct krc_batch_info *info,
                      krc_error *error)
{
    struct probing *all = arg;
    struct probe *p = owner;
    struct krc_record record;
    (void)error;
    all->progress_ms = krc_loop_now_ms();
    while (krc_next(batch, &record) == 1) {
        p->tail.record = record.offset;
        if (p->way == COUNTING)
            count_record(p, record.offset);
    }
    if (p->way != FORWARDS)
        return KRC_OK;
    p->state = IDLE;
    krc_scan_drop(&all->scan, info->topic, info->partition);
    return KRC_OK;
}

/* The error concerns the groups at or before the place of the failure; for counts, all of them. */
static void fail_groups(const struct probing *all, struct probe *p, const krc_error *failure)
{
    struct krc_position at = {.position = -1};
    (void)!krc_position(all->scan.handle, failure->topic, failure->partition, &at);
    int64_t last = krc_error_kind(failure) == KRC_KIND_TOPIC_DENIED
                       ? INT64_MAX
                       : krc_greatest(at.position, p->from);
    if (failure->code == KRC_E_INCOMPLETE)
        last = p->tail.end - 1;
    while (p->decided < p->count && from_of(p->lags[p->decided]) <= last)
        p->lags[p->decided++]->error = *failure;
}

static void take_failure(void *arg, void *owner, const krc_error *failure)
{
    struct probe *p = owner;
    if (failure->code == KRC_E_INCOMPLETE && p->way != COUNTING) { /* read as far as it can be */
        p->tail.is_unsure = true;
        return;
    }
    p->state = ABANDONED;
    if (p->way != COUNTING && krc_error_kind(failure) == KRC_KIND_TOPIC_DENIED)
        p->tail.is_denied = true;
    else if (p->way == BACKWARDS)
        p->way = FORWARDS;
    else
        fail_groups(arg, p, failure);
}

/* NULL: the partition is not being read from a cluster. */
static const struct krc_partition_fetch *fetch_of_probe(krc *handle, const struct probe *p)
{
    struct krc_assigned_partition *a =
        krc_find_assigned(handle, p->lags[0]->topic, p->lags[0]->partition);
    return handle->client != NULL && a != NULL && a->state == KRC_ASSIGNED_OPEN
               ? krc_cluster_source_of(a->tracker.source)->fetch
               : NULL;
}

/* Whether the broker has returned nothing where its local log has offsets, and is now asked why. */
static bool meets_empty_tail(krc *handle, const struct probe *p)
{
    const struct krc_partition_fetch *f = fetch_of_probe(handle, p);
    return f != NULL && !krc_fetch_is_remote(f) &&
           krc_probe_at(&f->probe, f->wanted) >= KRC_PROBE_FIRST_WAIT;
}

/* That takes seconds.  So it is left to the range that has the last record, or reaches all groups,
 * and is not needed if all of them have a record. */
static void leave_empty_tails(struct probing *all)
{
    for (struct probe *p = all->probes; p < all->probes + all->count; p++) {
        if (p->state != READING || p->way != BACKWARDS || !meets_empty_tail(all->scan.handle, p))
            continue;
        bool is_last_range = p->tail.record >= p->from || p->from == from_of(p->lags[p->decided]);
        if (is_last_range && !has_record(p, p->lags[p->count - 1]))
            continue;
        p->state = IDLE;
        krc_scan_drop(&all->scan, p->lags[0]->topic, p->lags[0]->partition);
    }
}

/* Lag matters most during an outage, so an upper bound is better than waiting for remote storage. */
static void leave_remote_logs(struct probing *all)
{
    for (struct probe *p = all->probes; p < all->probes + all->count; p++) {
        const struct krc_partition_fetch *f =
            p->state == READING ? fetch_of_probe(all->scan.handle, p) : NULL;
        if (f == NULL || p->way == COUNTING ||
            !(krc_fetch_is_remote(f) || f->last_error == KRC_KAFKA_UNKNOWN_SERVER_ERROR))
            continue;
        p->state = ABANDONED;
        p->way = GIVEN_UP;
        krc_scan_drop(&all->scan, p->lags[0]->topic, p->lags[0]->partition);
    }
}

static void leave_stalled_logs(void *arg)
{
    enum { REMOTE_PATIENCE_MS = 3000 };
    struct probing *all = arg;
    int64_t patience_ms =
        krc_least(REMOTE_PATIENCE_MS, all->scan.handle->config->api_timeout_ms / 2);
    leave_empty_tails(all);
    if (krc_loop_now_ms() - all->progress_ms >= patience_ms)
        leave_remote_logs(all);
}

static int note_passed(void *all, void *owner, const struct krc_item *item, krc_error *error)
{
    (void)owner, (void)item, (void)error;
    ((struct probing *)all)->progress_ms = krc_loop_now_ms();
    return KRC_OK;
}

static void end_range(struct probe *p)
{
    enum { GROWTH = 4 };
    if (p->state == READING)
        p->tail.empty_from = krc_greatest(p->from, p->tail.record + 1);
    p->state = IDLE;
    p->span = p->span < INT64_MAX / GROWTH ? p->span * GROWTH : INT64_MAX;
}

/* 1: something was read; 0: all is known. */
static int read_round(struct probing *all)
{
    int rc = 0, has_read = 0;
    all->progress_ms = krc_loop_now_ms();
    for (size_t i = 0; rc >= 0 && i < all->count; i++) {
        rc = assign(all, &all->probes[i]);
        has_read |= rc > 0;
    }
    if (rc >= 0)
        rc = krc_scan_run(&all->scan, all->error);
    krc_scan_clear(&all->scan);
    for (size_t i = 0; i < all->count; i++)
        end_range(&all->probes[i]);
    return rc < 0 ? rc : has_read;
}

/* ---- From lags to probes, and back ----------------------------------------------------------- */

/* Takes the first lags that are of one partition. */
static struct probe begin_probe(krc *handle, struct krc_lag **lags, size_t most, bool exact)
{
    int64_t end = lags[0]->log.last_stable_offset;
    struct krc_partition partition = {0};
    (void)krc_source_find(handle, lags[0]->topic, lags[0]->partition, &partition);
    struct probe p = {.lags = lags,
                      .tail = {partition.topic_id, .record = -1, .empty_from = end, .end = end},
                      .way = exact ? COUNTING : BACKWARDS,
                      .span = 1};
    for (; p.count < most && krc_lag_by_partition(lags, &lags[p.count]) == 0; p.count++) {
        lags[p.count]->offsets = krc_greatest(0, end - from_of(lags[p.count]));
        lags[p.count]->records = 0;
    }
    return p;
}

static void end_probe(const struct probe *p)
{
    int64_t records = 0;
    for (size_t i = p->count; i-- > 0;) {
        struct krc_lag *lag = p->lags[i];
        records += lag->records;
        lag->records = p->way == COUNTING ? records : -1;
        if (lag->error.code < 0)
            lag->offsets = lag->records = -1;
        else if (p->tail.is_denied)
            lag->is_upper_bound = lag->offsets > 0;
        else if (i >= p->decided && (p->tail.is_unsure || p->way == GIVEN_UP))
            lag->is_upper_bound = lag->has_empty_tail = lag->offsets > 0;
        else if (i >= p->decided)
            lag->offsets = 0;
    }
}

int krc_probe_lags(krc *handle, struct krc_lag **lags, size_t count, bool exact,
                   krc_log_tails *tails, int64_t read_max, krc_error *error)
{
    static const struct krc_scan_ops ops = {take_batch, NULL, take_failure,
                                            .idle = leave_stalled_logs, .passed = note_passed};
    struct probing all = {
        {handle, &ops, .arg = &all}, calloc(count + 1, sizeof *all.probes), .error = error};
    if (all.probes == NULL)
        return krc_fail_nomem(error, count * sizeof *all.probes);
    for (size_t at = 0; at < count; at += all.probes[all.count++].count) {
        all.probes[all.count] = begin_probe(handle, &lags[at], count - at, exact);
        if (tails != NULL)
            recall(&all.probes[all.count], tails, read_max);
    }
    int rc = 1;
    while (rc > 0)
        rc = read_round(&all);
    for (size_t i = 0; rc >= 0 && i < all.count; i++) {
        end_probe(&all.probes[i]);
        if (tails != NULL)
            rc = remember(&all.probes[i], tails, error);
    }
    free(all.probes);
    return rc;
}
