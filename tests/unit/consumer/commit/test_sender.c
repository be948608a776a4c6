/*
 * Which offsets go to the group, and what its answer means for each partition.
 */
#include "tests/unit/consumer/bare.h"

static struct krc_commit_job job;
static struct krc_group_commit *sent;
static struct krc_partition_query *checks[COUNT(parts)];
static bool is_owner = true;
static int dropped;

FAKE(void *, calloc, size_t count, size_t size)
{
    return fails(job.send == NULL ? "entries" : "checks") ? NULL : __real_calloc(count, size);
}

FAKE(char *, krc_arena_text, struct krc_arena *arena, struct krc_bytes text)
{
    return fails("text") ? NULL : __real_krc_arena_text(arena, text);
}

FAKE(struct krc_assigned_partition *, krc_find_assigned, const krc *h, const char *topic,
     int32_t partition)
{
    return find_part(partition);
}

FAKE(struct krc_coordinator *, krc_coordinator_of, struct krc_coordinators *all,
     enum krc_coordinated of, const char *key)
{
    static struct krc_coordinator coordinator;
    return fails("coordinator") ? NULL : &coordinator;
}

FAKE(bool, krc_member_owns, const struct krc_membership *m, const struct krc_topic *topic,
     int32_t partition)
{
    return m == &member && is_owner;
}

FAKE(void, krc_query_ask, struct krc_queries *queries, struct krc_partition_query *q)
{
    checks[q->partition] = q;
    q->state = KRC_QUERY_SENT;
}

FAKE(void, krc_query_drop, struct krc_partition_query *q)
{
    dropped++;
    if (q->state != KRC_QUERY_IDLE)
        checks[q->partition] = NULL;
}

FAKE(int, krc_group_commit_begin, struct krc_group_commit *commit, struct krc_requests *requests,
     krc_error *why)
{
    sent = commit;
    for (size_t i = 0; i < commit->count; i++)
        step(NULL, "send %s-%d", commit->entries[i].topic->name, (int)commit->entries[i].partition);
    return KRC_OK;
}

FAKE(int64_t, krc_requests_tick, struct krc_requests *requests)
{
    return INT64_MAX;
}

FAKE(int, krc_group_commit_explain, const struct krc_group_commit *commit, krc_error *why)
{
    return krc_fail(why, commit->request.rc, "refused");
}

FAKE(int, krc_record_commit, const struct krc_chosen_offset *chosen, enum krc_commit_scope scope,
     krc_error *why)
{
    return step(why, "record %d", (int)chosen->partition);
}

static void drop_job(void)
{
    krc_send_free(&job);
    ck_assert(checks[0] == NULL && checks[1] == NULL && checks[2] == NULL);
    free(job.offsets);
    job = (struct krc_commit_job){.scope = job.scope};
    handle.commits.machine.sender = NULL;
}

/* Each digit is a partition, whose offset is 5.  With a "?", it needs a check. */
static void choose(const char *text)
{
    drop_job();
    for (; *text != '\0'; text++)
        if (*text == '?')
            job.offsets[job.count - 1].needs_check = true;
        else
            RETURNS(krc_commit_job_add(
                        &job, (struct krc_chosen_offset){&parts[*text - '0'], .mark.offset = 5},
                        &error),
                    KRC_OK, "");
}

static int begin_sending(const char *text)
{
    choose(text);
    return krc_send_begin(&handle, &job);
}

static int advance(void)
{
    return krc_send_advance(&handle, &job);
}

static int answer(int rc)
{
    sent->request.state = KRC_REQUEST_DONE;
    sent->request.rc = rc;
    return advance();
}

static int group_has(int partition, int64_t offset)
{
    checks[partition]->state = KRC_QUERY_DONE;
    checks[partition]->offset = offset;
    return advance();
}

static int refuse_check(int16_t code)
{
    checks[0]->last_error = code;
    return advance();
}

START_TEST(offsets_are_sorted_and_can_be_found)
{
    static union topic_with_name u;
    RETURNS(begin_sending(""), KRC_OK, "");
    ck_assert(!krc_send_covers(a));
    RETURNS(advance(), 1, "");
    RETURNS(begin_sending("1"), KRC_OK, "send t-1");
    ck_assert(!krc_send_covers(&parts[0]) && krc_send_covers(&parts[1]) &&
              !krc_send_covers(&parts[2]));
    u.topic.name[0] = 'u';
    a->topic = &u.topic;
    RETURNS(begin_sending("01"), KRC_OK, "send t-1; send u-0");
    RETURNS(begin_sending("021"), KRC_OK, "send t-1; send t-2; send u-0");
    job.scope = KRC_COMMIT_COPY;
    ck_assert(!krc_send_covers(a));
    RETURNS(answer(KRC_OK), 1, "");
}
END_TEST

