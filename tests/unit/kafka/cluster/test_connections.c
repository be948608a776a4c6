/*
 * Connections: names and addresses, backoff, timeouts, and returning to the bootstrap servers.
 */
#include <string.h>

#include "tests/support/reader.h"
#include "tests/support/run.h"

static struct world_partition *p;

static void begin(void)
{
    open_readers();
    p = &world_topic("t", 2)->partitions[0];
    put_plain(p, 5);
    sim.shows_connects = true;
}

/* ---- Round trips ---------------------------------------------------------------------------- */

/* Responses that are awaited one after the other, until the first record. */
static const struct {
    const char *server;
    int64_t start, until, responses;
} starts[] = {
    {"n1", 0, KRC_NO_END, 3},            /* ApiVersions, Metadata, Fetch */
    {"n1", KRC_EARLIEST, KRC_NO_END, 4}, /* and ListOffsets */
    {"n1", 0, KRC_PRESENT_END, 4},       /* two of them at once */
    {"n2", 0, KRC_NO_END, 5},            /* and ApiVersions and the cluster id of the leader */
    {"n2", KRC_EARLIEST, KRC_NO_END, 6},
    {"alias", 0, KRC_NO_END, 5}, /* another name may lead to any broker */
};

START_TEST(round_trips_to_the_first_record)
{
    for (size_t i = 0; i < sizeof starts / sizeof *starts; i++) {
        int64_t began_ms = sim.now_ms;
        sim.delay_ms = 100;
        sim_host("alias", "n1");
        sim_start(starts[i].server);
        read_to("t", 0, starts[i].start, starts[i].until);
        sim_run_until("records 0-4");
        ck_assert_int_eq((sim.now_ms - began_ms) / sim.delay_ms, starts[i].responses);
        close_readers();
        begin();
    }
}
END_TEST

/* ---- Addresses ------------------------------------------------------------------------------ */

START_TEST(unavailable_bootstrap_servers)
{
    sim_host("gone", "");
    sim_host("dead", "refuses");
    sim_start("gone dead n1");
    read_from("t", 0, 0);
    sim_run(1000);
    ck_assert_int_eq(readers.records, 5);
}
END_TEST

/* They accept connections and do not answer: krc tries another one after two seconds. */
START_TEST(servers_that_do_not_answer)
{
    sim_host("mute", "n3");
    sim_host("deaf", "hangs");
    world.nodes[3].is_up = world.nodes[3].is_mute = true;
    sim_start("mute deaf n1");
    read_from("t", 0, 0);
    sim_run(2 * KRC_CONN_PATIENCE_MS + 100);
    ck_assert_int_eq(readers.records, 5);
}
END_TEST

/* A broker stops answering: krc sends its metadata request to another one. */
START_TEST(metadata_that_does_not_arrive)
{
    sim.settings.metadata_max_age_ms = 10000;
    sim_host("b", "n2");
    sim_start("b");
    read_from("t", 0, 0);
    sim_run(9000);
    uint64_t generation = sim.cluster.metadata.generation;
    world.nodes[1].is_mute = world.nodes[2].is_mute = true;
    sim_run(2000); /* krc asks one of them */
    const struct krc_conn *asked = krc_node_find(&sim.cluster.nodes, 1)->conns[KRC_FOR_REQUESTS];
    int32_t asleep = asked != NULL && asked->in_flight > 0 ? 1 : 2;
    world.nodes[3 - asleep].is_mute = false;
    sim_run(KRC_CONN_PATIENCE_MS + 100);
    ck_assert_uint_gt(sim.cluster.metadata.generation, generation);
    world.nodes[asleep].is_mute = false; /* the late response must do no harm */
    sim_run(1000);
    ck_assert_int_le(sim.requests[KRC_API_METADATA], 4);
    ck_assert_int_eq(sim.cluster.metadata.asking, 0);
}
END_TEST

/* While a slow response is arriving, krc asks nobody else. */
START_TEST(a_slow_response)
{
    sim.delay_ms = KRC_CONN_PATIENCE_MS - 100;
    read_from("t", 0, 0);
    sim_run(20000);
    ck_assert_int_eq(readers.records, 5);
    ck_assert_int_eq(sim.requests[KRC_API_METADATA], 1);
}
END_TEST

/* One broker does not answer, another one did: that is enough. */
START_TEST(one_of_two_metadata_responses)
{
    sim_host("mute", "n3");
    world.nodes[3].is_up = true;
    sim_start("mute n1");
    sim_fate(KRC_API_METADATA, SIM_SILENT, 1);
    read_from("t", 0, 0);
    sim_run(25000);
    ck_assert_int_eq(readers.records, 5);
    ck_assert_int_le(sim.requests[KRC_API_METADATA], 3);
}
END_TEST

