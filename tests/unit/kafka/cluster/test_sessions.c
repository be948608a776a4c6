/*
 * Fetch sessions (KIP-227), with topic ids.  In the trace, a fetch has "#id/epoch", partitions with
 * their leader epoch, and "-t-1" for a forgotten one.
 */
#include <string.h>

#include "kafka/cluster/fetch/session.h"
#include "tests/support/reader.h"
#include "tests/support/run.h"

static struct world_topic *topic;
static struct world_partition *p, *q;
static struct krc_session *session; /* with node 1 */

static void begin(void)
{
    open_readers();
    topic = world_topic("t", 3);
    p = &topic->partitions[0];
    q = &topic->partitions[1];
    sim.shows_details = true;
}

/* Two partitions in session 1, both caught up. */
static void catch_up(void)
{
    put_plain(p, 5);
    put_plain(q, 3);
    read_from("t", 0, 0);
    read_from("t", 1, 0);
    sim_run(100);
    session = krc_session_of(&sim.cluster.fetching, 1);
}

static const char opening[] = "Fetch n1 #0/0 t-0@0e0 t-1@0e0\n"
                              "Fetch n1 #1/1 t-1@3e0 t-0@5e0\n"
                              "records 0-4\n"
                              "caught up 5\n"
                              "t-1 records 0-2\n"
                              "t-1 caught up 3\n";

START_TEST(requests_name_changed_partitions)
{
    catch_up();
    check_trace(opening);
    put_plain(q, 2);
    sim_run(10);
    check_trace("Fetch n1 #1/2 t-1@5e0\n"
                "t-1 records 3-4\n"
                "t-1 caught up 5\n");
    sim_run(1000);
    check_trace("Fetch n1 #1/3\n"
                "Fetch n1 #1/4\n");
}
END_TEST

/* A partition without new data is not in the response, and is still caught up. */
START_TEST(partitions_without_new_data)
{
    put_plain(p, 5);
    read_from("t", 0, 5);
    read_from("t", 1, 0);
    sim_run(600);
    check_trace("Fetch n1 #0/0 t-0@5e0 t-1@0e0\n"
                "Fetch n1 #1/1\n"
                "caught up 5\n"
                "t-1 caught up 0\n");
}
END_TEST

START_TEST(a_paused_partition_is_forgotten)
{
    catch_up();
    forget_trace();
    reader_pause(&readers.list[1], true);
    sim_run(1000);
    check_trace("Fetch n1 #1/2 -t-1\n"
                "Fetch n1 #1/3\n");
    put_plain(q, 1);
    reader_pause(&readers.list[1], false);
    sim_run(600);
    check_trace("Fetch n1 #1/4 t-1@3e0\n"
                "Fetch n1 #1/5 t-1@4e0\n"
                "t-1 records 3-3\n"
                "t-1 caught up 4\n");
}
END_TEST

START_TEST(a_closed_partition_is_forgotten)
{
    catch_up();
    forget_trace();
    krc_tracker_close(&readers.list[1].tracker);
    readers.list[1].fetch = NULL;
    readers.count = 1;
    sim_run(600);
    check_trace("Fetch n1 #1/2 -t-1\n");
}
END_TEST

/* ---- Many idle partitions -------------------------------------------------------------------- */

/* Here two partitions count as many: after an empty fetch, the next one waits three times as
 * long. */
static void catch_up_with_many(void)
{
    sim.settings.many_partitions = 1;
    catch_up();
    sim_run(300);
    forget_trace();
}

START_TEST(many_idle_partitions_are_fetched_less_often)
{
    catch_up_with_many();
    sim_run(3200);
    check_trace("Fetch n1 #1/2\n"
                "Fetch n1 #1/3\n"
                "Fetch n1 #1/4\n");
    put_plain(q, 1);
    sim_run(900); /* new records arrived: the wait is normal again */
    check_trace("Fetch n1 #1/5 t-1@4e0\n"
                "t-1 records 3-3\n"
                "t-1 caught up 4\n"
                "Fetch n1 #1/6\n");
}
END_TEST

START_TEST(not_with_a_larger_fetch_min_bytes)
{
    sim.settings.fetch_min_bytes = 2;
    catch_up_with_many();
    sim_run(1000);
    check_trace("Fetch n1 #1/2\n"
                "Fetch n1 #1/3\n");
}
END_TEST

