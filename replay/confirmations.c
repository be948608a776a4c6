/*
 * A job takes the bucket's confirmations: it passes them on to the group, and ends the writers that
 * have waited for their last one.
 */
#include "kafka/cluster/cluster.h"
#include "replay/bucket.h"
#include "replay/job.h"

enum { GROUP_COMMITS_APART_MS = 500, GROUP_RETRY_MS = 5000 };

/* NULL: the group has the writer's offset, or must not get it. */
static struct krc_topic *topic_to_note(const struct krc_partition_writer *w)
{
    struct krc_cluster *cluster = &w->client->cluster;
    if (w->confirmed.offset == w->noted_offset || w->rc == KRC_E_FENCED)
        return NULL;
    struct krc_topic *topic =
        krc_topic_with_partition(&cluster->metadata, w->place.topic, w->place.partition);
    bool may_commit =
        topic != NULL && !krc_uuid_differs(&topic->id, &w->confirmed.topic_id) &&
        (cluster->member == NULL || krc_member_owns(cluster->member, topic, w->place.partition));
    return may_commit ? topic : NULL;
}

static int compare_topics(const void *a, const void *b)
{
    return strcmp(((const struct krc_commit_entry *)a)->topic->name,
                  ((const struct krc_commit_entry *)b)->topic->name);
}

static int commit_to_group(struct krc_replay_job *job, struct krc_commit_entry *entries,
                           krc_error *error)
{
    struct krc_cluster *cluster = &job->client->cluster;
    struct krc_group_commit commit = {
        cluster->member,
        krc_coordinator_of(&cluster->coordinators, KRC_GROUP, job->run->config->group_id),
        .entries = entries};
    if (entries == NULL || commit.coordinator == NULL)
        return krc_fail_nomem(error, job->count * sizeof *entries);
    for (size_t i = 0; i < job->count; i++) {
        struct krc_partition_writer *w = job->writers[i];
        struct krc_topic *topic = topic_to_note(w);
        if (topic == NULL)
            continue;
        entries[commit.count++] = (struct krc_commit_entry){
            topic, w->place.partition, w->confirmed.offset, .epoch = w->confirmed.epoch};
        w->noted_offset = w->confirmed.offset;
    }
    qsort(entries, commit.count, sizeof *entries, compare_topics);
    return commit.count > 0 ? krc_client_commit(job->client, &commit, error) : KRC_OK;
}

/* A member tries again, because it needs the coordinator anyway. */
static void note_group(struct krc_replay_job *job)
{
    struct krc_replay_run *run = job->run;
    struct krc_commit_entry *entries = calloc(job->count + 1, sizeof *entries);
    krc_error error;
    int rc = commit_to_group(job, entries, &error);
    free(entries);
    job->note_ms = krc_loop_now_ms() + (rc < 0 ? GROUP_RETRY_MS : GROUP_COMMITS_APART_MS);
    for (size_t i = 0; rc < 0 && i < job->count; i++)
        job->writers[i]->noted_offset = -1;
    if (rc >= 0 || rc == KRC_E_FENCED || rc == KRC_E_INTERRUPTED)
        return;
    run->group_unreachable = !run->options->join;
    krc_run_event(run, KRC_EVENT_NOTE, &(struct krc_topic_partition){"", .partition = -1}, 0, 0,
                  "the offsets of group %s stay behind the bucket: %.300s", run->config->group_id,
                  error.message);
}

static bool has_group(const struct krc_replay_job *job)
{
    const struct krc_replay_run *run = job->run;
    return job->client != NULL && (run->options->join || run->config->group_commit) &&
           !run->group_unreachable;
}

void krc_job_confirm(struct krc_replay_job *job, size_t waiting_max)
{
    struct krc_partition_writer *ended = NULL, **last = &ended;
    size_t waiting = 0;
    krc_error error = {0};
    if (job->run->output.bucket == NULL)
        return;
    krc_pool_watch(job->run->output.bucket->site.pool);
    for (size_t i = 0; i < job->count; i++)
        waiting += job->writers[i]->is_done;
    for (size_t i = 0; i < job->count; i++) {
        struct krc_partition_writer *w = job->writers[i];
        if (KRC_AWAY(job->client, krc_writer_confirm(w, w->is_done && waiting > waiting_max)) &&
            (w->is_done || w->rc < 0)) {
            waiting -= w->is_done;
            *last = w;
            last = &w->next_ended;
        }
    }
    if (has_group(job) && (ended != NULL || krc_loop_now_ms() >= job->note_ms))
        note_group(job);
    for (struct krc_partition_writer *next; ended != NULL; ended = next) {
        next = ended->next_ended;
        krc_job_end(job, ended, KRC_OK, &error);
    }
}
