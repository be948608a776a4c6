/*
 * When krc_read returns 0: timeouts, wakeups, KRC_CATCH_UP, and the end of log directories.
 */
#include <krc-bindings.h>
#include <pthread.h>

#include "tests/support/makelog.h"
#include "tests/unit/consumer/read/reading.h"

/* Returns the number of records before KRC_CATCH_UP has returned 0. */
static int catch_up(void)
{
    int rc, count = 0;
    while ((rc = read_within(KRC_CATCH_UP)) == 1)
        count++;
    OK(rc);
    return count;
}

static void put_into_both(int count)
{
    LOCKED((put_plain(&p[0], count), put_plain(&p[1], count)));
}

START_TEST(catching_up_ends_and_later_calls_follow)
{
    put_into_both(5);
    LOCKED((put_txn(&p[1], 7, 2), put_commit(&p[1], 7), put_txn(&p[1], 8, 3)));
    use_classic_protocol(_i == 2);
    if (_i == 0)
        subscribe(KRC_EARLIEST, KRC_NO_END);
    else
        become_member();
    ck_assert(catch_up() == 12 && !krc_ended(handle));
    ck_assert_int_eq(catch_up(), 0);
    LOCKED(put_commit(&p[1], 8));
    expect(1, 8);
    ck_assert_int_eq(catch_up(), 2);
}
END_TEST

START_TEST(each_catching_up_finds_the_current_ends)
{
    enum { MEMBER = 1, PARKS_FETCHES = 2 };
    set("fetch.max.wait.ms", _i & PARKS_FETCHES ? "30000" : "5");
    put_into_both(5);
    if (_i & MEMBER)
        become_member();
    else
        subscribe(KRC_STORED, KRC_NO_END);
    ck_assert_int_eq(catch_up(), 10);
    int lookups = serve_requests(KRC_API_LIST_OFFSETS);
    for (int round = 0; round < 6; round++) {
        if (round % 3 > 0)
            put_into_both(round);
        ck_assert_int_eq(catch_up(), round % 3 > 0 ? 2 * round : 0);
    }
    ck_assert_int_ge(serve_requests(KRC_API_LIST_OFFSETS), lookups + 6);
    ck_assert_str_eq(stderr_text(), "");
}
END_TEST

START_TEST(a_first_catching_up_asks_for_no_ends)
{
    put_into_both(5);
    assign(1, 0);
    ck_assert(catch_up() == 5 && serve_requests(KRC_API_LIST_OFFSETS) == 0);
}
END_TEST

START_TEST(other_calls_end_a_catching_up)
{
    LOCKED((put_plain(&p[1], 1), put_plain(&p[1], 1)));
    assign(1, 0);
    ck_assert_int_eq(read_within(_i ? KRC_CATCH_UP : SOON_MS), 1);
    expect(1, 1);
    LOCKED(put_plain(&p[1], 3));
    ck_assert_int_eq(catch_up(), 3);
}
END_TEST

START_TEST(a_later_catching_up_includes_new_partitions)
{
    LOCKED((put_plain(&p[1], 3), world.topics[0].count = 1));
    subscribe(KRC_EARLIEST, KRC_NO_END);
    ck_assert_int_eq(catch_up(), 0);
    LOCKED(world.topics[0].count = 2);
    ck_assert_int_eq(catch_up(), 3);
}
END_TEST

START_TEST(a_later_catching_up_reports_a_new_log)
{
    enum { SHORTER, AS_LONG, TRUNCATED, CHANGES, SUBSCRIBER = 0, MEMBER };
    int change = _i % CHANGES, reader = _i / CHANGES;
    set("fetch.max.wait.ms", "30000");
    set("auto.offset.reset", "earliest");
    LOCKED((put_plain(&p[1], 3), put_plain(&p[1], 7)));
    if (reader == SUBSCRIBER)
        subscribe(KRC_EARLIEST, KRC_NO_END);
    else if (reader == MEMBER)
        become_member();
    else
        assign(1, 0);
    ck_assert_int_eq(catch_up(), 10);
    if (change == TRUNCATED)
        LOCKED((world_truncate(&p[1], 3), world_lead(&p[1], 1)));
    else
        LOCKED((world_recreate(&world.topics[0]), put_plain(&p[1], change == AS_LONG ? 10 : 3)));
    ck_assert_int_eq(read_within(KRC_CATCH_UP), KRC_E_LOST);
}
END_TEST

