/*
 * Programs that would repeat or skip records are told so, and similar sound programs hear nothing.
 */
#include <sqlite3.h>

#include "tests/unit/consumer/read/reading.h"

static void expect_lines(int count, const char *piece)
{
    close_consumer();
    ck_assert_msg(stderr_lines() == count, "%s", stderr_text());
    if (count > 0)
        check_says(stderr_text(), piece);
}

static void fill(void)
{
    LOCKED((put_plain(&p[1], 10), put_plain(&p[1], 10)));
}

static const char *file_with(const char *text)
{
    FILE *file = fopen(tempdir_path("client.properties"), "w");
    ck_assert(file != NULL && fputs(text, file) >= 0 && fclose(file) == 0);
    return tempdir_path("client.properties");
}

enum reader { MEMBER, SUBSCRIBER, ASSIGNED, LOOKER };

static void begin_as(enum reader reader)
{
    fill();
    if (reader == MEMBER)
        become_member();
    else if (reader == SUBSCRIBER)
        subscribe(KRC_STORED, KRC_NO_END);
    else
        assign(1, reader == ASSIGNED ? KRC_STORED : KRC_EARLIEST);
}

/* ---- Properties files ---- */

static void ignore(void *arg, const char *name)
{
    (void)arg, (void)name;
}

static void load_manual_commits(bool by_call)
{
    if (by_call)
        OK(krc_config_load(config, file_with("enable.auto.commit=false"), ignore, NULL, &error));
    else
        set("config.file", file_with("enable.auto.commit 0"));
}

START_TEST(a_file_makes_commits_manual_and_reading_fails_if_none_comes)
{
    enum reader reader = _i % (LOOKER + 1);
    bool commits = _i & 4;
    set("auto.commit.interval.ms", "1");
    load_manual_commits(_i & 8);
    begin_as(reader);
    expect_all(1, 0, 15);
    if (commits)
        OK(krc_commit(handle, &error));
    expect_all(1, 15, 20);
    idle();
    krc_stop(handle);
    if (!commits && reader != LOOKER) {
        ck_assert_int_eq(read_within(-1), KRC_E_STATE);
        check_says(error.message, "set that property in code");
        OK(read_within(-1));
        ck_assert(krc_ended(handle));
    } else {
        stop_cleanly();
    }
    expect_lines(0, NULL);
    ck_assert_int_eq(committed(1), commits ? 15 : -1);
}
END_TEST

START_TEST(a_service_or_a_job_that_never_commits_fails_too)
{
    enum { SERVICE, LEAVES, ONLY_CLOSES };
    int rc;
    load_manual_commits(true);
    if (_i == SERVICE)
        set("max.poll.interval.ms", "10");
    begin_as(_i == SERVICE ? SUBSCRIBER : MEMBER);
    while ((rc = read_within(_i == SERVICE ? 50 : KRC_CATCH_UP)) == 1 || (rc == 0 && _i == SERVICE))
        continue;
    if (_i == LEAVES)
        rc = krc_leave(handle, &error);
    ck_assert_int_eq(rc, _i == ONLY_CLOSES ? 0 : KRC_E_STATE);
    expect_lines(_i == ONLY_CLOSES, "has never committed");
}
END_TEST

START_TEST(code_overrides_config_file_wherever_it_stands)
{
    const char *path = file_with("enable.auto.commit=false\ngroup.id=other\nclient.id=mine\n");
    if (_i == 0)
        set("config.file", path);
    set("enable.auto.commit", "true");
    if (_i == 1)
        set("config.file", path);
    ck_assert_str_eq(krc_config_get(config, "group.id"), "g");
    ck_assert_str_eq(krc_config_get(config, "client.id"), "mine");
    begin_as(ASSIGNED);
    expect_all(1, 0, 3);
    stop_cleanly();
    ck_assert_int_eq(committed(1), 3);
    expect_lines(0, NULL);
}
END_TEST

