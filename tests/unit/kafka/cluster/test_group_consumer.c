/*
 * A member of a consumer group (KIP-848): its heartbeats, and when partitions are assigned and
 * revoked.
 */
#include <stdio.h>
#include <string.h>

#include "tests/support/owner.h"
#include "tests/support/run.h"

static void begin(void)
{
    owner_open(false);
    group.interval_ms = 3000;
}

/* Joins as the only member, and is assigned these partitions. */
static void stable_with(const char *set)
{
    owner_join("t u");
    owner_until(KRC_MEMBER_STABLE);
    group_target(1, set);
    sim_run(5000);
    ck_assert_int_eq(owner.member->state, KRC_MEMBER_STABLE);
    forget_trace();
}

/* ---- Epochs --------------------------------------------------------------------------------- */

START_TEST(alone)
{
    owner_join("u t");
    sim_run(10);
    group_target(1, "t-0 u-1");
    sim_run(8000);
    check_trace("in JOINING\n"
                "FindCoordinator\n"
                "ConsumerGroupHeartbeat n1 0 wants t,u holds -\n"
                "in STABLE\n"
                "ConsumerGroupHeartbeat n1 2\n"
                "ConsumerGroupHeartbeat n1 3 holds t-0,u-1\n" /* at once */
                "has t-0 from 0\n"
                "has u-1 from 0\n"
                "ConsumerGroupHeartbeat n1 3\n");
}
END_TEST

START_TEST(in_every_version)
{
    for (int16_t version = 0; version <= 1; version++) {
        if (version > 0)
            begin();
        world_versions(KRC_API_CONSUMER_GROUP_HEARTBEAT, version, version);
        stable_with("t-0 t-1");
        ck_assert_str_eq(owner_has(), "t-0,t-1");
        krc_member_leave(owner.member);
        sim_run(100);
        check_trace("ConsumerGroupHeartbeat n1 -1\n"
                    "in OUT\n"
                    "lost t-0\n"
                    "lost t-1\n");
        ck_assert(krc_member_has_left(owner.member));
        ck_assert(!group_m(1)->is_there);
        if (version < 1)
            owner_close();
    }
}
END_TEST

/* Revoked partitions are committed and released before the heartbeat reports the owned ones.  New
 * partitions come in the next epoch. */
START_TEST(partitions_are_revoked)
{
    stable_with("t-0 t-1 t-2");
    owner_reads("t-1 t-2", 7);
    group_join("t");
    group_target(2, "t-1");
    group_target(1, "t-0 t-2 t-3");
    sim_run(6000);
    check_trace("ConsumerGroupHeartbeat n1 3\n"
                "in YIELDING\n"
                "yields t-1\n"
                "OffsetCommit n1 m1/3 t-1:7\n"
                "committed t-1:7\n"
                "gave up t-1\n"
                "ConsumerGroupHeartbeat n1 3 holds t-0,t-2\n"
                "in STABLE\n"
                "has t-3 from 0\n"
                "ConsumerGroupHeartbeat n1 5 holds t-0,t-2,t-3\n"
                "ConsumerGroupHeartbeat n1 5\n");
    ck_assert_int_eq(group_m(2)->has, group_set("t-1"));
}
END_TEST

START_TEST(releasing_takes_long)
{
    stable_with("t-0 t-1");
    owner.is_slow = true;
    owner_reads("t-1", 7);
    group_target(1, "t-0");
    group_join("t");
    group_target(2, "t-1");
    sim_run(20000);
    ck_assert_int_eq(owner.member->state, KRC_MEMBER_YIELDING);
    ck_assert_int_eq(group_m(2)->has, 0);
    ck_assert_int_ge(said("ConsumerGroupHeartbeat"), 5);
    ck_assert_ptr_null(strstr(sim.trace, "holds")); /* the owned partitions are not reported yet */
    owner.is_slow = false;
    sim_run(5000);
    ck_assert_int_eq(group_m(2)->has, group_set("t-1"));
    ck_assert_int_eq(world.topics[0].partitions[1].committed, 7);
}
END_TEST

