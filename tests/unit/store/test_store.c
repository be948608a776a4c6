/*
 * Rows of the offset store: what is written can be read again.
 */
#include "store/private.h"
#include "tests/support/run.h"
#include "tests/support/storefile.h"
#include "store_tables/sinks.h"
#include "tests/support/resets.h"

START_TEST(the_header_of_a_new_store)
{
    struct krc_store *store = open_store(KRC_STORE_CREATE);
    uint8_t header[100];
    read_at(0, header, sizeof header);
    ck_assert_mem_eq(header + 60, "\0\0\0\2", 4);
    ck_assert_mem_eq(header + 68, "krcs", 4);
    krc_store_close(store);
    check_sql("PRAGMA journal_mode", "wal");
    check_sql("PRAGMA integrity_check", "ok");
}
END_TEST

START_TEST(offsets_are_stored_and_loaded)
{
    struct krc_store *store = open_store(KRC_STORE_CREATE);
    struct krc_stored in = {
        .offset = INT64_MAX,
        .leader_epoch = 7,
        .history = 3,
        .topic_id = {.bytes = {1, 2, 3}},
        .commit_time_ms = 1700000000000,
        .settled = true,
        .metadata = "it's \"ü\"",
        .account = {.from = 10,
                    .to = 31,
                    .delivered = 1,
                    .aborted = 2,
                    .control = 3,
                    .absent = 4,
                    .lost = 5,
                    .skipped = 6},
    };
    struct krc_stored out;
    ck_assert_int_eq(krc_store_load(store, "g", "t", 1, &out, &error), 0);
    OK(krc_store_begin(store, &error));
    OK(krc_store_put(store, "g", "t", 1, &in, &error));
    OK(put(store, "t", 2, 5));
    OK(krc_store_commit(store, &error));
    krc_store_close(store);

    store = open_store(KRC_STORE_READ_ONLY);
    ck_assert_int_eq(krc_store_load(store, "g", "t", 1, &out, &error), 1);
    ck_assert_str_eq(out.metadata, in.metadata);
    out.metadata = in.metadata;
    ck_assert_int_eq(out.offset, in.offset);
    ck_assert_int_eq(out.leader_epoch, 7);
    ck_assert_int_eq(out.history, 3);
    ck_assert_mem_eq(&out.topic_id, &in.topic_id, 16);
    ck_assert_int_eq(out.commit_time_ms, in.commit_time_ms);
    ck_assert(out.settled);
    ck_assert_mem_eq(&out.account, &in.account, sizeof in.account);
    ck_assert_int_eq(krc_store_load(store, "g", "t", 2, &out, &error), 1);
    ck_assert_str_eq(out.metadata, "");
    ck_assert_int_eq(out.leader_epoch, -1);
    ck_assert_int_eq(out.commit_time_ms, -1);
    ck_assert(!out.settled);
    krc_store_close(store);
    check_sql("SELECT * FROM offsets", "g|t|1|3|9223372036854775807|7|it's \"ü\"|1700000000000|1\n"
                                       "g|t|2|1|5||||0");
    check_sql("SELECT hex(topic_id), from_offset, to_offset, delivered, aborted, control, absent,"
              " lost, skipped FROM histories WHERE partition = 1",
              "01020300000000000000000000000000|10|31|1|2|3|4|5|6");
}
END_TEST

START_TEST(each_history_keeps_its_account)
{
    struct krc_store *store = open_store(KRC_STORE_CREATE);
    OK(krc_store_begin(store, &error));
    for (int32_t history = 1; history <= 2; history++) {
        struct krc_stored stored = stored_at(10);
        stored.history = history;
        stored.account = (struct krc_account){.from = 0, .to = 10, .delivered = 10};
        OK(krc_store_put(store, "g", "t", 0, &stored, &error));
    }
    OK(krc_store_commit(store, &error));
    check_sql("SELECT history, delivered FROM histories", "1|10\n2|10");
    check_sql("SELECT history FROM offsets", "2");
    OK(krc_store_begin(store, &error));
    OK(krc_store_delete(store, "g", "t", 0, &error));
    OK(krc_store_commit(store, &error));
    ck_assert_int_eq(offset_of(store, "t", 0), -1);
    check_sql("SELECT count(*) FROM histories", "0");
    krc_store_close(store);
}
END_TEST

