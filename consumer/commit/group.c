/*
 * Commits offsets to a group in the cluster, and records the result when the response has arrived.
 * In two cases, krc first fetches the group's current offsets: if an offset must not overwrite
 * another client's commit (it is "tentative", see offsets/work.h), and before a partition's offset
 * is copied from an offset store for the first time.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "consumer/private.h"

struct krc_group_job {
    krc *handle;
    /* True if the commit copies offsets from the offset store, false if only the group stores
     * offsets. */
    bool mirrors;
    struct krc_group_commit commit;
    krc_committed_fn *done; /* called with the commit's result; may be NULL */
    void *arg;
    int64_t deadline_ms; /* when the commit times out; 0 until the next poll sets it */
    /* For each entry, the state of its partition when the commit began. */
    struct krc_commit_stamp *stamps;
    /* For each entry, a query for the group's current offset, which is IDLE if the entry needs no
     * such check.  The array is NULL if no entry needs a check. */
    struct krc_partition_query *checks;
    struct krc_commit_entry entries[];
};

bool krc_commits_to_group(const krc *handle)
{
    return handle->client != NULL && handle->config->group_id[0] != '\0' &&
           (handle->store == NULL || handle->config->group_commit);
}

bool krc_assigned_is_deleted(const struct krc_assigned_partition *assigned)
{
    return assigned->is_deleted &&
           assigned->place.partition >= krc_topic_live_partitions(assigned->topic);
}

/*
 * Fills the partition's entry.  Returns false if there is nothing to send: there is no offset, the
 * group has it already, or the topic was deleted or recreated.
 */
static bool fill_entry(const struct krc_assigned_partition *assigned, bool mirrors,
                       struct krc_commit_entry *entry)
{
    const struct krc_offsets *o = &assigned->tracker.offsets;
    const struct krc_work_mark *mark = &assigned->committing.mark;
    int64_t offset = mirrors ? krc_work_committed_offset(&assigned->work) : mark->offset;
    if ((mirrors && o->position < 0 && assigned->work.pinned < 0) || offset < 0 ||
        krc_assigned_is_deleted(assigned) ||
        krc_uuid_differs(&assigned->place.topic_id, &assigned->topic->id) ||
        (mirrors && offset == assigned->mirrored_offset))
        return false;
    *entry = (struct krc_commit_entry){.topic = assigned->topic,
                                       .partition = assigned->place.partition,
                                       .offset = offset,
                                       .epoch = mirrors ? krc_offsets_epoch_before(o, offset)
                                                        : mark->epoch};
    return true;
}

static int by_topic(const void *left, const void *right)
{
    const struct krc_commit_entry *a = left, *b = right;
    int order = strcmp(a->topic->name, b->topic->name);
    return order != 0 ? order : (a->partition > b->partition) - (a->partition < b->partition);
}

static struct krc_assigned_partition *assigned_of(const struct krc_group_job *job, size_t i)
{
    return krc_find_assigned(job->handle, job->entries[i].topic->name, job->entries[i].partition);
}

