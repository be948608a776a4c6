/*
 * A backup of a cluster that changes, and what its restore may call complete.  Topic t is the input of
 * group g, and "out" has its results.  Topics are restored as r.t and r.out, or in place.
 */
#include <time.h>

#include "tests/support/saving.h"
#include "tests/support/broker_produce.h"
#include "tests/support/admin_api.h"

#define LOCKED(...) (serve_lock(), __VA_ARGS__, serve_unlock())

static const int64_t DAY_MS = INT64_C(24) * 3600 * 1000;

static char archive[256];
static krc_restore *restore;
static krc_restore_point_list *points;
static struct world_topic *out;

static void (*tell_ports)(enum krc_api_name api, void *response);
static enum krc_api_name awaited;
static void (*change)(void); /* once, when that is answered */

static void watch_requests(enum krc_api_name api, void *response)
{
    void (*event)(void) = change;
    tell_ports(api, response);
    if (api == awaited && event != NULL) {
        change = NULL;
        event();
    }
}

static void set_up(void)
{
    setup();
    LOCKED(world.takes_records = true, world_forbidden_setting = NULL, tell_ports = world.edit,
           world.edit = watch_requests, out = NULL);
    open_admin(&admin, CLUSTER);
    commit(admin, "g,t,0,4");
    snprintf(archive, sizeof archive, "%s", tempdir_path("archive"));
}

static void tear_down(void)
{
    krc_restore_free(restore);
    krc_restore_point_list_free(points);
    teardown();
}

static void add_output(void)
{
    out = world_topic("out", 1);
    put_plain(out->partitions, 4);
}

static struct world_topic *topic_named(const char *name)
{
    serve_lock();
    struct world_topic *found = world_find(build_text(name));
    serve_unlock();
    ck_assert_ptr_nonnull(found);
    return found;
}

/* ---- Backing up ------------------------------------------------------------------------------ */

static bool wants_originals(void *arg, const struct krc_partition *partition)
{
    (void)arg;
    return strcmp(partition->topic, "t") == 0 || strcmp(partition->topic, "out") == 0;
}

static krc_replay_options backup_of_all(struct krc_replay_partition parts[3])
{
    serve_lock();
    size_t count = out != NULL ? 3 : 2;
    serve_unlock();
    parts[0] = (struct krc_replay_partition){"t", 1, KRC_STORED, KRC_NO_END};
    parts[1] = (struct krc_replay_partition){"t", 0, KRC_STORED, KRC_NO_END};
    parts[2] = (struct krc_replay_partition){"out", 0, KRC_STORED, KRC_NO_END};
    return (krc_replay_options){archive,
                                KRC_REPLAY_SEGMENT,
                                .jobs = 1,
                                .partitions = parts,
                                .partition_count = count,
                                .wants = wants_originals};
}

static int try_back_up(void)
{
    struct krc_replay_partition parts[3];
    const krc_replay_options backup = backup_of_all(parts);
    return krc_back_up(config, &backup, NULL, &error);
}

/* Returns the latest point. */
static const struct krc_restore_point *back_up(void)
{
    OK(try_back_up());
    krc_restore_point_list_free(points);
    OK(krc_list_points(config, archive, NULL, &points, &error));
    return krc_restore_point_at(points, krc_restore_point_count(points) - 1);
}

/* As programs did before there were points. */
static void back_up_without_point(void)
{
    struct krc_replay_partition parts[3];
    const krc_replay_options backup = backup_of_all(parts);
    OK(krc_replay(config, &backup, &error));
    with(NULL);
    for (size_t i = 1; i < backup.partition_count; i++)
        OK(krc_options_select(options, parts[i].topic, KRC_ALL_PARTITIONS, &error));
    OK(save_groups_once(admin, archive, options, &error));
}

/* ---- Restoring ------------------------------------------------------------------------------- */

static const char *text_of(int64_t number)
{
    static char text[24];
    snprintf(text, sizeof text, "%lld", (long long)number);
    return text;
}

