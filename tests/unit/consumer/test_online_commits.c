/*
 * Committed offsets of a cluster's topics, in a store or in a group.
 */
#include <sqlite3.h>
#include <string.h>

#include "store/store.h"
#include "tests/support/online.h"

/* Commits the first five of ten records to a new store. */
static void commit_five(void)
{
    put_plain(p0, 5);
    put_plain(p0, 5);
    change_store(tempdir_path("store.db"));
    open_consumer();
    consume_assign(handle, "t", 0, KRC_STORED, KRC_NO_END);
    take_batch(0, 0, 4);
    ck_assert_int_eq(krc_ack(handle, "t", 0, 5, &error), 0);
    ck_assert_msg(krc_commit(handle, &error) == 0, "%s", error.message);
    krc_close(handle);
}

START_TEST(reading_continues_at_the_stored_offset)
{
    commit_five();
    open_consumer();
    consume_assign(handle, "t", 0, KRC_STORED, KRC_PRESENT_END);
    ck_assert_str_eq(consume_all(handle), "5-9");
    /* the position was validated before the first fetch */
    ck_assert_int_ge(serve_requests(KRC_API_OFFSET_FOR_LEADER_EPOCH), 1);
}
END_TEST

static void (*edit_of_server)(enum krc_api_name api, void *response);

static void change_cluster_id(enum krc_api_name api, void *response)
{
    edit_of_server(api, response);
    if (api == KRC_API_METADATA)
        ((struct krc_metadata_response *)response)->cluster_id = build_text("elsewhere");
}

/* Another cluster has a topic of the same name, with another topic id. */
START_TEST(a_store_of_another_cluster)
{
    krc_batch *batch;
    commit_five();
    serve_lock();
    world_recreate(&world.topics[0]);
    put_plain(p0, 8);
    edit_of_server = world.edit;
    world.edit = change_cluster_id;
    serve_unlock();
    open_consumer();
    consume_assign(handle, "t", 0, KRC_STORED, KRC_PRESENT_END);
    ck_assert_int_eq(krc_poll(handle, SOON_MS, &batch), KRC_E_MISMATCH);
    check_says(krc_last_error(handle)->message,
               "are from cluster \"world\", and this is cluster \"elsewhere\"");
    krc_close(handle);
    open_consumer(); /* only one of two partitions reports it */
    consume_assign(handle, "t", 0, KRC_STORED, KRC_PRESENT_END);
    consume_assign(handle, "t", 1, KRC_STORED, KRC_PRESENT_END);
    ck_assert_int_eq(krc_poll(handle, SOON_MS, &batch), KRC_E_MISMATCH);
    ck_assert_str_eq(consume_all(handle), "!KRC_E_INCOMPLETE");
    krc_close(handle);
    set("offset.store.moved.cluster", "true");
    open_consumer();
    consume_assign(handle, "t", 0, KRC_STORED, KRC_PRESENT_END);
    ck_assert_str_eq(consume_all(handle), "5-7");
    krc_close(handle);
    set("offset.store.moved.cluster", "false"); /* the store has changed its cluster */
    open_consumer();
    consume_assign(handle, "t", 0, KRC_STORED, KRC_PRESENT_END);
    ck_assert_str_eq(consume_all(handle), "5-7");
}
END_TEST

static int ignore_rows(void *arg, const char *group, const char *name, int32_t partition,
                       const struct krc_stored *row)
{
    (void)group, (void)row;
    *(int *)arg += strcmp(name, "t") == 0 && partition == 0;
    return 0;
}

/* Removes the cluster id, which stores of older versions do not have. */
static void forget_cluster(void)
{
    struct krc_store *store;
    int rows = 0;
    ck_assert_int_eq(krc_store_open(&store, tempdir_path("store.db"), KRC_STORE_EXISTING, &error),
                     0);
    ck_assert_int_eq(
        sqlite3_exec(krc_store_connection(store), "DELETE FROM clusters", NULL, NULL, NULL),
        SQLITE_OK);
    ck_assert_int_eq(krc_store_each(store, NULL, ignore_rows, &rows, &error), 0);
    ck_assert_int_eq(rows, 1);
    krc_store_close(store);
}

