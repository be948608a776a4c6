/*
 * SASL: it comes before other requests, again before the broker's session expires, and may fail in
 * several ways.
 */
#include <string.h>

#include "kafka/security/sasl.h"
#include "tests/support/reader.h"
#include "tests/support/run.h"

static struct krc_sasl_settings plain = {
    .mechanism = KRC_SASL_PLAIN, .username = "ann", .password = "secret"};
static const struct krc_bytes message = {(const uint8_t *)"\0ann\0secret", 11};

static void begin(void)
{
    open_readers();
    put_plain(&world_topic("t", 1)->partitions[0], 5);
    world.sasl = (struct world_sasl){.mechanism = "PLAIN", .message = message};
    plain.password = "secret";
    sim.settings.sasl = &plain;
}

static const struct krc_conn *fetching(void)
{
    return krc_node_find(&sim.cluster.nodes, 1)->conns[KRC_FOR_FETCHING];
}

/* The last failure of each server. */
static const char *why(void)
{
    static char text[700];
    krc_cluster_describe(&sim.cluster, text, sizeof text);
    return text;
}

START_TEST(sasl_comes_first)
{
    sim.shows_greetings = sim.shows_metadata = true;
    read_from("t", 0, 0);
    sim_run(100);
    check_trace("ApiVersions n1\n"
                "SaslHandshake n1\n"
                "SaslAuthenticate n1\n"
                "Metadata\n"
                "Fetch n1 t-0@0\n"
                "ApiVersions n1\n" /* the second connection */
                "Fetch n1 t-0@5\n"
                "records 0-4\n"
                "caught up 5\n"
                "SaslHandshake n1\n"
                "SaslAuthenticate n1\n");
}
END_TEST

START_TEST(again_before_the_session_ends)
{
    world.sasl.lifetime_ms = 10000;
    read_from("t", 0, 0);
    sim_run(8000);
    ck_assert_int_eq(sim.requests[KRC_API_SASL_AUTHENTICATE], 2);
    sim_run(2000);
    ck_assert_int_eq(sim.requests[KRC_API_SASL_AUTHENTICATE], 4); /* both connections again */
    ck_assert_int_eq(fetching()->state, KRC_CONN_READY);
    put_plain(&world.topics[0].partitions[0], 5);
    sim_run(1000);
    ck_assert_int_eq(said("records 5-9"), 1);
    ck_assert_int_eq(sim.requests[KRC_API_API_VERSIONS], 2); /* no new connections */
}
END_TEST

/* Requests in flight are answered before SASL begins. */
START_TEST(waits_for_requests_in_flight)
{
    world.sasl.lifetime_ms = 10000;
    sim.settings.fetch_max_wait_ms = 3000;
    read_from("t", 0, 0);
    sim_run(20000);
    ck_assert_int_ge(sim.requests[KRC_API_SASL_AUTHENTICATE], 3);
    ck_assert_int_eq(said("caught up 5"), 1);
}
END_TEST

/* Authenticating again does not count as use of the connection. */
START_TEST(authentication_is_not_activity)
{
    world.sasl.lifetime_ms = 10000;
    sim.settings.idle_close_ms = 30000;
    read_from("t", 0, KRC_EARLIEST);
    sim_run(1000);
    const struct krc_conn *requests = krc_node_find(&sim.cluster.nodes, 1)->conns[KRC_FOR_REQUESTS];
    ck_assert_int_eq(requests->state, KRC_CONN_READY);
    sim_run(60000);
    ck_assert_int_eq(requests->state, KRC_CONN_CLOSED);
    ck_assert_int_eq(fetching()->state, KRC_CONN_READY);
}
END_TEST

/* ---- OAUTHBEARER ---------------------------------------------------------------------------- */

static const struct krc_sasl_settings bearer = {.mechanism = KRC_SASL_OAUTHBEARER};

static void want_bearers(void)
{
    static const char right[] = "n,,\1auth=Bearer abc\1\1";
    world.sasl = (struct world_sasl){.mechanism = "OAUTHBEARER",
                                     .message = {(const uint8_t *)right, sizeof right - 1}};
    sim.settings.sasl = &bearer;
    sim.settings.request_timeout_ms = 2000;
}

START_TEST(a_token)
{
    want_bearers();
    sim.token = "abc";
    read_from("t", 0, 0);
    sim_run(100);
    ck_assert_int_eq(said("records 0-4"), 1);
}
END_TEST

START_TEST(a_token_that_never_arrives)
{
    want_bearers();
    read_from("t", 0, 0);
    sim_run(2100);
    ck_assert_ptr_nonnull(strstr(why(), "no token within request.timeout.ms"));
    sim.token = "abc";
    sim_run(5000);
    ck_assert_int_eq(said("records 0-4"), 1);
}
END_TEST

/* A broker refuses the next `refusals` logins, as it does another principal in a session. */
static int refusals;

static void refuse_logins(enum krc_api_name api, void *response)
{
    struct krc_sasl_authenticate_response *r = response;
    if (api != KRC_API_SASL_AUTHENTICATE || refusals == 0)
        return;
    refusals--;
    r->error_code = KRC_KAFKA_SASL_AUTHENTICATION_FAILED;
    r->error_message = build_text("Cannot change principals during re-authentication");
}

static void refuse_after_a_session(int times)
{
    want_bearers();
    sim.token = "abc";
    world.sasl.lifetime_ms = 10000;
    read_from("t", 0, 0);
    sim_run(1000);
    krc_conn_close(fetching()->node->conns[KRC_FOR_REQUESTS], "leaves one session to renew");
    refusals = times;
    world.edit = refuse_logins;
}

