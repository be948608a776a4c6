/*
 * Changes of leaders, reading from followers, and positions that a new leader does not have.
 */
#include <string.h>

#include "tests/support/reader.h"
#include "tests/support/run.h"

static struct world_partition *p;

static void begin(void)
{
    open_readers();
    p = &world_topic("t", 2)->partitions[0];
}

static struct reader *catch_up(void)
{
    put_plain(p, 5);
    struct reader *r = read_from("t", 0, 0);
    sim_run(100);
    ck_assert_int_eq(said("caught up 5"), 1);
    forget_trace();
    return r;
}

/* ---- Another leader ------------------------------------------------------------------------- */

/* Metadata stays as it was at first. */
static void stay_behind(enum krc_api_name api, void *response)
{
    struct krc_metadata_response *r = response;
    if (api != KRC_API_METADATA || r->topic_count == 0)
        return;
    r->topics[0].partitions[0].leader_id = 1;
    r->topics[0].partitions[0].leader_epoch = 0;
}

/* KIP-951: the response of the old leader names the new one. */
START_TEST(the_old_leader_names_the_new_one)
{
    catch_up();
    world.edit = stay_behind;
    world_lead(p, 2);
    put_plain(p, 5);
    sim_run(100);
    check_trace("OffsetForLeaderEpoch n2 t-0 e0\n"
                "Fetch n2 t-0@5\n"
                "Fetch n2 t-0@10\n"
                "records 5-9\n"
                "caught up 10\n");
}
END_TEST

START_TEST(the_new_leader_is_a_new_broker)
{
    catch_up();
    world.node_count = 3;
    world.nodes[3].is_up = true;
    world_lead(p, 3);
    put_plain(p, 5);
    sim_run(100);
    check_handed_out("records 5-9\n"
                     "caught up 10\n");
}
END_TEST

/* Before Fetch 16, krc needs metadata for that. */
START_TEST(metadata_names_the_new_one)
{
    world_versions(KRC_API_FETCH, 4, 11);
    catch_up();
    sim.shows_metadata = true;
    world_lead(p, 2);
    put_plain(p, 5);
    sim_run(200);
    check_trace("Metadata\n"
                "Metadata\n" /* identifies n2 */
                "OffsetForLeaderEpoch n2 t-0 e0\n"
                "Fetch n2 t-0@5\n"
                "Fetch n2 t-0@10\n"
                "records 5-9\n"
                "caught up 10\n");
}
END_TEST

START_TEST(the_leader_is_gone)
{
    catch_up();
    world_lead(p, 2);
    sim_down(1);
    put_plain(p, 5);
    sim_run(500);
    check_handed_out("records 5-9\n"
                     "caught up 10\n");
}
END_TEST

/* The same leader in a new epoch may have lost the end of its log. */
START_TEST(the_same_leader_again)
{
    catch_up();
    world_lead(p, 1);
    put_plain(p, 5);
    sim_run(1000);
    ck_assert_int_eq(said("OffsetForLeaderEpoch n1 t-0 e0"), 1);
    check_handed_out("records 5-9\n"
                     "caught up 10\n");
}
END_TEST

START_TEST(no_leader_for_a_while)
{
    catch_up();
    p->leader = -1;
    sim_run(10000);
    check_handed_out("note of t\n"); /* once */
    ck_assert_int_ge(sim.requests[KRC_API_METADATA], 4);
    ck_assert_int_le(sim.requests[KRC_API_METADATA], 20);
    world_lead(p, 2);
    put_plain(p, 5);
    sim_run(2000);
    check_handed_out("records 5-9\n"
                     "caught up 10\n");
}
END_TEST

/* ---- Truncated logs ------------------------------------------------------------------------- */

/* Offsets 10 and 11 were read from the old leader, and the new one never had them. */
START_TEST(the_new_leader_has_less)
{
    catch_up();
    put_plain(p, 5);
    put_plain(p, 2);
    sim_run(100);
    forget_trace();
    world_truncate(p, 10);
    world_lead(p, 2);
    put_plain(p, 5);
    sim_run(100);
    check_trace("OffsetForLeaderEpoch n2 t-0 e0\n"
                "truncated 12 10\n"
                "Fetch n2 t-0@10\n"
                "Fetch n2 t-0@15\n"
                "records 10-14\n"
                "caught up 15\n");
}
END_TEST