static krc_options *beside(const char *name, const char *value)
{
    return with("log-dir", archive, "topic-prefix", "r.", name, value, NULL);
}

static krc_options *only(int32_t partition, krc_options *selecting)
{
    OK(krc_options_select(selecting, "t", partition, &error));
    return selecting;
}

static const char *finding(enum krc_finding_severity severity)
{
    static char all[2000];
    const struct krc_finding *f;
    all[0] = '\0';
    for (size_t i = 0; (f = krc_restore_finding_at(restore, i)) != NULL; i++)
        if (f->severity == severity)
            group_say(all, sizeof all, "%s\n", f->message);
    return all;
}

static const char *what_is_missing(void)
{
    const char *missing = finding(KRC_FINDING_INCOMPLETE);
    if (*missing == '\0' && !krc_restore_is_complete(restore))
        return finding(KRC_FINDING_UNPROVEN);
    ck_assert(krc_restore_is_complete(restore) == (*missing == '\0'));
    return missing;
}

/* These return what would give status 3. */
static const char *plan_of(const krc_options *chosen)
{
    krc_restore_free(restore);
    OK(krc_admin_plan_restore(admin, chosen, &restore, &error));
    ck_assert_str_eq(finding(KRC_FINDING_FAILED), "");
    return what_is_missing();
}

static const char *restore_of(const krc_options *chosen)
{
    plan_of(chosen);
    OK(krc_admin_restore(admin, restore, NULL, &error));
    LOCKED((void)0);
    return what_is_missing();
}

static void be_strict(void)
{
    set("strict", "true");
    open_admin(&admin, CLUSTER);
}

/* ---- A topic changes during the run ---------------------------------------------------------- */

static int64_t purge_until;

static void go_on_and_purge(void)
{
    p0->committed = 9;
    world_delete(p0, purge_until);
}

/* In a new archive the replay begins later, and in an older one it meets a loss. */
START_TEST(a_purge_spoils_a_point_even_if_its_groups_have_read_those_records)
{
    for (int i = 0; i < 4; i++) {
        bool continues = i / 2, is_needed = i % 2;
        snprintf(archive, sizeof archive, "%s", tempdir_path("archive-%d", i));
        LOCKED(world_recreate(world.topics), put_plain(p1, 1), put_plain(p0, 1));
        if (continues)
            back_up();
        LOCKED(put_plain(p0, 3), put_plain(p0, 5), put_plain(p0, 1), put_plain(p1, 1),
               purge_until = is_needed ? 9 : 4, awaited = KRC_API_LIST_TRANSACTIONS,
               change = go_on_and_purge, p0->committed = 4);
        back_up();
        const struct krc_restore_point *first = krc_restore_point_at(points, continues);
        ck_assert_msg(!first->is_consistent, "%d: %s", i, first->reason);
        if (is_needed)
            check_says(plan_of(beside("point", "latest")), "t-0 before offset 9 were deleted");
    }
}
END_TEST

START_TEST(records_that_were_gone_before_a_point_do_not_spoil_it)
{
    LOCKED(put_plain(p0, 5), world_delete(p0, 10));
    ck_assert(back_up()->is_consistent);
    ck_assert_str_eq(restore_of(beside("point", "latest")), "");
}
END_TEST

static int requests_to_wait;

static void write_read_and_purge(void)
{
    if (requests_to_wait-- > 0) {
        change = write_read_and_purge;
        return;
    }
    put_plain(p0, 2);
    p0->committed = p0->end;
    world_delete(p0, p0->end);
}

/* At one of these requests, the point has been taken, and the replay has not begun. */
START_TEST(a_group_skips_nothing_that_came_after_its_point)
{
    for (int i = 0; i < 10; i++) {
        snprintf(archive, sizeof archive, "%s", tempdir_path("archive-%d", i));
        LOCKED(p0->committed = p0->end, requests_to_wait = i, awaited = KRC_API_METADATA,
               change = write_read_and_purge);
        back_up();
        LOCKED(change = NULL);
        const struct krc_restore_point *first = krc_restore_point_at(points, 0);
        const struct krc_finding *f;
        plan_of(beside("point", text_of(first->id)));
        for (size_t k = 0; (f = krc_restore_finding_at(restore, k)) != NULL; k++)
            ck_assert_msg(!first->is_consistent || strstr(f->message, "skips") == NULL, "%d: %s", i,
                          f->message);
    }
}
END_TEST

