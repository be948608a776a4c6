/*
 * The poll loop of all tools.
 */
#include "scan/scan.h"

#include <stdlib.h>

#include "base/vec.h"
#include "consumer/private.h"

enum { IDLE_MS = 50 };

struct krc_scan_range {
    const char *topic;
    int32_t partition;
    void *owner;
    enum { RANGE_DROPPED, RANGE_ASSIGNED, RANGE_FAILED } state;
};

/* ---- Ranges ---------------------------------------------------------------------------------- */

static struct krc_scan_range *find_range(const struct krc_scan *scan, const char *topic,
                                         int32_t partition)
{
    const size_t *index = krc_partition_map_find(&scan->indexes, topic, partition);
    return index == NULL ? NULL : &scan->ranges[*index];
}

static void *owner_of(const struct krc_scan *scan, const char *topic, int32_t partition)
{
    const struct krc_scan_range *range = find_range(scan, topic, partition);
    return range == NULL ? NULL : range->owner;
}

int krc_scan_add(struct krc_scan *scan, const char *topic, int32_t partition, int64_t from,
                 int64_t until, void *owner, krc_error *error)
{
    struct krc_scan_range *range = find_range(scan, topic, partition);
    if (range == NULL) {
        KRC_TRY(KRC_GROW(scan->ranges, scan->count, error));
        KRC_TRY(krc_partition_map_add(&scan->indexes, topic, partition, scan->count, error));
        range = &scan->ranges[scan->count++];
        *range = (struct krc_scan_range){topic, partition, owner, RANGE_DROPPED};
    }
    KRC_TRY(krc_assign(scan->handle, topic, partition, from, until, error));
    range->owner = owner;
    range->state = RANGE_ASSIGNED;
    scan->assigned++;
    return KRC_OK;
}

static void drop_range(struct krc_scan *scan, struct krc_scan_range *range)
{
    if (range == NULL || range->state == RANGE_DROPPED)
        return;
    (void)!krc_unassign(scan->handle, range->topic, range->partition);
    range->state = RANGE_DROPPED;
    scan->assigned--;
}

void krc_scan_drop(struct krc_scan *scan, const char *topic, int32_t partition)
{
    drop_range(scan, find_range(scan, topic, partition));
}

void krc_scan_clear(struct krc_scan *scan)
{
    for (size_t i = 0; i < scan->count; i++)
        drop_range(scan, &scan->ranges[i]);
    krc_partition_map_free(&scan->indexes);
    free(scan->ranges);
    *scan = (struct krc_scan){scan->handle, scan->ops, scan->arg, .timeout_ms = scan->timeout_ms};
}

/* ---- Reading --------------------------------------------------------------------------------- */

/* Returns whether all ranges have ended.  In a cluster, krc_ended is false without partitions. */
static bool has_ended(const struct krc_scan *scan)
{
    return scan->assigned == 0 || krc_ended(scan->handle);
}

static int check_deletions(const struct krc_scan *scan, krc_error *failure)
{
    for (const struct krc_scan_range *r = scan->ranges; r < scan->ranges + scan->count; r++) {
        const struct krc_assigned_partition *a =
            r->state == RANGE_ASSIGNED ? krc_find_assigned(scan->handle, r->topic, r->partition)
                                       : NULL;
        if (a == NULL || a->state == KRC_ASSIGNED_DONE || a->topic == NULL ||
            !krc_topic_is_gone(a->topic))
            continue;
        int rc = krc_fail(failure, KRC_E_NOT_FOUND, "topic %s was deleted meanwhile", r->topic);
        krc_error_at(failure, r->topic, r->partition, -1, -1);
        return rc;
    }
    return KRC_OK;
}