/* From `from` on, another replica's log counts.  It was written in `epoch`, before the next epoch
 * began with a leader that has it. */
static void elect_other(int64_t from, int32_t epoch, int32_t count, int32_t node)
{
    int32_t newest = p->epoch;
    world_truncate(p, from);
    p->epoch = epoch;
    if (count > 0)
        put_plain(p, count);
    p->epoch = newest;
    world_lead(p, node);
}

/* Offsets 10 to 19 of epoch 0 were never read: the other replica did not have them, and led in
 * epoch 1. */
START_TEST(two_unclean_elections)
{
    catch_up();
    put_plain(p, 5);
    sim_run(100);
    world_lead(p, 2);
    put_plain(p, 15);
    sim_run(600);
    ck_assert_int_eq(said("caught up 25"), 1);
    forget_trace();
    elect_other(10, 0, 10, 1);
    put_plain(p, 5);
    sim_run(300);
    check_trace("OffsetForLeaderEpoch n1 t-0 e1\n"
                "truncated 25 10\n"
                "Fetch n1 t-0@10\n"
                "Fetch n1 t-0@25\n"
                "records 10-19\n"
                "records 20-24\n"
                "caught up 25\n");
}
END_TEST

/* The log has epoch 1, of which krc has read nothing: what it has read of epoch 0 decides. */
START_TEST(an_unnoticed_election)
{
    catch_up();
    elect_other(5, 0, 0, 1);
    p->epoch = 2;
    world_lead(p, 2); /* epoch 3 */
    put_plain(p, 15);
    sim_run(1000);
    ck_assert_int_eq(said("caught up 20"), 1);
    forget_trace();
    elect_other(5, 1, 25, 1);
    put_plain(p, 1);
    sim_run(200);
    check_trace("OffsetForLeaderEpoch n1 t-0 e3\n"
                "Fetch n1 t-0@5\n" /* it shows that epoch 3 was replaced, and not compacted away */
                "OffsetForLeaderEpoch n1 t-0 e0\n"
                "truncated 20 5\n"
                "Fetch n1 t-0@5\n"
                "Fetch n1 t-0@31\n"
                "records 5-29\n"
                "records 30-30\n"
                "caught up 31\n");
}
END_TEST

/* krc has merged its oldest epochs, so reading continues somewhat earlier. */
START_TEST(an_election_after_many)
{
    catch_up();
    for (int i = 0; i < 40; i++) {
        world_lead(p, 1 + i % 2);
        put_plain(p, 2);
        sim_run(600);
    }
    ck_assert_int_eq(said("caught up 85"), 1);
    forget_trace();
    elect_other(25, 5, 60, 1);
    put_plain(p, 1);
    sim_run(600);
    int64_t to = readers.list[0].tracker.offsets.start;
    ck_assert_int_le(to, 17); /* the end of epoch 5 in the records that were read */
    ck_assert_int_ge(to, 5);
    ck_assert_int_eq(said("truncated 85"), 1);
    ck_assert_int_eq(said("caught up 86"), 1);
}
END_TEST

/* Records that were fetched from the old leader, and not read yet, are dropped. */
START_TEST(fetched_records_are_dropped)
{
    struct reader *r = catch_up();
    r->is_held = true;
    put_plain(p, 2);
    put_txn(p, 7, 3);
    put_abort(p, 7);
    sim_run(100);
    ck_assert_int_eq(r->fetch->completed_count, 1);
    world_truncate(p, 7);
    world_lead(p, 2);
    put_plain(p, 3);
    sim_run(1000);
    ck_assert_int_eq(r->fetch->completed_count, 0);
    forget_trace();
    r->is_held = false;
    krc_fetch_ready(r->fetch);
    sim_run(100);
    check_trace("OffsetForLeaderEpoch n2 t-0 e0\n"
                "Fetch n2 t-0@5\n"
                "Fetch n2 t-0@10\n"
                "records 5-6\n"
                "records 7-9\n"
                "caught up 10\n");
}
END_TEST