START_TEST(a_name_with_several_addresses)
{
    sim_host("b", "refuses hangs n1");
    sim_start("b");
    read_from("t", 0, 0);
    sim_run(100);
    check_trace("connect b refuses\n"
                "connect b hangs\n");
    sim_run_until("caught up");
    ck_assert_str_eq(sim.noted, "b:9092: cannot connect yet");
    check_trace("note of \n"
                "connect b n1\n"
                "connect n1 n1\n"
                "Fetch n1 t-0@0\n"
                "Fetch n1 t-0@5\n"
                "records 0-4\n"
                "caught up 5\n");
    ck_assert_int_le(sim.now_ms, 1000 + 12000 + 100); /* the setup timeout and 20 % */
}
END_TEST

/* ---- Backoff -------------------------------------------------------------------------------- */

/* From reconnect.backoff.ms, doubled each time, to reconnect.backoff.max.ms; each ± 20 %. */
START_TEST(waits_grow)
{
    int64_t wait = 50;
    bool varies = false;
    sim_host("b", "refuses");
    sim_start("b");
    read_from("t", 0, 0);
    sim_run(20000);
    ck_assert_int_gt(sim.connect_count, 15);
    for (int i = 1; i < sim.connect_count; i++) {
        int64_t waited = sim.connects[i] - sim.connects[i - 1] - 1; /* 1 ms for the failure */
        ck_assert_int_ge(waited, wait * 8 / 10);
        ck_assert_int_le(waited, wait * 12 / 10 + 1);
        varies |= waited != wait;
        wait = wait * 2 > 1000 ? 1000 : wait * 2;
    }
    ck_assert(varies);
    ck_assert(krc_cluster_never_reached(&sim.cluster));
}
END_TEST

START_TEST(success_resets_the_backoff)
{
    read_from("t", 0, 0);
    sim_run(100);
    sim_down(1);
    sim_run(10000);
    sim_up(1);
    sim_run(2000);
    forget_trace();
    sim_down(1);
    sim_up(1);
    put_plain(p, 5);
    sim_run(200);
    ck_assert_int_eq(said("records 5-9"), 1);
}
END_TEST

START_TEST(an_unknown_host_name)
{
    char text[600];
    sim_host("nowhere", "");
    sim_start("nowhere");
    read_from("t", 0, 0);
    sim_run(3000);
    krc_cluster_describe(&sim.cluster, text, sizeof text);
    ck_assert(krc_cluster_never_reached(&sim.cluster));
    ck_assert_ptr_nonnull(strstr(text, "nowhere:9092: cannot resolve the host name"));
}
END_TEST

/* A server that hangs may still come: that is not hopeless. */
START_TEST(one_of_the_servers_may_still_come)
{
    sim_host("hangs", "hangs");
    sim_host("dead", "refuses");
    sim_start("dead hangs");
    read_from("t", 0, 0);
    sim_run(30000);
    ck_assert(!krc_cluster_never_reached(&sim.cluster));
}
END_TEST

/* ---- Time-outs ------------------------------------------------------------------------------ */

/* A fetch may wait at the broker before its time counts. */
START_TEST(a_fetch_that_is_not_answered)
{
    sim.settings.request_timeout_ms = 2000;
    sim_fate(KRC_API_FETCH, SIM_SILENT, 1);
    read_from("t", 0, 0);
    sim_run_until("Fetch");
    forget_trace();
    sim_run(2490); /* and fetch.max.wait.ms */
    check_trace("");
    sim_run(300);
    check_handed_out("connect n1 n1\n"
                     "records 0-4\n"
                     "caught up 5\n");
}
END_TEST

static int open_connections(void)
{
    int count = 0;
    for (size_t i = 0; i < sim.cluster.nodes.count; i++)
        for (int k = 0; k < KRC_PURPOSES; k++)
            count += sim.cluster.nodes.list[i]->conns[k] != NULL &&
                     sim.cluster.nodes.list[i]->conns[k]->state != KRC_CONN_CLOSED;
    return count;
}

/* connections.max.idle.ms: the connection for requests is closed, the one for fetching stays. */
START_TEST(idle_connections)
{
    sim.settings.idle_close_ms = 5000;
    read_from("t", 0, KRC_EARLIEST);
    sim_run(1000);
    ck_assert_int_eq(open_connections(), 2);
    sim_run(6000);
    ck_assert_int_eq(open_connections(), 1);
}
END_TEST

/* ---- Beginning again ------------------------------------------------------------------------ */

/* krc gives up brokers that do not answer after metadata.recovery.rebootstrap.trigger.ms. */
static void lose_all(void)
{
    sim.settings.request_timeout_ms = 3000;
    sim.settings.rebootstrap_trigger_ms = 10000;
    sim_host("b", "n3");
    world.nodes[3].is_up = true;
    sim_start("b");
    read_from("t", 0, 0);
    sim_run(1000);
    forget_trace();
    world.nodes[1].is_mute = world.nodes[2].is_mute = true;
}

START_TEST(returns_to_the_bootstrap_servers)
{
    lose_all();
    sim_run(10000);
    ck_assert_int_eq(said("connect b"), 0);
    sim_run(6000); /* the time began with the first request without an answer */
    ck_assert_int_ge(said("connect b"), 1);
    world.nodes[1].is_mute = world.nodes[2].is_mute = false;
    put_plain(p, 5);
    sim_run(5000);
    ck_assert_int_eq(said("records 5-9"), 1);
}
END_TEST

