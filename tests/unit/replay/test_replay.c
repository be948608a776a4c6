/*
 * krc_replay in a program; tests/cli/replay.sh tests the command.
 */
#include <check.h>
#include <glob.h>
#include <sqlite3.h>
#include <stdio.h>
#include <unistd.h>

#include "tests/support/consume.h"
#include "tests/support/makelog.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"

static krc_error error;
static char out[512];
static struct krc_replay_partition partitions[2];
static krc_replay_options options;

static void setup(void)
{
    make_setup();
    snprintf(out, sizeof out, "%s", tempdir_path("out"));
    partitions[0] = (struct krc_replay_partition){"t", 0, KRC_EARLIEST, KRC_NO_END};
    options = (krc_replay_options){.to = out, .partitions = partitions, .partition_count = 1};
    make_plain(0, 5);
    make_segment(0);
}

static int replay_with(const char *property, const char *value)
{
    krc_config *config = krc_config_new();
    ck_assert_int_eq(krc_config_add_log_dir(config, tempdir_path("data"), &error), KRC_OK);
    ck_assert_int_eq(krc_config_set(config, property, value, &error), KRC_OK);
    int rc = krc_replay(config, &options, &error);
    krc_config_free(config);
    return rc;
}

static int replay(void)
{
    return replay_with("group.id", "");
}

/* Continuing at a reader's offsets would leave out the records before them. */
START_TEST(a_store_that_a_reader_has_used)
{
    char store[512];
    snprintf(store, sizeof store, "%s", tempdir_path("krc.db"));
    krc *handle = consume_open(tempdir_path("data"), "offset.store.file", store, NULL);
    consume_assign(handle, "t", 0, KRC_STORED, KRC_NO_END);
    ck_assert_str_eq(consume_all(handle), "0-4");
    ck_assert_int_eq(krc_commit(handle, &error), KRC_OK);
    ck_assert_int_eq(replay_with("offset.store.file", store), KRC_E_MISMATCH);
    check_says(error.message, "krc.db has offsets that no replay committed");
    krc_close(handle);
    ck_assert_int_eq(replay(), KRC_OK);
}
END_TEST

/* A reader that opened the store before the replay cannot move its offsets. */
START_TEST(a_store_that_a_reader_is_about_to_use)
{
    char store[512];
    snprintf(store, sizeof store, "%s", tempdir_path("krc.db"));
    krc *handle = consume_open(tempdir_path("data"), "offset.store.file", store, NULL);
    consume_assign(handle, "t", 0, KRC_STORED, 3);
    ck_assert_str_eq(consume_all(handle), "0-2");
    ck_assert_int_eq(replay_with("offset.store.file", store), KRC_OK);
    ck_assert_int_eq(krc_commit(handle, &error), KRC_E_STATE);
    check_says(error.message, "krc.db holds the position of a replay output");
    krc_close(handle);
}
END_TEST

/* With another group's offsets, the replay would start again, and truncate the output. */
START_TEST(another_group_for_the_same_output)
{
    ck_assert_int_eq(replay_with("group.id", "g"), KRC_OK);
    ck_assert_int_eq(replay(), KRC_E_MISMATCH);
    check_says(error.message, "group.id \"g\", and this run has \"default\"");
    ck_assert_int_eq(replay_with("group.id", "g"), KRC_OK);
}
END_TEST

static size_t count_lines(const char *path)
{
    struct krc_buffer file = tempdir_read(path);
    size_t lines = 0;
    for (size_t i = 0; i < file.len; i++)
        lines += file.data[i] == '\n';
    krc_buffer_free(&file);
    return lines;
}

static void delete_from(const char *table)
{
    sqlite3 *db;
    char sql[64];
    snprintf(sql, sizeof sql, "DELETE FROM %s", table);
    ck_assert_int_eq(sqlite3_open(tempdir_path("out/krc.db"), &db), SQLITE_OK);
    ck_assert_int_eq(sqlite3_exec(db, sql, NULL, NULL, NULL), SQLITE_OK);
    sqlite3_close(db);
}

