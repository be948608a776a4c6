/*
 * Creates and frees the recorder of restore points, and keeps the replay's reports about each
 * partition.
 */
#include <stdio.h>

#include "backup/points/waiting.h"
#include "backup/points/policy.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/metrics/stats.h"
#include "base/vec.h"
#include "scan/derive.h"
#include "consumer/private.h"

enum { PATIENCE_MS = 20 * 60 * 1000, LASTING_PAUSE_MS = 10 * 1000 };

/* The replay and the saving of groups say the same. */
static void drop_note(void *arg, const struct krc_event *note)
{
    (void)arg, (void)note;
}

int krc_recorder_new(struct krc_recorder **out, const krc_config *config,
                     struct krc_recorder_options options, krc_error *error)
{
    static const struct krc_override overrides[] = {
        {"isolation.level", "read_uncommitted"}, {"auto.offset.reset", "none"},
        {"skip.corrupt.batches", "false"},       {"fetch.max.wait.ms", "1"},
        {"buffered.max.bytes", "8388608"},       {0}};
    struct krc_recorder *r = *out = calloc(1, sizeof *r);
    if (r == NULL)
        return krc_fail_nomem(error, sizeof *r);
    pthread_mutex_init(&r->mutex, NULL);
    r->options = options;
    r->confirmed = options.confirmed;
    r->means = (struct krc_take_context){
        true, .follows = options.follows, .copies_tails = !options.follows,
        .own_group = options.group, .narrows = krc_runs_as_backup(config)};
    r->known_topics =
        (struct krc_known_topics){config->confinement.covers, .arg = config->confinement.arg};
    if (options.follows) /* so that an alert fires if there never is one */
        krc_stats_set_point(options.stats, 0);
    KRC_TRY(krc_config_derive(&r->config, config, overrides, error));
    r->journals =
        (struct krc_watched_journals){options.group, r->config, .newest = &r->catalog.newest};
    krc_config_set_note(r->config, drop_note, NULL);
    return KRC_OK;
}

void krc_waiting_free(struct krc_waiting_point *w)
{
    krc_saved_point_free(&w->point);
    free(w->since);
}

void krc_recorder_drop_oldest(struct krc_recorder *r, size_t count)
{
    for (size_t i = 0; i < count; i++)
        krc_waiting_free(&r->waiting[i]);
    r->count -= count;
    memmove(r->waiting, r->waiting + count, r->count * sizeof *r->waiting);
}

void krc_recorder_free(struct krc_recorder *r)
{
    if (r == NULL)
        return;
    krc_recorder_drop_oldest(r, r->count);
    krc_admin_close(r->admin);
    krc_storage_close(r->storage);
    krc_point_catalog_free(&r->catalog);
    krc_partition_map_free(&r->by_name);
    krc_partition_map_free(&r->paused);
    krc_partition_map_free(&r->given_up);
    krc_partition_map_free(&r->blocked);
    krc_known_topics_free(&r->known_topics);
    krc_journals_free(&r->journals);
    krc_committed_list_free(r->means.own_offsets);
    krc_observed_memory_free(&r->means.memory);
    krc_config_free(r->config);
    pthread_mutex_destroy(&r->mutex);
    free(r->reports);
    free(r->pauses);
    free(r->blockers);
    free(r);
}

int64_t krc_recorder_patience_ms(const struct krc_recorder *r)
{
    return krc_greatest(PATIENCE_MS, 2 * r->config->commit_max_delay_ms);
}

/* ---- The replay's reports -------------------------------------------------------------------- */

/* A writer that follows a failed one does not know its losses. */
static void replace_report(struct krc_partition_reports *reports, struct krc_durable d)
{
    struct krc_durable *old = &reports->newest;
    if (d.history == old->history + 1 && krc_is_other_topic(&d.topic_id, &old->topic_id)) {
        if (d.to < 0)
            return; /* the last commit of the deleted topic may not be durable yet */
        old->to = old->position = krc_greatest(old->to, krc_least(old->position, d.earlier_to));
        reports->of_deleted = *old;
    }
    if (old->history == d.history && old->kept_from > d.kept_from) {
        d.kept_from = old->kept_from;
        d.has_loss = old->has_loss;
    }
    *old = d;
}

