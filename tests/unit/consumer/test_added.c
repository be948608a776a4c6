/* With auto.offset.reset=latest, only the past is skipped: an added partition starts at its beginning. */
#include <sqlite3.h>

#include "tests/support/member.h"

static int losses;

static void begin_consumer(void)
{
    begin(false);
    set("auto.offset.reset", "latest");
}

/* The last partition gets 30 records. */
static void set_partitions(int32_t count)
{
    serve_lock();
    world.topics[0].count = count;
    put_plain(&p[count - 1], 30);
    serve_unlock();
}

static void join_topic(const char *topic)
{
    open_consumer();
    OK(krc_join(handle, &topic, 1, &error));
    poll_until(we_are_there);
}

START_TEST(a_partition_is_added_under_a_member)
{
    set_partitions(1);
    join_topic(t);
    give(1, "t-0");
    wait_for(KRC_EVENT_CAUGHT_UP, 0);
    ck_assert_ptr_null(came);
    set_partitions(2);
    give(1, "t-0 t-1");
    krc_release(next_batch(1, 0));
    give(1, "t-0");
    wait_for(KRC_EVENT_REVOKED, 1);
    UNTIL(krc_list_assignment(handle, NULL, 0) == 1, poll_once());
    serve_lock();
    p[1].committed = -1; /* as if the member had read without committing */
    serve_unlock();
    give(1, "t-0 t-1");
    krc_release(next_batch(1, 0));
}
END_TEST

static void create_topic(void)
{
    serve_lock();
    put_plain(world_topic("v", 1)->partitions, 30);
    serve_unlock();
}

static bool is_subscribed_to_new_topic(void)
{
    const struct krc_membership *member = handle->client->cluster.member;
    return member->topic_count == 2 && !member->has_new_topics;
}

START_TEST(a_topic_appears_under_a_member)
{
    const char *topics[] = {"^t", _i == 0 ? "^v" : "v"};
    set("metadata.max.age.ms", "50");
    set_partitions(1);
    open_consumer();
    OK(krc_join(handle, topics, 2, &error));
    poll_until(we_are_there);
    give(1, "t-0");
    wait_for(KRC_EVENT_CAUGHT_UP, 0);
    ck_assert_ptr_null(came);
    create_topic();
    poll_until(is_subscribed_to_new_topic);
    give(1, "t-0 v-0");
    krc_release(next_batch(0, 0));
}
END_TEST

/* Reads to the end, and returns the number of records. */
static int run_job(void)
{
    struct krc_message message;
    int count = 0, rc;
    losses = 0;
    open_consumer();
    OK(krc_subscribe(handle, t, KRC_STORED, KRC_PRESENT_END, &error));
    while ((rc = krc_read(handle, -1, &message, &error)) == 1 || rc == KRC_E_LOST)
        *(rc == 1 ? &count : &losses) += 1;
    OK(rc);
    krc_close(handle);
    handle = NULL;
    return count;
}

static void change_store(const char *sql)
{
    sqlite3 *db;
    ck_assert_int_eq(sqlite3_open(tempdir_path("store.db"), &db), SQLITE_OK);
    ck_assert_int_eq(sqlite3_exec(db, sql, NULL, NULL, NULL), SQLITE_OK);
    sqlite3_close(db);
}

/* A group may be missing an offset because it has expired, so only a store shows an addition. */
START_TEST(a_partition_is_added_between_two_runs)
{
    set("offset.store.file", _i == 0 ? tempdir_path("store.db") : "");
    set_partitions(1);
    ck_assert_int_eq(run_job(), 0);
    set_partitions(2);
    ck_assert_int_eq(run_job(), _i == 0 ? 30 : 0);
    ck_assert_int_eq(run_job(), 0);
}
END_TEST

START_TEST(a_store_without_the_count_records_it_first)
{
    set("offset.store.file", tempdir_path("store.db"));
    set_partitions(1);
    ck_assert_int_eq(run_job(), 0);
    change_store("DROP TABLE partition_counts");
    set_partitions(2);
    ck_assert(run_job() == 0 && losses == 0);
    change_store("DELETE FROM offsets WHERE partition = 1");
    ck_assert(run_job() == 0 && losses == 0);
    set_partitions(3);
    ck_assert_int_eq(run_job(), 30);
}
END_TEST

START_TEST(an_idle_run_records_the_count)
{
    set("offset.store.file", tempdir_path("store.db"));
    set_partitions(1);
    ck_assert_int_eq(run_job(), 0);
    change_store("DROP TABLE partition_counts");
    set("enable.auto.commit", _i == 0 ? "true" : "false");
    open_consumer();
    OK(krc_subscribe(handle, t, KRC_STORED, KRC_PRESENT_END, &error));
    OK(krc_read(handle, -1, &(struct krc_message){0}, &error));
    if (_i == 1)
        OK(krc_commit(handle, &error));
    krc_close(handle);
    set_partitions(2);
    ck_assert_int_eq(run_job(), 30);
}
END_TEST

START_TEST(the_trimmed_start_of_an_added_partition_is_lost_once)
{
    set("auto.offset.reset", _i == 0 ? "latest" : "earliest");
    set("offset.store.file", tempdir_path("store.db"));
    set_partitions(1);
    serve_lock();
    world_delete(&p[0], 10); /* a first run has lost nothing */
    serve_unlock();
    ck_assert(run_job() == (_i == 0 ? 0 : 20) && losses == 0);
    set_partitions(2);
    serve_lock();
    world_delete(&p[1], _i == 2 ? 30 : 6);
    serve_unlock();
    ck_assert(run_job() == (_i == 2 ? 0 : 24) && losses == 1);
    ck_assert(run_job() == 0 && losses == 0);
}
END_TEST

START_TEST(deleted_offsets_take_the_count_along)
{
    struct krc_store *store;
    set("offset.store.file", tempdir_path("store.db"));
    set_partitions(1);
    ck_assert_int_eq(run_job(), 0);
    OK(krc_store_open(&store, tempdir_path("store.db"), KRC_STORE_EXISTING, &error));
    OK(krc_store_begin(store, &error));
    OK(krc_store_end(store, krc_store_delete(store, "g", t, 0, &error), &error));
    krc_store_close(store);
    set_partitions(2);
    ck_assert_int_eq(run_job(), 0);
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("consumer/added", begin_consumer, end);
    tcase_add_test(tc, a_partition_is_added_under_a_member);
    tcase_add_loop_test(tc, a_topic_appears_under_a_member, 0, 2);
    tcase_add_loop_test(tc, a_partition_is_added_between_two_runs, 0, 2);
    tcase_add_test(tc, a_store_without_the_count_records_it_first);
    tcase_add_loop_test(tc, an_idle_run_records_the_count, 0, 2);
    tcase_add_loop_test(tc, the_trimmed_start_of_an_added_partition_is_lost_once, 0, 3);
    tcase_add_test(tc, deleted_offsets_take_the_count_along);
    return end_tests("consumer/added", tc);
}
