/*
 * Commits in groups: the first thread that finds the store free commits for all that wait.
 */
#include "replay/committer.h"

#include "base/clock.h"
#include "output/file_guard.h"
#include "output/policy.h"
#include "store_tables/filtered.h"
#include "store_tables/sinks.h"
#include "store_tables/pending.h"
#include "store_tables/throughput.h"

void krc_committer_init(struct krc_committer *c, struct krc_output *output)
{
    *c = (struct krc_committer){.output = output, .last = &c->first};
    pthread_mutex_init(&c->mutex, NULL);
    pthread_cond_init(&c->changed, NULL);
}

void krc_committer_free(struct krc_committer *c)
{
    pthread_mutex_destroy(&c->mutex);
    pthread_cond_destroy(&c->changed);
}

static int put_pending(struct krc_store *db, const struct krc_pending *pending, krc_error *error)
{
    struct krc_stored_file key = {pending->topic, .partition = pending->partition};
    KRC_TRY(krc_store_add_pending(db, pending, error));
    return krc_store_is_archive(db) ? krc_store_save_files(db, &key, error) : KRC_OK;
}

static int put_incidents(struct krc_store *db, const struct krc_commit *commit, krc_error *error)
{
    const struct krc_incidents *met = &commit->incidents;
    const struct krc_history *h = commit->history;
    struct krc_stored_cause cause = {h->place->topic, h->place->partition, h->number, met->began};
    for (size_t i = 0; i < met->loss_count; i++)
        KRC_TRY(krc_store_put_loss(db, &met->losses[i], error));
    if (commit->policy != KRC_POLICY_UNKNOWN)
        KRC_TRY(krc_store_put_policy(
            db, &(struct krc_policy_key){cause.topic, cause.partition, h->number}, commit->policy,
            error));
    return met->began != KRC_HISTORY_FIRST ? krc_store_put_cause(db, &cause, error) : KRC_OK;
}

/* A replay's rows have no commit time, so that two runs to the same end give the same rows. */
static int put(const struct krc_output *out, const struct krc_commit *commit, krc_error *error)
{
    const struct krc_topic_partition *place = commit->history->place;
    if (commit->pending.topic != NULL)
        KRC_TRY(put_pending(out->db, &commit->pending, error));
    KRC_TRY(krc_history_put(commit->history, out->db, krc_store_group(out->config), &commit->point,
                            -1, commit->settled, error));
    if (krc_store_is_archive(out->db))
        KRC_TRY(put_incidents(out->db, commit, error));
    if (out->period_ms > 0)
        KRC_TRY(krc_store_put_late_batches(out->db, place->topic, place->partition,
                                           &commit->sink->late, error));
    if (out->selection != NULL)
        KRC_TRY(krc_store_put_filtered(
            out->db, krc_store_group(out->config), place->topic, place->partition, commit->filtered,
            commit->pending.topic != NULL ? commit->pending.from : -1, error));
    if (out->has_avro_file)
        KRC_TRY(krc_store_put_first_schemas(out->db, place->topic, place->partition,
                                            commit->sink->first_schemas, error));
    KRC_TRY(KRC_OPTIONAL(out->kind.sink->store, commit->sink, error));
    return krc_store_put_sink(out->db, place->topic, place->partition, &commit->sink->at, error);
}

static int put_cluster(const struct krc_output *out, krc_error *error)
{
    const char *id = out->cluster.id, *group = krc_store_group(out->config);
    if (id[0] == '\0')
        return KRC_OK;
    KRC_TRY(krc_store_set_setting(out->db, KRC_CLUSTER_SETTING, id, error));
    /* a backup moves each partition by itself, and its points need the topic ids of old histories */
    if (out->cluster.moved && !krc_policy_of(out->config)->moves_each_partition)
        KRC_TRY(krc_store_move(out->db, group, id, error));
    return KRC_OK;
}

