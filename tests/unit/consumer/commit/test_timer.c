/*
 * When timed commits begin, and when unfinished or uncommitted work gets a warning.
 */
#include "tests/unit/consumer/bare.h"

enum { INTERVAL_MS = 3000, MAX_POLL_MS = 10000 };

static struct krc_commit_machine *const m = &handle.commits.machine;
static struct krc_commit_job timed = {.scope = KRC_COMMIT_ACKNOWLEDGED}, asked;
static struct krc_delivery delivery, *holder;
static struct krc_choice choice = {.mark.offset = -1};
static bool is_held, is_overdue;
static int watches, collections, renewals, position_stores, last_acknowledgements, passes, tellings;

FAKE_VALUE(int64_t, krc_loop_now_ms, now_ms)

FAKE(bool, krc_loop_is_overdue, const struct krc_loop *loop)
{
    return is_overdue;
}

FAKE(void, krc_loop_iterate, struct krc_loop *loop, int64_t deadline_ms, bool for_records)
{
    step(NULL, "run until %d", (int)deadline_ms);
}

FAKE(int, krc_commit_now, krc *h, enum krc_commit_scope scope, krc_error *why)
{
    return step(why, "commit");
}

FAKE(int, krc_await_commits, krc *h, krc_error *why)
{
    return step(why, "await");
}

FAKE(int, krc_commit_begin, krc *h, enum krc_commit_scope scope, krc_committed_fn *done, void *arg,
     krc_error *why)
{
    return step(why, "begin");
}

FAKE(struct krc_choice, krc_committable, const struct krc_assigned_partition *assigned,
     enum krc_commit_scope scope)
{
    return choice;
}

FAKE(bool, krc_watch_holds, krc *h, int64_t time_ms)
{
    watches++;
    return is_held;
}

FAKE(void, krc_batches_take_back, krc *h)
{
    collections++;
    member.polled_ms = now_ms;
}

FAKE(void, krc_close_renewal, krc *h)
{
    renewals++;
}

FAKE(void, krc_store_positions, krc *h)
{
    position_stores++;
}

FAKE(void, krc_keep_passed_offsets, krc *h)
{
    passes++;
}

FAKE(void, krc_positions_tick, krc *h)
{
    h->commits.are_positions_due = false;
    h->commits.positions_retry_ms = 0;
    step(NULL, "positions");
}

FAKE(void, krc_renewal_tick, krc *h, int64_t time_ms)
{
    h->commits.is_renewal_due = false;
    step(NULL, "renew");
}

FAKE(void, krc_tell_urgent, krc *h)
{
    tellings++;
}

FAKE(void, krc_advance_commit_jobs, krc *h)
{
    ck_assert(h == &handle);
    step(NULL, "advance");
}

static int acknowledge(krc *h, enum krc_last_record last, krc_error *why)
{
    ck_assert(h == &handle && last == KRC_WITHOUT_LAST_RECORD);
    return step(why, "acknowledge");
}

static void after_commits(krc *h)
{
    last_acknowledgements += h == &handle;
}

/* Makes the consumer one that uses krc_read. */
static void use_reader(void)
{
    static const struct krc_reader_hooks hooks = {.acknowledge = acknowledge,
                                                  .after_commits = after_commits};
    handle.reader.hooks = &hooks;
}

static void begin(void)
{
    begin_bare();
    config.auto_commit = true;
    config.commit_interval_ms = INTERVAL_MS;
    krc_assigned_changed(a);
}

/* Returns the time until the alarm. */
static int poll_after(int64_t ms)
{
    krc_commit_timer_start(&handle);
    pass_time(ms);
    krc_commit_timer_tick(&handle);
    return (int)krc_least(client.cluster.alarm_ms - now_ms, INT32_MAX);
}