START_TEST(a_file_cannot_turn_commits_on_or_name_another_file)
{
    set("config.file", file_with("enable.auto.commit=false\nenable.auto.commit=true\n"
                                 "config.file=/none\nconfig.files=x\nCONFIG_FILE=x\n"));
    ck_assert(krc_config_given(config, "enable.auto.commit") == NULL);
    ck_assert_int_eq(krc_config_set(config, "config.file", tempdir_path("none"), &error),
                     KRC_E_NOT_FOUND);
    ck_assert_int_eq(krc_config_set(config, "config.file", file_with("group.idd=x"), &error),
                     KRC_E_INVALID);
    check_says(error.message, "line 1");
}
END_TEST

START_TEST(code_overrides_a_loaded_file)
{
    load_manual_commits(true);
    set("enable.auto.commit", _i ? "true" : "false");
    begin_as(MEMBER);
    expect(1, 0);
    stop_cleanly();
    expect_lines(0, NULL);
    ck_assert_int_eq(committed(1), _i ? 1 : -1);
}
END_TEST

/* ---- librdkafka's properties ---- */

START_TEST(the_properties_of_producers_are_ignored_unless_misspelt)
{
    static const char *const names[] = {"acks", "queue.buffering.max.ms", "compression.type"};
    static const char *const typos[] = {"ack", "queue.buffering.max.m", "compression.typ"};
    set(names[_i], "1");
    ck_assert_int_eq(krc_config_set(config, typos[_i], "1", &error), KRC_E_INVALID);
    begin_as(LOOKER);
    expect(1, 0);
    expect_lines(1, names[_i]);
}
END_TEST

START_TEST(storing_offsets_is_explained)
{
    bool stores = _i > 0, polls = _i == 2;
    set("enable.auto.offset.store", stores ? "true" : "false");
    begin_as(LOOKER);
    if (polls)
        krc_release(next_batch(1, 0));
    else
        expect(1, 0);
    expect_lines(polls, "enable.auto.offset.store");
}
END_TEST

START_TEST(a_file_that_turns_on_commits_is_explained_to_polls)
{
    enum { POLLS, READS, SET_TRUE, SET_FALSE, MANUAL, LATER_FILE };
    set("config.file", file_with("enable.auto.commit=true\nauto.commit.interval.ms=100"));
    if (_i == SET_TRUE || _i == SET_FALSE)
        set("enable.auto.commit", _i == SET_TRUE ? "true" : "false");
    if (_i == MANUAL)
        set("commit.manual", "true");
    if (_i == LATER_FILE)
        set("config.file", file_with("enable.auto.commit=false"));
    begin_as(LOOKER);
    if (_i == READS)
        expect(1, 0);
    else
        krc_release(next_batch(1, 0));
    int notes = 0;
    for (struct krc_event event; _i != READS && krc_event_next(handle, &event) == 1;)
        if (krc_event_kind(&event) == KRC_KIND_PROPERTY_IGNORED) {
            check_says(event.message, "set that property in code");
            notes++;
        }
    ck_assert_int_eq(notes, _i == POLLS);
    expect_lines(0, "");
}
END_TEST

static bool flush(void *arg)
{
    return arg == NULL;
}

START_TEST(storing_offsets_by_hand_is_refused_if_krc_would_commit_them_anyway)
{
    enum { IN_FILE = LOOKER + 1, OVERRIDDEN, FLUSHES, MANUAL };
    if (_i == OVERRIDDEN)
        set("enable.auto.offset.store", "true");
    if (_i == IN_FILE || _i == OVERRIDDEN)
        set("config.file", file_with("enable.auto.offset.store=false"));
    else
        set("enable.auto.offset.store", "false");
    if (_i == MANUAL)
        set("enable.auto.commit", "false");
    begin_as(_i <= LOOKER ? _i : MEMBER);
    if (_i == FLUSHES)
        krc_set_flush(handle, flush, NULL);
    for (int call = 0; call < 2; call++)
        ck_assert_int_eq(read_within(SOON_MS), _i < LOOKER || _i == IN_FILE ? KRC_E_STATE : 1);
    ck_assert_ptr_null(strstr(stderr_text(), "no effect"));
    if (_i != LOOKER)
        return;
    consume_assign(handle, "t", 0, KRC_STORED, KRC_NO_END);
    while (read_within(SOON_MS) == 1)
        ck_assert_int_eq(m.partition, 1);
    check_says(error.message, "krc_set_flush");
}
END_TEST