/* A new request does not wait for the long fetch: it uses another connection. */
START_TEST(the_long_wait_is_cut_short)
{
    catch_up_with_many();
    sim_run(200); /* the long fetch was sent just now */
    check_trace("Fetch n1 #1/2\n");
    put_plain(&topic->partitions[2], 1);
    read_from("t", 2, 0);
    sim_run(300);
    check_trace("");
    sim_run(200);
    check_trace("Fetch n1 #1/0 t-1@3e0 t-2@0e0 t-0@5e0\n"
                "Fetch n1 #2/1 t-2@1e0\n"
                "t-2 records 0-0\n"
                "t-2 caught up 1\n");
}
END_TEST

/* Returns how many connections are opened for the seek in `ms` milliseconds. */
static int seek_while_idle(int64_t offset, int64_t ms)
{
    int before = sim.requests[KRC_API_API_VERSIONS];
    forget_trace();
    reader_seek(&readers.list[0], offset);
    sim_run(ms);
    return sim.requests[KRC_API_API_VERSIONS] - before;
}

START_TEST(a_seek_does_not_wait_for_an_idle_fetch)
{
    catch_up();
    ck_assert_int_eq(seek_while_idle(0, 10), 1);
    ck_assert_int_eq(said("records 0-4"), 1);
    /* The next fetch has just been sent, so it gets some time. */
    ck_assert_int_eq(seek_while_idle(0, 5), 0);
    sim_run(50);
    ck_assert_int_eq(said("records 0-4"), 1);
    ck_assert_int_eq(said("t-1 records"), 0);
}
END_TEST

START_TEST(a_seek_to_the_end_keeps_the_connection)
{
    catch_up();
    ck_assert_int_eq(seek_while_idle(5, 2000), 0);
}
END_TEST

START_TEST(a_seek_keeps_the_connection_to_a_distant_broker)
{
    sim.delay_ms = 80;
    catch_up();
    sim_run(2000);
    ck_assert_int_eq(seek_while_idle(0, 2000), 0);
    ck_assert_int_eq(said("records 0-4"), 1);
}
END_TEST

/* While a partition waits after an error, fetches do not wait longer, so no new connection is
 * needed. */
START_TEST(not_after_an_error)
{
    sim.settings.many_partitions = 1;
    world_fail(KRC_API_FETCH, 1, KRC_KAFKA_KAFKA_STORAGE_ERROR, 1000);
    put_plain(p, 5);
    read_from("t", 0, 0);
    read_from("t", 1, 0);
    sim_run(20000);
    ck_assert_int_le(sim.requests[KRC_API_API_VERSIONS], 3);
    ck_assert_int_eq(said("records 0-4"), 1);
}
END_TEST

/* ---- Errors of the whole response ----------------------------------------------------------- */

static void check_error(int16_t code, const char *expected)
{
    catch_up();
    forget_trace();
    world_fail(KRC_API_FETCH, -1, code, 1);
    sim_run(750); /* the fetch in flight ends, the next one fails */
    put_plain(p, 1);
    sim_run(300);
    check_trace(expected);
}

/* krc creates a new session at once. */
START_TEST(the_broker_lacks_the_session)
{
    check_error(KRC_KAFKA_FETCH_SESSION_ID_NOT_FOUND, "Fetch n1 #1/2\n"
                                                      "Fetch n1 #0/0 t-1@3e0 t-0@5e0\n"
                                                      "Fetch n1 #2/1\n"
                                                      "Fetch n1 #2/2 t-0@6e0\n"
                                                      "records 5-5\n"
                                                      "caught up 6\n");
}
END_TEST

START_TEST(the_epoch_is_wrong)
{
    check_error(KRC_KAFKA_INVALID_FETCH_SESSION_EPOCH, "Fetch n1 #1/2\n"
                                                       "Fetch n1 #1/0 t-1@3e0 t-0@5e0\n"
                                                       "Fetch n1 #2/1\n"
                                                       "Fetch n1 #2/2 t-0@6e0\n"
                                                       "records 5-5\n"
                                                       "caught up 6\n");
}
END_TEST

START_TEST(the_session_mixes_names_and_ids)
{
    sim.shows_metadata = true;
    check_error(KRC_KAFKA_FETCH_SESSION_TOPIC_ID_ERROR, "Fetch n1 #1/2\n"
                                                        "Metadata\n"
                                                        "Fetch n1 #1/0 t-1@3e0 t-0@5e0\n"
                                                        "Fetch n1 #2/1\n"
                                                        "Fetch n1 #2/2 t-0@6e0\n"
                                                        "records 5-5\n"
                                                        "caught up 6\n");
}
END_TEST

