/*
 * A replay as a member of a group: begins and ends partitions as the group assigns them.
 */
#include <stdlib.h>

#include "kafka/cluster/cluster.h"
#include "replay/job.h"
#include "replay/group/predecessor.h"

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

static size_t gather_new(const struct krc_membership *member, struct krc_committed_offset *list)
{
    size_t count = 0;
    for (size_t i = 0; i < member->owned_count; i++)
        if (member->owned[i].phase == KRC_PARTITION_ASSIGNED)
            list[count++] = (struct krc_committed_offset){.topic = member->owned[i].topic,
                                                          .partition = member->owned[i].partition};
    return count;
}

/* While the group is asked for its offsets, it may revoke a partition, and assign it again after
 * others have committed. */
int krc_job_begin_at_group_offsets(struct krc_replay_job *job, krc_error *error)
{
    struct krc_membership *member = job->client->cluster.member;
    struct krc_committed_offset *list = calloc(member->owned_count + 1, sizeof *list);
    if (list == NULL)
        return krc_fail_nomem(error, member->owned_count * sizeof *list);
    size_t count = gather_new(member, list);
    uint64_t asked = member->given;
    int rc = krc_client_fetch_committed(job->client, list, count, error);
    for (size_t i = 0; i < count; i++) {
        struct krc_owned_partition *owned =
            krc_member_find(member, list[i].topic, list[i].partition);
        if (rc >= 0 && owned != NULL && owned->phase == KRC_PARTITION_ASSIGNED &&
            owned->number <= asked)
            begin(job, owned, &list[i]);
        free(list[i].metadata);
    }
    free(list);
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

int krc_job_join_group(struct krc_replay_job *job, krc_error *error)
{
    const krc_replay_options *options = job->run->options;
    struct krc_client *client = job->client;
    KRC_TRY(krc_client_join(client, options->topics, options->topic_count, error));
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
    if (member->state == KRC_MEMBER_REFUSED)
        return krc_member_explain(member, error);
    if (member->changes == job->seen_member_changes && !krc_job_retakes(job))
        return KRC_OK;
    job->seen_member_changes = member->changes;
    return job->run->protocol->rebalance(job, error);
}

bool krc_job_has_read_all(const struct krc_replay_job *job)
{
    const struct krc_membership *member = job->client->cluster.member;
    return !job->run->options->follow && job->count == 0 && job->retake_ms == 0 &&
           member->owned_count > 0 && member->owned_count == member->assigned_count &&
           member->state == KRC_MEMBER_STABLE && member->changes == job->seen_member_changes &&
           !krc_member_checks_unassigned(member);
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
