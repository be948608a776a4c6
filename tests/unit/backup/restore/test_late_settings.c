/*
 * Restores into a topic that shows changed settings before its logs have them.
 */
#include "consumer/driver/loop.h"
#include "tests/support/saving.h"
#include "tests/support/admin_api.h"
#include "tests/support/broker_produce.h"
#include "protocol/apis.h"

#define TIME_TYPE "message.timestamp.type"

static krc_restore *restore;
static struct world_topic *const created = &world.topics[1];
static struct world_partition *const target = &world.topics[1].partitions[0];
static void (*served_edit)(enum krc_api_name api, void *response);

static int retimed_batches;     /* so many more get an append time */
static int64_t lag_ms, late_ms; /* and all for so long after a change, which is until then */
static int64_t deleted_to;      /* by the old retention, at a commit; 0: nothing */

static void retime(struct krc_produce_partition *result)
{
    enum { ATTRIBUTES_END = 22, MAX_TIMESTAMP = 35, APPEND_TIME = 8 };
    struct krc_batch_header h;
    result->log_append_time_ms = 1;
    for (size_t at = 0; at < target->log.len; at += (size_t)h.size) {
        uint8_t *batch = target->log.data + at;
        ck_assert_int_eq(krc_batch_parse(batch, target->log.len - at, &h, NULL), 1);
        if (h.base_offset != result->base_offset)
            continue;
        batch[ATTRIBUTES_END] |= APPEND_TIME;
        krc_put_be64(batch + MAX_TIMESTAMP, 1);
        build_fix_crc(batch);
    }
}

static void apply_old_settings(enum krc_api_name api, void *response)
{
    if (api == KRC_API_INCREMENTAL_ALTER_CONFIGS)
        late_ms = krc_loop_now_ms() + lag_ms;
    if (api == KRC_API_END_TXN && deleted_to > 0)
        world_delete(target, deleted_to);
    if (api == KRC_API_PRODUCE && (retimed_batches > 0 || krc_loop_now_ms() < late_ms)) {
        retimed_batches--;
        retime(((struct krc_produce_response *)response)->topics->partitions);
    }
    served_edit(api, response);
}

static void set_up(void)
{
    setup();
    serve_lock();
    world.takes_records = true;
    served_edit = world.edit;
    world.edit = apply_old_settings;
    serve_unlock();
    open_admin(&admin, CLUSTER);
}

static void tear_down(void)
{
    krc_restore_free(restore);
    teardown();
}

static void option(const char *name)
{
    OK(krc_options_set(options, name, "true", &error));
}

/* Taking the lock lets the test and the brokers' thread see what the other has done. */
static int run_restore(void)
{
    serve_lock();
    serve_unlock();
    krc_restore_free(restore);
    OK(krc_admin_plan_restore(admin, options, &restore, &error));
    int rc = krc_admin_restore(admin, restore, NULL, &error);
    serve_lock();
    serve_unlock();
    return rc;
}

/* Partition 0 of topic t, to be restored as "new". */
static void back_up(void)
{
    const struct krc_replay_partition part = {"t", 0, KRC_EARLIEST, KRC_NO_END};
    OK(krc_replay(config,
                  &(krc_replay_options){.to = tempdir_path("archive"),
                                        .format = KRC_REPLAY_SEGMENT,
                                        .jobs = 1,
                                        .partitions = &part,
                                        .partition_count = 1},
                  &error));
    OK(krc_options_select(with(NULL), "t", KRC_ALL_PARTITIONS, &error));
    OK(save_groups_once(admin, tempdir_path("archive"), options, &error));
    with("log-dir", tempdir_path("archive"), "map-topic", "t=new", NULL);
}

/* The next run has to loosen the setting for `count` more records. */
static void restore_and_grow(const char *name, const char *value, int32_t count)
{
    serve_lock();
    world.topics->count = 1;
    world_set(world.topics, name, value);
    serve_unlock();
    back_up();
    OK(run_restore());
    ck_assert_str_eq(world_get(created, name), value);
    serve_lock();
    put_plain(p0, count);
    serve_unlock();
    back_up();
}

static void check_copy(void)
{
    char *wanted = strdup(world_committed_text(p0, 0));
    ck_assert_str_eq(world_committed_text(target, 0), wanted);
    free(wanted);
}

static const char *const ways[] = {"force", "no-transactions"};

START_TEST(a_short_lag_spoils_no_batch)
{
    restore_and_grow(TIME_TYPE, "LogAppendTime", 3);
    option(ways[_i]);
    lag_ms = 500;
    int before = serve_requests(KRC_API_PRODUCE);
    OK(run_restore());
    check_copy();
    ck_assert_int_eq(serve_requests(KRC_API_PRODUCE), before + 1);
}
END_TEST

