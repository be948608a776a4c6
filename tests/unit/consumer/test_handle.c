/*
 * Opening, assigning, polling, events and threads.
 */
#include <check.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/support/consume.h"
#include "tests/support/makelog.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"

#define FIXTURES "tests/data/fixtures/"

static krc_error error;
static krc *handle;
static krc_batch *batches[2048];

static void open_with_store(void)
{
    handle = consume_open(tempdir_path("data"), "offset.store.file", tempdir_path("krc.db"), NULL);
}

static void poll_batches(int count)
{
    for (int i = 0; i < count; i++)
        ck_assert_msg(consume_poll(handle, 0, &batches[i]) == 1, "batch %d", i);
}

/* ---- Assigning, polling, events -------------------------------------------------------------- */

START_TEST(what_cannot_be_assigned)
{
    struct krc_position at;
    struct krc_log_offsets offsets;
    int64_t offset;
    make_plain(0, 5);
    make_segment(0);
    open_with_store();
    ck_assert_int_eq(krc_assign(handle, "t", 1, 0, KRC_NO_END, &error), KRC_E_NOT_FOUND);
    check_says(error.message, "no partition t-1");
    ck_assert_str_eq(error.topic, "t");
    ck_assert_int_eq(error.partition, 1);
    ck_assert_int_eq(krc_assign(handle, "t", 0, -4, KRC_NO_END, &error), KRC_E_INVALID);
    check_says(error.message, "t-0: invalid start offset -4");
    consume_assign(handle, "t", 0, 0, KRC_NO_END);
    ck_assert_int_eq(krc_assign(handle, "t", 0, 0, KRC_NO_END, &error), KRC_E_STATE);
    check_says(error.message, "t-0 is assigned already");
    ck_assert_int_eq(krc_position(handle, "u", 0, &at), KRC_E_NOT_FOUND);
    ck_assert_int_eq(krc_log_offsets(handle, "u", 0, &offsets, &error), KRC_E_NOT_FOUND);
    check_says(error.message, "no partition u-0");
    ck_assert_int_eq(krc_offset_for_time(handle, "u", 0, 0, &offset, &error), KRC_E_NOT_FOUND);
    krc_close(handle);
}
END_TEST

START_TEST(a_resumed_partition_is_read_before_the_end)
{
    krc_batch *batch;
    krc *folder = consume_open("tests/data/fixtures/kafka-4.3.1", NULL);
    consume_assign(folder, "txns", 0, 0, KRC_NO_END);
    consume_assign(folder, "txns", 1, 0, KRC_NO_END);
    ck_assert_int_eq(krc_pause(folder, "txns", 0), KRC_OK);
    ck_assert_int_eq(krc_poll(folder, 0, &batch), 1);
    ck_assert_int_eq(krc_resume(folder, "txns", 0), KRC_OK);
    while (krc_poll(folder, 0, &batch) == 1)
        krc_release(batch);
    ck_assert(krc_ended(folder));
    krc_close(folder);
}
END_TEST

START_TEST(what_cannot_be_opened)
{
    krc *none = NULL;
    krc_config *config = krc_config_new();
    ck_assert_int_eq(krc_open(&none, config, &error), KRC_E_INVALID);
    check_says(error.message, "set log.dirs");
    ck_assert_int_eq(krc_config_add_log_dir(config, tempdir_path("gone"), &error), KRC_OK);
    ck_assert_int_eq(krc_open(&none, config, &error), KRC_E_NOT_FOUND);
    check_says(error.message, tempdir_path("gone"));
    ck_assert_ptr_null(none);
    krc_config_free(config);
    krc_close(NULL);
    krc_release(NULL);
}
END_TEST

static void check_cannot_open(int code, const char *what)
{
    krc *none = NULL;
    krc_config *config = krc_config_new();
    ck_assert_int_eq(krc_config_add_log_dir(config, tempdir_path("data"), &error), KRC_OK);
    ck_assert_int_eq(krc_open(&none, config, &error), code);
    check_says(error.message, what);
    ck_assert_ptr_null(none);
    krc_config_free(config);
}

START_TEST(other_files_in_a_data_folder)
{
    static const char *const names[] = {"replication-offset-checkpoint",
                                        "log-start-offset-checkpoint", "cleaner-offset-checkpoint"};
    for (int i = 0; i < 3; i++) {
        char path[64];
        snprintf(path, sizeof path, "data/%s", names[i]);
        tempdir_write_text(path, "0\n1\nt 0 what\n");
        check_cannot_open(KRC_E_CORRUPT, names[i]);
        unlink(tempdir_path("%s", path));
    }
    tempdir_write_text("data/t-0/partition.metadata", "version: 0\ntopic_id: what\n");
    check_cannot_open(KRC_E_CORRUPT, "t-0/partition.metadata");
}
END_TEST

