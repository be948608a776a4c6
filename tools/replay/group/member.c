/*
 * A replay as a member of a group: begins and ends partitions as the group assigns them.
 */
#include <stdlib.h>
#include <string.h>

#include "consumer/source/matching.h"
#include "kafka/cluster/cluster.h"
#include "replay/job.h"
#include "replay/group/predecessor.h"
#include "util/cleanup.h"

/* ---- What is held --------------------------------------------------------------------------- */

struct krc_partition_writer *krc_job_writer_of(const struct krc_replay_job *job,
                                               const struct krc_owned_partition *owned)
{
    const struct krc_partition_fetch *fetch =
        krc_fetch_find(&job->client->cluster.fetching, owned->topic, owned->partition);
    return fetch != NULL ? fetch->owner : NULL;
}

static void begin(struct krc_replay_job *job, struct krc_owned_partition *owned,
                  const struct krc_committed_offset *committed)
{
    struct krc_joined joined = {.start = {.found = committed->offset >= 0,
                                          .offset = committed->offset,
                                          .epoch = committed->epoch,
                                          .topic_id = committed->topic_id},
                                .owned_from = -1};
    krc_lineage_read(&joined.lineage, committed->metadata);
    if (joined.lineage.count == 0 && committed->offset >= 0)
        joined.lineage.is_cut = true; /* somebody has committed before */
    krc_member_confirm(owned);
    krc_job_begin(job, owned->topic, owned->partition, KRC_STORED, KRC_NO_END, &joined);
}

/* The group's offsets for the owned partitions that are in one phase. */
struct fetched {
    struct krc_committed_offset *list;
    size_t count;
    int phase;
    uint64_t asked; /* the member's count of given partitions at the time of the request */
};

static int fetch_offsets(struct krc_replay_job *job, struct fetched *f, int phase, krc_error *error)
{
    const struct krc_membership *member = job->client->cluster.member;
    *f = (struct fetched){.phase = phase, .asked = member->given};
    if ((f->list = calloc(member->owned_count + 1, sizeof *f->list)) == NULL)
        return krc_fail_nomem(error, member->owned_count * sizeof *f->list);
    for (size_t i = 0; i < member->owned_count; i++)
        if ((int)member->owned[i].phase == phase)
            f->list[f->count++] = (struct krc_committed_offset){
                .topic = member->owned[i].topic, .partition = member->owned[i].partition};
    return krc_client_fetch_committed(job->client, f->list, f->count, error);
}

static void free_fetched(struct fetched *f)
{
    for (size_t i = 0; i < f->count; i++)
        free(f->list[i].metadata);
    free(f->list);
}

/* While the group is asked for its offsets, it may revoke a partition, and assign it again after
 * others have committed.  Returns NULL for such a partition. */
static struct krc_owned_partition *still_owned(const struct krc_replay_job *job,
                                               const struct fetched *f, size_t i)
{
    struct krc_owned_partition *owned =
        krc_member_find(job->client->cluster.member, f->list[i].topic, f->list[i].partition);
    return owned != NULL && (int)owned->phase == f->phase && owned->number <= f->asked ? owned
                                                                                       : NULL;
}

/* A renewal without a response could replace a later commit, unless its sender is removed first. */
static int fence_renewal(struct krc_replay_job *job, const char *sender, krc_error *error)
{
    int rc;
    job->run->unanswered++;
    do
        rc = krc_client_expel(job->client, sender, false, error);
    while (rc == KRC_E_TIMEOUT && job->run->options->follow && !krc_run_is_stopped(job->run));
    return rc;
}

static int by_topic(const void *left, const void *right)
{
    const struct krc_commit_entry *a = left, *b = right;
    return strcmp(a->topic->name, b->topic->name);
}

/* With KIP-848, each offset of an empty group expires by its own last commit, so a member sends the
 * offsets back with their lineages.  A refusal is ignored, and a lost response ends renewals until a commit
 * has succeeded. */