/* ---- Queues ---- */

START_TEST(an_acknowledgement_behind_finished_records_ends_automatic_commits)
{
    begin_as(_i);
    expect_all(1, 0, 15);
    ck_assert_int_eq(krc_ack(handle, "t", 1, 3, &error), KRC_E_STATE);
    check_says(error.message, "krc_set_flush, or use krc_poll");
    ck_assert_int_eq(read_within(SOON_MS), KRC_E_STATE);
    ck_assert_int_eq(krc_commit(handle, &error), KRC_E_STATE);
    ck_assert_int_eq(krc_leave(handle, &error), KRC_E_STATE);
    expect_lines(0, NULL);
    ck_assert_int_eq(committed(1), -1);
}
END_TEST

START_TEST(a_manual_commit_fails_while_acknowledgements_lag_behind)
{
    static const struct {
        int read, next_offset;
    } cases[] = {{6, 4}, {11, 9}, {15, 3}, {20, 19}};
    bool has_flush = _i >= 4;
    int read = cases[_i % 4].read;
    set("enable.auto.commit", "false");
    fill();
    assign(1, KRC_STORED);
    if (has_flush)
        krc_set_flush(handle, flush, NULL);
    expect_all(1, 0, read);
    if (read == 20)
        idle();
    (void)!krc_ack(handle, "t", 1, cases[_i % 4].next_offset, &error);
    if (!has_flush) {
        ck_assert_int_eq(krc_commit(handle, &error), KRC_E_STATE);
        check_says(error.message, "krc_set_flush, or use krc_poll");
        ck_assert_int_eq(committed(1), -1);
        OK(krc_ack(handle, "t", 1, read, &error));
    }
    OK(krc_commit(handle, &error));
    ck_assert_int_eq(committed(1), read);
    expect_lines(0, "");
}
END_TEST

START_TEST(acknowledging_the_last_or_the_previous_record_is_sound)
{
    int64_t previous = -1;
    set("batch.merge.records", _i & 2 ? "500" : "0");
    for (int i = 0; i < 4; i++)
        LOCKED((put_txn(&p[1], 7, 2), put_commit(&p[1], 7), put_txn(&p[1], 8, 1),
                put_abort(&p[1], 8)));
    assign(1, KRC_STORED);
    for (int i = 0; i < 8; i++, previous = m.record.offset) {
        ck_assert_int_eq(read_within(SOON_MS), 1);
        if (_i & 1 || previous >= 0)
            (void)!krc_ack(handle, "t", 1, (_i & 1 ? m.record.offset : previous) + 1, &error);
    }
    idle();
    (void)!krc_ack(handle, "t", 1, previous + 1, &error);
    stop_cleanly();
    expect_lines(0, NULL);
}
END_TEST

/* ---- Manual commits ---- */

START_TEST(leaving_makes_no_manual_commit)
{
    enum { BLOCKS, IN_BACKGROUND, SEEKS_AND_COMMITS };
    set("enable.auto.commit", "false");
    begin_as(MEMBER);
    expect_all(1, 0, 15);
    if (_i == SEEKS_AND_COMMITS) {
        OK(krc_seek(handle, "t", 1, m.record.offset, &error));
        OK(krc_commit(handle, &error));
    }
    if (_i == IN_BACKGROUND)
        OK(krc_leave_async(handle, NULL, NULL, &error));
    OK(krc_leave(handle, &error));
    expect_lines(_i != SEEKS_AND_COMMITS, "call krc_commit first");
    ck_assert_int_eq(committed(1), _i == SEEKS_AND_COMMITS ? 14 : -1);
}
END_TEST