START_TEST(an_entry_has_its_metadata_and_its_owner)
{
    parts[1].is_temporary = true;
    choose("012");
    job.offsets[0].metadata = "ab";
    job.offsets[0].sends_nul = true;
    job.offsets[2].assigned = NULL;
    RETURNS(krc_send_begin(&handle, &job), KRC_OK, "send t-0; send t-1; send t-2");
    const struct krc_commit_entry *e = sent->entries;
    ck_assert(e[0].metadata.len == 3 && e[1].metadata.data == NULL);
    ck_assert(!e[0].is_unowned && e[1].is_unowned && !e[2].is_unowned);
}
END_TEST

START_TEST(nothing_is_sent_without_memory)
{
    const char *const allocations[] = {"coordinator", "entries", "text", "checks"};
    for (int i = 0; i < COUNT(allocations); i++) {
        choose("0?");
        job.offsets[0].metadata = "ab";
        fail_at(allocations[i], 0);
        RETURNS(krc_send_begin(&handle, &job), KRC_E_NOMEM, "");
    }
}
END_TEST

static bool commits_as_member(int32_t epoch, size_t owned)
{
    member.epoch = epoch;
    member.owned_count = owned;
    RETURNS(begin_sending("0"), KRC_OK, "send t-0");
    return sent->member != NULL;
}

START_TEST(only_a_manual_commit_before_the_first_generation_is_unfenced)
{
    join_group();
    ck_assert(commits_as_member(0, 0));
    config.commits_manually = true;
    ck_assert(!commits_as_member(0, 0) && commits_as_member(1, 0) && commits_as_member(0, 1));
}
END_TEST

START_TEST(a_tentative_offset_does_not_overwrite_another_clients)
{
    if (_i == 1)
        join_group();
    parts[1].work.committed = parts[2].work.committed = 3;
    RETURNS(begin_sending("0?1?2?"), KRC_OK, "");
    RETURNS(group_has(2, -1), 0, "");
    RETURNS(group_has(1, 3), 0, "");
    RETURNS(group_has(0, 0), 0, "send t-1; send t-2");
    ck_assert(a->work.progress == KRC_PROGRESS_FOREIGN && dropped == 3);
    RETURNS(answer(KRC_OK), 1, "record 1; record 2");
}
END_TEST

START_TEST(a_tentative_offset_is_dropped_in_any_doubt)
{
    RETURNS(begin_sending("0?1"), KRC_OK, "");
    checks[0]->offset = -1;
    RETURNS(refuse_check(KRC_KAFKA_NOT_COORDINATOR), 0, "");
    RETURNS(refuse_check(KRC_KAFKA_COORDINATOR_LOAD_IN_PROGRESS), 0, "");
    RETURNS(refuse_check(KRC_KAFKA_UNSTABLE_OFFSET_COMMIT), 0, "send t-1");
    RETURNS(begin_sending("0?"), KRC_OK, "");
    checks[0]->rc = KRC_E_REFUSED;
    RETURNS(group_has(0, -1), 1, "");
    RETURNS(begin_sending("0?"), KRC_OK, "");
    a->opening++;
    RETURNS(group_has(0, -1), 1, "");
    join_group();
    is_owner = false;
    RETURNS(begin_sending("0?1"), KRC_OK, "");
    RETURNS(group_has(0, -1), 0, "send t-1");
}
END_TEST

/* Returns whether a tentative offset is sent if the group has `offset`. */
static bool replaces(int64_t offset)
{
    RETURNS(begin_sending("0?"), KRC_OK, "");
    ck_assert(checks[0]->metadata == NULL && group_has(0, offset) >= 0);
    steps[0] = '\0';
    return job.count == 1;
}

START_TEST(after_a_truncation_the_last_commit_or_the_loaded_offset_is_still_our_own)
{
    ck_assert(!replaces(0));
    a->tracker.stored = (struct krc_start){.found = true, .offset = 3};
    ck_assert(replaces(3) && !replaces(4));
    a->last_commit = 0;
    ck_assert(replaces(0) && !replaces(3));
}
END_TEST

START_TEST(beside_a_producer_only_a_start_or_step_before_the_first_batch_is_sent)
{
    static char member_id[] = "m";
    handle.member_id = member_id;
    ck_assert(!replaces(-1));
    a->chosen = (struct krc_chosen_position){.occasion = KRC_AT_START};
    ck_assert(replaces(-1));
    a->chosen = (struct krc_chosen_position){.occasion = KRC_AT_LOSS, .is_step = true};
    ck_assert(replaces(-1));
    a->work.has_delivered = true;
    ck_assert(!replaces(-1));
}
END_TEST

static void give_metadata(int partition)
{
    *checks[partition]->metadata = strdup("ab");
    checks[partition]->metadata_len = 2;
}