static int renew(struct krc_replay_job *job, const struct fetched *f, krc_error *error)
{
    struct krc_membership *member = job->client->cluster.member;
    if (member->settings.is_classic || member->member_id == NULL || job->run->unanswered > 0)
        return KRC_OK;
    char *sender = strdup(member->member_id);
    struct krc_group_commit commit = {.member = member,
                                      .coordinator = member->coordinator,
                                      .entries = calloc(f->count + 1, sizeof *commit.entries),
                                      .once = true};
    int rc = sender != NULL && commit.entries != NULL ? KRC_OK : krc_fail_nomem(error, f->count);
    for (size_t i = 0; rc >= 0 && i < f->count; i++) {
        const struct krc_committed_offset *c = &f->list[i];
        if (c->offset >= 0 && still_owned(job, f, i) != NULL)
            commit.entries[commit.count++] = (struct krc_commit_entry){
                c->topic, c->partition, c->offset, c->epoch,
                .metadata = krc_bytes_of(c->metadata != NULL ? c->metadata : "")};
    }
    if (commit.count > 0) {
        krc_error why;
        qsort(commit.entries, commit.count, sizeof *commit.entries, by_topic);
        int sent = krc_client_commit(job->client, &commit, &why);
        if ((sent == KRC_E_IO || sent == KRC_E_TIMEOUT) && commit.request.was_sent)
            rc = fence_renewal(job, sender, error);
    }
    free(commit.entries);
    free(sender);
    return rc;
}

int krc_job_begin_at_group_offsets(struct krc_replay_job *job, krc_error *error)
{
    KRC_AUTO(free_fetched) struct fetched f = {0};
    KRC_TRY(fetch_offsets(job, &f, KRC_PARTITION_ASSIGNED, error));
    KRC_TRY(renew(job, &f, error));
    for (size_t i = 0; i < f.count; i++) {
        struct krc_owned_partition *owned = still_owned(job, &f, i);
        if (owned != NULL)
            begin(job, owned, &f.list[i]);
    }
    return KRC_OK;
}

static int renew_if_due(struct krc_replay_job *job, krc_error *error)
{
    const struct krc_cluster *cluster = &job->client->cluster;
    bool is_first = job->renew_ms == 0;
    struct fetched f;
    krc_error ignored;
    if (cluster->link.now_ms < job->renew_ms || cluster->member->settings.is_classic)
        return KRC_OK;
    job->renew_ms = krc_loop_now_ms() + KRC_RENEWAL_INTERVAL_MS;
    if (is_first)
        return KRC_OK;
    int rc =
        fetch_offsets(job, &f, KRC_PARTITION_OWNED, &ignored) >= 0 ? renew(job, &f, error) : KRC_OK;
    free_fetched(&f);
    return rc;
}

/* Ends a partition that was revoked or lost, and releases it. Ending it may change the list of
 * owned partitions. */
static void release(struct krc_replay_job *job, const struct krc_owned_partition *owned)
{
    struct krc_membership *member = job->client->cluster.member;
    struct krc_topic *topic = owned->topic;
    int32_t partition = owned->partition;
    struct krc_partition_writer *writer = krc_job_writer_of(job, owned);
    krc_error error;
    if (writer != NULL && owned->phase == KRC_PARTITION_LOST)
        krc_job_end_lost(job);
    else if (writer != NULL)
        krc_job_end(job, writer, KRC_OK, &error);
    struct krc_owned_partition *still = krc_member_find(member, topic, partition);
    if (still != NULL && still->phase != KRC_PARTITION_ASSIGNED)
        krc_member_release(still);
}

/* False: there was none.  If the list changes meanwhile, some may be left for another call. */
static bool release_leaving(struct krc_replay_job *job)
{
    struct krc_membership *member = job->client->cluster.member;
    bool any = false;
    for (size_t i = 0; i < member->owned_count; i++) {
        const struct krc_owned_partition *owned = &member->owned[i];
        if (owned->phase != KRC_PARTITION_REVOKING && owned->phase != KRC_PARTITION_LOST)
            continue;
        release(job, owned);
        any = true;
    }
    krc_member_sweep(member);
    return any;
}

void krc_job_release_leaving(struct krc_replay_job *job)
{
    while (release_leaving(job))
        continue;
}

/* ---- Following the group --------------------------------------------------------------------- */

/* Returns 1 if the cluster has a topic that the pattern matches. */
static int has_match(const struct krc_client *client, const char *text, krc_error *error)
{
    const struct krc_metadata *metadata = &client->cluster.metadata;
    krc_pattern *pattern;
    KRC_TRY(krc_pattern_new(&pattern, text, error));
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < metadata->count; i++)
        if (!krc_is_absent(metadata->list[i], -1))
            rc = krc_topic_match(client->config, text, pattern, metadata->list[i]->name, error);
    krc_pattern_free(pattern);
    return rc;
}