START_TEST(catching_up_after_a_loss_finds_the_current_ends)
{
    set("auto.offset.reset", "earliest");
    put_into_both(5);
    assign(1, 0);
    ck_assert_int_eq(catch_up(), 5);
    LOCKED((put_plain(&p[1], 5), put_plain(&p[1], 5), world_delete(&p[1], 10)));
    ck_assert_int_eq(read_within(KRC_CATCH_UP), KRC_E_LOST);
    ck_assert(!handle->reader.catching_up.is_running);
    LOCKED(put_plain(&p[1], 3));
    ck_assert_int_eq(catch_up(), 8);
}
END_TEST

START_TEST(partitions_that_a_new_topic_lacks_do_not_count)
{
    int rc, count = 0;
    set("auto.offset.reset", "earliest");
    put_into_both(5);
    subscribe(KRC_EARLIEST, KRC_NO_END);
    ck_assert_int_eq(catch_up(), 10);
    LOCKED((world_recreate(&world.topics[0]), world.topics[0].count = 1, put_plain(&p[0], 3)));
    ck_assert_int_eq(read_within(KRC_CATCH_UP), KRC_E_LOST);
    while ((rc = read_within(KRC_CATCH_UP)) != 0)
        count += rc == 1;
    ck_assert(count == 3 && catch_up() == 0 && strstr(stderr_text(), "may exist") == NULL);
}
END_TEST

START_TEST(a_member_notes_an_unmatched_pattern_before_it_catches_up)
{
    use_classic_protocol(_i % 2 == 1);
    open_consumer();
    OK(krc_join(handle, (const char *[]){"^none.*", "t"}, _i < 2 ? 2 : 1, &error));
    /* With KIP-848, a member without any topic cannot join, so it waits. */
    ck_assert_int_eq(_i == 2 ? read_within(1000) : catch_up(), 0);
    check_says(stderr_text(), "no topic matches the pattern \"^none.*\"");
}
END_TEST

START_TEST(a_pattern_that_hits_a_limit_fails_each_poll)
{
    const char *too_slow = "^(.?|){30}\\1\\d";
    krc_batch *batch;
    use_classic_protocol(_i == 1);
    open_consumer();
    OK(_i < 2 ? krc_join(handle, &too_slow, 1, &error)
              : krc_subscribe(handle, too_slow, KRC_EARLIEST, KRC_NO_END, &error));
    for (int i = 0; i < 2; i++) {
        ck_assert_int_eq(krc_poll(handle, 3000, &batch), KRC_E_INVALID);
        check_says(krc_last_error(handle)->message, "cannot tell whether the regular expression");
    }
}
END_TEST

START_TEST(a_later_catching_up_gives_up_on_silent_brokers)
{
    enum { MUTE, WITHOUT_LOOKUPS, REFUSING };
    put_into_both(5);
    set("default.api.timeout.ms", "300");
    subscribe(KRC_EARLIEST, KRC_NO_END);
    ck_assert_int_eq(catch_up(), 10);
    if (_i == MUTE)
        LOCKED(world.nodes[1].is_mute = world.nodes[2].is_mute = true);
    else if (_i == WITHOUT_LOOKUPS)
        serve_hold(KRC_API_LIST_OFFSETS);
    else
        LOCKED(world_fail(KRC_API_LIST_OFFSETS, 0, KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED, 1));
    ck_assert_int_eq(read_within(KRC_CATCH_UP), KRC_E_INCOMPLETE);
    check_says(error.message,
               _i == REFUSING ? "may have missed the newest" : "newer records may exist");
}
END_TEST

