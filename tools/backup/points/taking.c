/*
 * Takes a point of the partitions that the replay covers, and lets it wait for their records.
 */
#include "admin/handle.h"
#include "admin/txn_verdicts.h"
#include "backup/points/log_facts.h"
#include "backup/points/waiting.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "consumer/private.h"
#include "util/cleanup.h"

enum {
    WAITING_ROWS_MAX = 600000, /* logs and offsets */
    STABLE_MS = 5000,
    JUDGE_EVERY_MS = 60 * 1000,
    TAKINGS_MAX = 3,
    PURGES_MAX = 10,
};

static int watch_journals(struct krc_recorder *r, krc *handle, const struct krc_saved_point *point,
                          const krc_committed_list *offsets, krc_error *error)
{
    if (r->options.group == NULL)
        return KRC_OK;
    KRC_TRY(krc_recorder_open_storage(r, error));
    KRC_TRY(krc_journals_read(&r->journals, r->storage, point, offsets, error));
    return krc_journals_validate(&r->journals, handle, point, error);
}

int krc_recorder_read_journals(struct krc_recorder *r, krc_error *error)
{
    krc *handle;
    if (r->options.group == NULL || r->count == 0)
        return KRC_OK;
    KRC_TRY(krc_recorder_open_cluster(r, &handle, error));
    return watch_journals(r, handle, &r->waiting[r->count - 1].point, NULL, error);
}

static int32_t count_partitions(krc *handle, const char *topic)
{
    int32_t count = 0;
    while (krc_source_has(handle, topic, count, NULL))
        count++;
    return count;
}

/* Adds the partitions that pass the test, and that `except` lacks. */
static int name_logs(struct krc_recorder *r, krc *handle,
                     bool (*test)(void *arg, const struct krc_partition *partition),
                     const struct krc_saved_point *except, struct krc_saved_point *point,
                     krc_error *error)
{
    struct krc_point_log log = {.topic = ""};
    struct krc_partition p;
    for (size_t i = 0; test != NULL && krc_source_partition(handle, i, &p); i++) {
        if (strcmp(p.topic, KRC_GROUP_LOG) == 0 ||
            krc_point_find_log(except, p.topic, p.partition) != NULL || !test(r->options.arg, &p))
            continue;
        int32_t partitions =
            strcmp(log.topic, p.topic) == 0 ? log.partitions : count_partitions(handle, p.topic);
        log = (struct krc_point_log){p.topic, p.partition, p.topic_id, .partitions = partitions};
        KRC_TRY(krc_point_add_log(point, log, error));
    }
    return KRC_OK;
}

/* ---- Topics in trouble ----------------------------------------------------------------------- */

/* `troubles` has the doubts of the earlier attempts. */
static void leave_out_troubled(krc *handle, struct krc_saved_point *point,
                               const struct krc_saved_point *troubles)
{
    struct krc_partition p;
    for (size_t i = 0; i < troubles->doubt_count; i++)
        krc_point_doubt_topic(point, troubles->doubts[i].topic, KRC_LASTING, "%s",
                              troubles->doubts[i].reason);
    for (const struct krc_point_log *log = point->logs; log < point->logs + point->log_count; log++)
        if (krc_source_find(handle, log->topic, log->partition, &p) && p.leader < 0)
            krc_point_doubt_topic(point, log->topic, KRC_CURABLE, "%s-%d has no leader", log->topic,
                                  (int)log->partition);
    krc_point_exclude_unproven_topics(point);
}

/* Whether the failure is one topic's alone, so that another attempt can leave that out. */
static bool note_trouble(const struct krc_saved_point *point, struct krc_saved_point *troubles,
                         const krc_error *failure)
{
    const struct krc_point_log *log = krc_point_find_log(point, failure->topic, failure->partition);
    size_t count = troubles->doubt_count;
    if (log == NULL || log->is_unseen ||
        (failure->code != KRC_E_REFUSED && failure->code != KRC_E_CORRUPT &&
         failure->code != KRC_E_TOO_LARGE && failure->code != KRC_E_UNSUPPORTED))
        return false;
    krc_point_doubt_topic(troubles, log->topic, KRC_LASTING, "topic %s cannot be read: %.300s",
                          log->topic, failure->message);
    return troubles->doubt_count > count;
}

