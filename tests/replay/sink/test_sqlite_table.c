/*
 * The rows of the table of records.
 */
#include <check.h>
#include <sqlite3.h>
#include <string.h>

#include "replay/sink/sink.h"
#include "tests/support/consume.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"

static krc_error error;
static struct krc_store *store;
static struct krc_insert *insert;

static void open_table(void)
{
    ck_assert_int_eq(krc_store_open(&store, tempdir_path("out.db"), KRC_STORE_CREATE, &error), 0);
    ck_assert_int_eq(krc_insert_open(&insert, store, false, &error), KRC_OK);
}

static void close_table(void)
{
    krc_insert_close(insert);
    krc_store_close(store);
}

static int put_value(int64_t offset, const char *value)
{
    char topic[] = "t";
    struct krc_topic_partition place = {.topic = topic};
    struct krc_record record = {.offset = offset, .value = {(const uint8_t *)value, strlen(value)}};
    int64_t bytes = 0;
    return krc_insert_rows(insert, &place, 1, KRC_CREATE_TIME, &record, 1, &bytes, &error);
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

START_TEST(each_number_of_rows)
{
    struct krc_topic_partition place = {.topic = "t"};
    struct krc_record records[KRC_INSERT_ROWS];
    uint8_t headers[KRC_INSERT_ROWS][3];
    int64_t offset = 0, bytes = 0;
    open_table();
    for (int count = 1; count <= KRC_INSERT_ROWS; count++) {
        for (int i = 0; i < count; i++, offset++) {
            memcpy(headers[i], (uint8_t[]){2, (uint8_t)('a' + offset % 26), 1}, 3);
            records[i] = (struct krc_record){.offset = offset,
                                             .timestamp_ms = -offset,
                                             .leader_epoch = 7,
                                             .key = {headers[i] + 1, 1},
                                             .headers = {headers[i], 3},
                                             .header_count = 1};
        }
        ck_assert_int_eq(
            krc_insert_rows(insert, &place, 1, KRC_CREATE_TIME, records, count, &bytes, &error),
            KRC_OK);
    }
    ck_assert_int_eq(number("SELECT count(*) FROM records WHERE timestamp = -offset AND value IS "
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
    insert = NULL;
    ck_assert_int_eq(krc_insert_open(&insert, store, false, &error), KRC_E_STORE);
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
    insert = NULL;
    ck_assert_int_eq(krc_insert_open(&insert, store, false, &error), KRC_E_STORE);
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