/* Ends the sinks' samples, and stores one for all: its duration is their mean, weighted by records. */
static int take_samples(struct krc_store *db, const struct krc_commit *first, krc_error *error)
{
    int64_t records = 0, now_ms = krc_now_ms();
    double weighted_ms = 0;
    for (const struct krc_commit *commit = first; commit != NULL; commit = commit->next) {
        struct krc_sink_sample *sample = &commit->sink->sample;
        records += sample->records;
        weighted_ms += (double)sample->records * (double)(now_ms - sample->since_ms);
        *sample = (struct krc_sink_sample){.since_ms = now_ms};
    }
    if (records == 0)
        return KRC_OK;
    int64_t from_ms = now_ms - (int64_t)(weighted_ms / (double)records);
    return krc_store_add_sample(db, from_ms, now_ms, records, error);
}

/* `first`: NULL to store the cluster only. */
static int put_all(struct krc_output *out, const struct krc_commit *first, krc_error *error)
{
    KRC_TRY(krc_store_begin(out->db, error));
    int rc = put_cluster(out, error);
    for (const struct krc_commit *commit = first; rc >= 0 && commit != NULL; commit = commit->next)
        rc = put(out, commit, error);
    if (rc >= 0)
        rc = take_samples(out->db, first, error);
    KRC_TRY(krc_store_end(out->db, rc, error));
    out->cluster.id[0] = '\0';
    for (const struct krc_commit *commit = first; commit != NULL; commit = commit->next)
        if (commit->pending.topic == NULL && commit->sink->uncommitted > 0)
            krc_file_guard_note_commit(out->guard, commit->history->place, &commit->sink->at);
    krc_file_guard_write(out->guard);
    return KRC_OK;
}

int krc_committer_store_cluster(struct krc_committer *c, krc_error *error)
{
    return c->output->cluster.id[0] == '\0' ? KRC_OK : put_all(c->output, NULL, error);
}

/* Commits all waiting commits in one transaction, without the lock, and wakes their threads. */
static void commit_those_waiting(struct krc_committer *c)
{
    struct krc_commit *first = c->first;
    krc_error error = {0};
    c->first = NULL;
    c->last = &c->first;
    c->busy = true;
    pthread_mutex_unlock(&c->mutex);
    int rc = put_all(c->output, first, &error);
    pthread_mutex_lock(&c->mutex);
    c->busy = false;
    for (struct krc_commit *commit = first; commit != NULL; commit = commit->next) {
        commit->rc = rc;
        commit->error = error;
        commit->done = true;
    }
    pthread_cond_broadcast(&c->changed);
}

int krc_committer_commit(struct krc_committer *c, struct krc_commit *commit, krc_error *error)
{
    commit->done = false;
    pthread_mutex_lock(&c->mutex);
    *c->last = commit;
    while (*c->last != NULL)
        c->last = &(*c->last)->next;
    while (!commit->done) {
        if (c->busy)
            pthread_cond_wait(&c->changed, &c->mutex);
        else
            commit_those_waiting(c);
    }
    pthread_mutex_unlock(&c->mutex);
    if (commit->rc < 0 && error != NULL)
        *error = commit->error;
    return commit->rc;
}

/* The thread that commits does not hold the mutex: it has set `busy`. */
void krc_committer_pause(struct krc_committer *c)
{
    pthread_mutex_lock(&c->mutex);
    while (c->busy)
        pthread_cond_wait(&c->changed, &c->mutex);
}

void krc_committer_resume(struct krc_committer *c)
{
    pthread_mutex_unlock(&c->mutex);
}

int krc_committer_store_policy(struct krc_committer *c, const struct krc_policy_key *key,
                               enum krc_stored_policy policy, krc_error *error)
{
    struct krc_store *db = c->output->db;
    if (!krc_store_is_archive(db))
        return KRC_OK;
    krc_committer_pause(c);
    int rc = krc_store_begin(db, error);
    if (rc >= 0)
        rc = krc_store_end(db, krc_store_put_policy(db, key, policy, error), error);
    krc_committer_resume(c);
    return rc;
}

int krc_lock_note_stored_commit(const struct krc_output *out,
                                const struct krc_topic_partition *place, krc_error *error)
{
    struct krc_stored_sink at;
    int found = krc_store_load_sink(out->db, place->topic, place->partition, &at, error);
    if (found == 1)
        krc_file_guard_note_commit(out->guard, place, &at);
    krc_file_guard_write(out->guard);
    return found < 0 ? found : KRC_OK;
}
