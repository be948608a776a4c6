/*
 * Tracks the open transactions that keep a following backup from records that its points need.
 *
 * The consumer's judge says whether such a transaction is stuck.  Until it is, the points wait for it
 * without a time limit, and one point per minute carries the records behind it.
 */
#include "admin/txn_verdicts.h"
#include "backup/points/waiting.h"
#include "base/clock.h"
#include "base/vec.h"
#include "consumer/private.h"

static int64_t judging_period_ms(const struct krc_recorder *r)
{
    enum { MINUTE_MS = 60 * 1000 };
    return krc_least(MINUTE_MS, r->config->transaction_stuck_ms);
}

struct krc_blocker *krc_recorder_blocker_of(const struct krc_recorder *r,
                                            const struct krc_point_log *log)
{
    const size_t *index = krc_partition_map_find(&r->blocked, log->topic, log->partition);
    return index != NULL ? &r->blockers[*index] : NULL;
}

/* Returns whether the transaction has lasted long enough to be judged, and is not stuck so far. */
static bool is_due(const struct krc_recorder *r, const struct krc_blocker *b, int64_t now_ms)
{
    return b != NULL && b->stable >= 0 && !b->is_stuck &&
           now_ms - b->seen_ms >= judging_period_ms(r);
}

static int track_blocker(struct krc_recorder *r, const struct krc_point_log *log, int64_t now_ms,
                         krc_error *error)
{
    int64_t stable = !log->is_unseen && log->stable < log->until ? log->stable : -1;
    struct krc_blocker *b = krc_recorder_blocker_of(r, log);
    if (b == NULL && stable < 0)
        return KRC_OK;
    if (b == NULL) {
        KRC_TRY(KRC_GROW(r->blockers, r->blocker_count, error));
        KRC_TRY(krc_partition_map_add(&r->blocked, log->topic, log->partition, r->blocker_count,
                                      error));
        *(b = &r->blockers[r->blocker_count++]) = (struct krc_blocker){.stable = -1};
    }
    if (b->stable != stable)
        *b = (struct krc_blocker){stable, .seen_ms = now_ms, .excused_ms = b->excused_ms};
    if (is_due(r, b, now_ms) && krc_recorder_report_of(r, log).to >= stable)
        b->excused_ms = now_ms;
    return KRC_OK;
}

/* `searches` has room for all transactions that are due.  Returns 1 if one of them is young. */
static int judge_due(struct krc_recorder *r, const struct krc_waiting_point *w,
                     struct krc_stuck_search *searches, krc_error *error)
{
    struct krc_client *client = krc_admin_source(r->admin)->client;
    size_t count = 0;
    bool has_young = false;
    for (size_t i = 0; i < w->point.log_count; i++) {
        const struct krc_point_log *log = &w->point.logs[i];
        struct krc_blocker *b = krc_recorder_blocker_of(r, log);
        struct krc_topic *topic =
            krc_topic_with_partition(&client->cluster.metadata, log->topic, log->partition);
        if (!is_due(r, b, w->taken_ms) || topic == NULL)
            continue;
        searches[count] = krc_search_for_tool(client, topic, log->partition, b->stable);
        searches[count].evidence.seen_ms = krc_now_ms() - (krc_monotonic_ms() - b->seen_ms);
        searches[count++].query.owner = b;
    }
    KRC_TRY(krc_judge_transactions(client, searches, count, error));
    for (size_t i = 0; i < count; i++) {
        struct krc_blocker *b = searches[i].query.owner;
        b->is_stuck = searches[i].step == KRC_STUCK_PROVEN;
        has_young |= !b->is_stuck;
    }
    return has_young;
}

int krc_recorder_judge_blockers(struct krc_recorder *r, const struct krc_waiting_point *w,
                                krc_error *error)
{
    size_t count = 0;
    for (size_t i = 0; i < w->point.log_count; i++) {
        KRC_TRY(track_blocker(r, &w->point.logs[i], w->taken_ms, error));
        count += is_due(r, krc_recorder_blocker_of(r, &w->point.logs[i]), w->taken_ms);
    }
    if (count == 0 || w->taken_ms < r->judges_ms)
        return 0;
    r->judges_ms = w->taken_ms + judging_period_ms(r);
    struct krc_stuck_search *searches = calloc(count, sizeof *searches);
    int rc = searches == NULL ? krc_fail_nomem(error, count * sizeof *searches)
                              : judge_due(r, w, searches, error);
    free(searches);
    return rc;
}
