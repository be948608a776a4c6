/*
 * krc-admin.h: plans of resets, imports and migrations.
 */
#include "tests/support/admin_api.h"

static int reset(enum krc_reset_target target, int64_t value)
{
    return krc_admin_plan_reset(admin, "g", target, value, options, new_plan(), &error);
}

START_TEST(all_targets)
{
    static const struct {
        enum krc_reset_target target;
        int64_t value, wanted, offset;
    } rows[] = {{KRC_TO_EARLIEST, 0, 2, 2},  {KRC_TO_LATEST, 0, 10, 10},
                {KRC_TO_TIME, 9000, 10, 10}, {KRC_TO_OFFSET, 7, 7, 7},
                {KRC_TO_OFFSET, 1, 1, 2},    {KRC_TO_SHIFTED, -1, 3, 3},
                {KRC_TO_SHIFTED, -9, -5, 2}, {KRC_TO_SHIFTED, INT64_MAX, INT64_MAX, 13},
                {KRC_TO_CURRENT, 5, 4, 4}};
    serve_lock();
    put_txn(p0, 7, 3);
    world_delete(p0, 2);
    serve_unlock();
    open_admin(&admin, CLUSTER);
    commit(admin, "g,t,0,4");
    FAILS(reset(KRC_TO_OFFSET, 14), KRC_E_OUT_OF_RANGE, "beyond the end of the log, 13");
    FAILS(reset(KRC_TO_TIME, INT64_MAX), KRC_E_OUT_OF_RANGE, "in the future");
    with("rewind-only", "false", NULL);
    OK(krc_options_select(options, "t", 0, &error));
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        OK(reset(rows[i].target, rows[i].value));
        const struct krc_change *c = krc_plan_at(plan, 0);
        ck_assert_msg(krc_plan_count(plan) == 1 && c->old_offset == 4 &&
                          c->wanted_offset == rows[i].wanted && c->new_offset == rows[i].offset,
                      "row %zu: %s", i, changes());
        ck_assert(krc_plan_is_complete(plan) == (rows[i].wanted >= 2));
    }
    set("isolation.level", "read_uncommitted");
    open_admin(&admin, CLUSTER);
    OK(reset(KRC_TO_LATEST, 0));
    ck_assert_str_eq(changes(), "t-0 4>13 planned; ");
    ck_assert_str_eq(fetch(admin, "g"), "t,0,4\n\n");
}
END_TEST

START_TEST(resets_that_cannot_be_planned)
{
    open_admin(&admin, CLUSTER);
    FAILS(reset(KRC_TO_LATEST, 0), KRC_E_NOT_FOUND, "nothing to reset");
    FAILS(reset(KRC_TO_OFFSET, -1), KRC_E_INVALID, "0 or greater");
    OK(krc_options_select(options, "t", 0, &error));
    FAILS(reset(KRC_TO_SHIFTED, 1), KRC_E_INVALID, "no committed offset there");
    OK(krc_options_select(options, "t", 2, &error));
    FAILS(reset(KRC_TO_LATEST, 0), KRC_E_NOT_FOUND, "no partition t-2");
    OK(krc_options_select(options, "s", KRC_ALL_PARTITIONS, &error));
    FAILS(reset(KRC_TO_LATEST, 0), KRC_E_NOT_FOUND, "topic \"s\"");
    open_admin(&admin, STORE);
    FAILS(reset(KRC_TO_TIME, 0), KRC_E_STATE, "needs the logs");
    ck_assert_ptr_null(plan);
}
END_TEST

START_TEST(a_reset_is_applied_once_and_can_be_undone)
{
    for (unsigned store = 0; store <= STORE; store += STORE) {
        open_admin(&admin, CLUSTER | store);
        open_admin(&other, CLUSTER | store);
        OK(krc_options_select(options, "t", KRC_ALL_PARTITIONS, &error));
        OK(reset(KRC_TO_OFFSET, 3));
        FAILS(krc_admin_apply(other, plan, NULL, &error), KRC_E_INVALID, "not for this handle");
        OK(krc_admin_apply(admin, plan, NULL, &error));
        ck_assert_str_eq(changes(), "t-0 -1>3 applied; t-1 -1>3 applied; ");
        FAILS(krc_admin_apply(admin, plan, NULL, &error), KRC_E_STATE, "applied already");
        OK(reset(KRC_TO_SHIFTED, 2));
        OK(krc_admin_apply(admin, plan, NULL, &error));
        ck_assert_str_eq(fetch(other, "g"), "t,0,5\nt,1,5\n\n");
        OK(krc_admin_set_offsets(admin, krc_plan_old_offsets(plan), NULL, &error));
        OK(reset(KRC_TO_SHIFTED, 2));
        commit(other, "g,t,1,8");
        FAILS(krc_admin_apply(admin, plan, NULL, &error), KRC_E_MISMATCH, "is 8, and was 3");
        ck_assert_str_eq(fetch(other, "g"), "t,0,3\nt,1,8\n\n");
    }
}
END_TEST