START_TEST(any_other_error)
{
    check_error(KRC_KAFKA_UNKNOWN_SERVER_ERROR, "Fetch n1 #1/2\n"
                                                "Fetch n1 #1/0 t-1@3e0 t-0@5e0\n"
                                                "Fetch n1 #2/1\n"
                                                "Fetch n1 #2/2 t-0@6e0\n"
                                                "records 5-5\n"
                                                "caught up 6\n");
}
END_TEST

/* The error may otherwise repeat in the same session. */
START_TEST(an_id_that_is_inconsistent)
{
    catch_up();
    forget_trace();
    world_fail(KRC_API_FETCH, 0, KRC_KAFKA_INCONSISTENT_TOPIC_ID, 1);
    sim_run(700);
    check_trace("Fetch n1 #1/0 t-1@3e0\n"
                "Fetch n1 #2/1 t-0@5e0\n");
}
END_TEST

START_TEST(a_lost_connection)
{
    catch_up();
    forget_trace();
    sim_down(1);
    sim_up(1);
    put_plain(p, 1);
    sim_run(500);
    check_trace("Fetch n1 #0/0 t-0@5e0 t-1@3e0\n"
                "Fetch n1 #2/1 t-0@6e0\n"
                "records 5-5\n"
                "caught up 6\n");
}
END_TEST

/* ---- Epochs, and brokers without sessions --------------------------------------------------- */

START_TEST(the_epoch_wraps)
{
    catch_up();
    forget_trace();
    session->epoch = INT32_MAX - 1; /* one fetch is in flight */
    world.nodes[1].session.epoch = INT32_MAX;
    sim_run(1500);
    check_trace("Fetch n1 #1/2147483647\n"
                "Fetch n1 #1/1\n"
                "Fetch n1 #1/2\n");
}
END_TEST

START_TEST(the_broker_has_no_room_for_sessions)
{
    world.has_sessions = false;
    catch_up();
    check_trace("Fetch n1 #0/0 t-0@0e0 t-1@0e0\n"
                "Fetch n1 #0/0 t-1@3e0 t-0@5e0\n"
                "records 0-4\n"
                "caught up 5\n"
                "t-1 records 0-2\n"
                "t-1 caught up 3\n");
    sim_run(600);
    check_trace("Fetch n1 #0/0 t-0@5e0 t-1@3e0\n");
}
END_TEST

/* The broker closes the session: its response has session id 0. */
static void close_session(enum krc_api_name api, void *response)
{
    if (api == KRC_API_FETCH && sim.requests[api] == 3)
        ((struct krc_fetch_response *)response)->session_id = 0;
}

START_TEST(the_broker_closes_it)
{
    world.edit = close_session;
    catch_up();
    forget_trace();
    put_plain(p, 1);
    sim_run(10);
    forget_trace();
    put_plain(p, 1);
    sim_run(10);
    check_trace("Fetch n1 #0/0 t-1@3e0 t-0@7e0\n"
                "records 6-6\n"
                "caught up 7\n");
}
END_TEST

START_TEST(brokers_before_sessions)
{
    world_versions(KRC_API_FETCH, 4, 6);
    catch_up();
    check_handed_out("records 0-4\n"
                     "caught up 5\n"
                     "t-1 records 0-2\n"
                     "t-1 caught up 3\n");
}
END_TEST

/* ---- Topic ids ------------------------------------------------------------------------------ */

/* krc forgets the old id, and adds the new one. */
START_TEST(a_topic_has_another_id)
{
    catch_up();
    forget_trace();
    world_recreate(topic);
    put_plain(p, 2);
    sim_run(600);
    ck_assert_int_eq(said("recreated 5 0"), 1);
    ck_assert_int_eq(said("t-1 recreated 3 0"), 1);
    ck_assert_int_eq(said("records 0-1"), 1);
    ck_assert_int_eq(world.nodes[1].session.count, 2);
    for (int i = 0; i < 2; i++)
        ck_assert(krc_uuid_equal(&world.nodes[1].session.parts[i].id, &topic->id));
}
END_TEST

