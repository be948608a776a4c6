/*
 * The groups of a cluster, and commits without being a member.  tests/kafka/offsets.py compares
 * them with Kafka's own tools.
 */
#include <string.h>

#include "admin/groups/groups.h"
#include "tests/support/consume.h"
#include "tests/support/coordinator.h"
#include "tests/support/makelog.h"
#include "tests/support/run.h"
#include "tests/support/serve.h"
#include "tests/support/tempdir.h"
#include "protocol/apis.h"

static krc *handle;
static krc_config *config;
static krc_error error;
static krc_committed_list *offsets;
static krc_group_list *groups;
static struct world_topic *topic;

/* Changes responses after tests/support/serve.h; and how many were changed. */
typedef void edit_fn(enum krc_api_name api, void *response);
static edit_fn *serves, *changes;
static int edits;

static void edit_answer(enum krc_api_name api, void *response)
{
    serves(api, response);
    changes(api, response);
}

static void edit(edit_fn *fn)
{
    serves = world.edit;
    changes = fn;
    world.edit = edit_answer;
}

static void set(const char *name, const char *value)
{
    ck_assert_msg(krc_config_set(config, name, value, &error) == 0, "%s", error.message);
}

static void setup(void)
{
    world_open();
    group_open(false);
    topic = world_topic("t", 2);
    serve_begin();
    config = krc_config_new();
    ck_assert_ptr_nonnull(config);
    set("bootstrap.servers", serve_address());
    set("retry.backoff.ms", "10");
    offsets = krc_committed_list_new();
    groups = krc_group_list_new();
    edits = 0;
    handle = NULL;
}

static void teardown(void)
{
    krc_close(handle);
    krc_config_free(config);
    krc_committed_list_free(offsets);
    krc_group_list_free(groups);
    serve_end();
    group_close();
    world_close();
}

static int read_groups(const char *name)
{
    ck_assert_msg(krc_open(&handle, config, &error) == 0, "%s", error.message);
    return krc_group_cluster_read(handle, name, offsets, groups, &error);
}

/* "t-0@5 t-1@7" */
static const char *offsets_text(const char *name)
{
    static char text[200];
    const struct krc_committed *row;
    text[0] = '\0';
    for (size_t i = 0; (row = krc_committed_at(offsets, i)) != NULL; i++)
        if (strcmp(row->group, name) == 0)
            group_say(text, sizeof text, "%s%s-%d@%d", text[0] == '\0' ? "" : " ", row->topic,
                      (int)row->partition, (int)row->offset);
    return text;
}

/* ---- Reading -------------------------------------------------------------------------------- */

static void check_member(const char *type)
{
    ck_assert_msg(read_groups("g") == KRC_OK, "%s", error.message);
    ck_assert_str_eq(offsets_text("g"), "t-1@7");
    ck_assert_int_eq(krc_committed_at(offsets, 0)->leader_epoch, 3);
    const struct krc_group *g = krc_group_find(groups, "g");
    ck_assert_str_eq(g->type, type);
    ck_assert_str_eq(g->state, "Stable");
    ck_assert_str_eq(g->assignor, group.is_classic ? "range" : "uniform");
    ck_assert_int_eq(g->coordinator, world.coordinator);
    ck_assert_uint_eq(g->member_count, 1);
    ck_assert_str_eq(krc_group_member(g, 0)->client_id, "m1");
    ck_assert_str_eq(krc_group_member(g, 0)->host, "/127.0.0.1");
    ck_assert_ptr_eq(krc_group_owner(g, "t", 1), krc_group_member(g, 0));
    ck_assert_ptr_null(krc_group_owner(g, "t", 0));
}

static void commit_and_join(void)
{
    topic->partitions[1].committed = 7;
    topic->partitions[1].committed_epoch = 3;
    group_target(group_join("t"), "t-1");
}

START_TEST(a_member_of_a_group)
{
    commit_and_join();
    group_m(1)->has = group_set("t-1");
    check_member("consumer");
}
END_TEST

START_TEST(a_member_of_a_classic_group)
{
    group.is_classic = true;
    commit_and_join();
    group_rebalance();
    check_member("classic");
}
END_TEST