START_TEST(a_token_of_another_subject_gets_a_new_connection)
{
    refuse_after_a_session(1);
    for (int ms = 0; ms < 10000; ms += 10) {
        sim_run(10);
        ck_assert_ptr_null(krc_cluster_auth_failed(&sim.cluster));
    }
    ck_assert_int_eq(refusals, 0);
    ck_assert_int_eq(sim.requests[KRC_API_API_VERSIONS], 3);
    put_plain(&world.topics[0].partitions[0], 5);
    sim_run(1000);
    ck_assert_int_eq(said("records 5-9"), 1);
}
END_TEST

START_TEST(a_token_that_the_new_connection_refuses_too)
{
    refuse_after_a_session(1000);
    sim_run(11000);
    ck_assert_ptr_nonnull(krc_cluster_auth_failed(&sim.cluster));
}
END_TEST

/* ---- Rejections ----------------------------------------------------------------------------- */

/* A note comes at once, and again after each attempt. */
static void check_denied(const char *reason)
{
    read_from("t", 0, 0);
    sim_run(40);
    const struct krc_conn *conn = krc_cluster_auth_failed(&sim.cluster);
    ck_assert_ptr_nonnull(conn);
    ck_assert_str_eq(conn->error, reason);
    ck_assert_ptr_null(krc_cluster_auth_failed(&sim.cluster));
    ck_assert_ptr_null(strstr(why(), "secret"));
    ck_assert_int_eq(sim.requests[KRC_API_METADATA], 0);
}

START_TEST(a_wrong_password)
{
    plain.password = "sesame";
    check_denied("invalid credentials (PLAIN, SASL_AUTHENTICATION_FAILED): Invalid credentials");
    plain.password = "secret";
    sim_run(2000); /* krc tries again */
    ck_assert_int_eq(said("records 0-4"), 1);
}
END_TEST

START_TEST(a_refusal_with_null_bytes)
{
    static const char frame[] = "\0\0\0\7"
                                "\0\x3a"
                                "\0\2no"
                                "\xff\xff\xff\xff";
    struct krc_sasl_authenticate_response response;
    struct krc_arena arena = {0};
    ck_assert_int_eq(krc_response_read((const uint8_t *)frame, sizeof frame - 1,
                                       &krc_sasl_authenticate_api, 0, &response, &arena, NULL,
                                       NULL),
                     KRC_OK);
    ck_assert_int_eq(response.error_code, KRC_KAFKA_SASL_AUTHENTICATION_FAILED);
    ck_assert(krc_bytes_are(response.error_message, "no"));
}
END_TEST

START_TEST(another_mechanism)
{
    world.sasl.mechanism = "SCRAM-SHA-512";
    check_denied("sasl.mechanism PLAIN is not available; the broker offers GSSAPI, SCRAM-SHA-512");
}
END_TEST

START_TEST(a_listener_without_sasl)
{
    world.sasl.mechanism = NULL;
    check_denied("this listener does not use SASL; check security.protocol");
}
END_TEST

START_TEST(a_broker_that_has_no_SaslAuthenticate)
{
    world_versions(KRC_API_SASL_AUTHENTICATE, -1, -1);
    check_denied("krc needs Kafka 1.0 or later for SASL");
}
END_TEST

/* A listener that requires SASL closes the connection after any other first request. */
START_TEST(no_sasl_where_it_is_required)
{
    sim.settings.sasl = NULL;
    sim_fate(KRC_API_METADATA, SIM_LOST, 4);
    read_from("t", 0, 0);
    while (sim.requests[KRC_API_METADATA] < 3)
        sim_run(1);
    sim_run(5);
    const struct krc_conn *conn = krc_cluster_auth_failed(&sim.cluster);
    ck_assert_ptr_nonnull(conn);
    ck_assert_str_eq(conn->error,
                     "the broker closed the connection at the first request, repeatedly, as a "
                     "listener that requires SASL does (security.protocol)");
}
END_TEST

/* Such a close may also mean that the broker stops. */
START_TEST(no_sasl_and_a_broker_that_stops)
{
    sim.settings.sasl = NULL;
    sim_fate(KRC_API_METADATA, SIM_LOST, 2);
    read_from("t", 0, 0);
    sim_run(1000);
    ck_assert_ptr_null(krc_cluster_auth_failed(&sim.cluster));
    ck_assert_int_eq(said("records 0-4"), 1);
}
END_TEST

/* A first request that waits, such as Fetch or JoinGroup, is often cut on a bad network. */
START_TEST(no_sasl_and_a_cluster_that_has_answered)
{
    sim.settings.sasl = NULL;
    sim_fate(KRC_API_FETCH, SIM_LOST, 1000);
    read_from("t", 0, 0);
    while (sim.requests[KRC_API_FETCH] < 5) {
        sim_run(10);
        ck_assert_ptr_null(krc_cluster_auth_failed(&sim.cluster));
    }
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        sasl_comes_first,
        again_before_the_session_ends,
        waits_for_requests_in_flight,
        authentication_is_not_activity,
        a_token,
        a_token_that_never_arrives,
        a_token_of_another_subject_gets_a_new_connection,
        a_token_that_the_new_connection_refuses_too,
        a_wrong_password,
        a_refusal_with_null_bytes,
        another_mechanism,
        a_listener_without_sasl,
        a_broker_that_has_no_SaslAuthenticate,
        no_sasl_where_it_is_required,
        no_sasl_and_a_broker_that_stops,
        no_sasl_and_a_cluster_that_has_answered,
    };
    return run_tests("authentication", tests, sizeof tests / sizeof *tests, begin, close_readers);
}
