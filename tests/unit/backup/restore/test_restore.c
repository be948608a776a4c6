/*
 * Restores into the scripted cluster.  Faults in any order are left to tests/simulation/.
 */
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/restore/saved.h"
#include "archive/storage.h"
#include "tests/support/saving.h"
#include "tests/support/broker_produce.h"
#include "tests/support/admin_api.h"
#include "protocol/apis.h"

#define LINE(rest) "{\"topic\":\"new\",\"partition\":0," rest "}\n"
#define TIMED(offset, value) \
    LINE("\"offset\":" #offset ",\"timestamp\":" #offset ",\"value\":\"" #value "\"")

static krc_restore *restore;
static struct world_topic *const created = &world.topics[1];
static struct world_partition *const target = &world.topics[1].partitions[0];

static void set_up(void)
{
    setup();
    serve_lock();
    world.takes_records = true;
    world_forbidden_setting = NULL;
    serve_unlock();
    open_admin(&admin, CLUSTER);
}

static void tear_down(void)
{
    krc_restore_free(restore);
    teardown();
}

static int make_plan(void)
{
    krc_restore_free(restore);
    return krc_admin_plan_restore(admin, options, &restore, &error);
}

/* Taking the lock lets the test see what the brokers' thread has done. */
static int run_restore(void)
{
    serve_lock();
    serve_unlock();
    OK(make_plan());
    int rc = krc_admin_restore(admin, restore, NULL, &error);
    serve_lock();
    serve_unlock();
    return rc;
}

static void use_lines(const char *text)
{
    tempdir_write_text("lines", text);
    with("jsonl", tempdir_path("lines"), NULL);
}

static void option(const char *name, const char *value)
{
    OK(krc_options_set(options, name, value, &error));
}

static void replay(enum krc_replay_format format, int64_t start)
{
    serve_lock();
    size_t count = (size_t)world.topics->count;
    serve_unlock();
    const struct krc_replay_partition parts[] = {{"t", 0, start, KRC_NO_END},
                                                 {"t", 1, KRC_EARLIEST, KRC_NO_END}};
    OK(krc_replay(config,
                  &(krc_replay_options){.to = tempdir_path("archive"),
                                        .format = format,
                                        .rotate_bytes = 1,
                                        .jobs = 1,
                                        .partitions = parts,
                                        .new_history = true,
                                        .partition_count = count},
                  &error));
}

/* Of topic t, to be restored as "new". */
static void use_archive(enum krc_replay_format format)
{
    replay(format, KRC_EARLIEST);
    OK(krc_options_select(with(NULL), "t", KRC_ALL_PARTITIONS, &error));
    OK(save_groups_once(admin, tempdir_path("archive"), options, &error));
    with(format == KRC_REPLAY_SEGMENT ? "log-dir" : "jsonl", tempdir_path("archive"), "map-topic",
         "t=new", NULL);
}

static bool has_finding(enum krc_finding_severity severity, const char *text)
{
    const struct krc_finding *f;
    for (size_t i = 0; (f = krc_restore_finding_at(restore, i)) != NULL; i++)
        if (f->severity == severity && strstr(f->message, text) != NULL)
            return true;
    return false;
}

static void check_copy(int64_t source_from, int64_t target_from)
{
    char *wanted = strdup(world_committed_text(p0, source_from));
    ck_assert_str_eq(world_committed_text(target, target_from), wanted);
    free(wanted);
}

START_TEST(a_compressed_batch_is_passed_on_and_a_group_finds_its_record)
{
    put_txn(p0, 7, 3);
    put_abort(p0, 7);
    size_t at = p0->log.len + KRC_BATCH_HEADER_V2;
    put(p0, (struct build_batch){.codec = KRC_SNAPPY}, 5);
    commit(admin, "g,t,0,16");
    use_archive(KRC_REPLAY_SEGMENT);
    OK(make_plan());
    ck_assert_int_eq(world.topic_count + world.producer_epoch, 1);
    OK(run_restore());
    check_copy(0, 0);
    ck_assert_ptr_nonnull(
        memmem(target->log.data, target->log.len, p0->log.data + at, p0->log.len - at));
    ck_assert_int_eq(krc_restore_change_at(restore, 0)->new_offset, 12);
    ck_assert(krc_restore_at(restore, 0)->changes_offsets);
    check_copy(16, target->committed);
    commit(admin, "g,new,0,14");
    OK(run_restore());
    ck_assert_int_eq(krc_restore_change_at(restore, 0)->status, KRC_CHANGE_AHEAD);
    option("force", "true");
    join_group();
    OK(run_restore());
    ck_assert(has_finding(KRC_FINDING_INCOMPLETE, "group g is not restored"));
    ck_assert_int_eq(target->committed, 14);
}
END_TEST

START_TEST(empty_topics_come_back_with_their_groups)
{
    world_delete(p0, 10);
    world_truncate(p1, 0);
    commit(admin, "g,t,0,10\ng,t,1,0");
    use_archive(KRC_REPLAY_SEGMENT);
    OK(run_restore());
    ck_assert_ptr_null(krc_restore_finding_at(restore, 0));
    ck_assert(created->count == 2 && target[0].committed == 0 && target[1].committed == 0);
}
END_TEST

START_TEST(a_part_of_an_archive_has_its_groups_and_settings)
{
    commit(admin, "g,t,0,3");
    use_archive(KRC_REPLAY_SEGMENT);
    with("log-dir", tempdir_path("archive/t-0"), "map-topic", "t=new", NULL);
    OK(run_restore());
    ck_assert(created->count == 2 && target[0].committed == 3 && target[1].end == 0);
}
END_TEST

START_TEST(a_part_of_an_archive_has_its_losses)
{
    serve_lock();
    put_hole(p0, 3);
    put_plain(p0, 1);
    serve_unlock();
    OK(krc_config_set(config, "log.gaps", "lost", &error));
    use_archive(KRC_REPLAY_SEGMENT);
    for (int i = 0; i < 2; i++) {
        with("log-dir", tempdir_path(i == 0 ? "archive/t-0" : "archive/t-1"), "map-topic", "t=new",
             NULL);
        OK(make_plan());
        ck_assert_int_eq(has_finding(KRC_FINDING_INCOMPLETE, "lacks 3 offsets of t-0"), i == 0);
    }
}
END_TEST

static int64_t planned_records(void)
{
    OK(make_plan());
    return krc_restore_at(restore, 0)->records;
}

/* The group stands at 3 of 10 records.  The new topic has 7, and one partition less. */
static void archive_and_recreate(enum krc_replay_format format)
{
    commit(admin, "g,t,0,3");
    use_archive(format);
    serve_lock();
    world_recreate(world.topics);
    world.topics->count = 1;
    put_plain(p0, 7);
    p0->committed = 5;
    serve_unlock();
}

START_TEST(a_recreated_topic_is_restored_as_it_is_now)
{
    archive_and_recreate(KRC_REPLAY_SEGMENT);
    use_archive(KRC_REPLAY_SEGMENT);
    OK(run_restore());
    check_copy(0, 0);
    ck_assert(created->count == 1 && target->committed == 5);
    ck_assert(has_finding(KRC_FINDING_WARNING, "history 1 restores the deleted topic"));
    with("log-dir", tempdir_path("archive/t-0.h2"), "map-topic", "t=new", NULL);
    OK(run_restore());
    ck_assert(krc_restore_count(restore) == 1 && krc_restore_at(restore, 0)->found == 7);
    ck_assert_int_eq(krc_restore_change_at(restore, 0)->new_offset, 5);
    ck_assert(!has_finding(KRC_FINDING_INCOMPLETE, ""));
    option("log-dir", tempdir_path("archive/t-0"));
    FAILS(make_plan(), KRC_E_AMBIGUOUS, "two histories of t-0");
}
END_TEST

START_TEST(a_deleted_topic_keeps_its_groups)
{
    archive_and_recreate(KRC_REPLAY_SEGMENT);
    use_archive(KRC_REPLAY_SEGMENT);
    option("history", "3");
    FAILS(make_plan(), KRC_E_NOT_FOUND, "no selected partition has that history");
    option("history", "1");
    OK(run_restore());
    ck_assert_int_eq(krc_restore_at(restore, 0)->restored, 10);
    ck_assert(created->count == 2 && target->committed == 3);
}
END_TEST

/* The link cannot be followed, not even by root. */
START_TEST(a_history_that_cannot_be_looked_up_does_not_count_as_absent)
{
    char too_long[NAME_MAX + 2] = "";
    memset(too_long, 'x', NAME_MAX + 1);
    replay(KRC_REPLAY_SEGMENT, KRC_EARLIEST);
    ck_assert_int_eq(unlink(tempdir_path("archive/krc.db")), 0);
    with("log-dir", tempdir_path("archive/t-0"), "map-topic", "t=new", NULL);
    ck_assert_int_eq(planned_records(), 10);
    ck_assert_int_eq(symlink(too_long, tempdir_path("archive/t-0.h2")), 0);
    FAILS(make_plan(), KRC_E_IO, "t-0.h2");
}
END_TEST

/* Kafka's longest name, with "-100.h2", is one byte too long for a directory. */
START_TEST(a_history_that_cannot_be_named_is_absent)
{
    char name[NAME_MAX + 1];
    snprintf(name, sizeof name, "t%0248d-100", 0);
    replay(KRC_REPLAY_SEGMENT, KRC_EARLIEST);
    ck_assert_int_eq(rename(tempdir_path("archive/t-0"), tempdir_path("%s", name)), 0);
    with("log-dir", tempdir_path("%s", name), NULL);
    OK(make_plan());
    ck_assert(!has_finding(KRC_FINDING_INCOMPLETE, "several histories"));
}
END_TEST

START_TEST(groups_of_another_topic_are_left_out)
{
    archive_and_recreate(KRC_REPLAY_SEGMENT);
    replay(KRC_REPLAY_SEGMENT, KRC_EARLIEST);
    ck_assert_int_eq(planned_records(), 7);
    ck_assert(has_finding(KRC_FINDING_INCOMPLETE, "without groups and settings"));
    ck_assert_ptr_null(krc_restore_change_at(restore, 0));
    use_archive(KRC_REPLAY_SEGMENT);
    ck_assert_int_eq(unlink(tempdir_path("archive/krc.db")), 0);
    ck_assert_int_eq(planned_records(), 10);
    ck_assert(has_finding(KRC_FINDING_INCOMPLETE, "t-0 has several histories"));
    ck_assert_ptr_null(krc_restore_change_at(restore, 0));
}
END_TEST

/* The group stands at 14 of 15 records.  Then the last 5 give way to 8 others. */
static void archive_and_truncate(enum krc_replay_format format)
{
    put_plain(p0, 5);
    commit(admin, "g,t,0,14");
    use_archive(format);
    serve_lock();
    world_truncate(p0, 10);
    world_lead(p0, p0->leader);
    put_plain(p0, 8);
    serve_unlock();
    replay(format, KRC_EARLIEST);
}

static int64_t restored_offset(void)
{
    OK(run_restore());
    return krc_restore_change_at(restore, 0)->new_offset;
}

START_TEST(a_truncated_log_is_put_together)
{
    archive_and_truncate(KRC_REPLAY_SEGMENT);
    ck_assert_int_eq(restored_offset(), 10);
    check_copy(0, 0);
    use_archive(KRC_REPLAY_SEGMENT);
    ck_assert_int_eq(restored_offset(), 14);
    serve_lock();
    p0->committed_epoch = p0->epoch - 1;
    serve_unlock();
    use_archive(KRC_REPLAY_SEGMENT);
    ck_assert_int_eq(restored_offset(), 10);
    ck_assert(!has_finding(KRC_FINDING_INCOMPLETE, ""));
    option("start", "8");
    option("until", "12");
    ck_assert_int_eq(planned_records(), 4);
}
END_TEST

START_TEST(the_log_before_a_truncation_gets_no_later_offset)
{
    archive_and_truncate(KRC_REPLAY_SEGMENT);
    use_archive(KRC_REPLAY_SEGMENT);
    option("history", "1");
    ck_assert_int_eq(restored_offset(), 10);
    ck_assert_int_eq(krc_restore_at(restore, 0)->restored, 15);
}
END_TEST

START_TEST(lines_have_histories_too)
{
    archive_and_truncate(KRC_REPLAY_JSONL);
    OK(run_restore());
    check_copy(0, 0);
    option("history", "1");
    ck_assert_int_eq(planned_records(), 15);
}
END_TEST

/* As after a kill, no checkpoint says where the log begins. */
START_TEST(a_batch_gives_only_the_records_that_were_replayed)
{
    replay(KRC_REPLAY_SEGMENT, 2);
    serve_lock();
    put_plain(p0, 10);
    world_delete(p0, 14);
    serve_unlock();
    commit(admin, "g,t,0,16");
    use_archive(KRC_REPLAY_SEGMENT);
    ck_assert_int_eq(unlink(tempdir_path("archive/log-start-offset-checkpoint")), 0);
    ck_assert_int_eq(restored_offset(), 8 + 2);
    check_copy(14, 8);
    ck_assert(has_finding(KRC_FINDING_INCOMPLETE, "lacks 4 offsets of t-0"));
    option("start", "12");
    ck_assert_int_eq(planned_records(), 6);
    option("start", "17");
    ck_assert_int_eq(planned_records(), 3);
}
END_TEST

START_TEST(saved_settings_show_what_is_missing)
{
    use_archive(KRC_REPLAY_SEGMENT);
    ck_assert_int_eq(unlink(tempdir_path("archive/krc.db")), 0);
    ck_assert_int_eq(rename(tempdir_path("archive/t-1"), tempdir_path("gone")), 0);
    tempdir_write_text("archive/krc-topics/u.json", "");
    OK(make_plan());
    ck_assert(has_finding(KRC_FINDING_INCOMPLETE, "the backup lacks t-1"));
    ck_assert(has_finding(KRC_FINDING_INCOMPLETE, "topic u is not restored"));
    OK(krc_options_select(options, "t", 0, &error));
    OK(make_plan());
    ck_assert(!has_finding(KRC_FINDING_INCOMPLETE, ""));
}
END_TEST

/* As after a kill, the checkpoints and the last marker are missing. */
START_TEST(a_replay_vouches_for_its_batches)
{
    put_txn(p0, 7, 3);
    put_txn(p0, 8, 3);
    put_abort(p0, 8);
    put_txn(p0, 7, 3);
    put_commit(p0, 7);
    use_archive(KRC_REPLAY_SEGMENT);
    ck_assert_int_eq(unlink(tempdir_path("archive/cleaner-offset-checkpoint")), 0);
    OK(make_plan());
    ck_assert(has_finding(KRC_FINDING_UNPROVEN, "has no restore point"));
    ck_assert_ptr_null(krc_restore_finding_at(restore, 1));
    ck_assert_int_eq(unlink(tempdir_path("archive/t-0/%020d.log", 20)), 0);
    OK(run_restore());
    ck_assert(has_finding(KRC_FINDING_INCOMPLETE, "20.log is missing"));
    check_copy(0, 0);
}
END_TEST

START_TEST(a_later_run_applies_the_settings)
{
    world_set(world.topics, "retention.ms", "1000");
    world_set(world.topics, "unknown", "1");
    world_set(world.topics, "segment.ms", "5");
    use_archive(KRC_REPLAY_SEGMENT);
    world_fail(KRC_API_PRODUCE, 1, KRC_KAFKA_INVALID_RECORD, 1);
    FAILS(run_restore(), KRC_E_REFUSED, "at offset 0 of the backup: INVALID_RECORD");
    ck_assert_ptr_null(world_get(created, "segment.ms"));
    ck_assert_int_eq(world_stable(target), target->end);
    OK(run_restore());
    check_copy(0, 0);
    ck_assert_str_eq(world_get(created, "segment.ms"), "5");
    ck_assert_str_eq(world_get(created, "retention.ms"), "-1");
    ck_assert_ptr_null(world_get(created, "message.timestamp.before.max.ms"));
    ck_assert(has_finding(KRC_FINDING_WARNING, "saved retention.ms=1000"));
    ck_assert(has_finding(KRC_FINDING_WARNING, "read_committed"));
    ck_assert(has_finding(KRC_FINDING_INCOMPLETE, "saved unknown"));
    tempdir_write_text("archive/krc-topics/t.json", "{\"version\":2}");
    FAILS(make_plan(), KRC_E_UNSUPPORTED, "krc-topics/t.json: version 2");
}
END_TEST

static void restore_compacted_without(const char *setting, const char *force)
{
    world_set(world.topics, "retention.ms", "1000");
    world_set(world.topics, "retention.bytes", "1000000"); /* harmless today, but not later */
    world.topics->cleanup = "compact";
    world_set(world.topics, "min.compaction.lag.ms", "9000");
    world_set(world.topics, "segment.ms", "5");
    world_forbidden_setting = setting;
    use_archive(KRC_REPLAY_SEGMENT);
    option("force", force);
    OK(run_restore());
}

static void check_nothing_is_deleted(void)
{
    ck_assert_str_eq(world_get(created, "cleanup.policy"), "delete");
    ck_assert_str_eq(world_get(created, "retention.ms"), "-1");
    ck_assert_str_eq(world_get(created, "retention.bytes"), "-1");
    ck_assert_str_eq(world_get(created, "segment.ms"), "5");
    ck_assert(has_finding(KRC_FINDING_INCOMPLETE, "retention.ms: without the saved cleanup"));
}

START_TEST(retention_needs_the_saved_policy_even_with_force)
{
    restore_compacted_without("cleanup.policy=compact", "true");
    check_nothing_is_deleted();
}
END_TEST

START_TEST(compaction_needs_the_saved_lag)
{
    restore_compacted_without("min.compaction.lag.ms", "false");
    check_nothing_is_deleted();
    ck_assert(has_finding(KRC_FINDING_INCOMPLETE, "policy: without the saved min.compaction"));
}
END_TEST

static void (*edit_before_watching)(enum krc_api_name api, void *response);
static bool could_delete;

static void watch_settings(enum krc_api_name api, void *response)
{
    if (api == KRC_API_INCREMENTAL_ALTER_CONFIGS)
        could_delete |= strcmp(world_get(created, "cleanup.policy"), "delete") == 0
                            ? strcmp(world_get(created, "retention.ms"), "-1") != 0
                            : world_get(created, "min.compaction.lag.ms") == NULL;
    edit_before_watching(api, response);
}

START_TEST(no_step_toward_the_saved_settings_deletes_records)
{
    edit_before_watching = world.edit;
    world.edit = watch_settings;
    restore_compacted_without("segment.ms", "false");
    ck_assert(!could_delete);
    ck_assert_str_eq(world_get(created, "cleanup.policy"), "compact");
    ck_assert_str_eq(world_get(created, "retention.ms"), "1000");
}
END_TEST

START_TEST(harmless_settings_are_there_from_the_start)
{
    world_set(world.topics, "retention.ms", "9000000000000");
    world_set(world.topics, "segment.ms", "5");
    use_archive(KRC_REPLAY_SEGMENT);
    world_fail(KRC_API_INCREMENTAL_ALTER_CONFIGS, -1, KRC_KAFKA_POLICY_VIOLATION, 100);
    OK(run_restore());
    ck_assert_ptr_null(krc_restore_finding_at(restore, 0));
    ck_assert_str_eq(world_get(created, "retention.ms"), "9000000000000");
    ck_assert_str_eq(world_get(created, "segment.ms"), "5");
}
END_TEST

START_TEST(force_applies_a_retention_that_was_left_off)
{
    world_set(world.topics, "retention.ms", "1000");
    world_forbidden_setting = "retention.ms=-1";
    use_archive(KRC_REPLAY_SEGMENT);
    for (int i = 0; i < 2; i++) {
        OK(run_restore());
        ck_assert(has_finding(KRC_FINDING_WARNING, "saved retention.ms=1000"));
        ck_assert_int_gt(atoll(world_get(created, "retention.ms")), 3600000);
    }
    option("force", "true");
    OK(run_restore());
    ck_assert_str_eq(world_get(created, "retention.ms"), "1000");
}
END_TEST

START_TEST(a_topic_of_the_user_stays_but_one_of_a43ab9e3_is_finished)
{
    world_set(world.topics, "retention.ms", "9000000000000");
    world_set(world_topic("new", 2), "retention.ms", "-1");
    world_set(created, "retention.bytes", "-1");
    world_set(created, "cleanup.policy", "delete");
    world_set(created, "message.timestamp.type", "CreateTime");
    use_archive(KRC_REPLAY_SEGMENT);
    option("force", "true");
    OK(run_restore());
    ck_assert(has_finding(KRC_FINDING_WARNING, "retention.ms is -1, and was saved as 9"));
    ck_assert_str_eq(world_get(created, "retention.ms"), "-1");
    world_set(created, "message.timestamp.before.max.ms", "9223372036854775806");
    world_set(created, "message.timestamp.after.max.ms", "9223372036854775806");
    option("force", "false");
    OK(run_restore());
    ck_assert_str_eq(world_get(created, "retention.ms"), "9000000000000");
    ck_assert_int_eq(created->setting_count, 4);
}
END_TEST

START_TEST(a_restore_follows_a_growing_archive)
{
    world_set(world.topics, "message.timestamp.type", "LogAppendTime");
    world_set(world.topics, "message.timestamp.before.max.ms", "1000");
    for (int i = 0; i < 2; i++) {
        serve_lock();
        put_plain(p0, 3);
        serve_unlock();
        use_archive(KRC_REPLAY_SEGMENT);
        OK(run_restore());
        check_copy(0, 0);
        ck_assert_ptr_null(krc_restore_finding_at(restore, 0));
        ck_assert_str_eq(world_get(created, "message.timestamp.type"), "LogAppendTime");
        ck_assert_str_eq(world_get(created, "message.timestamp.before.max.ms"), "1000");
    }
}
END_TEST

START_TEST(one_plan_names_all_missing_apis)
{
    const struct krc_api *const apis[] = {&krc_produce_api, &krc_init_producer_id_api,
                                          &krc_create_topics_api, &krc_end_txn_api,
                                          &krc_incremental_alter_configs_api};
    const enum krc_finding_severity severities[] = {KRC_FINDING_FAILED, KRC_FINDING_FAILED,
                                                    KRC_FINDING_FAILED, KRC_FINDING_WARNING,
                                                    KRC_FINDING_INCOMPLETE};
    world_set(world.topics, "message.timestamp.type", "LogAppendTime");
    use_archive(KRC_REPLAY_SEGMENT);
    serve_lock();
    for (int i = 0; i < 5; i++)
        world_versions(apis[i]->id, 99, 99);
    serve_unlock();
    OK(make_plan());
    for (int i = 0; i < 5; i++)
        ck_assert_msg(has_finding(severities[i], apis[i]->name), "%s", apis[i]->name);
}
END_TEST

/* The topic has ten records before these batches.  Returns the header of the copy's first batch. */
static struct krc_batch_header restore_batches(int codec, int count, int32_t records)
{
    struct krc_batch_header first;
    for (int i = 0; i < count; i++)
        put(p0, (struct build_batch){.codec = codec}, records);
    commit(admin, "g,t,0,33");
    use_archive(KRC_REPLAY_SEGMENT);
    ck_assert_int_eq(restored_offset(), 33);
    check_copy(0, 0);
    ck_assert_int_eq(krc_batch_parse(target->log.data, target->log.len, &first, NULL), 1);
    return first;
}

START_TEST(small_compressed_batches_are_joined)
{
    ck_assert_int_eq(restore_batches(KRC_GZIP, 60, 1).count, 70);
}
END_TEST

START_TEST(joined_batches_keep_lz4)
{
    const struct krc_batch_header first = restore_batches(KRC_LZ4, 20, 100);
    ck_assert_int_eq(first.count, 2010);
    ck_assert_int_eq(first.codec, KRC_LZ4);
}
END_TEST

START_TEST(a_batch_that_is_large_before_compression_stays_whole)
{
    ck_assert_int_eq(restore_batches(KRC_ZSTD, 11, 7000).count, 10);
}
END_TEST

START_TEST(full_batches_of_a_producer_are_joined)
{
    ck_assert_int_eq(restore_batches(KRC_NONE, 3, 1000).count, 3010);
}
END_TEST

START_TEST(joining_does_not_risk_the_retention_by_size)
{
    world_set(world.topics, "retention.bytes", "100000");
    ck_assert_int_eq(restore_batches(KRC_NONE, 4, 1000).count, 10);
}
END_TEST

static int read_saved(const char *name, struct krc_buffer text)
{
    struct krc_saved_topic saved = {0};
    int rc = krc_saved_topic_read(&saved, name, (struct krc_bytes){text.data, text.len}, &error);
    krc_saved_topic_free(&saved);
    return rc < 0 ? rc : saved.is_checked;
}

START_TEST(saved_groups_prove_themselves)
{
    struct krc_storage *storage;
    struct krc_buffer text = {0};
    commit(admin, "g,t,0,5");
    use_archive(KRC_REPLAY_SEGMENT);
    OK(krc_storage_open_directory(&storage, tempdir_path("archive"), &error));
    ck_assert_int_eq(krc_storage_get(storage, "krc-topics/t.json", &text, &error), 1);
    ck_assert_int_eq(read_saved("krc-topics/t.json", text), 1);
    FAILS(read_saved("krc-topics/u.json", text), KRC_E_CORRUPT, "file of topic \"t\"");
    for (size_t bit = 0; bit < 8 * text.len; bit++) {
        text.data[bit / 8] ^= (uint8_t)(1 << bit % 8);
        ck_assert_int_lt(read_saved("krc-topics/t.json", text), 0);
        text.data[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
    char *json = (char *)text.data;
    parse(json); /* it is also a file of offsets */
    ck_assert_int_eq(krc_committed_at(offsets, 0)->offset, 5);
    *strchr(strstr(json, "\"offset\":"), '5') = '7';
    tempdir_write_text("archive/krc-topics/t.json", json);
    FAILS(make_plan(), KRC_E_CORRUPT, "krc-topics/t.json: the checksum is wrong");
    memset(json + 1, ' ', strcspn(json, "\n")); /* as the message advises */
    ck_assert_int_eq(read_saved("krc-topics/t.json", text), 0);
    tempdir_write_text("archive/krc-topics/t.json", json);
    OK(run_restore());
    ck_assert_int_eq(target->committed, 7);
    krc_buffer_free(&text);
    krc_storage_close(storage);
}
END_TEST

START_TEST(the_store_spares_the_comparison)
{
    put(p0, (struct build_batch){.codec = KRC_GZIP}, 5);
    commit(admin, "g,t,0,4");
    use_archive(KRC_REPLAY_SEGMENT);
    option("store", tempdir_path("progress"));
    OK(run_restore());
    world_delete(target, 10);
    target->committed = -1;
    OK(run_restore());
    ck_assert_int_eq(krc_restore_at(restore, 0)->found, 15);
    ck_assert_int_eq(target->committed, 4);
    world_delete(target, target->end);
    FAILS(run_restore(), KRC_E_STATE, "restored records were deleted");
    world_recreate(created);
    OK(run_restore());
    check_copy(0, 0);
    option("store", tempdir_path("archive/krc.db"));
    FAILS(make_plan(), KRC_E_MISMATCH, "a store of its own");
}
END_TEST

START_TEST(directories_by_time_are_merged)
{
    for (int i = 0; i < 140; i++) { /* more files than stay open */
        int64_t ms = INT64_C(1700000000000) + i % 70 * 3600000;
        put(p0, (struct build_batch){.base_timestamp = ms, .max_timestamp = ms}, 1);
    }
    set("partition.by", "hour");
    OK(krc_replay(
        config,
        &(krc_replay_options){.to = tempdir_path("archive"),
                              .compression = KRC_REPLAY_GZIP,
                              .base64 = true,
                              .jobs = 1,
                              .partitions =
                                  &(struct krc_replay_partition){"t", 0, KRC_EARLIEST, KRC_NO_END},
                              .partition_count = 1},
        &error));
    with("jsonl", tempdir_path("archive/t"), "map-topic", "t=new", NULL);
    OK(run_restore());
    check_copy(0, 0);
    ck_assert_int_eq(unlink(tempdir_path("archive/krc.db")), 0);
    option("base64", "true");
    OK(make_plan());
    ck_assert(has_finding(KRC_FINDING_UNPROVEN, "has no krc.db"));
    ck_assert_int_eq(krc_restore_at(restore, 0)->found, 150);
}
END_TEST

START_TEST(a_missing_file_is_reported)
{
    put_plain(p0, 2);
    use_archive(KRC_REPLAY_JSONL);
    ck_assert_int_eq(unlink(tempdir_path("archive/t-0.%020d.jsonl", 0)), 0);
    OK(run_restore());
    ck_assert(has_finding(KRC_FINDING_INCOMPLETE, "0.jsonl is missing"));
    check_copy(10, 0);
    option("start", "10");
    OK(make_plan());
    ck_assert(!has_finding(KRC_FINDING_INCOMPLETE, "is missing"));
}
END_TEST

START_TEST(a_moved_file_is_known_by_name_and_size)
{
    put_plain(p0, 2);
    use_archive(KRC_REPLAY_JSONL);
    ck_assert_int_eq(mkdir(tempdir_path("cold"), 0700), 0);
    ck_assert_int_eq(
        rename(tempdir_path("archive/t-0.%020d.jsonl", 0), tempdir_path("cold/t-0.%020d.jsonl", 0)),
        0);
    option("jsonl", tempdir_path("cold"));
    OK(run_restore());
    ck_assert(!has_finding(KRC_FINDING_INCOMPLETE, ""));
    check_copy(0, 0);
    tempdir_write_text("cold/t-0.00000000000000000000.jsonl",
                       "{\"topic\":\"t\",\"partition\":0,\"offset\":0,\"value\":\"\"}\n");
    OK(make_plan());
    ck_assert(has_finding(KRC_FINDING_INCOMPLETE, "0.jsonl is missing: put it back"));
}
END_TEST

START_TEST(lines_keep_their_bytes)
{
    use_lines(
        "\xef\xbb\xbf" LINE("\"keyBase64\":\"/w==\",\"value\":\"a\\u0000\\ud83d\\ude00\"") " \r\n");
    OK(run_restore());
    ck_assert_mem_eq(world_committed_text(target, 0), "\xff=a\0\xf0\x9f\x98\x80@-1 ", 13);
}
END_TEST

START_TEST(other_records_stop_it)
{
    use_lines(TIMED(1, a) TIMED(2, b) TIMED(3, c) TIMED(4, d));
    option("start-ms", "2");
    option("until-ms", "4");
    OK(run_restore());
    ck_assert_str_eq(world_committed_text(target, 0), "=b@2 =c@3 ");
    option("until-ms", "5");
    OK(make_plan());
    serve_lock();
    put_plain(target, 1);
    serve_unlock();
    FAILS(krc_admin_restore(admin, restore, NULL, &error), KRC_E_MISMATCH, "offset 3 differs");
    FAILS(run_restore(), KRC_E_STATE, "is not empty");
    ck_assert_int_eq(target->end, 4);
}
END_TEST

START_TEST(a_topic_that_appears_after_the_plan_is_checked)
{
    use_lines(TIMED(1, a));
    OK(make_plan());
    serve_lock();
    world_set(world_topic("new", 1), "retention.ms", "1000");
    serve_unlock();
    FAILS(krc_admin_restore(admin, restore, NULL, &error), KRC_E_STATE, "retention.ms=1000");
    option("force", "true");
    OK(run_restore());
    ck_assert_int_eq(krc_restore_at(restore, 0)->found, 0);
}
END_TEST

static void (*served_edit)(enum krc_api_name api, void *response);

static void forget_producers(enum krc_api_name api, void *response)
{
    if (api == KRC_API_PRODUCE)
        target->expired_to = target->end;
    served_edit(api, response);
}

START_TEST(a_duplicate_is_aborted_or_else_reported)
{
    served_edit = world.edit;
    world.edit = forget_producers;
    use_lines(TIMED(1, a));
    serve_lose_answer(KRC_API_PRODUCE);
    OK(run_restore());
    ck_assert_str_eq(world_committed_text(target, 0), "=a@1 ");
    use_lines(TIMED(1, a) TIMED(2, b));
    option("no-transactions", "true");
    serve_lose_answer(KRC_API_PRODUCE);
    FAILS(run_restore(), KRC_E_MISMATCH, "at offset 6 instead of 5");
}
END_TEST

static void delay_fence(void)
{
    world_fail(KRC_API_INIT_PRODUCER_ID, -1, KRC_KAFKA_CONCURRENT_TRANSACTIONS, 7);
}

/* Each round asks for three offsets.  Kafka gives a new id the epoch 0. */
START_TEST(the_log_is_listed_again_only_if_the_fence_may_have_changed_it)
{
    use_lines(TIMED(1, a));
    world.producer_epoch = -1;
    OK(run_restore());
    ck_assert_int_eq(serve_requests(KRC_API_LIST_OFFSETS), 2 * 3);
    use_lines(TIMED(1, a) TIMED(2, b));
    target->is_in_transaction = true; /* a killed run has written nothing, but will get a marker */
    delay_fence();
    OK(run_restore());
    ck_assert_str_eq(world_committed_text(target, 0), "=a@1 =b@2 ");
    ck_assert_int_eq(serve_requests(KRC_API_PRODUCE), 2);
    ck_assert_int_eq(target->end, 5);
}
END_TEST

/* When its epochs are used up, an id begins at 0 again, and looks new. */
START_TEST(a_fence_that_only_seems_quiet_doubles_nothing)
{
    use_lines(TIMED(1, a) TIMED(2, b));
    world_set(world_topic("new", 1), "retention.ms", "-1");
    world.producer_epoch = -2;
    target->is_in_transaction = true;
    delay_fence();
    OK(run_restore());
    ck_assert_str_eq(world_committed_text(target, 0), "=a@1 =b@2 ");
}
END_TEST

static void append_delayed_batch(enum krc_api_name api, void *response)
{
    const struct krc_init_producer_id_response *fence = response;
    if (api == KRC_API_INIT_PRODUCER_ID && fence->error_code == 0)
        put_plain(target, 1);
    served_edit(api, response);
}

START_TEST(without_transactions_the_log_is_listed_after_the_fence)
{
    served_edit = world.edit;
    world.edit = append_delayed_batch;
    use_lines(TIMED(1, a));
    option("no-transactions", "true");
    delay_fence();
    FAILS(run_restore(), KRC_E_MISMATCH, "offset 0 differs");
    ck_assert_int_eq(serve_requests(KRC_API_PRODUCE), 0);
}
END_TEST

START_TEST(a_created_topic_that_never_appears_is_named)
{
    set("default.api.timeout.ms", "1000");
    open_admin(&admin, CLUSTER);
    use_lines(TIMED(1, a));
    world.is_hidden = true;
    FAILS(run_restore(), KRC_E_NOT_FOUND, "new");
}
END_TEST

START_TEST(what_precedes_a_record_that_is_too_large_stays)
{
    use_lines(TIMED(1, a) TIMED(2, b) TIMED(3, abcdefghijklmnopqrstuvwxyz) TIMED(4, d));
    world.batch_max = 80;
    FAILS(run_restore(), KRC_E_TOO_LARGE, "at record 3 of the backup");
    ck_assert_str_eq(world_committed_text(target, 0), "=a@1 =b@2 ");
}
END_TEST

START_TEST(groups_that_may_be_hidden_are_reported)
{
    use_archive(KRC_REPLAY_SEGMENT);
    OK(make_plan());
    ck_assert(!has_finding(KRC_FINDING_INCOMPLETE, "may lack groups"));
    serve_lock();
    world.denies_cluster = true;
    serve_unlock();
    OK(krc_options_select(with(NULL), "t", KRC_ALL_PARTITIONS, &error));
    ck_assert_int_eq(save_groups_once(admin, tempdir_path("archive"), options, &error), 1);
    with("log-dir", tempdir_path("archive"), "map-topic", "t=new", NULL);
    OK(make_plan());
    ck_assert(has_finding(KRC_FINDING_INCOMPLETE, "may lack groups"));
}
END_TEST

START_TEST(a_broker_that_tells_no_rights_has_denied_none)
{
    serve_lock();
    world_versions(KRC_API_METADATA, 4, 7);
    serve_unlock();
    serve_reset();
    use_archive(KRC_REPLAY_SEGMENT);
    OK(make_plan());
    ck_assert(!has_finding(KRC_FINDING_INCOMPLETE, "may lack groups"));
}
END_TEST

/* The fault tests restore thousands of times into one cluster. */
START_TEST(the_scripted_cluster_never_reuses_a_topic_id)
{
    serve_lock();
    world_topic("new", 1);
    for (int i = 0; i < 1000; i++) {
        world_recreate(created);
        ck_assert_ptr_eq(world_find_id(&created->id), created);
    }
    serve_unlock();
}
END_TEST

START_TEST(offsets_change_if_only_the_end_moves)
{
    use_archive(KRC_REPLAY_SEGMENT);
    OK(run_restore());
    ck_assert(!krc_restore_at(restore, 0)->changes_offsets);
    put_txn(p0, 7, 3);
    put_abort(p0, 7);
    use_archive(KRC_REPLAY_SEGMENT);
    OK(run_restore());
    ck_assert(krc_restore_at(restore, 0)->changes_offsets);
}
END_TEST

START_TEST(an_unchanged_offset_is_committed_again_unless_the_group_runs)
{
    commit(admin, "g,t,0,4");
    use_archive(KRC_REPLAY_SEGMENT);
    OK(run_restore());
    int commits = serve_requests(KRC_API_OFFSET_COMMIT);
    OK(run_restore());
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_COMMIT), commits + 1);
    ck_assert_int_eq(krc_restore_change_at(restore, 0)->status, KRC_CHANGE_APPLIED_EARLIER);
    join_group();
    OK(run_restore());
    ck_assert(!has_finding(KRC_FINDING_INCOMPLETE, ""));
    ck_assert_int_eq(target->committed, 4);
}
END_TEST

/* The run for the other partition ends just before this one writes. */
static void lift_holds_early(enum krc_api_name api, void *response)
{
    const char *name = "message.timestamp.type";
    if (api == KRC_API_INIT_PRODUCER_ID && target->end == 0)
        world_set(created, name, "LogAppendTime");
    if (api == KRC_API_PRODUCE && strcmp(world_get(created, name), "LogAppendTime") == 0)
        ((struct krc_produce_response *)response)->topics->partitions->log_append_time_ms = 1;
    served_edit(api, response);
}

START_TEST(a_run_puts_back_the_holds_that_another_has_lifted)
{
    world_set(world.topics, "message.timestamp.type", "LogAppendTime");
    served_edit = world.edit;
    world.edit = lift_holds_early;
    use_archive(KRC_REPLAY_SEGMENT);
    OK(krc_options_select(options, "t", 0, &error));
    option("force", "true");
    world_fail(KRC_API_PRODUCE, 0, KRC_KAFKA_NOT_LEADER_OR_FOLLOWER,
               1); /* a retry is checked, too */
    OK(run_restore());
    check_copy(0, 0);
    ck_assert(has_finding(KRC_FINDING_WARNING, "has aborted records"));
    ck_assert_str_eq(world_get(created, "message.timestamp.type"), "LogAppendTime");
}
END_TEST

static void write_other_partition(enum krc_api_name api, void *response)
{
    if (api == KRC_API_LIST_OFFSETS && target->end > 0)
        put_plain(&target[1], 1);
    served_edit(api, response);
}

START_TEST(holds_stay_while_another_run_writes_without_transactions)
{
    world_set(world.topics, "message.timestamp.type", "LogAppendTime");
    served_edit = world.edit;
    world.edit = write_other_partition;
    use_archive(KRC_REPLAY_SEGMENT);
    OK(krc_options_select(options, "t", 0, &error));
    option("no-transactions", "true");
    OK(run_restore());
    ck_assert_str_eq(world_get(created, "message.timestamp.type"), "CreateTime");
}
END_TEST

START_TEST(a_rejected_setting_does_not_delay_the_compression)
{
    world_set(world.topics, "unknown", "1");
    world_set(world.topics, "compression.type", "zstd");
    use_archive(KRC_REPLAY_SEGMENT);
    world_fail(KRC_API_PRODUCE, 1, KRC_KAFKA_INVALID_RECORD, 1);
    FAILS(run_restore(), KRC_E_REFUSED, "INVALID_RECORD");
    ck_assert_pstr_eq(world_get(created, "compression.type"), "zstd");
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_compressed_batch_is_passed_on_and_a_group_finds_its_record,
                                  offsets_change_if_only_the_end_moves,
                                  an_unchanged_offset_is_committed_again_unless_the_group_runs,
                                  a_run_puts_back_the_holds_that_another_has_lifted,
                                  holds_stay_while_another_run_writes_without_transactions,
                                  a_rejected_setting_does_not_delay_the_compression,
                                  empty_topics_come_back_with_their_groups,
                                  a_part_of_an_archive_has_its_groups_and_settings,
                                  a_part_of_an_archive_has_its_losses,
                                  a_recreated_topic_is_restored_as_it_is_now,
                                  a_deleted_topic_keeps_its_groups,
                                  a_history_that_cannot_be_looked_up_does_not_count_as_absent,
                                  a_history_that_cannot_be_named_is_absent,
                                  groups_of_another_topic_are_left_out,
                                  a_truncated_log_is_put_together,
                                  the_log_before_a_truncation_gets_no_later_offset,
                                  lines_have_histories_too,
                                  a_batch_gives_only_the_records_that_were_replayed,
                                  saved_settings_show_what_is_missing,
                                  a_replay_vouches_for_its_batches,
                                  a_later_run_applies_the_settings,
                                  harmless_settings_are_there_from_the_start,
                                  force_applies_a_retention_that_was_left_off,
                                  a_topic_of_the_user_stays_but_one_of_a43ab9e3_is_finished,
                                  a_restore_follows_a_growing_archive,
                                  one_plan_names_all_missing_apis,
                                  small_compressed_batches_are_joined,
                                  joined_batches_keep_lz4,
                                  a_batch_that_is_large_before_compression_stays_whole,
                                  full_batches_of_a_producer_are_joined,
                                  joining_does_not_risk_the_retention_by_size,
                                  saved_groups_prove_themselves,
                                  retention_needs_the_saved_policy_even_with_force,
                                  compaction_needs_the_saved_lag,
                                  no_step_toward_the_saved_settings_deletes_records,
                                  the_store_spares_the_comparison,
                                  directories_by_time_are_merged,
                                  a_missing_file_is_reported,
                                  a_moved_file_is_known_by_name_and_size,
                                  lines_keep_their_bytes,
                                  other_records_stop_it,
                                  the_log_is_listed_again_only_if_the_fence_may_have_changed_it,
                                  a_fence_that_only_seems_quiet_doubles_nothing,
                                  without_transactions_the_log_is_listed_after_the_fence,
                                  a_created_topic_that_never_appears_is_named,
                                  a_topic_that_appears_after_the_plan_is_checked,
                                  a_duplicate_is_aborted_or_else_reported,
                                  what_precedes_a_record_that_is_too_large_stays,
                                  groups_that_may_be_hidden_are_reported,
                                  a_broker_that_tells_no_rights_has_denied_none,
                                  the_scripted_cluster_never_reuses_a_topic_id};
    return run_tests("restore", tests, sizeof tests / sizeof *tests, set_up, tear_down);
}