START_TEST(brokers_without_newer_groups)
{
    group.is_classic = true;
    commit_and_join();
    group_rebalance();
    world_versions(KRC_API_CONSUMER_GROUP_DESCRIBE, -1, -1);
    check_member("classic");
}
END_TEST

START_TEST(brokers_with_the_newer_protocol_and_no_group)
{
    group.is_classic = true;
    commit_and_join();
    group_rebalance();
    world_fail(KRC_API_CONSUMER_GROUP_DESCRIBE, -1, KRC_KAFKA_UNSUPPORTED_VERSION, 1);
    check_member("classic");
}
END_TEST

static void tell_of_none(enum krc_api_name api, void *response)
{
    if (api == KRC_API_CONSUMER_GROUP_DESCRIBE)
        ((struct krc_consumer_group_describe_response *)response)->groups[0].error_code =
            KRC_KAFKA_GROUP_ID_NOT_FOUND;
}

START_TEST(no_such_group)
{
    edit(tell_of_none);
    ck_assert_int_eq(read_groups("g"), KRC_E_NOT_FOUND);
    check_says(error.message, "the cluster has no group g");
}
END_TEST

START_TEST(offsets_without_a_group)
{
    edit(tell_of_none);
    topic->partitions[0].committed = 5;
    ck_assert_int_eq(read_groups("g"), KRC_OK);
    ck_assert_str_eq(offsets_text("g"), "t-0@5");
    ck_assert_ptr_null(krc_group_at(groups, 0));
}
END_TEST

START_TEST(no_permission_for_a_group)
{
    world_fail(KRC_API_CONSUMER_GROUP_DESCRIBE, -1, KRC_KAFKA_GROUP_AUTHORIZATION_FAILED, 1);
    ck_assert_int_eq(read_groups("g"), KRC_E_REFUSED);
    check_says(error.message, "failed: GROUP_AUTHORIZATION_FAILED");
}
END_TEST

static bool is_pending(int32_t partition)
{
    return krc_committed_find(offsets, "g", "t", partition)->is_pending;
}

/* krc does not wait for a pending offset: it returns the last stable one, and marks it. */
START_TEST(offsets_that_are_pending)
{
    topic->partitions[0].committed = 5;
    topic->partitions[0].is_pending = true;
    topic->partitions[1].committed = 7;
    ck_assert_msg(read_groups("g") == KRC_OK, "%s", error.message);
    ck_assert_str_eq(offsets_text("g"), "t-0@5 t-1@7");
    ck_assert(is_pending(0));
    ck_assert(!is_pending(1));
    ck_assert_int_eq(krc_committed_at(offsets, 0)->pending_offset,
                     -1); /* brokers do not report it */
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_FETCH), 2);
}
END_TEST

/* Brokers before Kafka 2.5 do not report pending offsets. */
START_TEST(a_broker_that_does_not_report_pending_offsets)
{
    topic->partitions[0].committed = 5;
    topic->partitions[0].is_pending = true;
    world_versions(KRC_API_OFFSET_FETCH, 1, 6);
    ck_assert_int_eq(read_groups("g"), KRC_OK);
    ck_assert_str_eq(offsets_text("g"), "t-0@5");
    ck_assert(!is_pending(0));
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_FETCH), 1);
}
END_TEST

/* The error is that of the whole response. */
static void tell_of_the_group(enum krc_api_name api, void *response)
{
    struct krc_offset_fetch_response *r = response;
    if (api != KRC_API_OFFSET_FETCH || edits++ > 0)
        return;
    r->error_code = KRC_KAFKA_UNSTABLE_OFFSET_COMMIT;
    r->topic_count = 0;
}

START_TEST(a_group_that_is_pending)
{
    topic->partitions[0].committed = 5;
    edit(tell_of_the_group);
    ck_assert_int_eq(read_groups("g"), KRC_OK);
    ck_assert_str_eq(offsets_text("g"), "t-0@5");
    ck_assert(is_pending(0));
}
END_TEST

static void name_another_topic(enum krc_api_name api, void *response)
{
    struct krc_offset_fetch_response *fetched = response;
    if (api == KRC_API_OFFSET_FETCH && fetched->topic_count > 0 && edits++ == 0)
        fetched->topics[0].id.bytes[0] ^= 1;
}

