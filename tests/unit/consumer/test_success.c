/*
 * A call that succeeds leaves `error` untouched; and krc_position says only what it knows.
 */
#include <krc-bindings.h>
#include <krc-admin.h>
#include <sqlite3.h>
#include <stdio.h>
#include <uv.h>

#include "output/arrow/abi.h"
#include "tests/support/makelog.h"
#include "tests/support/online.h"

static char called[8192];
static krc_error sentinel;

#define SUCCEEDS(function, ...) \
    (fill_error(), check_untouched(#function, function(__VA_ARGS__, &error)))

static void fill_error(void)
{
    memset(&sentinel, 'x', sizeof sentinel - 1);
    memcpy(&error, &sentinel, sizeof error);
}

static void check_untouched(const char *function, int rc)
{
    bool is_untouched = memcmp((const char *)&error, (const char *)&sentinel, sizeof error) == 0;
    ck_assert_msg(rc == KRC_OK && is_untouched, "%s: %d, %.200s", function, rc, error.message);
    sprintf(called + strlen(called), " %s(", function);
}

static void close_consumer(void)
{
    krc_close(handle);
    handle = NULL;
}

static void take_start(void *start, const struct krc_replay_partition *partition)
{
    if (partition->partition == 0)
        *(int64_t *)start = partition->start;
}

static void call_readers(void)
{
    const struct krc_replay_range last_two = {KRC_START_BEFORE_END, 2, .until = KRC_NO_END};
    struct krc_offset_query queries[] = {{.topic = "t"}, {.topic = "missing"}};
    struct krc_log_offsets log;
    int64_t offset;
    SUCCEEDS(krc_load_topics, handle, (const char *[]){"t"}, 1);
    SUCCEEDS(krc_load_eligible_leaders, handle);
    SUCCEEDS(krc_list_offsets, handle, queries, 2);
    SUCCEEDS(krc_list_window_starts, handle, queries, 2, KRC_NO_END);
    ck_assert_int_eq(queries[1].error.code, KRC_E_NOT_FOUND);
    SUCCEEDS(krc_list_ranges, handle, (const char *[]){"t"}, 1, &last_two, take_start, &offset);
    SUCCEEDS(krc_log_offsets, handle, "t", 0, &log);
    ck_assert_int_eq(offset, log.last_stable_offset - 2);
    SUCCEEDS(krc_offset_for_time, handle, "t", 0, 0, &offset);
    SUCCEEDS(krc_assign, handle, "t", 0, KRC_STORED, KRC_PRESENT_END);
    take_batch(0, 0, 4);
    SUCCEEDS(krc_ack, handle, "t", 0, 5);
    SUCCEEDS(krc_ack_checked, handle, "t", 0, 5, &(struct krc_uuid){0}, -1);
    SUCCEEDS(krc_set_commit_offset, handle, "t", 0, 5);
    SUCCEEDS(krc_commit_exactly, handle, &(struct krc_exact_offset){"t", 0, 3, NULL, false}, 1);
    SUCCEEDS(krc_commit, handle);
    SUCCEEDS(krc_list_committed, handle, &(struct krc_committed_query){.topic = "t"}, 1);
    SUCCEEDS(krc_locate, handle, "t", 0, &offset);
    ck_assert_str_eq(consume_all(handle), "");
    SUCCEEDS(krc_seek, handle, "t", 0, 0);
    krc_batch *again;
    ck_assert_int_eq(krc_poll(handle, -1, &again), 1);
    struct krc_checkpoint checkpoint;
    SUCCEEDS(krc_checkpoint_before, again, &checkpoint);
    SUCCEEDS(krc_ack_batch, again, 0);
    krc_release(again);
    SUCCEEDS(krc_checkpoint, handle, "t", 0, &checkpoint);
    SUCCEEDS(krc_seek_checkpoint, handle, "t", 0, &checkpoint);
    SUCCEEDS(krc_seek, handle, "t", 0, 0);
}

static void call_replay(const char *name)
{
    const struct krc_replay_partition part = {"t", 0, KRC_EARLIEST, KRC_NO_END};
    char *to = strdup(tempdir_path("%s", name));
    const krc_replay_options options = {.to = to,
                                        .partitions = &part,
                                        .partition_count = 1,
                                        .topics = &part.topic,
                                        .topic_count = 1};
    SUCCEEDS(krc_replay, config, &options);
    SUCCEEDS(krc_replay_topics, config, &options, NULL);
    krc_archive_file_list *files;
    krc_verification *verification;
    SUCCEEDS(krc_list_files, config, to, NULL, &files);
    SUCCEEDS(krc_verify_archive, config, to, NULL, &verification);
    krc_restore_point_list *points;
    SUCCEEDS(krc_list_points, config, to, NULL, &points);
    krc_restore_point_list_free(points);
    krc_pruning *pruning;
    SUCCEEDS(krc_prune, config, to, 0, NULL, &pruning);
    krc_pruning_free(pruning);
    krc_archive_file_list_free(files);
    krc_verification_free(verification);
    free(to);
}

/* It has no checkpoint files, no meta.properties and no indexes. */
static void call_arrow(void)
{
    const struct krc_batch_info info = {.topic = "t", .records = 1};
    const struct krc_record_spans spans = {.key = {-1, -1}, .value = {0, 1}, .headers = {-1, -1}};
    struct ArrowSchema schema;
    struct ArrowArray array;
    krc_arrow *arrow;
    SUCCEEDS(krc_open, &handle, config);
    SUCCEEDS(krc_assign, handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    SUCCEEDS(krc_arrow_new, &arrow, config);
    SUCCEEDS(krc_arrow_preview, arrow, &info, (const uint8_t *)"v", &spans);
    SUCCEEDS(krc_arrow_add, arrow, &info, (const uint8_t *)"v", &spans);
    while (!krc_ended(handle))
        SUCCEEDS(krc_arrow_fill, arrow, handle, 1000);
    SUCCEEDS(krc_arrow_schema, arrow, &schema);
    SUCCEEDS(krc_arrow_take, arrow, &array);
    krc_arrow_free(arrow);
    close_consumer();
    ck_assert(array.length == 6 && array.n_children == schema.n_children);
    schema.release(&schema);
    array.release(&array);
}

static void call_decoder(void)
{
    const struct krc_batch_info info = {.topic = "t"};
    const struct krc_record record = {.key = krc_bytes_of("1"), .value = krc_bytes_of("2")};
    krc_config *types = krc_config_new();
    krc_decoder *decoder;
    const char *json;
    SUCCEEDS(krc_config_set, types, "decode.key", "json");
    SUCCEEDS(krc_config_set, types, "decode.value", "json");
    SUCCEEDS(krc_decoder_new, &decoder, types);
    SUCCEEDS(krc_decode_key, decoder, &info, &record, &json);
    SUCCEEDS(krc_decode_value, decoder, &info, &record, &json);
    krc_decoder_free(decoder);
    krc_config_free(types);
}

static void call_with_log_directory(void)
{
    sqlite3 *db;
    tempdir_mkdir("data");
    tempdir_mkdir("data/t-0");
    make_plain(0, 5);
    make_segment(0);
    SUCCEEDS(krc_config_set, config, "bootstrap.servers", "");
    SUCCEEDS(krc_config_add_log_dir, config, tempdir_path("data"));
    SUCCEEDS(krc_open, &handle, config);
    ck_assert_int_eq(sqlite3_open(":memory:", &db), SQLITE_OK);
    SUCCEEDS(krc_store_sqlite_attach, handle, db);
    SUCCEEDS(krc_rollback, handle);
    call_readers();
    close_consumer();
    sqlite3_close(db);
    SUCCEEDS(krc_open, &handle, config);
    SUCCEEDS(krc_join_alone, handle, (const char *[]){"missing", "t"}, 2);
    SUCCEEDS(krc_unsubscribe, handle);
    close_consumer();
    const char *const properties[] = {"log.dirs", tempdir_path("data"), NULL};
    SUCCEEDS(krc_open_with, &handle, properties);
    SUCCEEDS(krc_subscribe, handle, "t", 5, KRC_NO_END);
    SUCCEEDS(krc_read, handle, -1, &(struct krc_message){0});
    close_consumer();
    call_arrow();
    call_decoder();
    SUCCEEDS(krc_check_archives, config, NULL, 0);
    SUCCEEDS(krc_topic_matches, "^t", "other");
    call_replay("from-directory");
    krc_buffer_free(&make_bytes);
}

static void call_with_cluster(void)
{
    static const char properties[] = "group.id=g\nvalue.deserializer=ignored\n";
    tempdir_write("properties", properties, strlen(properties));
    SUCCEEDS(krc_config_load, config, tempdir_path("properties"), NULL, NULL);
    krc_stats *stats = krc_stats_new();
    SUCCEEDS(krc_stats_set_saved, stats, "t", 0, 5);
    krc_stats_free(stats);
    put_plain(p0, 5);
    serve_lose(KRC_API_LIST_OFFSETS, 1);
    SUCCEEDS(krc_open, &handle, config);
    call_readers();
    SUCCEEDS(krc_subscribe, handle, "^t", KRC_EARLIEST, KRC_NO_END);
    SUCCEEDS(krc_commit_async, handle, NULL, NULL);
    close_consumer();
    SUCCEEDS(krc_open, &handle, config);
    SUCCEEDS(krc_join, handle, (const char *[]){"t"}, 1);
    SUCCEEDS(krc_set_topics, handle, (const char *[]){"^t"}, 1);
    SUCCEEDS(krc_keep_alive, handle);
    wait_for(KRC_EVENT_ASSIGNED);
    SUCCEEDS(krc_group_metadata, handle, &(struct krc_group_metadata){0});
    struct krc_assignment_entry owned;
    ck_assert_uint_gt(krc_list_assignment(handle, &owned, 1), 0);
    SUCCEEDS(krc_begin_staging, handle, 60000, KRC_STAGE_EXACTLY);
    SUCCEEDS(krc_stage_offset, handle,
             &(struct krc_exact_offset){"t", owned.partition, .offset = 0});
    SUCCEEDS(krc_commit_exactly_async, handle, NULL, 0, NULL, NULL);
    SUCCEEDS(krc_leave, handle);
    SUCCEEDS(krc_leave_async, handle, NULL, NULL);
    close_consumer();
    call_replay("from-cluster");
    char *to = strdup(tempdir_path("cluster-backup"));
    struct krc_backup_status *status;
    SUCCEEDS(krc_run_backup, config, to, NULL);
    SUCCEEDS(krc_check_backup, config, to, NULL, &status);
    SUCCEEDS(krc_repair, config, to, NULL);
    krc_backup_status_free(status);
    free(to);
}

static void call_embedded(void)
{
    uv_loop_t loop;
    ck_assert_int_eq(uv_loop_init(&loop), 0);
    SUCCEEDS(krc_open_embedded, &handle, config, &loop, &(struct krc_callbacks){0});
    close_consumer();
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(uv_loop_close(&loop), 0);
}

static void call_lists(krc_committed_list **offsets)
{
    krc_options *options = krc_options_new();
    krc_committed_list *parsed;
    const char *text;
    SUCCEEDS(krc_options_set, options, "force", "true");
    SUCCEEDS(krc_options_set_label, options, "force", "-f");
    SUCCEEDS(krc_options_select, options, "t", 0);
    krc_options_free(options);
    SUCCEEDS(krc_committed_from_text, &parsed, "g,t,0,1", 7, NULL);
    SUCCEEDS(krc_committed_put, parsed, "g", "t", 1, 0);
    SUCCEEDS(krc_committed_put_full, parsed, "g", "t", 2, 0, -1, "", NULL);
    SUCCEEDS(krc_committed_to_text, parsed, KRC_TEXT_JSON, NULL, &text);
    *offsets = krc_committed_list_new();
    SUCCEEDS(krc_committed_put_from, *offsets, parsed, 0);
    krc_committed_list_free(parsed);
}

/* The first plan finds no store. */
static void call_plans(krc_admin *admin, const krc_committed_list *offsets)
{
    krc_plan *plan;
    SUCCEEDS(krc_admin_plan_import, admin, offsets, NULL, &plan);
    SUCCEEDS(krc_admin_apply, admin, plan, NULL);
    krc_plan_free(plan);
    SUCCEEDS(krc_admin_plan_reset, admin, "g", KRC_TO_LATEST, 0, NULL, &plan);
    krc_plan_free(plan);
    krc_options *options = krc_options_new();
    krc_comparison_list *compared;
    SUCCEEDS(krc_options_set, options, "report", tempdir_path("report"));
    SUCCEEDS(krc_admin_plan_migration, admin, admin, offsets, options, &plan);
    krc_options_free(options);
    krc_plan_free(plan);
    SUCCEEDS(krc_admin_plan_undo, admin, tempdir_path("report"), NULL, &plan);
    krc_plan_free(plan);
    const char *checkpoint = "tests/data/spark/committed";
    krc_translation *translation;
    krc_committed_list *positions;
    SUCCEEDS(krc_admin_read_offsets, admin, checkpoint, NULL, &positions);
    krc_committed_list_free(positions);
    SUCCEEDS(krc_admin_translate_file, admin, admin, checkpoint, tempdir_path("moved"), NULL,
             &translation);
    krc_translation_free(translation);
    SUCCEEDS(krc_translation_read, &translation, checkpoint);
    ck_assert(krc_translation_is_directory(translation));
    ck_assert_uint_gt(krc_committed_count(krc_translation_partitions(translation)), 0);
    SUCCEEDS(krc_admin_translate, admin, admin, translation, tempdir_path("again"), NULL);
    ck_assert_int_eq(krc_admin_translate(admin, admin, translation, NULL, NULL, NULL), KRC_E_STATE);
    krc_translation_free(translation);
    SUCCEEDS(krc_admin_translate_text, admin, admin, "t,0,0", 5, NULL, &translation);
    krc_translation_free(translation);
    SUCCEEDS(krc_admin_compare, admin, admin, NULL, &compared);
    krc_comparison_list_free(compared);
}

/* With the log directory of call_with_log_directory, which has no transaction log. */
static void call_admin(void)
{
    krc_admin *admin;
    krc_committed_list *offsets, *fetched;
    krc_group_list *groups;
    krc_lag_list *lags;
    krc_transaction_list *transactions;
    call_lists(&offsets);
    change_store(tempdir_path("admin.db"));
    SUCCEEDS(krc_admin_open, &admin, config);
    call_plans(admin, offsets);
    SUCCEEDS(krc_admin_describe_groups, admin, NULL, NULL, &groups);
    SUCCEEDS(krc_admin_fetch_offsets, admin, "g", NULL, &fetched, NULL);
    SUCCEEDS(krc_admin_may_hide_groups, admin);
    SUCCEEDS(krc_admin_check_offsets, admin, fetched, NULL);
    SUCCEEDS(krc_admin_measure_lag, admin, fetched, NULL, &lags);
    SUCCEEDS(krc_admin_delete_offsets, admin, fetched, NULL);
    SUCCEEDS(krc_admin_set_offsets, admin, offsets, NULL);
    SUCCEEDS(krc_admin_delete_group, admin, "g", NULL);
    SUCCEEDS(krc_admin_list_transactions, admin, NULL, &transactions);
    krc_transaction_list_free(transactions);
    krc_lag_list_free(lags);
    krc_group_list_free(groups);
    krc_plan *plan;
    SUCCEEDS(krc_admin_plan_large_migration, admin, admin, fetched, NULL, &plan);
    krc_plan_free(plan);
    krc_committed_list_free(offsets);
    krc_admin_close(admin);
    /* this one needs scripted responses: tests/unit/admin/transactions/test_api.c checks it */
    strcat(called, " krc_admin_abort_transaction(");
    /* and these a cluster that takes records: tests/unit/backup/restore/test_restore.c */
    strcat(called, " krc_admin_plan_restore( krc_admin_restore(");
}

/* So that a new function is not forgotten here. */
static void check_all_were_called(const char *path)
{
    char line[200], name[64] = " ";
    int count = 0;
    FILE *header = fopen(path, "r");
    ck_assert_ptr_nonnull(header);
    while (fgets(line, sizeof line, header) != NULL) {
        if (sscanf(line, "KRC_API int %60[a-z_]", name + 1) == 1)
            strcat(name, "(");
        if (strstr(line, "krc_error *error) KRC_MUST_USE") == NULL)
            continue;
        ck_assert_msg(strstr(called, name) != NULL, "not called:%s)", name);
        count++;
    }
    fclose(header);
    ck_assert_int_ge(count, 10);
}

START_TEST(no_function_touches_the_error)
{
    call_with_cluster();
    call_embedded();
    call_with_log_directory();
    call_admin();
    check_all_were_called("include/krc.h");
    check_all_were_called("include/krc-admin.h");
    check_all_were_called("include/krc-bindings.h");
}
END_TEST

/* ---- krc_position --------------------------------------------------------------------------- */

START_TEST(the_group_was_not_asked_yet)
{
    put_plain(p0, 5);
    put_plain(p1, 5);
    p0->committed = 3;
    set("group.id", "g");
    open_consumer();
    consume_assign(handle, "t", 0, KRC_STORED, KRC_NO_END);
    ck_assert_int_eq(position(0).committed, KRC_NOT_ASKED);
    take_batch(0, 3, 4);
    ck_assert_int_eq(position(0).committed, 3);
    consume_assign(handle, "t", 1, KRC_STORED, KRC_NO_END);
    ck_assert_int_eq(position(1).committed, KRC_NOT_ASKED);
    take_batch(1, 0, 4);
    ck_assert_int_eq(position(1).committed, -1);
    ck_assert_int_eq(krc_ack(handle, "t", 1, 5, &error), KRC_OK);
    ck_assert_int_eq(krc_commit(handle, &error), KRC_OK);
    ck_assert_int_eq(krc_seek(handle, "t", 1, 0, &error), KRC_OK);
    ck_assert_int_eq(position(1).committed, KRC_NOT_ASKED);
}
END_TEST

START_TEST(the_store_is_asked_wherever_reading_starts)
{
    put_plain(p0, 5);
    change_store(tempdir_path("krc.db"));
    for (int64_t stored = -1; stored <= 5; stored += 6) {
        open_consumer();
        consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
        ck_assert_int_eq(position(0).committed, KRC_NOT_ASKED);
        take_batch(0, 0, 4);
        ck_assert_int_eq(position(0).committed, stored);
        ck_assert_int_eq(krc_ack(handle, "t", 0, 5, &error), KRC_OK);
        ck_assert_int_eq(krc_commit(handle, &error), KRC_OK);
        close_consumer();
    }
}
END_TEST

START_TEST(there_is_nobody_to_ask)
{
    open_consumer();
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    ck_assert_int_eq(position(0).committed, -1);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        no_function_touches_the_error,
        the_group_was_not_asked_yet,
        the_store_is_asked_wherever_reading_starts,
        there_is_nobody_to_ask,
    };
    return run_tests("consumer/success", tests, sizeof tests / sizeof *tests, begin, end);
}