void krc_recorder_note(struct krc_recorder *r, const struct krc_durable *d)
{
    pthread_mutex_lock(&r->mutex);
    const size_t *index = krc_partition_map_find(&r->by_name, d->topic, d->partition);
    if (index != NULL && r->reports[*index].newest.position != d->position)
        r->read_ms = krc_monotonic_ms();
    if (index != NULL)
        replace_report(&r->reports[*index], *d);
    else if (KRC_GROW(r->reports, r->report_count, &r->failure) >= 0 &&
             krc_partition_map_add(&r->by_name, d->topic, d->partition, r->report_count,
                                   &r->failure) >= 0)
        r->reports[r->report_count++] = (struct krc_partition_reports){.newest = *d};
    pthread_mutex_unlock(&r->mutex);
}

int64_t krc_recorder_read_ms(const struct krc_recorder *r)
{
    return r->read_ms;
}

/* NULL: there is no memory for it. */
static struct krc_topic_pause *pause_of(struct krc_recorder *r, const char *topic)
{
    const size_t *index = krc_partition_map_find(&r->paused, topic, 0);
    if (index != NULL)
        return &r->pauses[*index];
    if (KRC_GROW(r->pauses, r->pause_count, &r->failure) < 0 ||
        krc_partition_map_add(&r->paused, topic, 0, r->pause_count, &r->failure) < 0)
        return NULL;
    r->pauses[r->pause_count].lasts_from_ms = 0;
    return &r->pauses[r->pause_count++];
}

/* The first reason stays, because another text would make another point. */
void krc_recorder_note_pause(struct krc_recorder *r, const char *topic, const krc_error *why)
{
    pthread_mutex_lock(&r->mutex);
    struct krc_topic_pause *pause = pause_of(r, topic);
    if (pause != NULL && why == NULL) {
        pause->lasts_from_ms = 0;
    } else if (pause != NULL && pause->lasts_from_ms == 0) {
        pause->lasts_from_ms = krc_monotonic_ms() + LASTING_PAUSE_MS;
        snprintf(pause->why, sizeof pause->why, "%.299s", why->message);
    }
    pthread_mutex_unlock(&r->mutex);
}

void krc_recorder_prepare_last(struct krc_recorder *r)
{
    r->is_ending = r->options.follows && r->means.narrows;
    for (size_t i = 0; i < r->pause_count; i++)
        if (r->pauses[i].lasts_from_ms != 0)
            r->pauses[i].lasts_from_ms = krc_monotonic_ms();
}

bool krc_recorder_is_paused(struct krc_recorder *r, const char *topic,
                            struct krc_topic_pause *pause)
{
    pthread_mutex_lock(&r->mutex);
    const size_t *index = krc_partition_map_find(&r->paused, topic, 0);
    *pause = index != NULL ? r->pauses[*index] : (struct krc_topic_pause){0};
    pthread_mutex_unlock(&r->mutex);
    return pause->lasts_from_ms != 0 && krc_monotonic_ms() >= pause->lasts_from_ms;
}

void krc_recorder_note_failure(struct krc_recorder *r, const krc_error *failure)
{
    if (failure->topic[0] == '\0' || failure->partition < 0)
        return;
    if (failure->code == KRC_E_FENCED)
        r->was_fenced = true;
    pthread_mutex_lock(&r->mutex);
    (void)!krc_partition_map_add(&r->given_up, failure->topic, failure->partition, 0, &r->failure);
    pthread_mutex_unlock(&r->mutex);
}

bool krc_recorder_has_given_up(struct krc_recorder *r, const struct krc_point_log *log)
{
    pthread_mutex_lock(&r->mutex);
    bool result = krc_partition_map_find(&r->given_up, log->topic, log->partition) != NULL;
    pthread_mutex_unlock(&r->mutex);
    return result;
}