START_TEST(a_store_that_was_changed_by_hand)
{
    ck_assert_int_eq(replay(), KRC_OK);
    delete_from("offsets");
    ck_assert_int_eq(replay(), KRC_E_STORE);
    check_says(error.message, "krc.db has only one of offset and file length of t-0");
    ck_assert_uint_eq(count_lines("out/t-0.jsonl"), 5);
}
END_TEST

START_TEST(invalid_topic_names)
{
    static const char *const names[] = {"../../t", "/tmp/t", "..", "", "a b"};
    const char *topics[1];
    options.topics = topics;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        partitions[0].topic = topics[0] = names[i];
        options.partition_count = 1;
        options.topic_count = 0;
        ck_assert_int_eq(replay(), KRC_E_INVALID);
        check_says(error.message, "is not a valid topic name");
        options.partition_count = 0;
        options.topic_count = 1;
        options.join = true;
        ck_assert_int_eq(replay(), KRC_E_INVALID);
        check_says(error.message, "is not a valid topic name");
        options.join = false;
    }
    ck_assert_int_ne(access(tempdir_path("out"), F_OK), 0);
}
END_TEST

START_TEST(a_partition_twice)
{
    partitions[1] = partitions[0];
    options.partition_count = options.jobs = 2;
    ck_assert_int_eq(replay(), KRC_E_INVALID);
    check_says(error.message, "t-0 is listed twice");
}
END_TEST

/* A partition that cannot be read does not stop the others. */
START_TEST(a_limit_and_a_partition_that_cannot_be_opened)
{
    tempdir_write_text("data/t-0/leader-epoch-checkpoint", "0\n1\nx y\n");
    tempdir_mkdir("data/u-0");
    make_plain(0, 5);
    tempdir_write("data/u-0/00000000000000000000.log", make_bytes.data, make_bytes.len);
    partitions[1] = (struct krc_replay_partition){"u", 0, KRC_EARLIEST, KRC_NO_END};
    options.partition_count = 2;
    options.max_records = 3;
    ck_assert_int_eq(replay(), KRC_E_CORRUPT);
    ck_assert_uint_eq(count_lines("out/u-0.jsonl"), 3);
}
END_TEST

static void delete_next_segment(void *arg, const struct krc_replay_progress *progress)
{
    (void)arg;
    if (progress->records > 0)
        unlink(tempdir_path("data/t-0/00000000000000000005.log"));
}

/* A running broker may delete segments. */
START_TEST(a_segment_that_is_deleted_meanwhile)
{
    make_plain(5, 5);
    make_segment(5);
    tempdir_mkdir("data/u-0");
    make_plain(0, 5);
    tempdir_write("data/u-0/00000000000000000000.log", make_bytes.data, make_bytes.len);
    partitions[1] = (struct krc_replay_partition){"u", 0, KRC_EARLIEST, KRC_NO_END};
    options.partition_count = 2;
    options.progress = delete_next_segment;
    ck_assert_int_eq(replay(), KRC_E_IO);
    check_says(error.message, "00000000000000000005.log");
    ck_assert_uint_eq(count_lines("out/t-0.jsonl"), 5);
    ck_assert_uint_eq(count_lines("out/u-0.jsonl"), 5);
}
END_TEST

START_TEST(a_codec_that_this_build_may_lack)
{
    tempdir_copy("tests/data/fixtures/kafka-4.3.1/codec-snappy-0", "data/codec-snappy-0");
    partitions[1] = partitions[0];
    partitions[0].topic = "codec-snappy";
    options.partition_count = 2;
    int rc = replay();
    ck_assert_msg(rc == KRC_OK || rc == KRC_E_UNSUPPORTED, "%s", error.message);
    ck_assert_uint_eq(count_lines("out/t-0.jsonl"), 5);
}
END_TEST

START_TEST(another_rotation_for_the_same_output)
{
    options.rotate_bytes = 100;
    options.rotate_hours = 1;
    ck_assert_int_eq(replay(), KRC_OK);
    options.rotate_bytes = 200;
    ck_assert_int_eq(replay(), KRC_E_MISMATCH);
    check_says(error.message, "rotation \"100, 1h\", and this run has \"200, 1h\"");
    options.rotate_bytes = 0;
    ck_assert_int_eq(replay(), KRC_E_MISMATCH);
    options.rotate_bytes = 100;
    ck_assert_int_eq(replay(), KRC_OK);
}
END_TEST

