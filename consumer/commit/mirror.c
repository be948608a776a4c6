/*
 * Tracks which offsets of the offset store the group lacks, for commit.to.group.
 *
 * The group gets only durable offsets.  A commit inside the application's transaction may still be
 * rolled back, so its offsets are *unproven* until krc has read them back after that transaction.
 */
#include "base/mirror_mark.h"
#include "consumer/commit/private.h"
#include "store/host.h"

enum { REPEAT_MS = 10000, PATIENCE_MS = 5000 };

/* A partition of the store.  It is kept even after the partition is unassigned. */
struct mirrored {
    struct krc_topic *topic;
    int32_t partition;
    uint64_t opening; /* the assigned partition's `opening` when a commit last saw it */
    /* The newest offset that is known to be durable, or -1, with its leader epoch and topic. */
    int64_t offset;
    int32_t epoch;
    struct krc_uuid topic_id;
    int64_t in_group; /* the offset that the group has last accepted; -1: unknown */
    bool was_sent, is_unproven, is_listed;
    struct mirrored *next;
};

struct krc_mirror {
    struct krc_arena memory;
    struct krc_index by_key;
    struct mirrored *listed; /* the partitions that are unproven, or may differ from the group */
    size_t unproven;
    int64_t due_ms;
    int64_t unreadable_ms; /* since when polls have had no chance to read back; 0: they had one */
    bool noted_unreadable;
    int last_result; /* of the newest copy */
    struct krc_mirror_mark mark;
};

static struct mirrored *find_mirrored(const struct krc_mirror *mirror,
                                      const struct krc_topic *topic, int32_t partition)
{
    return krc_index_find(&mirror->by_key, krc_partition_key(topic, partition));
}

static void list_mirrored(struct krc_mirror *mirror, struct mirrored *m, bool is_unproven)
{
    mirror->unproven = mirror->unproven - m->is_unproven + is_unproven;
    m->is_unproven = is_unproven;
    if (m->is_listed)
        return;
    m->is_listed = true;
    m->next = mirror->listed;
    mirror->listed = m;
}

void krc_mirror_free(krc *handle)
{
    krc_index_free(&handle->commits.mirror->by_key);
    krc_arena_free(&handle->commits.mirror->memory);
    free(handle->commits.mirror);
    handle->commits.mirror = NULL;
}

/* ---- Reading back --------------------------------------------------------------------------- */

static int load_unproven(krc *handle, krc_error *error)
{
    struct krc_mirror *mirror = handle->commits.mirror;
    for (struct mirrored *m = mirror->listed; m != NULL; m = m->next) {
        struct krc_stored row = {.offset = -1};
        if (!m->is_unproven)
            continue;
        KRC_TRY(krc_store_load(krc_idle_store(handle), krc_store_group(handle->config),
                               m->topic->name, m->partition, &row, error));
        m->offset = row.offset;
        m->epoch = row.leader_epoch;
        m->topic_id = row.topic_id;
        list_mirrored(mirror, m, false);
    }
    handle->store_backoff_ms = 0;
    return KRC_OK;
}

/* A failure is tried again later.  A brief database lock is normal, and not reported. */
static int prove_offsets(krc *handle, krc_error *error)
{
    krc_error why;
    bool was_open = krc_store_in_transaction(handle->store);
    int rc = load_unproven(handle, &why);
    handle->commits.mirror->unreadable_ms = 0;
    if (rc >= 0)
        return KRC_OK;
    krc_retry_store_later(handle);
    if (was_open && !krc_store_in_transaction(handle->store))
        return krc_return(rc, &why, error);
    if (rc != KRC_E_BUSY)
        krc_note_kind(handle, KRC_KIND_COMMIT_FAILED, "", why.message);
    return KRC_OK;
}

static void note_unreadable(krc *handle)
{
    struct krc_mirror *mirror = handle->commits.mirror;
    if (mirror->unreadable_ms == 0)
        mirror->unreadable_ms = krc_loop_now_ms();
    if (mirror->noted_unreadable || krc_loop_now_ms() - mirror->unreadable_ms < PATIENCE_MS)
        return;
    mirror->noted_unreadable = true;
    krc_note_kind(handle, KRC_KIND_COMMIT_HELD, "",
                  "the group is behind the database (commit.to.group), because krc cannot read the "
                  "offsets back without locking your open transaction: poll outside transactions, "
                  "or call krc_commit in each one");
}

/* A read would make a deferred transaction take its lock and its snapshot too early. */
int krc_mirror_read_back(krc *handle, krc_error *error)
{
    struct krc_mirror *mirror = handle->commits.mirror;
    if (mirror->unproven == 0 || krc_machine_of(handle)->writer != NULL ||
        !krc_store_shows_durable(handle->store))
        return KRC_OK;
    if (krc_store_is_deferred(handle->store)) {
        note_unreadable(handle);
        return KRC_OK;
    }
    mirror->due_ms = 0;
    return prove_offsets(handle, error);
}

/* ---- Commits to the store ------------------------------------------------------------------- */