/* A partition that is revoked and assigned again is released first, and then starts again. */
START_TEST(revoked_and_assigned_again)
{
    stable_with("t-0 t-1");
    owner.is_slow = true;
    owner_reads("t-1", 7);
    group_target(1, "t-0");
    owner_until(KRC_MEMBER_YIELDING);
    group_target(1, "t-0 t-1");
    sim_run(10000);
    ck_assert_int_eq(owner.member->state, KRC_MEMBER_YIELDING);
    owner.is_slow = false;
    forget_trace();
    sim_run(10000);
    ck_assert_int_eq(owner.member->state, KRC_MEMBER_STABLE);
    ck_assert_str_eq(owner_has(), "t-0,t-1");
    ck_assert_int_eq(said("has t-1 from 7"), 1);
}
END_TEST

START_TEST(more_is_revoked_while_releasing)
{
    stable_with("t-0 t-1 t-2");
    owner.is_slow = true;
    group_target(1, "t-0 t-1");
    owner_until(KRC_MEMBER_YIELDING);
    sim_run(4000);
    group_target(1, "t-3");
    sim_run(10000);
    owner.is_slow = false;
    sim_run(15000);
    ck_assert_int_eq(owner.member->state, KRC_MEMBER_STABLE);
    ck_assert_str_eq(owner_has(), "t-3");
}
END_TEST

/* Other members have not released the partition yet. */
START_TEST(not_released_yet)
{
    stable_with("t-0");
    int number = group_join("t");
    group_target(number, "t-1");
    group_m(number)->is_stuck = true;
    group_target(number, "");
    group_target(1, "t-0 t-1");
    sim_run(10000);
    ck_assert_str_eq(owner_has(), "t-0");
    group_remove(number);
    sim_run(5000);
    ck_assert_str_eq(owner_has(), "t-0,t-1");
}
END_TEST

/* ---- Topics --------------------------------------------------------------------------------- */

/* v-1 is assigned to the member, whose metadata lacks the topic. */
static void assigned_an_unknown_topic(void)
{
    stable_with("t-0");
    ck_assert_int_eq(krc_member_subscribe(owner.member, "v", NULL), KRC_OK);
    world_topic("v", 2);
    world.is_hidden = true;
    group_target(1, "t-0 v-1");
    sim_run(5000);
    ck_assert_int_eq(group_m(1)->has, group_set("t-0 v-1"));
}

START_TEST(a_new_topic)
{
    assigned_an_unknown_topic();
    ck_assert_str_eq(owner_has(), "t-0");
    int beats = sim.requests[KRC_API_CONSUMER_GROUP_HEARTBEAT];
    int asked = sim.requests[KRC_API_METADATA];
    sim_run(60000);
    ck_assert_int_le(sim.requests[KRC_API_CONSUMER_GROUP_HEARTBEAT], beats + 21);
    ck_assert_int_le(sim.requests[KRC_API_METADATA], asked + 700);
    world.is_hidden = false;
    sim_run(5000);
    ck_assert_str_eq(owner_has(), "t-0,v-1");
    ck_assert_int_eq(said("ConsumerGroupHeartbeat n1 4 holds t-0,v-1"), 1);
}
END_TEST

/* The coordinator waits for a list of the owned partitions, though that has not changed. */
START_TEST(an_unknown_partition_is_revoked)
{
    assigned_an_unknown_topic();
    group_target(1, "t-0 t-1");
    group_target(group_join("v"), "v-1");
    sim_run(60000);
    ck_assert_int_eq(group_m(2)->has, group_set("v-1"));
    ck_assert_str_eq(owner_has(), "t-0,t-1");
}
END_TEST

