/*
 * Sends a commit to the group in the cluster, and records the result when the response has arrived.
 * In three cases, krc first fetches the group's current offsets: if an offset must not overwrite
 * another client's commit (it is "tentative", see offsets/work.h), before a partition's offset is
 * copied from an offset store for the first time, and for a renewal, which sends them back.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "consumer/commit/private.h"

struct check {
    struct krc_partition_query query;
    char *metadata; /* only a renewal asks for it */
};

/* Both arrays have an element for each offset of the job. */
struct krc_group_send {
    struct krc_group_commit commit;
    /* In the state CHECKING, the queries for the group's current offsets.  A query is IDLE if its
     * offset needs no check. */
    struct check *checks;
    struct krc_commit_entry entries[];
};

static int by_topic(const void *left, const void *right)
{
    const struct krc_chosen_offset *a = left, *b = right;
    int order = strcmp(a->topic->name, b->topic->name);
    return order != 0 ? order : (a->partition > b->partition) - (a->partition < b->partition);
}

/* Returns the offset's partition, or NULL if it was unassigned or reopened since the commit began. */
static struct krc_assigned_partition *find_again(const krc *handle,
                                                 const struct krc_chosen_offset *chosen)
{
    struct krc_assigned_partition *assigned =
        krc_find_assigned(handle, chosen->topic->name, chosen->partition);
    return assigned != NULL && assigned->opening == chosen->opening ? assigned : NULL;
}

bool krc_send_covers(const struct krc_assigned_partition *assigned)
{
    const struct krc_commit_job *job = krc_machine_of(assigned->krc)->sender;
    struct krc_chosen_offset key = {.topic = assigned->topic,
                                    .partition = assigned->place.partition};
    return job != NULL && job->scope != KRC_COMMIT_COPY && job->scope != KRC_COMMIT_RENEWAL &&
           job->count > 0 && bsearch(&key, job->offsets, job->count, sizeof key, by_topic) != NULL;
}

static void drop_checks(struct krc_commit_job *job)
{
    for (size_t i = 0; job->send->checks != NULL && i < job->count; i++) {
        krc_query_drop(&job->send->checks[i].query);
        free(job->send->checks[i].metadata);
    }
    free(job->send->checks);
    job->send->checks = NULL;
}

void krc_send_free(struct krc_commit_job *job)
{
    if (job->send == NULL)
        return;
    krc_group_commit_end(&job->send->commit);
    drop_checks(job);
    free(job->send);
    job->send = NULL;
}

/* ---- Sending -------------------------------------------------------------------------------- */

/*
 * Sends the commit at once, because the application may be busy for a long time before its next
 * poll.  `link.now_ms` also records when the loop last ran, so it is restored afterwards.
 */
static int send_entries(krc *handle, struct krc_commit_job *job)
{
    struct krc_group_commit *commit = &job->send->commit;
    struct krc_cluster *cluster = &handle->client->cluster;
    int64_t turned_ms = cluster->link.now_ms;
    krc_commit_job_step(krc_machine_of(handle), job, KRC_JOB_ON_SEND);
    commit->count = job->count;
    if (job->count == 0) {
        commit->request.state = KRC_REQUEST_DONE;
        return KRC_OK;
    }
    KRC_TRY(krc_group_commit_begin(commit, &cluster->requests, &job->result));
    cluster->link.now_ms = krc_loop_now_ms();
    krc_requests_tick(&cluster->requests);
    cluster->link.now_ms = turned_ms;
    return KRC_OK;
}

static int ask_for_offset(krc *handle, struct krc_commit_job *job, size_t i)
{
    struct krc_group_send *send = job->send;
    if (job->state != KRC_JOB_CHECKING) {
        if ((send->checks = calloc(job->count, sizeof *send->checks)) == NULL)
            return krc_fail_nomem(&job->result, job->count * sizeof *send->checks);
        krc_commit_job_step(krc_machine_of(handle), job, KRC_JOB_ON_CHECK);
    }
    struct check *check = &send->checks[i];
    check->query = (struct krc_partition_query){
        .type = KRC_QUERY_COMMITTED,
        .topic = job->offsets[i].topic,
        .partition = job->offsets[i].partition,
        .metadata = job->scope == KRC_COMMIT_RENEWAL ? &check->metadata : NULL};
    krc_query_ask(&handle->client->cluster.queries, &check->query);
    return KRC_OK;
}

