/*
 * krc-admin.h: the handle, options, groups, offsets and lag.
 */
#include "tests/support/admin_api.h"

START_TEST(a_handle_needs_one_source_or_a_store)
{
    set("log.dirs", LOGS);
    FAILS(krc_admin_open(&admin, config, &error), KRC_E_INVALID, "two sources");
    set("log.dirs", "");
    set("bootstrap.servers", "");
    FAILS(krc_admin_open(&admin, config, &error), KRC_E_INVALID, "no groups to work on");
    ck_assert_ptr_null(admin);
    ck_assert_int_eq(krc_admin_open(&admin, config, NULL), KRC_E_INVALID);
    open_admin(&admin, STORE);
    FAILS(krc_admin_fetch_offsets(admin, NULL, NULL, &offsets, &groups, &error), KRC_E_NOT_FOUND,
          "offsets.db");
    ck_assert(offsets == NULL && groups == NULL && krc_committed_at(offsets, 0) == NULL);
}
END_TEST

START_TEST(options_are_checked)
{
    krc_lag_list *lags;
    FAILS(krc_options_set(options, "exakt", "true", &error), KRC_E_INVALID, "nearest is \"exact\"");
    FAILS(krc_options_set(options, "?", "", &error), KRC_E_INVALID, "unknown option \"?\"");
    FAILS(krc_options_set(options, "exact", "1", &error), KRC_E_INVALID, "must be true or false");
    FAILS(krc_options_set(options, "unread-max", "0", &error), KRC_E_INVALID, "from 1 to");
    FAILS(krc_options_set(options, "window-ms", "1s", &error), KRC_E_INVALID, "must be a number");
    FAILS(krc_options_set(options, "map-topic", "a", &error), KRC_E_INVALID,
          "option map-topic \"a\": use OLD=NEW");
    FAILS(krc_options_select(options, "a b", 0, &error), KRC_E_INVALID, "a b");
    FAILS(krc_options_select(options, "t", -2, &error), KRC_E_INVALID, "partition -2");
    open_admin(&admin, CLUSTER);
    OK(krc_options_set_label(with("force", "true", NULL), "force", "-f", &error));
    FAILS(krc_admin_measure_lag(admin, NULL, options, &lags, &error), KRC_E_INVALID,
          "krc_admin_measure_lag does not use -f");
    FAILS(krc_admin_measure_lag(admin, NULL, with("exact", "true", "read-max", "5", NULL), &lags,
                                &error),
          KRC_E_INVALID, "exclude each other");
}
END_TEST

START_TEST(lists_and_their_text)
{
    const struct krc_uuid id = {{1}};
    const char *text;
    krc_committed_list *list = krc_committed_list_new();
    OK(krc_committed_put_full(list, "g\n", "t", 1, 7, 3, "note", &id, &error));
    OK(krc_committed_put(list, "a", "t", 0, 5, &error));
    FAILS(krc_committed_put(list, "a", "t", 0, 6, &error), KRC_E_INVALID, "already has t-0");
    FAILS(krc_committed_put(list, "a", "t", -1, 6, &error), KRC_E_INVALID, "0 or greater");
    FAILS(krc_committed_put(list, NULL, "t", 0, 6, &error), KRC_E_INVALID, "needs a group");
    FAILS(krc_committed_to_text(list, KRC_TEXT_CSV_ONE_GROUP, NULL, &text, &error), KRC_E_INVALID,
          "several groups");
    OK(krc_committed_to_text(list, KRC_TEXT_CSV, with("printable", "true", NULL), &text, &error));
    ck_assert_str_eq(text, "a,t,0,5\ng\\x0a,t,1,7\n\n");
    OK(krc_committed_to_text(list, KRC_TEXT_JSON, NULL, &text, &error));
    parse(text);
    krc_committed_list_free(list);
    list = krc_committed_list_new();
    OK(krc_committed_put_from(list, offsets, 1, &error));
    FAILS(krc_committed_put_from(list, offsets, 2, &error), KRC_E_INVALID, "no row 2");
    const struct krc_committed *row = krc_committed_find(list, "g\n", "t", 1);
    ck_assert(row->offset == 7 && row->leader_epoch == 3 && row->topic_id.bytes[0] == 1);
    ck_assert_str_eq(row->metadata, "note");
    krc_committed_list_free(list);
    FAILS(krc_committed_from_text(&list, "t,x,1", 5, NULL, &error), KRC_E_INVALID, "line 1");
    ck_assert_ptr_null(list);
}
END_TEST