/* The coordinator takes a partition that a heartbeat does not list as released. */
START_TEST(a_partition_becomes_known_during_a_heartbeat)
{
    assigned_an_unknown_topic();
    forget_trace();
    group_target(1, "t-0 t-1 v-1");
    sim.beat_delay_ms = 2500;
    sim_run_until("holds t-0,t-1");
    group_target(1, "t-0 t-1");
    group_target(group_join("v"), "v-1");
    world.is_hidden = false;
    sim_run_until("has v-1");
    owner_reads("v-1", 7);
    sim_run(20000);
    ck_assert_int_eq(group_m(2)->has, group_set("v-1"));
    ck_assert_int_eq(group.foreign_commits, 0);
}
END_TEST

/* The topic was deleted; the coordinator knows that before krc. */
START_TEST(a_topic_that_is_deleted)
{
    stable_with("t-0 u-0");
    owner_reads("u-0", 5);
    world.is_hidden = true; /* u */
    group_target(1, "t-0");
    sim_run(10000);
    ck_assert_int_eq(owner.member->state, KRC_MEMBER_STABLE);
    ck_assert_str_eq(owner_has(), "t-0");
}
END_TEST

/* krc matches the pattern, because brokers match whole names: "^t" would only match "t". */
START_TEST(by_a_regular_expression)
{
    owner_join("^t");
    owner_until(KRC_MEMBER_STABLE);
    ck_assert_int_eq(said("ConsumerGroupHeartbeat n1 0 wants t holds -"), 1);
    world_topic("tt", 2);
    krc_metadata_want(&sim.cluster.metadata);
    sim_run(1000);
    ck_assert_int_eq(said("ConsumerGroupHeartbeat n1 2 wants t,tt holds -"), 1);
    group_target(1, "t-0 tt-1");
    sim_run(10000);
    ck_assert_str_eq(owner_has(), "t-0,tt-1");
}
END_TEST

START_TEST(by_two_regular_expressions)
{
    krc_error error;
    owner_join("^t");
    ck_assert_int_eq(krc_member_subscribe(owner.member, "^u", &error), KRC_OK);
    owner_until(KRC_MEMBER_STABLE);
    ck_assert_int_eq(said("ConsumerGroupHeartbeat n1 0 wants t,u holds -"), 1);
}
END_TEST

/* Brokers reject members without topics. */
START_TEST(by_a_pattern_that_matches_nothing_yet)
{
    sim.shows_metadata = true;
    owner_join("^later");
    sim_run(30000);
    ck_assert_int_eq(said("ConsumerGroupHeartbeat"), 0);
    ck_assert_int_le(said("Metadata"), 7);
    world_topic("later-1", 1);
    owner_until(KRC_MEMBER_STABLE);
    ck_assert_int_eq(said("ConsumerGroupHeartbeat n1 0 wants later-1 holds -"), 1);
}
END_TEST

START_TEST(of_a_broker_without_the_protocol)
{
    krc_error error;
    world_versions(KRC_API_CONSUMER_GROUP_HEARTBEAT, -1, -1);
    owner_join("t");
    sim_run(1000);
    ck_assert_int_eq(owner.member->state, KRC_MEMBER_REFUSED);
    ck_assert_int_eq(krc_member_explain(owner.member, &error), KRC_E_UNSUPPORTED);
    ck_assert_ptr_nonnull(strstr(error.message, "group.protocol=classic"));
}
END_TEST

/* ---- Errors --------------------------------------------------------------------------------- */