/* Six hours with a record every ten minutes; the second of every so many has a wrong time. */
static void make_six_hours(int64_t wrong_ms, int every)
{
    for (int64_t i = 0; i < 36; i++) {
        int64_t ms = i % every == 1 ? wrong_ms : 1699999200000 + i * 600000;
        struct build_batch batch = {.base_offset = i, .base_timestamp = ms, .max_timestamp = ms};
        build_plain_batch(&make_bytes, &batch, 1);
    }
    make_segment(0);
    options.rotate_hours = 1;
}

/* Their first offsets. */
static const char *files(void)
{
    static char text[200];
    glob_t found;
    int len = 0;
    ck_assert_int_eq(glob(tempdir_path("out/t-0.*.jsonl"), 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++)
        len += sprintf(text + len, " %d", atoi(strrchr(found.gl_pathv[i], '/') + strlen("/t-0.")));
    globfree(&found);
    return text + 1;
}

START_TEST(a_timestamp_in_microseconds_does_not_stop_rotation)
{
    make_six_hours(1699999800000000, 36);
    ck_assert_int_eq(replay(), KRC_OK);
    ck_assert_str_eq(files(), "0 6 12 18 24 30");
}
END_TEST

START_TEST(a_timestamp_of_next_year_does_not_stop_rotation_in_any_number_of_runs)
{
    make_six_hours(1731535800000, 36);
    for (partitions[0].until = 1; partitions[0].until <= 36; partitions[0].until++)
        ck_assert_int_eq(replay(), KRC_OK);
    ck_assert_str_eq(files(), "0 1 6 12 18 24 30");
}
END_TEST

START_TEST(a_recurring_timestamp_is_remembered_between_runs)
{
    make_six_hours(4102444800000, 3);
    for (partitions[0].until = 1; partitions[0].until <= 36; partitions[0].until++)
        ck_assert_int_eq(replay(), KRC_OK);
    ck_assert_str_eq(files(), "0 1 6 12 18 24 30");
}
END_TEST

START_TEST(rotation_by_minutes)
{
    make_six_hours(1699999800000, 36);
    ck_assert_int_eq(replay_with("rotate.interval.ms", "900000"), KRC_E_INVALID);
    options.rotate_hours = 0;
    partitions[0].until = 8;
    ck_assert_int_eq(replay_with("rotate.interval.ms", "900000"), KRC_OK);
    ck_assert_str_eq(files(), "0 2 3 5 6");
}
END_TEST

static void count_notes_of_keys(void *count, const struct krc_event *event)
{
    *(int *)count += strstr(event->message, "\"keyBase64\" instead of \"key\"") != NULL;
}

START_TEST(keys_in_base64_are_noted_once)
{
    const struct build_record record = {.key = build_text("\xff"), .value = build_text("text")};
    int notes = 0;
    for (int i = 0; i < 3; i++)
        build_batch(&make_bytes,
                    &(struct build_batch){.base_offset = i, .records = &record, .count = 1});
    make_segment(0);
    options.event = count_notes_of_keys;
    options.arg = &notes;
    ck_assert_int_eq(replay(), KRC_OK);
    ck_assert_int_eq(notes, 1);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        a_store_that_a_reader_has_used,
        a_store_that_a_reader_is_about_to_use,
        another_group_for_the_same_output,
        a_store_that_was_changed_by_hand,
        invalid_topic_names,
        a_partition_twice,
        a_limit_and_a_partition_that_cannot_be_opened,
        a_segment_that_is_deleted_meanwhile,
        a_codec_that_this_build_may_lack,
        another_rotation_for_the_same_output,
        a_timestamp_in_microseconds_does_not_stop_rotation,
        a_timestamp_of_next_year_does_not_stop_rotation_in_any_number_of_runs,
        a_recurring_timestamp_is_remembered_between_runs,
        rotation_by_minutes,
        keys_in_base64_are_noted_once,
    };
    return run_tests("replay: replay", tests, sizeof tests / sizeof *tests, setup, make_teardown);
}
