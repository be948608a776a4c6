/* Looks up the offsets at which the partitions of a scope start and end. */
#include <krc-bindings.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "consumer/private.h"
#include "scan/derive.h"
#include "scope/scope.h"
#include "scope/tail.h"
#include "window/window.h"

enum { RANGE_QUERIES_MAX = 3 }; /* for one partition's start and end */

int krc_check_range(const struct krc_replay_range *range, krc_error *error)
{
    enum krc_start_kind kind = range->start_kind;
    bool ends_at_time = krc_until_is_time(range->until);
    if ((unsigned)kind > KRC_START_TIME)
        return krc_fail(error, KRC_E_INVALID, "unknown kind %d of a start", (int)kind);
    if (kind >= KRC_START_OFFSET && range->start < 0)
        return krc_fail(error, KRC_E_INVALID, "cannot start at %lld: must be 0 or greater",
                        (long long)range->start);
    KRC_TRY(krc_check_until("the range", range->until, error));
    long long end = ends_at_time ? krc_until_time(range->until) : range->until;
    if (kind == (ends_at_time ? KRC_START_TIME : KRC_START_OFFSET) && end >= 0 &&
        end < range->start)
        return krc_fail(error, KRC_E_INVALID, "start is after until: %s %lld is after %lld",
                        ends_at_time ? "the time" : "offset", (long long)range->start, end);
    return KRC_OK;
}

static bool counts_from_end(const struct krc_replay_range *range)
{
    return range->start_kind == KRC_START_BEFORE_END || range->start_kind == KRC_START_LAST_RECORDS;
}

/* Writes the queries that each partition needs, in the order in which take_range reads them.  Returns
 * their number. */
static size_t plan_range_queries(const struct krc_scope *scope, const krc *handle,
                                 struct krc_offset_query plan[RANGE_QUERIES_MAX])
{
    size_t count = 0;
    enum krc_offset_kind end = !handle->config->read_uncommitted ? KRC_LAST_STABLE_OFFSET
                               : handle->client == NULL          ? KRC_LOG_END_OFFSET
                                                                 : KRC_HIGH_WATERMARK;
    if (scope->range.start_kind == KRC_START_TIME)
        plan[count++] = (struct krc_offset_query){.kind = KRC_OFFSET_FOR_TIME,
                                                  .timestamp_ms = scope->range.start};
    if (counts_from_end(&scope->range)) {
        plan[count++] = (struct krc_offset_query){.kind = KRC_LOG_START_OFFSET};
        plan[count++] = (struct krc_offset_query){.kind = end};
    }
    if (scope->ends_at_high_watermark && handle->client != NULL)
        plan[count++] = (struct krc_offset_query){.kind = KRC_HIGH_WATERMARK};
    return count;
}

static int64_t start_of_range(const struct krc_replay_range *range,
                              const struct krc_offset_query *answers)
{
    switch (range->start_kind) {
    case KRC_START_DEFAULT:
        return KRC_STORED;
    case KRC_START_EARLIEST:
        return KRC_EARLIEST;
    case KRC_START_LATEST:
        return KRC_LATEST;
    case KRC_START_OFFSET:
        return range->start;
    case KRC_START_BEFORE_END:
    case KRC_START_LAST_RECORDS:
        return krc_greatest(answers[0].offset, krc_greatest(answers[1].offset, 0) - range->start);
    case KRC_START_TIME:
        break;
    }
    return answers[0].offset;
}

static int end_at_checkpoint(const krc *handle, struct krc_replay_partition *p, krc_error *error)
{
    const struct krc_log_place *log = krc_log_places_get(&handle->places, p->topic, p->partition);
    if ((p->until = log->high_watermark) >= 0)
        return KRC_OK;
    return krc_fail(error, KRC_E_NOT_FOUND,
                    "%s-%d: no high watermark is checkpointed for it "
                    "(replication-offset-checkpoint beside %s): choose another --until",
                    p->topic, (int)p->partition, log->folder);
}

static int take_range(const struct krc_scope *scope, const krc *handle,
                      struct krc_replay_partition *p, const struct krc_offset_query *answers,
                      size_t count, krc_error *error)
{
    for (size_t i = 0; i < count; i++)
        KRC_TRY(krc_return(answers[i].error.code, &answers[i].error, error));
    p->start = start_of_range(&scope->range, answers);
    p->until = scope->range.until;
    if (scope->ends_at_high_watermark && handle->client == NULL)
        return end_at_checkpoint(handle, p, error);
    if (scope->ends_at_high_watermark)
        p->until = answers[count - 1].offset;
    return KRC_OK;
}

static int ask_for_ranges(const struct krc_scope *scope, krc *handle,
                          struct krc_offset_query *queries, size_t count, krc_error *error)
{
    const struct krc_replay_range *range = &scope->range;
    const struct krc_window_end end = {range->until,
                                       range->is_start_relative || range->is_until_relative,
                                       scope->use == KRC_SCOPE_REPLAYED};
    return range->start_kind == KRC_START_TIME && scope->use != KRC_SCOPE_INSPECTED
               ? krc_find_window_starts(handle, queries, count, end, error)
               : krc_list_offsets(handle, queries, count, error);
}