/* The next heartbeat repeats all fields, and the member keeps its partitions. */
START_TEST(after_an_error_all_fields_are_repeated)
{
    static const int16_t codes[] = {KRC_KAFKA_COORDINATOR_NOT_AVAILABLE, KRC_KAFKA_NOT_COORDINATOR,
                                    KRC_KAFKA_COORDINATOR_LOAD_IN_PROGRESS};
    stable_with("t-0 t-1");
    for (int i = 0; i < 5; i++) {
        forget_trace();
        if (i < 3)
            world_fail(KRC_API_CONSUMER_GROUP_HEARTBEAT, -1, codes[i], 1);
        else
            sim_fate(KRC_API_CONSUMER_GROUP_HEARTBEAT, i == 3 ? SIM_LOST : SIM_DONE, 1);
        sim_run(4000);
        ck_assert_int_eq(said("ConsumerGroupHeartbeat n1 3 wants t,u holds t-0,t-1\n"), 1);
        ck_assert_int_ge(said("FindCoordinator"), i != 2);
        ck_assert_int_le(said("FindCoordinator"), 3);
        ck_assert_int_eq(said("lost"), 0);
        ck_assert_int_eq(owner.member->state, KRC_MEMBER_STABLE);
    }
}
END_TEST

START_TEST(the_coordinator_moves)
{
    stable_with("t-0 t-1");
    group_move(2);
    sim_run(4000);
    check_trace("ConsumerGroupHeartbeat n1 3\n"
                "FindCoordinator\n"
                "ConsumerGroupHeartbeat n2 3 wants t,u holds t-0,t-1\n");
}
END_TEST

START_TEST(the_coordinator_is_gone)
{
    stable_with("t-0 t-1");
    sim_down(1);
    group_move(2);
    sim_run(5000);
    check_trace("FindCoordinator\n"
                "ConsumerGroupHeartbeat n2 3\n" /* no fields had to be repeated */
                "ConsumerGroupHeartbeat n2 3\n");
}
END_TEST

/* The coordinator does not answer: krc looks for it after two seconds, and sends the request to
 * the new one. */
START_TEST(the_coordinator_does_not_answer)
{
    stable_with("t-0 t-1");
    world.nodes[1].is_mute = true;
    sim_run(1000);
    group_move(2);
    sim_run(5000 + 2 * KRC_CONN_PATIENCE_MS);
    ck_assert_int_ge(said("ConsumerGroupHeartbeat n2 3"), 1);
    ck_assert_int_eq(owner.member->state, KRC_MEMBER_STABLE);
    ck_assert_str_eq(owner_has(), "t-0,t-1");
    ck_assert_int_eq(said("lost"), 0);
}
END_TEST

/* Other brokers still name the old coordinator: krc does not ask more often than it may connect. */
START_TEST(the_coordinator_cannot_be_reached)
{
    stable_with("t-0 t-1");
    sim_down(1);
    sim_run(10000);
    ck_assert_int_le(said("FindCoordinator"), 40);
    sim_up(1);
    sim_run(5000);
    ck_assert_int_eq(owner.member->state, KRC_MEMBER_STABLE);
    ck_assert_int_eq(said("lost"), 0);
    ck_assert_int_ge(said("ConsumerGroupHeartbeat n1 3"), 1);
}
END_TEST

/* The response that revokes a partition is lost: the next one repeats it. */
START_TEST(a_lost_response_with_a_revocation)
{
    stable_with("t-0 t-1");
    group_target(1, "t-0");
    sim_fate(KRC_API_CONSUMER_GROUP_HEARTBEAT, SIM_DONE, 1);
    sim_run(8000);
    ck_assert_str_eq(owner_has(), "t-0");
    ck_assert_int_eq(group_m(1)->gives, 0);
    ck_assert_int_eq(group_m(1)->epoch, owner.member->epoch);
    ck_assert_int_eq(said("lost"), 0);
}
END_TEST

/* The response that assigns a partition is lost: the coordinator accepts the previous epoch. */
START_TEST(a_lost_response_with_an_assignment)
{
    stable_with("t-0 t-1");
    group_target(1, "t-0 t-1 t-2");
    sim_fate(KRC_API_CONSUMER_GROUP_HEARTBEAT, SIM_DONE, 1);
    sim_run(8000);
    ck_assert_str_eq(owner_has(), "t-0,t-1,t-2");
    ck_assert_int_eq(group_m(1)->epoch, owner.member->epoch);
    ck_assert_int_eq(said("lost"), 0);
}
END_TEST

