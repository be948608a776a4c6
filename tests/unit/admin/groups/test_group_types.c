/*
 * Streams and share groups of a cluster, and thousands of groups.  tests/kafka/group_types.py has
 * real ones.
 */
#include "admin/groups/groups.h"
#include "tests/support/online.h"

#include <stdio.h>

#include "tests/support/coordinator.h"
#include "protocol/apis.h"

enum { MANY = 1000 };

static krc_committed_list *offsets;
static krc_group_list *groups;
static void (*serves)(enum krc_api_name api, void *response);
static const char *type; /* of all groups */
static int listed;       /* how many: g, g1, g2, ... */

/* One member, whose task 1 of subtopology "0" reads t and the repartition topic r. */
static void describe_streams(struct krc_streams_group_describe_response *r)
{
    static struct krc_bytes source;
    static struct krc_streams_topic repartition;
    static struct krc_subtopology subtopology;
    static struct krc_streams_tasks tasks[2];
    static struct krc_streams_member member;
    static struct krc_streams_group described;
    static int32_t partition = 1;
    source = build_text("t");
    repartition.name = build_text("r");
    subtopology = (struct krc_subtopology){build_text("0"), &source, 1, &repartition, 1};
    tasks[0] = (struct krc_streams_tasks){build_text("0"), &partition, 1};
    tasks[1] = (struct krc_streams_tasks){build_text("unknown"), &partition, 1};
    member = (struct krc_streams_member){.member_id = build_text("m"), .assignment = {tasks, 2}};
    described = (struct krc_streams_group){.state = build_text("Stable"),
                                           .has_topology = true,
                                           .topology = {0, &subtopology, 1},
                                           .members = &member,
                                           .member_count = 1};
    r->groups = &described;
    r->group_count = 1;
}

static void describe_share(struct krc_share_group_describe_response *r)
{
    static struct krc_consumer_group_member members[2];
    static struct krc_consumer_group described;
    described = (struct krc_consumer_group){
        .state = build_text("Stable"), .members = members, .member_count = 2};
    r->groups = &described;
    r->group_count = 1;
}

static void list_groups(struct krc_list_groups_response *r)
{
    static struct krc_listed_group list[MANY];
    static char names[MANY][16] = {"g"};
    for (int i = 0; i < listed; i++) {
        if (i > 0)
            snprintf(names[i], sizeof names[i], "g%d", i);
        list[i] = (struct krc_listed_group){.group = build_text(names[i]),
                                            .protocol_type = build_text(type),
                                            .type = build_text(type)};
    }
    r->groups = list;
    r->group_count = listed;
}

static void answer(enum krc_api_name api, void *response)
{
    serves(api, response);
    if (api == KRC_API_LIST_GROUPS &&
        ((struct krc_list_groups_response *)response)->group_count > 0)
        list_groups(response);
    if (api == KRC_API_CONSUMER_GROUP_DESCRIBE && strcmp(type, "consumer") != 0)
        ((struct krc_consumer_group_describe_response *)response)->group_count = 0;
    if (api == KRC_API_STREAMS_GROUP_DESCRIBE && strcmp(type, "streams") == 0)
        describe_streams(response);
    if (api == KRC_API_SHARE_GROUP_DESCRIBE && strcmp(type, "share") == 0)
        describe_share(response);
}

static void setup(void)
{
    begin();
    group_open(false);
    p1->committed = 7;
    listed = 1;
    serves = world.edit;
    world.edit = answer;
    offsets = krc_committed_list_new();
    groups = krc_group_list_new();
}

static void teardown(void)
{
    krc_committed_list_free(offsets);
    krc_group_list_free(groups);
    end();
    group_close();
}

static int read_groups(const char *of_type, const char *name)
{
    type = of_type;
    open_consumer();
    return krc_group_cluster_read(handle, name, offsets, groups, &error);
}

static void check_streams(const char *name)
{
    ck_assert_msg(read_groups("streams", name) == KRC_OK, "%s", error.message);
    const struct krc_group *g = krc_group_find(groups, "g");
    ck_assert_str_eq(g->type, "streams");
    ck_assert_str_eq(g->state, "Stable");
    ck_assert_uint_eq(krc_group_member(g, 0)->owned_count, 2);
    ck_assert_ptr_eq(krc_group_owner(g, "t", 1), krc_group_member(g, 0));
    ck_assert_ptr_eq(krc_group_owner(g, "r", 1), krc_group_member(g, 0));
    ck_assert_int_eq(krc_committed_find(offsets, "g", "t", 1)->offset, 7);
}

START_TEST(a_streams_group_is_listed)
{
    check_streams(NULL);
}
END_TEST

START_TEST(a_streams_group_with_members_is_not_changed)
{
    check_streams("g");
    ck_assert_int_eq(krc_group_cluster_commit(handle, offsets, NULL, &error), KRC_E_BUSY);
}
END_TEST

START_TEST(a_share_group_is_listed_without_offsets)
{
    ck_assert_int_eq(read_groups("share", NULL), KRC_OK);
    ck_assert(krc_group_is_share(krc_group_find(groups, "g")));
    ck_assert_uint_eq(krc_group_find(groups, "g")->member_count, 2);
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_FETCH), 0);
}
END_TEST

START_TEST(a_share_group_is_called_one)
{
    ck_assert_int_eq(read_groups("share", "g"), KRC_E_UNSUPPORTED);
    check_says(error.message, "group g is a share group");
    ck_assert_int_eq(krc_committed_parse(offsets, "t,0,1", 5, "g", &error), KRC_OK);
    ck_assert_int_eq(krc_group_cluster_commit(handle, offsets, NULL, &error), KRC_E_UNSUPPORTED);
}
END_TEST

START_TEST(a_listed_group_takes_two_requests)
{
    listed = MANY;
    ck_assert_msg(read_groups("consumer", NULL) == KRC_OK, "%s", error.message);
    ck_assert_ptr_nonnull(krc_committed_at(offsets, MANY - 1));
    ck_assert_int_eq(serve_requests(KRC_API_FIND_COORDINATOR), 0);
    ck_assert_int_eq(serve_requests(KRC_API_CONSUMER_GROUP_DESCRIBE), MANY);
    ck_assert_int_eq(serve_requests(KRC_API_DESCRIBE_GROUPS), 0);
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_FETCH), MANY);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        a_streams_group_is_listed,
        a_streams_group_with_members_is_not_changed,
        a_share_group_is_listed_without_offsets,
        a_share_group_is_called_one,
        a_listed_group_takes_two_requests,
    };
    return run_tests("admin: types of groups", tests, sizeof tests / sizeof *tests, setup,
                     teardown);
}