START_TEST(a_renewal_sends_back_once_what_the_group_has)
{
    RETURNS(begin_sending("0"), KRC_OK, "send t-0");
    ck_assert(!sent->once);
    a->was_committed = false;
    job.scope = KRC_COMMIT_RENEWAL;
    RETURNS(begin_sending("0?1?2?"), KRC_OK, "");
    ck_assert(!krc_send_covers(a));
    give_metadata(0);
    give_metadata(2);
    checks[0]->found_epoch = 4;
    RETURNS(group_has(0, 0), 0, "");
    RETURNS(group_has(1, 0), 0, "");
    RETURNS(group_has(2, -1), 0, "send t-0; send t-1");
    const struct krc_commit_entry *e = sent->entries;
    ck_assert(sent->once && e[0].offset == 0 && e[0].epoch == 4 && e[1].metadata.data == NULL);
    ck_assert(krc_bytes_compare(e[0].metadata, krc_bytes_of("ab")) == 0);
    ck_assert(!parts[0].was_committed && parts[2].was_committed);
    RETURNS(answer(KRC_OK), 1, "");
    ck_assert(parts[0].was_committed && parts[1].was_committed);
}
END_TEST

START_TEST(a_renewal_never_drops_the_metadata)
{
    job.scope = KRC_COMMIT_RENEWAL;
    RETURNS(begin_sending("0?"), KRC_OK, "");
    give_metadata(0);
    fail_at("text", 0);
    RETURNS(group_has(0, 7), KRC_E_NOMEM, "");
}
END_TEST

START_TEST(a_revocation_during_the_check_fences_a_member)
{
    RETURNS(begin_sending("0?1"), KRC_OK, "");
    unassign(1);
    RETURNS(group_has(0, -1), 0, "send t-0; send t-1");
    RETURNS(answer(KRC_OK), 1, "record 0");
    join_group();
    RETURNS(begin_sending("0?2"), KRC_OK, "");
    unassign(2);
    RETURNS(group_has(0, -1), KRC_E_FENCED, "");
}
END_TEST

START_TEST(a_copy_that_rewinds_the_group_gets_one_warning)
{
    job.scope = KRC_COMMIT_COPY;
    RETURNS(begin_sending("0?1?2?"), KRC_OK, "");
    checks[0]->offset = 6;
    RETURNS(refuse_check(KRC_KAFKA_UNSTABLE_OFFSET_COMMIT), 0, "");
    checks[1]->rc = KRC_E_REFUSED;
    RETURNS(group_has(1, 6), 0, "");
    RETURNS(group_has(2, 5), 0, "send t-0; send t-1; send t-2");
    RETURNS(begin_sending("0?1?"), KRC_OK, "");
    RETURNS(group_has(0, 6), 0, "");
    RETURNS(group_has(1, 6), 0, "note; send t-0; send t-1");
}
END_TEST

static int refuse_first(int rc, bool is_answered, bool is_deleted)
{
    RETURNS(begin_sending("01"), KRC_OK, "send t-0; send t-1");
    sent->is_answered = is_answered;
    sent->entries[0].error_code = KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION;
    sent->entries[0].is_dropped = is_deleted;
    return answer(rc);
}

START_TEST(only_accepted_offsets_count_as_committed)
{
    RETURNS(refuse_first(KRC_E_REFUSED, true, true), KRC_E_REFUSED, "record 1");
    ck_assert(parts[0].is_deleted && !parts[1].is_deleted);
    handle.subscriptions = (void *)parts; /* it is only compared with NULL */
    RETURNS(refuse_first(KRC_E_REFUSED, true, true), 1, "record 1; note");
    handle.subscriptions = NULL;
    join_group();
    RETURNS(refuse_first(KRC_E_REFUSED, true, true), 1, "record 1; note");
    RETURNS(refuse_first(KRC_E_REFUSED, true, false), KRC_E_REFUSED, "record 1");
    RETURNS(refuse_first(KRC_E_REFUSED, false, true), KRC_E_REFUSED, "");
    RETURNS(refuse_first(KRC_E_FENCED, true, true), KRC_E_FENCED, "");
    job.scope = KRC_COMMIT_POSITIONS; /* nobody has asked for it */
    RETURNS(refuse_first(KRC_E_REFUSED, true, true), 1, "record 1");
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("commit: sending", begin_bare, drop_job);
    tcase_add_test(tc, offsets_are_sorted_and_can_be_found);
    tcase_add_test(tc, an_entry_has_its_metadata_and_its_owner);
    tcase_add_test(tc, nothing_is_sent_without_memory);
    tcase_add_test(tc, only_a_manual_commit_before_the_first_generation_is_unfenced);
    tcase_add_loop_test(tc, a_tentative_offset_does_not_overwrite_another_clients, 0, 2);
    tcase_add_test(tc, a_tentative_offset_is_dropped_in_any_doubt);
    tcase_add_test(tc, after_a_truncation_the_last_commit_or_the_loaded_offset_is_still_our_own);
    tcase_add_test(tc, beside_a_producer_only_a_start_or_step_before_the_first_batch_is_sent);
    tcase_add_test(tc, a_renewal_sends_back_once_what_the_group_has);
    tcase_add_test(tc, a_renewal_never_drops_the_metadata);
    tcase_add_test(tc, a_revocation_during_the_check_fences_a_member);
    tcase_add_test(tc, a_copy_that_rewinds_the_group_gets_one_warning);
    tcase_add_test(tc, only_accepted_offsets_count_as_committed);
    return end_tests("commit: sending", tc);
}