static int fill_entry(struct krc_commit_job *job, size_t i)
{
    const struct krc_chosen_offset *chosen = &job->offsets[i];
    struct krc_commit_entry *entry = &job->send->entries[i];
    *entry = (struct krc_commit_entry){.topic = chosen->topic,
                                       .partition = chosen->partition,
                                       .offset = chosen->mark.offset,
                                       .epoch = chosen->mark.epoch,
                                       .is_unowned = chosen->assigned != NULL &&
                                                     chosen->assigned->is_temporary};
    if (chosen->metadata == NULL)
        return KRC_OK;
    const char *copy = krc_arena_text(&job->send->commit.arena, krc_bytes_of(chosen->metadata));
    if (copy == NULL)
        return krc_fail_nomem(&job->result, strlen(chosen->metadata));
    entry->metadata = krc_bytes_of(copy);
    entry->metadata.len += chosen->sends_nul;
    return KRC_OK;
}

/*
 * Returns the membership to commit with, or NULL.  Before its first generation, a member that
 * commits manually commits like a client outside the group.
 */
static struct krc_membership *committing_member(const krc *handle)
{
    struct krc_membership *member = krc_member_of(handle);
    bool is_outside = member != NULL && member->epoch <= 0 && member->owned_count == 0;
    return is_outside && handle->config->commits_manually ? NULL : member;
}

int krc_send_begin(krc *handle, struct krc_commit_job *job)
{
    size_t size = sizeof(struct krc_group_send) + job->count * sizeof(struct krc_commit_entry);
    struct krc_coordinator *coordinator = krc_coordinator_of(&handle->client->cluster.coordinators,
                                                             KRC_GROUP, handle->config->group_id);
    if (coordinator == NULL || (job->send = calloc(1, size)) == NULL)
        return krc_fail_nomem(&job->result, size);
    /* A renewal is never repeated, because each delay gives another client time to commit. */
    job->send->commit = (struct krc_group_commit){.once = job->scope == KRC_COMMIT_RENEWAL,
                                                  .member = committing_member(handle),
                                                  .coordinator = coordinator,
                                                  .entries = job->send->entries};
    if (job->count > 1)
        qsort(job->offsets, job->count, sizeof *job->offsets, by_topic);
    for (size_t i = 0; i < job->count; i++) {
        KRC_TRY(fill_entry(job, i));
        if (job->offsets[i].needs_check)
            KRC_TRY(ask_for_offset(handle, job, i));
    }
    return job->state == KRC_JOB_CHECKING ? KRC_OK : send_entries(handle, job);
}

/* ---- Checking ------------------------------------------------------------------------------- */

/* A query that would need a retry, such as for an offset in an open transaction, counts as failed, unless
 * the coordinator has only moved or is loading. */
static bool is_over(const struct krc_partition_query *query)
{
    bool is_refused = query->last_error != 0 && !krc_coordinator_moved(query->last_error) &&
                      query->last_error != KRC_KAFKA_COORDINATOR_LOAD_IN_PROGRESS;
    return query->state == KRC_QUERY_IDLE || query->state == KRC_QUERY_DONE || is_refused;
}

static bool is_checked(const struct krc_commit_job *job)
{
    for (size_t i = 0; i < job->count; i++)
        if (!is_over(&job->send->checks[i].query))
            return false;
    return true;
}

/*
 * Warns, once, if copying the store's offset rewinds the group.  The offset store is authoritative,
 * so its offset is sent even if the group is ahead.
 */
static void note_rewind(krc *handle, const struct krc_partition_query *q, int64_t offset)
{
    char text[440];
    if (q->state != KRC_QUERY_DONE || q->rc < 0 || q->offset <= offset ||
        handle->commits.noted_rewind)
        return;
    handle->commits.noted_rewind = true;
    snprintf(text, sizeof text,
             "--commit (commit.to.group) moves group %.150s back from offset %lld to %lld in "
             "partition %d, and does so wherever the offset store is behind the group; if an "
             "application uses that group, give this reader a group of its own",
             handle->config->group_id, (long long)q->offset, (long long)offset, (int)q->partition);
    krc_note_kind(handle, KRC_KIND_OTHER_START, q->topic->name, text);
}

/* Makes a renewal send what the group has.  Returns 0 if it has no offset, and otherwise 1 or an error. */
static int take_for_renewal(struct krc_commit_job *job, size_t i)
{
    const struct check *check = &job->send->checks[i];
    struct krc_commit_entry *entry = &job->send->entries[i];
    struct krc_bytes metadata = {(const uint8_t *)check->metadata, check->query.metadata_len};
    entry->offset = check->query.offset;
    entry->epoch = check->query.found_epoch;
    if (entry->offset < 0 || check->metadata == NULL)
        return entry->offset >= 0;
    metadata.data = (const uint8_t *)krc_arena_text(&job->send->commit.arena, metadata);
    entry->metadata = metadata;
    return metadata.data != NULL ? 1 : krc_fail_nomem(&job->result, metadata.len);
}

/* A truncation makes the partition forget its committed offset, but the group still has that offset. */
static bool is_own_offset(const struct krc_assigned_partition *assigned, int64_t offset)
{
    const struct krc_start *loaded = &assigned->tracker.stored;
    if (offset == krc_work_committed_offset(&assigned->work))
        return true;
    return assigned->last_commit >= 0 ? offset == assigned->last_commit
                                      : loaded->found && offset == loaded->offset;
}

