/*
 * Chooses the offset that a commit stores for each partition, and records the commit's result in
 * the partition.
 */
#include "base/list.h"
#include "base/vec.h"
#include "consumer/commit/private.h"
#include "consumer/source/cluster_source.h"

static const struct krc_choice nothing = {.mark.offset = -1};

/* Keeps a commit from passing a loss that the application may not know of. */
static struct krc_choice stop_before_loss(const struct krc_assigned_partition *assigned,
                                          struct krc_choice choice)
{
    int64_t loss = assigned->untold_loss;
    if (loss > 0 && choice.mark.offset <= loss)
        return choice;
    /* An offset store would need the account up to the loss. */
    if (loss == 0 || assigned->krc->store != NULL ||
        loss <= krc_work_committed_offset(&assigned->work))
        return nothing;
    choice.mark = krc_work_mark_at(&assigned->work, loss, NULL);
    return choice;
}

static struct krc_choice choose_by(const struct krc_assigned_partition *assigned,
                                   struct krc_commit_rules rules)
{
    rules.needs_account = assigned->krc->store != NULL;
    struct krc_choice choice = krc_work_choose(&assigned->work, rules);
    return assigned->has_untold_loss && !rules.is_asked ? stop_before_loss(assigned, choice)
                                                        : choice;
}

/* Other programs may acknowledge records that they save only before their next commit. */
static bool may_include_work(const struct krc_assigned_partition *assigned)
{
    return !krc_has_uncommitted_work(assigned) ||
           krc_action_at(assigned->krc, KRC_AT_LOSS) == KRC_COMMITS_PASS;
}

/* Returns the position that krc has chosen, unless it is stored, or unfinished work precedes it. */
static struct krc_choice chosen_position(const struct krc_assigned_partition *assigned)
{
    const struct krc_chosen_position *chosen = &assigned->chosen;
    const struct krc_work *work = &assigned->work;
    if (chosen->opening == 0 || chosen->opening != assigned->opening ||
        chosen->seek_generation != work->offsets->seek_generation ||
        chosen->mark.offset <= krc_work_committed_offset(work) ||
        (work->progress != KRC_PROGRESS_NONE && (work->progress != KRC_PROGRESS_SINCE_SEEK ||
                                                 !(chosen->is_step || may_include_work(assigned)))))
        return nothing;
    struct krc_commit_rules rules = {.keeps_start = true, .keeps_passed = true};
    bool is_reached = choose_by(assigned, rules).mark.offset >= chosen->mark.offset;
    return is_reached ? (struct krc_choice){chosen->mark, .is_tentative = true} : nothing;
}

/* A program that commits for itself could not pass a loss at which each run fails before its commit. */
static bool stores_first_step(const struct krc_assigned_partition *assigned)
{
    const krc *handle = assigned->krc;
    if (!assigned->chosen.is_step || !krc_commits_at(handle, KRC_AT_LOSS))
        return false;
    if (handle->reader.hooks != NULL)
        return assigned->chosen.is_returned;
    return krc_action_at(handle, KRC_AT_LOSS) == KRC_COMMITS_FIRST ||
           handle->commits.timer.finishing == KRC_FINISHING_KNOWN;
}

/* A reader that has chosen its own start commits only work that it has finished. */
static bool stores_at(const struct krc_assigned_partition *assigned,
                      enum krc_commit_occasion occasion)
{
    return assigned->start == KRC_STORED && krc_stores_position_at(assigned->krc, occasion);
}

struct krc_choice krc_committable(const struct krc_assigned_partition *assigned,
                                  enum krc_commit_scope scope)
{
    const krc *handle = assigned->krc;
    struct krc_commit_rules rules = {
        .is_asked = scope == KRC_COMMIT_ALL,
        .keeps_start = krc_has_moving_start(handle->config) && stores_at(assigned, KRC_AT_START),
        .keeps_passed = stores_at(assigned, KRC_AT_IDLE) && krc_commits_at(handle, KRC_AT_TIMER)};
    if (scope == KRC_COMMIT_REVOKED && assigned->revocation != KRC_REVOKE_WILL_COMMIT)
        return nothing;
    if (!rules.is_asked && handle->reader.hooks != NULL && !assigned->resumes)
        return nothing; /* krc_read does not let a look at a topic move the group */
    struct krc_choice choice = scope == KRC_COMMIT_POSITIONS ? nothing : choose_by(assigned, rules);
    if (choice.mark.offset < 0 &&
        (stores_at(assigned, assigned->chosen.occasion) || stores_first_step(assigned)))
        return chosen_position(assigned);
    return choice;
}

