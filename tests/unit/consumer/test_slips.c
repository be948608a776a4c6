/*
 * A program that polls hears of losses and of its own likely bugs, and a sound one hears nothing.
 */
#include <krc-bindings.h>
#include <pthread.h>

#include "tests/unit/consumer/read/reading.h"

static char logged[4096];

static void log_warnings(void *arg, enum krc_level level, const char *line)
{
    (void)arg;
    if (level <= KRC_LEVEL_WARNING)
        snprintf(logged + strlen(logged), sizeof logged - strlen(logged), "%s\n", line);
}

static void use_log(void)
{
    logged[0] = '\0';
    krc_config_set_log(config, log_warnings, NULL);
}

static void expect_one_line(const char *piece)
{
    close_consumer();
    ck_assert_msg(stderr_lines() == 1, "%s", stderr_text());
    check_says(stderr_text(), piece);
}

static void expect_silence(void)
{
    close_consumer();
    ck_assert_str_eq(stderr_text(), "");
}

static void walk(krc_batch *batch, int count)
{
    for (struct krc_record record; count > 0; count--)
        ck_assert_int_eq(krc_next(batch, &record), 1);
}

/* ---- Losses ---- */

static void lose_records(void)
{
    set("enable.auto.commit", "true");
    set("auto.commit.interval.ms", "1");
    LOCKED((put_plain(&p[1], 20), world_delete(&p[1], 20)));
    LOCKED(p[1].committed = 5);
}

START_TEST(a_timed_commit_waits_for_the_poll_to_return)
{
    krc_batch *batch;
    lose_records();
    if (_i == 2)
        use_log();
    assign(1, KRC_STORED);
    UNTIL(consume_position(handle, "t", 1).position == 20, (void)!krc_poll(handle, 200, &batch));
    ck_assert_int_eq(committed(1), 5);
    for (struct krc_event event; _i == 1 && krc_event_next(handle, &event) == 1;)
        continue;
    if (_i != 1)
        ck_assert_int_eq(krc_poll(handle, 0, &batch), KRC_E_LOST);
    UNTIL(committed(1) == 20, poll_once());
    ck_assert_int_eq(stderr_lines(), 0);
}
END_TEST

static void *stop_at_commit(void *unused)
{
    for (int i = 0; i < SOON_MS && committed(1) < 3; i++)
        usleep(1000);
    usleep(50000);
    krc_wakeup(handle);
    return unused;
}

START_TEST(the_work_before_a_loss_is_committed)
{
    krc_batch *batch;
    pthread_t thread;
    set("enable.auto.commit", "true");
    set("auto.commit.interval.ms", "30");
    set("log.gaps", "lost");
    LOCKED((put_txn(&p[1], 7, 3), put_hole(&p[1], 4), put_commit(&p[1], 7)));
    assign(1, KRC_STORED);
    batch = next_batch(1, 0);
    walk(batch, 2);
    krc_done(batch);
    ck_assert_int_eq(pthread_create(&thread, NULL, stop_at_commit, NULL), 0);
    ck_assert_int_eq(krc_poll(handle, -1, &batch), 0);
    pthread_join(thread, NULL);
    ck_assert(committed(1) == 3 && stderr_lines() == 0);
    OK(krc_commit(handle, &error));
    ck_assert_int_eq(committed(1), 8);
    expect_one_line("offsets 3 to 6");
}
END_TEST

START_TEST(an_unread_loss_is_printed_by_any_commit_or_at_the_close)
{
    krc_batch *batch;
    lose_records();
    set("auto.commit.interval.ms", "3600000");
    become_member();
    while (krc_position(handle, "t", 1, &(struct krc_position){0}) < 0 ||
           consume_position(handle, "t", 1).position != 20)
        ck_assert_int_eq(krc_poll(handle, 10, &batch), 0);
    if (_i == 0)
        OK(krc_leave(handle, &error));
    if (_i == 1)
        OK(krc_commit_exactly(handle, &(struct krc_exact_offset){"t", 1, .offset = 20}, 1, &error));
    ck_assert_int_eq(stderr_lines(), _i < 2);
    expect_one_line("offsets 5 to 19 are lost");
}
END_TEST

static void lose_records_of_both(void)
{
    for (int i = 0; i < 2; i++)
        LOCKED((put_plain(&p[i], 20), world_delete(&p[i], 20), p[i].committed = 5));
    subscribe(KRC_STORED, KRC_PRESENT_END);
}

