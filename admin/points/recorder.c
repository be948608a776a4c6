/*
 * The points that wait, and what the replay has reported of each partition.
 */
#include "admin/points/recorder.h"

#include <pthread.h>

#include "admin/handle.h"
#include "admin/points/observer.h"
#include "admin/points/shelf.h"
#include "admin/points/take.h"
#include "base/clock.h"
#include "base/uuid.h"
#include "base/vec.h"
#include "consumer/private.h"

enum {
    WAITING_MAX = 128,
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
    struct krc_partition_map seen; /* in any point */
    size_t seen_count;

    pthread_mutex_t mutex; /* for the rest */
    struct krc_partition_map by_name;
    struct krc_durable *reports;
    size_t report_count;
    struct krc_partition_map given_up;
    krc_error refusal; /* the last reason for that which was a lack of rights */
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
    r->means = (struct krc_point_means){true, options.follows ? 0 : TAIL_BYTES};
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
    krc_partition_map_free(&r->seen);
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
    if (failure->code == KRC_E_REFUSED)
        r->refusal = *failure;
    pthread_mutex_unlock(&r->mutex);
}

static bool is_log_given_up(struct krc_recorder *r, const struct krc_point_log *log)
{
    pthread_mutex_lock(&r->mutex);
    bool result = krc_partition_map_find(&r->given_up, log->topic, log->partition) != NULL;
    pthread_mutex_unlock(&r->mutex);
    return result;
}

/* In the list of topics, one that may not be described looks like a deleted one. */
static void doubt_hidden_topic(struct krc_recorder *r, struct krc_saved_point *point)
{
    pthread_mutex_lock(&r->mutex);
    if (r->refusal.code < 0 &&
        krc_point_find_log(point, r->refusal.topic, r->refusal.partition) == NULL)
        krc_point_doubt(point,
                        "it lacks topic %s: grant Read and Describe on it, and restart the backup",
                        r->refusal.topic);
    pthread_mutex_unlock(&r->mutex);
}

/* Its `topic` is no longer valid. */
static struct krc_durable report_of(struct krc_recorder *r, const struct krc_point_log *log)
{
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
    if ((w->absent = calloc(count, sizeof *w->absent)) == NULL)
        return krc_fail_nomem(error, count * sizeof *w->absent);
    for (size_t i = 0; i < count; i++) {
        const struct krc_durable report = report_of(r, &point->logs[i]);
        point->logs[i].history = report.history;
        w->absent[i] = report.absent;
        int was_seen = krc_partition_map_add(&r->seen, point->logs[i].topic,
                                             point->logs[i].partition, 0, error);
        KRC_TRY(was_seen);
        r->seen_count += !was_seen;
    }
    KRC_TRY(krc_take_point(handle, point, &r->means, error));
    doubt_hidden_topic(r, point);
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
    if (rc >= 0)
        return KRC_OK;
    krc_admin_close(r->admin);
    r->admin = NULL;
    krc_error_in(error, "cannot take a restore point");
    return rc;
}

size_t krc_recorder_partitions_seen(const struct krc_recorder *r)
{
    return r->seen_count;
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

static int publish_point(struct krc_recorder *r, struct waiting_point *w, krc_error *error)
{
    KRC_TRY(check_compaction(r, w, error));
    if (r->storage == NULL)
        KRC_TRY(krc_storage_open(&r->storage, r->options.to, r->config, error));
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
    if (rc < 0 || durable == 0)
        return rc;
    struct waiting_point *w = &r->waiting[durable - 1];
    if ((rc = publish_point(r, w, error)) < 0) {
        krc_storage_close(r->storage);
        r->storage = NULL;
        krc_error_in(error, "cannot save a restore point");
        return rc;
    }
    rc = w->point.reason[0] == '\0'
             ? 1
             : krc_fail(error, KRC_E_INCOMPLETE, "the restore point may not be consistent: %s",
                        w->point.reason);
    drop_oldest_points(r, durable);
    return rc;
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
