/*
 * Which offsets a commit covers, how it finds the targets of seeks, and what it records.
 */
#include "consumer/source/cluster_source.h"
#include "tests/unit/consumer/bare.h"

static struct krc_commit_job job;
static struct krc_commit_rules rules;
static int64_t finished = -1;
static int lookups_left; /* until a seek's target is known */

FAKE_VALUE(int64_t, krc_loop_now_ms, now_ms)

FAKE(struct krc_choice, krc_work_choose, const struct krc_work *work, struct krc_commit_rules given)
{
    rules = given;
    return (struct krc_choice){.mark.offset = finished};
}

FAKE(bool, krc_work_committed, struct krc_work *work, int64_t offset, enum krc_commit_origin origin)
{
    step(NULL, origin == KRC_CHOSEN ? "chosen" : origin == KRC_NAMED ? "named" : "before a jump");
    return origin == KRC_CHOSEN;
}

FAKE(int, krc_tracker_committed, struct krc_tracker *tracker, uint32_t generation, int64_t offset,
     krc_error *why)
{
    return step(why, "committed %d", (int)offset);
}

FAKE(void, krc_tracker_pass_ahead, struct krc_tracker *tracker, bool tries_any)
{
    step(NULL, tries_any ? "pass all" : "pass markers");
}

FAKE(void, krc_note_mistake, struct krc_assigned_partition *assigned)
{
    step(NULL, "check holds");
}

FAKE(void, krc_tell_urgent, krc *h)
{
    step(NULL, "tell losses");
}

FAKE(int, krc_assigned_open_or_end, struct krc_assigned_partition *assigned, krc_error *why)
{
    return step(why, "open");
}

FAKE(int, krc_tracker_locate, struct krc_tracker *tracker, krc_error *why)
{
    return lookups_left-- <= 0;
}

FAKE(int, krc_client_finish, struct krc_client *c, int64_t deadline_ms, const char *what,
     krc_error *why)
{
    return step(why, "wait %d", (int)(deadline_ms - now_ms));
}

FAKE(void, krc_cluster_source_continue, struct krc_source *source)
{
    step(NULL, "deliver");
}

static void begin(void)
{
    begin_bare();
    krc_assigned_changed(a);
}

static void end(void)
{
    free(job.offsets);
}

/* Returns the number of offsets. */
static int choose(enum krc_commit_scope scope)
{
    free(job.offsets);
    job = (struct krc_commit_job){.scope = scope};
    KRC_TRY(krc_choose_offsets(&handle, &job, &error));
    return (int)job.count;
}

static struct krc_commit_rules rules_with(enum krc_reset_policy policy)
{
    config.reset_policy = policy;
    krc_committable(a, KRC_COMMIT_ACKNOWLEDGED);
    return rules;
}

START_TEST(only_a_reader_that_resumes_commits_more_than_its_work)
{
    join_group();
    a->start = KRC_STORED;
    ck_assert(rules_with(KRC_RESET_LATEST).keeps_start);
    ck_assert(rules_with(KRC_RESET_BY_DURATION).keeps_start);
    ck_assert(!rules_with(KRC_RESET_EARLIEST).keeps_start);
    ck_assert(!rules.is_asked && !rules.needs_account && !rules.keeps_passed);
    config.auto_commit = true;
    use_store();
    RETURNS(choose(KRC_COMMIT_ALL), 0, "check holds; tell losses");
    ck_assert(rules.is_asked && rules.needs_account && rules.keeps_passed);
    a->start = KRC_LATEST;
    ck_assert(!rules_with(KRC_RESET_LATEST).keeps_start && !rules.keeps_passed);
}
END_TEST

START_TEST(a_chosen_position_is_stored_only_while_it_is_valid_and_reached)
{
    static char member_id[] = "m";
    join_group();
    a->start = KRC_STORED;
    a->chosen = (struct krc_chosen_position){
        .mark.offset = 20, .occasion = KRC_AT_IDLE, .opening = _i == 1 ? 2 : 1};
    a->tracker.offsets.seek_generation = _i == 2;
    a->work.committed = _i == 3 ? 20 : 5;
    a->work.progress = _i == 4 ? KRC_PROGRESS_SOUGHT : KRC_PROGRESS_SINCE_SEEK;
    finished = _i == 5 ? 19 : 30;
    a->has_untold_loss = _i == 6;
    config.commits_manually = _i == 7;
    handle.member_id = _i == 8 ? member_id : NULL;
    struct krc_choice choice = krc_committable(a, KRC_COMMIT_POSITIONS);
    ck_assert_int_eq(choice.mark.offset, _i == 0 ? 20 : -1);
    ck_assert(choice.is_tentative == (_i == 0));
}
END_TEST