/* Without a cluster id, krc compares topic ids. */
START_TEST(a_store_without_a_cluster_id)
{
    krc_batch *batch;
    commit_five();
    forget_cluster();
    open_consumer();
    consume_assign(handle, "t", 0, KRC_STORED, KRC_PRESENT_END);
    ck_assert_str_eq(consume_all(handle), "5-9");
    krc_close(handle);
    serve_lock();
    world_recreate(&world.topics[0]);
    put_plain(p0, 8);
    serve_unlock();
    open_consumer();
    consume_assign(handle, "t", 0, KRC_STORED, KRC_PRESENT_END);
    ck_assert_int_eq(krc_poll(handle, SOON_MS, &batch), KRC_E_MISMATCH);
    check_says(krc_last_error(handle)->message, "all topic ids differ from those of cluster "
                                                "\"world\"");
    krc_close(handle);
    set("offset.store.moved.cluster", "true");
    open_consumer();
    consume_assign(handle, "t", 0, KRC_STORED, KRC_PRESENT_END);
    ck_assert_str_eq(consume_all(handle), "5-7");
}
END_TEST

static int committed_calls;

static void committed(void *arg, const krc_error *why)
{
    ck_assert_ptr_eq(arg, &committed_calls);
    ck_assert_msg(why->code == KRC_OK, "%s", why->message);
    committed_calls++;
}

START_TEST(commits_in_the_background)
{
    put_plain(p0, 5);
    put_plain(p0, 5);
    change_store(tempdir_path("store.db"));
    committed_calls = 0;
    open_consumer();
    consume_assign(handle, "t", 0, KRC_STORED, KRC_NO_END);
    take_batch(0, 0, 4);
    ck_assert_int_eq(krc_ack(handle, "t", 0, 5, &error), 0);
    ck_assert_msg(krc_commit_async(handle, committed, &committed_calls, &error) == 0, "%s",
                  error.message);
    take_batch(0, 5, 9);
    for (int i = 0; i < SOON_MS / 10 && committed_calls == 0; i++)
        nothing_within(10);
    ck_assert_int_eq(committed_calls, 1);
    ck_assert_int_eq(position(0).committed, 5);
    ck_assert_int_eq(krc_ack(handle, "t", 0, 10, &error), 0);
    ck_assert_int_eq(krc_commit_async(handle, committed, &committed_calls, &error), 0);
    ck_assert_int_eq(krc_commit(handle, &error), 0); /* after the one in progress */
    ck_assert_int_eq(position(0).committed, 10);
    krc_close(handle); /* without calling the callback */
    open_consumer();
    consume_assign(handle, "t", 0, KRC_STORED, KRC_PRESENT_END);
    ck_assert_str_eq(consume_all(handle), "");
    ck_assert_int_eq(position(0).position, 10);
}
END_TEST

START_TEST(offsets_of_a_group)
{
    put_plain(p0, 10);
    p0->committed = 7;
    p0->committed_epoch = 0;
    set("group.id", "g");
    open_consumer();
    consume_assign(handle, "t", 0, KRC_STORED, KRC_PRESENT_END);
    consume_assign(handle, "t", 1, KRC_STORED, KRC_PRESENT_END);
    ck_assert_str_eq(consume_all(handle), "7-9");
    ck_assert_int_eq(position(1).position, 0);
}
END_TEST

/* ---- Commits in the background, and what happens meanwhile ----------------------------------- */

static int answers, answer_code;

static void note_answer(void *arg, const krc_error *answer)
{
    (void)arg;
    answers++;
    answer_code = answer->code;
}

static void read_ten_and_commit(void)
{
    put_plain(p0, 5);
    put_plain(p0, 5);
    set("group.id", "g");
    open_consumer();
    consume_assign(handle, "t", 0, 0, KRC_PRESENT_END);
    ck_assert_str_eq(consume_all(handle), "0-9");
    ck_assert_int_eq(krc_ack(handle, "t", 0, 10, &error), 0);
    answers = 0;
    ck_assert_int_eq(krc_commit_async(handle, note_answer, NULL, &error), 0);
}

static void check_committed(void)
{
    nothing_within(SOON_MS);
    ck_assert_int_eq(answers, 1);
    ck_assert_int_eq(answer_code, KRC_OK);
}

START_TEST(a_commit_to_the_group_after_the_end)
{
    read_ten_and_commit();
    check_committed();
    ck_assert_int_eq(position(0).committed, 10);
}
END_TEST

START_TEST(a_commit_to_the_store_after_the_end)
{
    change_store(tempdir_path("store.db"));
    read_ten_and_commit();
    check_committed();
}
END_TEST

