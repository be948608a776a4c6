/* A run with an end, or a catching up, fails after it has delivered all that it can. */
#include <pthread.h>

#include "tests/unit/consumer/read/reading.h"

enum way { BY_CATCHING_UP, BY_READING, BY_POLLING, WAYS };

static int result;

/* Returns the number of records before the first call that gives none, whose result it keeps. */
static int count_records(enum way way)
{
    struct krc_batch_info info;
    struct krc_record record;
    int count = 0;
    while (way != BY_POLLING && (result = read_within(way == BY_READING ? -1 : KRC_CATCH_UP)) == 1)
        count++;
    for (krc_batch *batch; way == BY_POLLING && (result = krc_poll(handle, -1, &batch)) == 1;) {
        krc_batch_info(batch, &info);
        while (krc_next(batch, &record) == 1)
            count++;
        krc_done(batch);
    }
    if (way == BY_POLLING)
        error = *krc_last_error(handle);
    return count;
}

static void expect_success(enum way way, int count)
{
    ck_assert_int_eq(count_records(way), count);
    OK(result);
}

static void expect_incomplete(enum way way, int count, const char *words)
{
    ck_assert_int_eq(count_records(way), count);
    ck_assert_int_eq(result, KRC_E_INCOMPLETE);
    ck_assert_int_eq(error.kind, KRC_KIND_END_INCOMPLETE);
    check_says(error.message, words);
    if (way == BY_CATCHING_UP)
        return;
    ck_assert(krc_ended(handle));
    expect_success(way, 0);
}

static int64_t end_for(enum way way)
{
    return way == BY_CATCHING_UP ? KRC_NO_END : KRC_PRESENT_END;
}

static void deny(const char *topic, enum world_right right)
{
    serve_lock();
    snprintf(world.denial.topic, sizeof world.denial.topic, "%s", topic);
    world.denial.right = right;
    serve_unlock();
}

START_TEST(a_missing_or_denied_topic_fails_after_the_last_commit)
{
    enum way way = _i % WAYS;
    LOCKED(put_plain(&p[0], 5));
    deny("other", _i >= WAYS ? WORLD_DESCRIBE : 0);
    set("enable.auto.commit", "true");
    subscribe(KRC_STORED, end_for(way));
    OK(krc_subscribe(handle, "other", KRC_STORED, end_for(way), &error));
    expect_incomplete(way, 5,
                      _i >= WAYS ? "other: the topic was not read, because the cluster denies"
                                 : "other: the topic was not read, because it does not exist");
    ck_assert_int_eq(committed(0), 5);
}
END_TEST

START_TEST(a_member_fails_in_each_catching_up_without_its_topic)
{
    use_classic_protocol(_i);
    LOCKED((put_plain(&p[0], 5), group.first_target = group_set("t-0 t-1")));
    open_consumer();
    OK(krc_join(handle, (const char *[]){"t", "other"}, 2, &error));
    expect_incomplete(BY_CATCHING_UP, 5, "other: the topic was not read");
    expect_incomplete(BY_CATCHING_UP, 0, "other: the topic was not read");
}
END_TEST

START_TEST(a_run_without_anything_to_read_fails_after_its_timeout)
{
    enum { NAME, PATTERN, ASSIGNED_TOPIC, ASSIGNED_PARTITION };
    const char *const words[] = {"the topic was not read", "no topic matches",
                                 "the topic was not read", "t-7: the partition was not read"};
    enum way way = _i % WAYS;
    int kind = _i / WAYS;
    set("default.api.timeout.ms", "300");
    open_consumer();
    int64_t began_ms = krc_loop_now_ms();
    if (kind <= PATTERN)
        OK(krc_subscribe(handle, kind == NAME ? "x" : "^x", KRC_EARLIEST, end_for(way), &error));
    else
        consume_assign(handle, kind == ASSIGNED_TOPIC ? "x" : "t", 7, KRC_EARLIEST, end_for(way));
    expect_incomplete(way, 0, words[kind]);
    ck_assert_int_ge(krc_loop_now_ms() - began_ms, 300);
}
END_TEST