START_TEST(a_timed_commit_waits_for_its_time_and_for_all_others)
{
    RETURNS(poll_after(INTERVAL_MS - 1), 1, "");
    RETURNS(poll_after(1), INTERVAL_MS, "begin");
    *m = (struct krc_commit_machine){.writer = &timed};
    DOES(poll_after(INTERVAL_MS), "");
    *m = (struct krc_commit_machine){.queued = &asked};
    DOES(poll_after(0), "");
    *m = (struct krc_commit_machine){.reporting = &asked};
    DOES(poll_after(0), "");
    m->reporting = NULL;
    handle.client = NULL;
    fail_at("commit", KRC_E_IO);
    DOES(poll_after(0), "commit; note");
    handle.changed = NULL;
    DOES(poll_after(INTERVAL_MS), "");
}
END_TEST

START_TEST(without_timed_commits_it_only_watches_unfinished_work)
{
    static krc_batch batch;
    config.auto_commit = false;
    RETURNS(poll_after(INTERVAL_MS), INT32_MAX, "");
    handle.out = &batch;
    RETURNS(poll_after(999), 1, "");
    handle.out = NULL;
    is_held = true;
    RETURNS(poll_after(1), 1000, "");
    ck_assert(watches == 2);
    a->work.current = &delivery;
    choice.mark.offset = 5;
    DOES(krc_note_unfinished(&handle), "");
    DOES(handle.commits.timer.close(&handle), "");
    ck_assert(collections == 0);
}
END_TEST

START_TEST(a_program_that_only_releases_gets_one_warning)
{
    DOES(krc_note_unfinished(&handle), "");
    DOES(poll_after(INTERVAL_MS), "begin");
    a->work.current = &delivery;
    delivery.holder = &holder;
    DOES(poll_after(INTERVAL_MS), "begin");
    delivery.holder = NULL;
    DOES(poll_after(INTERVAL_MS), "begin");
    delivery.holder = &holder;
    DOES(poll_after(INTERVAL_MS), "note; begin");
    SAYS(note.message, "enable.auto.commit");
    delivery.holder = NULL;
    DOES(poll_after(INTERVAL_MS), "begin");
    DOES(krc_note_unfinished(&handle), "");
}
END_TEST

START_TEST(closing_warns_of_finished_work_that_is_not_committed)
{
    krc_commits_expect_work(&handle);
    a->work.current = &delivery;
    DOES(handle.commits.timer.close(&handle), "");
    choice.mark.offset = 0;
    DOES(handle.commits.timer.close(&handle), "note");
    SAYS(note.message, "1 partition, which");
    krc_assigned_changed(&parts[1]);
    DOES(handle.commits.timer.close(&handle), "note");
    SAYS(note.message, "2 partitions, which");
    choice.is_tentative = true;
    DOES(handle.commits.timer.close(&handle), "");
}
END_TEST

static const char *closing_note(void)
{
    DOES(handle.commits.timer.close(&handle), "note");
    return note.message;
}

static bool never_called(void *arg)
{
    ck_abort_msg("closing has called the flush function");
    return arg != NULL;
}

static void close_with(const char *expected)
{
    client.call_ends_ms = INT64_MAX;
    DOES(krc_commit_before_close(&handle), expected);
}

START_TEST(closing_makes_the_last_automatic_commit)
{
    krc_commits_expect_work(&handle);
    close_with("");
    choice.mark.offset = 0;
    close_with("await; commit");
    ck_assert(client.call_ends_ms == now_ms + 5000 && position_stores == 2);
    fail_at("await", KRC_E_TIMEOUT);
    close_with("await; note");
    SAYS(note.message, "to wait longer, commit first");
    fail_at("commit", KRC_E_REFUSED);
    close_with("await; commit; note");
    SAYS(note.message, "commit has failed");
    handle.is_embedded = true;
    close_with("");
    use_store();
    close_with("await; commit");
    config.auto_commit = false;
    close_with("");
}
END_TEST

