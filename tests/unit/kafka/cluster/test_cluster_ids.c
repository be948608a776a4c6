/* Tests that only brokers of the bootstrap server's cluster get requests. */
#include "tests/support/reader.h"
#include "tests/support/run.h"

static struct world_partition *p;

static void begin(void)
{
    open_readers();
    p = &world_topic("t", 1)->partitions[0];
    p->leader = 2;
    put_plain(p, 5);
}

static void estrange_n2(enum krc_api_name api, void *response)
{
    if (api == KRC_API_METADATA && world.answering == 2)
        ((struct krc_metadata_response *)response)->cluster_id = build_text("elsewhere");
}

static void remove_id_of_n2(enum krc_api_name api, void *response)
{
    if (api == KRC_API_METADATA && world.answering == 2)
        ((struct krc_metadata_response *)response)->cluster_id = (struct krc_bytes){0};
}

static void remove_all_ids(enum krc_api_name api, void *response)
{
    if (api == KRC_API_METADATA)
        ((struct krc_metadata_response *)response)->cluster_id = (struct krc_bytes){0};
}

static bool has_failed(void)
{
    return krc_cluster_ids_have_failed(&sim.cluster.metadata.ids);
}

START_TEST(a_broker_is_asked_once_for_all_its_connections)
{
    static void (*const edits[])(enum krc_api_name, void *) = {NULL, remove_id_of_n2,
                                                               remove_all_ids};
    world.edit = edits[_i];
    read_from("t", 0, KRC_EARLIEST);
    sim_run(1000);
    ck_assert_int_eq(said("records 0-4"), 1);
    ck_assert_int_eq(sim.requests[KRC_API_METADATA], world.edit == remove_all_ids ? 1 : 2);
}
END_TEST

START_TEST(a_stranger_gets_no_other_request)
{
    world.edit = estrange_n2;
    if (_i == 1) /* naming it as a bootstrap server does not make it a member of the cluster */
        sim_start("n1 n2");
    world.nodes[2].is_mute = true; /* so that n1 names the cluster */
    read_from("t", 0, KRC_EARLIEST);
    sim_run(2500);
    world.nodes[2].is_mute = false;
    sim_run(60000);
    ck_assert(has_failed());
    ck_assert_int_eq(sim.requests[KRC_API_FETCH] + sim.requests[KRC_API_LIST_OFFSETS], 0);
    ck_assert_int_le(sim.requests[KRC_API_METADATA], 5);
}
END_TEST

START_TEST(a_restarted_broker_is_identified_again)
{
    read_from("t", 0, 0);
    sim_run(1000);
    sim_down(2);
    world.edit = _i == 1 ? estrange_n2 : NULL;
    put_plain(p, 5);
    sim_run(1000);
    sim_up(2);
    sim_run(10000);
    ck_assert_int_eq(has_failed(), _i == 1);
    ck_assert_int_eq(said("records 5-9"), _i == 0);
}
END_TEST

/* The broker leaves the cluster's metadata, and its old address goes to another cluster. */
static void move_from_n2(enum krc_api_name api, void *response)
{
    estrange_n2(api, response);
    if (api == KRC_API_METADATA && world.answering == 2) {
        world_lead(p, 1);
        world.node_count = 1;
    }
}

START_TEST(an_outdated_address_is_no_error)
{
    world.edit = move_from_n2;
    read_from("t", 0, 0);
    sim_run(5000);
    ck_assert(!has_failed());
    ck_assert_int_eq(said("records 0-4"), 1);
    ck_assert_int_eq(said("Fetch n2"), 0);
}
END_TEST

START_TEST(without_the_bootstrap_server_a_stranger_stays_one)
{
    read_from("t", 0, 0);
    sim_run(1000);
    sim_down(1);
    world.edit = estrange_n2;
    krc_metadata_refresh(&sim.cluster.metadata);
    sim_run(10000);
    ck_assert(has_failed());
}
END_TEST

START_TEST(a_replaced_cluster_is_the_right_one)
{
    read_from("t", 0, 0);
    sim_run(1000);
    world.cluster_id = "successor";
    krc_metadata_refresh(&sim.cluster.metadata);
    sim_run(2000);
    put_plain(p, 5);
    sim_run(2000);
    ck_assert_str_eq(sim.cluster.metadata.ids.id, "successor");
    ck_assert_int_eq(said("records 5-9"), 1);
}
END_TEST

START_TEST(a_confined_client_stays_in_its_first_cluster)
{
    sim.settings.only_cluster = "";
    read_from("t", 0, 0);
    sim_run(1000);
    ck_assert(!has_failed());
    world.cluster_id = "successor";
    krc_metadata_refresh(&sim.cluster.metadata);
    sim_run(2000);
    ck_assert_int_eq(sim.cluster.metadata.ids.state, KRC_IDS_UNWANTED);
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("cluster ids", begin, close_readers);
    tcase_add_loop_test(tc, a_broker_is_asked_once_for_all_its_connections, 0, 3);
    tcase_add_loop_test(tc, a_stranger_gets_no_other_request, 0, 2);
    tcase_add_loop_test(tc, a_restarted_broker_is_identified_again, 0, 2);
    tcase_add_test(tc, an_outdated_address_is_no_error);
    tcase_add_test(tc, without_the_bootstrap_server_a_stranger_stays_one);
    tcase_add_test(tc, a_replaced_cluster_is_the_right_one);
    tcase_add_test(tc, a_confined_client_stays_in_its_first_cluster);
    return end_tests("cluster ids", tc);
}