/* krc has chosen offset 20 for a partition that has resumed, and nothing unfinished precedes it. */
static void choose_position(void)
{
    a->start = KRC_STORED;
    a->resumes = true;
    a->chosen = (struct krc_chosen_position){.mark.offset = 20,
                                             .occasion = KRC_AT_IDLE,
                                             .opening = a->opening,
                                             .seek_generation = a->tracker.offsets.seek_generation};
    finished = 20;
}

static bool stores_position(void)
{
    return krc_committable(a, KRC_COMMIT_POSITIONS).mark.offset == 20;
}

START_TEST(a_chosen_start_needs_no_finished_work_but_an_opened_partition)
{
    use_store();
    choose_position();
    ck_assert(stores_position() && rules.keeps_start && rules.keeps_passed);
    a->opening = a->chosen.opening = 0;
    ck_assert(!stores_position());
}
END_TEST

START_TEST(finished_work_is_committed_rather_than_a_chosen_position)
{
    use_store();
    choose_position();
    finished = a->chosen.mark.offset = 0;
    struct krc_choice choice = krc_committable(a, KRC_COMMIT_ACKNOWLEDGED);
    ck_assert(choice.mark.offset == 0 && !choice.is_tentative);
}
END_TEST

START_TEST(a_position_includes_uncommitted_work_only_if_krc_may_commit_that_work)
{
    use_store();
    choose_position();
    a->work.progress = KRC_PROGRESS_SINCE_SEEK;
    ck_assert(stores_position());
    a->finishes++;
    ck_assert(!stores_position());
    a->chosen.is_step = true; /* no batch precedes it */
    ck_assert(stores_position());
    a->chosen.is_step = false;
    config.auto_commit = true;
    ck_assert(stores_position());
    config.auto_commit = false;
    join_group();
    ck_assert(stores_position());
    config.reset_policy = KRC_RESET_LATEST;
    config.asks_group = config.commits_manually = true;
    ck_assert(krc_commits_at(&handle, KRC_AT_IDLE) && !stores_position());
    config.commits_manually = false;
    handle.commits.staging = (void *)&handle;
    ck_assert(krc_commits_at(&handle, KRC_AT_IDLE) && !stores_position());
}
END_TEST

START_TEST(a_polling_program_that_commits_for_itself_stores_only_the_first_step)
{
    static char member_id[] = "m";
    choose_position();
    a->chosen.is_step = true;
    ck_assert(!stores_position()); /* it may only be looking */
    if (_i == 0)
        handle.member_id = member_id;
    else
        handle.commits.timer.finishing = KRC_FINISHING_KNOWN;
    ck_assert(stores_position());
    config.commits_manually = true;
    ck_assert(!stores_position());
    config.commits_manually = a->chosen.is_step = false;
    ck_assert(!stores_position());
}
END_TEST

START_TEST(a_reader_that_commits_for_itself_stores_the_step_once_it_has_got_the_loss)
{
    static const struct krc_reader_hooks hooks;
    handle.reader.hooks = &hooks;
    handle.commits.timer.finishing = KRC_FINISHING_KNOWN;
    join_group();
    choose_position();
    a->chosen.is_step = true;
    ck_assert(!stores_position());
    a->chosen.is_returned = true;
    ck_assert(stores_position());
}
END_TEST

START_TEST(only_an_open_partition_that_waits_for_its_start_is_continued)
{
    DOES(krc_release_start(a), "");
    ck_assert(a->chosen.start == KRC_START_FREE);
    a->chosen.start = KRC_START_DUE;
    DOES(krc_release_start(a), "deliver");
    DOES(krc_release_start(a), "");
    a->chosen.start = KRC_START_STORING;
    a->state = KRC_ASSIGNED_DONE;
    DOES(krc_release_start(a), "");
    ck_assert(a->chosen.start == KRC_START_TRIED);
}
END_TEST

/* Returns the offset to commit when all below `offset` is finished, or -1. */
static int64_t offset_after(int64_t offset, enum krc_commit_scope scope)
{
    finished = offset;
    return krc_committable(a, scope).mark.offset;
}

START_TEST(reading_records_commits_unasked_only_where_it_resumes)
{
    static const struct krc_reader_hooks hooks;
    handle.reader.hooks = &hooks;
    ck_assert_int_eq(offset_after(5, KRC_COMMIT_ACKNOWLEDGED), -1);
    ck_assert_int_eq(offset_after(5, KRC_COMMIT_ALL), 5);
    a->resumes = true;
    ck_assert_int_eq(offset_after(5, KRC_COMMIT_ACKNOWLEDGED), 5);
}
END_TEST