static void go_on_into_a_new_topic(void)
{
    add_output();
    p0->committed = 9;
}

START_TEST(no_point_has_a_group_without_the_new_topic_of_its_results)
{
    LOCKED(awaited = KRC_API_FETCH, change = go_on_into_a_new_topic);
    back_up();
    ck_assert_uint_eq(krc_restore_point_count(points), 1);
    ck_assert_str_eq(restore_of(beside("point", "latest")), "");
    ck_assert_int_eq(krc_restore_change_at(restore, 0)->new_offset, 4);
}
END_TEST

START_TEST(a_topic_that_appears_before_the_point_spoils_it_unless_it_is_empty)
{
    struct krc_replay_partition parts[3];
    const krc_replay_options backup = backup_of_all(parts);
    LOCKED(out = world_topic("out", 1));
    for (int i = 0; i < 2; i++) {
        OK(krc_back_up(config, &backup, NULL, &error));
        ck_assert_int_eq(strstr(plan_of(beside("point", "latest")), "it lacks out-0") != NULL, i);
        LOCKED(put_plain(out->partitions, 1));
    }
    set("strict", "true");
    ck_assert_int_eq(krc_back_up(config, &backup, NULL, &error), 1);
    OK(try_back_up());
}
END_TEST

START_TEST(the_latest_point_is_not_whole_after_runs_that_failed_in_another_topic)
{
    LOCKED(add_output());
    int64_t id = back_up()->id;
    LOCKED(world_recreate(out), put_plain(p0, 20));
    ck_assert_int_eq(try_back_up(), KRC_E_RECREATED);
    check_says(plan_of(beside("point", "latest")), "went on after its latest point");
    ck_assert_str_eq(plan_of(beside("point", text_of(id))), "");
}
END_TEST

/* ---- Settings -------------------------------------------------------------------------------- */

START_TEST(a_point_has_the_settings_of_its_time)
{
    LOCKED(world_set(world.topics, "segment.ms", "5"));
    int64_t id = back_up()->id;
    LOCKED(world.topics->cleanup = "compact", world_set(world.topics, "segment.ms", "7"));
    ck_assert_int_gt(back_up()->id, id);
    ck_assert_str_eq(restore_of(beside("point", text_of(id))), "");
    ck_assert_str_eq(world_get(topic_named("r.t"), "cleanup.policy"), "delete");
    ck_assert_str_eq(world_get(topic_named("r.t"), "segment.ms"), "5");
    restore_of(with("log-dir", archive, "topic-prefix", "s.", "point", "latest", NULL));
    ck_assert_str_eq(world_get(topic_named("s.t"), "cleanup.policy"), "compact");
}
END_TEST

/* t-0 keeps its very old records. */
static void give_t1_the_age(int64_t ms)
{
    int64_t then = (int64_t)time(NULL) * 1000 - ms;
    world_truncate(p1, 0);
    put(p1, (struct build_batch){.base_timestamp = then, .max_timestamp = then + 3}, 3);
}

/* The second partition is young, or so old that it needs a hold of its own. */
START_TEST(a_run_gives_the_records_of_another_no_stricter_retention)
{
    for (int i = 0; i < 2; i++) {
        const char *prefix = i == 0 ? "r." : "s.";
        snprintf(archive, sizeof archive, "%s", tempdir_path("archive-%d", i));
        LOCKED(give_t1_the_age(i * (7 * DAY_MS - 600000)),
               world_set(world.topics, "retention.ms", text_of(7 * DAY_MS)),
               world_set(world.topics, "message.timestamp.type", "LogAppendTime"));
        back_up();
        for (int32_t partition = 0; partition < 2; partition++)
            ck_assert_str_eq(
                restore_of(only(partition, with("log-dir", archive, "topic-prefix", prefix, NULL))),
                "");
        ck_assert_int_eq(krc_restore_at(restore, 0)->restored, 3);
        const struct world_topic *restored = topic_named(i == 0 ? "r.t" : "s.t");
        ck_assert_str_eq(world_get(restored, "retention.ms"), "-1");
        ck_assert_str_eq(world_get(restored, "message.timestamp.type"), "LogAppendTime");
        check_says(finding(KRC_FINDING_WARNING), "may delete records in its other partitions");
    }
}
END_TEST