START_TEST(a_topic_id_that_metadata_does_not_have)
{
    topic->partitions[0].committed = 5;
    edit(name_another_topic);
    ck_assert_int_eq(read_groups("g"), KRC_OK);
    ck_assert_str_eq(offsets_text("g"), "t-0@5"); /* requested by name */
}
END_TEST

/* A topic name with a NUL, before which it is "t". */
static void commit_outside(enum krc_api_name api, void *response)
{
    static const char *const names[] = {"../../victim", "t\0x"};
    struct krc_offset_fetch_response *r = response;
    if (api != KRC_API_OFFSET_FETCH || r->topic_count == 0)
        return;
    struct krc_offset_fetch_topic *topics = krc_arena_take(&world.arena, 3 * sizeof *topics);
    for (int i = 0; i < 3; i++)
        topics[i] = r->topics[0];
    topics[0].name = build_text(names[0]);
    topics[1].name = (struct krc_bytes){(const uint8_t *)names[1], 3};
    r->topics = topics;
    r->topic_count = 3;
}

START_TEST(offsets_of_invalid_topic_names)
{
    topic->partitions[0].committed = 5;
    world_versions(KRC_API_OFFSET_FETCH, 1, 9);
    edit(commit_outside);
    ck_assert_int_eq(read_groups("g"), KRC_OK);
    ck_assert_str_eq(offsets_text("g"), "t-0@5");
    ck_assert_str_eq(krc_committed_left_out(offsets), "../../victim");
}
END_TEST

static void list_with_nul(enum krc_api_name api, void *response)
{
    struct krc_list_groups_response *r = response;
    if (api == KRC_API_LIST_GROUPS && r->group_count > 0)
        r->groups[0].group = (struct krc_bytes){(const uint8_t *)"g\0h", 3};
}

/* Cut at the NUL, it would be the name of another group. */
START_TEST(a_group_name_with_a_nul)
{
    edit(list_with_nul);
    topic->partitions[0].committed = 5;
    ck_assert_int_eq(read_groups(NULL), KRC_OK);
    ck_assert_str_eq(offsets_text("g"), "");
    const struct krc_group *g = krc_group_at(groups, 0);
    ck_assert_str_eq(g->id, "g\\x00h");
    check_says(g->error.message, "cannot query group \"g\\x00h\"");
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_FETCH), 0);
}
END_TEST

static void list_without_name(enum krc_api_name api, void *response)
{
    struct krc_list_groups_response *r = response;
    if (api == KRC_API_LIST_GROUPS && r->group_count > 0)
        r->groups[0].group.len = 0;
}

START_TEST(a_group_without_a_name_is_left_out)
{
    edit(list_without_name);
    topic->partitions[0].committed = 5;
    ck_assert_int_eq(read_groups(NULL), KRC_OK);
    ck_assert_ptr_null(krc_group_at(groups, 0));
    ck_assert_ptr_null(krc_committed_at(offsets, 0));
}
END_TEST

START_TEST(of_folders)
{
    ck_assert_int_eq(krc_config_set(config, "bootstrap.servers", "", &error), KRC_OK);
    make_setup();
    make_plain(0, 5);
    make_segment(0);
    ck_assert_int_eq(krc_config_set(config, "log.dirs", tempdir_path("data"), &error), KRC_OK);
    ck_assert_int_eq(read_groups("g"), KRC_E_STATE);
    ck_assert_int_eq(krc_group_cluster_commit(handle, offsets, NULL, &error), KRC_E_STATE);
    make_teardown();
}
END_TEST

/* ---- Committing without being a member ------------------------------------------------------ */

static void plan(const char *name, int32_t partition, int64_t offset)
{
    struct krc_committed row = {
        .group = "g", .topic = name, .partition = partition, .offset = offset, .leader_epoch = -1};
    ck_assert_int_eq(krc_committed_add(offsets, &row, &error), KRC_OK);
}

static int commit(void)
{
    plan("t", 0, 5);
    plan("t", 1, 7);
    ck_assert_msg(krc_open(&handle, config, &error) == 0, "%s", error.message);
    return krc_group_cluster_commit(handle, offsets, NULL, &error);
}