/* krc reads the leader epochs only with their partition: the error does not affect others. */
START_TEST(invalid_leader_epochs)
{
    make_plain(0, 5);
    make_segment(0);
    tempdir_write_text("data/t-0/leader-epoch-checkpoint", "0\n1\nx y\n");
    handle = consume_open(tempdir_path("data"), NULL);
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    ck_assert_str_eq(consume_all(handle), "!KRC_E_CORRUPT");
    check_says(krc_last_error(handle)->message, "leader-epoch-checkpoint");
    ck_assert_str_eq(krc_last_error(handle)->topic, "t");
    krc_close(handle);
}
END_TEST

/* A reader would change the length that is stored for the replay's output. */
START_TEST(the_store_of_a_replay)
{
    struct krc_replay_partition partition = {"t", 0, KRC_EARLIEST, KRC_NO_END};
    krc_replay_options options = {
        .to = tempdir_path("out"), .partitions = &partition, .partition_count = 1};
    char out[512];
    snprintf(out, sizeof out, "%s", options.to);
    options.to = out;
    make_plain(0, 5);
    make_segment(0);
    krc_config *config = krc_config_new();
    ck_assert_int_eq(krc_config_add_log_dir(config, tempdir_path("data"), &error), KRC_OK);
    ck_assert_int_eq(krc_replay(config, &options, &error), KRC_OK);
    ck_assert_int_eq(
        krc_config_set(config, "offset.store.file", tempdir_path("out/krc.db"), &error), KRC_OK);
    ck_assert_int_eq(krc_open(&handle, config, &error), KRC_E_STATE);
    check_says(error.message, "out/krc.db holds the position of a replay output");
    krc_config_free(config);
}
END_TEST

START_TEST(partitions_of_folders)
{
    struct krc_partition p;
    size_t n = 0;
    handle = consume_open(FIXTURES "kafka-4.3.1", NULL);
    for (; krc_source_partition(handle, n, &p); n++)
        if (strcmp(p.topic, "txns") == 0 && p.partition == 1) {
            ck_assert_int_eq(p.high_watermark, 212);
            check_says(p.path, "kafka-4.3.1/txns-1");
        }
    ck_assert_uint_eq(n, 18);
    krc_close(handle);
}
END_TEST

/* The error of one partition does not stop the others. */
START_TEST(an_error_of_one_partition)
{
    make_plain(0, 5);
    make_plain(5, 5);
    make_bytes.data[make_bytes.len / 2 + 17] ^= 1;
    make_plain(10, 5);
    make_segment(0);
    tempdir_copy(FIXTURES "kafka-4.3.1/codec-none-0", "data/codec-none-0");
    handle = consume_open(tempdir_path("data"), NULL);
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    consume_assign(handle, "codec-none", 0, 740, KRC_NO_END);
    ck_assert_str_eq(consume_all(handle), "0-4 !KRC_E_CORRUPT");
    ck_assert_str_eq(krc_last_error(handle)->topic, "t");
    ck_assert_str_eq(consume_all(handle), "740-749 !KRC_E_INCOMPLETE");
    ck_assert_str_eq(consume_all(handle), "");
    ck_assert_str_eq(consume_account(handle, "t", 0), "0-5: delivered 5");
    ck_assert_str_eq(consume_account(handle, "codec-none", 0), "740-750: delivered 10");
    krc_close(handle);
}
END_TEST

START_TEST(the_end_is_reported_once)
{
    struct krc_event event;
    make_plain(0, 5);
    make_segment(0);
    handle = consume_open(tempdir_path("data"), NULL);
    consume_assign(handle, "t", 0, KRC_EARLIEST, 3);
    poll_batches(1);
    ck_assert_int_eq(krc_event_next(handle, &event), 0);
    ck_assert_int_eq(krc_poll(handle, 0, &batches[1]), 0);
    ck_assert_int_eq(krc_poll(handle, 0, &batches[1]), 0);
    ck_assert_int_eq(krc_event_next(handle, &event), 1);
    ck_assert_int_eq(event.type, KRC_EVENT_CAUGHT_UP);
    ck_assert_str_eq(event.topic, "t");
    ck_assert_int_eq(event.from, 3);
    ck_assert_int_eq(krc_event_next(handle, &event), 0);
    krc_close(handle);
}
END_TEST