START_TEST(a_topic_that_appears_meanwhile_is_read)
{
    open_consumer();
    OK(krc_subscribe(handle, _i ? "^x" : "x", KRC_EARLIEST, KRC_PRESENT_END, &error));
    UNTIL(handle->ending.began_ms != 0, idle());
    LOCKED(put_plain(world_topic("x", 1)->partitions, 5));
    krc_metadata_want(&handle->client->cluster.metadata);
    expect_success(BY_READING, 5);
}
END_TEST

START_TEST(an_endless_run_waits_for_its_topic)
{
    set("default.api.timeout.ms", "100");
    open_consumer();
    OK(krc_subscribe(handle, "x", KRC_EARLIEST, _i ? KRC_UNTIL_TIME(INT64_MAX / 4) : KRC_NO_END,
                     &error));
    ck_assert(read_within(500) == 0 && !krc_ended(handle));
}
END_TEST

static void delete_topic(void)
{
    LOCKED((strcpy(world.topics[0].name, "elsewhere"), world_recreate(&world.topics[0])));
}

START_TEST(a_deleted_topic_fails_a_run_only_if_it_was_named)
{
    bool is_named = _i % 2 == 0;
    enum way way = _i / 2;
    set("default.api.timeout.ms", "300");
    LOCKED(put_plain(&p[0], 5));
    open_consumer();
    OK(krc_subscribe(handle, is_named ? "t" : "^t$", KRC_EARLIEST,
                     way == BY_READING ? 100 : KRC_NO_END, &error));
    expect_all(0, 0, 5);
    delete_topic();
    for (int round = 0; round < (way == BY_READING ? 1 : 2); round++)
        if (is_named)
            expect_incomplete(way, 0, "t: the topic was not read to its end, because it has been");
        else
            expect_success(way, 0);
}
END_TEST

START_TEST(a_pattern_fails_without_a_stored_topic_that_is_denied)
{
    enum way way = _i % WAYS;
    bool is_denied = _i >= WAYS;
    LOCKED((put_plain(&p[0], 5), put_plain(world.topics[1].partitions, 3)));
    LOCKED(world_topic("u.2", 1));
    set("offset.store.file", tempdir_path("offsets.db"));
    set("enable.auto.commit", "true");
    for (int run = 0; run < 2; run++) {
        open_consumer();
        OK(krc_subscribe(handle, "^[tu]", KRC_STORED, end_for(way), &error));
        if (run == 1 && is_denied)
            expect_incomplete(way, 0, "such as '^(?!\\Qt\\E$)[tu]'");
        else
            expect_success(way, run == 0 ? 8 : 0);
        ck_assert(handle->client->cluster.metadata.all_wanted);
        close_consumer();
        if (is_denied)
            deny("t", WORLD_DESCRIBE);
        else
            delete_topic();
    }
}
END_TEST

START_TEST(a_failed_partition_makes_the_end_incomplete)
{
    enum way way = _i;
    LOCKED((put_plain(&p[0], 5), put_plain(&p[1], 5)));
    set("auto.offset.reset", "none");
    open_consumer();
    consume_assign(handle, "t", 0, 99, end_for(way));
    consume_assign(handle, "t", 1, 0, end_for(way));
    int count = count_records(way);
    ck_assert_int_eq(result, KRC_E_OUT_OF_RANGE);
    expect_incomplete(way, 5 - count, "t-0: the partition was not read to its end");
    if (way == BY_CATCHING_UP)
        expect_incomplete(way, 0, "t-0");
    OK(krc_seek(handle, "t", 0, 0, &error));
    expect_success(way, 5);
}
END_TEST

START_TEST(catching_up_reads_a_refused_partition_once_it_may)
{
    bool has_read = _i & 1, has_other = _i & 2;
    LOCKED(put_plain(&p[0], 5));
    assign(0, KRC_EARLIEST);
    if (has_other)
        consume_assign(handle, "u", 0, KRC_EARLIEST, KRC_NO_END);
    if (has_read)
        expect_success(BY_CATCHING_UP, 5);
    deny("t", _i & 4 ? WORLD_DESCRIBE : WORLD_READ);
    LOCKED(put_plain(&p[0], 3));
    ck_assert(count_records(BY_CATCHING_UP) == 0 && result == KRC_E_REFUSED);
    for (int round = 0; round < 2; round++)
        expect_incomplete(BY_CATCHING_UP, 0, "t-0");
    deny("t", 0);
    expect_success(BY_CATCHING_UP, has_read ? 3 : 8);
}
END_TEST

