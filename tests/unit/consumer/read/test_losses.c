/*
 * Losses and other errors of krc_read, in a group and with an attached database.
 */
#include <sqlite3.h>

#include "tests/unit/consumer/read/reading.h"

static sqlite3 *db;

static void sql(const char *text)
{
    ck_assert_msg(sqlite3_exec(db, text, NULL, NULL, NULL) == SQLITE_OK, "%s", sqlite3_errmsg(db));
}

static void close_database(void)
{
    close_consumer();
    ck_assert_int_eq(sqlite3_close(db), SQLITE_OK);
}

/* The group is at offset 5 of t-1, whose log has the offsets 20 to 29. */
static void lose_records(void)
{
    LOCKED((put_plain(&p[1], 20), put_plain(&p[1], 10), world_delete(&p[1], 20)));
    LOCKED(p[1].committed = 5);
}

START_TEST(a_loss_is_logged_committed_and_returned_once)
{
    struct krc_event event;
    lose_records();
    use_classic_protocol(_i);
    become_member();
    expect_loss(1, 5);
    check_says(error.message, "t-1: the offset is before the log start offset");
    ck_assert(committed(1) == 20 && stderr_lines() == 1 &&
              krc_error_level(&error) == KRC_LEVEL_ERROR);
    check_says(stderr_text(), "krc: t-1: the offset is before the log start offset");
    while (krc_event_next(handle, &event) == 1 && event.type != KRC_EVENT_RESET)
        continue;
    ck_assert(event.type == KRC_EVENT_RESET && event.from == 5 && event.to == 20);
    expect_all(1, 20, 30);
    idle();
    ck_assert_int_eq(stderr_lines(), 1);
}
END_TEST

START_TEST(a_waiting_call_returns_a_loss_on_a_quiet_topic)
{
    lose_records();
    LOCKED(world_delete(&p[1], 30));
    assign(1, KRC_STORED);
    ck_assert_int_eq(read_within(-1), KRC_E_LOST);
    close_consumer();
    assign(1, KRC_STORED);
    ck_assert_int_eq(read_within(KRC_CATCH_UP), 0);
}
END_TEST

START_TEST(a_failed_commit_does_not_hide_the_loss)
{
    lose_records();
    LOCKED(world_fail(KRC_API_OFFSET_COMMIT, 1, KRC_KAFKA_GROUP_AUTHORIZATION_FAILED, 1));
    assign(1, KRC_STORED);
    expect_loss(1, 5);
    ck_assert(committed(1) == 5 && stderr_lines() == 2);
}
END_TEST

START_TEST(with_manual_commits_a_restart_meets_the_loss_again)
{
    set("enable.auto.commit", "false");
    lose_records();
    for (int run = 0; run < 2; run++) {
        assign(1, KRC_STORED);
        expect_loss(1, 5);
        close_consumer();
    }
}
END_TEST

START_TEST(a_member_with_manual_commits_gets_past_a_loss)
{
    set("enable.auto.commit", "false");
    lose_records();
    become_member();
    expect_loss(1, 5);
    ck_assert_int_eq(committed(1), 20);
    ck_assert_int_eq(read_within(SOON_MS), 1);
    ck_assert_int_eq(read_within(SOON_MS), 1);
    close_consumer();
    ck_assert_int_eq(committed(1), 20);
}
END_TEST

START_TEST(nothing_passes_the_error_of_the_policy_none)
{
    set("auto.offset.reset", "none");
    lose_records();
    assign(1, KRC_STORED);
    ck_assert_int_eq(read_within(SOON_MS), KRC_E_OUT_OF_RANGE);
    OK(read_within(-1));
    ck_assert(committed(1) == 5 && stderr_lines() == 0);
}
END_TEST

/* t-1 has the records 0 and 1, a hole, a marker, a hole, and the records 9 and 10. */
static void make_holes(void)
{
    set("log.gaps", "lost");
    LOCKED((put_txn(&p[1], 7, 2), put_hole(&p[1], 3), put_commit(&p[1], 7), put_hole(&p[1], 3),
            put_plain(&p[1], 2)));
}