START_TEST(members_that_join_after_the_plan)
{
    open_admin(&admin, CLUSTER);
    commit(admin, "g,t,0,4");
    OK(reset(KRC_TO_EARLIEST, 0));
    join_group();
    FAILS(krc_admin_apply(admin, plan, NULL, &error), KRC_E_BUSY, "m1");
    ck_assert_str_eq(changes(), "t-0 4>0 planned; t-1 -1>0 planned; ");
    OK(reset(KRC_TO_EARLIEST, 0));
    ck_assert_uint_eq(krc_group_at(krc_plan_groups(plan), 0)->member_count, 1);
}
END_TEST

START_TEST(an_import_keeps_metadata_unless_it_is_a_reset)
{
    static const char text[] =
        "{\"group\":\"g\",\"topic\":\"t\",\"partition\":0,\"offset\":10,\"metadata\":\"m\"}";
    open_admin(&admin, CLUSTER | STORE);
    FAILS(krc_admin_plan_import(admin, NULL, NULL, &plan, &error), KRC_E_INVALID, "is empty");
    for (int is_import = 0; is_import <= 1; is_import++) {
        parse(text);
        with("reset", is_import ? "false" : "true", NULL);
        OK(krc_admin_plan_import(admin, offsets, options, new_plan(), &error));
        OK(krc_admin_apply(admin, plan, NULL, &error));
        ck_assert_str_eq(fetch(admin, "g"), "t,0,10\n\n");
        ck_assert_str_eq(krc_committed_at(offsets, 0)->metadata, is_import ? "m" : "");
    }
    parse("h,t,1,2\nk,u,0,1");
    OK(krc_admin_plan_import(admin, offsets, NULL, new_plan(), &error));
    ck_assert_ptr_null(krc_plan_at(plan, 0)->warning);
    check_says(krc_plan_at(plan, 1)->warning, "no partition u-0");
    ck_assert_uint_eq(krc_committed_count(krc_plan_old_offsets(plan)), 0); /* not those of g */
}
END_TEST

START_TEST(an_import_without_the_right_to_read)
{
    world_fail(KRC_API_OFFSET_FETCH, -1, KRC_KAFKA_GROUP_AUTHORIZATION_FAILED, 1);
    open_admin(&admin, CLUSTER);
    parse("g,t,0,4");
    OK(krc_admin_plan_import(admin, offsets, NULL, &plan, &error));
    ck_assert_int_eq(krc_group_find(krc_plan_groups(plan), "g")->error.code, KRC_E_REFUSED);
    OK(krc_admin_apply(admin, plan, NULL, &error));
    ck_assert_str_eq(fetch(admin, "g"), "t,0,4\n\n");
}
END_TEST

START_TEST(an_import_while_groups_cannot_be_listed)
{
    world_fail_for_ever(KRC_API_LIST_GROUPS, -1, KRC_KAFKA_COORDINATOR_LOAD_IN_PROGRESS, 1);
    set("default.api.timeout.ms", "1000");
    open_admin(&admin, CLUSTER);
    parse("g,t,0,4\nh,t,0,5");
    OK(krc_admin_plan_import(admin, offsets, NULL, &plan, &error));
    ck_assert_int_eq(krc_group_find(krc_plan_groups(plan), "h")->error.code, KRC_E_TIMEOUT);
    OK(krc_admin_apply(admin, plan, NULL, &error));
    ck_assert_int_eq(krc_plan_at(plan, 1)->status, KRC_CHANGE_APPLIED);
}
END_TEST

/* ---- Migration ------------------------------------------------------------------------------- */