/* ---- Fenced members ------------------------------------------------------------------------- */

START_TEST(fenced)
{
    stable_with("t-0 t-1");
    owner_reads("t-0", 5);
    group_remove(1);
    sim_run(3500);
    check_trace("ConsumerGroupHeartbeat n1 3\n"
                "in DROPPING\n"
                "lost t-0\n"
                "lost t-1\n"
                "ConsumerGroupHeartbeat n1 0 wants t,u holds -\n"
                "in JOINING\n"
                "in STABLE\n");
    ck_assert_int_eq(world.topics[0].partitions[0].committed, -1);
}
END_TEST

/* The session has timed out, and then the empty group, which had no offsets. */
START_TEST(the_group_has_expired)
{
    stable_with("t-0");
    owner_reads("t-0", 5);
    group_remove(1);
    group.is_deleted = true;
    owner_commits("t-0");
    sim_run(5000);
    ck_assert_int_eq(owner.member->state, KRC_MEMBER_STABLE);
    ck_assert_int_eq(said("commit t-0:5 KRC_E_FENCED"), 1);
    ck_assert_int_eq(said("lost t-0"), 1);
}
END_TEST

START_TEST(fenced_in_each_state)
{
    static const int16_t codes[] = {KRC_KAFKA_UNKNOWN_MEMBER_ID, KRC_KAFKA_FENCED_MEMBER_EPOCH};
    static const enum krc_member_state states[] = {KRC_MEMBER_JOINING, KRC_MEMBER_STABLE,
                                                   KRC_MEMBER_YIELDING};
    for (int i = 0; i < 6; i++) {
        if (i > 0)
            begin();
        stable_with("t-0 t-1");
        owner.is_slow = true;
        if (states[i % 3] == KRC_MEMBER_YIELDING)
            group_target(1, "t-0");
        if (states[i % 3] == KRC_MEMBER_JOINING)
            world_fail(KRC_API_CONSUMER_GROUP_HEARTBEAT, -1, codes[i / 3], 1);
        sim_run(4000);
        world_fail(KRC_API_CONSUMER_GROUP_HEARTBEAT, -1, codes[i / 3], 1);
        sim_run(10000);
        ck_assert_int_ge(said("in DROPPING"), 1);
        ck_assert_int_ge(said("lost t-1"), 1);
        ck_assert_int_eq(owner.member->state, KRC_MEMBER_STABLE);
        ck_assert_ptr_nonnull(strstr(owner_has(), "t-0"));
        if (i < 5)
            owner_close();
    }
}
END_TEST

/* The application does not release its partitions for a while: the member joins only afterwards. */
START_TEST(fenced_while_the_application_is_busy)
{
    stable_with("t-0 t-1");
    group_remove(1);
    owner.is_absent = true;
    sim_run(60000);
    ck_assert_int_eq(owner.member->state, KRC_MEMBER_DROPPING);
    ck_assert_int_eq(said("ConsumerGroupHeartbeat"), 1);
    ck_assert_str_eq(owner_has(), "-");
    owner.is_absent = false;
    sim_run(5000);
    ck_assert_int_eq(owner.member->state, KRC_MEMBER_STABLE);
}
END_TEST

/* ---- Static members ------------------------------------------------------------------------- */

START_TEST(a_static_member_returns)
{
    owner.settings.instance_id = "i";
    stable_with("t-0 t-1");
    krc_member_leave(owner.member);
    sim_run(1000);
    check_trace("ConsumerGroupHeartbeat n1 -2\n"
                "in OUT\n"
                "lost t-0\n"
                "lost t-1\n");
    krc_member_close(&sim.cluster.member);
    owner_join("t u");
    sim_run(5000);
    ck_assert_str_eq(owner_has(), "t-0,t-1");
    ck_assert(!group_m(2)->is_there);
}
END_TEST

