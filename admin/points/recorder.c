/*
 * The points that wait, and what the replay has reported of each partition.
 */
#include "admin/points/recorder.h"

#include <pthread.h>

#include "admin/handle.h"
#include "admin/points/census.h"
#include "admin/points/journals.h"
#include "admin/points/observer.h"
#include "admin/points/shelf.h"
#include "admin/points/take.h"
#include "base/clock.h"
#include "base/metrics/stats.h"
#include "base/uuid.h"
#include "base/vec.h"
#include "consumer/private.h"

enum {
    WAITING_MAX = 256,             /* more than are taken between two commits to a bucket */
    WAITING_ROWS_MAX = 100000,     /* logs and offsets */
    UNPROVEN_AFTER_MS = 60 * 1000, /* so long, a proven point stays the latest */
    STABLE_MS = 5000,
    TAIL_BYTES = 8 << 20, /* a replay that follows gets those batches later */
};

struct waiting_point {
    struct krc_saved_point point;
    int64_t taken_ms;
    int64_t *absent; /* of each log, as reported before the point was taken */
};

struct krc_recorder {
    struct krc_recorder_options options;
    krc_config *config;
    krc_admin *admin; /* these two are opened when needed, and closed after a failure */
    struct krc_storage *storage;
    struct krc_point_means means;
    int64_t prefers_proven_ms; /* until then */
    struct waiting_point waiting[WAITING_MAX];
    size_t count;
    struct krc_point_shelf shelf;
    struct krc_topic_census census;
    struct krc_watched_journals journals;

    pthread_mutex_t mutex; /* for the rest */
    struct krc_partition_map by_name;
    struct krc_durable *reports;
    size_t report_count;
    struct krc_partition_map given_up;
    krc_error failure; /* to add a partition */
};

/* The replay and the saving of groups say the same. */
static void drop_note(void *arg, const struct krc_event *note)
{
    (void)arg, (void)note;
}

int krc_recorder_new(struct krc_recorder **out, const krc_config *config,
                     struct krc_recorder_options options, krc_error *error)
{
    static const char *const properties[][2] = {{"isolation.level", "read_uncommitted"},
                                                {"auto.offset.reset", "none"},
                                                {"skip.corrupt.batches", "false"},
                                                {"fetch.max.wait.ms", "1"},
                                                {"buffered.max.bytes", "8388608"}};
    struct krc_recorder *r = *out = calloc(1, sizeof *r);
    if (r == NULL)
        return krc_fail_nomem(error, sizeof *r);
    pthread_mutex_init(&r->mutex, NULL);
    r->options = options;
    r->means = (struct krc_point_means){true, options.follows ? 0 : TAIL_BYTES,
                                        .own_group = options.group};
    r->journals.group = options.group;
    if (options.follows) /* so that an alert fires if there never is one */
        krc_stats_set_point(options.stats, 0);
    if ((r->config = krc_config_copy(config)) == NULL)
        return krc_fail_nomem(error, sizeof *config);
    krc_config_set_note(r->config, drop_note, NULL);
    for (size_t i = 0; i < sizeof properties / sizeof *properties; i++)
        KRC_TRY(krc_config_set(r->config, properties[i][0], properties[i][1], error));
    return KRC_OK;
}

static void free_waiting(struct waiting_point *w)
{
    krc_saved_point_free(&w->point);
    free(w->absent);
}

static void drop_oldest_points(struct krc_recorder *r, size_t count)
{
    for (size_t i = 0; i < count; i++)
        free_waiting(&r->waiting[i]);
    r->count -= count;
    memmove(r->waiting, r->waiting + count, r->count * sizeof *r->waiting);
}

void krc_recorder_free(struct krc_recorder *r)
{
    if (r == NULL)
        return;
    drop_oldest_points(r, r->count);
    krc_admin_close(r->admin);
    krc_storage_close(r->storage);
    krc_shelf_free(&r->shelf);
    krc_partition_map_free(&r->by_name);
    krc_partition_map_free(&r->given_up);
    krc_topic_census_free(&r->census);
    krc_journals_free(&r->journals);
    krc_committed_list_free(r->means.own_offsets);
    krc_config_free(r->config);
    pthread_mutex_destroy(&r->mutex);
    free(r->reports);
    free(r);
}