START_TEST(holds_stay_while_another_partition_is_being_written)
{
    LOCKED(world_set(world.topics, "message.timestamp.type", "LogAppendTime"));
    back_up();
    restore_of(only(0, beside(NULL, NULL)));
    struct world_topic *restored = topic_named("r.t");
    LOCKED(put_txn(restored->partitions, 5, 1));
    restore_of(only(1, beside(NULL, NULL)));
    ck_assert_str_eq(world_get(restored, "message.timestamp.type"), "CreateTime");
    check_says(finding(KRC_FINDING_UNPROVEN), "the restore that ends last");
}
END_TEST

START_TEST(a_rejected_policy_is_reported_until_a_run_can_set_it)
{
    LOCKED(world.topics->cleanup = "compact", world_forbidden_setting = "cleanup.policy=compact");
    back_up();
    for (int i = 0; i < 2; i++)
        check_says(restore_of(beside(NULL, NULL)), "does not get its saved cleanup.policy");
    LOCKED(world_forbidden_setting = NULL);
    ck_assert_str_eq(restore_of(beside(NULL, NULL)), "");
    ck_assert_str_eq(world_get(topic_named("r.t"), "cleanup.policy"), "compact");
}
END_TEST

/* ---- Rolling back ---------------------------------------------------------------------------- */

START_TEST(a_group_that_stays_ahead_of_a_restored_output_is_named_every_time)
{
    LOCKED(add_output());
    back_up();
    commit(admin, "g,t,0,10");
    ck_assert_str_eq(restore_of(with("log-dir", archive, "point", "latest", NULL)), "");
    LOCKED(world_recreate(out));
    for (int i = 0; i < 2; i++)
        check_says(restore_of(with("log-dir", archive, "point", "latest", NULL)),
                   "topic out would lack what it has made");
    ck_assert_str_eq(restore_of(with("log-dir", archive, "point", "latest", "force", "true", NULL)),
                     "");
    ck_assert_int_eq(p0->committed, 4);
}
END_TEST

/* ---- Doubt is no evidence -------------------------------------------------------------------- */

static void put_transaction(struct world_partition *p)
{
    put_txn(p, 7, 2);
    put_txn(p, 7, 2);
    put_commit(p, 7);
}

START_TEST(a_backup_without_points_is_incomplete_only_for_the_strict)
{
    LOCKED(add_output());
    for (int i = 0; i < 2; i++) {
        back_up_without_point();
        ck_assert_str_eq(plan_of(beside(NULL, NULL)), "");
        check_says(finding(KRC_FINDING_UNPROVEN), "has no restore point");
        LOCKED(put_transaction(out->partitions));
    }
    be_strict();
    check_says(plan_of(beside(NULL, NULL)), "has no restore point");
}
END_TEST

START_TEST(a_range_is_incomplete_only_if_it_ends_inside_a_transaction)
{
    LOCKED(put_transaction(p0), put_transaction(p0));
    back_up();
    for (int64_t end = 11; end <= 20; end++) {
        bool is_inside = (end - 10) % 5 > 0 && (end - 10) % 5 < 4;
        for (int32_t partition = KRC_ALL_PARTITIONS; partition <= 0; partition++) {
            const char *flaws = plan_of(only(partition, beside("until", text_of(end))));
            ck_assert_msg((*flaws != '\0') == is_inside, "%d: %s", (int)end, flaws);
        }
    }
}
END_TEST

