/*
 * Restore points of the scripted cluster, which has no group log.
 */
#include <unistd.h>

#include "backup/back_up.h"
#include "backup/points/point.h"
#include "backup/points/recorder.h"
#include "archive/commit.h"
#include "store_tables/snapshot.h"
#include "tests/support/broker_produce.h"
#include "tests/support/admin_api.h"
#include "protocol/apis.h"

static char archive[256];
static krc_restore *restore;
static krc_restore_point_list *points;

#define LOCKED(...) (serve_lock(), __VA_ARGS__, serve_unlock())

static void (*tell_ports)(enum krc_api_name api, void *response);

/* Producer 7 may be described. */
static void list_ongoing(enum krc_api_name api, void *response)
{
    static struct krc_listed_transaction listed = {
        {(const uint8_t *)"x", 1}, 7, {(const uint8_t *)"Ongoing", 7}};
    tell_ports(api, response);
    if (api == KRC_API_LIST_TRANSACTIONS)
        *(struct krc_list_transactions_response *)response =
            (struct krc_list_transactions_response){.transactions = &listed, 1};
}

static void set_up(void)
{
    setup();
    LOCKED(world.takes_records = true, tell_ports = world.edit, world.edit = list_ongoing);
    open_admin(&admin, CLUSTER);
    commit(admin, "g,t,0,3");
    snprintf(archive, sizeof archive, "%s", tempdir_path("archive"));
}

static void tear_down(void)
{
    krc_restore_free(restore);
    krc_restore_point_list_free(points);
    teardown();
}

/* Returns the latest point. */
static const struct krc_restore_point *back_up_until(bool (*stop)(void *arg))
{
    static const struct krc_replay_partition parts[] = {{"t", 0, KRC_EARLIEST, KRC_NO_END},
                                                        {"t", 1, KRC_EARLIEST, KRC_NO_END}};
    const krc_replay_options backup = {archive,
                                       KRC_REPLAY_SEGMENT,
                                       .jobs = 1,
                                       .new_history = true,
                                       .follow = stop != NULL,
                                       .partitions = parts,
                                       .partition_count = 2,
                                       .stop = stop};
    OK(krc_back_up(config, &backup, NULL, &error));
    krc_restore_point_list_free(points);
    OK(krc_list_points(config, archive, NULL, &points, &error));
    return krc_restore_point_at(points, krc_restore_point_count(points) - 1);
}

static const struct krc_restore_point *back_up(void)
{
    return back_up_until(NULL);
}

static int plan_with(const char *name, const char *value)
{
    krc_restore_free(restore);
    return krc_admin_plan_restore(
        admin, with("log-dir", archive, "map-topic", "t=new", name, value, NULL), &restore, &error);
}

/* Of the first, the second and so on. */
static const char *id_of(size_t number)
{
    static char id[24];
    snprintf(id, sizeof id, "%lld", (long long)krc_restore_point_at(points, number - 1)->id);
    return id;
}

static const char *flaw(void)
{
    const struct krc_finding *f;
    for (size_t i = 0; (f = krc_restore_finding_at(restore, i)) != NULL; i++)
        if (f->severity > KRC_FINDING_UNPROVEN)
            return f->message;
    return "";
}

static void check_restored(int64_t records, int64_t offset)
{
    OK(krc_admin_restore(admin, restore, NULL, &error));
    ck_assert_int_eq(krc_restore_at(restore, 0)->restored, records);
    ck_assert_int_eq(krc_restore_change_at(restore, 0)->new_offset, offset);
}

START_TEST(an_earlier_point_has_its_own_records_and_groups)
{
    char time[24];
    snprintf(time, sizeof time, "@%lld", (long long)back_up()->time_ms);
    int64_t first = back_up()->id;
    ck_assert_uint_eq(krc_restore_point_count(points), 1);
    LOCKED(put_txn(p0, 8, 5), put_commit(p0, 8), p0->committed = 12);
    ck_assert(back_up()->is_consistent && krc_restore_point_count(points) == 2);
    OK(plan_with(NULL, NULL));
    ck_assert_str_eq(flaw(), "");
    FAILS(plan_with("point", "3"), KRC_E_NOT_FOUND, "no such restore point");
    FAILS(plan_with("point", "@5"), KRC_E_NOT_FOUND, "no such restore point");
    OK(plan_with("point", time));
    ck_assert_int_eq(krc_restore_point_id(restore), first);
    check_restored(10, 3);
}
END_TEST

START_TEST(the_loss_of_the_newest_point_is_named)
{
    back_up();
    commit(admin, "g,t,0,9");
    const struct krc_point_name name = krc_point_name(back_up()->id);
    ck_assert_int_eq(unlink(tempdir_path("archive/%s", name.text)), 0);
    OK(plan_with("point", "latest"));
    check_says(flaw(), name.text);
    OK(plan_with("point", id_of(1)));
    ck_assert_str_eq(flaw(), "");
}
END_TEST