/* A group without offsets may be used for another cluster. */
START_TEST(the_last_offset_of_a_group_is_deleted)
{
    struct krc_store *store = open_store(KRC_STORE_CREATE);
    struct krc_stored stored = stored_at(10);
    OK(krc_store_begin(store, &error));
    OK(krc_store_put_cluster(store, "g", "A", &error));
    for (int32_t partition = 0; partition < 2; partition++)
        OK(krc_store_put(store, "g", "t", partition, &stored, &error));
    OK(krc_store_delete(store, "g", "t", 0, &error));
    OK(krc_store_commit(store, &error));
    check_sql("SELECT * FROM clusters", "g|A");
    OK(krc_store_begin(store, &error));
    OK(krc_store_delete(store, "g", "t", 1, &error));
    OK(krc_store_commit(store, &error));
    check_sql("SELECT count(*) FROM clusters", "0");
    krc_store_close(store);
}
END_TEST

START_TEST(an_account_with_a_wrong_sum_is_refused)
{
    struct krc_store *store = open_store(KRC_STORE_CREATE);
    struct krc_stored stored = stored_at(5);
    stored.account.delivered = 1;
    OK(krc_store_begin(store, &error));
    FAILS(krc_store_put(store, "g", "t", 0, &stored, &error), KRC_E_STORE, "account_adds_up");
    krc_store_rollback(store);
    ck_assert_int_eq(offset_of(store, "t", 0), -1);
    krc_store_close(store);
}
END_TEST

static int note_offset(void *arg, const char *group, const char *topic, int32_t partition,
                       const struct krc_stored *stored)
{
    char line[128];
    snprintf(line, sizeof line, "%s/%s/%d=%lld ", group, topic, partition,
             (long long)stored->offset);
    strcat(arg, line);
    return strcmp(topic, "stop") == 0 ? 42 : 0;
}

START_TEST(offsets_are_listed_in_order)
{
    struct krc_store *store = open_store(KRC_STORE_CREATE);
    struct krc_stored stored = stored_at(3);
    char seen[512] = "";
    OK(krc_store_begin(store, &error));
    OK(put(store, "b", 10, 1));
    OK(put(store, "b", 2, 2));
    OK(put(store, "a", 0, 3));
    OK(krc_store_put(store, "f", "stop", 0, &stored, &error));
    OK(krc_store_commit(store, &error));
    OK(krc_store_each(store, "g", note_offset, seen, &error));
    ck_assert_str_eq(seen, "g/a/0=3 g/b/2=2 g/b/10=1 ");
    seen[0] = '\0';
    ck_assert_int_eq(krc_store_each(store, NULL, note_offset, seen, &error), 42);
    ck_assert_str_eq(seen, "f/stop/0=3 ");
    krc_store_close(store);
}
END_TEST

static int note_reset(void *arg, const char *group, const char *topic, int32_t partition,
                      const struct krc_store_reset *reset)
{
    char line[256];
    snprintf(line, sizeof line, "%s/%s/%d %lld h%d %lld>%lld [%lld,%lld) %s;", group, topic,
             partition, (long long)reset->time_ms, reset->history, (long long)reset->from,
             (long long)reset->to, (long long)reset->lost_from, (long long)reset->lost_to,
             reset->reason);
    strcat(arg, line);
    return 0;
}

START_TEST(resets_are_listed_in_order)
{
    struct krc_store *store = open_store(KRC_STORE_CREATE);
    struct krc_store_reset lost = {1700000000000, 1, 5, 15, 5, 15, "below the log start"};
    struct krc_store_reset first = {-1, 2, -1, 0, 0, 0, "recreated"};
    char seen[1024] = "";
    OK(krc_store_begin(store, &error));
    OK(krc_store_add_reset(store, "g", "t", 0, &lost, &error));
    OK(krc_store_add_reset(store, "g", "t", 0, &first, &error));
    OK(krc_store_add_reset(store, "f", "t", 9, &lost, &error));
    OK(krc_store_commit(store, &error));
    OK(each_reset(store, NULL, note_reset, seen, &error));
    ck_assert_str_eq(seen, "f/t/9 1700000000000 h1 5>15 [5,15) below the log start;"
                           "g/t/0 1700000000000 h1 5>15 [5,15) below the log start;"
                           "g/t/0 -1 h2 -1>0 [0,0) recreated;");
    seen[0] = '\0';
    OK(each_reset(store, "f", note_reset, seen, &error));
    ck_assert_str_eq(seen, "f/t/9 1700000000000 h1 5>15 [5,15) below the log start;");
    krc_store_close(store);
}
END_TEST