/* One record, and its marker.  Under KIP-890, that has the next epoch. */
static void put_part(struct world_partition *p, int64_t ms, int64_t marker_ms, int16_t epoch)
{
    static const uint8_t key[] = {0, 0, 0, 1}, value[6];
    const struct build_record commit = {.key = {key, sizeof key}, .value = {value, sizeof value}};
    struct build_batch batch = {.transactional = true, .producer_id = 7, .producer_epoch = epoch};
    batch.base_timestamp = batch.max_timestamp = ms;
    put(p, batch, 1);
    batch.base_timestamp = batch.max_timestamp = marker_ms;
    batch.base_offset = p->end++;
    batch.leader_epoch = p->epoch;
    batch.producer_epoch = (int16_t)(epoch + (epoch > 0));
    batch.control = true;
    batch.records = &commit;
    batch.count = 1;
    build_batch(&p->log, &batch);
}

/* Each debit is a millisecond older than its credit.  The later ones have slow markers, but epochs. */
START_TEST(a_range_is_incomplete_if_it_has_a_debit_without_its_credit)
{
    const int64_t first_ms = 1780000000000;
    for (int64_t i = 0; i < 6; i++) {
        int16_t epoch = (int16_t)(i < 3 ? 0 : i);
        LOCKED(put_part(p0, first_ms + 2 * i, first_ms + 100 + 6 * i, epoch),
               put_part(p1, first_ms + 2 * i + 1, first_ms + (i < 3 ? 101 : 300) + 6 * i, epoch));
    }
    back_up();
    for (int64_t end = 1; end <= 12; end++) {
        const char *flaws = plan_of(beside("until-ms", text_of(first_ms + end)));
        ck_assert_msg((*flaws != '\0') == end % 2, "%d: %s", (int)end, flaws);
    }
}
END_TEST

START_TEST(a_point_shows_that_a_later_transaction_may_be_torn)
{
    LOCKED(add_output());
    back_up();
    LOCKED(put_transaction(out->partitions));
    back_up_without_point();
    check_says(plan_of(beside(NULL, NULL)), "restores a state in which they agree");
}
END_TEST

START_TEST(an_end_in_time_leaves_the_group_of_a_single_partition)
{
    int64_t time_ms = back_up()->time_ms;
    commit(admin, "g,t,0,9");
    back_up();
    ck_assert_str_eq(restore_of(only(0, beside("until-ms", text_of(time_ms)))), "");
    ck_assert_int_eq(krc_restore_change_at(restore, 0)->new_offset, 9);
}
END_TEST

START_TEST(an_end_in_time_that_leaves_nothing_out_is_the_later_point)
{
    LOCKED(add_output(), put_transaction(out->partitions));
    int64_t time_ms = back_up()->time_ms - 1;
    be_strict();
    ck_assert_str_eq(plan_of(beside("until-ms", text_of(time_ms))), "");
}
END_TEST

/* ---- Lines that fit only with gzip ----------------------------------------------------------- */

static void write_lines(int count, int bytes)
{
    FILE *file = fopen(tempdir_path("lines"), "w");
    for (int i = 0; i < count; i++)
        fprintf(file, "{\"topic\":\"new\",\"partition\":0,\"value\":\"%0*d\"}\n", bytes, i);
    ck_assert_int_eq(fclose(file), 0);
}

START_TEST(lines_get_gzip_if_the_topic_takes_them_only_so)
{
    static const struct {
        const char *setting;
        int count, bytes, codec;
    } rows[] = {{"max.message.bytes", 3, 110000, KRC_GZIP},
                {"max.message.bytes", 1, 200000, KRC_GZIP},
                {"retention.bytes", 300, 1000, KRC_GZIP},
                {"max.message.bytes", 300, 1000, KRC_NONE}};
    struct world_topic *target;
    struct krc_batch_header first;
    LOCKED(target = world_topic("new", 1), world.batch_max = 100000);
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        LOCKED(world_recreate(target), target->setting_count = 0,
               world_set(target, rows[i].setting, "100000"));
        write_lines(rows[i].count, rows[i].bytes);
        ck_assert_str_eq(restore_of(with("jsonl", tempdir_path("lines"), NULL)), "");
        ck_assert_int_eq(krc_restore_at(restore, 0)->restored, rows[i].count);
        const struct krc_buffer *log = &target->partitions->log;
        ck_assert_int_eq(krc_batch_parse(log->data, log->len, &first, NULL), 1);
        ck_assert_int_eq(first.codec, rows[i].codec);
        ck_assert(first.codec == KRC_NONE || log->len < 100000);
    }
}
END_TEST