START_TEST(a_busy_topic_is_caught_up_with_at_the_ends_first_seen)
{
    int seen[2] = {0};
    put_into_both(5);
    subscribe(KRC_EARLIEST, KRC_NO_END);
    while (read_within(KRC_CATCH_UP) == 1) {
        seen[m.partition]++;
        if (seen[0] == 0 || seen[1] == 0)
            continue; /* the two ends may arrive in different responses */
        put_into_both(2);
        usleep(seen[0] == 1 || seen[1] == 1 ? 120000 : 0);
        ck_assert_int_lt(seen[0] + seen[1], 1000);
    }
    ck_assert(seen[0] >= 5 && seen[1] >= 5 && (seen[0] == 5 || seen[1] == 5));
    ck_assert_int_eq(read_within(SOON_MS), 1);
    ck_assert_int_eq(m.record.offset, seen[m.partition]);
}
END_TEST

START_TEST(paused_and_failed_partitions_are_not_awaited)
{
    put_into_both(5);
    set("auto.offset.reset", "none");
    assign(0, _i ? 0 : 99);
    consume_assign(handle, "t", 1, 0, KRC_NO_END);
    if (_i == 2)
        expect(0, 0);
    if (_i)
        OK(krc_pause(handle, "t", 0));
    int rc, records = 0, errors = 0;
    while ((rc = read_within(KRC_CATCH_UP)) != (_i ? 0 : KRC_E_INCOMPLETE)) {
        ck_assert_int_ne(rc, 0);
        records += rc == 1;
        errors += rc == KRC_E_OUT_OF_RANGE;
    }
    ck_assert(records == 5 && errors == !_i);
}
END_TEST

START_TEST(a_paused_batch_leaves_memory_for_a_fetch)
{
    set("buffered.max.bytes", "1000000");
    LOCKED(put_plain(&p[0], 5));
    subscribe(KRC_EARLIEST, KRC_NO_END);
    expect(0, 0);
    OK(krc_pause(handle, "t", 0));
    for (int i = 0; i < 3; i++) {
        LOCKED(put_plain(&p[1], 1));
        expect(1, i);
    }
    OK(krc_resume(handle, "t", 0));
    expect_all(0, 1, 5);
}
END_TEST

START_TEST(a_position_beyond_the_end_has_not_caught_up)
{
    set("auto.offset.reset", "earliest");
    put_into_both(5);
    assign(1, 99);
    ck_assert_int_eq(read_within(KRC_CATCH_UP), KRC_E_LOST);
    ck_assert_int_eq(catch_up(), 5);
}
END_TEST

START_TEST(a_truncation_lowers_the_end)
{
    set("max.partition.fetch.bytes", "1");
    for (int i = 0; i < 30; i++)
        LOCKED(put_plain(&p[1], 1));
    assign(1, 0);
    ck_assert_int_eq(read_within(KRC_CATCH_UP), 1);
    LOCKED((world_truncate(&p[1], 20), world_lead(&p[1], 2)));
    ck_assert_int_eq(catch_up(), 19);
    for (int i = 0; i < 30; i++)
        LOCKED(put_plain(&p[1], 1));
    for (int i = 0; i < 3; i++)
        ck_assert_int_eq(read_within(KRC_CATCH_UP), 1);
    LOCKED((world_truncate(&p[1], 45), world_lead(&p[1], 1)));
    ck_assert_int_eq(catch_up(), 22);
}
END_TEST

static void *act_later(void *action)
{
    usleep(30000);
    if (action == NULL) {
        LOCKED(put_plain(&world_topic("late", 1)->partitions[0], 3));
        return NULL;
    }
    (strcmp(action, "stop") == 0 ? krc_stop : krc_wakeup)(handle);
    return NULL;
}

static int read_during(const char *action, int timeout_ms)
{
    pthread_t thread;
    ck_assert_int_eq(pthread_create(&thread, NULL, act_later, (void *)(uintptr_t)action), 0);
    int rc = read_within(timeout_ms);
    pthread_join(thread, NULL);
    return rc;
}

START_TEST(a_missing_topic_has_not_caught_up)
{
    set("metadata.max.age.ms", "20");
    open_consumer();
    OK(krc_subscribe(handle, "late", KRC_EARLIEST, KRC_NO_END, &error));
    ck_assert_int_eq(read_during(NULL, KRC_CATCH_UP), 1);
    ck_assert_int_eq(catch_up(), 2);
}
END_TEST