/* ---- The replay's reports -------------------------------------------------------------------- */

void krc_recorder_note(struct krc_recorder *r, const struct krc_durable *d)
{
    pthread_mutex_lock(&r->mutex);
    const size_t *index = krc_partition_map_find(&r->by_name, d->topic, d->partition);
    if (index != NULL)
        r->reports[*index] = *d;
    else if (KRC_GROW(r->reports, r->report_count, &r->failure) >= 0 &&
             krc_partition_map_add(&r->by_name, d->topic, d->partition, r->report_count,
                                   &r->failure) >= 0)
        r->reports[r->report_count++] = *d;
    pthread_mutex_unlock(&r->mutex);
}

void krc_recorder_note_failure(struct krc_recorder *r, const krc_error *failure)
{
    if (failure->topic[0] == '\0' || failure->partition < 0)
        return;
    pthread_mutex_lock(&r->mutex);
    (void)!krc_partition_map_add(&r->given_up, failure->topic, failure->partition, 0, &r->failure);
    pthread_mutex_unlock(&r->mutex);
}

static bool is_log_given_up(struct krc_recorder *r, const struct krc_point_log *log)
{
    pthread_mutex_lock(&r->mutex);
    bool result = krc_partition_map_find(&r->given_up, log->topic, log->partition) != NULL;
    pthread_mutex_unlock(&r->mutex);
    return result;
}

/* Its `topic` is no longer valid. */
static struct krc_durable report_of(struct krc_recorder *r, const struct krc_point_log *log)
{
    if (r->options.group != NULL)
        return krc_journals_report(&r->journals, log);
    pthread_mutex_lock(&r->mutex);
    const size_t *index = krc_partition_map_find(&r->by_name, log->topic, log->partition);
    struct krc_durable report = index != NULL ? r->reports[*index] : (struct krc_durable){.to = -1};
    pthread_mutex_unlock(&r->mutex);
    return report;
}

static bool is_log_lagging(struct krc_recorder *r, const struct krc_point_log *log)
{
    const struct krc_durable report = report_of(r, log);
    return report.to < krc_point_needs(log) || krc_uuid_differs(&report.topic_id, &log->topic_id) ||
           (log->history > 0 && log->history != report.history);
}

/* The first log whose records the archive lacks; NULL: none. */
static const struct krc_point_log *lagging_log(struct krc_recorder *r,
                                               const struct krc_saved_point *p)
{
    for (const struct krc_point_log *log = p->logs; log < p->logs + p->log_count; log++)
        if (is_log_lagging(r, log))
            return log;
    return NULL;
}

/* ---- Taking ---------------------------------------------------------------------------------- */

static int open_observing(struct krc_recorder *r, krc **handle, krc_error *error)
{
    if (r->admin == NULL)
        KRC_TRY(krc_admin_open(&r->admin, r->config, error));
    return krc_admin_logs(r->admin, KRC_READ_UNCOMMITTED, krc_refresh_topics, NULL, handle, error);
}

static int open_point_storage(struct krc_recorder *r, krc_error *error)
{
    return r->storage != NULL ? KRC_OK
                              : krc_storage_open(&r->storage, r->options.to, r->config, error);
}

/* Neither is of use after an interrupt or a timeout. */
static int close_after_failure(struct krc_recorder *r, const char *doing, krc_error *error)
{
    krc_admin_close(r->admin);
    krc_storage_close(r->storage);
    r->admin = NULL;
    r->storage = NULL;
    krc_error_in(error, "cannot %s a restore point", doing);
    return error->code;
}

static int watch_journals(struct krc_recorder *r, krc *handle, const struct krc_saved_point *point,
                          const krc_committed_list *offsets, krc_error *error)
{
    if (r->options.group == NULL)
        return KRC_OK;
    KRC_TRY(open_point_storage(r, error));
    KRC_TRY(krc_journals_read(&r->journals, r->storage, point, offsets, error));
    return krc_journals_validate(&r->journals, handle, point, error);
}