START_TEST(a_seek_at_the_end_during_a_commit)
{
    read_ten_and_commit();
    ck_assert_int_eq(krc_seek(handle, "t", 0, 0, &error), 0);
    ck_assert_str_eq(consume_all(handle), "0-9");
    check_committed();
}
END_TEST

START_TEST(assigned_again_during_a_commit)
{
    read_ten_and_commit();
    ck_assert_int_eq(krc_unassign(handle, "t", 0), 0);
    consume_assign(handle, "t", 0, 0, KRC_PRESENT_END);
    ck_assert_str_eq(consume_all(handle), "0-9");
    check_committed();
    ck_assert_int_eq(position(0).committed, KRC_NOT_ASKED);
}
END_TEST

START_TEST(a_commit_after_one_that_fails)
{
    world_fail(KRC_API_OFFSET_COMMIT, 0, KRC_KAFKA_UNKNOWN_SERVER_ERROR, 1);
    read_ten_and_commit();
    ck_assert_msg(krc_commit(handle, &error) == 0, "%s", error.message);
    ck_assert_int_eq(answer_code, KRC_E_REFUSED);
    ck_assert_int_eq(position(0).committed, 10);
}
END_TEST

static void commit_again(void *arg, const krc_error *answer)
{
    (void)answer;
    *(int *)arg = krc_commit_async(handle, commit_again, arg, NULL);
}

START_TEST(a_callback_cannot_overtake_a_commit_that_waits)
{
    int again = KRC_E_STATE;
    put_plain(p0, 10);
    set("group.id", "g");
    open_consumer();
    consume_assign(handle, "t", 0, 0, KRC_NO_END);
    next_batch(0, 0, 9);
    ck_assert_int_eq(krc_ack(handle, "t", 0, 5, &error), 0);
    ck_assert_int_eq(krc_commit_async(handle, commit_again, &again, &error), 0);
    ck_assert_int_eq(krc_ack(handle, "t", 0, 10, &error), 0);
    ck_assert_msg(krc_commit(handle, &error) == 0, "%s", error.message);
    ck_assert_int_eq(again, KRC_OK);
    ck_assert_int_eq(position(0).committed, 10);
}
END_TEST

START_TEST(the_stored_offset_is_read_after_the_commit_in_progress)
{
    world_fail(KRC_API_OFFSET_COMMIT, 0, KRC_KAFKA_COORDINATOR_LOAD_IN_PROGRESS, 1);
    read_ten_and_commit();
    ck_assert_int_eq(krc_unassign(handle, "t", 0), 0);
    consume_assign(handle, "t", 0, KRC_STORED, KRC_PRESENT_END);
    ck_assert_str_eq(consume_all(handle), "");
}
END_TEST

START_TEST(a_commit_in_the_background_times_out)
{
    set("default.api.timeout.ms", "300");
    world_fail_for_ever(KRC_API_OFFSET_COMMIT, 0, KRC_KAFKA_COORDINATOR_LOAD_IN_PROGRESS, 1);
    read_ten_and_commit();
    nothing_within(SOON_MS);
    ck_assert_int_eq(answer_code, KRC_E_TIMEOUT);
}
END_TEST

START_TEST(the_group_is_informed_after_an_earlier_failure)
{
    change_store(tempdir_path("store.db"));
    set("commit.to.group", "true");
    world_fail(KRC_API_OFFSET_COMMIT, 0, KRC_KAFKA_UNKNOWN_SERVER_ERROR, 1);
    serve_hold(KRC_API_OFFSET_COMMIT);
    read_ten_and_commit();
    while (answers == 0)
        nothing_within(10);
    serve_hold(KRC_API_COUNT);
    ck_assert_int_eq(krc_commit(handle, &error), 0);
    serve_lock();
    ck_assert_int_eq(p0->committed, 10);
    serve_unlock();
}
END_TEST

static bool is_commit_held(void *arg)
{
    (void)arg;
    return serve_requests(KRC_API_OFFSET_COMMIT) > 0;
}