START_TEST(without_recovery)
{
    sim.settings.rebootstrap = false; /* metadata.recovery.strategy=none */
    lose_all();
    sim_run(60000);
    ck_assert_int_eq(said("connect b"), 0);
}
END_TEST

/* A response resets that time. */
START_TEST(a_response_resets_the_time)
{
    lose_all();
    sim_run(7000);
    world.nodes[1].is_mute = world.nodes[2].is_mute = false;
    sim_run(3000);
    world.nodes[1].is_mute = world.nodes[2].is_mute = true;
    sim_run(8000);
    ck_assert_int_eq(said("connect b"), 0);
    sim_run(10000);
    ck_assert_int_ge(said("connect b"), 1);
}
END_TEST

/* If all brokers refuse connections, krc gives them up at once. */
START_TEST(all_brokers_refuse)
{
    sim_host("b", "n3");
    sim_start("b");
    world.nodes[3].is_up = true;
    read_from("t", 0, 0);
    sim_run(1000);
    forget_trace();
    sim_down(1);
    sim_down(2);
    sim_run(1000);
    ck_assert_int_ge(said("connect b"), 1);
    sim_up(1);
    sim_up(2);
    put_plain(p, 5);
    sim_run(3000);
    ck_assert_int_eq(said("records 5-9"), 1);
}
END_TEST

/* One broker gets a new address, another one is removed. */
START_TEST(brokers_are_added_and_removed)
{
    world.nodes[3].is_up = true;
    world.node_count = 3;
    read_from("t", 0, 0);
    sim_run(100);
    ck_assert_uint_eq(sim.cluster.nodes.count, 3);
    sim_down(3);
    put_plain(p, 5);
    world_lead(p, 2);
    sim_run(1000);
    ck_assert_uint_eq(sim.cluster.nodes.count, 2);
    ck_assert_int_eq(said("records 5-9"), 1);
}
END_TEST

/* metadata.max.age.ms */
START_TEST(metadata_expires)
{
    sim.settings.metadata_max_age_ms = 10000;
    read_from("t", 0, 0);
    sim_run(9000);
    ck_assert_int_eq(sim.requests[KRC_API_METADATA], 1);
    sim_run(2000);
    ck_assert_int_eq(sim.requests[KRC_API_METADATA], 2);
    world.topics[0].count = 3;
    sim_run(10000);
    ck_assert_int_eq(readers.list[0].topic->partition_count, 3);
}
END_TEST

/* Metadata without brokers is not valid: krc requests it again. */
static void name_no_broker(enum krc_api_name api, void *response)
{
    if (api == KRC_API_METADATA && sim.requests[api] == 2)
        *(struct krc_metadata_response *)response = (struct krc_metadata_response){0};
}

START_TEST(metadata_without_brokers)
{
    world.edit = name_no_broker;
    read_from("t", 0, 0);
    sim_run(500);
    krc_metadata_refresh(&sim.cluster.metadata);
    sim_run(2000);
    ck_assert_int_eq(sim.requests[KRC_API_METADATA], 3);
}
END_TEST

static struct krc_uuid old_id;

static void put_old_id(enum krc_api_name api, void *response)
{
    if (api == KRC_API_METADATA)
        ((struct krc_metadata_response *)response)->topics[0].id = old_id;
}

/* The slow broker wrote its answer before the topic was recreated. */
START_TEST(late_metadata_does_not_override_newer)
{
    sim_start("n1");
    sim.cluster.metadata.all_wanted = true;
    sim_run(3000);
    sim.cluster.metadata.refresh = true;
    sim_run(3000);
    struct krc_conn *slow = krc_any_conn(&sim.cluster.nodes);
    int node = slow->host[1] - '0';
    world.nodes[node].is_mute = sim.cluster.metadata.refresh = true;
    old_id = world.topics[0].id;
    world.topics[0].id.bytes[0]++;
    sim_run(2 * KRC_CONN_PATIENCE_MS);
    const struct krc_uuid *id = &sim.cluster.metadata.list[0]->id;
    ck_assert(sim.cluster.metadata.asking == 1 && krc_uuid_differs(id, &old_id));
    world.edit = put_old_id;
    for (world.nodes[node].is_mute = false; sim.cluster.metadata.asking > 0;)
        sim_run(1);
    ck_assert(krc_uuid_differs(id, &old_id));
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        late_metadata_does_not_override_newer,
        round_trips_to_the_first_record,
        unavailable_bootstrap_servers,
        servers_that_do_not_answer,
        metadata_that_does_not_arrive,
        a_slow_response,
        one_of_two_metadata_responses,
        a_name_with_several_addresses,
        waits_grow,
        success_resets_the_backoff,
        an_unknown_host_name,
        one_of_the_servers_may_still_come,
        a_fetch_that_is_not_answered,
        idle_connections,
        returns_to_the_bootstrap_servers,
        without_recovery,
        a_response_resets_the_time,
        all_brokers_refuse,
        brokers_are_added_and_removed,
        metadata_expires,
        metadata_without_brokers,
    };
    return run_tests("connections", tests, sizeof tests / sizeof *tests, begin, close_readers);
}