START_TEST(each_subscription_must_know_its_partitions)
{
    LOCKED(put_plain(&world.topics[1].partitions[1], 3));
    subscribe(KRC_EARLIEST, KRC_NO_END);
    ck_assert_int_eq(catch_up(), 0);
    OK(krc_subscribe(handle, "u", KRC_EARLIEST, KRC_NO_END, &error));
    ck_assert_int_eq(catch_up(), 3);
}
END_TEST

START_TEST(an_empty_assignment_counts_after_another_heartbeat)
{
    put_into_both(5);
    open_consumer();
    OK(krc_join(handle, &t, 1, &error));
    ck_assert_int_eq(catch_up(), 0);
    ck_assert_int_ge(serve_requests(KRC_API_CONSUMER_GROUP_HEARTBEAT), 2);
    give(1, "t-1");
    expect(1, 0);
    ck_assert_int_eq(catch_up(), 4);
}
END_TEST

static int descriptions;
static void (*usual_edit)(enum krc_api_name api, void *response);

/* The coordinator computes the new member's assignment only after several heartbeats. */
static void assign_late(enum krc_api_name api, void *response)
{
    usual_edit(api, response);
    if (api != KRC_API_CONSUMER_GROUP_DESCRIBE)
        return;
    ((struct krc_consumer_group_describe_response *)response)->groups->group_epoch++;
    if (++descriptions == 3)
        group_target(1, "t-0 t-1");
}

/* The member that holds the partitions releases them only after several heartbeats. */
static void release_late(enum krc_api_name api, void *response)
{
    usual_edit(api, response);
    if (api == KRC_API_CONSUMER_GROUP_DESCRIBE && ++descriptions == 3)
        group_remove(1);
}

START_TEST(partitions_on_their_way_are_not_an_empty_assignment)
{
    put_into_both(5);
    descriptions = 0;
    serve_lock();
    usual_edit = world.edit;
    world.edit = _i == 0 ? assign_late : release_late;
    if (_i == 1) {
        group_target(group_join("t"), "t-0 t-1");
        group_m(1)->is_stuck = true;
        group.first_target = group_set("t-0 t-1");
    }
    serve_unlock();
    open_consumer();
    OK(krc_join(handle, &t, 1, &error));
    ck_assert_int_eq(catch_up(), 10);
    ck_assert_int_le(serve_requests(KRC_API_CONSUMER_GROUP_DESCRIBE),
                     serve_requests(KRC_API_CONSUMER_GROUP_HEARTBEAT));
}
END_TEST

/* The first description has the member's next epoch, but still the targets of the previous one. */
static void describe_early(enum krc_api_name api, void *response)
{
    usual_edit(api, response);
    if (api != KRC_API_CONSUMER_GROUP_DESCRIBE)
        return;
    struct krc_consumer_group *described =
        ((struct krc_consumer_group_describe_response *)response)->groups;
    described->assignment_epoch -= ++descriptions == 1;
    if (descriptions == 1)
        group_target(1, "t-0 t-1");
}

START_TEST(targets_that_are_not_computed_yet_are_not_empty)
{
    put_into_both(5);
    descriptions = 0;
    LOCKED((usual_edit = world.edit, world.edit = describe_early));
    open_consumer();
    OK(krc_join(handle, &t, 1, &error));
    ck_assert_int_eq(catch_up(), 10);
}
END_TEST

START_TEST(an_empty_assignment_counts_if_the_coordinator_does_not_tell)
{
    if (_i == 0)
        LOCKED(world_versions(KRC_API_CONSUMER_GROUP_DESCRIBE, -1, -1));
    else
        LOCKED(world_fail(KRC_API_CONSUMER_GROUP_DESCRIBE, -1, KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED,
                          9));
    open_consumer();
    OK(krc_join(handle, &t, 1, &error));
    ck_assert_int_eq(catch_up(), 0);
    ck_assert_int_eq(serve_requests(KRC_API_CONSUMER_GROUP_DESCRIBE), _i);
    ck_assert_str_eq(stderr_text(), "");
}
END_TEST