START_TEST(each_unread_loss_is_an_error_before_the_end)
{
    int seen = 0, events = 0;
    lose_records_of_both();
    for (krc_batch *batch; !krc_ended(handle);) {
        int rc = krc_poll(handle, SOON_MS, &batch);
        const krc_error *loss = krc_last_error(handle);
        ck_assert(rc == 0 || (rc == KRC_E_LOST && loss->offset == 5));
        seen += rc < 0 ? 1 << 4 * loss->partition : 0;
    }
    ck_assert_int_eq(seen, 0x11);
    for (struct krc_event event; krc_event_next(handle, &event) == 1;)
        events += event.type == KRC_EVENT_RESET;
    ck_assert_int_eq(events, 2);
    expect_silence();
}
END_TEST

START_TEST(a_loss_that_is_read_is_no_error)
{
    int events = 0;
    lose_records_of_both();
    for (krc_batch *batch; !krc_ended(handle);) {
        ck_assert_int_eq(krc_poll(handle, SOON_MS, &batch), 0);
        for (struct krc_event event; krc_event_next(handle, &event) == 1;)
            events += event.type == KRC_EVENT_RESET;
    }
    ck_assert_int_eq(events, 2);
    expect_silence();
}
END_TEST

/* ---- krc_done inside a batch ---- */

START_TEST(stopping_inside_a_batch_gets_one_warning)
{
    set("enable.auto.commit", "true");
    set("batch.merge.records", _i == 1 ? "500" : "0");
    set("max.poll.records", _i == 2 ? "5" : "10");
    if (_i == 1)
        LOCKED((put_plain(&p[1], 2), put_plain(&p[1], 8)));
    else
        LOCKED(put_plain(&p[1], 10));
    LOCKED(put_plain(&p[1], 10));
    become_member();
    krc_batch *first = next_batch(1, 0), *second = next_batch(1, _i == 2 ? 5 : 10);
    walk(first, 2);
    krc_done(first);
    krc_done(second);
    OK(krc_leave(handle, &error));
    expect_one_line(_i == 2 ? "krc_done finishes offsets 3 to 4 of t-1" : "offsets 3 to 9 of t-1");
}
END_TEST

START_TEST(sound_uses_of_krc_done_get_no_warning)
{
    enum { ALL, NONE, SPANS, DROPPED, SOUGHT, ACKNOWLEDGED, MANUAL, IN_PARTS, NO_OFFSETS };
    struct krc_record_spans spans[10];
    krc_batch *batch;
    set("commit.manual", _i == MANUAL ? "true" : "false");
    set("max.poll.records", _i == IN_PARTS ? "3" : "10");
    set("group.id", _i == NO_OFFSETS ? "" : "g");
    LOCKED(put_plain(&p[1], 10));
    assign(1, KRC_EARLIEST);
    ck_assert_int_eq(krc_poll(handle, SOON_MS, &batch), 1);
    walk(batch, _i == ALL ? 10 : _i == NONE ? 0 : 3);
    if (_i == SPANS)
        krc_batch_spans(batch, spans);
    if (_i == DROPPED)
        krc_drop_records(batch);
    if (_i == SOUGHT)
        OK(krc_seek(handle, "t", 1, 3, &error));
    if (_i == ACKNOWLEDGED)
        OK(krc_ack_batch(batch, 10, &error));
    krc_done(batch);
    OK(krc_poll_events(handle));
    expect_silence();
}
END_TEST

START_TEST(there_is_no_record_in_no_batch)
{
    ck_assert_int_eq(krc_next(NULL, &m.record), 0);
}
END_TEST

/* ---- A member that never commits ---- */

static void finish_a_batch(void)
{
    LOCKED(put_plain(&p[1], 1));
    become_member();
    krc_done(next_batch(1, 0));
}

START_TEST(a_member_that_never_commits_is_warned_at_the_close)
{
    finish_a_batch();
    expect_one_line("has never committed");
}
END_TEST

START_TEST(it_is_also_warned_while_it_runs)
{
    use_log();
    set("max.poll.interval.ms", "900");
    finish_a_batch();
    UNTIL(strstr(logged, "has never committed") != NULL, poll_once());
    logged[0] = '\0';
    expect_silence();
    ck_assert_str_eq(logged, "");
}
END_TEST

