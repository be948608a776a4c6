/*
 * Offsets that the application names: krc_commit_exactly, krc_stage_offset and krc_set_commit_offset.
 */
#include <krc-bindings.h>

#include "tests/unit/consumer/bare.h"

#define AT(partition, ...) {"t", partition, .offset = __VA_ARGS__}

static struct krc_offsets *const offsets = &parts[0].tracker.offsets;
static struct krc_commit_job *running;
static bool is_owner = true, is_released;
static int collections;

FAKE_VALUE(int64_t, krc_loop_now_ms, now_ms)

FAKE(void *, calloc, size_t count, size_t size)
{
    return fails("calloc") ? NULL : __real_calloc(count, size);
}

FAKE(char *, strdup, const char *text)
{
    return fails("strdup") ? NULL : __real_strdup(text);
}

FAKE(char *, krc_arena_text, struct krc_arena *arena, struct krc_bytes text)
{
    return text.len > 0 && fails("text") ? NULL : __real_krc_arena_text(arena, text);
}

FAKE(struct krc_assigned_partition *, krc_find_assigned, const krc *h, const char *topic,
     int32_t partition)
{
    return find_part(partition);
}

FAKE(bool, krc_member_owns, const struct krc_membership *m, const struct krc_topic *topic,
     int32_t partition)
{
    return m == &member && is_owner;
}

FAKE(int, krc_await_partition, krc *h, const char *topic, int32_t partition, krc_error *why)
{
    return KRC_OK;
}

FAKE(int, krc_assigned_open_or_end, struct krc_assigned_partition *assigned, krc_error *why)
{
    return KRC_OK;
}

FAKE(struct krc_topic *, krc_topic_find, const struct krc_metadata *metadata, struct krc_bytes name)
{
    return &t.topic;
}

FAKE(const struct krc_log_place *, krc_log_places_get, const struct krc_log_places *places,
     const char *topic, int32_t partition)
{
    static const struct krc_log_place place;
    return &place;
}

FAKE(int, krc_add_assigned, krc *h, struct krc_topic *topic, const struct krc_log_place *log,
     int32_t partition, int64_t start, int64_t until, struct krc_assigned_partition **out,
     krc_error *why)
{
    ck_assert((topic == NULL) == (h->client == NULL) && (log == NULL) != (topic == NULL));
    ck_assert(start == KRC_EARLIEST);
    parts[partition].krc = h;
    *out = *h->last_assigned = &parts[partition];
    return step(why, "assign");
}

FAKE(void, krc_assigned_remove, struct krc_assigned_partition *assigned)
{
    ck_assert(assigned->is_temporary && assigned->paused);
    unassign(assigned->place.partition);
    *handle.last_assigned = NULL;
    step(NULL, "unassign");
}

FAKE(int, krc_commit_job_run, krc *h, struct krc_commit_job *job, krc_error *why)
{
    for (size_t i = 0; i < job->count; i++) {
        job->offsets[i].assigned->work.pinned = job->offsets[i].mark.offset;
        step(NULL, "commit %d", (int)job->offsets[i].mark.offset);
    }
    krc_commit_job_drop(h, job);
    return KRC_OK;
}

FAKE(int, krc_commit_job_begin, krc *h, struct krc_commit_job *job, krc_error *why)
{
    running = job;
    return step(why, "begin %d", (int)job->offsets[0].mark.offset);
}

FAKE(int, krc_seek, krc *h, const char *topic, int32_t partition, int64_t offset, krc_error *why)
{
    return step(why, "seek");
}

FAKE(int, krc_await_seeks, krc *h, krc_error *why)
{
    return step(why, "await seeks");
}

FAKE(int, krc_ack, krc *h, const char *topic, int32_t partition, int64_t offset, krc_error *why)
{
    if (!is_released)
        offsets->acknowledged = offset;
    return step(why, "ack");
}

/* The batch has gaps. */
FAKE(int, krc_work_ack_released, struct krc_work *work, int64_t offset, krc_error *why)
{
    KRC_TRY(step(why, "count"));
    return 1;
}

FAKE(void, krc_batches_take_back, krc *h)
{
    collections++;
}

static void begin(void)
{
    begin_bare();
    parts[0].next = &parts[1];
    parts[1].next = &parts[2];
    handle.last_assigned = &parts[2].next;
}

static void end(void)
{
    krc_commits_close(&handle);
    for (int i = 0; i < COUNT(parts); i++)
        free(parts[i].staged.metadata);
}

/* Ends the commit that a call has begun, and passes on the call's result. */
static int and_end(int rc)
{
    if (running != NULL && running->caller_count > 0)
        running->callers->done(running->callers->arg, &running->result);
    if (running != NULL)
        krc_commit_job_drop(&handle, running);
    running = NULL;
    return rc;
}

/* ---- Exact offsets --------------------------------------------------------------------------- */