/* Returns 1 if the member subscribes to this name or pattern.  As without a group, a run with an end
 * does not wait for a topic to be created. */
static int is_available(struct krc_replay_job *job, const char *text, krc_error *error)
{
    if (job->run->options->follow)
        return 1;
    if (text[0] != '^') {
        struct krc_topic *topic =
            krc_topic_find(&job->client->cluster.metadata, krc_bytes_of(text));
        krc_doubt_named(&job->ending, topic, -1);
        return !krc_is_absent(topic, -1);
    }
    int rc = has_match(job->client, text, error);
    if (rc == 0)
        krc_run_fail(
            job->run,
            krc_fail(error, KRC_E_NOT_FOUND, "the cluster has no topics that match \"%s\"", text),
            error);
    return rc;
}

/* Returns 0 if there is nothing to subscribe to. */
static int join_available(struct krc_replay_job *job, krc_error *error)
{
    const krc_replay_options *options = job->run->options;
    KRC_AUTO_PTR(free) const char **topics = calloc(options->topic_count + 1, sizeof *topics);
    size_t count = 0;
    if (topics == NULL)
        return krc_fail_nomem(error, options->topic_count);
    for (size_t i = 0; i < options->topic_count; i++) {
        int may_join = is_available(job, options->topics[i], error);
        KRC_TRY(may_join);
        if (may_join)
            topics[count++] = options->topics[i];
    }
    if (count > 0)
        KRC_TRY(krc_client_join(job->client, topics, count, error));
    return count > 0;
}

int krc_job_join_group(struct krc_replay_job *job, krc_error *error)
{
    struct krc_client *client = job->client;
    int has_joined = join_available(job, error);
    if (has_joined <= 0) {
        krc_run_end(job->run);
        return has_joined;
    }
    if (client->config->heartbeat_thread != KRC_THREAD_NO)
        KRC_TRY(krc_keeper_start(&client->keeper, &client->cluster, client->loop, error));
    krc_client_hold(client);
    return KRC_OK;
}

int krc_job_follow_group(struct krc_replay_job *job, krc_error *error)
{
    struct krc_membership *member = job->client->cluster.member;
    krc_member_polled(member);
    KRC_TRY(krc_predecessor_store(job->run, error));
    KRC_TRY(krc_member_check_patterns(member, error));
    if (member->state == KRC_MEMBER_REFUSED)
        return krc_member_explain(member, error);
    if (member->changes == job->seen_member_changes && !krc_job_retakes(job))
        return renew_if_due(job, error);
    job->seen_member_changes = member->changes;
    return job->run->protocol->rebalance(job, error);
}

bool krc_job_has_read_all(const struct krc_replay_job *job)
{
    struct krc_membership *member = job->client->cluster.member;
    if (job->run->options->follow)
        return false;
    bool is_followed = job->count == 0 && job->retake_ms == 0 && krc_member_is_stable(member) &&
                       member->owned_count == member->assigned_count &&
                       member->changes == job->seen_member_changes &&
                       !krc_member_checks_unassigned(member);
    return krc_member_has_final_assignment(member, is_followed);
}

void krc_job_doubt_unassigned(struct krc_replay_job *job)
{
    const struct krc_membership *member = job->client->cluster.member;
    for (size_t i = 0; i < member->topic_count; i++) {
        struct krc_topic *topic = krc_topic_find(member->metadata, krc_bytes_of(member->topics[i]));
        if (krc_index_find(&job->assigned_topics, topic->number) == NULL)
            krc_doubt_unassigned(&job->ending, topic);
    }
}

void krc_job_leave_group(struct krc_replay_job *job)
{
    enum { PATIENCE_MS = 1000 };
    struct krc_membership *member = job->client->cluster.member;
    krc_error error; /* if this fails, the next run removes the member, or the session times out */
    krc_member_leave(member); /* first, or the heartbeat thread might join once more */
    krc_client_let_go(job->client);
    krc_client_stop_keeper(job->client);
    if (krc_client_wait_left(job->client, krc_loop_now_ms() + PATIENCE_MS, &error) >= 0 &&
        member->leaving.request.rc >= 0)
        krc_predecessor_forget(job->run);
}