/* Topic "c.t" is a copy of t, 100 offsets later.  The source's offsets are in a store. */
static void begin_migration(void)
{
    serve_lock();
    struct world_topic *copy = world_topic("c.t", 2);
    for (int p = 0; p < 2; p++) {
        struct world_partition *from = &topic->partitions[p], *to = &copy->partitions[p];
        world_truncate(from, 0);
        put_hole(to, 100);
        world_delete(to, 100);
        for (int i = 0; i < 20; i++) {
            char value[] = {(char)('a' + i), (char)('0' + p), '\0'};
            const struct build_record record = {.value = build_text(value)};
            for (int side = 0; side < 2; side++) {
                struct world_partition *log = side == 0 ? from : to;
                struct krc_buffer bytes = {0};
                build_batch(&bytes, &(struct build_batch){.base_offset = log->end,
                                                          .base_timestamp = 1000 + i,
                                                          .max_timestamp = 1000 + i,
                                                          .records = &record,
                                                          .count = 1});
                put_bytes(log, &bytes, log->end + 1);
                krc_buffer_free(&bytes);
            }
        }
    }
    serve_unlock();
    open_admin(&admin, CLUSTER | STORE);
    open_admin(&other, CLUSTER);
    commit(admin, "old,t,0,4\nold,t,1,12");
    with("to-group", "g", "topic-prefix", "c.", NULL);
}

static int migrate(void)
{
    return krc_admin_plan_migration(admin, other, offsets, options, new_plan(), &error);
}

static size_t reported;

static void count_progress(void *arg, const struct krc_progress *progress)
{
    ck_assert(arg == &reported && progress->done == ++reported && progress->total == 2);
    ck_assert_int_eq(progress->change->new_offset, progress->change->migration->committed + 100);
}

START_TEST(a_group_is_moved)
{
    struct krc_event event;
    begin_migration();
    OK(krc_options_set(options, "map-topic", "unused=u", &error));
    krc_options_set_progress(options, count_progress, &reported);
    OK(migrate());
    ck_assert(reported == 2 && krc_plan_is_complete(plan));
    ck_assert_int_eq(krc_admin_event_next(admin, &event), 1);
    check_says(event.message, "option map-topic unused: group \"old\" has no committed offset");
    ck_assert_int_eq(krc_admin_event_next(admin, &event), 0);
    krc_admin_close(admin); /* applying needs neither the source nor the options */
    admin = NULL;
    with(NULL);
    OK(krc_admin_apply(other, plan, NULL, &error));
    ck_assert_str_eq(changes(), "c.t-0 -1>104 applied; c.t-1 -1>112 applied; ");
    const struct krc_migration *found = krc_plan_at(plan, 0)->migration;
    ck_assert_str_eq(krc_verdict_name(found->verdict), "exact");
    ck_assert(found->reprocessed == 0 && found->missing == 0 && found->error_code == KRC_OK);
    check_says(found->evidence, "found the next record in the target");
    check_says(found->json, "\"toOffset\":104,\"verdict\":\"exact\",\"committed\":true");
    ck_assert_str_eq(fetch(other, "g"), "c.t,0,104\nc.t,1,112\n\n");
}
END_TEST

START_TEST(one_handle_is_both_sides)
{
    begin_migration();
    OK(krc_admin_plan_migration(other, other, offsets, options, &plan, &error));
    ck_assert_str_eq(changes(), "c.t-0 -1>104 planned; c.t-1 -1>112 planned; ");
}
END_TEST

START_TEST(a_target_that_is_ahead_stays)
{
    begin_migration();
    OK(migrate());
    commit(other, "g,c.t,1,115"); /* after the plan was made */
    OK(krc_admin_apply(other, plan, NULL, &error));
    ck_assert_str_eq(changes(), "c.t-0 -1>104 applied; c.t-1 115>112 ahead; ");
    ck_assert(!krc_plan_is_complete(plan));
    ck_assert_str_eq(fetch(other, "g"), "c.t,0,104\nc.t,1,115\n\n");
    (void)fetch(admin, "old");
    OK(krc_options_set(options, "force", "true", &error));
    OK(migrate());
    OK(krc_admin_apply(other, plan, NULL, &error));
    ck_assert_str_eq(fetch(other, "g"), "c.t,0,104\nc.t,1,112\n\n");
}
END_TEST

static bool has_reported(void *arg)
{
    (void)arg;
    return reported == 1;
}