START_TEST(a_rebalance_is_not_an_empty_assignment)
{
    put_into_both(5);
    use_classic_protocol(true);
    become_member();
    ck_assert_int_eq(read_within(KRC_CATCH_UP), 1);
    if (_i)
        OK(krc_unsubscribe(handle, &error));
    OK(_i ? krc_join(handle, &t, 1, &error)
          : krc_set_topics(handle, (const char *[]){"t", "u"}, 2, &error));
    ck_assert_int_eq(catch_up(), 9);
}
END_TEST

START_TEST(a_wakeup_or_a_stop_ends_a_wait)
{
    assign(1, KRC_STORED);
    OK(read_during("wakeup", -1));
    ck_assert(!krc_ended(handle));
    OK(read_during("stop", -1));
    ck_assert(krc_ended(handle));
}
END_TEST

START_TEST(a_wakeup_or_a_stop_interrupts_catching_up)
{
    LOCKED((put_plain(&p[1], 1), put_plain(&p[1], 1), put_plain(&p[1], 1)));
    become_member();
    ck_assert_int_eq(read_within(KRC_CATCH_UP), 1);
    krc_wakeup(handle);
    ck_assert_int_eq(read_within(KRC_CATCH_UP), KRC_E_INTERRUPTED);
    krc_wakeup(handle);
    expect(1, 1); /* otherwise it ends only a wait */
    krc_stop(handle);
    ck_assert_int_eq(read_within(KRC_CATCH_UP), KRC_E_INTERRUPTED);
    ck_assert(committed(1) == 2 && !is_there(1));
    OK(read_within(KRC_CATCH_UP));
    ck_assert_str_eq(stderr_text(), "");
}
END_TEST

static bool is_interrupted(void *arg)
{
    return arg == NULL;
}

START_TEST(the_interrupt_callback_ends_a_wait)
{
    krc_config_set_interrupt(config, is_interrupted, NULL);
    assign(1, KRC_STORED);
    ck_assert_int_eq(read_within(-1), KRC_E_INTERRUPTED);
}
END_TEST

START_TEST(a_timeout_of_0_makes_progress)
{
    put_into_both(1);
    assign(1, KRC_STORED);
    UNTIL(read_within(0) == 1, usleep(1000));
}
END_TEST

/* ---- Log directories ---- */

static void open_directory(const char *name, const char *value)
{
    char path[512];
    tempdir_mkdir("data");
    tempdir_mkdir("data/t-0");
    make_plain(0, 3);
    make_plain(3, 3);
    make_segment(0);
    krc_buffer_free(&make_bytes);
    snprintf(path, sizeof path, "%s", tempdir_path("data"));
    OK(krc_open_with(&handle, (const char *[]){"log.dirs", path, name, value, NULL}, &error));
}

START_TEST(a_subscription_reads_log_directories)
{
    open_directory(NULL, NULL);
    ck_assert_int_eq(krc_subscribe(handle, "u", 0, KRC_NO_END, &error), KRC_E_NOT_FOUND);
    ck_assert_int_eq(krc_subscribe(handle, "^(", 0, KRC_NO_END, &error), KRC_E_INVALID);
    ck_assert_int_eq(krc_subscribe(handle, "t", KRC_STORED, KRC_NO_END, &error), KRC_E_STATE);
    OK(krc_subscribe(handle, _i ? "^t" : "t", KRC_EARLIEST, KRC_NO_END, &error));
    expect(0, 0);
    OK(krc_pause(handle, "t", 0));
    OK(read_within(30));
    ck_assert_int_eq(catch_up(), 0);
    OK(read_during("wakeup", -1));
    ck_assert(!krc_ended(handle));
    OK(krc_resume(handle, "t", 0));
    ck_assert(catch_up() == 5 && krc_ended(handle));
}
END_TEST