static int add_entries(struct krc_group_job *job, enum krc_commit_scope scope, krc_error *error)
{
    krc *handle = job->handle;
    struct krc_commit_entry *entries = job->entries;
    size_t *count = &job->commit.count;
    if (job->mirrors)
        for (const struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
            *count += fill_entry(a, true, &entries[*count]);
    else if (krc_choose_commits(handle, scope) > 0)
        for (const struct krc_assigned_partition *a = handle->changed; a != NULL;
             a = a->next_changed)
            *count += fill_entry(a, false, &entries[*count]);
    qsort(entries, *count, sizeof *entries, by_topic);
    for (size_t i = 0; i < *count; i++) {
        const struct krc_assigned_partition *assigned = assigned_of(job, i);
        job->stamps[i] = krc_assigned_stamp(assigned, scope);
        entries[i].is_unowned = assigned->named.is_temporary;
        if (scope != KRC_COMMIT_NAMED || assigned->named.metadata == NULL)
            continue;
        struct krc_bytes metadata = krc_bytes_of(assigned->named.metadata);
        const char *copy = krc_arena_text(&job->commit.arena, metadata);
        if (copy == NULL)
            return krc_fail_nomem(error, metadata.len);
        entries[i].metadata = krc_bytes_of(copy);
        entries[i].metadata.len += assigned->named.sends_nul;
    }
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

static int new_job(krc *handle, size_t count, struct krc_group_job **out, krc_error *error)
{
    size_t size = sizeof(struct krc_group_job) + count * sizeof(struct krc_commit_entry);
    struct krc_group_job *job = calloc(1, size);
    if (job == NULL)
        return krc_fail_nomem(error, size);
    job->handle = handle;
    job->mirrors = handle->store != NULL;
    job->commit.entries = job->entries;
    job->commit.member = committing_member(handle);
    job->commit.coordinator = krc_coordinator_of(&handle->client->cluster.coordinators, KRC_GROUP,
                                                 handle->config->group_id);
    job->stamps = calloc(count + 1, sizeof *job->stamps);
    *out = job;
    return job->stamps == NULL || job->commit.coordinator == NULL ? krc_fail_nomem(error, size)
                                                                  : KRC_OK;
}

static void drop_checks(struct krc_group_job *job)
{
    for (size_t i = 0; job->checks != NULL && i < job->commit.count; i++)
        krc_query_drop(&job->checks[i]);
    free(job->checks);
    job->checks = NULL;
}

static void free_job(struct krc_group_job *job)
{
    if (job == NULL)
        return;
    krc_group_commit_end(&job->commit);
    drop_checks(job);
    free(job->stamps);
    free(job);
}

/* ---- Sending -------------------------------------------------------------------------------- */

/*
 * Sends the commit at once, because the application may be busy for a long time before its next
 * poll.  `link.now_ms` also records when the loop last ran, so it is restored afterwards.
 */
static int send_entries(struct krc_group_job *job, krc_error *error)
{
    struct krc_client *client = job->handle->client;
    struct krc_cluster *cluster = &client->cluster;
    int64_t turned_ms = cluster->link.now_ms;
    if (job->commit.count == 0) {
        job->commit.request.state = KRC_REQUEST_DONE;
        krc_loop_wake(client->loop);
        return KRC_OK;
    }
    KRC_TRY(krc_group_commit_begin(&job->commit, &cluster->requests, error));
    cluster->link.now_ms = krc_loop_now_ms();
    krc_requests_tick(&cluster->requests);
    cluster->link.now_ms = turned_ms;
    return KRC_OK;
}

static bool needs_check(const struct krc_group_job *job,
                        const struct krc_assigned_partition *assigned)
{
    if (!job->mirrors)
        return assigned->committing.is_tentative;
    return assigned != NULL && !assigned->was_compared && !job->handle->noted_rewind;
}

static int check_or_send(struct krc_group_job *job, krc_error *error)
{
    for (size_t i = 0; i < job->commit.count; i++) {
        if (!needs_check(job, assigned_of(job, i)))
            continue;
        if (job->checks == NULL &&
            (job->checks = calloc(job->commit.count, sizeof *job->checks)) == NULL)
            return krc_fail_nomem(error, job->commit.count * sizeof *job->checks);
        job->checks[i] = (struct krc_partition_query){.type = KRC_QUERY_COMMITTED,
                                                      .topic = job->entries[i].topic,
                                                      .partition = job->entries[i].partition};
        krc_query_ask(&job->handle->client->cluster.queries, &job->checks[i]);
    }
    return job->checks == NULL ? send_entries(job, error) : KRC_OK;
}

/*
 * Returns whether all checks have ended.  A check that would need a retry, such as for an offset in
 * an open transaction, counts as failed, unless the coordinator has only moved or is loading.
 */
static bool is_checked(const struct krc_group_job *job)
{
    for (size_t i = 0; i < job->commit.count; i++) {
        const struct krc_partition_query *q = &job->checks[i];
        bool is_refused = q->last_error != 0 && !krc_coordinator_moved(q->last_error) &&
                          q->last_error != KRC_KAFKA_COORDINATOR_LOAD_IN_PROGRESS;
        if (q->state != KRC_QUERY_IDLE && q->state != KRC_QUERY_DONE && !is_refused)
            return false;
    }
    return true;
}

/*
 * Warns, once, if copying the store's offset rewinds the group.  The offset store is authoritative,
 * so its offset is sent even if the group is ahead.
 */
static void compare_with_group(const struct krc_group_job *job, size_t i)
{
    krc *handle = job->handle;
    const struct krc_partition_query *q = &job->checks[i];
    struct krc_assigned_partition *assigned = assigned_of(job, i);
    char text[440];
    if (assigned != NULL)
        assigned->was_compared = true;
    if (q->state != KRC_QUERY_DONE || q->rc < 0 || q->offset <= job->entries[i].offset ||
        handle->noted_rewind)
        return;
    handle->noted_rewind = true;
    snprintf(text, sizeof text,
             "--commit (commit.to.group) moves group %.150s back from offset %lld to %lld in "
             "partition %d, and does so wherever the offset store is behind the group; if an "
             "application uses that group, give this reader a group of its own",
             handle->config->group_id, (long long)q->offset, (long long)job->entries[i].offset,
             (int)q->partition);
    krc_note_kind(handle, KRC_KIND_OTHER_START, q->topic->name, text);
}

/* Decides, from the group's current offset, whether to commit an entry.  Returns 1 to send the
 * entry, 0 to drop it, or an error. */
static int judge_entry(struct krc_group_job *job, size_t i, krc_error *error)
{
    const struct krc_partition_query *q = &job->checks[i];
    const struct krc_membership *member = job->commit.member;
    struct krc_assigned_partition *assigned = assigned_of(job, i);
    bool is_ours = assigned != NULL && assigned->opening == job->stamps[i].opening;
    if (q->state == KRC_QUERY_IDLE)
        return is_ours || member == NULL
                   ? 1
                   : krc_fail(error, KRC_E_FENCED,
                              "partitions were revoked before their offsets were committed");
    if (!is_ours || q->state != KRC_QUERY_DONE || q->rc < 0 ||
        (member != NULL && !krc_member_owns(member, q->topic, q->partition)))
        return 0;
    if (q->offset < 0 || q->offset == krc_work_committed_offset(&assigned->work))
        return 1;
    krc_work_foreign(&assigned->work);
    return 0;
}

static int send_checked(struct krc_group_job *job, krc_error *error)
{
    size_t kept = 0;
    for (size_t i = 0; i < job->commit.count; i++) {
        if (job->mirrors)
            compare_with_group(job, i);
        int is_kept = job->mirrors ? 1 : judge_entry(job, i, error);
        KRC_TRY(is_kept);
        job->entries[kept] = job->entries[i];
        job->stamps[kept] = job->stamps[i];
        kept += (size_t)is_kept;
    }
    drop_checks(job);
    job->commit.count = kept;
    return send_entries(job, error);
}

/* ---- The result ----------------------------------------------------------------------------- */

/*
 * Returns whether only the offsets of deleted topics were refused.  For a member, this is not a
 * failure: it did not choose its partitions, and continues with the others.
 */
static bool lacks_only_deleted(const struct krc_group_job *job)
{
    for (size_t i = 0; i < job->commit.count; i++)
        if (!job->entries[i].is_dropped &&
            (!job->commit.is_answered || job->entries[i].error_code != 0))
            return false;
    return true;
}

/*
 * Records the commit's result in each partition.  A partition that was unassigned, seeked or reset
 * meanwhile ignores the commit.
 */
static int note_result(struct krc_group_job *job, krc_error *error)
{
    int rc = job->commit.request.rc;
    if (rc < 0)
        rc = krc_group_commit_explain(&job->commit, error);
    for (size_t i = 0; i < job->commit.count; i++) {
        struct krc_assigned_partition *assigned = assigned_of(job, i);
        bool committed = rc >= 0 || (rc == KRC_E_REFUSED && job->commit.is_answered &&
                                     job->entries[i].error_code == 0);
        krc_error illegal;
        if (assigned == NULL || assigned->opening != job->stamps[i].opening)
            continue;
        assigned->is_deleted = job->entries[i].is_dropped;
        if (!committed)
            continue;
        assigned->mirrored_offset = job->entries[i].offset;
        if (job->mirrors)
            continue;
        krc_history_committed(&assigned->history, &assigned->history,
                              &(struct krc_commit_position){.offset = job->entries[i].offset});
        int noted =
            krc_assigned_committed(assigned, job->stamps[i], job->entries[i].offset, &illegal);
        if (noted < 0 && rc >= 0)
            *error = illegal;
        rc = rc < 0 ? rc : noted;
    }
    if (rc != KRC_E_REFUSED || job->commit.member == NULL || !lacks_only_deleted(job))
        return rc;
    krc_note_kind(job->handle, KRC_KIND_COMMIT_FAILED, "", error->message);
    return KRC_OK;
}

static void end_revocations(krc *handle)
{
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        if (a->revocation == KRC_REVOKE_COMMITTING)
            a->revocation = KRC_REVOKE_TRIED;
}

/*
 * Ends the commit and calls its callback.  Either the response has arrived, or `rc` is negative and
 * `error` says why krc has given up.
 */
static int end_job(krc *handle, int rc, krc_error *error)
{
    struct krc_group_job *job = handle->group_job;
    handle->group_job = NULL;
    if (rc >= 0)
        rc = note_result(job, error);
    if (job->commit.count > 0)
        krc_stats_count_group_commit(handle->config->stats, rc);
    end_revocations(handle);
    error->code = rc < 0 ? rc : KRC_OK;
    bool was_in_callback = handle->in_callback;
    handle->in_callback = true;
    if (job->done != NULL)
        job->done(job->arg, error);
    handle->in_callback = was_in_callback;
    free_job(job);
    return rc;
}

/*
 * Ends the commit if it has a result.  Then returns true, after calling `done` and setting `*rc`.
 */
static bool is_over(krc *handle, int *rc, krc_error *error)
{
    struct krc_group_job *job = handle->group_job;
    int sent = job != NULL && job->checks != NULL && is_checked(job) ? send_checked(job, error) : 0;
    if (job == NULL || (sent >= 0 && job->commit.request.state != KRC_REQUEST_DONE))
        return false;
    krc_client_finished(handle->client);
    *rc = end_job(handle, sent, error);
    return true;
}

/*
 * Fails the commit if its deadline has passed.  It uses the time of the loop's last run, because a
 * response that has arrived since then is still unread.
 */
static bool has_expired(krc *handle, int *rc, krc_error *error)
{
    struct krc_group_job *job = handle->group_job;
    int64_t timeout_ms = handle->config->api_timeout_ms;
    if (job != NULL && job->deadline_ms == 0)
        job->deadline_ms = krc_loop_now_ms() + timeout_ms;
    if (job == NULL || handle->client->cluster.link.now_ms < job->deadline_ms)
        return false;
    *rc = krc_fail(error, KRC_E_TIMEOUT,
                   "the group coordinator did not accept a commit within %lld ms "
                   "(default.api.timeout.ms)",
                   (long long)timeout_ms);
    end_job(handle, *rc, error);
    return true;
}

static bool has_partition(const struct krc_assigned_partition *assigned)
{
    const struct krc_group_job *job = assigned->krc->group_job;
    struct krc_commit_entry key = {.topic = assigned->topic,
                                   .partition = assigned->place.partition};
    return !job->mirrors &&
           bsearch(&key, job->entries, job->commit.count, sizeof key, by_topic) != NULL;
}

int krc_group_job_wait(krc *handle, krc_error *error)
{
    krc_error why = {0};
    int64_t deadline_ms = krc_loop_now_ms() + handle->config->api_timeout_ms;
    int rc = KRC_OK;
    while (handle->group_job != NULL && !is_over(handle, &rc, &why)) {
        int waited = krc_client_finish(handle->client, deadline_ms,
                                       "the group coordinator did not answer", &why);
        if (waited < 0)
            rc = end_job(handle, waited, &why);
    }
    if (rc < 0 && error != NULL)
        *error = why;
    return rc;
}

static void forget(krc *handle)
{
    free_job(handle->group_job);
    handle->group_job = NULL;
}

static void advance(krc *handle)
{
    krc_error why = {0};
    int rc = KRC_OK;
    if ((is_over(handle, &rc, &why) || has_expired(handle, &rc, &why)) && rc < 0)
        krc_note_kind(handle, KRC_KIND_COMMIT_FAILED, "", why.message);
    if (handle->must_mirror && handle->group_job == NULL)
        krc_mirror_to_group(handle);
}

static const struct krc_group_job_ops ops = {advance, has_partition, forget};

int krc_group_job_begin(krc *handle, enum krc_commit_scope scope, krc_committed_fn *done, void *arg,
                        krc_error *error)
{
    struct krc_group_job *job = NULL;
    if (handle->group_job != NULL || handle->awaits_commit)
        return krc_fail(error, KRC_E_BUSY, "a commit is in progress");
    handle->group_job_ops = &ops;
    int rc = new_job(handle, handle->assigned_count, &job, error);
    if (rc >= 0) {
        job->done = done;
        job->arg = arg;
        rc = add_entries(job, scope, error);
    }
    if (rc >= 0)
        rc = check_or_send(job, error);
    if (rc >= 0 && !job->mirrors)
        handle->last_scope = scope;
    if (rc >= 0)
        handle->group_job = job;
    else
        free_job(job);
    return rc;
}

static void copy_entries(struct krc_group_job *job, const struct krc_commit_entry *entries,
                         size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (entries[i].offset >= 0)
            job->entries[job->commit.count++] = entries[i];
    qsort(job->entries, job->commit.count, sizeof *entries, by_topic);
    for (size_t i = 0; i < job->commit.count; i++) {
        const struct krc_assigned_partition *assigned = assigned_of(job, i);
        if (assigned != NULL)
            job->stamps[i] = krc_assigned_stamp(assigned, KRC_COMMIT_ALL);
    }
}

int krc_group_job_send(krc *handle, const struct krc_commit_entry *entries, size_t count,
                       krc_committed_fn *done, void *arg, krc_error *error)
{
    struct krc_group_job *job = NULL;
    handle->group_job_ops = &ops;
    int rc = new_job(handle, count, &job, error);
    if (rc >= 0) {
        job->done = done;
        job->arg = arg;
        copy_entries(job, entries, count);
        rc = check_or_send(job, error);
    }
    if (rc >= 0)
        handle->group_job = job;
    else
        free_job(job);
    return rc;
}

/* The store is authoritative, so a failure to copy its offsets to the group is only a note. */
void krc_mirror_to_group(krc *handle)
{
    krc_error error;
    if (handle->mirror != NULL) {
        handle->mirror->send(handle);
        return;
    }
    handle->must_mirror = handle->group_job != NULL;
    if (!handle->must_mirror && krc_group_job_begin(handle, KRC_COMMIT_ALL, NULL, NULL, &error) < 0)
        krc_note_kind(handle, KRC_KIND_COMMIT_FAILED, "", error.message);
}