START_TEST(closing_acknowledges_only_what_needs_no_flush)
{
    use_reader();
    krc_commits_expect_work(&handle);
    handle.reader.needs_flush = true;
    close_with("acknowledge");
    handle.reader.flush = never_called;
    close_with("");
    handle.reader.flush = NULL;
    handle.reader.has_removed_flush = true;
    close_with("");
    handle.reader.needs_flush = false;
    close_with("acknowledge");
    handle.reader.unsaved = KRC_ACKED_LATE;
    close_with("");
}
END_TEST

START_TEST(closing_names_the_call_that_would_have_committed)
{
    krc_commits_expect_work(&handle);
    choice.mark.offset = 5;
    join_group();
    handle.is_embedded = true;
    SAYS(closing_note(), "commit or leave the group first");
    handle.is_embedded = false;
    use_reader();
    ck_assert(strstr(closing_note(), "first") == NULL);
    handle.reader.flush = never_called;
    SAYS(closing_note(), "call krc_leave first");
    ck_assert(renewals == 3 && last_acknowledgements == 2);
}
END_TEST

/* Makes the consumer a member that has work to commit, but has never committed. */
static void never_commit(void)
{
    config.auto_commit = false;
    config.max_poll_interval_ms = MAX_POLL_MS;
    choice.mark.offset = 5;
    join_group();
}

START_TEST(a_member_that_never_commits_is_warned_a_poll_interval_after_its_first_work)
{
    never_commit();
    DOES(poll_after(0), "");
    DOES(poll_after(MAX_POLL_MS), "");
    krc_commits_expect_work(&handle);
    DOES(poll_after(1000), "");
    DOES(poll_after(MAX_POLL_MS - 1000), "");
    DOES(poll_after(1000), "note");
    SAYS(note.message, "has never committed");
    DOES(poll_after(MAX_POLL_MS), "");
}
END_TEST

START_TEST(closing_warns_a_member_that_has_work_and_has_never_committed)
{
    never_commit();
    krc_commits_expect_work(&handle);
    choice.mark.offset = -1;
    DOES(handle.commits.timer.close(&handle), "");
    choice.mark.offset = 5;
    SAYS(closing_note(), "has never committed");
}
END_TEST

START_TEST(only_a_member_with_no_other_way_to_commit_is_warned)
{
    static char member_id[] = "m";
    never_commit();
    krc_commits_expect_work(&handle);
    DOES(poll_after(0), "");
    config.auto_commit = true;
    DOES(poll_after(MAX_POLL_MS), "");
    config.auto_commit = false;
    handle.commits.has_committed = true;
    DOES(poll_after(MAX_POLL_MS), "");
    handle.commits.has_committed = false;
    handle.member_id = member_id; /* a transactional producer commits */
    DOES(poll_after(MAX_POLL_MS), "");
    handle.member_id = NULL;
    handle.commits.staging = (void *)&handle;
    DOES(poll_after(MAX_POLL_MS), "");
    handle.commits.staging = NULL;
    use_reader();
    DOES(poll_after(MAX_POLL_MS), "");
    handle.reader.hooks = NULL;
    handle.joining = KRC_NOT_JOINED;
    DOES(poll_after(MAX_POLL_MS), "");
    join_group();
    DOES(poll_after(MAX_POLL_MS), "note");
}
END_TEST

START_TEST(a_database_or_a_file_expects_commits_once_resumed_reading_has_delivered)
{
    never_commit();
    handle.joining = KRC_NOT_JOINED;
    krc_commits_expect_work(&handle);
    handle.is_attached = _i == 0;
    if (_i == 1)
        use_reader();
    handle.reader.is_manual_by_file = true;
    a->resumes = true;
    DOES(handle.commits.timer.close(&handle), "");
    a->resumes = false;
    a->work.has_delivered = true;
    DOES(handle.commits.timer.close(&handle), "");
    a->resumes = true;
    handle.reader.is_manual_by_file = false;
    if (_i == 1)
        DOES(handle.commits.timer.close(&handle), "");
    handle.reader.is_manual_by_file = true;
    SAYS(closing_note(), _i == 0 ? "attached database" : "a properties file");
}
END_TEST