void krc_release_start(struct krc_assigned_partition *assigned)
{
    if (assigned->chosen.start != KRC_START_DUE && assigned->chosen.start != KRC_START_STORING)
        return;
    assigned->chosen.start = KRC_START_TRIED;
    if (assigned->state == KRC_ASSIGNED_OPEN)
        krc_cluster_source_continue(assigned->tracker.source);
}

/*
 * Moves the position past markers that follow the last finished batch.  Otherwise they would be
 * left for a later commit, which may never come.
 */
static void pass_markers(struct krc_assigned_partition *assigned)
{
    const struct krc_offsets *o = &assigned->tracker.offsets;
    if (assigned->state == KRC_ASSIGNED_OPEN && o->acknowledged == o->position &&
        assigned->work.progress == KRC_PROGRESS_SINCE_SEEK)
        krc_tracker_pass_ahead(&assigned->tracker, assigned->krc->client != NULL);
}

bool krc_assigned_is_gone(const struct krc_assigned_partition *assigned)
{
    return krc_uuid_differs(&assigned->place.topic_id, &assigned->topic->id) ||
           (assigned->is_deleted &&
            assigned->place.partition >= krc_topic_live_partitions(assigned->topic));
}

int krc_commit_job_add(struct krc_commit_job *job, struct krc_chosen_offset offset,
                       krc_error *error)
{
    struct krc_assigned_partition *a = offset.assigned;
    KRC_ASSERT(job->state == KRC_JOB_CHOOSING && offset.mark.offset >= 0);
    if (a != NULL) {
        if (a->krc->store == NULL && a->topic != NULL && krc_assigned_is_gone(a))
            return KRC_OK;
        a->was_committed |= job->scope != KRC_COMMIT_RENEWAL;
        offset.topic = a->topic;
        offset.partition = a->place.partition;
        offset.topic_id = a->place.topic_id;
        offset.opening = a->opening;
        offset.finishes = a->finishes;
        offset.seek_generation = a->tracker.offsets.seek_generation;
        offset.history = a->history.number;
    }
    KRC_TRY(KRC_GROW(job->offsets, job->count, error));
    job->offsets[job->count++] = offset;
    return KRC_OK;
}

int krc_choose_offsets(krc *handle, struct krc_commit_job *job, krc_error *error)
{
    for (struct krc_assigned_partition *a = handle->changed, *next; a != NULL; a = next) {
        next = a->next_changed;
        pass_markers(a);
        if (job->scope == KRC_COMMIT_ALL)
            krc_note_mistake(a);
        struct krc_choice choice = krc_committable(a, job->scope);
        struct krc_chosen_offset chosen = {
            .assigned = a, .mark = choice.mark, .needs_check = choice.is_tentative};
        if (choice.mark.offset >= 0)
            KRC_TRY(krc_commit_job_add(job, chosen, error));
        else if (krc_work_is_fully_committed(&a->work))
            KRC_LIST_REMOVE(a, next_changed, back_changed);
    }
    if (job->scope == KRC_COMMIT_ALL)
        krc_tell_urgent(handle);
    return KRC_OK;
}

int krc_record_commit(const struct krc_chosen_offset *chosen, enum krc_commit_scope scope,
                      krc_error *error)
{
    struct krc_assigned_partition *assigned = chosen->assigned;
    struct krc_tracker *tracker = &assigned->tracker;
    int64_t offset = chosen->mark.offset;
    assigned->last_commit = offset;
    if (!krc_is_named(scope) && !krc_is_upkeep(scope))
        assigned->committed_finishes = chosen->finishes;
    krc_release_start(assigned);
    if (chosen->history != assigned->history.number)
        return KRC_OK;
    bool has_jumped = chosen->opening != assigned->opening ||
                      chosen->seek_generation != tracker->offsets.seek_generation;
    bool is_read = krc_work_committed(&assigned->work, offset,
                                      krc_is_named(scope) ? KRC_NAMED
                                      : has_jumped        ? KRC_CHOSEN_BEFORE_JUMP
                                                          : KRC_CHOSEN);
    tracker->commits_later = !is_read;
    krc_stats_set(tracker->stats, KRC_STAT_COMMITTED, offset);
    return is_read ? krc_tracker_committed(tracker, chosen->seek_generation, offset, error)
                   : KRC_OK;
}