/* ---- Runs without progress ---- */

START_TEST(closing_commits_all_but_the_last_record)
{
    bool is_manual = _i > LOOKER;
    if (is_manual)
        set("enable.auto.commit", "false");
    begin_as(_i % (LOOKER + 1));
    expect_all(1, 0, 15);
    expect_lines(0, NULL);
    ck_assert_int_eq(committed(1), _i < LOOKER ? 14 : -1);
}
END_TEST

START_TEST(closing_commits_no_records_whose_flush_function_was_removed)
{
    begin_as(ASSIGNED);
    krc_set_flush(handle, flush, NULL);
    expect_all(1, 0, 15);
    krc_set_flush(handle, NULL, NULL);
    close_consumer();
    ck_assert_int_le(committed(1), 0);
}
END_TEST

START_TEST(closing_commits_the_finished_batches_of_polls)
{
    set("enable.auto.commit", "true");
    begin_as(_i ? MEMBER : ASSIGNED);
    krc_done(next_batch(1, 0));
    krc_release(next_batch(1, 10));
    expect_lines(0, NULL);
    ck_assert_int_eq(committed(1), 10);
}
END_TEST

START_TEST(closing_after_catching_up_warns_despite_a_flush)
{
    bool leaves = _i > ASSIGNED;
    begin_as(_i % (ASSIGNED + 1));
    krc_set_flush(handle, flush, NULL);
    while (read_within(KRC_CATCH_UP) == 1)
        continue;
    if (leaves)
        OK(krc_leave(handle, &error));
    expect_lines(!leaves, "call krc_leave first");
    ck_assert_int_eq(committed(1), leaves ? 20 : -1);
}
END_TEST

START_TEST(an_attached_database_needs_a_commit)
{
    enum { POLLS = 1, COMMITS = 2, IS_EMPTY = 4 };
    sqlite3 *db;
    ck_assert_int_eq(sqlite3_open(":memory:", &db), SQLITE_OK);
    if (_i != IS_EMPTY)
        fill();
    open_consumer();
    OK(krc_store_sqlite_attach(handle, db, &error));
    consume_assign(handle, "t", 1, KRC_STORED, KRC_NO_END);
    if (_i & POLLS)
        krc_done(next_batch(1, 0));
    else
        ck_assert_int_eq(read_within(KRC_CATCH_UP), _i != IS_EMPTY);
    if (_i & COMMITS)
        OK(krc_commit(handle, &error));
    expect_lines(_i < COMMITS, "call krc_commit in each transaction");
    sqlite3_close(db);
}
END_TEST

START_TEST(commits_need_a_finished_record)
{
    enum { NEVER, LATER, BY_A_WORKER };
    begin_as(ASSIGNED);
    OK(krc_commit(handle, &error));
    krc_batch *first = next_batch(1, 0), *second = next_batch(1, 10);
    if (_i != BY_A_WORKER)
        krc_release(first);
    OK(krc_commit(handle, &error));
    OK(krc_commit(handle, &error));
    if (_i == LATER)
        OK(krc_ack(handle, "t", 1, 20, &error));
    if (_i == BY_A_WORKER)
        krc_done(first);
    krc_release(second);
    expect_lines(_i == NEVER, "the program has finished none");
}
END_TEST

START_TEST(a_running_program_hears_that_its_commits_are_in_vain)
{
    set("max.poll.interval.ms", "10");
    begin_as(ASSIGNED);
    krc_release(next_batch(1, 0));
    OK(krc_commit(handle, &error));
    krc_release(next_batch(1, 10));
    UNTIL(stderr_lines() > 0, poll_once());
    expect_lines(1, "the program has finished none");
}
END_TEST