/* The group also gets an offset that an earlier run has stored, even if it never changes. */
static int meet_partition(struct krc_mirror *mirror, const struct krc_assigned_partition *a,
                          krc_error *error)
{
    struct mirrored *m = find_mirrored(mirror, a->topic, a->place.partition);
    if (m == NULL) {
        if ((m = krc_arena_take(&mirror->memory, sizeof *m)) == NULL)
            return krc_fail_nomem(error, sizeof *m);
        *m = (struct mirrored){
            .topic = a->topic, .partition = a->place.partition, .offset = -1, .in_group = -1};
        KRC_TRY(
            krc_index_put(&mirror->by_key, krc_partition_key(m->topic, m->partition), m, error));
    }
    if (m->opening == a->opening)
        return KRC_OK;
    m->opening = a->opening;
    m->in_group = -1;
    if (a->history.stored_offset >= 0 && (a->start == KRC_STORED || a->krc->is_attached))
        list_mirrored(mirror, m, true);
    return KRC_OK;
}

int krc_mirror_prepare(krc *handle, krc_error *error)
{
    struct krc_mirror *mirror = handle->commits.mirror;
    if (mirror == NULL) {
        if ((mirror = handle->commits.mirror = calloc(1, sizeof *mirror)) == NULL)
            return krc_fail_nomem(error, sizeof *mirror);
        mirror->due_ms = INT64_MAX;
        mirror->mark = krc_mirror_mark_of(KRC_MIRROR_OF_STORE, krc_store_path(handle->store));
    }
    for (const struct krc_assigned_partition *a = handle->changed; a != NULL; a = a->next_changed)
        KRC_TRY(meet_partition(mirror, a, error));
    if (mirror->unproven == 0 || !krc_store_shows_durable(krc_idle_store(handle)))
        return KRC_OK;
    /* If the commit fails, the offsets that are proven here must still be sent. */
    mirror->due_ms = krc_sooner(mirror->due_ms, krc_loop_now_ms() + REPEAT_MS);
    return prove_offsets(handle, error);
}

void krc_mirror_stored(krc *handle, const struct krc_commit_job *job)
{
    struct krc_mirror *mirror = handle->commits.mirror;
    bool is_unproven = krc_store_in_transaction(handle->store);
    for (size_t i = 0; i < job->count; i++) {
        const struct krc_chosen_offset *chosen = &job->offsets[i];
        struct mirrored *m = find_mirrored(mirror, chosen->topic, chosen->partition);
        list_mirrored(mirror, m, is_unproven);
        if (!krc_uuid_equal(&m->topic_id, &chosen->topic_id))
            m->in_group = -1; /* Kafka deletes a group's offsets together with their topic */
        if (is_unproven)
            continue;
        m->offset = chosen->mark.offset;
        m->epoch = chosen->mark.epoch;
        m->topic_id = chosen->topic_id;
    }
    if (mirror->listed != NULL) {
        mirror->due_ms = 0;
        krc_loop_wake(handle->client->loop);
    }
}

/* ---- Copies to the group -------------------------------------------------------------------- */

int64_t krc_mirror_due_ms(const krc *handle)
{
    return handle->commits.mirror->due_ms;
}

int krc_mirror_choose(krc *handle, struct krc_commit_job *job, krc_error *error)
{
    struct krc_mirror *mirror = handle->commits.mirror;
    mirror->due_ms = INT64_MAX;
    for (struct mirrored **link = &mirror->listed, *m; (m = *link) != NULL;) {
        struct krc_chosen_offset chosen = {
            .assigned = krc_find_assigned(handle, m->topic->name, m->partition),
            .topic = m->topic,
            .partition = m->partition,
            .mark = {.offset = m->offset, .epoch = m->epoch},
            .metadata = mirror->mark.text,
            .needs_check = !m->was_sent && !handle->commits.noted_rewind};
        bool is_lacking = m->offset >= 0 && m->offset != m->in_group &&
                          !krc_uuid_differs(&m->topic_id, &m->topic->id) &&
                          (chosen.assigned == NULL || !krc_assigned_is_gone(chosen.assigned));
        if (is_lacking)
            KRC_TRY(krc_commit_job_add(job, chosen, error));
        m->is_listed = is_lacking || m->is_unproven;
        if (m->is_listed)
            link = &m->next;
        else
            *link = m->next;
    }
    return KRC_OK;
}

/* The store is authoritative, so a failure to copy its offsets to the group is only a note. */
void krc_mirror_sent(krc *handle, const struct krc_commit_job *job)
{
    struct krc_mirror *mirror = handle->commits.mirror;
    int rc = job->result.code;
    for (size_t i = 0; job->state == KRC_JOB_SENDING && i < job->count; i++) {
        const struct krc_chosen_offset *chosen = &job->offsets[i];
        struct mirrored *m = find_mirrored(mirror, chosen->topic, chosen->partition);
        m->was_sent = true;
        m->in_group = chosen->is_accepted ? chosen->mark.offset : -1;
        if (chosen->assigned == NULL && krc_topic_is_gone(m->topic))
            m->offset = -1;
    }
    bool is_repeated =
        rc == mirror->last_result && (rc == KRC_E_INTERRUPTED || handle->close_asked);
    mirror->last_result = rc;
    if (rc < 0)
        mirror->due_ms = krc_sooner(mirror->due_ms, krc_loop_now_ms() + REPEAT_MS);
    if (rc < 0 && !is_repeated)
        krc_note_kind(
            handle, KRC_KIND_COMMIT_FAILED, "",
            rc != KRC_E_TIMEOUT || !handle->close_asked
                ? job->result.message
                : "the group may lack the last offsets, because its coordinator did not respond "
                  "while the consumer was closing; the offsets are safe in the database");
}