int krc_recorder_read_journals(struct krc_recorder *r, krc_error *error)
{
    krc *handle;
    if (r->options.group == NULL || r->count == 0)
        return KRC_OK;
    KRC_TRY(open_observing(r, &handle, error));
    return watch_journals(r, handle, &r->waiting[r->count - 1].point, NULL, error);
}

static int explain_lacking_topics(struct krc_recorder *r, struct krc_saved_point *point,
                                  krc_error *error)
{
    krc *handle;
    KRC_TRY(open_observing(r, &handle, error));
    KRC_TRY(open_point_storage(r, error));
    return krc_topic_census_explain(&r->census, r->storage, handle->client, point, error);
}

/* Adds those that it lacks. */
static int name_logs(struct krc_recorder *r, krc *handle, struct krc_saved_point *point,
                     krc_error *error)
{
    struct krc_partition p;
    for (size_t i = 0; krc_source_partition(handle, i, &p); i++)
        if (strcmp(p.topic, KRC_GROUP_LOG) != 0 && r->options.covers(r->options.arg, &p))
            KRC_TRY(krc_point_add_log(
                point, (struct krc_point_log){p.topic, p.partition, .topic_id = p.topic_id},
                error));
    return KRC_OK;
}

static int note_reports_before(struct krc_recorder *r, struct waiting_point *w, krc_error *error)
{
    if ((w->absent = calloc(w->point.log_count, sizeof *w->absent)) == NULL)
        return krc_fail_nomem(error, w->point.log_count * sizeof *w->absent);
    for (size_t i = 0; i < w->point.log_count; i++) {
        const struct krc_durable report = report_of(r, &w->point.logs[i]);
        w->point.logs[i].history = report.history;
        w->absent[i] = report.absent;
    }
    return KRC_OK;
}

/* 0: there is no partition, or a new one that a transaction may have written to unseen. */
static int take_waiting(struct krc_recorder *r, struct waiting_point *w, krc_error *error)
{
    struct krc_saved_point *point = &w->point;
    krc *handle;
    KRC_TRY(open_observing(r, &handle, error));
    KRC_TRY(name_logs(r, handle, point, error));
    size_t count = point->log_count;
    if (count == 0)
        return 0;
    KRC_TRY(krc_topic_census_count(&r->census, point, error));
    if (r->options.follows)
        KRC_TRY(explain_lacking_topics(r, point, error));
    KRC_TRY(watch_journals(r, handle, point, r->means.own_offsets, error));
    KRC_TRY(note_reports_before(r, w, error));
    krc_committed_list_free(r->means.own_offsets);
    if ((r->means.own_offsets = krc_committed_list_new()) == NULL)
        return krc_fail_nomem(error, sizeof *r->means.own_offsets);
    KRC_TRY(krc_take_point(handle, point, &r->means, error));
    KRC_TRY(watch_journals(r, handle, point, r->means.own_offsets, error));
    int are_hidden = krc_admin_check_hidden_groups(r->admin, error);
    KRC_TRY(are_hidden);
    if (are_hidden)
        krc_point_doubt(point, "it may lack groups: grant Describe on the cluster");
    if (r->options.follows) {
        KRC_TRY(krc_load_topics(handle, NULL, 0, error));
        KRC_TRY(name_logs(r, handle, point, error));
    }
    return point->log_count == count;
}

/* If too many wait, the newest gives way: the oldest is the next to become durable. */
static void add_waiting(struct krc_recorder *r, const struct waiting_point *w)
{
    size_t rows = w->point.log_count + w->point.offsets->count;
    if (r->count == WAITING_MAX || (r->count > 1 && r->count * rows > WAITING_ROWS_MAX))
        free_waiting(&r->waiting[--r->count]);
    r->waiting[r->count++] = *w;
    if (w->point.reason[0] == '\0')
        r->prefers_proven_ms = w->taken_ms + UNPROVEN_AFTER_MS;
}