/* Decides, from the group's current offset, whether to commit an offset.  Returns 1 to send it, 0
 * to drop it, or an error. */
static int judge_offset(krc *handle, struct krc_commit_job *job, size_t i)
{
    const struct krc_partition_query *q = &job->send->checks[i].query;
    const struct krc_membership *member = job->send->commit.member;
    struct krc_assigned_partition *assigned = find_again(handle, &job->offsets[i]);
    if (job->scope == KRC_COMMIT_COPY) {
        note_rewind(handle, q, job->offsets[i].mark.offset);
        return 1;
    }
    if (q->state == KRC_QUERY_IDLE)
        return assigned != NULL || member == NULL
                   ? 1
                   : krc_fail(&job->result, KRC_E_FENCED, KRC_REVOKED_FIRST);
    if (assigned == NULL || q->state != KRC_QUERY_DONE || q->rc < 0 ||
        (member != NULL && !krc_member_owns(member, q->topic, q->partition)))
        return 0;
    bool precedes_records = assigned->chosen.is_step || assigned->chosen.occasion == KRC_AT_START;
    if (krc_has_producer(handle) && (assigned->work.has_delivered || !precedes_records))
        return 0; /* a transactional producer may be committing by now */
    if (job->scope == KRC_COMMIT_RENEWAL) {
        assigned->was_committed = q->offset < 0;
        return take_for_renewal(job, i);
    }
    if (q->offset < 0 || is_own_offset(assigned, q->offset))
        return 1;
    krc_work_foreign(&assigned->work);
    return 0;
}

static int send_checked(krc *handle, struct krc_commit_job *job)
{
    size_t kept = 0;
    for (size_t i = 0; i < job->count; i++) {
        int is_kept = judge_offset(handle, job, i);
        KRC_TRY(is_kept);
        job->send->entries[kept] = job->send->entries[i];
        job->offsets[kept] = job->offsets[i];
        kept += (size_t)is_kept;
    }
    drop_checks(job);
    job->count = kept;
    return send_entries(handle, job);
}

/* ---- The result ----------------------------------------------------------------------------- */

/*
 * Returns whether only the offsets of deleted topics were refused.  For a member or a subscriber,
 * this is not a failure: it did not choose its partitions, and continues with the others.
 */
static bool lacks_only_deleted(const struct krc_commit_job *job)
{
    for (size_t i = 0; i < job->count; i++)
        if (!job->send->entries[i].is_dropped && !job->offsets[i].is_accepted)
            return false;
    return true;
}

static int record_entry(const krc *handle, struct krc_commit_job *job, size_t i)
{
    const struct krc_group_commit *commit = &job->send->commit;
    struct krc_chosen_offset *chosen = &job->offsets[i];
    struct krc_assigned_partition *assigned = chosen->assigned = find_again(handle, chosen);
    int rc = commit->request.rc;
    chosen->is_accepted = rc >= 0 || (rc == KRC_E_REFUSED && commit->is_answered &&
                                      commit->entries[i].error_code == 0);
    if (assigned == NULL)
        return KRC_OK;
    assigned->is_deleted = commit->entries[i].is_dropped;
    assigned->was_committed |= job->scope == KRC_COMMIT_RENEWAL;
    if (!chosen->is_accepted || job->scope == KRC_COMMIT_COPY || job->scope == KRC_COMMIT_RENEWAL)
        return KRC_OK;
    krc_history_committed(&assigned->history, &assigned->history,
                          &(struct krc_commit_position){.offset = chosen->mark.offset});
    return krc_record_commit(chosen, job->scope, &job->result);
}

bool krc_send_is_over(const struct krc_commit_job *job)
{
    return job->send->commit.request.state == KRC_REQUEST_DONE;
}

int krc_send_advance(krc *handle, struct krc_commit_job *job)
{
    const struct krc_group_commit *commit = &job->send->commit;
    if (job->state == KRC_JOB_CHECKING && is_checked(job))
        KRC_TRY(send_checked(handle, job));
    if (!krc_send_is_over(job))
        return 0;
    krc_client_finished(handle->client);
    for (size_t i = 0; i < job->count; i++)
        KRC_TRY(record_entry(handle, job, i));
    int rc = commit->request.rc < 0 ? krc_group_commit_explain(commit, &job->result) : 1;
    bool has_chosen = commit->member == NULL && handle->subscriptions == NULL;
    if (rc != KRC_E_REFUSED || has_chosen || !lacks_only_deleted(job))
        return rc;
    if (!krc_is_upkeep(job->scope))
        krc_note_kind(handle, KRC_KIND_COMMIT_FAILED, "", job->result.message);
    return 1;
}
