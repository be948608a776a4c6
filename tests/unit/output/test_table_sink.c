/*
 * The rows of the table of records.
 */
#include <check.h>
#include <sqlite3.h>
#include <string.h>

#include "output/output.h"
#include "tests/support/build.h"
#include "tests/support/consume.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"

static krc_error error;
static struct krc_store *store;
static struct krc_output output;
static struct krc_sink sink;

static int start(void)
{
    static const struct krc_topic_partition place = {.topic = "t"};
    static struct krc_decoded decoded;
    output = (struct krc_output){.db = store};
    sink = (struct krc_sink){&output, &place, .decoded = &decoded, .at.history = 1};
    return krc_table_sink.start(&output, &error);
}

static void open_table(void)
{
    ck_assert_int_eq(krc_store_open(&store, tempdir_path("out.db"), KRC_STORE_CREATE, &error), 0);
    ck_assert_int_eq(start(), KRC_OK);
}

static void close_table(void)
{
    krc_table_sink.stop(&output);
    krc_store_close(store);
}

/* Writes records, and inserts them as a commit does. */
static int put(int64_t offset, const struct build_record *records, int count)
{
    struct krc_buffer bytes = {0}, scratch = {0};
    struct krc_item item = {.type = KRC_ITEM_RECORDS, .from = offset, .to = offset + count};
    build_batch(&bytes, &(struct build_batch){.base_offset = offset,
                                              .base_timestamp = offset + 1000,
                                              .leader_epoch = 7,
                                              .records = records,
                                              .count = count});
    ck_assert_int_eq(krc_batch_parse(bytes.data, bytes.len, &item.batch.header, &error), 1);
    ck_assert_int_eq(krc_records_open(&item.records, bytes.data, &item.batch.header, NULL, 1 << 20,
                                      &scratch, &error),
                     KRC_OK);
    ck_assert_int_eq(krc_table_sink.write(&sink, &item, &error), KRC_OK);
    int rc = krc_table_sink.store(&sink, &error);
    krc_table_sink.close(&sink);
    krc_buffer_free(&bytes);
    krc_buffer_free(&scratch);
    return rc;
}

static int put_value(int64_t offset, const char *value)
{
    return put(offset, &(struct build_record){.value = build_text(value)}, 1);
}

static int64_t number(const char *sql)
{
    sqlite3_stmt *statement;
    ck_assert_int_eq(sqlite3_prepare_v2(krc_store_connection(store), sql, -1, &statement, NULL),
                     SQLITE_OK);
    ck_assert_int_eq(sqlite3_step(statement), SQLITE_ROW);
    int64_t result = sqlite3_column_int64(statement, 0);
    sqlite3_finalize(statement);
    return result;
}

/* It must not be left out, nor get the value of the previous record. */
START_TEST(a_value_that_sqlite_does_not_take)
{
    char value[300];
    memset(value, 'v', sizeof value - 1);
    value[sizeof value - 1] = '\0';
    open_table();
    ck_assert_int_eq(put_value(1, "one"), KRC_OK);
    sqlite3_limit(krc_store_connection(store), SQLITE_LIMIT_LENGTH, 200);
    ck_assert_int_eq(put_value(2, value), KRC_E_TOO_LARGE);
    check_says(error.message, "cannot insert a record");
    check_says(error.message, "too large for SQLite");
    ck_assert_int_eq(put_value(3, "three"), KRC_OK);
    ck_assert_int_eq(number("SELECT count(*) FROM records"), 2);
    ck_assert_int_eq(number("SELECT value = CAST('three' AS BLOB) FROM records WHERE offset = 3"),
                     1);
    close_table();
}
END_TEST

/* A statement has up to 32. */
START_TEST(each_number_of_rows)
{
    enum { ROWS = 40 };
    struct build_record records[ROWS];
    struct krc_header headers[ROWS];
    int64_t offset = 0;
    open_table();
    for (int count = 1; count <= ROWS; offset += count++) {
        for (int i = 0; i < count; i++) {
            const char *letter = &"abcdefghijklmnopqrstuvwxyz"[(offset + i) % 26];
            headers[i] = (struct krc_header){.key = {(const uint8_t *)letter, 1}};
            records[i] = (struct build_record){i, i, headers[i].key, .headers = &headers[i],
                                               .header_count = 1};
        }
        ck_assert_int_eq(put(offset, records, count), KRC_OK);
    }
    ck_assert_int_eq(
        number("SELECT count(*) FROM records WHERE timestamp = offset + 1000 AND value IS "
               "NULL AND leader_epoch = 7 AND CAST(key AS TEXT) = char(97 + offset % "
               "26) AND json_extract(headers, '$[0].key') = CAST(key AS TEXT)"),
        offset);
    close_table();
}
END_TEST

START_TEST(a_table_of_another_program)
{
    ck_assert_int_eq(krc_store_open(&store, tempdir_path("out.db"), KRC_STORE_CREATE, &error), 0);
    ck_assert_int_eq(
        sqlite3_exec(krc_store_connection(store), "CREATE TABLE records(what)", NULL, NULL, NULL),
        SQLITE_OK);
    ck_assert_int_eq(start(), KRC_E_STORE);
    check_says(error.message, "the table records, which is not krc's,");
    close_table();
}
END_TEST

/* A new, empty one would have fewer records than the stored offsets say. */
START_TEST(a_table_that_is_gone)
{
    struct krc_stored stored = {
        .offset = 1, .leader_epoch = -1, .history = 1, .account = {.to = 1, .delivered = 1}};
    open_table();
    close_table();
    open_table();
    ck_assert_int_eq(krc_store_begin(store, &error), 0);
    ck_assert_int_eq(put_value(0, "one"), KRC_OK);
    ck_assert_int_eq(krc_store_put(store, "g", "t", 0, &stored, &error), 0);
    ck_assert_int_eq(krc_store_commit(store, &error), 0);
    close_table();
    ck_assert_int_eq(krc_store_open(&store, tempdir_path("out.db"), KRC_STORE_CREATE, &error), 0);
    ck_assert_int_eq(
        sqlite3_exec(krc_store_connection(store), "DROP TABLE records", NULL, NULL, NULL),
        SQLITE_OK);
    ck_assert_int_eq(start(), KRC_E_STORE);
    check_says(error.message, tempdir_path("out.db"));
    check_says(error.message, "has no table \"records\"");
    close_table();
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_value_that_sqlite_does_not_take, each_number_of_rows,
                                  a_table_of_another_program, a_table_that_is_gone};
    return run_tests("replay: sqlite", tests, sizeof tests / sizeof *tests, tempdir_make,
                     tempdir_remove);
}
