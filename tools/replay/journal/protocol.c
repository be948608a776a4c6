/*
 * The commit protocol in which the partitions' journals decide whether a commit counts.  A job
 * passes their confirmations on to the group, and ends the writers that have waited for their last
 * one.
 */
#include "base/mirror_mark.h"
#include "kafka/cluster/cluster.h"
#include "replay/job.h"
#include "replay/journal/rewrite.h"
#include "replay/journal/writer.h"
#include "replay/start_notes.h"
#include "util/cleanup.h"

enum { GROUP_COMMITS_APART_MS = 500, GROUP_RETRY_MS = 5000 };

/* NULL: the group has the writer's offset, or must not get it. */
static struct krc_topic *topic_to_note(const struct krc_partition_writer *w)
{
    struct krc_cluster *cluster = &w->client->cluster;
    if (w->confirmed.offset == w->noted_offset || w->rc == KRC_E_FENCED ||
        krc_writer_has_lost_topic(w))
        return NULL;
    struct krc_topic *topic =
        krc_topic_with_partition(&cluster->metadata, w->place.topic, w->place.partition);
    bool may_commit =
        topic != NULL && krc_same_or_unknown(&topic->id, &w->confirmed.topic_id) &&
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
    const struct krc_mirror_mark mark =
        krc_mirror_mark_of(KRC_MIRROR_OF_OUTPUT, job->run->options->to);
    if (entries == NULL || commit.coordinator == NULL)
        return krc_fail_nomem(error, job->count * sizeof *entries);
    for (size_t i = 0; i < job->count; i++) {
        struct krc_partition_writer *w = job->writers[i];
        struct krc_topic *topic = topic_to_note(w);
        if (topic == NULL)
            continue;
        entries[commit.count++] = (struct krc_commit_entry){
            topic, w->place.partition, w->confirmed.offset, .epoch = w->confirmed.epoch,
            .metadata = krc_bytes_of(mark.text)};
        w->noted_offset = w->confirmed.offset;
        krc_warn_if_group_moves_back(w, w->noted_offset);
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
    krc_error_in(&error,
                 "the offsets of group %.200s could not be updated, and stay behind the bucket",
                 run->config->group_id);
    if (run->options->follow || run->options->join)
        krc_run_note_kind(run, KRC_KIND_COMMIT_FAILED, "", error.message);
    else
        krc_run_fail(run, rc, &error);
}

static bool has_group(const struct krc_replay_job *job)
{
    const struct krc_replay_run *run = job->run;
    return job->client != NULL && (run->options->join || run->config->group_commit) &&
           !run->group_unreachable;
}

static void confirm(struct krc_replay_job *job, size_t waiting_max)
{
    struct krc_partition_writer *ended = NULL, **last = &ended;
    size_t waiting = 0;
    krc_error error = {0};
    krc_pool_watch(job->run->output.journals->site.pool);
    for (size_t i = 0; i < job->count; i++)
        waiting += job->writers[i]->is_done;
    for (size_t i = 0; i < job->count; i++) {
        struct krc_partition_writer *w = job->writers[i];
        krc_run_show_life(job->run);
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

/* ---- In a group ------------------------------------------------------------------------------ */

/* Their last commits go to the bucket together. */
static void end_revoked(struct krc_replay_job *job)
{
    const struct krc_membership *member = job->client->cluster.member;
    for (size_t i = 0; i < member->owned_count; i++) {
        struct krc_partition_writer *writer = krc_job_writer_of(job, &member->owned[i]);
        if (writer != NULL && member->owned[i].phase == KRC_PARTITION_REVOKING)
            krc_job_end_soon(job, writer);
        if (krc_loop_is_overdue(job->client->loop))
            krc_loop_run(job->client->loop, 0);
    }
    confirm(job, 0);
}

/* A former owner that was suspended while it took a partition over may fence the present one.  So a
 * fenced member takes it again, unless a heartbeat has meanwhile told it that it is the former one. */
static bool is_to_take(const struct krc_replay_job *job, const struct krc_owned_partition *owned,
                       bool retakes)
{
    return owned->phase == KRC_PARTITION_ASSIGNED ||
           (retakes && krc_job_writer_of(job, owned) == NULL);
}

static int begin_in_bucket(struct krc_replay_job *job, bool retakes, krc_error *error)
{
    struct krc_membership *member = job->client->cluster.member;
    KRC_AUTO_PTR(free)
    struct krc_replay_partition *list = calloc(member->owned_count + 1, sizeof *list);
    size_t count = 0;
    if (list == NULL)
        return krc_fail_nomem(error, member->owned_count * sizeof *list);
    if (retakes)
        job->retake_ms = 0;
    for (size_t i = 0; i < member->owned_count; i++)
        if (is_to_take(job, &member->owned[i], retakes))
            list[count++] = (struct krc_replay_partition){member->owned[i].topic->name,
                                                          .partition = member->owned[i].partition};
    KRC_TRY(
        KRC_AWAY(job->client, krc_journals_claim(job->run->output.journals, list, count, error)));
    for (size_t i = 0; i < member->owned_count && job->run->state == KRC_RUN_GOES_ON; i++) {
        struct krc_owned_partition *owned = &member->owned[i];
        if (!is_to_take(job, owned, retakes))
            continue;
        if (owned->phase == KRC_PARTITION_ASSIGNED)
            krc_member_confirm(owned);
        krc_job_begin(job, owned->topic, owned->partition, KRC_STORED, KRC_NO_END, NULL);
    }
    return KRC_OK;
}

static int rebalance(struct krc_replay_job *job, krc_error *error)
{
    bool retakes = krc_job_retakes(job);
    end_revoked(job);
    krc_job_release_leaving(job);
    return begin_in_bucket(job, retakes, error);
}

static int fenced(struct krc_replay_job *job, const struct krc_topic_partition *place,
                  krc_error *error)
{
    (void)error;
    if (place != NULL)
        job->retake_ms = krc_loop_now_ms() + job->run->config->heartbeat_interval_ms;
    return KRC_OK;
}

/* The writer has read on, so only a new one can write the missing files of its commit again. */
static int postpone(struct krc_replay_job *job, const struct krc_partition_writer *w,
                    krc_error *error)
{
    if (w->journal == NULL || !krc_journal_is_repairable(w->journal))
        return 0;
    if (job->run->options->join)
        job->retake_ms = krc_loop_now_ms();
    else
        KRC_TRY(krc_run_postpone(job->run, &w->place, error));
    return 1;
}

/* ---- The table ------------------------------------------------------------------------------- */

/* Whoever takes a journal over recovers it.  Those of all partitions begin at once. */
static int recover(struct krc_replay_run *run, krc_error *error)
{
    const krc_replay_options *o = run->options;
    if (krc_run_retries(run, KRC_E_IO))
        run->output.target.storage->patience = KRC_WAITS_FOR_SERVER;
    return krc_journals_claim(run->output.journals, o->partitions, o->partition_count, error);
}

const struct krc_commit_ops krc_journal_protocol = {
    .recover = recover,
    .claim = krc_run_take_journal,
    .take_over = krc_writer_take_journal,
    .begin_repair = krc_rewrite_begin,
    .repair = krc_rewrite_next,
    .submit = krc_writer_send_to_journal,
    .settle = krc_writer_settle,
    .release = krc_writer_release_journal,
    .confirm = confirm,
    .postpone = postpone,
    .fenced = fenced,
    .rebalance = rebalance,
};