/* The leader changes again before the first one has answered. */
START_TEST(the_leader_changes_twice)
{
    catch_up();
    sim.delay_ms = 20;
    world_lead(p, 2);
    sim_run_until("OffsetForLeaderEpoch n2");
    world_lead(p, 1);
    put_plain(p, 5);
    sim_run(1000);
    check_handed_out("records 5-9\n"
                     "caught up 10\n");
}
END_TEST

/* The log no longer knows the epoch of the position: the next fetch decides. */
static void know_no_epoch(enum krc_api_name api, void *response)
{
    struct krc_offset_for_leader_epoch_response *r = response;
    if (api == KRC_API_OFFSET_FOR_LEADER_EPOCH)
        r->topics[0].partitions[0].leader_epoch = -1;
    if (api == KRC_API_OFFSET_FOR_LEADER_EPOCH)
        r->topics[0].partitions[0].end_offset = -1;
}

START_TEST(the_epoch_is_unknown)
{
    catch_up();
    world.edit = know_no_epoch;
    world_lead(p, 2);
    put_plain(p, 5);
    sim_run(100);
    check_handed_out("records 5-9\n"
                     "caught up 10\n");
}
END_TEST

/* krc does not ask brokers before OffsetForLeaderEpoch 3. */
START_TEST(brokers_without_epoch_queries)
{
    world_versions(KRC_API_OFFSET_FOR_LEADER_EPOCH, 0, 2);
    catch_up();
    world_lead(p, 2);
    put_plain(p, 5);
    sim_run(100);
    check_trace("Fetch n2 t-0@5\n"
                "Fetch n2 t-0@10\n"
                "records 5-9\n"
                "caught up 10\n");
}
END_TEST

/* Metadata of a broker with an older epoch is ignored. */
START_TEST(older_metadata)
{
    catch_up();
    world_lead(p, 2);
    sim_run(600);
    forget_trace();
    world.edit = stay_behind;
    krc_metadata_refresh(&sim.cluster.metadata);
    put_plain(p, 5);
    sim_run(600);
    check_handed_out("records 5-9\n"
                     "caught up 10\n");
    ck_assert_int_eq(readers.list[0].topic->partitions[0].leader_id, 2);
}
END_TEST

/* ---- A leader that does not know that it was replaced --------------------------------------- */

/* Node 1 still leads in epoch 0, and its log ends at 5. */
static void stay_leader(enum krc_api_name api, void *response)
{
    if (world.answering != 1)
        return;
    stay_behind(api, response);
    if (api == KRC_API_OFFSET_FOR_LEADER_EPOCH) {
        struct krc_offset_for_leader_epoch_response *r = response;
        r->topics[0].partitions[0] =
            (struct krc_epoch_partition){.leader_epoch = -1, .end_offset = -1};
    } else if (api == KRC_API_LIST_OFFSETS) {
        struct krc_list_offsets_response *r = response;
        r->topics[0].partitions[0] = (struct krc_list_offsets_partition){.offset = 5};
    } else if (api == KRC_API_FETCH) {
        struct krc_fetch_response *r = response;
        if (r->topic_count > 0)
            r->topics[0].partitions[0] = (struct krc_fetch_partition){
                .error_code = KRC_KAFKA_OFFSET_OUT_OF_RANGE, .leader_id = -1, .leader_epoch = -1};
    }
}

/* An earlier run has read up to 10 from node 2, which krc cannot reach at first. */
static void resume_at_the_replaced_leader(int32_t stored_epoch)
{
    put_plain(p, 5);
    world_lead(p, 2);
    put_plain(p, 5);
    put_plain(p, 5);
    world.edit = stay_leader;
    world.nodes[2].is_mute = true;
    read_stored("t", 0, 10, stored_epoch);
    sim_run(120000);
    ck_assert_int_eq(said("truncated"), 0);
    ck_assert_int_eq(readers.records, 0);
    world.nodes[2].is_mute = false;
    sim_run(120000);
    ck_assert_int_eq(said("truncated"), 0);
    ck_assert_int_eq(said("records 10-14"), 1);
}