/* The previous member was killed: the new one waits until the coordinator has removed it. */
START_TEST(a_static_member_before_the_old_one_times_out)
{
    owner.settings.instance_id = "i";
    stable_with("t-0 t-1");
    krc_member_close(&sim.cluster.member); /* killed */
    memset(owner.positions, 0xFF, sizeof owner.positions);
    owner_join("t u");
    sim_run(20000);
    ck_assert_int_eq(owner.member->state, KRC_MEMBER_JOINING);
    ck_assert_int_ge(said("ConsumerGroupHeartbeat n1 0"), 5);
    ck_assert_int_eq(said("note of "), 2); /* at once, and after five seconds */
    group_remove(1);
    sim_run(5000);
    ck_assert_int_eq(owner.member->state, KRC_MEMBER_STABLE);
}
END_TEST

START_TEST(a_static_member_is_replaced)
{
    krc_error error;
    owner.settings.instance_id = "i";
    stable_with("t-0");
    group_take_over(1);
    sim_run(5000);
    ck_assert_int_eq(owner.member->state, KRC_MEMBER_REFUSED);
    ck_assert_str_eq(owner_has(), "-");
    ck_assert_int_eq(krc_member_explain(owner.member, &error), KRC_E_REFUSED);
    ck_assert_ptr_nonnull(strstr(error.message, "FENCED_INSTANCE_ID"));
}
END_TEST

static void check_topic_refusal(const char *hidden, const char *words)
{
    krc_error error;
    world_topic("v", 1);
    world_topic("w", 1);
    world.denial = (struct world_denial){.right = WORLD_DESCRIBE};
    snprintf(world.denial.topic, sizeof world.denial.topic, "%s", hidden);
    world_fail_for_ever(KRC_API_CONSUMER_GROUP_HEARTBEAT, -1, KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED,
                        1);
    owner_join("v w");
    owner_until(KRC_MEMBER_REFUSED);
    ck_assert_int_eq(krc_member_explain(owner.member, &error), KRC_E_REFUSED);
    ck_assert_msg(strstr(error.message, words) != NULL, "%s", error.message);
}

START_TEST(a_refusal_names_the_denied_topic)
{
    check_topic_refusal("w", "not authorized for topic w: grant Read on it");
}
END_TEST

START_TEST(a_refusal_names_all_topics_if_the_metadata_denies_none)
{
    check_topic_refusal("", "not authorized for one of the topics v, w: grant Read on them");
}
END_TEST

/* The last request is lost while the member closes: that is not reported. */
START_TEST(closed_without_a_response)
{
    sim_fate(KRC_API_FIND_COORDINATOR, SIM_SILENT, 1);
    owner_join("t");
    sim_run(10000);
    ck_assert_int_eq(sim.requests[KRC_API_FIND_COORDINATOR], 1);
    forget_trace();
    krc_cluster_close(&sim.cluster);
    sim.is_open = false;
    ck_assert_int_eq(said("note of "), 0);
}
END_TEST

/* ---- The application ------------------------------------------------------------------------ */

START_TEST(late_and_back)
{
    stable_with("t-0");
    owner.is_absent = true;
    sim_run(310000);
    ck_assert_int_eq(owner.member->state, KRC_MEMBER_AWAY);
    ck_assert_int_eq(said("note of "), 1);
    ck_assert_int_eq(said("ConsumerGroupHeartbeat n1 -1"), 1);
    ck_assert(!group_m(1)->is_there);
    owner.is_absent = false;
    forget_trace();
    sim_run(1000);
    check_trace("lost t-0\n"
                "ConsumerGroupHeartbeat n1 0 wants t,u holds -\n"
                "in JOINING\n"
                "in STABLE\n");
}
END_TEST