int krc_recorder_take(struct krc_recorder *r, krc_error *error)
{
    struct waiting_point w = {.taken_ms = krc_monotonic_ms()};
    int rc = take_waiting(r, &w, error);
    if (rc == 1 && (w.point.reason[0] == '\0' || w.taken_ms >= r->prefers_proven_ms))
        add_waiting(r, &w);
    else
        free_waiting(&w);
    return rc < 0 ? close_after_failure(r, "take", error) : KRC_OK;
}

size_t krc_recorder_topic_changes(const struct krc_recorder *r)
{
    return r->census.changes;
}

/* Free the answers after an error, too. */
static int ask_point_logs(struct krc_recorder *r, const struct krc_saved_point *point,
                          enum krc_offset_kind kind, struct krc_offset_query **answers,
                          krc_error *error)
{
    krc *handle;
    if ((*answers = calloc(point->log_count, sizeof **answers)) == NULL)
        return krc_fail_nomem(error, point->log_count * sizeof **answers);
    for (size_t i = 0; i < point->log_count; i++)
        (*answers)[i] =
            (struct krc_offset_query){point->logs[i].topic, point->logs[i].partition, .kind = kind};
    KRC_TRY(open_observing(r, &handle, error));
    return krc_list_all_offsets(handle, *answers, point->log_count, error);
}

static int check_stable(struct krc_recorder *r, const struct krc_saved_point *point,
                        krc_error *error)
{
    struct krc_offset_query *stable;
    int rc = ask_point_logs(r, point, KRC_LAST_STABLE_OFFSET, &stable, error);
    for (size_t i = 0; rc >= 0 && i < point->log_count; i++)
        if (stable[i].offset < krc_point_needs(&point->logs[i]))
            rc = krc_fail(
                error, KRC_E_BUSY,
                "no new restore point: it needs records of %s-%d that are behind the open "
                "transaction at offset %lld; back up again when that has ended (see krc txns)",
                stable[i].topic, (int)stable[i].partition, (long long)stable[i].offset);
    free(stable);
    return rc;
}

int krc_recorder_await_stable(struct krc_recorder *r, krc_error *error)
{
    int64_t deadline_ms = krc_loop_now_ms() + STABLE_MS;
    int rc = KRC_OK;
    while (r->count > 0 &&
           (rc = check_stable(r, &r->waiting[r->count - 1].point, error)) == KRC_E_BUSY &&
           krc_loop_now_ms() < deadline_ms)
        krc_loop_wait(krc_admin_source(r->admin)->client->loop,
                      krc_loop_now_ms() + STABLE_MS / 100);
    return rc;
}

/* ---- Publishing ------------------------------------------------------------------------------ */

/* Before the replay got to a record of the point, compaction may have replaced it by a later one. */
static int check_compaction(struct krc_recorder *r, struct waiting_point *w, krc_error *error)
{
    struct krc_offset_query *ends = NULL;
    int rc = KRC_OK;
    for (size_t i = 0; rc >= 0 && i < w->point.log_count; i++) {
        struct krc_point_log *log = &w->point.logs[i];
        const struct krc_durable report = report_of(r, log);
        if (report.to >= log->until)
            krc_buffer_free(&log->tail);
        log->history = report.history;
        log->absent = report.all_absent;
        if (report.absent == w->absent[i])
            continue;
        if (ends == NULL)
            rc = ask_point_logs(r, &w->point, KRC_HIGH_WATERMARK, &ends, error);
        if (rc >= 0 && (ends[i].offset > log->until || log->later_count > 0))
            krc_point_doubt(
                &w->point,
                "compaction may have replaced records of %s-%d by later ones before they "
                "were saved; back up again right away",
                log->topic, (int)log->partition);
    }
    free(ends);
    return rc;
}

/* A tombstone that is younger than the last point is removed no sooner than delete.retention.ms after it,
 * and leaves a gap.  The archive keeps the older records of its key, so the doubt stays. */