START_TEST(members_that_commit_in_any_way_are_not_warned)
{
    enum { LEAVES, COMMITTED_EARLIER, HAS_PRODUCER, MANUAL, STAGES, NO_MEMBER, ONLY_RELEASES };
    set("commit.manual", _i == MANUAL ? "true" : "false");
    LOCKED((put_plain(&p[1], 1), put_plain(&p[1], 1)));
    if (_i == NO_MEMBER)
        assign(1, KRC_STORED);
    else
        become_member();
    krc_batch *batch = next_batch(1, 0);
    if (_i == COMMITTED_EARLIER)
        OK(krc_commit(handle, &error));
    if (_i == HAS_PRODUCER)
        OK(krc_group_metadata(handle, &(struct krc_group_metadata){0}, &error));
    if (_i == STAGES)
        OK(krc_begin_staging(handle, 60000, KRC_STAGE_EXACTLY, &error));
    (_i == ONLY_RELEASES ? krc_release : krc_done)(batch);
    if (_i == LEAVES)
        OK(krc_leave(handle, &error));
    expect_silence();
}
END_TEST

/* ---- A late look-up of KRC_LATEST ---- */

START_TEST(a_late_first_poll_is_reported)
{
    enum { ASSIGNS, SUBSCRIBES, READS, AT_ONCE, LOCATES, FROM_START, SEEKS };
    if (_i == SUBSCRIBES)
        subscribe(KRC_LATEST, KRC_NO_END);
    else
        assign(1, _i == FROM_START ? KRC_EARLIEST : KRC_LATEST);
    if (_i == AT_ONCE) {
        handle->latest_since_ms += 60000; /* however slow this machine is */
        poll_once();
    }
    if (_i == LOCATES)
        OK(krc_locate(handle, "t", 1, &(int64_t){0}, &error));
    if (_i == SEEKS)
        OK(krc_seek(handle, "t", 1, 0, &error));
    if (handle->latest_since_ms != 0)
        handle->latest_since_ms -= 1001; /* instead of sleeping */
    for (int i = 0; i < 3; i++)
        (_i == READS ? idle : poll_once)();
    if (_i <= READS)
        expect_one_line("KRC_LATEST is looked up only now");
    else
        expect_silence();
}
END_TEST

/* ---- A second subscription ---- */

START_TEST(subscribing_again_continues_a_topic_that_has_ended)
{
    enum { AGAIN, NOT_ENDED, ANOTHER_TOPIC, UNASSIGNED };
    subscribe(KRC_EARLIEST, _i == NOT_ENDED ? KRC_NO_END : KRC_PRESENT_END);
    UNTIL(_i == NOT_ENDED ? krc_list_assignment(handle, NULL, 0) == 2 : krc_ended(handle),
          poll_once());
    for (int partition = 0; _i == UNASSIGNED && partition < 2; partition++)
        OK(krc_unassign(handle, "t", partition));
    OK(krc_subscribe(handle, _i == ANOTHER_TOPIC ? "u" : "t", KRC_EARLIEST, KRC_NO_END, &error));
    for (int i = 0; i < 3; i++)
        poll_once();
    ck_assert(!krc_ended(handle));
    expect_silence();
}
END_TEST

START_TEST(a_poll_reports_an_unused_interval)
{
    set("auto.commit.interval.ms", "10");
    assign(1, KRC_STORED);
    poll_once();
    ck_assert(was_noted(KRC_KIND_PROPERTY_IGNORED));
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("consumer/slips", set_up, tear_down);
    tcase_add_loop_test(tc, a_timed_commit_waits_for_the_poll_to_return, 0, 3);
    tcase_add_test(tc, the_work_before_a_loss_is_committed);
    tcase_add_test(tc, each_unread_loss_is_an_error_before_the_end);
    tcase_add_test(tc, a_loss_that_is_read_is_no_error);
    tcase_add_loop_test(tc, an_unread_loss_is_printed_by_any_commit_or_at_the_close, 0, 3);
    tcase_add_loop_test(tc, stopping_inside_a_batch_gets_one_warning, 0, 3);
    tcase_add_loop_test(tc, sound_uses_of_krc_done_get_no_warning, 0, 9);
    tcase_add_test(tc, there_is_no_record_in_no_batch);
    tcase_add_test(tc, a_member_that_never_commits_is_warned_at_the_close);
    tcase_add_test(tc, it_is_also_warned_while_it_runs);
    tcase_add_loop_test(tc, members_that_commit_in_any_way_are_not_warned, 0, 7);
    tcase_add_loop_test(tc, a_late_first_poll_is_reported, 0, 7);
    tcase_add_loop_test(tc, subscribing_again_continues_a_topic_that_has_ended, 0, 4);
    tcase_add_test(tc, a_poll_reports_an_unused_interval);
    return end_tests("consumer/slips", tc);
}