START_TEST(an_interrupted_migration_is_continued)
{
    krc_config_set_interrupt(config, has_reported, NULL);
    begin_migration();
    OK(krc_options_set(options, "report", tempdir_path("report"), &error));
    parse("old,t,0,4");
    OK(migrate());
    OK(krc_admin_apply(other, plan, NULL, &error));
    (void)fetch(admin, "old");
    krc_options_set_progress(options, count_progress, &reported);
    FAILS(migrate(), KRC_E_INTERRUPTED, "");
    krc_options_set_progress(options, NULL, NULL);
    reported = 0;
    OK(migrate());
    OK(krc_admin_apply(other, plan, NULL, &error));
    ck_assert_str_eq(changes(), "c.t-0 104>104 earlier; c.t-1 -1>112 applied; ");
    ck_assert(krc_plan_is_complete(plan));
}
END_TEST

START_TEST(migrations_that_find_nothing)
{
    begin_migration();
    with("topic-prefix", "none.", NULL);
    OK(migrate());
    OK(krc_admin_apply(other, plan, NULL, &error));
    ck_assert_str_eq(changes(), "none.t-0 -1>-1 not found; none.t-1 -1>-1 not found; ");
    check_says(krc_plan_at(plan, 0)->migration->evidence, "does not exist (see option map-topic)");
    ck_assert(!krc_plan_is_complete(plan) && serve_requests(KRC_API_OFFSET_COMMIT) == 0);
    ck_assert_int_eq(krc_plan_at(plan, 0)->migration->error_code, KRC_E_NOT_FOUND);
    FAILS(krc_admin_plan_migration(admin, other, offsets, with("to-group", "", NULL), new_plan(),
                                   &error),
          KRC_E_INVALID, "option to-group is empty");
    with("to-group", "g", NULL);
    parse("a,t,0,1\nb,t,0,1");
    FAILS(migrate(), KRC_E_INVALID, "cannot rename several groups");
    with(NULL);
    parse("t,0,1");
    FAILS(migrate(), KRC_E_INVALID, "name one with option to-group");
    parse("");
    FAILS(migrate(), KRC_E_NOT_FOUND, "nothing to migrate");
    open_admin(&admin, STORE);
    FAILS(migrate(), KRC_E_STATE, "the source of a migration needs the logs");
}
END_TEST

START_TEST(members_that_join_after_the_plan_are_left_alone)
{
    krc_plan *undo;
    begin_migration();
    OK(krc_options_set(options, "report", tempdir_path("report"), &error));
    OK(migrate());
    OK(krc_admin_apply(other, plan, NULL, &error));
    OK(krc_admin_plan_undo(other, tempdir_path("report"), NULL, &undo, &error));
    OK(krc_options_set(options, "skip-active", "true", &error));
    parse("old,t,0,6");
    OK(migrate());
    ck_assert(krc_plan_is_complete(plan) && krc_plan_is_complete(undo));
    join_group();
    OK(krc_admin_apply(other, plan, NULL, &error));
    ck_assert_str_eq(changes(), "c.t-0 104>106 skipped; ");
    *new_plan() = undo;
    OK(krc_admin_apply(other, plan, NULL, &error));
    ck_assert_str_eq(changes(), "c.t-0 104>-1 skipped; c.t-1 112>-1 skipped; ");
    ck_assert_str_eq(fetch(other, "g"), "c.t,0,104\nc.t,1,112\n\n");
}
END_TEST

/* A power cut has lost one write, and kept the next. */
START_TEST(a_line_after_zeros_is_written_again)
{
    begin_migration();
    OK(krc_options_set(options, "report", tempdir_path("report"), &error));
    OK(migrate());
    OK(krc_admin_apply(other, plan, NULL, &error));
    FILE *file = fopen(tempdir_path("report"), "w");
    fprintf(file, "%c%s\n%s\n", 0, krc_plan_at(plan, 0)->migration->json,
            krc_plan_at(plan, 1)->migration->json);
    ck_assert_int_eq(fclose(file), 0);
    OK(migrate());
    ck_assert_str_eq(changes(), "c.t-0 104>104 planned; c.t-1 112>112 earlier; ");
}
END_TEST

/* Asking for a topic that is missing renews the handle's metadata at once. */
static void recreate(krc_admin *seen_by, const char *name)
{
    serve_lock();
    world_recreate(world_find(build_text(name)));
    serve_unlock();
    parse("g,missing,0,0");
    OK(krc_admin_check_offsets(seen_by, offsets, NULL, &error));
}