static void check_tombstones(const struct krc_recorder *r, struct krc_point_log *log)
{
    const struct krc_saved_point *last = &r->shelf.newest;
    const struct krc_point_log *then = krc_point_find_log(last, log->topic, log->partition);
    krc_error warning;
    if (then == NULL || then->until == 0 || krc_uuid_differs(&then->topic_id, &log->topic_id))
        return;
    log->may_lack_tombstones = then->may_lack_tombstones;
    if (log->absent <= (then->history == log->history ? then->absent : 0))
        return;
    int64_t kept_ms = r->options.tombstone_ms(r->options.arg, log->topic);
    if (kept_ms < 0 || krc_now_ms() - last->time_ms < kept_ms || log->may_lack_tombstones)
        return;
    log->may_lack_tombstones = true;
    krc_fail(&warning, KRC_E_INCOMPLETE,
             "%s-%d was compacted, and its last backup is older than its delete.retention.ms: "
             "tombstones may be missing, so a restore may bring back deleted keys; back up into a "
             "new archive, and more often",
             log->topic, (int)log->partition);
    r->options.warn(r->options.arg, &warning);
}

static int publish_point(struct krc_recorder *r, struct waiting_point *w, krc_error *error)
{
    KRC_TRY(check_compaction(r, w, error));
    if (!r->options.follows) /* there may have been no archive when it was taken */
        KRC_TRY(explain_lacking_topics(r, &w->point, error));
    KRC_TRY(open_point_storage(r, error));
    KRC_TRY(krc_shelf_look(&r->shelf, r->storage, error));
    for (size_t i = 0; i < w->point.log_count; i++)
        check_tombstones(r, &w->point.logs[i]);
    return krc_shelf_add(&r->shelf, r->storage, &w->point, error);
}

int krc_recorder_publish(struct krc_recorder *r, krc_error *error)
{
    size_t durable = r->count;
    pthread_mutex_lock(&r->mutex);
    int rc = krc_return(r->failure.code, &r->failure, error);
    r->failure.code = KRC_OK;
    pthread_mutex_unlock(&r->mutex);
    while (durable > 0 && lagging_log(r, &r->waiting[durable - 1].point) != NULL)
        durable--;
    KRC_TRY(rc);
    if (durable == 0)
        return KRC_POINT_NONE;
    struct waiting_point *w = &r->waiting[durable - 1];
    if (publish_point(r, w, error) < 0)
        return close_after_failure(r, "save", error);
    bool is_proven = w->point.reason[0] == '\0';
    if (is_proven)
        krc_stats_set_point(r->options.stats, w->point.time_ms);
    else
        krc_fail(error, KRC_E_INCOMPLETE, "the restore point may not be consistent: %s",
                 w->point.reason);
    drop_oldest_points(r, durable);
    return is_proven ? KRC_POINT_PROVEN : KRC_POINT_UNPROVEN;
}

static int check_given_up_logs(struct krc_recorder *r, const struct krc_saved_point *p,
                               krc_error *error)
{
    for (const struct krc_point_log *log = p->logs; log < p->logs + p->log_count; log++)
        if (is_log_given_up(r, log) && is_log_lagging(r, log))
            return krc_fail(error, KRC_E_BUSY,
                            "no new restore point: %s-%d is no longer being saved; remove the "
                            "cause, and restart the backup",
                            log->topic, (int)log->partition);
    return KRC_OK;
}

int krc_recorder_check_waiting(struct krc_recorder *r, int64_t patience_ms, krc_error *error)
{
    if (r->count > 0)
        KRC_TRY(check_given_up_logs(r, &r->waiting[r->count - 1].point, error));
    if (r->count == 0 || krc_monotonic_ms() - r->waiting[0].taken_ms < patience_ms)
        return KRC_OK;
    const struct krc_point_log *log = lagging_log(r, &r->waiting[0].point);
    return log == NULL
               ? KRC_OK
               : krc_fail(error, KRC_E_BUSY,
                          "no new restore point: the archive has not reached offset %lld of %s-%d",
                          (long long)log->until, log->topic, (int)log->partition);
}

int krc_recorder_admit_lack(struct krc_recorder *r, int64_t since_ms, const krc_error *why,
                            krc_error *error)
{
    if (open_point_storage(r, error) < 0 ||
        krc_shelf_outdate(&r->shelf, r->storage, since_ms, why->message, error) < 0)
        return close_after_failure(r, "record the lack of", error);
    return KRC_OK;
}