START_TEST(an_end_in_time_takes_groups_back)
{
    char time[24];
    snprintf(time, sizeof time, "%lld", (long long)back_up()->time_ms);
    commit(admin, "g,t,0,9");
    back_up();
    OK(plan_with("until-ms", time));
    check_restored(10, 3);
}
END_TEST

static void commit_behind_an_open_transaction(void)
{
    LOCKED(put_txn(p0, 7, 1), put_txn(p0, 8, 100), put_abort(p0, 8), put_txn(p0, 8, 5),
           put_txn(p1, 8, 5), put_txn(p0, 7, 1), put_commit(p0, 8), put_commit(p1, 8),
           put_plain(p0, 2));
}

START_TEST(a_run_to_the_end_keeps_what_is_behind_an_open_transaction)
{
    commit_behind_an_open_transaction();
    ck_assert(back_up()->is_consistent);
    OK(plan_with("point", "none"));
    check_says(flaw(), id_of(1));
    check_says(flaw(), "restores a state in which they agree");
    for (int i = 0; i < 2; i++) {
        OK(i == 0 ? plan_with(NULL, NULL) : plan_with("point", id_of(1)));
        ck_assert_str_eq(flaw(), "");
        check_restored(17, 3);
    }
    LOCKED(put_abort(p0, 7));
    char *wanted = strdup(world_committed_text(p0, 0));
    ck_assert_str_eq(world_committed_text(&world.topics[1].partitions[0], 0), wanted);
    free(wanted);
}
END_TEST

/* The groups are saved after the first point was taken. */
static bool commit_late(void *arg)
{
    static bool is_committed;
    (void)arg;
    bool has_point = access(tempdir_path("archive/" KRC_POINTS), F_OK) == 0;
    ck_assert(is_committed || !has_point);
    if (!is_committed && access(tempdir_path("archive/krc-topics/t.json"), F_OK) == 0)
        LOCKED(put_commit(p0, 7), is_committed = true);
    return has_point;
}

START_TEST(a_follower_publishes_a_point_only_when_it_has_its_records)
{
    commit_behind_an_open_transaction();
    ck_assert(back_up_until(commit_late)->is_consistent);
    OK(plan_with("point", "latest"));
    check_restored(19, 3);
}
END_TEST

START_TEST(a_hidden_producer_with_an_open_transaction_proves_nothing)
{
    LOCKED(put_txn(p0, 9, 1), put_txn(p1, 9, 1), put_commit(p1, 9));
    ck_assert_ptr_null(back_up());
    OK(plan_with(NULL, NULL));
    check_says(flaw(), "no restore point");
}
END_TEST

START_TEST(a_point_belongs_to_its_history)
{
    back_up();
    LOCKED(world_truncate(p0, 0), world_lead(p0, p0->leader), put_plain(p0, 12));
    back_up();
    ck_assert_uint_eq(krc_restore_point_count(points), 2);
    OK(plan_with("point", id_of(1)));
    ck_assert_int_eq(krc_restore_at(restore, 0)->records, 10);
    OK(plan_with("point", id_of(2)));
    LOCKED(world_recreate(world.topics), put_plain(p0, 20));
    back_up();
    OK(plan_with("point", id_of(2)));
    ck_assert_int_eq(krc_restore_at(restore, 0)->records, 12);
}
END_TEST

START_TEST(compaction_beside_later_records_spoils_the_proof)
{
    LOCKED(world.topics->cleanup = "compact", put_hole(p0, 3), put_plain(p0, 1), put_txn(p0, 7, 1));
    check_says(back_up()->reason, "compaction may have replaced records of t-0");
    OK(plan_with("point", "latest"));
    check_says(flaw(), "may not be consistent");
    ck_assert(back_up()->is_consistent);
}
END_TEST

START_TEST(a_tombstone_that_may_have_come_and_gone_is_named_for_good)
{
    LOCKED(world.topics->cleanup = "compact", world.topics->setting_count = 2,
           world.topics->settings[0] = (struct world_setting){"delete.retention.ms", "86400000"},
           world.topics->settings[1] = (struct world_setting){"cleanup.policy", "compact"});
    back_up();
    LOCKED(put_hole(p0, 1), put_plain(p0, 1));
    back_up();
    LOCKED(stpcpy(world.topics->settings[0].value, "0"), put_plain(p0, 1));
    back_up();
    OK(plan_with("point", "latest"));
    ck_assert_str_eq(flaw(), "");
    LOCKED(put_hole(p0, 1));
    for (int i = 0; i < 2; i++) {
        LOCKED(put_plain(p0, 1));
        back_up();
        OK(plan_with(i == 0 ? "point" : NULL, "latest"));
        check_says(flaw(), "may get back keys that were deleted");
    }
}
END_TEST

static int purges_left;

/* Between two looks, an application writes records and purges them. */
static void purge_between_looks(enum krc_api_name api, void *response)
{
    list_ongoing(api, response);
    if (api == KRC_API_LIST_TRANSACTIONS && purges_left-- > 0) {
        put_plain(p0, 2);
        world_delete(p0, p0->end);
    }
}