START_TEST(static_that_is_late_and_back)
{
    owner.settings.instance_id = "i";
    stable_with("t-0");
    owner.is_absent = true;
    sim_run(310000);
    ck_assert_int_eq(said("ConsumerGroupHeartbeat n1 -2"), 1);
    owner.is_absent = false;
    sim_run(1000);
    ck_assert_int_eq(owner.member->state, KRC_MEMBER_STABLE);
    ck_assert_str_eq(owner_has(), "t-0");
}
END_TEST

/* The application polls again before the coordinator could be informed. */
START_TEST(late_without_a_coordinator)
{
    owner.settings.session_timeout_ms = 400000; /* else that ends first */
    stable_with("t-0");
    sim_down(1);
    sim_down(2);
    owner.is_absent = true;
    sim_run(310000);
    ck_assert_int_eq(owner.member->state, KRC_MEMBER_AWAY);
    owner.is_absent = false;
    sim_run(5000);
    sim_up(1);
    sim_up(2);
    sim_run(10000);
    ck_assert_int_eq(owner.member->state, KRC_MEMBER_STABLE);
    int there = 0;
    for (int i = 1; i <= GROUP_MEMBERS; i++)
        there += group_m(i)->is_there;
    ck_assert_int_eq(there, 1);
}
END_TEST

START_TEST(failing_heartbeats_are_noted_after_waiting_for_a_predecessor)
{
    owner.settings.instance_id = "i";
    world_fail(KRC_API_CONSUMER_GROUP_HEARTBEAT, -1, KRC_KAFKA_UNRELEASED_INSTANCE_ID, 1);
    stable_with("t-0");
    sim.is_quiet = true;
    world_fail_for_ever(KRC_API_CONSUMER_GROUP_HEARTBEAT, -1,
                        KRC_KAFKA_COORDINATOR_LOAD_IN_PROGRESS, 1);
    sim_run(30000); /* within the session */
    ck_assert_msg(strstr(sim.noted, "COORDINATOR_LOAD_IN_PROGRESS") != NULL, "%s", sim.noted);
}
END_TEST

START_TEST(a_member_that_is_cut_off_stops_with_its_session)
{
    stable_with("t-0");
    sim_run(10000);
    world.nodes[1].is_mute = world.nodes[2].is_mute = true;
    sim_run(39000);
    ck_assert_int_eq(owner.member->state, KRC_MEMBER_STABLE);
    sim_run(6001);
    ck_assert_str_eq(owner_has(), "-");
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {alone,
                                  in_every_version,
                                  partitions_are_revoked,
                                  releasing_takes_long,
                                  revoked_and_assigned_again,
                                  more_is_revoked_while_releasing,
                                  not_released_yet,
                                  a_new_topic,
                                  an_unknown_partition_is_revoked,
                                  a_partition_becomes_known_during_a_heartbeat,
                                  a_topic_that_is_deleted,
                                  by_a_regular_expression,
                                  by_two_regular_expressions,
                                  by_a_pattern_that_matches_nothing_yet,
                                  of_a_broker_without_the_protocol,

                                  after_an_error_all_fields_are_repeated,
                                  the_coordinator_moves,
                                  the_coordinator_is_gone,
                                  the_coordinator_does_not_answer,
                                  the_coordinator_cannot_be_reached,
                                  a_lost_response_with_a_revocation,
                                  a_lost_response_with_an_assignment,
                                  fenced,
                                  the_group_has_expired,
                                  failing_heartbeats_are_noted_after_waiting_for_a_predecessor,
                                  fenced_in_each_state,
                                  fenced_while_the_application_is_busy,
                                  a_static_member_returns,
                                  a_static_member_before_the_old_one_times_out,
                                  a_static_member_is_replaced,
                                  a_refusal_names_the_denied_topic,
                                  a_refusal_names_all_topics_if_the_metadata_denies_none,
                                  closed_without_a_response,
                                  late_and_back,
                                  static_that_is_late_and_back,
                                  late_without_a_coordinator,
                                  a_member_that_is_cut_off_stops_with_its_session};
    return run_tests("group/consumer", tests, sizeof tests / sizeof *tests, begin, owner_close);
}
