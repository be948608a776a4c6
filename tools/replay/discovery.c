/* Finds the partitions that a job reads from a cluster, and begins them. */
#include "replay/discovery.h"

#include <stdlib.h>

#include "kafka/cluster/cluster.h"
#include "replay/start_notes.h"
#include "scope/scope.h"

bool krc_run_looks_for_more(const struct krc_replay_run *run)
{
    return run->options->follow && !run->options->join && run->options->wants != NULL;
}

/* A member with an end reads its other topics before it fails for a missing or denied one. */
static bool may_leave_out(const struct krc_replay_run *run, const struct krc_client *client,
                          const krc_error *error)
{
    const krc_replay_options *options = run->options;
    if (!options->join || options->follow ||
        (error->code != KRC_E_NOT_FOUND && krc_error_kind(error) != KRC_KIND_TOPIC_DENIED))
        return false;
    for (size_t i = 0; i < options->topic_count; i++)
        if (options->topics[i][0] == '^' ||
            krc_topic_with_partition(&client->cluster.metadata, options->topics[i], 0) != NULL)
            return true;
    return false;
}

/* The topics that are named, and all if there is a regular expression.  To recover only all: a
 * named one may be gone. */
static int load_topics(struct krc_replay_run *run, struct krc_client *client, krc_error *error)
{
    const krc_replay_options *options = run->options;
    size_t given = options->join ? options->topic_count : options->partition_count, count = 0;
    const char **names = calloc(given + 1, sizeof *names);
    if (names == NULL)
        return krc_fail_nomem(error, given * sizeof *names);
    for (size_t i = 0; i < given && !options->recover; i++) {
        names[count] = options->join ? options->topics[i] : options->partitions[i].topic;
        count += names[count][0] != '^';
    }
    int rc = krc_client_load_topics(client, names, count, error);
    free(names);
    if (rc < 0 && may_leave_out(run, client, error))
        rc = KRC_OK;
    if (rc >= 0 && count > 0 && count < given)
        rc = krc_client_load_topics(client, NULL, 0, error);
    return krc_advise_for(KRC_API_FETCH, rc, error);
}

static int refuse_unknown_partition(const struct krc_replay_partition *p, krc_error *error)
{
    return krc_fail(error, KRC_E_NOT_FOUND, "the cluster has no partition %s-%d", p->topic,
                    (int)p->partition);
}

/* Each job checks the partitions: its broker may lag behind that of another job. */
int krc_replay_connect(struct krc_replay_run *run, struct krc_client **client, krc_error *error)
{
    KRC_TRY(krc_client_open(client, run->config, NULL, NULL, krc_run_note_kind, run, error));
    KRC_TRY(load_topics(run, *client, error));
    for (size_t i = 0; i < run->options->partition_count; i++) {
        const struct krc_replay_partition *p = &run->options->partitions[i];
        if (krc_topic_with_partition(&(*client)->cluster.metadata, p->topic, p->partition) == NULL)
            return refuse_unknown_partition(p, error);
    }
    return KRC_OK;
}

/* Deals partitions out: all jobs agree, whenever one is found. */
static bool is_mine(const struct krc_replay_job *job, const char *topic, int32_t partition)
{
    size_t hash = (size_t)partition;
    while (*topic != '\0')
        hash = hash * 31 + (unsigned char)*topic++;
    return hash % job->run->jobs == job->number;
}

void krc_job_begin_partitions(struct krc_replay_job *job)
{
    const krc_replay_options *options = job->run->options;
    krc_error error;
    if (options->join)
        krc_run_end_if_failed(job->run, krc_job_join_group(job, &error), &error);
    if (krc_run_looks_for_more(job->run))
        krc_run_end_if_failed(job->run,
                              krc_discovery_open(&job->discovery, &job->client->cluster.metadata,
                                                 NULL, false, &error),
                              &error);
    for (size_t i = 0; i < job->run->partition_count && job->run->state == KRC_RUN_GOES_ON; i++) {
        const struct krc_replay_partition *p = &job->run->partitions[i];
        struct krc_topic *topic =
            krc_topic_with_partition(&job->client->cluster.metadata, p->topic, p->partition);
        if (topic == NULL) /* it was deleted while the partition was postponed */
            krc_run_end_if_failed(job->run, refuse_unknown_partition(p, &error), &error);
        else if (is_mine(job, p->topic, p->partition))
            krc_job_begin(job, topic, p->partition, p->start, p->until, NULL);
    }
    if (!options->join)
        krc_run_end_if_failed(job->run, krc_explain_starts_in_cluster(job, &error), &error);
}

/* One that has ended is not begun again. */
static int begin_found(void *arg, struct krc_topic *topic, int32_t index, bool is_new,
                       krc_error *error)
{
    struct krc_replay_job *job = arg;
    const krc_replay_options *options = job->run->options;
    struct krc_partition partition;
    (void)is_new;
    if (!is_mine(job, topic->name, index) ||
        krc_index_find(&job->begun, krc_partition_key(topic, index)) != NULL)
        return KRC_OK;
    krc_describe_partition(topic, index, &partition);
    pthread_mutex_lock(&job->run->mutex);
    int is_wanted = job->run->topics != NULL
                        ? krc_is_in_scope(job->run->topics, job->run->config, &partition, error)
                        : 1;
    if (is_wanted > 0)
        is_wanted = options->wants(options->arg, &partition);
    pthread_mutex_unlock(&job->run->mutex);
    KRC_TRY(is_wanted);
    if (is_wanted)
        krc_job_begin(job, topic, index, KRC_EARLIEST,
                      options->follow_until != 0 ? options->follow_until : KRC_NO_END, NULL);
    return KRC_OK;
}

void krc_job_begin_new_partitions(struct krc_replay_job *job)
{
    krc_error error;
    uint64_t changes = job->client->cluster.metadata.changes;
    if (!krc_run_looks_for_more(job->run))
        return;
    if (job->seen_changes != changes) /* `wants` may accept now what it has refused */
        krc_discovery_forget(&job->discovery);
    job->seen_changes = changes;
    krc_run_end_if_failed(job->run, krc_discovery_run(&job->discovery, begin_found, job, &error),
                          &error);
}

void krc_job_begin_last_partitions(struct krc_replay_job *job)
{
    krc_error error;
    if (job->count > 0 || job->run->closed > 0 || !krc_run_looks_for_more(job->run) ||
        job->run->state != KRC_RUN_GOES_ON)
        return;
    krc_run_end_if_failed(job->run, krc_client_load_topics(job->client, NULL, 0, &error), &error);
    krc_job_begin_new_partitions(job);
}