START_TEST(replaced_timestamps_are_aborted_and_written_again)
{
    restore_and_grow(TIME_TYPE, "LogAppendTime", 3);
    retimed_batches = 3;
    OK(run_restore());
    check_copy();
    ck_assert_str_eq(world_get(created, TIME_TYPE), "LogAppendTime");
}
END_TEST

START_TEST(a_log_that_never_gets_its_settings_is_named)
{
    restore_and_grow(TIME_TYPE, "LogAppendTime", 3);
    retimed_batches = 1000;
    FAILS(run_restore(), KRC_E_MISMATCH, "although it showed CreateTime; run the restore again");
    ck_assert_str_eq(world_committed_text(target, 10), "");
    retimed_batches = 1; /* this run finds the holds in place */
    OK(run_restore());
    check_copy();
}
END_TEST

START_TEST(replaced_timestamps_that_stay_are_never_a_success)
{
    restore_and_grow(TIME_TYPE, "LogAppendTime", 3);
    option("no-transactions");
    option("force");
    retimed_batches = 1;
    ck_assert_int_eq(run_restore(), KRC_E_MISMATCH);
    const krc_error first = error;
    OK(run_restore());
    const struct krc_finding *f;
    size_t i = 0;
    while ((f = krc_restore_finding_at(restore, i)) != NULL &&
           f->severity != KRC_FINDING_INCOMPLETE)
        i++;
    ck_assert_ptr_nonnull(f);
    ck_assert_ptr_nonnull(strstr(f->message, "has replaced timestamps"));
    ck_assert_ptr_nonnull(strstr(first.message, "cannot undo"));
}
END_TEST

static const struct {
    const char *name, *value;
    int16_t code;
} limits[] = {{"message.timestamp.before.max.ms", "1000", KRC_KAFKA_INVALID_TIMESTAMP},
              {"message.timestamp.difference.max.ms", "1000", KRC_KAFKA_INVALID_TIMESTAMP},
              {"max.message.bytes", "70", KRC_KAFKA_MESSAGE_TOO_LARGE}};

START_TEST(what_an_old_limit_rejects_is_sent_again)
{
    restore_and_grow(limits[_i / 2].name, limits[_i / 2].value, 1);
    option(ways[_i % 2]);
    world_fail(KRC_API_PRODUCE, 0, limits[_i / 2].code, 2);
    OK(run_restore());
    check_copy();
    ck_assert_str_eq(world_get(created, limits[_i / 2].name), limits[_i / 2].value);
}
END_TEST

START_TEST(a_limit_that_the_topic_shows_is_final)
{
    world_set(world_topic("new", 2), limits->name, limits->value);
    back_up();
    option("force");
    world_fail(KRC_API_PRODUCE, 0, limits->code, 1);
    FAILS(run_restore(), KRC_E_REFUSED, "INVALID_TIMESTAMP");
}
END_TEST

START_TEST(a_record_without_a_key_is_sent_again)
{
    struct krc_buffer batch = {0};
    const struct build_record keyless = {.value = build_text("v")};
    build_batch(&batch, &(struct build_batch){.base_offset = 10, .records = &keyless, .count = 1});
    serve_lock();
    put_bytes(p0, &batch, 11);
    world_set(world.topics, "cleanup.policy", "compact");
    world_fail(KRC_API_PRODUCE, 0, KRC_KAFKA_INVALID_RECORD, 2);
    serve_unlock();
    krc_buffer_free(&batch);
    back_up();
    OK(run_restore());
    check_copy();
}
END_TEST

START_TEST(what_the_old_retention_deletes_is_reported)
{
    restore_and_grow("retention.bytes", "1000", 100);
    deleted_to = 10;
    FAILS(run_restore(), KRC_E_MISMATCH, "restored records were deleted, up to offset 10");
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("late settings", set_up, tear_down);
    tcase_add_loop_test(tc, a_short_lag_spoils_no_batch, 0, 2);
    tcase_add_test(tc, replaced_timestamps_are_aborted_and_written_again);
    tcase_add_test(tc, a_log_that_never_gets_its_settings_is_named);
    tcase_add_test(tc, replaced_timestamps_that_stay_are_never_a_success);
    tcase_add_loop_test(tc, what_an_old_limit_rejects_is_sent_again, 0, 6);
    tcase_add_test(tc, a_limit_that_the_topic_shows_is_final);
    tcase_add_test(tc, a_record_without_a_key_is_sent_again);
    tcase_add_test(tc, what_the_old_retention_deletes_is_reported);
    return end_tests("late settings", tc);
}