/* ---- Taking ---------------------------------------------------------------------------------- */

static int note_reports_before(struct krc_recorder *r, struct krc_waiting_point *w,
                               krc_error *error)
{
    if ((w->since = calloc(w->point.log_count, sizeof *w->since)) == NULL)
        return krc_fail_nomem(error, w->point.log_count * sizeof *w->since);
    for (size_t i = 0; i < w->point.log_count; i++) {
        const struct krc_durable report = krc_recorder_report_of(r, &w->point.logs[i]);
        w->point.logs[i].history = report.history;
        if (r->means.narrows && krc_same_or_unknown(&report.topic_id, &w->point.logs[i].topic_id))
            w->point.logs[i].read_before = krc_greatest(report.position, report.to);
        w->since[i].absent_before = report.absent;
    }
    return KRC_OK;
}

/* The point is as of before these were added to their topics. */
static void predate_partitions(struct krc_saved_point *point, const struct krc_saved_point *lacking)
{
    for (size_t i = 0; lacking->log_count > 0 && i < point->log_count; i++) {
        struct krc_point_log *log = &point->logs[i];
        while (krc_point_find_log(lacking, log->topic, log->partitions - 1) != NULL)
            log->partitions--;
    }
}

/* 1: the replay covers the same logs as when the point was begun. */
static int check_partitions_again(struct krc_recorder *r, struct krc_waiting_point *w,
                                  krc_error *error)
{
    struct krc_saved_point *point = &w->point;
    struct krc_saved_point lacking = {0};
    krc *handle;
    KRC_TRY(krc_recorder_list_anew(r, &handle, error));
    int rc = name_logs(r, handle, r->options.covers, point, &lacking, error);
    bool are_same = lacking.log_count == 0;
    for (size_t i = 0; i < point->log_count; i++)
        are_same &= krc_is_log_there(handle, &point->logs[i]);
    if (rc >= 0 && are_same &&
        (rc = name_logs(r, handle, r->options.wants, point, &lacking, error)) >= 0)
        rc = krc_point_check_lacking(handle, point, &lacking, error);
    w->lacks_logs = lacking.log_count > 0;
    predate_partitions(point, &lacking);
    krc_saved_point_free(&lacking);
    return rc < 0 ? rc : are_same;
}

/* 0: there is no partition, or one has come or gone, so that a transaction may have been seen in part. */
static int take_waiting(struct krc_recorder *r, struct krc_waiting_point *w,
                        const struct krc_saved_point *troubles, krc_error *error)
{
    struct krc_saved_point *point = &w->point;
    krc *handle;
    KRC_TRY(krc_recorder_list_anew(r, &handle, error));
    KRC_TRY(name_logs(r, handle, r->options.covers, point, point, error));
    if (r->means.narrows)
        leave_out_troubled(handle, point, troubles);
    KRC_TRY(krc_known_topics_count(&r->known_topics, point, error));
    if (r->options.follows)
        KRC_TRY(krc_recorder_explain_topics(r, handle, point, error));
    if (point->log_count == 0) /* a doubt shows that the topics are hidden, not deleted */
        return point->reason[0] == '\0' ? 0 : krc_fail(error, KRC_E_REFUSED, "%s", point->reason);
    KRC_TRY(watch_journals(r, handle, point, r->means.own_offsets, error));
    KRC_TRY(note_reports_before(r, w, error));
    krc_committed_list_free(r->means.own_offsets);
    if ((r->means.own_offsets = krc_committed_list_new()) == NULL)
        return krc_fail_nomem(error, sizeof *r->means.own_offsets);
    KRC_TRY(krc_point_describe(handle, point, error));
    KRC_TRY(krc_take_point(handle, point, &r->means, error));
    KRC_TRY(watch_journals(r, handle, point, r->means.own_offsets, error));
    int listing = krc_admin_ask_group_listing(r->admin, error);
    KRC_TRY(listing);
    if (listing == KRC_LISTS_SOME_GROUPS)
        krc_point_doubt_groups(point, "it may lack groups: grant Describe on the cluster");
    return check_partitions_again(r, w, error);
}