/* Every other batch is lost, which makes more events than krc keeps. */
START_TEST(events_nobody_reads)
{
    struct krc_event event;
    int count = 0;
    for (int i = 0; i < 1500; i++)
        make_plain(i * 10, 1);
    make_segment(0);
    handle = consume_open(tempdir_path("data"), NULL);
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    consume_all(handle);
    ck_assert_int_eq(krc_event_next(handle, &event), 1);
    ck_assert_int_eq(event.type, KRC_EVENT_NOTE);
    check_says(event.message, "476 events were dropped"); /* of 1499 and the end */
    while (krc_event_next(handle, &event) == 1)
        count++;
    ck_assert_int_eq(count, 1024);
    ck_assert_int_eq(event.type, KRC_EVENT_CAUGHT_UP);
    ck_assert_str_eq(consume_account(handle, "t", 0), "0-14991: delivered 1500, lost 13491");
    krc_close(handle);
}
END_TEST

START_TEST(more_partitions_have_room_for_more_events)
{
    struct krc_event event;
    for (int i = 0; i < 1500; i++)
        make_plain(i * 10, 1);
    make_segment(0);
    for (int p = 1; p < 400; p++)
        ck_assert_int_eq(mkdir(tempdir_path("data/t-%d", p), 0700), 0);
    handle = consume_open(tempdir_path("data"), NULL);
    for (int p = 0; p < 400; p++)
        consume_assign(handle, "t", p, KRC_EARLIEST, KRC_NO_END);
    poll_batches(2);
    for (int i = 0; i < 1499; i++) {
        ck_assert_int_eq(krc_event_next(handle, &event), 1);
        ck_assert_int_eq(event.from, i * 10 + 1);
        if (i == 0) /* the ring wraps around before it grows */
            consume_all(handle);
    }
    krc_close(handle);
}
END_TEST

START_TEST(caught_up_events_do_not_displace_a_loss)
{
    struct krc_event event;
    int lost = 0;
    make_plain(0, 1);
    make_plain(10, 1);
    make_segment(0);
    handle = consume_open(tempdir_path("data"), NULL);
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    consume_all(handle);
    for (int i = 0; i < 1100; i++) {
        ck_assert_int_eq(krc_seek(handle, "t", 0, 10, NULL), 0);
        consume_all(handle);
    }
    while (krc_event_next(handle, &event) == 1)
        lost += event.type == KRC_EVENT_LOST;
    ck_assert_int_eq(lost, 1);
    krc_close(handle);
}
END_TEST

/* ---- Threads --------------------------------------------------------------------------------- */

static void *read_topic(void *topic)
{
    static const char *const levels[] = {"read_committed", "read_uncommitted"};
    intptr_t count = 0;
    for (int round = 0; round < 6; round++) {
        krc_config *config = krc_config_new();
        krc *mine;
        krc_batch *batch;
        struct krc_record record;
        if (krc_config_set(config, "log.dirs", FIXTURES "kafka-4.3.1", NULL) < 0 ||
            krc_config_set(config, "isolation.level", levels[round % 2], NULL) < 0 ||
            krc_open(&mine, config, NULL) < 0)
            return NULL;
        if (krc_assign(mine, topic, 0, KRC_EARLIEST, KRC_NO_END, NULL) < 0)
            return NULL;
        while (krc_poll(mine, 0, &batch) == 1) {
            while (krc_next(batch, &record) == 1)
                count++;
            krc_release(batch);
        }
        krc_close(mine);
        krc_config_free(config);
    }
    return (void *)count;
}

START_TEST(handles_in_threads)
{
    static char names[3][16] = {"codec-zstd", "codec-gzip", "codec-lz4"};
    pthread_t threads[3];
    for (int i = 0; i < 3; i++)
        ck_assert_int_eq(pthread_create(&threads[i], NULL, read_topic, names[i]), 0);
    for (int i = 0; i < 3; i++) {
        void *count;
        ck_assert_int_eq(pthread_join(threads[i], &count), 0);
        ck_assert_int_eq((intptr_t)count, 6 * 750);
    }
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        what_cannot_be_assigned,
        a_resumed_partition_is_read_before_the_end,
        what_cannot_be_opened,
        other_files_in_a_data_folder,
        invalid_leader_epochs,
        the_store_of_a_replay,
        partitions_of_folders,
        an_error_of_one_partition,
        the_end_is_reported_once,
        events_nobody_reads,
        more_partitions_have_room_for_more_events,
        caught_up_events_do_not_displace_a_loss,
        handles_in_threads,
    };
    return run_tests("consumer/handle", tests, sizeof tests / sizeof *tests, make_setup,
                     make_teardown);
}