struct krc_durable krc_recorder_report_of(struct krc_recorder *r, const struct krc_point_log *log)
{
    if (r->options.group != NULL)
        return krc_journals_report(&r->journals, log);
    pthread_mutex_lock(&r->mutex);
    const size_t *index = krc_partition_map_find(&r->by_name, log->topic, log->partition);
    struct krc_durable report =
        index != NULL ? r->reports[*index].newest : (struct krc_durable){.to = -1};
    if (r->options.follows && index != NULL &&
        krc_is_other_topic(&report.topic_id, &log->topic_id) &&
        krc_same_or_both_unknown(&r->reports[*index].of_deleted.topic_id, &log->topic_id))
        report = r->reports[*index].of_deleted;
    pthread_mutex_unlock(&r->mutex);
    return report;
}

/* A truncation may lie between the point and what the replay has read, in either order. */
static bool may_have_diverged(const struct krc_point_log *log, const struct krc_durable *report)
{
    if (log->stable >= 0 && log->stable < log->read_before)
        return true;
    return log->leader_epoch >= 0 &&
           ((report->unchecked_epoch > 0 && log->leader_epoch >= report->unchecked_epoch) ||
            (report->last_epoch > log->leader_epoch && report->last_epoch_from < log->until));
}

bool krc_recorder_lags(struct krc_recorder *r, const struct krc_point_log *log)
{
    const struct krc_durable report = krc_recorder_report_of(r, log);
    if (log->is_unseen)
        return false;
    return report.to < krc_log_needed_until(log) ||
           krc_is_other_topic(&report.topic_id, &log->topic_id) ||
           (log->history > 0 && log->history != report.history) || may_have_diverged(log, &report);
}

const struct krc_point_log *krc_recorder_lagging_log(struct krc_recorder *r,
                                                     const struct krc_saved_point *p)
{
    for (const struct krc_point_log *log = p->logs; log < p->logs + p->log_count; log++)
        if (krc_recorder_lags(r, log))
            return log;
    return NULL;
}

/* ---- The cluster and the archive ------------------------------------------------------------- */

/* A topic may have come or gone a moment ago. */
static int list_topics_anew(krc *handle, const krc_committed_list *needed, krc_error *error)
{
    (void)needed;
    return krc_load_topics(handle, NULL, 0, error);
}

static int open_with(struct krc_recorder *r, krc_refresh_fn *refresh, krc **handle,
                     krc_error *error)
{
    if (r->admin == NULL)
        KRC_TRY(krc_admin_open(&r->admin, r->config, error));
    return krc_admin_logs(r->admin, KRC_READ_UNCOMMITTED, refresh, NULL, handle, error);
}

int krc_recorder_open_cluster(struct krc_recorder *r, krc **handle, krc_error *error)
{
    return open_with(r, krc_refresh_topics, handle, error);
}

int krc_recorder_open_storage(struct krc_recorder *r, krc_error *error)
{
    if (r->storage == NULL)
        KRC_TRY(krc_storage_open(&r->storage, r->options.to, r->config, error));
    r->storage->stop_silence_ms = KRC_METADATA_SILENCE_MS;
    return KRC_OK;
}

/* Neither is of use after an interrupt or a timeout. */
int krc_recorder_close_after(struct krc_recorder *r, const char *doing, krc_error *error)
{
    krc_admin_close(r->admin);
    krc_storage_close(r->storage);
    r->admin = NULL;
    r->storage = NULL;
    krc_error_in(error, "cannot %s a restore point", doing);
    return error->code;
}

int krc_recorder_list_anew(struct krc_recorder *r, krc **handle, krc_error *error)
{
    return open_with(r, list_topics_anew, handle, error);
}

int krc_recorder_explain_topics(struct krc_recorder *r, krc *handle, struct krc_saved_point *point,
                                krc_error *error)
{
    KRC_TRY(krc_recorder_open_storage(r, error));
    return krc_known_topics_explain(&r->known_topics, r->storage, handle->client, point, error);
}

bool krc_is_log_there(krc *handle, const struct krc_point_log *log)
{
    struct krc_uuid id;
    return krc_source_has(handle, log->topic, log->partition, &id) &&
           krc_same_or_unknown(&id, &log->topic_id);
}
