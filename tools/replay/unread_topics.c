/*
 * A member's own archive keeps the files of topics that other members read now.  No writer follows the
 * cleanup.policy of those (policy.h), so this file stores it if they become compacted.
 */
#include <stdlib.h>

#include "base/vec.h"
#include "consumer/source/cluster_facts.h"
#include "replay/job.h"
#include "replay/policy.h"
#include "store_tables/histories.h"

/* A prune applies the safest policy of any partition to the whole topic, so one history is enough. */
struct krc_unread_topic {
    struct krc_partition_query query;
    struct krc_uuid id;
    int32_t history;
};

struct listing {
    struct krc_replay_job *job;
    krc_error *error;
};

static struct krc_policy_key key_of(const struct krc_unread_topic *t)
{
    return (struct krc_policy_key){t->query.topic->name, t->query.partition, t->history};
}

static int list_if_unread(void *arg, const char *group, const char *name, int32_t partition,
                          const struct krc_stored *stored)
{
    const struct listing *l = arg;
    struct krc_replay_job *job = l->job;
    struct krc_topic *topic = krc_topic_find(&job->client->cluster.metadata, krc_bytes_of(name));
    (void)group;
    if (topic == NULL || topic->read_count > 0 || topic->error_code != 0 ||
        krc_is_other_topic(&topic->id, &stored->topic_id) ||
        (job->unread_count > 0 && job->unread[job->unread_count - 1].query.topic == topic))
        return KRC_OK;
    KRC_TRY(KRC_GROW(job->unread, job->unread_count, l->error));
    job->unread[job->unread_count++] = (struct krc_unread_topic){
        {KRC_QUERY_CLEANUP, topic, .partition = partition}, stored->topic_id, stored->history};
    return KRC_OK;
}

static int ask_for_policies(struct krc_replay_job *job, int64_t now_ms, krc_error *error)
{
    struct krc_store *db = job->run->output.db;
    KRC_TRY(krc_store_each_history(db, list_if_unread, &(struct listing){job, error}, error));
    for (size_t i = 0; i < job->unread_count; i++) {
        struct krc_partition_query *query = &job->unread[i].query;
        const struct krc_policy_key key = key_of(&job->unread[i]);
        int policy = krc_store_load_policy(db, &key, error);
        KRC_TRY(policy);
        if (policy != KRC_POLICY_COMPACT &&
            !krc_policy_stays_refused(query->topic, job->run->config, now_ms))
            krc_query_ask(&job->client->cluster.queries, query);
    }
    return KRC_OK;
}

/* The answer is about the topic that has the name now, so later metadata has to confirm the id. */
static bool has_become_compacted(struct krc_metadata *metadata, const struct krc_unread_topic *t)
{
    const struct krc_topic *topic = t->query.topic;
    if (t->query.state != KRC_QUERY_DONE || topic->cleanup != KRC_CLEANUP_COMPACT ||
        topic->read_count > 0)
        return false;
    if (metadata->asked_at_ms > topic->cleanup_ms)
        return topic->error_code == 0 && !krc_is_other_topic(&topic->id, &t->id);
    krc_metadata_refresh(metadata);
    return false;
}

/* It stores at most one policy, because heartbeats may wait for the flush. */
static int take_answers(struct krc_replay_job *job, krc_error *error)
{
    for (size_t i = 0; i < job->unread_count; i++) {
        struct krc_unread_topic *t = &job->unread[i];
        if (t->query.last_error != 0) /* the topic may be deleted, so the next attempt can wait */
            krc_query_drop(&t->query);
        if (has_become_compacted(&job->client->cluster.metadata, t)) {
            const struct krc_policy_key key = key_of(t);
            krc_query_drop(&t->query);
            return krc_committer_store_policy(&job->run->committer, &key, KRC_POLICY_COMPACT,
                                              error);
        }
    }
    return KRC_OK;
}

void krc_job_forget_unread_topics(struct krc_replay_job *job)
{
    while (job->unread_count > 0)
        krc_query_drop(&job->unread[--job->unread_count].query);
    free(job->unread);
    job->unread = NULL;
}

/* With journals, all members write to one archive, so each topic has a writer. */
int krc_job_watch_unread_topics(struct krc_replay_job *job, int64_t now_ms, krc_error *error)
{
    struct krc_replay_run *run = job->run;
    if (!run->options->follow || !run->options->join || run->output.journals != NULL ||
        run->output.kind.target == NULL)
        return KRC_OK;
    if (now_ms < job->unread_due_ms)
        return take_answers(job, error);
    job->unread_due_ms = now_ms + krc_policy_refresh_ms(run->config);
    krc_job_forget_unread_topics(job);
    krc_committer_pause(&run->committer);
    int rc = ask_for_policies(job, now_ms, error);
    krc_committer_resume(&run->committer);
    return rc;
}
