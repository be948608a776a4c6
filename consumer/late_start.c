/*
 * Keeps a partition's start from silently skipping records that the application expects.  A partition
 * that was added after reading had begun starts at its beginning, and a start that the next run might
 * choose differently is stored before the first record is delivered.
 */
#include "consumer/private.h"

/* ---- Added partitions ------------------------------------------------------------------------ */

static int load_count(krc *handle, const struct krc_topic *topic, krc_error *error)
{
    int32_t count = -1;
    if (handle->recorded.topic == topic)
        return KRC_OK;
    KRC_TRY(krc_store_load_partition_count(krc_idle_store(handle), krc_store_group(handle->config),
                                           topic->name, &count, error));
    handle->recorded.topic = topic;
    handle->recorded.count = count;
    return KRC_OK;
}

int krc_judge_addition(struct krc_assigned_partition *assigned, krc_error *error)
{
    krc *handle = assigned->krc;
    const struct krc_topic *topic = assigned->topic;
    int32_t partition = assigned->place.partition;
    if (topic == NULL || assigned->start != KRC_STORED || partition >= topic->partition_count)
        return KRC_OK;
    if (handle->config->reset_policy == KRC_RESET_LATEST)
        assigned->is_new |= topic->partitions[partition].was_added;
    if (handle->store == NULL)
        return KRC_OK;
    KRC_TRY(load_count(handle, topic, error));
    int32_t recorded = handle->recorded.count;
    if (recorded < 0) {
        assigned->count_to_record = assigned->is_new ? partition : krc_topic_live_partitions(topic);
        handle->has_counts_to_record = true;
        if (assigned->stored.found && krc_commits_at(handle, KRC_AT_IDLE))
            krc_commits_expect_positions(handle);
    } else if (partition >= recorded && handle->config->reset_policy != KRC_RESET_NONE) {
        assigned->is_new = true;
        /* A whole topic that has appeared may be an old one, which an ACL had hidden. */
        assigned->is_added = recorded > 0;
    }
    return KRC_OK;
}

/* ---- Positions that krc chooses -------------------------------------------------------------- */

/* The step over a loss is kept in any mode, because the mode may still change. */
static bool keep_mark(struct krc_assigned_partition *assigned, struct krc_work_mark mark,
                      enum krc_commit_occasion occasion)
{
    struct krc_chosen_position *chosen = &assigned->chosen;
    bool is_step = chosen->awaits_step && !assigned->work.has_delivered;
    occasion = chosen->awaits_step ? KRC_AT_LOSS : occasion;
    chosen->awaits_step = false;
    if (!assigned->resumes || !(is_step || krc_stores_position_at(assigned->krc, occasion)))
        return false;
    chosen->mark = mark;
    chosen->occasion = occasion;
    chosen->is_step = is_step;
    chosen->is_returned = false;
    chosen->opening = assigned->opening;
    chosen->seek_generation = assigned->tracker.offsets.seek_generation;
    if (krc_commits_at(assigned->krc, occasion))
        krc_commits_expect_positions(assigned->krc);
    return true;
}

KRC_COLD void krc_keep_position(struct krc_assigned_partition *assigned)
{
    struct krc_work_mark mark = krc_position_mark(&assigned->tracker.offsets);
    mark.account = krc_account_join(&assigned->work.base, &mark.account);
    keep_mark(assigned, mark, KRC_AT_IDLE);
}

/* Returns whether auto.offset.reset has chosen the start, and a restart could choose a later one. */
static bool has_fleeting_start(const struct krc_assigned_partition *assigned)
{
    return krc_has_moving_start(assigned->krc->config) && assigned->tracker.has_no_commit &&
           !assigned->has_target && !assigned->is_added;
}

/*
 * A broker's records take a further round trip, so the partition can simply wait.  A log directory
 * has returned the first batch along with the start, which is therefore stored at once.
 */
static void keep_start(struct krc_assigned_partition *assigned, int read)
{
    int64_t start = assigned->tracker.offsets.start;
    struct krc_work_mark mark = {start, -1, {.from = start, .to = start}};
    if (assigned->chosen.opening == 0 && !keep_mark(assigned, mark, KRC_AT_START))
        return;
    if (read == KRC_ITEM_WAIT && assigned->krc->client != NULL)
        assigned->chosen.start = KRC_START_DUE;
    else if (read == KRC_ITEM_RECORDS)
        krc_commits_store_positions(assigned->krc);
    krc_commits_expect_positions(assigned->krc);
}

/* ---- The beginning --------------------------------------------------------------------------- */

KRC_COLD bool krc_judge_beginning(struct krc_assigned_partition *assigned, int read)
{
    const struct krc_chosen_position *chosen = &assigned->chosen;
    if (assigned->tracker.offsets.position < 0 && read == KRC_ITEM_WAIT)
        return true; /* looking up the start may bring newer metadata */
    if (assigned->topic != NULL)
        krc_judge_earlier_topic(assigned);
    if (chosen->start == KRC_START_FREE && has_fleeting_start(assigned))
        keep_start(assigned, read);
    if (chosen->start == KRC_START_DUE || chosen->start == KRC_START_STORING)
        return false;
    assigned->has_begun = true;
    krc_commits_expect_renewal(assigned->krc);
    return true;
}

/* ---- KRC_LATEST ------------------------------------------------------------------------------ */

void krc_time_assignment(krc *handle, int64_t start)
{
    handle->has_stored_start |= start == KRC_STORED;
    if (start == KRC_LATEST && handle->client != NULL && handle->latest_since_ms == 0)
        handle->latest_since_ms = krc_loop_now_ms();
}

/* A subscription assigns its partitions only in polls. */
static bool awaits_latest(const krc *handle)
{
    for (const struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        if (a->start == KRC_LATEST && a->seeks == 0 && a->tracker.offsets.position < 0)
            return true;
    return handle->subscriptions != NULL && !handle->assigner->is_complete(handle);
}

KRC_COLD void krc_judge_first_poll(krc *handle)
{
    enum { PATIENCE_MS = 1000 };
    int64_t late_ms = krc_loop_now_ms() - handle->latest_since_ms;
    handle->latest_since_ms = 0;
    if (late_ms > PATIENCE_MS && awaits_latest(handle))
        krc_note_slip(handle, KRC_SLIP_LATE_START,
                      "KRC_LATEST is looked up only now, %lld ms after it was assigned, so records "
                      "that arrived in between are skipped: start reading at once, or call "
                      "krc_locate right after krc_assign",
                      (long long)late_ms);
}