START_TEST(a_store_continues_inside_a_batch)
{
    char store[512];
    snprintf(store, sizeof store, "%s", tempdir_path("offsets.db"));
    open_directory("offset.store.file", store);
    OK(_i ? krc_join_alone(handle, &t, 1, &error)
          : krc_subscribe(handle, "t", KRC_STORED, KRC_NO_END, &error));
    expect_all(0, 0, 4);
    stop_cleanly();
    ck_assert(!krc_is_member(handle));
    close_consumer();
    handle = consume_open(tempdir_path("data"), "offset.store.file", store, NULL);
    consume_assign(handle, "t", 0, KRC_STORED, KRC_NO_END);
    expect_all(0, 4, 6);
    OK(read_within(-1));
    ck_assert_int_eq(consume_position(handle, "t", 0).committed, 6);
}
END_TEST

START_TEST(a_list_of_properties_is_checked)
{
    const char *const lists[][3] = {{"bootstrap.servers", NULL}, {"bootstrap.server", "a:1"}, {0}};
    const char *const reasons[] = {"has no value", "bootstrap.servers", "log.dirs"};
    handle = (krc *)&error;
    ck_assert_int_eq(krc_open_with(&handle, lists[_i], &error), KRC_E_INVALID);
    check_says(error.message, reasons[_i]);
    ck_assert_ptr_null(handle);
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("consumer/read/waiting", set_up, tear_down);
    tcase_add_loop_test(tc, catching_up_ends_and_later_calls_follow, 0, 3);
    tcase_add_loop_test(tc, each_catching_up_finds_the_current_ends, 0, 4);
    tcase_add_test(tc, a_first_catching_up_asks_for_no_ends);
    tcase_add_loop_test(tc, other_calls_end_a_catching_up, 0, 2);
    tcase_add_test(tc, a_later_catching_up_includes_new_partitions);
    tcase_add_loop_test(tc, a_later_catching_up_reports_a_new_log, 0, 9);
    tcase_add_test(tc, catching_up_after_a_loss_finds_the_current_ends);
    tcase_add_test(tc, partitions_that_a_new_topic_lacks_do_not_count);
    tcase_add_loop_test(tc, a_member_notes_an_unmatched_pattern_before_it_catches_up, 0, 4);
    tcase_add_loop_test(tc, a_pattern_that_hits_a_limit_fails_each_poll, 0, 3);
    tcase_add_loop_test(tc, a_later_catching_up_gives_up_on_silent_brokers, 0, 3);
    tcase_add_test(tc, a_busy_topic_is_caught_up_with_at_the_ends_first_seen);
    tcase_add_loop_test(tc, paused_and_failed_partitions_are_not_awaited, 0, 3);
    tcase_add_test(tc, a_paused_batch_leaves_memory_for_a_fetch);
    tcase_add_test(tc, a_position_beyond_the_end_has_not_caught_up);
    tcase_add_test(tc, a_truncation_lowers_the_end);
    tcase_add_test(tc, a_missing_topic_has_not_caught_up);
    tcase_add_test(tc, each_subscription_must_know_its_partitions);
    tcase_add_test(tc, an_empty_assignment_counts_after_another_heartbeat);
    tcase_add_loop_test(tc, partitions_on_their_way_are_not_an_empty_assignment, 0, 2);
    tcase_add_test(tc, targets_that_are_not_computed_yet_are_not_empty);
    tcase_add_loop_test(tc, an_empty_assignment_counts_if_the_coordinator_does_not_tell, 0, 2);
    tcase_add_loop_test(tc, a_rebalance_is_not_an_empty_assignment, 0, 2);
    tcase_add_test(tc, a_wakeup_or_a_stop_ends_a_wait);
    tcase_add_test(tc, a_wakeup_or_a_stop_interrupts_catching_up);
    tcase_add_test(tc, the_interrupt_callback_ends_a_wait);
    tcase_add_test(tc, a_timeout_of_0_makes_progress);
    tcase_add_loop_test(tc, a_subscription_reads_log_directories, 0, 2);
    tcase_add_loop_test(tc, a_store_continues_inside_a_batch, 0, 2);
    tcase_add_loop_test(tc, a_list_of_properties_is_checked, 0, 3);
    return end_tests("consumer/read/waiting", tc);
}