/* The one whose neighbours are closest in time.  Partitions commit at different moments, so the newest
 * durable point is only as fresh as the gaps are small.  The oldest is the next to become durable. */
static void thin_waiting(struct krc_recorder *r, int64_t next_ms)
{
    size_t chosen = r->count - 1;
    int64_t least_ms = next_ms - r->waiting[chosen - 1].taken_ms;
    for (size_t i = 1; i + 1 < r->count; i++)
        if (r->waiting[i + 1].taken_ms - r->waiting[i - 1].taken_ms < least_ms &&
            !krc_recorder_loses_logs_at(r, i + 1)) {
            least_ms = r->waiting[i + 1].taken_ms - r->waiting[i - 1].taken_ms;
            chosen = i;
        }
    krc_waiting_free(&r->waiting[chosen]);
    memmove(&r->waiting[chosen], &r->waiting[chosen + 1],
            (--r->count - chosen) * sizeof *r->waiting);
}

static void add_waiting(struct krc_recorder *r, const struct krc_waiting_point *w)
{
    size_t rows = w->point.log_count + w->point.offsets->count;
    if (r->count == KRC_WAITING_MAX || (r->count > 1 && r->count * rows > WAITING_ROWS_MAX))
        thin_waiting(r, w->taken_ms);
    r->waiting[r->count++] = *w;
    if (w->point.reason[0] == '\0')
        r->prefers_proven_ms = krc_proven_lasts_until(r, w);
}

/* Kafka Streams purges what it has read, which may be records that the proof has yet to read. */
static int take_between_purges(struct krc_recorder *r, struct krc_waiting_point *w,
                               const struct krc_saved_point *troubles, krc_error *error)
{
    krc_error last;
    for (int purges = 0; purges < PURGES_MAX; purges++) {
        w->taken_ms = krc_monotonic_ms();
        int rc = take_waiting(r, w, troubles, &last);
        if (rc != KRC_E_OUT_OF_RANGE)
            return krc_return(rc, &last, error);
        krc_waiting_free(w);
        *w = (struct krc_waiting_point){0};
    }
    (void)krc_fail(
        error, last.code,
        "new records of %s-%d are deleted faster than krc can look: purge less often, or "
        "run the backup nearer to the brokers",
        last.topic, (int)last.partition);
    krc_error_at(error, last.topic, last.partition, last.offset, -1);
    return last.code;
}

/* Returns 1, like the taking of the point, unless it fails. */
static int look_at_blockers(struct krc_recorder *r, const struct krc_waiting_point *w,
                            krc_error *error)
{
    int has_young = krc_recorder_judge_blockers(r, w, error);
    KRC_TRY(has_young);
    r->means.copies_tails = has_young && r->means.narrows;
    return 1;
}

int krc_recorder_take(struct krc_recorder *r, krc_error *error)
{
    struct krc_saved_point troubles = {0};
    int rc = 0;
    for (size_t attempt = 0; rc == 0 && attempt < TAKINGS_MAX + troubles.doubt_count; attempt++) {
        struct krc_waiting_point w = {0};
        rc = take_between_purges(r, &w, &troubles, error);
        if (rc < 0 && r->means.narrows && note_trouble(&w.point, &troubles, error))
            rc = 0;
        if (rc == 1 && r->options.follows)
            rc = look_at_blockers(r, &w, error);
        if (rc == 1 &&
            (w.point.reason[0] == '\0' || r->is_ending || w.taken_ms >= r->prefers_proven_ms))
            add_waiting(r, &w);
        else
            krc_waiting_free(&w);
    }
    krc_saved_point_free(&troubles);
    return rc < 0 ? krc_recorder_close_after(r, "take", error) : KRC_OK;
}