START_TEST(a_plan_is_not_applied_to_a_recreated_topic)
{
    for (unsigned i = 0; i < 6; i++) {
        open_admin(&admin, i % 2 ? CLUSTER | STORE : CLUSTER);
        parse("g,t,0,0");
        OK(krc_options_select(with(NULL), "t", 0, &error));
        if (i < 2)
            OK(reset(KRC_TO_LATEST, 0));
        else
            OK(krc_admin_plan_import(admin, offsets, with("reset", i < 4 ? "true" : "false", NULL),
                                     new_plan(), &error));
        recreate(admin, "t");
        FAILS(krc_admin_apply(admin, plan, NULL, &error), KRC_E_MISMATCH, "topic t was recreated");
    }
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_COMMIT), 0);
}
END_TEST

START_TEST(a_migration_is_not_applied_to_a_recreated_topic)
{
    begin_migration();
    OK(migrate());
    recreate(other, "c.t");
    FAILS(krc_admin_apply(other, plan, NULL, &error), KRC_E_MISMATCH, "plan again");
}
END_TEST

static void refuse_next_commit(int32_t partition)
{
    serve_lock();
    world_fail(KRC_API_OFFSET_COMMIT, partition, KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED, 1);
    serve_unlock();
}

START_TEST(a_partly_applied_reset_is_continued)
{
    open_admin(&admin, CLUSTER);
    commit(admin, "g,t,0,4\ng,t,1,5");
    OK(reset(KRC_TO_EARLIEST, 0));
    refuse_next_commit(0);
    FAILS(krc_admin_apply(admin, plan, NULL, &error), KRC_E_REFUSED, "committed of it: t-1");
    ck_assert_str_eq(changes(), "t-0 4>0 planned; t-1 5>0 applied; ");
    OK(krc_admin_apply(admin, plan, NULL, &error));
    ck_assert_str_eq(changes(), "t-0 4>0 applied; t-1 5>0 applied; ");
    ck_assert_str_eq(fetch(admin, "g"), "t,0,0\nt,1,0\n\n");
}
END_TEST

START_TEST(a_partly_applied_migration_is_reported)
{
    begin_migration();
    OK(krc_options_set(options, "report", tempdir_path("report"), &error));
    OK(migrate());
    refuse_next_commit(1);
    FAILS(krc_admin_apply(other, plan, NULL, &error), KRC_E_REFUSED, "committed of it: c.t-0");
    ck_assert_str_eq(changes(), "c.t-0 -1>104 applied; c.t-1 -1>112 planned; ");
    OK(migrate());
    ck_assert_str_eq(changes(), "c.t-0 104>104 earlier; c.t-1 -1>112 planned; ");
}
END_TEST

START_TEST(the_command_prints_the_lines_of_a_partly_applied_migration)
{
    char kept[4096], printed[sizeof kept] = "";
    begin_migration();
    OK(migrate());
    refuse_next_commit(1);
    FAILS(krc_admin_apply(other, plan, NULL, &error), KRC_E_REFUSED, "committed of it: c.t-0");
    snprintf(kept, sizeof kept, "%s\n%s\n", krc_plan_at(plan, 0)->migration->json,
             krc_plan_at(plan, 1)->migration->json);
    FILE *out = fmemopen(printed, sizeof printed, "w");
    ck_assert_ptr_nonnull(out);
    krc_plan_print_json(plan, out);
    ck_assert_int_eq(fclose(out), 0);
    ck_assert_str_eq(printed, kept);
}
END_TEST

START_TEST(a_report_does_not_stand_for_deleted_offsets)
{
    begin_migration();
    OK(krc_options_set(options, "report", tempdir_path("report"), &error));
    for (unsigned store = 0; store <= STORE; store += STORE) {
        open_admin(&other, CLUSTER | store);
        OK(migrate());
        OK(krc_admin_apply(other, plan, NULL, &error));
        OK(krc_admin_delete_group(other, "g", NULL, &error));
        OK(migrate());
        OK(krc_admin_apply(other, plan, NULL, &error));
        ck_assert_str_eq(changes(), "c.t-0 -1>104 applied; c.t-1 -1>112 applied; ");
    }
}
END_TEST