START_TEST(each_loss_comes_at_its_place)
{
    set("batch.merge.records", _i ? "500" : "0");
    make_holes();
    assign(1, KRC_STORED);
    expect_all(1, 0, 2);
    expect_loss(1, 2);
    ck_assert_int_eq(committed(1), 9);
    krc_stop(handle); /* even a stop does not hide it */
    expect_loss(1, 6);
    ck_assert(!krc_ended(handle));
    OK(read_within(-1));
    ck_assert_int_eq(committed(1), 9);
}
END_TEST

START_TEST(an_error_waits_for_the_loss_before_it)
{
    set("log.gaps", "lost");
    LOCKED((put_plain(&p[1], 1), put_hole(&p[1], 3)));
    LOCKED(put(&p[1], (struct build_batch){.codec = KRC_GZIP}, 200));
    set("decompressed.batch.max.bytes", "100");
    assign(1, KRC_STORED);
    expect(1, 0);
    expect_loss(1, 1);
    ck_assert_int_eq(read_within(0), KRC_E_TOO_LARGE);
    OK(read_within(-1));
    ck_assert_int_eq(committed(1), 4);
}
END_TEST

static bool flush(void *arg)
{
    return arg == NULL;
}

START_TEST(a_restart_continues_after_a_truncation_or_a_recreation)
{
    LOCKED((put_plain(&p[1], 5), put_plain(&p[1], 5)));
    set("metadata.max.age.ms", "20");
    assign(1, KRC_STORED);
    if (_i & 2)
        krc_set_flush(handle, flush, NULL);
    expect_all(1, 0, 10);
    idle();
    if (_i & 1)
        LOCKED((world_truncate(&p[1], 5), world_lead(&p[1], 2)));
    else
        LOCKED(world_recreate(&world.topics[0]));
    expect_loss(1, 10);
    ck_assert_int_eq(committed(1), _i & 1 ? 5 : 0);
}
END_TEST

/* With more partitions, an eager member gives all of them up before their sources see the new id. */
START_TEST(a_rebalance_does_not_hide_a_recreation)
{
    use_classic_protocol(true);
    set("partition.assignment.strategy", _i ? "cooperative-sticky" : "range");
    set("metadata.max.age.ms", "20");
    LOCKED((world.topics[0].count = 1, put_plain(&p[0], 5)));
    open_consumer();
    OK(krc_join(handle, &t, 1, &error));
    expect_all(0, 0, 5);
    idle();
    LOCKED((world_recreate(&world.topics[0]), world.topics[0].count = 2, put_plain(&p[0], 3)));
    expect_loss(0, _i ? 5 : -1);
    expect_all(0, 0, 3);
    idle();
    check_says(stderr_text(), "the topic was recreated");
    ck_assert_int_eq(stderr_lines(), 1);
}
END_TEST

static int logged;

static void count_errors(void *arg, enum krc_level level, const char *line)
{
    (void)arg, (void)line;
    logged += level <= KRC_LEVEL_WARNING;
}

START_TEST(the_log_callback_replaces_standard_error)
{
    logged = 0;
    if (_i)
        krc_config_set_log(config, count_errors, NULL);
    set("queued.min.messages", "5"); /* krc_open warns of it */
    set("decompressed.batch.max.bytes", "100");
    lose_records();
    LOCKED(put(&p[1], (struct build_batch){.codec = KRC_GZIP}, 200));
    assign(1, KRC_STORED);
    expect_loss(1, 5);
    ck_assert(was_noted(KRC_KIND_PROPERTY_IGNORED));
    expect_all(1, 20, 30);
    ck_assert_int_eq(read_within(SOON_MS), KRC_E_TOO_LARGE);
    ck_assert(_i ? logged == 3 && stderr_lines() == 0 : stderr_lines() == 2);
}
END_TEST

START_TEST(only_the_events_of_the_last_call_are_kept)
{
    struct krc_event event;
    LOCKED(put_plain(&p[1], 5));
    become_member();
    expect(1, 0);
    ck_assert_int_eq(krc_event_next(handle, &event), 1);
    ck_assert_uint_gt(handle->event_count, 0);
    expect(1, 1);
    ck_assert_int_eq(krc_event_next(handle, &event), 0);
}
END_TEST