START_TEST(set_fetch_and_delete)
{
    static const unsigned places[] = {CLUSTER, STORE, STORE | CLUSTER};
    for (size_t i = 0; i < sizeof places / sizeof *places; i++) {
        open_admin(&admin, places[i]);
        commit(admin, "g,t,0,4\ng,t,1,99");
        ck_assert_str_eq(fetch(admin, "g"), "t,0,4\nt,1,99\n\n");
        krc_committed_list *one = krc_committed_list_new();
        OK(krc_committed_put(one, "g", "t", 1, -1, &error));
        FAILS(krc_admin_set_offsets(admin, one, NULL, &error), KRC_E_INVALID, "has no offset");
        OK(krc_admin_delete_offsets(admin, one, NULL, &error));
        ck_assert_str_eq(fetch(admin, NULL), "g,t,0,4\n\n");
        OK(krc_committed_put(one, "h", "t", 1, -1, &error));
        FAILS(krc_admin_delete_offsets(admin, one, NULL, &error), KRC_E_INVALID, "several groups");
        krc_committed_list_free(one);
        OK(krc_admin_delete_group(admin, "g", NULL, &error));
        ck_assert_str_eq(fetch(admin, NULL), "\n");
    }
    FAILS(krc_admin_delete_group(admin, "g", NULL, &error), KRC_E_NOT_FOUND, "has no group g");
    open_admin(&admin, CLUSTER);
    world_fail(KRC_API_DELETE_GROUPS, -1, KRC_KAFKA_GROUP_ID_NOT_FOUND, 1);
    FAILS(krc_admin_delete_group(admin, "g", NULL, &error), KRC_E_NOT_FOUND, "GROUP_ID_NOT_FOUND");
}
END_TEST

START_TEST(a_cluster_refuses_what_is_not_safe)
{
    open_admin(&admin, CLUSTER);
    parse("t,0,4");
    FAILS(krc_admin_set_offsets(admin, offsets, NULL, &error), KRC_E_INVALID,
          "t-0 has no group: name one with option group");
    parse("g,t,2,4");
    FAILS(krc_admin_set_offsets(admin, offsets, NULL, &error), KRC_E_NOT_FOUND, "no partition t-2");
    parse("{\"group\":\"g\",\"topic\":\"t\",\"partition\":0,\"offset\":1,"
          "\"topicId\":\"BBBBBBBBBBBBBBBBBBBBBA\"}");
    FAILS(krc_admin_set_offsets(admin, offsets, NULL, &error), KRC_E_MISMATCH, "it was recreated");
    join_group();
    parse("g,t,0,4");
    FAILS(krc_admin_set_offsets(admin, offsets, NULL, &error), KRC_E_BUSY, "m1");
    FAILS(krc_admin_delete_offsets(admin, offsets, NULL, &error), KRC_E_BUSY, "m1");
    FAILS(krc_admin_delete_group(admin, "g", NULL, &error), KRC_E_BUSY, "m1");
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_COMMIT), 0);
}
END_TEST

START_TEST(groups_of_a_cluster)
{
    join_group();
    open_admin(&admin, CLUSTER);
    OK(krc_admin_describe_groups(admin, NULL, NULL, &groups, &error));
    krc_admin_close(admin); /* the list stays valid */
    admin = NULL;
    const struct krc_group *g = krc_group_find(groups, "g");
    ck_assert(krc_group_count(groups) == 1 && krc_group_at(groups, 0) == g);
    ck_assert_str_eq(krc_group_member(g, 0)->client_id, "m1");
    ck_assert_ptr_eq(krc_group_owner(g, "t", 1), krc_group_member(g, 0));
    ck_assert_ptr_null(krc_group_member(g, 1));
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_FETCH), 0);
}
END_TEST

START_TEST(the_error_of_one_group_is_not_lost)
{
    join_group();
    world_fail(KRC_API_OFFSET_FETCH, -1, KRC_KAFKA_GROUP_AUTHORIZATION_FAILED, 2);
    open_admin(&admin, CLUSTER);
    FAILS(krc_admin_fetch_offsets(admin, NULL, NULL, &offsets, NULL, &error), KRC_E_REFUSED,
          "group g");
    OK(krc_admin_fetch_offsets(admin, NULL, NULL, &offsets, &groups, &error));
    ck_assert_int_eq(krc_group_at(groups, 0)->error.code, KRC_E_REFUSED);
}
END_TEST

START_TEST(a_log_directory_is_only_read)
{
    open_admin(&admin, LOG_DIR);
    OK(krc_admin_describe_groups(admin, NULL, NULL, &groups, &error));
    ck_assert_str_eq(krc_group_find(groups, "modern")->type, "consumer");
    ck_assert_str_eq(krc_group_find(groups, "billing")->state, "Empty");
    check_says(fetch(admin, "billing"), "txns,1,33\n");
    FAILS(krc_admin_set_offsets(admin, offsets, NULL, &error), KRC_E_STATE, "log directory");
    FAILS(krc_admin_delete_offsets(admin, offsets, NULL, &error), KRC_E_STATE, "log directory");
    FAILS(krc_admin_delete_group(admin, "billing", NULL, &error), KRC_E_STATE, "log directory");
    FAILS(krc_admin_plan_import(admin, offsets, NULL, &plan, &error), KRC_E_STATE, "log directory");
    FAILS(krc_admin_plan_reset(admin, "billing", KRC_TO_LATEST, 0, NULL, &plan, &error),
          KRC_E_STATE, "log directory");
}
END_TEST