START_TEST(the_lists_of_a_plan_outlive_applying_it)
{
    begin_migration();
    commit(other, "g,c.t,0,101");
    (void)fetch(admin, "old");
    OK(migrate());
    const krc_committed_list *old = krc_plan_old_offsets(plan);
    const krc_group_list *before = krc_plan_groups(plan);
    OK(krc_admin_apply(other, plan, NULL, &error));
    ck_assert_str_eq(krc_group_at(before, 0)->id, "g");
    OK(krc_admin_set_offsets(other, old, NULL, &error));
    ck_assert_str_eq(fetch(other, "g"), "c.t,0,101\nc.t,1,112\n\n");
}
END_TEST

START_TEST(a_plan_knows_its_handle)
{
    open_admin(&admin, STORE);
    parse("g,t,0,4");
    OK(krc_admin_plan_import(admin, offsets, NULL, &plan, &error));
    for (int i = 0; i < 20; i++) { /* malloc reuses the address */
        open_admin(&admin, STORE);
        FAILS(krc_admin_apply(admin, plan, NULL, &error), KRC_E_INVALID, "not for this handle");
    }
    FAILS(krc_admin_apply(admin, NULL, NULL, &error), KRC_E_INVALID, "no plan");
}
END_TEST

static void check_note(const char *says)
{
    struct krc_event event;
    ck_assert_int_eq(krc_admin_event_next(admin, &event), 1);
    check_says(event.message, says);
    ck_assert_int_eq(krc_admin_event_next(admin, &event), 0);
}

START_TEST(a_source_that_may_still_commit)
{
    open_admin(&admin, CLUSTER);
    open_admin(&other, STORE);
    with("same-offsets", "true", NULL);
    commit(admin, "g,t,0,4");
    serve_lock();
    p0->is_pending = true;
    serve_unlock();
    (void)fetch(admin, "g");
    OK(migrate());
    check_note("t-0: a newer commit is pending");
    serve_lock();
    p0->is_pending = false;
    serve_unlock();
    join_group();
    (void)fetch(admin, "g");
    OK(migrate());
    check_note("group g has 1 active members");
    parse("g,t,0,4");
    OK(migrate());
    check_note("group g has 1 active members");
}
END_TEST

START_TEST(a_topic_that_we_may_not_describe)
{
    serve_lock();
    world_topic("hid", 1)->error_code = KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED;
    serve_unlock();
    open_admin(&admin, CLUSTER);
    commit(admin, "g,t,0,4");
    parse("g,hid,0,0");
    FAILS(krc_admin_set_offsets(admin, offsets, NULL, &error), KRC_E_REFUSED, "grant Read");
    FAILS(krc_admin_plan_import(admin, offsets, with("reset", "true", NULL), &plan, &error),
          KRC_E_REFUSED, "grant Read");
    for (int32_t partition = KRC_ALL_PARTITIONS; partition <= 0; partition++) {
        OK(krc_options_select(with(NULL), "hid", partition, &error));
        FAILS(reset(KRC_TO_LATEST, 0), KRC_E_REFUSED, "grant Read");
        FAILS(krc_admin_fetch_offsets(admin, "g", options, NULL, NULL, &error), KRC_E_REFUSED,
              "grant Describe");
    }
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {all_targets,
                                  resets_that_cannot_be_planned,
                                  a_reset_is_applied_once_and_can_be_undone,
                                  members_that_join_after_the_plan,
                                  an_import_keeps_metadata_unless_it_is_a_reset,
                                  an_import_without_the_right_to_read,
                                  an_import_while_groups_cannot_be_listed,
                                  a_group_is_moved,
                                  one_handle_is_both_sides,
                                  a_target_that_is_ahead_stays,
                                  an_interrupted_migration_is_continued,
                                  migrations_that_find_nothing,
                                  members_that_join_after_the_plan_are_left_alone,
                                  a_line_after_zeros_is_written_again,
                                  a_plan_is_not_applied_to_a_recreated_topic,
                                  a_migration_is_not_applied_to_a_recreated_topic,
                                  a_partly_applied_reset_is_continued,
                                  a_partly_applied_migration_is_reported,
                                  the_command_prints_the_lines_of_a_partly_applied_migration,
                                  a_report_does_not_stand_for_deleted_offsets,
                                  the_lists_of_a_plan_outlive_applying_it,
                                  a_plan_knows_its_handle,
                                  a_source_that_may_still_commit,
                                  a_topic_that_we_may_not_describe};
    return run_tests("krc-admin.h: plans", tests, sizeof tests / sizeof *tests, setup, teardown);
}