START_TEST(a_timed_commit_stops_before_an_untold_loss)
{
    int64_t loss = _i == 0 ? 1 : 5;
    a->has_untold_loss = true;
    a->untold_loss = loss;
    ck_assert_int_eq(offset_after(loss - 1, KRC_COMMIT_ACKNOWLEDGED), loss - 1);
    ck_assert_int_eq(offset_after(9, KRC_COMMIT_ACKNOWLEDGED), loss);
    a->tracker.offsets.committed = loss;
    ck_assert_int_eq(offset_after(9, KRC_COMMIT_ACKNOWLEDGED), -1);
    ck_assert_int_eq(offset_after(9, KRC_COMMIT_ALL), 9);
    a->has_untold_loss = false;
    ck_assert_int_eq(offset_after(9, KRC_COMMIT_ACKNOWLEDGED), 9);
}
END_TEST

START_TEST(a_store_gets_no_timed_commit_once_work_has_passed_an_untold_loss)
{
    use_store();
    a->has_untold_loss = true;
    a->untold_loss = 5;
    ck_assert_int_eq(offset_after(5, KRC_COMMIT_ACKNOWLEDGED), 5);
    ck_assert_int_eq(offset_after(6, KRC_COMMIT_ACKNOWLEDGED), -1);
}
END_TEST

START_TEST(an_untold_change_of_history_stops_all_timed_commits)
{
    a->has_untold_loss = true;
    a->untold_loss = 0;
    ck_assert_int_eq(offset_after(0, KRC_COMMIT_ACKNOWLEDGED), -1);
    ck_assert_int_eq(offset_after(9, KRC_COMMIT_ACKNOWLEDGED), -1);
}
END_TEST

START_TEST(a_partition_is_considered_until_all_is_committed)
{
    finished = 0;
    RETURNS(choose(KRC_COMMIT_REVOKED), 0, "");
    a->revocation = KRC_REVOKE_WILL_COMMIT;
    RETURNS(choose(KRC_COMMIT_REVOKED), 1, "");
    finished = -1;
    a->tracker.offsets = (struct krc_offsets){.position = 5, .acknowledged = 5, .committed = 5};
    RETURNS(choose(KRC_COMMIT_ACKNOWLEDGED), 0, "");
    ck_assert(handle.changed == NULL);
}
END_TEST

START_TEST(markers_are_passed_only_right_after_finished_work)
{
    a->work.progress = KRC_PROGRESS_SINCE_SEEK;
    a->tracker.offsets = (struct krc_offsets){.position = 5, .acknowledged = 4};
    RETURNS(choose(KRC_COMMIT_ACKNOWLEDGED), 0, "");
    a->tracker.offsets.acknowledged = 5;
    RETURNS(choose(KRC_COMMIT_ACKNOWLEDGED), 0, "pass all");
    handle.client = NULL;
    RETURNS(choose(KRC_COMMIT_ACKNOWLEDGED), 0, "pass markers");
    a->state = KRC_ASSIGNED_DONE;
    RETURNS(choose(KRC_COMMIT_ACKNOWLEDGED), 0, "");
}
END_TEST

START_TEST(a_group_gets_no_offset_of_a_topic_that_is_gone)
{
    t.topic.partition_count = 1;
    ck_assert(!krc_assigned_is_gone(&parts[1]));
    parts[0].is_deleted = parts[1].is_deleted = true;
    ck_assert(!krc_assigned_is_gone(&parts[0]) && krc_assigned_is_gone(&parts[1]));
    t.topic.id.bytes[0] = 2;
    finished = 5;
    RETURNS(choose(KRC_COMMIT_ACKNOWLEDGED), 0, "");
    use_store();
    RETURNS(choose(KRC_COMMIT_ACKNOWLEDGED), 1, "");
    handle.store = NULL;
    a->topic = NULL;
    RETURNS(choose(KRC_COMMIT_ACKNOWLEDGED), 1, "");
    RETURNS(krc_commit_job_add(&job, (struct krc_chosen_offset){0}, &error), KRC_OK, "");
    ck_assert(job.count == 2);
}
END_TEST

START_TEST(a_late_result_does_not_apply_to_a_newer_position)
{
    finished = 5;
    RETURNS(choose(KRC_COMMIT_ACKNOWLEDGED), 1, "");
    RETURNS(krc_record_commit(job.offsets, KRC_COMMIT_ALL, &error), KRC_OK, "chosen; committed 5");
    ck_assert(!a->tracker.commits_later && a->was_committed);
    RETURNS(krc_record_commit(job.offsets, KRC_COMMIT_NAMED, &error), KRC_OK, "named");
    ck_assert(a->tracker.commits_later);
    if (_i == 0)
        a->opening++;
    else
        a->tracker.offsets.seek_generation++;
    RETURNS(krc_record_commit(job.offsets, KRC_COMMIT_ALL, &error), KRC_OK, "before a jump");
    a->history.number++;
    RETURNS(krc_record_commit(job.offsets, KRC_COMMIT_ALL, &error), KRC_OK, "");
}
END_TEST