START_TEST(a_loss_before_the_first_call_is_returned_too)
{
    make_holes();
    assign(1, 5);
    struct krc_event loss = {.type = KRC_EVENT_LOST, .topic = "t", .partition = 1, .from = 2};
    krc_push_event(handle, &loss);
    if (_i)
        OK(krc_commit(handle, &error)); /* this prints it */
    expect_loss(1, 2);
    ck_assert_int_eq(stderr_lines(), 1);
}
END_TEST

START_TEST(an_event_keeps_its_file_after_the_source_has_forgotten_it)
{
    char path[] = "t-1/missing.log";
    struct krc_event event = {.type = KRC_EVENT_LOST, .topic = "t", .partition = 1, .file = path};
    assign(1, 5);
    krc_push_event(handle, &event);
    path[0] = '\0';
    ck_assert_int_eq(krc_event_next(handle, &event), 1);
    ck_assert_str_eq(event.file, "t-1/missing.log");
}
END_TEST

/* ---- An attached database ---- */

static void attach(void)
{
    ck_assert_int_eq(sqlite3_open(":memory:", &db), SQLITE_OK);
    open_consumer();
    OK(krc_store_sqlite_attach(handle, db, &error));
    consume_assign(handle, "t", 1, KRC_STORED, KRC_NO_END);
}

static void commit_in_transaction(const char *end)
{
    sql("BEGIN");
    OK(krc_commit(handle, &error));
    sql(end);
}

START_TEST(a_rollback_drops_the_held_records_and_the_last_one)
{
    set("auto.commit.interval.ms", "1");
    LOCKED(put_plain(&p[1], 10));
    attach();
    expect_all(1, 0, 3);
    commit_in_transaction("COMMIT");
    expect_all(1, 3, 6);
    OK(krc_rollback(handle, &error));
    ck_assert_mem_eq(m.record.value.data, "v5", 2);
    commit_in_transaction("COMMIT");
    expect_all(1, 3, 8);
    stop_cleanly();
    ck_assert_int_eq(consume_position(handle, "t", 1).committed, 3);
    commit_in_transaction("COMMIT");
    ck_assert_int_eq(consume_position(handle, "t", 1).committed, 8);
    close_database();
    ck_assert_str_eq(stderr_text(), "");
}
END_TEST

START_TEST(a_rollback_repeats_the_losses_that_are_not_stored)
{
    make_holes();
    attach();
    expect_all(1, 0, 2);
    commit_in_transaction("COMMIT");
    expect_loss(1, 2);
    if (_i > 0)
        commit_in_transaction(_i == 1 ? "ROLLBACK" : "COMMIT");
    OK(krc_rollback(handle, &error));
    if (_i < 2)
        expect_loss(1, 2);
    expect_loss(1, 6);
    expect_all(1, 9, 11);
    close_database();
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("consumer/read/losses", set_up, tear_down);
    tcase_add_loop_test(tc, a_loss_is_logged_committed_and_returned_once, 0, 2);
    tcase_add_test(tc, a_waiting_call_returns_a_loss_on_a_quiet_topic);
    tcase_add_test(tc, a_failed_commit_does_not_hide_the_loss);
    tcase_add_test(tc, with_manual_commits_a_restart_meets_the_loss_again);
    tcase_add_test(tc, a_member_with_manual_commits_gets_past_a_loss);
    tcase_add_test(tc, nothing_passes_the_error_of_the_policy_none);
    tcase_add_loop_test(tc, each_loss_comes_at_its_place, 0, 2);
    tcase_add_test(tc, an_error_waits_for_the_loss_before_it);
    tcase_add_loop_test(tc, a_restart_continues_after_a_truncation_or_a_recreation, 0, 4);
    tcase_add_loop_test(tc, a_rebalance_does_not_hide_a_recreation, 0, 2);
    tcase_add_loop_test(tc, the_log_callback_replaces_standard_error, 0, 2);
    tcase_add_test(tc, only_the_events_of_the_last_call_are_kept);
    tcase_add_loop_test(tc, a_loss_before_the_first_call_is_returned_too, 0, 2);
    tcase_add_test(tc, an_event_keeps_its_file_after_the_source_has_forgotten_it);
    tcase_add_test(tc, a_rollback_drops_the_held_records_and_the_last_one);
    tcase_add_loop_test(tc, a_rollback_repeats_the_losses_that_are_not_stored, 0, 3);
    return end_tests("consumer/read/losses", tc);
}