static int slow_flushes;

/* Meanwhile, the coordinator expels the member. */
static bool flush_slowly(void *arg)
{
    usleep(350000);
    serve_lock();
    for (int number = 1; number <= GROUP_MEMBERS; number++)
        if (group_m(number)->is_there)
            group_remove(number);
    serve_unlock();
    slow_flushes++;
    return arg == NULL;
}

START_TEST(a_flush_that_keeps_outlasting_the_session_is_an_error)
{
    int rc;
    slow_flushes = 0;
    use_classic_protocol(true);
    set("session.timeout.ms", "300");
    set("auto.commit.interval.ms", "1");
    begin_as(MEMBER);
    krc_set_flush(handle, flush_slowly, NULL);
    while ((rc = read_within(10)) >= 0)
        ck_assert_int_lt(slow_flushes, 10);
    ck_assert(rc == KRC_E_TIMEOUT && committed(1) == -1);
    check_says(error.message, "krc_set_flush takes");
}
END_TEST

START_TEST(an_end_that_is_a_mistake_is_refused)
{
    int64_t until = _i ? KRC_CATCH_UP : -10;
    open_consumer();
    ck_assert_int_eq(krc_subscribe(handle, "t", KRC_EARLIEST, until, &error), KRC_E_INVALID);
    ck_assert_int_eq(krc_assign(handle, "t", 0, KRC_EARLIEST, until, &error), KRC_E_INVALID);
    check_says(error.message, "KRC_PRESENT_END");
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("consumer/read/surprises", set_up, tear_down);
    tcase_add_loop_test(tc, a_file_makes_commits_manual_and_reading_fails_if_none_comes, 0, 16);
    tcase_add_loop_test(tc, a_service_or_a_job_that_never_commits_fails_too, 0, 3);
    tcase_add_loop_test(tc, code_overrides_config_file_wherever_it_stands, 0, 2);
    tcase_add_test(tc, a_file_cannot_turn_commits_on_or_name_another_file);
    tcase_add_loop_test(tc, code_overrides_a_loaded_file, 0, 2);
    tcase_add_loop_test(tc, the_properties_of_producers_are_ignored_unless_misspelt, 0, 3);
    tcase_add_loop_test(tc, storing_offsets_is_explained, 0, 3);
    tcase_add_loop_test(tc, a_file_that_turns_on_commits_is_explained_to_polls, 0, 6);
    tcase_add_loop_test(tc, storing_offsets_by_hand_is_refused_if_krc_would_commit_them_anyway, 0,
                        8);
    tcase_add_loop_test(tc, an_acknowledgement_behind_finished_records_ends_automatic_commits, 0,
                        3);
    tcase_add_loop_test(tc, a_manual_commit_fails_while_acknowledgements_lag_behind, 0, 8);
    tcase_add_loop_test(tc, acknowledging_the_last_or_the_previous_record_is_sound, 0, 4);
    tcase_add_loop_test(tc, leaving_makes_no_manual_commit, 0, 3);
    tcase_add_loop_test(tc, closing_commits_all_but_the_last_record, 0, 8);
    tcase_add_test(tc, closing_commits_no_records_whose_flush_function_was_removed);
    tcase_add_loop_test(tc, closing_commits_the_finished_batches_of_polls, 0, 2);
    tcase_add_loop_test(tc, closing_after_catching_up_warns_despite_a_flush, 0, 6);
    tcase_add_loop_test(tc, an_attached_database_needs_a_commit, 0, 5);
    tcase_add_loop_test(tc, commits_need_a_finished_record, 0, 3);
    tcase_add_test(tc, a_running_program_hears_that_its_commits_are_in_vain);
    tcase_add_test(tc, a_flush_that_keeps_outlasting_the_session_is_an_error);
    tcase_add_loop_test(tc, an_end_that_is_a_mistake_is_refused, 0, 2);
    return end_tests("consumer/read/surprises", tc);
}