/* A program that is asked to stop during a commit makes a last one. */
START_TEST(an_interrupted_commit_to_the_group_is_noted_once)
{
    struct krc_event event;
    int notes = 0;
    put_plain(p0, 5);
    change_store(tempdir_path("store.db"));
    set("commit.to.group", "true");
    set("group.id", "g");
    krc_config_set_interrupt(config, is_commit_held, NULL);
    serve_hold(KRC_API_OFFSET_COMMIT);
    open_consumer();
    consume_assign(handle, "t", 0, 0, KRC_NO_END);
    take_batch(0, 0, 4);
    ck_assert_int_eq(krc_ack(handle, "t", 0, 5, &error), 0);
    ck_assert_int_eq(krc_commit(handle, &error), 0);
    ck_assert_int_eq(krc_commit(handle, &error), 0);
    while (krc_event_next(handle, &event) == 1)
        notes += strstr(event.message, "interrupted: the group coordinator") != NULL;
    ck_assert_int_eq(notes, 1);
}
END_TEST

static void close_consumer(void *arg, const krc_error *answer)
{
    (void)arg, (void)answer;
    krc_close(handle);
}

START_TEST(closing_in_the_callback_ends_the_poll)
{
    krc_batch *batch;
    set("group.id", "g");
    open_consumer();
    consume_assign(handle, "t", 0, 0, KRC_NO_END);
    ck_assert_int_eq(krc_commit_async(handle, close_consumer, NULL, &error), 0);
    ck_assert_int_eq(krc_poll(handle, -1, &batch), KRC_E_STATE);
}
END_TEST

START_TEST(a_seek_after_the_end_is_committed)
{
    read_ten_and_commit();
    ck_assert_int_eq(krc_seek(handle, "t", 0, 3, &error), 0);
    ck_assert_int_eq(krc_commit(handle, &error), 0);
    ck_assert_int_eq(position(0).committed, 3);
}
END_TEST

static void recreate_with(int records)
{
    serve_lock();
    world_recreate(topic);
    put_plain(p0, records);
    serve_unlock();
}

static void check_commits_second_history(void)
{
    struct krc_store *store;
    struct krc_stored row;
    ck_assert_msg(krc_commit(handle, &error) == 0, "%s", error.message);
    ck_assert_int_eq(krc_store_open(&store, tempdir_path("store.db"), KRC_STORE_EXISTING, &error),
                     0);
    ck_assert_int_eq(krc_store_load(store, "default", "t", 0, &row, &error), 1);
    ck_assert_int_eq(row.history, 2);
    krc_store_close(store);
}

/* After the commit has ended. */
static void check_next_reader_gets_all(void)
{
    nothing_within(SOON_MS);
    krc_close(handle);
    open_consumer();
    consume_assign(handle, "t", 0, KRC_STORED, KRC_PRESENT_END);
    ck_assert_str_eq(consume_all(handle), "0-14");
}

START_TEST(a_seek_after_a_refused_recreation_begins_a_new_history)
{
    krc_batch *batch;
    commit_five();
    recreate_with(3);
    set("auto.offset.reset", "none");
    open_consumer();
    consume_assign(handle, "t", 0, KRC_STORED, KRC_PRESENT_END);
    ck_assert_int_eq(krc_poll(handle, SOON_MS, &batch), KRC_E_RECREATED);
    ck_assert_int_eq(krc_seek(handle, "t", 0, KRC_EARLIEST, &error), 0);
    ck_assert_str_eq(consume_all(handle), "0-2");
    check_commits_second_history();
}
END_TEST

START_TEST(neither_store_nor_group)
{
    open_consumer();
    ck_assert_int_eq(krc_assign(handle, "t", 0, KRC_STORED, KRC_NO_END, &error), KRC_E_STATE);
    ck_assert_int_eq(krc_subscribe(handle, "t", KRC_STORED, KRC_NO_END, &error), KRC_E_STATE);
    ck_assert_int_eq(krc_commit(handle, &error), KRC_E_STATE);
    ck_assert_int_eq(krc_commit_async(handle, NULL, NULL, &error), KRC_E_STATE);
}
END_TEST

/* Before version 10 (Kafka 4.2), a commit names its topic by name. */
START_TEST(a_commit_is_not_repeated_for_a_recreated_topic)
{
    world_versions(KRC_API_OFFSET_COMMIT, 2, 9);
    world_fail(KRC_API_OFFSET_COMMIT, 0, KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION, 4);
    read_ten_and_commit();
    while (serve_requests(KRC_API_OFFSET_COMMIT) == 0)
        nothing_within(10);
    recreate_with(15);
    check_next_reader_gets_all();
}
END_TEST

static void recreate_unnoticed(void)
{
    recreate_with(15);
    ck_assert_int_eq(krc_load_topics(handle, NULL, 0, &error), 0);
}