size_t krc_recorder_topic_changes(const struct krc_recorder *r)
{
    return r->known_topics.changes;
}

/* ---- Open transactions in a single run ------------------------------------------------------- */

/* KRC_E_BUSY: a transaction hides records of the point.  The error's place is its first offset. */
static int check_stable(struct krc_recorder *r, const struct krc_saved_point *point,
                        krc_error *error)
{
    KRC_AUTO_PTR(free) struct krc_offset_query *stable = NULL;
    krc *handle;
    KRC_TRY(krc_recorder_open_cluster(r, &handle, error));
    KRC_TRY(krc_point_ask_logs(handle, point, KRC_LAST_STABLE_OFFSET, &stable, error));
    for (size_t i = 0; i < point->log_count; i++) {
        if (point->logs[i].is_unseen || stable[i].offset >= krc_log_needed_until(&point->logs[i]))
            continue;
        (void)krc_fail(
            error, KRC_E_BUSY,
            "no new restore point: it needs records of %s-%d that are behind the open "
            "transaction at offset %lld; back up again when that has ended (see krc txns)",
            stable[i].topic, (int)stable[i].partition, (long long)stable[i].offset);
        krc_error_at(error, stable[i].topic, stable[i].partition, stable[i].offset, -1);
        return KRC_E_BUSY;
    }
    return KRC_OK;
}

static int watch_stable(struct krc_recorder *r, const struct krc_saved_point *point,
                        int64_t patience_ms, krc_error *error)
{
    int64_t deadline_ms = krc_loop_now_ms() + patience_ms;
    int rc;
    while ((rc = check_stable(r, point, error)) == KRC_E_BUSY && krc_loop_now_ms() < deadline_ms)
        krc_loop_wait(krc_admin_source(r->admin)->client->loop,
                      krc_loop_now_ms() + patience_ms / 100);
    return rc;
}

/* `blocked` is the error of check_stable.  A transaction without a verdict does not count as young. */
static bool is_blocker_young(struct krc_recorder *r, const krc_error *blocked)
{
    struct krc_client *client = krc_admin_source(r->admin)->client;
    struct krc_topic *topic =
        krc_topic_with_partition(&client->cluster.metadata, blocked->topic, blocked->partition);
    krc_error ignored; /* the replay meets the same failure */
    if (topic == NULL)
        return false;
    struct krc_stuck_search search =
        krc_search_for_tool(client, topic, blocked->partition, blocked->offset);
    search.deadline_ms = krc_loop_now_ms(); /* the earlier rounds have waited for it to end */
    return krc_judge_transactions(client, &search, 1, &ignored) >= 0 &&
           search.step == KRC_STUCK_HARMLESS;
}

/* Only a backup's last round waits for long, because the earlier ones have saved all other records. */
int krc_recorder_await_stable(struct krc_recorder *r, krc_error *error)
{
    if (r->count == 0)
        return KRC_OK;
    const struct krc_saved_point *point = &r->waiting[r->count - 1].point;
    bool may_wait = r->means.narrows && !r->options.may_retake && point->reason[0] == '\0';
    int rc = watch_stable(r, point, STABLE_MS, error);
    for (int waits = 0; rc == KRC_E_BUSY && may_wait && is_blocker_young(r, error); waits++) {
        if (waits == 0)
            krc_admin_report(r->config, KRC_FOUND_NOTE, KRC_IN_TOPIC(error->topic),
                             "waiting for the open transaction at offset %lld of %s-%d to end, "
                             "because the restore point needs the records behind it",
                             (long long)error->offset, error->topic, (int)error->partition);
        rc = watch_stable(r, point, JUDGE_EVERY_MS, error);
    }
    return rc;
}