START_TEST(a_store_of_another_cluster)
{
    open_admin(&admin, STORE | LOG_DIR);
    commit(admin, "g,txns,0,4");
    OK(krc_admin_describe_groups(admin, "g", NULL, &groups, &error));
    ck_assert_ptr_null(krc_group_at(groups, 0)->state);
    open_admin(&admin, STORE | CLUSTER);
    parse("g,t,0,4");
    FAILS(krc_admin_set_offsets(admin, offsets, NULL, &error), KRC_E_MISMATCH,
          "another store or group");
    FAILS(krc_admin_plan_import(admin, offsets, NULL, &plan, &error), KRC_E_MISMATCH,
          "another store or group");
}
END_TEST

START_TEST(lag_and_ranges_whatever_the_isolation_level)
{
    krc_lag_list *lags;
    serve_lock();
    put_txn(p0, 7, 3);
    put_abort(p0, 7);
    put_txn(p0, 8, 2);
    serve_unlock();
    set("isolation.level", "read_uncommitted");
    open_admin(&admin, CLUSTER);
    parse("a,t,0,4\nb,t,0,10\nb,t,1,11\nb,u,0,1");
    OK(krc_admin_measure_lag(admin, offsets, with("exact", "true", NULL), &lags, &error));
    const struct krc_lag *lag = krc_lag_at(lags, 0);
    ck_assert(lag->offsets == 10 && lag->records == 6 && lag->undecided == 2);
    ck_assert_int_eq(krc_lag_find(lags, "b", "t", 0)->offsets, 0);
    ck_assert_int_eq(krc_lag_find(lags, "b", "t", 1)->range, KRC_BEYOND_END);
    ck_assert_int_eq(krc_lag_at(lags, 3)->error.code, KRC_E_NOT_FOUND);
    ck_assert(krc_lag_count(lags) == 4 && krc_lag_find(lags, "a", "t", 1) == NULL);
    krc_lag_list_free(lags);
    OK(krc_admin_check_offsets(admin, offsets, NULL, &error));
    ck_assert_str_eq(krc_range_name(krc_committed_at(offsets, 2)->range), "beyond the end");
    ck_assert_int_eq(krc_committed_at(offsets, 2)->nearest_offset, 10);
    open_admin(&admin, STORE);
    FAILS(krc_admin_measure_lag(admin, offsets, NULL, &lags, &error), KRC_E_STATE,
          "needs the logs");
    FAILS(krc_admin_check_offsets(admin, offsets, NULL, &error), KRC_E_STATE, "needs the logs");
}
END_TEST

static int error_of_lag(size_t i)
{
    krc_lag_list *lags;
    OK(krc_admin_measure_lag(admin, offsets, NULL, &lags, &error));
    int code = krc_lag_at(lags, i)->error.code;
    krc_lag_list_free(lags);
    return code;
}

START_TEST(a_handle_sees_topics_come_and_go)
{
    open_admin(&admin, CLUSTER);
    parse("g,u,0,0\ng,v,0,0");
    ck_assert_int_eq(error_of_lag(0), KRC_E_NOT_FOUND);
    serve_lock();
    world_topic("u", 1);
    serve_unlock();
    ck_assert_int_eq(error_of_lag(0), KRC_OK);
    serve_lock();
    world.is_hidden = true;
    serve_unlock();
    ck_assert_int_eq(error_of_lag(0), KRC_E_NOT_FOUND);
}
END_TEST

static bool at_once(void *arg)
{
    (void)arg;
    return true;
}

START_TEST(calls_end_in_time_and_on_request)
{
    serve_hold(KRC_API_METADATA);
    set("default.api.timeout.ms", "100");
    open_admin(&admin, CLUSTER);
    FAILS(krc_admin_describe_groups(admin, "g", NULL, &groups, &error), KRC_E_TIMEOUT,
          "did not answer");
    set("default.api.timeout.ms", "60000");
    krc_config_set_interrupt(config, at_once, NULL);
    open_admin(&admin, CLUSTER);
    parse("g,t,0,1");
    FAILS(krc_admin_plan_import(admin, offsets, NULL, &plan, &error), KRC_E_INTERRUPTED, "");
}
END_TEST