START_TEST(leaving_warns_only_a_reader_because_it_commits_for_a_polling_member)
{
    never_commit();
    a->resumes = a->work.has_delivered = true;
    DOES(krc_note_no_commit(&handle, true), "");
    use_reader();
    DOES(krc_note_no_commit(&handle, true), "note");
    SAYS(note.message, "krc_leave does not");
}
END_TEST

START_TEST(a_reader_needs_no_warning_if_a_timer_or_a_producer_commits)
{
    static char member_id[] = "m";
    never_commit();
    use_reader();
    a->resumes = a->work.has_delivered = true;
    config.auto_commit = _i == 0;
    handle.commits.staging = _i == 1 ? (void *)&handle : NULL;
    handle.member_id = _i == 2 ? member_id : NULL;
    DOES(krc_note_no_commit(&handle, true), "");
}
END_TEST

START_TEST(a_database_without_commits_gets_a_warning_even_with_a_producer)
{
    static char member_id[] = "m";
    never_commit();
    use_reader();
    handle.is_attached = a->resumes = a->work.has_delivered = true;
    handle.member_id = member_id;
    RETURNS(krc_refuse_never_committing(&handle, NULL), KRC_OK, "");
    DOES(krc_note_no_commit(&handle, false), "note");
    SAYS(note.message, "attached database");
}
END_TEST

START_TEST(a_reader_whose_file_prevents_commits_gets_one_error_instead)
{
    never_commit();
    use_reader();
    krc_commits_expect_work(&handle);
    a->resumes = a->work.has_delivered = true;
    RETURNS(krc_refuse_never_committing(&handle, NULL), KRC_OK, "");
    handle.reader.is_manual_by_file = true;
    DOES(poll_after(0), "");
    ck_assert(!handle.reader.is_commit_overdue);
    DOES(poll_after(MAX_POLL_MS), "");
    ck_assert(handle.reader.is_commit_overdue);
    config.commits_manually = true;
    RETURNS(krc_refuse_never_committing(&handle, NULL), KRC_OK, "");
    config.commits_manually = false;
    RETURNS(krc_refuse_never_committing(&handle, NULL), KRC_E_STATE, "");
    RETURNS(krc_refuse_never_committing(&handle, NULL), KRC_OK, "");
}
END_TEST

/* The application holds a batch, and asks for a commit. */
static void commit_in_vain(void)
{
    config.auto_commit = false;
    config.max_poll_interval_ms = MAX_POLL_MS;
    krc_watch_asked_commit(&handle);
    ck_assert(handle.commits.timer.vain_commit_ms == 0);
    a->work.current = &delivery;
    delivery.holder = &holder;
    krc_watch_asked_commit(&handle);
}

START_TEST(vain_commits_get_a_warning_after_a_while_if_a_batch_is_released)
{
    commit_in_vain();
    RETURNS(poll_after(MAX_POLL_MS - 1001), 1000, "");
    krc_watch_asked_commit(&handle);
    delivery.holder = _i == 0 ? NULL : &holder;
    DOES(poll_after(_i == 2 ? 1001 : 1000), "");
    delivery.holder = NULL;
    handle.commits.timer.watch_ms = 0;
    DOES(poll_after(1), "note");
    SAYS(note.message, "has finished none, so");
    RETURNS(poll_after(1000), INT32_MAX, "");
}
END_TEST

START_TEST(closing_warns_of_vain_commits_unless_a_record_was_finished)
{
    commit_in_vain();
    if (_i == 1)
        krc_commits_expect_work(&handle);
    DOES(handle.commits.timer.close(&handle), _i == 1 ? "" : "note");
    handle.commits.timer.vain_commit_ms = 0;
    krc_watch_asked_commit(&handle);
    ck_assert(handle.commits.timer.vain_commit_ms == 0);
}
END_TEST