static int commit(int32_t partition, int64_t offset)
{
    return krc_commit_exactly(&handle, &(struct krc_exact_offset)AT(partition, offset), 1, &error);
}

static int commit_async(void)
{
    return and_end(krc_commit_exactly_async(&handle, &(struct krc_exact_offset)AT(0, 5), 1, NULL,
                                            NULL, &error));
}

START_TEST(the_last_offset_of_each_partition_is_committed_or_refused)
{
    const struct krc_exact_offset named[] = {AT(0, 0), AT(1, 7), AT(1, 6)};
    RETURNS(krc_commit_exactly(&handle, named, 3, &error), KRC_OK, "commit 0; commit 6");
    ck_assert(handle.commits.timer.finishing == KRC_FINISHING_KNOWN);
    RETURNS(commit(0, -1), KRC_E_INVALID, "");
    t.topic.id.bytes[0] = 2;
    RETURNS(commit(0, 5), KRC_E_RECREATED, "");
}
END_TEST

START_TEST(a_member_commits_other_partitions_only_manually)
{
    unassign(1);
    RETURNS(commit(1, 5), KRC_OK, "assign; commit 5; unassign");
    join_group();
    RETURNS(commit(1, 5), KRC_E_NOT_FOUND, "");
    config.commits_manually = true;
    handle.client = NULL;
    RETURNS(commit(1, 5), KRC_OK, "assign; commit 5; unassign");
}
END_TEST

START_TEST(only_a_callback_may_overtake_a_queued_commit)
{
    static struct krc_commit_job other;
    RETURNS(commit_async(), KRC_OK, "begin 5");
    handle.commits.machine.queued = &other;
    RETURNS(commit_async(), KRC_E_BUSY, "");
    handle.in_callback = true;
    RETURNS(commit_async(), KRC_OK, "begin 5");
    handle.commits.machine = (struct krc_commit_machine){.waiters = 1};
    RETURNS(commit_async(), KRC_E_BUSY, "");
    handle.client = NULL;
    RETURNS(commit_async(), KRC_E_STATE, "");
    use_store();
    RETURNS(commit_async(), KRC_E_STATE, "");
}
END_TEST

/* ---- Staged offsets -------------------------------------------------------------------------- */

static int begin_staging(enum krc_staging_mode mode)
{
    return krc_begin_staging(&handle, 1, mode, &error);
}

static int stage(int32_t partition, int64_t offset, const char *metadata)
{
    return krc_stage_offset(&handle, &(struct krc_exact_offset)AT(partition, offset, metadata),
                            &error);
}

static int tick(void)
{
    return and_end(handle.commits.timer.commit(&handle, &error));
}

static int tick_with(int64_t offset)
{
    KRC_TRY(stage(0, offset, NULL));
    return tick();
}

START_TEST(staging_needs_a_group_and_no_other_timed_commits)
{
    ck_assert(!krc_next_staged_commit(&handle, NULL));
    RETURNS(stage(0, 5, NULL), KRC_E_STATE, "");
    RETURNS(krc_begin_staging(&handle, 0, KRC_STAGE_EXACTLY, &error), KRC_E_INVALID, "");
    config.auto_commit = true;
    RETURNS(begin_staging(KRC_STAGE_EXACTLY), KRC_E_STATE, "");
    config.auto_commit = false;
    handle.client = NULL;
    RETURNS(begin_staging(KRC_STAGE_EXACTLY), KRC_E_STATE, "");
    use_store();
    RETURNS(begin_staging(KRC_STAGE_EXACTLY), KRC_E_STATE, "");
}
END_TEST

START_TEST(a_lack_of_memory_commits_no_part_of_the_staged_offsets)
{
    fail_at("calloc", 0);
    RETURNS(begin_staging(KRC_STAGE_EXACTLY), KRC_E_NOMEM, "");
    RETURNS(begin_staging(KRC_STAGE_EXACTLY), KRC_OK, "");
    RETURNS(begin_staging(KRC_STAGE_EXACTLY), KRC_E_STATE, "");
    fail_at("strdup", 0);
    RETURNS(stage(1, 6, "m"), KRC_E_NOMEM, "");
    RETURNS(stage(1, 6, "m"), KRC_OK, "");
    fail_at("calloc", 0);
    RETURNS(tick_with(5), KRC_E_NOMEM, "");
    fail_at("text", 0);
    RETURNS(tick(), KRC_E_NOMEM, "");
    RETURNS(tick(), KRC_OK, "begin 5");
}
END_TEST