static void check_committed(int64_t first, int64_t second)
{
    serve_lock();
    ck_assert_int_eq(topic->partitions[0].committed, first);
    ck_assert_int_eq(topic->partitions[1].committed, second);
    serve_unlock();
}

START_TEST(an_empty_group_is_moved)
{
    ck_assert_msg(commit() == KRC_OK, "%s", error.message);
    check_committed(5, 7);
}
END_TEST

START_TEST(an_offset_of_another_topic_is_refused)
{
    struct krc_committed row = {.group = "g", .topic = "t", .topic_id = {{0xee}}};
    ck_assert_int_eq(krc_committed_add(offsets, &row, &error), KRC_OK);
    ck_assert_msg(krc_open(&handle, config, &error) == 0, "%s", error.message);
    ck_assert_int_eq(krc_group_cluster_commit(handle, offsets, NULL, &error), KRC_E_MISMATCH);
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_COMMIT), 0);
}
END_TEST

START_TEST(an_epoch_of_the_future_is_left_out)
{
    for (int32_t i = 0; i < 2; i++) {
        struct krc_committed row = {
            .group = "g", .topic = "t", .partition = i, .offset = 5, .leader_epoch = i};
        ck_assert_int_eq(krc_committed_add(offsets, &row, &error), KRC_OK);
    }
    ck_assert_msg(krc_open(&handle, config, &error) == 0, "%s", error.message);
    ck_assert_int_eq(krc_group_cluster_commit(handle, offsets, NULL, &error), KRC_OK);
    check_committed(5, 5);
    ck_assert_int_eq(topic->partitions[0].committed_epoch, 0);
    ck_assert_int_eq(topic->partitions[1].committed_epoch, -1);
}
END_TEST

START_TEST(members_are_not_moved)
{
    for (int i = 0; i < GROUP_MEMBERS; i++)
        group_join("t");
    ck_assert_int_eq(commit(), KRC_E_BUSY);
    check_says(error.message, "group g has active members");
    check_says(error.message, "(m1, /127.0.0.1), ");
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_COMMIT), 0);
    check_committed(-1, -1);
}
END_TEST

/* A member joins after krc has seen an empty group. */
static void join_later(enum krc_api_name api, void *response)
{
    (void)response;
    if (api == KRC_API_CONSUMER_GROUP_DESCRIBE && edits++ == 0)
        group_join("t");
}

START_TEST(members_that_join_meanwhile)
{
    edit(join_later);
    ck_assert_int_eq(commit(), KRC_E_BUSY);
    check_says(error.message, "group g has active members");
    check_says(error.message, "(m1, /127.0.0.1)");
    check_says(error.message, "committed of it: none");
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_COMMIT), 1);
    check_committed(-1, -1);
}
END_TEST

START_TEST(some_offsets_are_rejected)
{
    world_fail(KRC_API_OFFSET_COMMIT, 1, KRC_KAFKA_OFFSET_METADATA_TOO_LARGE, 1);
    ck_assert_int_eq(commit(), KRC_E_REFUSED);
    check_says(error.message, "t-1: cannot commit offset 7");
    check_says(error.message, "OFFSET_METADATA_TOO_LARGE");
    check_says(error.message, "committed of it: t-0");
    check_committed(5, -1);
}
END_TEST

START_TEST(no_permission_to_change_a_group)
{
    world_fail(KRC_API_OFFSET_COMMIT, -1, KRC_KAFKA_GROUP_AUTHORIZATION_FAILED, 1);
    ck_assert_int_eq(commit(), KRC_E_REFUSED);
    check_says(error.message, "GROUP_AUTHORIZATION_FAILED");
    check_says(error.message, "committed of it: none");
    check_committed(-1, -1);
}
END_TEST

START_TEST(no_answer)
{
    set("default.api.timeout.ms", "500");
    serve_hold(KRC_API_OFFSET_COMMIT);
    ck_assert_int_eq(commit(), KRC_E_TIMEOUT);
    check_says(error.message, "it is not known whether the offsets of group g were committed");
}
END_TEST

START_TEST(no_such_partition)
{
    plan("t", 2, 1);
    ck_assert_int_eq(commit(), KRC_E_NOT_FOUND);
    check_says(error.message, "no partition t-2");
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_COMMIT), 0);
}
END_TEST

/* ---- Deleting ------------------------------------------------------------------------------- */