/* One topic has no id: krc uses names for all. */
START_TEST(a_topic_without_an_id)
{
    struct world_topic *other = world_topic("u", 1);
    other->id = (struct krc_uuid){{0}};
    put_plain(&other->partitions[0], 2);
    catch_up();
    sim_run(10);
    ck_assert(session->by_id);
    read_from("u", 0, 0);
    sim_run(1200);
    ck_assert(!session->by_id);
    ck_assert_int_eq(said("u-0 records 0-1"), 1);
    ck_assert_int_eq(said("records 0-4"), 1);
    ck_assert_int_eq(said("t-1 records 0-2"), 1);
    put_plain(p, 1);
    sim_run(20);
    ck_assert_int_eq(said("records 5-5"), 1);
}
END_TEST

/* The broker does not repeat the end that it has reported in an answer which krc has discarded. */
START_TEST(the_end_of_a_truncated_log_is_no_compacted_tail)
{
    topic->cleanup = "compact";
    put_plain(p, 5);
    read_from("t", 1, 0);
    struct reader *r = read_from("t", 0, 0);
    sim_run(100);
    world_truncate(p, 0);
    world_lead(p, 1);
    sim_run_until("t-0@0e1");
    reader_pause(r, true);
    reader_pause(r, false);
    sim_run(5000);
    ck_assert_int_eq(said("t-0 truncated"), 1);
    ck_assert_int_eq(said("t-0 passed"), 0);
    ck_assert_int_eq(reader_position(r), 0);
}
END_TEST

/* The leader reports its end when it names the follower again; the follower's session is silent. */
START_TEST(the_end_of_the_leader_is_no_compacted_tail_of_a_follower)
{
    topic->cleanup = "compact";
    sim.settings.rack = "r";
    sim.settings.metadata_max_age_ms = 5000;
    p->preferred = 2;
    put_plain(p, 5);
    struct reader *r = read_from("t", 0, 0);
    sim_run(4000);
    r->is_held = true; /* the application is busy */
    put_plain(p, 5);
    p->follower_end = 10;
    put_plain(p, 5);
    sim_run(1500);
    r->is_held = false;
    sim_run(1500);
    p->follower_end = -1;
    sim_run(20000);
    ck_assert_str_eq(reader_account(r), "0-15: delivered 15");
}
END_TEST

/* Node 1 still has t-0 in its session, with the end that it has again. */
START_TEST(the_end_of_another_leader_is_no_compacted_tail)
{
    topic->cleanup = "compact";
    put_plain(p, 5);
    struct reader *r = read_from("t", 0, 0);
    sim_run(1200);
    reader_pause(r, true);
    sim_run(1000);
    world_lead(p, 2);
    put_plain(p, 5);
    krc_metadata_refresh(&sim.cluster.metadata);
    sim_run(1000);
    reader_pause(r, false);
    sim_run(1000);
    reader_pause(r, true);
    sim_run(1000);
    world_truncate(p, 5);
    world_lead(p, 1);
    krc_metadata_refresh(&sim.cluster.metadata);
    sim_run(1000);
    reader_pause(r, false);
    sim_run(5000);
    ck_assert_int_eq(said("passed"), 0);
    ck_assert_int_eq(reader_position(r), 5);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        requests_name_changed_partitions,
        partitions_without_new_data,
        a_paused_partition_is_forgotten,
        the_end_of_the_leader_is_no_compacted_tail_of_a_follower,
        the_end_of_another_leader_is_no_compacted_tail,
        the_end_of_a_truncated_log_is_no_compacted_tail,
        a_closed_partition_is_forgotten,
        many_idle_partitions_are_fetched_less_often,
        not_with_a_larger_fetch_min_bytes,
        the_long_wait_is_cut_short,
        a_seek_does_not_wait_for_an_idle_fetch,
        a_seek_to_the_end_keeps_the_connection,
        a_seek_keeps_the_connection_to_a_distant_broker,
        not_after_an_error,
        the_broker_lacks_the_session,
        the_epoch_is_wrong,
        the_session_mixes_names_and_ids,
        any_other_error,
        an_id_that_is_inconsistent,
        a_lost_connection,
        the_epoch_wraps,
        the_broker_has_no_room_for_sessions,
        the_broker_closes_it,
        brokers_before_sessions,
        a_topic_has_another_id,
        a_topic_without_an_id,
    };
    return run_tests("sessions", tests, sizeof tests / sizeof *tests, begin, close_readers);
}