START_TEST(reading_records_commits_only_in_polls_and_watches_no_holds)
{
    use_reader();
    krc_commit_timer_start(&handle);
    pass_time(INTERVAL_MS);
    DOES(krc_commit_timer_catch_up(&handle), "");
    DOES(krc_commit_between_polls(&handle), "");
    RETURNS(poll_after(0), INTERVAL_MS, "acknowledge; begin");
    ck_assert(watches == 0);
}
END_TEST

START_TEST(a_failed_flush_prevents_a_timed_commit_without_a_note)
{
    use_reader();
    fail_at("acknowledge", KRC_E_NOMEM);
    DOES(poll_after(INTERVAL_MS), "acknowledge; note");
    handle.reader.unsaved = KRC_FLUSH_FAILED;
    fail_at("acknowledge", KRC_E_IO);
    DOES(poll_after(INTERVAL_MS), "acknowledge");
}
END_TEST

START_TEST(a_running_timer_can_be_switched_unless_offsets_are_staged)
{
    krc_commit_timer_start(&handle);
    config.auto_commit = false;
    krc_commits_expect_reading(&handle);
    RETURNS(poll_after(INTERVAL_MS), INT32_MAX, "");
    config.auto_commit = true;
    krc_commits_expect_reading(&handle);
    RETURNS(poll_after(INTERVAL_MS - 1), 1, "");
    RETURNS(poll_after(1), INTERVAL_MS, "begin");
    handle.commits.staging = (void *)&handle;
    config.auto_commit = false;
    krc_commits_expect_reading(&handle);
    RETURNS(poll_after(0), INTERVAL_MS, "");
}
END_TEST

START_TEST(an_acknowledgement_catches_up_where_no_callback_can_run)
{
    bool *const obstacles[] = {&handle.is_embedded, &handle.in_callback, &handle.is_attached};
    krc_commit_timer_start(&handle);
    m->sender = &timed;
    DOES(krc_commit_timer_catch_up(&handle), "");
    pass_time(INTERVAL_MS);
    for (int i = 0; i < COUNT(obstacles); i++) {
        *obstacles[i] = true;
        DOES(krc_commit_timer_catch_up(&handle), "");
        *obstacles[i] = false;
    }
    DOES(krc_commit_timer_catch_up(&handle), "advance");
    is_overdue = true;
    DOES(krc_commit_timer_catch_up(&handle), "run until 0; advance");
    m->sender = &asked;
    DOES(krc_commit_timer_catch_up(&handle), "");
    m->sender = NULL;
    DOES(krc_commit_timer_catch_up(&handle), "begin");
}
END_TEST

START_TEST(a_commit_between_polls_is_no_poll)
{
    config.group_id[0] = '\0';
    krc_commit_timer_start(&handle);
    ck_assert(!handle.commits.timer.is_running);
    DOES(krc_commit_between_polls(&handle), "");
    use_store();
    krc_commit_timer_start(&handle);
    DOES(krc_commit_between_polls(&handle), "");
    handle.commits.has_had_job = true;
    DOES(krc_commit_between_polls(&handle), "advance");
    join_group();
    member.polled_ms = 7;
    pass_time(INTERVAL_MS);
    DOES(krc_commit_between_polls(&handle), "advance; begin");
    ck_assert(collections == 1 && member.polled_ms == 7);
    handle.leaving = (void *)&handle;
    DOES(krc_commit_between_polls(&handle), "");
}
END_TEST

/* Like poll_after, but the timer watches even if it has just done so. */
static int watch_after(int64_t ms)
{
    handle.commits.timer.watch_ms = 0;
    return poll_after(ms);
}