/* `partitions`: 0 for the whole group. */
static int remove_offsets(int partitions)
{
    topic->partitions[0].committed = 5;
    topic->partitions[1].committed = 7;
    for (int i = 0; i < partitions; i++)
        plan("t", i, 5);
    ck_assert_msg(krc_open(&handle, config, &error) == 0, "%s", error.message);
    ck_assert_int_eq(krc_load_topics(handle, NULL, 0, &error), KRC_OK);
    return partitions == 0 ? krc_group_cluster_delete(handle, "g", &error)
                           : krc_group_cluster_delete_offsets(handle, offsets, &error);
}

START_TEST(a_group_is_deleted)
{
    ck_assert_msg(remove_offsets(0) == KRC_OK, "%s", error.message);
    check_committed(-1, -1);
}
END_TEST

START_TEST(one_offset_is_deleted)
{
    ck_assert_msg(remove_offsets(1) == KRC_OK, "%s", error.message);
    check_committed(-1, 7);
}
END_TEST

START_TEST(offsets_of_a_members_topic_are_not_deleted)
{
    group_m(group_join("t"))->has = group_set("t-1");
    ck_assert_int_eq(remove_offsets(1), KRC_E_BUSY);
    check_says(error.message, "subscribed to topic t: group g has active members");
    check_committed(5, 7);
}
END_TEST

START_TEST(offsets_of_other_topics_are_deleted_beside_members)
{
    group_join("u");
    ck_assert_msg(remove_offsets(1) == KRC_OK, "%s", error.message);
    check_committed(-1, 7);
}
END_TEST

START_TEST(members_that_join_before_a_deletion)
{
    edit(join_later);
    ck_assert_int_eq(remove_offsets(0), KRC_E_BUSY);
    check_says(error.message, "(m1, /127.0.0.1)");
    ck_assert_int_eq(serve_requests(KRC_API_DELETE_GROUPS), 1);
    check_committed(5, 7);
}
END_TEST

START_TEST(some_offsets_are_not_deleted)
{
    world_fail(KRC_API_OFFSET_DELETE, 1, KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION, 1);
    ck_assert_int_eq(remove_offsets(2), KRC_E_REFUSED);
    check_says(error.message, "cannot delete the offset of t-1: UNKNOWN_TOPIC_OR_PARTITION");
    check_committed(-1, 7);
}
END_TEST

/* It is sent once: the offsets may be committed anew before a second one arrives. */
START_TEST(no_answer_to_a_deletion)
{
    set("default.api.timeout.ms", "500");
    serve_hold(KRC_API_OFFSET_DELETE);
    ck_assert_int_eq(remove_offsets(1), KRC_E_TIMEOUT);
    check_says(error.message, "it is not known whether anything was deleted");
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_DELETE), 1);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_member_of_a_group,
                                  a_member_of_a_classic_group,
                                  brokers_without_newer_groups,
                                  brokers_with_the_newer_protocol_and_no_group,
                                  no_such_group,
                                  offsets_without_a_group,
                                  no_permission_for_a_group,
                                  offsets_that_are_pending,
                                  a_broker_that_does_not_report_pending_offsets,
                                  a_group_that_is_pending,
                                  a_topic_id_that_metadata_does_not_have,
                                  offsets_of_invalid_topic_names,
                                  a_group_name_with_a_nul,
                                  a_group_without_a_name_is_left_out,
                                  of_folders,
                                  an_empty_group_is_moved,
                                  members_are_not_moved,
                                  an_offset_of_another_topic_is_refused,
                                  an_epoch_of_the_future_is_left_out,
                                  members_that_join_meanwhile,
                                  some_offsets_are_rejected,
                                  no_permission_to_change_a_group,
                                  no_answer,
                                  no_such_partition,
                                  a_group_is_deleted,
                                  one_offset_is_deleted,
                                  offsets_of_a_members_topic_are_not_deleted,
                                  offsets_of_other_topics_are_deleted_beside_members,
                                  members_that_join_before_a_deletion,
                                  some_offsets_are_not_deleted,
                                  no_answer_to_a_deletion};
    return run_tests("admin: groups of a cluster", tests, sizeof tests / sizeof *tests, setup,
                     teardown);
}