START_TEST(a_staged_offset_only_moves_its_own_log_forward)
{
    RETURNS(begin_staging(KRC_STAGE_EXACTLY), KRC_OK, "");
    RETURNS(tick_with(-1), KRC_OK, "");
    RETURNS(tick_with(0), KRC_OK, "begin 0");
    a->history.number++;
    RETURNS(tick(), KRC_OK, "");
    a->work.committed = 5;
    RETURNS(tick_with(5), KRC_OK, "");
    join_group();
    RETURNS(tick_with(6), KRC_OK, "begin 6");
    is_owner = false;
    RETURNS(tick(), KRC_OK, "");
    is_owner = true;
    a->state = KRC_ASSIGNED_WAITING;
    RETURNS(tick(), KRC_OK, "");
    a->state = KRC_ASSIGNED_OPEN;
    t.topic.id.bytes[0] = 2;
    RETURNS(tick(), KRC_OK, "");
    RETURNS(tick(), KRC_OK, "");
    unassign(0);
    RETURNS(tick_with(7), KRC_E_NOT_FOUND, "");
}
END_TEST

START_TEST(markers_are_passed_only_after_all_records)
{
    RETURNS(begin_staging(_i == 0 ? KRC_STAGE_EXACTLY : KRC_STAGE_PAST_MARKERS), KRC_OK, "");
    offsets->acknowledged = 6;
    a->work.last_ack = 5;
    RETURNS(tick(), KRC_OK, "");
    offsets->acked.control = 1;
    RETURNS(tick(), KRC_OK, _i == 0 ? "" : "begin 6");
    a->paused = true;
    RETURNS(tick(), KRC_OK, "");
    offsets->account.delivered = 5;
    RETURNS(tick_with(4), KRC_OK, "begin 4");
    RETURNS(tick_with(5), KRC_OK, _i == 0 ? "begin 5" : "begin 6");
}
END_TEST

START_TEST(the_last_64_results_are_kept)
{
    struct krc_staged_commit result;
    RETURNS(begin_staging(KRC_STAGE_EXACTLY), KRC_OK, "");
    ck_assert(!krc_next_staged_commit(&handle, &result));
    for (int offset = 0; offset <= 64; offset++)
        ck_assert(tick_with(offset) == KRC_OK);
    ck_assert(krc_next_staged_commit(&handle, NULL));
    ck_assert(krc_next_staged_commit(&handle, &result) && result.offsets[0].offset == 1);
}
END_TEST

/* ---- The offset of the next commit ----------------------------------------------------------- */

static int set(int64_t offset)
{
    return krc_set_commit_offset(&handle, "t", 0, offset, &error);
}

START_TEST(before_the_first_batch_any_offset_is_a_seek)
{
    RETURNS(set(-1), KRC_E_INVALID, "");
    RETURNS(set(0), KRC_OK, "seek; ack");
    a->work.has_delivered = true;
    fail_at("await", KRC_E_TIMEOUT);
    RETURNS(set(0), KRC_E_TIMEOUT, "await seeks");
    offsets->position = 0;
    handle.retries_due = 1;
    RETURNS(set(0), KRC_OK, "ack");
    ck_assert(collections == 1);
    unassign(0);
    RETURNS(set(0), KRC_E_NOT_FOUND, "");
}
END_TEST

START_TEST(later_it_must_be_among_the_delivered_records)
{
    a->work.has_delivered = true;
    *offsets = (struct krc_offsets){.start = 3, .acknowledged = 5, .position = 9};
    RETURNS(set(10), KRC_E_INVALID, "");
    RETURNS(set(2), KRC_E_INVALID, "");
    RETURNS(set(3), KRC_OK, "");
    a->work.last_ack = 4;
    RETURNS(set(3), KRC_E_INVALID, "");
    RETURNS(set(4), KRC_OK, "");
    a->work.last_ack = 6;
    RETURNS(set(5), KRC_OK, "ack");
    is_released = true;
    RETURNS(set(7), KRC_OK, "ack; count");
    fail_at("count", KRC_E_STATE);
    RETURNS(set(7), KRC_E_STATE, "ack; count");
    use_store();
    RETURNS(set(7), 1, "ack; count");
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("commit: named offsets", begin, end);
    tcase_add_test(tc, the_last_offset_of_each_partition_is_committed_or_refused);
    tcase_add_test(tc, a_member_commits_other_partitions_only_manually);
    tcase_add_test(tc, only_a_callback_may_overtake_a_queued_commit);
    tcase_add_test(tc, staging_needs_a_group_and_no_other_timed_commits);
    tcase_add_test(tc, a_lack_of_memory_commits_no_part_of_the_staged_offsets);
    tcase_add_test(tc, a_staged_offset_only_moves_its_own_log_forward);
    tcase_add_loop_test(tc, markers_are_passed_only_after_all_records, 0, 2);
    tcase_add_test(tc, the_last_64_results_are_kept);
    tcase_add_test(tc, before_the_first_batch_any_offset_is_a_seek);
    tcase_add_test(tc, later_it_must_be_among_the_delivered_records);
    return end_tests("commit: named offsets", tc);
}