START_TEST(positions_are_retried_with_an_alarm)
{
    config.auto_commit = false;
    handle.commits.positions_retry_ms = now_ms + 2000;
    RETURNS(watch_after(1999), 1000, "");
    DOES(watch_after(1), "positions");
    RETURNS(watch_after(0), INT32_MAX, "");
}
END_TEST

START_TEST(the_hourly_renewal_needs_no_alarm)
{
    config.auto_commit = false;
    handle.commits.renew_all_ms = now_ms + 2000;
    RETURNS(watch_after(1999), INT32_MAX, "");
    RETURNS(watch_after(1), INT32_MAX, "renew");
}
END_TEST

START_TEST(markers_are_passed_once_a_minute_and_when_closing)
{
    config.auto_commit = false;
    DOES(watch_after(0), "");
    DOES(watch_after(59999), "");
    ck_assert(passes == 0);
    DOES(watch_after(1), "");
    ck_assert(passes == 1);
    close_with("");
    ck_assert(passes == 2);
}
END_TEST

START_TEST(closing_passes_losses_only_if_the_program_has_taken_them_all)
{
    krc_commit_timer_start(&handle);
    handle.untaken.count = 1;
    close_with("");
    ck_assert(tellings == 0);
    handle.untaken.count = 0;
    close_with("");
    ck_assert(tellings == 1);
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("commit: the timer", begin, NULL);
    tcase_add_test(tc, a_timed_commit_waits_for_its_time_and_for_all_others);
    tcase_add_test(tc, without_timed_commits_it_only_watches_unfinished_work);
    tcase_add_test(tc, a_program_that_only_releases_gets_one_warning);
    tcase_add_test(tc, closing_warns_of_finished_work_that_is_not_committed);
    tcase_add_test(tc, closing_makes_the_last_automatic_commit);
    tcase_add_test(tc, closing_acknowledges_only_what_needs_no_flush);
    tcase_add_test(tc, closing_names_the_call_that_would_have_committed);
    tcase_add_test(tc, a_member_that_never_commits_is_warned_a_poll_interval_after_its_first_work);
    tcase_add_test(tc, closing_warns_a_member_that_has_work_and_has_never_committed);
    tcase_add_test(tc, only_a_member_with_no_other_way_to_commit_is_warned);
    tcase_add_loop_test(tc, a_database_or_a_file_expects_commits_once_resumed_reading_has_delivered,
                        0, 2);
    tcase_add_test(tc, leaving_warns_only_a_reader_because_it_commits_for_a_polling_member);
    tcase_add_loop_test(tc, a_reader_needs_no_warning_if_a_timer_or_a_producer_commits, 0, 3);
    tcase_add_test(tc, a_database_without_commits_gets_a_warning_even_with_a_producer);
    tcase_add_test(tc, a_reader_whose_file_prevents_commits_gets_one_error_instead);
    tcase_add_loop_test(tc, vain_commits_get_a_warning_after_a_while_if_a_batch_is_released, 0, 3);
    tcase_add_loop_test(tc, closing_warns_of_vain_commits_unless_a_record_was_finished, 0, 2);
    tcase_add_test(tc, reading_records_commits_only_in_polls_and_watches_no_holds);
    tcase_add_test(tc, a_failed_flush_prevents_a_timed_commit_without_a_note);
    tcase_add_test(tc, a_running_timer_can_be_switched_unless_offsets_are_staged);
    tcase_add_test(tc, an_acknowledgement_catches_up_where_no_callback_can_run);
    tcase_add_test(tc, a_commit_between_polls_is_no_poll);
    tcase_add_test(tc, positions_are_retried_with_an_alarm);
    tcase_add_test(tc, the_hourly_renewal_needs_no_alarm);
    tcase_add_test(tc, markers_are_passed_once_a_minute_and_when_closing);
    tcase_add_test(tc, closing_passes_losses_only_if_the_program_has_taken_them_all);
    return end_tests("commit: the timer", tc);
}