START_TEST(sinks_and_settings)
{
    struct krc_store *store = open_store(KRC_STORE_CREATE);
    struct krc_stored_sink old = {1, 0, 999, 77}, new = {2, 500, 123, -1}, out;
    const char *value;
    ck_assert_int_eq(krc_store_load_sink(store, "t", 0, &out, &error), 0);
    ck_assert_int_eq(krc_store_has_sink(store, &error), 0);
    ck_assert_int_eq(krc_store_get_setting(store, "format", &value, &error), 0);
    OK(krc_store_begin(store, &error));
    OK(krc_store_put_sink(store, "t", 0, &new, &error));
    OK(krc_store_put_sink(store, "t", 0, &old, &error));
    ck_assert_int_eq(krc_store_has_sink(store, &error), 1);
    OK(krc_store_set_setting(store, "format", "raw", &error));
    OK(krc_store_set_setting(store, "format", "jsonl", &error));
    OK(krc_store_commit(store, &error));
    ck_assert_int_eq(krc_store_load_sink(store, "t", 0, &out, &error), 1);
    ck_assert_int_eq(out.history, 2);
    ck_assert_int_eq(out.file_offset, 500);
    ck_assert_int_eq(out.length, 123);
    ck_assert_int_eq(out.max_timestamp_ms, -1);
    ck_assert_int_eq(krc_store_get_setting(store, "format", &value, &error), 1);
    ck_assert_str_eq(value, "jsonl");
    check_sql("SELECT max_timestamp_ms FROM sinks WHERE history = 1", "77");
    krc_store_close(store);
}
END_TEST

START_TEST(transactions)
{
    struct krc_store *store = open_store(KRC_STORE_CREATE);
    FAILS(put(store, "t", 0, 1), KRC_E_STATE, "no transaction is open");
    FAILS(krc_store_commit(store, &error), KRC_E_STATE, "has no open transaction");
    OK(krc_store_begin(store, &error));
    FAILS(krc_store_begin(store, &error), KRC_E_STATE, "already has an open transaction");
    OK(put(store, "t", 0, 1));
    krc_store_rollback(store);
    krc_store_rollback(store);
    ck_assert_int_eq(offset_of(store, "t", 0), -1);
    krc_store_close(store);
    krc_store_close(NULL);

    create_store(5);
    store = open_store(KRC_STORE_READ_ONLY);
    FAILS(krc_store_begin(store, &error), KRC_E_IO, "no write permission");
    krc_store_close(store);
}
END_TEST

START_TEST(ten_thousand_partitions_in_one_transaction)
{
    struct krc_store *store = open_store(KRC_STORE_CREATE);
    OK(krc_store_begin(store, &error));
    for (int32_t partition = 0; partition < 10000; partition++)
        OK(put(store, "t", partition, partition));
    OK(krc_store_commit(store, &error));
    /* unchanged rows are not written again: another commit has only a few pages */
    int pages = 0;
    OK(sqlite3_wal_checkpoint_v2(store->db, NULL, SQLITE_CHECKPOINT_TRUNCATE, NULL, NULL));
    OK(krc_store_begin(store, &error));
    OK(put(store, "t", 5000, 77));
    OK(krc_store_commit(store, &error));
    OK(sqlite3_wal_checkpoint_v2(store->db, NULL, SQLITE_CHECKPOINT_PASSIVE, &pages, NULL));
    ck_assert_int_ge(pages, 2);
    ck_assert_int_le(pages, 4);
    krc_store_close(store);
    store = open_store(KRC_STORE_READ_ONLY);
    ck_assert_int_eq(offset_of(store, "t", 5000), 77);
    ck_assert_int_eq(offset_of(store, "t", 9999), 9999);
    krc_store_close(store);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        the_header_of_a_new_store,
        offsets_are_stored_and_loaded,
        each_history_keeps_its_account,
        the_last_offset_of_a_group_is_deleted,
        an_account_with_a_wrong_sum_is_refused,
        offsets_are_listed_in_order,
        resets_are_listed_in_order,
        sinks_and_settings,
        transactions,
        ten_thousand_partitions_in_one_transaction,
    };
    return run_tests("store", tests, sizeof tests / sizeof *tests, setup, teardown);
}