START_TEST(a_seek_after_the_end_reports_a_recreation)
{
    struct consume_events events;
    put_plain(p0, 10);
    open_consumer();
    consume_assign(handle, "t", 0, 0, KRC_PRESENT_END);
    ck_assert_str_eq(consume_all(handle), "0-9");
    recreate_unnoticed();
    ck_assert_int_eq(krc_seek(handle, "t", 0, 10, &error), 0);
    ck_assert_str_eq(consume_all(handle), "0-14");
    consume_events(handle, &events);
    ck_assert_ptr_nonnull(strstr(events.text, "recreated"));
}
END_TEST

START_TEST(a_seek_before_a_recreation_is_noticed_begins_a_new_history)
{
    commit_five();
    open_consumer();
    consume_assign(handle, "t", 0, KRC_STORED, KRC_NO_END);
    take_batch(0, 5, 9);
    ck_assert_int_eq(krc_pause(handle, "t", 0), 0);
    recreate_unnoticed();
    ck_assert_int_eq(krc_seek(handle, "t", 0, KRC_EARLIEST, &error), 0);
    ck_assert_int_eq(krc_resume(handle, "t", 0), 0);
    take_batch(0, 0, 14);
    ck_assert_int_eq(krc_ack(handle, "t", 0, 15, &error), 0);
    check_commits_second_history();
}
END_TEST

/* krc knows of the new topic before it sends the commit again. */
START_TEST(a_waiting_commit_is_not_sent_to_a_recreated_topic)
{
    world_versions(KRC_API_OFFSET_COMMIT, 2, 9);
    world_fail(KRC_API_OFFSET_COMMIT, 0, KRC_KAFKA_COORDINATOR_LOAD_IN_PROGRESS, 5);
    read_ten_and_commit();
    while (serve_requests(KRC_API_OFFSET_COMMIT) == 0)
        nothing_within(10);
    recreate_unnoticed();
    check_next_reader_gets_all();
}
END_TEST

START_TEST(a_recreated_topic_does_not_stop_the_commit_of_another)
{
    struct world_partition *other = &world_topic("u", 1)->partitions[0];
    put_plain(p0, 5);
    put_plain(other, 5);
    set("group.id", "g");
    open_consumer();
    consume_assign(handle, "t", 0, 0, KRC_PRESENT_END);
    consume_assign(handle, "u", 0, 0, KRC_PRESENT_END);
    consume_all(handle);
    ck_assert_int_eq(krc_ack(handle, "t", 0, 5, &error), 0);
    ck_assert_int_eq(krc_ack(handle, "u", 0, 5, &error), 0);
    serve_lock();
    world_fail(KRC_API_OFFSET_COMMIT, 0, KRC_KAFKA_COORDINATOR_LOAD_IN_PROGRESS, 6);
    serve_unlock();
    ck_assert_int_eq(krc_commit_async(handle, note_answer, NULL, &error), 0);
    while (serve_requests(KRC_API_OFFSET_COMMIT) == 0)
        nothing_within(10);
    recreate_unnoticed();
    nothing_within(SOON_MS);
    ck_assert_int_eq(other->committed, 5);
    ck_assert_int_eq(p0->committed, -1);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        a_recreated_topic_does_not_stop_the_commit_of_another,
        reading_continues_at_the_stored_offset,
        a_store_of_another_cluster,
        a_store_without_a_cluster_id,
        commits_in_the_background,
        offsets_of_a_group,
        a_commit_to_the_group_after_the_end,
        a_commit_to_the_store_after_the_end,
        a_seek_at_the_end_during_a_commit,
        assigned_again_during_a_commit,
        a_commit_after_one_that_fails,
        a_callback_cannot_overtake_a_commit_that_waits,
        the_stored_offset_is_read_after_the_commit_in_progress,
        a_commit_in_the_background_times_out,
        the_group_is_informed_after_an_earlier_failure,
        an_interrupted_commit_to_the_group_is_noted_once,
        closing_in_the_callback_ends_the_poll,
        a_seek_after_the_end_is_committed,
        a_waiting_commit_is_not_sent_to_a_recreated_topic,
        a_commit_is_not_repeated_for_a_recreated_topic,
        a_seek_after_the_end_reports_a_recreation,
        a_seek_before_a_recreation_is_noticed_begins_a_new_history,
        a_seek_after_a_refused_recreation_begins_a_new_history,
        neither_store_nor_group,
    };
    return run_tests("consumer/online_commits", tests, sizeof tests / sizeof *tests, begin, end);
}