START_TEST(selected_offsets)
{
    open_admin(&admin, CLUSTER);
    commit(admin, "g,t,0,4\ng,t,1,5");
    for (size_t count = 1; count <= 2; count++) {
        krc_committed_list_free(offsets);
        OK(krc_options_select(options, "t", count == 1 ? 1 : KRC_ALL_PARTITIONS, &error));
        OK(krc_admin_fetch_offsets(admin, "g", options, &offsets, NULL, &error));
        ck_assert(krc_committed_count(offsets) == count &&
                  krc_committed_find(offsets, "g", "t", 1));
    }
    FAILS(krc_admin_describe_groups(admin, "g", options, &groups, &error), KRC_E_INVALID,
          "not use");
    FAILS(krc_admin_check_offsets(admin, offsets, options, &error), KRC_E_INVALID, "not use");
    FAILS(krc_admin_set_offsets(admin, offsets, options, &error), KRC_E_INVALID, "not use");
    FAILS(krc_admin_delete_offsets(admin, offsets, options, &error), KRC_E_INVALID, "not use");
    FAILS(krc_admin_delete_group(admin, "g", options, &error), KRC_E_INVALID, "not use");
    FAILS(krc_admin_apply(admin, NULL, options, &error), KRC_E_INVALID, "not use");
    OK(krc_options_select(options, "typo", KRC_ALL_PARTITIONS, &error));
    FAILS(krc_admin_fetch_offsets(admin, "g", options, NULL, NULL, &error), KRC_E_NOT_FOUND,
          "topic typo has no committed offset");
}
END_TEST

START_TEST(null_is_safe)
{
    const char *text, *empty;
    FAILS(krc_options_set(options, NULL, "", &error), KRC_E_INVALID, "NULL");
    FAILS(krc_options_set(options, "report", NULL, &error), KRC_E_INVALID, "NULL");
    FAILS(krc_options_set_label(options, "report", NULL, &error), KRC_E_INVALID, "NULL");
    FAILS(krc_options_select(options, NULL, 0, &error), KRC_E_INVALID, "no topic");
    FAILS(krc_committed_from_text(&offsets, NULL, 1, NULL, &error), KRC_E_INVALID, "NULL");
    parse("");
    for (enum krc_text_format format = 0; format <= KRC_TEXT_JSON; format++) {
        OK(krc_committed_to_text(offsets, format, NULL, &empty, &error));
        OK(krc_committed_to_text(NULL, format, NULL, &text, &error));
        ck_assert_str_eq(text, empty);
    }
    open_admin(&admin, CLUSTER);
    commit(admin, "g,t,0,4");
    FAILS(krc_admin_abort_transaction(admin, NULL, 0, 0, NULL, &error), KRC_E_INVALID, "no topic");
    OK(krc_admin_fetch_offsets(admin, "g", NULL, NULL, &groups, &error));
    OK(krc_admin_plan_import(admin, offsets, NULL, &plan, &error));
    ck_assert(!krc_committed_find(offsets, NULL, "t", 0) &&
              !krc_committed_find(offsets, "g", NULL, 0));
    ck_assert(!krc_plan_find(plan, NULL, "t", 0) && !krc_plan_find(plan, "g", NULL, 0));
    ck_assert(!krc_group_find(groups, NULL) && !krc_group_member(NULL, 0));
    ck_assert(!krc_group_owner(NULL, "t", 0) && !krc_group_owner(krc_group_at(groups, 0), NULL, 0));
}
END_TEST

START_TEST(deleting_what_is_not_there)
{
    open_admin(&admin, STORE);
    commit(admin, "g,t,0,4");
    parse("h,t,0,4");
    FAILS(krc_admin_delete_offsets(admin, offsets, NULL, &error), KRC_E_NOT_FOUND, "no group h");
    open_admin(&admin, CLUSTER);
    commit(admin, "g,t,0,4");
    serve_lock();
    world_fail(KRC_API_OFFSET_DELETE, 0, KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION, 1);
    serve_unlock();
    FAILS(krc_admin_delete_offsets(admin, offsets, NULL, &error), KRC_E_REFUSED, "t-0");
    ck_assert_ptr_null(strstr(error.message, "others"));
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_handle_needs_one_source_or_a_store,
                                  options_are_checked,
                                  lists_and_their_text,
                                  set_fetch_and_delete,
                                  a_cluster_refuses_what_is_not_safe,
                                  groups_of_a_cluster,
                                  the_error_of_one_group_is_not_lost,
                                  a_log_directory_is_only_read,
                                  a_store_of_another_cluster,
                                  lag_and_ranges_whatever_the_isolation_level,
                                  a_handle_sees_topics_come_and_go,
                                  calls_end_in_time_and_on_request,
                                  selected_offsets,
                                  null_is_safe,
                                  deleting_what_is_not_there};
    return run_tests("krc-admin.h: offsets", tests, sizeof tests / sizeof *tests, setup, teardown);
}