static bool covers_first(void *arg, const struct krc_partition *partition)
{
    (void)arg;
    return partition->partition == 0;
}

START_TEST(a_point_is_taken_anew_if_a_purge_overtakes_it)
{
    struct krc_recorder *r;
    back_up();
    OK(krc_recorder_new(
        &r, config, (struct krc_recorder_options){archive, true, .covers = covers_first}, &error));
    LOCKED(world.edit = purge_between_looks, purges_left = 5);
    OK(krc_recorder_take(r, &error));
    krc_recorder_note(r, &(struct krc_durable){"t", 0, .history = 1, .to = 20});
    ck_assert_int_eq(krc_recorder_publish(r, &error), KRC_POINT_PROVEN);
    LOCKED(purges_left = 1000);
    FAILS(krc_recorder_take(r, &error), KRC_E_OUT_OF_RANGE, "of t-0 are deleted faster");
    krc_recorder_free(r);
}
END_TEST

START_TEST(a_point_that_lacks_a_denied_topic_is_not_proven)
{
    struct krc_recorder *r;
    back_up();
    LOCKED(world_topic("secret", 1), world.denies_cluster = true); /* a proven point would stay */
    OK(krc_recorder_new(
        &r, config, (struct krc_recorder_options){archive, true, .covers = covers_first}, &error));
    krc_recorder_note(r, &(struct krc_durable){"t", 0, .history = 1, .to = 10});
    OK(krc_recorder_take(r, &error));
    LOCKED(world.topics[1].error_code = KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED,
           world.topics[1].count = 0);
    for (int i = 0; i < 2; i++) /* the first may have the old list of topics */
        (void)!krc_recorder_take(r, &error);
    ck_assert_int_eq(krc_recorder_publish(r, &error), KRC_POINT_UNPROVEN);
    check_says(error.message, "it lacks topic secret: grant");
    krc_recorder_free(r);
}
END_TEST

/* Returns what a member's point comes to, if the journal ends with this commit of epoch 0. */
static int publish_after_commit(int64_t offset, enum krc_files_state files)
{
    const struct krc_stored row = {offset, .history = 1,
                                   .account = {.to = offset, .delivered = offset}};
    struct krc_commit_object c = krc_no_commit(NULL, "t", 0);
    struct krc_store *store;
    struct krc_recorder *r;
    OK(krc_storage_open_directory(&c.storage, archive, &error));
    OK(krc_commit_read_newest(&c, &error));
    krc_commit_free(&c);
    OK(krc_store_open_in_memory(&store, archive, &error));
    OK(krc_store_begin(store, &error));
    OK(krc_store_end(store, krc_store_put(store, "g", "t", 0, &row, &error), &error));
    OK(krc_snapshot_take(store, &(struct krc_snapshot_key){"g", "t", 0}, &c.state, &error));
    OK(krc_commit_append(&c, files, &error));
    OK(krc_recorder_new(&r, config,
                        (struct krc_recorder_options){archive, true, covers_first, .group = "g"},
                        &error));
    OK(krc_recorder_take(r, &error));
    int outcome = krc_recorder_publish(r, &error);
    krc_recorder_free(r);
    krc_store_close(store);
    krc_commit_free(&c);
    krc_storage_close(c.storage);
    return outcome;
}

START_TEST(a_member_trusts_only_published_commits_of_the_present_log)
{
    back_up();
    commit(admin, "g,t,0,10");
    ck_assert_int_eq(publish_after_commit(9, KRC_FILES_PUBLISHED), KRC_POINT_NONE);
    ck_assert_int_eq(publish_after_commit(10, KRC_FILES_UPLOADED), KRC_POINT_NONE);
    LOCKED(world_lead(p0, p0->leader));
    ck_assert_int_eq(publish_after_commit(10, KRC_FILES_PUBLISHED), KRC_POINT_PROVEN);
    LOCKED(world_truncate(p0, 0), world_lead(p0, p0->leader), put_plain(p0, 8));
    ck_assert_int_eq(publish_after_commit(10, KRC_FILES_PUBLISHED), KRC_POINT_NONE);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {an_earlier_point_has_its_own_records_and_groups,
                                  an_end_in_time_takes_groups_back,
                                  the_loss_of_the_newest_point_is_named,
                                  a_run_to_the_end_keeps_what_is_behind_an_open_transaction,
                                  a_follower_publishes_a_point_only_when_it_has_its_records,
                                  a_hidden_producer_with_an_open_transaction_proves_nothing,
                                  a_point_belongs_to_its_history,
                                  compaction_beside_later_records_spoils_the_proof,
                                  a_tombstone_that_may_have_come_and_gone_is_named_for_good,
                                  a_point_is_taken_anew_if_a_purge_overtakes_it,
                                  a_point_that_lacks_a_denied_topic_is_not_proven,
                                  a_member_trusts_only_published_commits_of_the_present_log};
    return run_tests("points", tests, sizeof tests / sizeof *tests, set_up, tear_down);
}