/* Leaves out the partitions whose offsets cannot be found. */
static int look_up_ranges(const struct krc_scope *scope, krc *handle, struct krc_ranges *ranges,
                          krc_error *error)
{
    struct krc_offset_query plan[RANGE_QUERIES_MAX];
    size_t each = plan_range_queries(scope, handle, plan), count = each * ranges->count, kept = 0;
    struct krc_offset_query *queries = calloc(count + 1, sizeof *queries);
    if (queries == NULL)
        return krc_fail_nomem(error, count * sizeof *queries);
    for (size_t i = 0; i < count; i++) {
        queries[i] = plan[i % each];
        queries[i].topic = ranges->list[i / each].topic;
        queries[i].partition = ranges->list[i / each].partition;
    }
    int rc = ask_for_ranges(scope, handle, queries, count, error);
    for (size_t i = 0; rc >= 0 && i < ranges->count; i++) {
        krc_error failure;
        if (take_range(scope, handle, &ranges->list[i], &queries[i * each], each, &failure) >= 0)
            ranges->list[kept++] = ranges->list[i];
        else
            rc = krc_scope_fail(scope, &failure, error);
    }
    ranges->count = kept;
    free(queries);
    return rc;
}

int krc_scope_list(const struct krc_scope *scope, krc *handle, struct krc_ranges *ranges,
                   krc_error *error)
{
    KRC_TRY(krc_scope_load(scope, handle, ranges, error));
    KRC_TRY(look_up_ranges(scope, handle, ranges, error));
    if (scope->range.start_kind != KRC_START_LAST_RECORDS || scope->range.start == 0)
        return KRC_OK;
    return krc_find_tails(handle, ranges->list, ranges->count, scope->range.start, error);
}

/* ---- For a replay ---------------------------------------------------------------------------- */

/* The replay opens the store, commits, and mentions the properties that have no effect. */
static int open_resolver(krc **handle, const krc_config *config, krc_error *error)
{
    static const struct krc_override overrides[] = {{"offset.store.file", ""},
                                                    {"enable.auto.commit", "false"},
                                                    {"commit.to.group", "false"},
                                                    {0}};
    krc_config *copy;
    KRC_TRY(krc_config_derive(&copy, config, overrides, error));
    copy->ignored[0] = '\0';
    int rc = krc_open(handle, copy, error);
    krc_config_free(copy);
    return rc;
}

static int keep_range_names(struct krc_ranges *ranges, krc_error *error)
{
    for (size_t i = 0; i < ranges->count; i++)
        if (!krc_arena_share_text(&ranges->names, &ranges->list[i].topic,
                                  i > 0 ? ranges->list[i - 1].topic : NULL))
            return krc_fail_nomem(error, strlen(ranges->list[i].topic));
    return KRC_OK;
}

int krc_scope_resolve(const struct krc_scope *scope, krc_config *config, struct krc_ranges *ranges,
                      krc_error *error)
{
    char wait_ms[24];
    krc *handle;
    *ranges = (struct krc_ranges){0};
    KRC_TRY(open_resolver(&handle, config, error));
    int rc = krc_scope_list(scope, handle, ranges, error);
    if (rc >= 0)
        rc = keep_range_names(ranges, error);
    snprintf(ranges->cluster_id, sizeof ranges->cluster_id, "%s", krc_cluster_name(handle));
    snprintf(wait_ms, sizeof wait_ms, "%lld", (long long)handle->config->window_wait_ms);
    if (rc >= 0 && handle->config->window_wait_ms != config->window_wait_ms)
        rc = krc_config_set(config, "window.wait.ms", wait_ms, error);
    krc_swap_stats(handle, NULL);
    krc_close(handle);
    return rc;
}

/* ---- For a consumer -------------------------------------------------------------------------- */

int krc_list_ranges(krc *handle, const char *const *topics, size_t count,
                    const struct krc_replay_range *range, krc_range_fn *take, void *arg,
                    krc_error *error)
{
    KRC_HOLD(handle);
    krc_error why = {0};
    struct krc_topic_set set = {0};
    struct krc_ranges ranges = {0};
    const struct krc_scope scope = {&set, *range, .use = KRC_SCOPE_READ};
    int rc = krc_check_range(range, &why);
    if (rc >= 0)
        rc = krc_topic_set_add_whole(&set, topics, count, &why);
    if (rc >= 0)
        rc = krc_scope_list(&scope, handle, &ranges, &why);
    for (size_t i = 0; rc >= 0 && i < ranges.count; i++)
        take(arg, &ranges.list[i]);
    krc_ranges_free(&ranges);
    krc_topic_set_free(&set);
    return krc_return(rc, &why, error);
}