/* As krc_poll, but 0 means that all ranges have ended. */
static int await_batch(struct krc_scan *scan, krc_batch **batch, krc_error *failure)
{
    int64_t timeout_ms =
        scan->timeout_ms != 0 ? scan->timeout_ms : scan->handle->config->api_timeout_ms;
    int64_t began_ms = krc_loop_now_ms(), left_ms = timeout_ms;
    scan->handle->has_unapplied_filter = false; /* a tool knows which records it wants */
    while (!has_ended(scan)) {
        int most_ms = scan->ops->idle != NULL || scan->ops->expects_deletions ? IDLE_MS : INT32_MAX;
        int rc = krc_poll(scan->handle, timeout_ms < 0 ? most_ms : (int)krc_least(left_ms, most_ms),
                          batch);
        if (rc != 0)
            return krc_return(rc, krc_last_error(scan->handle), failure);
        if (scan->ops->idle != NULL)
            scan->ops->idle(scan->arg);
        if (scan->ops->expects_deletions)
            KRC_TRY(check_deletions(scan, failure));
        left_ms = timeout_ms - (krc_loop_now_ms() - began_ms);
        if (timeout_ms >= 0 && left_ms <= 0 && !has_ended(scan))
            return krc_fail(failure, KRC_E_TIMEOUT,
                            "no response within %lld ms (default.api.timeout.ms)",
                            (long long)timeout_ms);
    }
    return 0;
}

static int pass_events(struct krc_scan *scan, krc_error *error)
{
    struct krc_event event;
    while (krc_event_next(scan->handle, &event) == 1)
        if (scan->ops->event != NULL)
            KRC_TRY(scan->ops->event(scan->arg, owner_of(scan, event.topic, event.partition),
                                     &event, error));
    return KRC_OK;
}

static int pass_batch(struct krc_scan *scan, krc_batch *batch, krc_error *error)
{
    struct krc_batch_info info;
    if (scan->ops->batch == NULL)
        return 1;
    krc_batch_info(batch, &info);
    int rc = scan->ops->batch(scan->arg, owner_of(scan, info.topic, info.partition), batch, &info,
                              error);
    return rc < 0 ? rc : rc != KRC_SCAN_ENOUGH;
}

/* Reports a range's failure.  A range fails only once, so no error can repeat for ever. */
static int pass_failure(struct krc_scan *scan, int rc, const krc_error *failure, krc_error *error)
{
    struct krc_scan_range *range = find_range(scan, failure->topic, failure->partition);
    if (rc == KRC_E_NOMEM || rc == KRC_E_INTERRUPTED || scan->ops->failure == NULL ||
        range == NULL || range->state != RANGE_ASSIGNED)
        return krc_return(rc, failure, error);
    range->state = RANGE_FAILED;
    scan->ops->failure(scan->arg, range->owner, failure);
    return 1;
}

static int pass_passed(void *arg, const struct krc_topic_partition *place,
                       const struct krc_item *item, krc_error *error)
{
    const struct krc_scan *scan = arg;
    return scan->ops->passed(scan->arg, owner_of(scan, place->topic, place->partition), item,
                             error);
}

int krc_scan_step(struct krc_scan *scan, krc_error *error)
{
    krc_batch *batch = NULL;
    krc_error failure;
    scan->handle->passed.take = scan->ops->passed != NULL ? pass_passed : NULL;
    scan->handle->passed.scan = scan;
    scan->handle->pace.records_max = INT32_MAX; /* tools look at batches as they are stored */
    scan->handle->merger.records = 0;
    scan->handle->is_scanning = !scan->ops->has_judged_end;
    int polled = await_batch(scan, &batch, &failure);
    scan->handle->is_scanning = false;
    scan->handle->merger.records = scan->handle->config->merge_records;
    scan->handle->passed.take = NULL;
    int rc = pass_events(scan, error);
    if (rc >= 0 && polled != 0)
        rc = polled > 0 ? pass_batch(scan, batch, error)
                        : pass_failure(scan, polled, &failure, error);
    krc_release(batch);
    return rc;
}

int krc_scan_run(struct krc_scan *scan, krc_error *error)
{
    int rc;
    do
        rc = krc_scan_step(scan, error);
    while (rc > 0);
    return rc;
}

int krc_scan_once(struct krc_scan *scan, const char *topic, int32_t partition, int64_t from,
                  int64_t until, void *owner, krc_error *error)
{
    int rc = krc_scan_add(scan, topic, partition, from, until, owner, error);
    if (rc >= 0)
        rc = krc_scan_run(scan, error);
    krc_scan_clear(scan);
    return rc;
}