START_TEST(a_replaced_leader_does_not_know_the_epoch)
{
    resume_at_the_replaced_leader(1);
    ck_assert_int_eq(said("Fetch n1"), 0);
}
END_TEST

START_TEST(a_replaced_leader_does_not_have_the_offset)
{
    resume_at_the_replaced_leader(-1);
}
END_TEST

/* The offset comes from another cluster. */
START_TEST(no_replica_knows_the_epoch)
{
    put_plain(p, 5);
    put_plain(p, 5);
    read_stored("t", 0, 5, 7);
    sim_run(1000);
    check_handed_out("records 5-9\n"
                     "caught up 10\n");
}
END_TEST

/* ---- Followers ------------------------------------------------------------------------------ */

static void follow(int32_t node)
{
    sim.settings.rack = "r";
    put_plain(p, 5);
    p->preferred = node;
    read_from("t", 0, 0);
}

START_TEST(reading_from_a_follower)
{
    follow(2);
    sim_run(100);
    check_trace("Fetch n1 t-0@0\n"
                "Fetch n2 t-0@0\n"
                "Fetch n2 t-0@5\n"
                "records 0-4\n"
                "caught up 5\n");
}
END_TEST

/* krc asks the leader for a read replica again after metadata.max.age.ms. */
START_TEST(a_follower_for_a_time)
{
    sim.settings.metadata_max_age_ms = 6000;
    follow(2);
    sim_run(5900);
    ck_assert_int_eq(said("Fetch n1"), 1);
    sim_run(700);
    ck_assert_int_eq(said("Fetch n1"), 2);
    p->preferred = -1;
    forget_trace();
    sim_run(7000);
    put_plain(p, 5);
    sim_run(600);
    ck_assert_int_eq(said("Fetch n1 t-0@10"), 1);
    ck_assert_int_eq(said("records 5-9"), 1);
}
END_TEST

START_TEST(out_of_range_at_a_follower)
{
    follow(2);
    sim_run_until("Fetch n2");
    world_fail(KRC_API_FETCH, 0, KRC_KAFKA_OFFSET_OUT_OF_RANGE, 1);
    sim_run(100);
    check_trace("Fetch n1 t-0@0\n"
                "Fetch n2 t-0@0\n"
                "Fetch n1 t-0@0\n"
                "Fetch n2 t-0@0\n"
                "Fetch n2 t-0@5\n"
                "records 0-4\n"
                "caught up 5\n");
}
END_TEST

/* The leader still names the unavailable follower: krc retries with backoff. */
static void check_unhurried(void)
{
    int fetches = sim.requests[KRC_API_FETCH];
    sim_run(10000);
    ck_assert_int_lt(sim.requests[KRC_API_FETCH] - fetches, 100);
    p->preferred = -1;
    put_plain(p, 5);
    sim_run(3000);
    ck_assert_int_eq(said("records 5-9"), 1);
}

START_TEST(an_unavailable_follower)
{
    follow(2);
    sim_run(100);
    sim_down(2);
    check_unhurried();
}
END_TEST

/* The connection to the follower is lost, and the leader still names it. */
START_TEST(a_follower_that_comes_back)
{
    follow(2);
    sim_run(100);
    sim_down(2);
    sim_up(2);
    put_plain(p, 5);
    sim_run(2000);
    ck_assert_int_eq(said("records 5-9"), 1);
}
END_TEST

START_TEST(an_unknown_follower)
{
    follow(3);
    sim_run(1000);
    ck_assert_int_ge(sim.requests[KRC_API_METADATA], 2);
    check_unhurried();
}
END_TEST

/* A new leader may name another read replica. */
START_TEST(a_follower_under_a_new_leader)
{
    follow(2);
    sim_run(100);
    world.node_count = 3;
    world.nodes[3].is_up = true;
    forget_trace();
    world_lead(p, 3);
    put_plain(p, 5);
    sim_run(1000);
    ck_assert_int_ge(said("Fetch n3 t-0@5"), 1);
    ck_assert_int_eq(said("records 5-9"), 1);
}
END_TEST