START_TEST(a_renewal_that_has_only_begun_leaves_a_partition_idle)
{
    job.scope = KRC_COMMIT_RENEWAL;
    RETURNS(krc_commit_job_add(&job, (struct krc_chosen_offset){.assigned = a}, &error), KRC_OK,
            "");
    ck_assert(!a->was_committed);
}
END_TEST

START_TEST(only_a_commit_of_finished_work_covers_that_work)
{
    finished = 5;
    a->finishes++;
    RETURNS(choose(KRC_COMMIT_ACKNOWLEDGED), 1, "");
    RETURNS(krc_record_commit(job.offsets, KRC_COMMIT_NAMED, &error), KRC_OK, "named");
    RETURNS(krc_record_commit(job.offsets, KRC_COMMIT_POSITIONS, &error), KRC_OK,
            "chosen; committed 5");
    ck_assert(krc_has_uncommitted_work(a));
    RETURNS(krc_record_commit(job.offsets, KRC_COMMIT_ALL, &error), KRC_OK, "chosen; committed 5");
    ck_assert(!krc_has_uncommitted_work(a));
}
END_TEST

START_TEST(only_an_unknown_target_in_an_existing_partition_is_looked_up)
{
    lookups_left = 9;
    RETURNS(krc_locate_seeks(&handle, &error), 1, "");
    a->has_target = true;
    RETURNS(krc_locate_seeks(&handle, &error), 0, "open");
    t.topic.partition_count = 0;
    RETURNS(krc_locate_seeks(&handle, &error), 1, "");
    t.topic.error_code = KRC_TOPIC_UNANSWERED;
    RETURNS(krc_locate_seeks(&handle, &error), 0, "");
    a->topic = NULL;
    a->state = KRC_ASSIGNED_DONE;
    RETURNS(krc_locate_seeks(&handle, &error), 1, "open");
    a->tracker.offsets.position = 0;
    RETURNS(krc_locate_seeks(&handle, &error), 1, "");
}
END_TEST

START_TEST(a_target_is_awaited_where_that_is_possible)
{
    a->has_target = true;
    lookups_left = 2;
    RETURNS(krc_await_seeks(&handle, &error), 1, "open; wait 300; open; wait 300; open");
    *(_i == 0 ? &handle.is_embedded : &handle.in_callback) = true;
    RETURNS(krc_await_seeks(&handle, &error), 1, "open");
    lookups_left = 1;
    RETURNS(krc_await_seeks(&handle, &error), KRC_OK, "open; note");
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("commit: choosing", begin, end);
    tcase_add_test(tc, only_a_reader_that_resumes_commits_more_than_its_work);
    tcase_add_test(tc, a_chosen_start_needs_no_finished_work_but_an_opened_partition);
    tcase_add_test(tc, finished_work_is_committed_rather_than_a_chosen_position);
    tcase_add_test(tc, a_position_includes_uncommitted_work_only_if_krc_may_commit_that_work);
    tcase_add_loop_test(tc, a_polling_program_that_commits_for_itself_stores_only_the_first_step, 0,
                        2);
    tcase_add_test(tc, a_reader_that_commits_for_itself_stores_the_step_once_it_has_got_the_loss);
    tcase_add_test(tc, only_an_open_partition_that_waits_for_its_start_is_continued);
    tcase_add_test(tc, reading_records_commits_unasked_only_where_it_resumes);
    tcase_add_loop_test(tc, a_chosen_position_is_stored_only_while_it_is_valid_and_reached, 0, 9);
    tcase_add_loop_test(tc, a_timed_commit_stops_before_an_untold_loss, 0, 2);
    tcase_add_test(tc, a_store_gets_no_timed_commit_once_work_has_passed_an_untold_loss);
    tcase_add_test(tc, an_untold_change_of_history_stops_all_timed_commits);
    tcase_add_test(tc, a_partition_is_considered_until_all_is_committed);
    tcase_add_test(tc, markers_are_passed_only_right_after_finished_work);
    tcase_add_test(tc, a_group_gets_no_offset_of_a_topic_that_is_gone);
    tcase_add_loop_test(tc, a_late_result_does_not_apply_to_a_newer_position, 0, 2);
    tcase_add_test(tc, a_renewal_that_has_only_begun_leaves_a_partition_idle);
    tcase_add_test(tc, only_a_commit_of_finished_work_covers_that_work);
    tcase_add_test(tc, only_an_unknown_target_in_an_existing_partition_is_looked_up);
    tcase_add_loop_test(tc, a_target_is_awaited_where_that_is_possible, 0, 2);
    return end_tests("commit: choosing", tc);
}