/* ---- A standby ------------------------------------------------------------------------------- */

static bool wants_any(void *arg, const char *name, int32_t partition)
{
    (void)arg, (void)name, (void)partition;
    return true;
}

START_TEST(a_standby_without_its_filter_is_told_that_it_is_behind)
{
    OK(krc_run_backup(config, archive, with("topic", "t", NULL), &error));
    restore_of(beside("store", tempdir_path("standby.db")));
    int64_t first = krc_restore_point_id(restore);
    LOCKED(put_plain(p0, 1));
    OK(krc_run_backup(config, archive, with("topic", "t", NULL), &error));
    for (int has_filter = 1; has_filter >= 0; has_filter--) {
        struct world_partition *p = topic_named("r.t")->partitions;
        LOCKED(snprintf(p->restore_mark, sizeof p->restore_mark, "newest %s t", text_of(first)));
        krc_options_set_filter(beside("store", tempdir_path("standby.db")),
                               has_filter ? wants_any : NULL, NULL);
        ck_assert_int_eq(strstr(restore_of(options), "not the newest point") != NULL, has_filter);
        ck_assert_int_eq(krc_restore_point_id(restore) == first, has_filter);
    }
}
END_TEST

static void delete_output(void)
{
    strcpy(out->name, "another");
}

/* A backup tries again only after this error. */
START_TEST(a_topic_that_is_deleted_before_its_settings_are_saved_is_not_found)
{
    LOCKED(add_output());
    back_up_without_point();
    LOCKED(world_fail(KRC_API_DESCRIBE_CONFIGS, -1, KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION, 2),
           awaited = KRC_API_DESCRIBE_CONFIGS, change = delete_output);
    ck_assert_int_eq(save_groups_once(admin, archive, options, &error), KRC_E_NOT_FOUND);
    ck_assert_str_eq(error.message, "topic out: it was deleted meanwhile");
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        a_purge_spoils_a_point_even_if_its_groups_have_read_those_records,
        records_that_were_gone_before_a_point_do_not_spoil_it,
        a_group_skips_nothing_that_came_after_its_point,
        no_point_has_a_group_without_the_new_topic_of_its_results,
        a_topic_that_appears_before_the_point_spoils_it_unless_it_is_empty,
        the_latest_point_is_not_whole_after_runs_that_failed_in_another_topic,
        a_point_has_the_settings_of_its_time,
        a_topic_that_is_deleted_before_its_settings_are_saved_is_not_found,
        a_run_gives_the_records_of_another_no_stricter_retention,
        holds_stay_while_another_partition_is_being_written,
        a_rejected_policy_is_reported_until_a_run_can_set_it,
        a_group_that_stays_ahead_of_a_restored_output_is_named_every_time,
        a_backup_without_points_is_incomplete_only_for_the_strict,
        a_range_is_incomplete_only_if_it_ends_inside_a_transaction,
        a_range_is_incomplete_if_it_has_a_debit_without_its_credit,
        a_point_shows_that_a_later_transaction_may_be_torn,
        an_end_in_time_leaves_the_group_of_a_single_partition,
        an_end_in_time_that_leaves_nothing_out_is_the_later_point,
        a_standby_without_its_filter_is_told_that_it_is_behind,
        lines_get_gzip_if_the_topic_takes_them_only_so};
    return run_tests("backups", tests, sizeof tests / sizeof *tests, set_up, tear_down);
}