START_TEST(a_retried_partition_leaves_another_clients_commit_alone)
{
    LOCKED((put_plain(&p[0], 5), p[0].committed = _i ? 5 : 0));
    assign(0, KRC_STORED);
    consume_assign(handle, "u", 0, KRC_EARLIEST, KRC_NO_END);
    expect_success(BY_CATCHING_UP, _i ? 0 : 5);
    OK(krc_commit(handle, &error));
    /* The first commit starts the renewal of idle offsets, which a commit from outside could race. */
    UNTIL(!handle->commits.is_renewal_due && !krc_is_committing(handle), idle());
    deny("t", WORLD_READ);
    ck_assert_int_eq(read_within(SOON_MS), KRC_E_REFUSED);
    deny("t", 0);
    LOCKED(p[0].committed = 2);
    expect_success(BY_CATCHING_UP, 0);
    OK(krc_commit(handle, &error));
    ck_assert_int_eq(committed(0), 2);
}
END_TEST

/* The other tests' coordinator answers at once, but a real one heartbeats only every few seconds. */
START_TEST(a_member_catches_up_with_an_added_partition)
{
    use_classic_protocol(_i);
    LOCKED((put_plain(&p[0], 5), group.interval_ms = 5000));
    become_member();
    expect_success(BY_CATCHING_UP, 5);
    serve_lock();
    world.topics[0].count = 3;
    p[2] = (struct world_partition){
        .leader = 1, .high = -1, .preferred = -1, .follower_end = -1, .committed = -1};
    put_plain(&p[2], 4);
    serve_unlock();
    if (!_i)
        give(1, "t-0 t-1 t-2");
    expect_success(BY_CATCHING_UP, 4);
}
END_TEST

static void *let_follower_catch_up(void *unused)
{
    usleep(300000);
    LOCKED(p[0].follower_end = -1);
    return unused;
}

START_TEST(a_first_catching_up_outlasts_a_lagging_follower)
{
    set("client.rack", "r");
    LOCKED((put_plain(&p[0], 3), put_plain(&p[0], 4), p[0].preferred = 2, p[0].follower_end = 3));
    assign(0, KRC_EARLIEST);
    for (int i = 0; i < 3; i++)
        ck_assert_int_eq(read_within(KRC_CATCH_UP), 1);
    pthread_t thread;
    ck_assert_int_eq(pthread_create(&thread, NULL, let_follower_catch_up, NULL), 0);
    expect_success(BY_CATCHING_UP, 4);
    pthread_join(thread, NULL);
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("consumer/read/left out", set_up, tear_down);
    tcase_add_loop_test(tc, a_missing_or_denied_topic_fails_after_the_last_commit, 0, 2 * WAYS);
    tcase_add_loop_test(tc, a_member_fails_in_each_catching_up_without_its_topic, 0, 2);
    tcase_add_loop_test(tc, a_run_without_anything_to_read_fails_after_its_timeout, 0, 4 * WAYS);
    tcase_add_loop_test(tc, a_topic_that_appears_meanwhile_is_read, 0, 2);
    tcase_add_loop_test(tc, an_endless_run_waits_for_its_topic, 0, 2);
    tcase_add_loop_test(tc, a_deleted_topic_fails_a_run_only_if_it_was_named, 0, 4);
    tcase_add_loop_test(tc, a_pattern_fails_without_a_stored_topic_that_is_denied, 0, 2 * WAYS);
    tcase_add_loop_test(tc, a_failed_partition_makes_the_end_incomplete, 0, WAYS);
    tcase_add_loop_test(tc, catching_up_reads_a_refused_partition_once_it_may, 0, 8);
    tcase_add_loop_test(tc, a_member_catches_up_with_an_added_partition, 0, 2);
    tcase_add_test(tc, a_first_catching_up_outlasts_a_lagging_follower);
    tcase_add_loop_test(tc, a_retried_partition_leaves_another_clients_commit_alone, 0, 2);
    return end_tests("consumer/read/left out", tc);
}