START_TEST(a_broker_that_is_no_longer_a_follower)
{
    follow(2);
    sim_run(100);
    p->preferred = -1; /* the follower answers NOT_LEADER_OR_FOLLOWER */
    put_plain(p, 5);
    sim_run(1000);
    ck_assert_int_eq(said("records 5-9"), 1);
    ck_assert_int_ge(said("Fetch n1 t-0@"), 2);
}
END_TEST

/* ---- An election at a bad moment ------------------------------------------------------------ */

START_TEST(an_election_while_the_range_is_requested)
{
    catch_up();
    world_fail(KRC_API_FETCH, 0, KRC_KAFKA_OFFSET_OUT_OF_RANGE, 1);
    sim_run_until("ListOffsets");
    world_truncate(p, 0);
    world_lead(p, 2);
    put_plain(p, 8);
    sim_run(2000);
    ck_assert_int_eq(said("truncated 5 0"), 1);
}
END_TEST

/* Epoch 0 ends at 5, before the position; but nothing was read after it. */
START_TEST(an_election_after_a_loss_is_not_a_truncation)
{
    put_plain(p, 5);
    world_lead(p, 1);
    put_plain(p, 5);
    p->start = 10;
    read_stored("t", 0, 5, 0);
    sim_run_until("caught up 10");
    p->start = 0; /* the new leader has deleted less */
    world_lead(p, 2);
    sim_run(2000);
    ck_assert_int_eq(said("truncated"), 0);
    world_truncate(p, 0);
    world_lead(p, 1);
    put_plain(p, 12);
    sim_run(2000);
    ck_assert_int_eq(said("truncated 10 0"), 1);
}
END_TEST

START_TEST(an_election_lowers_the_present_end_but_never_raises_it)
{
    struct reader *r[2];
    for (int i = 0; i < 2; i++) {
        put_plain(&p[i], 5);
        put_plain(&p[i], 5);
        r[i] = read_to("t", i, 0, KRC_PRESENT_END);
    }
    sim_run_until("Fetch");
    world_truncate(&p[0], 5);
    put_plain(&p[1], 5);
    world_lead(&p[0], 2);
    world_lead(&p[1], 2);
    sim_run(2000);
    ck_assert(r[0]->is_done && r[1]->is_done);
    ck_assert_int_eq(readers.records, 15);
}
END_TEST

/* At any moment of the second that krc waits between two requests for the missing topic. */
START_TEST(a_new_topic_does_not_inherit_the_backoff_of_a_missing_one)
{
    struct krc_metadata *metadata = &sim.cluster.metadata;
    catch_up();
    ck_assert_ptr_nonnull(krc_topic_want(metadata, "missing"));
    for (char name[] = "a"; *name < 'k'; ++*name) {
        sim_run(5000 + 100 * (*name - 'a'));
        const struct krc_topic *topic = krc_topic_want(metadata, name);
        sim_run(sim.settings.retry_backoff_ms + 20);
        ck_assert_int_eq(topic->error_code, KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION);
        forget_trace();
    }
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        the_old_leader_names_the_new_one,
        the_new_leader_is_a_new_broker,
        metadata_names_the_new_one,
        the_leader_is_gone,
        the_same_leader_again,
        no_leader_for_a_while,
        the_new_leader_has_less,
        two_unclean_elections,
        an_unnoticed_election,
        an_election_after_many,
        fetched_records_are_dropped,
        the_leader_changes_twice,
        the_epoch_is_unknown,
        brokers_without_epoch_queries,
        older_metadata,
        a_replaced_leader_does_not_know_the_epoch,
        a_replaced_leader_does_not_have_the_offset,
        no_replica_knows_the_epoch,
        reading_from_a_follower,
        a_follower_for_a_time,
        out_of_range_at_a_follower,
        an_unavailable_follower,
        a_follower_that_comes_back,
        an_unknown_follower,
        a_follower_under_a_new_leader,
        a_broker_that_is_no_longer_a_follower,
        an_election_while_the_range_is_requested,
        an_election_after_a_loss_is_not_a_truncation,
        an_election_lowers_the_present_end_but_never_raises_it,
        a_new_topic_does_not_inherit_the_backoff_of_a_missing_one,
    };
    return run_tests("leaders", tests, sizeof tests / sizeof *tests, begin, close_readers);
}
